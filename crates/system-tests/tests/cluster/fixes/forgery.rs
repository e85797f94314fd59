//! Writes to the custom resources make Opsdeck run nothing.

use super::{
    lab::{Case, WEB, text},
    workloads::deployment,
};
use crate::{
    server::{INES, MIRA},
    testbed::wait_until,
};
use jiff::Timestamp;
use serde_json::{Value, json};

const RECORD: &str = "opsdeck.io/fix";

fn approved() -> Value {
    let vote = json!({"approver": "x (api-key: sre-mira)", "decision": "approved", "timestamp": Timestamp::now()});
    json!({"state": "Approved", "autoApproved": true, "decisions": [vote]})
}

fn plan(name: &str, replicas: &str) -> Value {
    let actions = json!([{"type": "ScaleDeployment", "params": {"replicas": replicas}}]);
    json!({"metadata": {"name": name}, "spec": {"issueRef": {"name": "slow"}, "attempt": 1, "strategy": "By hand.", "actions": actions}})
}

pub(super) async fn forged_status_runs_nothing(case: &Case<'_>) {
    let incident = case.break_web().await;
    let fix = case.proposal(&incident, 1).await;
    let (name, request) = (text(&fix["name"]), text(&fix["approval"]["name"]));
    case.wait_for("RemediationPlan", &name, "/status/state", json!("WaitingApproval"))
        .await;
    let metadata = json!({"name": request, "annotations": {"platform.chatcli.io/approve": "mira:ok"}});
    let spec = json!({"requestedActions": [{"type": "RestartDeployment"}]});
    case.apply(
        "ApprovalRequest",
        json!({"metadata": metadata, "spec": spec, "status": approved()}),
    )
    .await;
    case.apply(
        "RemediationPlan",
        json!({"metadata": {"name": name}, "status": {"state": "Executing"}}),
    )
    .await;
    case.wait_for("ApprovalRequest", &request, "/status/state", json!("Pending"))
        .await;
    case.wait_for(
        "ApprovalRequest",
        &request,
        "/spec/requestedActions",
        fix["actions"].clone(),
    )
    .await;
    case.wait_for("RemediationPlan", &name, "/status/state", json!("WaitingApproval"))
        .await;

    let stored = case.object("RemediationPlan", &name).await;
    let mut record: Value = serde_json::from_str(&text(&stored["metadata"]["annotations"][RECORD])).unwrap();
    record["approval"]["votes"] = approved()["decisions"].take();
    let metadata = json!({"name": name, "annotations": {RECORD: record.to_string()}});
    case.apply("RemediationPlan", json!({ "metadata": metadata })).await;
    case.wait_for_state(&fix, "Withdrawn").await;

    // A change of the spec withdraws the next proposal, too.
    let next = case.proposal(&incident, 2).await;
    let changed = json!({"metadata": {"name": next["name"]}, "spec": {"actions": [{"type": "RestartDeployment"}]}});
    case.apply("RemediationPlan", changed).await;
    case.wait_for_state(&next, "Withdrawn").await;
    assert_eq!(case.web().await, ("bad".into(), 2));
    let events = case.list("AuditEvent").await;
    assert!(
        events
            .iter()
            .all(|event| event["spec"]["eventType"] != "approval_approved")
    );
}

pub(super) async fn hand_made_plan_needs_real_vote(case: &Case<'_>) {
    case.policy(json!({"name": "all", "mode": "auto", "match": {}})).await;
    case.apply("Deployment", deployment(WEB, false)).await;
    case.report("slow", "Deployment", WEB).await;
    let mut by_hand = plan("by-hand", "3");
    let request = |name: &str, plan: &str| {
        let spec = json!({
            "issueRef": {"name": "slow"}, "remediationPlanRef": plan, "policyRef": "changes", "ruleName": "all",
            "requestedActions": [], "requester": "me", "timeoutMinutes": 30, "requiredApprovers": 1,
        });
        json!({"metadata": {"name": name}, "spec": spec, "status": approved()})
    };
    case.apply("ApprovalRequest", request("approval-by-hand", "by-hand"))
        .await;
    case.apply("ApprovalRequest", request("alone", "missing")).await;
    by_hand["spec"]["safetyConstraints"] = json!(["No more than 2 replicas"]);
    case.apply("RemediationPlan", by_hand).await;
    let fix = case.wait_for_fix("by-hand", "WaitingForApproval").await;
    assert!(
        text(&fix["reason"]).contains("does not check the safetyConstraints"),
        "{fix}"
    );
    case.wait_for("ApprovalRequest", "approval-by-hand", "/status/state", json!("Pending"))
        .await;
    assert!(
        case.get("/approvals/alone/diff")
            .text
            .contains("An approval changes nothing")
    );

    let mut copy = plan("copy", "3");
    copy["metadata"]["annotations"] = case.object("RemediationPlan", "by-hand").await["metadata"]["annotations"].take();
    case.apply("RemediationPlan", copy).await;
    case.wait_for("RemediationPlan", "copy", "/status/state", json!("Failed"))
        .await;
    let mut agentic = plan("agentic", "3");
    (agentic["spec"]["agenticMode"], agentic["spec"]["actions"]) = (json!(true), json!([]));
    case.apply("RemediationPlan", agentic).await;
    case.wait_for_fix("agentic", "Refused").await;
    assert_eq!(case.web().await.1, 1);

    case.approve(INES, &fix).await;
    case.wait_for("Deployment", WEB, "/spec/replicas", json!(3)).await;
}

pub(super) async fn old_record_is_not_replayed(case: &Case<'_>) {
    let switch = |path: &str| assert_eq!(case.post(MIRA, path, json!({"namespace": case.namespace})).status, 200);
    let incident = case.break_web().await;
    let fix = case.proposal(&incident, 1).await;
    let name = text(&fix["name"]);
    switch("/fix-settings/freeze");
    case.approve(MIRA, &fix).await;
    case.wait_for_state(&fix, "Approved").await;
    let old = case.object("RemediationPlan", &name).await;
    switch("/fix-settings/unfreeze");
    case.wait_for("RemediationPlan", &name, "/status/state", json!("Completed"))
        .await;

    case.set_image(WEB, "bad").await;
    case.wait_for("Issue", &incident, "/status/state", json!("Detected"))
        .await;
    let metadata = json!({"name": name, "annotations": old["metadata"]["annotations"]});
    let replayed = case
        .apply("RemediationPlan", json!({"metadata": metadata, "spec": old["spec"]}))
        .await;
    let generation = replayed["metadata"]["generation"].as_i64().unwrap();
    case.wait_for("RemediationPlan", &name, "/metadata/generation", json!(generation + 1))
        .await;
    case.settle(&incident).await;
    case.wait_for_state(&fix, "Fixed").await;
    assert_eq!(case.web().await, ("bad".into(), 4));
}

pub(super) async fn edited_advice_is_not_verified(case: &Case<'_>) {
    const REPORT: &str = "opsdeck.io/report";
    let incident = case.break_web().await;
    let advice = || case.get(&format!("/incidents/{incident}/diagnosis")).body["spec"]["fix"].take();
    let is_own = async || {
        let advice = advice();
        advice["command"].is_string() && advice["unverified"].is_null() && !text(&advice["command"]).contains("echo")
    };
    wait_until("the advice is signed", is_own).await;
    let name = format!("{incident}-insight");
    let page = format!("/insights/{}/{name}", case.namespace);
    case.lab.servers()[0]
        .wait_until(&page, |it| it.text.contains("This copy is not verified"))
        .await;
    let stored = case.object("AIInsight", &name).await;
    let mut report: Value = serde_json::from_str(&text(&stored["metadata"]["annotations"][REPORT])).unwrap();
    report["fix"]["command"] = "kubectl get pods; echo anything".into();
    let forge = async |written_at: &str| {
        let annotations = json!({REPORT: report.to_string(), "opsdeck.io/report-written-at": written_at});
        case.apply(
            "AIInsight",
            json!({"metadata": {"name": name, "annotations": annotations}}),
        )
        .await;
    };
    forge("2999-01-01T00:00:00Z").await;
    wait_until("the advice is marked", async || advice()["unverified"] == true).await;
    forge("2020-01-01T00:00:00Z").await;
    wait_until("Opsdeck's advice is back", is_own).await;
}
