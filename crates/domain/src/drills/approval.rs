//! The approval of a run. Its votes are in the signed record, and its request repeats them.

use super::{Ending, Run, Situation, plan::ALLOW_OUTAGE, record::RECORD, report::owned_metadata};
use crate::{
    approvals::{
        evaluate::{Evaluation, Outcome},
        part::{ANY_SEVERITY, Part},
        terms::{Evidence, Terms},
    },
    formats::duration,
    storage::object::{conditional, replace},
};
use opsdeck_api::{
    Phrase, phrase,
    remark::{EffectKind, FixEffect},
};
use opsdeck_resources::{
    ActionType, ApprovalPolicy, ApprovalRequest, ApprovalRequestSpec, ApprovalRequestStatus, ApprovalState, Change,
    ChaosExperiment, StringMap, Typed as _, Verb,
    approval_request::ApprovalDecision,
    moment,
    shared::{Action, IssueRef},
};
use serde::{Deserialize, Serialize};
use serde_json::json;

/// The names and the timeout of the ChatCLI operator.
const POLICY: &str = "chaos-safety";
const RULE: &str = "chaos-experiment-approval";
const DEFAULT_TIMEOUT_MINUTES: i32 = 30;
const TARGET_PODS: &str = "targetPods";

#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Approval {
    pub terms: Terms,
    pub votes: Vec<ApprovalDecision>,
    /// The fingerprints of the API keys that have approved, by their approver.
    #[serde(skip_serializing_if = "StringMap::is_empty")]
    pub keys: StringMap,
}

impl Run {
    pub fn evaluation(&self) -> Option<Evaluation> {
        let approval = self.approval.as_ref()?;
        Some(Evaluation::new(&approval.terms, &approval.votes, self.due_at))
    }

    /// Removes the approvals of revoked API keys from a run that has not started.
    pub fn drop_revoked_votes(&mut self, is_revoked: impl Fn(&str) -> bool) {
        let Some(Approval { votes, keys, .. }) = &mut self.approval else {
            return;
        };
        votes.retain(|vote| !keys.get(&vote.approver).is_some_and(|key| is_revoked(key)));
        keys.retain(|_, key| !is_revoked(key));
    }

    /// Returns whether an admitted run must wait, because an approving API key is missing. The vote
    /// stays, because the key can still appear.
    pub fn hold_for_missing_key(&mut self, is_missing: impl Fn(&str) -> bool) -> bool {
        let is_held = self
            .approval
            .iter()
            .flat_map(|it| it.keys.values())
            .any(|key| is_missing(key));
        if is_held {
            self.message = phrase!("Waits, because an API key that has approved it is not in the list of keys.");
        }
        is_held
    }
}

/// Evaluates a request by the record of its experiment. For display only.
pub fn unverified_evaluation(experiment: &ChaosExperiment, request: &ApprovalRequest) -> Option<Evaluation> {
    let runs = RECORD.read_or_default(experiment).runs;
    runs.iter()
        .find(|run| run.object_name() == request.name())?
        .evaluation()
}

/// Applies the present policies to a waiting run. Returns whether they let it start now.
pub(super) fn decide(run: &mut Run, situation: &Situation<'_>) -> bool {
    if let Some(terms) = terms(situation.experiment, &situation.policies, situation.own_namespace) {
        run.approval.get_or_insert_default().terms = terms;
    }
    let now = situation.now;
    match run.evaluation().map(|evaluation| evaluation.outcome(now)) {
        None | Some(Outcome::Approved { .. }) => return true,
        Some(Outcome::Pending) => run.message = phrase!("Waits for its approval."),
        Some(Outcome::WaitingForWindow) => run.message = phrase!("Waits for its change window."),
        Some(Outcome::Rejected) => run.end(Ending::Failed, phrase!("The drill was rejected."), now),
        Some(Outcome::Expired) => run.end(Ending::Failed, phrase!("Nobody has approved the drill in time."), now),
    }
    false
}

/// Returns whether the runs of a schedule wait for votes, although its author expects none.
pub fn waits_unexpectedly(experiment: &ChaosExperiment, policies: &[&ApprovalPolicy], own_namespace: &str) -> bool {
    let spec = &experiment.spec;
    RECORD.read_or_default(experiment).next_at.is_some()
        && !spec.safety_checks.as_ref().is_some_and(|it| it.require_approval)
        && terms(experiment, policies, own_namespace).is_some_and(|terms| !terms.allows_automatic)
}

/// The author of an experiment chooses `requireApproval`, so only a rule can waive the vote. That
/// rule must name drills, because one for all actions was written for fixes.
fn terms(experiment: &ChaosExperiment, policies: &[&ApprovalPolicy], own_namespace: &str) -> Option<Terms> {
    let (spec, namespace) = (&experiment.spec, experiment.namespace());
    let is_required = spec.safety_checks.as_ref().is_some_and(|it| it.require_approval);
    let evidence = Evidence {
        severities: &ANY_SEVERITY,
        confidence: 0.0,
        success_rate: 0.0,
    };
    let (mut all, mut is_waived) = (Vec::new(), spec.dry_run);
    for policy in policies.iter().filter(|policy| policy.spec.enabled) {
        let has_say = [namespace, own_namespace].contains(&policy.namespace());
        let is_named = policy.namespace() == namespace && policy.name() == POLICY;
        let named = policy.spec.rules.iter().filter(|rule| is_named && rule.name == RULE);
        let matching = evidence.severities.iter().filter(|_| has_say).filter_map(|severity| {
            let part = Part {
                action: &ActionType::Custom,
                kind: &spec.target.kind,
                namespace,
                severity,
            };
            part.rule(policy)
        });
        for rule in named.chain(matching) {
            is_waived |= rule.name == RULE || rule.matches.action_types.contains(&ActionType::Custom);
            all.push(Terms {
                allows_automatic: !is_required && evidence.satisfies(rule),
                ..Terms::of_rule(policy, rule, namespace)
            });
        }
    }
    let default = Terms {
        rule: RULE.into(),
        required: 1,
        timeout_minutes: DEFAULT_TIMEOUT_MINUTES,
        ..Terms::default()
    };
    let default = (is_required || !is_waived).then_some(default);
    let mut terms = all.into_iter().reduce(Terms::and).or(default)?;
    terms.allows_automatic &= is_waived;
    Some(terms)
}

/// Returns the request of a run that needs an approval.
pub fn request(experiment: &ChaosExperiment, run: &Run) -> Option<ApprovalRequest> {
    let Approval { terms, votes, .. } = run.approval.as_ref()?;
    let mut status = ApprovalRequestStatus {
        state: ApprovalState::Pending,
        decisions: votes.clone(),
        ..ApprovalRequestStatus::default()
    };
    // The request stays open until the start, so that it can still be rejected.
    if let Some(at) = run.started.as_ref().map(|started| started.at).or(run.ended_at) {
        let time = Some(moment::format(at).as_str().into());
        match run.evaluation()?.outcome(at) {
            Outcome::Approved { automatic } => {
                (status.state, status.approved_at, status.auto_approved) = (ApprovalState::Approved, time, automatic);
            }
            Outcome::Rejected => (status.state, status.rejected_at) = (ApprovalState::Rejected, time),
            _ => (status.state, status.expired_at) = (ApprovalState::Expired, time),
        }
    }
    let action = Action {
        action: ActionType::Custom,
        params: parameters(run),
    };
    let name = experiment.name().to_owned();
    Some(ApprovalRequest {
        metadata: serde_json::from_value(owned_metadata(experiment, run)).ok()?,
        spec: ApprovalRequestSpec {
            issue_ref: IssueRef { name },
            policy_ref: POLICY.into(),
            rule_name: terms.rule.clone(),
            requested_actions: vec![action],
            requester: "chaos-controller".into(),
            timeout_minutes: terms.timeout_minutes,
            required_approvers: terms.required,
            ..ApprovalRequestSpec::default()
        },
        status: Some(status),
    })
}

/// Returns the next write that brings the stored request closer to the wanted one.
pub fn request_write(wanted: &ApprovalRequest, stored: Option<&ApprovalRequest>) -> Option<Change> {
    let Some(stored) = stored else {
        let manifest = json!({"metadata": wanted.metadata, "spec": wanted.spec});
        return Some(Change::unconditional(wanted.address(), Verb::Create(manifest)));
    };
    if stored.spec.requested_actions != wanted.spec.requested_actions {
        return Some(conditional(stored, Verb::Patch(json!({ "spec": wanted.spec }))));
    }
    replace(stored, stored.status.as_ref(), wanted.status.as_ref()?)
}

/// Returns the impact of a drill on its target. It follows from the parameters of the request,
/// because a vote counts only if those are the ones of the run.
pub fn effect(request: &ApprovalRequest) -> Option<FixEffect> {
    describe_effect(request).map(|(kind, text)| FixEffect {
        kind,
        text: text.into(),
    })
}

pub fn describe_effect(request: &ApprovalRequest) -> Option<(EffectKind, Phrase)> {
    let params = &request.spec.requested_actions.first()?.params;
    let number = |key: &str| params.get(key)?.parse::<usize>().ok();
    Some(match (number("count"), number(TARGET_PODS)) {
        (None, _) => (
            EffectKind::Other,
            phrase!("loads a node of the target, which affects all pods on that node"),
        ),
        (Some(count), Some(pods)) if count < pods => {
            (EffectKind::EndedPods, phrase!("evicts {} of {} pods", count, pods))
        }
        (Some(_), Some(_)) => (
            EffectKind::Downtime,
            phrase!("evicts all pods, so the target is down until new ones are ready"),
        ),
        (Some(_), None) => return None,
    })
}

pub(super) fn parameters(Run { plan, target_pods, .. }: &Run) -> StringMap {
    let of_fault = plan.fault.parameters().into_iter();
    let all = of_fault.map(|(name, value)| (name, value.to_string())).chain([
        ("experimentType", plan.kind.to_string()),
        ("target", format!("{}/{}", plan.target.kind, plan.target.name)),
        ("duration", duration::format(plan.duration)),
    ]);
    let all = all
        .chain(target_pods.map(|pods| (TARGET_PODS, pods.to_string())))
        .chain(plan.allows_outage.then(|| (ALLOW_OUTAGE, true.to_string())));
    all.map(|(name, value)| (name.to_owned(), value)).collect()
}
