//! Compares the descriptions in `api/src/kinds.rs` with the routes.

use crate::{
    openapi_validation::readable_paths,
    test_app::{TestApp, VIEWER},
};
use jiff::Timestamp;
use opsdeck_api::kinds::{KINDS, ROUTE_DEPENDENCIES, matches_route};
use opsdeck_resources::Kind;
use opsdeck_store::source::{Batch, CommitFuture, Source, SyncState, embedded::Embedded, sample};
use std::{
    collections::BTreeSet,
    sync::{Arc, Mutex},
};

/// Kinds without a list and without change events. Some responses are computed from them.
const UNLISTED: &[Kind] = &[Kind::ConfigMap, Kind::Deployment, Kind::ReplicaSet];

/// Routes that do not return objects.
const SERVER_ROUTES: &[&str] = &[
    "/access",
    "/actions",
    "/changes",
    "/controllers",
    "/diagnosis",
    "/events",
    "/fleet",
    "/fleet/incidents",
    "/keys",
    "/nodes/{name}",
    "/objects",
    "/oncall",
    "/openapi.json",
    "/retention",
    "/warnings",
    "/whoami",
    "/overview",
    "/workloads",
    "/workloads/{name}",
    "/workloads/{name}/logs",
    "/workloads/{name}/events",
    "/workloads/{name}/revisions",
    "/workloads/{name}/why",
    "/workloads/{name}/manifest",
    "/workloads/{name}/source",
    "/workloads/{name}/commits",
];

/// Routes that read signed records, freezes, the model's budget or the state of channels. Other
/// kinds only announce their changes.
const STATE_ROUTES: &[&str] = &[
    "/analytics/review",
    "/analytics/week",
    "/drills",
    "/failed-values",
    "/fix-settings",
    "/incidents/{name}/code-fixes",
    "/incidents/{name}/explanations",
    "/incidents/{name}/fix-options",
    "/incidents/{name}/fixes",
    "/incidents/{name}/investigations",
    "/incidents/{name}/members",
    "/incidents/{name}/notifications",
    "/incidents/{name}/why",
    "/model",
    "/notifications/channels",
    "/remediations/{name}/fix",
    "/remediations/{name}/patch",
    "/log-rules",
    "/silences",
    "/silences/matches",
];

/// Records the kinds whose sync state a request reads.
struct RecordingSource {
    store: Arc<Embedded>,
    recorded: Arc<Mutex<BTreeSet<Kind>>>,
}

impl Source for RecordingSource {
    fn commit(&self, batch: Batch) -> CommitFuture<'_> {
        self.store.commit(batch)
    }

    fn sync_state(&self, kind: Kind) -> SyncState {
        self.recorded.lock().expect("the lock is not poisoned").insert(kind);
        self.store.sync_state(kind)
    }
}

/// Returns a path for each route that returns objects, and for each kind of policy.
fn object_paths() -> Vec<String> {
    let reads = readable_paths().into_iter();
    // A draft is loaded once, so that no event replaces the text that a person edits.
    let reads = reads.filter(|path| !path.ends_with("/issue"));
    // The code is read from Git once, and no event changes it.
    let reads = reads.filter(|path| !path.ends_with("/code"));
    // These are only suggestions in a form, so they do not have to be current.
    let reads = reads.filter(|path| !["/namespaces", "/incidents/{name}/patterns"].contains(path));
    let reads = reads.filter(|path| !SERVER_ROUTES.contains(path) && !STATE_ROUTES.contains(path));
    let paths = reads.flat_map(|path| match path.strip_prefix("/policies/{kind}") {
        Some(rest) => {
            let policies = Kind::POLICIES.into_iter().filter_map(Kind::info);
            policies.map(|info| format!("{}{rest}", info.list)).collect()
        }
        None => vec![path.to_owned()],
    });
    paths.map(|path| path.replace("{name}", "unknown")).collect()
}

#[tokio::test]
async fn route_dependencies_are_complete() {
    let recorded = Arc::new(Mutex::new(BTreeSet::new()));
    let app = TestApp::with_source(sample::objects(Timestamp::now()), |store| {
        let recorded = recorded.clone();
        Arc::new(RecordingSource { store, recorded })
    })
    .await;
    for path in object_paths() {
        recorded.lock().unwrap().clear();
        app.get(&format!("/api/v1{path}")).key(VIEWER).send_streaming().await;
        let dependencies = std::mem::take(&mut *recorded.lock().unwrap());
        assert!(!dependencies.is_empty(), "{path} reads no sync state");
        let (listed, unlisted): (BTreeSet<_>, BTreeSet<_>) =
            dependencies.into_iter().partition(|kind| kind.info().is_some());
        assert!(
            unlisted.iter().all(|kind| UNLISTED.contains(kind)),
            "{path}: describe {unlisted:?} in api/src/kinds.rs"
        );
        let affecting: BTreeSet<_> = (Kind::ALL.into_iter())
            .filter(|kind| kind.info().is_some_and(|info| info.affects(&path)))
            .collect();
        let is_explicit = ROUTE_DEPENDENCIES.iter().any(|(route, _)| matches_route(route, &path));
        if unlisted.is_empty() || is_explicit {
            assert_eq!(
                affecting, listed,
                "{path}: update ROUTE_DEPENDENCIES in api/src/kinds.rs"
            );
        } else {
            assert_eq!(
                affecting.len(),
                KINDS.len(),
                "{path}: no events for {unlisted:?}, so every change must count"
            );
        }
    }
}

#[test]
fn route_dependencies_name_existing_routes() {
    let routes = readable_paths();
    for (path, _) in ROUTE_DEPENDENCIES {
        assert!(routes.contains(path), "{path}");
    }
}

#[tokio::test]
async fn lists_match_their_description() {
    let app = TestApp::with_sample_data().await;
    for info in KINDS {
        let list = app
            .get(&format!("/api/v1{}", info.list))
            .key(VIEWER)
            .expect_ok()
            .await
            .json();
        assert_eq!(list["kind"], format!("{}List", info.api_kind));
    }
}
