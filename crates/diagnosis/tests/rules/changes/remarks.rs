//! The remarks on the rollback of a release.

mod logs;
mod notes;
mod work;

use opsdeck_diagnosis::{Cluster, ContainerRef, Intervention, LogRules, Remark, ResourceRef};
use serde_json::{Value, json};

use super::{
    ago, cluster,
    workload::{DAY, State, deployment},
};

const ERROR: &str = "panic: index out of range";

fn at(minutes_ago: i64) -> jiff::Timestamp {
    ago(minutes_ago).parse().unwrap()
}

fn web() -> ResourceRef {
    ResourceRef::new("Deployment", "shop", "web")
}

/// Returns the objects of a release of six minutes ago. Its pod `web-1` crashes beside `web-0`.
fn release(edit: impl Fn(&mut Value)) -> Vec<Value> {
    let earlier = deployment().revise(DAY, |it| {
        it["spec"]["volumes"] = json!([{"name": "data", "persistentVolumeClaim": {"claimName": "files"}}]);
        let container = &mut it["spec"]["containers"][0];
        container["volumeMounts"] = json!([{"name": "data", "mountPath": "/data"}]);
        container["env"] = json!([
            {"name": "LOGIN", "valueFrom": {"secretKeyRef": {"name": "login", "key": "user"}}},
            {"name": "DB_PASSWORD", "value": "swordfish-4711"},
            {"name": "DATABASE_HOST", "value": "db"},
        ]);
    });
    let released = earlier.pod(DAY, State::Ready).revise(6, |it| {
        it["spec"]["containers"][0]["image"] = "shop/web:2".into();
        edit(it);
    });
    released.pod(6, State::Crashing).objects()
}

fn beside(others: &[Value]) -> Cluster {
    cluster(&[&release(|_| {}), others].concat())
}

/// Adds a log that a server has sampled from the start of a ready pod.
fn sample(cluster: &mut Cluster, pod: &str, minutes_ago: i64, lines: &[&str]) {
    let container = ContainerRef::new("shop", pod, "app");
    let log: Vec<_> = lines
        .iter()
        .map(|line| format!("{} {line}", ago(minutes_ago)))
        .collect();
    let (counts, covered) = (&mut cluster.log_counts, at(minutes_ago)..at(minutes_ago - 1));
    counts.add(
        &web(),
        &container,
        covered,
        &log.join("\n"),
        &LogRules::default(),
        str::to_owned,
    );
    counts.add_start(&web(), &container, at(minutes_ago), "");
}

/// Returns the remarks, which must not depend on the fields that a watch drops.
#[track_caller]
fn remarks(cluster: &Cluster) -> Vec<Remark> {
    let image = "spec.template.spec.containers[app].image";
    let rollback = Intervention {
        objects: vec![web()],
        fields: vec![(web(), image.into(), "shop/web:1".into())],
        ended: vec![web()],
    };
    let findings = opsdeck_diagnosis::diagnose(cluster, at(0)).findings;
    let find = |cluster: &Cluster| rollback.remarks(cluster, findings.first(), at(5), at(0));
    let remarks = find(cluster);
    assert_eq!(remarks, find(&crate::trim::trimmed(cluster)));
    remarks
}

/// Returns the source and the quote of each remark that is not folded.
#[track_caller]
fn shown(cluster: &Cluster) -> String {
    let lines: Vec<_> = remarks(cluster)
        .iter()
        .filter(|it| !it.is_routine)
        .map(|it| format!("{}: {}", it.source, it.quote))
        .collect();
    lines.join("\n")
}

fn event(reporter: &str, minutes_ago: i64, message: &str) -> Value {
    json!({
        "kind": "Event", "metadata": {"namespace": "shop", "name": "web.1"}, "type": "Normal",
        "involvedObject": {"apiVersion": "apps/v1", "kind": "Deployment", "namespace": "shop", "name": "web"},
        "source": {"component": reporter}, "lastTimestamp": ago(minutes_ago), "message": message,
    })
}

#[test]
fn only_third_party_events_count() {
    let with = |reporter, minutes_ago, message| shown(&beside(&[event(reporter, minutes_ago, message)]));
    assert_eq!(
        with("audit-controller", 2, "Gesperrt"),
        "Event of audit-controller on Deployment web: Gesperrt"
    );
    assert_eq!(with("audit-controller", 40, "Gesperrt"), "");
    assert!(with("scanner", 40, "shop/web:1 ist gesperrt").contains("web:1 ist gesperrt"));
    for reporter in [
        "deployment-controller",
        "kubelet",
        "argocd-application-controller",
        "opsdeck",
    ] {
        assert_eq!(with(reporter, 2, "Scaled up replica set web-h6 to 1"), "", "{reporter}");
    }
}

#[test]
fn event_of_other_tenant_is_ignored() {
    let mut foreign = event("scanner", 2, "Gesperrt");
    foreign["metadata"]["namespace"] = "games".into();
    foreign["eventTime"] = ago(2).replace('Z', ".000000Z").into();
    assert_eq!(shown(&beside(&[foreign])), "");
}

#[test]
fn quote_is_masked_before_its_cut() {
    for length in 580..600 {
        let message = format!("{} swordfish-4711 and more words", "é".repeat(length / 2));
        let quote = remarks(&beside(&[event("scanner", 2, &message)])).remove(0).quote;
        assert!(!quote.contains("sw") && quote.len() < 610, "{quote}");
    }
}
