//! Fixes that are restored from a backup.

use super::{
    lab::{Case, text},
    workloads::{api, deployment},
};
use crate::{
    backup::{export, import},
    rbac::NAMESPACE,
    server::MIRA,
    testbed::{ADMIN, wait_until},
};
use kube::api::{DeleteParams, ListParams};
use serde_json::json;

pub(super) async fn restored_fixes_are_readable_and_ended(case: &Case<'_>) {
    let incident = case.break_web().await;
    let applied = case.proposal(&incident, 1).await;
    case.approve(MIRA, &applied).await;
    let applied = case.wait_for_state(&applied, "Fixed").await;
    let (plan, state) = (text(&applied["name"]), "/status/state");
    case.wait_for("RemediationPlan", &plan, state, json!("Completed")).await;
    // The recent rollout of `web` would get a proposal of its own.
    case.apply("Deployment", deployment("cart", false)).await;
    case.report("slow", "Deployment", "cart").await;
    let waiting = case.propose_image("slow", "next").await;
    let plan = text(&waiting["name"]);
    (case.wait_for("RemediationPlan", &plan, state, json!("WaitingApproval"))).await;

    let kubeconfig = case.lab.cluster.kubeconfig(ADMIN);
    let backup = export(&kubeconfig, &["-n", &case.namespace]).stdout;
    for kind in ["RemediationPlan", "ApprovalRequest", "Issue"] {
        let objects = api(&case.lab.client, kind, Some(&case.namespace));
        let all = ListParams::default();
        objects.delete_collection(&DeleteParams::default(), &all).await.unwrap();
    }
    wait_until("the plans are gone", async || {
        case.get("/remediations").body["metadata"]["totalCount"]
            .as_u64()
            .unwrap_or(0)
            == 0
    })
    .await;
    let web = case.web().await;

    let without_key = import(&kubeconfig, &backup, &[]);
    assert!(without_key.stderr.contains("repeat the import (2)"), "{without_key:?}");
    case.wait_for("RemediationPlan", &plan, state, json!("Failed")).await;
    let secret = format!("{NAMESPACE}/opsdeck-fixes");
    let with_key = import(&kubeconfig, &backup, &["--fixes-secret", &secret]);
    assert!(with_key.stdout.starts_with("2 created"), "{with_key:?}");

    assert_eq!(case.wait_for_state(&applied, "Fixed").await, applied);
    case.wait_for_state(&waiting, "Withdrawn").await;
    let steps = ["remediation_proposed", "approval_requested", "remediation_withdrawn"];
    case.assert_audited(&waiting, &steps).await;
    assert_eq!(case.vote(MIRA, &waiting, "approve").await.status, 409);
    assert_eq!(case.web().await, web);
    assert_eq!(case.object("Deployment", "cart").await["metadata"]["generation"], 1);
}
