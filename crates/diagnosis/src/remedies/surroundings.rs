//! The objects and the period in which the holds and the remarks of a fix are searched.

use std::{
    cell::{OnceCell, RefCell},
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use jiff::Timestamp;
use opsdeck_fields::FieldPath;
use opsdeck_masking::Credentials;
use serde_json::Value;

use crate::{
    changes::{
        deploys::{Deploy, Deploys},
        listing::rollouts,
        writes::{Write, WriteKind},
    },
    facts::{Cluster, Index, Workload, config::used_config, lean::Pod, metadata::created, revisions, runs::Run},
    graph::Relation,
    model::{
        Change, ResourceRef,
        change::overlaps,
        text::has_word,
        time::{MARGIN, RELEASE_TIME, SAME_STEP, after},
    },
};

/// Bounds the work for each fix in a namespace with many workloads.
const MAX_NEIGHBORS: usize = 50;

/// The writes of a fix, whoever has proposed it.
#[derive(Clone, Debug, Default)]
pub struct Intervention {
    /// The objects that the fix writes, creates or deletes.
    pub objects: Vec<ResourceRef>,
    /// The written fields with their new values.
    pub fields: Vec<(ResourceRef, FieldPath, Value)>,
    /// The pods that end, or their workloads.
    pub ended: Vec<ResourceRef>,
}

pub(super) struct Surroundings<'r, 'a> {
    /// The index can be that of a part of this cluster.
    pub cluster: &'r Cluster,
    pub index: &'r Index<'a>,
    pub fix: &'r Intervention,
    /// The workloads that the fix changes, also through their settings or their Service.
    pub workloads: Vec<&'r Workload<'a>>,
    /// The objects of the fix, its workloads, and all that belongs to them.
    pub related: BTreeSet<ResourceRef>,
    /// The changes between the revisions of those workloads, newest first.
    pub rolled_out: Vec<Change>,
    /// The changes whose values the fix replaces.
    pub undone: Vec<Change>,
    /// The time of the first undone or suspected change, or else a moment before the problem.
    pub changed: Timestamp,
    /// Anything from this time on came with that change or the problem, or after it.
    pub since: Timestamp,
    /// The credentials of the namespaces that have been quoted.
    pub credentials: RefCell<BTreeMap<String, Arc<Credentials>>>,
    deploys: OnceCell<Deploys>,
}

impl<'r, 'a> Surroundings<'r, 'a> {
    pub(super) fn new(
        cluster: &'r Cluster,
        index: &'r Index<'a>,
        fix: &'r Intervention,
        suspects: &[&Change],
        start: Timestamp,
    ) -> Self {
        let workloads = workloads(index, fix);
        let mut related: BTreeSet<_> = fix.objects.iter().cloned().collect();
        related.extend(workloads.iter().flat_map(|it| parts(index, it)));
        let rolled_out: Vec<Change> = workloads.iter().flat_map(|it| rollouts(index, it)).collect();
        let undone = undone(cluster, &rolled_out, fix, suspects);
        let suspected = suspects.iter().filter(|it| related.contains(&it.resource));
        let changed = (undone.iter().filter_map(|it| it.time).min()).or(suspected.filter_map(|it| it.time).min());
        let since = start_of_period(index, &workloads, changed.unwrap_or(start).min(start));
        Self {
            cluster,
            index,
            fix,
            workloads,
            related,
            rolled_out,
            undone,
            // A log can tell of a problem before a probe or a measurement does.
            changed: changed.unwrap_or(after(start, -SAME_STEP).max(since)),
            since,
            credentials: RefCell::default(),
            deploys: OnceCell::new(),
        }
    }

    pub(super) fn deploys(&self) -> &Deploys {
        self.deploys.get_or_init(|| {
            let mut workloads = self.workloads.clone();
            let others = self.namespaces().into_iter().flat_map(|it| self.index.workloads_in(it));
            for other in self.partners().into_iter().chain(others).take(MAX_NEIGHBORS) {
                if workloads.iter().all(|it| it.resource != other.resource) {
                    workloads.push(other);
                }
            }
            Deploys::new(self.cluster, self.index, &workloads)
        })
    }

    /// Returns the deploys whose changes the fix undoes, oldest first.
    pub(super) fn crossed(&self) -> impl DoubleEndedIterator<Item = &Deploy> {
        self.deploys()
            .iter()
            .filter(|deploy| self.undone.iter().any(|it| deploy.includes(it)))
    }

    /// Returns whether a run is known to belong to a deploy before the one with a change: as the
    /// hook of an earlier upgrade, or because the changed object has had another rollout since.
    pub(super) fn is_of_earlier_deploy(&self, run: &Run, change: &Change) -> bool {
        let Some(own) = self.deploys().of_change(change) else {
            return false;
        };
        let is_later_rollout =
            |it: &Write| it.object == change.resource && it.kind == WriteKind::Rollout && it.time >= run.started;
        let mut earlier = self.deploys().iter().filter(|it| it.end() < own.start);
        self.deploys().of_hook(run).is_some_and(|it| it.end() < own.start)
            || earlier.any(|deploy| deploy.writes.iter().any(is_later_rollout))
    }

    pub(super) fn first_undone(&self) -> Option<&Change> {
        self.undone
            .iter()
            .filter(|it| it.time.is_some())
            .min_by_key(|it| it.time)
    }

    /// Returns the callers and callees of the workloads, and the other clients of their stores.
    /// They are in the same namespace, because a deploy is.
    pub(super) fn partners(&self) -> Vec<&'r Workload<'a>> {
        let (index, mut found) = (self.index, BTreeSet::new());
        for workload in &self.workloads {
            let mut near = index.callees(workload);
            for called in index.data_of(workload).iter().chain([&workload.resource]) {
                near.extend(index.callers(called).into_iter().cloned());
            }
            found.extend(
                near.into_iter()
                    .filter(|it| it.namespace == workload.resource.namespace),
            );
        }
        let others = found
            .iter()
            .filter(|it| self.workloads.iter().all(|own| own.resource != **it));
        others
            .filter_map(|it| index.workload(it))
            .filter(|it| !it.is_batch())
            .collect()
    }

    /// An unknown time can be any.
    pub(super) fn is_recent(&self, time: Option<Timestamp>) -> bool {
        time.is_none_or(|time| time >= self.since)
    }

    pub(super) fn namespaces(&self) -> BTreeSet<&str> {
        let all = self.fix.objects.iter().map(|it| it.namespace.as_str());
        all.filter(|it| !it.is_empty()).collect()
    }

    /// Returns whether a text names an object of the fix, a workload, or an image that returns.
    pub(super) fn is_named_in(&self, text: &str) -> bool {
        // Scripts without spaces put their letters right beside a name.
        let ascii = text.to_ascii_lowercase().replace(|c: char| !c.is_ascii(), " ");
        let mut objects = self
            .fix
            .objects
            .iter()
            .chain(self.workloads.iter().map(|it| &it.resource));
        objects.any(|it| has_word(&ascii, &it.name)) || self.names_restored_image(text)
    }

    pub(super) fn names_restored_image(&self, text: &str) -> bool {
        let fields = self.fix.fields.iter().filter(|(_, field, _)| field.ends_with(".image"));
        let mut images = fields.filter_map(|(.., image)| image.as_str()?.rsplit('/').next());
        images.any(|image| !image.is_empty() && text.contains(image))
    }

    /// Returns whether the fix ends a pod. Those of the revision to which it returns stay.
    pub(super) fn ends(&self, workload: &Workload<'_>, pod: &Pod) -> bool {
        let is_rollout = |it: &&Change| it.resource == workload.resource && it.is_of_template();
        let rollout = self.undone.iter().filter(is_rollout).filter_map(|it| it.time).min();
        // The times of the API server have no fractions.
        let is_later = created(&pod.metadata).map(Timestamp::as_second) >= rollout.map(|time| time.as_second() - 1);
        self.fix.ended.contains(&ResourceRef::of(pod)) || (self.fix.ended.contains(&workload.resource) && is_later)
    }
}

fn workloads<'r, 'a>(index: &'r Index<'a>, fix: &Intervention) -> Vec<&'r Workload<'a>> {
    let objects: BTreeSet<_> = fix.objects.iter().chain(&fix.ended).collect();
    let namespaces: BTreeSet<_> = objects.iter().map(|it| &it.namespace).collect();
    let is_concerned = |workload: &&Workload<'a>| {
        let own = &workload.resource;
        let pods = workload.pods.iter().map(|pod| ResourceRef::of(*pod));
        let services = workload.services.iter().map(|it| ResourceRef::of(*it));
        // After a change of its selector, only the name still links a Service to its workload.
        let namesake = ResourceRef::new("Service", &own.namespace, &own.name);
        let mut parts = pods.chain(services).chain([namesake]).chain(used_config(workload));
        objects.contains(own) || (!workload.is_batch() && parts.any(|it| objects.contains(&it)))
    };
    let neighbors = namespaces.into_iter().flat_map(|it| index.workloads_in(it));
    neighbors.filter(is_concerned).collect()
}

/// Returns a workload with the objects of its namespace that it owns, uses or is reached by.
fn parts(index: &Index<'_>, workload: &Workload<'_>) -> Vec<ResourceRef> {
    let own = &workload.resource;
    let mut parts = vec![own.clone()];
    parts.extend(workload.controller());
    parts.extend(workload.pods.iter().map(|pod| ResourceRef::of(*pod)));
    for service in workload.services.iter().map(|it| ResourceRef::of(*it)) {
        parts.extend_from_slice(index.users(&service, Relation::RoutesTo));
        parts.push(service);
    }
    parts.extend(used_config(workload));
    parts.extend(index.data_of(workload));
    parts.extend(index.cluster.autoscalers_of(own).map(ResourceRef::of));
    parts.retain(|it| it.namespace == own.namespace);
    parts
}

fn undone(cluster: &Cluster, rolled_out: &[Change], fix: &Intervention, suspects: &[&Change]) -> Vec<Change> {
    // Each history begins with its newest change.
    let histories: [Vec<&Change>; 4] = [
        cluster.observed_changes.iter().rev().collect(),
        rolled_out.iter().collect(),
        cluster.drifts.iter().flat_map(|it| &it.changes).collect(),
        suspects.to_vec(),
    ];
    let mut undone = Vec::new();
    for (object, field, value) in &fix.fields {
        let is_of_field = |it: &&Change| it.resource == *object && overlaps(field, &it.field) && !it.is_restart();
        for history in &histories {
            let writes: Vec<&Change> = history.iter().copied().filter(is_of_field).collect();
            let restored = writes.iter().position(|it| it.earlier.as_ref() == Some(value));
            undone.extend(writes.into_iter().take(restored.unwrap_or(0) + 1).cloned());
        }
    }
    undone
}

/// The period begins some time before a change, but after the deploy before it.
fn start_of_period(index: &Index<'_>, workloads: &[&Workload<'_>], changed: Timestamp) -> Timestamp {
    let creations = workloads.iter().filter_map(|it| created(it.metadata?));
    let serving = workloads.iter().filter(|it| !it.is_batch());
    let rollouts = serving
        .flat_map(|it| revisions::of(index, it))
        .filter_map(|it| it.rolled_out());
    let earlier = rollouts.filter(|time| changed.duration_since(*time) > MARGIN);
    let previous = creations.filter(|time| *time < changed).chain(earlier).max();
    let lead = match previous.map(|time| changed.duration_since(time)) {
        Some(gap) => (gap - MARGIN).max(gap / 2).min(RELEASE_TIME),
        None => RELEASE_TIME,
    };
    after(changed, -lead)
}
