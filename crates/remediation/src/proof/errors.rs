//! The errors in logs that end a proof before its time limit.

use super::{
    Diagnosed, after,
    level::{MIN_SPAN_TO_UNDO, WARM_UP_TIME, span},
    scope::Scope,
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{Phrase, phrase};
use opsdeck_diagnosis::{Cluster, Finding, Point, ResourceRef, Series, Signal};

/// The errors of new pods are compared with those of this time before the fix.
const COMPARED_TIME: SignedDuration = SignedDuration::from_secs(30);

/// Returns the reason why the fix at `start` has failed, if the logs since its rollout show one.
pub(super) fn refutation(
    scope: &Scope,
    diagnosed: Diagnosed<'_>,
    start: Timestamp,
    rollout_end: impl Fn(&ResourceRef) -> Timestamp,
) -> Option<Phrase> {
    let cluster = diagnosed.cluster;
    let remaining = scope.remaining(diagnosed, start);
    remaining
        .into_iter()
        .chain(scope.side_effect(diagnosed, start))
        .find_map(|finding| {
            finding.signals.iter().find_map(|(workload, _)| {
                let errors = logged_errors(finding, workload, cluster)?;
                let before = errors
                    .within(after(start, -COMPARED_TIME)..after(start, -WARM_UP_TIME))
                    .mean()?;
                let later = errors.within(after(rollout_end(workload), WARM_UP_TIME)..);
                let is_bad = |point: &&Point| point.value > before / 2.0;
                let goes_on = span(&later) >= MIN_SPAN_TO_UNDO
                    && later.iter().filter(is_bad).count() * 3 >= later.len() * 2
                    && later.iter().rev().take(2).any(|point| is_bad(&point));
                // Old pods and affected callers can need minutes to notice a repair.
                if goes_on && before > 0.0 && scope.has_only_new_pods(workload, cluster) {
                    Some(phrase!("{}: the new pods log the same error.", workload))
                } else {
                    (goes_on && before == 0.0 && scope.is_healthy_caller(workload))
                        .then(|| phrase!("{}: this caller has new errors since the change.", workload))
                }
            })
        })
}

/// Returns the failed requests in the log of a workload, or else the error that a finding quotes.
fn logged_errors(finding: &Finding, workload: &ResourceRef, cluster: &Cluster) -> Option<Series> {
    let signal = Signal::SuccessRatio;
    // A metric is an average that still includes the old pods.
    if finding.signals.contains(&(workload.clone(), signal)) && cluster.metric(workload, signal).is_none() {
        let failed = |point: &Point| Point {
            value: 1.0 - point.value,
            ..*point
        };
        return Some(cluster.series(workload, signal).iter().map(failed).collect());
    }
    let quote = finding.evidence.iter().find(|fact| fact.is_from_log())?;
    cluster.log_counts.quoted_error(workload, quote.time?)
}
