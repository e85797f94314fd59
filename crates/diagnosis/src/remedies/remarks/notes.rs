//! The texts that people have written around a fix.

use std::collections::BTreeSet;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use opsdeck_api::{Phrase, phrase, remark::RemarkKind};

use super::{MAX_REMARKS, routine::Routine};
use crate::{
    facts::{
        annotations::{self, HOLD_ANNOTATION, annotated_at, is_new_note, says_more_than_version},
        config::used_config,
        managers::last_write,
        metadata::{CHANGE_CAUSE_ANNOTATION, annotation, created},
        revisions,
        tracked::tracked_fields,
    },
    logs::prohibitions::forbidden_by,
    model::{
        ResourceRef,
        note::{Note, NotePlace, first_words},
        prose::{is_prose, wording},
        remark::Remark,
        time::TIME_TOLERANCE,
    },
    remedies::surroundings::Surroundings,
};

pub(super) fn remarks(around: &Surroundings<'_, '_>, routine: &Routine<'_, '_, '_>) -> Vec<Remark> {
    let mut notes = around.new_notes();
    notes.truncate(MAX_REMARKS);
    // A person can request a held fix, and its approver must learn why it was held.
    let can_hold = |note: &Note| is_hold(note) || !forbidden_by(note.text.real_value()).is_empty();
    notes.extend(around.standing_notes().into_iter().filter(can_hold).take(MAX_REMARKS));
    let remark = |(quote, note): (String, Note)| Remark {
        // Helm gives one description to all objects, and a pipeline can repeat an annotation.
        id: format!("note {:x}", wording(&around.quote(&note.object.namespace, &quote))),
        kind: RemarkKind::Note,
        reporter: String::new(),
        source: source(&note),
        quotes_config_map: around.is_restricted(&note),
        is_routine: !can_hold(&note) && routine.is_routine_note(&note),
        object: note.object,
        quote,
        time: note.time,
    };
    notes
        .into_iter()
        .map(|note| (around.masked(&note), note))
        .map(remark)
        .collect()
}

pub(in crate::remedies) fn is_hold(note: &Note) -> bool {
    matches!(&note.place, NotePlace::Annotation(key) if key == HOLD_ANNOTATION)
}

fn source(note: &Note) -> Phrase {
    let (kind, _, name) = note.object.key();
    match &note.place {
        NotePlace::Annotation(key) => phrase!("Annotation {key} of {kind} {name}"),
        NotePlace::Comment(key) => phrase!("Comment in {key} of {kind} {name}"),
        NotePlace::Value(key) => phrase!("Text in {key} of {kind} {name}"),
        NotePlace::Release(revision) => phrase!("Helm's description of release {revision}"),
    }
}

impl Surroundings<'_, '_> {
    pub(in crate::remedies) fn masked(&self, note: &Note) -> String {
        let object = &note.object;
        let namespace = if object.kind == "Namespace" {
            &object.name
        } else {
            &object.namespace
        };
        note.masked(&self.credentials_in(namespace))
    }

    /// Returns the notes that came with the change or after it, those on related objects first.
    pub(in crate::remedies) fn new_notes(&self) -> Vec<Note> {
        let namespaces = self.namespaces();
        let is_near = |object: &ResourceRef| {
            let place = if object.kind == "Namespace" {
                &object.name
            } else {
                &object.namespace
            };
            self.related.contains(object) || (object.group.is_empty() && namespaces.contains(place.as_str()))
        };
        let observed = self.cluster.observed_notes.iter();
        let mut notes: Vec<Note> = observed.filter(|it| is_near(&it.object)).cloned().collect();

        let drifted = self.cluster.drifts.iter().flat_map(|it| &it.changes);
        let others = self
            .cluster
            .observed_changes
            .iter()
            .chain(drifted)
            .chain(&self.rolled_out);
        let recent = others.filter(|it| it.time >= Some(self.since) && is_near(&it.resource));
        for change in self.undone.iter().chain(recent).filter(|it| !it.is_by_opsdeck()) {
            notes.extend(change.notes.iter().cloned());
            notes.extend(change.notes_in_value());
        }

        // A journal that has seen the change has also seen each new annotation of its kinds.
        let is_journaled = self.cluster.observed_changes.iter().any(|it| {
            let is_early = it
                .time
                .is_some_and(|time| time.duration_since(self.changed) <= TIME_TOLERANCE);
            is_early && self.fix.objects.contains(&it.resource)
        });
        let namespaces = namespaces.iter().map(|it| ResourceRef::new("Namespace", "", it));
        for object in self.related.iter().cloned().chain(namespaces) {
            if !is_journaled || tracked_fields(&object.kind).is_none() {
                notes.extend(self.possibly_new_annotations(&object));
            }
        }
        notes.retain(|note| self.is_recent(note.time));
        let mut notes: Vec<Note> = notes.into_iter().filter_map(|it| self.relevant_part(it)).collect();
        notes.sort_by_key(|note| !self.related.contains(&note.object));
        notes
    }

    /// Returns the annotations of any age on the objects that the fix writes, and on ending pods.
    pub(in crate::remedies) fn standing_notes(&self) -> Vec<Note> {
        let mut objects: BTreeSet<_> = self.fix.objects.iter().chain(&self.fix.ended).cloned().collect();
        for workload in &self.workloads {
            let ended = workload.pods.iter().filter(|pod| self.ends(workload, pod));
            objects.extend(ended.flat_map(|pod| [ResourceRef::of(*pod), workload.resource.clone()]));
        }
        let mut notes = Vec::new();
        for object in &objects {
            let Some(metadata) = self.metadata(object) else {
                continue;
            };
            // A change-cause stays until the next one, and is only about its own change.
            let all = annotations::notes(&object.kind, metadata).into_iter();
            for (key, text) in all.filter(|(key, _)| *key != CHANGE_CAUSE_ANNOTATION) {
                let place = NotePlace::Annotation(key.into());
                notes.push(Note::new(object, place, text, annotated_at(metadata, key)));
            }
        }
        notes
    }

    /// Returns whether a note needs the right to read ConfigMaps. The diff of the fix shows the
    /// comments in its own files anyway.
    pub(in crate::remedies) fn is_restricted(&self, note: &Note) -> bool {
        let is_in_diff = |key: &str| {
            let mut fields = self.fix.fields.iter();
            fields.any(|(object, field, _)| *object == note.object && field.key_after("data") == Some(key))
        };
        note.is_in_config_map() && !matches!(&note.place, NotePlace::Comment(key) if is_in_diff(key))
    }

    pub(super) fn metadata(&self, object: &ResourceRef) -> Option<&ObjectMeta> {
        self.cluster.metadata_of(object)
    }

    /// Without a journal, an annotation is as new as the last write of its field manager, unless
    /// an earlier revision has it.
    fn possibly_new_annotations(&self, object: &ResourceRef) -> Vec<Note> {
        let Some(metadata) = self.metadata(object) else {
            return Vec::new();
        };
        let workload = self.index.workload(object).filter(|it| !it.is_batch());
        let revisions = workload.map_or_else(Vec::new, |it| revisions::of(self.index, it));
        let earlier = revisions.iter().find(|it| !self.is_recent(it.rolled_out()));
        let rolled_out = revisions.first().and_then(|it| it.rolled_out());
        let written = last_write(&object.kind, metadata).or(rolled_out).or(created(metadata));
        let mut notes = Vec::new();
        for (key, text) in annotations::notes(&object.kind, metadata) {
            let annotated = annotated_at(metadata, key);
            // Helm writes all objects of a release, and most have no revisions to compare.
            if annotated.is_none() && earlier.is_none() && !self.fix.objects.contains(object) {
                continue;
            }
            let mut old = earlier.and_then(|it| annotation(it.metadata, key)).map(first_words);
            // The controller copies a new annotation to the revision that is current at that time.
            old.take_if(|old| annotated.is_some() && *old == text);
            if is_new_note(key, text, old) {
                notes.push(Note::new(
                    object,
                    NotePlace::Annotation(key.into()),
                    text,
                    annotated.or(written),
                ));
            }
        }
        notes
    }

    /// Leaves out the settings in a file, and what is written about other workloads.
    fn relevant_part(&self, mut note: Note) -> Option<Note> {
        let object = &note.object;
        let is_read = || {
            let mut neighbors = self.index.workloads_in(&object.namespace);
            neighbors.any(|it| used_config(it).any(|config| config == *object))
        };
        let is_related = self.related.contains(object);
        // A ConfigMap that no workload reads can be there for people.
        let is_for_everybody = object.kind == "Namespace" || (object.kind == "ConfigMap" && !is_related && !is_read());
        match note.place {
            NotePlace::Release(_) if !says_more_than_version(note.text.real_value()) => return None,
            NotePlace::Value(_) if is_for_everybody => {
                let is_for_people =
                    self.is_named_in(note.text.real_value()) || note.text.real_value().lines().any(is_prose);
                return is_for_people.then_some(note);
            }
            NotePlace::Value(_) => {
                let is_for_people = |line: &&str| is_prose(line) || !forbidden_by(line).is_empty();
                let lines: Vec<_> = note.text.real_value().lines().filter(is_for_people).collect();
                note.text = lines.join("\n").as_str().into();
            }
            _ => {}
        }
        let is_about_fix = is_related || is_for_everybody || self.is_named_in(note.text.real_value());
        (is_about_fix && !note.text.is_empty()).then_some(note)
    }
}
