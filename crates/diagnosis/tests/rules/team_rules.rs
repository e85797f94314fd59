//! Tests of the log patterns that a team adds.

use jiff::{SignedDuration, Timestamp};
use opsdeck_diagnosis::{
    Cause, Cluster, ContainerRef, Finding, LogCounts, LogRules, ResourceRef, diagnose_log, is_log,
};
use serde_json::json;

use crate::{
    NOW, assert_says, cluster, diagnose,
    fixtures::{checkout, crashing, running},
};

pub(crate) const RULES: &str = r#"- id: licence-expired
  any: ["licence has expired"]
  unless: ["will be renewed"]
  title: licence expired
  advice: Renew the licence, and restart the pods.
  link: https://wiki.example.com/licence
"#;
pub(crate) const EXPIRED: &str = "INFO the licence has expired";

fn container() -> ContainerRef {
    ContainerRef {
        namespace: "shop".into(),
        pod: "checkout-7d4b-x2x7p".into(),
        container: "app".into(),
    }
}

fn with_rules(yaml: &str, rules: &str) -> Cluster {
    let mut cluster = cluster(yaml);
    cluster.log_rules = LogRules::parse(rules.as_bytes()).unwrap();
    cluster
}

pub(crate) fn findings(yaml: &str, rules: &str, log: &[&str]) -> Vec<Finding> {
    let mut cluster = with_rules(yaml, rules);
    let lines = log.iter().map(|line| (*line).to_owned());
    cluster.logs.add(container(), lines, false);
    diagnose(&cluster, NOW.parse().unwrap()).findings
}

fn crash(rules: &str, log: &[&str]) -> Finding {
    findings(&checkout("{name: app}", &crashing("exitCode: 1")), rules, log).remove(0)
}

#[track_caller]
fn assert_licence(finding: &Finding) {
    assert_eq!(
        (finding.cause, finding.title()),
        (Cause::TeamRuleMatched, "licence expired")
    );
    assert_eq!(finding.link.as_deref(), Some("https://wiki.example.com/licence"));
    assert_eq!(finding.evidence[0].text, EXPIRED);
    assert_says(
        finding,
        &["rule licence-expired", "Renew the licence, and restart the pods."],
    );
}

#[test]
fn rule_explains_crash_at_any_level() {
    assert_licence(&crash(RULES, &["starting", EXPIRED, "panic: cannot go on"]));
}

#[test]
fn excluded_line_does_not_match() {
    let finding = crash(RULES, &["ERROR the licence has expired, and will be renewed"]);
    assert_eq!((finding.cause, finding.link), (Cause::ApplicationCrash, None));
}

#[test]
fn rule_precedes_built_in_pattern() {
    let rules = "- {id: spool, any: [no space left], with: [/spool], title: 'mail: spool full', advice: Empty it.}";
    let title = |line| crash(rules, &[line]).title().to_owned();
    assert_eq!(title("write /spool/1: no space left on device"), "mail: spool full");
    assert_eq!(title("write /tmp/1: no space left on device"), Cause::DiskFull.title());
}

#[test]
fn rule_explains_failed_job() {
    let yaml = "
kind: Job
metadata: {name: checkout, namespace: shop, uid: a, creationTimestamp: '2026-01-01T11:50:00Z'}
spec: {template: {spec: {containers: [{name: app}]}}}
status:
  conditions: [{type: Failed, status: 'True', reason: BackoffLimitExceeded, lastTransitionTime: '2026-01-01T11:55:00Z'}]
---
kind: Pod
metadata:
  name: checkout-7d4b-x2x7p
  namespace: shop
  ownerReferences: [{apiVersion: batch/v1, kind: Job, name: checkout, uid: a, controller: true}]
spec: {nodeName: one, restartPolicy: Never, containers: [{name: app}]}
status:
  phase: Failed
  containerStatuses: [{name: app, ready: false, restartCount: 0, state: {terminated: {exitCode: 1}}}]
";
    assert_licence(&findings(yaml, RULES, &[EXPIRED])[0]);
}

#[test]
fn ready_pod_must_repeat_one_rule() {
    let ready = checkout("{name: app}", &running("11:00:00", true));
    assert_licence(&findings(&ready, RULES, &[EXPIRED; 3])[0]);
    let rules = format!("{RULES}- {{id: other, any: [halted], title: a, advice: b}}");
    assert_eq!(findings(&ready, &rules, &["halted", EXPIRED, EXPIRED]), []);
}

#[test]
fn sampled_line_counts_while_it_goes_on() {
    let now: Timestamp = NOW.parse().unwrap();
    let ago = |seconds| now - SignedDuration::from_secs(seconds);
    let sampled = |started: &str, times: Vec<i64>| {
        let mut cluster = with_rules(&checkout("{name: app}", &running(started, true)), RULES);
        let lines = times.iter().rev().map(|second| format!("{} {EXPIRED}\n", ago(*second)));
        let (workload, log) = (
            ResourceRef::new("Deployment", "shop", "checkout"),
            String::from_iter(lines),
        );
        let counts = &mut cluster.log_counts;
        counts.add(
            &workload,
            &container(),
            ago(900)..now,
            &log,
            &cluster.log_rules,
            str::to_owned,
        );
        diagnose(&cluster, now).findings
    };
    for times in [Vec::from_iter((50..900).step_by(60)), Vec::from_iter(1..60)] {
        let found = sampled("11:00:00", times);
        assert_eq!(found.len(), 1, "{found:#?}");
        assert_licence(&found[0]);
    }
    assert_eq!(sampled("11:00:00", vec![10, 20]), []);
    assert_eq!(sampled("11:00:00", Vec::from_iter(120..900)), []);
    assert_eq!(sampled("11:59:40", Vec::from_iter(30..900)), []);
}

#[test]
fn rule_cannot_guess_sampled_password() {
    let rules = LogRules::parse(RULES.as_bytes()).unwrap();
    let now: Timestamp = NOW.parse().unwrap();
    let start = now - SignedDuration::from_secs(10);
    let (workload, log) = (
        ResourceRef::new("Deployment", "shop", "checkout"),
        format!("{start} {EXPIRED}\n"),
    );
    for (password, is_counted) in [("swordfish", true), ("licence", false)] {
        let mut counts = LogCounts::default();
        let mask = |line: &str| line.replace(password, "***");
        counts.add(&workload, &container(), start..now, &log, &rules, mask);
        assert_eq!(counts.has_errors(&workload), is_counted);
    }
}

#[test]
fn one_rule_match_makes_suspect() {
    let (rules, now) = (
        LogRules::parse(RULES.as_bytes()).unwrap(),
        NOW.parse::<Timestamp>().unwrap(),
    );
    let [start, later] = [30, 1].map(|seconds| now - SignedDuration::from_secs(seconds));
    let workload = ResourceRef::new("Deployment", "shop", "checkout");
    let log = format!("{start} {EXPIRED}\n{later} order stored\n");
    let mut counts = LogCounts::default();
    counts.add(&workload, &container(), start..now, &log, &rules, str::to_owned);
    assert_eq!(Vec::from_iter(counts.suspects(&rules)), [&workload]);
    assert_eq!(counts.suspects(&LogRules::default()).count(), 0);
}

#[test]
fn rule_explains_pasted_log() {
    let rules = LogRules::parse(RULES.as_bytes()).unwrap();
    assert!(is_log(&["the licence has expired".into()], &rules));
    assert_licence(&diagnose_log(ResourceRef::new("Log", "", "a: b"), &[EXPIRED.into()], &rules).unwrap());
}

#[test]
fn files_of_other_editors_are_read() {
    let windows = format!("\u{feff}{}", RULES.replace('\n', "\r\n"));
    assert_licence(&crash(&windows, &[EXPIRED]));
    let block = RULES.replace(
        "advice: Renew the licence, and",
        "advice: |\n    Renew the licence,\n    and",
    );
    assert_licence(&crash(&block, &[EXPIRED]));
    for empty in ["", "\u{feff}", "\r\n", "# none yet\n", "[]", "---\n"] {
        assert_eq!(LogRules::parse(empty.as_bytes()).unwrap().count(), 0, "{empty:?}");
    }
}

#[test]
fn mistakes_name_their_line() {
    let added = |text: &str| format!("{RULES}{text}\n");
    let link = |link: &str| RULES.replace("https://wiki.example.com/licence", link);
    let many = json!(vec!["a"; 21]).to_string();
    for (file, line, mistake) in [
        (
            added("  command:\n    - kubectl"),
            7,
            "\"command\". A rule cannot name actions or commands",
        ),
        (added("  action: RestartDeployment"), 7, "cannot name actions"),
        (added("  cause: DiskFull"), 7, "unknown key \"cause\""),
        (added("  title: again"), 7, "title"),
        (added("  with: licence"), 7, "lists in brackets"),
        (added("  with: [404]"), 7, "texts in quotes"),
        (added("  with: ['*']"), 7, "1 to 200 characters"),
        (added(&format!("  with: {many}")), 7, "20 phrases"),
        (added("  matches: [the licence has expiredd]"), 7, "does not match"),
        (added("  misses: [the licence has expired]"), 7, "the rule matches"),
        (
            added("- {id: b, any: [has], title: a, advice: b, matches: [licence has expired]}"),
            7,
            "earlier rule",
        ),
        (added("- {id: b, any: [a], advice: b}"), 7, "title must be set"),
        (added("- {id: b, title: a, advice: b}"), 7, "any must list a phrase"),
        (
            added("- {id: a b, any: [a], title: a, advice: b}"),
            7,
            "id can only have",
        ),
        (
            added("- {id: b, any: [a], title: \"\\e[2J\", advice: b}"),
            7,
            "printable",
        ),
        (added("- licence"), 7, "one YAML list"),
        (added("  with: [a]]"), 7, "one YAML list"),
        (added(RULES), 7, "an earlier rule has the id licence-expired"),
        (
            added("- {id: b, any: [a], title: a\u{202e}b, advice: b}"),
            7,
            "printable",
        ),
        (link("javascript:alert(1)"), 6, "http:// or https://"),
        (link("https://user:word@wiki.example.com"), 6, "http:// or https://"),
        (link("https://wiki.example.com/a b"), 6, "http:// or https://"),
        ("rules: []".into(), 1, "one YAML list"),
        ("- {}\n".repeat(201), 201, "200 rules"),
    ] {
        let error = LogRules::parse(file.as_bytes()).unwrap_err();
        assert!(
            error.contains(&format!("line {line}")) && error.contains(mistake),
            "{error} for {file}"
        );
    }
    let error = |file: &[u8]| LogRules::parse(file).unwrap_err();
    assert!(error(b"# a\n# licen\xe7a").starts_with("line 2: the text is not UTF-8"));
    assert!(error(&vec![b' '; LogRules::MAX_BYTES + 1]).contains("256 KiB"));
    assert!(error(format!("{RULES}---\n{RULES}").as_bytes()).contains("one YAML list"));
}
