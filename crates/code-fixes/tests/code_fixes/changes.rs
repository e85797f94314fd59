//! Finds the changes in a folder that an agent has had to itself.

use opsdeck_code_fixes::{
    patch::{MAX_CHANGED_BYTES, MAX_FILES, line_edits},
    protocol::{Change, ChangedFile, MAX_SUMMARY_BYTES, MAX_UPLOAD_BYTES},
    workspace::{changes, summary},
};
use serde_json::json;
use std::{fs, process::Command, sync::mpsc, thread, time::Duration};
use tempfile::TempDir;

/// Ends a test that waits for a pipe.
const TIMEOUT: Duration = Duration::from_secs(60);
const REPOSITORY: &str = r"mkdir src; printf 'a\nb\n' >src/cart.py; printf '\377' >logo.png; ln -s src/cart.py link
    printf 'build/\n*.log\n' >.gitignore; echo kept >old.log";

fn shell(root: &TempDir, script: &str) {
    let status = Command::new("sh").args(["-ec", script]).current_dir(root).status();
    assert!(status.unwrap().success(), "{script}");
}

/// Returns the changes after a script has run in a copy of [`REPOSITORY`].
fn after(script: &str) -> Vec<ChangedFile> {
    let root = TempDir::new().unwrap();
    shell(
        &root,
        &format!("mkdir base; (cd base; {REPOSITORY}); cp -PR base work; cd work; {script}"),
    );
    let (sender, receiver) = mpsc::channel();
    let [base, work] = ["base", "work"].map(|name| root.path().join(name));
    thread::spawn(move || sender.send(changes(&base, &work).unwrap()));
    receiver.recv_timeout(TIMEOUT).unwrap()
}

#[track_caller]
fn assert_changes(script: &str, expected: &[(&str, Change)]) {
    let found = after(script);
    assert_eq!(
        Vec::from_iter(found.iter().map(|it| (it.path.as_str(), it.change.clone()))),
        expected
    );
}

#[test]
fn untouched_folder_has_no_changes() {
    assert_changes("touch src/cart.py logo.png; mkdir empty .git; echo a >.git/config", &[]);
}

#[test]
fn edits_additions_and_deletions_are_found() {
    assert_changes(
        r"printf 'a\nc\n' >src/cart.py; rm old.log; mkdir tests; : >tests/empty.py; echo a >.env",
        &[
            (".env", Change::Added("a\n".into())),
            ("old.log", Change::Deleted),
            ("src/cart.py", Change::Edited(line_edits("a\nb\n", "a\nc\n"))),
            ("tests/empty.py", Change::Added(String::new())),
        ],
    );
}

#[test]
fn only_new_files_are_ignored() {
    assert_changes(
        r"mkdir build src/.cache src/data; touch build/a src/new.log src/.cache/a src/data/a.log src/data/b.log
          echo '*' >src/.cache/.gitignore; printf '.gitignore\n!/a.log\n' >src/data/.gitignore; echo new >old.log",
        &[
            ("old.log", Change::Edited(line_edits("kept\n", "new\n"))),
            ("src/data/a.log", Change::Added(String::new())),
        ],
    );
}

#[test]
fn links_pipes_and_binaries_are_not_read() {
    assert_changes(
        r"echo private >../outside; ln -s ../outside new; rm link src/cart.py; ln -s logo.png link; mkfifo src/cart.py
          printf '\376' >logo.png; head -c 600000 /dev/zero >large",
        &["large", "link", "logo.png", "new", "src/cart.py"].map(|path| (path, Change::NotText)),
    );
}

#[test]
fn directory_replaced_by_link_is_not_followed() {
    assert_changes(
        "rm -r src; ln -s ../base/src src",
        &[("src", Change::NotText), ("src/cart.py", Change::Deleted)],
    );
}

#[test]
fn unusual_ignore_files_are_not_read() {
    let expected = [("src/.gitignore", Change::NotText)];
    assert_changes("echo '*' >../outside; ln -s ../../outside src/.gitignore", &expected);
    assert_changes("mkfifo src/.gitignore", &expected);
}

#[test]
fn many_files_end_after_the_limit() {
    assert_eq!(after("touch $(seq 1100)").len(), MAX_FILES + 1);
}

#[test]
fn largest_changes_fit_an_upload() {
    let files = after(&format!(
        "for name in $(seq 30); do head -c {MAX_CHANGED_BYTES} /dev/zero >$name; done"
    ));
    assert!(matches!(files[0].change, Change::Added(_)) && files[1].change == Change::TooLarge);
    assert!(json!(files).to_string().len() + 12 * MAX_SUMMARY_BYTES < MAX_UPLOAD_BYTES);
}

#[test]
fn summary_is_a_bounded_plain_file() {
    let root = TempDir::new().unwrap();
    fs::write(root.path().join("long"), "a".repeat(1 << 20)).unwrap();
    shell(&root, r"ln -s long link; printf 'a\377' >binary");
    let read = |name| summary(&root.path().join(name)).unwrap();
    assert_eq!(read("long").len(), 2 * MAX_SUMMARY_BYTES);
    assert_eq!(["binary", "link", "missing"].map(read), ["a\u{fffd}", "", ""]);
}
