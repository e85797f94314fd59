//! Renders pages as the server does, with a mock of the API.

#![expect(clippy::unwrap_used, reason = "a failed unwrap fails the test")]

use axum::{body::Body, extract::Request, http::StatusCode};
use http_body_util::BodyExt as _;
use leptos::prelude::provide_context;
use leptos_axum::render_app_async_with_context;
use opsdeck_api::{
    API_VERSION, Action, ErrorBody, List, ListMeta, ResourceRef, Role, Single, StringMap,
    access::Grants,
    approval::{ApprovalItem, IssueName, RequestedAction, Vote},
    fix::{Fix, IncidentFixes},
    incident::{Acknowledged, IncidentItem, IncidentStatus, Snoozed, Stage},
    insight::{InsightItem, SuggestedAction},
    postmortem::PostMortemItem,
    remediation::{RemediationDetail, RemediationItem},
    slo::SloItem,
    whoami::{ServerInfo, WhoAmI},
};
use opsdeck_app::{Assets, Installation, PageContext, PageStatus, PublicUrl, ServerApi, Theme, session, shell};
use serde::Serialize;
use serde_json::{Value, json};
use std::{collections::BTreeMap, sync::Arc};

#[path = "pages/access.rs"]
mod access;
#[path = "pages/changes.rs"]
mod changes;
#[path = "pages/charts.rs"]
mod charts;
#[path = "pages/clues.rs"]
mod clues;
#[path = "pages/code_fix.rs"]
mod code_fix;
#[path = "pages/controllers.rs"]
mod controllers;
#[path = "pages/diagnosis.rs"]
mod diagnosis;
#[path = "pages/explanations.rs"]
mod explanations;
#[path = "pages/finding.rs"]
mod finding;
#[path = "pages/fixes.rs"]
mod fixes;
#[path = "pages/incomplete_data.rs"]
mod incomplete_data;
#[path = "pages/instances.rs"]
mod instances;
#[path = "pages/members.rs"]
mod members;
#[path = "pages/modules.rs"]
mod modules;
#[path = "pages/notifications.rs"]
mod notifications;
#[path = "pages/operations.rs"]
mod operations;
#[path = "pages/outages.rs"]
mod outages;
#[path = "pages/path.rs"]
mod path;
#[path = "pages/people.rs"]
mod people;
#[path = "pages/summary.rs"]
mod summary;
#[path = "pages/tracker.rs"]
mod tracker;
#[path = "pages/wallboard.rs"]
mod wallboard;
#[path = "pages/warnings.rs"]
mod warnings;

/// 2026-09-23T12:00:00Z
const NOW: i64 = 1_790_164_800;

/// Responses by path. The query in the path is optional.
#[derive(Clone, Debug, Default)]
struct MockApi(BTreeMap<String, (u16, Vec<u8>)>);

#[derive(Debug)]
struct RenderedPage {
    status: StatusCode,
    html: String,
}

impl MockApi {
    fn signed_in() -> Self {
        Self::with_server(ServerInfo::default())
    }

    fn with_server(server: ServerInfo) -> Self {
        let user = WhoAmI {
            server,
            identity: "sre-mira".into(),
            role: "operator".into(),
            grants: Grants::cluster_wide(Role::Operator),
            via: "session".into(),
            ..WhoAmI::default()
        };
        Self::default().with("/whoami", &Single::<_>::report("WhoAmI", user))
    }

    fn with(mut self, path: &str, body: &impl Serialize) -> Self {
        let body = serde_json::to_vec(body).unwrap();
        self.0.insert(format!("/api/v1{path}"), (200, body));
        self
    }

    fn with_error(mut self, path: &str, status: u16, message: &str) -> Self {
        let response = (status, error(status, message));
        self.0.insert(format!("/api/v1{path}"), response);
        self
    }

    fn respond(&self, target: &str) -> (u16, Vec<u8>) {
        let path = target.split('?').next().unwrap_or(target);
        let response = self.0.get(target).or_else(|| self.0.get(path)).cloned();
        response.unwrap_or_else(|| (401, error(401, "no key")))
    }

    /// Returns what the server provides to a page.
    async fn into_context(self) -> (ServerApi, PageContext) {
        let api = ServerApi(Arc::new(move |target| {
            let response = self.respond(&target);
            Box::pin(async move { response })
        }));
        let context = PageContext {
            provider: None,
            base: String::new(),
            now: NOW,
            theme: Theme::Dark,
            session: session(&api).await,
            sign_in_error: None,
            sign_in_hint: None,
            submission: None,
        };
        (api, context)
    }

    async fn render(self, path: &str) -> RenderedPage {
        let (api, context) = self.into_context().await;
        // Fails if another test has done this before.
        let _ = any_spawner::Executor::init_tokio();
        let status = PageStatus::default();
        let provide = {
            let status = status.clone();
            move || {
                provide_context(api.clone());
                provide_context(context.clone());
                provide_context(status.clone());
                provide_context(Assets("pkg-0".into()));
                provide_context(PublicUrl("https://ops.example.com".into()));
                provide_context(Installation {
                    namespace: "tools".into(),
                    release: Some("blue".into()),
                    deployment: Some("blue-opsdeck".into()),
                    ..Installation::default()
                });
            }
        };
        let request = Request::builder().uri(path).body(Body::empty()).unwrap();
        let response = render_app_async_with_context(provide, shell)(request).await;
        let bytes = response.into_body().collect().await.unwrap().to_bytes();
        RenderedPage {
            status: StatusCode::from_u16(status.get()).unwrap(),
            html: String::from_utf8(bytes.to_vec()).unwrap(),
        }
    }
}

impl RenderedPage {
    /// Returns the HTML without the comments that Leptos needs for hydration.
    fn text(&self) -> String {
        self.html
            .replace("<!>", "")
            .replace("<!---->", "")
            .replace("<!-- -->", "")
    }

    #[track_caller]
    fn assert_contains(&self, text: &str) {
        assert!(self.text().contains(text), "{text:?} is missing in {}", self.text());
    }

    #[track_caller]
    fn assert_sequence(&self, texts: &[&str]) {
        let html = self.text();
        let mut rest = html.as_str();
        for text in texts {
            let parts = rest.split_once(text);
            assert!(parts.is_some(), "{text:?} is missing in {rest}");
            rest = parts.unwrap().1;
        }
    }

    #[track_caller]
    fn assert_lacks(&self, text: &str) {
        assert!(!self.text().contains(text), "{text:?} is in {}", self.text());
    }
}

fn error(status: u16, message: &str) -> Vec<u8> {
    let body = ErrorBody {
        api_version: API_VERSION.into(),
        kind: "Error".into(),
        error: "Error".into(),
        code: status,
        message: message.into(),
        reason: None,
        by: None,
        at: None,
        plan_hash: None,
        question: None,
        fields: Vec::new(),
        request_id: Some("req-1".into()),
    };
    serde_json::to_vec(&body).unwrap()
}

/// Returns the default of a type with some members replaced.
fn filled<T: Default + Serialize>(members: Value) -> Value {
    let mut item = json!(T::default());
    for (name, value) in members.as_object().unwrap() {
        item[name] = value.clone();
    }
    item
}

fn list<T>(kind: &str, total: u64, items: Vec<T>) -> List<T> {
    List {
        metadata: ListMeta {
            total_count: total,
            page: 1,
            page_size: 50,
        },
        ..List::whole(kind, items)
    }
}

fn incident() -> IncidentItem {
    IncidentItem {
        name: "web-oom-kill-1".into(),
        namespace: "shop".into(),
        severity: "critical".into(),
        signal_type: "oom_kill".into(),
        resource: ResourceRef {
            kind: "Deployment".into(),
            name: "web".into(),
            namespace: "shop".into(),
        },
        description: "killed <b>four</b> times".into(),
        state: "Detected".into(),
        status: status(Stage::Broken, "2026-09-23T11:48:00Z", None),
        creation_timestamp: "2026-09-23T11:48:00Z".into(),
        ..IncidentItem::default()
    }
}

/// `end` is the time at which the outage has ended, and its length in seconds.
fn status(stage: Stage, began_at: &str, end: Option<(&str, i64)>) -> IncidentStatus {
    IncidentStatus {
        stage,
        began_at: began_at.into(),
        ended_at: end.map(|(at, _)| at.into()),
        duration_seconds: end.map(|(_, seconds)| seconds),
        ..IncidentStatus::default()
    }
}

fn approval() -> ApprovalItem {
    ApprovalItem {
        name: "approval-1".into(),
        namespace: "shop".into(),
        state: "Pending".into(),
        required: 2,
        given: 1,
        missing: 1,
        plan_hash: Some("9f3c21".into()),
        expires_at: Some("2026-09-23T12:04:12Z".into()),
        issue: Some(IssueName {
            namespace: "shop".into(),
            name: "web-oom-kill-1".into(),
        }),
        actions: vec![RequestedAction {
            order: 1,
            kind: "AdjustResources".into(),
            target: Some(incident().resource),
            params: StringMap::from([("memory_limit".into(), "1Gi".into()), ("cpu_limit".into(), "2".into())]),
            before: Some(StringMap::from([("memory_limit".into(), "512Mi".into())])),
        }],
        votes: vec![Vote {
            approver: "tomasz (api-key: sre-tomasz)".into(),
            decision: "approved".into(),
            ..Vote::default()
        }],
        creation_timestamp: "2026-09-23T11:50:00Z".into(),
        ..ApprovalItem::default()
    }
}

#[tokio::test]
async fn signed_out_page_shows_sign_in_form() {
    let page = MockApi::default().render("/incidents?state=Failed").await;
    assert_eq!(page.status, StatusCode::UNAUTHORIZED);
    page.assert_contains("API key");
    page.assert_contains(r#"name="next" value="/incidents?state=Failed""#);
    let home = MockApi::default().render("/").await;
    assert_eq!(home.status, StatusCode::OK);
    let unknown = MockApi::default().render("/nowhere").await;
    assert_eq!(unknown.status, StatusCode::UNAUTHORIZED);
}

#[tokio::test]
async fn list_page_renders_rows_and_total() {
    let api = MockApi::signed_in().with("/incidents", &list("IncidentList", 1234, vec![incident()]));
    let page = api.render("/incidents").await;
    assert_eq!(page.status, StatusCode::OK);
    page.assert_contains("web-oom-kill-1");
    page.assert_contains("1\u{202f}234");
    page.assert_contains("12 min</time>");
    page.assert_contains(r#"data-theme="dark""#);
}

#[tokio::test]
async fn tab_title_counts_pending_approvals() {
    let api = MockApi::signed_in().with("/approvals", &list("ApprovalRequestList", 2, vec![approval()]));
    let page = api.render("/incidents").await;
    page.assert_contains("<title>(2) Incidents · Opsdeck</title>");
}

#[tokio::test]
async fn name_in_tab_title_is_escaped() {
    let page = MockApi::signed_in().render("/incidents/shop/%3Cb%3Eweb").await;
    page.assert_contains("<title>&lt;b>web · Opsdeck</title>");
}

#[tokio::test]
async fn object_text_is_escaped() {
    let api = MockApi::signed_in().with("/incidents", &list("IncidentList", 1, vec![incident()]));
    let page = api.render("/incidents").await;
    page.assert_contains("killed &lt;b&gt;four&lt;/b&gt; times");
    page.assert_lacks("<b>four");
}

#[tokio::test]
async fn empty_list_explains_filters() {
    let api = MockApi::signed_in().with("/incidents", &list::<IncidentItem>("IncidentList", 0, Vec::new()));
    let filtered = api.clone().render("/incidents?severity=low").await;
    filtered.assert_contains("No incidents match the filters.");
    api.render("/incidents")
        .await
        .assert_contains("There are no incidents.");
}

#[tokio::test]
async fn snoozed_filter_can_be_cleared() {
    let api = MockApi::signed_in().with("/incidents", &list::<IncidentItem>("IncidentList", 0, Vec::new()));
    let page = api.render("/incidents?snoozed=true").await;
    page.assert_contains("No incidents match the filters.");
    page.assert_contains("Clear the filters");
}

#[tokio::test]
async fn unknown_page_returns_404() {
    let page = MockApi::signed_in().render("/nowhere").await;
    assert_eq!(page.status, StatusCode::NOT_FOUND);
    page.assert_contains("Page not found");
}

#[tokio::test]
async fn approval_page_shows_actions_and_votes() {
    let single = Single::new("ApprovalRequest", approval(), Default::default());
    let api = MockApi::signed_in().with("/approvals/approval-1", &single);
    let page = api.render("/approvals/shop/approval-1").await;
    page.assert_contains("Change resources of web");
    page.assert_contains("1Gi");
    page.assert_contains("Expires in 4 min 12 s");
    page.assert_contains("1 of 2 approvals");
    page.assert_contains("You can approve or reject.");
}

#[tokio::test]
async fn large_quorum_is_a_number() {
    let item = ApprovalItem {
        required: i32::MAX,
        ..approval()
    };
    let single = Single::new("ApprovalRequest", item, Default::default());
    let api = MockApi::signed_in().with("/approvals/approval-1", &single);
    let page = api.render("/approvals/shop/approval-1").await;
    page.assert_contains("1 of 2\u{202f}147\u{202f}483\u{202f}647 approvals");
    assert!(page.text().len() < 100_000, "{}", page.text().len());
}

/// Text with HTML and a bidirectional control character.
const HOSTILE: &str = "<b>bold</b> \u{202e}0001";

/// Returns the API path, the page and an item of each kind with a generic page.
fn generic_kinds() -> Vec<(&'static str, &'static str, Value)> {
    const CREATED: &str = "2026-09-23T11:48:00Z";
    let params = StringMap::from([("pod".into(), HOSTILE.into())]);
    let insight = InsightItem {
        name: "insight-1".into(),
        model: HOSTILE.into(),
        analysis: HOSTILE.into(),
        recommendations: vec![HOSTILE.into()],
        suggested_actions: vec![SuggestedAction {
            name: HOSTILE.into(),
            action: "DeletePod".into(),
            description: HOSTILE.into(),
            params: params.clone(),
        }],
        ..InsightItem::default()
    };
    let plan = RemediationItem {
        name: "plan-1".into(),
        strategy: HOSTILE.into(),
        state: "Failed".into(),
        result: HOSTILE.into(),
        actions: vec![Action {
            kind: "DeletePod".into(),
            params,
        }],
        ..RemediationItem::default()
    };
    let post_mortem = PostMortemItem {
        name: "pm-1".into(),
        severity: "high".into(),
        state: "Open".into(),
        summary: HOSTILE.into(),
        root_cause: HOSTILE.into(),
        ..PostMortemItem::default()
    };
    let slo = json!({"name": "slo-1", "service": HOSTILE, "sli": "availability", "target": 99.9, "window": "30d",
        "state": "Breached", "currentValue": 99.5, "errorBudgetRemaining": 0, "burnRate1h": 14.4, "activeAlerts": 1});
    let runbook = json!({"name": "runbook-1", "description": HOSTILE, "maxAttempts": 3,
        "steps": [{"name": HOSTILE, "action": "DeletePod", "description": HOSTILE, "params": {"pod": HOSTILE}}],
        "trigger": {"signalType": "oom_kill", "severity": "high", "resourceKind": "Deployment"}});
    let cluster = json!({"name": "cluster-1", "displayName": HOSTILE, "connected": true, "degraded": true});
    let policy = json!({"name": "policy-1", "kind": "ApprovalPolicy",
        "spec": {"enabled": true, "rules": [{"name": HOSTILE, "match": {}, "timeoutMinutes": 30}]}});
    let event = json!({"name": "audit-1", "eventType": "issue_created", "severity": "info",
        "detail": format!("note={HOSTILE}"), "resourceKind": "Issue", "resourceName": "web-oom",
        "resourceNamespace": "shop", "timestamp": CREATED});
    let kinds = [
        ("/slos", "/slos", filled::<SloItem>(slo)),
        ("/aiinsights", "/insights", json!(insight)),
        (
            "/remediations",
            "/remediations",
            filled::<RemediationDetail>(json!(plan)),
        ),
        ("/runbooks", "/runbooks", runbook),
        ("/postmortems", "/postmortems", json!(post_mortem)),
        ("/clusters", "/clusters", cluster),
        ("/policies/approval", "/policies", policy),
        ("/audit", "/audit", event),
    ];
    let kinds = kinds.into_iter().map(|(path, page, mut item)| {
        item["namespace"] = "shop".into();
        item["creationTimestamp"] = CREATED.into();
        (path, page, item)
    });
    kinds.collect()
}

/// Leaves out the clusters, whose list has a page of its own.
fn generic_lists() -> impl Iterator<Item = (&'static str, &'static str, Value)> {
    generic_kinds().into_iter().filter(|(path, ..)| *path != "/clusters")
}

/// Returns the API response for one object. Policies are returned as they are stored.
fn single(path: &str, item: &Value) -> Value {
    let meta = json!({"name": item["name"], "namespace": item["namespace"]});
    let spec = if path.starts_with("/policies") {
        &item["spec"]
    } else {
        item
    };
    json!({"apiVersion": API_VERSION, "kind": "Any", "spec": spec, "resourceMeta": meta})
}

#[tokio::test]
async fn generic_list_page_renders_rows() {
    for (path, list_page, item) in generic_lists() {
        let name = item["name"].as_str().unwrap().to_owned();
        let api = MockApi::signed_in().with(path, &list("AnyList", 1234, vec![item]));
        let page = api.render(list_page).await;
        assert_eq!(page.status, StatusCode::OK, "{list_page}");
        page.assert_contains(&name);
        page.assert_contains("1\u{202f}234");
        page.assert_contains("format=csv");
        page.assert_contains("<caption");
        page.assert_lacks("<b>bold");
        // The list of policies does not show their rules.
        if list_page != "/policies" {
            page.assert_contains("&lt;b&gt;bold&lt;/b&gt; \u{fffd}0001");
        }
        page.assert_lacks("\u{202e}");
    }
}

#[tokio::test]
async fn generic_object_page_renders_text() {
    for (path, list_page, item) in generic_kinds() {
        let name = item["name"].as_str().unwrap().to_owned();
        let api = MockApi::signed_in().with(&format!("{path}/{name}"), &single(path, &item));
        let page = api.render(&format!("{list_page}/shop/{name}")).await;
        assert_eq!(page.status, StatusCode::OK, "{list_page}");
        page.assert_contains(&format!("{name}</h1>"));
        page.assert_contains("&lt;b&gt;bold&lt;/b&gt; \u{fffd}0001");
        page.assert_lacks("<b>bold");
    }
}

#[tokio::test]
async fn missing_generic_object_returns_404() {
    for (path, list_page, _) in generic_kinds() {
        let api = MockApi::signed_in().with_error(&format!("{path}/gone"), 404, "not found");
        let page = api.render(&format!("{list_page}/shop/gone")).await;
        assert_eq!(page.status, StatusCode::NOT_FOUND, "{list_page}");
        page.assert_contains("Could not show this ");
    }
}

#[tokio::test]
async fn empty_generic_list_explains_filters() {
    for (path, list_page, _) in generic_lists() {
        let api = MockApi::signed_in().with(path, &list::<Value>("AnyList", 0, Vec::new()));
        let filtered = api.clone().render(&format!("{list_page}?namespace=none")).await;
        filtered.assert_contains(" match the filters.");
        let empty = api.render(list_page).await;
        empty.assert_contains("class=\"empty\"");
        empty.assert_lacks("match the filters");
    }
}

#[tokio::test]
async fn failed_generic_list_returns_502() {
    for (path, list_page, _) in generic_lists() {
        let page = MockApi::signed_in()
            .with_error(path, 503, "not yet")
            .render(list_page)
            .await;
        assert_eq!(page.status, StatusCode::BAD_GATEWAY, "{list_page}");
        page.assert_contains("Could not show the ");
    }
}

#[tokio::test]
async fn slo_without_state_is_unknown() {
    let render = |state: &str| {
        let slo = json!({"name": "slo-1", "namespace": "shop", "target": 99.9, "window": "30d", "state": state,
            "currentValue": 0, "errorBudgetRemaining": 0, "burnRate1h": 0, "activeAlerts": 0});
        let api = MockApi::signed_in().with("/slos", &list("AnyList", 1, vec![filled::<SloItem>(slo)]));
        async move { api.render("/slos").await }
    };
    const UNKNOWN: &str = "<span class=\"faint\">unknown</span>";
    render("").await.assert_contains(UNKNOWN);
    let breached = render("Breached").await;
    breached.assert_contains("<span class=\"faint\">0\u{202f}%</span>");
    breached.assert_lacks(UNKNOWN);
}

#[tokio::test]
async fn policy_page_selects_kind() {
    let kinds = ["approval", "notification", "escalation", "sla"];
    let api = kinds.into_iter().fold(MockApi::signed_in(), |api, kind| {
        let item = json!({"name": format!("{kind}-policy"), "namespace": "shop", "kind": kind, "spec": {}});
        api.with(&format!("/policies/{kind}"), &list("AnyList", 7, vec![item]))
    });
    api.clone().render("/policies").await.assert_contains("approval-policy");
    let slas = api.clone().render("/policies?kind=sla").await;
    slas.assert_contains("sla-policy");
    slas.assert_contains("/policies/shop/sla-policy?kind=sla");
    assert_eq!(api.render("/policies?kind=none").await.status, StatusCode::NOT_FOUND);
}

#[tokio::test]
async fn page_follows_content_security_policy() {
    let api = MockApi::signed_in()
        .with("/incidents", &list("IncidentList", 1, vec![incident()]))
        .with("/approvals", &list("ApprovalRequestList", 1, vec![approval()]));
    let page = api.render("/").await;
    page.assert_lacks(" style=");
    page.assert_lacks("http://");
    for script in page.html.split("<script").skip(1) {
        let tag = script.split('>').next().unwrap_or_default();
        assert!(tag.contains("nonce="), "a script without nonce: {tag}");
    }
}

#[tokio::test]
async fn unreachable_cluster_is_announced() {
    let server = ServerInfo {
        data_as_of: Some("2026-09-23T11:48:00Z".into()),
        ..ServerInfo::default()
    };
    let page = MockApi::with_server(server).render("/").await;
    page.assert_contains("The cluster is not reachable.");
    page.assert_contains("12 min ago");
    let page = MockApi::signed_in().render("/").await;
    page.assert_lacks("The cluster is not reachable.");
}
