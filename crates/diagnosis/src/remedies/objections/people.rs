//! The reasons that people have written: beside a change, in it, or on its object.

use opsdeck_api::phrase;

use super::{Answer, Review, effect::Effect, quote};
use crate::{
    facts::{
        Workload,
        metadata::CHANGE_CAUSE_ANNOTATION,
        pod::{has_restarted, is_active, phase},
        pod_context::needs_check,
    },
    graph::Relation,
    model::{
        Change, Remedy, ResourceRef,
        change::reasons::{Act, Statement, is_note},
    },
};

impl<'r> Review<'r, '_> {
    pub(super) fn stated_reason(&self, effect: &Effect<'_, '_>) -> Answer {
        let object = effect.remedy.resource();
        let found = self.reason_of_change(effect).or_else(|| self.note_on_object(effect));
        if let Some(text) = found {
            if !object.namespace.is_empty() && object.namespace != self.namespace {
                return Answer::Against(phrase!(
                    "Opsdeck does not propose to change {object}, because somebody has given a reason for its state."
                ));
            }
            let text = quote(&text);
            return Answer::Against(phrase!(
                "Opsdeck does not propose to change {object}, because somebody has given a reason for its state: “{text}”."
            ));
        }
        for workload in effect.restarted.iter().filter(|it| self.runs(it)) {
            let mut notes = self.notes(&workload.resource);
            if let Some((_, text)) = notes.find(|(_, text)| Statement::new(text).forbids(Act::Restart)) {
                let (workload, text) = (&workload.resource, quote(text));
                return Answer::Against(phrase!(
                    "Opsdeck does not propose to restart {workload}, because a note on it says: “{text}”."
                ));
            }
        }
        if effect.undone().next().is_some() {
            Answer::Clear("the notes on the change")
        } else {
            Answer::Open
        }
    }

    fn reason_of_change(&self, effect: &Effect<'_, '_>) -> Option<String> {
        let undone: Vec<&Change> = effect.undone().filter(|it| !it.is_by_opsdeck()).collect();
        let closes = undone.iter().any(|change| change.closes());
        let replaces_image = !effect.replaced_images().is_empty();
        // Nobody means a crash, and a new image can fail for any reason.
        let is_as_meant = self.readers_run(effect.remedy.resource()) && !replaces_image;
        let speaks_against = |text: &String| {
            let statement = Statement::new(text);
            forbids(&statement, effect)
                || (closes && statement.names_closure())
                || (closes && is_as_meant && statement.explains_closure())
                || (is_as_meant && statement.announces_closure())
                || ((is_as_meant || replaces_image) && statement.ends_danger())
        };
        let mut texts = undone.iter().flat_map(|change| {
            let same_write = effect.changes.iter().filter(|other| other.time == change.time);
            let notes = same_write.filter_map(|other| other.note().map(str::to_owned));
            change.comments().into_iter().chain(change.reason.clone()).chain(notes)
        });
        texts.find(speaks_against)
    }

    /// The age of an annotation is unknown, so it must forbid the remedy, or fit a stopped object.
    fn note_on_object(&self, effect: &Effect<'_, '_>) -> Option<String> {
        let is_closed = effect.starts || matches!(effect.remedy, Remedy::Delete { .. });
        let mut notes = self.notes(effect.remedy.resource());
        let (_, text) = notes.find(|(key, text)| {
            let statement = Statement::new(text);
            // A change-cause stays until the next one, and its change has it, too.
            let is_current = *key != CHANGE_CAUSE_ANNOTATION || is_closed;
            is_current && (forbids(&statement, effect) || (is_closed && statement.names_closure()))
        })?;
        Some(text.to_owned())
    }

    fn notes(&self, object: &ResourceRef) -> impl Iterator<Item = (&'r str, &'r str)> + use<'r> {
        let metadata = self.index.cluster.find_metadata(object);
        let annotations = metadata.into_iter().flat_map(|it| it.annotations.iter().flatten());
        let texts = annotations.map(|(key, text)| (key.as_str(), text.as_str()));
        texts.filter(|(key, text)| is_note(key, text))
    }

    fn readers_run(&self, object: &ResourceRef) -> bool {
        let readers = self.index.users(object, Relation::Reads).iter().chain([object]);
        readers.filter_map(|it| self.index.workload(it)).all(|it| self.runs(it))
    }

    /// Returns whether no pod crashes or waits for its start.
    fn runs(&self, workload: &Workload<'_>) -> bool {
        let mut pods = workload.pods.iter().filter(|pod| is_active(pod));
        pods.all(|pod| phase(pod) == "Running" && !(has_restarted(pod) && needs_check(self.index, pod)))
    }
}

fn forbids(statement: &Statement, effect: &Effect<'_, '_>) -> bool {
    let undoes = effect.undone().next().is_some() || matches!(effect.remedy, Remedy::Rollback { .. });
    (undoes && statement.forbids(Act::Undo)) || (effect.starts && statement.forbids(Act::Start))
}
