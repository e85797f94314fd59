//! The latest change around a problem, for as long as its effect is open.

use std::collections::BTreeSet;

use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{Phrase, phrase};

use super::listing::rollouts;
use crate::{
    facts::{
        Index,
        config::{UsedConfig, used_config},
        lean::Pod,
        metadata::created,
        pod::{PERMANENT_ERRORS, containers, ready_since},
    },
    model::{Cause, Change, ResourceRef, remedy::FIELD_MANAGER, time::after},
};

/// Volumes get new files, and findings from signals end, within this time.
const EFFECT_TIME: SignedDuration = SignedDuration::from_mins(2);
const START_TIME: SignedDuration = SignedDuration::from_mins(5);
const MAX_OPEN_TIME: SignedDuration = SignedDuration::from_mins(10);
/// Configuration with more writes in [`ROUTINE_PERIOD`] is the state of a program.
const MAX_WRITES: usize = 5;
const ROUTINE_PERIOD: SignedDuration = SignedDuration::from_hours(1);

/// A change that is still rolling out or showing its effect. Scaling, restarts and the writes of
/// Opsdeck are none.
#[derive(Clone, Debug, PartialEq)]
pub struct Edit {
    pub resource: ResourceRef,
    pub time: Timestamp,
}

impl Edit {
    /// Looks at an object, its configuration, and the `targets` of its remedies.
    pub(crate) fn open(index: &Index<'_>, resource: &ResourceRef, targets: &[&ResourceRef]) -> Option<Self> {
        let workload = index.workload(resource);
        let pods = workload.iter().flat_map(|it| &it.pods);
        let mut pods = Vec::from_iter(pods.filter_map(|pod| Some((created(&pod.metadata)?, *pod))));
        pods.retain(|(time, _)| index.age(*time) < MAX_OPEN_TIME);
        pods.sort_by_key(|(time, _)| *time);
        // The changes that have led to new pods are also known without a watch.
        let mut rolled_out = Vec::new();
        if let Some((workload, (newest, _))) = workload.zip(pods.last()) {
            rolled_out = UsedConfig::of(index, workload, Cause::UnknownCause).changes;
            rolled_out.retain(|change| change.time <= Some(*newest));
            rolled_out.extend(rollouts(index, workload));
        }
        let config = Vec::from_iter(workload.into_iter().flat_map(|workload| used_config(workload)));
        let observed = index.cluster.observed_changes.iter().filter(|it| {
            it.time.is_some_and(|time| index.age(time) < ROUTINE_PERIOD)
                && (it.resource == *resource || targets.contains(&&it.resource) || config.contains(&it.resource))
        });
        let mut changes = Vec::from_iter(rolled_out.iter().chain(observed));
        changes.retain(|change| !change.is_restart() && change.field.as_str() != "spec.replicas");
        for object in &config {
            let writes = changes.iter().filter(|it| it.resource == *object).map(|it| it.time);
            if BTreeSet::from_iter(writes).len() > MAX_WRITES {
                changes.retain(|change| change.resource != *object);
            }
        }
        let is_own = |change: &Change| change.manager.as_deref() == Some(FIELD_MANAGER);
        let last = changes.into_iter().max_by_key(|change| (change.time, is_own(change)))?;
        let (resource, time) = (last.resource.clone(), last.time?);
        (!is_own(last) && index.now < open_until(time, &pods)?).then_some(Self { resource, time })
    }

    pub fn describe(&self) -> Phrase {
        phrase!(
            "Somebody has changed {} during the problem. Opsdeck watches that repair, and proposes again if it fails.",
            self.resource
        )
    }
}

/// Returns None if a pod with the change fails. `pods` are sorted by their creation.
fn open_until(changed: Timestamp, pods: &[(Timestamp, &Pod)]) -> Option<Timestamp> {
    let mut until = after(changed, EFFECT_TIME);
    for (created, pod) in pods.iter().filter(|(created, _)| *created >= changed) {
        // A healthy container can crash once, for example before its sidecar is ready.
        if containers(pod).any(|it| it.status.restart_count > 1 || PERMANENT_ERRORS.contains(&it.waiting_reason())) {
            return None;
        }
        if *created <= until {
            until = until.max(ready_since(pod).map_or(after(*created, START_TIME), |ready| after(ready, EFFECT_TIME)));
        }
    }
    Some(until.min(after(changed, MAX_OPEN_TIME)))
}
