//! The sign-in with a provider, and roles by namespace.

use super::*;
use opsdeck_api::access::{AccessSettings, KeyAccess, ProviderSettings};

fn with_grants(grants: Value) -> MockApi {
    let user = WhoAmI {
        identity: "ana".into(),
        grants: serde_json::from_value(grants).unwrap(),
        ..WhoAmI::default()
    };
    MockApi::default().with("/whoami", &Single::<_>::report("WhoAmI", user))
}

async fn settings(api: MockApi, access: AccessSettings) -> RenderedPage {
    let api = api.with("/keys", &list("KeyList", 0, access.keys.clone()));
    let api = api.with("/access", &Single::<_>::report("AccessSettings", access));
    api.render("/settings").await
}

#[tokio::test]
async fn sign_in_without_provider_offers_key() {
    let page = MockApi::default().render("/incidents").await;
    page.assert_contains(r#"name="key""#);
    page.assert_lacks("/oidc/start");
}

#[tokio::test]
async fn forms_follow_role_in_namespace() {
    let item = Single::new("Incident", incident(), Default::default());
    let render = |namespaces: &[&str]| {
        let api = with_grants(json!([{"role": "viewer"}, {"role": "operator", "namespaces": namespaces}]));
        let api = api.with("/incidents/web-oom-kill-1", &item);
        api.render("/incidents/shop/web-oom-kill-1")
    };
    render(&["sh*"]).await.assert_contains("/acknowledge?namespace=shop");
    let page = render(&["edge"]).await;
    page.assert_lacks("/acknowledge?namespace=shop");
    page.assert_contains("with read-only access to shop.");
}

#[tokio::test]
async fn colleague_gets_only_own_actions() {
    use opsdeck_api::fix::{Fix, FixApproval, FixState, IncidentFixes};
    let item = IncidentItem {
        name: "web".into(),
        cause: "Crash".into(),
        ..incident()
    };
    let ledger = json!({"kind": "Deployment", "name": "ledger", "namespace": "bank"});
    let path = json!([{"role": "Cause", "resource": item.resource}, {"role": "Affected", "resource": ledger}]);
    let report = json!({"cause": "No pod is ready.", "certainty": "shown", "path": path, "affectedCount": 1});
    let fixes = IncidentFixes {
        items: vec![Fix {
            namespace: "shop".into(),
            state: FixState::WaitingForApproval,
            approval: Some(FixApproval::default()),
            ..Fix::default()
        }],
        ..IncidentFixes::default()
    };
    let notifications = json!({"deliveries": [], "team": {"namespaces": ["bank"], "ringing": true}});
    let ringing = opsdeck_api::why::WhyQuestion::Ringing.answer("An operator of bank can stop it.", "");
    let page = with_grants(json!([{"role": "commenter"}, {"role": "operator", "namespaces": ["bank"]}]))
        .with("/incidents/web", &json!({"spec": item}))
        .with("/incidents/web/diagnosis", &json!({"spec": report}))
        .with("/incidents/web/fixes", &json!({"spec": fixes}))
        .with("/incidents/web/notifications", &json!({"spec": notifications}))
        .with(
            "/incidents/web/why",
            &json!({"spec": {"answers": [ringing.about("bank-pager")]}}),
        )
        .render("/incidents/shop/web")
        .await;
    for text in [
        "Cause, in shop",
        "Affected, in bank",
        ">Yours<",
        "Logs of ledger",
        "Only shop can approve.",
        "Latest note",
        "/acknowledge?namespace=shop",
        "Still ringing: bank-pager. An operator of bank can stop it.",
    ] {
        page.assert_contains(text);
    }
    for text in ["/approve?", "/resolve?", "/snooze?", "Review fix", "read-only access"] {
        page.assert_lacks(text);
    }
}

#[tokio::test]
async fn limited_caller_is_told_the_namespaces() {
    let api = with_grants(json!([
        {"role": "viewer", "namespaces": ["edge", "shop-*"]},
        {"role": "operator", "namespaces": ["shop-*"]},
    ]));
    let page = api.clone().render("/").await;
    page.assert_contains("only your namespaces: edge, shop-*<");
    page.assert_lacks("all namespaces");
    let page = wallboard::render(api).await;
    page.assert_contains("Only these namespaces: edge, shop-*<");
}

#[tokio::test]
async fn problems_without_visible_incident_are_explained() {
    for (problems, is_explained) in [(0, false), (6, true)] {
        let status = json!({
            "origin": "cluster", "checkedAt": "2026-09-23T11:59:50Z", "healthyWorkloads": 4, "problems": problems,
            "checked": {"pods": 9}, "unchecked": [],
        });
        let api = with_grants(json!([{"role": "viewer", "namespaces": ["shop"]}]))
            .with("/incidents", &list::<Value>("IncidentList", 0, Vec::new()))
            .with("/diagnosis", &Single::<_>::report("DiagnosisStatus", status));
        for page in [api.clone().render("/").await, wallboard::render(api).await] {
            assert_eq!(page.text().contains("may be outside them"), is_explained);
            assert_eq!(page.text().contains("o unresolved incidents"), !is_explained);
        }
    }
}

#[tokio::test]
async fn settings_mark_expiring_keys_and_problems() {
    let key = |expires_at: &str| KeyAccess {
        expires_at: Some(expires_at.into()),
        ..KeyAccess::default()
    };
    let access = AccessSettings {
        provider: Some(ProviderSettings {
            error: Some("connection refused".into()),
            ..ProviderSettings::default()
        }),
        groups: Vec::new(),
        keys: ["2026-09-23T12:00:00Z", "2026-09-26T12:00:00Z", "2026-12-24T12:00:00Z"]
            .map(key)
            .into(),
        problems: vec!["entry <2> has no role".into()],
        restart_ends_sessions: true,
    };
    let page = settings(with_grants(json!([{"role": "admin"}])), access).await;
    for text in [
        "A restart signs people out",
        "Entry &lt;2&gt; has no role",
        "Connection refused",
        "No group has a role",
    ] {
        page.assert_contains(text);
    }
    for mark in [">Expired<", " left<", "3 d left"] {
        assert_eq!(page.text().matches(mark).count(), 1, "{mark}");
    }
}

#[tokio::test]
async fn access_settings_need_cluster_wide_admin() {
    let render = |grants| settings(with_grants(grants), AccessSettings::default());
    let page = render(json!([{"role": "admin"}])).await;
    page.assert_contains("https://ops.example.com/oidc/callback");
    page.assert_contains("oidc.issuer");
    let page = render(json!([{"role": "admin", "namespaces": ["shop"]}])).await;
    page.assert_contains("Your roles");
    page.assert_lacks("Single sign-on");
}
