//! The Events API v2 of PagerDuty and the Alert API of Opsgenie.

use super::{Handled, Received, Receiver, Reply, SECRET, Server, is_list, is_text, require};
use jiff::Timestamp;
use serde_json::{Value, json};
use std::time::Duration;

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Alert {
    /// The dedup key or the alias.
    pub key: String,
    pub state: AlertState,
    /// The severity in PagerDuty, or `P1` to `P5` in Opsgenie.
    pub priority: String,
    /// The message and the description in Opsgenie. Empty in PagerDuty.
    pub message: String,
    pub description: String,
    /// The notes that were added to an alert of Opsgenie by requests of their own.
    pub notes: Vec<String>,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum AlertState {
    Open,
    Acknowledged,
    Resolved,
}

pub(super) fn pagerduty(server: &mut Server, request: &Received) -> Handled {
    let check = |condition: bool, error: &str| {
        let body = json!({"status": "invalid event", "message": "Event object is invalid", "errors": [error]});
        require(condition, 400, body)
    };
    let (event, payload) = (&request.json, &request.json["payload"]);
    require(request.path == "/v2/enqueue", 404, "")?;
    let is_limited = server.is_rate_limited(request, 120, Duration::from_secs(60));
    require(!is_limited, 429, "Request Limit Exceeded")?;
    require(event["routing_key"] == SECRET, 400, "Invalid routing key")?;
    check(request.body.len() <= 512_000, "the event is too large")?;
    check(is_text(&event["dedup_key"], 255), "'dedup_key' is invalid")?;
    let key = text(&event["dedup_key"]);
    match text(&event["event_action"]) {
        "trigger" => {
            let severity = text(&payload["severity"]);
            let is_known = ["critical", "error", "warning", "info"].contains(&severity);
            check(is_known, "'severity' is invalid")?;
            check(is_text(&payload["summary"], 1024), "'summary' is invalid")?;
            check(is_text(&payload["source"], usize::MAX), "'source' is missing or blank")?;
            open(&mut server.alerts, key, severity, &Value::Null);
        }
        "acknowledge" => set_state(&mut server.alerts, key, AlertState::Acknowledged),
        "resolve" => set_state(&mut server.alerts, key, AlertState::Resolved),
        _ => check(false, "'event_action' is invalid")?,
    }
    let body = json!({"status": "success", "message": "Event processed", "dedup_key": key});
    Ok(Reply::new(202, body))
}

impl Receiver {
    /// Resolves all alerts, as a person can in the pager.
    pub fn resolve_all(&self) {
        for alert in &mut self.server().alerts {
            alert.state = AlertState::Resolved;
        }
    }

    /// Returns the event of PagerDuty's webhook for an acknowledgement of the first alert. By the
    /// reference of its REST API, an incident with alerts has no key of its own.
    pub async fn acknowledged_event(&self) -> Value {
        let title = self.wait_for(1).await[0].json["payload"]["summary"].clone();
        json!({
            "id": "01EVENT",
            "event_type": "incident.acknowledged",
            "resource_type": "incident",
            "occurred_at": format!("{:.3}", Timestamp::now()),
            "agent": {"id": "PANA", "summary": "Ana Lima", "type": "user_reference"},
            "client": null,
            "data": {"id": "Q1", "type": "incident", "status": "acknowledged", "incident_key": null, "title": title},
        })
    }
}

pub(super) fn opsgenie(server: &mut Server, request: &Received) -> Handled {
    let check = |condition, status, message: &str| require(condition, status, json!({"message": message}));
    let body = &request.json;
    let key = request.header("authorization").strip_prefix("GenieKey ");
    check(key == Some(SECRET), 401, "Could not authenticate")?;
    check(is_alert(body), 422, "Request body is not processable")?;
    // Below its prefix, Jira Service Management documents only how to create, acknowledge and close
    // an alert, and how to add a note. Its response to other requests is a guess.
    let in_jira = request.path.strip_prefix("/jsm/ops/integration");
    let is_documented = in_jira.is_none() || request.method.as_str() == "POST";
    check(is_documented, 404, "No handler found")?;
    let path: Vec<_> = in_jira.unwrap_or(&request.path).split('/').skip(1).collect();
    match (request.method.as_str(), path.as_slice()) {
        ("POST", ["v2", "alerts"]) => {
            check(!body["message"].is_null(), 422, "Message can not be empty.")?;
            let priority = body["priority"].as_str().unwrap_or("P3");
            open(&mut server.alerts, text(&body["alias"]), priority, body);
        }
        ("POST", ["v2", "alerts", alias, "acknowledge?identifierType=alias"]) => {
            set_state(&mut server.alerts, alias, AlertState::Acknowledged);
        }
        ("POST", ["v2", "alerts", alias, "close?identifierType=alias"]) => {
            set_state(&mut server.alerts, alias, AlertState::Resolved);
        }
        ("POST", ["v2", "alerts", alias, "notes?identifierType=alias"]) => {
            check(!text(&body["note"]).is_empty(), 422, "Note can not be empty.")?;
            if let Some(alert) = find_open(&mut server.alerts, alias) {
                alert.notes.push(text(&body["note"]).into());
            }
        }
        ("PUT", ["v2", "alerts", alias, "priority?identifierType=alias"]) => {
            if let Some(alert) = find_open(&mut server.alerts, alias) {
                alert.priority = text(&body["priority"]).into();
            }
        }
        ("PUT", ["v2", "alerts", alias, "message?identifierType=alias"]) => {
            check(!text(&body["message"]).is_empty(), 422, "Message can not be empty.")?;
            if let Some(alert) = find_open(&mut server.alerts, alias) {
                alert.message = text(&body["message"]).into();
            }
        }
        ("PUT", ["v2", "alerts", alias, "description?identifierType=alias"]) => {
            if let Some(alert) = find_open(&mut server.alerts, alias) {
                alert.description = text(&body["description"]).into();
            }
        }
        _ => check(false, 404, "No handler found")?,
    }
    let body = json!({"result": "Request will be processed", "took": 0.01, "requestId": "1"});
    Ok(Reply::new(202, body))
}

/// Checks the members that are present.
fn is_alert(body: &Value) -> bool {
    let is_valid = |(name, value): (&String, &Value)| match name.as_str() {
        "message" => is_text(value, 130),
        "alias" | "entity" => is_text(value, 512),
        "description" => is_text(value, 15_000),
        "source" | "user" => is_text(value, 100),
        "note" => is_text(value, 25_000),
        "priority" => ["P1", "P2", "P3", "P4", "P5"].contains(&text(value)),
        "tags" => is_list(value, 20, |tag| is_text(tag, 50)),
        "responders" => is_list(value, 50, |responder| responder["type"].is_string()),
        "details" => value
            .as_object()
            .is_some_and(|details| details.values().all(Value::is_string) && value.to_string().chars().count() <= 8000),
        _ => false,
    };
    body.as_object().is_some_and(|body| body.iter().all(is_valid))
}

/// A repeat changes nothing in an alert that is still open.
fn open(alerts: &mut Vec<Alert>, key: &str, priority: &str, texts: &Value) {
    if find_open(alerts, key).is_none() {
        alerts.push(Alert {
            key: key.into(),
            state: AlertState::Open,
            priority: priority.into(),
            message: text(&texts["message"]).into(),
            description: text(&texts["description"]).into(),
            notes: Vec::new(),
        });
    }
}

/// Both vendors accept and drop an event for which no alert is open.
fn set_state(alerts: &mut [Alert], key: &str, state: AlertState) {
    if let Some(alert) = find_open(alerts, key) {
        alert.state = state;
    }
}

fn find_open<'a>(alerts: &'a mut [Alert], key: &str) -> Option<&'a mut Alert> {
    let is_match = |alert: &&mut Alert| alert.key == key && alert.state != AlertState::Resolved;
    alerts.iter_mut().find(is_match)
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}
