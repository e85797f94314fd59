//! Credentials stay out of responses and stored objects, and full objects stop nothing.

use super::{
    lab::{Case, Lab, WEB, text},
    workloads::{api, deployment},
};
use crate::{
    rbac::NAMESPACE,
    server::{INES, MIRA},
    shared::scenarios,
    testbed::wait_until,
};
use hmac::{Hmac, KeyInit as _, Mac as _};
use jiff::Timestamp;
use k8s_openapi::{ByteString, api::core::v1::Secret};
use kube::{
    Api,
    api::{Patch, PatchParams},
};
use serde_json::{Value, json};
use sha2::Sha256;

const PASSWORD: &str = "swordfish";
const NEW_PASSWORD: &str = "tunafish";
const VARIABLES: &str = "spec.template.spec.containers[app].env";
const RECORD: &str = "opsdeck.io/fix";

scenarios! {
    Lab = Lab::start(1, &[]), Lab::case;
    refusal_quotes_no_object,
    copy_of_credential_is_masked,
    released_fix_is_encrypted_and_undone,
    unreadable_fix_is_reported_and_kept,
    full_plan_is_undone,
}

/// Creates a Deployment with a password, and the incident `slow` about it.
async fn report_web(case: &Case<'_>, password: &str, padding: usize) -> Value {
    let mut web = deployment(WEB, true);
    web["spec"]["template"]["spec"]["containers"][0]["env"] = json!([
        {"name": "DB_PASSWORD", "value": password},
        {"name": "NOTE", "value": format!("log in with {password}")},
        {"name": "PADDING", "value": "x".repeat(padding)},
    ]);
    let web = case.apply("Deployment", web).await;
    (case.wait_for("Deployment", WEB, "/status/readyReplicas", json!(1))).await;
    case.report("slow", "Deployment", WEB).await;
    web
}

async fn password(case: &Case<'_>) -> Value {
    case.object("Deployment", WEB).await["spec"]["template"]["spec"]["containers"][0]["env"][0]["value"].take()
}

async fn assert_no_password(case: &Case<'_>) {
    let paths = ["/incidents/slow/fixes", "/remediations", "/approvals", "/audit"];
    let mut texts = Vec::from(paths.map(|path| case.get(path).text));
    for kind in ["RemediationPlan", "ApprovalRequest", "AuditEvent", "Issue"] {
        texts.push(json!(case.list(kind).await).to_string());
    }
    for text in texts {
        assert!(!text.contains(PASSWORD) && !text.contains(NEW_PASSWORD), "{text:.4000}");
    }
}

async fn refusal_quotes_no_object(case: &Case<'_>) {
    report_web(case, PASSWORD, 140_000).await;
    let rename = json!({"field": format!("{VARIABLES}[DB_PASSWORD].name"), "value": "HINT"});
    let unknown = json!({"field": "spec.template.spec.colour", "value": "red"});
    for (action, params, reason) in [
        ("ScaleDeployment", json!({"replicas": "3000000000"}), "spec.replicas"),
        ("RevertField", unknown, "unknown field \"spec.template.spec.colour\""),
        ("RevertField", rename, "no longer recognize a credential"),
    ] {
        let fix = case.propose(MIRA, "slow", action, params);
        let message = text(&case.wait_for_state(&fix, "Refused").await["message"]);
        assert!(message.contains(reason) && message.len() < 1200, "{message:.2000}");
    }
    assert_no_password(case).await;
}

async fn copy_of_credential_is_masked(case: &Case<'_>) {
    report_web(case, PASSWORD, 1).await;
    let set = |variable: &str, value: &str| {
        let params = json!({"field": format!("{VARIABLES}[{variable}].value"), "value": value});
        json!({"type": "RevertField", "params": params})
    };
    for (actions, state) in [
        (vec![set("NOTE", "see the wiki")], "WaitingForApproval"),
        // The copy of the old password would no longer be masked.
        (vec![set("DB_PASSWORD", NEW_PASSWORD)], "Refused"),
        (
            vec![set("NOTE", "ask us"), set("DB_PASSWORD", NEW_PASSWORD)],
            "WaitingForApproval",
        ),
    ] {
        let fix = case
            .post(MIRA, "/incidents/slow/fixes", json!({ "actions": actions }))
            .body["spec"]
            .take();
        let fix = case.wait_for_state(&fix, state).await;
        assert!(
            state == "Refused" || fix["operations"].to_string().contains("***"),
            "{fix}"
        );
        assert_no_password(case).await;
    }
    let fix = case.proposal("slow", 3).await;
    case.approve(MIRA, &fix).await;
    case.wait_for_state(&fix, "Inconclusive").await;
    assert_eq!(password(case).await, NEW_PASSWORD);
    assert_no_password(case).await;
}

/// Creates the plan `slow-plan-1`, as a release without encryption signs it.
async fn create_signed(case: &Case<'_>, record: &str) {
    let key: ByteString = serde_json::from_value(control(case.lab).await["signingKey"].take()).unwrap();
    let address = opsdeck_resources::Address {
        kind: opsdeck_resources::Kind::RemediationPlan,
        namespace: case.namespace.clone(),
        name: "slow-plan-1".into(),
    };
    let mac = Hmac::<Sha256>::new_from_slice(&key.0).unwrap();
    let signature = mac.chain_update(format!("{address}\n\n1\n{record}")).finalize();
    let annotations = json!({RECORD: record, "opsdeck.io/fix-signature": hex::encode(signature.into_bytes())});
    let spec = json!({"issueRef": {"name": "slow"}, "attempt": 1, "strategy": "", "actions": []});
    let plan = json!({"metadata": {"name": address.name, "annotations": annotations}, "spec": spec});
    case.apply("RemediationPlan", plan).await;
}

async fn unreadable_fix_is_reported_and_kept(case: &Case<'_>) {
    let record = r#"{"recordVersion": 2}"#;
    report_web(case, PASSWORD, 1).await;
    create_signed(case, record).await;
    let is_reported = async || case.get("/incidents/slow/fixes").text.contains("cannot read it");
    wait_until("the incident names the fix", is_reported).await;
    assert_eq!(case.get("/remediations/slow-plan-1/fix").status, 409);
    let restart = json!({"actions": [{"type": "RestartDeployment"}]});
    assert_eq!(case.post(MIRA, "/incidents/slow/fixes", restart).status, 409);
    case.wait_for_diagnoses(2).await;
    let plan = case.object("RemediationPlan", "slow-plan-1").await;
    assert!(
        plan["metadata"]["annotations"][RECORD] == record && plan["status"].is_null(),
        "{plan}"
    );
}

/// The record has the format of the last release without encryption. Its fix has changed the
/// password, and waits for the proof.
async fn released_fix_is_encrypted_and_undone(case: &Case<'_>) {
    let web = report_web(case, NEW_PASSWORD, 1).await;
    let record = include_str!("released_fix.json")
        .replace("$NAMESPACE", &case.namespace)
        .replace("$DEPLOYMENT", &text(&web["metadata"]["uid"]))
        .replace("$ISSUE", &text(&case.object("Issue", "slow").await["metadata"]["uid"]))
        .replace("$NOW", &Timestamp::now().to_string());
    create_signed(case, &record).await;
    case.wait_for_fix("slow-plan-1", "Inconclusive").await;
    let mut undo = case.post(MIRA, "/remediations/slow-plan-1/undo", json!({}));
    let undo = case
        .wait_for_state(&undo.body["spec"].take(), "WaitingForApproval")
        .await;
    case.approve(MIRA, &undo).await;
    case.wait_for_fix("slow-plan-1", "Undone").await;
    assert_eq!(password(case).await, PASSWORD);
    assert_no_password(case).await;
}

/// Adds an annotation that leaves no byte free.
async fn fill(case: &Case<'_>, fix: &Value, key: &str) {
    let name = text(&fix["name"]);
    let plans = api(&case.lab.client, "RemediationPlan", Some(&case.namespace));
    wait_until("the plan is full", async || {
        let plan = plans.get(&name).await.unwrap().metadata;
        let used: usize = (plan.annotations.iter().flatten())
            .map(|(key, value)| key.len() + value.len())
            .sum();
        let annotations = json!({key: "x".repeat(256 * 1024 - used - key.len())});
        let patch = json!({"metadata": {"resourceVersion": plan.resource_version, "annotations": annotations}});
        plans
            .patch(&name, &PatchParams::default(), &Patch::Merge(patch))
            .await
            .is_ok()
    })
    .await;
}

async fn full_plan_is_undone(case: &Case<'_>) {
    report_web(case, PASSWORD, 1).await;
    let fix = case.propose_image("slow", "bad").await;
    // The catalog leaves out this annotation.
    fill(case, &fix, "kubectl.kubernetes.io/last-applied-configuration").await;
    case.approve(MIRA, &fix).await;
    case.wait_for_state(&fix, "Verifying").await;
    fill(case, &fix, "example.com/filler").await;
    case.wait_for_state(&fix, "Failed").await;
    assert_eq!(case.web().await.0, "good");
}

fn secrets(lab: &Lab) -> Api<Secret> {
    Api::namespaced(lab.client.clone(), NAMESPACE)
}

async fn control(lab: &Lab) -> Value {
    let secret = secrets(lab).get("opsdeck-fixes").await.unwrap();
    serde_json::from_slice(&secret.data.unwrap()["control.json"].0).unwrap()
}

/// Makes an entry of a Secret as large as the API server allows. `content` gets the padding.
async fn fill_secret(lab: &Lab, name: &str, entry: &str, content: impl Fn(&str) -> String) {
    let padding = "x".repeat(1024 * 1024 - content("").len());
    let patch = Patch::Merge(json!({"data": {entry: ByteString(content(&padding).into())}}));
    secrets(lab).patch(name, &PatchParams::default(), &patch).await.unwrap();
}

#[ignore = "slow: writes many or large objects"]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn full_secrets_stop_no_freeze() {
    let lab = Lab::start(1, &[]).await;
    let (case, server) = (lab.case("shop").await, lab.servers().remove(0));
    let freeze = |body: Value| server.post(INES, "/api/v1/fix-settings/freeze", &body.to_string());
    let missing = freeze(json!({"namespace": "shop-1"}));
    assert!(
        missing.status == 400 && missing.text.contains("no namespace shop-1"),
        "{missing:?}"
    );
    let long = freeze(json!({"namespace": case.namespace, "reason": "🧊".repeat(4096)}));
    assert!(
        text(&long.body["spec"]["freezes"][0]["reason"]).len() <= 512,
        "{long:?}"
    );

    let stored = control(&lab).await;
    let with_reason = |reason: &str| {
        let mut control = stored.clone();
        (control["freezes"][0]["reason"], control["ofLaterRelease"]) = (reason.into(), 1.into());
        control.to_string()
    };
    fill_secret(&lab, "opsdeck-fixes", "control.json", with_reason).await;
    fill_secret(&lab, "opsdeck-audit", "filler", str::to_owned).await;
    let frozen = freeze(json!({"reason": "Stop."}));
    assert_eq!(frozen.body["spec"]["freezes"][1]["reason"], "Stop.", "{frozen:?}");
    assert_eq!(control(&lab).await["ofLaterRelease"], 1);
    let events = server.get("/api/v1/audit").text;
    assert_eq!(events.matches("\"fixes_frozen\"").count(), 2, "{events:.2000}");
}
