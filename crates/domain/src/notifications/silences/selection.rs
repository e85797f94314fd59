//! The objects that a silence selects at present.

use super::{Facts, Silences, facts::reference, names};
use crate::{
    fixes::Observed,
    incidents::record::{origin, status::is_open},
    storage::wire,
};
use jiff::Timestamp;
use opsdeck_api::{
    access::Scope,
    silence::{Silence, SilenceCover, SilenceMatches},
};
use opsdeck_diagnosis::Member;
use opsdeck_resources::{Issue, ResourceRef};
use std::collections::BTreeSet;

const MAX_LISTED_MATCHES: usize = 20;

/// Returns the open incidents and the workloads that a new silence selects.
pub fn matches<'a>(
    silence: &Silence,
    existing: &Silences,
    issues: impl Iterator<Item = &'a Issue>,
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
    let issues: Vec<_> = issues
        .filter(|it| is_open(it) && only_new.selects_issue(silence, it, false))
        .collect();
    let mut unsilenced = BTreeSet::new();
    for issue in &issues {
        let victims = (only_new.facts.as_ref()).and_then(|facts| facts.victims.get(&issue.spec.resource));
        unsilenced.extend(victims.into_iter().flatten().filter(|it| {
            scope.contains(&it.namespace)
                && !selects(&only_new, silence, it)
                && existing.on_object(it, origin::cause(issue), now).silenced.is_none()
        }));
    }
    SilenceMatches {
        incidents: (issues.iter().take(MAX_LISTED_MATCHES))
            .map(|it| it.spec.description.to_string())
            .collect(),
        incident_count: issues.len(),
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
    issues: impl Iterator<Item = &'a Issue>,
    observed: Option<&Observed>,
    scope: &Scope,
) {
    let open: Vec<_> = issues.filter(|it| is_open(it)).collect();
    let workloads = observed.map_or(Vec::new(), |it| visible(&it.census().workloads, scope));
    let nodes = observed.map_or(Vec::new(), |it| visible(&it.census().nodes, scope));
    for silence in listed {
        let count = |objects: &[ResourceRef]| objects.iter().filter(|it| selects(all, silence, it)).count();
        let cover = SilenceCover {
            workloads: count(&workloads),
            nodes: count(&nodes),
            incidents: open.iter().filter(|it| all.selects_issue(silence, it, false)).count(),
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
    names(silence, object, silence.cause.as_deref()) && all.has_labels(silence, object)
}
