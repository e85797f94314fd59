//! Fixes of objects that Argo CD or Helm deploys.

use super::{
    command::Run,
    lab::{Case, WEB, text},
    workloads::{api, deployment},
};
use crate::server::INES;
use k8s_openapi::api::core::v1::Secret;
use kube::{
    Api,
    api::{Patch, PatchParams},
};
use serde_json::json;

const OF_ARGO_CD: (&str, &str) = ("argocd.argoproj.io/tracking-id", "shop:apps/Deployment:shop/web");
const REVERTED: &str =
    "Argo CD has reverted the change to Deployment web. Make the change in its source, with a pull request.";

async fn break_annotated(case: &Case<'_>, (key, value): (&str, &str)) -> String {
    let mut web = deployment(WEB, true);
    web["metadata"]["annotations"][key] = value.into();
    case.apply("Deployment", web).await;
    case.break_web().await
}

async fn self_heal(case: &Case<'_>) {
    let patch = json!({"spec": {"template": {"spec": {"containers": [{"name": "app", "image": case.image("bad")}]}}}});
    let deployments = api(&case.lab.client, "Deployment", Some(&case.namespace));
    let params = PatchParams::apply("argocd-controller");
    deployments.patch(WEB, &params, &Patch::Strategic(patch)).await.unwrap();
}

pub(super) async fn reverted_fix_offers_pull_request(case: &Case<'_>) {
    let incident = break_annotated(case, OF_ARGO_CD).await;
    let fix = case.proposal(&incident, 1).await;
    // Without a rollout, the proof cannot end before the self-heal.
    let stopped = json!({"metadata": {"name": WEB, "labels": {"simulated": "false"}}});
    case.apply("Deployment", stopped).await;
    case.approve(INES, &fix).await;
    case.wait_for_state(&fix, "Verifying").await;
    self_heal(case).await;
    let failed = case.wait_for_state(&fix, "Failed").await;
    assert_eq!(
        (text(&failed["message"]).as_str(), failed["canUndo"] == true),
        (REVERTED, false)
    );

    let offer = case.wait_for_fix(&format!("{incident}-plan-2"), "Suggested").await;
    case.settle(&incident).await;
    let offer = case.wait_for_state(&offer, "Suggested").await;
    assert_eq!(offer["operations"][0]["diff"], fix["operations"][0]["diff"]);
    assert_eq!(offer["gitops"], fix["gitops"]);
}

pub(super) async fn reverted_fix_fails_command(case: &Case<'_>) {
    break_annotated(case, OF_ARGO_CD).await;
    let mut run = Run::spawn(case, &["deploy/web", "--soak-time", "1h"]);
    run.wait_for("Applied:").await;
    self_heal(case).await;
    assert_eq!(run.assert_ends(1, "Reverted").await, json!(REVERTED).to_string());
}

pub(super) async fn pending_release_remains(case: &Case<'_>) {
    unfinished_release_remains(case, "pending-upgrade")
        .await
        .wait_for("Helm is at work on the release shop")
        .await;
}

pub(super) async fn failed_release_remains(case: &Case<'_>) {
    unfinished_release_remains(case, "failed")
        .await
        .wait_for("Revision 3 of the Helm release shop failed")
        .await;
}

async fn unfinished_release_remains(case: &Case<'_>, latest: &str) -> Run {
    break_annotated(case, ("meta.helm.sh/release-name", "shop")).await;
    let secrets = Api::<Secret>::namespaced(case.lab.client.clone(), &case.namespace);
    for (revision, status) in [(1, "deployed"), (2, "failed"), (3, latest)] {
        let metadata = json!({"name": format!("sh.helm.release.v1.shop.v{revision}"), "labels": {"status": status}});
        let secret = serde_json::from_value(json!({"metadata": metadata})).unwrap();
        secrets.create(&Default::default(), &secret).await.unwrap();
    }
    let mut run = Run::spawn(case, &["deploy/web", "--soak-time", "1s"]);
    run.assert_ends(1, "Fixed").await;
    run.wait_for(&format!("helm rollback -n {} shop 1", case.namespace))
        .await;
    run.wait_for("1 fixed, 1 problem remains.").await;
    run
}
