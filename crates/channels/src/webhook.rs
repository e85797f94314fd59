//! A webhook with the payload and the signature of the ChatCLI operator, which also follows
//! <https://www.standardwebhooks.com>.

mod template;

use self::template::Template;
use crate::{
    InvalidSettings, Outcome, Verdict,
    content::{self, Content},
    endpoint::Endpoint,
    response,
    settings::{Settings, invalid},
    text::{cut, json_width, printable},
};
use base64::{
    Engine as _,
    prelude::{BASE64_STANDARD, BASE64_STANDARD_NO_PAD},
};
use bytes::Bytes;
use hmac::{Hmac, KeyInit as _, Mac as _};
use http::{HeaderName, HeaderValue, Method, Request, Response};
use jiff::Timestamp;
use opsdeck_api::{notification::EventKind, phrase};
use opsdeck_domain::notifications::texts::message::{IncidentFacts, Message, Subject};
use opsdeck_outgoing::Client;
use opsdeck_resources::StringMap;
use serde_json::{Value, json};
use sha2::Sha256;

pub(crate) const KEYS: &[&str] = &["url", "secret", "method", "headers", "body_template", "group_pages"];

/// These headers decide where a request goes and where it ends.
const RESERVED_HEADERS: [&str; 5] = ["connection", "content-length", "host", "transfer-encoding", "upgrade"];
// Sizes in bytes of JSON. Their sum stays below the 20 KB that the specification recommends.
const MAX_NAME_BYTES: usize = 320;
const MAX_TEXT_BYTES: usize = 1500;
const MAX_LINE_BYTES: usize = 400;
/// Applies to the correction, the clues and the changes together.
const MAX_LINES: usize = 10;
const MAX_CLUES: usize = 3;

pub(crate) struct Webhook {
    pub(crate) endpoint: Endpoint,
    method: Method,
    keys: Option<SigningKeys>,
    template: Option<Template>,
    /// An empty template is no error, because charts write unset values that way.
    has_empty_template: bool,
}

struct SigningKeys {
    standard: Vec<u8>,
    /// The secret as it is stored, even with a line break at its end.
    operator: Vec<u8>,
}

// === impl Webhook ===

impl Webhook {
    pub(crate) fn new(settings: Settings<'_>) -> Result<Self, InvalidSettings> {
        let mut endpoint = Endpoint::new(settings, "url")?;
        for (name, value) in settings.json::<StringMap>("headers", r#"{"X-Team": "sre"}"#)? {
            let name = HeaderName::try_from(name).map_err(|_| invalid("headers", "has an invalid header name"))?;
            if RESERVED_HEADERS.contains(&name.as_str()) {
                return Err(invalid("headers", phrase!("must not set {name}")));
            }
            endpoint.set_header("headers", name, &value)?;
        }
        let method = match settings.optional("method").unwrap_or("POST").to_uppercase().as_str() {
            "POST" => Method::POST,
            "PUT" => Method::PUT,
            "PATCH" => Method::PATCH,
            _ => return Err(invalid("method", "must be POST, PUT or PATCH")),
        };
        let secret = settings.0.get("secret").filter(|secret| !secret.trim().is_empty());
        endpoint.secrets.add(settings.optional("secret").unwrap_or_default());
        let keys = secret.map(|secret| SigningKeys::new(secret)).transpose()?;
        let template = Template::read(settings)?;
        Ok(Self {
            endpoint,
            method,
            keys,
            has_empty_template: template.is_none() && settings.0.contains_key(template::KEY),
            template,
        })
    }

    pub(crate) async fn send(&self, client: &Client, message: &Message, now: Timestamp) -> Outcome {
        let judge = |response: &_| self.judge(response, now);
        self.endpoint.call(client, self.request(message, now), judge).await
    }

    fn request(&self, message: &Message, now: Timestamp) -> Request<Bytes> {
        let body = match &self.template {
            Some(template) => template.body(&placeholders(message)),
            None => payload(message),
        };
        let mut request = self.endpoint.request(self.method.clone(), "", &body);
        let (id, time, body) = (&message.id, now.as_second(), request.body());
        let mut headers = vec![("webhook-id", id.clone()), ("webhook-timestamp", time.to_string())];
        if let Some(keys) = &self.keys {
            let standard = BASE64_STANDARD.encode(sign(&keys.standard, &format!("{id}.{time}."), body));
            let operator = hex::encode(sign(&keys.operator, "", body));
            headers.push(("webhook-signature", format!("v1,{standard}")));
            headers.push(("x-signature-256", format!("sha256={operator}")));
        }
        for (name, value) in headers {
            if let Ok(value) = HeaderValue::try_from(value) {
                request.headers_mut().insert(name, value);
            }
        }
        request
    }

    fn judge(&self, response: &Response<Bytes>, now: Timestamp) -> Outcome {
        let mut outcome = response::judge(response, &self.endpoint, "secret and headers", now);
        match response.status().as_u16() {
            404 => outcome.verdict = Verdict::NotFound,
            // These are typical while a receiver is deployed or its credentials are rotated.
            401 | 403 | 409 | 425 => outcome.verdict = response::retry(response, now),
            _ => {}
        }
        if self.has_empty_template {
            return outcome.with_hint("The default body was sent, because body_template is empty");
        }
        outcome
    }
}

// === impl SigningKeys ===

impl SigningKeys {
    fn new(secret: &str) -> Result<Self, InvalidSettings> {
        let standard = match secret.trim().strip_prefix("whsec_") {
            Some(encoded) => {
                let key = BASE64_STANDARD_NO_PAD.decode(encoded.trim_end_matches('=')).ok();
                let key = key.filter(|key| !key.is_empty());
                key.ok_or_else(|| invalid("secret", "must continue with base64 after whsec_"))?
            }
            None => secret.into(),
        };
        let operator = secret.into();
        Ok(Self { standard, operator })
    }
}

fn sign(key: &[u8], prefix: &str, body: &[u8]) -> Vec<u8> {
    let mac = Hmac::<Sha256>::new_from_slice(key).expect("HMAC takes a key of any length");
    mac.chain_update(prefix)
        .chain_update(body)
        .finalize()
        .into_bytes()
        .to_vec()
}

/// Returns the default body with the member `text`. Links are left out of that, because escaping
/// would break them.
fn placeholders(message: &Message) -> Value {
    let (mut values, mut content) = (payload(message), Content::new(message));
    content.links.clear();
    content.lines.iter_mut().for_each(|line| line.link = None);
    values["text"] = content.plain_text().into();
    values
}

/// Every member of the operator is present in every message, so that its receivers can parse it.
fn payload(message: &Message) -> Value {
    let mut content = Content::new(message);
    if matches!(message.subject, Subject::Summary(_)) {
        // The details have their own members.
        content.details.clear();
    }
    let none = IncidentFacts::default();
    let (event, incident, body) = match &message.subject {
        Subject::Incident(event, incident) if content.text.is_empty() => {
            (json!(event), &**incident, text(&incident.description))
        }
        Subject::Incident(event, incident) => (json!(event), &**incident, content.text.clone()),
        Subject::Summary(summary) => (json!("summary"), &*summary.facts, content.plain_text()),
        Subject::Review(_) => (json!("weekly_review"), &none, content.plain_text()),
        Subject::Warning => (json!("warning"), &none, content.text.clone()),
        Subject::Test => (json!("test"), &none, content.text.clone()),
    };
    // The lines of a summary need the room of the changes and of long texts.
    let text = |text: &str| {
        fit(
            text,
            if content.lines.is_empty() {
                MAX_TEXT_BYTES
            } else {
                MAX_LINE_BYTES
            },
        )
    };
    let has_correction = content.lines.is_empty() && !incident.correction.is_empty();
    let room = if content.lines.is_empty() {
        MAX_LINES - usize::from(has_correction)
    } else {
        0
    };
    let clues = incident.clues.iter().take(MAX_CLUES.min(room));
    let changes = incident.changes.iter().take(room - clues.len());
    let others = incident.other_changes.iter().take(room - clues.len() - changes.len());
    let mut payload = json!({
        "title": content.title,
        "body": body,
        "severity": name(incident.severity.as_str()),
        "issueName": name(&incident.name),
        "namespace": name(&incident.resource.namespace),
        "resource": name(&content::resource(incident)),
        "state": name(incident.state.as_str()),
        "timestamp": message.at,
        "color": content::color(&incident.severity),
        "event": event,
        "id": message.id,
        "cluster": name(&message.cluster),
        "issueNamespace": name(&incident.namespace),
        "number": name(&incident.number),
        "impact": text(&incident.impact),
        "cause": text(&incident.cause),
        "changes": changes.map(|change| fit(change, MAX_LINE_BYTES)).collect::<Value>(),
        "fix": text(&incident.fix),
        "evidence": fit(&incident.evidence, MAX_LINE_BYTES),
        "outage": name(&incident.outage),
        "approvedBy": name(&incident.approved_by),
    });
    for (member, value) in [("owner", &incident.owner), ("onCall", &incident.on_call)] {
        if !value.is_empty() {
            payload[member] = json!(name(value));
        }
    }
    for (member, lines) in [("clues", clues), ("otherChanges", others)] {
        let lines: Vec<_> = lines.map(|line| fit(line, MAX_LINE_BYTES)).collect();
        if !lines.is_empty() {
            payload[member] = lines.into();
        }
    }
    if content.lines.is_empty() && !incident.ruled_out.is_empty() {
        payload["ruledOut"] = fit(&incident.ruled_out, MAX_LINE_BYTES).into();
    }
    if has_correction {
        payload["correction"] = fit(&incident.correction, MAX_LINE_BYTES).into();
    }
    if let Some(certainty) = incident.certainty {
        payload["certainty"] = certainty.name().into();
    }
    match message.subject {
        Subject::Incident(event, _) => payload["fields"] = fields(event, incident, &content),
        Subject::Summary(_) => payload["fields"] = fields(EventKind::Opened, incident, &content),
        Subject::Review(_) | Subject::Warning | Subject::Test => {}
    }
    for (member, url) in [("url", &message.link), ("approvalUrl", &incident.approval_link)] {
        if let Some(url) = content::link(url.as_deref()) {
            payload[member] = json!(url);
        }
    }
    payload
}

fn fields(event: EventKind, incident: &IncidentFacts, content: &Content) -> Value {
    let mut fields = json!({
        "Source": name(&incident.source),
        "SignalType": name(&incident.signal),
        "RiskScore": incident.risk_score.to_string(),
    });
    if !incident.correlation_id.is_empty() {
        fields["CorrelationID"] = json!(name(&incident.correlation_id));
    }
    if event == EventKind::Resolved && !content.text.is_empty() {
        fields["Resolution"] = json!(content.text);
    }
    fields
}

fn name(name: &str) -> String {
    fit(name, MAX_NAME_BYTES)
}

fn text(text: &str) -> String {
    fit(text, MAX_TEXT_BYTES)
}

fn fit(text: &str, max_bytes: usize) -> String {
    cut(&printable(text), max_bytes, json_width)
}
