//! Dates the errors of ready pods by their episodes. The status of such a pod has no start.

use jiff::Timestamp;

use crate::{
    facts::{
        Index, Workload,
        metadata::name,
        pod::{is_ready, not_ready_since},
        pod_context::needs_check,
    },
    logs::sampled::is_same_error,
    model::Symptom,
};

/// Gives each such symptom the start of its error, and removes it if the pod has served since.
pub(crate) fn date_errors(index: &Index<'_>, symptoms: &mut Vec<Symptom>) {
    symptoms.retain_mut(|symptom| {
        let Some((author, line)) = error_of_ready_pod(index, symptom) else {
            return true;
        };
        let (mut starts, mut has_ended) = (Vec::new(), false);
        for (_, counts) in index.cluster.log_counts.containers(&author.resource) {
            for error in counts
                .errors_since(Timestamp::MIN)
                .filter(|it| is_same_error(it.line(), line))
            {
                if error.is_open() || !counts.has_served_since(error.latest.last) {
                    starts.push(error.latest.start);
                } else {
                    has_ended = true;
                }
            }
        }
        symptom.since = starts.into_iter().min();
        symptom.since.is_some() || !has_ended
    });
}

/// Returns the workload and the line, if a symptom has only the age of a ready pod as its start.
fn error_of_ready_pod<'i, 'a, 's>(index: &'i Index<'a>, symptom: &'s Symptom) -> Option<(&'i Workload<'a>, &'s str)> {
    let quote = symptom.evidence.first().filter(|it| it.is_from_log())?;
    let mut workloads = symptom.concerns().filter_map(|it| index.workload(it));
    let author = workloads.find(|workload| {
        let mut quoted = workload
            .pods
            .iter()
            .filter(|pod| name(&pod.metadata) == quote.object.name);
        quoted.any(|pod| is_ready(pod) && !needs_check(index, pod) && symptom.since == not_ready_since(pod))
    })?;
    Some((author, &quote.text))
}
