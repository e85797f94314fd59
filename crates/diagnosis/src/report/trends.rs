//! Selects the series that show a problem best.

use std::collections::BTreeSet;

use crate::{
    facts::{Index, limits::total_memory},
    model::{ResourceRef, Signal, Symptom},
    signals::Series,
};

/// The number of series in the graph of a problem.
pub const MAX_TRENDS: usize = 3;

/// One series of one object.
#[derive(Clone, Debug, PartialEq)]
pub struct Trend {
    pub resource: ResourceRef,
    pub signal: Signal,
    pub series: Series,
    /// The limit of memory, in the unit of the series.
    pub limit: Option<f64>,
}

/// Returns the ready replicas, and then the signals of the symptom or else those of its cause.
pub(crate) fn of(index: &Index<'_>, symptom: &Symptom) -> Vec<Trend> {
    // A Service or a ConfigMap has no series, but the workload that it breaks has.
    let mut objects = [&symptom.resource].into_iter().chain(&symptom.affected);
    let workload = objects.find_map(|object| index.workload(object));
    let serving = workload.filter(|workload| !workload.is_batch());
    let mut wanted = Vec::from_iter(serving.map(|workload| (&workload.resource, Signal::ReadyReplicas)));
    wanted.extend(symptom.signals.iter().map(|(resource, signal)| (resource, *signal)));
    if symptom.signals.is_empty() {
        for signal in symptom.cause.info().graph {
            wanted.push((&symptom.resource, *signal));
            wanted.extend(workload.map(|workload| (&workload.resource, *signal)));
        }
    }
    // The object of the symptom is often the workload.
    let mut seen = BTreeSet::new();
    wanted.retain(|key| seen.insert(*key));
    let trends = wanted.into_iter().map(|(resource, signal)| Trend {
        resource: resource.clone(),
        signal,
        series: index.cluster.series(resource, signal),
        limit: (index.workload(resource).filter(|_| signal == Signal::MemoryBytes)).and_then(total_memory),
    });
    trends.filter(|trend| trend.series.len() > 1).take(MAX_TRENDS).collect()
}
