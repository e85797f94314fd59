//! The signs that a remedy would harm data.

use std::collections::BTreeSet;

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use opsdeck_api::phrase;

use super::{Answer, Review, effect::Effect, quote};
use crate::{
    facts::{
        Workload,
        config::used_config,
        job::wants_pods,
        metadata::{HOOK_ANNOTATIONS, annotation, created, label, name},
        migrations::{self, Migration, RELEASE_LABEL, is_named_like_migration},
        pod::{containers, is_active},
        revisions,
        stores::is_store,
    },
    graph::{Relation, errors::is_host},
    logs::{
        backlog::stuck_backlog,
        data::{holds_unsaved, is_unsaved},
        lines::split_time,
    },
    model::{
        Change, Remedy, ResourceRef,
        text::{contains_any, has_word},
    },
};

/// A hook migrates the data up to this long before the rollout.
const MAX_HOOK_LEAD: SignedDuration = SignedDuration::from_mins(10);
/// A person or a pipeline creates the objects of one step within this time.
const SAME_STEP: SignedDuration = SignedDuration::from_mins(1);
/// Parts of the names of Jobs that change no data.
const READING_JOBS: [&str; 7] = ["backup", "check", "dump", "export", "report", "smoke", "test"];
/// A store tries to save again within this time, so an older error has ended.
const MAX_SAVE_INTERVAL: SignedDuration = SignedDuration::from_mins(5);
/// The last lines of a log tell whether a program can save at present.
const RECENT_LINES: usize = 50;

impl<'a> Review<'_, 'a> {
    /// Looks for something else that works on the data of a workload which would get new pods.
    pub(super) fn other_work(&self, effect: &Effect<'_, 'a>) -> Answer {
        let started = effect.workload.filter(|_| effect.starts);
        let reopens = effect.starts || effect.undone().any(Change::closes);
        let mut answer = Answer::Open;
        for workload in started.into_iter().chain(effect.restarted.iter().copied()) {
            let (own, data) = (&workload.resource, self.data_of(workload));
            if !data.is_empty() {
                answer = Answer::Clear("the other users of its data");
            } else if !reopens {
                continue;
            }
            let others = self.index.workloads_in(&own.namespace).filter(|it| it.resource != *own);
            for other in others.filter(|it| self.is_at_work(it)) {
                let is_one_off = matches!(other.resource.kind.as_str(), "Job" | "Pod");
                let rewrites = is_one_off && self.may_rewrite(other, workload);
                // Somebody can also do a single piece of work with a Deployment.
                let is_one_off = is_one_off || (effect.starts && self.came_with_problem(other, workload));
                let is_in_the_way = |shared: &&ResourceRef| match shared.kind.as_str() {
                    "PersistentVolumeClaim" if effect.starts => {
                        is_one_off || other.is_batch() || !self.is_for_many(shared)
                    }
                    // Databases always have other clients.
                    _ if reopens => is_one_off,
                    // A backup does not mind new pods.
                    _ => rewrites,
                };
                if let Some(shared) = data.intersection(&self.data_of(other)).find(is_in_the_way) {
                    let other = &other.resource;
                    return Answer::Against(phrase!(
                        "Opsdeck does not propose to start pods of {own}, because {other} is at work on the same data, in {shared}. Wait for its end."
                    ));
                }
                if reopens
                    && is_one_off
                    && let Some(shared) = self.shared_access(workload, other)
                {
                    let other = &other.resource;
                    return Answer::Against(phrase!(
                        "Opsdeck does not propose to start pods of {own}, because {other} has not finished, and can be at work on the same data: both use {shared}. Wait for its end."
                    ));
                }
            }
            if reopens && let Some((job, store)) = self.job_on_store(workload) {
                let is_visible = |it: &ResourceRef| it.namespace == self.namespace || self.index.cluster.is_private;
                return Answer::Against(match is_visible(job) && is_visible(&store) {
                    true => phrase!(
                        "Opsdeck does not propose to start pods of {own}, because {job} is at work on the same data, in {store}. Wait for its end."
                    ),
                    false => phrase!(
                        "Opsdeck does not propose to start pods of {own}, because a new Job or pod of another namespace calls its database. Wait for its end."
                    ),
                });
            }
        }
        answer
    }

    /// Returns a new Job or single pod of any namespace that calls a store of a workload.
    fn job_on_store(&self, workload: &Workload<'a>) -> Option<(&ResourceRef, ResourceRef)> {
        self.possible_stores(workload).into_iter().find_map(|store| {
            let mut callers = self
                .index
                .callers(&store)
                .into_iter()
                .filter_map(|it| self.index.workload(it));
            let job = callers.find(|it| {
                let (kind, namespace) = (it.resource.kind.as_str(), &it.resource.namespace);
                // The other tenants of a shared database have their own data.
                let is_related = [&workload.resource.namespace, namespace].contains(&&store.namespace);
                matches!(kind, "Job" | "Pod") && is_related && self.is_new(it) && self.is_at_work(it)
            })?;
            Some((&job.resource, store))
        })
    }

    /// Returns the stores that a workload calls. If their address can be in a Secret, it can be
    /// any store of its namespace.
    fn possible_stores(&self, workload: &Workload<'a>) -> Vec<ResourceRef> {
        let callees = self.index.callees(workload);
        let mut candidates = Vec::from_iter(callees.iter().filter_map(|it| self.index.workload(it)));
        if !candidates.iter().any(|it| is_store(it)) && used_config(workload).any(|it| it.kind == "Secret") {
            candidates.extend(self.index.workloads_in(&workload.resource.namespace));
        }
        let stores = candidates
            .into_iter()
            .filter(|it| is_store(it) && it.resource != workload.resource);
        stores.map(|it| it.resource.clone()).collect()
    }

    /// A Job that has begun with a problem is part of somebody's plan. A hook often just waits for
    /// the release, and a backup only reads.
    fn may_rewrite(&self, job: &Workload<'_>, workload: &Workload<'_>) -> bool {
        let is_harmless = is_hook(job.metadata) || contains_any(&job.resource.name, &READING_JOBS);
        is_named_like_migration(&job.resource.name) || (self.came_with_problem(job, workload) && !is_harmless)
    }

    fn came_with_problem(&self, other: &Workload<'_>, workload: &Workload<'_>) -> bool {
        let [Some(other), Some(own)] = [other, workload].map(|it| it.metadata.and_then(created)) else {
            return false;
        };
        let start = self.start.unwrap_or(self.index.now);
        start.duration_since(other) <= SAME_STEP && other.duration_since(own) > SAME_STEP
    }

    /// A Job that is older than the problem has run beside the workload.
    fn is_new(&self, job: &Workload<'_>) -> bool {
        let began = job.metadata.and_then(created);
        began.is_some_and(|time| self.start.unwrap_or(self.index.now).duration_since(time) <= MAX_HOOK_LEAD)
    }

    /// Returns what can lead a new Job to the data of a workload. The address of a database is
    /// usually in a Secret.
    fn shared_access(&self, workload: &Workload<'a>, job: &Workload<'a>) -> Option<String> {
        if !self.is_new(job) {
            return None;
        }
        let [own, other] = [workload, job].map(|it| {
            let called = self.index.needs(&it.resource, Relation::Calls).into_iter();
            let objects = called.map(|edge| edge.to).filter(is_host).chain(used_config(it));
            let volumes = it.spec().into_iter().flat_map(|spec| spec.volumes.iter().flatten());
            let paths = volumes.filter_map(|volume| {
                let of_node = volume.host_path.as_ref().map(|source| &source.path);
                of_node.or(volume.nfs.as_ref().map(|source| &source.path)).cloned()
            });
            BTreeSet::from_iter(objects.map(|object| object.to_string()).chain(paths))
        });
        own.intersection(&other).next().cloned()
    }

    fn is_at_work(&self, workload: &Workload<'_>) -> bool {
        let awaits_pod = || self.index.jobs(&workload.resource).iter().any(|job| wants_pods(job));
        workload.pods.iter().any(|pod| is_active(pod)) || (workload.resource.kind == "Job" && awaits_pod())
    }

    fn is_for_many(&self, claim: &ResourceRef) -> bool {
        let spec = self.index.claim_of(claim).and_then(|claim| claim.spec.as_ref());
        let mut modes = spec.into_iter().flat_map(|spec| spec.access_modes.iter().flatten());
        modes.any(|mode| mode.ends_with("Many"))
    }

    /// Returns the claims and the data stores of a workload. A stopped one has no pods to tell.
    fn data_of(&self, workload: &Workload<'a>) -> BTreeSet<ResourceRef> {
        let (index, own) = (self.index, &workload.resource);
        let claim = |name: &str| ResourceRef::new("PersistentVolumeClaim", &own.namespace, name);
        let mut data: BTreeSet<_> = index.needs(own, Relation::Mounts).into_iter().map(|it| it.to).collect();
        let volumes = workload
            .spec()
            .into_iter()
            .flat_map(|spec| spec.volumes.iter().flatten());
        data.extend(volumes.filter_map(|it| Some(claim(&it.persistent_volume_claim.as_ref()?.claim_name))));

        let set = index.cluster.stateful_sets.find(own).and_then(|set| set.spec.as_ref());
        for template in set
            .into_iter()
            .flat_map(|it| it.volume_claim_templates.iter().flatten())
        {
            let prefix = format!("{}-{}-", name(&template.metadata), own.name);
            let is_own = |name: &&str| name.strip_prefix(&prefix).is_some_and(|it| it.parse::<u32>().is_ok());
            let claims = index.cluster.persistent_volume_claims.in_namespace(&own.namespace);
            data.extend(claims.map(|it| name(&it.metadata)).filter(is_own).map(claim));
            data.insert(claim(&format!("{prefix}0")));
        }
        let is_own_store = |it: &ResourceRef| it.namespace == own.namespace && index.workload(it).is_some_and(is_store);
        data.extend(index.callees(workload).into_iter().filter(is_own_store));
        data
    }

    /// Looks for a migration that came with an image which would be replaced.
    pub(super) fn migration(&self, effect: &Effect<'_, 'a>) -> Answer {
        let images = effect.replaced_images();
        let Some(workload) = effect.workload.filter(|_| !images.is_empty()) else {
            return self.migration_by_setting(effect);
        };
        let (cluster, own) = (self.index.cluster, &workload.resource);
        let changed = effect.undone().filter(|it| it.is_of_image()).filter_map(|it| it.time);
        let rollout = (changed.min()).or_else(|| revisions::of(self.index, workload).first()?.rolled_out());
        let all = migrations::find(cluster, |namespace| namespace == own.namespace);
        let is_of_release = |it: &Migration| {
            images.iter().any(|image| it.is_by(image)) || (it.is_explicit && self.came_with(it, workload, rollout))
        };
        // A program that builds its database anew at each start has logged the same before.
        let is_usual = |it: &Migration| {
            let mut earlier = all.iter().filter(|other| other.time < it.time && !is_of_release(other));
            earlier.any(|other| it.repeats(other))
        };
        if let Some(migration) = all.iter().find(|it| is_of_release(it) && !is_usual(it)) {
            if own.namespace != self.namespace {
                return Answer::Against(phrase!(
                    "Opsdeck does not propose an earlier image for {own}, because its release has migrated data."
                ));
            }
            let (pod, line) = (&migration.container.pod, quote(&migration.line));
            return Answer::Against(phrase!(
                "Opsdeck does not propose an earlier image for {own}, because its release has migrated data. The pod {pod} has logged: “{line}”. Check that the earlier version can read that data, or repair the new one."
            ));
        }
        if images.iter().any(|image| cluster.has_migrated(own, image).is_some()) {
            Answer::Clear("the logs (migrations)")
        } else {
            Answer::Open
        }
    }

    /// Looks for a migration that a setting has started, such as that of a storage format.
    fn migration_by_setting(&self, effect: &Effect<'_, 'a>) -> Answer {
        let changed = effect.undone().filter_map(|it| it.time).min();
        // Beside a new image, the migration is that of the image, which stays.
        let Some(changed) = changed.filter(|_| !self.changes.iter().any(|it| it.is_of_image())) else {
            return Answer::Open;
        };
        let all = migrations::find(self.index.cluster, |namespace| namespace == self.namespace);
        let mut own = all.iter().filter(|it| {
            let mut pods = effect.restarted.iter().flat_map(|workload| &workload.pods);
            it.is_explicit && it.time >= changed && pods.any(|pod| name(&pod.metadata) == it.container.pod)
        });
        let Some(migration) = own.find(|it| !all.iter().any(|other| other.time < changed && it.repeats(other))) else {
            return Answer::Open;
        };
        let (object, pod, line) = (
            effect.remedy.resource(),
            &migration.container.pod,
            quote(&migration.line),
        );
        Answer::Against(phrase!(
            "Opsdeck does not propose the earlier settings of {object}, because data was migrated after their change. The pod {pod} has logged: “{line}”."
        ))
    }

    /// Returns whether a migration by another image belongs to the rollout of a workload.
    fn came_with(&self, migration: &Migration, workload: &Workload<'a>, rollout: Option<Timestamp>) -> bool {
        let (own, Some(rollout)) = (&workload.resource, rollout) else {
            return false;
        };
        let stores = self.possible_stores(workload);
        let Some(job) = &migration.job else {
            let is_of = |it: &Workload<'_>| it.pods.iter().any(|pod| name(&pod.metadata) == migration.container.pod);
            // A database can log the statements of a migration by hand.
            let is_of_store = stores.iter().filter_map(|it| self.index.workload(it)).any(is_of);
            let is_recent = |time: Timestamp| rollout.duration_since(time) <= MAX_HOOK_LEAD;
            return (is_of(workload) && rollout.duration_since(migration.time) < SignedDuration::from_secs(5))
                || (is_of_store && migration.logged_at().is_some_and(is_recent));
        };
        let release = workload.metadata.and_then(|it| label(it, RELEASE_LABEL));
        let shares_input = |job: &Workload<'a>| {
            !self.data_of(job).is_disjoint(&self.data_of(workload))
                || stores.iter().any(|store| self.index.callees(job).contains(store))
                || used_config(job).any(|config| used_config(workload).any(|it| it == config))
        };
        let is_related = has_word(&job.replace('-', " "), &own.name.replace('-', " "))
            || (release.is_some() && release == migration.release.as_deref())
            || (["Job", "Pod"].iter())
                .filter_map(|kind| self.index.workload(&ResourceRef::new(kind, &own.namespace, job)))
                .any(shares_input);
        is_related && rollout.duration_since(migration.time) <= MAX_HOOK_LEAD
    }

    /// Looks for a running program that cannot save, among those that would be restarted.
    pub(super) fn unsaved_data(&self, effect: &Effect<'_, 'a>) -> Answer {
        let mut answer = Answer::Open;
        for workload in &effect.restarted {
            let own = &workload.resource;
            let keeps_data = is_store(workload);
            let lines = self.present_lines(workload);
            // The clients of a store get its error, too.
            let is_called = |fact: &ResourceRef| {
                let mut callers = self
                    .index
                    .callers(own)
                    .into_iter()
                    .filter_map(|it| self.index.workload(it));
                callers.any(|it| it.resource == *fact || it.pods.iter().any(|pod| ResourceRef::of(*pod) == *fact))
            };
            let of_clients = (self.evidence.iter())
                .filter(|it| keeps_data && it.is_from_log() && it.object.namespace == own.namespace)
                .filter(|it| is_unsaved(&it.text, false) && is_called(&it.object));
            // A client is not the one that holds the data of which it quotes an error.
            let has_store = || {
                self.data_of(workload)
                    .iter()
                    .any(|it| it.kind != "PersistentVolumeClaim")
            };
            let own_line = lines.iter().copied().find(|line| is_unsaved(line, keeps_data));
            let own_line = own_line.filter(|_| keeps_data || !has_store());
            let own_line = lines.iter().copied().find(|line| holds_unsaved(line)).or(own_line);
            let own_line = own_line.or_else(|| stuck_backlog(&lines));
            if let Some(line) = own_line.or(of_clients.map(|it| it.text.as_str()).next()) {
                if own.namespace != self.namespace {
                    return Answer::Against(phrase!(
                        "Opsdeck does not propose to restart {own}, because it would lose unsaved data."
                    ));
                }
                let line = quote(line);
                return Answer::Against(phrase!(
                    "Opsdeck does not propose to restart {own}, because it would lose unsaved data. The log says: “{line}”. Let it save, or copy its data, before its pods are replaced."
                ));
            }
            let is_read = !lines.is_empty() || self.index.cluster.log_counts.containers(own).next().is_some();
            if keeps_data && is_read {
                answer = Answer::Clear("the logs (unsaved data)");
            }
        }
        answer
    }

    /// Returns the recent lines of the processes that still run. An ended one has lost its data.
    fn present_lines(&self, workload: &Workload<'a>) -> Vec<&'a str> {
        let cluster = self.index.cluster;
        let since = self.start.unwrap_or(self.index.now);
        let is_recent = |time: Timestamp| since.duration_since(time) <= MAX_SAVE_INTERVAL;
        let mut lines = Vec::new();
        let pods = workload.pods.iter().filter(|pod| is_active(pod));
        for container in pods.flat_map(|pod| containers(pod)).filter(|it| it.is_running()) {
            let reference = container.reference();
            // A container that crashes again and again holds nothing for long.
            if container.status.restart_count == 0 || container.status.ready {
                let [_, current] = cluster.logs.runs(&reference).unwrap_or_default();
                let recent = current.iter().rev().take(RECENT_LINES).map(|line| split_time(line));
                lines.extend(
                    recent
                        .filter(|(time, _)| time.is_none_or(is_recent))
                        .map(|(_, text)| text),
                );
            }
            let counts = cluster
                .log_counts
                .of_container(&workload.resource, &reference.container);
            let patterns = counts
                .into_iter()
                .flat_map(|it| it.patterns.values().chain(it.warnings.values()));
            let present = patterns.filter(|it| {
                let is_of_this_run = container.started_at().is_none_or(|start| it.last_time() >= start);
                is_of_this_run && is_recent(it.last_time())
            });
            lines.extend(present.map(|it| it.example.as_str()));
        }
        lines
    }

    /// A migration that is stopped halfway is worse than a slow one.
    pub(super) fn unfinished_work(&self, remedy: &Remedy) -> Answer {
        let Remedy::SuspendJob { job } = remedy else {
            return Answer::Open;
        };
        let must_finish = is_hook(self.index.cluster.find_metadata(job))
            || is_named_like_migration(&job.name)
            || !self.index.users(job, Relation::WaitsFor).is_empty();
        if must_finish {
            Answer::Against(phrase!(
                "Opsdeck does not propose to suspend {job}, because it is a migration or a step of a release, which must finish."
            ))
        } else {
            Answer::Open
        }
    }
}

fn is_hook(metadata: Option<&ObjectMeta>) -> bool {
    metadata.is_some_and(|it| HOOK_ANNOTATIONS.iter().any(|key| annotation(it, key).is_some()))
}
