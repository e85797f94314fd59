//! Compares the files of the chart and the Dockerfile with the binary.

use clap::CommandFactory as _;
use opsdeck::cli::Cli;
use opsdeck_api::controller::{ControllerReport, ControllerState, ControllerStatus};
use opsdeck_server::{http::listen::ConnectionLimits, telemetry::metrics::Metrics};
use opsdeck_store::source::kubernetes::WRITE_TIMEOUT;
use serde_json::Value;
use std::{
    collections::BTreeSet,
    fs,
    path::{Path, PathBuf},
};

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..")
}

fn text(path: &str) -> String {
    fs::read_to_string(root().join(path)).unwrap_or_else(|error| panic!("{path}: {error}"))
}

#[test]
fn alerts_and_dashboard_use_existing_metrics() {
    let metrics = Metrics::default();
    metrics.set_data_age("Issue", Some(0));
    metrics.requests.record("GET", 200, std::time::Duration::ZERO);
    metrics.controllers.set(&ControllerReport {
        controllers: vec![ControllerStatus {
            name: "incidents".into(),
            state: ControllerState::Running,
            restarts: 0,
            message: "".into(),
            namespaces: Vec::new(),
        }],
        ..ControllerReport::default()
    });
    let encoded = metrics.encode();
    let exported: BTreeSet<_> = encoded
        .lines()
        .filter_map(|line| line.split(['{', ' ']).next())
        .collect();
    let alerts: Value = serde_saphyr::from_str(&text("deploy/chart/files/alerts.yaml")).unwrap();
    let dashboard: Value = serde_json::from_str(&text("deploy/chart/files/dashboard.json")).unwrap();
    let groups = alerts["groups"].as_array().unwrap().iter();
    let rules: Vec<_> = groups.flat_map(|group| group["rules"].as_array().unwrap()).collect();
    let panels = dashboard["panels"].as_array().unwrap().iter();
    let targets = panels.flat_map(|panel| panel["targets"].as_array().unwrap());
    let recorded: BTreeSet<_> = rules.iter().filter_map(|rule| rule["record"].as_str()).collect();
    for expression in rules
        .iter()
        .copied()
        .chain(targets)
        .map(|entry| entry["expr"].as_str().unwrap())
    {
        let words = expression.split(|c: char| !c.is_alphanumeric() && c != '_' && c != ':');
        let names: Vec<_> = words.filter(|word| word.starts_with("opsdeck")).collect();
        assert!(!names.is_empty(), "{expression}");
        for name in names {
            assert!(
                recorded.contains(name) || exported.contains(name),
                "{name} in {encoded}"
            );
        }
        if let Some((_, bucket)) = expression.split_once("le=\"") {
            let bucket = format!("le=\"{}\"", bucket.split('"').next().unwrap());
            assert!(encoded.contains(&bucket), "{bucket} in {encoded}");
        }
    }
}

/// Returns the rest of each Dockerfile line after `word`. Skips comments.
fn arguments_of<'a>(dockerfile: &'a str, word: &str) -> Vec<&'a str> {
    let instructions = dockerfile.lines().filter(|line| !line.starts_with('#'));
    let rests: Vec<_> = instructions
        .filter_map(|line| {
            line.split_once(word)
                .map(|(_, rest)| rest.trim_end_matches('\\').trim())
        })
        .collect();
    assert!(!rests.is_empty(), "{word}");
    rests
}

#[test]
fn dockerfile_uses_existing_targets() {
    let (dockerfile, makefile, ignored) = (text("Dockerfile"), text("Makefile"), text(".dockerignore"));
    for word in arguments_of(&dockerfile, "make ") {
        assert!(makefile.contains(&format!("\n{word}:")), "make {word}");
    }
    for script in arguments_of(&dockerfile, "RUN scripts/") {
        let (script, argument) = script.split_once(' ').unwrap();
        assert!(
            text(&format!("scripts/{script}")).contains(&format!("\nfor_{argument}() ")),
            "{script} {argument}"
        );
    }
    for copied in arguments_of(&dockerfile, "COPY ") {
        let mut sources: Vec<_> = copied.split_whitespace().collect();
        sources.pop();
        if sources[0].starts_with("--from") {
            continue;
        }
        for source in sources {
            assert!(root().join(source).exists(), "{source}");
            assert!(
                !ignored.lines().any(|line| line == source),
                "{source} is in .dockerignore"
            );
        }
    }
    let cli = Cli::command();
    for command in arguments_of(&dockerfile, "CMD ") {
        let words: Vec<String> = serde_json::from_str(command).unwrap();
        let command = words.last().unwrap();
        assert!(cli.find_subcommand(command).is_some(), "opsdeck {command}");
    }
}

#[test]
fn grace_period_covers_shutdown() {
    let values: Value = serde_saphyr::from_str(&text("deploy/chart/values.yaml")).unwrap();
    let seconds = |name: &str| values[name].as_u64().unwrap();
    let needed = ConnectionLimits::default().shutdown_timeout + WRITE_TIMEOUT;
    assert!(seconds("drainSeconds") + needed.as_secs() < seconds("terminationGracePeriodSeconds"));
}

#[test]
fn chart_matches_image() {
    let chart: Value = serde_saphyr::from_str(&text("deploy/chart/Chart.yaml")).unwrap();
    assert_eq!(
        (&chart["version"], &chart["appVersion"]),
        (&env!("CARGO_PKG_VERSION").into(), &env!("CARGO_PKG_VERSION").into())
    );
    let deployment = text("deploy/chart/templates/deployment.yaml");
    let dockerfile = text("Dockerfile");
    let user = dockerfile
        .lines()
        .find_map(|line| line.strip_prefix("USER "))
        .expect("a user");
    assert!(dockerfile.contains("\nENV OPSDECK_ALL_INTERFACES=true\n"));
    let (user, group) = user.split_once(':').unwrap();
    assert!(deployment.contains(&format!("runAsUser: {user}\n        runAsGroup: {group}\n")));
}
