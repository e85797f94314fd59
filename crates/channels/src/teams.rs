//! Microsoft Teams, through the webhook of a workflow: <https://adaptivecards.io/explorer>.
//!
//! All text is in a `TextRun`, because a `TextBlock` and a `FactSet` interpret Markdown.

use crate::{
    InvalidSettings, Outcome,
    content::{Content, Form},
    endpoint::Endpoint,
    response,
    settings::Settings,
    text::break_markup,
};
use http::Method;
use jiff::Timestamp;
use opsdeck_domain::notifications::texts::message::{Message, Subject};
use opsdeck_outgoing::Client;
use opsdeck_resources::{IssueState, Severity};
use serde_json::{Value, json};
use std::time::Duration;

pub(crate) const KEYS: &[&str] = &["webhook_url"];
/// Teams takes four messages per second.
pub(crate) const MIN_INTERVAL: Duration = Duration::from_millis(300);

pub(crate) struct Teams {
    pub(crate) endpoint: Endpoint,
}

impl Teams {
    pub(crate) fn new(settings: Settings<'_>) -> Result<Self, InvalidSettings> {
        let endpoint = Endpoint::new(settings, "webhook_url")?;
        Ok(Self { endpoint })
    }

    pub(crate) async fn send(&self, client: &Client, message: &Message, now: Timestamp) -> Outcome {
        let attachment = json!({"contentType": "application/vnd.microsoft.card.adaptive", "content": card(message)});
        let body = json!({"type": "message", "attachments": [attachment]});
        let request = self.endpoint.request(Method::POST, "", &body);
        let judge = |response: &_| response::judge(response, &self.endpoint, "webhook_url", now);
        let outcome = self.endpoint.call(client, request, judge).await;
        if outcome.is_accepted() && message.subject == Subject::Test {
            return outcome.with_hint("If no card appears, look at the run history of the workflow");
        }
        outcome
    }
}

fn card(message: &Message) -> Value {
    // A workflow turns `<at>` into a mention, and Teams evaluates `{{DATE()}}` in a `TextRun`.
    let content = Content::in_form(message, Form::for_people(message), break_markup);
    let mut title = bold(&content.title);
    (title["size"], title["color"]) = (json!("Medium"), json!(color(&message.subject)));
    let mut body = vec![paragraph([title])];
    if !content.facts.is_empty() {
        let mut facts = run(&content.fact_line());
        (facts["size"], facts["isSubtle"]) = (json!("Small"), json!(true));
        body.push(paragraph([facts]));
    }
    if !content.text.is_empty() {
        body.push(paragraph([run(&content.text)]));
    }
    for (label, value) in &content.details {
        body.push(if label.is_empty() {
            paragraph([run(value)])
        } else {
            paragraph([bold(&format!("{label}: ")), run(value)])
        });
    }
    for line in &content.lines {
        let mut text = run(&line.text);
        if let Some(url) = &line.link {
            text["selectAction"] = json!({"type": "Action.OpenUrl", "url": url});
        }
        body.push(paragraph([text]));
    }
    body.extend(content.omitted.map(|omitted| paragraph([run(&omitted)])));
    let mut card = json!({"type": "AdaptiveCard", "version": "1.2", "body": body, "msteams": {"width": "Full"}});
    if !content.links.is_empty() {
        let action = |(label, url)| json!({"type": "Action.OpenUrl", "title": label, "url": url});
        card["actions"] = content.links.into_iter().map(action).collect();
    }
    card
}

fn color(subject: &Subject) -> &'static str {
    let Subject::Incident(_, incident) = subject else {
        return "Default";
    };
    match (&incident.state, &incident.severity) {
        (IssueState::Resolved, _) => "Good",
        (_, Severity::Critical | Severity::High) => "Attention",
        _ => "Warning",
    }
}

fn paragraph<const N: usize>(runs: [Value; N]) -> Value {
    json!({"type": "RichTextBlock", "inlines": runs.as_slice()})
}

fn run(text: &str) -> Value {
    json!({"type": "TextRun", "text": text})
}

fn bold(text: &str) -> Value {
    json!({"type": "TextRun", "text": text, "weight": "Bolder"})
}
