//! Other namespaces cannot take or stop the incident of a workload.

use super::{Test, missing_image};
use opsdeck_controllers::incidents::write_incidents;
use opsdeck_domain::incidents::evidence::observation::Observation;
use opsdeck_resources::{AIInsight, Address, Change, Kind, Typed as _, Verb};
use opsdeck_store::{
    source::{Batch, CommitFuture, Source, WriteError, embedded::Embedded},
    writer::Writer,
};
use serde_json::json;
use std::sync::{
    Arc,
    atomic::{AtomicUsize, Ordering},
};

/// A store whose namespace `shop` has no quota left.
struct FullQuota(Arc<Embedded>);

impl Source for FullQuota {
    fn commit(&self, batch: Batch) -> CommitFuture<'_> {
        match batch.first.address.namespace.as_str() {
            "shop" => Box::pin(async { Err(WriteError::ForbiddenByCluster("exceeded quota".into())) }),
            _ => self.0.commit(batch),
        }
    }
}

fn namespaces_of_reports(test: &Test) -> Vec<String> {
    let snapshot = test.catalog.snapshot();
    let insights = snapshot.table::<AIInsight>().iter();
    insights.map(|row| row.object.namespace().to_owned()).collect()
}

#[tokio::test]
async fn issue_elsewhere_takes_no_incident() {
    for (namespace, cause) in [("spy", "ImageNotFound"), ("default", "OutOfMemory"), ("spy", "Alert")] {
        let mut test = Test::new();
        let labels = json!({"app.kubernetes.io/managed-by": "opsdeck", "platform.chatcli.io/cause": cause});
        let resource = json!({"kind": "Deployment", "namespace": "shop", "name": "checkout"});
        let spec = json!({"severity": "low", "source": "watcher", "resource": resource, "description": "claimed"});
        let claim = Change {
            address: Address {
                kind: Kind::Issue,
                namespace: namespace.into(),
                name: "claim".into(),
            },
            precondition: None,
            verb: Verb::Create(json!({"metadata": {"labels": labels}, "spec": spec})),
        };
        test.store.write(claim).await.unwrap();
        let findings = missing_image("checkout", test.now);
        test.after(5, &findings).await;
        assert_eq!(namespaces_of_reports(&test), ["shop"], "{cause}");
    }
}

#[tokio::test]
async fn full_quota_stops_no_incident() {
    let mut test = Test::new();
    let observation = Observation {
        cluster: &test.cluster,
        diagnosis: &opsdeck_diagnosis::Diagnosis {
            findings: missing_image("checkout", test.now),
            ..Default::default()
        },
        unread_kinds: &[],
        time: test.now,
    };
    let writer = Writer::new(Arc::new(FullQuota(test.store.clone())));
    (write_incidents(&mut test.tracker, observation, &test.catalog, &writer).await).unwrap();
    assert_eq!(namespaces_of_reports(&test), ["opsdeck"]);
}

/// A store that counts the writes to the namespace `aaa`, and does not respond to them.
struct Stalled(Arc<Embedded>, AtomicUsize);

impl Source for Stalled {
    fn commit(&self, batch: Batch) -> CommitFuture<'_> {
        if batch.first.address.namespace != "aaa" {
            return self.0.commit(batch);
        }
        self.1.fetch_add(1, Ordering::Relaxed);
        Box::pin(std::future::ready(Err(WriteError::Timeout(batch.first.address))))
    }
}

#[tokio::test]
async fn stalled_namespace_delays_no_other() {
    let mut test = Test::new();
    let mut findings = Vec::from_iter((0..250).flat_map(|number| missing_image(&format!("app-{number}"), test.now)));
    findings
        .iter_mut()
        .for_each(|finding| finding.resource.namespace = "aaa".into());
    findings.extend(missing_image("checkout", test.now));
    let observation = Observation {
        cluster: &test.cluster,
        diagnosis: &opsdeck_diagnosis::Diagnosis {
            findings,
            ..Default::default()
        },
        unread_kinds: &[],
        time: test.now,
    };
    let store = Arc::new(Stalled(test.store.clone(), AtomicUsize::new(0)));
    let written = write_incidents(
        &mut test.tracker,
        observation,
        &test.catalog,
        &Writer::new(store.clone()),
    )
    .await;
    assert!(written.unwrap_err().is_outage() && store.1.load(Ordering::Relaxed) <= 16);
    assert_eq!(namespaces_of_reports(&test), ["shop"]);
}
