//! Checks that the links of the manual, and the references to it in other files, lead somewhere.

use crate::compatibility::repository_path;
use regex::Regex;
use std::{
    fs,
    path::{Path, PathBuf},
};

const SOURCE_FOLDERS: [&str; 7] = ["app", "crates", "deploy", "end2end", "samples", "scripts", "server"];

pub(crate) fn files_below(folder: &Path) -> Vec<PathBuf> {
    let paths = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let paths = paths.filter(|path| !path.ends_with("node_modules") && !path.ends_with("test-results"));
    paths
        .flat_map(|path| if path.is_dir() { files_below(&path) } else { vec![path] })
        .collect()
}

/// Returns the text files of the manual and the sources with their content.
fn text_files() -> Vec<(PathBuf, String)> {
    let folders = SOURCE_FOLDERS
        .into_iter()
        .chain(["conformance", "developers", "docs"])
        .map(repository_path);
    let files = folders.flat_map(|folder| files_below(&folder));
    files
        .chain(["README.md", "CHANGELOG.md", "CONTRIBUTING.md"].map(repository_path))
        .filter_map(|path| fs::read_to_string(&path).ok().map(|text| (path, text)))
        .collect()
}

/// Returns the anchor that GitHub gives a heading.
fn anchor_of(heading: &str) -> String {
    let mut anchor = heading.trim_start_matches('#').trim().to_lowercase().replace(' ', "-");
    anchor.retain(|character| character.is_alphanumeric() || "-_".contains(character));
    anchor
}

/// Checks a target such as `../page.md#anchor`, relative to `folder`. `#anchor` refers to `file`.
fn resolves(target: &str, folder: &Path, file: &Path) -> bool {
    let Some((page, anchor)) = target.split_once('#') else {
        return folder.join(target).exists();
    };
    let page = if page.is_empty() {
        file.into()
    } else {
        folder.join(page)
    };
    let text = fs::read_to_string(page).unwrap_or_default();
    (text.lines()).any(|line| line.starts_with('#') && anchor_of(line) == anchor)
}

#[test]
fn links_and_paths_resolve() {
    let link = Regex::new(r"\]\(([^):\s]+)\)").unwrap();
    let source_path = Regex::new(&format!(r"`((?:{})/[\w./-]+)`", SOURCE_FOLDERS.join("|"))).unwrap();
    let manual_page = Regex::new(r"\b((?:docs|developers)/[a-z/-]+\.md(?:#[a-z0-9-]+)?)").unwrap();
    let root = repository_path("");
    let mut broken = Vec::new();
    for (file, text) in text_files() {
        let mut checks = vec![(&manual_page, root.as_path())];
        if file.extension().is_some_and(|extension| extension == "md") {
            checks.extend([(&link, file.parent().unwrap()), (&source_path, root.as_path())]);
        }
        for (pattern, folder) in checks {
            let targets = pattern.captures_iter(&text).map(|found| found[1].to_owned());
            let targets = targets.filter(|target| !resolves(target, folder, &file));
            broken.extend(targets.map(|target| format!("{}: {target}", file.display())));
        }
    }
    assert!(broken.is_empty(), "These do not exist:\n{}", broken.join("\n"));
}

#[test]
fn index_lists_every_page() {
    let docs = repository_path("docs");
    let index = fs::read_to_string(docs.join("README.md")).unwrap();
    let is_page = |file: &PathBuf| file.parent() != Some(&docs) && !file.starts_with(docs.join("images"));
    for file in files_below(&docs).into_iter().filter(is_page) {
        let page = file.strip_prefix(&docs).unwrap().display();
        assert!(index.contains(&format!("]({page})")), "The index lacks {page}");
    }
}
