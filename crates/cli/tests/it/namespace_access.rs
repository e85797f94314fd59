//! Roles by namespace in the code that all routes share: lookups, writes and entity tags.

use crate::{
    objects::{external_write, issue},
    test_app::{TestApp, TestResponse, access_control, names},
};
use http::Method;
use jiff::SignedDuration;
use opsdeck_oidc::{Provider, Settings};
use opsdeck_outgoing::Client;
use opsdeck_resources::{Kind, Verb};
use opsdeck_server::auth::{
    groups::GroupFile,
    single_sign_on::{Options, SingleSignOn},
};
use opsdeck_testkit::oidc;
use serde_json::{Value, json};
use std::{fs, path::Path, sync::Arc};
use tempfile::NamedTempFile;

const KEYS: &str = "
- {key: shop, role: admin, namespaces: [shop-*]}
- {key: shop-eu, role: admin, namespaces: [shop-eu]}
- {key: all, role: admin}
";

const GROUPS: &str = "
- {group: team, role: operator, namespaces: [shop-eu]}
- {group: team, role: viewer, namespaces: [shop-us]}
- {group: everybody, role: viewer}
";

fn incidents() -> Vec<Value> {
    let mut node = issue("node", "shop-eu");
    node["spec"]["resource"] = json!({"kind": "Node", "name": "worker-1", "namespace": "shop-eu"});
    let mut objects = vec![node, issue("oom", "shop-eu"), issue("oom", "bank")];
    objects.extend([issue("slow", "shop-us"), issue("vault", "bank")]);
    objects
}

async fn app() -> TestApp {
    TestApp::with_keys(incidents(), KEYS).await
}

/// Accepts the tokens of a provider, with the roles of a YAML list of groups.
pub(crate) fn single_sign_on(provider: &oidc::Provider, groups: &str) -> Arc<SingleSignOn> {
    let file = NamedTempFile::new().unwrap();
    fs::write(&file, groups).unwrap();
    let settings = Settings {
        issuer: provider.issuer(),
        client_id: oidc::CLIENT_ID.into(),
        client_secret: None,
        redirect_url: "http://localhost/oidc/callback".into(),
        scopes: Vec::new(),
        groups_claims: vec!["groups".into()],
        audiences: Vec::new(),
    };
    let options = Options {
        may_have_replicas: false,
        mcp_scopes: Vec::new(),
        name: "Test".into(),
        session_lifetime: SignedDuration::from_hours(1),
        contact: None,
        secret: None,
    };
    let client = Provider::new(settings, Client::new(Vec::new(), |_| Ok(None)).unwrap()).unwrap();
    let groups = GroupFile::open(file.path().into()).unwrap();
    Arc::new(SingleSignOn::new(client, groups, options))
}

/// An app whose callers can have several roles.
struct WithGroups {
    app: TestApp,
    provider: oidc::Provider,
}

impl WithGroups {
    async fn start() -> Self {
        let provider = oidc::Provider::start();
        let mut access = access_control(KEYS, "");
        access.single_sign_on = Some(single_sign_on(&provider, GROUPS));
        let app = TestApp::with_access(access).await;
        for object in incidents() {
            let text = |name: &str| object["metadata"][name].as_str().unwrap();
            let create = Verb::Create(object.clone());
            write(&app, text("namespace"), text("name"), create).await;
        }
        Self { app, provider }
    }

    async fn post(&self, groups: &[&str], path: &str, body: &str) -> TestResponse {
        let token = self.provider.token(json!({"sub": "ana", "groups": groups}));
        let request = self.app.request(Method::POST, &format!("/api/v1{path}"));
        let request = request.header("authorization", &format!("Bearer {token}"));
        request.body(body.to_owned()).send().await
    }
}

async fn write(app: &TestApp, namespace: &str, name: &str, verb: Verb) {
    let change = external_write(Kind::Issue, namespace, name, verb);
    app.state.source.write(change).await.unwrap();
}

/// Returns name and status of each item of a bulk response.
fn results(response: &TestResponse) -> Value {
    let items = response.json()["items"].as_array().cloned().unwrap();
    items.iter().map(|item| json!([item["name"], item["code"]])).collect()
}

#[tokio::test]
async fn lists_and_counts_lack_other_namespaces() {
    let app = app().await;
    let get = async |path: &str| app.get(&format!("/api/v1{path}")).key("shop").expect_ok().await;
    let list = get("/incidents").await.json();
    assert_eq!(names(&list), ["oom", "slow"]);
    assert_eq!(list["metadata"]["totalCount"], 2);
    assert_eq!(get("/incidents?namespace=bank").await.json()["items"], json!([]));
    assert_eq!(get("/incidents?format=csv").await.text.lines().count(), 3);
    assert_eq!(names(&get("/namespaces").await.json()), ["shop-eu", "shop-us"]);
    assert_eq!(get("/search?q=oom").await.json()["metadata"]["totalCount"], 1);
    assert_eq!(get("/analytics/summary").await.json()["spec"]["totalIssues"], 2);
    // The name is only ambiguous for a caller who sees both.
    assert_eq!(get("/incidents/oom").await.json()["spec"]["namespace"], "shop-eu");
}

#[tokio::test]
async fn hidden_object_looks_like_missing_one() {
    let (app, empty) = (app().await, TestApp::with_keys(Vec::new(), KEYS).await);
    for (method, path) in [
        (Method::GET, "vault"),
        (Method::GET, "vault?namespace=bank"),
        (Method::GET, "node?namespace=shop-eu"),
        (Method::POST, "vault/acknowledge"),
        (Method::POST, "oom/acknowledge?namespace=bank"),
        (Method::POST, "node/acknowledge?namespace=shop-eu"),
    ] {
        let target = format!("/api/v1/incidents/{path}");
        let hidden = app.request(method.clone(), &target).key("shop").send().await;
        let missing = empty.request(method, &target).key("all").send().await;
        assert_eq!(
            hidden.assert_error(404, "not_found"),
            missing.assert_error(404, "not_found")
        );
    }
    assert!(app.audit_events().is_empty());
}

#[tokio::test]
async fn write_needs_role_in_namespace() {
    let test = WithGroups::start().await;
    let refusal = async |groups: &[&str], name: &str| {
        let response = test.post(groups, &format!("/incidents/{name}/acknowledge"), "").await;
        response.assert_error(403, "forbidden")
    };
    assert_eq!(
        refusal(&["team"], "slow").await,
        "insufficient permissions: this needs the operator role in namespace shop-us"
    );
    assert_eq!(
        refusal(&["team", "everybody"], "node").await,
        "insufficient permissions: this needs the operator role for the whole cluster"
    );
    assert!(test.app.audit_events().is_empty());
    assert_eq!(test.post(&["team"], "/incidents/oom/acknowledge", "").await.status, 200);
}

#[tokio::test]
async fn bulk_action_changes_only_permitted_incidents() {
    let test = WithGroups::start().await;
    let by_filter = json!({"action": "acknowledge", "filter": {"severity": "high"}}).to_string();
    let response = test.post(&["team", "everybody"], "/incidents/bulk", &by_filter).await;
    assert_eq!(results(&response), json!([["oom", 200]]));
    let items = ["oom", "slow", "vault"].map(|name| json!({"name": name}));
    let by_name = json!({"action": "resolve", "items": items}).to_string();
    let response = test.post(&["team"], "/incidents/bulk", &by_name).await;
    assert_eq!(results(&response), json!([["oom", 200], ["slow", 403], ["vault", 404]]));
    assert_eq!(
        test.app.map_audit_events(|event| event.resource.namespace.clone()),
        ["shop-eu"; 2]
    );
}

#[tokio::test]
async fn runbooks_stay_within_namespaces() {
    let app = app().await;
    let create = async |key: &str, namespace: &str, action: &str| {
        let body = json!({
            "name": "fix", "namespace": namespace, "steps": [{"name": "first", "action": action}],
            "trigger": {"signalType": "oom_kill", "severity": "high", "resourceKind": "Deployment"},
        });
        app.post("/runbooks", key, &body.to_string()).await
    };
    assert_eq!(create("all", "bank", "DrainNode").await.status, 201);
    for (namespace, action) in [("bank", "RestartDeployment"), ("shop-eu", "DrainNode")] {
        create("shop", namespace, action).await.assert_error(403, "forbidden");
    }
    assert_eq!(create("shop", "shop-eu", "RestartDeployment").await.status, 201);
    for (namespace, status) in [("bank", 404), ("shop-eu", 200)] {
        let request = app.request(Method::DELETE, &format!("/api/v1/runbooks/fix?namespace={namespace}"));
        assert_eq!(request.key("shop").send().await.status, status);
    }
    let export = app.get("/api/v1/audit/export").key("shop").expect_ok().await.json();
    assert_eq!(export["totalCount"], 2, "the events of a deleted runbook stay visible");
}

#[tokio::test]
async fn entity_tag_ignores_other_namespaces() {
    let app = app().await;
    let tags = async |key: &str| {
        let mut tags = Vec::new();
        for path in [
            "incidents",
            "incidents/oom?namespace=shop-eu",
            "search?q=o",
            "analytics/summary",
        ] {
            let response = app.get(&format!("/api/v1/{path}")).key(key).expect_ok().await;
            tags.push(response.header("etag").unwrap().to_owned());
        }
        tags
    };
    let differ = |a: &[String], b: &[String]| a.iter().zip(b).all(|(a, b)| a != b);
    let first = tags("shop").await;
    assert!(differ(&first, &tags("all").await) && differ(&first, &tags("shop-eu").await));
    app.post("/incidents/node/acknowledge", "all", "").await;
    write(&app, "bank", "vault", Verb::Delete).await;
    write(&app, "edge", "new", Verb::Create(issue("new", "edge"))).await;
    assert_eq!(tags("shop").await, first);
    write(&app, "shop-us", "slow", Verb::Delete).await;
    assert!(differ(&first, &tags("shop").await));
}

#[test]
fn handlers_read_catalog_through_scope() {
    fn readers(path: &Path) -> Vec<String> {
        if let Ok(entries) = fs::read_dir(path) {
            return entries.flat_map(|entry| readers(&entry.unwrap().path())).collect();
        }
        let text = fs::read_to_string(path).unwrap();
        let code = text.split("#[cfg(test)]\nmod tests {").next().unwrap();
        // The field of the state, read directly or in a pattern.
        let is_reader = code.contains(".catalog") || code.contains("let App {");
        Vec::from_iter(is_reader.then(|| path.file_name().unwrap().to_string_lossy().into_owned()))
    }
    let mut readers = readers(&Path::new(env!("CARGO_MANIFEST_DIR")).join("../../server/src/rest"));
    readers.sort();
    assert_eq!(readers, ["health.rs", "scope.rs"], "use `ApiRequest::snapshot`");
}

fn post_mortem(issue: &str, namespace: &str) -> Value {
    let post_mortem = opsdeck_testkit::fixtures::postmortem().named(&format!("pm-{issue}"));
    let post_mortem = post_mortem.in_namespace(namespace).with(|post_mortem| {
        post_mortem.spec.issue_ref.name = issue.into();
        post_mortem.spec.resource.namespace = namespace.into();
    });
    let mut object = json!(*post_mortem);
    object["apiVersion"] = "platform.chatcli.io/v1alpha1".into();
    object["kind"] = "PostMortem".into();
    object
}

#[tokio::test]
async fn team_follows_incident_to_post_mortem() {
    let mut objects = incidents();
    objects.extend([
        post_mortem("oom", "shop-eu"),
        post_mortem("oom", "bank"),
        post_mortem("vault", "bank"),
    ]);
    let app = TestApp::with_keys(objects, KEYS).await;
    let incident = async || app.get("/api/v1/incidents/oom").key("shop-eu").expect_ok().await.json()["spec"].take();
    assert_eq!(incident().await["postMortem"], "pm-oom");
    let found = app.get("/api/v1/postmortems/pm-oom").key("shop-eu").expect_ok().await;
    assert_eq!(found.json()["spec"]["namespace"], "shop-eu");
    for (key, message) in [("shop-eu", "in any namespace"), ("all", "in namespace default")] {
        let missing = app.get("/api/v1/postmortems/pm-vault").key(key).send().await;
        assert!(
            missing.assert_error(404, "not_found").ends_with(message),
            "{}",
            missing.text
        );
    }
    let deletion = external_write(Kind::PostMortem, "shop-eu", "pm-oom", Verb::Delete);
    app.state.source.write(deletion).await.unwrap();
    assert!(incident().await["postMortem"].is_null());
}

#[tokio::test]
async fn runbook_gets_only_namespace_of_key() {
    let app = app().await;
    let body = json!({
        "name": "fix", "steps": [{"name": "first", "action": "RestartDeployment"}],
        "trigger": {"signalType": "oom_kill", "severity": "high", "resourceKind": "Deployment"},
    });
    let created = app.post("/runbooks", "shop-eu", &body.to_string()).await;
    assert_eq!(created.json()["spec"]["namespace"], "shop-eu", "{}", created.text);
}

#[tokio::test]
async fn incidents_have_title_and_open_filter() {
    let mut objects = incidents();
    objects[3]["spec"]["description"] = "Checkout is slow\nSince the morning.".into();
    objects[1]["status"] = json!({"state": "Resolved"});
    let app = TestApp::with_keys(objects, KEYS).await;
    let list = async |open: bool| {
        let target = format!("/api/v1/incidents?open={open}&strict=true");
        app.get(&target).key("shop").expect_ok().await.json()
    };
    assert_eq!(names(&list(false).await), ["oom"]);
    let open = list(true).await;
    assert_eq!(names(&open), ["slow"]);
    assert_eq!(open["items"][0]["title"], "Checkout is slow");
}
