//! An Event.

use k8s_openapi::{
    api::core::v1,
    apimachinery::pkg::apis::meta::v1::{MicroTime, ObjectMeta, Time},
};

use super::{Text, convert};

#[derive(Clone, Debug, PartialEq)]
pub struct Event {
    pub metadata: ObjectMeta,
    pub involved_object: InvolvedObject,
    pub type_: Option<Text>,
    pub reason: Option<Text>,
    pub message: Option<Text>,
    /// Older programs write it to `source.component`.
    pub reporting_component: Option<Text>,
    pub count: Option<i32>,
    pub first_timestamp: Option<Time>,
    pub last_timestamp: Option<Time>,
    pub event_time: Option<MicroTime>,
    pub series: Option<Box<v1::EventSeries>>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct InvolvedObject {
    pub api_version: Option<Text>,
    pub kind: Option<Text>,
    pub namespace: Option<Text>,
    pub name: Option<Text>,
    pub field_path: Option<Text>,
}

impl From<v1::Event> for Event {
    fn from(event: v1::Event) -> Self {
        let object = event.involved_object;
        let reporters = [event.reporting_component, event.source.and_then(|it| it.component)];
        Self {
            metadata: event.metadata,
            involved_object: InvolvedObject {
                api_version: convert(object.api_version),
                kind: convert(object.kind),
                namespace: convert(object.namespace),
                name: convert(object.name),
                field_path: convert(object.field_path),
            },
            type_: convert(event.type_),
            reason: convert(event.reason),
            message: convert(event.message),
            reporting_component: convert(reporters.into_iter().flatten().find(|name| !name.is_empty())),
            count: event.count,
            first_timestamp: event.first_timestamp,
            last_timestamp: event.last_timestamp,
            event_time: event.event_time,
            series: convert(event.series),
        }
    }
}

impl From<Event> for v1::Event {
    fn from(event: Event) -> Self {
        let object = event.involved_object;
        Self {
            metadata: event.metadata,
            involved_object: v1::ObjectReference {
                api_version: convert(object.api_version),
                kind: convert(object.kind),
                namespace: convert(object.namespace),
                name: convert(object.name),
                field_path: convert(object.field_path),
                ..Default::default()
            },
            type_: convert(event.type_),
            reason: convert(event.reason),
            message: convert(event.message),
            reporting_component: convert(event.reporting_component),
            count: event.count,
            first_timestamp: event.first_timestamp,
            last_timestamp: event.last_timestamp,
            event_time: event.event_time,
            series: event.series.map(|it| *it),
            ..Default::default()
        }
    }
}
