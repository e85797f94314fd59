//! The changes that a model can suggest: its own actions, or a proposal of the rules by its name.

use super::{
    FixState, Origin, Proposed,
    incident::{Incident, from_rules},
    view::reference,
};
use opsdeck_api::{self as api, Phrase, finding::SuggestedFix, phrase};
use opsdeck_diagnosis::{Cluster, Finding, Hold, ResourceRef};
use opsdeck_remediation::{
    actions,
    propose::{Proposal, of_remedy, proposals},
};
use opsdeck_resources::{Action, ActionType};
use serde_json::json;
use sha2::{Digest as _, Sha256};

/// The parameter that can have a credential or a whole file.
const VALUE: &str = "value";
/// The rules have one action for each field.
const MAX_DESCRIBED_ACTIONS: usize = 3;

/// A proposal of the rules. A model gets its name and summary, which have no masked value.
#[derive(Clone, Debug, PartialEq)]
pub struct Choice {
    /// Stays the same when the rules plan the fix again.
    pub name: String,
    pub summary: Phrase,
    pub proposal: Proposed,
}

impl Choice {
    pub fn new(proposal: Proposed) -> Self {
        // A digest of a value would confirm a guess of it.
        let mut actions = Vec::new();
        for Action { action, mut params } in proposal.actions.iter().cloned() {
            params.remove(VALUE);
            actions.push(api::Action {
                kind: action.to_string(),
                params,
            });
        }
        let digest = Sha256::digest(json!([proposal.target, actions]).to_string());
        Self {
            name: format!("fix-{}", hex::encode(&digest[..3])),
            summary: summary(&reference(&proposal.target), &actions),
            proposal,
        }
    }
}

impl Incident<'_> {
    /// Returns the latest proposal of the rules and its alternatives, unless they were tried or
    /// turned down. They come from a signed record, so every replica has the same.
    pub fn choices(&self) -> Vec<Choice> {
        let records = || self.plans().map(|plan| &*plan.record).filter(|it| self.is_open(it));
        let latest = records().rfind(|it| it.proposal.origin == Origin::Rules && !it.is_revert());
        let Some(latest) = latest.filter(|it| !it.is_outdated) else {
            return Vec::new();
        };
        // The rules have taken their proposal back. One that was only replaced can still help.
        if latest.state() == FixState::Withdrawn && latest.unsupported_since.is_some() {
            return Vec::new();
        }
        let is_spent = |proposal: &Proposed| {
            let mut same = records().filter(|record| record.proposal.is_same(proposal));
            same.any(|record| record.is_attempt() || matches!(record.state(), FixState::Rejected | FixState::Refused))
        };
        let all = [&latest.proposal].into_iter().chain(&latest.alternatives);
        let mut choices = in_namespace(all.filter(|it| !is_spent(it)).cloned(), self.namespace);
        if let Some((first, fix)) = choices.first_mut().zip(latest.fix())
            && first.proposal.is_same(&latest.proposal)
        {
            first.summary = fix.phrases.get(&fix.title);
        }
        choices
    }
}

/// Returns the choices for a problem that has no stored fixes.
pub fn of_finding(finding: &Finding, cluster: &Cluster) -> Vec<Choice> {
    in_namespace(
        proposals(finding, cluster).iter().map(from_rules),
        &finding.resource.namespace,
    )
}

fn in_namespace(proposals: impl Iterator<Item = Proposed>, namespace: &str) -> Vec<Choice> {
    let mut choices: Vec<Choice> = Vec::new();
    for choice in proposals.filter(|it| it.target.namespace == namespace).map(Choice::new) {
        if choices.iter().all(|other| other.name != choice.name) {
            choices.push(choice);
        }
    }
    choices
}

/// Returns the target and the actions of a suggestion, without a proposer. None if it names none
/// of the choices.
pub fn resolve(suggested: &SuggestedFix, problem: &ResourceRef, choices: &[Choice]) -> Option<Proposed> {
    let (target, actions) = if let Some(name) = &suggested.prepared {
        let chosen = &choices.iter().find(|it| it.name == *name)?.proposal;
        (chosen.target.clone(), chosen.actions.clone())
    } else {
        let target = suggested
            .target
            .as_ref()
            .map(|it| ResourceRef::new(&it.kind, &it.namespace, &it.name));
        let actions = suggested.actions.iter().map(|action| Action {
            action: action.kind.as_str().into(),
            params: action.params.clone(),
        });
        (target.unwrap_or_else(|| problem.clone()), actions.collect())
    };
    Some(Proposed {
        is_prepared: suggested.prepared.is_some(),
        ..Proposed::new(Origin::Manifest, target, actions, String::new())
    })
}

/// Returns the fact that makes the change of a suggestion harmful. No model overrules it.
pub fn hold_on(proposal: &Proposed, finding: Option<&Finding>, cluster: &Cluster) -> Option<Phrase> {
    let only_reads = proposal
        .actions
        .iter()
        .all(|it| it.action == ActionType::ExecDiagnostic);
    if !only_reads && cluster.is_held(&proposal.target) {
        return Some(annotated_hold(&proposal.target));
    }
    let finding = finding?;
    let mut holds = finding.holds.iter().filter(|hold| hold.does_harm);
    let hold = holds.find(|hold| is_held_by(proposal, hold, finding, cluster));
    hold.map(|hold| hold.text.clone())
}

pub(super) fn annotated_hold(target: &ResourceRef) -> Phrase {
    phrase!(
        "{} has the annotation opsdeck.io/hold, so only a person can propose to change it.",
        target.name
    )
}

pub(super) fn is_held_by(proposal: &Proposed, hold: &Hold, finding: &Finding, cluster: &Cluster) -> bool {
    of_remedy(&hold.remedy, finding, cluster).is_some_and(|it| overlaps(&it, proposal))
}

/// Ignores the values, because a model can leave out a parameter or spell it differently.
fn overlaps(held: &Proposal, proposal: &Proposed) -> bool {
    held.target == proposal.target
        && held.actions.iter().any(|one| {
            let mut others = proposal.actions.iter();
            others.any(|other| one.action == other.action && one.params.get("field") == other.params.get("field"))
        })
}

/// Describes actions before their dry run, such as `Job/export: Suspend the Job`.
pub fn summary(target: &api::ResourceRef, actions: &[api::Action]) -> Phrase {
    let mut parts: Vec<_> = actions.iter().take(MAX_DESCRIBED_ACTIONS).map(describe).collect();
    if actions.len() > parts.len() {
        parts.push(phrase!("and {} more", actions.len() - parts.len()));
    }
    phrase!("{}/{}: {}", target.kind, target.name, Phrase::join(parts, "; "))
}

fn describe(action: &api::Action) -> Phrase {
    let title = actions::find(&action.kind.as_str().into()).map_or(action.kind.as_str(), |spec| spec.title);
    let params = action.params.iter().filter(|(name, _)| *name != VALUE);
    let params: Vec<_> = params.map(|(name, value)| format!("{name} {value}")).collect();
    if params.is_empty() {
        return title.into();
    }
    phrase!("{title:tr} ({})", params.join(", "))
}
