//! The fix that reverts commits. It runs only as a pull request, and waits beside a direct fix.

use super::{Execution, FixRecord, FixState, Origin, Proposed, StepKind, incident::Incident, pull_request};
use jiff::Timestamp;
use opsdeck_api::{Phrase, Phrases, WorkloadKind, diagnosis::IncidentCommit, phrase};
use opsdeck_diagnosis::{ResourceRef, is_meant_to_stay};
use opsdeck_remediation::{Check, DiffLine, Manager, ObjectRef, Operation, PreparedFix};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

const ONLY_IN_GIT: &str = "Nothing changes until the pull request is opened and merged.";
const BY_TIME_ALONE: &str = "Only the timing points to one of the commits. Read the diff before you merge.";
const MAX_TITLE_COMMITS: usize = 3;

/// Identifies the change to revert. The files are read again for the pull request.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct Revert {
    /// The URL of the repository, as the owner of the object names it.
    pub repository: String,
    /// Pairs of a good and a bad revision, newest first.
    pub ranges: Vec<(String, String)>,
    /// The commits of the ranges that concern the object, newest first.
    pub commits: Vec<IncidentCommit>,
    /// The files outside the followed sources that have the suspected value.
    #[serde(default, rename = "foundFiles", skip_serializing_if = "Vec::is_empty")]
    pub found_files: Vec<String>,
}

/// A revert with the facts for its card.
#[derive(Clone, Debug, Default)]
pub struct RevertOffer {
    pub revert: Revert,
    /// The commits of the revert, and those that are only named.
    pub named: Vec<IncidentCommit>,
    pub target: ResourceRef,
    pub object: ObjectRef,
    pub manager: Option<Manager>,
    /// Empty if there is nothing to go back to.
    pub diff: Vec<DiffLine>,
    pub warnings: Vec<Phrase>,
    /// Tells why the branch does not take the revert at present.
    pub refusal: Option<Phrase>,
    /// Describes the sources that Opsdeck has not followed.
    pub unfollowed: BTreeSet<Phrase>,
}

impl RevertOffer {
    /// Names the sources that were not followed, unless evidence shows the commit to revert.
    pub fn notice(&self) -> Option<Phrase> {
        let sentences = Vec::from_iter(self.unfollowed.iter().map(|it| phrase!("Not followed: {it}.")));
        let is_certain = !self.diff.is_empty() && self.revert.doubt().is_none();
        (!is_certain && !sentences.is_empty()).then(|| Phrase::join(sentences, " "))
    }
}

impl Revert {
    /// Leaves out the commits, because a later search can judge them differently.
    pub(super) fn identity(&self) -> (&str, &[(String, String)]) {
        (&self.repository, &self.ranges)
    }

    /// Returns the warning for a revert that rests on time alone.
    pub fn doubt(&self) -> Option<String> {
        self.commits
            .iter()
            .any(|it| it.by_time_alone)
            .then(|| BY_TIME_ALONE.to_owned())
    }
}

impl FixRecord {
    pub fn is_revert(&self) -> bool {
        self.proposal.revert.is_some()
    }
}

impl Incident<'_> {
    /// Returns the record of a revert, unless it is open already or was turned down.
    pub fn offer_revert(&self, offer: &RevertOffer) -> Option<FixRecord> {
        let reason = Vec::from_iter(offer.revert.commits.iter().map(IncidentCommit::summary)).join("\n");
        let proposal = Proposed {
            revert: Some(offer.revert.clone()),
            ..Proposed::new(Origin::Rules, offer.target.clone(), Vec::new(), reason)
        };
        let is_merged = (self.plans()).any(|plan| plan.record.is_attempt() && plan.record.proposal.is_same(&proposal));
        let is_unwanted = self.stop(&proposal, None).is_some() || meant_to_stay(&offer.revert.commits).is_some();
        if offer.diff.is_empty()
            || is_merged
            || is_unwanted
            || !self.is_in_scope(&proposal)
            || self.is_ruled_out(&proposal)
        {
            return None;
        }
        let mut record = FixRecord::new(self.reference()?, proposal, self.now);
        let mut fix = prepared(offer.clone());
        // After a rollback by Flux, the HelmRelease has an incident of its own.
        let has_diff = |other: &PreparedFix| {
            other.target.namespace == offer.target.namespace && other.operations.iter().any(|it| it.diff == offer.diff)
        };
        let records = self.all_plans.iter().map(|plan| &plan.record);
        let alike = records.filter(|it| !it.has_ended() && it.fix().is_some_and(has_diff));
        let opened = alike.filter_map(|it| it.pull_request.as_ref());
        let repeats = opened.map(|it| phrase!("The pull request {} already has this revert.", it.url));
        fix.warnings.extend(repeats.map(|it| fix.phrases.add(it)));
        record.change = Some(Execution::new(fix));
        record.pull_request_refusal = offer.refusal.clone().map(|it| record.phrases.add(it));
        Some(record)
    }
}

/// Returns the sentence about a commit whose title speaks against undoing it.
pub fn meant_to_stay(commits: &[IncidentCommit]) -> Option<Phrase> {
    let commit = commits.iter().find(|it| is_meant_to_stay(&it.title))?;
    let (id, title) = (commit.short_id(), &commit.title);
    Some(phrase!(
        "Opsdeck does not propose to undo the commit {id}, because its author has given a reason: “{title}”."
    ))
}

/// Returns the record that follows the creation of its plan. A revert has no dry run.
pub fn suggested(record: &FixRecord, now: Timestamp) -> FixRecord {
    let mut record = record.clone();
    record.log(StepKind::Proposed, record.title(), now);
    record.set_state(FixState::Suggested, ONLY_IN_GIT);
    record
}

/// The one operation writes no field. It has the diff, and the check for the proof.
fn prepared(offer: RevertOffer) -> PreparedFix {
    let (object, commits) = (offer.object, &offer.revert.commits);
    let commits = match commits.len() {
        ..=MAX_TITLE_COMMITS => Vec::from_iter(commits.iter().map(IncidentCommit::short_id)).join(", "),
        count => format!("{count} commits"),
    };
    let mut phrases = Phrases::default();
    let title = phrases.add(phrase!("Revert {} for {}", commits, object));
    let check = match WorkloadKind::has_rollouts(&object.kind) {
        true => Check::Rollout,
        false => Check::Written,
    };
    let warnings = offer.warnings.into_iter().map(|it| phrases.add(it));
    PreparedFix {
        title: title.clone(),
        target: offer.target,
        operations: vec![Operation {
            title,
            object,
            diff: offer.diff,
            check,
            ..Operation::default()
        }],
        success: vec!["The merge is synced.".into()],
        undo: pull_request::UNDO.into(),
        // The warning is about direct changes.
        manager: offer.manager.map(|manager| Manager {
            warning: String::new(),
            ..manager
        }),
        warnings: offer.revert.doubt().into_iter().chain(warnings).collect(),
        phrases,
        ..PreparedFix::default()
    }
}
