use super::*;
use crate::{incidents::evidence::redaction, storage::stored::keys};
use opsdeck_api::{access::Scope, graph::SeriesView};
use opsdeck_resources::IssueState;
use opsdeck_testkit::fixtures::{self, noon};
use serde_json::json;

/// Returns a time relative to the start of the problem.
fn at(seconds: i64) -> Timestamp {
    noon() + SignedDuration::from_secs(seconds)
}

fn issue() -> Issue {
    let mut issue = Issue::clone(&fixtures::incident().state(IssueState::Detected));
    issue.status.get_or_insert_default().detected_at = Some(noon());
    issue
}

/// Returns the success ratio of Deployment checkout.
fn trend(namespace: &str, points: impl IntoIterator<Item = (i64, f64)>) -> Trend {
    let point = |(time, value)| Point { time: at(time), value };
    Trend {
        limit: None,
        resource: ResourceRef::new("Deployment", namespace, "checkout"),
        signal: Signal::SuccessRatio,
        series: points.into_iter().map(point).collect(),
    }
}

/// Returns the last 15 minutes of an outage that ends at `end`.
fn outage(now: i64, end: i64) -> Trend {
    let value = |time| match time {
        ..0 => 1.0,
        _ if time < end => 0.04,
        _ => 0.98,
    };
    trend("shop", (now - 900..=now).step_by(30).map(|time| (time, value(time))))
}

fn found(stored: Option<&IncidentGraph>, trend: Trend, now: i64) -> IncidentGraph {
    updated(&issue(), stored, &[trend], &Cluster::default(), "opsdeck", at(now)).unwrap()
}

/// Updates a graph whose finding is gone.
fn continued(stored: &IncidentGraph, trend: &Trend, now: i64) -> Option<IncidentGraph> {
    let mut cluster = Cluster::default();
    for point in trend.series.iter() {
        cluster.signals.add(&trend.resource, trend.signal, *point);
    }
    updated(&issue(), Some(stored), &[], &cluster, "opsdeck", at(now))
}

fn shown(graph: IncidentGraph) -> SeriesView {
    let subject = resource(&trend("shop", []).resource);
    with_views(graph, &subject).unwrap().series.remove(0).view.unwrap()
}

#[test]
fn long_incident_keeps_start_and_recovery() {
    const END: i64 = 8 * 3600;
    let mut graph = found(None, outage(60, END), 60);
    for now in (120..END).step_by(600) {
        graph = found(Some(&graph), outage(now, END), now);
        assert!(graph.series[0].values.len() <= MAX_VALUES);
    }
    let graph = continued(&graph, &outage(END + 60, END), END + 60).unwrap();
    assert!(moment::parse(&graph.from).unwrap() <= at(-600));
    assert!(graph.series[0].values.iter().all(Option::is_some));
    let view = shown(graph);
    assert_eq!(
        view.summary(),
        "successful requests: 100 % before, 4 % at worst, 98 % now"
    );
    assert!(view.path.starts_with("M0 0") && view.path.ends_with("V2H1000"));
}

#[test]
fn totals_outlast_signals_and_count_once() {
    // Three times as many requests arrive while all fail as while half do.
    let update = |stored: Option<&IncidentGraph>, now: i64| {
        let times = || (now - 900..=now).step_by(30);
        let ratios = trend("shop", times().map(|time| (time, if time < 1800 { 0.0 } else { 0.5 })));
        let mut cluster = Cluster::default();
        for time in times() {
            let value = if time < 1800 { 3.0 } else { 1.0 };
            let point = Point { time: at(time), value };
            cluster.signals.add(&ratios.resource, Signal::Requests, point);
        }
        updated(&issue(), stored, &[ratios], &cluster, "opsdeck", at(now)).unwrap()
    };
    let mut graph = update(None, 30);
    for now in (330..=3630).step_by(300) {
        graph = update(Some(&graph), now);
    }
    let totals = graph.series[0].totals.clone().unwrap();
    assert_eq!((totals.requests.0, totals.failed.0), (7200.0, 6300.0));
    assert!(shown(graph).overall.is_some());
}

#[test]
fn missing_measurements_are_a_gap() {
    let graph = found(None, trend("shop", [(-60, 1.0), (0, 0.5), (400, 0.5), (460, 0.0)]), 460);
    let line = blocks(&graph.series[0]);
    assert!(
        line.starts_with('█') && line.contains("   ") && line.ends_with('▁'),
        "{line}"
    );
    assert_eq!(shown(graph).path.matches('M').count(), 2);
}

#[test]
fn new_leader_continues_the_line() {
    let graph = found(None, outage(60, 600), 60);
    let graph = found(Some(&graph), trend("shop", [(120, 0.5), (150, 0.5)]), 150);
    let view = shown(graph);
    assert_eq!(view.path.matches('M').count(), 1);
    assert_eq!(
        view.summary(),
        "successful requests: 100 % before, 4 % at worst, 50 % now"
    );
}

#[test]
fn old_value_is_not_called_now() {
    let view = shown(found(None, outage(60, 600), 400));
    assert_eq!(view.summary(), "successful requests: 100 % before, 4 % at worst");
}

#[test]
fn value_before_problem_is_not_now() {
    let view = shown(found(None, trend("shop", [(-50, 1.0), (-20, 1.0)]), 10));
    assert_eq!(view.summary(), "successful requests: 100 % before");
}

#[test]
fn rate_of_a_log_covers_a_minute() {
    // Two lines come together every 15 seconds.
    let points = (0..300)
        .step_by(5)
        .map(|time| (time, if time % 15 == 0 { 24.0 } else { 0.0 }));
    let errors = Trend {
        signal: Signal::LogErrors,
        ..trend("shop", points)
    };
    assert_eq!(
        shown(found(None, errors, 300)).summary(),
        "errors in the log: 8/min at worst, 8/min now"
    );
}

#[test]
fn stopped_workload_has_no_successes_now() {
    for (ready, ratio, latest) in [(0.0, 1.0, None), (0.0, 0.0, Some(0.0)), (1.0, 1.0, Some(1.0))] {
        let replicas = Trend {
            signal: Signal::ReadyReplicas,
            ..trend("shop", [(-30, 2.0), (30, ready)])
        };
        let trends = [trend("shop", [(-30, 1.0), (30, ratio)]), replicas];
        let graph = merge(None, &trends, Course::since(noon()), at(30)).unwrap();
        assert_eq!(graph.series[0].latest, latest.map(Number), "{ready} {ratio}");
    }
}

#[test]
fn graph_without_new_points_is_kept() {
    let graph = found(None, outage(60, 600), 60);
    assert_eq!(continued(&graph, &outage(60, 600), 300), None);
}

#[test]
fn old_incident_is_written_less_often() {
    let graph = found(None, outage(60, 600), 60);
    assert!(!is_due(&issue(), Some(&graph), at(119)));
    assert!(is_due(&issue(), Some(&graph), at(120)));
    let graph = found(Some(&graph), outage(86400, 90000), 86400);
    assert!(!is_due(&issue(), Some(&graph), at(86999)));
    assert!(is_due(&issue(), Some(&graph), at(87000)));
}

#[test]
fn resolved_incident_gets_one_last_update() {
    let mut issue = issue();
    let status = issue.status.get_or_insert_default();
    (status.state, status.resolved_at) = (IssueState::Resolved, Some(at(70)));
    assert!(is_due(&issue, Some(&found(None, outage(60, 65), 60)), at(75)));
    assert!(!is_due(&issue, Some(&found(None, outage(75, 65), 75)), at(180)));
}

#[test]
fn edited_graph_reads_no_other_namespace() {
    let mut graph = found(None, outage(60, 600), 60);
    graph.series[0].resource.namespace = "bank".into();
    assert_eq!(continued(&graph, &trend("bank", [(90, 0.5), (120, 0.5)]), 120), None);
}

#[test]
fn edited_axis_keeps_the_size_limit() {
    for (from, step_seconds) in [
        ("0001-01-01T00:00:00Z", u32::MAX),
        ("2026-01-01T00:00:00Z", 0),
        ("?", 1),
    ] {
        let mut graph = found(None, outage(60, 600), 60);
        (graph.from, graph.step_seconds) = (from.into(), step_seconds);
        graph.series[0].values = vec![Some(Number(-1e300)); 5000];
        let paths = with_views(graph.clone(), &opsdeck_api::ResourceRef::default());
        assert!(
            paths
                .iter()
                .flat_map(IncidentGraph::views)
                .all(|view| view.path.len() < 1000)
        );
        assert!(found(Some(&graph), outage(120, 600), 120).series[0].values.len() <= MAX_VALUES);
    }
}

#[test]
fn limited_caller_gets_no_foreign_series() {
    let trends = ["shop", "bank"].map(|namespace| trend(namespace, [(0, 1.0), (60, 0.5)]));
    let report = json!({"graph": merge(None, &trends, Course::since(noon()), at(60))});
    let insight = fixtures::insight().annotated(keys::REPORT, &report.to_string());
    let count = |scope: Scope| {
        let report = redaction::report(&issue(), Some(&*insight), &scope);
        report.graph.map(|graph| graph.views().count())
    };
    assert_eq!(count(Scope::Cluster), Some(2));
    assert_eq!(count(Scope::Namespaces(vec!["shop".into()])), Some(1));
    assert_eq!(count(Scope::Namespaces(Vec::new())), None);
}

#[test]
fn limit_sets_scale_and_outlives_finding() {
    const MIB: f64 = 1024.0 * 1024.0;
    let memory = |now| Trend {
        signal: Signal::MemoryBytes,
        limit: Some(64.0 * MIB),
        ..trend("shop", [(0, 32.0 * MIB), (now, 32.0 * MIB)])
    };
    let view = shown(continued(&found(None, memory(60), 60), &memory(120), 120).unwrap());
    assert_eq!(view.scale, ["64 MiB", "32 MiB", "0 MiB"]);
    assert_eq!(view.limit.unwrap().y, 0);
    assert!(view.path.starts_with("M0 50"));
}

#[test]
fn recovery_is_not_drawn_before_its_time() {
    let memory = Trend {
        signal: Signal::MemoryBytes,
        ..trend("shop", [(0, 60.0), (13, 180.0), (24, 180.0)])
    };
    let course = Course {
        recovered_at: Some(at(13)),
        ..Course::since(at(0))
    };
    let graph = merge(None, &[memory], course, at(24)).unwrap();
    let expected = [60.0, 60.0, 60.0, 180.0, 180.0].map(|value| Some(Number(value)));
    assert_eq!(graph.series[0].values, expected);
}

#[test]
fn scale_ends_at_round_number() {
    const MIB: f64 = 1024.0 * 1024.0;
    for (signal, largest, scale) in [
        (Signal::MemoryBytes, 182.0 * MIB, "200 MiB, 100 MiB, 0 MiB"),
        (Signal::Restarts, 5.0, "6, 3, 0"),
        (Signal::ReadyReplicas, 1.0, "1, 0"),
        (Signal::ReadyReplicas, 11.0, "12, 6, 0"),
        (Signal::SuccessRatio, 0.41, "100 %, 50 %, 0 %"),
        (Signal::LatencyP90, 0.27, "300 ms, 150 ms, 0 ms"),
        (Signal::CpuCores, 0.4, "400m, 200m, 0m"),
        (Signal::LogErrors, 0.0, "1/min, 0.5/min, 0/min"),
    ] {
        let series = Trend {
            signal,
            ..trend("shop", [(0, largest), (60, largest)])
        };
        let view = shown(found(None, series, 60));
        assert_eq!(view.scale.join(", "), scale);
        let unit = view.unit.unwrap();
        assert_eq!(
            view.latest.unwrap(),
            format!("{:.0}{}", largest / unit.size.0, unit.suffix)
        );
    }
}
