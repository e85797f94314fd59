//! A problem with all that the stages have learned about it.

use std::{collections::BTreeMap, ops::Range};

use jiff::Timestamp;
use opsdeck_api::{Phrase, dependency::PathStep, phrase};
use serde::Serialize;

use super::{
    errors::{self, Quote},
    own_cause::has_own_cause,
    path,
    situation::{self, Situation},
    trends,
};
use crate::{
    changes::{Certainty, edit::Edit},
    clues::{Clues, checks::is_contradicted},
    expected::{names_no_error, start_period},
    facts::{Index, metadata},
    graph::errors::{has_own_error, logged_line},
    logs::servers::tells_of_absence,
    model::{
        Cause, Change, Evidence, Expectation, Fix, NoRemedyReason, Remedy, ResourceRef, Severity, Sight, Signal,
        Symptom,
        clue::{CheckResult, Clue},
        symptom,
    },
    remedies::{Remedies, holds::Hold},
    roots::{Effect, Root},
    rules::routers::is_router,
    suspects::{Suspects, certainty},
};

/// A problem with its cause.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Finding {
    pub cause: Cause,
    /// The object to fix.
    pub resource: ResourceRef,
    pub severity: Severity,
    /// Object and cause in one line: "Deployment shop/checkout: image not found".
    pub summary: Phrase,
    #[serde(skip)]
    pub(crate) title: Phrase,
    pub detail: Phrase,
    pub since: Option<Timestamp>,
    /// The current revision, if the resource is a Deployment.
    #[serde(skip)]
    pub revision: Option<i64>,
    /// From 0 to 1. Below [`Finding::MIN_CONFIDENCE`], the evidence is weak.
    pub confidence: f32,
    pub certainty: Certainty,
    /// The deciding fact comes first.
    pub evidence: Vec<Evidence>,
    /// The most telling facts, found without knowing the program. Empty unless the finding is
    /// relevant.
    pub clues: Vec<Clue>,
    #[serde(rename = "ruledOut")]
    pub ruled_out: Vec<CheckResult>,
    /// The checks that have found nothing, but do not exclude their cause.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub inconclusive: Vec<CheckResult>,
    /// The changes that can explain the problem, most likely first.
    pub changes: Vec<Change>,
    /// Workloads that have problems because of this one.
    pub affected: Vec<ResourceRef>,
    /// The symptoms of those workloads that have one of their own.
    #[serde(skip)]
    pub effects: Vec<Effect>,
    /// The shared change whose finding stands for this one. A part opens no incident, and keeps its
    /// own remedies.
    #[serde(rename = "partOf", skip_serializing_if = "Option::is_none")]
    pub part_of: Option<ResourceRef>,
    /// Empty unless the finding is relevant.
    pub path: Vec<PathStep>,
    /// The reason why the problem is no incident.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub expected: Option<Expectation>,
    pub fix: Option<Fix>,
    /// The web page that a team's rule names.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub link: Option<String>,
    /// The changes that can end the problem, best first.
    #[serde(skip)]
    pub remedies: Vec<Remedy>,
    /// The remedies that undo a change for which nothing but its time speaks.
    #[serde(skip)]
    pub by_time_alone: Vec<Remedy>,
    /// The remedies against which something speaks.
    #[serde(skip)]
    pub holds: Vec<Hold>,
    /// The signals on which the finding rests, the deciding one first.
    #[serde(skip)]
    pub signals: Vec<(ResourceRef, Signal)>,
    /// Empty unless the finding is relevant.
    #[serde(skip)]
    pub situation: Situation,
    /// The time since which all replicas are ready, if the finding lasts only because a container
    /// may crash again.
    #[serde(skip)]
    pub serving_since: Option<Timestamp>,
    /// True if the finding only says that pods are not ready yet.
    #[serde(skip)]
    pub names_no_error: bool,
    /// True after a change of the object or the loss of its node, or for an error that is no failure
    /// to reach something.
    #[serde(skip)]
    pub has_own_cause: bool,
    /// The nodes among `affected` that no longer fail, and whose outage this problem continues.
    #[serde(skip)]
    pub former_nodes: Vec<ResourceRef>,
    /// The name of the current revision, if its rollout is the first suspect.
    #[serde(skip)]
    pub(crate) failed_revision: Option<String>,
    /// That revision fails with an error that no server explains.
    #[serde(skip)]
    pub(crate) is_of_own_release: bool,
    /// The workload had lost a server, and now crashes with an unrelated error.
    #[serde(skip)]
    pub(crate) is_next_fault: bool,
    /// The start of the problem, which for a crash loop is before the last crash.
    #[serde(skip)]
    pub(crate) start: Option<Timestamp>,
    /// The concerned workloads that lack replicas, each with the time for the start of a pod.
    #[serde(skip)]
    pub(crate) start_periods: BTreeMap<ResourceRef, Option<Range<Timestamp>>>,
    /// The affected objects that still fail, each with the start of its failure.
    #[serde(skip)]
    pub(crate) failures: Vec<(ResourceRef, Timestamp)>,
    /// The affected workloads whose pods get no node, each with the end of its settle time.
    #[serde(skip)]
    pub(crate) unscheduled: Vec<(ResourceRef, Timestamp)>,
    /// The time of the last point of the deciding signal, if the finding rests on nothing else.
    #[serde(skip)]
    pub(crate) measured_at: Option<Timestamp>,
    /// Resources whose problems explain this one.
    #[serde(skip)]
    pub(crate) consequence_of: Vec<ResourceRef>,
    /// Workloads that only a namespace or a time links to this problem.
    #[serde(skip)]
    pub(crate) guessed_causes: Vec<ResourceRef>,
    /// The Service, outside host or registry that the error names.
    #[serde(skip)]
    pub blames: Option<ResourceRef>,
    /// The further objects whose owners the problem concerns.
    #[serde(skip)]
    backends: Vec<ResourceRef>,
    /// The affected ingress controllers that work, and only pass on the errors of this problem.
    #[serde(skip)]
    routers: Vec<ResourceRef>,
}

impl Finding {
    /// Findings with less confidence are only shown on request.
    pub const MIN_CONFIDENCE: f32 = symptom::MIN_CONFIDENCE;

    /// Returns the affected objects of other namespaces whose teams the problem harms.
    pub fn foreign_objects(&self) -> impl Iterator<Item = &ResourceRef> {
        let harmed = self.affected.iter().filter(|it| !self.routers.contains(it));
        harmed.filter(|it| !it.namespace.is_empty() && it.namespace != self.resource.namespace)
    }

    /// Returns whether an affected workload has all its replicas, and its own symptom has ended.
    pub fn has_released(&self, workload: &ResourceRef) -> bool {
        let mut own = self.effects.iter().filter(|it| it.resource == *workload).peekable();
        !self.start_periods.contains_key(workload) && own.peek().is_some() && own.all(|it| it.failing_since.is_none())
    }

    pub(super) fn new(index: &Index<'_>, root: Root, clues: Clues, suspects: Suspects, remedies: Remedies) -> Self {
        let Root {
            mut symptom,
            expected,
            part_of,
            effects,
            is_next_fault,
            ..
        } = root;
        if let Some(sentence) = suspects.explanation() {
            symptom.detail = phrase!("{} {sentence}", symptom.detail.trim_end());
        }
        // The failure of whatever should create a missing object is a second explanation.
        if remedies.proposed == Err(NoRemedyReason::CreatedByOwner) {
            symptom.confidence = symptom.confidence.min(certainty::LIKELY);
        }
        let (certainty, confidence) = certainty::judge(&symptom, suspects.blame());
        let proposed = remedies.proposed.unwrap_or_default();
        let (mut situation, mut path) = (Situation::default(), Vec::new());
        if symptom.is_relevant() {
            let suspect = suspects.changes.first();
            let changed = proposed
                .iter()
                .map(Remedy::resource)
                .chain(suspect.map(|it| &it.resource));
            situation = Situation {
                trends: trends::of(index, &symptom),
                edit: Edit::open(index, &symptom.resource, &changed.collect::<Vec<_>>()),
                ..situation::of(index, &symptom.resource, &symptom.affected)
            };
            let quotes = errors::quotes(&symptom, &clues.best).chain(quotes_of_members(index, &symptom, &effects));
            situation.errors = errors::of(index, &symptom.resource, quotes, &situation.logs);
            path = path::of(index, &symptom, suspect);
        }
        let mut checks = clues.checks;
        checks.retain(|result| !suspects.changes.iter().any(|change| is_contradicted(result, change)));
        let (ruled_out, inconclusive) = checks.into_iter().partition(CheckResult::rules_out);
        let affected = symptom.affected.iter().filter_map(|it| index.workload(it));
        let routers = affected.filter(|it| it.has_all_replicas() && is_router(it));
        let routers = routers.map(|it| it.resource.clone()).collect();
        let is_own_error = has_own_error(&symptom) && !logged_line(&symptom).is_some_and(tells_of_absence);
        let is_of_own_release = suspects.failed_revision.is_some() && is_own_error;
        let workload = index.workload(&symptom.resource);
        let measured_at = match symptom.signals.first() {
            Some((object, signal)) if symptom.cause.is_measured() => {
                index.cluster.series(object, *signal).last().map(|it| it.time)
            }
            _ => None,
        };
        Self {
            measured_at,
            has_own_cause: has_own_cause(index, &symptom, &suspects.changes),
            former_nodes: Vec::new(),
            start_periods: symptom
                .concerns()
                .filter_map(|it| index.workload(it))
                .filter(|it| !it.has_all_replicas())
                .map(|it| (it.resource.clone(), start_period(index, it)))
                .collect(),
            unscheduled: effects.iter().filter_map(unscheduled).collect(),
            failures: effects
                .iter()
                .filter_map(|it| Some((it.resource.clone(), it.failing_since?)))
                .collect(),
            effects,
            revision: workload.and_then(|workload| metadata::revision(workload.metadata?)),
            expected,
            part_of,
            clues: clues.best,
            ruled_out,
            inconclusive,
            changes: suspects.changes,
            is_of_own_release,
            is_next_fault,
            routers,
            failed_revision: suspects.failed_revision,
            fix: remedies.fix,
            remedies: proposed,
            by_time_alone: remedies.by_time_alone,
            holds: remedies.holds,
            situation,
            path,
            ..Self::of_symptom(symptom, certainty, confidence)
        }
    }

    /// Creates the finding for a pasted table or log, which is at most likely.
    pub(crate) fn of_excerpt(mut symptom: Symptom) -> Self {
        symptom.confidence = symptom.confidence.min(certainty::LIKELY);
        let (certainty, confidence) = certainty::judge(&symptom, None);
        Self::of_symptom(symptom, certainty, confidence)
    }

    fn of_symptom(symptom: Symptom, certainty: Certainty, confidence: f32) -> Self {
        Self {
            summary: summary(&symptom.resource, &symptom.title),
            start: symptom.start(),
            names_no_error: names_no_error(&symptom),
            backends: symptom.backends().to_vec(),
            routers: Vec::new(),
            cause: symptom.cause,
            resource: symptom.resource,
            severity: symptom.severity,
            title: symptom.title,
            detail: symptom.detail,
            since: symptom.since,
            confidence,
            certainty,
            evidence: symptom.evidence,
            affected: symptom.affected,
            fix: symptom.fix,
            link: symptom.link,
            signals: symptom.signals,
            serving_since: symptom.serving_since,
            consequence_of: symptom.consequence_of,
            guessed_causes: symptom.guessed_causes,
            blames: symptom.blames,
            revision: None,
            expected: None,
            part_of: None,
            measured_at: None,
            has_own_cause: false,
            former_nodes: Vec::new(),
            start_periods: BTreeMap::new(),
            failures: Vec::new(),
            effects: Vec::new(),
            unscheduled: Vec::new(),
            clues: Vec::new(),
            ruled_out: Vec::new(),
            inconclusive: Vec::new(),
            changes: Vec::new(),
            failed_revision: None,
            is_of_own_release: false,
            is_next_fault: false,
            remedies: Vec::new(),
            by_time_alone: Vec::new(),
            holds: Vec::new(),
            situation: Situation::default(),
            path: Vec::new(),
        }
    }

    /// Replaces the title of the cause by one that fits the case better.
    #[must_use]
    pub fn titled(mut self, title: &str) -> Self {
        self.title = title.into();
        self.summary = summary(&self.resource, &self.title);
        self
    }

    /// Returns the objects whose owners the problem concerns. Those of a cluster-wide object
    /// include the Service behind it.
    pub fn concerns(&self) -> impl Iterator<Item = &ResourceRef> {
        self.affected.iter().chain([&self.resource]).chain(&self.backends)
    }

    /// Returns the summary without the object: "image not found".
    pub fn title(&self) -> &str {
        &self.title
    }

    pub fn title_phrase(&self) -> &Phrase {
        &self.title
    }

    /// Returns whether the finding is shown by default.
    pub fn is_relevant(&self) -> bool {
        symptom::is_relevant(self.severity, self.confidence)
    }
}

/// The callers in the namespace of a failing workload only repeat that it fails.
fn quotes_of_members<'a>(
    index: &Index<'_>,
    symptom: &'a Symptom,
    effects: &'a [Effect],
) -> impl Iterator<Item = Quote<'a>> {
    let is_workload = index.workload(&symptom.resource).is_some();
    let members = effects
        .iter()
        .filter(move |it| !is_workload || it.resource.namespace != symptom.resource.namespace);
    members.filter_map(|effect| {
        Some(Quote {
            object: &effect.resource,
            text: effect.fact.as_ref()?,
            count: 1,
        })
    })
}

fn unscheduled(effect: &Effect) -> Option<(ResourceRef, Timestamp)> {
    if !effect.cause.info().seen.contains(&Sight::Pending) {
        return None;
    }
    let settles_at = effect.failing_since?.checked_add(effect.cause.settle_time()).ok()?;
    Some((effect.resource.clone(), settles_at))
}

/// The title of a shared change or error has its own subject.
fn summary(resource: &ResourceRef, title: &Phrase) -> Phrase {
    if resource.has_parts() {
        return title.clone();
    }
    phrase!("{resource}: {title}")
}
