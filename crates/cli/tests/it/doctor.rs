//! The check of the installation, with stand-ins for the model and for Slack.

use opsdeck_testkit::{
    client,
    model::{self, INPUT_TOKENS, ModelStandIn, OUTPUT_TOKENS, Scripted},
    process::ServerProcess,
    receivers::{Mode, Receiver, Vendor},
};
use serde_json::{Value, json};
use std::{fs, process::Command};
use tempfile::TempDir;

const KEYS: &str = "
- {key: root, role: admin, name: root}
- {key: mira, role: operator, name: mira}
- {key: tenant, role: admin, name: tenant, namespaces: [shop]}
";

struct Site {
    server: ServerProcess,
    model: ModelStandIn,
    slack: Receiver,
    _directory: TempDir,
}

fn opsdeck(name: &str) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_opsdeck"));
    command.arg(name).env_clear();
    command
}

impl Site {
    async fn start(args: &[&str]) -> Self {
        let (directory, model) = (TempDir::new().unwrap(), ModelStandIn::start());
        let slack = Receiver::start(Vendor::SlackWebhook).without_rate_limit();
        let script = vec![Scripted::call("", "ping", json!({})), Scripted::conclude("pong")];
        model.set_mode(model::Mode::Script(script));
        fs::write(directory.path().join("keys"), KEYS).unwrap();
        let mut command = opsdeck("serve");
        command.current_dir(&directory).args(args).envs([
            ("OPSDECK_DATA_DIR", "data"),
            ("OPSDECK_API_KEYS_FILE", "keys"),
            ("OPSDECK_MODEL", model::NAME),
            ("OPSDECK_MODEL_KEY", model::KEY),
            ("OPSDECK_MODEL_URL", model.url().as_str()),
            ("OPSDECK_SLACK_WEBHOOK_URL", slack.url().as_str()),
            ("OPSDECK_ALLOWED_NETWORKS", "127.0.0.1"),
        ]);
        Self {
            server: ServerProcess::start(&mut command).await,
            model,
            slack,
            _directory: directory,
        }
    }

    /// Returns the exit code and the standard output.
    fn doctor(&self, key: &str, args: &[&str]) -> (i32, String) {
        let mut command = opsdeck("doctor");
        command.arg(format!("--server=http://{}", self.server.address));
        let output = command.env("OPSDECK_API_KEY", key).args(args).output().unwrap();
        (output.status.code().unwrap(), String::from_utf8(output.stdout).unwrap())
    }

    #[track_caller]
    fn assert_part(&self, args: &[&str], part: &str, state: &str, words: &str) {
        let (code, text) = self.doctor("root", &[&["--output=json"], args].concat());
        let report: Value = serde_json::from_str(&text).unwrap();
        let mut checks = report["checks"].as_array().unwrap().iter();
        let check = checks.find(|check| check["part"] == part).unwrap();
        assert_eq!(check["state"], state, "{text}");
        assert!(check["message"].as_str().unwrap().contains(words), "{text}");
        assert_eq!(code, i32::from(state == "failed"), "{text}");
        assert!(!text.contains(model::KEY) && !text.contains(self.slack.secret()));
    }

    fn send(&self, method: &str, path: &str) -> client::TestResponse {
        client::send(self.server.address, method, path, &[("x-api-key", "root")], "").unwrap()
    }
}

#[tokio::test]
async fn messages_are_sent_only_on_request() {
    let site = Site::start(&[]).await;
    site.assert_part(&[], "channels", "warning", "Nothing was sent");
    assert!(site.slack.requests().is_empty());
    site.assert_part(&["--send-messages"], "channels", "works", "accepted");
    assert_eq!(site.slack.requests().len(), 1);
    site.slack.set_mode(Mode::Status(503));
    site.assert_part(&["--send-messages"], "channels", "failed", "503");
}

#[tokio::test]
async fn model_must_call_a_tool() {
    let site = Site::start(&[]).await;
    site.assert_part(&[], "model", "works", "accepts its result");
    assert_eq!(site.model.requests()[1]["messages"][3]["role"], "tool");
    let settings = site.send("GET", "/api/v1/model").body;
    assert_eq!(settings["spec"]["usedTokens"], 2 * (INPUT_TOKENS + OUTPUT_TOKENS));
    site.model
        .set_mode(model::Mode::Script(vec![Scripted::conclude("Hello")]));
    site.assert_part(&[], "model", "warning", "has called no tool");
    let refusal = json!({"error": {"message": format!("wrong key {}", model::KEY)}});
    site.model.set_mode(model::Mode::Status(401, refusal.to_string()));
    site.assert_part(&[], "model", "failed", "--model-key-file");
}

#[tokio::test]
async fn model_is_not_asked_without_budget() {
    let site = Site::start(&["--model-daily-tokens=1000"]).await;
    site.assert_part(&[], "model", "warning", "--model-daily-tokens");
    assert!(site.model.requests().is_empty());
}

#[tokio::test]
async fn only_cluster_admins_run_the_check() {
    let site = Site::start(&[]).await;
    for key in ["mira", "tenant"] {
        assert_eq!(site.doctor(key, &["--send-messages"]), (2, String::new()));
    }
    assert!(site.model.requests().is_empty() && site.slack.requests().is_empty());
    let (_, text) = site.doctor("root", &[]);
    assert!(text.contains("Git\n  Off     Incidents name no commits."), "{text}");
}

#[tokio::test]
async fn room_is_shown_to_cluster_roles() {
    let site = Site::start(&[]).await;
    let (_, text) = site.doctor("root", &["--output=json"]);
    assert!(
        text.contains("three days of history") && text.contains("--keep-incidents 90d"),
        "{text}"
    );
    for (key, outlook) in [("mira", json!("unknown")), ("tenant", Value::Null)] {
        let response = client::send(
            site.server.address,
            "GET",
            "/api/v1/retention",
            &[("x-api-key", key)],
            "",
        );
        let settings = response.unwrap().body["spec"].take();
        assert_eq!(settings["dryRun"], false);
        assert_eq!(settings["objectRoom"]["outlook"], outlook);
    }
}

#[tokio::test]
async fn results_are_translated() {
    let site = Site::start(&[]).await;
    let [english, translated] =
        ["en", "pt-BR"].map(|lang| site.send("POST", &format!("/api/v1/doctor?lang={lang}")).body);
    for (index, check) in english["spec"]["checks"].as_array().unwrap().iter().enumerate() {
        assert_ne!(check["message"], translated["spec"]["checks"][index]["message"]);
    }
}
