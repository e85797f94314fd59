//! Issues on the stand-ins, with their part of those. The cluster tests use a real Gitea.

use crate::{
    forges::assert_error,
    registration::registration,
    stand_in::{self, Call, Forge, Reply, TIME, TOKEN, reply},
};
use opsdeck_api::tracker::TrackerState;
use opsdeck_gitops::{
    forge::{Issues, Kind, Login, NewIssue},
    url::RepositoryUrl,
};
use opsdeck_outgoing::Client;
use serde_json::{Value, json};
use std::sync::{Arc, Mutex};

const KINDS: [Kind; 2] = [Kind::GitHub, Kind::GitLab];
const MARKER: &str = "<!-- opsdeck shop 1f -->";

/// Responds to the requests about issues. The stored ones have the members of their server.
pub(crate) fn respond(forge: &mut Forge, kind: Kind, call: &Call<'_>) -> Option<Reply> {
    let (body, is_gitlab) = (&call.body, kind == Kind::GitLab);
    let segments: Vec<_> = call.segments.iter().map(String::as_str).collect();
    let index = segments.get(1).and_then(|it| it.parse::<usize>().ok()?.checked_sub(1));
    let page = |items: Vec<&Value>| {
        let number = |name: &str, default: usize| call.query.get(name).map_or(default, |it| it.parse().unwrap());
        let size = number("per_page", 20).min(100);
        reply(
            200,
            items
                .into_iter()
                .skip((number("page", 1) - 1) * size)
                .take(size)
                .cloned()
                .collect(),
        )
    };
    let comments = if is_gitlab { "notes" } else { "comments" };
    Some(match (call.method, segments.as_slice()) {
        ("GET", ["users"]) if is_gitlab => reply(
            200,
            json!([{"id": 8, "username": "anabel"}, {"id": 9, "username": "ana"}]),
        ),
        ("GET", ["issues"]) => {
            let has_all = is_gitlab || call.query.get("state").is_some_and(|it| it == "all");
            page(
                forge
                    .issues
                    .iter()
                    .rev()
                    .filter(|it| has_all || it["state"] == "open")
                    .collect(),
            )
        }
        ("POST", ["issues"]) => {
            let number = forge.issues.len() + 1;
            let url = format!("https://git.test/issues/{number}");
            let mut issue = if is_gitlab {
                let labels = Vec::from_iter(body["labels"].as_str()?.split_terminator(','));
                let is_known = body["assignee_ids"] == json!([9]);
                let assignees = Vec::from_iter(is_known.then(|| json!({"username": "ana"})));
                json!({
                    "id": number + 1000, "iid": number, "web_url": url, "state": "opened",
                    "description": body["description"], "labels": labels, "assignees": assignees,
                })
            } else {
                let named = |list: &str, member: &str| {
                    Some(Vec::from_iter(
                        body[list].as_array()?.iter().map(|it| json!({member: it})),
                    ))
                };
                json!({
                    "id": number + 1000, "number": number, "html_url": url, "state": "open", "body": body["body"],
                    "labels": named("labels", "name")?, "assignees": named("assignees", "login")?,
                })
            };
            issue["title"] = body["title"].as_str()?.into();
            issue["created_at"] = TIME.into();
            issue["thread"] = json!([]);
            forge.issues.push(issue.clone());
            reply(201, issue)
        }
        ("GET", ["issues", _]) => reply(200, forge.issues.get(index?)?.clone()),
        ("PUT" | "PATCH", ["issues", _]) if is_gitlab == (call.method == "PUT") => {
            let state = match (is_gitlab, body["state_event"].as_str(), body["state"].as_str()) {
                (true, Some("close"), _) | (false, _, Some("closed")) => "closed",
                (true, Some("reopen"), _) => "opened",
                (false, _, Some("open")) => "open",
                _ => return None,
            };
            let issue = forge.issues.get_mut(index?)?;
            issue["state"] = state.into();
            issue["state_reason"] = body["state_reason"].clone();
            issue["closed_at"] = json!((state == "closed").then_some(TIME));
            reply(200, issue.clone())
        }
        ("GET", ["issues", _, list]) if *list == comments => {
            page(forge.issues.get(index?)?["thread"].as_array()?.iter().collect())
        }
        ("POST", ["issues", _, list]) if *list == comments => {
            let comment = json!({"body": body["body"].as_str()?});
            forge.issues.get_mut(index?)?["thread"]
                .as_array_mut()?
                .push(comment.clone());
            reply(201, comment)
        }
        _ => return None,
    })
}

async fn start(kind: Kind) -> (Issues, Arc<Mutex<Forge>>) {
    let (url, forge) = stand_in::start(kind, Default::default()).await;
    let (client, access) = (
        Client::new(Vec::new(), |_| Ok(None)).unwrap(),
        registration(json!({"url": url})).unwrap(),
    );
    (
        Issues::connect(client, &access, &Login::Token(TOKEN.into()))
            .await
            .unwrap(),
        forge,
    )
}

fn plain() -> NewIssue<'static> {
    NewIssue {
        title: "web: out of memory",
        text: "The cache has no bound.",
        labels: &[],
        assignees: &[],
    }
}

#[tokio::test]
async fn issue_gets_labels_and_assignee() {
    for kind in KINDS {
        let (issues, _) = start(kind).await;
        let (labels, assignees) = (["incident".to_owned(), "needs triage".into()], ["ana".to_owned()]);
        let new = NewIssue {
            labels: &labels,
            assignees: &assignees,
            ..plain()
        };
        let opened = issues.open(new, MARKER, TIME.parse().unwrap()).await.unwrap();
        assert_eq!((opened.number, opened.closed_at), (1, None));
        assert_eq!(opened.text, format!("The cache has no bound.\n\n{MARKER}"));
        assert_eq!((opened.labels, opened.assignees), (labels.to_vec(), assignees.to_vec()));
    }
}

#[tokio::test]
async fn repeated_request_finds_closed_issue() {
    for kind in KINDS {
        let ((issues, forge), since) = (start(kind).await, TIME.parse().unwrap());
        issues.open(plain(), MARKER, since).await.unwrap();
        for number in 0..60 {
            issues
                .open(plain(), &format!("<!-- {number} -->"), since)
                .await
                .unwrap();
        }
        forge.lock().unwrap().issues[0]["state"] = "closed".into();
        forge.lock().unwrap().issues[0]["closed_at"] = TIME.into();
        let found = issues.open(plain(), MARKER, since).await.unwrap();
        assert_eq!((found.number, found.closed_at), (1, Some(since)));
        assert_eq!(forge.lock().unwrap().issues.len(), 61);
    }
}

#[tokio::test]
async fn repeated_comment_is_added_once() {
    for kind in KINDS {
        let (issues, forge) = start(kind).await;
        issues.open(plain(), MARKER, TIME.parse().unwrap()).await.unwrap();
        forge.lock().unwrap().issues[0]["thread"] = vec![json!({"body": "+1"}); 70].into();
        for _ in 0..2 {
            issues.comment_once(1, "Healthy.", MARKER).await.unwrap();
        }
        assert_eq!(forge.lock().unwrap().issues[0]["thread"].as_array().unwrap().len(), 71);
    }
}

#[tokio::test]
async fn issue_is_closed_and_reopened() {
    for kind in KINDS {
        let (issues, _) = start(kind).await;
        issues.open(plain(), MARKER, TIME.parse().unwrap()).await.unwrap();
        for (is_open, state) in [(false, TrackerState::Closed), (true, TrackerState::Open)] {
            let changed = issues.set_open(1, is_open).await.unwrap();
            assert_eq!((changed.state, changed.closed_at.is_none()), (state, is_open));
            assert_eq!(issues.get(1).await.unwrap(), Some(changed));
        }
    }
}

#[test]
fn link_names_repository_and_number() {
    for (page, expected) in [
        ("https://git.test/acme/web/pull/7", Some("acme/web")),
        (" https://git.test/acme/web/pull/7/files?w=1#diff-1 ", Some("acme/web")),
        ("https://git.test/gitea/acme/web/pulls/7", Some("gitea/acme/web")),
        (
            "https://git.test/acme/shop/web/-/merge_requests/7/diffs",
            Some("acme/shop/web"),
        ),
        ("https://git.test/pull/pulls/pull/7", Some("pull/pulls")),
        ("https://git.test/acme/web/issues/7", None),
        ("https://git.test/acme/web/pull/new/main", None),
        ("https://git.test/acme/../web/pull/7", None),
        ("https://git.test/web/pull/7", None),
        ("https://ana:secret@git.test/acme/web/pull/7", None),
    ] {
        let found = RepositoryUrl::of_pull_request(page).map(|(url, number)| (url.segments.join("/"), number));
        assert_eq!(found, expected.map(|path| (path.to_owned(), 7)), "{page}");
    }
}

#[tokio::test]
async fn deleted_issue_is_none() {
    let (issues, forge) = start(Kind::GitHub).await;
    assert_eq!(issues.get(4).await, Ok(None));
    forge.lock().unwrap().failure = Some((
        "GET /issues/5",
        reply(410, json!({"message": "This issue was deleted"})),
    ));
    assert_eq!(issues.get(5).await, Ok(None));
}

#[tokio::test]
async fn refusal_names_right_for_issues() {
    for (kind, right) in [
        (Kind::GitHub, "write access to Issues"),
        (Kind::GitLab, "the role Reporter"),
    ] {
        let (issues, forge) = start(kind).await;
        forge.lock().unwrap().failure = Some(("POST /issues", reply(403, json!({"message": "Forbidden"}))));
        assert_error(issues.open(plain(), MARKER, TIME.parse().unwrap()).await, right);
    }
}

#[tokio::test]
async fn closed_issue_tells_its_reason() {
    let original = json!({"closed_as_duplicate_of": "https://git.test/issues/7"});
    for (kind, member, value, expected) in [
        (Kind::GitHub, "state_reason", json!("completed"), TrackerState::Closed),
        (
            Kind::GitHub,
            "state_reason",
            json!("not_planned"),
            TrackerState::NotPlanned,
        ),
        (
            Kind::GitHub,
            "state_reason",
            json!("duplicate"),
            TrackerState::Duplicate,
        ),
        (Kind::GitLab, "moved_to_id", Value::Null, TrackerState::Closed),
        (Kind::GitLab, "moved_to_id", json!(7), TrackerState::Moved),
        (Kind::GitLab, "_links", original, TrackerState::Duplicate),
    ] {
        let (issues, forge) = start(kind).await;
        issues.open(plain(), MARKER, TIME.parse().unwrap()).await.unwrap();
        forge.lock().unwrap().issues[0]["state"] = "closed".into();
        forge.lock().unwrap().issues[0][member] = value;
        assert_eq!(issues.get(1).await.unwrap().unwrap().state, expected);
    }
}

#[tokio::test]
async fn redirected_issue_has_moved() {
    let (issues, forge) = start(Kind::GitHub).await;
    forge.lock().unwrap().failure = Some(("GET /issues/5", reply(301, json!({}))));
    assert_eq!(issues.get(5).await.unwrap().unwrap().state, TrackerState::Moved);
}

#[tokio::test]
async fn external_tracker_is_refused() {
    let (url, forge) = stand_in::start(Kind::GitHub, Default::default()).await;
    let tracker = json!({"external_tracker_url": "https://tracker.test"});
    let repository = json!({"id": 7, "has_issues": true, "external_tracker": tracker});
    forge.lock().unwrap().failure = Some(("GET", reply(200, repository)));
    let client = Client::new(Vec::new(), |_| Ok(None)).unwrap();
    let access = registration(json!({"url": url})).unwrap();
    let issues = Issues::connect(client, &access, &Login::Token(TOKEN.into())).await;
    assert_error(issues, "external issue tracker");
}

#[tokio::test]
async fn rate_limit_pauses_all_issues() {
    for (status, header, value) in [(429, "retry-after", "600"), (403, "x-ratelimit-remaining", "0")] {
        let (issues, forge) = start(Kind::GitHub).await;
        let mut limited = reply(status, json!({}));
        limited.headers.push((header, value.into()));
        forge.lock().unwrap().failure = Some(("GET /issues/1", limited));
        for number in [1, 2] {
            assert_error(issues.get(number).await, "rate limit");
        }
    }
}
