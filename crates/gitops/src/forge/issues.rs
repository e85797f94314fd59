//! Opens, reads, closes and comments on issues.
//!
//! <https://docs.github.com/en/rest/issues>, <https://docs.gitlab.com/api/issues/>

use super::{
    Kind, Login,
    api::{Access, Api, Failure, encode},
    is_link,
};
use crate::{Error, refuse, registration::Registration};
use http::{Method, StatusCode};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{phrase, tracker::TrackerState};
use opsdeck_outgoing::Client;
use serde_json::{Value, json};

/// Gitea returns at most 50 items.
const PAGE_SIZE: usize = 50;
const MAX_PAGES: usize = 10;
/// The clock of the Git server can differ by this much.
const CLOCK_TOLERANCE: SignedDuration = SignedDuration::from_mins(10);

/// The issues of one repository.
#[derive(Debug)]
pub struct Issues {
    api: Api,
    is_public: bool,
}

#[derive(Clone, Copy, Debug)]
pub struct NewIssue<'a> {
    pub title: &'a str,
    pub text: &'a str,
    pub labels: &'a [String],
    pub assignees: &'a [String],
}

#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct RemoteIssue {
    pub number: u64,
    pub state: TrackerState,
    /// The page for people.
    pub url: String,
    pub text: String,
    /// None while the issue is open.
    pub closed_at: Option<Timestamp>,
    pub labels: Vec<String>,
    pub assignees: Vec<String>,
}

impl Issues {
    pub async fn connect(client: Client, registration: &Registration, login: &Login) -> Result<Self, Error> {
        let (api, repository) = Api::connect(client, registration, login, Access::Issues).await?;
        if repository["has_issues"] == false || repository["issues_access_level"] == "disabled" {
            return refuse(phrase!(
                "{} has no issues. Turn them on in its settings.",
                registration.url
            ));
        }
        // Gitea sets `has_issues` for a link to another tracker, too.
        if repository["external_tracker"].is_object() {
            return refuse(phrase!(
                "{} uses an external issue tracker. Copy the text into that tracker.",
                registration.url
            ));
        }
        let is_public = match repository["visibility"].as_str() {
            Some(visibility) => visibility == "public",
            None => repository["private"] == false,
        };
        Ok(Self { api, is_public })
    }

    pub fn is_public(&self) -> bool {
        self.is_public
    }

    /// Opens an issue whose text ends with `marker`, unless one from after `since` has that marker.
    pub async fn open(&self, new: NewIssue<'_>, marker: &str, since: Timestamp) -> Result<RemoteIssue, Error> {
        if let Some(existing) = self.find(marker, since).await? {
            return Ok(existing);
        }
        let (title, text) = (new.title, format!("{}\n\n{marker}", new.text));
        let body = match self.api.kind {
            Kind::GitHub => json!({"title": title, "body": text, "labels": new.labels, "assignees": new.assignees}),
            Kind::GitLab => {
                let ids = self.user_ids(new.assignees).await?;
                json!({"title": title, "description": text, "labels": new.labels.join(","), "assignee_ids": ids})
            }
            Kind::Gitea => json!({"title": title, "body": text, "assignees": new.assignees}),
        };
        let mut created = self.api.post("/issues", body).await?;
        // Gitea takes the names of labels only here. The caller sees which ones are missing.
        if self.api.kind == Kind::Gitea && !new.labels.is_empty() {
            let path = format!("/issues/{}/labels", self.parse(&created)?.number);
            created["labels"] = self
                .api
                .post(&path, json!({"labels": new.labels}))
                .await
                .unwrap_or_default();
        }
        self.parse(&created)
    }

    /// Returns None for a deleted issue. One that GitHub has moved has only its number and state.
    pub async fn get(&self, number: u64) -> Result<Option<RemoteIssue>, Error> {
        match self.api.get(&format!("/issues/{number}")).await {
            Err(failure) if failure.is_not_found() || failure.status == Some(StatusCode::GONE) => Ok(None),
            // `connect` has found the repository, so only the issue has moved.
            Err(failure) if self.api.kind == Kind::GitHub && failure.status == Some(StatusCode::MOVED_PERMANENTLY) => {
                Ok(Some(RemoteIssue {
                    number,
                    state: TrackerState::Moved,
                    ..RemoteIssue::default()
                }))
            }
            found => self.parse(&found?).map(Some),
        }
    }

    /// Closes an issue as completed, or reopens it.
    pub async fn set_open(&self, number: u64, is_open: bool) -> Result<RemoteIssue, Error> {
        let (method, change) = match (self.api.kind, is_open) {
            (Kind::GitLab, true) => (Method::PUT, json!({"state_event": "reopen"})),
            (Kind::GitLab, false) => (Method::PUT, json!({"state_event": "close"})),
            (Kind::GitHub | Kind::Gitea, true) => (Method::PATCH, json!({"state": "open"})),
            (Kind::GitHub, false) => (Method::PATCH, json!({"state": "closed", "state_reason": "completed"})),
            (Kind::Gitea, false) => (Method::PATCH, json!({"state": "closed"})),
        };
        let path = format!("/issues/{number}");
        self.parse(self.api.send(method, &path, change.to_string().into()).await?.body())
    }

    /// Adds a comment that ends with `marker`, unless one has that marker.
    pub async fn comment_once(&self, number: u64, text: &str, marker: &str) -> Result<(), Error> {
        if self.comments(number).await?.iter().any(|it| it.contains(marker)) {
            return Ok(());
        }
        let body = json!({"body": format!("{text}\n\n{marker}")});
        self.api.post(&self.comments_path(number), body).await?;
        Ok(())
    }

    /// Returns the texts of the comments.
    pub async fn comments(&self, number: u64) -> Result<Vec<String>, Error> {
        let (list, mut texts) = (self.comments_path(number) + "?", Vec::new());
        for page in 1..=MAX_PAGES {
            let comments = self.page(&list, page).await?;
            texts.extend(comments.iter().filter_map(|it| it["body"].as_str()).map(str::to_owned));
            // Gitea returns all comments at once.
            if comments.len() < PAGE_SIZE || self.api.kind == Kind::Gitea {
                break;
            }
        }
        Ok(texts)
    }

    fn comments_path(&self, number: u64) -> String {
        match self.api.kind {
            Kind::GitHub | Kind::Gitea => format!("/issues/{number}/comments"),
            Kind::GitLab => format!("/issues/{number}/notes"),
        }
    }

    /// Reads the list, because the indexes of the searches lag behind.
    async fn find(&self, marker: &str, since: Timestamp) -> Result<Option<RemoteIssue>, Error> {
        let (newest_first, text) = match self.api.kind {
            Kind::GitHub => ("/issues?state=all&sort=created&direction=desc&", "body"),
            Kind::GitLab => ("/issues?scope=all&order_by=created_at&sort=desc&", "description"),
            Kind::Gitea => ("/issues?state=all&type=issues&", "body"),
        };
        let is_older =
            |it: &Value| time(&it["created_at"]).is_some_and(|at| since.duration_since(at) > CLOCK_TOLERANCE);
        for page in 1..=MAX_PAGES {
            let issues = self.page(newest_first, page).await?;
            // GitHub lists pull requests, too, and these can quote their issue.
            let is_own = |it: &&Value| it["pull_request"].is_null() && has_marker(&it[text], marker);
            if let Some(found) = issues.iter().rfind(is_own) {
                return self.parse(found).map(Some);
            }
            if issues.len() < PAGE_SIZE || issues.last().is_some_and(is_older) {
                break;
            }
        }
        Ok(None)
    }

    /// `list` ends with `?` or `&`.
    async fn page(&self, list: &str, page: usize) -> Result<Vec<Value>, Failure> {
        let size = if self.api.kind == Kind::Gitea {
            "limit"
        } else {
            "per_page"
        };
        match self.api.get(&format!("{list}{size}={PAGE_SIZE}&page={page}")).await? {
            Value::Array(items) => Ok(items),
            _ => Err(self.api.unexpected_response()),
        }
    }

    /// Leaves out the users who are no members of the project in GitLab.
    async fn user_ids(&self, names: &[String]) -> Result<Vec<u64>, Failure> {
        let mut ids = Vec::new();
        for name in names {
            let users = self.page(&format!("/users?search={}&", encode(name)), 1).await?;
            let is_meant = |user: &&Value| {
                user["username"]
                    .as_str()
                    .is_some_and(|it| it.eq_ignore_ascii_case(name))
            };
            ids.extend(users.iter().find(is_meant).and_then(|user| user["id"].as_u64()));
        }
        Ok(ids)
    }

    fn parse(&self, json: &Value) -> Result<RemoteIssue, Error> {
        let [number, url, text, user] = match self.api.kind {
            Kind::GitHub | Kind::Gitea => ["number", "html_url", "body", "login"],
            Kind::GitLab => ["iid", "web_url", "description", "username"],
        };
        let names = |list: &str, member: &str| -> Vec<String> {
            let items = json[list].as_array().into_iter().flatten();
            items
                .filter_map(|it| Some(it.as_str().or(it[member].as_str())?.to_owned()))
                .collect()
        };
        let (Some(number), Some(url)) = (json[number].as_u64(), json[url].as_str().filter(|url| is_link(url))) else {
            return Err(self.api.unexpected_response().into());
        };
        // GitLab has no time for an issue that was imported as closed.
        let closed_at = time(&json["closed_at"]).or_else(|| time(&json["updated_at"]));
        Ok(RemoteIssue {
            number,
            state: state(json),
            url: url.to_owned(),
            text: json[text].as_str().unwrap_or_default().to_owned(),
            closed_at: if json["state"] == "closed" { closed_at } else { None },
            labels: names("labels", "name"),
            assignees: names("assignees", user),
        })
    }
}

/// GitHub gives the reason for closing in `state_reason`, and GitLab links to the other issue.
fn state(issue: &Value) -> TrackerState {
    if issue["state"] != "closed" {
        TrackerState::Open
    } else if issue["moved_to_id"].is_number() {
        TrackerState::Moved
    } else if issue["state_reason"] == "duplicate" || issue["_links"]["closed_as_duplicate_of"].is_string() {
        TrackerState::Duplicate
    } else if issue["state_reason"] == "not_planned" {
        TrackerState::NotPlanned
    } else {
        TrackerState::Closed
    }
}

fn has_marker(text: &Value, marker: &str) -> bool {
    text.as_str().is_some_and(|text| text.contains(marker))
}

fn time(value: &Value) -> Option<Timestamp> {
    value.as_str()?.parse().ok()
}
