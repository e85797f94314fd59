//! The requests that a proxy has passed on, by the workload that has got them.
//!
//! A log names a server by its address, which can soon belong to another pod. So the requests of
//! each read are linked to their workloads at once, and the addresses are not kept.

use std::collections::BTreeMap;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use super::{
    interval::{Interval, interval_of, time_of},
    timed::TimedLine,
};
use crate::{
    logs::upstreams::Upstream,
    model::ResourceRef,
    signals::{Episode, Episodes, Retention, Trials},
};

const MAX_UNLINKED: usize = 1024;
/// The callees of one container. Half of the places are kept for those that fail.
const MAX_CALLEES: usize = 64;
/// An ingress controller has one callee for each route of the cluster.
const MAX_CALLEES_OF_INGRESS: usize = 512;
/// The requests of one moment fail together, so more of them tell nothing more.
const MAX_TRIALS: f64 = 25.0;

#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(transparent)]
pub(crate) struct Calls {
    linked: Vec<Call>,
    #[serde(skip)]
    unlinked: BTreeMap<Upstream, BTreeMap<i64, Interval>>,
}

/// The requests of one container to one workload.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Call {
    pub callee: ResourceRef,
    /// False if the log is only the word of another team.
    pub is_believed: bool,
    /// The intervals with requests. Their `arrivals` are those that the callee has not answered.
    pub(super) intervals: BTreeMap<i64, Interval>,
}

/// The workload behind an upstream.
pub(crate) struct Link {
    pub callee: ResourceRef,
    pub is_believed: bool,
    /// Before this time, the address was that of another pod.
    pub since: Timestamp,
    /// Earlier failures are not those of ready pods.
    pub serving_since: Timestamp,
}

impl Calls {
    pub(super) fn add(&mut self, lines: &[&TimedLine<'_>]) {
        let mut added = BTreeMap::<(Upstream, i64), (Interval, Vec<f64>)>::new();
        for line in lines.iter().filter(|line| line.request().status.is_some()) {
            let Some(upstream) = Upstream::of(line.text) else {
                continue;
            };
            let (interval, durations) = added.entry((upstream, interval_of(line.time))).or_default();
            interval.count(line.request());
            interval.arrivals += u32::from(line.request().is_gateway_error());
            durations.extend(line.request().seconds);
        }
        for ((upstream, start), (mut interval, durations)) in added {
            interval.add_durations(&durations);
            if self.unlinked.len() < MAX_UNLINKED || self.unlinked.contains_key(&upstream) {
                let intervals = self.unlinked.entry(upstream).or_default();
                intervals.entry(start).or_default().merge(interval);
            }
        }
    }

    pub(super) fn has_unlinked(&self) -> bool {
        !self.unlinked.is_empty()
    }

    pub(super) fn link(&mut self, caller: &ResourceRef, resolve: impl Fn(&Upstream) -> Option<Link>) {
        for (upstream, mut intervals) in std::mem::take(&mut self.unlinked) {
            let Some(link) = resolve(&upstream) else { continue };
            intervals.retain(|start, it| {
                *start >= interval_of(link.since) && (it.failed == 0 || time_of(*start) >= link.serving_since)
            });
            let is_ingress = link.is_believed && link.callee.namespace != caller.namespace;
            let places = if is_ingress {
                MAX_CALLEES_OF_INGRESS
            } else {
                MAX_CALLEES
            };
            let has_failures = intervals.values().any(|it| it.failed > 0);
            let has_room = self.linked.len() < if has_failures { places } else { places / 2 };
            if let Some(call) = self.linked.iter_mut().find(|it| it.callee == link.callee) {
                call.is_believed = link.is_believed;
                for (start, interval) in intervals {
                    call.intervals.entry(start).or_default().merge(interval);
                }
            } else if has_room && !intervals.is_empty() {
                self.linked.push(Call {
                    callee: link.callee,
                    is_believed: link.is_believed,
                    intervals,
                });
            }
        }
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &Call> {
        self.linked.iter()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.linked.is_empty()
    }

    pub(super) fn retain(&mut self, keep: impl Fn(&ResourceRef) -> bool) {
        self.linked.retain(|call| keep(&call.callee));
    }

    pub(super) fn prune(&mut self, retention: &Retention) {
        self.linked.retain_mut(|call| {
            let keeps = retention.of(&call.callee);
            call.intervals.retain(|start, _| keeps(time_of(*start)));
            !call.intervals.is_empty()
        });
    }
}

impl Call {
    /// Returns the present episode of failed requests.
    pub(crate) fn failures(&self) -> Option<Episode> {
        let episodes = Episodes::find(self.intervals.iter().map(|(start, it)| {
            let all = f64::from(it.requests).min(MAX_TRIALS);
            Trials {
                time: time_of(*start),
                bad: all * f64::from(it.failed) / f64::from(it.requests.max(1)),
                all,
            }
        }));
        if episodes.is_fading { None } else { episodes.open }
    }

    pub(crate) fn totals_since(&self, time: Timestamp) -> Totals {
        Totals::of(&self.intervals, time)
    }
}

/// The requests of a period.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Totals {
    pub requests: u32,
    pub failed: u32,
    pub unanswered: u32,
}

impl Totals {
    pub(super) fn of(intervals: &BTreeMap<i64, Interval>, since: Timestamp) -> Self {
        let mut sum = Interval::default();
        intervals.range(interval_of(since)..).for_each(|(_, it)| sum.merge(*it));
        Self {
            requests: sum.requests,
            failed: sum.failed,
            unanswered: sum.arrivals,
        }
    }

    /// Returns whether most failed requests have got no response at all.
    pub(crate) fn are_unanswered(self) -> bool {
        self.unanswered > self.failed / 2
    }
}
