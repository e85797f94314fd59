//! The admission policies of the chart, on a real API server.

use super::{has_kind, objects};
use crate::{
    catalog::{address, issue},
    helm::render,
    objects::put,
    rbac::{NAMESPACE, apply_rbac},
    server::{KEYS, MIRA, TestServer},
    testbed::{ADMIN, TestCluster, wait_until},
};
use opsdeck_resources::Kind;
use serde_json::{Value, json};

const VALUES: &str = "
watchNamespaces: [shop]
admission: {enabled: true, exemptUsers: [backup], exemptGroups: [operators]}
";
/// Everybody has all rights of RBAC, so only the policies can refuse a request.
const TENANT: &str = "--as tenant --as-group system:masters";
const EXEMPT: [&str; 3] = [
    "--as system:serviceaccount:chatcli-system:opsdeck --as-group system:masters",
    "--as backup --as-group system:masters",
    "--as anybody --as-group operators --as-group system:masters",
];

/// Returns the error of a script, or an empty text if it succeeds.
fn run(cluster: &TestCluster, script: &str) -> String {
    let output = cluster.shell(script).output().unwrap();
    match output.status.success() {
        true => String::new(),
        false => String::from_utf8(output.stderr).unwrap(),
    }
}

/// Sends a request as a dry run, and checks that it is refused for this reason. Empty allows it.
#[track_caller]
fn assert_result(cluster: &TestCluster, user: &str, arguments: &str, reason: &str) {
    let error = run(cluster, &format!("kubectl -n shop --dry-run=server {user} {arguments}"));
    let is_expected = error.contains(reason) && error.is_empty() == reason.is_empty();
    assert!(is_expected, "{user} {arguments}: {error:?}");
}

fn create(object: &Value) -> String {
    format!("create -f - <<'END'\n{object}\nEND")
}

fn annotated_issue(annotation: &str) -> Value {
    let mut issue = issue();
    issue["apiVersion"] = Kind::Issue.api_version().into();
    issue["kind"] = "Issue".into();
    issue["metadata"] = json!({"name": "new", "annotations": {annotation: "{}"}});
    issue
}

#[test]
#[ignore = "needs helm"]
fn policies_are_off_by_default() {
    assert!(!has_kind(&objects("{}"), "ValidatingAdmissionPolicy"));
    let without_lists = "admission: {enabled: true, exemptUsers: null, exemptGroups: null}";
    assert!(has_kind(&objects(without_lists), "ValidatingAdmissionPolicy"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs kube-apiserver and helm"]
async fn policies_protect_records_and_audit_events() {
    let cluster = TestCluster::start().await;
    cluster.install_crds(|_| true).await;
    cluster.create_namespace("shop").await;
    cluster.create_namespace("unwatched").await;
    let kubeconfig = cluster.kubeconfig(&apply_rbac(&cluster).await);
    let mut incident = annotated_issue("opsdeck.io/notifications");
    let condition = json!({
        "type": "opsdeck.io/Counted", "status": "True", "reason": "Counted", "message": "",
        "lastTransitionTime": "2026-09-23T12:00:00Z",
    });
    incident["status"] = json!({"state": "Detected", "remediationAttempts": 0, "conditions": [condition]});
    put(&cluster.client(ADMIN).await, &address(Kind::Issue, "cart"), incident).await;

    let mut policies = render("opsdeck", NAMESPACE, VALUES).unwrap();
    policies.retain(|object| object["apiVersion"] == "admissionregistration.k8s.io/v1");
    let list = json!({"apiVersion": "v1", "kind": "List", "items": policies});
    assert_eq!(run(&cluster, &format!("kubectl {}", create(&list))), "");

    // The server works under the policies, and logs its event once.
    let controllers = crate::server::without_takeover();
    let args = ["--no-approval-controller", "--log-audit-events", controllers.as_str()];
    let server = TestServer::start_with(&kubeconfig, KEYS, &args).await;
    server.wait_until_ready().await;
    wait_until("the policy for records is active", async || {
        !run(
            &cluster,
            "kubectl -n shop --dry-run=server annotate issue cart opsdeck.io/fix=a",
        )
        .is_empty()
    })
    .await;
    let response = server.post(MIRA, "/api/v1/incidents/cart/acknowledge", "");
    assert_eq!(response.status, 200, "{response:?}");
    let events = server.get("/api/v1/audit").body;
    let event = events["items"][0]["name"].as_str().unwrap();
    wait_until("the event is logged, and its policy is active", async || {
        server.log().contains(event)
            && !run(&cluster, "kubectl -n shop --dry-run=server delete auditevents --all").is_empty()
    })
    .await;

    let (annotation, conditions) = (
        "Only Opsdeck writes the annotation",
        "Only Opsdeck writes the conditions",
    );
    let (change, deletion) = ("cannot be changed", "Only the retention");
    let patch_status = |status: Value| {
        format!(
            "patch issue cart --subresource status --type merge -p '{}'",
            json!({"status": status})
        )
    };
    let patch_event = |patch: Value| format!("patch auditevent {event} --type merge -p '{patch}'");
    let owner = json!({"apiVersion": "v1", "kind": "ConfigMap", "name": "gone", "uid": "gone"});
    let delete_event = format!("delete auditevent {event}");
    for (arguments, reason) in [
        (create(&annotated_issue("opsdeck.io/explanation-x")), annotation),
        ("annotate issue cart opsdeck.io/code-fix=a".into(), annotation),
        ("annotate issue cart opsdeck.io/of-a-later-release=a".into(), annotation),
        (
            "annotate issue cart --overwrite opsdeck.io/notifications=a".into(),
            annotation,
        ),
        ("annotate issue cart opsdeck.io/notifications-".into(), annotation),
        (patch_status(json!({"conditions": null})), conditions),
        (format!("label auditevent {event} hidden=true"), change),
        (patch_event(json!({"metadata": {"ownerReferences": [owner]}})), change),
        (delete_event.clone(), deletion),
    ] {
        assert_result(&cluster, TENANT, &arguments, reason);
        assert_result(&cluster, EXEMPT[0], &arguments, "");
    }
    for user in EXEMPT {
        assert_result(&cluster, user, "annotate issue cart opsdeck.io/notifications-", "");
        assert_result(&cluster, user, &delete_event, "");
        assert_result(
            &cluster,
            user,
            &patch_event(json!({"spec": {"severity": "critical"}})),
            change,
        );
    }
    for arguments in [
        create(&annotated_issue("opsdeck.io/require-sign-in")),
        format!("-n unwatched {}", create(&annotated_issue("opsdeck.io/fix"))),
        "annotate issue cart note=a opsdeck.io/ignore=true opsdeck.io/owners=a opsdeck.io/weekly-review=a".into(),
        patch_status(json!({"state": "Resolved"})),
        patch_event(json!({"metadata": {"finalizers": ["orphan"]}})),
        "delete issue cart".into(),
    ] {
        assert_result(&cluster, TENANT, &arguments, "");
    }
    assert_eq!(server.log().matches(event).count(), 1, "{}", server.log());

    // The test cluster has no controller manager, so the test deletes the content of the namespace.
    assert_eq!(run(&cluster, "kubectl delete namespace shop --wait=false"), "");
    wait_until("the events of a deleted namespace can be deleted", async || {
        run(
            &cluster,
            "kubectl delete --raw /apis/platform.chatcli.io/v1alpha1/namespaces/shop/auditevents",
        )
        .is_empty()
    })
    .await;
}
