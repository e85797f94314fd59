//! The problem of one object, as a rule reports it.

use jiff::Timestamp;
use opsdeck_api::Phrase;
use serde::Serialize;

use super::{cause::Cause, evidence::Evidence, fix::Fix, resource::ResourceRef, signal::Signal, text::has_word};

/// Problems with less confidence are only shown on request.
pub(crate) const MIN_CONFIDENCE: f32 = 0.5;

/// The result of a rule. It has nothing that a later stage learns, so no rule can read that.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Symptom {
    pub cause: Cause,
    /// The object to fix.
    pub resource: ResourceRef,
    pub severity: Severity,
    /// The problem without its object: "image not found".
    pub title: Phrase,
    pub detail: Phrase,
    pub since: Option<Timestamp>,
    /// From 0 to 1. Below [`MIN_CONFIDENCE`], the evidence is weak.
    pub confidence: f32,
    /// The deciding fact comes first.
    pub evidence: Vec<Evidence>,
    /// Workloads that have problems because of this one.
    pub affected: Vec<ResourceRef>,
    /// The advice of the rule. The stage `remedies` can put better advice in front of it.
    pub fix: Option<Fix>,
    /// The web page that a team's rule names.
    pub link: Option<String>,
    /// The signals on which the symptom rests, the deciding one first.
    pub signals: Vec<(ResourceRef, Signal)>,
    /// The time since which all replicas are ready, if the symptom lasts only because a container
    /// may crash again.
    pub serving_since: Option<Timestamp>,
    /// The start of a crash loop. A pod can be ready between its crashes.
    pub first_failure: Option<Timestamp>,
    /// Resources whose problems explain this one.
    pub consequence_of: Vec<ResourceRef>,
    /// Workloads that only a namespace or a time links to this problem. Their routine work can
    /// delay it, but their incidents never take it over.
    pub guessed_causes: Vec<ResourceRef>,
    /// The Service, outside host or registry that the error names.
    pub blames: Option<ResourceRef>,
    /// True if the problem is reported before the settle time of its cause has passed.
    pub is_overdue: bool,
    /// True if the cause tells only how a call fails, and the first evidence is from the callee.
    pub is_led_by_callee: bool,
}

impl Symptom {
    pub(crate) fn new(cause: Cause, resource: ResourceRef, severity: Severity, detail: impl Into<Phrase>) -> Self {
        Self {
            cause,
            resource,
            severity,
            title: cause.title().into(),
            detail: detail.into(),
            since: None,
            confidence: 0.9,
            evidence: Vec::new(),
            affected: Vec::new(),
            fix: None,
            link: None,
            signals: Vec::new(),
            serving_since: None,
            first_failure: None,
            consequence_of: Vec::new(),
            guessed_causes: Vec::new(),
            blames: None,
            is_overdue: false,
            is_led_by_callee: false,
        }
    }

    /// Replaces the title of the cause by one that fits the case better.
    pub(crate) fn titled(mut self, title: impl Into<Phrase>) -> Self {
        self.title = title.into();
        self
    }

    /// Blames another object. The former one becomes an affected object.
    pub(crate) fn move_to(&mut self, resource: ResourceRef) {
        self.affected.push(std::mem::replace(&mut self.resource, resource));
    }

    pub(crate) fn since(mut self, since: Option<Timestamp>) -> Self {
        self.since = since;
        self
    }

    pub(crate) fn confidence(mut self, confidence: f32) -> Self {
        self.confidence = confidence;
        self
    }

    pub(crate) fn evidence(mut self, evidence: impl IntoIterator<Item = Evidence>) -> Self {
        self.evidence.extend(evidence);
        self
    }

    pub(crate) fn affects(mut self, affected: impl IntoIterator<Item = ResourceRef>) -> Self {
        self.affected.extend(affected);
        self
    }

    pub(crate) fn consequence_of(mut self, causes: impl IntoIterator<Item = ResourceRef>) -> Self {
        self.consequence_of.extend(causes);
        self
    }

    pub(crate) fn fix(mut self, fix: Fix) -> Self {
        self.fix = Some(fix);
        self
    }

    /// Returns the known and the guessed causes.
    pub(crate) fn possible_causes(&self) -> impl Iterator<Item = &ResourceRef> {
        self.consequence_of.iter().chain(&self.guessed_causes)
    }

    /// Returns the start of the problem, which for a crash loop is before the last crash.
    pub(crate) fn start(&self) -> Option<Timestamp> {
        self.since.into_iter().chain(self.first_failure).min()
    }

    /// Returns the objects whose owners the problem concerns.
    pub(crate) fn concerns(&self) -> impl Iterator<Item = &ResourceRef> {
        self.affected.iter().chain([&self.resource]).chain(self.backends())
    }

    /// Returns the Service behind an APIService. That object is cluster-wide, so it has no owner.
    pub(crate) fn backends(&self) -> &[ResourceRef] {
        if self.cause == Cause::APIServiceUnavailable {
            &self.consequence_of
        } else {
            &[]
        }
    }

    /// Returns whether the problem is shown by default.
    pub(crate) fn is_relevant(&self) -> bool {
        is_relevant(self.severity, self.confidence)
    }

    /// Returns whether the fault is in stored state, which an earlier pod template would also find.
    pub(crate) fn rules_out_rollback(&self) -> bool {
        self.fix.as_ref().is_some_and(|fix| fix.rules_out_rollback)
    }

    /// Returns whether a quote or a value from the cluster has a word. The words of Opsdeck's own
    /// sentences do not count: "No pod is ready." says nothing about `STATE=ready`.
    pub(crate) fn mentions(&self, word: &str) -> bool {
        let quotes = self.evidence.iter().flat_map(Evidence::quotes);
        quotes.chain(self.detail.values()).any(|text| has_word(text, word))
    }
}

pub(crate) fn is_relevant(severity: Severity, confidence: f32) -> bool {
    severity > Severity::Low && confidence >= MIN_CONFIDENCE
}

opsdeck_api::words! {
    /// Effect of a problem.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
    #[serde(rename_all = "lowercase")]
    pub enum Severity: name {
        /// No present effect.
        Low = "low",
        /// Redundancy is lost, or a deadline is near.
        Medium = "medium",
        /// Fewer replicas serve than desired.
        High = "high",
        /// No replica serves, or a large share of the requests fails.
        Critical = "critical",
    }
}
