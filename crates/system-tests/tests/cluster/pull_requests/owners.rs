//! The ends of a pull request that depend on the owner or the incident, and the action that syncs.

use super::{Setup, manifest};
use crate::{
    gitea::BRANCH,
    server::{MIRA, TOMASZ},
    testbed::wait_until,
};
use serde_json::{Value, json};

pub(super) fn install(setup: &Setup) {
    let schema = json!({"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": true}});
    let definition = json!({
        "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
        "metadata": {"name": "applications.argoproj.io"},
        "spec": {
            "group": "argoproj.io", "scope": "Namespaced", "names": {"kind": "Application", "plural": "applications"},
            "versions": [{"name": "v1alpha1", "served": true, "storage": true, "schema": schema}],
        },
    });
    setup.kubectl("create -f FILE", &definition.to_string());
}

/// Writes the Application of a workload, as synced to the head of the branch.
fn report_sync(setup: &Setup, name: &str) {
    let branch = setup.gitea.get(&format!("/branches/{BRANCH}")).body;
    let source = json!({"repoURL": "git@127.0.0.1:ana/deploy.git", "path": format!("apps/{name}")});
    let application = json!({
        "apiVersion": "argoproj.io/v1alpha1", "kind": "Application", "metadata": {"namespace": "argocd", "name": name},
        "spec": {"source": source, "destination": {"name": "in-cluster", "namespace": name}},
        "status": {
            "sync": {"status": "Synced", "revision": branch["commit"]["id"]},
            "operationState": {"phase": "Succeeded", "operation": {"sync": {"prune": true}}},
            "resources": [{"group": "apps", "kind": "Deployment", "namespace": name, "name": "web"}],
        },
    });
    setup.kubectl("apply --server-side -f FILE", &application.to_string());
}

pub(super) async fn merge_without_effect_fails(setup: &Setup) {
    report_sync(setup, "overridden");
    let (_, number) = setup.open_pull_request("overridden").await;
    setup.merge(&number).await;
    wait_until("the merge is seen, but no sync", async || {
        let fix = setup.wait_for("overridden", "WaitingForMerge").await;
        fix["message"].to_string().contains("waits until the cluster")
    })
    .await;
    assert_eq!(
        setup
            .gitea
            .call("POST", "/contents/later.txt", &json!({"content": "YQ=="}))
            .status,
        201
    );
    report_sync(setup, "overridden");
    let fix = setup.wait_for("overridden", "Failed").await;
    assert!(fix["message"].to_string().contains("has changed nothing"), "{fix}");
}

pub(super) async fn needless_pull_request_is_closed(setup: &Setup) {
    let (_, number) = setup.open_pull_request("needless").await;
    setup.kubectl("apply --server-side -f FILE", &manifest("needless", "1"));
    setup.recover("needless").await;
    post(setup, "needless", "resolve", &json!({}));
    let fix = setup.wait_for("needless", "Withdrawn").await;
    assert_eq!(
        setup.gitea.get(&format!("/pulls/{number}")).body["state"],
        "closed",
        "{fix}"
    );
    let comments = setup.gitea.get(&format!("/pulls/{number}/reviews")).text;
    assert_eq!(
        comments.matches("resolved without this change").count(),
        1,
        "{comments}"
    );
}

pub(super) async fn application_is_synced(setup: &Setup) {
    report_sync(setup, "synced");
    setup.wait_for("synced", "WaitingForApproval").await;
    post(setup, "synced", "fixes", &json!({"actions": [{"type": "ArgoSyncApp"}]}));
    let target = format!(
        "/api/v1/incidents/{}/fixes?namespace=synced",
        setup.incident("synced").unwrap()
    );
    let in_state = async |state: &str| {
        let is_reached = |fix: &Value| fix["title"] == "Sync Application synced" && fix["state"] == state;
        setup
            .server
            .wait_until(&target, |fixes| is_reached(&fixes.body["spec"]["items"][0]))
            .await;
        setup.server.get(&target).body["spec"]["items"][0].clone()
    };
    let fix = in_state("WaitingForApproval").await;
    let request = format!("/api/v1/approvals/{}", fix["approval"]["name"].as_str().unwrap());
    setup
        .server
        .wait_until(&format!("{request}?namespace=synced"), |found| found.status == 200)
        .await;
    let vote = json!({"approver": MIRA, "planHash": fix["approval"]["planHash"]}).to_string();
    let response = setup
        .server
        .post(MIRA, &format!("{request}/approve?namespace=synced"), &vote);
    assert_eq!(response.status, 200, "{response:?}");
    in_state("Verifying").await;
    let application: Value =
        serde_json::from_str(&setup.kubectl("-n argocd get application synced -o json", "")).unwrap();
    let (operation, status) = (&application["operation"], &application["status"]);
    assert_eq!(operation["sync"], json!({"revision": status["sync"]["revision"]}));
    assert_eq!(status["operationState"], Value::Null);
    setup.kubectl("apply --server-side -f FILE", &manifest("synced", "1"));
    setup.kubectl("-n synced scale replicaset web-1 --replicas 1", "");
    setup.recover("synced").await;
    let end = json!({"operation": null, "status": {"operationState": {"phase": "Succeeded", "operation": operation}}});
    setup.kubectl(
        "-n argocd patch application synced --type merge --patch-file FILE",
        &end.to_string(),
    );
    assert_eq!(in_state("Fixed").await["canUndo"], false);
}

fn post(setup: &Setup, namespace: &str, operation: &str, body: &Value) {
    let target = format!(
        "/api/v1/incidents/{}/{operation}?namespace={namespace}",
        setup.incident(namespace).unwrap()
    );
    let response = setup.server.post(TOMASZ, &target, &body.to_string());
    assert!(response.status < 300, "{response:?}");
}
