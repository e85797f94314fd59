//! The state and the recent changes of workloads with a problem that only an alert or a
//! person reports.

use std::collections::BTreeMap;

use foldhash::HashMap;
use jiff::Timestamp;
use opsdeck_api::{Phrase, clue::Check};

use super::{
    errors,
    situation::{self, Situation},
};
use crate::{
    changes::{
        edit::Edit,
        recent::{RecentChanges, SuspectRollout},
    },
    clues::{self, Clues},
    facts::{Cluster, Index, metadata::revision},
    model::{
        Cause, Change, Remedy, ResourceRef, Severity, Symptom,
        clue::{CheckResult, Clue},
    },
    remedies::holds::Review,
};

/// The facts about one workload. Their values are not masked.
#[derive(Clone, Debug, PartialEq)]
pub struct Inspection {
    pub situation: Situation,
    /// The current revision, if the workload is a Deployment.
    pub revision: Option<i64>,
    /// The changes of the day before the problem.
    pub changes: Vec<Change>,
    pub suspect: Option<SuspectRollout>,
    /// The fact that holds back the rollback of the suspect.
    pub hold: Option<Phrase>,
    /// The most telling fact comes first.
    pub clues: Vec<Clue>,
    pub ruled_out: Vec<CheckResult>,
    pub inconclusive: Vec<CheckResult>,
}

/// Inspects the first `limit` objects that are workloads of the cluster. Each object comes with the
/// start of its problem.
pub fn inspect(
    cluster: &Cluster,
    problems: &[(ResourceRef, Timestamp)],
    limit: usize,
    now: Timestamp,
) -> BTreeMap<ResourceRef, Inspection> {
    if problems.is_empty() {
        return BTreeMap::new();
    }
    let index = Index::new(cluster, now);
    // The object of an incident has no API group.
    let workloads = index
        .workloads
        .iter()
        .map(|workload| (workload.resource.key(), workload));
    let workloads: HashMap<_, _> = workloads.collect();
    let known = problems
        .iter()
        .filter(|(object, _)| workloads.contains_key(&object.key()));
    let known: Vec<_> = known.map(|(object, since)| (object, *since)).take(limit).collect();
    let recent = RecentChanges::new(&index, &known);
    let inspections = known.into_iter().filter_map(|(object, since)| {
        let workload = *workloads.get(&object.key())?;
        let (changes, suspect) = recent.before(workload, since);
        let review = Review {
            index: &index,
            namespace: &object.namespace,
            start: Some(since),
            evidence: &[],
            changes: changes.iter().collect(),
        };
        let hold = suspect.as_ref().and_then(|suspect| {
            let rollback = Remedy::Rollback {
                workload: workload.resource.clone(),
                revision: suspect.earlier_revision,
                subject: suspect.subject.clone(),
            };
            Some(review.hold(&rollback)?.text)
        });
        let symptom = Symptom {
            since: Some(since),
            confidence: 1.0,
            ..Symptom::new(Cause::UnknownCause, workload.resource.clone(), Severity::High, "")
        };
        let Clues { best, mut checks } = clues::collect(&index, &symptom);
        checks.retain(|it| suspect.is_none() || it.check != Check::Deploy);
        let (ruled_out, inconclusive) = checks.into_iter().partition(CheckResult::rules_out);
        let mut situation = Situation {
            edit: Edit::open(&index, &workload.resource, &[]),
            ..situation::of(&index, &workload.resource, &[])
        };
        situation.errors = errors::of(&index, &workload.resource, errors::quotes(&symptom, &best), &[]);
        let inspection = Inspection {
            clues: best,
            ruled_out,
            inconclusive,
            hold,
            situation,
            revision: workload.metadata.and_then(revision),
            changes,
            suspect,
        };
        Some((object.clone(), inspection))
    });
    inspections.collect()
}
