//! The release with a bug in `samples/code-error`: its objects, its log and its repository.

use super::{RECORDED_NAMESPACE, text};
use serde::Deserialize;
use std::{collections::BTreeMap, fmt::Write as _};

pub const WORKLOAD: &str = "basket";
pub(super) const OBJECTS: &str = "code-error/basket.yaml";
const POD: &str = "basket-7d9f6c54b8-x2k4q";
const REQUESTS: usize = 150;
const SECONDS_PER_REQUEST: usize = 2;

/// The content of `repository.yaml`, which explains the members.
#[derive(Debug, Deserialize)]
pub struct Repository {
    pub name: String,
    pub commits: Vec<Commit>,
    pub files: BTreeMap<String, String>,
}

#[derive(Debug, Deserialize)]
pub struct Commit {
    pub id: String,
    pub title: String,
    pub author: String,
    pub age: i64,
    pub edit: Option<(String, String)>,
}

pub fn repository() -> Repository {
    serde_saphyr::from_str(text("code-error/repository.yaml")).expect("a repository")
}

/// Returns the objects and the log, in which each third request fails.
pub(super) fn recording() -> String {
    let marker = |word: &str| format!("==== {word} logs for container app of pod {RECORDED_NAMESPACE}/{POD} ====\n");
    let mut recording = format!("{}{}", text(OBJECTS), marker("START"));
    for request in 0..REQUESTS {
        let lines = match request % 3 {
            2 => text("code-error/failure.txt"),
            _ => r#"INFO "POST /orders HTTP/1.1" 201"#,
        };
        let age = (REQUESTS - request) * SECONDS_PER_REQUEST;
        for line in lines.lines() {
            let _ = writeln!(recording, "now-{age}s {line}");
        }
    }
    recording + &marker("END")
}
