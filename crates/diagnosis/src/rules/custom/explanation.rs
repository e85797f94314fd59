//! Chooses the message that explains the problem of a custom resource.

use super::{
    objects::{Object, Objects},
    runs,
};
use crate::{
    clues::objects::{Detail, Link, Message, around, named_by},
    facts::{
        Index,
        dynamic::{Problem, Product},
        metadata::any_owner,
    },
    model::{Evidence, ResourceRef},
};

/// The most messages of an object that are quoted beside those of its problem.
const MAX_FURTHER_QUOTES: usize = 2;

#[derive(Debug)]
pub(super) struct Explanation {
    /// The most specific message comes first.
    pub evidence: Vec<Evidence>,
    /// The objects whose problems explain this one.
    pub causes: Vec<ResourceRef>,
}

impl Explanation {
    pub(super) fn of(index: &Index<'_>, objects: &Objects<'_>, object: &Object<'_>, problem: &Problem) -> Self {
        let resource = object.resource();
        let messages = around(index, &resource, problem.since);
        let (own, others): (Vec<_>, Vec<_>) = messages.iter().partition(|it| it.fact.evidence.object == resource);
        let mut evidence = quotes(object, problem);
        let further = own.iter().filter(|it| !problem.mentions(&[&it.fact.evidence.text]));
        evidence.extend(further.take(MAX_FURTHER_QUOTES).map(|it| quote(it)));

        let mut best = own.first().copied();
        let detail = best.map_or(Detail::Vague, |it| it.detail);
        let mut causes = objects.explanations(index, object);
        if detail <= Detail::Plain {
            // Other rules report the pods and the claims.
            let mut custom = others
                .iter()
                .copied()
                .filter(|it| !it.fact.evidence.object.group.is_empty());
            best = custom.find(|it| it.detail > detail).or(best);
            causes.extend(own.iter().flat_map(|message| named_by(index, message)));
            let referenced = others.iter().filter(|it| it.link == Link::Referenced);
            causes.extend(referenced.map(|it| it.fact.evidence.object.clone()));
            // An owner is already the consequence of its failing parts.
            let owner = any_owner(&object.object.metadata);
            causes.retain(|it| owner.is_none_or(|owner| owner.kind != it.kind || owner.name != it.name));
        }
        if let Some(best) = best.filter(|it| it.detail > Detail::Vague) {
            match evidence.iter().position(|known| known.text == best.fact.evidence.text) {
                Some(position) => evidence[..=position].rotate_right(1),
                None => evidence.insert(0, quote(best)),
            }
        }

        if let Some((run, problem)) = runs::deepest_failure(objects, object) {
            // The failed backup of a database does not explain why the database is down.
            let explains = object.summary.is_run || Product::of(object.object).is_some();
            for quote in quotes(run, problem).into_iter().take(1) {
                if explains {
                    evidence.retain(|known| known.text != quote.text);
                    evidence.insert(0, quote);
                } else if evidence.iter().all(|known| known.text != quote.text) {
                    evidence.push(quote);
                }
            }
        }
        Self { evidence, causes }
    }
}

/// Returns a message with the time of its last event, or with the time in its status.
fn quote(message: &Message) -> Evidence {
    message.fact.evidence.clone().at(message.fact.last_time)
}

fn quotes(object: &Object<'_>, problem: &Problem) -> Vec<Evidence> {
    let quotes = problem.quotes.iter();
    quotes
        .map(|quote| Evidence::status(object.resource(), &quote.text).at(quote.time))
        .collect()
}
