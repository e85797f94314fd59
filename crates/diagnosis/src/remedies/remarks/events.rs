//! The Events of third parties, such as a scanner, an operator or a person.

use opsdeck_api::{phrase, remark::RemarkKind};

use super::routine::Routine;
use crate::{
    facts::{
        event::{event_evidence, event_message, event_time, first_time, is_of_third_party, is_warning, reporter},
        revisions,
    },
    model::{ResourceRef, prose::wording, remark::Remark},
    remedies::surroundings::Surroundings,
};

pub(super) fn remarks(around: &Surroundings<'_, '_>, routine: &Routine<'_, '_, '_>, errors: &[&str]) -> Vec<Remark> {
    let cluster = around.cluster;
    // Older recordings have lost the sources of all their Events.
    if cluster.events.iter().all(|event| reporter(event).is_empty()) {
        return Vec::new();
    }
    let namespaces = around.namespaces();
    let mut objects = around.related.clone();
    for workload in &around.workloads {
        let names = revisions::of(around.index, workload).into_iter().map(|it| it.name);
        objects.extend(names.map(|name| ResourceRef::new("ReplicaSet", &workload.resource.namespace, name)));
    }
    let mut remarks = Vec::new();
    for event in cluster.trusted_events().filter(|event| is_of_third_party(event)) {
        if remarks.len() == super::MAX_REMARKS {
            break;
        }
        let (mut object, message) = (event_evidence(event).object, event_message(event));
        let written_in = event.metadata.namespace.as_deref().unwrap_or_default();
        let is_named = namespaces.contains(written_in)
            && (object.kind == "Namespace" || around.is_named_in(message) || around.is_named_in(&object.name));
        if !(is_named || objects.contains(&object)) || errors.contains(&message) {
            continue;
        }
        // A warning about the earlier version can be the reason for the change.
        let can_be_reason = is_warning(event) && !around.undone.is_empty();
        if !around.is_recent(first_time(event)) && !can_be_reason && !around.names_restored_image(message) {
            continue;
        }
        let (kind, _, name) = object.key();
        let [kind, name, reporter] = [kind, name, reporter(event)].map(|text| around.quote(written_in, text));
        let source = if reporter.is_empty() {
            phrase!("Event on {kind} {name}")
        } else {
            phrase!("Event of {reporter} on {kind} {name}")
        };
        if is_named {
            written_in.clone_into(&mut object.namespace);
        }
        remarks.push(Remark {
            id: format!("event {:x}", wording(&around.quote(written_in, message))),
            kind: RemarkKind::Event,
            reporter,
            object,
            source,
            quote: message.into(),
            quotes_config_map: false,
            time: event_time(event),
            is_routine: !around.names_restored_image(message) && routine.is_routine_event(event),
        });
    }
    remarks
}
