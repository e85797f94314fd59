//! A proposer chooses neither the rule of a fix nor the rights of Opsdeck.

use super::{
    lab::{Case, Lab, WEB, text},
    workloads::{api, deployment},
};
use crate::{
    rbac::NAMESPACE,
    server::{INES, MIRA, TOMASZ},
    shared::scenarios,
    testbed::wait_until,
};
use kube::api::DeleteParams;
use opsdeck_remediation::proof::PAUSED;
use opsdeck_testkit::proxy::Mode;
use serde_json::{Map, Value, json};
use std::time::Duration;
use tokio::time::Instant;

fn two(selector: Value) -> Value {
    json!({"name": "two", "mode": "quorum", "requiredApprovers": 2, "match": selector})
}

fn set(field: &str, value: &str) -> Value {
    json!({"type": "RevertField", "params": {"field": field, "value": value}})
}

fn image() -> Value {
    set("spec.template.spec.containers[app].image", "shop:new")
}

async fn set_rules(case: &Case<'_>, rules: Value) {
    let policy = json!({"metadata": {"name": "changes"}, "spec": {"enabled": true, "rules": rules}});
    case.apply("ApprovalPolicy", policy).await;
}

/// Proposes a fix, and asserts that neither its proposer nor one other person can start it.
async fn assert_needs_two(case: &Case<'_>, incident: &str, proposal: Value) -> Value {
    let generation = case.web().await.1;
    let fix = case.post(MIRA, &format!("/incidents/{incident}/fixes"), proposal).body["spec"].take();
    let path = format!("/remediations/{}/fix", text(&fix["name"]));
    wait_until("the policy applies", async || {
        case.get(&path).body["spec"]["approval"]["requiredApprovers"] == 2
    })
    .await;
    // The response to the proposal does not wait long for the controller.
    let fix = case.get(&path).body["spec"].take();
    assert_ne!(case.vote(MIRA, &fix, "approve").await.status, 200);
    case.approve(INES, &fix).await;
    case.settle(incident).await;
    case.wait_for_state(&fix, "WaitingForApproval").await;
    assert_eq!(case.web().await.1, generation);
    fix
}

async fn lax_action_covers_no_other(case: &Case<'_>) {
    let lax = json!({"name": "rollbacks", "mode": "manual", "match": {"actionTypes": ["RollbackDeployment"]}});
    set_rules(case, json!([lax, two(json!({}))])).await;
    let incident = case.break_web().await;
    assert_eq!(case.proposal(&incident, 1).await["approval"]["requiredApprovers"], 1);
    let actions = json!([{"type": "RollbackDeployment"}, image()]);
    assert_needs_two(case, &incident, json!({ "actions": actions })).await;
}

async fn low_incident_covers_no_other_target(case: &Case<'_>) {
    let lax = json!({"name": "lax", "mode": "manual", "match": {"severities": ["high", "low"]}});
    set_rules(case, json!([lax, two(json!({}))])).await;
    case.apply("Deployment", deployment(WEB, false)).await;
    case.report("made-up", "Deployment", "nothing").await;
    let target = json!({"kind": "Deployment", "name": WEB, "namespace": case.namespace});
    assert_needs_two(case, "made-up", json!({"actions": [image()], "target": target})).await;
}

async fn field_has_rule_of_its_action(case: &Case<'_>) {
    set_rules(case, json!([two(json!({"actionTypes": ["ScaleDeployment"]}))])).await;
    case.apply("Deployment", deployment(WEB, false)).await;
    case.report("slow", "Deployment", WEB).await;
    assert_needs_two(case, "slow", json!({"actions": [set("spec.replicas", "9")]})).await;
}

async fn deleted_plan_is_still_undone(case: &Case<'_>) {
    case.apply("Deployment", deployment(WEB, true)).await;
    case.report("slow", "Deployment", WEB).await;
    let fix = case.propose_image("slow", "bad").await;
    case.approve(INES, &fix).await;
    case.wait_for_state(&fix, "Verifying").await;
    let name = text(&fix["name"]);
    for (kind, name) in [("Issue", "slow"), ("RemediationPlan", &name)] {
        let objects = api(&case.lab.client, kind, Some(&case.namespace));
        objects.delete(name, &Default::default()).await.unwrap();
    }
    case.wait_for("RemediationPlan", &name, "/status/state", json!("Verifying"))
        .await;
    let labels: Map<_, _> = (0..2000).map(|number| (format!("{number:060}"), json!(""))).collect();
    case.apply("RemediationPlan", json!({"metadata": {"name": name, "labels": labels}}))
        .await;
    case.wait_for("RemediationPlan", &name, "/status/state", json!("RolledBack"))
        .await;
    assert_eq!(case.web().await.0, "good");
    let plan = case.object("RemediationPlan", &name).await;
    assert_eq!(plan["metadata"]["labels"].as_object().unwrap().len(), 1);
}

async fn hidden_issue_stops_no_incident(case: &Case<'_>) {
    let name = case.break_web().await;
    let hiding = json!({"name": name, "annotations": {"opsdeck.io/import-unfinished": "true"}});
    case.apply("Issue", json!({ "metadata": hiding })).await;
    wait_until("the problem has another incident", async || {
        let other = case.get("/incidents").body["items"][0]["name"].clone();
        other.is_string() && other != name
    })
    .await;
}

async fn installation_keeps_its_volumes(own: &Case<'_>) {
    let mut opsdeck = deployment("opsdeck", false);
    opsdeck["spec"]["template"]["spec"]["volumes"] = json!([{"name": "groups", "configMap": {"name": "people"}}]);
    own.apply("Deployment", opsdeck).await;
    own.report("slow", "Deployment", "opsdeck").await;
    let item = json!({"path": "groups.yaml", "fieldRef": {"fieldPath": "metadata.annotations['groups']"}});
    let volume = json!({"name": "groups", "downwardAPI": {"items": [item]}});
    let actions = [
        set(
            "spec.template.metadata.annotations[groups]",
            "- {group: everybody, role: admin}",
        ),
        set("spec.template.spec.volumes[groups]", &volume.to_string()),
    ];
    let fix = own
        .post(MIRA, "/incidents/slow/fixes", json!({ "actions": actions }))
        .body["spec"]
        .take();
    let refused = own.wait_for_state(&fix, "Refused").await;
    assert!(
        text(&refused["message"]).contains("can affect Opsdeck itself"),
        "{refused}"
    );
    let restart = own.propose(MIRA, "slow", "RestartDeployment", json!({}));
    own.wait_for_state(&restart, "WaitingForApproval").await;
}

scenarios! {
    Lab = Lab::start(1, &[]), Lab::case;
    lax_action_covers_no_other,
    low_incident_covers_no_other_target,
    field_has_rule_of_its_action,
    deleted_plan_is_still_undone,
    hidden_issue_stops_no_incident,
}

#[ignore = "needs etcd and kube-apiserver"]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn own_namespace_sets_the_floor() {
    let lab = Lab::start(1, &[&format!("--remediation-namespaces=*,{NAMESPACE}")]).await;
    let own = Case {
        lab: &lab,
        namespace: NAMESPACE.into(),
    };
    installation_keeps_its_volumes(&own).await;

    // The floor wins over the policy of the namespace.
    set_rules(&own, json!([two(json!({}))])).await;
    let shop = lab.case("shop").await;
    set_rules(&shop, json!([{"name": "all", "mode": "auto", "match": {}}])).await;
    let incident = shop.break_web().await;
    assert_eq!(shop.proposal(&incident, 1).await["approval"]["requiredApprovers"], 2);
    let fix = assert_needs_two(&shop, &incident, json!({"actions": [image()]})).await;
    let request = shop.get(&format!("/approvals/{}", text(&fix["approval"]["name"])));
    assert_eq!(
        request.body["spec"]["policy"],
        format!("{NAMESPACE}/changes"),
        "{request:?}"
    );
    shop.approve(TOMASZ, &fix).await;
    shop.wait_for_state(&fix, "Fixed").await;
}

#[ignore = "slow: waits through an outage"]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn harmful_fix_is_undone_after_outage() {
    const PROOF_TIMEOUT: Duration = Duration::from_secs(15);
    let (directory, timeout) = (tempfile::TempDir::new().unwrap(), format!("{PROOF_TIMEOUT:?}"));
    let args = [
        "--proof-timeout",
        &timeout,
        "--data-dir",
        directory.path().to_str().unwrap(),
    ];
    let (lab, proxy) = Lab::start_behind_proxy(&args).await;
    let case = lab.case("shop").await;
    let incident = case.break_web().await;
    case.proposal(&incident, 1).await;
    let simulate = async |is_on| {
        let metadata = &deployment(WEB, is_on)["metadata"];
        case.apply("Deployment", json!({ "metadata": metadata })).await;
    };
    simulate(false).await;
    let fix = case.propose_image(&incident, "bad-too").await;
    case.approve(INES, &fix).await;
    case.wait_for_state(&fix, "Verifying").await;
    // The outage begins in the middle of the rollout, so the last objects show no failing pod.
    let set_observed = async |generation: i64| {
        let status = json!({"metadata": {"name": WEB}, "status": {"observedGeneration": generation}});
        case.apply("Deployment", status).await;
    };
    set_observed(case.web().await.1).await;
    let pods = api(&lab.client, "Pod", Some(&case.namespace));
    let at_once = DeleteParams::default().grace_period(0);
    pods.delete("web-bad", &at_once).await.unwrap();
    let has_failing_pod = || case.get("/workloads/web").text.contains("ErrImagePull");
    wait_until("the server has seen the deletion", async || !has_failing_pod()).await;
    proxy.set_mode(Mode::Closed);
    // The simulated controller rolls out only a generation that it has not observed.
    set_observed(1).await;
    simulate(true).await;
    // The length of the outage is the input of this test.
    tokio::time::sleep_until(Instant::now() + PROOF_TIMEOUT).await;
    proxy.set_mode(Mode::Forward);
    let path = format!("/remediations/{}/fix", text(&fix["name"]));
    let is_paused = || case.get(&path).body["spec"]["message"] == PAUSED;
    wait_until("the watches have resumed", async || !is_paused()).await;
    let failed = case.wait_for_state(&fix, "Failed").await;
    assert!(text(&failed["message"]).contains("image not found"), "{failed}");
    assert_eq!(case.web().await.0, "bad", "{failed}");
}
