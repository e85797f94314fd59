//! The earlier pod templates of a workload.

use crate::{
    Refusal, fields,
    object::{Object as _, put, remove_generated_labels},
    reads::{Objects, Stop, refuse},
};
use opsdeck_api::{WorkloadKind, phrase};
use opsdeck_diagnosis::REVISION_ANNOTATION;
use serde_json::Value;
use std::cmp::Reverse;

#[derive(Clone, Debug)]
pub struct Revision {
    /// 0 for a Job.
    pub number: i64,
    pub(crate) name: String,
    pub(crate) template: Value,
    has_ready_pods: bool,
}

/// The revisions of a workload, newest first.
#[derive(Debug, Default)]
pub struct Revisions {
    /// The revision that the workload has at present.
    pub current: Option<i64>,
    pub(crate) all: Vec<Revision>,
}

/// Returns the revision of a Deployment or ReplicaSet.
pub fn annotated_number(object: &Value) -> Option<i64> {
    object["metadata"]["annotations"][REVISION_ANNOTATION]
        .as_str()?
        .parse()
        .ok()
}

// === impl Revision ===

impl Revision {
    /// Reads a ReplicaSet, a ControllerRevision or a Job.
    pub(crate) fn of(object: &Value) -> Self {
        let mut template = object.get("data").unwrap_or(object).at("/spec/template").clone();
        // A ControllerRevision stores a strategic merge patch.
        put(&mut template, "$patch", Value::Null);
        remove_generated_labels(&mut template);
        Self {
            number: annotated_number(object).unwrap_or(object.number("/revision")),
            name: object.name().into(),
            template,
            has_ready_pods: object.number("/status/readyReplicas") > 0,
        }
    }

    pub(crate) fn has_template_of(&self, workload: &Value) -> bool {
        fields::changes(&self.template, workload.template()).is_empty()
    }

    /// Replaces the whole pod template of a workload.
    pub fn restore(&self, workload: &mut Value) {
        let path = workload.template_path();
        put(workload, path, self.template.clone());
    }
}

// === impl Revisions ===

impl Revisions {
    /// `owned` are the ReplicaSets, ControllerRevisions or Jobs of the workload.
    pub fn new<'a>(workload: &Value, owned: impl IntoIterator<Item = &'a Value>) -> Self {
        let mut all: Vec<_> = owned.into_iter().map(Revision::of).collect();
        all.sort_by_key(|revision| Reverse(revision.number));
        // The annotation is outdated until the controller has seen the latest change.
        let observed = workload.at("/status/observedGeneration").as_i64();
        let is_observed = observed.is_none_or(|observed| observed >= workload.number("/metadata/generation"));
        let same = all.iter().find(|revision| revision.has_template_of(workload));
        let annotated = annotated_number(workload).filter(|_| is_observed);
        Self {
            current: annotated.or(same.map(|revision| revision.number)),
            all,
        }
    }

    pub(crate) fn read(workload: &Value, objects: &Objects) -> Result<Self, Stop> {
        let revision_kind = WorkloadKind::revision_kind(workload.kind());
        let owned = match revision_kind {
            Some(kind) => objects.owned(workload, kind)?,
            None => Vec::new(),
        };
        let mut revisions = Self::new(workload, owned);
        if revision_kind == Some("ControllerRevision") {
            let pods = objects.pods(workload)?;
            for revision in &mut revisions.all {
                let mut ready = pods.iter().filter(|pod| pod.condition("Ready").is_some());
                revision.has_ready_pods = ready.any(|pod| is_pod_of(pod, &revision.name));
            }
        }
        Ok(revisions)
    }

    pub fn is_empty(&self) -> bool {
        self.all.is_empty()
    }

    /// Returns the revision that a rollback restores.
    ///
    /// `to` is a number, `previous`, or `healthy`: the newest older revision with ready pods, else
    /// the previous one.
    pub fn find(&self, to: &str) -> Result<&Revision, Refusal> {
        let mut older = self.all.iter().filter(|revision| Some(revision.number) != self.current);
        let previous = older.clone().next();
        let found = match (to, to.parse::<i64>()) {
            (_, Ok(number)) => match self.all.iter().find(|revision| revision.number == number) {
                None => {
                    return refuse(phrase!(
                        "The rollback will fail, because revision {number} does not exist."
                    ));
                }
                found => found,
            },
            ("healthy", _) => older.find(|revision| revision.has_ready_pods).or(previous),
            _ => previous,
        };
        found.ok_or_else(|| Refusal::new("The rollback will fail, because there is no earlier revision."))
    }
}

/// A StatefulSet labels its pods with the name of the revision, a DaemonSet with the end of it.
pub(crate) fn is_pod_of(pod: &Value, revision: &str) -> bool {
    let hash = pod.text("/metadata/labels/controller-revision-hash");
    !hash.is_empty() && revision.ends_with(hash)
}
