//! The Helm releases behind the objects of `opsdeck fix`.

use super::attempt::Runner;
use opsdeck_cluster::executor::FixCluster as _;
use opsdeck_diagnosis::{Finding, ResourceRef, release_state};
use opsdeck_remediation::{HelmRelease, ObjectRef};

/// Returns the finding about the release of an object, however new: a fix does not end it.
pub(super) async fn unfinished(runner: &Runner, object: &ResourceRef) -> Option<Finding> {
    let object = ObjectRef::new(&object.kind, &object.namespace, &object.name);
    let release = HelmRelease::of(&runner.executor.read(&object).await.ok()??)?;
    let observed = runner.observer.latest();
    let state = release_state(&observed.cluster, &release.namespace, &release.name)?;
    let mut findings = observed.diagnosis.findings.iter().chain(&observed.diagnosis.unsettled);
    findings.find(|finding| finding.resource == state.stored_in).cloned()
}
