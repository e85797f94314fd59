//! The objects for which the catalog has no room.

use super::{LONG_AGO, closed, event, plan, postmortem};
use crate::objects::issue;
use jiff::Timestamp;
use opsdeck_controllers::retention::{Run, decide_with_ignored};
use opsdeck_domain::{
    access::audit::Author,
    maintenance::retention::{Counts, MIN_PERIOD, Periods},
};
use opsdeck_resources::{Address, Kind, Object};
use opsdeck_store::{
    catalog::Catalog,
    source::{Source as _, embedded::Embedded},
    writer::Writer,
};
use opsdeck_testkit::catalog::new_catalog;
use serde_json::{Value, json};
use std::sync::Arc;

const PERIODS: Periods = Periods {
    incidents: Some(MIN_PERIOD),
    audit_events: Some(MIN_PERIOD),
};

async fn load(room_bytes: usize, objects: Vec<Value>) -> (Arc<Catalog>, Arc<Embedded>) {
    let catalog = new_catalog();
    catalog.set_memory_limit(2 * room_bytes);
    let store = Embedded::temporary(catalog.clone()).unwrap();
    store.load(objects).await.unwrap();
    (catalog, Arc::new(store))
}

async fn delete(catalog: &Catalog, store: &Arc<Embedded>) -> Counts {
    let decision = decide_with_ignored(PERIODS, catalog.snapshot(), &**store, Timestamp::now());
    let run = Run {
        catalog,
        writer: &Writer::new(store.clone()),
        periods: PERIODS,
        actor: Author::Controller("retention").actor(),
        namespace: "default",
    };
    let outcome = run.delete(decision.await.unwrap().due, Timestamp::now).await;
    assert!(outcome.error.is_none(), "{outcome:?}");
    outcome.deleted
}

fn old_events() -> impl Iterator<Item = Value> {
    (0..150).map(|number| event(&format!("event-{number}"), "issue_resolved", "old"))
}

#[tokio::test(start_paused = true)]
async fn ignored_events_are_deleted() {
    let (catalog, store) = load(100 << 10, old_events().collect()).await;
    assert!(catalog.snapshot().oversized().len() > 100);
    assert_eq!(delete(&catalog, &store).await, [(Kind::AuditEvent, 150)].into());
    assert_eq!(catalog.snapshot().oversized(), [].into());
}

#[tokio::test(start_paused = true)]
async fn kept_event_returns_when_it_fits() {
    let mut needed = event("needed", "issue_acknowledged", "open");
    needed["metadata"]["creationTimestamp"] = "2019-01-01T00:00:00Z".into();
    let objects = old_events().chain([needed, issue("open", "shop")]);
    let (catalog, store) = load(100 << 10, objects.collect()).await;
    let address = Address::new(Kind::AuditEvent, "shop", "needed");
    assert!(catalog.snapshot().oversized().contains(&address));
    assert_eq!(delete(&catalog, &store).await, [(Kind::AuditEvent, 150)].into());
    assert_eq!(catalog.snapshot().oversized(), [].into());
    assert!(catalog.snapshot().metadata(&address).is_some());
}

#[tokio::test(start_paused = true)]
async fn ignored_incidents_follow_the_same_rules() {
    let mut owned = postmortem("old");
    owned["metadata"]["ownerReferences"] = json!([{"apiVersion": "v1", "kind": "Issue", "name": "old", "uid": "1"}]);
    let objects = vec![
        closed("old", LONG_AGO),
        plan("old-plan-1", "old", "Completed"),
        owned,
        closed("recent", &Timestamp::now().strftime("%FT%TZ").to_string()),
        closed("waiting", LONG_AGO),
        plan("waiting-plan-1", "waiting", "WaitingApproval"),
        issue("open", "shop"),
        plan("open-plan-1", "open", "Completed"),
        event("open-event", "issue_acknowledged", "open"),
    ];
    // From no room at all to room for everything, so that each mix of read and ignored ones occurs.
    for room_bytes in (0..60).step_by(3).map(|kibibytes| kibibytes << 10) {
        let (catalog, store) = load(room_bytes, objects.clone()).await;
        let deleted = [(Kind::Issue, 1), (Kind::RemediationPlan, 1)];
        assert_eq!(delete(&catalog, &store).await, deleted.into(), "{room_bytes}");
        let read = async |kind, name| store.read(Address::new(kind, "shop", name)).await;
        assert!(read(Kind::Issue, "old").await.is_err());
        let Ok(Object::PostMortem(kept)) = read(Kind::PostMortem, "pm-old").await else {
            panic!("the post-mortem is gone");
        };
        assert_eq!(kept.metadata.owner_references, None);
    }
}
