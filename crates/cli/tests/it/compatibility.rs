//! The promises of `docs/how-to/upgrade.md`: nothing leaves the interface unnoticed, and stored data
//! opens whole.

mod api;
mod dashboards;
pub(crate) mod interface;
mod stored_data;

use interface::{Flag, commands, metrics};
use serde_json::Value;
use std::{
    collections::BTreeSet,
    env, fs,
    path::{Path, PathBuf},
};

type Entries = BTreeSet<String>;

/// Returns whether `make generate` runs the tests.
pub(crate) fn is_update() -> bool {
    env::var_os("OPSDECK_UPDATE").is_some_and(|value| value == "1")
}

/// Returns the path of a file of the repository.
pub(crate) fn repository_path(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").join(path)
}

pub(crate) fn fixture_path(name: &str) -> PathBuf {
    repository_path("crates/cli/tests/compatibility").join(name)
}

/// Compares the current entries with a snapshot. An update adds entries, and never removes one.
fn check_snapshot(path: &Path, current: &Entries, update: bool) -> Result<(), String> {
    let recorded: Entries = fs::read_to_string(path).unwrap().lines().map(String::from).collect();
    let lines =
        |entries: &mut dyn Iterator<Item = &String>| entries.fold(String::new(), |text, line| text + line + "\n");
    let removed = lines(&mut recorded.difference(current));
    let added = lines(&mut current.difference(&recorded));
    let file = path.file_name().unwrap().display();
    if update && !added.is_empty() {
        fs::write(path, lines(&mut recorded.union(current))).unwrap();
    }
    if !removed.is_empty() {
        Err(format!(
            "Entries of {file} are gone. Restore them, or delete their lines and add a step to CHANGELOG.md:\n{removed}"
        ))
    } else if !added.is_empty() && !update {
        Err(format!("{file} lacks new entries. Run `make generate`:\n{added}"))
    } else {
        Ok(())
    }
}

fn assert_only_grows(name: &str, current: &Entries) {
    if let Err(message) = check_snapshot(&fixture_path(name), current, is_update()) {
        panic!("{message}");
    }
}

/// Follows the references of a JSON Schema or an OpenAPI document.
fn resolve<'a>(document: &'a Value, schema: &'a Value) -> &'a Value {
    match schema["$ref"].as_str() {
        Some(reference) => resolve(document, document.pointer(&reference[1..]).unwrap()),
        None => schema,
    }
}

fn elements(array: &Value) -> impl Iterator<Item = &Value> {
    array.as_array().into_iter().flatten()
}

fn members(object: &Value) -> impl Iterator<Item = (&String, &Value)> {
    object.as_object().into_iter().flatten()
}

/// Adds the path of each member of a schema, such as `.items[].name`. `*` is any key of a map.
fn add_schema_members(document: &Value, schema: &Value, path: &str, entries: &mut Entries) {
    let schema = resolve(document, schema);
    for variant in ["allOf", "anyOf", "oneOf"]
        .iter()
        .flat_map(|key| elements(&schema[key]))
    {
        add_schema_members(document, variant, path, entries);
    }
    for (key, suffix) in [("items", "[]"), ("additionalProperties", ".*")] {
        if let Some(inner) = schema.get(key) {
            add_schema_members(document, inner, &format!("{path}{suffix}"), entries);
        }
    }
    for (name, inner) in members(&schema["properties"]) {
        let path = format!("{path}.{name}");
        add_schema_members(document, inner, &path, entries);
        entries.insert(path);
    }
}

fn flag_entries(command: &str, flag: &Flag) -> Vec<String> {
    let value = if flag.value_name.is_some() { " VALUE" } else { "" };
    let names = flag.names.iter().map(|name| format!("{command} {name}{value}"));
    let name = &flag.names[0];
    let values = flag.values.iter().map(|value| format!("{command} {name}={value}"));
    let default = flag
        .default
        .iter()
        .map(|value| format!("{command} {name} default {value}"));
    names.chain(values).chain(default).collect()
}

#[test]
fn commands_and_flags_only_grow() {
    let mut entries = Entries::new();
    for command in commands() {
        entries.extend(command.flags.iter().flat_map(|flag| flag_entries(&command.name, flag)));
        entries.insert(command.name);
    }
    assert_only_grows("commands.txt", &entries);
}

#[test]
fn variables_only_grow() {
    let others = interface::OTHER_VARIABLES.iter();
    let mut entries: Entries = others.map(|(name, _)| name.to_string()).collect();
    for command in commands() {
        let entry = |flag: &Flag| {
            Some(format!(
                "{} {} {}",
                flag.variable.as_ref()?,
                command.name,
                flag.names[0]
            ))
        };
        entries.extend(command.flags.iter().filter_map(entry));
    }
    assert_only_grows("variables.txt", &entries);
}

#[test]
fn metrics_only_grow() {
    let mut entries = Entries::new();
    for metric in metrics() {
        for (sample, labels) in &metric.samples {
            entries.insert(format!("{sample} {}", metric.kind));
            entries.extend(labels.iter().map(|label| format!("{sample} label {label}")));
        }
    }
    assert_only_grows("metrics.txt", &entries);
}

#[test]
fn chart_values_only_grow() {
    let text = fs::read_to_string(repository_path("deploy/chart/values.schema.json")).unwrap();
    let schema: Value = serde_json::from_str(&text).unwrap();
    let mut entries = Entries::new();
    add_schema_members(&schema, &schema, "", &mut entries);
    assert_only_grows("chart-values.txt", &entries);
}

#[test]
fn custom_resource_fields_only_grow() {
    let manifests = opsdeck_resources::crd_manifests().to_string();
    let mut entries = Entries::new();
    for document in manifests.split("\n---\n").filter(|text| text.contains("spec:")) {
        let definition: Value = serde_saphyr::from_str(document).unwrap();
        let kind = definition["spec"]["names"]["kind"].as_str().unwrap();
        for version in elements(&definition["spec"]["versions"]) {
            let path = format!("{kind} {} ", version["name"].as_str().unwrap());
            add_schema_members(&definition, &version["schema"]["openAPIV3Schema"], &path, &mut entries);
        }
    }
    assert_only_grows("resources.txt", &entries);
}

#[test]
fn update_adds_but_never_removes() {
    let file = tempfile::NamedTempFile::new().unwrap();
    fs::write(file.path(), "--kept\n--old\n").unwrap();
    let check = |entries: &[&str], update| {
        let entries = entries.iter().map(ToString::to_string).collect();
        check_snapshot(file.path(), &entries, update)
    };
    let error = check(&["--kept", "--old", "--new"], false).unwrap_err();
    assert!(error.ends_with("Run `make generate`:\n--new\n"), "{error}");
    for update in [false, true] {
        let error = check(&["--kept", "--new"], update).unwrap_err();
        assert!(error.ends_with("add a step to CHANGELOG.md:\n--old\n"), "{error}");
    }
    assert_eq!(fs::read_to_string(file.path()).unwrap(), "--kept\n--new\n--old\n");
}
