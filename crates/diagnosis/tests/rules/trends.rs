use crate::{
    NOW, cluster,
    fixtures::{checkout, crashing},
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_diagnosis::{Point, ResourceRef, Signal, diagnose};

/// Returns the series of a crash loop, if each signal has a number of points.
fn selected(end: &str, measured: &[(Signal, i64)]) -> Vec<Signal> {
    let mut cluster = cluster(&checkout("{name: app}", &crashing(end)));
    let now: Timestamp = NOW.parse().unwrap();
    let workload = ResourceRef::new("Deployment", "shop", "checkout");
    for &(signal, count) in measured {
        for time in (0..count).map(|minutes| now - SignedDuration::from_mins(minutes)) {
            cluster.signals.add(&workload, signal, Point { time, value: 1.0 });
        }
    }
    let trends = diagnose(&cluster, now).findings.remove(0).situation.trends;
    trends.iter().map(|trend| trend.signal).collect()
}

#[test]
fn cause_selects_the_series() {
    let shown = [Signal::ReadyReplicas, Signal::MemoryBytes, Signal::Restarts];
    let measured = [Signal::SuccessRatio, shown[2], shown[1], shown[0]].map(|signal| (signal, 2));
    assert_eq!(selected("exitCode: 137, reason: OOMKilled", &measured), shown);
    assert_eq!(
        selected("exitCode: 1", &measured),
        [Signal::ReadyReplicas, Signal::Restarts, Signal::SuccessRatio]
    );
}

#[test]
fn single_point_is_left_out() {
    let measured = [(Signal::ReadyReplicas, 1), (Signal::Restarts, 2)];
    assert_eq!(selected("exitCode: 1", &measured), [Signal::Restarts]);
}

#[test]
fn healthy_replica_keeps_limit_in_graph() {
    let container = "{name: app, resources: {limits: {memory: 100M}}}";
    let healthy = checkout(
        container,
        "{name: app, ready: true, restartCount: 0, state: {running: {}}}",
    );
    let healthy = healthy.split_once("---").unwrap().1.replace("x2x7p", "b5b5b");
    let failing = checkout(container, &crashing("exitCode: 137, reason: OOMKilled"));
    let mut cluster = cluster(&format!("{failing}---{healthy}"));
    let now: Timestamp = NOW.parse().unwrap();
    let workload = ResourceRef::new("Deployment", "shop", "checkout");
    for time in [now - SignedDuration::from_mins(1), now] {
        cluster
            .signals
            .add(&workload, Signal::MemoryBytes, Point { time, value: 1e8 });
    }
    let trends = crate::trim::diagnose(&cluster, now).findings.remove(0).situation.trends;
    assert_eq!(trends[0].limit, Some(2e8));
}
