//! Votes with the buttons of the Slack app, which two replicas receive in turn.

use super::lab::{Case, Lab, WEB, text};
use crate::{
    server::{INES, MIRA},
    testbed::wait_until,
};
use opsdeck_testkit::receivers::{Receiver, SlackMessage, Vendor};
use serde_json::{Value, json};
use tempfile::TempDir;

const USERS: &str = "
- {id: UINES, workspace: T1, name: sre-ines, role: operator, namespaces: [shop]}
- {id: UINES2, workspace: T1, name: SRE-Ines, role: operator}
- {id: UMIRA, workspace: T1, name: sre-mira, role: operator}
";

#[ignore = "needs etcd and kube-apiserver"]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn clicks_are_votes_on_shown_diff() {
    let (slack, directory) = (
        Receiver::start(Vendor::SlackApi).without_rate_limit(),
        TempDir::new().unwrap(),
    );
    slack.install_app(directory.path(), "xapp-1", USERS);
    let flags = [
        "--slack-app-dir",
        directory.path().to_str().unwrap(),
        "--allowed-networks=127.0.0.1/32",
        "--public-url=https://ops.example.test",
    ];
    let lab = Lab::start(2, &flags).await;
    // A third incident would turn the messages into summaries.
    quorum_and_freeze_hold(&lab.case("shop").await, &slack).await;
    other_fixes_get_link(&lab.case("bank").await, &slack).await;
}

async fn quorum_and_freeze_hold(case: &Case<'_>, slack: &Receiver) {
    case.policy(json!({"name": "two", "mode": "quorum", "requiredApprovers": 2, "match": {}}))
        .await;
    let fix = case.proposal(&case.break_web().await, 1).await;
    let message = message_of(case, slack, &fix).await;
    assert_eq!(message.labels(), ["Acknowledge", "Approve", "Reject"]);
    let click = message.click("UINES", "Approve");
    let uid = text(&case.object("RemediationPlan", &text(&fix["name"])).await["metadata"]["uid"]);
    for (part, reason) in [
        ("image: shop:bad", "does not show the fix"),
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
    assert_refused(slack, &click, "one vote").await;
    assert_refused(slack, &message.click("UINES2", "Approve"), "one vote").await;
    case.vote(INES, &fix, "approve")
        .await
        .assert_error(409, "already_voted");

    assert_eq!(case.post(MIRA, "/fix-settings/freeze", json!({})).status, 200);
    let answer = slack.deliver(&message.click("UMIRA", "Approve")).await;
    assert!(answer.contains("2 of 2. Fixes are frozen"), "{answer}");
    case.wait_for_state(&fix, "Approved").await;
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
        "operator in the namespace bank",
    )
    .await;
    assert_refused(slack, &message.click("UMIRA", "Approve"), "another person").await;
    assert_eq!(
        slack.deliver(&message.click("UMIRA", "Reject")).await,
        "sre-mira has rejected the fix."
    );
    case.wait_for_state(&own, "Rejected").await;

    let long = case.propose_image("slow", &"long.".repeat(600)).await;
    assert_link_only(&message_of(case, slack, &long).await, "cannot show this fix");
    assert_eq!(case.vote(MIRA, &long, "reject").await.status, 200);
    case.wait_for_state(&long, "Rejected").await;

    let fix = case.propose_image("slow", "newer").await;
    let message = message_of(case, slack, &fix).await;
    let metadata = json!({"name": "changes", "annotations": {"opsdeck.io/require-sign-in": "true"}});
    case.apply("ApprovalPolicy", json!({"metadata": metadata})).await;
    for server in case.lab.servers() {
        let target = format!("/api/v1/remediations/{}/fix?namespace=bank", text(&fix["name"]));
        server
            .wait_until(&target, |it| it.body["spec"]["approval"]["requiresSignIn"] == true)
            .await;
    }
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
