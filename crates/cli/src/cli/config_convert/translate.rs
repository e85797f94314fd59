//! Translates the values of the ChatCLI operator's chart, with the table that our chart also uses.

use axum::BoxError;
use serde::Deserialize;
use serde_json::{Map, Value, json};
use std::{collections::BTreeMap, mem::discriminant, num::NonZeroU16, path::Path, slice};

const TABLE: &str = include_str!("../../../../../deploy/chart/files/operator-values.yaml");
const DEFAULTS: &str = include_str!("../../../../../deploy/chart/values.yaml");

/// Each value of the input is in `values`, `dropped` or `empty`.
#[derive(Debug, Default)]
pub(super) struct Translation {
    pub(super) values: Value,
    pub(super) dropped: Vec<String>,
    pub(super) changed: Vec<String>,
    pub(super) empty: Vec<String>,
}

#[derive(Debug, Deserialize)]
struct Row {
    to: Option<String>,
    #[serde(rename = "as")]
    conversion: Option<Conversion>,
    note: Option<String>,
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Conversion {
    /// Joins a list with commas.
    Text,
    /// Adds ports to the default ones.
    Ports,
    /// Finds the Secret that is mounted at `certFile` and `keyFile`.
    Secret,
    /// Translates each variable by its own row.
    Variables,
}

struct Translator<'a> {
    table: &'a BTreeMap<String, Row>,
    defaults: Value,
    input: Value,
    /// The path in the input, by the path in the result.
    sources: BTreeMap<&'a str, String>,
    result: Translation,
}

pub(super) fn translate(input: &Map<String, Value>) -> Result<Translation, BoxError> {
    let table = serde_saphyr::from_str(TABLE)?;
    let mut translator = Translator {
        table: &table,
        defaults: serde_saphyr::from_str(DEFAULTS)?,
        input: input.clone().into(),
        sources: BTreeMap::new(),
        result: Translation {
            values: json!({}),
            ..Translation::default()
        },
    };
    // As in the operator's pod, extraEnv overrides the other values.
    let mut entries = Vec::from_iter(input);
    entries.sort_by_key(|(key, _)| (*key == "extraEnv", *key));
    for (key, value) in entries {
        translator.visit(key, value);
    }
    Ok(translator.result)
}

impl<'a> Translator<'a> {
    fn visit(&mut self, path: &str, value: &Value) {
        let prefix = format!("{path}.");
        match (self.table.get(path), value) {
            _ if is_empty(value) => self.result.empty.push(path.into()),
            (Some(row), _) => self.apply(path, row, value),
            (None, Value::Object(members)) if self.table.keys().any(|known| known.starts_with(&prefix)) => {
                for (key, member) in members {
                    self.visit(&format!("{prefix}{key}"), member);
                }
            }
            (None, _) => self.leave_out(path, "Not a known value of the operator's chart."),
        }
    }

    fn apply(&mut self, path: &str, row: &'a Row, value: &Value) {
        let Some(to) = &row.to else {
            return self.leave_out(path, row.note.as_deref().unwrap_or_default());
        };
        let default = to.split('.').fold(&self.defaults, |value, key| &value[key]);
        let converted = match row.conversion {
            None => with_type_of(default, value),
            Some(Conversion::Text) => Some(Vec::from_iter(items(value).iter().map(text)).join(",").into()),
            Some(Conversion::Ports) => with_ports(default, value),
            Some(Conversion::Secret) => mounted_secret(&self.input, value),
            Some(Conversion::Variables) => {
                return items(value).iter().for_each(|variable| self.add_variable(variable));
            }
        };
        let Some(converted) = converted else {
            return self.leave_out(path, &format!("Cannot convert this form. Set {to} yourself."));
        };
        *to.split('.')
            .fold(&mut self.result.values, |value, key| &mut value[key]) = converted;
        if let Some(earlier) = self.sources.insert(to, path.into()) {
            self.leave_out(&earlier, &format!("{path} overrides it."));
        }
        self.result
            .changed
            .extend(row.note.iter().map(|note| format!("{path}: {note}")));
    }

    fn add_variable(&mut self, variable: &Value) {
        let Some(name) = variable["name"].as_str() else {
            return self.leave_out("extraEnv", "Each entry needs a name and a value.");
        };
        // The variables of proxies also exist in lower case.
        let (path, upper) = (format!("extraEnv.{name}"), name.to_ascii_uppercase());
        let (table, target) = (self.table, Some(format!("env.{upper}")));
        let row = table.get(&format!("extraEnv.{upper}"));
        match row.or_else(|| table.values().find(|row| row.to == target)) {
            None => self.leave_out(&path, "If `opsdeck serve --help` names this variable, set it in env."),
            Some(_) if !variable["valueFrom"].is_null() => self.leave_out(&path, "env has no valueFrom."),
            Some(_) if variable["value"].is_null() => self.result.empty.push(path),
            Some(row) => self.apply(&path, row, &variable["value"]),
        }
    }

    fn leave_out(&mut self, path: &str, reason: &str) {
        self.result.dropped.push(format!("{path}: {reason}"));
    }
}

fn is_empty(value: &Value) -> bool {
    match value {
        Value::Array(items) => items.is_empty(),
        // Other members count even if they are empty, such as a label without a value.
        Value::Object(members) => members
            .iter()
            .all(|(key, path)| key.ends_with("File") && is_empty(path)),
        _ => value.is_null() || value == "",
    }
}

/// Returns None for another type. All numbers are ports or replicas, which may not be zero.
fn with_type_of(default: &Value, value: &Value) -> Option<Value> {
    match default {
        Value::Number(_) => positive(value),
        _ => (default.is_null() || discriminant(value) == discriminant(default)).then(|| value.clone()),
    }
}

fn positive(value: &Value) -> Option<Value> {
    Some(text(value).parse::<NonZeroU16>().ok()?.get().into())
}

fn items(value: &Value) -> &[Value] {
    value.as_array().map_or(slice::from_ref(value), Vec::as_slice)
}

fn text(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

/// Returns None for ranges, named ports and UDP, which our chart cannot open.
fn with_ports(default: &Value, added: &Value) -> Option<Value> {
    let mut ports = items(default).to_vec();
    for entry in items(added) {
        if entry.get("protocol").is_some_and(|name| name != "TCP") || entry.get("endPort").is_some() {
            return None;
        }
        let port = positive(entry.get("port").unwrap_or(entry))?;
        if !ports.contains(&port) {
            ports.push(port);
        }
    }
    Some(ports.into())
}

/// Returns None unless the files are the entries `tls.crt` and `tls.key` of one Secret.
fn mounted_secret(input: &Value, files: &Value) -> Option<Value> {
    let path = |value: &Value| Path::new(value.as_str().unwrap_or_default()).to_owned();
    let mount = items(&input["extraVolumeMounts"]).iter().find(|mount| {
        let directory = path(&mount["mountPath"]);
        path(&files["certFile"]) == directory.join("tls.crt") && path(&files["keyFile"]) == directory.join("tls.key")
    })?;
    let mut volumes = items(&input["extraVolumes"]).iter();
    let secret = &volumes.find(|volume| volume["name"] == mount["name"])?["secret"];
    let keeps_names = items(&secret["items"]).iter().all(|item| item["key"] == item["path"]);
    secret.get("secretName").filter(|_| keeps_names).cloned()
}
