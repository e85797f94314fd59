//! The facts that show that data has been migrated since the state to which a remedy returns.

use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{Phrase, phrase};

use super::{Review, effect::Effect};
use crate::{
    facts::{
        Workload,
        config::used_config,
        metadata::label,
        migrations::{self, Migration, RELEASE_LABEL},
        revisions,
        runs::{self, Run},
    },
    model::{Change, text::has_word, time::RELEASE_TIME},
    remedies::{
        data_access::{access_of_spec, as_workload, data_access, store_addresses},
        surroundings::Surroundings,
    },
};

impl<'a> Review<'_, 'a> {
    /// Looks for a migration of the workload's data in the deploys that an earlier image crosses.
    pub(super) fn migration(&self, effect: &Effect<'_, 'a>, around: &Surroundings<'_, '_>) -> Option<Phrase> {
        let mut images = effect.replaced_images();
        let Some(workload) = effect.workload.filter(|_| !images.is_empty()) else {
            return self.migration_by_setting(effect, around);
        };
        let (cluster, own) = (self.index.cluster, &workload.resource);
        let all = migrations::find(cluster, |namespace| namespace == own.namespace);
        if all.is_empty() {
            return None;
        }
        let crossed: Vec<&Change> = around.undone.iter().filter(|it| it.is_of_image()).collect();
        let restored: Vec<_> = around
            .fix
            .fields
            .iter()
            .filter_map(|(.., value)| value.as_str())
            .collect();
        images.extend(
            crossed
                .iter()
                .filter_map(|it| it.to.as_deref())
                .filter(|it| !restored.contains(it)),
        );
        let first = crossed.iter().filter(|it| it.time.is_some()).min_by_key(|it| it.time);
        let rollout = first.and_then(|it| it.time);
        let rollout = rollout.or_else(|| revisions::of(self.index, workload).first()?.rolled_out());
        let runs = runs::find(cluster, |run| run.resource.namespace == own.namespace);
        let is_of_release = |it: &Migration| {
            if images.iter().any(|image| it.is_by(image)) {
                return true;
            }
            let run = it.run(&runs);
            let is_earlier = run
                .zip(first)
                .is_some_and(|(run, change)| around.is_of_earlier_deploy(run, change));
            // The image that returns knows its own schema.
            let is_known = restored.iter().any(|image| it.is_by(image));
            !is_earlier && !is_known && rollout.is_some_and(|time| self.concerns(it, run, workload, time))
        };
        // A program that builds its database anew at each start has logged the same before.
        let is_usual = |it: &Migration| {
            let mut earlier = all.iter().filter(|other| other.time < it.time && !is_of_release(other));
            earlier.any(|other| it.repeats(other))
        };
        let migration = all.iter().find(|it| is_of_release(it) && !is_usual(it))?;
        if own.namespace != self.namespace {
            return Some(phrase!(
                "Opsdeck does not propose an earlier image for {own}, because its release has migrated data."
            ));
        }
        let (pod, line) = (&migration.container.pod, around.quote(self.namespace, &migration.line));
        Some(phrase!(
            "Opsdeck does not propose an earlier image for {own}, because its release has migrated data. The pod {pod} has logged: “{line}”. Check that the earlier version can read that data, or repair the new one."
        ))
    }

    /// Looks for a migration that a setting has started, such as that of a storage format.
    fn migration_by_setting(&self, effect: &Effect<'_, 'a>, around: &Surroundings<'_, '_>) -> Option<Phrase> {
        let changed = effect.undone().filter_map(|it| it.time).min()?;
        // Beside a new image, the migration is that of the image, which stays.
        if self.changes.iter().any(|it| it.is_of_image()) {
            return None;
        }
        let all = migrations::find(self.index.cluster, |namespace| namespace == self.namespace);
        let mut own = all
            .iter()
            .filter(|it| it.time >= changed && effect.restarted.iter().any(|own| it.is_of(own)));
        let migration = own.find(|it| !all.iter().any(|other| other.time < changed && it.repeats(other)))?;
        let (object, pod, line) = (
            effect.remedy.resource(),
            &migration.container.pod,
            around.quote(self.namespace, &migration.line),
        );
        Some(phrase!(
            "Opsdeck does not propose the earlier settings of {object}, because data was migrated after their change. The pod {pod} has logged: “{line}”."
        ))
    }

    /// Returns whether a migration by another image came with a rollout or since, and has changed
    /// data that the workload can use.
    fn concerns(&self, migration: &Migration, run: Option<&Run>, workload: &Workload<'a>, rollout: Timestamp) -> bool {
        let (index, own) = (self.index, &workload.resource);
        let Some(job) = &migration.job else {
            let is_of = |it: &Workload<'_>| migration.is_of(it);
            // A database can log the statements of a migration by hand.
            let stores = index.possible_stores(workload);
            let is_of_store = stores.iter().filter_map(|it| index.workload(it)).any(is_of);
            let is_recent = |time: Timestamp| rollout.duration_since(time) <= RELEASE_TIME;
            return (is_of(workload) && rollout.duration_since(migration.time) < SignedDuration::from_secs(5))
                || (is_of_store && migration.logged_at().is_some_and(is_recent));
        };
        let shares_data = |other: &Workload<'a>| run.is_some_and(|run| self.shares_data(run, other));
        // If the Job shows no data of any workload, all of its release can use what it has changed.
        let release = workload.metadata.and_then(|it| label(it, RELEASE_LABEL));
        let is_of_release = || {
            let mut neighbors = index.workloads_in(&own.namespace).filter(|it| !it.is_batch());
            release.is_some() && release == migration.release.as_deref() && !neighbors.any(shares_data)
        };
        let is_named = has_word(&job.replace('-', " "), &own.name.replace('-', " "));
        rollout.duration_since(run.map_or(migration.time, Run::end)) <= RELEASE_TIME
            && (is_named || shares_data(workload) || is_of_release())
    }

    fn shares_data(&self, run: &Run, workload: &Workload<'a>) -> bool {
        let (index, spec) = (self.index, run.spec().cloned().unwrap_or_default());
        let shared = &access_of_spec(index, &run.resource, spec.clone()) & &data_access(index, workload);
        let stores = store_addresses(index, workload);
        let reads_same =
            |job: &Workload<'_>| used_config(job).any(|config| used_config(workload).any(|it| it == config));
        shared.iter().any(|it| it.kind != "Service" || stores.contains(it))
            || as_workload(&run.resource, spec, reads_same)
    }
}
