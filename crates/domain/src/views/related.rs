//! The other incidents that the page of an incident names.

use crate::{
    formats::text,
    incidents::{evidence::earlier::MAX_TEXT_CHARS, record::ending::Ending},
    masking,
    shares::AnyIncident,
};
use opsdeck_api::{
    Phrase,
    diagnosis::{EarlierIncident, RelatedIncident},
};
use opsdeck_diagnosis::Finding;
use opsdeck_resources::moment;
use std::cmp::Reverse;

const MAX_INCIDENTS: usize = 5;

/// Returns the closed incidents with the cause and the object of `incident`, newest first.
pub fn earlier<'a>(incident: AnyIncident<'_>, others: impl Iterator<Item = AnyIncident<'a>>) -> Vec<EarlierIncident> {
    // An Issue in another namespace can name any object.
    let same = others.filter(|other| {
        (other.namespace(), other.subject()) == (incident.namespace(), incident.subject())
            && other.is_diagnosed()
            && other.cause() == incident.cause()
            && other.name() != incident.name()
    });
    let mut closed: Vec<_> = same.filter_map(|other| Some((other.closed_at()?, other))).collect();
    let own_end = incident.closed_at();
    closed.retain(|(time, _)| own_end.is_none_or(|own| *time < own));
    closed.sort_by_key(|(time, _)| Reverse(*time));
    let items = closed.into_iter().map(|(time, other)| EarlierIncident {
        name: other.name().to_owned(),
        resolved_at: moment::format(time),
        resolution: resolution(&other.typed(time).resolution, other.ending()),
        ending: other.ending(),
    });
    items.take(MAX_INCIDENTS).collect()
}

/// Returns the open incident of a finding.
pub fn of_finding<'a>(
    finding: &Finding,
    mut incidents: impl Iterator<Item = AnyIncident<'a>>,
) -> Option<RelatedIncident> {
    let incident = incidents.find(|incident| {
        let subject = incident.subject();
        let is_about_finding = finding.resource.key() == (&*subject.kind, &*subject.namespace, &*subject.name);
        is_about_finding && incident.is_open() && incident.is_diagnosed()
    })?;
    Some(RelatedIncident {
        namespace: incident.namespace().to_owned(),
        name: incident.name().to_owned(),
        number: incident.number().unwrap_or(incident.name()).to_owned(),
        title: incident.description().to_string(),
    })
}

/// Only the words of Opsdeck are translated.
fn resolution(note: &Phrase, ending: Option<Ending>) -> Phrase {
    let note = note.edited(|note| text::shorten(&masking::text(note), MAX_TEXT_CHARS));
    if ending.is_some_and(Ending::is_verified) {
        return note;
    }
    Phrase::verbatim(note)
}
