//! Votes with the buttons of the Slack app, which two replicas receive in turn.

use super::lab::{Case, Lab, WEB, text};
use crate::{
    server::{INES, MIRA},
    testbed::wait_until,
};
use opsdeck_testkit::{
    oidc::{CLIENT_ID, Provider},
    receivers::{Receiver, SlackMessage, Vendor},
};
use serde_json::{Value, json};
use tempfile::TempDir;

const USERS: &str = "
- {id: UINES, workspace: T1, name: sre-ines, subject: i-1, role: operator, namespaces: [shop]}
- {id: UINES2, workspace: T1, name: ines, subject: i-1, role: operator}
- {id: UMIRA, workspace: T1, name: sre-mira, subject: m-1, role: operator}
";

#[ignore = "needs etcd and kube-apiserver"]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn clicks_are_votes_on_shown_diff() {
    let (slack, directory) = (
        Receiver::start(Vendor::SlackApi).without_rate_limit(),
        TempDir::new().unwrap(),
    );
    slack.install_app(directory.path(), "xapp-1", &USERS.replace("subject: m-1, ", ""));
    let (provider, groups) = (Provider::start_public(), directory.path().join("groups"));
    std::fs::write(&groups, "[{group: sre, role: operator}]").unwrap();
    let flags = [
        "--slack-app-dir",
        directory.path().to_str().unwrap(),
        "--allowed-networks=127.0.0.1/32",
        "--public-url=https://ops.example.test",
        &format!("--oidc-issuer={}", provider.issuer()),
        &format!("--oidc-client-id={CLIENT_ID}"),
        &format!("--oidc-groups-file={}", groups.display()),
    ];
    let lab = Lab::start(2, &flags).await;
    let warnings = lab.servers()[0].get("/api/v1/notifications/channels").body["spec"]["warnings"].to_string();
    assert!(
        warnings.contains("entry 3: single sign-on requires subject"),
        "{warnings}"
    );
    slack.install_app(directory.path(), "xapp-1", USERS);
    // A third incident would turn the messages into summaries.
    quorum_and_freeze_hold(&lab.case("shop").await, &slack, &provider).await;
    other_fixes_get_link(&lab.case("bank").await, &slack).await;
}

async fn quorum_and_freeze_hold(case: &Case<'_>, slack: &Receiver, provider: &Provider) {
    case.policy(json!({"name": "two", "mode": "quorum", "requiredApprovers": 2, "match": {}}))
        .await;
    let fix = case.proposal(&case.break_web().await, 1).await;
    let message = message_of(case, slack, &fix).await;
    assert_eq!(message.labels(), ["Acknowledge", "Approve", "Reject"]);
    let click = message.click("UINES", "Approve");
    let uid = text(&case.object("RemediationPlan", &text(&fix["name"])).await["metadata"]["uid"]);
    for (part, reason) in [
        ("shop:bad", "does not show the fix"),
        (&text(&fix["approval"]["planHash"]), "does not show the fix"),
        (&uid, "another cluster"),
    ] {
        let changed = serde_json::from_str(&click.to_string().replace(part, "other")).unwrap();
        assert_refused(slack, &changed, reason).await;
    }

    assert_eq!(
        slack.deliver(&click).await,
        "sre-ines has approved the fix. Approvals: 1 of 2."
    );
    wait_on_replicas(case, &fix, "/approval/approvedBy", json!(["sre-ines"])).await;
    assert_refused(slack, &click, "one vote").await;
    assert_refused(slack, &message.click("UINES2", "Approve"), "one vote").await;
    case.vote(INES, &fix, "approve")
        .await
        .assert_error(409, "already_voted");
    let token = provider.token(json!({"sub": "i-1", "email": "ines@example.com", "groups": ["sre"]}));
    let target = format!(
        "/api/v1/approvals/{}/approve?namespace=shop",
        text(&fix["approval"]["name"])
    );
    let body = json!({"planHash": fix["approval"]["planHash"]}).to_string();
    case.lab.servers()[0]
        .send_with_headers(&[("authorization", &format!("Bearer {token}"))], "POST", &target, &body)
        .assert_error(409, "already_voted");

    assert_eq!(case.post(MIRA, "/fix-settings/freeze", json!({})).status, 200);
    let answer = slack.deliver(&message.click("UMIRA", "Approve")).await;
    assert!(answer.contains("2 of 2. Fixes are frozen"), "{answer}");
    wait_on_replicas(case, &fix, "/state", json!("Approved")).await;
    assert_closed(slack, &message, "has frozen").await;
    assert_eq!(case.web().await.0, "bad");
    assert_eq!(case.post(MIRA, "/fix-settings/unfreeze", json!({})).status, 200);
    let end = slack
        .message_with(&["Incident resolved", "Approved by: sre-ines, sre-mira"])
        .await;
    assert_eq!((&end.ts, end.labels().len()), (&message.ts, 0));
    assert_refused(slack, &click, "no longer waits").await;
    let mut votes = case.list("AuditEvent").await;
    votes.retain(|event| event["spec"]["eventType"] == "approval_voted");
    assert_eq!(
        Vec::from_iter(votes.iter().map(|event| text(&event["spec"]["details"]["via"]))),
        ["Slack, user UINES, workspace T1", "Slack, user UMIRA, workspace T1"]
    );
}

async fn other_fixes_get_link(case: &Case<'_>, slack: &Receiver) {
    case.policy(json!({"name": "one", "mode": "manual", "match": {}})).await;
    case.apply("Deployment", super::workloads::deployment(WEB, true)).await;
    case.wait_for("Deployment", WEB, "/status/readyReplicas", json!(1))
        .await;
    case.report("slow", "Deployment", WEB).await;
    let own = case.propose_image("slow", "new").await;
    let message = message_of(case, slack, &own).await;
    assert_refused(
        slack,
        &message.click("UINES", "Approve"),
        "operator role in the namespace bank",
    )
    .await;
    assert_refused(slack, &message.click("UMIRA", "Approve"), "another person").await;
    assert_eq!(
        slack.deliver(&message.click("UMIRA", "Reject")).await,
        "sre-mira has rejected the fix."
    );
    case.wait_for_state(&own, "Rejected").await;
    assert_closed(slack, &message, "Rejected by sre-mira").await;

    let long = case.propose_image("slow", &"long.".repeat(600)).await;
    assert_link_only(&message_of(case, slack, &long).await, "cannot show this fix");
    assert_eq!(case.vote(MIRA, &long, "reject").await.status, 200);
    case.wait_for_state(&long, "Rejected").await;

    let fix = case.propose_image("slow", "newer").await;
    let message = message_of(case, slack, &fix).await;
    let metadata = json!({"name": "changes", "annotations": {"opsdeck.io/require-sign-in": "true"}});
    case.apply("ApprovalPolicy", json!({"metadata": metadata})).await;
    wait_on_replicas(case, &fix, "/approval/requiresSignIn", json!(true)).await;
    assert_refused(slack, &message.click("UINES2", "Approve"), "sign in").await;
    slack.deliver(&message.click("UMIRA", "Acknowledge")).await;
    assert_link_only(&slack.message_with(&["Acknowledged by"]).await, "sign in");
}

/// Waits until the message has the link to the fix, and every replica knows the fix.
async fn message_of(case: &Case<'_>, slack: &Receiver, fix: &Value) -> SlackMessage {
    let (namespace, request) = (&case.namespace, text(&fix["approval"]["name"]));
    let target = format!("/api/v1/approvals/{request}/diff?namespace={namespace}");
    wait_until("the replicas have the diff", async || {
        (case.lab.servers().iter()).all(|server| server.get(&target).body["spec"]["lines"][0].is_object())
    })
    .await;
    slack
        .message_with(&[&format!("/approvals/{namespace}/{request}")])
        .await
}

/// Waits until a member of the fix has this value in every replica, since any can get a click.
async fn wait_on_replicas(case: &Case<'_>, fix: &Value, pointer: &str, value: Value) {
    let target = format!(
        "/api/v1/remediations/{}/fix?namespace={}",
        text(&fix["name"]),
        case.namespace
    );
    for server in case.lab.servers() {
        server
            .wait_until(&target, |it| it.body["spec"].pointer(pointer) == Some(&value))
            .await;
    }
}

async fn assert_closed(slack: &Receiver, message: &SlackMessage, reason: &str) {
    let edited = slack.message_with(&["Approval request closed", reason]).await;
    assert_eq!((&edited.ts, edited.labels()), (&message.ts, vec!["Acknowledge"]));
    let is_reply = |it: &SlackMessage| it.thread.is_some() && it.content.to_string().contains("request closed");
    assert!(!slack.messages().iter().any(is_reply));
}

async fn assert_refused(slack: &Receiver, click: &Value, reason: &str) {
    let answer = slack.deliver(click).await;
    assert!(
        answer.starts_with("Not counted") && answer.contains(reason),
        "{reason}: {answer}"
    );
}

fn assert_link_only(message: &SlackMessage, reason: &str) {
    let content = message.content.to_string();
    assert!(content.contains(reason) && content.contains("/approvals/"), "{content}");
    assert!(!message.labels().contains(&"Approve"), "{content}");
}
