//! Lists files with the API for Git trees, which GitHub and Gitea share.

use super::{
    Entry, Kind,
    api::{Api, Failure, encode},
};
use opsdeck_resources::limits::Size;
use serde_json::Value;

/// Gitea sends 1000 entries per page.
const MAX_PAGES: usize = 100;
/// Applies to all pages together, because a repository chooses the length of its paths.
const MAX_LIST_BYTES: usize = 32 << 20;

/// Returns the files below a directory, or None if the server cannot list them all.
pub(super) async fn list(api: &Api, commit: &str, directory: &str) -> Result<Option<Vec<Entry>>, Failure> {
    let (mut tree, mut prefix) = (commit.to_owned(), String::new());
    // The whole repository can be too large for one list, so this descends to the directory first.
    for name in directory.split('/').filter(|name| !name.is_empty()) {
        let Some(items) = items(api, &tree, false).await? else {
            return Ok(None);
        };
        let Some(item) = items.iter().find(|item| item["path"] == name && item["type"] == "tree") else {
            return Ok(Some(Vec::new()));
        };
        tree = api.string(item, "/sha")?;
        prefix = format!("{prefix}{name}/");
    }
    let entry = |item: &Value| {
        Ok(Entry {
            path: format!("{prefix}{}", api.string(item, "/path")?),
            blob: api.string(item, "/sha")?,
            mode: api.string(item, "/mode")?,
        })
    };
    let items = items(api, &tree, true).await?;
    let files = items.map(|items| items.iter().filter(|item| item["type"] == "blob").map(entry).collect());
    files.transpose()
}

async fn items(api: &Api, tree: &str, is_recursive: bool) -> Result<Option<Vec<Value>>, Failure> {
    // GitHub takes any value of the parameter as true.
    let recursive = if is_recursive { "&recursive=true" } else { "" };
    let (mut items, mut bytes) = (Vec::new(), 0);
    for page in 1..=MAX_PAGES {
        let response = api
            .get(&format!("/git/trees/{}?page={page}{recursive}", encode(tree)))
            .await?;
        bytes += Size::of(&response).bytes;
        if bytes > MAX_LIST_BYTES {
            break;
        }
        let listed = response["tree"].as_array().cloned().unwrap_or_default();
        let is_last = response["truncated"] != true || listed.is_empty();
        items.extend(listed);
        // Gitea marks the last of several pages as truncated, too.
        if is_last || response["total_count"] == items.len() {
            return Ok(Some(items));
        }
        if api.kind == Kind::GitHub {
            break;
        }
    }
    Ok(None)
}
