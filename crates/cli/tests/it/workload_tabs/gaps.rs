//! Each view of a log has its lines, or marks the gap.

use super::{API, NOW, PAGE, cluster, read, server, short_log, start};
use crate::{
    agents::{
        call,
        logs::{reader_of, reader_with_status},
    },
    cut_passwords::{PASSWORD, leaked_part, planted},
    test_app::{AGENT, OPERATOR, TestApp},
};
use http::Uri;
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{Query, workload::logs::LogMarkKind};
use opsdeck_domain::views::workloads::logs::{LogFilter, Logs, Mark, SourceLog, SourceRun};
use opsdeck_server::state::App;
use serde_json::{Value, json};
use std::{fmt::Write as _, sync::Arc};

fn ago(seconds: i64) -> Timestamp {
    *NOW - SignedDuration::from_secs(seconds)
}

/// Responds like the kubelet, which counts pieces of 16 KiB. Each message has its age in seconds.
fn kubelet(uri: &Uri, messages: impl IntoIterator<Item = (i64, String)>) -> String {
    let query = Query::parse(uri.query().unwrap());
    let limit = |name| query.first(name).map_or(usize::MAX, |it| it.parse().unwrap());
    let since: Option<Timestamp> = query.first("sinceTime").map(|it| it.parse().unwrap());
    let mut pieces = Vec::new();
    for (age, message) in messages {
        for line in (message + "\n").split_inclusive('\n') {
            pieces.extend(line.as_bytes().chunks(16 << 10).map(|it| (ago(age), it.to_vec())));
        }
    }
    let end = &pieces[pieces.len().saturating_sub(limit("tailLines"))..];
    let mut log = String::new();
    for (time, piece) in end.iter().filter(|(time, _)| Some(*time) >= since) {
        if log.is_empty() || log.ends_with('\n') {
            write!(log, "{time} ").unwrap();
        }
        log.push_str(str::from_utf8(piece).unwrap());
    }
    log.truncate(limit("limitBytes"));
    log
}

async fn with_status(log: fn(&Uri) -> String, status: fn() -> Value) -> TestApp {
    let app = App {
        logs: Some(reader_with_status(log, status).await),
        ..server(cluster(1)).await
    };
    TestApp::from_app(app, None)
}

async fn search(app: &TestApp, text: &str) -> Value {
    let arguments = json!({"namespace": "billing", "name": "payments", "since": "2h", "search": text});
    call(app, AGENT, "search_logs", &arguments).await.unwrap()
}

async fn assert_each_view_has(app: &TestApp, text: &str) {
    for path in [format!("{API}/logs?download=true"), format!("{PAGE}&tab=logs")] {
        let response = app.get(&format!("{path}&since=2h")).key(OPERATOR).expect_ok().await;
        assert!(response.text.contains(text), "{path}: {text}");
    }
    assert!(search(app, "").await.to_string().contains(text), "{text}");
}

#[tokio::test]
async fn long_line_hides_no_earlier_lines() {
    fn log(uri: &Uri) -> String {
        let lines = (0..5800).map(|number| (if number < 600 { 300 } else { 20 }, format!("INFO order {number}")));
        kubelet(uri, lines.chain([(10, "long ".repeat(8000))]))
    }
    let app = start(1, log).await;
    assert!(read(&app, OPERATOR, "logs?since=2h").await["completeSince"].is_string());
    assert_eq!(
        read(&app, OPERATOR, &format!("logs?until={}", ago(200))).await["total"],
        600
    );
}

#[tokio::test]
async fn restart_keeps_the_panic() {
    fn log(uri: &Uri) -> String {
        if uri.to_string().contains("previous=true") {
            return kubelet(uri, [(60, "INFO started".into()), (31, "panic: no shards".into())]);
        }
        kubelet(uri, [(29, "INFO started".into())])
    }
    let status = || {
        json!({"containerStatuses": [{
            "name": "app", "restartCount": 2, "state": {"running": {"startedAt": ago(30)}},
            "lastState": {"terminated": {"startedAt": ago(60), "finishedAt": ago(31), "exitCode": 2}},
        }]})
    };
    let app = with_status(log, status).await;
    for text in [
        "no shards",
        "terminated with exit code 2, before restart 2",
        "runs before this time",
    ] {
        assert_each_view_has(&app, text).await;
    }
}

#[tokio::test]
async fn quiet_log_includes_old_crash() {
    fn log(uri: &Uri) -> String {
        if uri.to_string().contains("previous=true") {
            return kubelet(uri, [(3001, "panic: no shards".into())]);
        }
        kubelet(uri, [(2999, "INFO started".into())])
    }
    let status = || {
        json!({"containerStatuses": [{
            "name": "app", "restartCount": 1, "state": {"running": {"startedAt": ago(3000)}},
            "lastState": {"terminated": {"startedAt": ago(3002), "finishedAt": ago(3001), "exitCode": 2}},
        }]})
    };
    let logs = read(&with_status(log, status).await, OPERATOR, "logs").await;
    assert!(logs["records"].to_string().contains("no shards"), "{logs}");
}

#[test]
fn gap_affects_only_its_pod() {
    let busy = SourceLog {
        runs: vec![SourceRun {
            previous: false,
            text: short_log(&Uri::default()).as_str().into(),
            complete_since: Some(ago(600)),
        }],
        ..SourceLog::default()
    };
    let crashing = SourceLog {
        marks: vec![Mark {
            time: ago(70),
            kind: LogMarkKind::LostRuns,
            text: "".into(),
        }],
        ..SourceLog::default()
    };
    let page = Logs::new(vec![crashing, busy], Arc::default(), *NOW).page(&LogFilter::default());
    assert!(page.patterns[0].new_since.is_some());
    assert!(page.unread_before.is_some() && page.unread_before < page.complete_since);
}

#[tokio::test]
#[ignore = "slow: masks megabytes of lines"]
async fn no_view_shows_part_of_password() {
    fn log(uri: &Uri) -> String {
        // The limits of patterns and records, and the end of a piece.
        let offsets = (16_300..16_400).step_by(20).chain((0..1100).step_by(20));
        let errors = |age| {
            offsets
                .clone()
                .map(move |at| (age, planted("ERROR no shards", at, PASSWORD)))
        };
        let others = (0..5000).map(|number| (200 - number / 50, "INFO tick".to_owned()));
        kubelet(uri, errors(300).chain(others).chain(errors(10)))
    }
    let app = start(1, log).await;
    assert_eq!(read(&app, OPERATOR, "logs?search=writing").await["scanned"], true);
    let earlier = format!("until={}", ago(250));
    for filter in [
        "scan=false",
        "search=writing",
        earlier.as_str(),
        format!("{earlier}&level=error").as_str(),
    ] {
        for path in [
            format!("{API}/logs?lines=500"),
            format!("{API}/logs?download=true"),
            format!("{PAGE}&tab=logs"),
        ] {
            let target = format!("{path}&{filter}");
            let text = app.get(&target).key(OPERATOR).expect_ok().await.text;
            assert!(text.contains("*** for writing"), "{target}");
            assert_eq!(leaked_part(&text, PASSWORD), None, "{target}");
        }
    }
    assert_eq!(leaked_part(&search(&app, "writing").await.to_string(), PASSWORD), None);
}

#[tokio::test]
async fn rotation_is_marked() {
    let status = || json!({"containerStatuses": [{"name": "app", "state": {"running": {"startedAt": ago(3600)}}}]});
    let app = with_status(short_log, status).await;
    assert_each_view_has(&app, "rotated").await;
    let before = read(&app, OPERATOR, &format!("logs?until={}", ago(1000))).await;
    assert!(before["completeSince"].is_string() && before["marks"][0]["kind"] == "LateStart");
    let after = read(&app, OPERATOR, &format!("logs?since={}", ago(100))).await;
    assert_eq!(after["marks"], json!([]));
    assert_each_view_has(&with_status(|_| String::new(), status).await, "rotated").await;
}

#[tokio::test]
async fn error_of_kubelet_is_no_line() {
    let app = start(1, |_| "unable to retrieve container logs for containerd://1f".into()).await;
    assert_eq!(read(&app, OPERATOR, "logs").await["total"], 0);
    assert_each_view_has(&app, "the node cannot read the log").await;
}

#[tokio::test]
#[ignore = "slow: masks megabytes of lines"]
async fn search_reaches_start_of_failure() {
    fn log(uri: &Uri) -> String {
        let frames = "\n\tat org.apache.catalina.core.StandardValve.invoke(StandardValve.java:167)".repeat(50);
        let second = |age| {
            [
                (age, format!("INFO tick {age} swordfish")),
                (age, format!("ERROR order {age} failed{frames}")),
            ]
        };
        kubelet(uri, (1..=600).rev().flat_map(second))
    }
    let app = start(1, log).await;
    let rare = read(&app, OPERATOR, "logs?since=2h&search=tick").await;
    assert_eq!((&rare["total"], &rare["completeSince"]), (&json!(600), &Value::Null));
    assert_eq!(rare["firstMatch"]["text"], "tick 600 ***");
    let frequent = search(&app, "failed").await;
    assert!(
        frequent["first"][0].to_string().contains("order 600 failed"),
        "{frequent}"
    );
    assert!(
        frequent["warnings"].to_string().contains("The search has stopped"),
        "{frequent}"
    );
}

#[tokio::test]
async fn short_record_keeps_reason_match_and_frames() {
    fn log(uri: &Uri) -> String {
        let frames = "\tat org.apache.catalina.Valve.invoke(Valve.java:7)\n".repeat(40);
        let parts = [
            "ERROR order failed\n",
            "\tat com.shop.Cart.add(Cart.java:8)\n",
            "\tat org.apache.Pool.borrow(Pool.java:9)\n",
            "Caused by: java.io.IOException: disk full",
        ];
        kubelet(uri, [(5, parts.join(&frames))])
    }
    let lines = search(&start(1, log).await, "borrow").await["lines"].to_string();
    for text in ["order failed", "Cart.add", "Pool.borrow", "disk full"] {
        assert!(lines.contains(text), "{text}: {lines}");
    }
}

#[tokio::test]
async fn fatal_and_constant_values_are_shown() {
    fn log(uri: &Uri) -> String {
        kubelet(
            uri,
            [7, 6].map(|age| (age, format!("FATAL ticket {age} has series 41"))),
        )
    }
    let answer = search(&start(1, log).await, "").await.to_string();
    assert!(
        answer.contains("FATAL in 1 pods: ticket <*> has series 41") && answer.contains("FATAL ticket 7"),
        "{answer}"
    );
}

#[tokio::test]
async fn read_without_finding_is_audited_once() {
    let app = App {
        workload_logs: false,
        logs: Some(reader_of(short_log).await),
        ..server(cluster(1)).await
    };
    let app = TestApp::from_app(app, None);
    let labels = json!({"alertname": "Slow", "namespace": "billing", "deployment": "payments"});
    let webhook = json!({"alerts": [{"labels": labels, "startsAt": *NOW}]});
    app.post("/alerts", OPERATOR, &webhook.to_string()).await;
    for _ in 0..2 {
        read(&app, OPERATOR, "logs").await;
    }
    let events = app.map_audit_events(|event| format!("{} {}", event.event_type, event.resource.name));
    assert_eq!(events.iter().filter(|it| *it == "logs_read payments").count(), 1);
}
