//! The Alert API of Opsgenie, which Jira Service Management also has:
//! <https://docs.opsgenie.com/docs/alert-api>.

use crate::{
    InvalidSettings, Outcome, Verdict,
    content::{self, Content},
    endpoint::Endpoint,
    pager::{self, Action, Page, Pager},
    response,
    settings::{Settings, invalid},
    text::{break_markup, cut, one_line},
};
use bytes::Bytes;
use http::{Method, Request};
use jiff::Timestamp;
use opsdeck_api::{ResourceRef, notification::EventKind, phrase};
use opsdeck_domain::notifications::texts::message::Subject;
use opsdeck_outgoing::Client;
use opsdeck_resources::{Severity, StringMap};
use serde_json::{Map, Value, json};

pub(crate) const KEYS: &[&str] = &[
    "api_key",
    "base_url",
    "api_url",
    "tags",
    "responders",
    "dedup_prefix",
    "group_pages",
];

const API_URL: &str = "https://api.opsgenie.com";
/// <https://support.atlassian.com/opsgenie/docs/what-happens-when-opsgenie-is-turned-off/>
const RETIRED_HOSTS: [&str; 2] = ["api.opsgenie.com", "api.eu.opsgenie.com"];
const RETIRED: &str = "Opsgenie's API ends on 5 April 2027, and this channel pages nobody from that day on. Move to Jira \
                       Service Management, and set base_url to https://api.atlassian.com/jsm/ops/integration.";
const PATH: &str = "/v2/alerts";
const SOURCE: &str = "Opsdeck";
const MAX_MESSAGE_CHARS: usize = 130;
const MAX_ENTITY_CHARS: usize = 512;
const MAX_TAGS: usize = 20;
const MAX_TAG_CHARS: usize = 50;

pub(crate) struct Opsgenie {
    pub(crate) endpoint: Endpoint,
    prefix: String,
    tags: Vec<String>,
    responders: Vec<StringMap>,
}

impl Opsgenie {
    pub(crate) fn new(settings: Settings<'_>) -> Result<Self, InvalidSettings> {
        let mut endpoint = Endpoint::api(settings, API_URL, PATH)?;
        endpoint.authorize("api_key", "GenieKey", settings.required("api_key")?)?;
        let tags = settings.optional("tags").unwrap_or_default().split(',').map(str::trim);
        let tags: Vec<_> = tags.filter(|tag| !tag.is_empty()).map(str::to_owned).collect();
        if tags.len() > MAX_TAGS || tags.iter().any(|tag| tag.chars().count() > MAX_TAG_CHARS) {
            let problem = phrase!("must have at most {MAX_TAGS} tags of at most {MAX_TAG_CHARS} characters");
            return Err(invalid("tags", problem));
        }
        Ok(Self {
            endpoint,
            prefix: pager::prefix(settings)?,
            tags,
            responders: settings.json("responders", r#"[{"type": "team", "name": "sre"}]"#)?,
        })
    }

    pub(crate) fn warning(&self) -> Option<&'static str> {
        let is_retired = |host: &&str| self.endpoint.host.eq_ignore_ascii_case(host);
        RETIRED_HOSTS.iter().any(is_retired).then_some(RETIRED)
    }

    fn request(&self, page: &Page<'_>) -> Request<Bytes> {
        // Opsgenie renders HTML in descriptions and notes.
        let content = Content::escaped(page.message, break_markup);
        let operation = match page.action {
            Action::Trigger => return self.endpoint.request(Method::POST, PATH, &self.alert(page, &content)),
            Action::Acknowledge => "acknowledge",
            Action::Resolve => "close",
        };
        self.with_note(page, operation, &format!("{}\n{}", content.title, content.text))
    }

    fn with_note(&self, page: &Page<'_>, operation: &str, note: &str) -> Request<Bytes> {
        let body = json!({"source": SOURCE, "note": note.trim_end()});
        self.endpoint.request(Method::POST, &path(page, operation), &body)
    }

    /// Replaces the texts of an alert. A second alert with the same alias only raises its count.
    async fn rewrite(&self, client: &Client, page: &Page<'_>, now: Timestamp) -> Outcome {
        let judge = |response: &_| response::judge(response, &self.endpoint, "api_key and base_url", now);
        let alert = self.alert(page, &Content::escaped(page.message, break_markup));
        let update = |field: &str| {
            let body = json!({ field: alert[field] });
            self.endpoint.request(Method::PUT, &path(page, field), &body)
        };
        let described = self.endpoint.call(client, update("description"), judge).await;
        if !described.is_accepted() {
            return described;
        }
        self.endpoint.call(client, update("message"), judge).await
    }

    fn alert(&self, page: &Page<'_>, content: &Content) -> Value {
        let facts = content.facts.iter();
        let details: Map<_, _> = facts
            .map(|(label, value)| (label.to_lowercase(), json!(value)))
            .collect();
        let mut alert = json!({
            "alias": page.key,
            "message": cut(&content.title, MAX_MESSAGE_CHARS, char::len_utf16),
            "description": description(content),
            "priority": priority(page.severity()),
            "source": SOURCE,
            "details": details,
        });
        if let Some(incident) = page.incident()
            && ResourceRef::is_group_kind(&incident.resource.kind)
        {
            // Rules match the entity, so it has the identifier that the details hide.
            let entity = break_markup(&one_line(&content::resource(incident)));
            alert["entity"] = json!(cut(&entity, MAX_ENTITY_CHARS, char::len_utf16));
        } else if let Some(resource) = details.get("resource") {
            alert["entity"] = resource.clone();
        }
        if !self.tags.is_empty() {
            alert["tags"] = json!(self.tags);
        }
        if !self.responders.is_empty() {
            alert["responders"] = json!(self.responders);
        }
        alert
    }
}

impl Pager for Opsgenie {
    fn prefix(&self) -> &str {
        &self.prefix
    }

    async fn page(&self, client: &Client, page: &Page<'_>, now: Timestamp) -> Outcome {
        let judge = |response: &_| response::judge(response, &self.endpoint, "api_key and base_url", now);
        let outcome = self.endpoint.call(client, self.request(page), judge).await;
        if !outcome.is_accepted() || !matches!(page.message.subject, Subject::Incident(EventKind::CauseFound, _)) {
            return outcome;
        }
        let rewritten = self.rewrite(client, page, now).await;
        if !is_refused(&rewritten) {
            return rewritten;
        }
        // The integration API of Jira Service Management documents notes, but no change of a text.
        let note = description(&Content::escaped(page.message, break_markup));
        let request = self.with_note(page, "notes", &note);
        let noted = self.endpoint.call(client, request, judge).await;
        if is_refused(&noted) {
            return outcome.with_hint("The receiver has refused to change the title");
        }
        noted
    }
}

fn is_refused(outcome: &Outcome) -> bool {
    matches!(outcome.verdict, Verdict::Refused | Verdict::NotFound)
}

fn description(content: &Content) -> String {
    format!("{}\n\n{}", content.title, content.plain_text())
}

fn path(page: &Page<'_>, operation: &str) -> String {
    format!("{PATH}/{}/{operation}?identifierType=alias", page.key)
}

fn priority(severity: &Severity) -> &'static str {
    match severity {
        Severity::Critical => "P1",
        Severity::High => "P2",
        Severity::Medium | Severity::Other(_) => "P3",
        Severity::Low => "P4",
    }
}
