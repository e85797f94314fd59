//! The values that the journal remembers from proven fixes.

use crate::journal::{at, deployment, observe, pod, recent, stored, write};
use opsdeck_api::failed_value::{FailedField, FailedValue};
use opsdeck_cluster::journal::Journal;
use opsdeck_diagnosis::{Past, ResourceRef};
use serde_json::json;
use std::sync::Arc;

const DAY: i64 = 24 * 60;

fn web() -> ResourceRef {
    ResourceRef::new("Deployment", "shop", "web")
}

fn failed(image: &str, minute: i64) -> FailedValue {
    let field = FailedField {
        field: "spec.template.spec.containers[app].image".into(),
        failed: image.into(),
        repaired: "web:1".into(),
        is_file: false,
    };
    FailedValue {
        fields: vec![field],
        proven_at: at(minute).to_string(),
        ..FailedValue::default()
    }
}

fn after_fix() -> Journal {
    let journal = Journal::default();
    write(&journal, &deployment("web:1", 1), 0);
    journal.add_failed_value(&web(), "", failed("web:2", 1));
    journal
}

fn count(journal: &Journal, minute: i64) -> usize {
    journal.failed_values(|_| true, at(minute)).len()
}

fn restarted(journal: &Journal, minute: i64) -> Journal {
    let next = Journal::default();
    next.restore(stored(journal), at(minute));
    next
}

#[test]
fn value_outlasts_restart_and_deletion() {
    let journal = after_fix();
    journal.record_manifests(Some(&deployment("web:1", 1)), None, "helm", at(2));
    let journal = restarted(&journal, 89 * DAY);
    assert_eq!([count(&journal, 89 * DAY), count(&journal, 91 * DAY)], [1, 0]);
}

#[test]
fn value_ends_with_its_namespace() {
    let journal = after_fix();
    let namespace = json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop"}});
    journal.record_manifests(Some(&namespace), None, "kubectl", at(2));
    assert_eq!(count(&journal, 3), 0);
}

#[test]
fn only_return_of_value_is_marked() {
    let journal = after_fix();
    for (minute, image) in [(10, "web:3"), (20, "web:2"), (30, "web:1")] {
        write(&journal, &deployment(image, 1), minute);
    }
    let marks = recent(&restarted(&journal, 31), 31).into_iter();
    assert_eq!(
        marks.map(|it| it.failed_before.is_some()).collect::<Vec<_>>(),
        [false, true, false]
    );
}

#[test]
fn value_ends_after_one_good_day() {
    let mut journal = after_fix();
    observe(&journal, &[deployment("web:1", 1), pod(0)], 5);
    observe(&journal, &[deployment("web:1", 1), pod(0)], 2 * DAY);
    let objects = [deployment("web:2", 1), pod(3 * DAY)];
    observe(&journal, &objects, 3 * DAY);
    journal = restarted(&journal, 4 * DAY - 1);
    observe(&journal, &objects, 4 * DAY - 1);
    assert_eq!(count(&journal, 4 * DAY), 1);
    observe(&journal, &objects, 4 * DAY);
    assert_eq!(count(&journal, 4 * DAY), 0);
}

#[test]
fn object_keeps_ten_distinct_values() {
    let journal = after_fix();
    journal.add_failed_value(&web(), "", failed("web:2", 2));
    journal.add_failed_value(&web(), "uid of another object", failed("web:3", 2));
    assert_eq!(count(&journal, 3), 1);
    (3..20).for_each(|number| journal.add_failed_value(&web(), "", failed(&format!("web:{number}"), number)));
    let values = journal.failed_values(|_| true, at(20));
    assert_eq!((values.len(), &values[0].1.fields[0].failed), (10, &json!("web:19")));
}

#[test]
fn failed_revision_outlasts_restart() {
    let (journal, mut past) = (after_fix(), Past::default());
    past.add_failed_revisions(web(), [("web-5d8f".into(), at(1))].into());
    let mut past = Arc::new(past);
    journal.share_past(&mut past);
    let mut next = Arc::default();
    restarted(&journal, 2).share_past(&mut next);
    assert_eq!(next.failed_revisions(), past.failed_revisions());
}

#[test]
fn deploy_history_outlasts_restart() {
    let (journal, mut past) = (after_fix(), Past::default());
    let traces = ["bank", "shop"].map(|namespace| json!({"namespace": namespace, "mark": 7, "time": at(1)}));
    past.deploys = serde_json::from_value(json!({"traces": traces})).unwrap();
    let mut past = Arc::new(past);
    journal.share_past(&mut past);
    let mut next = Arc::default();
    restarted(&journal, 2).share_past(&mut next);
    assert_eq!(next.deploys.by_namespace(), past.deploys.by_namespace());
    assert!(!next.deploys.is_empty());
}
