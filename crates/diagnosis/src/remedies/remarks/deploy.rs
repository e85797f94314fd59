//! The callers and callees that have changed in a deploy of which the fix undoes only a part.

use std::cmp::Reverse;

use opsdeck_api::{Phrase, phrase, remark::RemarkKind};

use crate::{
    changes::{
        deploys::{Deploy, DeploySource},
        listing::rollouts,
        stamps::Stamps,
        writes::WriteKind,
    },
    facts::{
        Index, Workload,
        annotations::HOLD_ANNOTATION,
        config::config_maps,
        helm,
        metadata::{annotation, namespace},
        migrations, revisions,
    },
    model::{Change, Command, Remedy, ResourceRef, Verb, remark::Remark, text::names},
    remedies::{holds::Review, surroundings::Surroundings},
};

const MAX_NAMED: usize = 5;

pub(super) fn remark(around: &Surroundings<'_, '_>) -> Option<Remark> {
    let own = &around.workloads.first()?.resource;
    let crossed: Vec<_> = around.crossed().collect();
    let first = *crossed.first()?;
    let mut partners = Vec::new();
    for partner in around.partners() {
        let changes = changes_in(around, &crossed, partner);
        let names_target = changes
            .iter()
            .any(|it| it.texts()[1].is_some_and(|value| around.is_named_in(value)));
        if !changes.is_empty() {
            partners.push((Reverse(names_target), &partner.resource));
        }
    }
    partners.sort();
    let named = names(partners.iter().map(|(_, it)| *it).take(MAX_NAMED))?;
    let named = match partners.len().saturating_sub(MAX_NAMED) {
        0 => phrase!("{named}"),
        others => phrase!("{named} and {others} more"),
    };
    let fact = phrase!("The same deploy also changed {named}. This fix undoes only the part of {own}.");
    let command = whole_undo(around, &crossed);
    let advice = if command.is_some() {
        phrase!("This command undoes all of it")
    } else {
        Phrase::default()
    };
    let source = Phrase::join([fact, advice].into_iter().filter(|it| !it.is_empty()), " ");
    Some(Remark {
        quote: command.unwrap_or_default(),
        time: Some(first.start),
        ..Remark::new("deploy".into(), RemarkKind::Deploy, own.clone(), source)
    })
}

/// Returns the changes of a workload and its settings in some deploys, unless they are undone.
fn changes_in<'a>(around: &Surroundings<'_, 'a>, deploys: &[&Deploy], workload: &Workload<'a>) -> Vec<Change> {
    let mut all = rollouts(around.index, workload);
    Stamps::of(workload, &revisions::of(around.index, workload)).mark(&mut all);
    // The fix of a shared ConfigMap is one for all its readers.
    let settings: Vec<_> = config_maps(workload)
        .filter(|it| !around.fix.objects.contains(it))
        .collect();
    let journal = around.cluster.observed_changes.iter();
    all.extend(journal.filter(|it| settings.contains(&it.resource)).cloned());
    let is_undone = |change: &Change| {
        let mut later = all
            .iter()
            .filter(|it| it.time > change.time && it.resource == change.resource);
        later.any(|it| it.field == change.field && it.texts()[1] == change.texts()[0])
    };
    let edits = all
        .iter()
        .filter(|it| !it.is_stamp && !it.is_restart() && !it.is_of_template_metadata());
    let own = edits.filter(|it| deploys.iter().any(|deploy| deploy.includes(it)));
    own.filter(|it| !is_undone(it)).cloned().collect()
}

/// Returns the command that undoes the deploys. None if any part is held, or Git would redo them.
fn whole_undo(around: &Surroundings<'_, '_>, crossed: &[&Deploy]) -> Option<String> {
    let (cluster, first, last) = (around.cluster, *crossed.first()?, *crossed.last()?);
    let mut objects: Vec<_> = crossed.iter().flat_map(|it| &it.writes).map(|it| &it.object).collect();
    objects.sort();
    objects.dedup();
    let migrations = migrations::find(cluster, |it| it == first.namespace);
    let has_migrated = migrations.iter().any(|it| it.time >= around.since.min(first.start));
    let rollbacks: Vec<_> = objects.iter().filter_map(|it| rollback(around, it, first)).collect();
    let is_written_later =
        |deploy: &Deploy| deploy.start > last.end() && objects.iter().any(|it| deploy.has_written(it));
    let present: Vec<_> = objects.iter().filter_map(|it| around.metadata(it)).collect();
    let is_held = present.iter().any(|it| annotation(it, HOLD_ANNOTATION).is_some());
    let is_of_flux = present.iter().any(|it| helm::is_of_flux(it));
    if has_migrated || around.deploys().iter().any(is_written_later) || is_held || is_of_flux {
        return None;
    }
    // The index of the surroundings lacks the logs and the notes, which can hold a rollback.
    let index = Index::new(cluster, around.index.now);
    let review = Review {
        index: &index,
        namespace: &first.namespace,
        start: Some(around.changed),
        evidence: &[],
        changes: Vec::new(),
    };
    if rollbacks.iter().any(|it| review.hold(it).is_some()) {
        return None;
    }
    match &first.source {
        DeploySource::Helm { release, revision } => {
            let of_release = helm::revisions(cluster)
                .filter(|it| namespace(it.metadata) == first.namespace && it.release == release);
            let (before, since): (Vec<_>, Vec<_>) = of_release.partition(|it| it.number < *revision);
            // Helm takes back all later revisions, and nothing else.
            let is_of_release =
                |it: &&Deploy| matches!(&it.source, DeploySource::Helm { release: other, .. } if other == release);
            if since.len() != crossed.len() || !crossed.iter().all(is_of_release) {
                return None;
            }
            let is_by_flux = around
                .undone
                .iter()
                .any(|it| it.manager.as_deref() == Some(helm::FLUX_MANAGER))
                || since.iter().any(|it| helm::is_of_flux(it.metadata));
            // Only the annotations prove that the release has written these objects.
            let owner = Some((first.namespace.as_str(), release.as_str()));
            if is_by_flux || present.is_empty() || present.iter().any(|it| helm::owner(it) != owner) {
                return None;
            }
            let earlier = before.iter().find(|it| it.number + 1 == *revision)?;
            let command = Verb::HelmRollback.within(&first.namespace, &[release]);
            let is_usable = earlier.has_succeeded() && earlier.kind == "Secret";
            is_usable.then(|| command.with(&[&earlier.number.to_string()]).to_string())
        }
        DeploySource::Manager(name) if !name.as_deref().is_some_and(helm::is_manager) => {
            let commands: Vec<Command> = rollbacks.iter().filter_map(|it| it.command(around.index)).collect();
            let texts: Vec<_> = commands.iter().map(Command::to_string).collect();
            let mut writes = crossed.iter().flat_map(|it| &it.writes);
            let has_only_rollouts = writes.all(|it| it.kind == WriteKind::Rollout);
            let is_whole = has_only_rollouts && commands.len() == objects.len() && commands.len() <= MAX_NAMED;
            is_whole.then(|| texts.join(" && "))
        }
        DeploySource::Manager(_) | DeploySource::Sync(_) => None,
    }
}

/// Returns the rollback of a workload to its revision from before a deploy.
fn rollback(around: &Surroundings<'_, '_>, object: &ResourceRef, deploy: &Deploy) -> Option<Remedy> {
    let workload = around.index.workload(object).filter(|it| !it.is_batch())?;
    let all = revisions::of(around.index, workload);
    let earlier = all
        .iter()
        .skip(1)
        .find(|it| it.created.is_some_and(|time| time < deploy.start))?;
    Some(Remedy::Rollback {
        workload: object.clone(),
        revision: earlier.number?,
        subject: Phrase::default(),
    })
}
