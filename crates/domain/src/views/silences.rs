//! The objects that a silence selects at present.

use crate::{
    fixes::Observed,
    notifications::silences::{Facts, Silences, reference},
    shares::AnyIncident,
    storage::wire,
};
use jiff::Timestamp;
use opsdeck_api::{
    access::Scope,
    silence::{Silence, SilenceCover, SilenceMatches},
};
use opsdeck_diagnosis::Member;
use opsdeck_resources::ResourceRef;
use std::collections::BTreeSet;

const MAX_LISTED_MATCHES: usize = 20;

/// Returns the open incidents and the workloads that a new silence selects.
pub fn matches<'a>(
    silence: &Silence,
    existing: &Silences,
    incidents: impl Iterator<Item = AnyIncident<'a>>,
    observed: Option<&Observed>,
    scope: &Scope,
    now: Timestamp,
) -> SilenceMatches {
    let only_new = Silences {
        facts: observed.map(|it| Facts::new(std::slice::from_ref(silence), &it.cluster, &it.diagnosis, now)),
        ..Silences::default()
    };
    let mut workloads = observed.map_or(Vec::new(), |it| visible(&it.census().workloads, scope));
    workloads.retain(|it| selects(&only_new, silence, it));
    workloads.sort();
    let incidents: Vec<_> = incidents
        .filter(|incident| incident.is_open() && selects_incident(&only_new, silence, *incident))
        .collect();
    let mut unsilenced = BTreeSet::new();
    for incident in &incidents {
        let victims = only_new.victims(incident.subject());
        unsilenced.extend(victims.iter().filter(|it| {
            scope.contains(&it.namespace)
                && !selects(&only_new, silence, it)
                && existing.on_object(it, incident.cause(), now).silenced.is_none()
        }));
    }
    SilenceMatches {
        incidents: (incidents.iter().take(MAX_LISTED_MATCHES))
            .map(|incident| incident.description().to_string())
            .collect(),
        incident_count: incidents.len(),
        workloads: workloads.iter().take(MAX_LISTED_MATCHES).map(wire::resource).collect(),
        workload_count: workloads.len(),
        unsilenced: (unsilenced.into_iter().take(MAX_LISTED_MATCHES))
            .map(wire::resource)
            .collect(),
    }
}

/// Counts the objects of each listed silence.
pub fn add_covers<'a>(
    listed: &mut [Silence],
    all: &Silences,
    incidents: impl Iterator<Item = AnyIncident<'a>>,
    observed: Option<&Observed>,
    scope: &Scope,
) {
    let open: Vec<_> = incidents.filter(|incident| incident.is_open()).collect();
    let workloads = observed.map_or(Vec::new(), |it| visible(&it.census().workloads, scope));
    let nodes = observed.map_or(Vec::new(), |it| visible(&it.census().nodes, scope));
    for silence in listed {
        let count = |objects: &[ResourceRef]| objects.iter().filter(|it| selects(all, silence, it)).count();
        let cover = SilenceCover {
            workloads: count(&workloads),
            nodes: count(&nodes),
            incidents: open
                .iter()
                .filter(|incident| selects_incident(all, silence, **incident))
                .count(),
        };
        silence.covers = Some(cover);
    }
}

fn visible(members: &[Member], scope: &Scope) -> Vec<ResourceRef> {
    let visible = members.iter().filter(|it| scope.contains(&it.resource.namespace));
    visible.map(|it| reference(&it.resource)).collect()
}

/// Ignores the cause, which a healthy object does not have yet.
fn selects(all: &Silences, silence: &Silence, object: &ResourceRef) -> bool {
    all.selects(silence, object, silence.cause.as_deref())
}

fn selects_incident(all: &Silences, silence: &Silence, incident: AnyIncident<'_>) -> bool {
    match incident.source_issue() {
        Some(issue) => all.selects_issue(silence, issue, false),
        None => all.selects(silence, incident.subject(), incident.cause()),
    }
}
