use super::{
    World, action, assert_contains, changed_lines,
    objects::{condition, deployment, job, object, owned, pod, stateful_set, template, with, workload},
    titles,
};
use opsdeck_remediation::{Request, Rights, Risk, Wait};
use serde_json::{Value, json};

#[test]
fn rollback_restores_template_without_hash() {
    let fix = deployment().prepare("RollbackDeployment", &[]);
    assert_eq!(fix.title, "Roll back web to 1");
    assert_eq!(
        changed_lines(&fix),
        [
            "+ env:",
            "+ MODE: safe",
            "- image: web:2",
            "+ image: web:1",
            "+ imagePullSecrets:",
            "+ registry:"
        ]
    );
    assert_eq!(
        fix.commands,
        ["kubectl rollout undo -n shop deployment/web --to-revision=1"]
    );
    assert_eq!(
        fix.undo_commands,
        ["kubectl rollout undo -n shop deployment/web --to-revision=2"]
    );
    assert_eq!((fix.risk, fix.rights), (Risk::Medium, Rights::Workloads));
}

#[test]
fn undo_keeps_changes_of_others() {
    let mut world = deployment();
    let fix = world.prepare("RollbackDeployment", &[]);
    world.patch(&fix);
    world.0[0]["spec"]["template"]["spec"]["containers"][0]["image"] = "web:3".into();
    let undo = world.undo(&fix).unwrap();
    assert_contains(
        &undo.warnings[0],
        "spec.template.spec.containers[app].image of Deployment web stays",
    );
    world.patch(&undo);
    let container = json!({"name": "app", "image": "web:3", "env": []});
    assert_eq!(world.0[0]["spec"]["template"]["spec"]["containers"][0], container);
    let refusal = world.undo(&fix).unwrap_err();
    assert_contains(&refusal.reason, "nothing to undo");
    assert!(refusal.is_needless);
}

#[test]
fn undo_removes_limit_that_was_absent() {
    let mut world = deployment();
    let fix = world.prepare("AdjustResources", &[("memory_limit", "1Gi")]);
    world.patch(&fix);
    world.0[0]["spec"]["template"]["spec"]["containers"][0]["resources"]["limits"]["cpu"] = "1".into();
    assert_eq!(changed_lines(&world.undo(&fix).unwrap()), ["- memory: 1Gi"]);
}

#[test]
fn title_names_only_changed_resources() {
    let mut world = deployment();
    world.0[0]["spec"]["template"]["spec"]["containers"][0]["resources"]["requests"]["cpu"] = "100m".into();
    let fix = world.prepare("AdjustResources", &[("memory_limit", "1Gi"), ("cpu_request", "100m")]);
    assert_eq!(fix.title, "Set memory limit to 1Gi in Deployment web");
}

#[test]
fn stuck_pod_is_deleted_after_patch() {
    let mut world = stateful_set();
    let fix = world.prepare("RollbackStatefulSet", &[]);
    assert_eq!(
        titles(&fix),
        ["Roll back StatefulSet db to revision 1", "Delete Pod db-1"]
    );
    assert_eq!(fix.operations[1].wait, Wait::Observed);

    world.patch(&fix);
    world.0[2]["metadata"]["labels"]["controller-revision-hash"] = "db-r1".into();
    let undo = world.undo(&fix).unwrap();
    assert_eq!(
        titles(&undo),
        ["Restore the old values of StatefulSet db", "Delete Pod db-1"]
    );
}

#[test]
fn stuck_pod_is_deleted_only_once() {
    let actions = [
        action("RollbackStatefulSet", &[]),
        action("DeleteStatefulSetPod", &[("pod", "db-1")]),
    ];
    let fix = stateful_set().prepare_all(&actions).unwrap();
    let waits: Vec<_> = fix.operations.iter().map(|operation| operation.wait).collect();
    assert_eq!(waits, [Wait::Nothing, Wait::Observed]);
}

#[test]
fn pods_belong_by_owner_reference() {
    let world = deployment();
    let fix = world.prepare("DeletePod", &[]);
    assert_eq!(titles(&fix), ["Delete Pod web-2-b"]);
    assert_eq!(fix.availability.unwrap(), "1 of 2 replicas stay available.");
    assert_contains(
        &world.refusal("DeletePod", &[("pod", "web-admin-7-a")]),
        "has no pod web-admin-7-a",
    );
}

#[test]
fn fix_stays_within_namespace_and_node() {
    let mut world = deployment();
    assert_eq!(
        world.prepare("CordonNode", &[("node", "node-1")]).commands,
        ["kubectl cordon node/node-1"]
    );
    assert_contains(
        &world.refusal("CordonNode", &[("node", "node-2")]),
        "not the node of this incident",
    );
    world.0[0]["metadata"]["namespace"] = "bank".into();
    assert_contains(
        &world.refusal("RestartDeployment", &[]),
        "not in the namespace of the fix",
    );
    let node = World(vec![
        object("Node", "node-1", json!({})),
        object("ConfigMap", "app", json!({})),
    ]);
    assert_contains(
        &node.refusal("PatchConfig", &[("configmap", "app"), ("a", "b")]),
        "A fix of a node cannot",
    );
}

#[test]
fn drain_leaves_pods_that_cannot_move() {
    let foreign = with(
        pod("other", "ReplicaSet", "other-1", true),
        json!({"metadata": {"namespace": "bank"}}),
    );
    let mut world = World(vec![
        object("Node", "node-1", json!({"spec": {}})),
        foreign,
        pod("agent", "DaemonSet", "agent", true),
        object("Pod", "bare", json!({})),
        pod("db-0", "StatefulSet", "db", true),
        workload("StatefulSet", "db"),
    ]);
    let fix = world.prepare("DrainNode", &[("node", "node-1")]);
    assert_eq!(
        titles(&fix),
        ["Cordon Node node-1", "Evict Pod bank/other", "Evict Pod shop/db-0"]
    );
    assert_contains(&fix.warnings[0], "shop/bare stays");
    world.0.reverse();
    let of_workload = world.prepare("DrainNode", &[("node", "node-1")]);
    assert_eq!(titles(&of_workload), ["Cordon Node node-1", "Evict Pod shop/db-0"]);
}

#[test]
fn retry_creates_before_it_deletes() {
    let name = "n".repeat(63);
    let world = World(vec![job(&name, "Failed")]);
    let fix = world.prepare("RetryJob", &[]);
    let (Request::Create { manifest }, Request::Delete { .. }) =
        (&fix.operations[0].request, &fix.operations[1].request)
    else {
        panic!("{fix:?}");
    };
    assert_eq!(manifest["spec"], json!({"template": template("web:1")}));
    assert_eq!(fix.operations[0].object.name.len(), 63);
    assert_eq!(world.prepare("RetryJob", &[]).hash(), fix.hash());
    assert_contains(
        &World(vec![job("new", "Suspended")]).refusal("RetryJob", &[]),
        "has not failed",
    );
}

#[test]
fn earlier_job_replaces_jobs_that_cannot_start() {
    let cron_job = object(
        "CronJob",
        "report",
        json!({"spec": {"jobTemplate": {"spec": {"template": template("web:2")}}}}),
    );
    let run = |name, image| {
        owned(
            object("Job", name, json!({"spec": {"template": template(image)}})),
            "CronJob",
            "report",
        )
    };
    let waiting = json!({"status": {"containerStatuses": [{"state": {"waiting": {"reason": "ErrImagePull"}}}]}});
    let world = World(vec![
        cron_job,
        owned(job("good", "Complete"), "CronJob", "report"),
        run("stuck", "web:2"),
        with(pod("stuck-a", "Job", "stuck", false), waiting),
        with(run("running", "web:2"), condition("Other")),
        pod("running-a", "Job", "running", true),
        job("foreign", "Complete"),
    ]);
    let fix = world.prepare("ReplaceCronJobTemplate", &[("job", "good")]);
    assert_eq!(
        changed_lines(&fix),
        ["- image: web:2", "+ image: web:1", "- kind: Job", "- name: stuck"]
    );
    assert_eq!((fix.risk, fix.rights), (Risk::Medium, Rights::Workloads));
    assert_contains(
        &world.refusal("ReplaceCronJobTemplate", &[("job", "foreign")]),
        "does not belong",
    );
}

#[test]
fn scaling_warns_of_autoscaler() {
    let autoscaler = |kind| {
        let spec = json!({"scaleTargetRef": {"kind": kind, "name": "web"}, "maxReplicas": 2});
        object("HorizontalPodAutoscaler", "web", json!({"spec": spec}))
    };
    let warnings = |kind| {
        let world = World(vec![workload("Deployment", "web"), autoscaler(kind)]);
        world.prepare("ScaleDeployment", &[("replicas", "5")]).warnings
    };
    assert_contains(&warnings("Deployment")[0], "will change them again");
    assert!(warnings("StatefulSet").is_empty());
}

#[test]
fn configuration_is_restored_before_restart() {
    let mut world = deployment();
    world.0[0]["spec"]["template"]["spec"]["volumes"] = json!([{"name": "a", "configMap": {"name": "app"}}]);
    world
        .0
        .push(object("ConfigMap", "app", json!({"data": {"app.ini": "a\nb\nc\n"}})));
    let fix = world.prepare("PatchConfig", &[("configmap", "app"), ("app.ini", "a\nit's\nc\n")]);
    assert_eq!(fix.title, "Set app.ini in ConfigMap app, then restart Deployment web");
    assert_eq!(changed_lines(&fix)[..2], ["- b", "+ it's"]);
    let patch = r#"'{"data":{"app.ini":"a\nit'\''s\nc\n"}}'"#;
    assert_eq!(
        fix.commands[0],
        format!("kubectl patch -n shop configmap/app --type=merge -p {patch}")
    );
    world.patch(&fix);
    let undo = world.undo(&fix).unwrap();
    let kinds: Vec<_> = undo.operations.iter().map(|operation| &operation.object.kind).collect();
    assert_eq!(kinds, ["ConfigMap", "Deployment"]);
}

#[test]
fn values_of_secrets_are_never_stored() {
    let secret = |name, data: Value| object("Secret", name, json!({"data": data}));
    let world = World(vec![
        workload("Deployment", "web"),
        secret("login", json!({"password": "b2xk"})),
        secret("next", json!({"password": "bmV3"})),
        secret("empty", Value::Null),
    ]);
    let fix = world.prepare("RotateSecret", &[("secret", "login"), ("sourceSecret", "next")]);
    let stored = json!(fix).to_string();
    assert!(!stored.contains("b2xk") && !stored.contains("bmV3"), "{stored}");
    assert_eq!(
        changed_lines(&fix),
        ["- password: (hidden)", "+ password: (from Secret next)"]
    );
    let into_empty = world.prepare("RotateSecret", &[("secret", "empty"), ("sourceSecret", "next")]);
    assert_eq!(into_empty.operations.len(), 1);
    assert_contains(
        &world.refusal("RotateSecret", &[("secret", "login"), ("sourceSecret", "empty")]),
        "no values",
    );
    assert_contains(
        &world.refusal("RotateSecret", &[("secret", "login"), ("password", "new")]),
        "never stores",
    );
}

#[test]
fn backend_without_service_stays() {
    let paths = json!([
        {"backend": {"resource": {"kind": "Bucket", "name": "assets"}}},
        {"backend": {"service": {"name": "old", "port": {"number": 80}}}},
    ]);
    let world = World(vec![
        object(
            "Ingress",
            "web",
            json!({"spec": {"rules": [{"host": "a"}, {"http": {"paths": paths}}]}}),
        ),
        object("Service", "new", json!({"spec": {"ports": [{"port": 80}]}})),
    ]);
    let fix = world.prepare("UpdateIngress", &[("backendService", "new")]);
    assert_eq!(changed_lines(&fix), ["- name: old", "+ name: new"]);
    assert_contains(
        &world.refusal("UpdateIngress", &[("backendService", "typo")]),
        "Service typo does not exist",
    );
    let snippet = [("annotation.nginx.ingress.kubernetes.io/server-snippet", "return 200;")];
    assert_contains(&world.refusal("UpdateIngress", &snippet), "new privileges");
}

#[test]
fn manifest_must_be_restricted() {
    let apply = |manifest: &Value| {
        let config = object(
            "ConfigMap",
            "fix",
            json!({"data": {"manifest.yaml": manifest.to_string()}}),
        );
        let world = World(vec![workload("Deployment", "web"), config]);
        world.prepare_all(&[action("ApplyManifest", &[("configmap", "fix")])])
    };
    let mut restricted = workload("Deployment", "helper");
    restricted["spec"]["template"]["spec"]["containers"][0]["securityContext"] = json!({
        "allowPrivilegeEscalation": false, "runAsNonRoot": true, "capabilities": {"drop": ["ALL"]},
        "seccompProfile": {"type": "RuntimeDefault"},
    });
    assert_eq!(apply(&restricted).unwrap().title, "Create Deployment helper");
    let pod = |fields: Value| with(restricted.clone(), json!({"spec": {"template": {"spec": fields}}}));
    for (manifest, reason) in [
        (workload("Deployment", "helper"), "runAsNonRoot is not true"),
        (pod(json!({"serviceAccountName": "admin"})), "service account admin"),
        (pod(json!({"hostPID": true})), "hostPID"),
        (
            with(restricted.clone(), json!({"apiVersion": "example.com/v1"})),
            "does not apply",
        ),
        (
            with(restricted.clone(), json!({"metadata": {"namespace": "bank"}})),
            "not in the namespace",
        ),
        (object("Secret", "token", json!({})), "does not apply"),
        (
            object("ConfigMap", "chatcli-operator-config", json!({})),
            "belongs to Opsdeck",
        ),
        (json!([1]), "must hold one object"),
    ] {
        assert_contains(&apply(&manifest).unwrap_err().reason, reason);
    }
}
