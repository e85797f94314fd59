//! GitHub, also Enterprise: <https://docs.github.com/en/rest>. Gitea has the same pull requests.

use super::{
    Commit, PullRequest, State,
    api::{Api, Failure, encode},
};
use crate::url::RepositoryUrl;
use serde_json::{Value, json};

/// Returns the API of GitHub's own services, which has a host of its own.
pub(super) fn cloud_api(url: &RepositoryUrl) -> Option<String> {
    let host = url.origin.strip_prefix("https://")?;
    (host == "github.com" || host.ends_with(".ghe.com")).then(|| format!("https://api.{host}"))
}

/// Creates the branch last, so it never exists without the change.
///
/// GitHub signs the commit of an App only if it names no author, committer or signature.
pub(super) async fn commit(api: &Api, commit: &Commit<'_>) -> Result<(), Failure> {
    let files = commit.files.iter();
    let files = files.map(|(entry, text)| {
        // A null `sha` deletes the file.
        let key = if text.is_some() { "content" } else { "sha" };
        json!({"path": entry.path, "mode": entry.mode, "type": "blob", key: text})
    });
    let tree = json!({"base_tree": commit.parent.tree, "tree": files.collect::<Value>()});
    let tree = api.string(&api.post("/git/trees", tree).await?, "/sha")?;
    let created = json!({"message": commit.message, "tree": tree, "parents": [commit.parent.commit]});
    let created = api.string(&api.post("/git/commits", created).await?, "/sha")?;
    let branch = json!({"ref": format!("refs/heads/{}", commit.branch), "sha": created});
    api.post("/git/refs", branch).await.map(drop)
}

pub(super) async fn find(api: &Api, url: &RepositoryUrl, branch: &str) -> Result<Option<Value>, Failure> {
    let owner = url.segments.iter().nth_back(1).map_or("", String::as_str);
    let head = encode(&format!("{owner}:{branch}"));
    let found = api.get(&format!("/pulls?state=all&head={head}")).await?;
    // GitHub ignores a filter that it cannot resolve.
    Ok(found
        .as_array()
        .into_iter()
        .flatten()
        .find(|found| found["head"]["ref"] == branch)
        .cloned())
}

pub(super) async fn open(api: &Api, base: &str, branch: &str, title: &str, body: &str) -> Result<Value, Failure> {
    api.post(
        "/pulls",
        json!({"base": base, "head": branch, "title": title, "body": body}),
    )
    .await
}

pub(super) fn parse(json: &Value) -> Option<PullRequest> {
    Some(PullRequest {
        number: json["number"].as_u64()?,
        url: json["html_url"].as_str()?.to_owned(),
        merge_commit: json["merge_commit_sha"].as_str().map(str::to_owned),
        merged_at: json["merged_at"].as_str().and_then(|at| at.parse().ok()),
        state: match json["state"].as_str()? {
            "open" => State::Open,
            _ if json["merged_at"].is_string() => State::Merged,
            _ => State::Closed,
        },
    })
}
