//! The conditions, warnings and status messages of a failing object, and of the objects around it.

mod messages;
mod neighbors;
mod wording;

use std::cmp::Reverse;

use jiff::Timestamp;

pub(crate) use self::wording::{Detail, detail, detail_of};
use crate::{
    facts::{Index, lean::Pod},
    model::{
        ResourceRef, Symptom,
        clue::{Fact, Order, Specificity},
    },
};

/// The most objects that are read for one problem.
const MAX_OBJECTS: usize = 16;
/// The most affected custom resources among them.
const MAX_AFFECTED: usize = 2;

/// A message of an object.
#[derive(Clone, Debug)]
pub(crate) struct Message {
    pub fact: Fact,
    pub detail: Detail,
    pub link: Link,
}

/// The way from the failing object to another one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Link {
    /// The failing object, or a built-in part of it, such as a pod or a claim.
    Own,
    /// An owner, or another object that fails because of this one.
    Owner,
    Child,
    /// A message names the object.
    Named,
    /// The specification refers to the object.
    Referenced,
    /// The object in which a storage driver records a volume.
    Volume,
}

/// An object to read.
#[derive(Clone, Debug)]
struct Step<'a> {
    object: ResourceRef,
    link: Link,
    /// The object itself, if it is a pod.
    pod: Option<&'a Pod>,
}

impl<'a> Step<'a> {
    fn new(index: &Index<'a>, object: ResourceRef, link: Link) -> Self {
        let pod = index.cluster.pods.find(&object);
        Self { object, link, pod }
    }
}

pub(super) fn facts(index: &Index<'_>, symptom: &Symptom) -> Vec<Fact> {
    // A rule can know that a task of the object, such as an ACME challenge, still matters.
    let quoted = symptom
        .evidence
        .iter()
        .filter(|it| !it.is_from_log())
        .map(|it| &it.object);
    let mut own: Vec<&ResourceRef> = quoted.take(1).filter(|it| !it.group.is_empty()).collect();
    own.push(&symptom.resource);
    own.dedup();
    let mut starts: Vec<_> = own
        .into_iter()
        .map(|it| Step::new(index, it.clone(), Link::Own))
        .collect();
    let affected = symptom
        .affected
        .iter()
        .filter(|it| !it.group.is_empty())
        .take(MAX_AFFECTED);
    starts.extend(affected.map(|object| Step::new(index, object.clone(), Link::Owner)));
    starts.dedup_by(|a, b| a.object == b.object);
    let messages = walk(index, starts, symptom.start()).into_iter();
    let telling = messages.filter(|message| message.detail > Detail::Vague);
    telling.map(|message| message.fact).collect()
}

/// Returns the messages about the problem of an object, the most specific first. Among equal ones,
/// those of nearer objects come first.
pub(crate) fn around(index: &Index<'_>, object: &ResourceRef, start: Option<Timestamp>) -> Vec<Message> {
    walk(index, vec![Step::new(index, object.clone(), Link::Own)], start)
}

/// Returns the objects that a message of an object names, as far as its namespace may claim them.
pub(crate) fn named_by(index: &Index<'_>, message: &Message) -> Vec<ResourceRef> {
    let evidence = &message.fact.evidence;
    neighbors::named(index, &evidence.object, &evidence.text)
}

fn walk<'a>(index: &Index<'a>, mut steps: Vec<Step<'a>>, start: Option<Timestamp>) -> Vec<Message> {
    let mut all: Vec<Message> = Vec::new();
    // Each message with an object that it names.
    let mut pointers: Vec<(usize, ResourceRef)> = Vec::new();
    let mut position = 0;
    while let Some(step) = steps.get(position).cloned() {
        position += 1;
        let known = all.len();
        messages::add(index, &step, start, &mut all);
        let mut next = Vec::new();
        for (number, message) in all.iter().enumerate().skip(known) {
            for named in named_by(index, message) {
                pointers.push((number, named.clone()));
                next.push(Step::new(index, named, Link::Named));
            }
        }
        next.extend(neighbors::of(index, &step, &all[known..]));
        for other in next {
            if steps.len() < MAX_OBJECTS && steps.iter().all(|known| known.object != other.object) {
                steps.push(other);
            }
        }
    }
    for (number, named) in pointers {
        let has_reason = |it: &Message| it.fact.evidence.object == named && it.detail >= Detail::Plain;
        if all[number].detail < Detail::Cause && all.iter().any(has_reason) {
            all[number].mark_as_summary();
        }
    }
    let waits = |it: &Message| it.detail < Detail::Cause && wording::only_waits(&it.fact.evidence.text);
    if all.iter().any(|it| it.detail >= Detail::Plain && !waits(it)) {
        all.iter_mut().filter(|it| waits(it)).for_each(Message::mark_as_summary);
    }
    all.sort_by_key(|message| (Reverse(message.detail), message.fact.traits.order == Order::Follows));
    all
}

impl Message {
    /// Lowers a message that only points to another object or step, which has a message of its own.
    fn mark_as_summary(&mut self) {
        let traits = &mut self.fact.traits;
        traits.order = Order::Follows;
        traits.specificity = traits.specificity.min(Specificity::Plain);
        self.detail = self.detail.min(Detail::Plain);
    }
}
