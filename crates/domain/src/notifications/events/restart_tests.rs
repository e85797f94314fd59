//! The events of a new process that does not know the labels of objects yet.

use super::{Incident, advance};
use crate::{
    notifications::{
        record::DeliveryRecord,
        silences::{Facts, Silences},
    },
    storage::{object::resource, stored::keys},
};
use jiff::SignedDuration;
use opsdeck_api::silence::Silence;
use opsdeck_diagnosis::{Cluster, Diagnosis};
use opsdeck_resources::{Issue, Severity};
use opsdeck_testkit::fixtures::{incident, noon};
use serde_json::json;
use std::sync::Arc;

const FACTS_TIMEOUT: SignedDuration = SignedDuration::from_mins(5);

/// Returns a silence of `env=test` before and after the first diagnosis of a process.
fn silences(env: &str, max_severity: Option<&str>) -> (Silences, Silences) {
    let all = vec![Silence {
        labels: [("env".to_owned(), "test".to_owned())].into(),
        max_severity: max_severity.map(str::to_owned),
        ..Silence::default()
    }];
    let mut cluster = Cluster::default();
    let metadata = json!({"name": "checkout", "namespace": "shop", "labels": {"env": env}});
    cluster.add("Deployment", vec![json!({"metadata": metadata})]).unwrap();
    let facts = Some(Facts::new(&all, &cluster, &Diagnosis::default(), noon()));
    let waiting = Silences {
        all,
        facts: None,
        started_at: Some(noon()),
    };
    (waiting.clone(), Silences { facts, ..waiting })
}

/// Updates the record of deliveries, and returns the number of new events.
fn reconcile(issue: &mut Issue, silences: &Silences) -> usize {
    let (capped, mut record) = (
        silences.capped(Arc::new(issue.clone()), noon()),
        DeliveryRecord::of(issue),
    );
    let news = advance(
        &mut record.seen,
        &Incident::new(&capped, silences, "opsdeck"),
        false,
        noon(),
    );
    let annotations = issue.metadata.annotations.get_or_insert_default();
    annotations.insert(keys::DELIVERIES.into(), json!(record).to_string());
    news.events.len()
}

fn outage() -> Issue {
    Issue::clone(&incident().critical().created("2026-09-23T11:00:00Z"))
}

#[test]
fn restart_keeps_effect_of_label_silence() {
    for (env, max_severity, is_silenced, cap) in [
        ("live", None, false, None),
        ("test", None, true, None),
        ("live", Some("low"), false, None),
        ("test", Some("low"), false, Some(Severity::Low)),
    ] {
        let ((waiting, known), mut issue) = (silences(env, max_severity), outage());
        assert_eq!(reconcile(&mut issue, &known), usize::from(!is_silenced));
        let effect = waiting.on_issue(&issue, noon());
        assert_eq!((effect.silenced.is_some(), effect.max_severity), (is_silenced, cap));
        assert_eq!([&waiting, &known].map(|it| reconcile(&mut issue, it)), [0, 0]);
    }
}

#[test]
fn labels_are_assumed_only_before_diagnosis() {
    let ((waiting, known), mut issue) = (silences("test", None), outage());
    reconcile(&mut issue, &known);
    let deadline = noon() + FACTS_TIMEOUT;
    assert_eq!(waiting.on_issue(&issue, noon()).changes_at, Some(deadline));
    assert_eq!(waiting.until(&issue, deadline), None);
    assert_eq!(silences("live", None).1.until(&issue, noon()), None);
    let without_cluster = Silences {
        started_at: None,
        ..waiting
    };
    assert_eq!(without_cluster.until(&issue, noon()), None);
}

#[test]
fn affected_workload_waits_for_its_labels() {
    let (waiting, known) = silences("live", None);
    let workload = resource("Deployment", "shop", "checkout");
    let until = |it: &Silences| it.on_problem(&workload, None, noon()).silenced.map(|(until, _)| until);
    assert_eq!([&waiting, &known].map(until), [Some(noon() + FACTS_TIMEOUT), None]);
}
