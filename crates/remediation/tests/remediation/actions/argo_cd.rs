//! The limits of a sync.

use super::{World, assert_contains, objects::deployment};
use serde_json::{Value, json};

/// Returns the Deployment shop/web and its Application, to which `change` is applied.
fn world(change: Value) -> World {
    let mut web = deployment().0.swap_remove(0);
    web["metadata"]["annotations"]["argocd.argoproj.io/tracking-id"] = "store:apps/Deployment:shop/web".into();
    let mut application = json!({
        "apiVersion": "argoproj.io/v1alpha1", "kind": "Application",
        "metadata": {"namespace": "argocd", "name": "store", "uid": "1"},
        "spec": {"destination": {"name": "in-cluster"}},
        "status": {"sync": {"status": "OutOfSync", "revision": "1a2b3c4"}, "resources": [member("shop")]},
    });
    json_patch::merge(&mut application, &change);
    World(vec![web, application])
}

fn member(namespace: &str) -> Value {
    json!({"group": "apps", "kind": "Deployment", "namespace": namespace, "name": "web"})
}

#[test]
fn sync_keeps_revision_options_and_namespace() {
    let options = json!(["ServerSideApply=true"]);
    for (change, expected) in [
        (
            json!({"spec": {"syncPolicy": {"syncOptions": options}}}),
            json!({"revision": "1a2b3c4", "syncOptions": options}),
        ),
        (
            json!({"status": {"resources": [member("shop"), member("bank")]}}),
            json!({"revision": "1a2b3c4", "resources": [member("shop")]}),
        ),
        (
            json!({"spec": {"sources": [{}, {}]}, "status": {"sync": {"revisions": ["1.0", "a"]}}}),
            json!({"revisions": ["1.0", "a"]}),
        ),
    ] {
        let mut world = world(change);
        let fix = world.prepare("ArgoSyncApp", &[("revision", "HEAD")]);
        world.patch(&fix);
        assert_eq!(world.0[1]["operation"]["sync"], expected);
        assert!(fix.caution.is_some() && fix.manager.is_none() && !fix.is_reversible);
        assert!(!json!(fix).to_string().contains("destination"), "{fix:?}");
    }
}

#[test]
fn sync_needs_the_idle_owner() {
    for (change, reason) in [
        (json!({"metadata": {"name": "other"}}), "no single"),
        (json!({"status": {"resources": [member("bank")]}}), "no single"),
        (json!({"spec": {"destination": {"name": "staging"}}}), "no single"),
        (json!({"operation": {"sync": {}}}), "Let it end first"),
        (json!({"status": {"sync": {"status": "Unknown"}}}), "has not compared"),
    ] {
        assert_contains(&world(change).refusal("ArgoSyncApp", &[]), reason);
    }
    let mut world = world(json!({}));
    assert_contains(
        &world.refusal("ArgoSyncApp", &[("revision", "draft")]),
        "only the revision",
    );
    world.0.push(world.0[1].clone());
    world.0[2]["metadata"]["namespace"] = "tenant".into();
    assert_contains(&world.refusal("ArgoSyncApp", &[]), "no single");
}

#[test]
fn self_heal_elsewhere_gets_no_warning() {
    for (cluster, warns) in [("in-cluster", true), ("staging", false)] {
        let spec = json!({"destination": {"name": cluster}, "syncPolicy": {"automated": {"selfHeal": true}}});
        let fix = world(json!({"spec": spec})).prepare("ScaleDeployment", &[("replicas", "5")]);
        assert_eq!(fix.warnings.join(" ").contains("has self-heal"), warns, "{fix:?}");
    }
}
