//! The events of the workload: its changes, and the start and the end of each outage.

use super::{Draft, Sources};
use crate::{incidents::record::incident::Incident, storage::wire};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{
    ResourceRef,
    history::{EventActor, Happening, IncidentEvent},
};
use opsdeck_diagnosis::FIELD_MANAGER;
use opsdeck_resources::moment;

/// The writes to one object within this time are one deploy.
const DEPLOY_TIME: SignedDuration = SignedDuration::from_mins(1);

/// Adds the suspects, and the changes of the incident's own object. A report also lists changes of
/// other objects that were only near in time.
pub(super) fn add_changes(draft: &mut Draft, sources: &Sources<'_>) {
    let subject = wire::resource(sources.incident.subject());
    let phrases = sources.incident.phrases(sources.report);
    let mut known: Vec<(Timestamp, &ResourceRef)> = Vec::new();
    let changes = sources.incident.report(sources.report, &sources.scope).changes;
    for change in &changes {
        // A fix has events of its own.
        let is_own = change.resource == subject && change.manager.as_deref() != Some(FIELD_MANAGER);
        if let Some(at) = change.time.as_deref().and_then(moment::parse)
            && (change.is_suspect() || is_own)
        {
            let (resource, suspect) = (change.resource.clone(), change.is_suspect());
            let actor = EventActor::external(change.manager.clone().unwrap_or_default());
            draft.add(at, actor, Happening::Changed { resource, suspect }).detail = phrases.get(&change.summary);
            known.push((at, &change.resource));
        }
    }
    // The work of an autoscaler belongs to no deploy.
    for change in sources.deploys.iter().filter(|change| change.deploy.is_some()) {
        let Some(at) = change.time.as_deref().and_then(moment::parse) else {
            continue;
        };
        let is_same = |(time, resource): &(Timestamp, &ResourceRef)| {
            **resource == change.resource && time.duration_since(at).abs() < DEPLOY_TIME
        };
        if !known.iter().any(is_same) {
            let (resource, suspect) = (change.resource.clone(), false);
            let actor = EventActor::external(change.manager.clone().unwrap_or_default());
            draft.add(at, actor, Happening::Changed { resource, suspect }).detail = change.summary.clone();
            known.push((at, &change.resource));
        }
    }
}

pub(super) fn add_starts(draft: &mut Draft, incident: &Incident) {
    let (began_at, created_at) = (incident.outage.began_at, incident.created_at);
    if incident.cause.is_none() {
        draft.add(created_at, EventActor::external(&incident.source), Happening::Detected);
    } else if !incident.is_declared {
        draft.add(began_at, EventActor::OPSDECK, Happening::Started);
        // The workloads of a share can fail later than those that have opened the incident.
        draft.add(created_at.max(began_at), EventActor::OPSDECK, Happening::Detected);
    }
    for (_, relapsed_at) in served_periods(incident) {
        draft.add(*relapsed_at, EventActor::OPSDECK, Happening::Relapsed);
    }
}

/// Adds only what Opsdeck has seen. An outage also ends when a person closes its incident.
pub(super) fn add_recoveries(draft: &mut Draft, incident: &Incident) {
    let earlier = served_periods(incident).iter().map(|(from, _)| *from);
    for at in earlier.chain(incident.recovered_at) {
        draft.add(draft.after_operations(at), EventActor::OPSDECK, Happening::Recovered);
    }
}

/// For an incident that Opsdeck does not watch, these periods only tell when it was closed.
fn served_periods(incident: &Incident) -> &[(Timestamp, Timestamp)] {
    if incident.cause.is_none() || incident.is_declared {
        return &[];
    }
    &incident.outage.served
}

/// Starts another outage with each relapse, or with a change since the recovery before it.
pub(crate) fn number_outages(events: &mut [IncidentEvent]) {
    let relapses = events.iter().filter(|event| event.kind == Happening::Relapsed).count();
    let (mut outage, mut is_serving) = (1, false);
    let mut begun = 1;
    for event in events {
        match event.kind {
            Happening::Recovered => is_serving = true,
            Happening::Changed { .. } if is_serving && begun <= relapses => outage = begun + 1,
            Happening::Relapsed => {
                begun += 1;
                (outage, is_serving) = (begun, false);
            }
            _ => {}
        }
        event.outage = outage;
    }
}
