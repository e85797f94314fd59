//! The record of a fix, which is stored as JSON in its RemediationPlan.

mod proposed;
mod transitions;

pub use proposed::{IncidentRef, Origin, Proposed};
pub use transitions::ForbiddenTransition;

use super::{FixState, Overwrite, PolicySet, failed_values::Experiment, pull_request::PullRequest, remarks::Remarks};
use crate::{
    access::{principal::Principal, visibility::Visibility},
    approvals::terms::Terms,
};
use jiff::Timestamp;
use opsdeck_api::{Phrase, Phrases, phrase};
use opsdeck_diagnosis::Finding;
use opsdeck_remediation::{
    Check, PreparedFix, Request, Rights,
    proof::{Proof, Sightings},
};
use opsdeck_resources::{
    ApprovalState, RemediationPlan, StringMap, Typed as _, approval_request::ApprovalDecision, shared::is_default,
};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// A RemediationPlan with its verified record.
#[derive(Clone, Debug)]
pub struct Plan {
    pub object: Arc<RemediationPlan>,
    pub record: Arc<FixRecord>,
    /// False if somebody else has changed the plan. `record` is then the last one that was valid.
    pub is_intact: bool,
}

#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct FixRecord {
    pub incident: IncidentRef,
    pub proposal: Proposed,
    /// The next proposals of the rules. After an undo, the diagnosis may no longer find them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub alternatives: Vec<Proposed>,
    pub proposed_at: Timestamp,
    state: FixState,
    /// The present step, the result, or the reason of a refusal.
    pub message: String,
    /// End of the present wait.
    pub until: Option<Timestamp>,
    /// The times at which the cluster was seen during the wait for the next operation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sightings: Option<Sightings>,
    /// The dry runs that have started without a result. One can have ended the process.
    #[serde(default, skip_serializing_if = "is_default")]
    pub unfinished_dry_runs: u32,
    /// Tells how the same fix ended before.
    pub history: Option<String>,
    #[serde(default, skip_serializing_if = "Phrases::is_empty")]
    pub phrases: Phrases,
    /// The rights that Opsdeck could use on the target at the time of the dry run.
    pub allowed_rights: Rights,
    /// None until the dry run has succeeded.
    pub change: Option<Execution>,
    #[serde(default, skip_serializing_if = "is_default")]
    pub remarks: Remarks,
    /// None if the fix is only suggested.
    pub approval: Option<Approval>,
    /// Since when the diagnosis no longer calls for this proposal.
    pub unsupported_since: Option<Timestamp>,
    /// The fix was withdrawn because its dry run is outdated, so it is proposed again.
    pub is_outdated: bool,
    pub proof: Option<Proof>,
    /// Present if a recovery shows that the replaced values were at fault.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub experiment: Option<Experiment>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub overwrite: Option<Overwrite>,
    /// The fix offers the change of a reverted one as a pull request, and never runs directly.
    #[serde(default, skip_serializing_if = "is_default")]
    pub repeats_reverted: bool,
    /// The fix has scaled its workload to zero, and nobody has reverted that during the proof.
    #[serde(default, skip_serializing_if = "is_default")]
    pub has_contained: bool,
    /// The reason for the automatic undo.
    pub failure: Option<String>,
    /// The automatic undo.
    pub undo: Option<Execution>,
    /// A command that a person can run instead of a refused fix.
    pub command: Option<String>,
    pub pull_request: Option<PullRequest>,
    /// Tells why the last attempt to open a pull request has failed.
    pub pull_request_refusal: Option<String>,
    /// Oldest first. Each step has one audit event.
    pub steps: Vec<Step>,
    /// The UID of the plan before it was restored or replaced. The names of its events have it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub original_uid: Option<String>,
    /// The encrypted values. If present, the actions and the fixes of this record are outlines.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sealed: Option<String>,
    /// An earlier release has stored the record with values or errors in clear.
    #[serde(skip)]
    pub needs_rewrite: bool,
    /// A change of the state that was ignored. Whoever keeps the record takes and logs it.
    #[serde(skip)]
    pub forbidden_transition: Option<ForbiddenTransition>,
}

/// A prepared fix, and how far it has been applied.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Execution {
    pub fix: PreparedFix,
    /// The result of each operation that has been applied: the masked output of its command.
    pub results: Vec<Option<String>>,
    /// The intent to send the next operation. After a crash, it may have been sent.
    pub is_sending: bool,
}

#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Approval {
    /// Name of the ApprovalRequest.
    pub request: String,
    /// The start of the hash of the prepared fix. A note that voids the votes changes it.
    pub hash: String,
    pub requested_at: Timestamp,
    /// Only a change of the `policies` can ease them.
    pub terms: Terms,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub policies: Option<PolicySet>,
    pub votes: Vec<ApprovalDecision>,
    pub state: ApprovalState,
    pub decided_at: Option<Timestamp>,
    pub is_automatic: bool,
    /// The terms allow an automatic approval, and the message of the fix tells what prevents it.
    #[serde(default, skip_serializing_if = "is_default")]
    pub is_suspended: bool,
    /// The fingerprints of the API keys that have approved, by their approver.
    #[serde(default, skip_serializing_if = "StringMap::is_empty")]
    pub keys: StringMap,
}

#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
pub struct Step {
    pub kind: StepKind,
    pub at: Timestamp,
    /// None for the controller.
    pub by: Option<Principal>,
    pub text: String,
    /// Further details of the audit event.
    #[serde(default, skip_serializing_if = "StringMap::is_empty")]
    pub details: StringMap,
}

#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum StepKind {
    Proposed,
    Requested,
    Voted,
    PullRequestOpened,
    PullRequestRefused,
    PullRequestMerged,
    /// One operation of the fix.
    Applied,
    /// One operation of the automatic undo.
    Reverted,
    Ended(FixState),
}

// === impl Plan ===

impl Plan {
    pub fn undoes(&self, other: &Self) -> bool {
        self.record.proposal.undoes.as_deref() == Some(other.object.name())
            && self.object.namespace() == other.object.namespace()
    }
}

// === impl FixRecord ===

impl FixRecord {
    /// Returns the visibility of a fix, which names its problem and every object that it changes.
    pub fn visibility(&self) -> Visibility {
        if self.is_outside() {
            return Visibility::cluster();
        }
        let (problem, target) = (&self.incident.problem, &self.proposal.target);
        let operations = self.change.iter().flat_map(|change| &change.fix.operations);
        // A sync changes the namespace of the target, which names its Application.
        let operations = operations.filter(|operation| operation.check != Check::Synced);
        (operations.map(|operation| Visibility::namespace(&operation.object.namespace)))
            .chain([problem, target].map(|named| Visibility::of_object(&named.kind, &named.namespace, &named.name)))
            .reduce(Visibility::and)
            .unwrap_or_default()
    }

    /// Returns whether the target is cluster-scoped, or in another namespace than the problem.
    pub fn is_outside(&self) -> bool {
        let (problem, namespace) = (&self.incident.problem, &self.proposal.target.namespace);
        let own = Visibility::of_object(&problem.kind, &problem.namespace, &problem.name);
        namespace.is_empty() || own.as_key() != namespace
    }

    pub fn new(incident: IncidentRef, proposal: Proposed, now: Timestamp) -> Self {
        Self {
            incident,
            proposal,
            alternatives: Vec::new(),
            proposed_at: now,
            state: FixState::Preparing,
            message: "Opsdeck is computing the change.".into(),
            until: None,
            sightings: None,
            unfinished_dry_runs: 0,
            history: None,
            phrases: Phrases::default(),
            allowed_rights: Rights::None,
            change: None,
            remarks: Remarks::default(),
            approval: None,
            unsupported_since: None,
            is_outdated: false,
            proof: None,
            experiment: None,
            overwrite: None,
            repeats_reverted: false,
            has_contained: false,
            failure: None,
            undo: None,
            command: None,
            pull_request: None,
            pull_request_refusal: None,
            steps: Vec::new(),
            original_uid: None,
            sealed: None,
            needs_rewrite: false,
            forbidden_transition: None,
        }
    }

    /// Returns the record of a fix that a person has confirmed in the terminal.
    pub fn confirmed(problem: &Finding, fix: PreparedFix, now: Timestamp) -> Self {
        let incident = IncidentRef {
            name: String::new(),
            uid: String::new(),
            problem: problem.resource.clone(),
            cause: Some(problem.cause.name().to_owned()),
        };
        let proposal = Proposed::new(Origin::Rules, fix.target.clone(), fix.actions.clone(), String::new());
        Self {
            change: Some(Execution::new(fix)),
            ..Self::new(incident, proposal, now)
        }
    }

    pub fn fix(&self) -> Option<&PreparedFix> {
        self.change.as_ref().map(|change| &change.fix)
    }

    /// Returns the title of the fix, or the types of its actions before the dry run.
    pub fn title(&self) -> String {
        let types = self.proposal.actions.iter().map(|action| action.action.as_str());
        match (self.fix(), &self.proposal.undoes) {
            (Some(fix), _) => fix.title.clone(),
            (None, Some(plan)) => undo_title(plan).into(),
            (None, None) => types.collect::<Vec<_>>().join(", "),
        }
    }

    /// Returns whether the fix waits for a person or for its turn.
    pub fn is_waiting(&self) -> bool {
        use FixState::{Approved, Suggested, WaitingForApproval};
        matches!(self.state, Suggested | WaitingForApproval | Approved)
    }

    /// Returns whether the request has ended without a decision, and before its time limit.
    pub fn is_request_withdrawn(&self) -> bool {
        let is_undecided = |approval: &Approval| approval.state == ApprovalState::Pending;
        self.approval.as_ref().is_some_and(is_undecided) && !self.is_waiting()
    }

    /// Tells how the fix is undone, or why it cannot be. Empty before the dry run.
    pub fn undo_text(&self) -> &str {
        match self.fix() {
            Some(_) if self.proposal.undoes.is_some() => "An undo cannot be undone. Propose the fix again instead.",
            Some(fix) => &fix.undo,
            None => "",
        }
    }

    pub fn is_running(&self) -> bool {
        matches!(self.state, FixState::Applying | FixState::Verifying | FixState::Undoing)
    }

    pub fn has_ended(&self) -> bool {
        self.ended_at().is_some()
    }

    /// Returns whether the fix has changed the cluster in order to solve the problem.
    pub fn is_attempt(&self) -> bool {
        let is_applied = |change: &Execution| !change.results.is_empty() && !change.is_diagnostic();
        self.proposal.undoes.is_none() && self.change.as_ref().is_some_and(is_applied)
    }

    /// Returns the time of the first operation.
    pub fn applied_at(&self) -> Option<Timestamp> {
        let first = self.steps.iter().find(|step| step.kind == StepKind::Applied);
        first.map(|step| step.at)
    }

    /// Returns the time of the result. A later undo does not change it.
    pub fn ended_at(&self) -> Option<Timestamp> {
        let first = self.steps.iter().find(|step| matches!(step.kind, StepKind::Ended(_)));
        first.map(|step| step.at)
    }

    /// Adds a step of the controller, and returns it for further details.
    pub fn log(&mut self, kind: StepKind, text: impl Into<String>, now: Timestamp) -> &mut Step {
        let index = self.steps.len();
        self.steps.push(Step {
            kind,
            at: now,
            by: None,
            text: text.into(),
            details: StringMap::new(),
        });
        &mut self.steps[index]
    }

    pub fn set_message(&mut self, message: impl Into<Phrase>) {
        self.message = self.phrases.add(message.into());
        self.drop_unused_phrases();
    }
}

// === impl Execution ===

impl Execution {
    pub fn new(fix: PreparedFix) -> Self {
        Self {
            fix,
            results: Vec::new(),
            is_sending: false,
        }
    }

    /// Returns the number of applied operations, which is also the index of the next one.
    pub fn applied(&self) -> usize {
        self.results.len()
    }

    /// Returns whether the fix only runs commands that change nothing.
    pub fn is_diagnostic(&self) -> bool {
        let mut operations = self.fix.operations.iter();
        operations.all(|operation| matches!(operation.request, Request::Exec { .. }))
    }
}

/// Returns the title of an undo that has no change yet.
pub(super) fn undo_title(plan: &str) -> Phrase {
    phrase!("Undo {plan}")
}
