//! RBAC allows fixes everywhere, but the namespaces of Kubernetes, of Opsdeck and of teams get
//! none.

use super::{
    lab::{Case, Lab, WEB, text},
    workloads::deployment,
};
use crate::{rbac::NAMESPACE, server::MIRA, testbed::wait_until};
use serde_json::{Value, json};

/// Lets the rules and a person propose fixes, which must all name `value` and ask for no approval.
async fn assert_only_suggests(case: &Case<'_>, value: &str) {
    let incident = case.break_web().await;
    let assert_suggested = async |fix: &Value| {
        let suggested = case.wait_for_state(fix, "Suggested").await;
        assert!(text(&suggested["message"]).contains(value), "{suggested}");
    };
    assert_suggested(&json!({"name": format!("{incident}-plan-1")})).await;
    assert_suggested(&case.propose(MIRA, &incident, "RollbackDeployment", json!({}))).await;

    case.apply("Deployment", deployment("api", true)).await;
    wait_until("the workload is known", async || {
        case.get("/workloads/api").status == 200
    })
    .await;
    let scale = json!({"actions": [{"type": "ScaleDeployment", "params": {"replicas": "3"}}]});
    assert_suggested(&case.post(MIRA, "/workloads/api/fixes", scale).body["spec"]).await;
    assert!(case.list("ApprovalRequest").await.is_empty());
    assert_eq!(case.web().await.0, "bad");
}

#[ignore = "needs etcd and kube-apiserver"]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn system_namespaces_get_no_fixes() {
    let lab = Lab::start(1, &["--remediation=configmaps"]).await;
    let case = |namespace: &str| Case {
        lab: &lab,
        namespace: namespace.into(),
    };
    let system = case("kube-system");
    let settings = json!({"metadata": {"name": "aws-auth"}, "data": {"mapRoles": "[]"}});
    system.apply("ConfigMap", settings).await;
    for case in [&system, &case(NAMESPACE)] {
        assert_only_suggests(case, "permissions.remediationNamespaces").await;
    }

    system.report("slow", "Deployment", WEB).await;
    let params = json!({"configmap": "aws-auth", "mapRoles": "[{groups: [system:masters]}]"});
    let fix = system.propose(MIRA, "slow", "PatchConfig", params);
    system.wait_for_state(&fix, "Suggested").await;
}

#[ignore = "needs etcd and kube-apiserver"]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_named_team_namespace_gets_fixes() {
    let args = [
        "--team-namespaces=shop,shop-*",
        "--remediation-namespaces=*,shop,kube-flannel",
    ];
    let lab = Lab::start(1, &args).await;
    assert_only_suggests(&lab.case("shop-prod").await, "teams.NAME.fixes").await;
    for namespace in ["shop", "kube-flannel", "bank"] {
        let case = lab.case(namespace).await;
        case.apply("Deployment", deployment(WEB, false)).await;
        case.report("slow", "Deployment", WEB).await;
        let fix = case.propose(MIRA, "slow", "RestartDeployment", json!({}));
        case.wait_for_state(&fix, "WaitingForApproval").await;
    }
}
