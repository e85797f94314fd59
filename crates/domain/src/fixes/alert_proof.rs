//! The proof of a fix whose problem only alerts show: the workload is healthy, and the alerts end
//! or its signals recover.

use super::{FixSubject, incident::Incident};
use crate::incidents::{alerts::stored, record::origin};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::phrase;
use opsdeck_diagnosis::Signal;
use opsdeck_remediation::{
    Progress,
    proof::{Diagnosed, Proof, Verdict},
};
use opsdeck_resources::Issue;

/// An alert ends later than its problem: by the range of its rule, often five minutes, and by the
/// `group_interval` of Alertmanager, five minutes by default.
const TIMEOUT_FACTOR: i32 = 4;
/// Clocks differ, and Opsdeck notices the sync of a pull request up to a minute late.
const END_TOLERANCE: SignedDuration = SignedDuration::from_mins(1);
/// The signals that can prove a fix, each with its best value and the distance from that value
/// which counts as a problem.
const PROVING_SIGNALS: [(Signal, f64, f64); 4] = [
    (Signal::SuccessRatio, 1.0, 0.02),
    (Signal::LatencyP90, 0.0, 0.25),
    (Signal::LatencyMean, 0.0, 0.25),
    (Signal::LogErrors, 0.0, 10.0),
];
/// A signal has recovered if at most this share of its problem is left.
const MAX_REMAINING_SHARE: f64 = 0.2;
/// The level of a signal is its mean in this time.
const LEVEL_TIME: SignedDuration = SignedDuration::from_mins(2);
const MIN_LEVEL_POINTS: usize = 3;

const SIGNALS_RECOVERED: &str = "The signals have recovered after the change. The alert has not reported its end yet.";
const WAITS_FOR_END: &str = "The change is complete. Opsdeck is waiting for the alert to resolve.";
const NO_NEWS: &str = "The alert has neither resolved nor been reported again, so the effect of the change is \
                       unknown. A silenced alert sends nothing. Set --alertmanager-url, so that Opsdeck can ask.";
const ENDED_BEFORE: &str = "The alert had resolved before the change, so the effect of the change is unknown.";
const NOT_FOLLOWED: &str = "The incident was closed before its alert resolved, so the effect of the change is unknown.";

impl Incident<'_> {
    /// Combines the verdict about the workload with the state of the alerts. `subject` is None if
    /// the incident is deleted.
    ///
    /// The soak time runs while the alerts still fire, because their end comes late anyway.
    pub(super) fn check_alert_proof(
        &self,
        proof: &mut Proof,
        observed: Option<(&Progress, Diagnosed<'_>)>,
        subject: Option<&FixSubject<'_>>,
    ) -> Verdict {
        let mut times = self.settings.times;
        times.timeout = times.timeout.saturating_mul(TIMEOUT_FACTOR);
        let of_workload = proof.check(observed, times, self.now);
        let (until, is_incident_open) = (proof.deadline(times), subject.is_some_and(FixSubject::is_open));
        let issue = subject.and_then(FixSubject::issue);
        let alerts = issue.and_then(stored::state);
        let ended_at = alerts.and_then(|alerts| alerts.ended_at);
        // Alertmanager sends nothing for a silenced alert, so a missing end is no evidence. Neither
        // is a repeat soon after the change, when the range of the rule still covers the problem.
        let still_fires = (alerts.and_then(|alerts| alerts.confirmed_at))
            .is_some_and(|at| until.duration_since(at) <= self.settings.times.timeout);
        let seen_at = self.observed.map_or(self.now, |observed| observed.time);
        let has_recovered = || {
            (issue.zip(observed))
                .is_some_and(|(issue, (_, diagnosed))| signals_recovered(issue, proof.started_at, diagnosed))
        };
        match (of_workload, ended_at) {
            (Verdict::Fixed(_), Some(ended_at)) if proof.started_at.duration_since(ended_at) > END_TOLERANCE => {
                Verdict::Inconclusive(ENDED_BEFORE.into())
            }
            (Verdict::Fixed(_), Some(_)) => {
                Verdict::Fixed("The alert resolved after the change, and the workload is healthy.".into())
            }
            (Verdict::Fixed(_), None) if has_recovered() => Verdict::Fixed(SIGNALS_RECOVERED.into()),
            (Verdict::Fixed(_) | Verdict::Soaking { .. }, None) => {
                if seen_at < until {
                    let text = WAITS_FOR_END.into();
                    Verdict::Waiting { text, until }
                } else if !is_incident_open {
                    Verdict::Inconclusive(NOT_FOLLOWED.into())
                } else if still_fires {
                    let timeout = format!("{:#}", times.timeout);
                    Verdict::Failed(phrase!(
                        "The alert did not resolve within {} after the change.",
                        timeout
                    ))
                } else {
                    Verdict::Inconclusive(NO_NEWS.into())
                }
            }
            (verdict, _) => verdict,
        }
    }
}

/// Returns whether a signal showed a problem before the change, and no longer does. Signals that
/// were good all along prove nothing, because the alert is then about something else.
fn signals_recovered(issue: &Issue, changed_at: Timestamp, diagnosed: Diagnosed<'_>) -> bool {
    PROVING_SIGNALS.into_iter().any(|(signal, best, min_problem)| {
        let series = diagnosed.cluster.series(&origin::problem(issue), signal);
        let problem_at = |end: Timestamp| {
            let points = series.within(end.checked_sub(LEVEL_TIME).ok()?..end);
            let mean = points.mean().filter(|_| points.len() >= MIN_LEVEL_POINTS)?;
            Some((mean - best).abs())
        };
        let levels = problem_at(changed_at).zip(problem_at(diagnosed.time));
        levels.is_some_and(|(before, after)| before >= min_problem && after <= before * MAX_REMAINING_SHARE)
    })
}
