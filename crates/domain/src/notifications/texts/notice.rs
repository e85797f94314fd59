//! Tells a team that its workloads are affected, and nothing about other namespaces.

use super::message::IncidentFacts;
use crate::{
    formats::text::clean,
    incidents::record::impact::Impact,
    notifications::{
        events::affected::{objects, owner},
        record::Entry,
        routing::route::Route,
    },
};
use opsdeck_api::notification::EventKind;
use opsdeck_resources::Issue;

const CAUSE: &str = "The cause is outside this namespace, and has an incident there.";
const CAUSE_FOR_OWNER: &str = "The cause is in another object, which has its own incident.";

pub(super) fn facts(entry: &Entry, issue: &Issue, route: &Route) -> IncidentFacts {
    let spread = Impact::of(issue).spread.unwrap_or_default();
    let objects = objects(&spread, route);
    let names = objects.iter().map(|it| format!("{}/{}", it.namespace, it.name));
    let names: Vec<_> = names.map(|name| name.trim_end_matches('/').to_owned()).collect();
    IncidentFacts {
        description: clean(&names.join(", ")),
        owner: objects
            .iter()
            .find_map(|it| owner(&spread, it))
            .unwrap_or_default()
            .to_owned(),
        severity: spread.severity,
        state: entry.incident_state.clone(),
        source: "watcher".into(),
        resource: objects.into_iter().next().unwrap_or_default(),
        is_over: entry.event == EventKind::Resolved,
        cause: if route.owners.is_empty() {
            CAUSE
        } else {
            CAUSE_FOR_OWNER
        }
        .into(),
        ..IncidentFacts::default()
    }
}
