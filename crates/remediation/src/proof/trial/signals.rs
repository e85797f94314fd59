//! Compares the signals of the workloads and their callers with the time before a write.

use super::bearing::{Bearing, Case};
use crate::proof::{
    after,
    level::{Flaw, Level, WARM_UP_TIME},
};
use jiff::Timestamp;
use opsdeck_diagnosis::{Cluster, Reach, ResourceRef, Signal};
use serde::Serialize;

const MAX_CALLERS: usize = 12;
/// Programs also log errors and slow down while they work, so only a finding makes these count.
const LESSER_SIGNALS: [Signal; 3] = [Signal::LogErrors, Signal::RejectedRatio, Signal::LatencyP90];

/// Each text names a workload, a signal and its levels.
#[derive(Default)]
pub(super) struct Comparison {
    /// A lasting rise of failed requests.
    pub failure: Option<(ResourceRef, String)>,
    /// A lasting rise that has begun with a later change of something that the workloads call.
    pub followed: Option<String>,
    /// A lasting rise that has begun late, or that another problem or the own change of a caller
    /// can explain.
    pub unconnected: Option<String>,
    /// A rise of failed requests that can still be chance.
    pub doubt: Option<String>,
    pub remarks: Vec<String>,
}

/// The data about one workload on which a verdict rests.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Watched {
    pub resource: ResourceRef,
    pub is_caller: bool,
    pub has_logs: bool,
    /// The requests since the rollout, from metrics or from an access log.
    pub requests: u64,
    /// From 0 to 1.
    pub success_ratio: Option<f64>,
}

fn workloads(reach: &Reach) -> impl Iterator<Item = &ResourceRef> {
    let running = reach.workloads.iter().filter(|it| it.desired > 0);
    running
        .map(|it| &it.resource)
        .chain(reach.callers.iter().take(MAX_CALLERS))
}

pub(super) fn compare(case: &Case<'_>, ready_at: Timestamp) -> Comparison {
    let (mut comparison, diagnosed) = (Comparison::default(), case.diagnosed);
    if !case.is_in_use() {
        return comparison;
    }
    for workload in workloads(case.reach) {
        let level = |signal| Level::before_change(workload, signal, case.write.time, diagnosed.cluster);
        let has = |bearing| {
            case.all(bearing)
                .any(|it| it.concerns().any(|object| object == workload))
        };
        let has_other_reason =
            has(Bearing::Followed) || has(Bearing::Unrelated) || case.reach.changed_callers.contains(workload);
        let successes = level(Signal::SuccessRatio);
        // An old problem is part of the earlier level. Without that level, it would seem new.
        if successes.before.is_some()
            && let Some(reading) = successes.read(ready_at, diagnosed)
        {
            let facts = reading.describe().to_string();
            let ratios = diagnosed.cluster.series(workload, Signal::SuccessRatio);
            let follows_callee = case.callee_change().is_some_and(|time| {
                let meanwhile = ratios.within(after(ready_at, WARM_UP_TIME)..time).mean();
                !meanwhile.is_some_and(|ratio| reading.exceeds_earlier(ratio))
            });
            let at_first = ratios.within(after(ready_at, WARM_UP_TIME)..case.proven_at()).mean();
            let has_served =
                diagnosed.time > case.proven_at() && at_first.is_some_and(|ratio| !reading.exceeds_earlier(ratio));
            match reading.flaw(false) {
                Some(Flaw::Worse | Flaw::Failing) if has_other_reason || (has_served && !follows_callee) => {
                    comparison.unconnected.get_or_insert(facts);
                }
                _ if has_other_reason => {}
                Some(Flaw::Worse | Flaw::Failing) if follows_callee => {
                    comparison.followed.get_or_insert(facts);
                }
                Some(Flaw::Worse | Flaw::Failing) => {
                    comparison.failure.get_or_insert((workload.clone(), facts));
                }
                Some(Flaw::Unclear) if reading.value.is_some_and(|value| reading.exceeds_earlier(value)) => {
                    comparison.doubt.get_or_insert(facts);
                }
                _ => {}
            }
        }
        if has_other_reason {
            continue;
        }
        for level in LESSER_SIGNALS.map(level) {
            let reading = level.read(ready_at, diagnosed);
            let worse = reading.filter(|it| it.value.is_some_and(|value| it.exceeds_earlier(value)));
            let describe = |facts: String| format!("{facts} The diagnosis sees no harm in that.");
            comparison
                .remarks
                .extend(worse.map(|it| describe(it.describe().to_string())));
        }
    }
    comparison
}

pub(super) fn watched(reach: &Reach, since: Timestamp, cluster: &Cluster) -> Vec<Watched> {
    let describe = |workload: &ResourceRef| {
        let series = |signal| cluster.series(workload, signal).within(since..);
        let rates = series(Signal::Requests);
        let counts = rates.windows(2).map(|pair| {
            let seconds = pair[1].time.duration_since(pair[0].time).as_secs_f64();
            pair[0].value * seconds
        });
        Watched {
            resource: workload.clone(),
            is_caller: reach.callers.contains(workload),
            has_logs: !series(Signal::LogErrors).is_empty(),
            requests: counts.sum::<f64>().round() as u64,
            success_ratio: series(Signal::SuccessRatio).mean(),
        }
    };
    workloads(reach).map(describe).collect()
}
