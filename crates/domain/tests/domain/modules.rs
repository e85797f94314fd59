//! The imports between the top-level modules of this crate run one way.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::{Path, PathBuf},
};

/// Returns the code of a file or folder without its tests.
fn code(path: &Path) -> String {
    if path.is_dir() {
        let entries = fs::read_dir(path).unwrap();
        return entries.map(|entry| code(&entry.unwrap().path())).collect();
    }
    if path.ends_with("tests.rs") {
        return String::new();
    }
    let text = fs::read_to_string(path).unwrap();
    text.split("#[cfg(test)]\nmod tests {").next().unwrap().to_owned()
}

/// Returns the first name of each path that starts with `crate::`.
fn imports(code: &str) -> BTreeSet<String> {
    let mut names = BTreeSet::new();
    for path in code.split("crate::").skip(1) {
        let (mut depth, mut starts) = (0, vec![0]);
        for (index, character) in path.char_indices() {
            depth += i32::from(character == '{') - i32::from(character == '}');
            match (depth, character) {
                (0, _) => break,
                (1, '{' | ',') => starts.push(index + 1),
                _ => {}
            }
        }
        let name = |start: usize| {
            path[start..]
                .trim_start()
                .split(|c: char| !c.is_alphanumeric() && c != '_')
                .next()
        };
        names.extend(starts.into_iter().filter_map(name).map(str::to_owned));
    }
    names.remove("");
    names
}

#[test]
fn nested_imports_are_read() {
    let found = imports("use crate::{a::{b::{c, d}, e}, f as g,};\nfn h() { crate::i::j() }");
    assert_eq!(Vec::from_iter(found), ["a", "f", "i"]);
}

#[test]
fn modules_have_no_import_cycle() {
    let mut graph: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    for entry in fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/src")).unwrap() {
        let path = entry.unwrap().path();
        let module = path.file_stem().unwrap().to_str().unwrap().to_owned();
        let others = imports(&code(&path)).into_iter().filter(|other| *other != module);
        graph.entry(module.clone()).or_default().extend(others);
    }
    // A module on a cycle imports another of the remaining ones, and is imported by one.
    loop {
        let before = graph.clone();
        graph.retain(|module, imports| {
            imports.retain(|other| before.contains_key(other));
            !imports.is_empty() && before.values().any(|imports| imports.contains(module))
        });
        if graph == before {
            break;
        }
    }
    assert!(graph.is_empty(), "these modules import each other: {graph:#?}");
}

/// Returns the Rust files below a folder, without its tests.
fn sources(path: &Path) -> Vec<PathBuf> {
    if path.ends_with("tests") || path.ends_with("tests.rs") {
        return Vec::new();
    }
    if path.is_dir() {
        let entries = fs::read_dir(path).unwrap();
        return entries.flat_map(|entry| sources(&entry.unwrap().path())).collect();
    }
    Vec::from_iter(
        path.extension()
            .is_some_and(|extension| extension == "rs")
            .then(|| path.to_owned()),
    )
}

#[test]
fn only_one_module_names_incident_annotations() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2).unwrap();
    let declarations = code(&root.join("crates/resources/src/issue.rs"));
    let (_, declarations) = declarations.split_once("pub mod annotation {").unwrap();
    let (declarations, _) = declarations.split_once("\n}").unwrap();
    let keys = Vec::from_iter(
        declarations
            .split('"')
            .skip(1)
            .step_by(2)
            .map(|key| format!("\"{key}\"")),
    );
    assert!(keys.len() > 20, "{keys:?}");
    let files = ["crates", "server/src", "app/src"].map(|folder| sources(&root.join(folder)));
    let mut naming = Vec::new();
    for file in files.concat() {
        let code = code(&file);
        let imports_keys = code.split("issue::").skip(1).any(|rest| {
            let list = rest.strip_prefix('{').and_then(|list| list.split('}').next());
            rest.starts_with("annotation") || list.is_some_and(|list| list.contains("annotation"))
        });
        if imports_keys || keys.iter().any(|key| code.contains(key)) {
            naming.push(file.file_name().unwrap().to_str().unwrap().to_owned());
        }
    }
    naming.sort();
    // The storage removes internal keys from responses and exports, and never reads their values.
    assert_eq!(naming, ["annotations.rs", "imported.rs", "issue.rs", "keys.rs"]);
}

#[test]
fn incident_folders_import_only_earlier_ones() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/incidents");
    let overview = code(&root.with_extension("rs"));
    let rows = overview.split("//! | [`").skip(1);
    let order = Vec::from_iter(rows.map(|row| row.split('`').next().unwrap()));
    for entry in fs::read_dir(&root).unwrap() {
        let path = entry.unwrap().path();
        let folder = path.file_stem().unwrap().to_str().unwrap();
        let position = order.iter().position(|name| *name == folder);
        let position = position.unwrap_or_else(|| panic!("add {folder} to the table in incidents.rs"));
        // Only the file of a folder has `incidents` as its parent.
        let parent = if path.is_dir() { "super::super::" } else { "super::" };
        let code = code(&path).replace(parent, "incidents::").replace("crate::", "");
        let imported = imports(&code.replace("incidents::", "crate::"));
        let later = Vec::from_iter(order[position + 1..].iter().filter(|name| imported.contains(**name)));
        assert!(later.is_empty(), "{folder} imports {later:?}");
    }
}
