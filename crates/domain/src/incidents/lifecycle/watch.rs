//! Watches an incident that has no finding, until the problem has been gone for long enough.

use super::{
    RECOVERY_TIME,
    table::{Seen, Wait},
};
use crate::incidents::{
    alerts::stored::is_firing,
    evidence::{measure::Measure, observation::Observation},
    lifecycle::recovery::{self, Health},
    record::{annotations, origin, state::State, status},
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_resources::Issue;

/// One diagnosis alone resolves no incident: it can be of a recording, or fall between the two
/// writes with which a person reopens the incident.
const MIN_WATCH_TIME: SignedDuration = SignedDuration::from_secs(5);

/// The memory of the leader about one incident. A new leader starts from the stored recovery.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(super) struct Watch {
    /// None while the problem is found.
    pub gone_since: Option<Timestamp>,
    /// None while the object has another problem.
    pub serving_since: Option<Timestamp>,
    /// None unless the finding has another fault than the incident.
    pub next_fault_since: Option<Timestamp>,
    /// None unless the incident has just become more severe.
    pub raised_at: Option<Timestamp>,
}

impl Watch {
    /// Returns what a diagnosis shows of an incident, and the next watch. `may_merge` is None
    /// unless a root explains the incident.
    pub(super) fn next(
        self,
        issue: &Issue,
        state: &State,
        health: &Health,
        may_merge: Option<bool>,
        observation: Observation<'_>,
    ) -> (Seen, Self) {
        let is_held = is_firing(issue) || origin::is_reopened_by_person(issue);
        let seen = match (state, health) {
            (State::Closed(_), Health::Serving) => Seen::Serving(Wait::Over),
            (State::Closed(_), Health::Superseded(_)) => Seen::Covered(Wait::Over),
            _ if annotations::is_reopened_by_alert(issue) && is_firing(issue) => Seen::Disputed,
            (_, Health::Failing) => Seen::Failing,
            (State::Open, Health::Serving) if recovery::is_excluded(issue, observation.cluster) => {
                if is_held {
                    Seen::Disputed
                } else {
                    Seen::Excluded
                }
            }
            (_, Health::Serving) => {
                let watch = self.serving(issue, observation);
                return (
                    Seen::Serving(Wait::until(!is_held && watch.has_lasted(observation.time))),
                    watch,
                );
            }
            (State::Open, Health::Superseded(_)) => {
                let watch = self.covered(observation.time);
                let is_due = match may_merge {
                    Some(may_merge) if origin::is_diagnosed(issue) => may_merge,
                    _ => watch.has_lasted(observation.time),
                };
                return (Seen::Covered(Wait::until(!is_held && is_due)), watch);
            }
            (_, Health::Superseded(_)) => Seen::Covered(Wait::Lasts),
        };
        (seen, Self::default())
    }

    fn serving(self, issue: &Issue, observation: Observation<'_>) -> Self {
        let (now, stored) = (observation.time, annotations::recovered_at(issue));
        let measured = || {
            let began = Measure::of(issue, observation.cluster)?.successes_began(observation)?;
            Some(began.max(status::opened_at(issue)))
        };
        let since = stored.or(self.serving_since).or_else(measured).unwrap_or(now);
        // A watch that has begun between the two writes of a reopening has the earlier recovery.
        let reopened_at = annotations::reopening(issue).and_then(|reopening| reopening.at);
        let continued = stored.map(|at| at.max(now.checked_sub(RECOVERY_TIME - MIN_WATCH_TIME).unwrap_or(now)));
        let gone_since = self.serving_since.and(self.gone_since).or(continued);
        Self {
            gone_since: Some(gone_since.unwrap_or(now).min(now)),
            serving_since: Some(since.max(reopened_at.unwrap_or(since)).min(now)),
            ..Self::default()
        }
    }

    fn covered(self, now: Timestamp) -> Self {
        let gone_since = match (self.gone_since, self.serving_since) {
            (Some(at), None) => at.min(now),
            _ => now,
        };
        Self {
            gone_since: Some(gone_since),
            ..Self::default()
        }
    }

    fn has_lasted(self, now: Timestamp) -> bool {
        self.gone_since
            .is_some_and(|at| now.duration_since(at) >= RECOVERY_TIME)
    }
}
