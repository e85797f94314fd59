//! Audit events.

use super::{Cell, KindView, ObjectView, convert};
use crate::{
    components::{
        details::{
            field::{date, plain, severity},
            panel::panel,
        },
        text::{
            format::{event_label, field_label, signal_label},
            link::{href, object_href},
            time::DateTime,
            title::translate_title,
        },
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    Query,
    audit::{AUDIT_EVENTS, AuditEventItem},
    kinds::KindInfo,
};

const SHOWN_ID_DIGITS: usize = 8;

pub(super) static VIEW: KindView = KindView {
    row: |item, _| convert(item).map(row),
    page: |object, _| convert(&object.spec).map(page),
    empty_hint: "Changes by people and by controllers are recorded here.",
    ..KindView::new(&AUDIT_EVENTS, "audit event", "audit events")
};

fn row(item: AuditEventItem) -> Vec<Cell> {
    vec![
        Cell::severity("severity", &item.severity),
        Cell::new("Event", "shownTitle", "c-name", event(&item)),
        Cell::new("Object", "shownObject", "c-for", object(&item)),
        Cell::new("User", "actorName", "c-fact c-user", plain(&item.actor_name)).detail(actor_detail(&item)),
        Cell::new("Time", "timestamp", "c-fact c-time dim", date(&item.timestamp)),
    ]
}

fn page(item: AuditEventItem) -> ObjectView {
    let details = view! { <div class="body">{event_details(&item)}</div> };
    ObjectView {
        badges: vec![severity(&item.severity)],
        summary: event_label(&item.event_type),
        body: Some(panel(tr("Event"), "", details)),
        facts: vec![("Object", object(&item))],
        ..ObjectView::default()
    }
}

/// Returns the noun for a kind that belongs to an incident.
fn incident_noun(kind: &str) -> Option<&'static str> {
    match kind {
        "Issue" => Some(tr("Incident")),
        "RemediationPlan" => Some(tr("Fix")),
        "ApprovalRequest" => Some(tr("Approval")),
        "PostMortem" => Some(tr("Post-mortem")),
        _ => None,
    }
}

/// The names of an incident's objects are generated, so they go by its title.
pub(super) fn object_label(item: &AuditEventItem) -> String {
    match (incident_noun(&item.resource_kind), &item.issue_title) {
        (Some(_), Some(title)) => translate_title(title),
        _ => item.resource_name.clone(),
    }
}

/// Shows the object of the event, with a link if its kind has a page.
fn object(item: &AuditEventItem) -> Option<AnyView> {
    let (kind, namespace) = (item.resource_kind.as_str(), item.resource_namespace.as_str());
    if item.resource_name.is_empty() {
        return None;
    }
    let link = match KindInfo::find(kind) {
        Some(info) => {
            let href = object_href(info.page, namespace, &item.resource_name) + info.page_query;
            view! { <a class="clip" href=href>{object_label(item)}</a> }
        }
        None => view! { <span class="mono clip">{object_label(item)}</span> },
    };
    let place = match kind {
        // These objects have no namespace. Their events are only stored in one.
        "Namespace" | "Cluster" | "Channel" => tr(kind).to_owned(),
        _ => tr_format!("{} in {}", incident_noun(kind).unwrap_or(kind), namespace),
    };
    Some(view! { {link} <p>{place}</p> })
}

/// Shows the start of a person's id, because names are not unique, or else the type of the actor.
fn actor_detail(item: &AuditEventItem) -> Option<AnyView> {
    let detail = match item.actor_id.get(..SHOWN_ID_DIGITS) {
        Some(id) => tr_format!("person {}", id),
        None => tr(&item.actor_type).to_owned(),
    };
    (!detail.is_empty()).then(|| detail.into_any())
}

/// Shows the type of the event. A click expands the details in the row.
fn event(item: &AuditEventItem) -> Option<AnyView> {
    Some(view! {
        <details class="event">
            <summary>
                <b>{event_label(&item.event_type)}</b>
                <span class="clip faint">{outline(item)}</span>
            </summary>
            {event_details(item)}
        </details>
    })
}

/// Returns the message of the event, or else all its details.
fn outline(item: &AuditEventItem) -> String {
    let mut parts = Vec::new();
    for (label, value) in parse_details(&item.detail) {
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

fn event_details(item: &AuditEventItem) -> AnyView {
    let incident = item.correlation_id.clone();
    let person = [(tr("Issuer"), &item.actor_issuer), (tr("Subject"), &item.actor_subject)];
    let person = person.map(|(label, value)| (label.to_owned(), value.clone()));
    let person = person.into_iter().filter(|(_, value)| !value.is_empty());
    let details = person.chain(parse_details(&item.detail)).map(|(name, value)| {
        view! {
            <dt>{name}</dt>
            <dd class="pre">{value}</dd>
        }
    });
    view! {
        <dl class="facts">
            <dt>{tr("Time")}</dt>
            <dd>
                <DateTime at=item.timestamp.as_str() />
            </dd>
            <dt>{tr("User")}</dt>
            <dd>{item.actor_name.clone()}</dd>
            {details.collect_view()}
            <dt>{tr("Event")}</dt>
            <dd class="mono">{item.name.clone()}</dd>
            {(!incident.is_empty())
                .then(|| {
                    let events = href(&Query::default().with("issue", &incident).on("/audit"));
                    view! {
                        <dt>{tr("Events of")}</dt>
                        <dd>
                            <a class="go" href=events>{item.issue_title.as_deref().map_or(incident, translate_title)}</a>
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
