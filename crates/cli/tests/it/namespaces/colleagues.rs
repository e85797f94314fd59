//! A key that is an admin at home and a commenter everywhere. No right of the first grant may reach
//! the namespaces of the second.

use super::{
    FOREIGN, MARKER, OWN, api_key,
    calls::{SendCall as _, calls},
    difference, foreign_versions,
    world::World,
};
use crate::test_app::VIEWER;
use jiff::Timestamp;
use opsdeck_resources::Kind;
use opsdeck_testkit::calls::Call;
use std::collections::BTreeMap;

const COLLEAGUE: &str = "colleague";
/// Ages change between two requests.
const MAX_COMPARISONS: usize = 3;

/// Returns where the colleague's answer differs from that of a viewer of the whole cluster.
async fn more_than_viewer(call: &Call, world: &World) -> Option<String> {
    let mut found = None;
    for _ in 0..MAX_COMPARISONS {
        let own = call.send(world, api_key(COLLEAGUE)).await;
        let viewed = call.send(world, api_key(VIEWER)).await;
        // The colleague passes the check of the route, so its refusal has other words or comes later.
        if own == viewed || (own.status.is_client_error() && viewed.status == 403) {
            return None;
        }
        let [a, b] = [(&own, &viewed), (&viewed, &own)].map(|(a, b)| difference(&a.body, &b.body));
        found = Some(format!("{} {a}\n  instead of {} {b}", own.status, viewed.status));
    }
    found
}

#[tokio::test]
async fn colleague_reads_foreign_objects_as_viewer() {
    let world = World::new(true, Timestamp::now()).await;
    let is_foreign_read = |call: &Call| call.method.is_safe() && call.target.contains(&format!("namespace={FOREIGN}"));
    let mut reads = calls(&world);
    // These describe the caller, whichever namespace the query names.
    reads.retain(|call| is_foreign_read(call) && !["GET /keys", "GET /whoami"].contains(&call.operation.as_str()));
    assert!(reads.len() > 50, "{}", reads.len());
    let mut failures = BTreeMap::new();
    for call in reads {
        if let Some(failure) = more_than_viewer(&call, &world).await {
            failures.insert(call.operation.clone(), format!("{call:?}\n  {failure}"));
        }
    }
    assert!(
        failures.is_empty(),
        "{}",
        Vec::from_iter(failures.into_values()).join("\n")
    );
    let keys = Call::get("/api/v1/keys".to_owned())
        .send(&world, api_key(COLLEAGUE))
        .await;
    assert!(keys.status == 200 && !keys.has_marker && !keys.body.contains("team-colleague"));
    for (method, path) in [("GET", "/api/v1/access"), ("POST", "/api/v1/doctor")] {
        let request = world.app.request(method.parse().unwrap(), path).key(COLLEAGUE);
        request.send().await.assert_error(403, "forbidden");
    }
}

#[tokio::test]
async fn colleague_only_comments_on_foreign_objects() {
    let world = World::new(true, Timestamp::now()).await;
    let freezes = world.freezes();
    let foreign = || {
        let mut versions = foreign_versions(&world);
        versions.retain(|object, _| object.namespace != OWN && object.kind != Kind::AuditEvent);
        versions
    };
    let mut has_commented = false;
    for call in calls(&world).into_iter().filter(|call| !call.method.is_safe()) {
        let before = foreign();
        let status = call.send(&world, api_key(COLLEAGUE)).await.status;
        assert!(!status.is_server_error() && status != 401, "{call:?}: {status}");
        if call.operation.ends_with("/comment") {
            has_commented |= foreign() != before;
        } else {
            assert!(foreign() == before, "{call:?}");
        }
    }
    assert!(has_commented && world.foreign_receiver.requests().is_empty());
    assert_eq!(world.freezes(), freezes);
    let snapshot = world.app.catalog().snapshot();
    let silences = snapshot.silences().all.iter().filter(|it| it.reason == MARKER).count();
    let rules = snapshot
        .log_rules()
        .all
        .iter()
        .filter(|it| it.namespace() != OWN)
        .count();
    assert_eq!((silences, rules), (2, 2));
}
