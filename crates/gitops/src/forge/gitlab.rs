//! GitLab: <https://docs.gitlab.com/api/rest/>.

use super::{
    Commit, Entry, PullRequest, State,
    api::{Api, Failure, encode},
};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use bytes::Bytes;
use http::Method;
use serde_json::{Value, json};

/// A page has at most 100 entries.
const MAX_PAGES: usize = 100;

/// Returns the files below a directory, or None if there are too many.
pub(super) async fn list(api: &Api, commit: &str, directory: &str) -> Result<Option<Vec<Entry>>, Failure> {
    let (commit, directory) = (encode(commit), encode(directory));
    let first_page =
        format!("/repository/tree?recursive=true&pagination=keyset&per_page=100&ref={commit}&path={directory}");
    let (mut path, mut entries) = (first_page.clone(), Vec::new());
    for _ in 0..MAX_PAGES {
        let response = match api.send(Method::GET, &path, Bytes::new()).await {
            Err(failure) if failure.is_not_found() && path == first_page => return Ok(Some(entries)),
            response => response?,
        };
        let items = response.body().as_array().ok_or_else(|| api.unexpected_response())?;
        for item in items.iter().filter(|item| item["type"] == "blob") {
            entries.push(Entry {
                path: api.string(item, "/path")?,
                blob: api.string(item, "/id")?,
                mode: api.string(item, "/mode")?,
            });
        }
        let links = response.headers().get("link").and_then(|links| links.to_str().ok());
        let Some(query) = links.and_then(next_query) else {
            return Ok(Some(entries));
        };
        path = format!("/repository/tree?{query}");
    }
    Ok(None)
}

/// Returns only the query of the next page, so that a link cannot send the token to another host.
fn next_query(links: &str) -> Option<&str> {
    let next = links.split('<').find(|link| link.contains(r#"rel="next""#))?;
    Some(next.split_once('>')?.0.split_once('?')?.1)
}

pub(super) async fn commit(api: &Api, commit: &Commit<'_>) -> Result<(), Failure> {
    let actions = commit.files.iter().map(|(entry, text)| {
        json!({"action": super::operation(entry, *text), "file_path": entry.path, "encoding": "base64", "content": BASE64_STANDARD.encode(text.unwrap_or_default())})
    });
    let body = json!({
        "branch": commit.branch,
        "start_sha": commit.parent.commit,
        "commit_message": commit.message,
        "actions": actions.collect::<Value>(),
    });
    api.post("/repository/commits", body).await.map(drop)
}

pub(super) async fn find(api: &Api, branch: &str) -> Result<Option<Value>, Failure> {
    let found = api
        .get(&format!("/merge_requests?state=all&source_branch={}", encode(branch)))
        .await?;
    // A fork can have a branch of the same name.
    let is_own = |found: &&Value| found["source_project_id"] == found["target_project_id"];
    Ok(found.as_array().into_iter().flatten().find(is_own).cloned())
}

pub(super) async fn open(api: &Api, base: &str, branch: &str, title: &str, body: &str) -> Result<Value, Failure> {
    let request = json!({
        "target_branch": base,
        "source_branch": branch,
        "title": title,
        "description": body,
        "remove_source_branch": true,
    });
    api.post("/merge_requests", request).await
}

pub(super) fn parse(json: &Value) -> Option<PullRequest> {
    // A fast-forward has no merge commit.
    let commits = ["merge_commit_sha", "squash_commit_sha", "sha"];
    Some(PullRequest {
        number: json["iid"].as_u64()?,
        url: json["web_url"].as_str()?.to_owned(),
        merge_commit: commits.iter().find_map(|name| json[name].as_str()).map(str::to_owned),
        merged_at: json["merged_at"].as_str().and_then(|at| at.parse().ok()),
        state: match json["state"].as_str()? {
            "merged" => State::Merged,
            "closed" => State::Closed,
            // `locked` while the merge is in progress.
            _ => State::Open,
        },
    })
}
