//! Reads a Kustomization or HelmRelease of Flux, with its GitRepository.

use super::{
    Checkout, Deployed, Location, Owner, Renderer, Revision, Source, artifacts, commit, find, is_same_object, items,
    optional, paths, reference, string,
};
use opsdeck_api::phrase;
use opsdeck_remediation::{ObjectRef, fields::keys};
use serde_json::Value;

/// The results of reconciliations that have applied their objects.
const APPLIED: [&str; 2] = ["ReconciliationSucceeded", "HealthCheckFailed"];

/// Returns the HelmRelease or Kustomization that the labels of an object name.
pub(super) fn claim(object: &Value) -> Option<ObjectRef> {
    let kinds = [("HelmRelease", "helm"), ("Kustomization", "kustomize")];
    kinds.into_iter().find_map(|(kind, group)| {
        let label = |name| optional(object, &format!("/metadata/labels/{group}.toolkit.fluxcd.io~1{name}"));
        Some(ObjectRef::new(kind, label("namespace")?, label("name")?))
    })
}

pub(super) fn names(object: &Value, owner: &ObjectRef) -> bool {
    claim(object).is_some_and(|claim| is_same_object(&claim, owner))
}

/// Returns the label selector for the objects of the same HelmRelease.
pub(super) fn release_selector(object: &Value) -> Option<String> {
    let release = claim(object).filter(|owner| owner.kind == "HelmRelease")?;
    Some(format!("helm.toolkit.fluxcd.io/name={}", release.name))
}

pub(super) fn kustomization(live: &Value, cluster: &[Value]) -> Owner {
    let mapped = artifacts::in_git(live, cluster);
    let kustomization = mapped.as_ref().unwrap_or(live);
    let mut owner = with_source(live, Renderer::Kustomization, &kustomization["spec"], cluster);
    for checkout in &mut owner.checkouts {
        checkout.history = history(kustomization);
        checkout.synced = commit(applied_revision(kustomization));
    }
    owner
}

pub(super) fn helm_release(release: &Value, object: &Value, cluster: &[Value]) -> Owner {
    let spec = &release["spec"];
    let mut owner = with_source(release, Renderer::HelmRelease, &spec["chart"]["spec"], cluster);
    owner.has_failed = ready(release).is_some_and(|ready| ready["status"] != "True");
    // Older versions of Flux list the objects only in the Secret of the release.
    if release["status"]["inventory"].is_null() && spec["kubeConfig"].is_null() {
        let namespace = optional(spec, "/targetNamespace").unwrap_or(&owner.reference.namespace);
        let objects = cluster.iter().chain([object]);
        let labelled = objects
            .filter(|object| names(object, &owner.reference))
            .map(ObjectRef::of);
        owner.members = labelled.filter(|member| member.namespace == namespace).collect();
    }
    owner
}

/// `source` is the part of the spec that has `sourceRef`.
fn with_source(object: &Value, renderer: Renderer, source: &Value, cluster: &[Value]) -> Owner {
    let mut owner = Owner::new(object);
    let named = object["spec"].get("chartRef").unwrap_or(&source["sourceRef"]);
    let named = reference(named, &owner.reference.namespace);
    let checkout = checkout(&owner.reference, &named, cluster);
    owner.outside = Some(match optional(object, "/status/history/0/metadata/originRevision") {
        Some(origin) => phrase!(
            "{} takes its files from {named}, last built from {origin}",
            owner.reference
        ),
        None => phrase!("{} takes its files from {named}", owner.reference),
    });
    let location = |path: &str| Location {
        checkout: checkout.as_ref().map(|_| 0),
        path: paths::join("", path),
    };
    let value_files = items(source, "/valuesFiles").iter().filter_map(Value::as_str);
    owner.sources.push(Source {
        renderer,
        directory: location(optional(source, "/chart").unwrap_or(string(source, "/path"))),
        value_files: value_files.map(location).collect(),
        settings: keys("spec"),
    });
    owner.checkouts.extend(checkout);
    if object["spec"]["kubeConfig"].is_null() {
        let entries = items(object, "/status/inventory/entries").iter();
        owner.members = entries.filter_map(|entry| member(string(entry, "/id"))).collect();
    }
    owner
}

fn member(id: &str) -> Option<ObjectRef> {
    match id.split('_').collect::<Vec<_>>()[..] {
        [namespace, name, _group, kind] => Some(ObjectRef::new(kind, namespace, name)),
        _ => None,
    }
}

/// Returns None for sources outside of Git. The only known commit is that of the artifact.
fn checkout(owner: &ObjectRef, source: &ObjectRef, cluster: &[Value]) -> Option<Checkout> {
    let repository = find(cluster, source).filter(|it| it["kind"] == "GitRepository")?;
    let artifact = &repository["status"]["artifact"];
    let fetched = string(artifact, "/revision");
    Some(Checkout {
        owner: owner.clone(),
        named_by: ObjectRef::of(repository),
        url: paths::without_credentials(string(repository, "/spec/url")),
        revision: revision(&repository["spec"]["ref"]),
        synced: commit(fetched),
        hydrator_file: None,
        history: Vec::from_iter(Deployed::new(fetched, string(artifact, "/lastUpdateTime"))),
    })
}

fn revision(reference: &Value) -> Revision {
    let by_precedence = ["/commit", "/name", "/semver", "/tag"];
    let Some(name) = by_precedence.iter().find_map(|field| optional(reference, field)) else {
        return Revision::Branch(optional(reference, "/branch").unwrap_or("master").to_owned());
    };
    match name.strip_prefix("refs/heads/") {
        Some(branch) => Revision::Branch(branch.to_owned()),
        None => Revision::Pinned(name.to_owned()),
    }
}

/// `lastAppliedRevision` does not advance while a health check runs or fails.
fn applied_revision(kustomization: &Value) -> &str {
    let is_unhealthy = |condition: &Value| {
        condition["reason"] == "HealthCheckFailed" || (condition["type"] == "Healthy" && condition["status"] != "True")
    };
    match items(kustomization, "/status/conditions").iter().any(is_unhealthy) {
        true => string(kustomization, "/status/lastAttemptedRevision"),
        false => string(kustomization, "/status/lastAppliedRevision"),
    }
}

fn ready(object: &Value) -> Option<&Value> {
    items(object, "/status/conditions")
        .iter()
        .find(|it| it["type"] == "Ready")
}

fn history(kustomization: &Value) -> Vec<Deployed> {
    let (mut history, mut earliest) = (Vec::new(), string(kustomization, "/metadata/creationTimestamp"));
    for entry in items(kustomization, "/status/history").iter().rev() {
        if optional(entry, "/lastReconciledStatus").is_none_or(|result| APPLIED.contains(&result)) {
            // A revert moves an old entry to the front, with its old start. All times are in UTC.
            let start = string(entry, "/firstReconciled");
            let start = if history.is_empty() { start } else { start.max(earliest) };
            history.extend(Deployed::new(string(entry, "/metadata/revision"), start));
            earliest = string(entry, "/lastReconciled").max(start);
        }
    }
    let since = ready(kustomization).and_then(|ready| optional(ready, "/lastTransitionTime"));
    let current = Deployed::new(applied_revision(kustomization), since.unwrap_or(earliest));
    let is_new = |current: &Deployed| history.last().is_none_or(|last| last.commit != current.commit);
    let current = current.filter(is_new);
    // Flux before 2.7 has no history.
    if history.is_empty() {
        let healthy = Deployed::new(string(kustomization, "/status/lastAppliedRevision"), earliest);
        history.extend(healthy.filter(|healthy| current.as_ref().is_some_and(|new| new.commit != healthy.commit)));
    }
    history.extend(current);
    history
}
