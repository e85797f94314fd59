//! Decides what to send, from the need of an incident and the alert that a pager has.

use super::Need;
use crate::notifications::record::alert::{AlertState, Outage, PagerAlert};
use jiff::Timestamp;

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Step {
    /// A trigger with a new key. Then the incident leaves its old alert.
    Ring,
    /// A trigger with the same key, which rings only if somebody has resolved the alert.
    Repeat,
    Acknowledge,
    /// Drops an alert of which the pager knows nothing.
    Forget,
    Leave,
    Nothing,
}

/// Returns the step of the first row that fits. `is_urged` is true for an escalation, the breach of
/// an SLA, a failed fix and the end of a silence.
pub fn step(need: &Need, outage: &Outage, alert: Option<&PagerAlert>, is_urged: bool, now: Timestamp) -> Step {
    use {AlertState as Has, Need as N};
    let Some(alert) = alert else {
        return match need {
            N::Page | N::Relapse => Step::Ring,
            N::Acknowledged if is_urged => Step::Ring,
            N::End => Step::Leave,
            N::Acknowledged | N::Wait(_) => Step::Nothing,
        };
    };
    // Severities are ordered from critical to low.
    let is_worse = outage.severity < alert.outage.severity;
    let is_outdated = alert.state == Has::Acknowledged || alert.outage.opened_at < outage.opened_at;
    match (need, alert.state) {
        (N::End, _) => Step::Leave,
        (N::Acknowledged | N::Wait(_), _) if is_unknown(alert, now) => Step::Forget,
        (N::Page | N::Relapse, _) if is_worse => Step::Ring,
        (N::Page, _) if is_outdated => Step::Ring,
        (N::Relapse, _) if is_outdated && is_urged => Step::Ring,
        (N::Page | N::Relapse, Has::Refused { retry_at }) if retry_at <= now || is_urged => Step::Ring,
        (N::Page | N::Relapse, Has::Open { repeat_at: Some(at) }) if at <= now => Step::Repeat,
        (N::Page | N::Relapse | N::Acknowledged, Has::Open { .. } | Has::Acknowledged) if is_urged => Step::Repeat,
        (N::Acknowledged, Has::Open { .. }) => Step::Acknowledge,
        _ => Step::Nothing,
    }
}

/// Returns whether no trigger of an alert can have reached the pager.
pub(super) fn is_unknown(alert: &PagerAlert, now: Timestamp) -> bool {
    match alert.state {
        AlertState::Unsent => alert.key.batch().is_some_and(|batch| now < batch.due()),
        AlertState::Refused { .. } => true,
        AlertState::Open { .. } | AlertState::Acknowledged => false,
    }
}
