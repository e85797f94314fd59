//! Audit events.

use super::{Column, KindView};
use crate::{
    components::{
        field::{Field, Format, text},
        format::{event_label, field_label, signal_label},
        incident_summary::translate_title,
        link::{href, object_href},
        panel::panel,
        time::DateTime,
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{Query, audit::AUDIT_EVENTS, kinds::KindInfo};
use serde_json::Value;

const SHOWN_ID_DIGITS: usize = 8;

pub(super) static VIEW: KindView = KindView {
    columns: &[
        Column::new("Severity", "/severity", "c-sev", Format::Severity),
        Column::new("Event", "/eventType", "c-name", Format::Custom(event)),
        Column::new("Object", "/resourceName", "c-for", Format::Custom(object)),
        Column::new("User", "/actorName", "c-fact c-user", Format::Text)
            .with_detail("/actorType", Format::Custom(actor_detail)),
        Column::new("Time", "/timestamp", "c-fact c-time dim", Format::DateTime),
    ],
    empty_hint: "Changes by people and by controllers are recorded here.",
    json_export: Some("/audit/export"),
    badges: &[Field::new("", "/severity", Format::Severity)],
    summary: |item| event_label(text(item, "/eventType")),
    body: |item| panel(tr("Event"), "", view! { <div class="body">{event_details(item)}</div> }),
    facts: &[Field::new("Object", "/resourceName", Format::Custom(object))],
    ..KindView::new(&AUDIT_EVENTS, "audit event", "audit events")
};

/// Shows the object of the event, with a link if its kind has a page.
fn object(item: &Value) -> Option<AnyView> {
    let (kind, name) = (text(item, "/resourceKind"), text(item, "/resourceName").to_owned());
    let namespace = text(item, "/resourceNamespace");
    if name.is_empty() {
        return None;
    }
    let noun = match kind {
        "Issue" => tr("Incident"),
        "RemediationPlan" => tr("Fix"),
        "ApprovalRequest" => tr("Approval"),
        "PostMortem" => tr("Post-mortem"),
        other => other,
    };
    // The names of an incident's objects are generated.
    let title = item["issueTitle"].as_str().filter(|_| noun != kind);
    let link = match KindInfo::find(kind) {
        Some(info) => {
            let href = object_href(info.page, namespace, &name) + info.page_query;
            view! { <a class="clip" href=href>{title.map_or(name, translate_title)}</a> }
        }
        None => view! { <span class="mono clip">{name}</span> },
    };
    Some(view! { {link} <p>{tr_format!("{} in {}", noun, namespace)}</p> })
}

/// Shows the start of a person's id, because names are not unique, or else the type of the actor.
fn actor_detail(item: &Value) -> Option<AnyView> {
    let detail = match text(item, "/actorId").get(..SHOWN_ID_DIGITS) {
        Some(id) => tr_format!("person {}", id),
        None => tr(text(item, "/actorType")).to_owned(),
    };
    (!detail.is_empty()).then(|| detail.into_any())
}

/// Shows the type of the event. A click expands the details in the row.
fn event(item: &Value) -> Option<AnyView> {
    Some(view! {
        <details class="event">
            <summary>
                <b>{event_label(text(item, "/eventType"))}</b>
                <span class="clip faint">{outline(item)}</span>
            </summary>
            {event_details(item)}
        </details>
    })
}

/// Returns the message of the event, or else all its details.
fn outline(item: &Value) -> String {
    let mut parts = Vec::new();
    for (label, value) in parse_details(text(item, "/detail")) {
        if label == tr("Message") {
            return value;
        }
        parts.push(format!("{label}: {value}"));
    }
    parts.join(" · ")
}

fn detail_label(key: &str) -> String {
    match key {
        "planHash" => tr("Hash of the diff").to_owned(),
        _ if key.bytes().any(|byte| byte.is_ascii_uppercase()) => field_label(key),
        _ => signal_label(key),
    }
}

fn event_details(item: &Value) -> AnyView {
    let incident = text(item, "/correlationId").to_owned();
    let person = [(tr("Issuer"), "/actorIssuer"), (tr("Subject"), "/actorSubject")];
    let person = person.map(|(label, pointer)| (label.to_owned(), text(item, pointer).to_owned()));
    let person = person.into_iter().filter(|(_, value)| !value.is_empty());
    let details = person.chain(parse_details(text(item, "/detail"))).map(|(name, value)| {
        view! {
            <dt>{name}</dt>
            <dd class="pre">{value}</dd>
        }
    });
    view! {
        <dl class="facts">
            <dt>{tr("Time")}</dt>
            <dd>
                <DateTime at=text(item, "/timestamp") />
            </dd>
            <dt>{tr("User")}</dt>
            <dd>{text(item, "/actorName").to_owned()}</dd>
            {details.collect_view()}
            <dt>{tr("Event")}</dt>
            <dd class="mono">{text(item, "/name").to_owned()}</dd>
            {(!incident.is_empty())
                .then(|| {
                    let events = href(&Query::default().with("issue", &incident).on("/audit"));
                    view! {
                        <dt>{tr("Events of")}</dt>
                        <dd>
                            <a class="go mono" href=events>
                                {incident}
                            </a>
                        </dd>
                    }
                })}
        </dl>
    }
}

/// Splits `key=value; key=value`. Values may contain semicolons, so a part without a key belongs to
/// the previous value.
fn parse_details(text: &str) -> Vec<(String, String)> {
    let is_key = |key: &str| !key.is_empty() && key.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_');
    let mut details: Vec<(String, String)> = Vec::new();
    for part in text.split("; ").filter(|part| !part.is_empty()) {
        match (part.split_once('=').filter(|(key, _)| is_key(key)), details.last_mut()) {
            (Some((key, value)), _) => details.push((detail_label(key), value.to_owned())),
            (None, Some((_, previous))) => *previous = format!("{previous}; {part}"),
            (None, None) => details.push((tr("Details").to_owned(), part.to_owned())),
        }
    }
    details
}

#[cfg(test)]
mod tests {
    use super::parse_details;

    #[test]
    fn semicolons_in_values_are_kept() {
        let pair = |name: &str, value: &str| (name.to_owned(), value.to_owned());
        assert_eq!(
            parse_details("attempt=1; result=done; all pods ready; required_action=scale up"),
            [
                pair("Attempt", "1"),
                pair("Result", "done; all pods ready"),
                pair("Required action", "scale up")
            ]
        );
        assert_eq!(parse_details("manual change"), [pair("Details", "manual change")]);
        assert_eq!(parse_details(""), []);
    }
}
