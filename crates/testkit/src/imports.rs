//! Reads the imports of source files, for the tests that keep them in one direction.

use std::{collections::BTreeSet, fs, path::Path};

/// Returns the code of a file or folder without its tests.
pub fn code(path: &Path) -> String {
    if path.is_dir() {
        let entries = fs::read_dir(path).unwrap();
        return entries.map(|entry| code(&entry.unwrap().path())).collect();
    }
    if path.ends_with("tests.rs") || path.extension().is_none_or(|extension| extension != "rs") {
        return String::new();
    }
    let text = fs::read_to_string(path).unwrap();
    text.split("#[cfg(test)]\nmod tests {").next().unwrap().to_owned()
}

/// Returns the first name of each path that continues `parent::`.
pub fn imports_below(parent: &str, code: &str) -> BTreeSet<String> {
    let mut names = BTreeSet::new();
    for path in code.split(&format!("{parent}::")).skip(1) {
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

/// Returns each import of a module in `folder` from one that comes later in the table, which the
/// comment of the folder's own file has.
pub fn later_imports(folder: &Path) -> Vec<String> {
    let parent = folder.file_name().unwrap().to_str().unwrap();
    let overview = code(&folder.with_extension("rs"));
    let rows = overview.split("//! | [`").skip(1);
    let order = Vec::from_iter(rows.map(|row| row.split('`').next().unwrap()));
    let mut found = Vec::new();
    for entry in fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        let module = path.file_stem().unwrap().to_str().unwrap();
        let position = order.iter().position(|name| *name == module);
        let position = position.unwrap_or_else(|| panic!("add {module} to the table in {parent}.rs"));
        // Only the file of a module has the folder as its parent.
        let relative = if path.is_dir() { "super::super::" } else { "super::" };
        let imported = imports_below(parent, &code(&path).replace(relative, &format!("{parent}::")));
        let later = order[position + 1..].iter().filter(|name| imported.contains(**name));
        found.extend(later.map(|name| format!("{module} imports {name}")));
    }
    found
}
