//! Slack, through an incoming webhook or as a bot: <https://docs.slack.dev/messaging>.

pub(crate) mod app;
mod blocks;
pub(crate) mod buttons;
mod socket;

use crate::{
    InvalidSettings, Outcome, Verdict,
    content::{Content, Form},
    endpoint::Endpoint,
    response,
    settings::{Settings, invalid},
};
use bytes::Bytes;
use http::{HeaderValue, Method, Response, header};
use jiff::Timestamp;
use opsdeck_api::{notification::EventKind, phrase};
use opsdeck_domain::notifications::texts::message::{Message, Subject};
use opsdeck_outgoing::Client;
use serde::Deserialize;
use serde_json::{Value, json};
use std::time::Duration;

pub(crate) const KEYS: &[&str] = &[
    "webhook_url",
    "bot_token",
    "channel",
    "username",
    "icon_emoji",
    "base_url",
];
/// Slack takes one message per second, and 50 updates per minute.
pub(crate) const MIN_INTERVAL: Duration = Duration::from_millis(1200);

const API_URL: &str = "https://slack.com/api";
const POST: &str = "/chat.postMessage";
const UPDATE: &str = "/chat.update";
const MAX_ID_LENGTH: usize = 32;

const TEMPORARY_ERRORS: [&str; 6] = [
    "fatal_error",
    "internal_error",
    "rate_limited",
    "ratelimited",
    "request_timeout",
    "service_unavailable",
];
const HINTS: [(&str, &str); 8] = [
    ("account_inactive", "Check bot_token"),
    ("channel_not_found", "Check channel, and invite the app to it"),
    ("invalid_auth", "Check bot_token"),
    ("is_archived", "Check channel"),
    ("missing_scope", "Give the app the scope chat:write"),
    ("not_authed", "Check bot_token"),
    ("not_in_channel", "Invite the app to the channel"),
    ("token_revoked", "Check bot_token"),
];

pub(crate) struct Slack {
    pub(crate) endpoint: Endpoint,
    is_bot: bool,
    /// The settings that become members of a new message.
    options: Vec<(&'static str, String)>,
}

/// A response of the Web API, which reports most errors with the status 200.
#[derive(Deserialize)]
struct ApiResponse {
    ok: bool,
    #[serde(default)]
    error: String,
    #[serde(default)]
    channel: String,
    #[serde(default)]
    ts: String,
}

impl Slack {
    pub(crate) fn new(settings: Settings<'_>) -> Result<Self, InvalidSettings> {
        let token = settings.optional("bot_token");
        let endpoint = match (token, settings.optional("webhook_url")) {
            (Some(token), _) => {
                settings.required("channel")?;
                let mut endpoint = Endpoint::api(settings, API_URL, POST)?;
                endpoint.authorize("bot_token", "Bearer", token)?;
                endpoint
            }
            (None, Some(_)) => Endpoint::new(settings, "webhook_url")?,
            (None, None) => return Err(invalid("webhook_url", "is missing. Set it, or bot_token and channel")),
        };
        let options = ["channel", "username", "icon_emoji"].map(|key| Some((key, settings.optional(key)?.into())));
        Ok(Self {
            endpoint,
            is_bot: token.is_some(),
            options: options.into_iter().flatten().collect(),
        })
    }

    pub(crate) async fn send(
        &self,
        client: &Client,
        message: &Message,
        reference: Option<&str>,
        now: Timestamp,
    ) -> Outcome {
        if !self.is_bot {
            let body = self.with_options(render(message, Form::for_people(message)));
            let request = self.endpoint.request(Method::POST, "", &body);
            let judge = |response: &_| response::judge(response, &self.endpoint, "webhook_url", now);
            return self.endpoint.call(client, request, judge).await;
        }
        let earlier = reference.and_then(|reference| reference.split_once('/'));
        if let (Subject::Incident(event, _), Some(earlier)) = (&message.subject, earlier) {
            let outcome = self.update(client, *event, message, earlier, now).await;
            // Slack refuses to update a message that is deleted, too old, or from another app.
            if outcome.verdict != Verdict::Refused {
                return outcome;
            }
        }
        if matches!(message.subject, Subject::Incident(EventKind::ApprovalEnded, _)) {
            return Outcome {
                verdict: Verdict::Skipped,
                answer: "There is no message to update".into(),
            };
        }
        // Later events edit this message, so it is the card, which has the buttons.
        let form = match message.subject {
            Subject::Incident(EventKind::Commented, _) => Form::Update,
            _ => Form::Card,
        };
        let body = self.with_options(render(message, form));
        self.call_api(client, POST, &body, now).await
    }

    /// Updates the message first, because that request is safe to repeat if the reply fails.
    async fn update(
        &self,
        client: &Client,
        event: EventKind,
        message: &Message,
        (channel, ts): (&str, &str),
        now: Timestamp,
    ) -> Outcome {
        // A note changes nothing that the first message says.
        if event != EventKind::Commented {
            let mut body = render(message, Form::Card);
            (body["channel"], body["ts"]) = (json!(channel), json!(ts));
            let updated = self.call_api(client, UPDATE, &body, now).await;
            if !updated.is_accepted() || !needs_attention(event) {
                return updated;
            }
        }
        let mut reply = self.with_options(render(message, Form::Update));
        (reply["channel"], reply["thread_ts"]) = (json!(channel), json!(ts));
        // Otherwise only those who follow the thread would see the reply.
        reply["reply_broadcast"] = json!(true);
        let mut replied = self.call_api(client, POST, &reply, now).await;
        // The reference stays that of the first message.
        if let Verdict::Accepted { reference } = &mut replied.verdict {
            *reference = Some(format!("{channel}/{ts}"));
        }
        replied
    }

    async fn call_api(&self, client: &Client, method: &str, body: &Value, now: Timestamp) -> Outcome {
        let mut request = self.endpoint.request(Method::POST, method, body);
        let content_type = HeaderValue::from_static("application/json; charset=utf-8");
        request.headers_mut().insert(header::CONTENT_TYPE, content_type);
        let judge = |response: &_| judge_api(response, &self.endpoint, now);
        self.endpoint.call(client, request, judge).await
    }

    fn with_options(&self, mut body: Value) -> Value {
        for (key, value) in &self.options {
            body[*key] = json!(value);
        }
        body
    }
}

fn render(message: &Message, form: Form) -> Value {
    let content = Content::in_form(message, form, str::to_owned);
    if form == Form::Update {
        return blocks::reply(&content);
    }
    blocks::message(&content)
}

/// Returns whether somebody must notice an event. An update alone notifies nobody.
fn needs_attention(event: EventKind) -> bool {
    use EventKind::{Acknowledged, ApprovalEnded, FixSucceeded, Opened, Resolved};
    !matches!(event, Opened | Acknowledged | ApprovalEnded | Resolved | FixSucceeded)
}

fn judge_api(response: &Response<Bytes>, endpoint: &Endpoint, now: Timestamp) -> Outcome {
    let outcome = response::judge(response, endpoint, "bot_token", now);
    if !outcome.is_accepted() {
        return outcome;
    }
    let Ok(body) = serde_json::from_slice::<ApiResponse>(response.body()) else {
        let verdict = Verdict::Refused;
        return Outcome { verdict, ..outcome }.with_hint("This is no response of the Slack API. Check base_url");
    };
    let is_id = |id: &str| (1..=MAX_ID_LENGTH).contains(&id.len());
    let reference = (is_id(&body.channel) && is_id(&body.ts)).then(|| format!("{}/{}", body.channel, body.ts));
    let (verdict, text) = match body.error.as_str() {
        _ if body.ok => (Verdict::Accepted { reference }, "ok"),
        error if TEMPORARY_ERRORS.contains(&error) => (response::retry(response, now), error),
        error => (Verdict::Refused, error),
    };
    let answer = phrase!("{} {}", response.status().as_u16(), endpoint.secrets.redact(text));
    let outcome = Outcome { verdict, answer };
    match HINTS.iter().find(|(error, _)| *error == text) {
        Some((_, hint)) => outcome.with_hint(hint),
        None => outcome,
    }
}
