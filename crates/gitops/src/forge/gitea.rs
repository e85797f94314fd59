//! Gitea and Forgejo, where they differ from GitHub: <https://docs.gitea.com/api/>.

use super::{
    Commit,
    api::{Api, Failure, encode, encode_path},
};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use serde_json::{Value, json};

/// Gitea refuses the commit if a file has changed since it was read.
pub(super) async fn commit(api: &Api, commit: &Commit<'_>) -> Result<(), Failure> {
    let files = commit.files.iter().map(|(entry, text)| {
        json!({"operation": super::operation(entry, *text), "path": entry.path, "sha": entry.blob, "content": BASE64_STANDARD.encode(text.unwrap_or_default())})
    });
    let body = json!({
        "branch": commit.base_branch,
        "new_branch": commit.branch,
        "message": commit.message,
        "files": files.collect::<Value>(),
    });
    api.post("/contents", body).await.map(drop)
}

pub(super) async fn find(api: &Api, base: &str, branch: &str) -> Result<Option<Value>, Failure> {
    api.get_if_exists(&format!("/pulls/{}/{}", encode(base), encode_path(branch)))
        .await
}
