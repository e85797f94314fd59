//! The objects that give way when the memory for them is used up.

use jiff::Timestamp;
use opsdeck_resources::{Address, Kind, Runbook};
use opsdeck_store::{
    catalog::{Catalog, Claim, CommentPart},
    source::embedded::Embedded,
};
use serde_json::{Value, json};
use std::sync::Arc;

/// Returns a catalog with room for 100 small objects.
fn catalog() -> Catalog {
    let catalog = Catalog::new(1);
    catalog.set_memory_limit((2 * 100) << 10);
    catalog.set_own_namespace("opsdeck");
    catalog
}

/// Adds a small object that was created in this second, and returns the displaced ones.
fn add(catalog: &Catalog, kind: Kind, namespace: &str, second: i64, is_open: bool) -> Vec<Address> {
    let address = Address::new(kind, namespace, second.to_string());
    catalog.claim_room(&address, claim(1 << 10, second, is_open), CommentPart::None)
}

fn claim(bytes: usize, second: i64, is_open: bool) -> Claim {
    let rank = (is_open, Timestamp::from_second(second).ok());
    Claim {
        bytes,
        rank,
        outline: None,
    }
}

#[test]
fn small_objects_displace_only_their_like() {
    let catalog = catalog();
    add(&catalog, Kind::Runbook, "bank", 0, false);
    add(&catalog, Kind::ApprovalPolicy, "shop", 0, false);
    for second in 1..=1000 {
        add(&catalog, Kind::Runbook, "shop", second, false);
    }
    add(&catalog, Kind::Issue, "shop", 1001, true);
    let oldest = (1..=903).map(|second| Address::new(Kind::Runbook, "shop", second.to_string()));
    assert_eq!(catalog.snapshot().oversized(), oldest.collect());
}

#[test]
fn closed_incident_gives_way_first() {
    let catalog = catalog();
    for second in (0..100).chain(0..100) {
        assert_eq!(add(&catalog, Kind::Issue, "shop", second, second != 50), []);
    }
    let issue = |name: &str| Address::new(Kind::Issue, "shop", name);
    assert_eq!(add(&catalog, Kind::Issue, "shop", 100, true), [issue("50")]);
    catalog.release_room_of(&issue("0"));
    assert_eq!(add(&catalog, Kind::Issue, "shop", 50, false), []);
    assert!(catalog.snapshot().oversized().is_empty());
    assert_eq!(catalog.snapshot().claimed_room(), Some((100 << 10, 100 << 10)));
}

#[test]
fn own_namespace_is_always_read() {
    let catalog = catalog();
    for second in 0..200 {
        assert_eq!(add(&catalog, Kind::AuditEvent, "opsdeck", second, false), []);
    }
}

#[test]
fn comments_give_way_except_to_a_flood() {
    for (comments, displaced_kind) in [(50, Kind::AuditEvent), (10, Kind::Issue)] {
        let catalog = catalog();
        for second in 0..comments {
            let address = Address::new(Kind::AuditEvent, format!("team-{second}"), "comment");
            let author = "ana".to_owned();
            catalog.claim_room(&address, claim(1 << 10, second, false), CommentPart::Event { author });
        }
        let issues = (comments..101).flat_map(|second| add(&catalog, Kind::Issue, "shop", second, true));
        assert_eq!(issues.map(|at| at.kind).collect::<Vec<_>>(), [displaced_kind]);
    }
}

#[test]
fn small_workloads_take_room_too() {
    let catalog = catalog();
    add(&catalog, Kind::Deployment, "bank", 0, false);
    add(&catalog, Kind::Issue, "shop", 0, true);
    let displaced = (0..1000).flat_map(|second| add(&catalog, Kind::Deployment, "shop", second, false));
    let displaced = Vec::from_iter(displaced);
    assert_eq!(displaced.len(), 902);
    assert!(
        displaced
            .iter()
            .all(|at| at.kind == Kind::Deployment && at.namespace == "shop")
    );
}

/// Returns a runbook with 4 kB of JSON, which takes more than 64 kB in memory.
fn runbook(namespace: &str, number: usize) -> Value {
    json!({
        "apiVersion": Kind::Runbook.api_version(), "kind": "Runbook",
        "metadata": {"name": format!("steps-{number}"), "namespace": namespace},
        "spec": {
            "trigger": {"signalType": "latency", "severity": "low", "resourceKind": "Deployment"},
            "steps": vec![json!({"name": "a", "action": "b", "params": {"c": "d"}}); 90],
        },
    })
}

#[tokio::test]
async fn embedded_store_keeps_to_memory_limit() {
    let directory = tempfile::tempdir().unwrap();
    let open = |set_limit: fn(&Catalog, usize)| {
        let catalog = Arc::new(Catalog::new(1));
        set_limit(&catalog, 2 * 640_000);
        let store = Embedded::open(&directory.path().join("opsdeck.db"), catalog.clone()).unwrap();
        (catalog, store)
    };
    let assert_limited = |catalog: &Catalog| {
        let snapshot = catalog.snapshot();
        assert!((2..=10).contains(&snapshot.count(Kind::Runbook)));
        assert_eq!(snapshot.count(Kind::Runbook) + snapshot.oversized().len(), 101);
        assert!(snapshot.get::<Runbook>("bank", "steps-0").is_some());
    };
    let (catalog, store) = open(Catalog::set_memory_limit);
    let runbooks = (0..100).map(|number| runbook("shop", number));
    let runbooks = runbooks.chain([runbook("bank", 0)]).collect();
    store.load(runbooks).await.unwrap();
    assert_limited(&catalog);
    assert_limited(&open(Catalog::set_memory_limit).0);
    assert_eq!(
        open(Catalog::assume_memory_limit).0.snapshot().count(Kind::Runbook),
        101
    );
}
