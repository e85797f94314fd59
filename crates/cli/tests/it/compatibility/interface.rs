//! Lists the commands, variables and metrics, for the snapshot and for the generated docs.

use super::repository_path;
use clap::{Arg, CommandFactory as _};
use opsdeck::cli::Cli;
use opsdeck_server::telemetry::metrics::Metrics;
use regex::Regex;
use serde_json::json;
use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::Path,
    time::Duration,
};

/// The environment variables that belong to no flag.
pub(crate) const OTHER_VARIABLES: [(&str, &str); 18] = [
    (
        "CHATCLI_GRPC_TLS_CA",
        "PEM file with the CA of Instances whose TLS Secret has no `ca.crt`.",
    ),
    (
        "CHATCLI_OPERATOR_DEV_MODE",
        "`true`, `t` or `1` makes every caller an admin until there are API keys.",
    ),
    ("CLICOLOR_FORCE", "Turns colour on in a pipe, unless it is `0`."),
    (
        "HOME",
        "Base of the default data directory and of the default kubeconfig.",
    ),
    ("HOSTNAME", "Names this replica in the Lease."),
    (
        "KUBECONFIG",
        "Paths of kubeconfigs. Makes `--source auto` use the cluster.",
    ),
    (
        "KUBERNETES_SERVICE_HOST",
        "Set in a pod. Makes `--source auto` use the cluster, with the service account.",
    ),
    (
        "KUBERNETES_SERVICE_PORT",
        "Set in a pod. The pod of a coding agent checks that it cannot reach this port.",
    ),
    (
        "OPSDECK_RUN_TOKEN",
        "Set by Opsdeck in the pod of a coding agent, for its own containers.",
    ),
    ("NO_COLOR", "Turns colour off."),
    ("OPSDECK_API_KEY", "Key for the commands with `--server`."),
    (
        "OPSDECK_EXTRA_CA_FILE",
        "PEM file with additional CA certificates of `--server`, and in a pod of the API server.",
    ),
    (
        "OPSDECK_MODEL_KEY",
        "Key for `--model-url`, instead of `--model-key-file`.",
    ),
    (
        "POD_NAMESPACE",
        "Namespace of the API keys and the Lease. Default: that of the service account.",
    ),
    ("RUST_LOG", "Log filter, such as `warn,opsdeck=debug`."),
    ("TERM", "`dumb` turns colour off."),
    ("XDG_DATA_HOME", "Base of the default data directory."),
    ("XDG_STATE_HOME", "Base of the file of `opsdeck login`."),
];

pub(crate) struct Command {
    /// The words that select the command, such as `opsdeck config check`.
    pub(crate) name: String,
    pub(crate) about: String,
    pub(crate) has_subcommands: bool,
    pub(crate) flags: Vec<Flag>,
    /// The heading of each flag in `--help`. It is no part of a flag, which commands can share.
    pub(crate) headings: Vec<Option<String>>,
}

#[derive(PartialEq)]
pub(crate) struct Flag {
    /// The long name or the name of a positional argument, then the short name and the aliases.
    pub(crate) names: Vec<String>,
    /// None for a switch or a positional argument.
    pub(crate) value_name: Option<String>,
    pub(crate) values: Vec<String>,
    pub(crate) default: Option<String>,
    pub(crate) variable: Option<String>,
    pub(crate) help: String,
    pub(crate) is_hidden: bool,
    pub(crate) is_required: bool,
}

pub(crate) struct Metric {
    pub(crate) name: String,
    pub(crate) kind: String,
    pub(crate) help: String,
    /// The labels by the name of the sample, which has a suffix such as `_total`.
    pub(crate) samples: BTreeMap<String, BTreeSet<String>>,
}

impl From<&Arg> for Flag {
    fn from(arg: &Arg) -> Self {
        let value_name = arg.get_value_names().and_then(|names| names.first());
        let value_name = value_name.map(ToString::to_string).unwrap_or_default();
        let long = arg.get_long().map_or(value_name.clone(), |name| format!("--{name}"));
        let shorts = arg
            .get_short()
            .into_iter()
            .chain(arg.get_all_short_aliases().unwrap_or_default());
        let aliases = arg.get_all_aliases().unwrap_or_default();
        let names = [long]
            .into_iter()
            .chain(shorts.map(|name| format!("-{name}")))
            .chain(aliases.iter().map(|name| format!("--{name}")));
        let takes_value = arg.get_action().takes_values();
        let values = if takes_value {
            arg.get_possible_values()
        } else {
            Vec::new()
        };
        let values = values.iter().flat_map(|value| value.get_name_and_aliases());
        let default = arg.get_default_values().first().filter(|value| !value.is_empty());
        Self {
            names: names.collect(),
            value_name: (takes_value && !arg.is_positional()).then_some(value_name),
            values: values.map(String::from).collect(),
            default: default.map(|value| value.to_string_lossy().into()),
            variable: arg.get_env().map(|name| name.to_string_lossy().into()),
            help: arg.get_help().map(ToString::to_string).unwrap_or_default(),
            is_hidden: arg.is_hide_set(),
            is_required: arg.is_required_set(),
        }
    }
}

/// Returns `opsdeck` and all its subcommands, each also under its aliases.
pub(crate) fn commands() -> Vec<Command> {
    fn add(command: &clap::Command, name: &str, commands: &mut Vec<Command>) {
        commands.push(Command {
            name: name.to_owned(),
            about: command.get_about().map(ToString::to_string).unwrap_or_default(),
            has_subcommands: command.has_subcommands(),
            flags: command.get_arguments().map(Flag::from).collect(),
            headings: command
                .get_arguments()
                .map(|arg| arg.get_help_heading().map(String::from))
                .collect(),
        });
        for subcommand in command.get_subcommands() {
            for word in [subcommand.get_name()].into_iter().chain(subcommand.get_all_aliases()) {
                add(subcommand, &format!("{name} {word}"), commands);
            }
        }
    }
    let mut commands = Vec::new();
    add(&Cli::command(), "opsdeck", &mut commands);
    commands
}

pub(crate) fn metrics() -> Vec<Metric> {
    // A metric with labels has no sample until a value is recorded.
    let registry = Metrics::default();
    registry.requests.record("GET", 200, Duration::ZERO);
    registry.set_data_age("Issue", Some(0));
    let controller = json!({"name": "approvals", "state": "running", "restarts": 0});
    let report = json!({"leader": true, "operatorActive": false, "controllers": [controller]});
    registry.controllers.set(&serde_json::from_value(report).unwrap());

    let samples = opsdeck_domain::views::metrics::ALL.iter();
    (registry.operator).record(samples.map(|metric| metric.sample(metric.labels, 1.0)));

    let label = Regex::new(r#"(\w+)=""#).unwrap();
    let mut metrics: Vec<Metric> = Vec::new();
    for line in registry.encode().lines() {
        match line.splitn(4, ' ').collect::<Vec<_>>()[..] {
            ["#", "HELP", name, help] => metrics.push(Metric {
                name: name.to_owned(),
                kind: String::new(),
                help: help.trim_end_matches('.').to_owned(),
                samples: BTreeMap::new(),
            }),
            ["#", "TYPE", _, kind] => metrics.last_mut().unwrap().kind = kind.to_owned(),
            ["#", ..] => {}
            _ => {
                let name = line.split(['{', ' ']).next().unwrap().to_owned();
                let labels = metrics.last_mut().unwrap().samples.entry(name).or_default();
                labels.extend(label.captures_iter(line).map(|found| found[1].to_owned()));
            }
        }
    }
    metrics.sort_by(|a, b| a.name.cmp(&b.name));
    metrics
}

/// Appends the Rust files of a directory, without their unit tests.
fn append_sources(directory: &Path, text: &mut String) {
    for entry in fs::read_dir(directory).unwrap() {
        let path = entry.unwrap().path();
        if path.file_stem().is_some_and(|name| name == "tests") {
            continue;
        }
        if path.is_dir() {
            append_sources(&path, text);
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            let source = fs::read_to_string(path).unwrap();
            text.push_str(source.split("#[cfg(test)]\nmod tests {").next().unwrap());
        }
    }
}

#[test]
fn other_variables_match_the_source() {
    let mut source = String::new();
    append_sources(&repository_path("server/src"), &mut source);
    for entry in fs::read_dir(repository_path("crates")).unwrap() {
        let directory = entry.unwrap().path();
        // The crate `instances` reads no variables. It names those of the pods of Instances.
        if directory.is_dir() && !directory.ends_with("testkit") && !directory.ends_with("instances") {
            append_sources(&directory.join("src"), &mut source);
        }
    }
    // Matches `env::var("NAME")`, and constants that hold the name of a variable of Opsdeck.
    let read = Regex::new(r#"\bvar(?:_os)?\("(\w+)"\)|&str = "((?:OPSDECK|CHATCLI)_\w+)""#).unwrap();
    let commands = commands();
    for found in read.captures_iter(&source) {
        let (_, [name]) = found.extract();
        let is_listed = OTHER_VARIABLES.iter().any(|(listed, _)| *listed == name);
        let mut flags = commands.iter().flat_map(|command| &command.flags);
        let is_listed = is_listed || flags.any(|flag| flag.variable.as_deref() == Some(name));
        assert!(is_listed, "Add {name} to OTHER_VARIABLES");
    }
    for (name, _) in OTHER_VARIABLES {
        let needle = match name {
            "RUST_LOG" => "EnvFilter::try_from_default_env".to_owned(),
            _ => format!("\"{name}\""),
        };
        assert!(source.contains(&needle), "{name} is no longer read");
    }
}
