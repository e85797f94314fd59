//! Follows each failed deploy until its repair is healthy, and hands its values to the journal.

use super::Judged;
use opsdeck_api::verdict::VerdictState;
use opsdeck_cluster::journal::Journal;
use opsdeck_diagnosis::ResourceRef;
use opsdeck_domain::fixes::failed_deploy::{FailedDeploy, Recovery};
use opsdeck_remediation::proof::Diagnosed;
use opsdeck_resources::{Issue, moment};
use opsdeck_store::catalog::Snapshot;
use std::{collections::BTreeMap, mem};

/// The last failed deploy of each object, with the UID of the object.
#[derive(Debug, Default)]
pub(super) struct Reverts(BTreeMap<ResourceRef, (String, FailedDeploy)>);

impl Reverts {
    /// `all` has the writes by object, oldest first. An object without any is forgotten.
    pub(super) fn update(&mut self, all: &[Judged], journal: &Journal, diagnosed: Diagnosed<'_>, snapshot: &Snapshot) {
        let (mut earlier, now) = (mem::take(&mut self.0), diagnosed.time);
        for history in all.chunk_by(|one, next| one.0.object == next.0.object) {
            let object = &history[0].0.object;
            let Some((uid, deploy)) = failing(history, journal, diagnosed).or_else(|| earlier.remove(object)) else {
                continue;
            };
            let later: Vec<_> = history.iter().filter(|(it, _)| it.replaces(&deploy.write)).collect();
            // If a revert has needed a further write, such as a restart, it proves nothing.
            if later.is_empty() || !later.iter().all(|it| has_state(it, VerdictState::Healthy)) {
                self.0.insert(object.clone(), (uid, deploy));
                continue;
            }
            // The proof of a fix has already shown the values.
            let known = journal.failed_values(|it| it == object, now);
            if known
                .iter()
                .any(|(_, it)| moment::parse(&it.proven_at) > Some(deploy.write.time))
            {
                continue;
            }
            let Some((_, manifest)) = journal.present_version(object) else {
                continue;
            };
            let failed = history.iter().find(|(it, _)| it.is_same(&deploy.write));
            let link = failed.and_then(|(_, verdict)| verdict.as_ref()?.incident.as_ref());
            let recovery = Recovery {
                manifest: &manifest,
                replaced_at: later[0].0.time,
                incident: link.and_then(|it| snapshot.get::<Issue>(&object.namespace, &it.name)),
            };
            if let Some(value) = deploy.failed_value(recovery, diagnosed.cluster, now) {
                journal.add_failed_value(object, &uid, value);
            }
        }
    }
}

/// Returns the failed write of an object that is still in effect, and still has its problem.
fn failing(history: &[Judged], journal: &Journal, diagnosed: Diagnosed<'_>) -> Option<(String, FailedDeploy)> {
    let (write, _) = history.iter().rfind(|it| has_state(it, VerdictState::Failed))?;
    if history.iter().any(|(later, _)| later.replaces(write)) {
        return None;
    }
    let (uid, manifest) = journal.present_version(&write.object)?;
    let deploy = FailedDeploy::new(
        write,
        manifest,
        &diagnosed.diagnosis.findings,
        diagnosed.cluster,
        diagnosed.time,
    )?;
    Some((uid, deploy))
}

fn has_state((_, verdict): &Judged, state: VerdictState) -> bool {
    verdict.as_ref().is_some_and(|it| it.state == state)
}
