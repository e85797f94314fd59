//! Reads the requests of Opsgenie's Alert API: <https://docs.opsgenie.com/docs/alert-api>.
//!
//! Opsgenie keeps at most one open alert for an alias, also an acknowledged one. A further alert
//! with that alias only raises its count, and changes no text.

use super::objects::text;
use serde_json::{Value, json};

pub(super) const PATH: &str = "/v2/alerts";

/// Returns a request as an event for [`super::pager::Pagers`]. `rest` is its path after [`PATH`].
pub(super) fn event(rest: &str, body: &Value) -> Value {
    let (alias, action) = match rest.split('/').collect::<Vec<_>>()[..] {
        [""] => (text(&body["alias"]), "create"),
        ["", alias, "acknowledge"] => (alias, "acknowledge"),
        ["", alias, "close"] => (alias, "resolve"),
        ["", alias, "description"] => (alias, "rewrite"),
        ["", alias, "message" | "notes"] => (alias, "annotate"),
        _ => panic!("Opsgenie has no route {PATH}{rest}"),
    };
    let mut event = json!({"event_action": action, "dedup_key": alias});
    if let Some(description) = body["description"].as_str() {
        event["payload"] = payload(description, text(&body["priority"]));
    }
    event
}

/// Returns what a person reads in a description, with the names of PagerDuty's fields.
fn payload(description: &str, priority: &str) -> Value {
    let fact = |label: &str| description.lines().find_map(|line| line.strip_prefix(label));
    let incidents = description.lines().filter(|line| line.starts_with('['));
    json!({
        "summary": description.lines().next(),
        "severity": if priority == "P1" { "critical" } else { priority },
        "class": fact("Severity: "),
        "group": fact("Namespace: "),
        "component": fact("Resource: "),
        "custom_details": {"incidents": Vec::from_iter(incidents)},
    })
}
