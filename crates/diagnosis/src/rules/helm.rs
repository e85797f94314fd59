//! Helm releases that have failed or do not finish.

use std::collections::BTreeMap;

use jiff::SignedDuration;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use opsdeck_api::phrase;

use crate::{
    facts::{
        Cluster, Index,
        dynamic::HelmRelease,
        helm::{self, Revision},
        metadata::{label, name, namespace},
    },
    model::{Cause, Evidence, Fix, ResourceRef, Severity, Symptom, Verb},
};

/// A release that has failed for this long is one that people live with.
const MAX_FAILURE_AGE: SignedDuration = SignedDuration::from_hours(24);
/// Labels with which charts name their release. They count only without the annotations of Helm.
const RELEASE_LABELS: [&str; 2] = ["app.kubernetes.io/instance", "release"];

/// Releases by namespace and name.
pub(super) type Releases<'a> = BTreeMap<(String, String), Release<'a>>;

#[derive(Debug)]
pub(super) struct Release<'a> {
    latest: Revision<'a>,
    /// The last revision before it that was deployed.
    last_good: Option<u32>,
    /// A failing HelmRelease of Flux names the release.
    is_linked: bool,
}

/// The latest revision of a release.
#[derive(Debug)]
pub struct ReleaseState {
    pub revision: u32,
    pub stored_in: ResourceRef,
    pub is_pending: bool,
    /// The revision is pending or has failed.
    pub is_unfinished: bool,
    /// The last revision before it that was deployed.
    pub earlier_good: Option<u32>,
}

/// Returns None if the release does not exist, or its Secrets may not be listed.
pub fn release_state(cluster: &Cluster, namespace: &str, name: &str) -> Option<ReleaseState> {
    let Release { latest, last_good, .. } = releases(cluster).remove(&(namespace.into(), name.into()))?;
    Some(ReleaseState {
        revision: latest.number,
        stored_in: latest.resource(),
        is_pending: latest.is_pending(),
        is_unfinished: latest.is_unfinished(),
        earlier_good: last_good,
    })
}

pub(super) fn unfinished_releases<'a>(index: &Index<'a>) -> Releases<'a> {
    let mut releases = releases(index.cluster);
    releases.retain(|_, release| release.latest.is_unfinished());
    releases
}

fn releases(cluster: &Cluster) -> Releases<'_> {
    let mut histories: BTreeMap<_, Vec<Revision<'_>>> = BTreeMap::new();
    for revision in helm::revisions(cluster) {
        let key = (namespace(revision.metadata), revision.release);
        histories.entry(key).or_default().push(revision);
    }
    let releases = histories.into_iter().filter_map(|((namespace, name), history)| {
        let latest = *history.iter().max_by_key(|revision| revision.number)?;
        let good = history
            .iter()
            .filter(|revision| revision.number < latest.number && revision.has_succeeded());
        // A rollback also marks the failed revision as superseded.
        let last_good = good.max_by_key(|revision| (revision.status == "deployed", revision.number));
        let last_good = last_good.map(|revision| revision.number);
        Some((
            (namespace.into(), name.into()),
            Release {
                latest,
                last_good,
                is_linked: false,
            },
        ))
    });
    releases.collect()
}

/// Links the symptom about a HelmRelease of Flux to its release and its workloads.
pub(super) fn link(index: &Index<'_>, managed: &HelmRelease, releases: &mut Releases<'_>, symptom: &mut Symptom) {
    let key = (managed.storage_namespace.clone(), managed.name.clone());
    match releases.get_mut(&key) {
        Some(release) if release.latest.is_pending() => {
            release.is_linked = true;
            symptom.consequence_of.push(release.latest.resource());
        }
        // Only the HelmRelease has the error.
        _ => drop(releases.remove(&key)),
    }
    if let Some(namespace) = &managed.awaited_namespace {
        symptom
            .consequence_of
            .extend(workloads(index, namespace, &managed.name));
    }
}

pub(crate) fn workloads(index: &Index<'_>, namespace: &str, release: &str) -> Vec<ResourceRef> {
    let is_of_release = |metadata: &ObjectMeta| match helm::owner(metadata) {
        Some(owner) => owner == (namespace, release),
        None => RELEASE_LABELS.iter().any(|key| label(metadata, key) == Some(release)),
    };
    let workloads = index.workloads_in(namespace);
    let members = workloads.filter(|workload| workload.metadata.is_some_and(is_of_release));
    members.map(|workload| workload.resource.clone()).collect()
}

impl Release<'_> {
    pub(super) fn symptom(&self, index: &Index<'_>) -> Symptom {
        let latest = &self.latest;
        let Revision {
            release,
            number,
            status,
            ..
        } = *latest;
        let resource = latest.resource();
        let symptom = if latest.is_pending() {
            let detail = phrase!(
                "Revision {number} of the Helm release {release} stays in {status}. Helm refuses to upgrade it, \
                 because another operation is in progress."
            );
            Symptom::new(Cause::HelmReleasePending, resource, Severity::Medium, detail)
        } else {
            let is_old = latest.since().is_some_and(|since| index.age(since) > MAX_FAILURE_AGE);
            let severity = if is_old { Severity::Low } else { Severity::Medium };
            let detail = phrase!("Revision {number} of the Helm release {release} failed. Parts of it can be applied.");
            let members = workloads(index, &resource.namespace, release);
            Symptom::new(Cause::HelmReleaseFailed, resource, severity, detail).consequence_of(members)
        };
        let source = phrase!("labels of {} {}", latest.kind.to_lowercase(), name(latest.metadata));
        let object = ResourceRef::new(latest.kind, &symptom.resource.namespace, name(latest.metadata));
        let evidence = Evidence::spec(object, source, format!("status={status}, version={number}")).at(latest.since());
        symptom.since(latest.since()).evidence([evidence]).fix(self.fix(index))
    }

    fn is_of_flux(&self, index: &Index<'_>) -> bool {
        let members = workloads(index, namespace(self.latest.metadata), self.latest.release);
        let mut metadata = members.iter().filter_map(|member| index.workload(member)?.metadata);
        self.is_linked || helm::is_of_flux(self.latest.metadata) || metadata.any(helm::is_of_flux)
    }

    fn fix(&self, index: &Index<'_>) -> Fix {
        if self.is_of_flux(index) {
            return Fix::new(
                "Flux manages this release, and would undo a Helm command. Check that helm-controller runs, and read \
                 the status of the HelmRelease.",
            );
        }
        let latest = &self.latest;
        let helm = |verb: Verb| {
            let mut command = verb.within(namespace(latest.metadata), &[latest.release]);
            command.variable = (latest.kind == "ConfigMap").then_some("HELM_DRIVER=configmap");
            command
        };
        match (latest.status, self.last_good) {
            ("uninstalling", _) => Fix::new("Check that the release is no longer needed. Then uninstall it again, which can lose the data of its claims.").command(helm(Verb::HelmUninstall)),
            ("failed", Some(good)) => Fix::new(phrase!(
                "Correct the error that `helm history` shows, or roll back to revision {good}."
            ))
            .command(helm(Verb::HelmRollback).with(&[&good.to_string()])),
            (_, Some(good)) => Fix::new(phrase!("If no Helm command still runs, roll back to revision {good}."))
                .command(helm(Verb::HelmRollback).with(&[&good.to_string()])),
            ("pending-install", None) => {
                Fix::new("Check that no Helm command still runs. Then uninstall the release, which can lose the data of its claims, and install it again.")
                    .command(helm(Verb::HelmUninstall))
            }
            (_, None) => Fix::new("No revision has been deployed. Correct the error, and install the release again.")
                .command(helm(Verb::HelmHistory)),
        }
    }
}
