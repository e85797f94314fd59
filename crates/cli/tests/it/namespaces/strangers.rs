//! One team's service takes down that of another, and neither may see the other's namespace.

use crate::test_app::{ABOUT, TestApp, access_control, load};
use opsdeck_cluster::recording::Input;
use opsdeck_controllers::incidents::import_recording;
use opsdeck_server::{state::App, telemetry::metrics::Metrics};
use serde_json::Value;
use std::sync::Arc;

const KEYS: &str = "
- {key: shop, role: operator, namespaces: [shop]}
- {key: search, role: operator, namespaces: [search]}
";

async fn outage() -> TestApp {
    let (catalog, store) = load(Vec::new()).await;
    let store = Arc::new(store);
    let recording = Input::from_text("recording", include_str!("outage.txt").to_owned());
    import_recording(&recording.read().unwrap(), &catalog, &store)
        .await
        .unwrap();
    let app = App::new(catalog, store, access_control(KEYS, ""), Metrics::default(), ABOUT);
    TestApp::from_app(app, None)
}

/// Returns a route below the only incident of a team.
async fn read(app: &TestApp, team: &str, route: &str) -> Value {
    let list = app.get("/api/v1/incidents").key(team).expect_ok().await.json();
    assert_eq!(list["items"].as_array().unwrap().len(), 1, "{list}");
    let path = format!(
        "/api/v1/incidents/{}{route}",
        list["items"][0]["name"].as_str().unwrap()
    );
    app.get(&path).key(team).expect_ok().await.json()["spec"].take()
}

#[tokio::test]
async fn affected_team_learns_its_own_data() {
    let app = outage().await;
    let report = read(&app, "shop", "/diagnosis").await;
    assert_eq!(
        report["cause"],
        "The calls of checkout to catalog.search.svc fail, according to its own log."
    );
    assert_eq!(
        report["evidence"][0]["text"],
        "ERROR GET http://catalog.search.svc:8080/items: connection refused"
    );
    let path = report["path"].as_array().unwrap();
    assert!(path.len() == 1 && path[0]["role"] == "Affected", "{report}");
    let members = read(&app, "shop", "/members").await;
    assert_eq!(members["items"][0]["calls"], "catalog.search.svc");
    let incident = read(&app, "shop", "").await;
    assert!(
        incident["title"].as_str().unwrap().starts_with("checkout: "),
        "{incident}"
    );
    let all = format!("{report}{members}{incident}");
    for foreign in ["indexer", "256Mi", "OOM", "memory", "search/"] {
        assert!(!all.contains(foreign), "{foreign} in {all}");
    }
}

#[tokio::test]
async fn owner_learns_only_number_of_victims() {
    let app = outage().await;
    let report = read(&app, "search", "/diagnosis").await;
    assert_eq!(report["affectedElsewhere"], 1);
    let all = format!("{report}{}", read(&app, "search", "/members").await);
    assert!(!all.contains("checkout") && !all.contains("shop"), "{all}");
}
