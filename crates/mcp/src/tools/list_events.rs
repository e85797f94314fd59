//! The tool `list_events`.

use super::Tool;
use crate::{
    client::{Client, Object, Result},
    text::{DATA_NOTE, short},
};
use opsdeck_api::{
    Query, ResourceRef,
    workload::objects::{WorkloadEvent, WorkloadEvents},
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

const MAX_EVENTS: usize = 20;

#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ListEvents {
    /// Name of the workload.
    name: String,
    namespace: String,
    /// For example Deployment. Needed only if several workloads have the name.
    kind: Option<String>,
    /// Leaves out the normal events.
    warnings: Option<bool>,
}

#[derive(Debug, JsonSchema, Serialize)]
pub(crate) struct Events {
    summary: String,
    note: &'static str,
    /// Newest first.
    events: Vec<String>,
}

impl Tool for ListEvents {
    const NAME: &'static str = "list_events";
    const TITLE: &'static str = "List the events of a workload";
    const DESCRIPTION: &'static str = "Returns the newest events of a workload, of its pods and of what it uses.";

    type Answer = Events;

    async fn call(self, client: Client<'_>) -> Result<Events> {
        let workload = Object::workload(&self.namespace, &self.name)?;
        let query = Query::default()
            .with("kind", &self.kind.unwrap_or_default())
            .with("warnings", &self.warnings.unwrap_or_default().to_string());
        let list: WorkloadEvents = client.spec(&workload.target_with("/events", query)).await?;
        let events: Vec<_> = list.events.iter().take(MAX_EVENTS).map(event).collect();
        let mut summary =
            (list.notice).map_or_else(|| format!("{} of {} events.", events.len(), list.total), String::from);
        if events.is_empty() {
            let level = if self.warnings == Some(true) {
                "warnings"
            } else {
                "events"
            };
            summary += &format!(
                " Searched the {level} of {}, its pods and what it uses. Events expire, usually after an hour. \
                 get_objects with the kind Event lists those of the namespace.",
                self.name
            );
        }
        Ok(Events {
            summary,
            note: DATA_NOTE,
            events,
        })
    }
}

fn event(event: &WorkloadEvent) -> String {
    let WorkloadEvent {
        reason, message, count, ..
    } = event;
    let ResourceRef { kind, name, .. } = &event.resource;
    let time = event.time.as_deref().unwrap_or("-");
    let level = if event.warning { "Warning" } else { "Normal" };
    short(&format!("{time} {level} {reason}, {count} × {kind}/{name}: {message}"))
}
