//! The log of the process. Requests work even if nobody reads it.

use crate::{
    preview::{get, preview},
    test_app::{ADMIN, KEYS},
};
use opsdeck_testkit::{catalog::issue, client, model::crash_recording, process::ServerProcess, wait::wait_until};
use serde_json::{Value, json};
use std::{fs, process::Command};

fn assert_ok(server: &ServerProcess) {
    let response = get(server.address, "/api/v1/whoami");
    assert_eq!(response.status, 200, "{response:?}");
}

#[tokio::test]
async fn closed_log_does_not_fail_requests() {
    let (server, pipe) = ServerProcess::start_with_log_pipe(&mut preview()).await;
    drop(pipe);
    wait_until("a lost line is counted", async || {
        assert_ok(&server);
        let metrics = server.metrics();
        let mut lines = metrics.lines();
        let dropped = lines.find_map(|line| line.strip_prefix("opsdeck_log_lines_dropped_total "));
        dropped.expect("the metric") != "0"
    })
    .await;
    assert_ok(&server);
}

#[tokio::test]
async fn unread_log_does_not_block_requests() {
    /// The log lines of these requests do not fit into the buffer of a pipe, 64 KiB.
    const REQUESTS: usize = 500;
    let (server, _pipe) = ServerProcess::start_with_log_pipe(&mut preview()).await;
    for _ in 0..REQUESTS {
        assert_ok(&server);
    }
}

#[test]
fn diagnose_logs_decisions_at_debug_level() {
    let recording = crash_recording(&["cart"], "panic: unknown mode");
    let log = |variables: &[(&str, &str)]| {
        let mut command = Command::new(env!("CARGO_BIN_EXE_opsdeck"));
        command.env_clear().envs(variables.iter().copied());
        let output = command.args(["diagnose", "-f"]).arg(recording.path()).output().unwrap();
        String::from_utf8(output.stderr).unwrap()
    };
    let debug = ("RUST_LOG", "opsdeck=info,opsdeck::decisions=debug");
    let usual = log(&[]);
    assert!(!usual.contains("no remedy"), "{usual}");

    let text = log(&[debug]);
    assert!(
        text.contains(r#"DEBUG no remedy resource="Pod shop/cart" cause=""#),
        "{text}"
    );
    assert!(!text.contains("unknown mode"), "{text}");

    let json = log(&[debug, ("OPSDECK_LOG", "json")]);
    let mut lines = json.lines().filter_map(|line| line.parse::<Value>().ok());
    let line = lines.find(|line| line["message"] == "no remedy").expect(&json);
    assert_eq!(line["resource"], "Pod shop/cart");
    assert!(line["reason"].is_string() && line.get("channel").is_none(), "{line}");
}

#[tokio::test]
async fn audit_event_is_one_masked_line() {
    let mut incident = issue();
    let identity = json!({
        "apiVersion": "platform.chatcli.io/v1alpha1", "kind": "Issue", "metadata": {"name": "cart", "namespace": "shop"},
    });
    json_patch::merge(&mut incident, &identity);
    for (setting, expected_lines) in [("true", 1), ("false", 0)] {
        let directory = tempfile::TempDir::new().unwrap();
        fs::write(directory.path().join("keys.yaml"), KEYS).unwrap();
        fs::write(directory.path().join("issue.json"), incident.to_string()).unwrap();
        let opsdeck = |args: &[&str]| {
            let mut command = Command::new(env!("CARGO_BIN_EXE_opsdeck"));
            command.args(args).current_dir(&directory).env_clear();
            command.envs([("OPSDECK_DATA_DIR", "data"), ("OPSDECK_LOG_AUDIT_EVENTS", setting)]);
            command
        };
        let imported = opsdeck(&["import", "--file", "issue.json"]).output().unwrap();
        assert!(imported.status.success(), "{imported:?}");
        let server = ServerProcess::start(&mut opsdeck(&[
            "serve",
            "--source",
            "embedded",
            "--api-keys-file",
            "keys.yaml",
        ]))
        .await;
        server.wait_until_ready().await;
        let send = |method, target, body| client::send(server.address, method, target, &[("x-api-key", ADMIN)], body);
        let body = r#"{"resolution": "leak of\npassword=hunter2"}"#;
        let resolved = send("POST", "/api/v1/incidents/cart/resolve", body).unwrap();
        assert_eq!(resolved.status, 200, "{resolved:?}");

        let mut event = send("GET", "/api/v1/audit", "").unwrap().body["items"][0].clone();
        // The log keeps its order, so a line of the event comes before that of a later request.
        send("GET", "/api/v1/whoami", "").unwrap();
        wait_until("the log is written", async || server.log().contains("/whoami")).await;
        json_patch::merge(&mut event, &json!({"level": "INFO", "message": "audit event"}));
        let log = server.log();
        let lines: Vec<Value> = log.lines().filter_map(|line| line.parse().ok()).collect();
        assert_eq!(lines, vec![event.clone(); expected_lines], "{log}");
        assert!(event["detail"].as_str().unwrap().contains("password=***"), "{event}");
    }
}
