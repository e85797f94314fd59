//! The reasons that the controllers write to the log.

use super::{FOLDER, Timeline, check};
use std::{fs, path::Path, sync::Arc};
use tempfile::NamedTempFile;
use tracing::{Dispatch, dispatcher, subscriber::NoSubscriber};

const MANUAL: &str = "../../docs/how-to/troubleshooting.md";
const FILTER: &str = "opsdeck=info,opsdeck::decisions=debug";

/// Each problem lasts for several diagnoses.
const TIMELINE: &str = r#"
start:
  - node: node-{1..2}
  - {deployment: shop/checkout, replicas: 2}
  - deployment: data/postgres, bank/ledger, dev/web
  - {deployment: mail/sender, env: {DB_URL: "http://postgres.data.svc.cluster.local:8080"}}
at 10s:
  - {silence: tests, with: {namespace: dev, duration: 10m}}
at 1m:
  - {rollout: shop/checkout, image: registry.example.com/checkout:2.0}
  - {fail-pull: shop/checkout, revision: 2}
  - {crash: data/postgres, lines: ["panic: assignment to entry in nil map"]}
  - {crash: bank/ledger, lines: ["panic: index out of range"]}
at 1m20s:
  - {crash: mail/sender, lines: ["FATAL dial tcp postgres.data.svc.cluster.local:8080: connect: connection refused"]}
  - {crash: dev/web, lines: ["panic: unknown mode"]}
at 1m30s:
  - {patch: Issue/bank/ledger, with: {status: {state: Resolved}}}
end: 2m30s
"#;

/// Plays a timeline, and returns its log in the server's text format, without the times.
fn log_of(timeline: &str) -> String {
    // While there is only one subscriber, tracing asks the first thread that reaches a line whether
    // the line is on, and keeps the answer. That can be the thread of another test.
    let _second = Dispatch::new(NoSubscriber::default());
    let file = NamedTempFile::new().unwrap();
    let subscriber = tracing_subscriber::fmt()
        .with_env_filter(FILTER)
        .with_writer(Arc::new(file.reopen().unwrap()))
        .with_ansi(false)
        .with_target(false)
        .without_time()
        .finish();
    let play = || Timeline::parse(timeline, Path::new(FOLDER)).and_then(check);
    dispatcher::with_default(&Dispatch::new(subscriber), play).unwrap();
    fs::read_to_string(file.path()).unwrap()
}

#[test]
fn each_decision_is_logged_once() {
    let log = log_of(TIMELINE);
    let count = |parts: &[&str]| {
        let has_parts = |line: &&str| parts.iter().all(|part| line.contains(part));
        log.lines().filter(has_parts).count()
    };

    let folded = r#"reconcile{controller="incidents"}: folded resource="Deployment mail/sender" cause=""#;
    assert!(count(&[folded, "data/postgres"]) > 0, "{log}");
    let closed = r#"reconcile{controller="incidents"}: no incident resource="Deployment bank/ledger" cause=""#;
    assert_eq!(count(&[closed, "The incident was closed"]), 1, "{log}");
    let silenced = [
        r#"reconcile{controller="notifications" object="Issue dev/web-"#,
        r#"no message resource="Deployment dev/web" reason="The incident is silenced.""#,
    ];
    assert_eq!(count(&silenced), 1, "{log}");

    let manual = fs::read_to_string(MANUAL).unwrap();
    assert!(manual.contains(FILTER));
    let examples: Vec<_> = manual.lines().filter(|line| line.starts_with("DEBUG ")).collect();
    assert_eq!(examples.len(), 2, "one example of `no message`, and one of `no fix`");
    for example in examples {
        assert_eq!(count(&[example]), 1, "{example}\n\n{log}");
    }
    assert_eq!(count(&["nil map"]), 0, "a line quotes the log of a pod: {log}");
}
