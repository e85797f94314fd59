//! The reasons that people have written: beside a change, in it, on its object, or elsewhere in
//! its namespace.

use jiff::{SignedDuration, Timestamp};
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
        text::has_word,
    },
};

/// An older text beside another object is about an earlier state.
const MAX_NOTE_LEAD: SignedDuration = SignedDuration::from_hours(1);

impl<'r> Review<'r, '_> {
    pub(super) fn stated_reason(&self, effect: &Effect<'_, '_>) -> Answer {
        let object = effect.remedy.resource();
        let found = self.reason_of_change(effect).or_else(|| self.note_on_object(effect));
        let found = found.or_else(|| self.note_nearby(effect));
        if let Some(text) = found {
            if !object.namespace.is_empty() && object.namespace != self.namespace {
                return without_quote(object);
            }
            let text = quote(&text);
            return Answer::Against(phrase!(
                "Opsdeck does not propose to change {object}, because somebody has given a reason for its state: “{text}”."
            ));
        }
        for workload in effect.restarted.iter().filter(|it| self.runs(it)) {
            let pods = workload.pods.iter().map(|pod| ResourceRef::of(*pod));
            let mut notes = pods.chain([workload.resource.clone()]).flat_map(|it| self.notes(&it));
            if let Some((_, text)) = notes.find(|(_, text)| Statement::new(text).forbids(Act::Restart)) {
                let (workload, text) = (&workload.resource, quote(text));
                if workload.namespace != self.namespace {
                    return without_quote(workload);
                }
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

    /// Returns whether a remedy undoes a change beside which somebody has written an explanation.
    ///
    /// An objection needs words that the rules know, so a person must read the other reasons.
    pub(crate) fn undoes_explained(&self, remedy: &Remedy) -> bool {
        Effect::of(self, remedy).undone().any(Change::is_explained)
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
                || warns_of_earlier_image(&statement, effect)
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
            let fits = (is_closed && (statement.names_closure() || statement.is_personal()))
                || warns_of_earlier_image(&statement, effect);
            is_current && (forbids(&statement, effect) || fits)
        })?;
        Some(text.to_owned())
    }

    /// Looks at the objects that belong to a workload, and for texts in its namespace that name it.
    fn note_nearby(&self, effect: &Effect<'_, '_>) -> Option<String> {
        let object = effect.remedy.resource();
        let reopens = effect.starts || effect.undone().any(Change::closes);
        let speaks_against = |statement: &Statement| {
            forbids(statement, effect)
                || (reopens && (statement.announces_closure() || statement.is_personal()))
                || warns_of_earlier_image(statement, effect)
        };
        let workloads = || effect.workload.into_iter().chain(effect.restarted.iter().copied());
        let mut of_parts = workloads().flat_map(|it| self.parts(it)).flat_map(|it| self.notes(&it));
        if let Some((_, text)) = of_parts.find(|(_, text)| speaks_against(&Statement::new(text))) {
            return Some(text.into());
        }
        let names_it = |text: &str| {
            let mut names = workloads().map(|it| &it.resource.name).chain([&object.name]);
            names.any(|name| has_word(&text.to_lowercase(), name))
        };
        let journal = self.index.cluster.observed_changes.iter().rev();
        let neighbors = journal.filter(|it| it.resource.namespace == object.namespace && it.resource != *object);
        let recent = neighbors.filter(|it| it.time.is_some_and(|time| self.is_recent(time)) && !it.is_by_opsdeck());
        let of_namespace = self.notes(&ResourceRef::new("Namespace", "", &object.namespace));
        let memos = recent
            .filter_map(Change::memo)
            .chain(of_namespace.map(|(_, text)| text.into()));
        let mut items = memos.flat_map(|memo| paragraphs(&memo));
        // Whoever writes about a workload when it is stopped knows of that, in any words.
        items.find(|text| {
            let statement = Statement::new(text);
            let explains = (reopens && statement.explains_closure()) || statement.ends_danger();
            names_it(text) && (explains || speaks_against(&statement))
        })
    }

    /// Returns the Services of a workload with their routes, its claims and its autoscalers.
    fn parts(&self, workload: &Workload<'_>) -> Vec<ResourceRef> {
        let services = workload.services.iter().map(|it| ResourceRef::of(*it));
        let routes = (services.clone()).flat_map(|it| self.index.users(&it, Relation::RoutesTo).to_vec());
        let volumes = workload.spec().into_iter().flat_map(|it| it.volumes.iter().flatten());
        let claims = volumes.filter_map(|it| it.persistent_volume_claim.as_ref());
        let claims =
            claims.map(|it| ResourceRef::new("PersistentVolumeClaim", &workload.resource.namespace, &it.claim_name));
        let autoscalers = self
            .index
            .cluster
            .autoscalers_of(&workload.resource)
            .map(ResourceRef::of);
        let all = services.chain(routes).chain(claims).chain(autoscalers);
        all.filter(|it| it.namespace == workload.resource.namespace).collect()
    }

    fn is_recent(&self, time: Timestamp) -> bool {
        self.start.unwrap_or(self.index.now).duration_since(time) <= MAX_NOTE_LEAD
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

fn without_quote(object: &ResourceRef) -> Answer {
    Answer::Against(phrase!(
        "Opsdeck does not propose to change {object}, because somebody has given a reason for its state."
    ))
}

fn forbids(statement: &Statement, effect: &Effect<'_, '_>) -> bool {
    let undoes = effect.undone().next().is_some() || matches!(effect.remedy, Remedy::Rollback { .. });
    (undoes && statement.forbids(Act::Undo)) || (effect.starts && statement.forbids(Act::Start))
}

/// A tag without a digit, such as `stable`, is also a usual word.
fn warns_of_earlier_image(statement: &Statement, effect: &Effect<'_, '_>) -> bool {
    let images = effect.undone().filter(|it| it.is_of_image());
    let mut tags = images.map(|it| {
        [&it.from, &it.to]
            .map(|image| image.as_deref().unwrap_or_default())
            .map(tag)
    });
    tags.any(|[earlier, later]| {
        earlier.len() > 2 && earlier.contains(|c: char| c.is_ascii_digit()) && statement.warns_of(earlier, later)
    })
}

fn tag(image: &str) -> &str {
    image.rsplit(':').next().unwrap_or(image)
}

/// Splits a text at its empty lines, and at the items of its lists.
fn paragraphs(text: &str) -> Vec<String> {
    let text = text.replace("\n- ", "\n\n").replace("\n* ", "\n\n");
    text.split("\n\n").map(Into::into).collect()
}
