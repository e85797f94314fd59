//! Building blocks of the rules for pods that cannot start.

use std::fmt::Display;

use opsdeck_api::{Phrase, phrase};

use crate::{
    facts::PodContext,
    model::{Cause, Fix, Remedy, ResourceRef, Symptom},
};

/// The most names that a sentence lists.
const MAX_LISTED: usize = 5;

/// A cause with the sentences that describe it, and the fix for this case.
#[derive(Debug)]
pub(super) struct Explanation {
    pub cause: Cause,
    pub detail: Phrase,
    pub fix: Fix,
}

impl Explanation {
    pub(super) fn new(cause: Cause, detail: impl Into<Phrase>, fix: Fix) -> Self {
        let detail = detail.into();
        Self { cause, detail, fix }
    }

    pub(super) fn remedies(mut self, remedies: impl IntoIterator<Item = Remedy>) -> Self {
        self.fix.remedies.extend(remedies);
        self
    }

    /// Creates the symptom about the workload of a pod.
    pub(super) fn report(self, pod: &PodContext<'_, '_>) -> Symptom {
        let detail = phrase!("{} {}", self.detail, pod.workload.replicas());
        pod.symptom(self.cause, detail.trim_end()).fix(self.fix)
    }
}

/// Returns a fix that needs an edit of the pod's workload.
pub(super) fn edit_workload(pod: &PodContext<'_, '_>, text: impl Into<Phrase>) -> Fix {
    Fix::new(text).edit(&pod.workload.resource)
}

/// Returns a fix that kubectl cannot apply. Its command shows the events of the pod.
pub(super) fn inspect_pod(pod: &PodContext<'_, '_>, text: impl Into<Phrase>) -> Fix {
    Fix::new(text).describe(&ResourceRef::of(pod.pod))
}

/// Joins the first items with commas.
pub(super) fn list<T: Display>(items: impl IntoIterator<Item = T>) -> Phrase {
    let mut items = items.into_iter();
    let listed: Vec<String> = items.by_ref().take(MAX_LISTED).map(|item| item.to_string()).collect();
    match items.count() {
        0 => Phrase::verbatim(listed.join(", ")),
        more => phrase!("{} and {more} more", listed.join(", ")),
    }
}
