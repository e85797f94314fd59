use super::{
    World, action, assert_contains,
    objects::{deployment, object, with},
    titles,
};
use serde_json::{Value, json};

fn marked(metadata: Value) -> World {
    let mut world = deployment();
    json_patch::merge(&mut world.0[0], &json!({"metadata": metadata}));
    world
}

#[test]
fn pod_deletion_names_owner_of_workload() {
    for (metadata, owner) in [
        (json!({}), None),
        (
            json!({"annotations": {"meta.helm.sh/release-name": "web"}}),
            Some("Helm"),
        ),
        (
            json!({"labels": {"argocd.argoproj.io/instance": "web"}}),
            Some("Argo CD"),
        ),
        (
            json!({"labels": {"kustomize.toolkit.fluxcd.io/name": "web"}}),
            Some("Flux"),
        ),
        (
            json!({"managedFields": [{"manager": "rollouts-controller"}]}),
            Some("Argo Rollouts"),
        ),
    ] {
        assert_eq!(marked(metadata).prepare("DeletePod", &[]).owner.as_deref(), owner);
    }
}

#[test]
fn self_heal_advises_against_direct_fix() {
    for (automated, listed, advises) in [
        (json!({"selfHeal": true}), "web", true),
        (json!({"selfHeal": true}), "other", false),
        (json!({"selfHeal": true, "enabled": false}), "web", false),
        (json!({}), "web", false),
    ] {
        let mut world = marked(json!({"labels": {"argocd.argoproj.io/instance": "shop_store"}}));
        let fields = json!({
            "apiVersion": "argoproj.io/v1alpha1",
            "spec": {"syncPolicy": {"automated": automated}},
            "status": {"resources": [{"kind": "Deployment", "namespace": "shop", "name": listed}]},
        });
        world.0.push(object("Application", "store", fields));
        let warnings = world.prepare("RollbackDeployment", &[]).warnings.join(" ");
        assert_eq!(
            warnings.contains("Do not apply this fix directly"),
            advises,
            "{warnings}"
        );
    }
}

#[test]
fn declared_field_is_no_leftover() {
    let applied = json!({"spec": {"template": {"spec": {"imagePullSecrets": [{"name": "registry"}]}}}});
    let annotations = json!({"kubectl.kubernetes.io/last-applied-configuration": applied.to_string()});
    let fix = marked(json!({"annotations": annotations})).prepare("RollbackDeployment", &[]);
    assert_contains(
        &fix.warnings.join(" "),
        "needed: kubectl set env -n shop deployment/web -c app -- MODE-",
    );
}

#[test]
fn autoscaler_of_keda_gets_warning() {
    let owner = json!({"apiVersion": "keda.sh/v1alpha1", "kind": "ScaledObject", "name": "queue", "controller": true});
    let fields = json!({"metadata": {"ownerReferences": [owner]}, "spec": {"minReplicas": 1, "maxReplicas": 3}});
    let world = World(vec![object("HorizontalPodAutoscaler", "web", fields)]);
    let fix = world.prepare("AdjustHPA", &[("maxReplicas", "5")]);
    assert_contains(&fix.warnings[0], "Change ScaledObject queue instead.");
}

#[test]
fn containment_warns_only_of_waking_autoscaler() {
    let keda = json!({"apiVersion": "keda.sh/v1alpha1", "kind": "ScaledObject", "name": "queue", "controller": true});
    for (owners, min, expected) in [(json!([]), 1, false), (json!([]), 0, true), (json!([keda]), 1, true)] {
        let spec = json!({"minReplicas": min, "scaleTargetRef": {"kind": "Deployment", "name": "web"}});
        let (mut world, fields) = (
            deployment(),
            json!({"metadata": {"ownerReferences": owners}, "spec": spec}),
        );
        world.0.insert(1, object("HorizontalPodAutoscaler", "web", fields));
        let fix = world.prepare("ScaleDeployment", &[("replicas", "0"), ("containment", "true")]);
        assert_eq!(fix.warnings.concat().contains("Autoscaler"), expected, "{owners} {min}");
    }
}

#[test]
fn budget_protects_only_ready_pods() {
    let mut world = deployment();
    let budget = object("PodDisruptionBudget", "all", json!({"spec": {"selector": {}}}));
    world.0.push(budget.clone());
    let eviction = world.prepare("DeletePod", &[("pod", "web-2-a")]);
    assert_eq!(titles(&eviction), ["Evict Pod web-2-a"]);
    assert_eq!(eviction.equivalents()[0].action.as_str(), "DeletePod");

    *world.0.last_mut().unwrap() = with(budget, json!({"status": {"desiredHealthy": 2, "expectedPods": 2}}));
    assert_eq!(titles(&world.prepare("DeletePod", &[])), ["Delete Pod web-2-b"]);
    for (action, param) in [("DeletePod", ("pod", "web-2-a")), ("DrainNode", ("node", "node-1"))] {
        assert_contains(&world.refusal(action, &[param]), "budget all requires all of its pods");
    }
}

#[test]
fn rollback_warns_of_pruned_config_map() {
    for (existing, is_optional, warns) in [("new", false, true), ("old", false, false), ("new", true, false)] {
        let mut world = marked(json!({"labels": {"argocd.argoproj.io/instance": "store"}}));
        world.0[1]["spec"]["template"]["spec"]["containers"][0]["envFrom"] =
            json!([{"configMapRef": {"name": "old", "optional": is_optional}}]);
        world.0.push(object("ConfigMap", existing, json!({})));
        let warnings = world.prepare("RollbackDeployment", &[]).warnings.join(" ");
        assert_eq!(
            warnings.contains("ConfigMap old, which no longer exists"),
            warns,
            "{warnings}"
        );
    }
}

#[test]
fn helm_command_needs_annotation_without_flux() {
    let release = json!({"meta.helm.sh/release-name": "store"});
    for (metadata, has_command) in [
        (json!({"annotations": release}), true),
        (
            json!({"annotations": release, "labels": {"helm.toolkit.fluxcd.io/name": "store"}}),
            false,
        ),
        (
            json!({"annotations": release, "managedFields": [{"manager": "helm-controller"}]}),
            false,
        ),
        (
            json!({"labels": {"app.kubernetes.io/instance": "db"}, "managedFields": [{"manager": "helm"}]}),
            false,
        ),
    ] {
        let world = marked(metadata.clone());
        let mut fix = world.prepare("RollbackDeployment", &[]);
        fix.advise_on_release(None);
        assert_eq!(
            fix.warnings.concat().contains("helm rollback"),
            has_command,
            "{metadata}"
        );
        let refusal = world.prepare_all(&[action("HelmRollback", &[])]).unwrap_err();
        assert_eq!(refusal.command.is_some(), has_command, "{metadata}");
    }
}
