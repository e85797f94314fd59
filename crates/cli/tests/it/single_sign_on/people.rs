//! Votes and audit events of signed-in people.

use super::{BASE_PATH, Installation};
use crate::test_app::{ABOUT, OPERATOR, TestApp, TestResponse, VIEWER, load};
use http::Method;
use jiff::Timestamp;
use opsdeck_api::{fix::Suggester, policy::REQUIRE_SIGN_IN};
use opsdeck_controllers::{approvals::ApprovalHook, runtime::Clock};
use opsdeck_domain::{
    access::principal::Principal,
    approvals::terms::Terms,
    fixes::{self, FixRecord, FixState, IncidentRef, Origin, Proposed, mirror},
};
use opsdeck_resources::{Address, ApprovalState, Issue, Kind};
use opsdeck_server::{state::App, telemetry::metrics::Metrics};
use opsdeck_store::{document::Location, fixes::FixStore};
use serde_json::{Value, json};
use std::sync::Arc;

const APPROVE: &str = "/approvals/restart/approve?namespace=shop-eu";
const REJECT: &str = "/approvals/restart/reject?namespace=shop-eu";
const WITH_NAME: &str = r#"{"approver": "Mira"}"#;

fn object(kind: &str, name: &str, spec: Value) -> Value {
    let created_at = opsdeck_resources::moment::format(Timestamp::now());
    json!({
        "apiVersion": "platform.chatcli.io/v1alpha1", "kind": kind, "spec": spec,
        "metadata": {"name": name, "namespace": "shop-eu", "creationTimestamp": created_at},
    })
}

fn incident() -> Value {
    let resource = json!({"kind": "Deployment", "name": "web", "namespace": "shop-eu"});
    let spec = json!({"severity": "low", "source": "watcher", "description": "It hangs", "resource": resource});
    object("Issue", "hang", spec)
}

/// Returns a request that needs two approvals.
fn request() -> Value {
    let spec = json!({
        "issueRef": {"name": "hang"}, "remediationPlanRef": "plan", "policyRef": "changes", "ruleName": "all",
        "requestedActions": [{"type": "RestartDeployment"}], "requester": "chatcli-operator",
        "timeoutMinutes": 30, "requiredApprovers": 2,
    });
    object("ApprovalRequest", "restart", spec)
}

async fn start(company: &Installation, objects: Vec<Value>) -> TestApp {
    let (catalog, store) = load([vec![incident()], objects].concat()).await;
    store.set_status_hook(ApprovalHook::new(catalog.clone(), Clock::system()));
    let app = App {
        base_path: BASE_PATH.into(),
        fixes: Arc::new(FixStore::new(fixes::Settings::default(), Location::default())),
        ..App::new(catalog, Arc::new(store), company.access(&[]), Metrics::default(), ABOUT)
    };
    TestApp::from_app(app, None)
}

/// Returns the header with a token of this person.
fn person(company: &Installation, subject: &str, name: &str, group: &str) -> (&'static str, String) {
    let claims = json!({"sub": subject, "preferred_username": name, "groups": [group]});
    ("authorization", format!("Bearer {}", company.provider.token(claims)))
}

fn key() -> (&'static str, String) {
    ("x-api-key", OPERATOR.into())
}

async fn post(app: &TestApp, (header, value): &(&'static str, String), path: &str, body: &str) -> TestResponse {
    let request = app.request(Method::POST, &format!("{BASE_PATH}/api/v1{path}"));
    let request = request.header(header, value).header("sec-fetch-site", "same-origin");
    request.body(body.to_owned()).send().await
}

async fn get(app: &TestApp, path: &str) -> TestResponse {
    let path = format!("{BASE_PATH}/api/v1{path}");
    app.get(&path).key(VIEWER).expect_ok().await
}

/// Returns the state and the number of approvals after an accepted vote.
#[track_caller]
fn progress(response: &TestResponse) -> Value {
    assert_eq!(response.status, 200, "{}", response.text);
    let item = &response.json()["spec"];
    json!([item["state"], item["given"]])
}

#[tokio::test]
async fn two_people_complete_quorum() {
    let company = Installation::new();
    let app = start(&company, vec![request()]).await;
    let cookies = company.signed_in_browser(&app).await.cookies();
    let first = post(&app, &("cookie", cookies), APPROVE, "{}").await;
    assert_eq!(progress(&first), json!(["Pending", 1]));

    let renamed = person(&company, "ana-1", "Ana Lima", "sre");
    let again = post(&app, &renamed, APPROVE, r#"{"approver": "Bo"}"#).await;
    let message = again.assert_error(409, "already_voted");
    assert!(message.contains("ana@example.com has already voted"), "{message}");
    let viewer = person(&company, "bo", "Bo", "shop");
    post(&app, &viewer, APPROVE, "{}").await.assert_error(403, "forbidden");
    let namesake = person(&company, "auth0|2", "ana@example.com", "sre");
    let second = post(&app, &namesake, APPROVE, "{}").await;
    assert_eq!(progress(&second), json!(["Approved", 2]));

    let issuer = company.provider.issuer();
    let export = get(&app, "/audit/export?type=approval_voted").await.json();
    let (events, votes) = (export["items"].as_array().unwrap(), &second.json()["spec"]["votes"]);
    assert_eq!(events.len(), 2);
    for (index, subject) in ["ana-1", "auth0|2"].into_iter().enumerate() {
        let event = events.iter().find(|event| event["actorSubject"] == subject).unwrap();
        assert_eq!(
            json!([event["actorName"], event["actorIssuer"]]),
            json!(["ana@example.com", issuer])
        );
        let id = event["actorId"].as_str().unwrap();
        assert_eq!(
            votes[index]["approver"],
            format!("ana@example.com (api-key: person:{id})")
        );
    }
    let csv = get(&app, "/audit?format=csv&q=ana-1").await.text;
    assert!(
        csv.contains(&format!("{issuer},ana-1,")) && !csv.contains("auth0"),
        "{csv}"
    );
    let decision = get(&app, "/audit?type=approval_approved").await.json();
    assert_eq!(decision["items"][0]["actorName"], "ana@example.com, ana@example.com");
}

#[tokio::test]
async fn key_and_namesake_share_seat() {
    let company = Installation::new();
    let app = start(&company, vec![request()]).await;
    assert_eq!(
        progress(&post(&app, &key(), APPROVE, WITH_NAME).await),
        json!(["Pending", 1])
    );
    let holder = post(&app, &person(&company, "7", "SRE-Mira", "sre"), APPROVE, "{}").await;
    assert!(holder.assert_error(409, "already_voted").contains("of the same name"));
    let events = get(&app, "/audit").await.json();
    assert_eq!(events["items"][0]["actorName"], "sre-mira");
    assert_eq!(events["items"][0].get("actorSubject"), None);
}

#[tokio::test]
async fn sign_in_rule_refuses_approval_of_key() {
    let rules = json!([{"name": "all", "mode": "manual", "match": {}}]);
    let mut policy = object("ApprovalPolicy", "changes", json!({"enabled": true, "rules": rules}));
    policy["metadata"]["annotations"] = json!({ REQUIRE_SIGN_IN: "true" });
    let mut voted = request();
    let at = &voted["metadata"]["creationTimestamp"];
    let earlier = json!({"approver": "x (api-key: ana)", "decision": "approved", "timestamp": at});
    voted["status"] = json!({"state": "Pending", "autoApproved": false, "decisions": [earlier]});
    let company = Installation::new();
    let app = start(&company, vec![policy.clone(), voted]).await;
    assert_eq!(
        get(&app, "/policies/approval").await.json()["items"][0]["requiresSignIn"],
        true
    );
    let item = &get(&app, "/approvals/restart").await.json()["spec"];
    assert_eq!(
        json!([item["requiresSignIn"], item["given"], item["votes"][0]["ignored"]]),
        json!([true, 0, true])
    );

    let refused = post(&app, &key(), APPROVE, WITH_NAME).await;
    assert!(refused.assert_error(403, "forbidden").contains("signed-in people"));
    let approved = post(&app, &person(&company, "7", "Ana", "sre"), APPROVE, "{}").await;
    assert_eq!(progress(&approved), json!(["Approved", 1]));
    let decision = get(&app, "/audit?type=approval_approved").await.json();
    assert_eq!(decision["items"][0]["actorName"], "Ana");

    let app = start(&company, vec![policy, request()]).await;
    assert_eq!(
        progress(&post(&app, &key(), REJECT, WITH_NAME).await),
        json!(["Rejected", 0])
    );
}

#[tokio::test]
async fn triage_and_freeze_name_person() {
    let company = Installation::new();
    let (app, ana) = (
        start(&company, Vec::new()).await,
        person(&company, "f:7:ana@example.com", "Ana", "sre"),
    );
    for path in ["/incidents/hang/acknowledge?namespace=shop-eu", "/fix-settings/freeze"] {
        let response = post(&app, &ana, path, "{}").await;
        assert!(
            response.status == 200 && response.text.contains(r#""by":"Ana""#),
            "{}",
            response.text
        );
    }
    let events = get(&app, "/audit").await.json();
    let subjects = events["items"]
        .as_array()
        .unwrap()
        .iter()
        .map(|event| &event["actorSubject"]);
    assert_eq!(subjects.collect::<Vec<_>>(), ["f:7:ana@example.com"; 2]);
}

/// Stores a fix with the request `restart`, which only signed-in people can approve. No policy
/// applies to the fix of an agent, because it would refuse the proposer anyway.
async fn add_fix(app: &TestApp, by: Principal, suggested_by: Option<Suggester>) {
    let (App { fixes, writer, .. }, now) = (&*app.state, Timestamp::now());
    let incident = IncidentRef::of(&app.object::<Issue>("shop-eu", "hang").unwrap());
    let proposal = Proposed {
        origin: Origin::Person(by),
        target: incident.problem.clone(),
        actions: Vec::new(),
        reason: "It hangs.".into(),
        undoes: None,
        revert: None,
        run: None,
        runbook: None,
        steps_of: None,
        is_prepared: false,
        seat: None,
        suggested_by,
        phrases: Default::default(),
    };
    let address = Address {
        kind: Kind::RemediationPlan,
        namespace: "shop-eu".into(),
        name: "plan".into(),
    };
    let mut record = FixRecord::new(incident, proposal, now);
    fixes.refresh().await.unwrap();
    let plan = fixes.create(writer, address, 1, record.clone()).await.unwrap();
    opsdeck_testkit::fixtures::force_state(&mut record, FixState::WaitingForApproval);
    record.approval = Some(fixes::Approval {
        request: "restart".into(),
        hash: String::new(),
        requested_at: now,
        terms: Terms {
            policy: suggested_by.map_or("changes", |_| "").into(),
            rule: "all".into(),
            required: 2,
            timeout_minutes: 30,
            has_window: false,
            windows: Vec::new(),
            allows_automatic: false,
            requires_sign_in: true,
        },
        policies: None,
        votes: Vec::new(),
        state: ApprovalState::Pending,
        decided_at: None,
        is_automatic: false,
        is_suspended: false,
        keys: Default::default(),
    });
    let plan = fixes.store(writer, &plan.object, record).await.unwrap();
    let request = mirror::request_write(&plan, &mirror::request(&plan).unwrap(), None);
    writer.write(request.unwrap()).await.unwrap();
}

#[tokio::test]
async fn token_of_agent_cannot_approve() {
    let company = Installation::new();
    let app = start(&company, Vec::new()).await;
    let mut browser = company.signed_in_browser(&app).await;
    let signed_in = browser.whoami(&app).await;
    let ana = serde_json::from_value(signed_in["person"].clone()).unwrap();
    let ana = Principal::person("Ana", ana);
    let token = person(&company, &ana.person.as_ref().unwrap().subject, "Ana", "sre");
    add_fix(&app, ana, Some(Suggester::Agent)).await;
    let refused = post(&app, &token, APPROVE, "{}").await;
    assert!(
        refused
            .assert_error(403, "forbidden")
            .contains("credentials of an agent")
    );
    let approved = post(&app, &("cookie", browser.cookies()), APPROVE, "{}").await;
    assert_eq!(progress(&approved), json!(["Pending", 1]));
}

#[tokio::test]
async fn role_in_namespace_makes_agent() {
    let company = Installation::new();
    let groups = "[{group: bot, role: agent, namespaces: [shop-eu]}, {group: bot, role: operator, namespaces: [edge]}]";
    company.write("groups", groups);
    let app = start(&company, Vec::new()).await;
    add_fix(&app, Principal::key("ci"), None).await;
    let body = r#"{"actions": [{"type": "RestartDeployment"}]}"#;
    let bot = person(&company, "bot", "Bot", "bot");
    let refused = post(&app, &bot, "/incidents/hang/fixes?namespace=shop-eu", body).await;
    assert!(
        refused.json()["message"]
            .as_str()
            .unwrap()
            .contains("an agent cannot replace it")
    );
}

#[tokio::test]
async fn misspelled_namespaces_returns_403() {
    let company = Installation::new();
    company.write("keys", "- {key: team, role: admin, namespace: edge}");
    let app = start(&company, Vec::new()).await;
    let refused = post(&app, &("x-api-key", "team".into()), "/incidents/hang/acknowledge", "{}").await;
    assert!(
        refused
            .assert_error(403, "forbidden")
            .contains("resembles `namespaces`")
    );
}

#[tokio::test]
async fn vote_on_fix_needs_person_with_role() {
    let company = Installation::new();
    let app = start(&company, Vec::new()).await;
    add_fix(&app, Principal::key("ci"), None).await;
    // This group may change another namespace.
    let viewer = post(&app, &person(&company, "bo", "Bo", "shop"), APPROVE, "{}").await;
    assert!(viewer.assert_error(403, "forbidden").contains("in namespace shop-eu"));
    let with_key = post(&app, &key(), APPROVE, WITH_NAME).await;
    assert!(with_key.assert_error(403, "forbidden").contains("signed-in people"));
    let approved = post(&app, &person(&company, "7", "Ana", "sre"), APPROVE, "{}").await;
    assert_eq!(progress(&approved), json!(["Pending", 1]));
    let renamed = post(&app, &person(&company, "7", "Ana Lima", "sre"), APPROVE, "{}").await;
    renamed.assert_error(409, "already_voted");
    let fix = get(&app, "/remediations/plan/fix?namespace=shop-eu").await.json();
    assert_eq!(fix["spec"]["approval"]["approvedBy"], json!(["Ana"]));
}
