//! The reason for the stage of a pull request, in words.

use super::{Deploy, FaultPeriod, MAX_WAIT_DAYS};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{Phrase, phrase, tracker::TrackedStage, verdict::UnclearReason};
use opsdeck_diagnosis::COMMIT_ANNOTATION;

#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Reason {
    NotMerged,
    Abandoned,
    NotWatching,
    NotDeployed,
    RolledBack,
    AwaitingVerdict,
    AwaitingResolution,
    Quiet {
        until: Timestamp,
    },
    /// Has the quiet time.
    NotSeen(SignedDuration),
    DeployFailed(Deploy),
    Stays(FaultPeriod),
    Returned(FaultPeriod),
    ReturnedWithoutMerge(FaultPeriod),
    DeployUnclear(Deploy, UnclearReason),
    NoCommit(Deploy),
    NoReleases,
    OtherIncident(FaultPeriod),
    /// Has the reason for the wait.
    TimedOut(Box<Self>),
}

impl Reason {
    pub(super) fn stage(&self, before: TrackedStage) -> TrackedStage {
        match self {
            Self::NotMerged => TrackedStage::Linked,
            Self::Abandoned => TrackedStage::Abandoned,
            Self::NotWatching if before == TrackedStage::Deployed => before,
            Self::NotWatching | Self::NotDeployed | Self::RolledBack => TrackedStage::Merged,
            Self::AwaitingVerdict | Self::AwaitingResolution | Self::Quiet { .. } => TrackedStage::Deployed,
            Self::NotSeen(_) => TrackedStage::NotSeen,
            Self::DeployFailed(_) | Self::Stays(_) | Self::Returned(_) | Self::ReturnedWithoutMerge(_) => {
                TrackedStage::Failed
            }
            Self::DeployUnclear(..)
            | Self::NoCommit(_)
            | Self::NoReleases
            | Self::OtherIncident(_)
            | Self::TimedOut(_) => TrackedStage::Unclear,
        }
    }

    /// Returns the sentences for the page and the comment. They have no text of the cluster.
    pub fn message(&self) -> Phrase {
        match self {
            Self::NotMerged => phrase!("The pull request is not merged yet."),
            Self::Abandoned => phrase!("The pull request was closed without a merge."),
            Self::NotWatching => {
                phrase!("Opsdeck cannot read the workload, or an annotation tells it to ignore the fault.")
            }
            Self::NotDeployed => phrase!("No release with the merge commit has been seen yet."),
            Self::RolledBack => phrase!("The running release no longer contains the merge commit."),
            Self::AwaitingVerdict => phrase!("The deploy has no verdict yet."),
            Self::AwaitingResolution => phrase!("The deploy is healthy, but the incident has not ended."),
            Self::Quiet { until } => phrase!(
                "The deploy is healthy. Opsdeck watches for the fault until {}.",
                until.strftime("%F %H:%M UTC")
            ),
            Self::NotSeen(time) => phrase!(
                "The fault was not seen for {} after a healthy deploy with the merge commit.",
                in_words(*time)
            ),
            Self::DeployFailed(_) => phrase!("The deploy with the merge commit made things worse."),
            Self::Stays(_) => phrase!("The fault persisted after the deploy with the merge commit."),
            Self::Returned(_) => phrase!("The fault returned in a release with the merge commit."),
            Self::ReturnedWithoutMerge(_) => phrase!(
                "The fault returned in a release in which Opsdeck does not find the merge commit. Check whether an \
                 older release was deployed again."
            ),
            Self::DeployUnclear(_, UnclearReason::Unseen) => {
                phrase!("Opsdeck did not watch the deploy with the merge commit.")
            }
            Self::DeployUnclear(..) => phrase!("The verdict on the deploy with the merge commit is unclear."),
            Self::NoCommit(_) => phrase!(
                "The release after the merge names no commit of this repository. Put the commit's hash into the \
                 image tag, or into the annotation {COMMIT_ANNOTATION} of the pod template."
            ),
            Self::NoReleases => phrase!("The incident's object is deleted, or is no workload with releases."),
            Self::OtherIncident(_) => {
                phrase!("The workload had an incident after the deploy, which may have the same fault.")
            }
            Self::TimedOut(reason) => {
                phrase!(
                    "Opsdeck stopped waiting after {MAX_WAIT_DAYS} days. {}",
                    reason.message()
                )
            }
        }
    }

    /// Returns the facts behind an outcome, one line each. They come from the cluster.
    pub fn evidence(&self) -> Vec<String> {
        let time = |at: Timestamp| at.strftime("%F %H:%M UTC").to_string();
        match self {
            Self::DeployFailed(deploy) | Self::DeployUnclear(deploy, _) | Self::NoCommit(deploy) => {
                let mut lines = vec![
                    format!("Image: {}", deploy.image),
                    format!("Deployed: {}", time(deploy.at)),
                ];
                if let Self::DeployUnclear(_, reason) = self {
                    lines.push(format!("Reason: {}", reason.text()));
                }
                let cause = deploy.verdict.as_ref().and_then(|it| it.cause.as_ref());
                lines.extend(cause.map(|cause| format!("Problem: {cause}")));
                lines
            }
            Self::Stays(period)
            | Self::Returned(period)
            | Self::ReturnedWithoutMerge(period)
            | Self::OtherIncident(period) => vec![
                format!("Incident: {}", period.incident),
                format!("Began: {}", time(period.began_at)),
            ],
            _ => Vec::new(),
        }
    }

    /// Returns the first words of the comment with an outcome.
    pub fn headline(&self) -> String {
        match self {
            Self::NotSeen(time) => format!("Not seen for {}", in_words(*time)),
            Self::ReturnedWithoutMerge(_) => "Returned".into(),
            _ if self.stage(TrackedStage::Deployed) == TrackedStage::Failed => "Failed".into(),
            _ => "Unclear".into(),
        }
    }
}

fn in_words(time: SignedDuration) -> Phrase {
    match time.as_secs() {
        3600 => phrase!("1 hour"),
        seconds if seconds % 3600 == 0 => phrase!("{} hours", seconds / 3600),
        seconds if seconds % 60 == 0 && seconds > 60 => phrase!("{} minutes", seconds / 60),
        seconds => phrase!("{} seconds", seconds),
    }
}
