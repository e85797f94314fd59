use super::diff;
use crate::fixes::requests::ApprovalContext;
use opsdeck_api::approval::{ApprovalDiff, LineChange};
use opsdeck_resources::{
    ActionType as A, ApprovalState, Deployment, RemediationPlan, ReplicaSet,
    remediation_plan::{ContainerResources, ResourceSnapshot},
};
use opsdeck_testkit::fixtures::{Fixture, action, deployment, incident, noon, plan, request};
use serde_json::{Value, json};

/// Returns revision 48 of Deployment `checkout`.
fn checkout() -> Fixture<Deployment> {
    deployment(4, &["api"]).annotated("deployment.kubernetes.io/revision", "48")
}

fn replica_set(revision: u32, ready: i32, container: &Value) -> ReplicaSet {
    let set = json!({
        "metadata": {
            "name": format!("checkout-{revision}"), "namespace": "shop",
            "annotations": {"deployment.kubernetes.io/revision": revision.to_string()},
            "ownerReferences": [{"apiVersion": "apps/v1", "kind": "Deployment", "name": "checkout", "uid": "1"}],
        },
        "spec": {"template": {"metadata": {"labels": {"pod-template-hash": "1"}}, "spec": {"containers": [container]}}},
        "status": {"readyReplicas": ready},
    });
    serde_json::from_value(set).unwrap()
}

/// Returns the diff of one action on a Deployment.
fn changes(deployment: &Deployment, kind: A, params: &[(&str, &str)], revisions: &[ReplicaSet]) -> ApprovalDiff {
    let issue = incident();
    let context = ApprovalContext {
        issue: Some(&issue),
        deployment: Some(deployment),
        ..ApprovalContext::default()
    };
    diff(&request().with_action(action(kind, params)), &context, revisions.iter())
}

fn text(diff: &ApprovalDiff) -> Vec<String> {
    let lines = diff.lines.iter().map(|line| {
        let sign = match line.change {
            LineChange::Unchanged => ' ',
            LineChange::Removed => '-',
            LineChange::Added => '+',
        };
        format!("{sign} {}", line.text)
    });
    lines.collect()
}

#[test]
fn rollback_restores_template_of_revision() {
    let env = |value: &str| json!([{"name": "API_TOKEN", "value": value}, {"name": "LEVEL", "value": "info"}]);
    let current = checkout().with_pod(|pod| {
        pod.containers[0].env = serde_json::from_value(env("new-S3CR3T")).unwrap();
    });
    let older = |image: &str| json!({"name": "api", "image": image, "env": env("old-S3CR3T")});
    let revisions = [
        replica_set(46, 3, &older("reg.example/api:39")),
        replica_set(47, 0, &older("reg.example/api:40")),
        replica_set(48, 1, &older("reg.example/api:41")),
    ];
    let rollback = |to: &str| changes(&current, A::RollbackDeployment, &[("toRevision", to)], &revisions);
    let diff = rollback("healthy");
    assert_eq!(
        text(&diff),
        [
            "- revision: 48",
            "+ revision: 46",
            "  replicas: 4",
            "  containers:",
            "    api:",
            "      env:",
            "-       API_TOKEN: ***",
            "+       API_TOKEN: ***",
            "-     image: reg.example/api:41",
            "+     image: reg.example/api:39",
            "-     resources:",
            "-       limits:",
            "-         memory: 512Mi",
        ]
    );
    assert_eq!(
        diff.undo,
        ["kubectl rollout undo -n shop deployment/checkout --to-revision=48"]
    );
    for (to, revision) in [("previous", 47), ("", 47), ("46", 46)] {
        assert_eq!(text(&rollback(to))[1], format!("+ revision: {revision}"), "{to}");
    }
}

#[test]
fn impossible_rollback_is_explained() {
    let note = |to: &str, revisions: &[ReplicaSet]| {
        let diff = changes(&checkout(), A::RollbackDeployment, &[("toRevision", to)], revisions);
        assert_eq!(diff.lines, []);
        opsdeck_api::Phrase::join(diff.notes, "").to_string()
    };
    let only = [replica_set(48, 1, &json!({"name": "api"}))];
    assert!(note("12", &only).contains("revision 12 does not exist"));
    assert!(note("previous", &only).contains("no earlier revision"));
    assert!(note("previous", &[]).contains("ReplicaSets cannot be read"));
}

#[test]
fn new_limit_is_shown_with_its_container() {
    let diff = changes(&checkout(), A::AdjustResources, &[("memory_limit", "1Gi")], &[]);
    assert_eq!(
        text(&diff),
        [
            "  revision: 48",
            "  replicas: 4",
            "  containers:",
            "    api:",
            "      image: reg.example/api:41",
            "      resources:",
            "        limits:",
            "-         memory: 512Mi",
            "+         memory: 1Gi",
        ]
    );
    let missing = [("container", "side"), ("memory_limit", "1Gi")];
    let diff = changes(&checkout(), A::AdjustResources, &missing, &[]);
    assert_eq!(
        diff.notes,
        ["The change of resources will fail, because there is no container side."]
    );
}

#[test]
fn scaling_is_undone_with_old_number() {
    let diff = changes(&checkout(), A::ScaleDeployment, &[("replicas", "6")], &[]);
    assert_eq!(text(&diff), ["  revision: 48", "- replicas: 4", "+ replicas: 6"]);
    assert_eq!(diff.undo, ["kubectl scale -n shop deployment/checkout --replicas=4"]);
}

#[test]
fn restart_has_nothing_to_undo() {
    let diff = changes(&checkout(), A::RestartDeployment, &[], &[]);
    assert!(
        text(&diff)[2].starts_with("+ kubectl.kubernetes.io/restartedAt"),
        "{:?}",
        text(&diff)
    );
    assert_eq!(diff.undo, Vec::<String>::new());
    assert!(diff.availability.unwrap().contains(" are replaced"));
}

#[test]
fn action_on_other_object_changes_no_line() {
    let params = [("configmap", "app"), ("LEVEL", "debug")];
    let diff = changes(&checkout(), A::PatchConfig, &params, &[]);
    assert_eq!((diff.lines, diff.notes, diff.availability), (vec![], vec![], None));
}

/// Returns the diff of a request whose plan has started. The Deployment has changed meanwhile.
fn changes_of_started_plan(plan: &RemediationPlan) -> ApprovalDiff {
    let (issue, deployment) = (incident(), checkout());
    let context = ApprovalContext {
        issue: Some(&issue),
        plan: Some(plan),
        deployment: Some(&deployment),
        ..ApprovalContext::default()
    };
    let request = request()
        .state(ApprovalState::Approved)
        .with_action(action(A::AdjustResources, &[("memory_limit", "768Mi")]));
    diff(&request, &context, std::iter::empty())
}

#[test]
fn started_plan_is_compared_with_its_snapshot() {
    let started = plan().with(|plan| plan.status.get_or_insert_default().started_at = Some(noon()));
    let unknown = changes_of_started_plan(&started);
    assert!(
        unknown.notes[0].starts_with("The previous values are unknown"),
        "{:?}",
        unknown.notes
    );

    let recorded = started.with(|plan| {
        let limits = ContainerResources {
            memory_limit: "256Mi".into(),
            ..ContainerResources::default()
        };
        plan.status.get_or_insert_default().preflight_snapshot = Some(Box::new(ResourceSnapshot {
            replicas: 2,
            container_resources: [("api".to_owned(), limits)].into(),
            ..ResourceSnapshot::default()
        }));
    });
    let diff = changes_of_started_plan(&recorded);
    let changed = ["-         memory: 256Mi", "+         memory: 768Mi"];
    assert!(text(&diff).ends_with(&changed.map(str::to_owned)), "{:?}", text(&diff));
    assert_eq!((diff.notes, diff.undo), (vec![], vec![]));
}

#[test]
fn rejected_request_changes_nothing() {
    let request = request()
        .state(ApprovalState::Rejected)
        .with_action(action(A::ScaleDeployment, &[("replicas", "6")]));
    let deployment = checkout();
    let context = ApprovalContext {
        deployment: Some(&deployment),
        ..ApprovalContext::default()
    };
    let diff = diff(&request, &context, std::iter::empty());
    assert_eq!(diff.lines, []);
    assert_eq!(diff.notes, ["The fix will not run, so nothing changes."]);
}
