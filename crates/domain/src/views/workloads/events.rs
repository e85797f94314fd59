//! The events of a workload, as a caller may see them.

use super::manifest::{object_name, objects};
use crate::{
    fixes::Observed,
    formats::text::{printable, shorten},
    incidents::evidence::report::resource,
    masking::Credentials,
};
use opsdeck_api::{
    access::Scope,
    workload::objects::{WorkloadEvent, WorkloadEvents},
};
use opsdeck_diagnosis::{EventSummary, ResourceRef, workload_events};
use opsdeck_resources::moment;

pub const MAX_EVENTS: usize = 50;
const MAX_MESSAGE_CHARS: usize = 1000;
const UNREAD: &str = "Opsdeck has not read the events of this namespace.";

#[derive(Clone, Copy, Debug, Default)]
pub struct EventFilter<'a> {
    /// For example `Pod/web-0`.
    pub object: Option<&'a str>,
    pub only_warnings: bool,
    /// The number of the newest events to leave out.
    pub skip: usize,
}

pub fn events(observed: &Observed, workload: &ResourceRef, scope: &Scope, filter: EventFilter<'_>) -> WorkloadEvents {
    let cluster = &observed.cluster;
    let mut found = workload_events(cluster, workload, observed.time);
    found.retain(|(object, event)| {
        let is_selected = filter.object.is_none_or(|wanted| object_name(object) == wanted);
        scope.contains(&object.namespace) && is_selected && (event.is_warning || !filter.only_warnings)
    });
    let (total, existing) = (found.len(), objects(observed, workload, scope, usize::MAX));
    // The event of a probe or a hook can quote a variable of its pod.
    let credentials = cluster.credentials(&workload.namespace);
    let page = found.into_iter().skip(filter.skip).take(MAX_EVENTS);
    let events = page.map(|(object, event)| WorkloadEvent {
        exists: existing.contains(&object),
        ..masked_event(&object, &event, &credentials)
    });
    WorkloadEvents {
        events: events.collect(),
        total,
        notice: (!cluster.events.is_known_in(&workload.namespace)).then(|| UNREAD.into()),
    }
}

pub(super) fn masked_event(object: &ResourceRef, event: &EventSummary, credentials: &Credentials) -> WorkloadEvent {
    let mask = |text: &str| shorten(&credentials.mask(&printable(text)), MAX_MESSAGE_CHARS);
    WorkloadEvent {
        exists: true,
        resource: resource(object),
        reason: mask(&event.reason),
        message: mask(&event.message),
        warning: event.is_warning,
        count: event.count,
        time: event.time.map(moment::format),
    }
}
