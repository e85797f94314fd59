//! Collects the suspects of one root, and takes the changes to show from their ranking.

use std::{cmp::Reverse, collections::BTreeSet};

use jiff::SignedDuration;
use k8s_openapi::api::core::v1::Service;
use opsdeck_api::WorkloadKind;

use super::{
    Suspects,
    period::Onset,
    relevance::is_of_ready_pods,
    restrictions, revert,
    rollback::Suspicion,
    rollouts::Found,
    suspect::{Suspect, rank},
};
use crate::{
    changes::{Distance, Facts, Fit, differences::Differences, objects::ObjectChanges, topics::Topic, weigh},
    facts::{Index, Workload, revisions},
    model::{
        Change, ResourceRef, Symptom,
        change::DATA,
        time::{TIME_TOLERANCE, after},
    },
    rules::{is_store, routers::is_router},
};

const MAX_CHANGES: usize = 5;
/// A problem with more affected objects does not come from a change of one of them.
const MAX_RELATED_OBJECTS: usize = 10;

pub(super) fn namespaces(symptom: &Symptom) -> BTreeSet<&str> {
    let objects = [&symptom.resource].into_iter().chain(&symptom.affected);
    objects
        .take(MAX_RELATED_OBJECTS)
        .map(|object| object.namespace.as_str())
        .collect()
}

/// A change with its fit to a symptom.
pub(super) type Rated = (Fit, Change);

pub(super) struct Search<'s, 'a> {
    pub index: &'s Index<'a>,
    pub symptom: &'s Symptom,
    pub onset: Onset,
    pub topic: Option<Topic>,
    pub objects: &'s ObjectChanges,
    pub differences: &'s Differences<'a>,
}

impl<'s, 'a> Search<'s, 'a> {
    pub(super) fn run(&self) -> Suspects {
        let Found {
            changes: mut listed,
            suspicion,
            leftovers,
            suspects,
        } = self.collect();
        let proven = suspects
            .iter()
            .filter(|it| it.has_proven_itself())
            .flat_map(|it| &it.changes);
        let proven: Vec<_> = proven.map(|change| change.resource.clone()).collect();
        let (blamed, outweighed) = rank(suspects);
        listed.extend(outweighed.into_iter().map(|change| (Fit::Unrelated, change)));
        if blamed.is_empty() && self.symptom.cause.info().changes.is_general {
            listed.extend(self.changes_at_onset());
        }
        let changes = || blamed.iter().flat_map(|(_, suspect)| &suspect.changes);
        let protection = changes().find(|change| change.protects);
        let is_cleared = match &suspicion {
            Some(Suspicion::Template { workload, .. }) => !changes().any(|it| it.resource == *workload),
            Some(Suspicion::Config { changed, .. }) => {
                !changed.is_empty() && changed.iter().all(|object| proven.contains(object))
            }
            Some(Suspicion::OutdatedPod(_)) | None => false,
        };
        let is_ruled_out = is_cleared || protection.is_some() || self.symptom.rules_out_rollback();
        Suspects {
            onset: self.onset,
            topic: self.topic,
            changes: self.shown(changes().cloned(), listed),
            suspicion: if is_ruled_out { None } else { suspicion },
            leftovers,
            protection: protection.map(|change| self.advice_on_protection(change)),
            failed_revision: blamed.first().and_then(|(_, first)| self.failed_revision(first)),
            awaits_new_labels: self.awaits_new_labels(),
            blamed,
        }
    }

    /// Returns all suspects, and the changes near the problem. Among equal suspects, the order here
    /// decides.
    fn collect(&self) -> Found {
        let own = self.workload();
        let objects = self.object_changes();
        let is_object_changed = objects.iter().any(|(fit, _)| *fit == Fit::Direct);
        let mut found = own.map(|own| self.own_changes(own)).unwrap_or_default();
        found.suspects.extend(self.service_rollback());
        let others = self
            .other_workloads()
            .filter_map(|workload| self.other_changes(workload));
        let mut others: Vec<_> = others.collect();
        if let [other] = others.as_mut_slice()
            && found.suspicion.is_none()
            && !is_object_changed
        {
            found.suspicion = other.suspicion.take();
            found.leftovers = other.leftovers.clone();
            found.suspects.append(&mut other.suspects);
        }

        let suspects = &mut found.suspects;
        let has_rollback = suspects.iter().any(|it| !it.remedies.is_empty());
        suspects.extend(self.scaling());
        suspects.extend(revert::of_update(self, &objects));
        let mut recalled = self.recalled(&own.map_or_else(|| self.other_workloads().collect(), |own| vec![own]));
        recalled.retain(|suspect| !has_rollback || !suspect.changes.iter().any(Change::is_of_template));
        suspects.extend(recalled);
        // A workload that has changed must fit the restrictions, and not they the workload.
        let has_changed = suspects
            .iter()
            .any(|it| it.facts.fit > Fit::Possible || it.facts.splits_pods);
        let victim = own.or_else(|| self.symptom.affected.iter().find_map(|it| self.index.workload(it)));
        if !has_changed && let Some(victim) = victim {
            suspects.extend(restrictions::suspects(self, victim));
        }
        if self.symptom.is_relevant()
            && let Some(own) = own
        {
            let around = self.around(own, suspects);
            suspects.extend(around);
            suspects.extend(self.near_limit(own));
            if self.symptom.cause.info().changes.has_callee || self.topic == Some(Topic::Tls) {
                let stale = self.stale_processes(own, suspects);
                suspects.extend(stale);
            }
        }
        if suspects.is_empty() && self.service().is_some() && self.symptom.cause.is_measured() {
            suspects.extend(self.stale_callers());
        }

        self.blame_failed_value(suspects);
        for suspect in suspects.iter_mut() {
            self.note_merits(suspect);
            self.add_edited_keys(suspect);
            suspect.facts.served_time = self.served_time(&suspect.facts);
        }
        if suspects.iter().all(|it| weigh(&it.facts).is_none()) {
            suspects.extend(own.and_then(|own| self.replaced_callee(own)));
        }
        for suspect in suspects {
            self.keep_protections(suspect);
            if !self.keep_needed_memory(suspect) {
                found.suspicion = None;
            }
        }
        found.changes.splice(..0, objects);
        found.changes.extend(others.into_iter().flat_map(|other| other.changes));
        found
    }

    /// Returns the time for which requests have succeeded between a suspect and the problem. A
    /// shortage and a pod that ends can be of a leak, which successes do not rule out.
    fn served_time(&self, facts: &Facts) -> SignedDuration {
        let (index, symptom) = (self.index, self.symptom);
        let Some((start, healthy_time)) = symptom.start().zip(facts.healthy_time) else {
            return SignedDuration::ZERO;
        };
        if self.topic == Some(Topic::Capacity) || !is_of_ready_pods(index, symptom) {
            return SignedDuration::ZERO;
        }
        // The successes of an ingress controller can be those of other backends.
        let near = self.affected().iter().filter(|it| {
            it.namespace == symptom.resource.namespace || index.workload(it).is_some_and(|it| !is_router(it))
        });
        let served = |it| index.cluster.served_time(it, after(start, -healthy_time)..start);
        near.chain([&symptom.resource]).map(served).max().unwrap_or_default()
    }

    /// Returns the suspect for a change of the replicas.
    fn scaling(&self) -> Option<Suspect> {
        let workload = match (self.workload(), self.affected()) {
            (Some(own), _) => own,
            // The symptom about a quota is of its namespace.
            (None, [only]) => self.index.workload(only)?,
            (None, _) => return None,
        };
        let remedy = revert::of_replicas(self.index, self.symptom, workload, self.onset)?;
        Some(Suspect::new(
            Facts::new(Fit::Direct, Distance::Own, None),
            Vec::new(),
            vec![remedy],
        ))
    }

    /// Returns the suspects for the callers of a Service that can still use its old address.
    fn stale_callers(&self) -> Vec<Suspect> {
        let namespace = &self.symptom.resource.namespace;
        let callers = self
            .affected()
            .iter()
            .filter(|it| it.namespace == *namespace && it.has_rollouts());
        let callers = callers
            .filter_map(|it| self.index.workload(it))
            .filter(|it| !is_store(it));
        callers
            .filter_map(|caller| self.outdated_address(caller, &[]))
            .collect()
    }

    /// Returns the name of the current revision, if the first suspect is its rollout.
    fn failed_revision(&self, first: &Suspect) -> Option<String> {
        let (workload, change) = (self.workload()?, first.changes.first()?);
        let is_blamed = change.resource == workload.resource && change.is_of_template() && !change.protects;
        if !is_blamed || workload.is_batch() || self.symptom.rules_out_rollback() {
            return None;
        }
        let current = revisions::of(self.index, workload).into_iter().next()?;
        // A later revision is somebody's repair, and the errors can still be those of the old pods.
        let is_repair = current.rolled_out().is_some_and(|time| self.onset.is_before(time));
        // Until its first pod exists, a reused revision has only the time of its first rollout.
        let is_undated = current.is_reused && current.first_pod.is_none();
        (!is_repair && !is_undated).then(|| current.name.into())
    }

    /// Returns the most likely changes, each field once.
    fn shown(&self, blamed: impl Iterator<Item = Change>, mut listed: Vec<Rated>) -> Vec<Change> {
        listed.sort_by_key(|(fit, change)| Reverse((*fit, change.time, change.field != DATA)));
        let listed = listed.into_iter().map(|(fit, mut change)| {
            change.blame = if fit == Fit::Direct {
                weigh(&self.facts(fit, std::slice::from_ref(&change))).map(|weight| weight.blame)
            } else {
                None
            };
            change
        });
        let mut shown: Vec<Change> = Vec::new();
        for change in blamed.chain(listed) {
            if shown.len() == MAX_CHANGES {
                break;
            }
            let mut of_same_object = shown.iter().filter(|other| other.resource == change.resource);
            if !of_same_object.any(|other| other.field == change.field || change.field == DATA) {
                shown.push(self.for_readers(change));
            }
        }
        shown
    }

    /// Removes from a change what is not sure, and what the readers of a finding must not see.
    fn for_readers(&self, mut change: Change) -> Change {
        change.reason = self.reason(&change);
        // A revision that is used again has only the time of the last write of its field manager.
        let last = self.differences.writes(&change).next();
        if let Some(write) = last
            && write.to.is_some()
            && write.to == change.to
            && write
                .time
                .is_some_and(|time| Some(after(time, TIME_TOLERANCE)) < change.time)
        {
            change.time = write.time;
        }
        // The difference to the healthy state also has somebody's repair.
        let is_later = change.is_of_template() && change.time.is_some_and(|time| self.onset.is_before(time));
        if is_later && self.symptom.cause.is_measured() {
            change.blame = None;
        }
        // The last author has not made the whole change, if the field was written twice.
        if last.is_some_and(|it| it.to == change.to && it.from != change.from) {
            (change.manager, change.reason) = (None, None);
        }
        // Not everybody who sees an incident may read these objects.
        let (kind, namespace, _) = change.resource.key();
        let is_foreign = kind != "Node" && !namespaces(self.symptom).contains(namespace);
        if is_foreign || change.quotes_config_map() {
            change.reason = None;
        }
        if kind == "ConfigMap" || is_foreign {
            (change.from, change.to) = (None, None);
        }
        change.without_raw_values()
    }

    pub(super) fn reason(&self, change: &Change) -> Option<String> {
        let last = self.differences.writes(change).next().filter(|it| it.to == change.to);
        last.and_then(|it| it.reason.clone()).or_else(|| change.reason.clone())
    }

    pub(super) fn workload(&self) -> Option<&'s Workload<'a>> {
        self.index.workload(&self.symptom.resource)
    }

    pub(super) fn service(&self) -> Option<&'a Service> {
        let (kind, namespace, name) = self.symptom.resource.key();
        self.index.service(namespace, name).filter(|_| kind == "Service")
    }

    /// Returns the affected workloads, and those that the symptom's Service selects or selected.
    fn other_workloads(&self) -> impl Iterator<Item = &'s Workload<'a>> {
        let (index, symptom) = (self.index, self.symptom);
        let resource = &symptom.resource;
        let service = self.service();
        let mut related: BTreeSet<ResourceRef> = service
            .into_iter()
            .flat_map(|service| index.with_workloads(service))
            .collect();
        if service.is_some() {
            // After a change of its labels, only the name still links a workload to its Service.
            let kinds = WorkloadKind::names(WorkloadKind::has_rollouts);
            related.extend(kinds.map(|kind| ResourceRef::new(kind, &resource.namespace, &resource.name)));
        }
        related.extend(self.affected().iter().cloned());
        related.remove(resource);
        related
            .into_iter()
            .filter_map(move |other| index.workload(&other))
            .take(MAX_RELATED_OBJECTS)
    }

    pub(super) fn affected(&self) -> &'s [ResourceRef] {
        let affected = &self.symptom.affected;
        if affected.len() > MAX_RELATED_OBJECTS {
            &[]
        } else {
            affected
        }
    }
}
