//! The commands that take a write back.

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;

use super::Reaches;
use crate::{
    changes::writes::{Write, WriteKind},
    facts::{
        Index, Workload, helm,
        lean::Pod,
        metadata::{created, label, namespace},
        revisions::{self, Revision, can_roll_back},
    },
    model::{Change, Command, Remedy, Verb},
    rules::helm::workloads,
};

/// Helm stores a revision, runs its hooks, and then writes the objects.
const HOOK_TIME: SignedDuration = SignedDuration::from_mins(5);

impl Reaches<'_> {
    /// Returns None unless one command can restore the earlier state without showing a credential.
    pub fn undo(&self, write: &Write, changes: &[Change]) -> Option<Command> {
        let (index, object) = (&self.0, &write.object);
        let managers = || changes.iter().filter_map(|change| change.manager.as_deref());
        if managers().any(helm::is_manager)
            && managers().all(|name| name != helm::FLUX_MANAGER)
            && let Some(command) = helm_rollback(index, write, &self.users(object))
        {
            return Some(command);
        }
        if write.kind == WriteKind::Rollout {
            // The pods of the earlier revision would read the same configuration.
            if changes.iter().all(Change::is_restart) || !can_roll_back(index, object) {
                return None;
            }
            let all = revisions::of(index, index.workload(object)?);
            let revision = all[last_working(index, &all, write)?].number?;
            return Some(Command::rollback(object, revision));
        }
        if write.kind == WriteKind::Deletion {
            return None;
        }
        let fields = changes.iter().map(|it| Some((it.field.clone(), it.earlier.clone()?)));
        let remedy = Remedy::Revert {
            resource: object.clone(),
            fields: fields.collect::<Option<_>>()?,
            subject: changes.first()?.subject(),
            restarts: Vec::new(),
        };
        remedy.command(index)
    }
}

/// Returns the position of the newest earlier revision that serves, or else has not failed.
fn last_working(index: &Index<'_>, all: &[Revision<'_>], write: &Write) -> Option<usize> {
    // The configuration of a release can also break the pods of the revision before it.
    let was_ready = |pod: &&Pod| {
        let mut conditions = pod.status.iter().flat_map(|it| it.conditions.iter().flatten());
        conditions.any(|it| it.type_ == "Ready" && it.last_transition_time.as_ref().is_some_and(|at| at.0 > write.time))
    };
    let has_worked = |it: &Revision<'_>| it.has_failed(index) != Some(true) || it.failing_pods.iter().any(was_ready);
    let earlier = all.get(1..)?;
    let serving = earlier.iter().position(|it| it.works && !it.was_at_fault);
    Some(serving.or_else(|| earlier.iter().position(has_worked))? + 1)
}

/// One revision of a Helm release.
struct HelmRevision<'a> {
    release: &'a str,
    number: u32,
    status: &'a str,
    created: Timestamp,
    is_of_flux: bool,
}

impl<'a> HelmRevision<'a> {
    fn parse(secret: &'a ObjectMeta) -> Option<Self> {
        Some(Self {
            release: label(secret, "name")?,
            number: label(secret, "version")?.parse().ok()?,
            status: label(secret, "status")?,
            created: created(secret)?,
            is_of_flux: helm::is_of_flux(secret),
        })
    }

    fn can_have_written_at(&self, time: Timestamp) -> bool {
        (SignedDuration::ZERO..=HOOK_TIME).contains(&time.duration_since(self.created))
    }
}

/// Returns None if the release of the write is not certain, if Flux manages it, or if no revision
/// has worked for all its workloads.
fn helm_rollback<'a>(index: &Index<'a>, write: &Write, users: &[&Workload<'a>]) -> Option<Command> {
    let place = write.object.namespace.as_str();
    let secrets = index.cluster.secrets.iter().map(|secret| &**secret);
    let of_helm = secrets.filter(|it| namespace(it) == place && label(it, "owner") == Some("helm"));
    let stored: Vec<_> = of_helm.filter_map(HelmRevision::parse).collect();
    let mut recent: Vec<_> = stored.iter().collect();
    recent.retain(|it| matches!(it.status, "deployed" | "failed") && it.can_have_written_at(write.time));
    // A deleted object has no annotations. Then only one release may have been upgraded.
    if let Some(metadata) = index.cluster.metadata_of(&write.object) {
        let owner = helm::owner(metadata)?;
        recent.retain(|it| (place, it.release) == owner && !helm::is_of_flux(metadata));
    }
    let latest = recent.iter().max_by_key(|it| it.number)?;
    if latest.is_of_flux || recent.iter().any(|it| it.release != latest.release) {
        return None;
    }
    let history = || stored.iter().filter(|it| it.release == latest.release);
    // Without --wait, Helm also calls a revision deployed whose pods have never run.
    let mut first_broken = latest.number;
    let members = workloads(index, place, latest.release);
    for workload in index.workloads_in(place).filter(|it| !it.is_batch()) {
        let all = revisions::of(index, workload);
        let [current, before @ ..] = &all[..] else { continue };
        let is_user = users.iter().any(|it| it.resource == workload.resource);
        let is_member = is_user || members.contains(&workload.resource);
        if !is_member || before.is_empty() {
            continue;
        }
        let is_upgraded = (is_user && write.kind == WriteKind::Rollout) || current.rolled_out() >= Some(latest.created);
        let is_stuck = !current.works && !current.failing_pods.is_empty() && before.iter().any(|it| it.works);
        if !is_upgraded && !is_stuck {
            continue;
        }
        let good = last_working(index, &all, write)?;
        if is_upgraded && good == 1 {
            continue;
        }
        let broken_at = all[good - 1].rolled_out()?;
        let authors = history().filter(|it| it.can_have_written_at(broken_at) && Some(it.created) > all[good].created);
        first_broken = first_broken.min(authors.map(|it| it.number).max()?);
    }
    let earlier = history().filter(|it| it.number < first_broken && matches!(it.status, "deployed" | "superseded"));
    // A failed rollback marks the failed revision before it as superseded.
    let target = earlier.max_by_key(|it| (it.status == "deployed", it.number))?;
    Some(Verb::HelmRollback.within(place, &[target.release, &target.number.to_string()]))
}
