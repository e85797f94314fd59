//! Tests the list that has both stored incidents and shares.

use super::at;
use crate::catalog::{Catalog, Selection, Since, Snapshot, Sort, SortSource};
use opsdeck_api::access::Scope;
use opsdeck_domain::storage::{
    object::{MANAGED_BY_LABEL, MANAGER},
    stored::keys,
};
use opsdeck_resources::{Address, Issue, Kind, Object, Severity, Typed as _, issue::CAUSE_LABEL};
use opsdeck_testkit::fixtures::{incident, noon};
use proptest::prelude::*;
use serde_json::Value;
use std::sync::Arc;

const SORTS: [&str; 5] = ["", "need", "riskScore", "-severity,riskScore", "-creationTimestamp"];

fn shop() -> Scope {
    Scope::Namespaces(vec!["shop".into()])
}

/// Returns an incident of `shop`. A displaced one is in Opsdeck's namespace, and has a share.
fn of_shop(number: usize, (is_displaced, second, score, is_critical): (bool, i64, i32, bool)) -> Object {
    let issue = incident()
        .named(&format!("incident-{number}"))
        .in_namespace(if is_displaced { "default" } else { "shop" })
        .created(&at(second).to_string())
        .severity(if is_critical { Severity::Critical } else { Severity::Low })
        .labelled(MANAGED_BY_LABEL, MANAGER)
        .labelled(CAUSE_LABEL, "ApplicationCrash");
    issue.with(|issue| issue.spec.risk_score = score).object()
}

fn catalog(objects: Vec<Object>) -> Catalog {
    let catalog = Catalog::new(1);
    catalog.apply(objects, noon());
    catalog
}

fn page(snapshot: &Snapshot, sort: &str, page: (usize, usize)) -> (usize, Vec<Value>) {
    let selection = Selection::default().sorted(Sort::parse(sort));
    let sources = (&SortSource::OWN_ITEMS, &SortSource::OWN_ITEMS);
    let (total, rows) = snapshot.incidents().page(&selection, page, sources).unwrap();
    (
        total,
        rows.iter()
            .map(|row| serde_json::from_slice(row.item()).unwrap())
            .collect(),
    )
}

#[test]
fn share_is_no_issue() {
    let catalog = catalog(vec![of_shop(1, (true, 0, 0, true))]);
    let (team, admin) = (catalog.snapshot_of(shop()), catalog.snapshot());
    assert_eq!([team.objects::<Issue>().count(), team.count(Kind::Issue)], [0, 1]);
    assert_eq!([admin.objects::<Issue>().count(), admin.count(Kind::Issue)], [1, 1]);
    let other = catalog.snapshot_of(Scope::Namespaces(vec!["bank".into()]));
    assert_eq!(other.incidents().iter().count(), 0);
    // A caller who sees the whole incident gets no share of it.
    let both = catalog.snapshot_of(Scope::Namespaces(vec!["shop".into(), "default".into()]));
    assert_eq!(page(&both, "", (1, 10)), page(&admin, "", (1, 10)));
}

#[test]
fn deleted_incident_removes_its_share() {
    let catalog = catalog(vec![of_shop(1, (true, 0, 0, true))]);
    let before = catalog.snapshot_of(shop()).revision();
    catalog.delete(vec![Address::new(Kind::Issue, "default", "incident-1")], noon());
    let team = catalog.snapshot_of(shop());
    assert!(team.revision() > before && team.count(Kind::Issue) == 0);
    let Since::Changes(changes) = catalog.changes_in(&shop(), before) else {
        panic!("the feed has a gap")
    };
    assert_eq!(Vec::from_iter(changes.iter().map(|change| &change.item)), [&None]);
}

#[test]
fn message_to_another_team_changes_no_share() {
    let displaced = |deliveries: &str| {
        let issue = Issue::of(&of_shop(1, (true, 0, 0, true))).unwrap().clone();
        let mut issue = Issue::clone(&issue);
        issue.metadata.resource_version = Some(deliveries.len().to_string());
        (issue.metadata.annotations.get_or_insert_default()).insert(keys::DELIVERIES.into(), deliveries.into());
        Arc::new(issue).into_object()
    };
    let catalog = catalog(vec![displaced("{}")]);
    let before = catalog.snapshot_of(shop()).revision();
    catalog.apply(vec![displaced(r#"{"events": 2}"#)], noon());
    assert!(catalog.snapshot().revision() > before);
    assert_eq!(catalog.snapshot_of(shop()).revision(), before);
}

proptest! {
    #[test]
    fn pages_with_shares_are_sorted_together(
        values in prop::collection::vec((any::<bool>(), 0..4i64, 0..3i32, any::<bool>()), 0..14),
        sort in prop::sample::select(SORTS.to_vec()),
        size in 1..5usize,
    ) {
        let objects = values.iter().enumerate().map(|(number, values)| of_shop(number, *values));
        let snapshot = catalog(objects.collect()).snapshot_of(shop());
        let mut expected: Vec<Value> =
            snapshot.incidents().iter().map(|row| serde_json::from_slice(row.item()).unwrap()).collect();
        prop_assert_eq!(expected.len(), values.len());
        let place = |item: &Value| (std::cmp::Reverse(item["creationTimestamp"].to_string()), item["name"].as_str().unwrap().to_owned());
        prop_assert!(expected.is_sorted_by_key(place));
        expected.sort_by_key(|item| {
            let (is_low, score) = (item["severity"] == "low", item["riskScore"].as_i64().unwrap());
            match sort {
                "need" => (is_low, 0),
                "riskScore" => (false, score),
                "-severity,riskScore" => (is_low, score),
                _ => (false, 0),
            }
        });
        let pages = (1..=15).map(|number| page(&snapshot, sort, (number, size)));
        let (totals, items): (Vec<_>, Vec<_>) = pages.unzip();
        prop_assert_eq!(totals, [values.len(); 15]);
        prop_assert_eq!(items.concat(), expected);
    }
}
