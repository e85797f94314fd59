//! Access by namespace: what is outside does not exist for a caller.
//!
//! Two servers have the objects of a team. One of them also has foreign objects, which carry a
//! marker. Every operation of the OpenAPI document is called on both, for every object. The team
//! must get the same responses from both, and never the marker.

mod actions;
mod calls;
mod colleagues;
mod incidents;
mod objects;
mod passwords;
mod recording;
mod strangers;
mod world;

use self::{
    calls::{Answer, SendCall as _, addresses, calls},
    world::World,
};
use crate::{
    objects::external_write,
    openapi_validation::operations,
    test_app::{ADMIN, TestApp},
};
use futures_util::StreamExt as _;
use jiff::Timestamp;
use opsdeck_api::kinds::KINDS;
use opsdeck_resources::{Address, Issue, Kind, Typed as _, Verb};
use opsdeck_store::source::Source as _;
use opsdeck_testkit::{
    calls::{Call, FOREIGN, MARKER, OWN},
    page_routes,
    wait::TIMEOUT,
};
use serde_json::json;
use std::collections::{BTreeMap, BTreeSet};
use tokio::time::timeout;

/// The operations whose responses are the same with and without the foreign objects, even for a
/// cluster-wide caller. All others must differ, or else the fixtures do not test them.
const INDEPENDENT: &[&str] = &[
    "DELETE /session",
    "GET /access",
    "GET /actions",
    "GET /controllers",
    // The stream has a test of its own.
    "GET /events",
    "GET /model",
    "GET /openapi.json",
    "GET /warnings",
    "GET /whoami",
    "POST /session",
    // Their audit events would show among the foreign objects.
    "POST /incidents/declare",
    "POST /silences",
];

/// The servers with and without the foreign objects.
async fn worlds() -> (World, World) {
    let now = Timestamp::now();
    (World::new(true, now).await, World::new(false, now).await)
}

/// Sends a request to both servers. A read is repeated if they differ, because ages change.
async fn compare(call: &Call, (with, without): &(World, World), key: &str) -> (Answer, Answer) {
    let send = async || tokio::join!(call.send(with, api_key(key)), call.send(without, api_key(key)));
    let mut answers = send().await;
    for _ in 0..2 {
        if answers.0 != answers.1 && call.method.is_safe() {
            answers = send().await;
        }
    }
    answers
}

fn api_key(key: &str) -> (&'static str, &str) {
    ("x-api-key", key)
}

fn is_foreign(object: &Address) -> bool {
    object.namespace == FOREIGN || object.name.contains(MARKER)
}

fn foreign_versions(world: &World) -> BTreeMap<Address, String> {
    let mut versions = world.versions();
    versions.retain(|object, _| is_foreign(object));
    versions
}

/// Returns the start of the part in which two texts differ.
fn difference<'a>(text: &'a str, other: &str) -> &'a str {
    let same = text.bytes().zip(other.bytes()).take_while(|(a, b)| a == b).count();
    &text[text.floor_char_boundary(same.saturating_sub(80))..text.floor_char_boundary(same + 120)]
}

async fn assert_foreign_objects_do_not_exist(key: &str) {
    let worlds = worlds().await;
    let (world, _) = &worlds;
    let (versions, freezes) = (foreign_versions(world), world.freezes());
    let mut failures = BTreeMap::new();
    for call in calls(world) {
        let (with, without) = compare(&call, &worlds, key).await;
        let failure = match with.body.find(MARKER) {
            at if with.has_marker => difference(&with.body, &with.body[..at.unwrap_or(0)]).to_owned(),
            _ if with.status.is_server_error() || with != without => {
                let [a, b] = [(&with, &without), (&without, &with)].map(|(a, b)| difference(&a.body, &b.body));
                format!("{} {a}\n  instead of {} {b}", with.status, without.status)
            }
            _ => continue,
        };
        (failures.entry(call.operation.clone())).or_insert_with(|| format!("{call:?}\n  {failure}"));
    }
    assert!(
        failures.is_empty(),
        "{}",
        Vec::from_iter(failures.into_values()).join("\n")
    );
    assert_eq!(foreign_versions(world), versions);
    assert_eq!(world.freezes(), freezes);
    let mut silences = world.app.catalog().snapshot().silences().all.clone();
    silences.retain(|it| it.namespace.as_deref() != Some(OWN));
    assert_eq!(silences.len(), 2);
    let mut rules = world.app.catalog().snapshot().log_rules().all.clone();
    rules.retain(|it| it.namespace() != OWN);
    assert_eq!(rules.len(), 2);
    assert!(world.foreign_receiver.requests().is_empty());
}

#[tokio::test]
async fn limited_viewer_finds_no_foreign_object() {
    assert_foreign_objects_do_not_exist("viewer").await;
}

#[tokio::test]
async fn limited_operator_finds_no_foreign_object() {
    assert_foreign_objects_do_not_exist("operator").await;
}

#[tokio::test]
async fn limited_admin_finds_no_foreign_object() {
    assert_foreign_objects_do_not_exist("admin").await;
}

#[tokio::test]
async fn limited_commenter_finds_no_foreign_object() {
    assert_foreign_objects_do_not_exist("mixed").await;
}

/// Shows that the tests above can fail for every operation.
#[tokio::test]
async fn cluster_admin_finds_foreign_objects() {
    let worlds = worlds().await;
    let (mut differing, mut marked) = (BTreeSet::new(), BTreeSet::new());
    for call in calls(&worlds.0) {
        if !marked.contains(&call.operation) {
            let (with, without) = compare(&call, &worlds, ADMIN).await;
            differing.extend((with != without).then(|| call.operation.clone()));
            marked.extend(with.has_marker.then_some(call.operation));
        }
    }
    let all = operations()
        .into_iter()
        .map(|(method, path)| format!("{method} {path}"));
    let is_tested = |operation: &String| differing.contains(operation) || INDEPENDENT.contains(&operation.as_str());
    let untested: Vec<_> = all.filter(|operation| !is_tested(operation)).collect();
    assert!(untested.is_empty(), "add foreign fixtures for {untested:?}");
    let lists = KINDS
        .iter()
        .filter(|info| info.page != "/policies")
        .map(|info| info.list);
    for path in lists.chain([
        "/policies/{kind}",
        "/search",
        "/keys",
        "/changes",
        "/drills",
        "/silences",
        "/nodes/{name}",
        "/overview",
        "/workloads",
        "/workloads/{name}",
        "/namespaces",
        "/incidents/{name}/diagnosis",
    ]) {
        assert!(marked.contains(&format!("GET {path}")), "{path} has no marker");
    }
}

#[tokio::test]
async fn pages_show_no_foreign_object() {
    let world = World::new(true, Timestamp::now()).await;
    let overviews = [
        "/",
        "/analytics",
        "/changes",
        "/drills",
        "/silences",
        "/workloads",
        "/settings",
        "/wallboard",
    ]
    .into_iter();
    let lists = overviews.chain(KINDS.iter().map(|info| info.page)).map(String::from);
    for page in lists.collect::<BTreeSet<_>>().into_iter().map(Call::get) {
        let answer = page.send(&world, api_key("admin")).await;
        assert_eq!((answer.status.as_u16(), answer.has_marker), (200, false), "{page:?}");
        assert!(!answer.body.contains("insufficient permissions"), "{page:?}");
        assert!(page.send(&world, api_key(ADMIN)).await.has_marker, "{page:?}");
    }
}

#[tokio::test]
async fn no_page_route_shows_foreign_object() {
    let world = World::new(true, Timestamp::now()).await;
    // Rendering is slow, so one object of each kind stands for the foreign ones.
    let (mut objects, mut seen) = (addresses(&world), BTreeSet::new());
    objects.retain(|object| {
        let is_repeated = is_foreign(object) || object.kind == Kind::AuditEvent;
        !is_repeated || seen.insert((object.kind, object.namespace.clone(), is_foreign(object)))
    });
    let (foreign_workload, mut failures) = (format!("api-{MARKER}"), Vec::new());
    for path in page_routes::pages(&objects, &[(OWN, "orders"), (FOREIGN, &foreign_workload)], MARKER) {
        let expected: &[u16] = match &path {
            path if path.starts_with("/nodes/") => &[403],
            // The name of each foreign object or of its namespace has the marker.
            path if path.contains(MARKER) => &[404],
            // A fix has the page of its approval.
            path if path.starts_with("/remediations/") => &[200, 302],
            // These pages need the id of a follow-up.
            path if path.starts_with("/postmortems/") && (path.ends_with("/issue") || path.ends_with("/code-fix")) => {
                &[400]
            }
            _ => &[200],
        };
        let answer = Call::get(path.clone()).send(&world, api_key("admin")).await;
        if answer.has_marker || !expected.contains(&answer.status.as_u16()) {
            failures.push(format!("{path}: {}, marker: {}", answer.status, answer.has_marker));
        }
    }
    assert!(failures.is_empty(), "{failures:#?}");
}

async fn annotate(world: &World, object: &Address, text: &str) {
    let patch = Verb::Patch(json!({"metadata": {"annotations": {"note": text}}}));
    let change = external_write(object.kind, &object.namespace, &object.name, patch);
    world.store.write(change).await.unwrap();
}

#[tokio::test]
async fn foreign_change_keeps_entity_tags() {
    let world = World::new(true, Timestamp::now()).await;
    let is_read = |call: &Call| call.method.is_safe() && !call.target.contains(MARKER);
    let mut seen = BTreeSet::new();
    let mut reads = calls(&world);
    reads.retain(|call| is_read(call) && seen.insert(call.operation.clone()));
    let tags = async |key| {
        let mut tags = BTreeMap::new();
        for read in &reads {
            let response = world.app.get(&read.target).key(key).send_streaming().await;
            tags.extend(response.headers().get("etag").map(|tag| (&read.target, tag.clone())));
        }
        tags
    };
    let (limited, cluster_wide) = (tags("viewer").await, tags(ADMIN).await);
    for object in foreign_versions(&world).keys() {
        annotate(&world, object, MARKER).await;
    }
    assert!(limited.len() > KINDS.len(), "{limited:?}");
    assert_eq!(tags("viewer").await, limited);
    assert_ne!(tags(ADMIN).await, cluster_wide);
}

/// Returns the events of a stream up to the one that contains `last`.
async fn events(app: &TestApp, key: &str, after: &str, last: &str) -> String {
    let request = app.get("/api/v1/events").key(key).header("last-event-id", after);
    let mut chunks = request.send_streaming().await.into_body().into_data_stream();
    let mut text = String::new();
    while !text.contains(last) {
        let chunk = timeout(TIMEOUT, chunks.next()).await.unwrap();
        text += str::from_utf8(&chunk.unwrap().unwrap()).unwrap();
        assert!(!text.contains("event: reset"), "{text}");
    }
    text
}

#[tokio::test]
async fn event_stream_has_no_foreign_object() {
    const LAST: &str = "the last change";
    let world = World::new(true, Timestamp::now()).await;
    let whoami = world.app.get("/api/v1/whoami").key(ADMIN).expect_ok().await.json();
    let start = whoami["spec"]["server"]["revision"].as_str().unwrap();
    let write = async {
        for object in world.versions().keys() {
            annotate(&world, object, "changed").await;
        }
        for Address { kind, namespace, name } in foreign_versions(&world).into_keys().step_by(2) {
            let deletion = external_write(kind, &namespace, &name, Verb::Delete);
            world.store.write(deletion).await.unwrap();
        }
        let last = world.app.object::<Issue>(OWN, objects::OPEN_INCIDENT).unwrap();
        annotate(&world, &last.address(), LAST).await;
    };
    let read = |key| events(&world.app, key, start, LAST);
    let (live, cluster_wide, ()) = tokio::join!(read("viewer"), read(ADMIN), write);
    let resumed = read("viewer").await;
    assert!(cluster_wide.contains(MARKER));
    for events in [live, resumed] {
        assert!(
            events.contains(objects::RESOLVED_INCIDENT) && !events.contains(MARKER),
            "{events}"
        );
    }
}
