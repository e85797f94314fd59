//! Pull requests on the stand-ins. The cluster tests use a real Gitea.

use crate::{
    credentials::checkout,
    registration::registration,
    rollback,
    stand_in::{self, Forge, Reply, TOKEN, reply},
    versions, web,
};
use opsdeck_gitops::{
    Error,
    commits::{Commit, History as _},
    description::Description,
    edit::Files,
    forge::{Kind, Login, PullRequest, Repository, State},
    sources::Revision,
};
use opsdeck_outgoing::Client;
use serde_json::{Value, json};
use std::sync::{Arc, Mutex};

const KINDS: [Kind; 2] = [Kind::GitHub, Kind::GitLab];
const BRANCH: &str = "opsdeck/web-1";
const FILE: &str = "shop/prod/web #1.yaml";

struct Setup {
    spec: Value,
    forge: Arc<Mutex<Forge>>,
}

impl Setup {
    /// `others` is the number of further files, which come first in a list.
    async fn new(kind: Kind, others: usize) -> Self {
        let mut files: Files = (0..others)
            .map(|number| (format!("docs/{number}.md"), String::new()))
            .collect();
        files.insert(FILE.into(), versions(&web()).0);
        let (url, forge) = stand_in::start(kind, files).await;
        let spec = json!({"url": url, "branch": "release/prod"});
        Self { spec, forge }
    }

    async fn connect(&self, token: &str) -> Result<Repository, Error> {
        let client = Client::new(Vec::new(), |_| Ok(None)).unwrap();
        Repository::connect(client, registration(self.spec.clone())?, Login::Token(token.into())).await
    }

    async fn propose(&self) -> Result<PullRequest, Error> {
        let description = Description {
            title: "Roll back web".into(),
            cause: "image not found".into(),
            ..Description::default()
        };
        let repository = self.connect(TOKEN).await?;
        let (parent, scope) = (repository.base_commit().await?, registration(self.spec.clone())?.scope);
        let files = opsdeck_gitops::edit::apply(&rollback(), &repository.manifests(&parent).await?, scope)?;
        let files = files.into_iter().map(|(path, text)| (path, Some(text))).collect();
        repository.propose(&parent, &files, BRANCH, &description).await
    }

    fn fail(&self, failure: Option<(&'static str, Reply)>) {
        self.forge.lock().unwrap().failure = failure;
    }
}

#[track_caller]
pub(crate) fn assert_error<T: std::fmt::Debug>(result: Result<T, Error>, expected: &str) {
    let error = result.unwrap_err().to_string();
    assert!(error.contains(expected) && !error.contains(TOKEN), "{error}");
}

#[tokio::test]
async fn pull_request_changes_one_file() {
    for kind in KINDS {
        let setup = Setup::new(kind, 150).await;
        assert_eq!(setup.propose().await.unwrap().url, "https://git.test/1");
        let forge = setup.forge.lock().unwrap();
        let mut expected = forge.files("release/prod").unwrap().clone();
        assert_eq!(
            expected.insert(FILE.into(), versions(&web()).1),
            Some(versions(&web()).0)
        );
        assert_eq!(forge.files(BRANCH), Some(&expected));
        assert_eq!(forge.pull_requests[0]["title"], "Roll back web");
        assert!(
            forge.pull_requests[0]["text"]
                .as_str()
                .unwrap()
                .contains("image not found")
        );
    }
}

#[tokio::test]
async fn repeated_calls_open_one_pull_request() {
    for kind in KINDS {
        let setup = Setup::new(kind, 0).await;
        let (first, second) = tokio::join!(setup.propose(), setup.propose());
        let third = setup.propose().await.unwrap();
        assert_eq!([first.unwrap(), second.unwrap()], [third.clone(), third]);
        assert_eq!(setup.forge.lock().unwrap().pull_requests.len(), 1);
    }
}

#[tokio::test]
async fn retry_continues_with_the_branch() {
    for (kind, request) in KINDS.into_iter().zip(["POST /pulls", "POST /merge_requests"]) {
        let setup = Setup::new(kind, 0).await;
        setup.fail(Some((request, reply(502, Value::Null))));
        assert!(matches!(setup.propose().await, Err(Error::Unavailable(_))));
        setup.fail(Some(("commits", reply(500, Value::Null))));
        assert_eq!(setup.propose().await.unwrap().number, 1);
    }
}

#[tokio::test]
async fn state_tells_merged_from_closed() {
    for (kind, state, merged_at, expected) in [
        (Kind::GitHub, "open", None, State::Open),
        (Kind::GitHub, "closed", None, State::Closed),
        (Kind::GitHub, "closed", Some("2026-09-23T12:00:00Z"), State::Merged),
        (Kind::GitLab, "locked", None, State::Open),
        (Kind::GitLab, "closed", None, State::Closed),
        (Kind::GitLab, "merged", None, State::Merged),
    ] {
        let setup = Setup::new(kind, 0).await;
        let number = setup.propose().await.unwrap().number;
        setup.forge.lock().unwrap().pull_requests[0]["state"] = state.into();
        setup.forge.lock().unwrap().pull_requests[0]["merged_at"] = merged_at.into();
        let repository = setup.connect(TOKEN).await.unwrap();
        assert_eq!(repository.pull_request(number).await.unwrap().unwrap().state, expected);
        assert_eq!(setup.propose().await.unwrap().state, expected);
        assert_eq!(repository.pull_request(number + 1).await, Ok(None));
    }
}

#[tokio::test]
async fn commit_creates_and_deletes_files() {
    for kind in KINDS {
        let repository = Setup::new(kind, 1).await.connect(TOKEN).await.unwrap();
        let files = [("new/app.env".into(), Some("A=1".into())), (FILE.into(), None)].into();
        repository
            .propose("0", &files, BRANCH, &Description::default())
            .await
            .unwrap();
        let blobs = repository.blobs("1").await.unwrap();
        assert_eq!(Vec::from_iter(blobs.keys()), ["docs/0.md", "new/app.env"]);
        assert_eq!(
            repository.text(blobs["new/app.env"].as_ref().unwrap()).await,
            Ok(Some("A=1".into()))
        );
        assert_error(repository.blobs("9").await, "has no commit 9");
    }
}

#[tokio::test]
async fn history_has_commits_and_ancestors() {
    for kind in KINDS {
        let setup = Setup::new(kind, 0).await;
        setup.propose().await.unwrap();
        let repository = setup.connect(TOKEN).await.unwrap();
        let expected = Commit {
            id: "1".into(),
            parents: vec!["0".into()],
            author: "Ana".into(),
            title: "Edit".into(),
            url: stand_in::LINK.into(),
            time: stand_in::TIME.parse().unwrap(),
        };
        assert_eq!(repository.log("1", FILE).await, Ok(vec![expected]));
        assert_eq!(repository.is_ancestor("0", "1").await, Ok(true));
        assert_eq!(repository.is_ancestor("1", "0").await, Ok(false));
    }
}

#[tokio::test]
async fn closing_leaves_a_comment() {
    for kind in KINDS {
        let setup = Setup::new(kind, 0).await;
        let number = setup.propose().await.unwrap().number;
        setup
            .connect(TOKEN)
            .await
            .unwrap()
            .close(number, "Resolved.")
            .await
            .unwrap();
        assert_eq!(setup.propose().await.unwrap().state, State::Closed);
        assert_eq!(setup.forge.lock().unwrap().pull_requests[0]["comment"], "Resolved.");
    }
}

#[tokio::test]
async fn tenant_keeps_to_paths_and_branch() {
    let mut registration = registration(Setup::new(Kind::GitHub, 1).await.spec).unwrap();
    (registration.paths, registration.reads_only_paths) = (vec!["shop".into()], true);
    let client = Client::new(Vec::new(), |_| Ok(None)).unwrap();
    let repository = Repository::connect(client, registration, Login::Token(TOKEN.into()))
        .await
        .unwrap();
    let blobs = repository.blobs("0").await.unwrap();
    assert_eq!([FILE, "docs/0.md"].map(|path| blobs[path].is_some()), [true, false]);
    let mut checkout = checkout("shop", "shop");
    checkout.revision = Revision::Branch("staging".into());
    assert_error(repository.following(&checkout), "allows only release/prod");
}

#[tokio::test]
async fn truncated_tree_needs_paths() {
    let mut setup = Setup::new(Kind::GitHub, 250).await;
    assert_error(setup.propose().await, "too many files to search. Limit spec.paths");
    setup.spec["paths"] = json!(["./shop/prod/"]);
    let blobs = setup.connect(TOKEN).await.unwrap().blobs("0").await.unwrap();
    assert_eq!(Vec::from_iter(blobs.keys()), [FILE]);
    assert_eq!(setup.propose().await.unwrap().state, State::Open);
}

#[tokio::test]
async fn wrong_settings_name_their_field() {
    for kind in KINDS {
        let mut setup = Setup::new(kind, 1).await;
        assert_error(setup.connect("expired").await, "Renew it in the Secret git");
        setup.spec["paths"] = json!(["missing", "docs", "shop/prod/other.yaml"]);
        assert_error(setup.propose().await, "Correct spec.paths");
        setup.spec["branch"] = "main".into();
        assert_error(setup.propose().await, "has no branch main. Correct spec.branch");
        setup.spec["url"] = setup.spec["url"].as_str().unwrap().replace("deploy", "other").into();
        assert_error(setup.propose().await, "does not exist, or the token cannot see it");
    }
}

#[tokio::test]
async fn errors_name_cause_and_fix() {
    let failure = |status, message: &str, headers: &[(&'static str, &str)]| Reply {
        headers: headers.iter().map(|(name, value)| (*name, value.to_string())).collect(),
        ..reply(status, json!({"message": message}))
    };
    let used_up = [("x-ratelimit-remaining", "0"), ("x-ratelimit-reset", "1790164800")];
    let github = [
        (
            "blobs",
            failure(403, "API rate limit exceeded", &used_up),
            "Try again after 2026-09-23T12:00:00Z",
        ),
        (
            "POST",
            failure(403, "You have exceeded a secondary rate limit", &[]),
            "Try again in a minute",
        ),
        (
            "POST",
            failure(403, "Resource not accessible", &[]),
            "write access to Contents and Pull requests",
        ),
        ("POST", failure(404, "Not Found", &[]), "may not write"),
        (
            "POST /git/refs",
            failure(422, "Repository rule violations found", &[]),
            "violations found). No rule",
        ),
        (
            "GET /pulls",
            failure(301, "Moved Permanently", &[("location", "/moved")]),
            "follows no redirects",
        ),
        (
            "GET",
            failure(401, &format!("invalid token {TOKEN}"), &[]),
            "invalid token ***",
        ),
    ];
    let gitlab = [
        (
            "tree",
            failure(429, "", &[("retry-after", "30")]),
            "Try again in 30 seconds",
        ),
        (
            "POST",
            failure(403, "You are not allowed to push into this branch", &[]),
            "protect the branches opsdeck/*",
        ),
        (
            "POST",
            reply(403, json!({"error": "insufficient_scope"})),
            "insufficient_scope). It needs the scope api",
        ),
        (
            "branches",
            reply(200, json!("<html>")),
            "does not respond like GitHub, GitLab or Gitea",
        ),
        (
            "POST /merge",
            reply(201, json!({"iid": 1, "state": "opened", "web_url": "data:,"})),
            "does not respond",
        ),
    ];
    for (kind, cases) in KINDS.into_iter().zip([&github[..], &gitlab[..]]) {
        let setup = Setup::new(kind, 0).await;
        for (request, reply, expected) in cases {
            setup.fail(Some((request, reply.clone())));
            assert_error(setup.propose().await, expected);
        }
    }
}
