//! Large files, commits and responses.

use super::{CART, COMMITS, KINDS, commits, history::id, open, open_with_forge, release};
use crate::{forges::assert_error, stand_in::reply};
use opsdeck_gitops::forge::Kind;
use serde_json::json;

#[tokio::test]
async fn file_beyond_limit_names_it() {
    let [fitting, large, huge] = [512 << 10, (512 << 10) + 1, 5 << 20].map(|bytes| "x".repeat(bytes));
    let files = [
        ("shop/a", fitting.as_str()),
        ("shop/b", large.as_str()),
        ("shop/c", huge.as_str()),
    ];
    for kind in KINDS {
        let (code, running) = (open(kind, &[&files]).await, release(&id(0)));
        assert!(code.file(&running, "shop/a", None).await.is_ok());
        for path in ["shop/b", "shop/c"] {
            assert_error(code.file(&running, path, None).await, "larger than 512 KiB");
        }
    }
}

/// Gitea has the blobs of GitHub's API, and leaves out the content of those above 10 MiB.
#[tokio::test]
async fn withheld_content_is_no_empty_file() {
    let (code, forge) = open_with_forge(Kind::GitHub, COMMITS).await;
    for content in [json!(""), json!(null)] {
        let blob = json!({"size": 20_000_000, "encoding": "base64", "content": content});
        forge.lock().unwrap().failure = Some(("GET /git/blobs", reply(200, blob)));
        assert_error(code.file(&release(&id(1)), CART, None).await, "larger than 512 KiB");
        let list = commits(&code, [0, 1], None, 1).await;
        assert_eq!(
            list.commits[0].diff,
            ["# shop/cart.py (binary, or larger than 512 KiB)"]
        );
    }
}

#[tokio::test]
async fn response_with_many_values_is_refused() {
    let (code, forge) = open_with_forge(Kind::GitHub, COMMITS).await;
    let tree = json!({"tree": vec![0; 600_000]});
    forge.lock().unwrap().failure = Some(("GET /git/trees", reply(200, tree)));
    let result = code.file(&release(&id(1)), CART, None).await;
    assert_error(result, "more than 600000 keys and values");
}

#[tokio::test]
async fn page_beyond_limit_names_it() {
    let large = "x".repeat(500_000);
    let paths = ["shop/a", "shop/b", "shop/c", "shop/d", "shop/e"];
    let added = paths.map(|path| (path, large.as_str()));
    let code = open(Kind::GitLab, &[&[(CART, "1")], &[(CART, "2")], &added]).await;
    let list = commits(&code, [0, 2], None, 1).await;
    let over_limit = |line: &&String| line.contains("over 2 MiB");
    let left_out: Vec<_> = list.commits.iter().flat_map(|it| &it.diff).filter(over_limit).collect();
    assert_eq!(
        left_out,
        ["# shop/e (this page has over 2 MiB of files; pass it as `path`)"]
    );
}

#[tokio::test]
async fn gitlab_commits_need_no_tree() {
    let paths: Vec<_> = (0..150).map(|number| format!("billing/{number}")).collect();
    let mut changes: Vec<_> = paths.iter().map(|path| (path.as_str(), "1")).collect();
    changes.push((CART, "2"));
    let (code, forge) = open_with_forge(Kind::GitLab, &[&[(CART, "1")], &changes]).await;
    forge.lock().unwrap().failure = Some(("GET /repository/tree", reply(500, json!({}))));
    let list = commits(&code, [0, 1], None, 1).await;
    assert_eq!(list.commits[0].diff, ["# shop/cart.py", "-1: 1", "+1: 2"]);
}

#[tokio::test]
async fn cut_gitlab_diff_hides_no_file() {
    let paths: Vec<_> = (0..1000).map(|number| format!("billing/{number}")).collect();
    let mut changes: Vec<_> = paths.iter().map(|path| (path.as_str(), "1")).collect();
    changes.push((CART, "2"));
    let code = open(Kind::GitLab, &[&[(CART, "1")], &changes]).await;
    let list = commits(&code, [0, 1], None, 1).await;
    assert_eq!(list.commits[0].diff, ["# shop/cart.py", "-1: 1", "+1: 2"]);
}

#[tokio::test]
async fn gitlab_diff_shows_only_allowed_files() {
    let (code, forge) = open_with_forge(Kind::GitLab, COMMITS).await;
    let diff = json!([
        {"old_path": "billing/rates.py", "new_path": CART, "a_mode": "100644", "b_mode": "100644", "renamed_file": true},
        {"old_path": "shop/link", "new_path": "shop/link", "a_mode": "0", "b_mode": "120000", "new_file": true},
    ]);
    forge.lock().unwrap().failure = Some(("/diff", reply(200, diff)));
    let list = commits(&code, [0, 1], None, 1).await;
    assert_eq!(
        list.commits[0].diff,
        ["# shop/cart.py", "+1: def total():", "+2:     return 1 / 0"]
    );
}
