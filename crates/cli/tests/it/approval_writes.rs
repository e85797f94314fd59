//! Votes on approval requests through the API.

use crate::{
    fault_injection::{Fault, FaultySource, Log, WriteKind},
    objects::external_write,
    test_app::{ADMIN, KEYS, OPERATOR, TestApp, TestResponse, VIEWER},
};
use http::Method;
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::approval::voter;
use opsdeck_resources::{ApprovalRequest, ApprovalState, AuditEvent, Kind, Typed as _, Verb};
use serde_json::{Value, json};
use std::{collections::BTreeSet, sync::Arc};

const REQUEST: &str = "approval-checkout-oom-plan-1";

fn object(kind: &str, name: &str, spec: Value) -> Value {
    let created_at = Timestamp::now() - SignedDuration::from_secs(60);
    json!({
        "apiVersion": "platform.chatcli.io/v1alpha1", "kind": kind,
        "metadata": {"name": name, "namespace": "shop", "creationTimestamp": created_at.strftime("%Y-%m-%dT%H:%M:%SZ").to_string()},
        "spec": spec,
    })
}

/// The request and its plan have the same actions. With others, an approval would need a hash
/// whenever the plan is created in a later second than the request.
fn actions() -> Value {
    json!([{"type": "DeletePod", "params": {"pod": "checkout-1"}}])
}

fn request(required: i32) -> Value {
    object(
        "ApprovalRequest",
        REQUEST,
        json!({
            "issueRef": {"name": "checkout-oom"}, "remediationPlanRef": "checkout-oom-plan-1", "policyRef": "shop-changes",
            "ruleName": "the-rule", "requestedActions": actions(),
            "requester": "chatcli-operator", "timeoutMinutes": 30, "requiredApprovers": required,
        }),
    )
}

fn plan(attempt: i32) -> Value {
    object(
        "RemediationPlan",
        "checkout-oom-plan-1",
        json!({"issueRef": {"name": "checkout-oom"}, "attempt": attempt, "strategy": "restart", "actions": actions()}),
    )
}

/// Starts the app with one request and the approval controller.
async fn app(required: i32) -> TestApp {
    TestApp::with_approval_controller(vec![request(required), plan(1)], KEYS).await
}

fn vote_events(app: &TestApp) -> Vec<Arc<AuditEvent>> {
    let mut events = app.audit_events();
    events.retain(|event| event.spec.event_type == "approval_voted");
    events
}

async fn vote(app: &TestApp, action: &str, key: &str, body: &str) -> TestResponse {
    let target = format!("/approvals/{REQUEST}/{action}");
    app.post(&target, key, body).await
}

fn stored(app: &TestApp) -> Arc<ApprovalRequest> {
    app.object("shop", REQUEST).expect("the request")
}

#[tokio::test]
async fn bulk_approval_keeps_each_quorum() {
    let mut single = request(1);
    single["metadata"]["name"] = "single".into();
    let app = TestApp::with_approval_controller(vec![request(2), single, plan(1)], KEYS).await;
    let read = async |name: &str| {
        let target = format!("/api/v1/approvals/{name}");
        app.get(&target).key(OPERATOR).expect_ok().await.json()["spec"].take()
    };
    let mut items = Vec::new();
    for name in [REQUEST, "single"] {
        let hash = read(name).await["planHash"].take();
        items.push(json!({"namespace": "shop", "name": name, "planHash": hash}));
    }
    let body = json!({"items": items, "approver": "Mira"}).to_string();
    // The same key cannot fill a quorum by repeating the request.
    for succeeded in [2, 0] {
        let result = app.post("/approvals/bulk", OPERATOR, &body).await.json();
        assert_eq!(result["metadata"]["succeeded"], succeeded, "{result}");
    }
    assert_eq!(read(REQUEST).await["state"], "Pending");
    assert_eq!(read("single").await["state"], "Approved");
    assert_eq!(vote_events(&app).len(), 2);
}

#[tokio::test]
async fn bulk_approval_explains_bad_bodies() {
    let app = app(1).await;
    let item = json!({"namespace": "shop", "name": REQUEST, "planHash": "stale"});
    for (body, expected) in [
        (json!({}), "items"),
        (json!({"items": []}), "between 1 and 500"),
        (json!({"items": vec![&item; 501]}), "between 1 and 500"),
        (json!({"items": [{"namespace": "shop", "name": REQUEST}]}), "planHash"),
        (
            json!({"items": [&item, {"namespace": "shop", "name": REQUEST, "planHash": ""}]}),
            "items[1].planHash is required",
        ),
        (json!({"items": [&item], "all": true}), "all"),
    ] {
        let response = app.post("/approvals/bulk", OPERATOR, &body.to_string()).await;
        assert_eq!(response.status.as_u16(), 400, "{}", response.text);
        assert!(response.text.contains(expected), "{expected}: {}", response.text);
    }
    assert!(vote_events(&app).is_empty());
}

#[tokio::test]
async fn deciding_vote_returns_decision() {
    let app = app(2).await;
    let first = vote(
        &app,
        "approve",
        OPERATOR,
        r#"{"approver":" Mira\tK. ","reason":" looks right "}"#,
    )
    .await;
    assert_eq!(first.status, 200, "{}", first.text);
    let item = first.json()["spec"].clone();
    assert_eq!(
        (
            &item["state"],
            &item["approvedBy"],
            &item["decisionReason"],
            &item["required"]
        ),
        (
            &json!("Pending"),
            &json!("MiraK. (api-key: sre-mira)"),
            &json!("looks right"),
            &json!(2)
        )
    );
    assert_eq!(first.json()["status"], item);
    let read = app
        .get(&format!("/api/v1/approvals/{REQUEST}"))
        .key(VIEWER)
        .expect_ok()
        .await;
    assert_eq!(first.text, read.text, "same as GET");
    let status = stored(&app).status.clone().unwrap();
    assert_eq!(
        (status.state, status.auto_approved, status.decisions.len()),
        (ApprovalState::Pending, false, 1)
    );

    let second = vote(&app, "approve", ADMIN, r#"{"approver":"Tomasz"}"#).await.json();
    assert_eq!(second["spec"]["state"], "Approved");
    let decided = second["spec"]["decidedAt"].clone();
    assert!(decided.is_string());

    let third = app
        .request(Method::POST, &format!("/api/v1/approvals/{REQUEST}/reject"))
        .key(OPERATOR)
        .body(r#"{"approver":"Mira"}"#);
    let late = third.send().await;
    let message = late.assert_error(409, "already_decided");
    assert!(message.contains("Approved"), "{message}");
    let by = "sre-mira, sre-tomasz";
    assert_eq!((&late.json()["by"], &late.json()["at"]), (&json!(by), &decided));
}

#[tokio::test]
async fn accepted_votes_have_audit_events() {
    let log = Log::capture();
    let app = app(2).await;
    vote(
        &app,
        "approve",
        OPERATOR,
        r#"{"approver":"Mira","reason":"see https://ana:pw@wiki/x"}"#,
    )
    .await;
    vote(&app, "approve", OPERATOR, r#"{"approver":"Mira"}"#)
        .await
        .assert_error(409, "already_voted");
    vote(&app, "reject", ADMIN, r#"{"approver":"Tomasz","reason":"wrong pod"}"#).await;
    let [approval, rejection] = &*vote_events(&app) else {
        panic!("one event per vote")
    };
    let hash = app
        .get(&format!("/api/v1/approvals/{REQUEST}"))
        .key(VIEWER)
        .expect_ok()
        .await
        .json()["spec"]["planHash"]
        .clone();
    assert_eq!(
        json!(approval.spec),
        json!({
            "eventType": "approval_voted",
            "actor": {"type": "user", "name": "sre-mira", "controller": "opsdeck"},
            "resource": {"kind": "ApprovalRequest", "name": REQUEST, "namespace": "shop", "uid": stored(&app).meta().uid},
            "details": {
                "decision": "approved", "approver": "Mira (api-key: sre-mira)", "reason": "see https://ana:***@wiki/x",
                "issue": "checkout-oom",
                "plan": "checkout-oom-plan-1", "planHash": hash, "before": "0 of 2 approvals", "after": "1 of 2 approvals",
            },
            "severity": "info",
            "correlationId": "checkout-oom",
            "timestamp": json!(stored(&app).status)["decisions"][0]["timestamp"],
        })
    );
    assert_eq!(
        (&rejection.spec.details["decision"], &rejection.spec.details["after"]),
        (&"rejected".to_owned(), &"rejected, 1 of 2 approvals".to_owned())
    );
    let refused = log.lines("write refused");
    assert!(
        matches!(&*refused, [line] if line.contains("sre-mira") && line.contains("409") && line.contains("/approve")),
        "{refused:?}"
    );
}

#[tokio::test]
async fn invalid_vote_returns_400_before_lookup() {
    let app = app(1).await;
    for (body, message, field) in [
        (r#"{"approver":""}"#, "approver is required", "approver"),
        (r#"{"approver":" \u0007\n "}"#, "approver is required", "approver"),
        (r#"{"approver":7}"#, "invalid request body", "approver"),
        (r#"{"approver":"Mira","reason":[]}"#, "invalid request body", "reason"),
        (
            r#"{"approver":"Mira","planHash":1}"#,
            "invalid request body",
            "planHash",
        ),
        ("{", "invalid request body", "body"),
        ("[]", "invalid request body", "body"),
    ] {
        for name in [REQUEST, "nothing-of-that-name"] {
            for action in ["approve", "reject"] {
                let request = app.request(Method::POST, &format!("/api/v1/approvals/{name}/{action}"));
                let refused = request.key(OPERATOR).body(body).send().await;
                let actual = refused.assert_error(400, "invalid");
                assert_eq!(actual.split(": ").next(), Some(message), "{body}");
                assert_eq!(refused.json()["fields"][0]["field"], field, "{body}");
            }
        }
    }
    let missing = app.request(Method::POST, "/api/v1/approvals/nothing-of-that-name/approve");
    let missing = missing.key(OPERATOR).body(r#"{"approver":"Mira"}"#).send().await;
    let message = missing.assert_error(404, "not_found");
    assert!(message.starts_with("approval not found: "), "{message}");
    vote(&app, "approve", VIEWER, "{").await.assert_error(403, "forbidden");
    assert_eq!(stored(&app).status, None);
    assert!(app.audit_events().is_empty());
}

#[tokio::test]
async fn long_reason_returns_400() {
    let app = app(1).await;
    let body = |length: usize| json!({"approver": "Mira", "reason": "x".repeat(length)}).to_string();
    let refused = vote(&app, "approve", OPERATOR, &body(4097)).await;
    assert_eq!(
        refused.assert_error(400, "invalid"),
        "reason is too long: 4097 characters, maximum 4096"
    );
    assert_eq!(vote(&app, "approve", OPERATOR, &body(4096)).await.status, 200);
}

/// `kubectl annotate` records votes without an API key.
#[tokio::test]
async fn key_cannot_repeat_vote_without_key() {
    let app = app(2).await;
    let decisions = json!([{"approver": "SRE-Mira", "decision": "approved", "timestamp": "2026-09-23T12:00:00Z"}]);
    let status = json!({"status": {"state": "Pending", "autoApproved": false, "decisions": decisions}});
    let change = external_write(Kind::ApprovalRequest, "shop", REQUEST, Verb::PatchStatus(status));
    app.state.source.write(change).await.expect("a vote");
    let repeated = vote(&app, "approve", OPERATOR, r#"{"approver":"Tomasz"}"#).await;
    repeated.assert_error(409, "already_voted");
}

#[tokio::test]
async fn key_without_name_is_masked() {
    let keys = format!("{KEYS}- {{key: a, role: operator}}\n");
    let app = TestApp::with_approval_controller(vec![request(2), plan(1)], &keys).await;
    let voted = vote(&app, "approve", "a", r#"{"approver":"Ana"}"#).await;
    assert_eq!(voted.json()["spec"]["approvedBy"], "Ana (api-key: key-***)");
    let status = stored(&app).status.clone().expect("a vote");
    assert_eq!(status.decisions[0].approver, "Ana (api-key: key-ca978112ca1b)");
    let events = app.get("/api/v1/audit").key(VIEWER).expect_ok().await.json();
    assert_eq!(events["items"][0]["actorName"], "key-***");
    let own = app.get("/api/v1/whoami").key("a").expect_ok().await.json();
    assert_eq!(own["spec"]["identity"], "key-ca978112ca1b");
}

#[tokio::test]
async fn second_vote_with_same_key_returns_409() {
    let app = app(2).await;
    let first = vote(&app, "approve", OPERATOR, r#"{"approver":"Mira"}"#).await;
    let at = first.json()["spec"]["decisions"][0]["timestamp"].clone();
    for (action, body) in [
        ("approve", r#"{"approver":"Tomasz"}"#),
        ("reject", r#"{"approver":"Mira"}"#),
    ] {
        let refused = vote(&app, action, OPERATOR, body).await;
        let message = refused.assert_error(409, "already_voted");
        assert!(message.contains("Mira (api-key: sre-mira)"), "{message}");
        assert_eq!(
            (&refused.json()["by"], &refused.json()["at"]),
            (&json!("sre-mira"), &at)
        );
    }
    let decided = vote(&app, "reject", ADMIN, r#"{"approver":"Tomasz"}"#).await.json();
    assert_eq!(
        decided["spec"]["state"], "Rejected",
        "pending requests can still be rejected"
    );
}

#[tokio::test]
async fn vote_after_expiry_returns_409() {
    let mut old = request(1);
    old["metadata"]["creationTimestamp"] = json!("2026-09-23T12:00:00Z");
    let app = TestApp::with_objects(vec![old]).await;
    let refused = vote(&app, "approve", OPERATOR, r#"{"approver":"Mira"}"#).await;
    refused.assert_error(409, "expired");
    assert_eq!(refused.json()["at"], "2026-09-23T12:30:00Z");
    let read = app.get(&format!("/api/v1/approvals/{REQUEST}")).key(VIEWER);
    let item = read.expect_ok().await.json()["spec"].clone();
    assert_eq!((&item["state"], &item["expired"]), (&json!("Pending"), &json!(true)));
    assert!(stored(&app).status.is_none() && app.audit_events().is_empty());
}

#[tokio::test]
async fn outdated_plan_hash_returns_409() {
    let app = app(1).await;
    let get = || async {
        let read = app.get(&format!("/api/v1/approvals/{REQUEST}")).key(VIEWER);
        read.expect_ok().await.json()["spec"]["planHash"].clone()
    };
    let read = get().await;
    let second = Verb::Patch(json!({"spec": {"attempt": 2}}));
    let change = external_write(Kind::RemediationPlan, "shop", "checkout-oom-plan-1", second);
    app.state.source.write(change).await.expect("another plan");
    let body = |hash: &Value| json!({"approver": "Mira", "planHash": hash}).to_string();
    let refused = vote(&app, "approve", OPERATOR, &body(&read)).await;
    let message = refused.assert_error(409, "plan_changed");
    let now = get().await;
    assert_ne!(now, read);
    assert!(message.contains(now.as_str().unwrap()), "{message}");
    assert_eq!(refused.json()["planHash"], now);
    let nothing_read = vote(&app, "approve", OPERATOR, &body(&json!(""))).await;
    nothing_read.assert_error(409, "plan_changed");
    assert!(app.audit_events().is_empty());
    assert_eq!(
        vote(&app, "approve", OPERATOR, &body(&now)).await.json()["spec"]["state"],
        "Approved"
    );
}

async fn edit(app: &TestApp, kind: Kind, name: &str, spec: Value) {
    let change = external_write(kind, "shop", name, Verb::Patch(json!({ "spec": spec })));
    app.state.source.write(change).await.expect("the edit");
}

#[tokio::test]
async fn changed_actions_need_hash() {
    let other = json!([{"type": "ScaleDeployment", "params": {"replicas": "0"}}]);
    for (kind, name, spec) in [
        (Kind::RemediationPlan, "checkout-oom-plan-1", json!({"actions": other})),
        (Kind::ApprovalRequest, REQUEST, json!({"requestedActions": other})),
    ] {
        let app = app(2).await;
        edit(&app, kind, name, spec).await;
        let refused = vote(&app, "approve", OPERATOR, r#"{"approver":"Mira"}"#).await;
        refused.assert_error(409, "plan_changed");
        assert!(vote_events(&app).is_empty());

        let body = json!({"approver": "Mira", "planHash": refused.json()["planHash"]}).to_string();
        assert_eq!(vote(&app, "approve", OPERATOR, &body).await.json()["spec"]["given"], 1);
        let rejected = vote(&app, "reject", ADMIN, r#"{"approver":"Ana"}"#).await;
        assert_eq!(rejected.json()["spec"]["state"], "Rejected");
    }
}

#[tokio::test]
async fn new_request_needs_no_hash() {
    let mut edited = plan(1);
    edited["metadata"]["generation"] = 3.into();
    let app = TestApp::with_approval_controller(vec![edited, request(1)], KEYS).await;
    let approved = vote(&app, "approve", OPERATOR, r#"{"approver":"Mira"}"#).await;
    assert_eq!(approved.json()["spec"]["state"], "Approved");
}

#[tokio::test]
async fn newer_plan_with_other_actions_needs_hash() {
    for (actions, is_refused) in [(actions(), false), (json!([{"type": "DeletePod"}]), true)] {
        let (request, mut newer) = (request(1), plan(1));
        newer["metadata"]["creationTimestamp"] = Timestamp::now().strftime("%Y-%m-%dT%H:%M:%SZ").to_string().into();
        newer["spec"]["actions"] = actions;
        let app = TestApp::with_approval_controller(vec![request, newer], KEYS).await;
        let response = vote(&app, "approve", OPERATOR, r#"{"approver":"Mira"}"#).await;
        if is_refused {
            response.assert_error(409, "plan_changed");
        } else {
            assert_eq!(response.json()["spec"]["state"], "Approved");
        }
    }
}

#[tokio::test]
async fn later_deploy_makes_rollback_need_hash() {
    for (seconds_ago, is_refused) in [(600, false), (10, true)] {
        let mut request = request(1);
        request["spec"]["requestedActions"] = json!([{"type": "RollbackDeployment"}]);
        let apps = |kind: &str, name: &str| {
            let mut object = object(kind, name, json!({"template": {"spec": {"containers": []}}}));
            object["apiVersion"] = "apps/v1".into();
            object
        };
        let mut revision = apps("ReplicaSet", "checkout-2");
        let created_at = Timestamp::now() - SignedDuration::from_secs(seconds_ago);
        revision["metadata"]["creationTimestamp"] = created_at.strftime("%Y-%m-%dT%H:%M:%SZ").to_string().into();
        revision["metadata"]["ownerReferences"] =
            json!([{"apiVersion": "apps/v1", "kind": "Deployment", "name": "checkout", "uid": "a"}]);
        let resource = json!({"kind": "Deployment", "name": "checkout", "namespace": "shop"});
        let spec = json!({"severity": "high", "source": "webhook", "resource": resource, "description": "slow"});
        let objects = vec![
            request,
            object("Issue", "checkout-oom", spec),
            apps("Deployment", "checkout"),
            revision,
        ];
        let app = TestApp::with_approval_controller(objects, KEYS).await;
        let response = vote(&app, "approve", OPERATOR, r#"{"approver":"Mira"}"#).await;
        if is_refused {
            response.assert_error(409, "plan_changed");
        } else {
            assert_eq!(response.json()["spec"]["state"], "Approved");
        }
    }
}

#[tokio::test]
async fn approval_of_former_plan_is_void() {
    let app = app(2).await;
    let first = vote(&app, "approve", OPERATOR, r#"{"approver":"Mira"}"#).await;
    assert_eq!(first.json()["spec"]["given"], 1);
    let actions = json!({"actions": [{"type": "RestartDeployment"}]});
    edit(&app, Kind::RemediationPlan, "checkout-oom-plan-1", actions).await;
    let read = app.get(&format!("/api/v1/approvals/{REQUEST}")).key(VIEWER);
    let read = read.expect_ok().await.json()["spec"].take();
    assert_eq!(read["given"], 0);
    for (key, approver, state) in [(ADMIN, "Ana", "Pending"), (OPERATOR, "Mira", "Approved")] {
        let body = json!({"approver": approver, "planHash": read["planHash"]}).to_string();
        assert_eq!(vote(&app, "approve", key, &body).await.json()["spec"]["state"], state);
    }
}

#[tokio::test]
async fn without_controller_state_stays_pending() {
    let app = TestApp::with_objects(vec![request(1), plan(1)]).await;
    let approved = vote(&app, "approve", OPERATOR, r#"{"approver":"Mira"}"#).await.json();
    assert_eq!(approved["spec"]["state"], "Pending");
    let rejected = vote(&app, "reject", ADMIN, r#"{"approver":"Tomasz"}"#).await.json();
    let item = &rejected["spec"];
    assert_eq!(
        (
            &item["state"],
            &item["votes"].as_array().map(Vec::len),
            item.get("decidedAt")
        ),
        (&json!("Pending"), &Some(2), None)
    );
}

#[tokio::test]
async fn conflicting_vote_is_checked_again() {
    let conflict = json!({"status": {
        "state": "Rejected", "autoApproved": false, "rejectedAt": "2026-09-23T12:10:00Z",
        "decisions": [{"approver": "zoe", "decision": "rejected", "timestamp": "2026-09-23T12:10:00Z"}],
    }});
    let conflict = external_write(Kind::ApprovalRequest, "shop", REQUEST, Verb::PatchStatus(conflict));
    let conflict = Fault::ConcurrentWrite(Box::new(conflict));
    let app = TestApp::with_source(
        vec![request(1)],
        FaultySource::with_faults(vec![(WriteKind::PatchStatus, conflict)]),
    )
    .await;
    let refused = vote(&app, "approve", OPERATOR, r#"{"approver":"Mira"}"#).await;
    refused.assert_error(409, "already_decided");
    assert_eq!(
        (&refused.json()["by"], &refused.json()["at"]),
        (&json!("zoe"), &json!("2026-09-23T12:10:00Z"))
    );
    assert_eq!(stored(&app).status.as_ref().unwrap().decisions.len(), 1);
}

/// Three keys vote twice each, at once. `OPSDECK_ROUNDS` sets the number of rounds.
#[tokio::test(flavor = "multi_thread")]
async fn concurrent_votes_are_counted_once() {
    const THIRD: &str = "key-of-another-operator";
    let keys = format!("{KEYS}- {{key: {THIRD}, role: operator, name: sre-noor}}\n");
    let rounds = std::env::var("OPSDECK_ROUNDS").map_or(10, |rounds| rounds.parse().expect("a number of rounds"));
    for round in 0..rounds {
        let required = 1 + round % 3;
        let app = TestApp::with_approval_controller(vec![request(required), plan(1)], &keys).await;
        let send_vote = |action, key, name: &str| {
            let body = json!({ "approver": name }).to_string();
            let app = &app;
            async move { vote(app, action, key, &body).await }
        };
        // Without rejections in every other round, so that some rounds reach the quorum.
        let second_action = if round % 2 == 0 { "reject" } else { "approve" };
        let (a, b, c, d, e, f) = tokio::join!(
            send_vote("approve", OPERATOR, "Mira"),
            send_vote(second_action, OPERATOR, "Mira again"),
            send_vote("approve", ADMIN, "Tomasz"),
            send_vote(second_action, ADMIN, "Tomasz again"),
            send_vote("approve", THIRD, "Noor"),
            send_vote(second_action, THIRD, "Noor again"),
        );
        let (counted, refused): (Vec<_>, Vec<_>) = [a, b, c, d, e, f]
            .into_iter()
            .partition(|response| response.status == 200);
        let request = stored(&app);
        let status = request.status.clone().expect("votes");
        let voters: BTreeSet<_> = status.decisions.iter().map(|vote| voter(&vote.approver)).collect();
        assert_eq!(voters.len(), status.decisions.len(), "one vote per key: {status:?}");
        assert_eq!(
            counted.len(),
            status.decisions.len(),
            "accepted votes are stored: {status:?}"
        );
        assert_eq!(vote_events(&app).len(), counted.len(), "one event per vote");
        assert_eq!(app.audit_events().len(), counted.len() + 1, "and one for the decision");

        let rejected = status
            .decisions
            .iter()
            .filter(|vote| vote.decision == "rejected")
            .count();
        let approved = status.decisions.len() - rejected;
        let expected = match (rejected, approved) {
            (1, _) => ApprovalState::Rejected,
            (0, approved) if approved == usize::try_from(required).unwrap() => ApprovalState::Approved,
            other => panic!("unexpected votes: {other:?} of {required}"),
        };
        assert_eq!(status.state, expected, "round {round}");
        let decisions: Vec<_> = (counted.iter())
            .filter(|response| response.json()["spec"]["state"] != "Pending")
            .collect();
        assert_eq!(decisions.len(), 1, "only the deciding vote returns the decision");
        for late in refused {
            let reason = late.json()["reason"].clone();
            let is_late = late.status == 409 && (reason == "already_voted" || reason == "already_decided");
            assert!(is_late, "round {round}: {}", late.text);
            let by = late.json()["by"].as_str().expect("who decided").to_owned();
            assert!(voters.iter().any(|voter| by.contains(voter)), "{by}");
        }
        let late = send_vote("approve", OPERATOR, "Mira").await;
        let message = late.assert_error(409, "already_decided");
        assert!(message.contains(expected.as_str()), "{message}");
        let deciding = status.decisions.last().unwrap();
        assert!(late.json()["by"].as_str().unwrap().contains(voter(&deciding.approver)));
        assert!(late.json()["at"].is_string());
    }
}

/// The operator decides at once, so a repeated vote would be rejected.
#[tokio::test]
async fn lost_response_to_vote_is_recovered() {
    let approved = json!({"status": {"state": "Approved", "approvedAt": "2026-09-23T12:00:00Z"}});
    let decision = external_write(Kind::ApprovalRequest, "shop", REQUEST, Verb::PatchStatus(approved));
    let plan = vec![
        (WriteKind::PatchStatus, Fault::LostResponse),
        (WriteKind::PatchStatus, Fault::ConcurrentWrite(Box::new(decision))),
    ];
    let app = TestApp::with_source(vec![request(1), self::plan(1)], FaultySource::with_faults(plan)).await;
    let response = vote(&app, "approve", OPERATOR, r#"{"approver":"Mira"}"#).await;
    assert_eq!(
        (response.status.as_u16(), &response.json()["spec"]["state"]),
        (200, &json!("Approved")),
        "{}",
        response.text
    );
    assert_eq!(stored(&app).status.as_ref().unwrap().decisions.len(), 1);
    assert!(
        matches!(&*app.audit_events(), [event] if event.spec.event_type == "approval_voted"),
        "{:?}",
        app.audit_events()
    );
}

#[tokio::test]
async fn only_unnamed_key_needs_an_approver() {
    let keys = "- {key: a, role: operator}\n- {key: b, role: operator, name: ana}";
    let app = TestApp::with_keys(vec![request(2), plan(1)], keys).await;
    let refused = vote(&app, "approve", "a", "").await;
    assert_eq!(refused.assert_error(400, "invalid"), "approver is required");
    assert!(vote(&app, "approve", "b", "").await.text.contains("ana (api-key: ana)"));
}
