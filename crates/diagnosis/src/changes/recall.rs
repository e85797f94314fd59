//! Chooses the earlier states of workloads, configuration and Services that can end a problem.

use std::{cmp::Reverse, collections::BTreeSet};

use jiff::{SignedDuration, Timestamp};

use super::{
    Change,
    config::config_maps,
    created,
    differences::Difference,
    history::PROVEN_AFTER,
    period::TIME_TOLERANCE,
    related::Search,
    relevance::{Relevance, can_explain, depends_on_config, mentions, relevance},
    smallest,
};
use crate::{Cause, Remedy, ResourceRef, graph, rules, workload::Workload};

/// Requests fail from the deletion of an object on, before it is created anew.
const REPLACEMENT_TIME: SignedDuration = SignedDuration::from_mins(2);
/// Each restart is an action, of which a fix has a limited number.
const MAX_RESTARTS: usize = 10;
const PROXIES: [&str; 4] = ["haproxy", "nginx", "openresty", "varnish"];

/// Changes of one object that can explain a problem, with the ways to undo them.
#[derive(Debug)]
pub(super) struct Suspect {
    pub relevance: Relevance,
    pub changes: Vec<Change>,
    pub remedies: Vec<Remedy>,
}

impl<'a> Search<'_, 'a> {
    /// Returns the suspects among some workloads and what they need, most likely first.
    pub(super) fn suspects(&self, workloads: &[&Workload<'a>]) -> Vec<Suspect> {
        let own = &self.finding.resource;
        let mut suspects = self.deleted_services(workloads);
        let mut custom = BTreeSet::from_iter((!own.group.is_empty()).then(|| own.clone()));
        for workload in workloads {
            match workload.controller() {
                // An operator would write its own template and configuration again.
                Some(owner) => {
                    custom.insert(owner);
                }
                None => suspects.extend(self.templates(workload).into_iter().chain(self.configuration(workload))),
            }
        }
        suspects.extend(custom.iter().filter_map(|resource| self.edited(resource, |_| true)));
        suspects.sort_by_key(|suspect| {
            let time = suspect.changes.iter().filter_map(|change| change.time).max();
            Reverse((suspect.relevance, time))
        });
        suspects
    }

    /// Returns the suspects among the callers and callees of a workload that has not changed.
    pub(super) fn neighbors(&self, workload: &Workload<'a>) -> Vec<Suspect> {
        let (index, finding) = (self.index, self.finding);
        if !finding.cause.info().changes.has_callee {
            return Vec::new();
        }
        let mut objects = index.callees(workload);
        objects.extend(workload.services.iter().map(|service| ResourceRef::of(*service)));
        objects.extend(finding.affected.iter().take(MAX_RESTARTS).cloned());
        // A tenant could otherwise have any workload reverted, by writing its address in a
        // variable.
        objects.retain(|object| object.namespace == workload.resource.namespace);
        let dns = rules::dns::service_of(index, workload).filter(|_| finding.cause == Cause::DNSResolutionFailed);
        objects.extend(dns.into_iter().flat_map(|service| index.with_workloads(service)));
        let services = objects.iter().filter(|object| object.kind == "Service");
        let edited = services.filter_map(|service| self.edited(service, |_| true));
        let workloads: Vec<_> = objects.iter().filter_map(|object| index.workload(object)).collect();
        edited.chain(self.suspects(&workloads)).collect()
    }

    /// Returns the changes of the update strategy that came with a broken template, and have let it
    /// replace the pods that served.
    pub(super) fn strategy(&self, workload: &Workload<'_>) -> Vec<&'a Change> {
        let Some(difference) = self.differences.of(&workload.resource).first() else {
            return Vec::new();
        };
        let template = difference.changes.iter().filter(|change| change.is_of_template());
        let rollout = template.filter_map(|change| change.time).max();
        let mut changes = difference.changes.clone();
        changes.retain(|it| it.field.starts_with("spec.strategy") || it.field.starts_with("spec.updateStrategy"));
        let times = changes.iter().filter_map(|change| change.time).max().zip(rollout);
        let is_same_change = times.is_some_and(|(time, rollout)| time.duration_since(rollout).abs() <= TIME_TOLERANCE);
        changes.retain(|_| is_same_change && !workload.has_all_replicas());
        changes
    }

    /// Returns the suspect for the selected fields of an object that was edited before the problem.
    pub(super) fn edited(&self, resource: &ResourceRef, is_selected: impl Fn(&Change) -> bool) -> Option<Suspect> {
        self.differences.of(resource).iter().find_map(|difference| {
            let mut changes = self.timely(difference, |time| self.is_shortly_before(time));
            changes.retain(|change| is_selected(change) && difference.deletion().is_none());
            self.of_fields(changes, &[])
        })
    }

    /// Returns the suspect for an object that was deleted shortly before the problem.
    pub(super) fn deleted(&self, resource: &ResourceRef) -> Option<Suspect> {
        let deletion = self.differences.of(resource).first()?.deletion()?;
        recreate(deletion, Relevance::Possible, [Vec::new()])
            .filter(|_| deletion.time.is_some_and(|time| self.is_shortly_before(time)))
    }

    fn is_shortly_before(&self, time: Timestamp) -> bool {
        let start = time.checked_sub(REPLACEMENT_TIME).unwrap_or(time);
        time >= self.onset.minus(PROVEN_AFTER) && !self.onset.is_before(start)
    }

    /// Leaves out the changes with which the object has worked for a while. A manifest can lack an
    /// edit for months.
    fn timely(&self, difference: &Difference<'_>, is_timely: impl Fn(Timestamp) -> bool) -> Vec<Change> {
        let changes = difference.changes.iter().filter(|change| {
            let is_blamed =
                || relevance(self.finding, change) == Relevance::Direct || smallest::is_named(self.finding, change);
            // A removed field has no manager that tells its time.
            difference.was_healthy || change.time.or(difference.time()).map_or_else(is_blamed, &is_timely)
        });
        changes.map(|&change| change.clone()).collect()
    }

    fn of_fields(&self, changes: Vec<Change>, restarts: &[ResourceRef]) -> Option<Suspect> {
        let parts = smallest::of_object(self.finding, &changes);
        let remedies = parts
            .iter()
            .filter_map(|part| smallest::revert(part, restarts.to_vec()));
        let remedies = remedies.collect();
        let is_named = changes.iter().any(|change| smallest::is_named(self.finding, change));
        (!changes.is_empty()).then_some(Suspect {
            relevance: Relevance::if_named(is_named),
            changes,
            remedies,
        })
    }

    fn templates(&self, workload: &Workload<'a>) -> Option<Suspect> {
        let (finding, strategy) = (self.finding, self.strategy(workload));
        self.differences.of(&workload.resource).iter().find_map(|difference| {
            let mut changes = self.timely(difference, |time| self.is_shortly_before(time));
            changes.retain(Change::is_of_template);
            let parts = smallest::of_template(finding, &changes);
            let best = parts.first()?.first().filter(|change| can_explain(finding, change))?;
            let revert = |part: &Vec<&Change>| smallest::revert(&[part.as_slice(), &strategy].concat(), Vec::new());
            Some(Suspect {
                relevance: relevance(finding, best).max(Relevance::Possible),
                remedies: parts.iter().filter_map(revert).collect(),
                changes: parts[0].iter().map(|&change| change.clone()).collect(),
            })
        })
    }

    fn configuration(&self, workload: &Workload<'a>) -> Vec<Suspect> {
        let is_relevant = depends_on_config(self.finding);
        let suspect = |config_map: &ResourceRef, difference: &Difference<'_>| {
            let restarts = self.readers(config_map, workload, difference.time());
            if let Some(deletion) = difference.deletion() {
                let is_named =
                    self.finding.cause == Cause::ConfigMapMissing && mentions(self.finding, &config_map.name);
                return recreate(deletion, Relevance::if_named(is_named), [restarts])
                    .filter(|_| is_named || is_relevant);
            }
            let changes = self.timely(difference, |time| self.onset.follows_config(workload, time));
            self.of_fields(changes, &restarts).filter(|_| is_relevant)
        };
        let suspects = config_maps(workload).filter_map(|config_map| {
            let mut differences = self.differences.of(&config_map).iter();
            differences.find_map(|difference| suspect(&config_map, difference))
        });
        suspects.collect()
    }

    /// Returns the workloads that can run with the changed values of a ConfigMap.
    fn readers(&self, config_map: &ResourceRef, suspect: &Workload<'_>, time: Option<Timestamp>) -> Vec<ResourceRef> {
        let has_new_pod = |workload: &Workload<'_>| workload.pods.iter().any(|pod| created(&pod.metadata) >= time);
        let workloads = self.index.workloads_in(&config_map.namespace);
        let readers = workloads.filter(|workload| config_maps(workload).any(|used| used == *config_map));
        restartable(readers.filter(|reader| reader.resource == suspect.resource || has_new_pod(reader)))
    }

    fn deleted_services(&self, workloads: &[&Workload<'a>]) -> Vec<Suspect> {
        let finding = self.finding;
        let services = self.differences.objects("Service", &finding.resource.namespace);
        let suspects = services.into_iter().filter_map(|service| {
            let deletion = self.differences.of(service).first()?.deletion()?;
            let callers = workloads.iter().copied();
            let callers = callers.filter(|caller| graph::names_host(self.index, caller, &service.name));
            let proxies = restartable(callers.clone().filter(|caller| keeps_addresses(caller)));
            let callers = restartable(callers);
            let is_named = *service == finding.resource
                || (service.name != finding.resource.name && mentions(finding, &service.name));
            let is_gone = self.index.service(&service.namespace, &service.name).is_none();
            if !is_gone || !finding.cause.info().changes.has_callee || (callers.is_empty() && !is_named) {
                return None;
            }
            // The Service gets a new address.
            let mut restarts = vec![proxies, callers];
            restarts.dedup();
            recreate(deletion, Relevance::Direct, restarts)
        });
        suspects.collect()
    }
}

/// Returns whether a workload serves with a proxy that by default looks names up only at its start.
fn keeps_addresses(workload: &Workload<'_>) -> bool {
    let containers = workload.spec().into_iter().flat_map(|spec| &spec.containers);
    let mut programs = containers.flat_map(|it| it.image.iter().chain(it.command.iter().flatten()));
    workload.ready > 0 && programs.any(|program| PROXIES.iter().any(|proxy| program.contains(proxy)))
}

fn restartable<'w, 'a: 'w>(workloads: impl Iterator<Item = &'w Workload<'a>>) -> Vec<ResourceRef> {
    let running = workloads.filter(|workload| workload.resource.has_rollouts() && workload.desired > 0);
    running.take(MAX_RESTARTS).map(|it| it.resource.clone()).collect()
}

/// `restarts` has the workloads to restart for each attempt.
fn recreate(
    deletion: &Change,
    relevance: Relevance,
    restarts: impl IntoIterator<Item = Vec<ResourceRef>>,
) -> Option<Suspect> {
    let manifest = deletion.earlier.as_ref().filter(|manifest| manifest.is_object())?;
    let remedy = |restarts| Remedy::Recreate {
        resource: deletion.resource.clone(),
        manifest: manifest.clone(),
        restarts,
    };
    Some(Suspect {
        relevance,
        changes: vec![deletion.clone()],
        remedies: restarts.into_iter().map(remedy).collect(),
    })
}
