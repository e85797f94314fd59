//! The imports between the top-level modules of this crate run one way.

use opsdeck_testkit::imports::{code, imports_below, later_imports};
use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::{Path, PathBuf},
};

#[test]
fn nested_imports_are_read() {
    let found = imports_below(
        "crate",
        "use crate::{a::{b::{c, d}, e}, f as g,};\nfn h() { crate::i::j() }",
    );
    assert_eq!(Vec::from_iter(found), ["a", "f", "i"]);
}

#[test]
fn modules_have_no_import_cycle() {
    let mut graph: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    for entry in fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/src")).unwrap() {
        let path = entry.unwrap().path();
        let module = path.file_stem().unwrap().to_str().unwrap().to_owned();
        let others = imports_below("crate", &code(&path))
            .into_iter()
            .filter(|other| *other != module);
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

/// Stored Issues are parsed from JSON, so a constructor would make one that is never stored.
#[test]
fn no_product_code_constructs_issue() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2).unwrap();
    let files = ["crates", "server/src"].map(|folder| sources(&root.join(folder)));
    let mut constructing = files.concat();
    constructing.retain(|file| {
        let code = code(file).replace("struct IssueSpec", "");
        !file.starts_with(root.join("crates/testkit"))
            && (code.contains(" Issue::new(") || code.contains(" IssueSpec {"))
    });
    assert_eq!(constructing, Vec::<PathBuf>::new());
}

#[test]
fn incident_folders_import_only_earlier_ones() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/incidents");
    assert_eq!(later_imports(&folder), Vec::<String>::new());
}
