//! The status that Argo CD 3 and Flux 2.7 write, as merge patches.

use super::{digest, group_and_version, items, now, render::source_type, repository::Files, text};
use crate::gitea::BRANCH;
use json_patch::merge;
use serde_json::{Value, json};

pub(super) struct Reconciliation<'a> {
    /// The live object, with its previous status.
    pub owner: &'a Value,
    pub files: &'a Files,
    pub commit: &'a str,
    pub objects: Vec<Value>,
    pub changed: Vec<Value>,
    pub pruned: Vec<Value>,
    pub is_healthy: bool,
    pub started_at: Value,
}

pub(super) fn after(done: &Reconciliation<'_>) -> Value {
    let revision = format!("{BRANCH}@sha1:{}", done.commit);
    match text(&done.owner["kind"]) {
        "Application" => application(done),
        "Kustomization" => kustomization(done, &revision),
        "HelmRelease" if !done.changed.is_empty() => helm_release(done),
        "GitRepository" => {
            let message = format!("stored artifact for revision '{revision}'");
            json!({
                "observedGeneration": done.owner["metadata"]["generation"],
                "artifact": {"revision": revision, "lastUpdateTime": now()},
                "conditions": [condition(done, "Ready", "True", "Succeeded", &message)],
            })
        }
        _ => json!({}),
    }
}

/// Follows `controller/state.go` and `controller/sync.go` of argoproj/argo-cd.
fn application(done: &Reconciliation<'_>) -> Value {
    let spec = &done.owner["spec"];
    let type_of = |source: &Value| source_type(done.files, text(&source["path"]));
    let (revisions, sources, types) = match items(&spec["sources"]) {
        [] => (
            json!({"revision": done.commit}),
            json!({"source": spec["source"]}),
            json!({"sourceType": type_of(&spec["source"])}),
        ),
        all => (
            json!({"revisions": vec![done.commit; all.len()]}),
            json!({"source": {"repoURL": ""}, "sources": all}),
            json!({"sourceTypes": all.iter().map(type_of).collect::<Value>()}),
        ),
    };
    let compared = with(json!({"destination": spec["destination"]}), &sources);
    // A Deployment is degraded only after its progress deadline.
    let health = if done.is_healthy { "Healthy" } else { "Progressing" };
    let status = json!({
        "sync": with(json!({"status": "Synced", "comparedTo": compared}), &revisions),
        "health": {"status": health}, "resourceHealthSource": "appTree",
        "resources": resources(&done.objects, "Synced"), "reconciledAt": now(), "controllerNamespace": "argocd",
    });
    let is_in_sync = done.changed.is_empty() && done.pruned.is_empty();
    let operation = if is_in_sync {
        json!({})
    } else {
        operation(done, &revisions, &sources)
    };
    with(operation, &with(status, &types))
}

fn operation(done: &Reconciliation<'_>, revisions: &Value, sources: &Value) -> Value {
    let (before, automated) = (&done.owner["status"], json!({"automated": true}));
    let target = with(with(json!({"revision": ""}), revisions), sources);
    let sync = json!({"prune": true, "resources": null, "autoHealAttemptsCount": null});
    let (mut sync, mut status) = (with(sync, revisions), json!({}));
    let last = &before["operationState"]["syncResult"];
    // A repeated sync of one target selects the changed objects, and so gets no entry in the
    // history.
    let is_repeated = with(last.clone(), &target) == *last;
    if is_repeated {
        let select = |object: &Value| {
            let (group, _) = group_and_version(object);
            json!({"group": group, "kind": object["kind"], "name": object["metadata"]["name"]})
        };
        sync["resources"] = done.changed.iter().map(select).collect();
        sync["autoHealAttemptsCount"] = 1.into();
    } else {
        let mut history = items(&before["history"]).to_vec();
        let entry = json!({
            "id": history.len(), "deployStartedAt": done.started_at, "deployedAt": now(), "initiatedBy": automated,
        });
        history.push(with(entry, &target));
        status["history"] = history.into();
    }
    let synced = if is_repeated { &done.changed } else { &done.objects };
    let results = [resources(&done.pruned, "Pruned"), resources(synced, "Synced")].concat();
    status["operationState"] = json!({
        "operation": {"initiatedBy": automated, "retry": {"limit": 5}, "sync": sync},
        "phase": "Succeeded", "message": "successfully synced (all tasks run)",
        "startedAt": done.started_at, "finishedAt": now(), "syncResult": with(json!({"resources": results}), &target),
    });
    status
}

fn resources(objects: &[Value], status: &str) -> Vec<Value> {
    let describe = |object: &Value| {
        let ((group, version), metadata) = (group_and_version(object), &object["metadata"]);
        let mut resource = json!({
            "version": version, "kind": object["kind"], "namespace": metadata["namespace"], "name": metadata["name"],
            "status": status,
        });
        if !group.is_empty() {
            resource["group"] = group.into();
        }
        resource
    };
    objects.iter().map(describe).collect()
}

/// Follows `History.Upsert` of Flux. The history has one entry for each output, with the time of
/// its first commit and the revision of its last one.
fn kustomization(done: &Reconciliation<'_>, revision: &str) -> Value {
    const REASON: &str = "ReconciliationSucceeded";
    let (mut history, digest) = (
        items(&done.owner["status"]["history"]).to_vec(),
        digest(&json!(done.objects)),
    );
    let entry = match history.iter().position(|entry| entry["digest"] == digest) {
        Some(position) => history.remove(position),
        None => json!({"digest": digest, "firstReconciled": now(), "lastReconciledStatus": REASON}),
    };
    let update = json!({
        "lastReconciled": now(), "lastReconciledDuration": "100ms", "metadata": {"revision": revision},
        "totalReconciliations": entry["totalReconciliations"].as_u64().unwrap_or(0) + 1,
    });
    history.insert(0, with(entry, &update));
    history.truncate(5);
    let entry = |object: &Value| json!({"id": inventory_id(object), "v": group_and_version(object).1});
    json!({
        "observedGeneration": done.owner["metadata"]["generation"], "history": history,
        "lastAppliedRevision": revision, "lastAttemptedRevision": revision,
        "inventory": {"entries": done.objects.iter().map(entry).collect::<Value>()},
        "conditions": [condition(done, "Ready", "True", REASON, &format!("Applied revision: {revision}"))],
    })
}

/// Follows `api/v2/snapshot_types.go` of fluxcd/helm-controller. No member names a commit.
fn helm_release(done: &Reconciliation<'_>) -> Value {
    let (metadata, last) = (&done.owner["metadata"], &done.owner["status"]["history"][0]);
    let (action, reason) = if last.is_null() {
        ("install", "InstallSucceeded")
    } else {
        ("upgrade", "UpgradeSucceeded")
    };
    let config = digest(&done.owner["spec"]);
    let mut status = json!({
        "helmChart": format!("flux-system/{}-{}", text(&metadata["namespace"]), text(&metadata["name"])),
        "storageNamespace": metadata["namespace"], "lastAttemptedGeneration": metadata["generation"],
        "lastAttemptedRevision": "0.1.0", "lastAttemptedReleaseAction": action, "lastAttemptedConfigDigest": config,
    });
    if !done.is_healthy {
        // Helm still waits for the pods, so the history lacks this release.
        let message = format!("Running '{action}' action with timeout of 5m0s");
        let conditions = [("Reconciling", "True"), ("Ready", "Unknown")];
        status["conditions"] =
            json!(conditions.map(|(kind, state)| condition(done, kind, state, "Progressing", &message)));
        return status;
    }
    let mut history = vec![json!({
        "name": metadata["name"], "namespace": metadata["namespace"], "version": metadata["generation"],
        "status": "deployed", "chartName": "shared", "chartVersion": "0.1.0", "configDigest": config,
        "digest": digest(&json!(done.objects)), "lastDeployed": done.started_at,
        "firstDeployed": last.get("firstDeployed").unwrap_or(&done.started_at),
    })];
    if !last.is_null() {
        history.push(with(last.clone(), &json!({"status": "superseded"})));
    }
    let message = format!("Helm {action} succeeded");
    let conditions = ["Ready", "Released"].map(|kind| condition(done, kind, "True", reason, &message));
    with(
        status,
        &json!({"observedGeneration": metadata["generation"], "history": history, "conditions": conditions}),
    )
}

pub(super) fn inventory_id(object: &Value) -> String {
    let (metadata, group) = (&object["metadata"], group_and_version(object).0);
    [
        text(&metadata["namespace"]),
        text(&metadata["name"]),
        group,
        text(&object["kind"]),
    ]
    .join("_")
}

fn condition(done: &Reconciliation<'_>, kind: &str, status: &str, reason: &str, message: &str) -> Value {
    json!({
        "type": kind, "status": status, "reason": reason, "message": message, "lastTransitionTime": now(),
        "observedGeneration": done.owner["metadata"]["generation"],
    })
}

fn with(mut object: Value, members: &Value) -> Value {
    merge(&mut object, members);
    object
}
