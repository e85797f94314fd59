//! `opsdeck verify -f`: compares manifests with the values that a server knows to have failed.
//!
//! The comparison runs here, so the manifests and their Secrets stay on this machine.

use super::{ServerArgs, client::Client, names::Names};
use crate::cli::{
    diagnose::exit_code,
    print,
    terminal::{to_json, visible},
    verify::VerifyFormat,
};
use axum::BoxError;
use opsdeck_api::{
    Query,
    failed_value::{FAILED_VALUES_PATH, FailedValue},
};
use opsdeck_diagnosis::{FailureText, lowers_failed_limit, sets_failed_value};
use opsdeck_resources::{is_dns_label, manifest};
use serde_json::{Value, json};
use std::{
    collections::BTreeSet,
    fs,
    io::{self, Read as _},
    path::{Path, PathBuf},
    process::ExitCode,
};
use tokio::runtime::Runtime;

/// One comparison.
#[derive(Debug)]
pub struct ManifestCheck<'a> {
    pub files: &'a [PathBuf],
    /// Applies to the objects that name none.
    pub namespace: Option<&'a str>,
    pub server: &'a ServerArgs,
    pub is_strict: bool,
    pub format: VerifyFormat,
}

impl ManifestCheck<'_> {
    pub fn run(&self) -> ExitCode {
        let runtime = Runtime::new().map_err(BoxError::from);
        exit_code(runtime.and_then(|runtime| runtime.block_on(self.fails())))
    }

    async fn fails(&self) -> Result<bool, BoxError> {
        let mut objects = Vec::new();
        for file in self.files {
            objects.extend(read(file)?);
        }
        let namespaces = self.namespaces(&objects)?;
        let (client, caller) = Client::connect(self.server).await?;
        // The server would return an empty list, which reads like a pass.
        if let Some(name) = namespaces.iter().find(|it| caller.grants.role_in(it).is_none()) {
            return Err(format!("your key has no role in the namespace {name}. Use a viewer's key for it").into());
        }
        let mut found: Vec<FailedValue> = Vec::new();
        for namespace in namespaces {
            found.extend(known_values(&client, namespace).await?);
        }
        let known = found.len();
        found.retain(|value| objects.iter().any(|object| self.sets(object, value)));
        let is_lowered = |value: &FailedValue| {
            objects
                .iter()
                .any(|it| self.sets(it, value) && lowers_failed_limit(it, value))
        };
        let texts = found.iter().flat_map(|value| describe(value, is_lowered(value)));
        let mut lines: Vec<_> = texts.map(|line| visible(&line)).collect();
        let count = objects.len();
        if found.is_empty() {
            lines.push(format!(
                "These manifests set no value that has failed before. Objects: {count}, known values: {known}."
            ));
        }
        print(&match self.format {
            VerifyFormat::Text => lines.join("\n") + "\n",
            // An indented block keeps the values from being read as Markdown.
            VerifyFormat::Markdown => format!("    {}\n", lines.join("\n").replace('\n', "\n    ")),
            VerifyFormat::Json => {
                let report = json!({"objects": count, "knownValues": known, "failedValues": found});
                to_json(&report)?
            }
        })?;
        Ok(self.is_strict && !found.is_empty())
    }

    fn namespace_of<'o>(&'o self, object: &'o Value) -> Option<&'o str> {
        let own = object["metadata"]["namespace"].as_str().filter(|name| !name.is_empty());
        own.or(self.namespace)
    }

    fn namespaces<'o>(&'o self, objects: &'o [Value]) -> Result<BTreeSet<&'o str>, BoxError> {
        let needs_namespace = |object: &&Value| object["spec"]["selector"].is_object() || object["kind"] == "ConfigMap";
        let namespaces: BTreeSet<_> = objects.iter().filter_map(|it| self.namespace_of(it)).collect();
        let mut namespaced = objects.iter().filter(needs_namespace);
        if namespaces.is_empty() || namespaced.any(|it| self.namespace_of(it).is_none()) {
            return Err("some of the manifests name no namespace. Add --namespace".into());
        }
        if let Some(name) = namespaces.iter().find(|name| !is_dns_label(name)) {
            return Err(format!("invalid namespace {name:?}. Check --namespace and the manifests").into());
        }
        Ok(namespaces)
    }

    fn sets(&self, object: &Value, value: &FailedValue) -> bool {
        let own = &value.resource;
        object["kind"] == own.kind
            && object["metadata"]["name"] == own.name
            && self.namespace_of(object) == Some(own.namespace.as_str())
            && sets_failed_value(object, value)
    }
}

async fn known_values(client: &Client, namespace: &str) -> Result<Vec<FailedValue>, BoxError> {
    let query = Query::default().with("namespace", namespace);
    let values: Vec<FailedValue> = client.list(FAILED_VALUES_PATH, query).await?;
    // A misspelled namespace has no values either, which would read like a pass.
    if values.is_empty() {
        let names = Names {
            namespace: Some(namespace),
            ..Names::default()
        };
        names.warn_if_unknown(client).await;
    }
    Ok(values)
}

fn read(file: &Path) -> Result<Vec<Value>, BoxError> {
    let (name, bytes) = if file == Path::new("-") {
        let mut bytes = Vec::new();
        let read = io::stdin().read_to_end(&mut bytes);
        ("standard input".into(), read.map(|_| bytes))
    } else {
        (file.display().to_string(), fs::read(file))
    };
    let bytes = bytes.map_err(|error| format!("cannot read {name}: {error}"))?;
    let mut objects = manifest::read_applied(&bytes).map_err(|error| format!("cannot read {name}: {error}"))?;
    objects.retain(|it| it["kind"].is_string() && it["metadata"].is_object());
    if objects.is_empty() {
        return Err(format!("{name} has no Kubernetes objects. Check the command that renders them").into());
    }
    Ok(objects)
}

fn describe(value: &FailedValue, is_lowered: bool) -> [String; 2] {
    let FailureText { cause, repair, failed } = FailureText::new(value);
    let again = match failed {
        _ if is_lowered => "These manifests set an even lower limit.".into(),
        Some(failed) => format!("These manifests set {failed} again."),
        None => "These manifests bring that back.".into(),
    };
    let object = &value.resource;
    [
        format!("{} {}: {cause}", object.kind, object.name),
        format!("{repair} {again}"),
    ]
}
