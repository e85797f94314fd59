//! Incidents of the team that affect other namespaces.

use super::{FOREIGN, MARKER, OWN, objects::RESOLVED_INCIDENT, recording::recording, world::World};
use crate::test_app::{ABOUT, ADMIN, TestApp, access_control, load};
use jiff::Timestamp;
use opsdeck_api::access::Scope;
use opsdeck_controllers::{explanations::Explainer, incidents::import_recording};
use opsdeck_resources::Issue;
use opsdeck_server::{state::App, telemetry::metrics::Metrics};
use opsdeck_testkit::model::ModelStandIn;
use serde_json::{Value, json};
use std::sync::Arc;

async fn read(world: &World, target: &str, key: &str) -> Value {
    world
        .app
        .get(&format!("/api/v1{target}"))
        .key(key)
        .expect_ok()
        .await
        .json()
}

/// Returns the report of the diagnosed incident about an object of this kind.
async fn report(world: &World, kind: &str, key: &str) -> Value {
    let incidents = read(world, &format!("/incidents?namespace={OWN}&kind={kind}"), key).await;
    let name = incidents["items"][0]["name"].as_str().unwrap();
    read(world, &format!("/incidents/{name}/diagnosis"), key).await["spec"].take()
}

#[tokio::test]
async fn report_keeps_only_own_affected_objects() {
    let world = World::new(true, Timestamp::now()).await;
    let counts = |report: &Value| {
        let listed = ["affected", "pods", "events"].map(|list| report[list].as_array().unwrap().len());
        (report["affectedCount"].as_u64().unwrap(), listed)
    };
    let full = report(&world, "Service", ADMIN).await;
    let limited = report(&world, "Service", "viewer").await;
    assert_eq!([counts(&full), counts(&limited)], [(2, [2, 1, 1]), (1, [1, 0, 0])]);
    assert_eq!(limited["affected"][0]["name"], "orders");
    assert_eq!((&limited["cause"], &limited["fix"]), (&full["cause"], &full["fix"]));
}

#[tokio::test]
async fn cause_masks_foreign_client() {
    let world = World::new(true, Timestamp::now()).await;
    for (key, client) in [(ADMIN, format!("{FOREIGN}/{MARKER}-client")), ("viewer", "***".into())] {
        assert_eq!(
            report(&world, "NetworkPolicy", key).await["cause"],
            format!("The policy allows no connections from Deployment {client} to Deployment shop/cart.")
        );
    }
}

/// All viewers of an incident read the same question, and the answer to it.
#[tokio::test]
async fn model_gets_no_foreign_name() {
    let world = World::new(true, Timestamp::now()).await;
    let explainer = Explainer {
        model: crate::explanations::model(&ModelStandIn::start()),
        settings: Default::default(),
        budget: Default::default(),
    };
    let snapshot = world.app.catalog().snapshot_of(Scope::Namespaces(vec![OWN.into()]));
    let question = |issue| json!(explainer.question(issue, world.app.catalog()).parts).to_string();
    let sent: String = snapshot
        .table::<Issue>()
        .iter()
        .map(|row| question(row.stored()))
        .collect();
    assert!(!sent.contains(MARKER), "{sent}");
    for masked in ["connections from Deployment ***", "has appeared: Deployment ***"] {
        assert!(sent.contains(masked), "{masked}: {sent}");
    }
}

#[tokio::test]
async fn diagnosis_counts_own_namespaces() {
    let world = World::new(true, Timestamp::now()).await;
    let status = read(&world, "/diagnosis", "viewer").await["spec"].take();
    assert_eq!(
        (&status["problems"], &status["healthyWorkloads"]),
        (&json!(2), &json!(1))
    );
    assert_eq!(
        status["checked"],
        json!({"deployments": 2, "networkpolicies": 1, "services": 1})
    );
}

#[tokio::test]
async fn imported_recording_counts_affected_objects() {
    let (catalog, store) = load(Vec::new()).await;
    let store = Arc::new(store);
    import_recording(&recording(false), &catalog, &store).await.unwrap();
    let access = access_control(&format!("- {{key: bank, role: viewer, namespaces: [{FOREIGN}]}}"), "");
    let app = TestApp::from_app(App::new(catalog, store, access, Metrics::default(), ABOUT), None);
    let read = async |path| app.get(path).key("bank").expect_ok().await.json();
    let incidents = read("/api/v1/incidents").await["items"].take();
    let incidents = incidents.as_array().unwrap();
    let is_share = |it: &Value| it["namespace"] == FOREIGN && it["shared"]["count"] == 1;
    assert!(!incidents.is_empty() && incidents.iter().all(is_share), "{incidents:?}");
    let status = read("/api/v1/diagnosis").await["spec"].take();
    assert_eq!([&status["problems"], &status["checked"]["deployments"]], [2, 2]);
}

/// The error of a refused workload quotes the address of the webhook, which its team can read
/// anyway.
#[tokio::test]
async fn share_names_no_object_of_its_cause() {
    let (catalog, store) = load(Vec::new()).await;
    let store = Arc::new(store);
    import_recording(&recording(false), &catalog, &store).await.unwrap();
    let access = access_control(&format!("- {{key: bank, role: viewer, namespaces: [{FOREIGN}]}}"), "");
    let app = TestApp::from_app(App::new(catalog, store, access, Metrics::default(), ABOUT), None);
    let list = app.get("/api/v1/incidents").key("bank").expect_ok().await.json();
    let mut paths = Vec::from(["/incidents", "/incidents?format=csv", "/aiinsights", "/overview"].map(String::from));
    for share in list["items"].as_array().unwrap() {
        let name = share["name"].as_str().unwrap();
        let parts = ["members", "diagnosis", "fixes", "notifications", "why"];
        paths.extend(parts.map(|part| format!("/incidents/{name}/{part}")));
    }
    for path in paths {
        let text = app.get(&format!("/api/v1{path}")).key("bank").expect_ok().await.text;
        for foreign in ["shop/", "\"shop\"", "orders", "cart"] {
            assert!(!text.contains(foreign), "{foreign} in {path}: {text}");
        }
    }
}

#[tokio::test]
async fn members_are_limited_to_own_namespaces() {
    let world = World::new(true, Timestamp::now()).await;
    let incidents = read(&world, &format!("/incidents?namespace={OWN}&kind=Service"), ADMIN).await;
    let target = format!("/incidents/{}/members", incidents["items"][0]["name"].as_str().unwrap());
    assert!(read(&world, &target, ADMIN).await.to_string().contains(MARKER));
    let limited = read(&world, &target, "viewer").await["spec"].take();
    assert_eq!([&limited["items"], &limited["down"]], [&json!([]), &json!(0)]);
}

#[tokio::test]
async fn foreign_delivery_shows_only_its_result() {
    let world = World::new(true, Timestamp::now()).await;
    let target = format!("/incidents/{RESOLVED_INCIDENT}/notifications");
    let delivery = read(&world, &target, "viewer").await["spec"]["deliveries"][0].take();
    assert_eq!(
        ["channel", "state", "message"].map(|member| delivery[member].as_str()),
        [Some("webhook"), Some("failed"), None]
    );
}
