//! A fix that goes through Git: from its pull request until the cluster has the change.

use super::{Execution, FixRecord, FixState, FixSubject, Plan, StepKind, incident::Incident, parts};
use crate::{access::principal::Principal, storage::object::uid};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{Phrase, phrase};
use opsdeck_remediation::PreparedFix;
use opsdeck_resources::Typed as _;
use serde::{Deserialize, Serialize};

/// Leaves time for a sync by hand or in a sync window.
const SYNC_TIMEOUT: SignedDuration = SignedDuration::from_hours(24);
/// The object is read before its owner, so it needs another check after the sync.
const EFFECT_TIMEOUT: SignedDuration = SignedDuration::from_secs(5);
/// A HelmRelease, or an Application of another one, follows in its own interval.
const INDIRECT_EFFECT_TIMEOUT: SignedDuration = SignedDuration::from_mins(10);
/// Limits the attempts to close a pull request that is no longer needed.
const CLOSING_TIMEOUT: SignedDuration = SignedDuration::from_mins(10);
const MIN_POLL_INTERVAL: SignedDuration = SignedDuration::from_secs(2);
const MAX_POLL_INTERVAL: SignedDuration = SignedDuration::from_mins(1);
/// Each step takes room in the record.
const MAX_LOGGED_REFUSALS: usize = 10;
/// Git servers store the name of a branch as the name of a file.
const MAX_BRANCH_NAME_CHARS: usize = 80;

pub(super) const UNDO: &str = "To undo the change, revert the pull request.";
const RESOLVED: &str = "The incident is resolved without this fix.";
const NOT_SYNCED: &str = "The pull request is merged, but the cluster does not have its values. Check the sync.";
const WITHOUT_EFFECT: &str = "The pull request is merged and synced, but has changed nothing: the object lacks the new \
                              values. Look for another file or a later commit that overrides them.";
const STILL_NEEDED: &str = "The workload has recovered, but its HelmRelease has not. The pull request stays open.";
const WAITS_FOR_MERGE: &str = "The pull request waits for its merge.";

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct PullRequest {
    /// URL of the repository.
    pub repository: String,
    pub number: u64,
    pub url: String,
    pub opened_at: Timestamp,
    /// The time at which Opsdeck has seen the merge.
    pub merged_at: Option<Timestamp>,
    /// The time at which Opsdeck has seen that the object's owner has synced the merge.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub synced_at: Option<Timestamp>,
}

/// The response of the Git server about a pull request.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Review {
    Open,
    /// Open, and the workload has recovered only through a rollback by its owner.
    StillNeeded,
    Merged,
    /// The owner has synced the merge. `is_direct` tells that no further controller has to follow.
    Synced {
        is_direct: bool,
    },
    Closed,
    /// The text tells why the server could not be asked.
    Unknown(Phrase),
}

// === impl PullRequest ===

impl PullRequest {
    /// Returns the time between two checks, which grows with the time since the last event.
    pub fn poll_interval(&self, now: Timestamp) -> SignedDuration {
        let age = now.duration_since(self.synced_at.or(self.merged_at).unwrap_or(self.opened_at));
        (age / 10).clamp(MIN_POLL_INTERVAL, MAX_POLL_INTERVAL)
    }
}

// === impl FixRecord ===

impl FixRecord {
    /// Records a pull request. A fix that was started, ended or rejected meanwhile keeps its state.
    pub fn add_pull_request(&mut self, pull_request: PullRequest, by: &Principal, now: Timestamp) {
        if self.pull_request.is_some() {
            return;
        }
        self.log(StepKind::PullRequestOpened, pull_request.url.clone(), now).by = Some(by.clone());
        (self.pull_request, self.pull_request_refusal) = (Some(pull_request), None);
        if self.is_waiting() && self.rejection().is_none() {
            self.set_state(FixState::WaitingForMerge, WAITS_FOR_MERGE);
            if let Some(Execution { fix, .. }) = &mut self.change {
                // A direct undo would be reverted by the next sync.
                (fix.is_reversible, fix.undo) = (false, UNDO.into());
                fix.undo_commands.clear();
            }
        }
    }

    /// Records why the repository cannot take the fix.
    pub fn refuse_pull_request(&mut self, reason: Phrase, by: &Principal, now: Timestamp) {
        if self.pull_request_refusal.as_deref() != Some(reason.as_str()) {
            let refusals = self
                .steps
                .iter()
                .filter(|step| step.kind == StepKind::PullRequestRefused);
            if refusals.count() < MAX_LOGGED_REFUSALS {
                self.log(StepKind::PullRequestRefused, reason.as_str(), now).by = Some(by.clone());
            }
            self.pull_request_refusal = Some(self.phrases.add(reason));
            self.drop_unused_phrases();
        }
    }
}

/// Tells why a fix cannot become a pull request.
pub fn refusal(plan: &Plan) -> Option<&'static str> {
    if plan.record.fix().is_none_or(|fix| fix.manager.is_none()) {
        Some("Neither Argo CD, Flux nor Helm manages the object. Apply the fix directly.")
    } else {
        (!plan.is_intact || !plan.record.is_waiting()).then_some("Only a fix that waits can become a pull request.")
    }
}

/// Returns the same branch for each attempt, and another one for a later plan of the same name.
pub fn branch(plan: &Plan) -> String {
    format!(
        "opsdeck/{:.MAX_BRANCH_NAME_CHARS$}-{:.8}",
        plan.object.name(),
        uid(&*plan.object)
    )
}

/// Returns the next record of a fix that waits for its merge.
///
/// `review` is None after the sync. `synced` is the part of the fix that is in Git, once the
/// cluster has it.
pub fn next(plan: &Plan, review: Option<Review>, synced: Option<PreparedFix>, incident: &Incident<'_>) -> FixRecord {
    let (mut record, now) = (incident.with_remarks(FixRecord::clone(&plan.record)), incident.now);
    if record.proof.is_none() {
        // The proof needs the problems from before the change.
        incident.start_proof(&mut record);
    }
    let is_needed = review == Some(Review::StillNeeded);
    let is_open = is_needed || review == Some(Review::Open);
    let is_resolved = !is_needed && is_resolved(&record, incident);
    let is_synced_directly = review == Some(Review::Synced { is_direct: true });
    match review {
        Some(Review::Closed) if is_resolved => {
            record.end(
                FixState::Withdrawn,
                phrase!("{} Its pull request is closed.", Phrase::from(RESOLVED)),
                now,
            );
            return record;
        }
        Some(Review::Closed) => {
            record.end(FixState::Rejected, "The pull request was closed without a merge.", now);
            return record;
        }
        Some(Review::Merged) => set_merged(&mut record, now),
        Some(Review::Synced { is_direct }) => set_synced(&mut record, is_direct, now),
        Some(Review::Open) => record.message = WAITS_FOR_MERGE.into(),
        Some(Review::StillNeeded) => record.message = STILL_NEEDED.into(),
        Some(Review::Unknown(reason)) => {
            record.set_message(phrase!("Opsdeck cannot check the pull request. {}", reason))
        }
        None => {}
    }
    let pull_request = record.pull_request.as_ref();
    let is_merged = pull_request.is_some_and(|it| it.merged_at.is_some());
    let is_synced = pull_request.is_some_and(|it| it.synced_at.is_some());
    let is_closing = !is_merged && !is_needed && is_needless(plan, incident);
    if !is_merged {
        record.until = record
            .until
            .or(now.checked_add(CLOSING_TIMEOUT).ok())
            .filter(|_| is_closing);
    }
    if is_closing {
        record.set_message(phrase!(
            "{} Opsdeck tries to close its pull request.",
            Phrase::from(RESOLVED)
        ));
    }
    let is_overdue = record.until.is_some_and(|until| now >= until);
    // Until a further controller has followed, the old pods would fail the proof.
    let has_arrived = is_synced && (is_synced_directly || is_resolved || is_overdue || has_recovered(incident));
    // A revert has no values to look for, and its owner can report the sync after the recovery.
    let (applied, awaits_owner) = match record.is_revert() {
        true => (record.fix().filter(|_| has_arrived).cloned(), is_merged),
        false => (synced.filter(|_| !is_open), false),
    };
    let ending = Phrase::from(if is_merged {
        ""
    } else {
        " Its pull request is still open."
    });
    if let Some(fix) = applied {
        start_proof(&mut record, fix, now);
    } else if let Some(newer) = incident.replacement_of(plan) {
        record.end(
            FixState::Withdrawn,
            phrase!("Replaced by {}.{}", newer.object.name(), ending),
            now,
        );
    } else if is_resolved && !awaits_owner && (!is_closing || is_overdue) {
        record.end(FixState::Withdrawn, Phrase::join([RESOLVED.into(), ending], ""), now);
    } else if is_overdue {
        match is_synced {
            true => record.end(FixState::Failed, WITHOUT_EFFECT, now),
            false => record.end(FixState::Inconclusive, NOT_SYNCED, now),
        }
    }
    record
}

/// Returns whether an open pull request can be closed. After a direct fix, Git still has the cause.
pub fn is_needless(plan: &Plan, incident: &Incident<'_>) -> bool {
    let is_direct_repair = |other: &Plan| {
        let record = &other.record;
        let stays = !matches!(record.state(), FixState::Failed | FixState::Undone);
        stays
            && record.is_attempt()
            && record.pull_request.is_none()
            && record.fix().is_some_and(|it| it.manager.is_some())
    };
    let is_deleted = incident.subject_of(&plan.record).is_none() && parts::root_uid(&plan.record.incident).is_none();
    !is_deleted && is_resolved(&plan.record, incident) && !incident.plans().any(is_direct_repair)
}

fn is_resolved(record: &FixRecord, incident: &Incident<'_>) -> bool {
    !incident.is_open(record) && !incident.continues_elsewhere(record)
}

/// An incident from an alert or a person can lack a finding all along.
fn has_recovered(incident: &Incident<'_>) -> bool {
    let is_diagnosed = incident.subject.as_ref().is_some_and(FixSubject::is_diagnosed);
    is_diagnosed && incident.observed.is_some() && incident.finding().is_none()
}

fn set_synced(record: &mut FixRecord, is_direct: bool, now: Timestamp) {
    set_merged(record, now);
    if let Some(pull_request) = &mut record.pull_request {
        pull_request.synced_at = Some(now);
    }
    record.message = "The merge is synced, but the object does not have the new values yet.".into();
    let timeout = if is_direct {
        EFFECT_TIMEOUT
    } else {
        INDIRECT_EFFECT_TIMEOUT
    };
    record.until = now.checked_add(timeout).ok();
}

fn set_merged(record: &mut FixRecord, now: Timestamp) {
    record.message = "The pull request is merged. Opsdeck waits until the cluster has the change.".into();
    let Some(pull_request) = record.pull_request.as_mut().filter(|it| it.merged_at.is_none()) else {
        return;
    };
    pull_request.merged_at = Some(now);
    let url = pull_request.url.clone();
    record.log(StepKind::PullRequestMerged, url, now);
    record.until = now.checked_add(SYNC_TIMEOUT).ok();
}

fn start_proof(record: &mut FixRecord, fix: PreparedFix, now: Timestamp) {
    let text = record
        .phrases
        .add(phrase!("{}, through Git", fix.phrases.get(&fix.title)));
    record.log(StepKind::Applied, text, now);
    record.change = Some(Execution {
        results: vec![None; fix.operations.len()],
        ..Execution::new(fix)
    });
    if let Some(proof) = &mut record.proof {
        proof.started_at = now;
    }
    record.set_state(
        FixState::Verifying,
        "The cluster has the change. Opsdeck checks whether it helps.",
    );
}
