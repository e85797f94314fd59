//! Proposals by people: actions of their own, a runbook, a model's suggestion, or an undo.

use super::{
    FixState, Origin, Plan, Proposed, choices, freeze_of, incident::Incident, matching, storable::actions_fit,
};
use crate::{
    access::{principal::Principal, visibility::changes_node},
    masking::MASK,
};
use jiff::SignedDuration;
use opsdeck_api::{
    Phrase,
    finding::SuggestedFix,
    fix::{ProposalBody, Suggester},
    phrase,
};
use opsdeck_diagnosis::ResourceRef;
use opsdeck_remediation::actions::{self, MAX_ACTIONS};
use opsdeck_resources::{Action, ActionType, Invalid, IssueState, Runbook, StringMap, Typed as _};

/// The actions are stored in the record and in the spec of the plan.
pub(super) const MAX_PARAM_BYTES: usize = 32 * 1024;
/// Each proposal is stored and tells the approvers, and an agent can get into a loop.
const MAX_AGENT_PROPOSALS: usize = 20;
/// The fixes of a workload have no incident whose end would start the count again.
const STANDALONE_PERIOD: SignedDuration = SignedDuration::from_hours(24);
/// Ends the mark of a suggestion that a person has proposed with "Review its fix".
pub const REVIEWED_SUFFIX: &str = "/finding";

/// Checks a proposal without the cluster.
pub fn by_person<'a>(
    body: &ProposalBody,
    person: &Principal,
    incident: &Incident<'_>,
    find_runbook: impl Fn(&str) -> Option<&'a Runbook>,
) -> Result<Proposed, Invalid> {
    let action = |kind: &str, params: &StringMap| Action {
        action: kind.into(),
        params: params.clone(),
    };
    let runbook = body.runbook.as_deref().filter(|name| !name.is_empty());
    let (actions, default_reason): (Vec<_>, _) = match runbook {
        Some(_) if !body.actions.is_empty() => return Err(Invalid::new("runbook", "give either actions or a runbook")),
        Some(name) => {
            let missing = phrase!("there is no runbook {name} in {}", incident.namespace);
            let runbook = find_runbook(name).ok_or_else(|| Invalid::new("runbook", missing))?;
            matching::steps(runbook)
        }
        None => {
            let actions = body.actions.iter().map(|given| action(&given.kind, &given.params));
            (actions.collect(), phrase!("Proposed by {}.", person.name))
        }
    };
    check_actions(&actions)?;
    let reason = body
        .reason
        .as_deref()
        .map(str::trim)
        .filter(|reason| !reason.is_empty());
    let target = given_target(body, incident)?.or_else(|| default_target(&actions, incident));
    let target = target.ok_or_else(|| Invalid::new("target", "the incident has no object"))?;
    let proposal = Proposed {
        suggested_by: body.explanation.as_ref().map(|_| Suggester::Model),
        steps_of: runbook.map(str::to_owned),
        ..Proposed::new(Origin::Person(person.clone()), target, actions, String::new())
    };
    let proposal = proposal.with_reason(reason.map_or(default_reason, Phrase::from));
    if !incident.is_in_scope(&proposal) {
        return Err(Invalid::new("target", super::incident::OUT_OF_SCOPE));
    }
    Ok(proposal)
}

/// Makes a person's proposal of a model's suggestion. `mark` identifies the suggestion.
pub fn by_model(
    suggested: &SuggestedFix,
    model: &str,
    mark: &str,
    person: &Principal,
    incident: &Incident<'_>,
) -> Result<Proposed, Invalid> {
    let own = incident
        .reference()
        .ok_or_else(|| Invalid::new("target", "the incident has no object"))?;
    let Some(change) = choices::resolve(suggested, &own.problem, &incident.choices()) else {
        return Err(Invalid::new(
            "prepared",
            "Opsdeck no longer offers this fix; investigate again",
        ));
    };
    if !change.is_prepared {
        check_actions(&change.actions)?;
    }
    if change.target.namespace != incident.namespace || changes_node(&change.actions) {
        return Err(Invalid::new(
            "target",
            "a run changes no node, and nothing in another namespace",
        ));
    }
    let proposal = Proposed {
        suggested_by: Some(Suggester::Model),
        run: Some(mark.to_owned()),
        is_prepared: change.is_prepared,
        ..Proposed::new(
            Origin::Person(person.clone()),
            change.target,
            change.actions,
            String::new(),
        )
    };
    // Every reader of the plan sees this reason. That of the model is a remark.
    Ok(proposal.with_reason(phrase!("Suggested by the model {}.", model)))
}

/// Tells why the rules propose or apply nothing for an incident.
pub fn notice(incident: &Incident<'_>) -> Option<Phrase> {
    let problem = incident.reference()?.problem;
    let status = incident.issue().and_then(|issue| issue.status.as_ref());
    let is_escalated = status.is_some_and(|status| status.state == IssueState::Escalated);
    let is_escalated = is_escalated && incident.plans().all(|plan| plan.record.has_ended());
    freeze_of(&incident.freezes, incident.namespace)
        .or_else(|| {
            is_escalated.then(|| {
                phrase!("Earlier fixes had no lasting effect, so Opsdeck proposes no more. A person can propose one.")
            })
        })
        .or_else(|| incident.settings.obstacle(&problem))
}

/// Returns the reason why a person or an agent cannot propose a fix now.
pub fn refusal(incident: &Incident<'_>, is_agent: bool) -> Option<Phrase> {
    if incident.open_subject().is_none() {
        Some("the incident is resolved; reopen it first".into())
    } else if let Some(plan) = incident.plans().find(|plan| plan.record.is_running()) {
        Some(phrase!(
            "the fix {} is in progress; wait for its result",
            plan.object.name()
        ))
    } else {
        agent_refusal(incident).filter(|_| is_agent)
    }
}

/// Returns the fixes that are withdrawn when a proposal with these actions passes its dry run.
pub fn replaced<'a>(incident: &Incident<'a>, actions: &[Action]) -> Vec<&'a Plan> {
    if actions.iter().all(|it| it.action == ActionType::ExecDiagnostic) {
        return Vec::new();
    }
    let is_replaced = |Plan { record, .. }: &&Plan| {
        !record.has_ended() && !record.is_running() && !record.is_revert() && record.proposal.undoes.is_none()
    };
    incident.plans().filter(is_replaced).collect()
}

/// A proposal replaces the one that waits, which would be a vote against what people have decided.
fn agent_refusal(incident: &Incident<'_>) -> Option<Phrase> {
    let is_by_agent = |plan: &&Plan| {
        let proposal = &plan.record.proposal;
        let is_by_run = proposal
            .run
            .as_ref()
            .is_some_and(|mark| !mark.ends_with(REVIEWED_SUFFIX));
        proposal.suggested_by == Some(Suggester::Agent) || is_by_run
    };
    let is_backed_by_person = |plan: &&Plan| {
        let record = &plan.record;
        let is_by_person = !record.proposal.is_by_opsdeck() && !is_by_agent(plan);
        let has_votes = (record.approval.as_ref()).is_some_and(|approval| !approval.votes.is_empty());
        let can_run = !record.has_ended() && record.state() != FixState::Suggested;
        can_run && (is_by_person || has_votes || record.state() == FixState::WaitingForMerge)
    };
    if let Some(plan) = incident.plans().find(is_backed_by_person) {
        return Some(phrase!(
            "a person has proposed or approved the fix {}, so an agent cannot replace it; wait for its result",
            plan.object.name()
        ));
    }
    let counts = |Plan { record, .. }: &&Plan| {
        !record.incident.is_standalone() || incident.now.duration_since(record.proposed_at) < STANDALONE_PERIOD
    };
    (incident.plans().filter(is_by_agent).filter(counts).count() >= MAX_AGENT_PROPOSALS).then(|| {
        let subject = if incident.plans().any(|plan| plan.record.incident.is_standalone()) {
            phrase!("workload within 24 hours")
        } else {
            phrase!("incident")
        };
        phrase!("agents have proposed {MAX_AGENT_PROPOSALS} fixes for this {subject}; only a person can propose more")
    })
}

/// Returns the proposal to undo a fix, or the reason why that is not possible.
pub fn undo(plan: &Plan, person: &Principal, incident: &Incident<'_>) -> Result<Proposed, Phrase> {
    let name = plan.object.name();
    let is_open_undo =
        |other: &&Plan| other.record.proposal.undoes.as_deref() == Some(name) && !other.record.has_ended();
    if let Some(other) = incident.plans().find(is_open_undo) {
        return Err(phrase!("the undo is requested already, as {}", other.object.name()));
    }
    match plan.record.fix() {
        Some(fix) if plan.record.can_undo() => {
            let target = plan.record.proposal.target.clone();
            let undo = Proposed {
                undoes: Some(name.to_owned()),
                ..Proposed::new(Origin::Person(person.clone()), target, Vec::new(), String::new())
            };
            Ok(undo.with_reason(phrase!("Undoes {}: {}.", name, fix.phrases.get(&fix.title))))
        }
        Some(fix) if !fix.is_reversible => Err(phrase!("the fix cannot be undone: {}", fix.phrases.get(&fix.undo))),
        _ if plan.record.is_running() => Err("the fix is in progress; wait for its result".into()),
        _ if plan.record.applied_at().is_none() => Err("the fix was not applied, so there is nothing to undo".into()),
        _ => Err("the fix has no change that still stands".into()),
    }
}

/// Returns the target that the proposal or its actions name.
fn given_target(body: &ProposalBody, incident: &Incident<'_>) -> Result<Option<ResourceRef>, Invalid> {
    let resolve = |given: Option<&opsdeck_api::ResourceRef>| {
        let given = given.filter(|given| !given.name.is_empty())?;
        let namespace = match given.namespace.as_str() {
            "" if given.kind != "Node" => incident.namespace,
            namespace => namespace,
        };
        Some(ResourceRef::new(&given.kind, namespace, &given.name))
    };
    let of_proposal = resolve(body.target.as_ref());
    let of_actions: Vec<_> = body
        .actions
        .iter()
        .map(|it| resolve(it.target.as_ref()).or(of_proposal.clone()))
        .collect();
    let target = of_proposal.or_else(|| of_actions.first().cloned().flatten());
    match of_actions.iter().position(|other| *other != target) {
        Some(index) => Err(Invalid::new(
            format!("actions[{index}].target"),
            "all actions of a fix have the same target; propose one fix for each object",
        )),
        None => Ok(target),
    }
}

/// A changed proposal keeps the target of the original, which need not be the incident's object.
fn default_target(actions: &[Action], incident: &Incident<'_>) -> Option<ResourceRef> {
    let first_type = |actions: &[Action]| actions.first().map(|action| action.action.clone());
    let earlier = incident.plans().rev().map(|plan| &plan.record.proposal);
    let mut earlier = earlier.filter(|it| it.target.namespace == incident.namespace || it.target.kind == "Node");
    let original =
        earlier.find(|other| other.origin == Origin::Rules && first_type(&other.actions) == first_type(actions));
    (original.map(|original| original.target.clone())).or_else(|| Some(incident.reference()?.problem))
}

pub(super) fn check_actions(actions: &[Action]) -> Result<(), Invalid> {
    if actions.is_empty() || actions.len() > MAX_ACTIONS {
        let message = phrase!("a fix needs from 1 to {MAX_ACTIONS} actions");
        return Err(Invalid::new("actions", message));
    }
    let params = actions.iter().flat_map(|action| &action.params);
    if params.map(|(name, value)| name.len() + value.len()).sum::<usize>() > MAX_PARAM_BYTES || !actions_fit(actions) {
        let message = phrase!("the parameters may have {MAX_PARAM_BYTES} bytes at most");
        return Err(Invalid::new("actions", message));
    }
    for (index, action) in actions.iter().enumerate() {
        let Some(spec) = actions::find(&action.action) else {
            let message = phrase!("unknown action \"{:.64}\"; GET /actions lists all", action.action);
            return Err(Invalid::new(format!("actions[{index}].type"), message));
        };
        let field = |param: &str| format!("actions[{index}].params.{param}");
        if let Some((param, _)) = action.params.iter().find(|(_, value)| value.contains(MASK)) {
            return Err(Invalid::new(field(param), "the value is masked; enter the real one"));
        }
        // The card of a refused action shows the reason, and the command to run instead.
        if let Some(error) = spec
            .param_errors(&action.params)
            .first()
            .filter(|_| spec.refusal.is_none())
        {
            return Err(Invalid::new(field(error.param), error.phrase()));
        }
    }
    Ok(())
}
