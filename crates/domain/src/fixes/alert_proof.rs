//! The proof of a fix whose problem only alerts show: the workload is healthy, and the alerts end.

use crate::alerts::stored::AlertState;
use jiff::{SignedDuration, Timestamp};
use opsdeck_remediation::proof::{ProofTimes, Verdict};

/// An alert ends later than its problem: by the range of its rule, often five minutes, and by the
/// `group_interval` of Alertmanager, five minutes by default.
const TIMEOUT_FACTOR: i32 = 4;
/// Clocks differ, and Opsdeck notices the sync of a pull request up to a minute late.
const END_TOLERANCE: SignedDuration = SignedDuration::from_mins(1);

const WAITS_FOR_END: &str = "The change is complete. Opsdeck waits until the alert ends.";
const IF_SILENCED: &str = "Otherwise the fix fails. A silenced alert reports no end: remove the silence, or resolve \
                           the incident to keep the change.";
const ENDED_BEFORE: &str = "The alert had ended before the change, so the effect of the change is unknown.";
const NOT_FOLLOWED: &str = "The incident was closed before its alert ended, so the effect of the change is unknown.";

/// The facts that decide the proof, beside the health of the workload.
#[derive(Clone, Copy, Debug)]
pub(super) struct AlertProof {
    /// None if the incident is deleted.
    pub alerts: Option<AlertState>,
    pub is_incident_open: bool,
    pub applied_at: Timestamp,
    /// The alerts must have ended by this time.
    pub until: Timestamp,
    /// The result of [`times`].
    pub times: ProofTimes,
}

/// Returns the times of a proof that waits for alerts.
pub(super) fn times(usual: ProofTimes) -> ProofTimes {
    ProofTimes {
        timeout: usual.timeout.saturating_mul(TIMEOUT_FACTOR),
        ..usual
    }
}

impl AlertProof {
    /// Combines the verdict about the workload with the state of the alerts.
    ///
    /// The soak time runs while the alerts still fire, because their end comes late anyway.
    pub(super) fn verdict(self, of_workload: Verdict, seen_at: Timestamp) -> Verdict {
        let ended_at = self.alerts.and_then(|alerts| alerts.ended_at);
        let until = self.until;
        let waiting = Verdict::Waiting {
            text: match self.is_incident_open {
                true => format!("{WAITS_FOR_END} {IF_SILENCED}"),
                false => WAITS_FOR_END.into(),
            },
            until,
        };
        match (of_workload, ended_at) {
            (Verdict::Fixed(_), Some(ended_at)) if self.applied_at.duration_since(ended_at) > END_TOLERANCE => {
                Verdict::Inconclusive(ENDED_BEFORE.into())
            }
            (Verdict::Fixed(_), Some(_)) => {
                Verdict::Fixed("The alert has ended after the change, and the workload is healthy.".into())
            }
            (Verdict::Fixed(_) | Verdict::Soaking { .. }, None) if seen_at < until => waiting,
            (Verdict::Fixed(_) | Verdict::Soaking { .. }, None) if self.is_incident_open => Verdict::Failed(format!(
                "The alert has not ended within {:#} after the change.",
                self.times.timeout
            )),
            (Verdict::Fixed(_) | Verdict::Soaking { .. }, None) => Verdict::Inconclusive(NOT_FOLLOWED.into()),
            (verdict, _) => verdict,
        }
    }
}
