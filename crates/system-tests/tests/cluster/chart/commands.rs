//! Runs the commands of the install guide and of the settings, with `helm template`.

use super::{environment, objects};
use crate::helm::{helm, render};
use opsdeck_server::state::{Feature, Installation};
use serde_json::Value;
use std::process::Command;

const WEBHOOK: &str = "https://hooks.slack.example/services/T/B/x";

fn run(command: &str) -> Vec<Value> {
    let command = command.replace("--reset-then-reuse-values", "");
    let script = format!(r#"helm() {{ shift; "$HELM" template --kube-version 1.34.0 "$@"; }}; {command}"#);
    let output = Command::new("sh")
        .args(["-c", &script])
        .current_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../.."))
        .env("HELM", helm().get_program())
        .envs([
            ("SLACK_WEBHOOK_URL", WEBHOOK),
            ("MODEL_URL", "https://llm.example.com/v1"),
            ("CHANNEL", "shop"),
            ("MODEL", "small"),
            ("INSTANCE_NAMESPACES", "ai,chat"),
            ("PUBLIC_URL", "https://ops.example.com"),
            ("ISSUER", "https://sso.example.com"),
            ("CLIENT_ID", "1234"),
            ("ADMIN_GROUP", "site reliability"),
        ])
        .output()
        .unwrap();
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{command}: {errors}");
    serde_saphyr::from_multiple(&String::from_utf8_lossy(&output.stdout)).unwrap()
}

#[test]
#[ignore = "needs helm"]
fn first_command_of_install_guide_renders() {
    let guide = include_str!("../../../../../docs/how-to/install.md");
    let objects = run(guide.split("```").nth(1).unwrap().trim_start_matches("sh\n"));
    for expected in [
        ("OPSDECK_REMEDIATION", "configmaps"),
        ("OPSDECK_CLUSTER_NAME", "production"),
        ("OPSDECK_PUBLIC_URL", "https://ops.example.com"),
        ("OPSDECK_SLACK_WEBHOOK_URL", "opsdeck-slack-webhook"),
    ] {
        assert!(environment(&objects).contains(&expected), "{expected:?}");
    }
    let secret = objects
        .iter()
        .find(|it| it["metadata"]["name"] == "opsdeck-slack-webhook");
    let url: k8s_openapi::ByteString = serde_json::from_value(secret.unwrap()["data"]["url"].clone()).unwrap();
    assert_eq!(url.0, WEBHOOK.as_bytes());
}

#[test]
#[ignore = "needs helm"]
fn commands_of_settings_turn_features_on() {
    let installation = Installation {
        namespace: "tools".into(),
        release: Some("blue".into()),
        ..Installation::default()
    };
    for (feature, expected) in [
        (Feature::FIXES, ("OPSDECK_REMEDIATION", "workloads")),
        (
            Feature::SLACK,
            ("OPSDECK_SLACK_WEBHOOK_URL", "blue-opsdeck-slack-webhook"),
        ),
        (
            Feature::SLACK_CHANNEL,
            ("OPSDECK_SLACK_CHANNELS_DIR", "/etc/opsdeck/slack-channels"),
        ),
        (Feature::MODEL, ("OPSDECK_MODEL", "small")),
        (Feature::MCP, ("OPSDECK_MCP", "true")),
        (Feature::INSTANCES, ("OPSDECK_MANAGE_INSTANCES", "ai,chat")),
        (Feature::SIGN_ON, ("OPSDECK_OIDC_CLIENT_ID", "1234")),
        (
            Feature::CONFIG_MAPS,
            ("OPSDECK_SERVICE_URL", "http://blue-opsdeck.tools.svc:8090"),
        ),
    ] {
        let objects = run(&installation.turn_on(feature).unwrap());
        assert!(environment(&objects).contains(&expected), "{expected:?}");
    }
}

#[test]
#[ignore = "needs helm"]
fn server_gets_its_release_and_deployment() {
    let objects = objects("fullnameOverride: deck");
    for expected in [("OPSDECK_HELM_RELEASE", "opsdeck"), ("OPSDECK_DEPLOYMENT", "deck")] {
        assert!(environment(&objects).contains(&expected), "{expected:?}");
    }
}

#[test]
#[ignore = "needs helm"]
fn two_slack_urls_are_refused() {
    let values = format!("notifications: {{slack: {{secretName: slack, webhookUrl: '{WEBHOOK}'}}}}");
    assert!(render("opsdeck", "ops", &values).unwrap_err().contains("set twice"));
}

#[test]
#[ignore = "needs helm"]
fn values_of_team_guide_render() {
    let guide = include_str!("../../../../../docs/how-to/teams.md");
    let mut blocks = guide.split("```").filter_map(|it| it.strip_prefix("yaml\n"));
    let objects = objects(blocks.find(|it| it.contains("onCall:")).unwrap());
    for expected in [
        ("OPSDECK_WEEKLY_REVIEW", "Monday 09:00"),
        ("OPSDECK_ON_CALL", "/etc/opsdeck/on-call/on-call.yaml"),
    ] {
        assert!(environment(&objects).contains(&expected), "{expected:?}");
    }
    let secret = objects.iter().find(|it| it["metadata"]["name"] == "opsdeck-on-call");
    let file: k8s_openapi::ByteString =
        serde_json::from_value(secret.unwrap()["data"]["on-call.yaml"].clone()).unwrap();
    let calendars: opsdeck_controllers::on_call::Calendars = serde_saphyr::from_slice(&file.0).unwrap();
    assert_eq!(calendars.mistake(), None);
}

#[test]
#[ignore = "needs helm"]
fn server_accepts_values_of_silences_guide() {
    let guide = include_str!("../../../../../docs/how-to/silences.md");
    let values = guide.split("```").find_map(|it| it.strip_prefix("yaml\n")).unwrap();
    let objects = objects(&format!("{values}ownerLabel: squad"));
    let variables = environment(&objects);
    assert!(variables.contains(&("OPSDECK_OWNER_LABEL", "squad")));
    let (name, silences) = variables.iter().find(|it| it.0 == "OPSDECK_SILENCES").unwrap();
    for (silences, is_valid) in [
        ((*silences).to_owned(), true),
        (silences.replace("Sunday", "Sundy"), false),
    ] {
        let mut command = Command::new(crate::OPSDECK);
        command
            .args(["config", "check", "--source=embedded"])
            .env(name, silences);
        let output = command.output().unwrap();
        assert_eq!(output.status.success(), is_valid, "{output:?}");
    }
}
