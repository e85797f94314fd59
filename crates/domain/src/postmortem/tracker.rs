//! Issues in GitHub, GitLab and Gitea: the admin's rules, the checks of a request, and the record.
//!
//! Tenants can edit the object with the record. So the record has a signature of its own, without
//! which Opsdeck neither reads the issue nor comments on it.

pub mod decision;
pub mod outages;
mod pull_request;

pub use pull_request::{FollowedFix, LinkError, PullRequestLink, link_pull_request};

use crate::{
    fixes::signature::Signer,
    formats::{duration::later, text::clean},
    storage::{
        planned_write::{PlannedWrite, annotations_patch},
        stored::{RecordKind, WriteError, keys},
    },
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{
    access::Scope,
    phrase,
    tracker::{IssueBody, MAX_TEXT_CHARS, MAX_TITLE_CHARS, TrackerIssue, TrackerState},
};
use opsdeck_resources::{Address, Invalid, Issue, Typed, Verb, moment};
use serde::{Deserialize, Serialize};
use serde_json::json;
use sha2::{Digest as _, Sha256};

pub(crate) const RECORD: RecordKind<Tracked> = RecordKind::new(keys::TRACKER_ISSUE, 1, 6_000);
/// A request that has not ended within this time was interrupted, and another one may continue it.
pub const REQUEST_TIME: SignedDuration = SignedDuration::from_mins(2);
/// A closed issue waits this long for a deploy, or for being reopened.
const FOLLOW_TIME: SignedDuration = SignedDuration::from_hours(30 * 24);
const MIN_CHECK_INTERVAL: SignedDuration = SignedDuration::from_secs(10);
const MAX_CHECK_INTERVAL: SignedDuration = SignedDuration::from_mins(10);
const UNKNOWN_FOLLOW_UP: &str = "the post-mortem has no follow-up with this id. Its text may have changed: reload it";

/// One entry of `--issue-repositories`.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq)]
#[serde(deny_unknown_fields)]
pub struct Rule {
    /// Names, in which `*` stands for any characters.
    pub namespaces: Vec<String>,
    /// A repository, an owner or a server.
    pub url: String,
    #[serde(default)]
    pub labels: Vec<String>,
    #[serde(default)]
    pub assignees: Vec<String>,
    /// The repository gets the issues of the workloads that name none.
    #[serde(default)]
    pub default: bool,
}

/// The request for an issue, and its result.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Tracked {
    /// The same for each request about one incident or follow-up.
    pub id: String,
    pub requested_at: Timestamp,
    /// Kind and name of the workload whose next deploy is judged.
    pub workload: (String, String),
    /// None while the request is in progress.
    pub issue: Option<TrackerIssue>,
    /// Covers the members that never change after the issue is opened.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub signature: Option<String>,
    /// The linked pull request. `issue.fix` is its copy for display, which decides nothing.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub fix: Option<FollowedFix>,
}

/// An object that keeps the records of issues. `follow_up` is empty for an incident.
pub trait Subject: Typed {
    /// Returns each follow-up, or the incident itself, with its record.
    fn slots(&self) -> Vec<(String, Option<Tracked>)>;

    fn store(&self, follow_up: &str, tracked: Option<&Tracked>) -> Result<PlannedWrite, WriteError>;

    /// Returns whether Opsdeck follows a pull request that has no outcome yet.
    fn awaits_fix(&self, now: Timestamp) -> bool {
        let mut records = self.slots().into_iter().filter_map(|(_, tracked)| tracked);
        records.any(|tracked| tracked.awaits_fix(now))
    }
}

/// The checked and masked content of a new issue.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Content {
    pub title: String,
    pub text: String,
}

impl Subject for Issue {
    fn slots(&self) -> Vec<(String, Option<Tracked>)> {
        vec![(String::new(), RECORD.read(self).ok().flatten())]
    }

    fn store(&self, _: &str, tracked: Option<&Tracked>) -> Result<PlannedWrite, WriteError> {
        let text = tracked.map(|tracked| RECORD.write(self, tracked)).transpose()?;
        Ok(PlannedWrite::new(Verb::Patch(annotations_patch(
            json!({ RECORD.key: text }),
        ))))
    }
}

pub fn of_incident(issue: &Issue) -> Option<TrackerIssue> {
    RECORD.read(issue).ok()??.issue
}

/// Returns the record of a follow-up or an incident. Fails for an unknown follow-up.
pub fn find(subject: &impl Subject, follow_up: &str) -> Result<Option<Tracked>, Invalid> {
    let slot = subject.slots().into_iter().find(|(id, _)| id == follow_up);
    let (_, tracked) = slot.ok_or_else(|| Invalid::new("followUp", UNKNOWN_FOLLOW_UP))?;
    Ok(tracked)
}

/// Returns the issue about a follow-up or an incident, unless it is deleted.
pub fn existing(subject: &impl Subject, follow_up: &str) -> Option<TrackerIssue> {
    find(subject, follow_up).ok()??.existing().cloned()
}

/// Returns the write that replaces or removes a record. None if another request has replaced it.
pub fn replace(
    subject: &impl Subject,
    old: &Tracked,
    new: Option<&Tracked>,
) -> Result<Option<PlannedWrite>, WriteError> {
    let is_old = |it: &Tracked| (&it.id, it.requested_at) == (&old.id, old.requested_at);
    // The id of a follow-up changes with its text.
    let mut slots = subject.slots().into_iter();
    let Some((follow_up, _)) = slots.find(|(_, it)| it.as_ref().is_some_and(is_old)) else {
        return Ok(None);
    };
    let mut write = subject.store(&follow_up, new)?.with_audit_detail("followUp", follow_up);
    if let Some(issue) = new.and_then(|it| it.issue.as_ref()) {
        write = write
            .with_audit_detail("number", issue.number.to_string())
            .with_audit_detail("state", format!("{:?}", issue.state))
            .with_audit_detail("verdict", issue.verdict.map_or("", |it| it.as_str()));
    }
    if let Some(fix) = new.and_then(|it| it.fix.as_ref()) {
        write = write
            .with_audit_detail("pullRequest", &fix.link.url)
            .with_audit_detail("stage", format!("{:?}", fix.progress.stage));
    }
    Ok(Some(write))
}

// === impl Rule ===

impl Rule {
    pub fn applies_to(&self, namespace: &str) -> bool {
        Scope::Namespaces(self.namespaces.clone()).contains(namespace)
    }

    /// Returns the labels and the assignees of a request, which must be among the configured ones.
    pub fn choose(&self, body: &IssueBody) -> Result<[Vec<String>; 2], Invalid> {
        let labels = body.labels.clone().unwrap_or_else(|| self.labels.clone());
        let first = || self.assignees.iter().take(1).cloned().collect();
        let assignees = body.assignees.clone().unwrap_or_else(first);
        for (field, chosen, allowed) in [
            ("labels", &labels, &self.labels),
            ("assignees", &assignees, &self.assignees),
        ] {
            if chosen.iter().any(|name| !allowed.contains(name)) {
                let message = phrase!(
                    "{field} must be among those that an admin has configured: {}",
                    json!(allowed)
                );
                return Err(Invalid::new(field, message));
            }
        }
        Ok([labels, assignees])
    }
}

// === impl Tracked ===

impl Tracked {
    pub fn requested(subject: &impl Subject, follow_up: &str, workload: (String, String), now: Timestamp) -> Self {
        let identity = json!([subject.meta().uid, subject.name(), follow_up]).to_string();
        Self {
            id: hex::encode(&Sha256::digest(identity)[..12]),
            requested_at: now,
            workload,
            issue: None,
            signature: None,
            fix: None,
        }
    }

    /// Returns the signed record of the issue that this request has opened about `subject`.
    #[must_use]
    pub fn opened(&self, issue: TrackerIssue, subject: &Address, signer: &Signer) -> Self {
        let mut opened = Self {
            issue: Some(issue),
            ..self.clone()
        };
        opened.signature = signer.sign_by_address(subject, &opened.signed_text());
        opened
    }

    /// Returns whether Opsdeck has opened this issue about `subject`.
    pub fn is_signed(&self, subject: &Address, signer: &Signer) -> bool {
        let signature = self.signature.as_deref().unwrap_or_default();
        signer.has_signed_by_address(subject, &self.signed_text(), signature)
    }

    fn signed_text(&self) -> String {
        let issue = self.issue.as_ref().map(|it| (&it.repository, it.number, &it.url));
        json!([self.id, self.requested_at, self.workload, issue]).to_string()
    }

    /// Returns the issue, unless it is deleted.
    pub fn existing(&self) -> Option<&TrackerIssue> {
        self.issue.as_ref().filter(|it| it.state != TrackerState::Deleted)
    }

    pub fn is_in_progress(&self, now: Timestamp) -> bool {
        self.issue.is_none() && now.duration_since(self.requested_at).abs() < REQUEST_TIME
    }

    /// Returns the hidden line by which a repeated request finds the issue or the comment.
    pub fn marker(&self, namespace: &str) -> String {
        let id: String = self.id.chars().filter(char::is_ascii_hexdigit).collect();
        format!("<!-- opsdeck {namespace} {id} -->")
    }

    /// Returns the time of the next check, or None if the issue needs none. The interval grows with
    /// the time since the last change, to spare the rate limit of the token.
    pub fn next_check(&self, now: Timestamp) -> Option<Timestamp> {
        let issue = self.existing().filter(|it| it.state != TrackerState::Moved)?;
        let closed_at = issue.closed_at.as_deref().and_then(moment::parse);
        let progressed_at = self.fix.as_ref().map(|fix| fix.progress.last_step_at());
        let age = now.duration_since(closed_at.max(progressed_at).unwrap_or(self.requested_at));
        if closed_at.is_some() && age > FOLLOW_TIME {
            return None;
        }
        Some(later(now, (age / 10).clamp(MIN_CHECK_INTERVAL, MAX_CHECK_INTERVAL)))
    }
}

// === impl Content ===

impl Content {
    pub fn new(body: &IssueBody) -> Result<Self, Invalid> {
        let title = clean(&body.title).split_whitespace().collect::<Vec<_>>().join(" ");
        let text = clean(&body.text).trim_end().to_owned();
        for (field, value, max_chars) in [("title", &title, MAX_TITLE_CHARS), ("text", &text, MAX_TEXT_CHARS)] {
            if value.trim().is_empty() {
                return Err(Invalid::new(field, phrase!("{field} is required")));
            }
            if value.chars().count() > max_chars {
                let message = phrase!("{field} is too long: use up to {max_chars} characters");
                return Err(Invalid::new(field, message));
            }
        }
        // GitLab would run it with the rights of the token, which can move an issue to any project.
        if let Some(index) = text.lines().position(|line| line.starts_with('/')) {
            let message = phrase!(
                "line {} starts with a slash, like a quick action: put a space in front of it",
                index + 1
            );
            return Err(Invalid::new("text", message));
        }
        Ok(Self { title, text })
    }
}
