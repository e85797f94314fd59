//! Chooses the earlier states of workloads, configuration and Services that can end a problem.

use std::{cmp::Reverse, collections::BTreeSet};

use jiff::{SignedDuration, Timestamp};

use super::{
    period::MAX_ROLLOUT_TIME,
    relevance::{after_healthy_time, by_topic, can_explain, depends_on_config, is_harmless, relevance},
    search::Search,
    smallest,
    stale::last_start,
    suspect::Suspect,
};
use crate::{
    changes::{
        Distance, Facts, Fit,
        differences::Difference,
        stamps::Stamps,
        weigh,
        weight::{MAX_CHANGE_AGE, PROVEN_AFTER},
    },
    facts::{
        Workload,
        config::{config_maps, is_reloadable},
        metadata::created,
        revisions,
    },
    graph::{Relation, names_host},
    logs::programs::Role,
    model::{Cause, Change, Remedy, ResourceRef, change::CREATED, time::TIME_TOLERANCE},
};

/// Requests fail from the deletion of an object on, before it is created anew.
pub(super) const REPLACEMENT_TIME: SignedDuration = SignedDuration::from_mins(2);
/// Each restart is an action, of which a fix has a limited number.
const MAX_RESTARTS: usize = 10;

impl<'a> Search<'_, 'a> {
    /// Returns the suspects among some workloads and what they need, newest first.
    pub(super) fn recalled(&self, workloads: &[&Workload<'a>]) -> Vec<Suspect> {
        let own = &self.symptom.resource;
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
        suspects.sort_by_key(|suspect| Reverse(suspect.changes.iter().filter_map(|change| change.time).max()));
        suspects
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
        latest_step(self.differences.of(resource), |difference| {
            let mut changes = self.timely(difference, |time| self.is_shortly_before(time));
            changes.retain(|change| is_selected(change) && difference.deletion().is_none());
            self.of_fields(difference, changes, &[])
        })
    }

    /// Returns the suspect for an object that was deleted shortly before the problem.
    pub(super) fn deleted(&self, resource: &ResourceRef) -> Option<Suspect> {
        let deletion = self.differences.of(resource).first()?.deletion()?;
        recreate(self, deletion, Fit::Possible, [Vec::new()])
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
                || relevance(self.symptom, change) == Fit::Direct || smallest::is_named(self.symptom, change);
            // A removed field has no manager that tells its time.
            difference.healthy_since.is_some() || change.time.or(difference.time()).map_or_else(is_blamed, &is_timely)
        });
        changes.map(|&change| change.clone()).collect()
    }

    fn of_fields(
        &self,
        difference: &Difference<'_>,
        changes: Vec<Change>,
        restarts: &[ResourceRef],
    ) -> Option<Suspect> {
        let parts = smallest::of_object(self.symptom, &changes);
        let remedies = parts
            .iter()
            .filter_map(|part| smallest::revert(part, restarts.to_vec()));
        let remedies = remedies.collect();
        let fit = |change: &Change| {
            if smallest::is_named(self.symptom, change) {
                Fit::Direct
            } else if is_harmless(self.symptom, change) {
                Fit::Unrelated
            } else {
                by_topic(self.symptom, change)
            }
        };
        let facts = self.facts_of(difference, changes.iter().map(fit).max()?, &changes);
        Some(Suspect::new(facts, changes, remedies))
    }

    /// Returns the facts about the last of some changes of one object that precedes the problem.
    pub(super) fn facts(&self, fit: Fit, changes: &[Change]) -> Facts {
        let times = changes
            .iter()
            .filter_map(|change| self.onset.healthy_time(self.effect_of(change)?));
        let healthy_time = times.min_by_key(|time| (*time < -TIME_TOLERANCE, *time));
        Facts {
            is_by_opsdeck: changes.iter().all(Change::is_by_opsdeck),
            ..Facts::new(
                after_healthy_time(self.symptom, fit, changes, healthy_time),
                Distance::Own,
                healthy_time,
            )
        }
    }

    fn facts_of(&self, difference: &Difference<'_>, fit: Fit, changes: &[Change]) -> Facts {
        let Some(since) = difference.healthy_since else {
            return Facts {
                acts_late: true,
                ..self.facts(fit, changes)
            };
        };
        // Later writes have tried to repair the field, or have undone such a try.
        let before_problem = |change: &Change| {
            let writes = self.differences.writes(change).filter(|it| it.time >= Some(since));
            let mut earlier =
                writes.filter(|it| !it.is_by_opsdeck() && !it.time.is_some_and(|time| self.onset.is_before(time)));
            earlier.next().unwrap_or(change).clone()
        };
        let steps: Vec<_> = changes.iter().map(before_problem).collect();
        self.facts(fit, &steps)
    }

    /// Returns the time from which a change can have had an effect.
    fn effect_of(&self, change: &Change) -> Option<Timestamp> {
        let (index, object, time) = (self.index, &change.resource, change.time?);
        let creation = Change::new(object.clone(), CREATED);
        let creation = self.differences.writes(&creation).next().and_then(|it| it.time);
        let creation = creation.or_else(|| created(index.workload(object)?.metadata?));
        let is_replacement =
            change.field != CREATED && creation.is_some_and(|it| time.duration_since(it) <= TIME_TOLERANCE);
        if is_replacement && self.onset.is_before(time) {
            return time.checked_sub(REPLACEMENT_TIME).ok();
        }
        let (readers, delay) = match object.kind.as_str() {
            "ConfigMap" | "Secret" => (index.users(object, Relation::Reads), MAX_CHANGE_AGE),
            _ => (std::slice::from_ref(object), MAX_ROLLOUT_TIME),
        };
        let readers = readers.iter().filter_map(|it| index.workload(it));
        Some(
            readers
                .map(|reader| self.onset.effect_of(reader, time, delay))
                .max()
                .unwrap_or(time),
        )
    }

    fn templates(&self, workload: &Workload<'a>) -> Option<Suspect> {
        let (symptom, strategy) = (self.symptom, self.strategy(workload));
        let differences = self.differences.of(&workload.resource);
        if differences.is_empty() {
            return None;
        }
        let revisions = revisions::of(self.index, workload);
        let follows_fault = (revisions.get(1)).is_some_and(|it| it.was_at_fault || !it.failing_pods.is_empty());
        // After a return to an older template, the states from before its first rollout are several
        // deploys away. Only the comparison of the revisions tells whether they can help.
        let created = revisions.first().and_then(|it| it.created);
        let is_return = revisions.iter().any(|it| it.created > created);
        let stamps = Stamps::of(workload, &revisions);
        latest_step(differences, |difference| {
            let is_misleading = match difference.healthy_since {
                Some(since) => is_return && Some(since) < created,
                None => follows_fault,
            };
            if is_misleading {
                return None;
            }
            let mut changes = self.timely(difference, |time| self.is_shortly_before(time));
            changes.retain(Change::is_of_template);
            stamps.mark(&mut changes);
            let parts = smallest::of_template(symptom, &changes);
            let best = parts.first()?.first().filter(|change| can_explain(symptom, change))?;
            let revert = |part: &Vec<&Change>| smallest::revert(&[part.as_slice(), &strategy].concat(), Vec::new());
            let edits = parts[0].iter().filter(|it| !it.is_stamp || can_explain(symptom, it));
            let shown: Vec<_> = edits.map(|&change| change.clone()).collect();
            let facts = self.facts_of(difference, relevance(symptom, best).max(Fit::Possible), &changes);
            let suspect = Suspect::new(facts, shown, parts.iter().filter_map(revert).collect());
            Some(Suspect {
                also_undone: changes,
                ..suspect
            })
        })
    }

    fn configuration(&self, workload: &Workload<'a>) -> Vec<Suspect> {
        let is_relevant = depends_on_config(self.symptom);
        let suspect = |config_map: &ResourceRef, difference: &Difference<'_>| {
            let restarts = self.readers(config_map, workload, difference.time());
            if let Some(deletion) = difference.deletion() {
                let is_named = self.symptom.cause == Cause::ConfigMapMissing && self.symptom.mentions(&config_map.name);
                return recreate(self, deletion, Fit::if_named(is_named), [restarts])
                    .filter(|_| is_named || is_relevant);
            }
            let changes = self.timely(difference, |time| self.onset.follows_config(workload, time));
            let is_unread = !is_reloadable(workload, config_map)
                && last_start(workload)
                    .is_some_and(|start| Some(start) < changes.iter().filter_map(|it| it.time).min());
            self.of_fields(difference, changes, &restarts)
                .filter(|_| is_relevant && !is_unread)
        };
        let suspects = config_maps(workload)
            .filter_map(|config_map| latest_step(self.differences.of(&config_map), |it| suspect(&config_map, it)));
        suspects.collect()
    }

    /// Returns the workloads that can run with the changed values of a ConfigMap.
    pub(super) fn readers(
        &self,
        config_map: &ResourceRef,
        suspect: &Workload<'_>,
        time: Option<Timestamp>,
    ) -> Vec<ResourceRef> {
        let has_new_pod = |workload: &Workload<'_>| workload.pods.iter().any(|pod| created(&pod.metadata) >= time);
        let workloads = self.index.workloads_in(&config_map.namespace);
        let readers = workloads.filter(|workload| config_maps(workload).any(|used| used == *config_map));
        restartable(readers.filter(|reader| reader.resource == suspect.resource || has_new_pod(reader)))
    }

    fn deleted_services(&self, workloads: &[&Workload<'a>]) -> Vec<Suspect> {
        let symptom = self.symptom;
        let services = self.differences.objects("Service", &symptom.resource.namespace);
        let suspects = services.into_iter().filter_map(|service| {
            let deletion = self.differences.of(service).first()?.deletion()?;
            let callers = workloads.iter().copied();
            let callers = callers.filter(|caller| names_host(self.index, caller, &service.name));
            let proxies = restartable(callers.clone().filter(|caller| keeps_addresses(caller)));
            let callers = restartable(callers);
            let is_named = *service == symptom.resource
                || (service.name != symptom.resource.name && symptom.mentions(&service.name));
            let is_gone = self.index.service(&service.namespace, &service.name).is_none();
            if !is_gone || !symptom.cause.info().changes.has_callee || (callers.is_empty() && !is_named) {
                return None;
            }
            // The Service gets a new address.
            let mut restarts = vec![proxies, callers];
            restarts.dedup();
            recreate(self, deletion, Fit::Direct, restarts)
        });
        suspects.collect()
    }
}

/// Returns the suspect of the first difference that has one, which is the step of the last deploy.
/// If its fix does not help, that to the state which has worked for longer can follow.
fn latest_step<'a>(
    differences: &[Difference<'a>],
    suspect_of: impl Fn(&Difference<'a>) -> Option<Suspect>,
) -> Option<Suspect> {
    let mut suspects = differences
        .iter()
        .filter_map(|it| Some((it.healthy_since, suspect_of(it)?)));
    let (healthy_since, mut first) = suspects.next()?;
    if healthy_since.is_some()
        && let Some((Some(_), mut wider)) = suspects.next()
    {
        if weigh(&first.facts).is_none() {
            return Some(wider);
        }
        let widest = wider.remedies.pop().filter(|it| !first.remedies.contains(it));
        first.remedies.extend(widest);
    }
    Some(first)
}

/// Returns whether a workload serves with a proxy that by default looks names up only at its start.
fn keeps_addresses(workload: &Workload<'_>) -> bool {
    let containers = workload.spec().into_iter().flat_map(|spec| &spec.containers);
    let mut programs = containers.flat_map(|it| it.image.iter().chain(it.command.iter().flatten()));
    workload.ready > 0 && programs.any(|program| Role::LookupAtStart.is_named_in(program))
}

fn restartable<'w, 'a: 'w>(workloads: impl Iterator<Item = &'w Workload<'a>>) -> Vec<ResourceRef> {
    let running = workloads.filter(|workload| workload.resource.has_rollouts() && workload.desired > 0);
    running.take(MAX_RESTARTS).map(|it| it.resource.clone()).collect()
}

/// `restarts` has the workloads to restart for each attempt.
fn recreate(
    search: &Search<'_, '_>,
    deletion: &Change,
    fit: Fit,
    restarts: impl IntoIterator<Item = Vec<ResourceRef>>,
) -> Option<Suspect> {
    let manifest = deletion.earlier.as_ref().filter(|manifest| manifest.is_object())?;
    let remedy = |restarts| Remedy::Recreate {
        resource: deletion.resource.clone(),
        manifest: manifest.clone(),
        restarts,
    };
    let changes = vec![deletion.clone()];
    let mut facts = search.facts(fit, &changes);
    // An object that the error misses is needed, whenever it was deleted.
    facts
        .healthy_time
        .take_if(|time| fit == Fit::Direct && !(SignedDuration::ZERO..=PROVEN_AFTER).contains(time));
    facts.acts_late = true;
    Some(Suspect::new(facts, changes, restarts.into_iter().map(remedy).collect()))
}
