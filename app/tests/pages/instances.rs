//! The pages say who runs an Instance.

use super::*;
use opsdeck_api::instance::{InstanceDetail, InstanceItem};

const NOTICE: &str = "Opsdeck does not run the Instances in";

fn instance(namespace: &str) -> InstanceItem {
    InstanceItem {
        name: "chat".into(),
        namespace: namespace.into(),
        ..InstanceItem::default()
    }
}

/// Returns an API whose controller manages the namespace `shop`.
fn api(state: &str, is_operator_active: bool) -> MockApi {
    let controller = json!({"name": "instances", "state": state, "restarts": 0, "namespaces": ["shop"]});
    let report = json!({"leader": true, "operatorActive": is_operator_active, "controllers": [controller]});
    MockApi::signed_in().with("/controllers", &Single::<_>::report("ControllerReport", report))
}

#[tokio::test]
async fn probe_is_promised_only_if_somebody_runs() {
    for (namespace, state, is_operator_active, runner) in [
        ("shop", "standby", false, "Opsdeck"),
        ("shop", "paused", true, "ChatCLI operator"),
        ("bank", "running", false, "nobody"),
    ] {
        let detail = filled::<InstanceDetail>(json!(instance(namespace)));
        let api = api(state, is_operator_active).with("/instances/chat", &single("/instances", &detail));
        let page = api.render(&format!("/instances/{namespace}/chat")).await;
        page.assert_contains(&format!("<dd>{runner}</dd>"));
        assert_eq!(page.text().contains("Probe again"), runner != "nobody", "{runner}");
        for text in [NOTICE, "list their namespaces in"] {
            assert_eq!(page.text().contains(text), runner == "nobody", "{runner}");
        }
    }
}

/// Returns the content of an Instance's page, without the data for its scripts.
async fn render_detail(detail: Value) -> RenderedPage {
    let mut detail = filled::<InstanceDetail>(detail);
    (detail["name"], detail["namespace"]) = ("chat".into(), "shop".into());
    let api = api("running", false).with("/instances/chat", &single("/instances", &detail));
    let mut page = api.render("/instances/shop/chat").await;
    page.html.truncate(page.html.find("</main>").unwrap());
    page
}

#[tokio::test]
async fn repeated_error_is_shown_once() {
    const ERROR: &str = "Secret token does not exist.";
    let conditions = json!([
        {"type": "TLSConfigured", "status": "True", "message": "The certificate is in Secret tls."},
        {"type": "AuthenticationConfigured", "status": "False", "message": ERROR},
        {"type": "OperatorCredentialConfigured", "status": "False", "message": ERROR},
        {"type": "Available", "status": "False", "message": format!("The Deployment is not created. {ERROR}")},
    ]);
    let page = render_detail(json!({"conditions": conditions})).await;
    let text = page.text();
    assert_eq!(text.matches(ERROR).count(), 1, "{text}");
    let parts = [ERROR, "Details</summary>", "The certificate is in Secret tls."];
    assert!(parts.map(|part| text.find(part).expect(part)).is_sorted(), "{text}");
}

#[tokio::test]
async fn volume_size_needs_a_volume() {
    let page = render_detail(json!({"settings": {"persistence.size": "5Gi"}})).await;
    page.assert_lacks("persistence.size");
    let page = render_detail(json!({"settings": {"persistence.size": "5Gi", "persistence.enabled": "true"}})).await;
    page.assert_contains("persistence.size");
}

#[tokio::test]
async fn list_names_each_unmanaged_namespace_once() {
    let instances = ["bank", "shop", "bank", "edge"].map(instance).to_vec();
    let api = api("running", false).with("/instances", &list("InstanceList", 4, instances));
    let page = api.render("/instances").await;
    page.assert_contains(&format!("{NOTICE} bank and edge,"));
}

#[tokio::test]
async fn settings_show_what_is_turned_on() {
    let api = api("running", false);
    let page = api.render("/settings").await;
    page.assert_contains("<dd>shop</dd>");
    page.assert_contains("The MCP endpoint is off.");

    let server = ServerInfo {
        mcp: true,
        ..ServerInfo::default()
    };
    let page = MockApi::with_server(server).render("/settings").await;
    page.assert_contains("<code>https://ops.example.com/mcp</code>");
}
