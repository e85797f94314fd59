//! Mentions the outage that may be related to a failure.
//!
//! The Postgres of `search` is down and acknowledged, and `shop/cart` crashes with an error of a
//! Postgres driver. `cart` can have a database of its own, so it keeps its incident and its page.

use opsdeck_api::{Phrase, phrase};

use super::{Root, failure::Failure, outage::Outage, workers};
use crate::facts::Index;

pub(super) fn mention(index: &Index<'_>, roots: &mut [Root]) {
    if roots.len() < 2 {
        return;
    }
    let all = roots.iter().enumerate();
    let outages: Vec<_> = all.filter_map(|(at, it)| Outage::new(index, at, it)).collect();
    let sentences: Vec<_> = roots
        .iter()
        .map(|problem| Some(sentence(problem, guess(index, problem, roots, &outages)?)))
        .collect();
    for (root, sentence) in roots.iter_mut().zip(sentences) {
        if let Some(sentence) = sentence {
            root.symptom.detail = phrase!("{} {sentence}", root.detail.trim_end());
        }
    }
}

fn guess<'r>(index: &Index<'_>, problem: &Root, roots: &'r [Root], outages: &[Outage<'r>]) -> Option<&'r Root> {
    if !problem.is_relevant() || index.workload(&problem.resource).is_none() {
        return None;
    }
    let workers = workers::candidates(index, problem);
    let mut others = roots
        .iter()
        .filter(|it| it.resource != problem.resource && it.is_relevant());
    let neighbor = others.find(|other| {
        problem.guessed_causes.contains(&other.resource)
            || (workers.contains(&other.resource) && workers::explains(index, other, problem))
    });
    neighbor.or_else(|| {
        let mut others = outages
            .iter()
            .filter(|it| it.root.resource != problem.resource && !it.root.resource.has_parts())
            .peekable();
        others.peek()?;
        let failure = Failure::of(index, problem);
        if !failure.can_be_affected(index) {
            return None;
        }
        others.find(|it| it.may_explain(index, &failure)).map(|it| it.root)
    })
}

/// A team may not read the names of other teams' workloads and hosts.
fn sentence(problem: &Root, other: &Root) -> Phrase {
    if other.resource.namespace == problem.resource.namespace {
        return phrase!("{} is failing too, and may be related.", other.resource);
    }
    "An outage outside of this namespace may be related.".into()
}
