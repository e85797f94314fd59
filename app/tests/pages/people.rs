//! Votes and audit events of signed-in people, and the policy that requires them.

use super::*;
use opsdeck_api::{
    access::Person,
    audit::AuditEventItem,
    policy::{PolicyItem, REQUIRE_SIGN_IN},
};

const APPROVE: &str = "/approve?namespace=shop";
const REJECT: &str = "/reject?namespace=shop";
const RULE: &str = "Only signed-in people can approve.";

/// Signs in a person called Ana, who is an operator in one namespace.
fn ana(id: &str, namespace: &str) -> MockApi {
    let grants = json!([{"role": "viewer"}, {"role": "operator", "namespaces": [namespace]}]);
    let user = WhoAmI {
        identity: "Ana".into(),
        role: "operator".into(),
        grants: serde_json::from_value(grants).unwrap(),
        person: Some(Person::default()),
        key_id: id.into(),
        ..WhoAmI::default()
    };
    MockApi::default().with("/whoami", &Single::<_>::report("WhoAmI", user))
}

async fn render(api: MockApi, approver: &str, requires_sign_in: bool) -> RenderedPage {
    let vote = Vote {
        approver: approver.into(),
        decision: "approved".into(),
        ignored: requires_sign_in,
        ..Vote::default()
    };
    let item = ApprovalItem {
        votes: vec![vote],
        requires_sign_in,
        ..approval()
    };
    let response = Single::new("ApprovalRequest", item, Default::default());
    let api = api.with("/approvals/approval-1", &response);
    api.render("/approvals/shop/approval-1").await
}

#[tokio::test]
async fn own_vote_goes_by_person() {
    let page = render(ana("1", "shop"), "Ana Lima (api-key: person:1)", false).await;
    page.assert_contains("<b>Ana Lima</b> (signed in)");
    page.assert_contains("You have approved this fix. Each person has one vote.");
    page.assert_lacks(APPROVE);
    let namesake = render(ana("2", "shop"), "Ana (api-key: person:1)", false).await;
    namesake.assert_contains(APPROVE);
}

#[tokio::test]
async fn vote_needs_role_in_namespace() {
    let page = render(ana("1", "edge"), "bo", false).await;
    page.assert_contains("Only operators can approve or reject.");
    page.assert_lacks(REJECT);
}

#[tokio::test]
async fn sign_in_rule_lets_keys_reject() {
    let page = render(MockApi::signed_in(), "x (api-key: ana)", true).await;
    for text in [
        RULE,
        "no single sign-on",
        "Does not count",
        "While the ChatCLI operator",
        REJECT,
    ] {
        page.assert_contains(text);
    }
    page.assert_lacks(APPROVE);
    let person = render(ana("1", "shop"), "x (api-key: ana)", true).await;
    person.assert_contains(APPROVE);
}

#[tokio::test]
async fn policy_and_settings_name_sign_in_rule() {
    let item = PolicyItem {
        requires_sign_in: true,
        ..PolicyItem::default()
    };
    let policy = json!({"apiVersion": "v1", "kind": "ApprovalPolicy", "spec": {"enabled": true},
        "resourceMeta": {"name": "strict", "namespace": "shop", "annotations": {REQUIRE_SIGN_IN: "true"}}});
    let api = MockApi::signed_in()
        .with("/policies/approval", &list("ApprovalPolicyList", 1, vec![item]))
        .with("/policies/approval/strict", &policy);
    let page = api.clone().render("/policies/shop/strict?kind=approval").await;
    page.assert_contains(RULE);
    let page = api.render("/settings").await;
    page.assert_contains(RULE);
}

#[tokio::test]
async fn audit_page_shows_issuer_and_subject() {
    let event = AuditEventItem {
        actor_name: "Ana".into(),
        actor_issuer: "https://id.example".into(),
        actor_subject: "auth0|7".into(),
        actor_id: "0123456789abcdef".into(),
        ..AuditEventItem::default()
    };
    let api = MockApi::signed_in().with("/audit", &list("AuditEventList", 1, vec![event]));
    let page = api.render("/audit").await;
    page.assert_contains("person 01234567<");
    page.assert_contains(">auth0|7<");
    page.assert_contains(">https://id.example<");
}
