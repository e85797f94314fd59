//! Each stage imports only the stages that `lib.rs` declares above it.

use std::{collections::BTreeSet, fs, path::Path};

const SOURCES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/src");
const MAX_STAGES: usize = 15;

fn stages() -> Vec<String> {
    let root = fs::read_to_string(format!("{SOURCES}/lib.rs")).unwrap();
    let declarations = root
        .lines()
        .filter_map(|line| line.trim_start_matches("pub ").strip_prefix("mod "));
    declarations.map(|name| name.trim_end_matches(';').to_owned()).collect()
}

/// Returns the first name of each path that starts with `root`, such as `crate::`.
fn imports(code: &str, root: &str) -> BTreeSet<String> {
    let lines: Vec<_> = code
        .lines()
        .filter(|line| !line.trim_start().starts_with("//"))
        .collect();
    let code = lines.join("\n");
    let mut names = BTreeSet::new();
    for path in code.split(root).skip(1) {
        let (mut depth, mut is_start) = (0, true);
        for word in path.split_inclusive(|c: char| !c.is_alphanumeric() && c != '_') {
            let name = word.trim_end_matches(|c: char| !c.is_alphanumeric() && c != '_');
            if is_start && !name.is_empty() {
                names.insert(name.to_owned());
                is_start = false;
            }
            depth += i32::from(word.ends_with('{')) - i32::from(word.ends_with('}'));
            if depth <= 0 {
                break;
            }
            is_start |= depth == 1 && word.ends_with(',');
        }
    }
    names
}

/// Adds a line for each import of something else than `allowed`. `root` is the relative path from
/// the file to the crate.
fn check(file: &Path, root: &str, allowed: &[String], violations: &mut Vec<String>) {
    let text = fs::read_to_string(file).unwrap();
    let code = text.split("#[cfg(test)]\nmod tests {").next().unwrap();
    for name in imports(code, "crate::").union(&imports(code, root)) {
        if !allowed.contains(name) {
            violations.push(format!(
                "{} imports {name}",
                file.strip_prefix(SOURCES).unwrap().display()
            ));
        }
    }
    for entry in fs::read_dir(file.with_extension("")).into_iter().flatten() {
        let child = entry.unwrap().path();
        if child.is_file() {
            check(&child, &format!("super::{root}"), allowed, violations);
        }
    }
}

#[test]
fn nested_imports_are_read() {
    let code = "use crate::{\n a::{b::{c, d}, e},\n f as g,\n};\n// crate::x\nfn h() { crate::i::j(k, l) }";
    assert_eq!(imports(code, "crate::"), ["a", "f", "i"].map(String::from).into());
}

/// The names that `lib.rs` exports are refused, too, because they hide their stage.
#[test]
fn stages_import_only_earlier_ones() {
    let stages = stages();
    assert!((2..=MAX_STAGES).contains(&stages.len()), "{stages:?}");
    let mut violations = Vec::new();
    for (position, stage) in stages.iter().enumerate() {
        let file = format!("{SOURCES}/{stage}.rs");
        check(Path::new(&file), "super::", &stages[..=position], &mut violations);
    }
    assert!(
        violations.is_empty(),
        "move the item to an earlier stage: {violations:#?}"
    );
}

/// A rule that reads a series by itself can find another start than the others.
#[test]
fn rules_for_causes_read_no_series() {
    for name in ["callees", "calls", "origins", "reasons", "report", "traffic", "waves"] {
        let code = fs::read_to_string(format!("{SOURCES}/rules/signals/{name}.rs")).unwrap();
        assert!(!code.contains(".series("), "{name}.rs must use a `Fault`");
    }
}
