//! Verdicts on the finding of a model, and the places that show a finding.

use crate::{
    agents::{call, with_recording},
    preview::binary,
    test_app::{AGENT, KEYS, OPERATOR, TestApp, VIEWER, access_control},
};
use jiff::Timestamp;
use opsdeck_api::investigation::{RunEnding, RunLimits};
use opsdeck_controllers::investigations::{Api as _, cipher, step};
use opsdeck_domain::{
    access::principal::Principal,
    investigations::{Call, Run, record},
    storage::object::conditional,
};
use opsdeck_resources::{AIInsight, Change, Issue, Typed as _, Verb};
use opsdeck_testkit::{client, process::ServerProcess, wait::wait_until};
use serde_json::{Value, from_value, json};
use std::process::Command;

const CAUSE: &str = "The account has moved to another database.";
const OTHER_TEAM: &str = "key-of-another-team";

struct Case {
    app: TestApp,
    incident: String,
    run: String,
}

impl Case {
    /// Stores a run that has called `tool`, and has concluded.
    async fn new(tool: &str) -> Self {
        let keys = format!("{KEYS}- {{key: {OTHER_TEAM}, role: operator, namespaces: [shop]}}");
        let app = with_recording(access_control(&keys, "")).await;
        let (snapshot, now) = (app.catalog.snapshot(), Timestamp::now());
        let issue = snapshot.objects::<Issue>().next().unwrap();
        let mut run = Run::new(issue.name(), "small", Principal::key("ana"), RunLimits::DEFAULT, now);
        run.add_step(String::new(), Some(read(tool)), now);
        run.finding = from_value(json!({"cause": CAUSE})).unwrap();
        run.end(RunEnding::Concluded, now);
        let [address, ..] = record::addresses("travel", issue.name());
        let created = app.writer.write(record::create(address, issue, "small")).await.unwrap();
        let object: AIInsight = from_value(created).unwrap();
        let write = record::write(&object, &run, &cipher(&app.fixes).await.unwrap()).unwrap();
        app.writer.write(conditional(&object, write.verb)).await.unwrap();
        Self {
            app: TestApp::from_app(app, None),
            incident: issue.name().to_owned(),
            run: object.name().to_owned(),
        }
    }

    fn path(&self, run: &str) -> String {
        format!("/incidents/{}/investigations/{run}/verdict", self.incident)
    }

    /// Returns the cause that a viewer sees after the verdict.
    async fn judge(&self, verdict: &str) -> Value {
        let body = json!({"verdict": verdict}).to_string();
        let response = self.app.post(&self.path(&self.run), OPERATOR, &body).await;
        assert_eq!(response.status, 200, "{}", response.text);
        self.get(VIEWER, &format!("/incidents/{}", self.incident)).await["correction"]["cause"].clone()
    }

    async fn get(&self, key: &str, path: &str) -> Value {
        self.app
            .get(&format!("/api/v1{path}"))
            .key(key)
            .expect_ok()
            .await
            .json()["spec"]
            .take()
    }

    async fn counts(&self, key: &str, query: &str) -> [Value; 3] {
        let review = self.get(key, &format!("/analytics/review{query}")).await;
        ["correct", "wrong", "unjudged"].map(|name| review["findings"][name].clone())
    }
}

fn read(tool: &str) -> Call {
    Call {
        tool: tool.into(),
        arguments: json!({}),
    }
}

#[tokio::test]
async fn verdict_states_and_withdraws_the_cause() {
    let case = Case::new("read_logs").await;
    for (verdict, cause, counts) in [
        ("correct", json!(CAUSE), [1, 0, 0]),
        ("correct", json!(CAUSE), [1, 0, 0]),
        ("wrong", Value::Null, [0, 1, 0]),
        ("none", Value::Null, [0, 0, 1]),
    ] {
        assert_eq!(case.judge(verdict).await, cause);
        assert_eq!(case.counts(VIEWER, "").await, counts);
    }
    let events = case
        .app
        .map_audit_events(|it| format!("{} {}", it.event_type, it.actor.name));
    for event in ["confirmed", "rejected", "verdict_withdrawn"] {
        let expected = format!("finding_{event} sre-mira");
        assert_eq!(events.iter().filter(|it| **it == expected).count(), 1, "{events:?}");
    }
}

#[tokio::test]
async fn overview_names_finding_unless_wrong() {
    let case = Case::new("read_logs").await;
    let is_named = async || {
        let page = case.app.get("/").key(VIEWER).expect_ok().await;
        page.text.contains("s finding")
    };
    assert!(is_named().await);
    case.judge("wrong").await;
    assert!(!is_named().await);
}

#[tokio::test]
async fn persons_cause_outlasts_every_verdict() {
    let case = Case::new("read_logs").await;
    let path = format!("/incidents/{}/correct", case.incident);
    case.app.post(&path, OPERATOR, r#"{"cause": "A full disk"}"#).await;
    for verdict in ["correct", "wrong", "none"] {
        assert_eq!(case.judge(verdict).await, "A full disk");
    }
}

#[tokio::test]
async fn own_cause_replaces_confirmation() {
    let case = Case::new("read_logs").await;
    let path = format!("/incidents/{}", case.incident);
    case.judge("correct").await;
    assert_eq!(case.get(VIEWER, &path).await["correction"]["confirmsFinding"], true);
    let body = r#"{"cause": "A full disk"}"#;
    case.app.post(&format!("{path}/correct"), OPERATOR, body).await;
    assert!(case.get(VIEWER, &path).await["correction"]["confirmsFinding"].is_null());
}

#[tokio::test]
async fn audit_event_marks_only_confirmation() {
    let case = Case::new("read_logs").await;
    case.judge("correct").await;
    let path = format!("/incidents/{}/correct", case.incident);
    case.app
        .post(&path, OPERATOR, r#"{"cause": "confirmsFinding=true"}"#)
        .await;
    let events = case.app.get("/api/v1/audit").key(OPERATOR).expect_ok().await.json();
    let events = events["items"].as_array().unwrap().iter();
    let marked: Vec<_> = events.filter(|event| event["confirmsFinding"] == true).collect();
    assert_eq!(marked.len(), 1, "{marked:?}");
    assert_ne!(marked[0]["note"], "confirmsFinding=true");
}

#[tokio::test]
async fn words_after_source_become_no_cause() {
    let case = Case::new("read_source").await;
    assert_eq!(
        case.judge("correct").await,
        format!("See the finding of the investigation {}.", case.run)
    );
    assert_eq!(case.judge("none").await, Value::Null);
}

#[tokio::test]
async fn bad_verdicts_are_refused() {
    let case = Case::new("read_logs").await;
    for (key, run, verdict, status) in [
        (OPERATOR, case.run.as_str(), "maybe", 400),
        (OPERATOR, "missing", "wrong", 404),
        (AGENT, case.run.as_str(), "correct", 403),
        (OTHER_TEAM, case.run.as_str(), "wrong", 404),
    ] {
        let body = json!({"verdict": verdict}).to_string();
        assert_eq!(
            case.app.post(&case.path(run), key, &body).await.status,
            status,
            "{key} {verdict}"
        );
    }
}

#[tokio::test]
async fn counts_omit_copies_and_other_namespaces() {
    let case = Case::new("read_logs").await;
    case.judge("wrong").await;
    let original = case.app.object::<AIInsight>("travel", &case.run).unwrap();
    let copy = json!({"metadata": {"annotations": original.metadata.annotations}, "spec": original.spec});
    let [_, address, ..] = record::addresses("travel", &case.incident);
    case.app
        .state
        .writer
        .write(Change::unconditional(address, Verb::Create(copy)))
        .await
        .unwrap();
    assert_eq!(case.counts(VIEWER, "").await, [0, 1, 0]);
    assert_eq!(case.counts(VIEWER, "?namespace=shop").await, [0, 0, 0]);
    assert_eq!(case.counts(OTHER_TEAM, "").await, [0, 0, 0]);
}

#[tokio::test]
async fn finding_reaches_agents_but_no_run() {
    let case = Case::new("read_logs").await;
    let problem = json!({"namespace": "travel", "problem": case.incident});
    let finding = async |key: &str| call(&case.app, key, "get_problem", &problem).await.unwrap()["modelFinding"].take();
    assert_eq!(finding(AGENT).await["cause"], CAUSE);
    let hidden = finding(VIEWER).await;
    assert!(hidden["cause"].is_null() && hidden["url"].is_string(), "{hidden}");

    let backend = case.app.state.clone().confined_to("travel");
    let answer = step::read(&*backend, "travel", &case.incident, &read("get_problem")).await;
    assert!(answer.contains("evidence") && !answer.contains(CAUSE), "{answer}");

    case.judge("wrong").await;
    assert_eq!(finding(AGENT).await["cause"], Value::Null);
}

#[tokio::test]
async fn sample_finding_quotes_the_sample_logs() {
    let server = ServerProcess::start(Command::new(binary()).args(["preview", "--samples", "own"])).await;
    let send =
        |method: &str, path: &str| client::send(server.address, method, path, &[("x-api-key", "preview")], "").unwrap();
    let command = |arguments: &[&str]| {
        let mut command = Command::new(binary());
        command
            .env("OPSDECK_API_KEY", "preview")
            .env("OPSDECK_SERVER", format!("http://{}", server.address));
        String::from_utf8(command.args(arguments).output().unwrap().stdout).unwrap()
    };
    let report: Value = serde_json::from_str(&command(&["show", "tickets", "-o", "json"])).unwrap();
    let (run, shown) = (&report["investigation"], command(&["show", "tickets"]));
    assert!(
        shown.contains("A model: numbering") && shown.contains("(sample data, can be wrong)"),
        "{shown}"
    );
    for quote in run["finding"]["quotes"].as_array().unwrap() {
        let [workload, text] = ["subject", "text"].map(|name| quote[name].as_str().unwrap());
        assert!(shown.contains(text), "{shown}");
        assert!(command(&["logs", workload, "--search", text]).contains(text), "{quote}");
    }
    let [incident, name] = ["incident", "name"].map(|name| run[name].as_str().unwrap());
    let page = send("GET", &format!("/incidents/travel/{incident}?lang=pt-BR")).text;
    assert!(page.contains("Conclusão de um modelo") && page.contains(">Exemplo<"));
    assert!(send("GET", "/analytics").text.contains("Findings of the model"));
    let path = format!("/api/v1/incidents/{incident}/investigations/{name}/fix");
    wait_until("the suggestion is a fix", async || {
        send("POST", &path).body["spec"]["target"]["name"] == "numbering"
    })
    .await;
}
