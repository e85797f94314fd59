//! The logs, comparisons, diffs and files of GitHub and GitLab, for a history without merges.

use crate::stand_in::{Call, Forge, LINK, Reply, TIME, reply};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use opsdeck_gitops::{edit::Files, forge::Kind};
use serde_json::{Value, json};
use std::{collections::BTreeSet, path::Path};

pub(crate) fn id(index: usize) -> String {
    format!("{index:07}")
}

/// Returns None for other requests.
pub(crate) fn respond(forge: &Forge, kind: Kind, call: &Call<'_>) -> Option<Reply> {
    let index = |text: &str| text.parse().ok().filter(|index: &usize| *index < forge.commits.len());
    let segments: Vec<_> = call.segments.iter().map(String::as_str).collect();
    let body = match (kind, segments.as_slice()) {
        (Kind::GitHub, ["commits"]) => log(forge, kind, call, 0, index(&call.query["sha"])?),
        (Kind::GitHub, ["compare", range]) => {
            let (base, head) = range.split_once("...")?;
            let commits: Vec<_> = (index(base)? + 1..=index(head)?)
                .map(|index| commit(kind, index))
                .collect();
            json!({"ahead_by": commits.len(), "commits": commits})
        }
        (Kind::GitLab, ["repository", "commits"]) => match call.query["ref_name"].split_once("..") {
            Some((from, to)) => log(forge, kind, call, index(from)? + 1, index(to)?),
            None => index(&call.query["ref_name"]).map_or(json!([]), |to| log(forge, kind, call, 0, to)),
        },
        (Kind::GitLab, ["repository", "merge_base"]) => {
            json!({"id": id(call.refs.iter().filter_map(|name| index(name)).min()?)})
        }
        (Kind::GitLab, ["repository", "commits", commit, "diff"]) => diff(forge, call, index(commit)?),
        (Kind::GitLab, ["repository", "files", path]) => {
            let text = forge.commits[index(&call.query["ref"])?].get(*path)?;
            json!({"file_path": path, "size": text.len(), "encoding": "base64", "content": BASE64_STANDARD.encode(text)})
        }
        _ => return None,
    };
    Some(reply(200, body))
}

/// Returns a page of the changed files, of which GitLab lists at most 1000.
fn diff(forge: &Forge, call: &Call<'_>, index: usize) -> Value {
    let (none, after) = (Files::new(), &forge.commits[index]);
    let before = index.checked_sub(1).map_or(&none, |parent| &forge.commits[parent]);
    let paths: BTreeSet<_> = before.keys().chain(after.keys()).collect();
    let changed = paths.into_iter().filter(|path| before.get(*path) != after.get(*path));
    let number = |name: &str, default: usize| call.query.get(name).map_or(default, |text| text.parse().unwrap());
    let size = number("per_page", 20).min(100);
    let page = changed.take(1000).skip((number("page", 1) - 1) * size).take(size);
    let mode = |is_absent: bool| if is_absent { "0" } else { "100644" };
    page.map(|path| {
        let (is_new, is_deleted) = (!before.contains_key(path), !after.contains_key(path));
        json!({
            "old_path": path, "new_path": path, "a_mode": mode(is_new), "b_mode": mode(is_deleted),
            "new_file": is_new, "deleted_file": is_deleted, "renamed_file": false, "diff": "",
        })
    })
    .collect()
}

fn log(forge: &Forge, kind: Kind, call: &Call<'_>, first: usize, last: usize) -> Value {
    let path = call.query.get("path").cloned().unwrap_or_default();
    let files = |index: usize| -> Files {
        let all = forge.commits[index].clone().into_iter();
        all.filter(|(file, _)| Path::new(file).starts_with(&path)).collect()
    };
    let has_change = |index: &usize| files(*index) != index.checked_sub(1).map(files).unwrap_or_default();
    let listed = (first..=last).rev().filter(has_change);
    let page = listed.take(call.query["per_page"].parse().unwrap());
    page.map(|index| commit(kind, index)).collect()
}

fn commit(kind: Kind, index: usize) -> Value {
    let (title, parent) = (format!("Change {index}"), index.checked_sub(1).map(id));
    if kind == Kind::GitLab {
        return json!({
            "id": id(index), "parent_ids": parent.as_slice(), "title": title, "author_name": "Ana",
            "committed_date": TIME, "web_url": LINK,
        });
    }
    let parents: Vec<_> = parent.iter().map(|id| json!({"sha": id})).collect();
    let commit = json!({"message": title, "author": {"name": "Ana"}, "committer": {"date": TIME}});
    json!({"sha": id(index), "commit": commit, "html_url": LINK, "parents": parents})
}
