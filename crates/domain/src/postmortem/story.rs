//! The events that a post-mortem keeps, because it outlasts its incident and the audit log.
//!
//! A record in an annotation has them. The timeline in the status repeats them as text, for kubectl
//! and for the clients of the ChatCLI operator's API.

use super::{editing::FIELDS, status_write};
use crate::{
    history::{self, number_outages, wording},
    storage::{
        planned_write::PlannedWrite,
        stored::{RecordKind, WriteError, keys},
    },
};
use opsdeck_api::{
    Phrase,
    history::{EventActor, FixStep, Happening, IncidentEvent},
    postmortem::{COMMENT_ENTRY, PostMortemItem},
};
use opsdeck_resources::{PostMortem, moment, post_mortem::TimelineEntry};
use serde::{Deserialize, Serialize};
use serde_json::json;
use std::{cmp::Reverse, collections::BTreeMap};

pub(super) const RECORD: RecordKind<Story> = RecordKind::new(keys::STORY, 1, 96_000);
/// The type of a change in the timeline.
pub(super) const CHANGE_ENTRY: &str = "changed";

#[derive(Debug, Default, Deserialize, Serialize)]
#[serde(default)]
pub(super) struct Story {
    /// Without their lines, which follow from the other members.
    events: Vec<IncidentEvent>,
    /// The sentences of Opsdeck in the texts of the post-mortem.
    sentences: Vec<Phrase>,
}

/// Returns the events of a post-mortem, oldest first. Those of the ChatCLI operator and of earlier
/// releases have only a timeline, whose entries become events.
pub fn events(postmortem: &PostMortem) -> Vec<IncidentEvent> {
    let mut events = RECORD.read_or_default(postmortem).events;
    if events.is_empty() {
        events = timeline(postmortem).iter().filter_map(event_of_entry).collect();
    }
    for event in &mut events {
        event.text = wording::line(event);
    }
    events
}

/// Translates the texts that Opsdeck has written. An editable text stays beside its translation:
/// the redaction needs its English form, so the editor must not store another one.
pub fn translate_item(postmortem: &PostMortem, item: &mut PostMortemItem, translate: &dyn Fn(&Phrase) -> String) {
    let mut sentences = sentences(postmortem);
    if sentences.is_empty() {
        return;
    }
    // A sentence can contain another one.
    sentences.sort_by_key(|sentence| Reverse(sentence.len()));
    let translated = |text: &str| {
        let own = sentences.iter().filter(|sentence| text.contains(sentence.as_str()));
        own.fold(text.to_owned(), |text, sentence| {
            text.replace(sentence.as_str(), &translate(sentence))
        })
    };
    for ((field, mark), text) in FIELDS.into_iter().zip([&item.summary, &item.root_cause, &item.impact]) {
        if timeline(postmortem).iter().all(|entry| Some(&*entry.kind) != mark) {
            item.translations.insert(field.to_owned(), translated(text));
        }
    }
    item.title = translated(&item.title);
    for action in &mut item.actions_executed {
        action.detail = translated(&action.detail);
    }
    let mut lines = BTreeMap::new();
    for event in &mut events(postmortem) {
        let english = entry(event, postmortem).detail;
        (event.text, event.detail) = (translate(&event.text).into(), translate(&event.detail).into());
        lines.insert(english, entry(event, postmortem).detail);
    }
    for entry in &mut item.timeline {
        if let Some(line) = lines.get(&entry.detail) {
            entry.detail.clone_from(line);
        }
    }
}

fn sentences(postmortem: &PostMortem) -> Vec<Phrase> {
    RECORD.read_or_default(postmortem).sentences
}

/// Returns whether a post-mortem tells of an event. It does not tell of itself.
pub(super) fn is_told(event: &IncidentEvent) -> bool {
    !event.machinery && !matches!(event.kind, Happening::PostMortem { .. })
}

/// Returns whether both stand for the same moment of the story, even if a detail has changed.
pub(super) fn is_same(stored: &IncidentEvent, present: &IncidentEvent) -> bool {
    let has_same_data = match (&stored.kind, &present.kind) {
        (Happening::Recorded { .. }, _) => true,
        // The timeline of an earlier release does not tell where the name of the author ends.
        (Happening::Commented, Happening::Commented) => comment(stored) == comment(present),
        (Happening::Fix { fix, .. }, Happening::Fix { fix: other, .. }) => {
            (&fix.name, &fix.namespace, &stored.actor) == (&other.name, &other.namespace, &present.actor)
        }
        _ => (&stored.note, &stored.joined) == (&present.note, &present.joined),
    };
    stored.at == present.at && entry_type(stored) == entry_type(present) && has_same_data
}

/// Returns the record and the timeline for these events and sentences.
pub(super) fn store(
    postmortem: &PostMortem,
    mut events: Vec<IncidentEvent>,
    sentences: &[Phrase],
) -> Result<(String, Vec<TimelineEntry>), WriteError> {
    events.sort_by(|a, b| a.at.cmp(&b.at));
    number_outages(&mut events);
    let record = loop {
        match RECORD.encode(None, &Story::new(events.clone(), sentences)) {
            Err(WriteError::TooLarge { .. }) if shorten(&mut events) => {}
            result => break result?,
        }
    };
    let is_mark = |entry: &&TimelineEntry| FIELDS.iter().any(|(_, mark)| *mark == Some(&*entry.kind));
    let marks = timeline(postmortem).iter().filter(is_mark).cloned();
    let mut entries: Vec<_> = events
        .iter()
        .map(|event| entry(event, postmortem))
        .chain(marks)
        .collect();
    entries.sort_by_key(|entry| entry.timestamp);
    Ok((record, entries))
}

/// Returns the write that adds events, and replaces no text.
pub(super) fn append(postmortem: &PostMortem, news: Vec<IncidentEvent>) -> Result<PlannedWrite, WriteError> {
    // An earlier release has also listed other namespaces, which only the timeline can hide.
    if RECORD.read_or_default(postmortem).events.is_empty() {
        let mut entries = timeline(postmortem).to_vec();
        entries.extend(news.iter().map(|event| entry(event, postmortem)));
        entries.sort_by_key(|entry| entry.timestamp);
        return Ok(status_write(postmortem, json!({ "timeline": entries })));
    }
    let (record, entries) = store(postmortem, [events(postmortem), news].concat(), &sentences(postmortem))?;
    let write = status_write(postmortem, json!({ "timeline": entries }));
    Ok(write.with_annotations(json!({ RECORD.key: record })))
}

/// Returns the record with only those sentences that `is_shown` accepts.
pub(super) fn limited(postmortem: &PostMortem, is_shown: impl Fn(&str) -> bool) -> Option<String> {
    RECORD.read(postmortem).ok()??;
    let mut sentences = sentences(postmortem);
    sentences.retain(|sentence| is_shown(sentence));
    RECORD.encode(None, &Story::new(events(postmortem), &sentences)).ok()
}

impl Story {
    fn new(mut events: Vec<IncidentEvent>, sentences: &[Phrase]) -> Self {
        for event in &mut events {
            event.text = Phrase::default();
        }
        let sentences = sentences.to_vec();
        Self { events, sentences }
    }
}

/// Replaces the middle quarter of the events by their number. People's actions go last.
fn shorten(events: &mut Vec<IncidentEvent>) -> bool {
    let is_routine = |event: &IncidentEvent| {
        matches!(
            event.kind,
            Happening::Fix { .. } | Happening::Changed { .. } | Happening::Joined
        ) && !event.is_by_person()
    };
    let mut count = 0;
    events.retain(|event| match event.kind {
        Happening::Omitted { count: earlier } => {
            count += earlier;
            false
        }
        _ => true,
    });
    let mut candidates: Vec<_> = (0..events.len()).filter(|index| is_routine(&events[*index])).collect();
    if candidates.is_empty() {
        candidates.extend(0..events.len());
    }
    let length = candidates.len().div_ceil(4);
    let dropped = &candidates[(candidates.len() - length) / 2..][..length];
    let Some((&first, others)) = dropped.split_first() else {
        return false;
    };
    let at = moment::parse(&events[first].at).unwrap_or_default();
    let mut marker = history::event(at, EventActor::OPSDECK, Happening::Omitted { count: count + length });
    (marker.text, marker.outage) = (wording::line(&marker), events[first].outage);
    events[first] = marker;
    for index in others.iter().rev() {
        events.remove(*index);
    }
    true
}

pub(super) fn timeline(postmortem: &PostMortem) -> &[TimelineEntry] {
    postmortem.status.as_ref().map_or(&[], |status| &status.timeline)
}

fn event_of_entry(entry: &TimelineEntry) -> Option<IncidentEvent> {
    let (actor, kind, note) = match entry.detail.split_once(": ") {
        Some((by, text)) if entry.kind == COMMENT_ENTRY => (EventActor::person(by), Happening::Commented, text),
        _ => {
            // Earlier releases have another name for a proposal.
            let entry_type = entry.kind.replace("fix_proposed", "remediation_proposed");
            let kind = Happening::Recorded { entry: entry_type };
            (EventActor::external(""), kind, entry.detail.as_str())
        }
    };
    let note = note.to_owned();
    Some(IncidentEvent {
        note,
        ..history::event(entry.timestamp?, actor, kind)
    })
}

fn entry(event: &IncidentEvent, postmortem: &PostMortem) -> TimelineEntry {
    let detail = match &event.kind {
        Happening::Recorded { .. } => event.note.clone(),
        Happening::Commented => comment(event),
        // The redaction finds the object at the start.
        Happening::Changed { resource, .. } => {
            let (subject, manager) = (
                &crate::storage::wire::resource(&postmortem.spec.resource),
                Some(&*event.actor.name).filter(|name| !name.is_empty()),
            );
            super::content::describe_change(subject, resource, &event.detail, manager).into()
        }
        _ => event.line(),
    };
    TimelineEntry {
        timestamp: moment::parse(&event.at),
        kind: entry_type(event),
        detail,
    }
}

fn comment(event: &IncidentEvent) -> String {
    format!("{}: {}", event.actor.name, event.note)
}

/// Returns the type of an event in the timeline, such as `remediation_applied`.
fn entry_type(event: &IncidentEvent) -> String {
    let snake_case = |value: &serde_json::Value| {
        let letters = value.as_str().unwrap_or_default().chars();
        let parts = letters.map(|c| {
            if c.is_uppercase() {
                format!("_{}", c.to_lowercase())
            } else {
                c.into()
            }
        });
        parts.collect::<String>()
    };
    match &event.kind {
        Happening::Recorded { entry } => entry.clone(),
        Happening::Started | Happening::Relapsed => "problem_started".into(),
        Happening::FixReported => opsdeck_api::audit::REPORTED_FIX.into(),
        Happening::Fix {
            step: FixStep::Approved,
            ..
        } => "approval_voted".into(),
        Happening::Fix { step, .. } => match snake_case(&json!(step)) {
            step if step.contains('_') => step,
            step => format!("remediation_{step}"),
        },
        kind => snake_case(&json!(kind)["type"]),
    }
}
