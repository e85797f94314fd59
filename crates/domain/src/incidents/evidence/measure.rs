//! The signal that has opened an incident. Only fresh and better values of it show a recovery.

use super::observation::{Observation, is_deleted};
use crate::{
    incidents::record::{annotations, status::is_open},
    storage::object,
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_diagnosis::{Cluster, Finding, MetricsSource, ResourceRef, Series, Signal, Unit};
use opsdeck_resources::Issue;
use serde::{Deserialize, Serialize};

const MAX_AGE: SignedDuration = SignedDuration::from_mins(3);
/// The longest time by which a recovery is dated back.
pub(crate) const MAX_RECOVERY_LAG: SignedDuration = SignedDuration::from_secs(30);
const RECENT_POINTS: usize = 3;
/// A smaller share of failed requests, or a shorter delay in seconds, opens no incident.
const HARMLESS: f64 = 0.1;
/// The evidence of an incident without data, in the order of [`Source`].
pub const NO_DATA: [&str; 3] = [
    "Prometheus has no new data, so it is unknown whether the problem has ended.",
    "The metrics have no new data, so it is unknown whether the problem has ended.",
    "The logs have no new data, so it is unknown whether the problem has ended.",
];

#[derive(Debug, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Measure {
    resource: ResourceRef,
    signal: String,
    source: Source,
    /// The share of failed requests, the latency or the rate of errors at the opening.
    harm: Option<f64>,
    /// The same before the problem.
    usual: Option<f64>,
    /// The log had no such lines before the problem, as with a log of slow queries.
    may_end: bool,
}

#[derive(Clone, Copy, Debug, Deserialize, Serialize)]
enum Source {
    Prometheus,
    Metrics,
    Logs,
}

/// Returns the value of the annotation, or None if a finding rests on no signal.
pub(crate) fn annotation(finding: &Finding, cluster: &Cluster) -> Option<String> {
    let own = finding
        .signals
        .iter()
        .filter(|(it, _)| it.namespace == finding.resource.namespace);
    let (resource, signal) = own.min_by_key(|(_, signal)| *signal != Signal::SuccessRatio)?;
    let series = cluster.series(resource, *signal);
    let source = match cluster.metric(resource, *signal) {
        None => Source::Logs,
        Some(_) if cluster.signals.sources.contains(&MetricsSource::Prometheus) => Source::Prometheus,
        Some(_) => Source::Metrics,
    };
    let measure = Measure {
        resource: resource.clone(),
        signal: signal.name().into(),
        source,
        harm: harm(*signal, &series),
        usual: finding.since.and_then(|since| harm(*signal, &series.within(..since))),
        may_end: matches!(source, Source::Logs)
            && signal.unit() == Unit::Seconds
            && Some(series.first()?.time) >= finding.since,
    };
    serde_json::to_string(&measure).ok()
}

/// Returns whether the problem of an incident can last, although the diagnosis does not find it.
pub(crate) fn may_last(issue: &Issue, observation: Observation<'_>) -> bool {
    Measure::running(issue, observation.cluster).is_some_and(|measure| !measure.shows_recovery(observation))
}

impl Measure {
    /// Returns None unless the incident is open, and its object and the measured one run.
    pub(crate) fn of(issue: &Issue, cluster: &Cluster) -> Option<Self> {
        if is_open(issue) {
            Self::running(issue, cluster)
        } else {
            None
        }
    }

    fn running(issue: &Issue, cluster: &Cluster) -> Option<Self> {
        let measure: Self = serde_json::from_str(annotations::measure(issue)?).ok()?;
        let (own, measured) = (&issue.spec.resource, &measure.resource);
        let measured = object::resource(&measured.kind, &measured.namespace, &measured.name);
        let deployment = cluster
            .deployments
            .find(&measure.resource)
            .and_then(|it| it.spec.as_ref()?.replicas);
        let set = cluster
            .stateful_sets
            .find(&measure.resource)
            .and_then(|it| it.spec.as_ref()?.replicas);
        if deployment.or(set) == Some(0) {
            return None;
        }
        // A tenant can edit the annotation, and must learn nothing about other namespaces.
        (measured.namespace == own.namespace && !is_deleted(cluster, own) && !is_deleted(cluster, &measured))
            .then_some(measure)
    }

    /// Returns a sentence that names the source if it has no fresh data.
    pub(crate) fn missing_data(&self, observation: Observation<'_>) -> Option<&'static str> {
        let has = |signal| !self.fresh(signal, observation).is_empty();
        let has_data = has(Signal::named(&self.signal)?) || (self.may_end && has(Signal::LogErrors));
        (!has_data).then_some(NO_DATA[self.source as usize])
    }

    /// The finding also ends when the level from before the problem is lost, as after a restart.
    pub(crate) fn shows_recovery(&self, observation: Observation<'_>) -> bool {
        let present = Signal::named(&self.signal).and_then(|signal| harm(signal, &self.fresh(signal, observation)));
        self.missing_data(observation).is_none()
            && present
                .zip(self.harm)
                .is_none_or(|(present, first)| present < HARMLESS.max(first.midpoint(self.usual.unwrap_or(0.0))))
    }

    /// Returns the time since which no requests have failed. A finding ends only some time later,
    /// when the successes are no chance.
    pub(crate) fn successes_began(&self, observation: Observation<'_>) -> Option<Timestamp> {
        let signal = Signal::named(&self.signal).filter(|it| *it == Signal::SuccessRatio)?;
        let ratios = self.fresh(signal, observation);
        let first = ratios.iter().rev().take_while(|it| 1.0 - it.value < HARMLESS).last()?;
        Some(first.time.max(observation.time.checked_sub(MAX_RECOVERY_LAG).ok()?))
    }

    fn fresh(&self, signal: Signal, Observation { cluster, time, .. }: Observation<'_>) -> Series {
        cluster
            .series(&self.resource, signal)
            .within(time.checked_sub(MAX_AGE).unwrap_or(time)..)
    }
}

fn harm(signal: Signal, series: &Series) -> Option<f64> {
    let value = Series::from_iter(series.iter().rev().take(RECENT_POINTS).copied()).mean()?;
    match signal {
        Signal::SuccessRatio => Some(1.0 - value),
        _ => (matches!(signal, Signal::RejectedRatio | Signal::LogErrors) || signal.unit() == Unit::Seconds)
            .then_some(value),
    }
}
