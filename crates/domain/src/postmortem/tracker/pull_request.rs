//! The pull request in the record of an issue.
//!
//! It has a signature of its own, because it changes after the issue is opened. A tenant can put
//! back an earlier signed state, which gains nothing: the quiet time of an old state starts again,
//! and the comments on the issue tell which outcomes Opsdeck has acted on.

use super::{FOLLOW_TIME, Subject, Tracked, decision::Progress, find, replace};
use crate::{
    fixes::signature::Signer,
    storage::{planned_write::PlannedWrite, stored::WriteError},
};
use jiff::Timestamp;
use opsdeck_api::{
    Phrase, Phrased,
    tracker::{TrackedFix, TrackedStage, TrackerState},
};
use opsdeck_resources::{Address, Invalid, moment};
use serde::{Deserialize, Serialize};
use serde_json::json;

/// The pull request that is to fix an issue.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct PullRequestLink {
    pub repository: String,
    pub number: u64,
    /// The page for people, as the Git server has named it.
    pub url: String,
    /// The person who has linked or approved it.
    pub by: String,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct FollowedFix {
    pub link: PullRequestLink,
    pub progress: Progress,
    #[serde(default)]
    signature: String,
}

#[derive(Debug, Phrased, thiserror::Error)]
pub enum LinkError {
    #[error(transparent)]
    Invalid(Invalid),
    #[error("there is no issue for the pull request: open one first")]
    NoIssue,
    #[error("the issue has moved to another repository, where Opsdeck does not follow it")]
    Moved,
    #[error("the record of the issue has no valid signature, so Opsdeck does not follow it")]
    NotSigned,
    #[error(transparent)]
    NotStored(WriteError),
}

/// Returns the write that gives an issue its pull request, in place of an earlier one. None if the
/// issue has this pull request already.
pub fn link_pull_request(
    subject: &impl Subject,
    follow_up: &str,
    link: &PullRequestLink,
    signer: &Signer,
    now: Timestamp,
) -> Result<Option<PlannedWrite>, LinkError> {
    let (address, tracked) = (subject.address(), Tracked::to_link(subject, follow_up, signer)?);
    let is_linked = tracked.fix.as_ref().is_some_and(|it| it.link.key() == link.key());
    if is_linked && tracked.has_signed_fix(&address, signer) {
        return Ok(None);
    }
    // Nothing of the earlier pull request is kept, so a forged one gets no signature.
    let mut linked = tracked.clone();
    linked.set_fix(link.clone(), Progress::linked(now), None, &address, signer);
    replace(subject, &tracked, Some(&linked)).map_err(LinkError::NotStored)
}

impl PullRequestLink {
    /// The servers ignore the case of names.
    fn key(&self) -> (String, u64) {
        (self.repository.to_lowercase(), self.number)
    }
}

impl Tracked {
    /// Returns the record of an issue that can take a pull request.
    pub fn to_link(subject: &impl Subject, follow_up: &str, signer: &Signer) -> Result<Self, LinkError> {
        let tracked = find(subject, follow_up).map_err(LinkError::Invalid)?;
        let tracked = tracked.ok_or(LinkError::NoIssue)?;
        match tracked.existing() {
            None => Err(LinkError::NoIssue),
            Some(_) if !tracked.is_signed(&subject.address(), signer) => Err(LinkError::NotSigned),
            Some(issue) if issue.state == TrackerState::Moved => Err(LinkError::Moved),
            Some(_) => Ok(tracked),
        }
    }

    /// Returns whether the record has a pull request, and Opsdeck has stored it for this issue.
    pub fn has_signed_fix(&self, subject: &Address, signer: &Signer) -> bool {
        self.fix.as_ref().is_some_and(|fix| {
            let text = self.signed_fix_text(&fix.link, &fix.progress);
            signer.has_signed_by_address(subject, &text, &fix.signature)
        })
    }

    /// Signs and stores a pull request. The caller must have verified each value that it has taken
    /// from a record.
    pub fn set_fix(
        &mut self,
        link: PullRequestLink,
        progress: Progress,
        message: Option<Phrase>,
        subject: &Address,
        signer: &Signer,
    ) {
        let signature = signer.sign_by_address(subject, &self.signed_fix_text(&link, &progress));
        if let Some(issue) = &mut self.issue {
            issue.fix = Some(TrackedFix {
                number: link.number,
                url: link.url.clone(),
                stage: progress.stage,
                linked_by: link.by.clone(),
                linked_at: moment::format(progress.linked_at),
                merge_commit: progress.merge.as_ref().map(|it| it.commit.clone()),
                merged_at: progress.merge.as_ref().map(|it| moment::format(it.at)),
                deployed_at: progress.deployed_at.map(moment::format),
                quiet_since: progress.quiet_since.map(moment::format),
                ended_at: progress.ended_at.map(moment::format),
                message,
            });
        }
        self.fix = Some(FollowedFix {
            link,
            progress,
            signature: signature.unwrap_or_default(),
        });
    }

    /// Returns the hidden line of the comment with an outcome. Others cannot compute it, so their
    /// comments cannot stand in for that of Opsdeck.
    pub fn outcome_marker(
        &self,
        link: &PullRequestLink,
        outcome: TrackedStage,
        subject: &Address,
        signer: &Signer,
    ) -> String {
        let text = json!(["outcome", self.signed_text(), link.key(), outcome]).to_string();
        let signature = signer.sign_by_address(subject, &text).unwrap_or_default();
        format!("<!-- opsdeck outcome {signature:.24} -->")
    }

    pub(super) fn awaits_fix(&self, now: Timestamp) -> bool {
        let (Some(issue), Some(FollowedFix { progress, .. })) = (&self.issue, &self.fix) else {
            return false;
        };
        matches!(issue.state, TrackerState::Open | TrackerState::Closed)
            && !progress.stage.is_outcome()
            && progress.stage != TrackedStage::Abandoned
            && now.duration_since(progress.last_step_at()).abs() <= FOLLOW_TIME
    }

    fn signed_fix_text(&self, link: &PullRequestLink, progress: &Progress) -> String {
        // No `..`, so that the compiler asks whether a new member needs the signature.
        let PullRequestLink {
            repository,
            number,
            url,
            by,
        } = link;
        let Progress {
            stage,
            linked_at,
            merge,
            deployed_at,
            healthy_at,
            quiet_since,
            watched_at,
            ended_at,
        } = progress;
        let merge = merge.as_ref().map(|it| (&it.commit, it.at));
        let times = [deployed_at, healthy_at, quiet_since, watched_at, ended_at];
        json!([
            "fix",
            self.signed_text(),
            repository,
            number,
            url,
            by,
            stage,
            linked_at,
            merge,
            times
        ])
        .to_string()
    }
}
