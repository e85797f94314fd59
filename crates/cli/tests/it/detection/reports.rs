//! The cause and the evidence that are stored with an incident, and served by the API.

use super::*;
use crate::{
    agents,
    log_rules::{ADVICE, LINK, RULES},
    test_app::{ABOUT, KEYS, TestApp, VIEWER, access_control, load},
};
use opsdeck_api::{
    clue::{Check, ClueReason},
    diagnosis::{Certainty, EvidenceOrigin},
};
use opsdeck_cluster::recording::Recording;
use opsdeck_controllers::incidents::import_recording;
use opsdeck_diagnosis::{CheckResult, Clue, Finding, LogRules, Point, ResourceRef, Signal};
use opsdeck_server::{state::App, telemetry::metrics::Metrics};
use opsdeck_store::catalog::Indexed;
use serde::Serialize;

const DENIED: &str = "ERROR 1045 (28000): Access denied for user 'shop'@'10.0.0.7' (using password: YES)";

impl Test {
    async fn diagnose_after(&mut self, minutes: i32) {
        let findings = find_problems(&self.cluster, self.now + MINUTE * minutes).findings;
        self.after(minutes, &findings).await;
    }

    fn objects<K: Indexed + Serialize>(&self) -> Vec<Value> {
        let snapshot = self.catalog.snapshot();
        snapshot.table::<K>().iter().map(|row| json!(*row.object)).collect()
    }

    /// Starts a server that knows only the stored objects.
    async fn restart(&self) -> TestApp {
        let objects = [
            self.objects::<Issue>(),
            self.objects::<AIInsight>(),
            self.objects::<AuditEvent>(),
        ];
        TestApp::with_objects(objects.concat()).await
    }

    async fn report(&self) -> Value {
        let path = format!("/incidents/{}/diagnosis", self.incidents()[0].name());
        get(&self.restart().await, &path).await["spec"].take()
    }
}

async fn get(app: &TestApp, path: &str) -> Value {
    app.get(&format!("/api/v1{path}")).key(VIEWER).expect_ok().await.json()
}

fn add_log(cluster: &mut Cluster, lines: impl IntoIterator<Item = String>) {
    let container = ContainerRef {
        namespace: "shop".into(),
        pod: "checkout".into(),
        container: "app".into(),
    };
    cluster.logs.add(container, lines, true);
}

/// Returns a test with the incident of a pod whose database refuses the login.
async fn refused_login() -> Test {
    let mut test = Test::new();
    test.cluster = crashing_pod("checkout", "starting");
    add_log(&mut test.cluster, (0..300).map(|step| format!("step {step}")));
    add_log(
        &mut test.cluster,
        ["dial mysql://shop:hunter2@db", DENIED, "bye"].map(String::from),
    );
    let event = json!({
        "metadata": {"name": "back-off", "namespace": "shop"}, "lastTimestamp": START,
        "involvedObject": {"kind": "Pod", "namespace": "shop", "name": "checkout"},
        "type": "Warning", "reason": "BackOff", "count": 7, "message": "Back-off, token=hunter2",
    });
    test.cluster.add("Event", vec![event]).unwrap();
    test.diagnose_after(6).await;
    test
}

#[tokio::test]
async fn report_has_pods_events_and_log() {
    let report = refused_login().await.report().await;
    assert_eq!(report["replicas"], json!({"ready": 0, "desired": 1}));
    assert!(
        report["evidence"][0]["text"]
            .as_str()
            .unwrap()
            .contains("Access denied")
    );
    let pod = json!({
        "namespace": "shop", "name": "checkout", "ready": false, "status": "CrashLoopBackOff", "restarts": 5, "node": "one",
    });
    assert_eq!(report["pods"], json!([pod]));
    let event = json!({
        "object": "Pod checkout", "reason": "BackOff", "message": "Back-off, token=***", "warning": true, "count": 7,
        "time": START,
    });
    assert_eq!(report["events"], json!([event]));
    let log = &report["log"];
    assert_eq!((&log["totalLines"], &log["decidingLine"]), (&json!(304), &json!(20)));
    assert_eq!(
        log["lines"].as_array().unwrap()[19..],
        ["dial mysql://shop:***@db", DENIED, "bye"]
    );
}

#[tokio::test]
async fn stored_report_is_masked_and_bounded() {
    let mut test = Test::new();
    test.cluster = crashing_pod("checkout", "password=hunter2");
    add_log(
        &mut test.cluster,
        (0..200).map(|_| format!("password=hunter2 {}", "ä".repeat(3000))),
    );
    test.diagnose_after(6).await;
    let stored = json!([test.objects::<Issue>(), test.objects::<AIInsight>()]).to_string();
    assert!(stored.contains("password=***") && !stored.contains("hunter2"));
    assert!(stored.len() < 24 * 1024, "{}", stored.len());
}

#[tokio::test]
async fn new_log_lines_cause_no_write() {
    let mut test = refused_login().await;
    let revision = test.catalog.snapshot().revision();
    add_log(&mut test.cluster, [DENIED.to_owned()]);
    test.diagnose_after(60).await;
    assert_eq!(test.catalog.snapshot().revision(), revision);
}

/// Returns the finding of an unknown cause with one clue and one check.
fn with_clue(start: Timestamp, text: &str, count: u32) -> Vec<Finding> {
    let mut findings = missing_image("checkout", start);
    let finding = &mut findings[0];
    finding.certainty = Certainty::Unknown;
    finding.clues = vec![Clue {
        source: opsdeck_api::phrase!("log of container {}", "app"),
        text: text.into(),
        origin: EvidenceOrigin::Log,
        object: finding.resource.clone(),
        container: None,
        count,
        first_time: Some(start),
        last_time: Some(start + MINUTE * count.cast_signed()),
        reasons: vec![ClueReason::NotInHealthyPods],
    }];
    finding.ruled_out = vec![CheckResult {
        check: Check::Memory,
        text: format!("{count}% of the limit, token=hunter2").into(),
        object: finding.resource.clone(),
    }];
    findings
}

#[tokio::test]
async fn only_new_clue_causes_write() {
    let mut test = Test::new();
    let start = test.now;
    let mut without = with_clue(start, "", 1);
    without[0].clues.clear();
    test.after(1, &without).await;
    test.after(1, &with_clue(start, "order 17 refused", 1)).await;
    assert_eq!(test.report().await["clues"][0]["text"], "order 17 refused");
    let revision = test.catalog.snapshot().revision();
    test.after(1, &with_clue(start, "queue full", 2)).await;
    test.after(10, &with_clue(start, "order 99 refused", 40)).await;
    assert_eq!(test.catalog.snapshot().revision(), revision);
    test.after(1, &with_clue(start, "queue full", 41)).await;
    assert_eq!(test.report().await["clues"][0]["text"], "queue full");
}

#[tokio::test]
async fn stored_clues_are_masked_cut_and_translated() {
    let mut test = Test::new();
    let text = format!("password=hunter2 {}: denied", "ä".repeat(9000));
    test.after(1, &with_clue(test.now, &text, 38)).await;
    let stored = json!(test.objects::<AIInsight>()).to_string();
    assert!(!stored.contains("hunter2") && stored.len() < 8000, "{stored}");
    let english = test.report().await;
    assert_eq!(english["ruledOut"][0]["text"], "38% of the limit, token=***");
    assert!(english["clues"][0]["text"].as_str().unwrap().ends_with(": denied"));
    let path = format!("/incidents/{}/diagnosis?lang=pt-BR", test.incidents()[0].name());
    let portuguese = get(&test.restart().await, &path).await["spec"].take();
    assert_ne!(portuguese["clues"][0]["source"], english["clues"][0]["source"]);
    assert_eq!(portuguese["clues"][0]["text"], english["clues"][0]["text"]);
}

#[tokio::test]
async fn agent_gets_clues_and_checks() {
    let mut test = Test::new();
    test.after(1, &with_clue(test.now, "no route to 10.1.2.3", 38)).await;
    let (catalog, store) = load([test.objects::<Issue>(), test.objects::<AIInsight>()].concat()).await;
    let app = App {
        mcp: true,
        ..App::new(
            catalog,
            Arc::new(store),
            access_control(KEYS, ""),
            Metrics::default(),
            ABOUT,
        )
    };
    let arguments = json!({"problem": test.incidents()[0].name(), "namespace": "shop"});
    let problem = agents::call(&TestApp::from_app(app, None), VIEWER, "get_problem", &arguments)
        .await
        .unwrap();
    let start = format!("log of container app (38×, first at {START}; Not in healthy pods): no route to [ip-");
    assert!(problem["clues"][0].as_str().unwrap().starts_with(&start), "{problem}");
    assert_eq!(problem["ruledOut"], json!(["Memory: 38% of the limit, token=***"]));
}

#[tokio::test]
async fn new_impact_leaves_issue_unchanged() {
    let mut test = Test::new();
    let mut findings = missing_image("checkout", test.now);
    test.after(1, &findings).await;
    let issues = test.objects::<Issue>();
    findings[0].situation.replicas = Some((1, 3));
    test.after(1, &findings).await;
    assert_eq!(test.report().await["replicas"], json!({"ready": 1, "desired": 3}));
    assert_eq!(test.objects::<Issue>(), issues);
}

#[tokio::test]
async fn report_follows_end_and_return() {
    let mut test = Test::new();
    let findings = missing_image("checkout", test.now);
    test.after(1, &findings).await;
    test.after(1, &[]).await;
    assert_eq!(test.report().await["goneSince"], "2026-01-01T12:02:00Z");
    test.after(1, &findings).await;
    assert_eq!(test.report().await["goneSince"], Value::Null);
}

#[tokio::test]
async fn new_cause_replaces_report_at_once() {
    let mut test = Test::new();
    let (image, memory) = two_causes(test.now);
    test.after(1, &image).await;
    test.after(0, &memory).await;
    assert_eq!(test.report().await["cause"], "The limit is too low.");
}

#[tokio::test]
async fn changes_are_in_report_not_list() {
    let mut test = Test::new();
    let mut findings = missing_image("checkout", test.now);
    let change = json!({
        "resource": findings[0].resource, "field": "spec.template.spec.containers[app].resources.limits.memory",
        "from": "128Mi", "to": "20Mi", "time": START, "manager": "kubectl-set",
    });
    findings[0].changes = vec![serde_json::from_value(change.clone()).unwrap()];
    test.after(1, &findings).await;
    let mut expected = change;
    expected["summary"] = "container app: memory limit 128Mi → 20Mi".into();
    assert_eq!(test.report().await["changes"], json!([expected]));
    let list = get(&test.restart().await, "/incidents").await;
    assert_eq!(list["items"][0]["causeSummary"], findings[0].detail.trim());
    assert!(!list.to_string().contains("128Mi"));
}

#[tokio::test]
async fn search_finds_cause_and_deciding_line() {
    let test = refused_login().await;
    let app = test.restart().await;
    let cause = test.report().await["cause"].as_str().unwrap().replace(' ', "+");
    for words in ["Access+denied", "password", &cause] {
        assert_eq!(app.total(&format!("/api/v1/incidents?q={words}")).await, 1, "{words}");
        assert_eq!(
            get(&app, &format!("/search?q={words}")).await["items"][0]["kind"],
            "Issue"
        );
    }
    assert_eq!(app.total("/api/v1/incidents?q=hunter2").await, 0);
}

#[tokio::test]
async fn insight_of_older_release_gives_report() {
    let test = refused_login().await;
    let mut insights = test.objects::<AIInsight>();
    insights[0]["metadata"]["annotations"] = json!({});
    let app = TestApp::with_objects([test.objects::<Issue>(), insights].concat()).await;
    let old = get(&app, &format!("/incidents/{}/diagnosis", test.incidents()[0].name())).await;
    let mut new = test.report().await;
    new["fix"]["unverified"] = true.into();
    let page = format!("/incidents/shop/{}", test.incidents()[0].name());
    let page = app.get(&page).key(VIEWER).expect_ok().await.text;
    assert!(page.contains("Opsdeck has not signed this advice"));
    // The text of an insight has neither the origin nor the object of a fact.
    let fact = ["/evidence/0/source", "/evidence/0/text", "/evidence/0/time"];
    for pointer in ["/cause", "/fix", "/confidence"].into_iter().chain(fact) {
        assert_eq!(old["spec"].pointer(pointer), new.pointer(pointer), "{pointer}");
    }
}

#[tokio::test]
async fn import_is_named_after_restart() {
    let test = Test::new();
    assert_eq!(get(&test.restart().await, "/diagnosis").await["spec"]["origin"], "none");
    let recording = Recording {
        is_truncated: false,
        has_damage: false,
        name: "bundle.zip".into(),
        namespace: None,
        cluster: crashing_pod("checkout", DENIED),
        time: test.now + MINUTE * 6,
        excerpt: Default::default(),
        skipped: Default::default(),
        warnings: Vec::new(),
    };
    import_recording(&recording, &test.catalog, &test.store).await.unwrap();
    let app = test.restart().await;
    let status = &get(&app, "/diagnosis").await["spec"];
    assert_eq!(
        json!([
            status["origin"],
            status["name"],
            status["checkedAt"],
            status["problems"],
            status["checked"]
        ]),
        json!(["recording", "bundle.zip", "2026-01-01T12:06:00Z", 1, {"pods": 1}])
    );
    assert!(status["unchecked"].as_array().unwrap().contains(&json!("nodes")));
    assert_eq!(get(&app, "/whoami").await["spec"]["server"]["recording"], "bundle.zip");
    let mttd = get(&app, "/analytics/mttd").await;
    assert_eq!(mttd["items"][0]["value"], 360);
}

#[tokio::test]
async fn graph_shows_recovery_after_the_finding() {
    let mut test = Test::new();
    let workload = ResourceRef::new("Deployment", "shop", "checkout");
    let mut findings = missing_image("checkout", test.now);
    for (minute, value) in [(-1, 2.0), (0, 0.0), (1, 0.0), (2, 1.0)] {
        let time = START.parse::<Timestamp>().unwrap() + MINUTE * minute;
        (test.cluster.signals).add(&workload, Signal::ReadyReplicas, Point { time, value });
    }
    findings[0].situation.trends = vec![opsdeck_diagnosis::Trend {
        limit: None,
        series: test.cluster.series(&workload, Signal::ReadyReplicas),
        resource: workload,
        signal: Signal::ReadyReplicas,
    }];
    test.after(1, &findings).await;
    assert_eq!(test.report().await["graph"]["series"][0]["view"]["latest"], "0");
    test.after(1, &[]).await;
    let view = test.report().await["graph"]["series"][0]["view"].take();
    assert_eq!(
        json!([view["before"], view["worst"], view["latest"]]),
        json!(["2", "0", "1"])
    );
}

#[tokio::test]
async fn incident_has_texts_of_team_rule() {
    let mut test = Test::new();
    test.cluster = crashing_pod("checkout", "the licence has expired");
    test.cluster.log_rules = LogRules::parse(RULES.as_bytes()).unwrap();
    test.diagnose_after(1).await;
    assert_eq!(test.incidents()[0].spec.description, "checkout: licence expired");
    let report = test.report().await;
    assert_eq!([&report["fix"]["text"], &report["link"]], [ADVICE, LINK]);
}

#[tokio::test]
async fn signature_covers_command_and_address() {
    use opsdeck_domain::{incidents::evidence::report, maintenance::records::signature::RecordKey};
    let key = RecordKey::derive(b"key").unwrap();
    let mut signed = refused_login().await.objects::<AIInsight>().remove(0);
    let parse = |text: &str| serde_json::from_str::<AIInsight>(text).unwrap();
    key.sign_report(&parse(&signed.to_string()).address(), &mut signed);
    for (from, to, is_marked) in [
        ("", "", false),
        ("--previous", "; echo anything", true),
        ("-insight", "-copy", true),
    ] {
        let mut insight = parse(&signed.to_string().replace(from, to));
        key.check_report(&insight.address(), insight.metadata.annotations.as_mut().unwrap());
        assert_eq!(report::stored(&insight).fix.unwrap().unverified, is_marked, "{to}");
    }
}

#[tokio::test]
async fn logs_of_other_namespaces_are_encrypted() {
    use opsdeck_domain::{
        incidents::evidence::report,
        maintenance::records::signature::{RecordKey, protect_report},
    };
    let mut insight = refused_login().await.objects::<AIInsight>().remove(0);
    let stored = &mut insight["metadata"]["annotations"]["opsdeck.io/report"];
    let mut record: Value = serde_json::from_str(stored.as_str().unwrap()).unwrap();
    let mut foreign = record["log"].clone();
    (foreign["namespace"], foreign["lines"]) = ("bank".into(), json!(["the vault is sealed"]));
    record["furtherLogs"] = json!([foreign]);
    *stored = record.to_string().into();

    let [key, other] = [b"key one", b"key two"].map(|secret| RecordKey::derive(secret).unwrap());
    for (writer, reader, namespaces) in [
        (Some(&key), &key, &["shop", "bank"][..]),
        (Some(&key), &other, &["shop"]),
        (None, &key, &["shop"]),
    ] {
        let address = serde_json::from_value::<AIInsight>(insight.clone()).unwrap().address();
        let mut written = insight.clone();
        protect_report(&address, &mut written, writer);
        assert!(!written.to_string().contains("vault"));
        let mut read: AIInsight = serde_json::from_value(written).unwrap();
        reader.check_report(&address, read.metadata.annotations.as_mut().unwrap());
        let report = report::stored(&read);
        assert_eq!(report.logs().map(|log| &*log.namespace).collect::<Vec<_>>(), namespaces);
    }
}
