//! The time that pods need to start after the repair of their node, zone or server.

use std::ops::Range;

use jiff::Timestamp;

use super::{
    nodes::changed_at,
    starts::{longest_start, usual_start},
};
use crate::{
    facts::{
        Index, PodContext, Workload,
        metadata::created,
        node,
        pod::{condition, node_name, started_at},
    },
    model::time::{SCHEDULING_TIME, after},
    rules::{
        moves::unready,
        usable_nodes,
        waiting::{START_TIME, has_start_error, waits_with_error},
    },
};

/// Returns the period of the start that may take longest among the pods of a workload.
pub(crate) fn start_period<'a>(index: &Index<'a>, workload: &Workload<'a>) -> Option<Range<Timestamp>> {
    let periods = unready(workload).filter_map(|pod| of_pod(&PodContext { index, workload, pod }));
    periods.max_by_key(|period| period.end)
}

fn of_pod(context: &PodContext<'_, '_>) -> Option<Range<Timestamp>> {
    let PodContext { index, workload, pod } = *context;
    if node_name(pod).is_none() {
        // The taint of a node outlasts its failure, and the scheduler has a back-off. Until its
        // next attempt, the pod keeps the message from the outage.
        let ready = usable_nodes(context).into_iter().filter(|it| node::is_ready(it));
        let returned_at = ready.filter_map(changed_at).max()?;
        return Some(returned_at..after(returned_at, SCHEDULING_TIME));
    }
    if context.containers().any(|it| waits_with_error(&it)) {
        return None;
    }
    if let Some(start) = started_at(pod) {
        // A new leader has not seen the earlier starts.
        let usual = usual_start(pod, longest_start(index, workload)).and_then(|it| it.until);
        return Some(start..usual.unwrap_or(after(start, START_TIME)));
    }
    let scheduled = condition(pod, "PodScheduled").and_then(|it| Some(it.last_transition_time.as_ref()?.0));
    let start = scheduled.or(created(&pod.metadata))?;
    let is_created = context.containers().all(|it| it.is_creating() || it.has_completed());
    (is_created && !has_start_error(context)).then(|| start..after(start, START_TIME))
}
