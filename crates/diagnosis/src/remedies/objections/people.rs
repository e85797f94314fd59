//! The reasons that people have written: beside a change, in it, on its object, or elsewhere in
//! its namespace.

use jiff::{SignedDuration, Timestamp};
use opsdeck_api::phrase;

use super::{Answer, Review, effect::Effect, quote};
use crate::{
    facts::{
        Workload,
        event::{event_message, event_time, is_warning},
        metadata::CHANGE_CAUSE_ANNOTATION,
        pod::{has_restarted, is_active, phase},
        pod_context::needs_check,
    },
    graph::Relation,
    model::{
        Change, Remedy, ResourceRef,
        change::reasons::{Act, Statement, is_note, is_prose},
        settings::words,
        text::{has_any, has_word},
    },
};

/// Words in the names of the annotations that a pipeline writes with each change.
const USUAL_ANNOTATIONS: &str = "build|cause|commit|description|pipeline|release|title";
/// An older text beside another object is about an earlier state.
const MAX_NOTE_LEAD: SignedDuration = SignedDuration::from_hours(1);
/// A person writes about their change within this time.
const SAME_TASK: SignedDuration = SignedDuration::from_mins(5);

impl<'r> Review<'r, '_> {
    pub(super) fn stated_reason(&self, effect: &Effect<'_, '_>) -> Answer {
        let object = effect.remedy.resource();
        let found = (self.reason_of_change(effect))
            .or_else(|| self.note_of_change(effect))
            .or_else(|| self.note_on_object(effect))
            .or_else(|| self.note_in_event(effect))
            .or_else(|| self.note_nearby(effect));
        if let Some(text) = found {
            if object.kind != "Node" && object.namespace != self.namespace {
                return without_quote(object);
            }
            let text = quote(&text);
            return Answer::Against(phrase!(
                "Opsdeck does not propose to change {object}, because somebody has given a reason for its state: “{text}”."
            ));
        }
        if let Some(place) = self.place_of_prose(effect) {
            if object.namespace != self.namespace {
                return without_quote(object);
            }
            return Answer::Against(phrase!(
                "Opsdeck does not propose to change {object}, because a new text in {place} seems to give a reason for its state. Read it first."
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
        let is_as_meant = self.can_be_meant(effect);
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

    /// Comments and descriptions come with any change. An annotation of its own does not, so it
    /// counts in any words.
    fn note_of_change(&self, effect: &Effect<'_, '_>) -> Option<String> {
        let is_new = |text: &str| {
            effect
                .undone()
                .any(|it| it.reason.as_ref().is_some_and(|all| all.contains(text)))
        };
        let mut notes = self.notes(effect.remedy.resource());
        let (_, text) = notes.find(|(key, text)| {
            !has_any(&words(key), USUAL_ANNOTATIONS) && is_new(text) && Statement::new(text).is_explanation()
        })?;
        self.can_be_meant(effect).then(|| text.to_owned())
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

    /// Returns the ConfigMap with a reason that is neither a comment nor in a file for notes. Not
    /// every reader of an incident may see such a text.
    fn place_of_prose<'e>(&'e self, effect: &'e Effect<'_, '_>) -> Option<&'e ResourceRef> {
        let is_reason = |text: String| {
            let statement = Statement::new(&text);
            forbids(&statement, effect) || (statement.announces_closure() && self.can_be_meant(effect))
        };
        let own = effect
            .undone()
            .find(|it| !it.is_by_opsdeck() && it.prose().is_some_and(is_reason));
        let change = own.or_else(|| Some(self.written_nearby(effect, Change::prose)?.0))?;
        Some(&change.resource)
    }

    /// The events of Kubernetes have no whole sentences, unless they are warnings.
    fn note_in_event(&self, effect: &Effect<'_, '_>) -> Option<String> {
        let objects = effect
            .workloads()
            .map(|it| &it.resource)
            .chain([effect.remedy.resource()]);
        let events = objects.flat_map(|it| self.index.events_of(it));
        let recent = events.filter(|it| !is_warning(it) && event_time(it).is_some_and(|time| self.is_recent(time)));
        let mut texts = recent.map(|it| event_message(it)).filter(|text| is_prose(text));
        let text = texts.find(|text| {
            let statement = Statement::new(text);
            is_against_nearby(&statement, effect) || (effect.reopens() && statement.explains_closure())
        })?;
        Some(text.to_owned())
    }

    /// Looks at the objects that belong to a workload, and for texts in its namespace that name it.
    fn note_nearby(&self, effect: &Effect<'_, '_>) -> Option<String> {
        let of_parts = effect
            .workloads()
            .flat_map(|it| self.parts(it))
            .flat_map(|it| self.notes(&it));
        let mut of_parts = of_parts.map(|(_, text)| text);
        if let Some(text) = of_parts.find(|text| is_against_nearby(&Statement::new(text), effect)) {
            return Some(text.into());
        }
        let mut of_namespace = self.notes(&ResourceRef::new("Namespace", "", &effect.remedy.resource().namespace));
        let (_, text) = self.written_nearby(effect, Change::memo).unzip();
        text.or_else(|| of_namespace.find_map(|(_, text)| reason_in(text, effect, effect.reopens())))
    }

    /// Returns a recent change of another object whose text gives a reason, and that reason.
    fn written_nearby(
        &self,
        effect: &Effect<'_, '_>,
        text_of: impl Fn(&Change) -> Option<String>,
    ) -> Option<(&Change, String)> {
        let object = effect.remedy.resource();
        let journal = self.index.cluster.observed_changes.iter().rev();
        let neighbors = journal.filter(|it| it.resource.namespace == object.namespace && it.resource != *object);
        let mut recent = neighbors.filter(|it| it.time.is_some_and(|time| self.is_recent(time)) && !it.is_by_opsdeck());
        let (reopens, can_be_meant) = (effect.reopens(), self.can_be_meant(effect));
        recent.find_map(|memo| {
            // Whoever writes about a workload while it is stopped or changed knows of that.
            let mut times = effect.undone().filter_map(|it| it.time.zip(memo.time));
            let is_with_change = times.any(|(change, memo)| change.duration_since(memo).abs() <= SAME_TASK);
            let is_informed = reopens || (can_be_meant && is_with_change);
            Some((memo, reason_in(&text_of(memo)?, effect, is_informed)?))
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

    /// Nobody means a crash, and a new image can fail for any reason.
    fn can_be_meant(&self, effect: &Effect<'_, '_>) -> bool {
        let object = effect.remedy.resource();
        let readers = self.index.users(object, Relation::Reads).iter().chain([object]);
        effect.replaced_images().is_empty() && readers.filter_map(|it| self.index.workload(it)).all(|it| self.runs(it))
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

fn is_against_nearby(statement: &Statement, effect: &Effect<'_, '_>) -> bool {
    forbids(statement, effect)
        || (effect.reopens() && (statement.announces_closure() || statement.is_personal()))
        || warns_of_earlier_image(statement, effect)
}

/// Returns the paragraph that names the object of a remedy, and gives a reason. If its author knows
/// of the change, any explanation is one.
fn reason_in(text: &str, effect: &Effect<'_, '_>, is_informed: bool) -> Option<String> {
    paragraphs(text).into_iter().find(|text| {
        let lower = text.to_lowercase();
        let mut objects = effect
            .workloads()
            .map(|it| &it.resource)
            .chain([effect.remedy.resource()]);
        if !objects.any(|it| has_word(&lower, &it.name)) {
            return false;
        }
        let statement = Statement::new(text);
        let explains = (is_informed && statement.explains_closure()) || statement.ends_danger();
        explains || is_against_nearby(&statement, effect)
    })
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
