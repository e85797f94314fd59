use super::objects::{deployment, template, with, workload};
use opsdeck_remediation::{Tool, availability, manager};
use serde_json::{Value, json};

fn managed_by(metadata: &Value) -> Option<String> {
    Some(manager::of(metadata)?.warning.split('.').next()?.to_owned())
}

#[test]
fn manager_is_found_in_metadata() {
    let instance = json!({"app.kubernetes.io/instance": "web"});
    let release = json!({"meta.helm.sh/release-name": "web"});
    for (metadata, expected) in [
        (
            json!({"annotations": {"argocd.argoproj.io/tracking-id": "web:apps/Deployment:shop/web"}}),
            "Argo CD, application web",
        ),
        (
            json!({"labels": {"argocd.argoproj.io/instance": "web"}}),
            "Argo CD, application web",
        ),
        (
            json!({"labels": instance, "managedFields": [{"manager": "argocd-controller"}]}),
            "Argo CD, application web",
        ),
        (
            json!({"labels": {"kustomize.toolkit.fluxcd.io/name": "apps"}}),
            "Flux, Kustomization apps",
        ),
        (
            json!({"labels": {"helm.toolkit.fluxcd.io/name": "web"}, "annotations": release}),
            "Flux, HelmRelease web",
        ),
        (json!({"annotations": release}), "Helm, release web"),
        (
            json!({"labels": instance, "managedFields": [{"manager": "helm"}]}),
            "Helm, release web",
        ),
    ] {
        assert_eq!(managed_by(&metadata).as_deref(), Some(expected), "{metadata}");
    }
    assert_eq!(
        managed_by(&json!({"labels": instance, "managedFields": [{"manager": "kubectl"}]})),
        None
    );
}

#[test]
fn manager_reverts_patches_but_no_restart() {
    let mut world = deployment();
    world.0[0]["metadata"]["labels"]["argocd.argoproj.io/instance"] = "store".into();
    assert_eq!(
        world.prepare("RollbackDeployment", &[]).manager.unwrap().tool,
        Tool::ArgoCd
    );
    assert_eq!(world.prepare("RestartDeployment", &[]).manager, None);
}

/// Describes a change of a workload with 9 replicas, of which `available` serve.
fn serving(kind: &str, available: u32, spec: Value) -> String {
    let status = json!({"availableReplicas": available, "readyReplicas": available});
    let before = with(
        workload(kind, "web"),
        json!({"spec": {"replicas": 9}, "status": status}),
    );
    availability::describe(&before, &with(before.clone(), json!({"spec": spec})))
        .unwrap()
        .into()
}

#[test]
fn rolling_update_keeps_minimum() {
    let limit = |limit: Value| json!({"rollingUpdate": {"maxUnavailable": limit}});
    for (kind, available, strategy, expected) in [
        ("Deployment", 9, Value::Null, "At least 7 of 9 "),
        ("Deployment", 6, Value::Null, "At least 6 of 9 "),
        ("Deployment", 0, Value::Null, "All pods may be unavailable "),
        ("Deployment", 9, limit(1.into()), "At least 8 of 9 "),
        ("Deployment", 9, limit("50%".into()), "At least 5 of 9 "),
        ("Deployment", 9, json!({"type": "Recreate"}), "No pod is available "),
        ("StatefulSet", 9, Value::Null, "At least 8 of 9 "),
    ] {
        let text = serving(
            kind,
            available,
            json!({"strategy": strategy, "template": template("web:3")}),
        );
        assert!(text.starts_with(expected), "{text}");
    }
}

#[test]
fn scaling_keeps_other_replicas() {
    let serving = |replicas: u32| serving("Deployment", 9, json!({"replicas": replicas}));
    assert_eq!(serving(0), "No replicas stay available.");
    assert_eq!(serving(3), "3 of 9 replicas stay available.");
    assert_eq!(serving(12), "All 9 available replicas stay up.");
}
