//! The tools `propose_fix` and `wait_for_fix`, on the simulated cluster of the preview.

use super::{assert_fails, problem_of};
use crate::preview::{get, preview};
use opsdeck_testkit::{
    client, mcp,
    process::ServerProcess,
    wait::{wait_until, wait_until_within},
};
use serde_json::{Value, json};
use std::{
    io::Write as _,
    net::{SocketAddr, TcpStream},
    process::Command,
    sync::mpsc::channel,
    thread,
    time::Duration,
};

const ADMIN: &str = "preview";
const AGENT: &str = "preview-agent";
const MAX_WAITS: usize = 8;

async fn start() -> ServerProcess {
    let mut command = Command::new(preview().get_program());
    ServerProcess::start(command.args(["preview", "--rate-limit-key", "100000"])).await
}

async fn start_with_own_samples() -> ServerProcess {
    ServerProcess::start(Command::new(preview().get_program()).args(["preview", "--samples", "own"])).await
}

fn send(address: SocketAddr, key: &str, message: &str) -> Value {
    let headers = [("x-api-key", key), ("accept", mcp::ACCEPT)];
    client::send(address, "POST", "/mcp", &headers, message).unwrap().body
}

fn call(address: SocketAddr, key: &str, tool: &str, arguments: &Value) -> Result<Value, String> {
    mcp::answer(&send(address, key, &mcp::call(tool, arguments)))
}

fn propose(address: SocketAddr, key: &str, actions: Value) -> Result<Value, String> {
    let listed = call(address, key, "list_problems", &json!({"namespace": "travel"})).unwrap();
    let arguments = problem_of(&listed, "fare-search", json!({"reason": "A test.", "actions": actions}));
    call(address, key, "propose_fix", &arguments)
}

fn stored(address: SocketAddr, fix: &Value) -> Value {
    get(
        address,
        &format!(
            "/api/v1/remediations/{}/fix?namespace=travel",
            fix["fix"].as_str().unwrap()
        ),
    )
    .body["spec"]
        .take()
}

fn vote(address: SocketAddr, key: &str, fix: &Value, choice: &str) -> u16 {
    let approval = stored(address, fix)["approval"].take();
    let target = format!(
        "/api/v1/approvals/{}/{choice}?namespace=travel",
        approval["name"].as_str().unwrap()
    );
    let body = json!({"approver": "Ana", "reason": "A test.", "planHash": approval["planHash"]});
    let response = client::send(address, "POST", &target, &[("x-api-key", key)], &body.to_string());
    response.unwrap().status
}

#[tokio::test]
async fn agent_proposes_and_cannot_approve() {
    let server = start().await;
    let address = server.address;
    let remedy = propose(address, AGENT, json!([])).unwrap();
    assert_eq!(stored(address, &remedy)["proposedBy"], "opsdeck");
    let scale = json!([{"type": "ScaleDeployment", "params": {"replicas": 7}}]);
    assert_fails(
        propose(address, "preview-viewer", scale.clone()),
        "the agent or operator role",
    );
    assert_fails(
        propose(address, AGENT, json!([{"type": "ScaleDeployment"}])),
        "actions[0].params.replicas",
    );

    // Even the key of an admin is only an agent here.
    let fix = propose(address, ADMIN, scale).unwrap();
    assert_eq!(stored(address, &fix)["suggestedBy"], "agent");
    assert!(fix["diff"].to_string().contains("replicas: 7"), "{fix}");
    let body = r#"{"name": "accomplice", "role": "operator"}"#;
    let created = client::send(address, "POST", "/api/v1/keys", &[("x-api-key", ADMIN)], body).unwrap();
    assert_eq!(
        vote(address, created.body["spec"]["key"].as_str().unwrap(), &fix, "approve"),
        403
    );
    let tools = send(address, ADMIN, &mcp::request("tools/list", &json!({})));
    let writing = tools["result"]["tools"].as_array().unwrap().iter();
    let writing: Vec<_> = writing
        .filter(|tool| tool["annotations"]["readOnlyHint"] != true)
        .map(|tool| &tool["name"])
        .collect();
    assert_eq!(writing, ["propose_fix"]);
    assert!(send(address, ADMIN, &mcp::call("approve_fix", &json!({})))["error"].is_object());
    let request = stored(address, &fix)["approval"]["name"].take();
    let path = format!("../approvals/{}/approve?", request.as_str().unwrap());
    for (member, value, error) in [
        ("problem", json!(path), "no valid name"),
        ("namespace", json!("travel&x=y"), "no valid name"),
        ("approve", json!(true), "unknown field"),
        ("target", json!({"kind": "Deployment", "name": "b"}), "needs `actions`"),
        ("actions", json!([{"type": "RestartDeployment"}]), "need a `reason`"),
    ] {
        let mut arguments = json!({"problem": "a", "namespace": "travel", "reason": ""});
        arguments[member] = value;
        assert_fails(call(address, ADMIN, "propose_fix", &arguments), error);
    }
    assert_eq!(
        [
            vote(address, AGENT, &fix, "approve"),
            vote(address, ADMIN, &fix, "approve")
        ],
        [403, 403]
    );

    let wait = |seconds: u8| {
        let arguments = json!({"fix": fix["fix"], "namespace": "travel", "seconds": seconds});
        call(address, AGENT, "wait_for_fix", &arguments).unwrap()["outcome"].take()
    };
    assert_eq!(wait(0), "waiting_for_approval");
    assert_eq!(vote(address, "preview-operator", &fix, "reject"), 200);
    assert_eq!(wait(50), "rejected");

    let incident = fix["url"].as_str().unwrap().rsplit('/').next().unwrap();
    let target = format!("/api/v1/incidents/{incident}/fixes?namespace=travel");
    let restart = json!([{"type": "RestartDeployment"}]);
    let body = json!({"actions": restart}).to_string();
    let by_person = client::send(address, "POST", &target, &[("x-api-key", ADMIN)], &body);
    assert_eq!(by_person.unwrap().status, 200);
    assert_fails(propose(address, AGENT, restart), "an agent cannot replace it");
}

fn scaling(workload: &str) -> Value {
    json!({
        "namespace": "travel", "target": {"kind": "Deployment", "name": workload}, "reason": "A test.",
        "actions": [{"type": "ScaleDeployment", "params": {"replicas": 5}}],
    })
}

#[tokio::test]
async fn workload_without_problem_gets_a_proposal() {
    let server = start_with_own_samples().await;
    let address = server.address;
    for (member, value, error) in [
        ("target", Value::Null, "list_workloads"),
        ("target", json!({"kind": "Node", "name": "one"}), "must be one of"),
        ("actions", json!([]), "ScaleDeployment(replicas"),
        ("actions", json!([{"type": "Scale"}]), "ScaleDeployment(replicas"),
    ] {
        let mut arguments = scaling("timetables");
        arguments[member] = value;
        assert_fails(call(address, AGENT, "propose_fix", &arguments), error);
    }
    let fix = call(address, AGENT, "propose_fix", &scaling("timetables")).unwrap();
    assert!(fix["diff"].to_string().contains("replicas: 5"), "{fix}");
    assert!(fix["url"].as_str().unwrap().contains("/remediations/travel/"), "{fix}");
    assert_eq!(stored(address, &fix)["suggestedBy"], "agent");
    assert_eq!(vote(address, AGENT, &fix, "approve"), 403);
    assert_eq!(vote(address, ADMIN, &fix, "reject"), 200);
    let ended = call(
        address,
        AGENT,
        "wait_for_fix",
        &json!({"fix": fix["fix"], "namespace": "travel"}),
    )
    .unwrap();
    assert_eq!([&ended["outcome"], &ended["url"]], [&json!("rejected"), &fix["url"]]);
}

#[tokio::test]
async fn foreign_workload_looks_like_missing_one() {
    let server = start_with_own_samples().await;
    let address = server.address;
    let body = r#"{"name": "team", "role": "agent", "namespaces": ["shop"]}"#;
    let created = client::send(address, "POST", "/api/v1/keys", &[("x-api-key", ADMIN)], body).unwrap();
    let key = created.body["spec"]["key"].as_str().unwrap();
    let fix = call(address, AGENT, "propose_fix", &scaling("timetables")).unwrap();
    let [existing, missing] = ["timetables", "no-such-app"].map(|name| {
        let plan = fix["fix"].as_str().unwrap().replace("timetables", name);
        let wait = json!({"fix": plan, "namespace": "travel", "seconds": 0});
        [("propose_fix", scaling(name)), ("wait_for_fix", wait)]
            .map(|(tool, arguments)| call(address, key, tool, &arguments).unwrap_err().replace(name, ""))
    });
    assert_eq!(existing, missing);
}

#[tokio::test]
async fn reason_of_model_reaches_no_viewer() {
    const REASON: &str = "only when it starts";
    let server = start_with_own_samples().await;
    let send = |key: &str, method: &str, path: &str| {
        client::send(server.address, method, path, &[("x-api-key", key)], "").unwrap()
    };
    let incidents = send(ADMIN, "GET", "/api/v1/incidents?namespace=travel").body;
    let incident = incidents["items"]
        .as_array()
        .unwrap()
        .iter()
        .find(|it| it["resource"]["name"] == "tickets");
    let incident = incident.unwrap()["name"].as_str().unwrap();
    let route = format!("/api/v1/incidents/{incident}/investigations/{incident}-run-1/fix");
    let review = || send(ADMIN, "POST", &route).body["spec"].take();
    wait_until("the suggestion waits", async || {
        review()["state"] == "WaitingForApproval"
    })
    .await;
    let fix = review();
    assert_eq!(review()["name"], fix["name"]);

    let arguments = json!({"fix": fix["name"], "namespace": "travel", "seconds": 0});
    for (key, has_words) in [(ADMIN, true), (AGENT, true), ("preview-viewer", false)] {
        for text in [
            send(key, "GET", &format!("/incidents/travel/{incident}")).text,
            send(key, "GET", &format!("/api/v1/approvals?issue={incident}")).text,
            call(server.address, key, "wait_for_fix", &arguments)
                .unwrap()
                .to_string(),
        ] {
            assert!(text.contains("suggests this fix"), "{text}");
            assert_eq!(text.contains(REASON), has_words, "{key}: {text}");
            assert!(has_words || text.contains("investigations?run="), "{text}");
        }
    }
}

#[tokio::test]
async fn waits_are_limited_and_end_at_shutdown() {
    let mut server = start().await;
    let address = server.address;
    let fix = propose(address, AGENT, json!([])).unwrap();
    let (sender, results) = channel();
    for _ in 0..=MAX_WAITS {
        let (sender, arguments) = (sender.clone(), json!({"fix": fix["fix"], "namespace": "travel"}));
        thread::spawn(move || sender.send(call(address, AGENT, "wait_for_fix", &arguments)));
    }
    drop(sender);
    assert_fails(results.recv().unwrap(), "8 waits in progress");
    assert!(call(address, AGENT, "list_problems", &json!({})).is_ok());

    // Without their own end, the waits would outlast the shutdown and get no response.
    server.process.send_sigterm();
    let outcomes: Vec<_> = results.iter().map(|result| result.unwrap()["outcome"].take()).collect();
    assert_eq!(outcomes, ["waiting_for_approval"; MAX_WAITS]);
    wait_until("the server has stopped", async || {
        server.process.exit_status().is_some()
    })
    .await;
}

#[tokio::test]
async fn disconnect_ends_wait() {
    let server = start().await;
    let fix = propose(server.address, AGENT, json!([])).unwrap();
    let wait = |seconds: u8| json!({"fix": fix["fix"], "namespace": "travel", "seconds": seconds});
    let connect = || {
        let (mut stream, body) = (
            TcpStream::connect(server.address).unwrap(),
            mcp::call("wait_for_fix", &wait(50)),
        );
        let headers = format!(
            "host: test\r\nx-api-key: {AGENT}\r\naccept: {}\r\ncontent-type: application/json",
            mcp::ACCEPT
        );
        write!(
            stream,
            "POST /mcp HTTP/1.1\r\n{headers}\r\ncontent-length: {}\r\n\r\n{body}",
            body.len()
        )
        .unwrap();
        stream
    };
    let can_wait = || call(server.address, AGENT, "wait_for_fix", &wait(1)).is_ok();
    let mut streams = Vec::new();
    wait_until("the limit is reached", async || {
        streams.extend((0..MAX_WAITS).map(|_| connect()));
        !can_wait()
    })
    .await;
    drop(streams);
    wait_until_within(Duration::from_secs(30), "a wait has ended", async || can_wait()).await;
}

#[tokio::test]
async fn note_on_incident_reopens_approved_request() {
    const NOTE: &str = "Alte Version kann das Format nicht lesen.";
    let server = start().await;
    let address = server.address;
    let post = |path: &str, body: Value| {
        let target = format!("/api/v1/{path}?namespace=travel");
        client::send(address, "POST", &target, &[("x-api-key", ADMIN)], &body.to_string())
            .unwrap()
            .status
    };
    let fix = propose(address, AGENT, json!([])).unwrap();
    let incident = fix["url"].as_str().unwrap().rsplit('/').next().unwrap();
    let request = || get(address, &format!("/api/v1/approvals?issue={incident}")).body["items"][0].clone();
    let reaches =
        async |state: &str| wait_until("the request has the state", async || request()["state"] == state).await;
    reaches("Pending").await;
    let before = request();
    assert_eq!(post("fix-settings/freeze", json!({"reason": "A test."})), 200);
    assert_eq!(vote(address, ADMIN, &fix, "approve"), 200);
    reaches("Approved").await;

    assert_eq!(
        post(&format!("incidents/{incident}/comment"), json!({"text": NOTE})),
        200
    );
    reaches("Pending").await;
    let item = request();
    assert_eq!(
        [&item["remarks"][0]["quote"], &item["fixTitle"], &item["given"]],
        [&json!(NOTE), &fix["title"], &json!(0)]
    );
    assert!(item["diff"].to_string().contains("fare-search:5.14.0"), "{item}");
    let arguments = json!({"fix": fix["fix"], "namespace": "travel", "seconds": 0});
    assert!(
        call(address, AGENT, "wait_for_fix", &arguments).unwrap()["remarks"]
            .to_string()
            .contains(NOTE)
    );

    let outdated = json!({"approver": "Ana", "planHash": before["planHash"]});
    assert_eq!(
        post(
            &format!("approvals/{}/approve", item["name"].as_str().unwrap()),
            outdated
        ),
        409
    );
    assert_eq!(vote(address, ADMIN, &fix, "approve"), 200);
    reaches("Approved").await;
}
