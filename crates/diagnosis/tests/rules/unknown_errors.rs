//! An error that no pattern knows is the first clue, in every format and surrounding.

use Level::{Error, Info, Warning};
use opsdeck_api::clue::ClueReason;
use opsdeck_diagnosis::{Cause, ContainerRef, Finding, LogRules, ResourceRef, Severity, diagnose_log};
use proptest::prelude::*;

use crate::{
    NOW, cluster, diagnose,
    fixtures::{checkout, crashing, running},
    logs::findings,
};

#[derive(Clone, Copy, Debug)]
enum Level {
    Info,
    Warning,
    Error,
}

type Entry = (Level, String);

/// `{L}` is the level in upper case, `{l}` in lower case, `{c}` its letter, and `{n}` its number.
const FORMATS: &[&str] = &[
    "{L} {m}",
    "2026-01-01 11:58:40,120 - shop.ledger - {L} - {m}",
    "2026-01-01 11:58:40.120  {L} 1 --- [main] c.e.shop.Ledger : {m}",
    "2026/01/01 11:58:40 [{l}] 1#1: {m}",
    "{c}0101 11:58:40.120000       1 ledger.go:41] {m}",
    "2026-01-01T11:58:40.120Z\t{l}\tledger/sync.go:41\t{m}",
    "2026-01-01T11:58:40.120Z        {l}   ledger/sync.go:41      {m}",
    r#"time=2026-01-01T11:58:40Z level={l} msg="{m}" component=ledger"#,
    r#"{"level":"{l}","ts":1767268720.1,"msg":"{m}"}"#,
    r#"{"level":{n},"time":1767268720120,"msg":"{m}"}"#,
    r#"{"t":{"$date":"2026-01-01T11:58:40.120+00:00"},"s":"{c}","c":"SYNC","msg":"{m}"}"#,
    "2026-01-01T11:58:40.120Z stdout F \x1b[31m{L}\x1b[0m {m}",
    "Jan  1 11:58:40 node-0 ledger[71]: {L}: {m}",
    "{l}: Shop.Ledger[0]\n      {m}",
];

fn entries(level: Level, messages: &[&str]) -> Vec<Entry> {
    messages.iter().map(|message| (level, (*message).to_owned())).collect()
}

fn work(count: usize) -> Vec<Entry> {
    (0..count)
        .map(|number| (Info, format!("booked order {number}")))
        .collect()
}

/// Returns logs that end because of an error, each with its name.
fn surroundings(error: &str) -> Vec<(&'static str, Vec<Entry>)> {
    let own = || entries(Error, &[error]);
    let closing: Vec<Entry> = (0..45)
        .map(|number| (Info, format!("consumer {number} has left its group")))
        .collect();
    let usual = [work(6), entries(Error, &["rate feed returned a stale quote for GBP"])].concat();
    let consequences = [
        "failed to process batch: context canceled",
        "accept tcp: use of closed network connection",
        "health report could not be written to the status file",
        "worker 3 exited with code 1",
    ];
    vec![
        ("alone", [work(3), own()].concat()),
        (
            "farewell in the line",
            [work(3), entries(Error, &[&format!("{error} -- exiting")])].concat(),
        ),
        (
            "farewell after the line",
            [work(3), own(), entries(Error, &["Fatal error, shutting down"])].concat(),
        ),
        (
            "long shutdown",
            [work(3), own(), entries(Info, &["Shutting down"]), closing].concat(),
        ),
        ("consequences", [work(3), own(), entries(Error, &consequences)].concat()),
        (
            "usual error",
            [vec![usual.clone(); 4].concat(), own(), usual[6..].to_vec()].concat(),
        ),
        (
            "warning",
            [
                work(3),
                entries(Warning, &[error]),
                entries(Error, &["startup failed, exiting"]),
            ]
            .concat(),
        ),
    ]
}

fn render(format: &str, entries: &[Entry]) -> Vec<String> {
    let lines = entries.iter().map(|(level, message)| {
        let (name, number) = match level {
            Info => ("info", "30"),
            Warning => ("warn", "40"),
            Error => ("error", "50"),
        };
        let upper = name.to_uppercase();
        let line = format
            .replace("{L}", &upper)
            .replace("{l}", name)
            .replace("{c}", &upper[..1]);
        line.replace("{n}", number).replace("{m}", message)
    });
    lines
        .flat_map(|text| text.lines().map(str::to_owned).collect::<Vec<_>>())
        .collect()
}

fn crash(log: &[impl AsRef<str>]) -> Finding {
    let lines: Vec<&str> = log.iter().map(AsRef::as_ref).collect();
    findings(&checkout("{name: app}", &crashing("exitCode: 1")), &lines).remove(0)
}

fn pasted(log: &[impl AsRef<str>]) -> Option<Finding> {
    let lines: Vec<String> = log.iter().map(|line| line.as_ref().to_owned()).collect();
    diagnose_log(ResourceRef::new("Log", "", "input"), &lines, &LogRules::default())
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(4))]

    #[test]
    fn unknown_error_comes_first_everywhere(error in "(zq[a-z]{3,6} ){2,4}(is|has|lacks) zq[a-z]{3,6}( [0-9]{1,3})?") {
        for format in FORMATS {
            for (name, entries) in surroundings(&error) {
                let log = render(format, &entries);
                for finding in [crash(&log), pasted(&log).unwrap()] {
                    let texts = [&finding.evidence[0].text, &finding.clues[0].text];
                    prop_assert!(texts.iter().all(|text| text.contains(&error)), "{name}, {format}: {texts:?}");
                    prop_assert!(finding.is_relevant(), "{name}, {format}");
                }
            }
        }
    }
}

#[test]
fn clue_has_count_and_first_time() {
    let log =
        ["10", "20", "30"].map(|second| format!("2026-01-01T11:58:{second}Z ERROR shard {second} has another epoch"));
    let clue = crash(&log).clues.remove(0);
    assert_eq!((clue.count, clue.first_time), (3, "2026-01-01T11:58:10Z".parse().ok()));
    assert_eq!(clue.source, "log of container app");
    assert_eq!(
        clue.reasons,
        [ClueReason::Error, ClueReason::Specific, ClueReason::AtEndOfLog]
    );
}

#[test]
fn first_error_beats_its_launcher() {
    let log = [
        "(Worker pid=7) ERROR 01-01 11:58:40 [core.py:9] Traceback (most recent call last):",
        "(Worker pid=7) ERROR 01-01 11:58:40 [core.py:9]   File \"/app/core.py\", line 9, in run",
        "(Worker pid=7) ERROR 01-01 11:58:40 [core.py:9]     raise ValueError(\"cannot split the model\")",
        "(Worker pid=7) ERROR 01-01 11:58:40 [core.py:9] ValueError: 14 heads do not fit 4 devices",
        "RuntimeError: Engine initialization failed. See root cause above.",
    ];
    assert!(crash(&log).evidence[0].text.ends_with("14 heads do not fit 4 devices"));
}

#[test]
fn next_line_gives_the_reason() {
    let finding = crash(&["billing worker cannot start", "the tenant list names one region twice"]);
    assert_eq!(
        finding.evidence[0].text,
        "billing worker cannot start\nthe tenant list names one region twice"
    );
}

#[test]
fn later_success_ends_an_error() {
    let refused = "ERROR dial tcp 10.96.0.7:5432: connect: connection refused";
    let log = [
        refused,
        "INFO connected to the database",
        "ERROR shard 7 has another epoch",
    ];
    let finding = crash(&log);
    assert_eq!(
        (finding.cause, finding.evidence[0].text.as_str()),
        (Cause::ApplicationCrash, log[2])
    );
    assert_eq!(pasted(&log[..2]), None);
    assert_eq!(crash(&[log[1], refused]).cause, Cause::DatabaseUnreachable);
}

#[test]
fn pasted_warning_is_a_hint() {
    let finding = pasted(&["INFO booked order 1", "WARN replica 2 is 900 s behind its leader"]).unwrap();
    assert_eq!((finding.severity, finding.title()), (Severity::Low, "hint in the log"));
    assert_eq!(
        pasted(&["WARN the option rate is deprecated", "INFO booked order 1"]),
        None
    );
    assert_eq!(pasted(&["WARN the cache has no size", "INFO listening on :8080"]), None);
}

#[test]
fn pasted_log_lists_distinct_errors() {
    let errors = [
        "ERROR shard 7 has another epoch",
        "ERROR the tenant list names one region twice",
    ];
    let finding = pasted(&[errors[0], errors[1], errors[0]]).unwrap();
    let clues: Vec<_> = finding
        .clues
        .iter()
        .map(|clue| (clue.text.as_str(), clue.count))
        .collect();
    assert_eq!(clues, [(errors[0], 2), (errors[1], 1)]);
}

#[test]
fn declared_port_yields_to_error() {
    let port = "ports: [{containerPort: 9090}]";
    let yaml = checkout(
        &format!("{{name: app, {port}}}, {{name: proxy, {port}}}"),
        &crashing("exitCode: 2"),
    );
    let cause = |line: &str| findings(&yaml, &[line])[0].cause;
    assert_eq!(
        cause("panic: runtime error: index out of range [3] with length 2"),
        Cause::ApplicationCrash
    );
    assert_eq!(cause("cannot open the socket 9090"), Cause::PortConflict);
    assert_eq!(cause("starting"), Cause::PortConflict);
}

#[test]
fn message_of_several_lines_is_quoted() {
    for (log, reason) in [
        (
            "Traceback (most recent call last):\n  File \"a.py\", line 1, in f\nshop.Invalid: 1 mistake\nzq_rate\n  is no number",
            "zq_rate\nis no number",
        ),
        (
            r#"{"level":"error","msg":"checks failed\n[1]: zq is too small"}"#,
            "zq is too small",
        ),
        (
            r#"{"@l":"Error","@mt":"no page","@x":"Shop.PageException: no token\n ---> Shop.KeyException: zq is gone\n   at Shop.Run()"}"#,
            "zq is gone",
        ),
        (
            "Shop requires these settings:\n\n  - ZQ_REGION\n\nSet them with bin/setup",
            "ZQ_REGION",
        ),
    ] {
        let finding = crash(&log.lines().collect::<Vec<_>>());
        assert!(finding.clues[0].text.contains(reason), "{:?}", finding.clues);
    }
}

#[test]
fn root_cause_beats_its_wrappers() {
    let log = [
        "Error starting ApplicationContext. To display the report, enable debugging.",
        "ERROR Application run failed",
        "shop.WiringException: the bean refunds needs the bean gateway",
        "Caused by: shop.BeanException: the bean gateway has no client",
        "Caused by: shop.RegionException: zq is no region",
    ];
    assert!(crash(&log).clues[0].text.starts_with(log[4]));
}

#[test]
fn error_of_earlier_step_yields() {
    let denied = "chown: /etc/shop/shop.conf: Read-only file system";
    let finding = crash(&[denied, "shop 2.0 starting", "ERROR shard 7 has another epoch"]);
    assert_eq!(finding.cause, Cause::ApplicationCrash);
    assert_eq!(crash(&[denied]).cause, Cause::InvalidSecurityContext);
}

#[test]
fn repeated_step_ends_connection_error() {
    let refused = "ERROR dial tcp 10.96.0.7:5432: connect: connection refused";
    let step = |number: usize| format!("INFO opening slot {number}");
    let mut log = vec![step(1), refused.into(), step(2), refused.into()];
    assert_eq!(pasted(&log).unwrap().cause, Cause::DatabaseUnreachable);
    log.extend((3..9).map(step));
    assert_eq!(pasted(&log), None);
}

/// Two pods of `checkout`, of which one crashes, and the ready workload `cart` that it calls.
fn with_neighbors(logs: [&[&str]; 3]) -> Finding {
    let container = "{name: app, env: [{name: CART, value: 'http://cart:7070'}]}";
    let healthy = checkout(container, &running("11:00:00", true));
    let (_, twin) = healthy.split_once("---").unwrap();
    let cart = healthy.replace("checkout", "cart").replace(container, "{name: app}");
    let service =
        "kind: Service\nmetadata: {name: cart, namespace: shop}\nspec: {selector: {app: cart}, ports: [{port: 7070}]}";
    let crashed = checkout(container, &crashing("exitCode: 1"));
    let mut cluster = cluster(&[crashed, twin.replace("x2x7p", "twin"), cart, service.into()].join("\n---\n"));
    for (pod, lines) in ["checkout-7d4b-x2x7p", "checkout-7d4b-twin", "cart-7d4b-x2x7p"]
        .into_iter()
        .zip(logs)
    {
        let lines = lines.iter().map(|line| (*line).to_owned());
        cluster.logs.add(ContainerRef::new("shop", pod, "app"), lines, false);
    }
    cluster.count_logs(NOW.parse().unwrap(), str::to_owned);
    diagnose(&cluster, NOW.parse().unwrap()).findings.remove(0)
}

/// The API server cuts the name of a workload in those of its pods.
#[test]
fn pods_of_long_name_are_compared() {
    let name = format!("checkout-{}", "x".repeat(51));
    let pod_name = |suffix: &str| format!("{}{suffix}", &name[..58]);
    let rename = |objects: String, suffix: &str| {
        let objects = objects.replace("checkout-7d4b-x2x7p", &pod_name(suffix));
        objects
            .replace("name: checkout,", &format!("name: {name},"))
            .replace("name: checkout-7d4b,", &format!("name: {name}-7d4b,"))
    };
    let crashed = rename(checkout("{name: app}", &crashing("exitCode: 1")), "x2x7p");
    let healthy = rename(checkout("{name: app}", &running("11:00:00", true)), "b9k4d");
    let mut cluster = cluster(&format!("{crashed}\n---{}", healthy.split_once("---").unwrap().1));
    for (suffix, line) in [("x2x7p", "ERROR shard 7 has another epoch"), ("b9k4d", "INFO booked")] {
        let container = ContainerRef::new("shop", &pod_name(suffix), "app");
        cluster.logs.add(container, [line.to_owned()], false);
    }
    let finding = diagnose(&cluster, NOW.parse().unwrap()).findings.remove(0);
    assert_eq!(finding.clues[0].reasons[0], ClueReason::NotInHealthyPods);
}

#[test]
fn error_of_healthy_pod_ranks_low() {
    let (usual, own) = (
        "ERROR rate feed returned a stale quote",
        "ERROR shard 7 has another epoch",
    );
    let finding = with_neighbors([&[usual, own], &[usual], &[]]);
    assert_eq!([&finding.evidence[0].text, &finding.clues[0].text], [own, own]);
    assert_eq!(finding.clues[0].reasons[0], ClueReason::NotInHealthyPods);
    assert_eq!(
        with_neighbors([&[usual, own], &["INFO booked"], &[]]).clues[0].text,
        usual
    );
}

#[test]
fn new_warning_of_callee_explains_timeout() {
    let timeout = "ERROR cannot price the order: context deadline exceeded";
    let start = "2026-01-01T11:50:00Z INFO counted the carts";
    let warning = "2026-01-01T11:58:30Z WARN writes are paused until the compaction has caught up";
    let clue = with_neighbors([&[timeout], &[], &[start, warning]]).clues.remove(0);
    assert_eq!(
        (clue.source.as_str(), clue.text.as_str()),
        ("log of Deployment shop/cart", &warning[21..])
    );
    assert_eq!(clue.reasons[..2], [ClueReason::NotInEarlierLog, ClueReason::OfCallee]);

    let usual = warning.replace("11:58:30", "11:50:05");
    let clues = with_neighbors([&[timeout], &[], &[start, &usual, warning]]).clues;
    assert!(
        clues.iter().all(|clue| !clue.reasons.contains(&ClueReason::OfCallee)),
        "{clues:?}"
    );
}
