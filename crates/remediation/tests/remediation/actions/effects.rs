//! The costs of a fix besides its diff, and the remarks on a fix that a person has proposed.

use super::{
    World, assert_contains, context,
    objects::{deployment, pod, stateful_set},
};
use opsdeck_diagnosis::Cluster;
use opsdeck_remediation::PreparedFix;
use serde_json::{Value, json};

const LOSS: &str = "deletes the emptyDir spool of 2 pods, which an undo cannot restore";

fn effects(fix: &PreparedFix) -> Vec<&str> {
    fix.effects.iter().map(|effect| effect.text.as_str()).collect()
}

fn with_spool(edit: impl Fn(&mut Value)) -> World {
    let mut world = deployment();
    for pod in &mut world.0[3..5] {
        pod["spec"]["volumes"] = json!([{"name": "spool", "emptyDir": {}}]);
        pod["spec"]["containers"][0]["volumeMounts"] = json!([{"name": "spool", "mountPath": "/tmpl/cache"}]);
        edit(pod);
    }
    world
}

#[test]
fn rollback_names_loss_edits_and_pods() {
    let fix = with_spool(|_| {}).prepare("RollbackDeployment", &[]);
    let edits = "reverts the change to the variable MODE and the imagePullSecrets[registry]";
    assert_eq!(effects(&fix), [LOSS, edits, "terminates 2 pods of Deployment web"]);
    assert_contains(&fix.undo, LOSS);
}

#[test]
fn each_end_of_pod_loses_data() {
    let world = with_spool(|_| {});
    assert!(world.prepare("RestartDeployment", &[]).destroys_data());
    assert!(world.prepare("DeletePod", &[("pod", "web-2-b")]).destroys_data());
    assert!(world.prepare("ScaleDeployment", &[("replicas", "1")]).destroys_data());
    assert_eq!(world.prepare("ScaleDeployment", &[("replicas", "3")]).effects, []);
}

#[test]
fn some_empty_dirs_hold_no_data() {
    let edits: [fn(&mut Value); 5] = [
        |pod| pod["spec"]["containers"][0]["volumeMounts"][0]["mountPath"] = "/tmp".into(),
        |pod| pod["spec"]["containers"][0]["volumeMounts"][0]["mountPath"] = "/var/cache/nginx".into(),
        |pod| pod["spec"]["containers"][0]["volumeMounts"][0]["readOnly"] = true.into(),
        |pod| pod["spec"]["containers"][0]["name"] = "injected".into(),
        |pod| pod["status"]["containerStatuses"] = json!([{"name": "app", "state": {"waiting": {}}}]),
    ];
    for (number, edit) in edits.into_iter().enumerate() {
        assert!(
            !with_spool(edit).prepare("RestartDeployment", &[]).destroys_data(),
            "{number}"
        );
    }
}

#[test]
fn pods_of_restored_revision_stay() {
    let mut world = deployment();
    world.0[3] = pod("web-1-a", "ReplicaSet", "web-1", true);
    assert_eq!(
        effects(&world.prepare("RollbackDeployment", &[]))[1..],
        ["terminates 1 pod of Deployment web"]
    );
    assert_eq!(
        effects(&stateful_set().prepare("RollbackStatefulSet", &[])),
        ["terminates 1 pod of StatefulSet db"]
    );
}

#[test]
fn downtime_is_that_of_last_start() {
    let mut world = deployment();
    world.0[0]["spec"]["strategy"]["type"] = "Recreate".into();
    world.0[3]["metadata"]["creationTimestamp"] = "2026-09-23T10:00:00Z".into();
    world.0[3]["status"]["conditions"][0]["lastTransitionTime"] = "2026-09-23T10:00:42Z".into();
    assert_eq!(
        effects(&world.prepare("RestartDeployment", &[]))[0],
        "leaves no pod available until a new one is ready, which last took 42 s"
    );
}

#[test]
fn new_loss_needs_new_approval() {
    let [mut approved, current] = [deployment(), with_spool(|_| {})].map(|it| it.prepare("RestartDeployment", &[]));
    assert!(approved.update_warnings(&current, false).is_some());
}

#[test]
fn requested_fix_shows_the_hold() {
    let mut world = deployment();
    world.0[0]["metadata"]["annotations"]["opsdeck.io/hold"] = "OPS-12".into();
    let mut cluster = Cluster::default();
    for object in &world.0 {
        cluster.add_trimmed(object["kind"].as_str().unwrap(), object).unwrap();
    }
    for fix in [
        world.prepare("RollbackDeployment", &[]),
        world.prepare("DeletePod", &[("pod", "web-2-b")]),
    ] {
        let remarks = fix.remarks(&cluster, None, context().time, context().time);
        let quotes: Vec<_> = remarks.iter().map(|it| it.quote.as_str()).collect();
        assert_eq!(quotes, ["OPS-12"], "{}", fix.title);
    }
}

#[test]
fn changed_container_is_no_sidecar() {
    let world =
        with_spool(|pod| pod["metadata"]["annotations"]["kubectl.kubernetes.io/default-container"] = "x".into());
    assert!(!world.prepare("RestartDeployment", &[]).destroys_data());
    assert!(world.prepare("RollbackDeployment", &[]).destroys_data());
}
