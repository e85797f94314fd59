//! The suspects around a failing workload: what it calls, and the other users of the same things.

use std::collections::{BTreeMap, BTreeSet};

use jiff::SignedDuration;
use k8s_openapi::api::batch::v1::Job;
use opsdeck_api::phrase;

use super::{relevance::is_of_ready_pods, revert, search::Search, suspect::Suspect};
use crate::{
    changes::{Blame, Distance, Facts, Fit, topics::Topic, weigh, weight::PROVEN_AFTER},
    facts::{
        Workload,
        config::{config_maps, last_config_change},
        job::{failed_at, wants_pods},
        metadata::created,
        pod::is_active,
        revisions,
    },
    graph::{Relation, errors::logged_line},
    logs::{built_in::is_connection_error, servers::servers},
    model::{Cause, Change, Remedy, ResourceRef, change::CREATED},
    rules,
};

/// The assumed duration of a CronJob that keeps no completed run.
const USUAL_RUN: SignedDuration = SignedDuration::from_secs(15);
const MAX_NEIGHBORS: usize = 20;
/// In a busy namespace, some neighbor has always changed a few minutes ago.
const MAX_COINCIDENCE: SignedDuration = SignedDuration::from_secs(90);

impl<'a> Search<'_, 'a> {
    /// Returns the Services and workloads that a workload calls, by its settings or by its error.
    ///
    /// Only its own namespace counts. A tenant could otherwise have any workload reverted, by
    /// writing its address in a variable.
    pub(super) fn dependencies(&self, workload: &Workload<'a>) -> BTreeSet<ResourceRef> {
        let mut objects = self.index.callees(workload);
        let named = self
            .symptom
            .blames
            .iter()
            .filter(|_| workload.resource == self.symptom.resource);
        objects.extend(named.flat_map(|it| self.index.with_backends(it)));
        objects.retain(|it| it.namespace == workload.resource.namespace && *it != workload.resource);
        objects
    }

    /// Returns the suspects around a workload. If one of its `own` changes came just before the
    /// first failure, a change after that failure needs evidence.
    pub(super) fn around(&self, workload: &Workload<'a>, own: &[Suspect]) -> Vec<Suspect> {
        let mut suspects = self.of_callees_and_neighbors(workload);
        let is_earlier = |change: &Change| change.time.is_some_and(|time| !self.onset.is_probably_before(time));
        let has_own_change = own
            .iter()
            .any(|it| it.is_own() && it.changes.iter().any(is_earlier) && is_close(it) && weigh(&it.facts).is_some());
        if has_own_change {
            suspects.retain(|it| !self.is_later_by_time_alone(it));
        }
        suspects
    }

    /// Returns the suspect for a callee that has had no older pod since just before the problem. It
    /// can have lost what it kept in memory.
    pub(super) fn replaced_callee(&self, client: &Workload<'a>) -> Option<Suspect> {
        if !self.symptom.is_relevant() || !self.symptom.cause.info().changes.has_callee {
            return None;
        }
        let installed = created(client.metadata?)?;
        self.dependencies(client).iter().find_map(|callee| {
            let pods = self.index.workload(callee)?.pods.iter().filter(|pod| is_active(pod));
            let (time, pod) = pods
                .filter_map(|pod| Some((created(&pod.metadata)?, *pod)))
                .min_by_key(|it| it.0)?;
            let distance = self.onset.healthy_time(time)?;
            if distance.abs() > MAX_COINCIDENCE || time.duration_since(installed) <= MAX_COINCIDENCE {
                return None;
            }
            let facts = Facts::new(Fit::Possible, Distance::Dependency, Some(distance));
            let creation = Change::of_object(ResourceRef::of(pod), CREATED, time);
            let sentence = phrase!("The problem began when {callee} got a new pod.");
            Some(Suspect::new(facts, vec![creation], Vec::new()).explained(sentence))
        })
    }

    /// Returns whether only its time speaks for a suspect, and that follows the first failure.
    fn is_later_by_time_alone(&self, suspect: &Suspect) -> bool {
        let is_later = |change: &Change| change.time.is_some_and(|time| self.onset.is_probably_before(time));
        weigh(&suspect.facts).is_some_and(|weight| weight.blame == Blame::Time)
            // An object that was created again has been missing before its change.
            && suspect.facts.healthy_time.is_some_and(|time| time.is_negative())
            && !suspect.changes.is_empty()
            && suspect.changes.iter().all(is_later)
    }

    fn of_callees_and_neighbors(&self, workload: &Workload<'a>) -> Vec<Suspect> {
        let (index, symptom) = (self.index, self.symptom);
        let is_of_load = self.topic.is_some_and(Topic::is_of_load);
        let mut suspects = Vec::new();
        let mut objects = self.dependencies(workload);
        if symptom.cause.info().changes.has_callee {
            objects.extend(workload.services.iter().map(|service| ResourceRef::of(*service)));
            if symptom.cause == Cause::DNSResolutionFailed {
                let dns = rules::dns::service_of(index, workload);
                objects.extend(dns.into_iter().flat_map(|service| index.with_workloads(service)));
            }
            let services = objects.iter().filter(|object| object.kind == "Service");
            suspects.extend(services.filter_map(|service| self.edited(service, |_| true)));
            let callees = objects.iter().filter_map(|object| index.workload(object));
            suspects.extend(callees.flat_map(|callee| self.of_other(callee)));
            suspects
                .iter_mut()
                .for_each(|it| it.facts.distance = Distance::Dependency);
            suspects.extend(self.of_unnamed_server(workload));
        } else if !is_of_load {
            return suspects;
        }
        let can_be_shared =
            is_of_load || (is_of_ready_pods(index, symptom) && !matches!(self.topic, Some(Topic::Code | Topic::Tls)));
        for (other, shared) in self.other_users(workload, &objects) {
            let is_affected = symptom.affected.contains(&other);
            let Some(other) = index
                .workload(&other)
                .filter(|it| can_be_shared || is_affected || self.has_failed(it))
            else {
                continue;
            };
            let found = match other.is_batch() {
                true => Vec::from_iter(self.run_of(other, &shared)),
                false => Vec::from_iter(self.of_other(other).into_iter().chain(self.growth(other))),
            };
            let found = found.into_iter().filter(|it| {
                it.facts.fit > Fit::Possible || is_close(it) || (is_affected && symptom.cause.info().changes.has_callee)
            });
            let sentence = match other.is_batch() {
                true => phrase!(
                    "The problem began after the start of {}, which uses {shared}.",
                    other.resource
                ),
                false => phrase!(
                    "The problem began after a change to {}, which uses {shared}.",
                    other.resource
                ),
            };
            for mut suspect in found {
                // The neighbor's own limits and probes are not those of the cause.
                suspect.facts.fit = suspect.facts.fit.min(Fit::Topical);
                suspects.push(suspect.at(Distance::Neighbor).explained(sentence.clone()));
            }
        }
        suspects
    }

    /// Returns the change of the only server that has just changed, if a client cannot connect and
    /// neither its settings nor its error tell to what.
    fn of_unnamed_server(&self, client: &Workload<'a>) -> Vec<Suspect> {
        let is_unnamed = |line: &str| is_connection_error(line) && servers(line).is_empty();
        // An address in another namespace or outside of the cluster can be the server, too.
        let has_address = || !self.index.needs(&client.resource, Relation::Calls).is_empty();
        if !logged_line(self.symptom).is_some_and(is_unnamed) || self.symptom.blames.is_some() || has_address() {
            return Vec::new();
        }
        let neighbors = self.index.workloads_in(&client.resource.namespace);
        let servers = neighbors.filter(|it| it.resource != client.resource && !it.services.is_empty());
        let mut changed = servers.filter(|it| self.may_have_changed(it));
        let (Some(server), None) = (changed.next(), changed.next()) else {
            return Vec::new();
        };
        let sentence = phrase!("Connections have been failing since a change to {}.", server.resource);
        let close = self.of_other(server).into_iter().filter(is_close);
        close
            .map(|it| it.at(Distance::Neighbor).explained(sentence.clone()))
            .collect()
    }

    /// Returns the other workloads of the namespace, each with the object that it shares.
    fn other_users(&self, workload: &Workload<'a>, called: &BTreeSet<ResourceRef>) -> Vec<(ResourceRef, ResourceRef)> {
        let (index, own) = (self.index, &workload.resource);
        let mut users = BTreeMap::new();
        // The address of a data store is usually in a Secret.
        for relation in [Relation::Reads, Relation::Mounts] {
            for edge in index
                .needs(own, relation)
                .into_iter()
                .filter(|it| it.to.kind != "ConfigMap")
            {
                users.extend(
                    index
                        .users(&edge.to, relation)
                        .iter()
                        .map(|user| (user, edge.to.clone())),
                );
            }
        }
        let addresses = index.needs(own, Relation::Calls).into_iter().map(|edge| edge.to);
        let hosts = addresses.filter(|it| it.namespace.is_empty());
        for server in hosts.chain(called.iter().chain([own]).cloned()) {
            users.extend(index.callers(&server).into_iter().map(|user| (user, server.clone())));
        }
        users.extend(self.affected().iter().map(|user| (user, own.clone())));
        users.retain(|user, _| user.namespace == own.namespace && *user != own && !called.contains(*user));
        let is_active = |user: &ResourceRef| index.workload(user).is_some_and(|it| self.may_have_changed(it));
        let active = users.into_iter().filter(|(user, _)| is_active(user));
        active
            .take(MAX_NEIGHBORS)
            .map(|(user, shared)| (user.clone(), shared))
            .collect()
    }

    /// Spares the comparison of templates for the many workloads that have not changed.
    fn may_have_changed(&self, workload: &Workload<'a>) -> bool {
        let rollout = revisions::of(self.index, workload)
            .first()
            .and_then(|it| it.rolled_out());
        let pods = workload.pods.iter().map(|pod| created(&pod.metadata));
        let mut times = pods
            .chain([rollout, last_config_change(self.index, workload)])
            .flatten();
        let mut objects = config_maps(workload)
            .chain(workload.controller())
            .chain([workload.resource.clone()]);
        workload.is_batch()
            || times.any(|time| time >= self.onset.minus(PROVEN_AFTER))
            || objects.any(|object| !self.differences.of(&object).is_empty())
    }

    fn of_other(&self, workload: &Workload<'a>) -> Vec<Suspect> {
        let mut suspects = self.recalled(&[workload]);
        let has_template = suspects.iter().flat_map(|it| &it.changes).any(Change::is_of_template);
        if !has_template && self.may_have_changed(workload) {
            suspects.extend(self.rollout_of_other(workload));
        }
        suspects
    }

    /// Returns the suspect for a neighbor that is new, or has more replicas.
    fn growth(&self, workload: &Workload<'a>) -> Option<Suspect> {
        let resource = &workload.resource;
        let fit = self
            .topic
            .filter(|it| it.is_of_load())
            .map_or(Fit::Possible, |_| Fit::Topical);
        if let Some((change, replicas)) = revert::scale_up(self.index, workload) {
            // An autoscaler adds replicas all the time, and also in reaction to the problem.
            let is_manual = self.index.cluster.autoscalers_of(resource).next().is_none();
            let remedy = (is_manual && replicas > 0 && fit == Fit::Topical).then(|| Remedy::Scale {
                workload: resource.clone(),
                replicas,
            });
            let facts = self.facts(
                if is_manual { fit } else { Fit::Possible },
                std::slice::from_ref(&change),
            );
            return (is_manual || fit == Fit::Topical)
                .then(|| Suspect::new(facts, vec![change], remedy.into_iter().collect()));
        }
        let (time, installed) = (created(workload.metadata?)?, created(self.workload()?.metadata?)?);
        let creation = vec![Change::of_object(resource.clone(), CREATED, time)];
        (time.duration_since(installed) > MAX_COINCIDENCE)
            .then(|| Suspect::new(self.facts(fit, &creation), creation, Vec::new()))
    }

    fn jobs_of(&self, workload: &Workload<'a>) -> Vec<&'a Job> {
        let mut jobs = self.index.jobs(&workload.resource).to_vec();
        jobs.extend(self.index.cluster.jobs.find(&workload.resource));
        jobs
    }

    fn has_failed(&self, workload: &Workload<'a>) -> bool {
        let newest = self
            .jobs_of(workload)
            .into_iter()
            .max_by_key(|it| created(&it.metadata));
        workload.is_batch() && newest.and_then(failed_at).is_some()
    }

    /// Returns the suspect for a run that began before the problem, unless it is like earlier runs.
    fn run_of(&self, workload: &Workload<'a>, shared: &ResourceRef) -> Option<Suspect> {
        let (index, jobs) = (self.index, self.jobs_of(workload));
        let duration = |job: &Job| {
            Some(
                job.status
                    .as_ref()?
                    .completion_time
                    .as_ref()?
                    .0
                    .duration_since(created(&job.metadata)?),
            )
        };
        let usual = jobs.iter().filter_map(|job| duration(job)).max().unwrap_or(USUAL_RUN);
        let runs = jobs.iter().filter_map(|job| Some((created(&job.metadata)?, *job)));
        let is_unusual = |start, job| {
            workload.resource.kind == "Job"
                || failed_at(job).is_some()
                || (wants_pods(job) && index.age(start) / 2 > usual)
        };
        let runs = runs.filter(|(start, job)| !self.onset.is_before(*start) && is_unusual(*start, *job));
        let (start, job) = runs.max_by_key(|(start, _)| *start)?;
        let is_load = wants_pods(job) && self.topic.is_some_and(Topic::is_of_load);
        // A shared Secret alone does not tell that the Job uses the same server.
        let has_address = shared.kind != "Secret";
        let facts = Facts {
            acts_late: is_load && has_address,
            ..Facts::new(
                if is_load { Fit::Topical } else { Fit::Possible },
                Distance::Neighbor,
                // A failed run can leave a lock or half of its work behind.
                failed_at(job).map_or(self.onset.healthy_time(start), |end| {
                    Some(self.onset.healthy_time(end)?.max(SignedDuration::ZERO))
                }),
            )
        };
        let remedy = wants_pods(job).then(|| Remedy::SuspendJob {
            job: ResourceRef::of(job),
        });
        let start = Change::of_object(ResourceRef::of(job), CREATED, start);
        Some(Suspect::new(facts, vec![start], remedy.into_iter().collect()))
    }
}

fn is_close(suspect: &Suspect) -> bool {
    suspect.facts.healthy_time.is_some_and(|time| time <= MAX_COINCIDENCE)
}
