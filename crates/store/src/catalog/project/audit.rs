//! List item of audit events.

use super::{Context, Project, Projection};
use crate::catalog::row::Facts;
use jiff::Timestamp;
use opsdeck_api::{
    Phrase,
    audit::{AuditEventItem, type_label},
    phrase,
};
use opsdeck_domain::views::analytics::AuditFacts;
use opsdeck_domain::{
    access::{audit::person_of, principal::person_id},
    fixes::reported,
    incidents::evidence::redaction,
    masking,
    storage::wire,
};
use opsdeck_resources::{AuditEvent, Kind, StringMap, Typed as _, phrases};

pub fn audit_item(event: &AuditEvent) -> AuditEventItem {
    let (meta, spec) = (&event.metadata, &event.spec);
    let person = person_of(event);
    let actor_id = person.as_ref().map(person_id).unwrap_or_default();
    let person = person.unwrap_or_default();
    let details = masking::details(&spec.details, &spec.actor);
    let note = match spec.event_type.as_str() {
        _ if spec.actor.kind != "user" => None,
        "issue_resolved" | "issue_dismissed" => details.get("resolution"),
        "issue_corrected" => details.get("cause"),
        "issue_reopened" | "silence_created" => details.get("reason"),
        "log_rule_saved" | "log_rule_deleted" => details.get("title"),
        "issue_assigned" => details.get("assignee"),
        _ => None,
    };
    AuditEventItem {
        name: wire::name(meta),
        namespace: wire::namespace(meta),
        event_type: spec.event_type.clone(),
        severity: spec.severity.clone(),
        correlation_id: spec.correlation_id.clone(),
        issue_title: None,
        actor_type: spec.actor.kind.clone(),
        actor_name: spec.actor.name.clone(),
        actor_issuer: person.issuer,
        actor_subject: person.subject,
        actor_id,
        resource_kind: spec.resource.kind.clone(),
        resource_name: spec.resource.name.clone(),
        resource_namespace: spec.resource.namespace.clone(),
        detail: detail(event, &details),
        note: note.cloned().or_else(|| reported::describe(event)).unwrap_or_default(),
        confirms_finding: details.get("confirmsFinding").is_some_and(|value| value == "true"),
        timestamp: match &spec.timestamp {
            Some(text) if !text.as_str().is_empty() => text.as_str().to_owned(),
            _ => wire::created(meta),
        },
        creation_timestamp: wire::created(meta),
    }
}

/// Returns the details in one line. The words of people are not translated.
fn detail(event: &AuditEvent, details: &StringMap) -> Phrase {
    let own: &[&str] = match (&*event.spec.event_type, &*event.spec.actor.kind) {
        ("approval_voted", _) => &["before", "after", "decision", "message"],
        (_, "user") if event.spec.resource.kind == Kind::RemediationPlan.as_str() => &["message"],
        (_, "user") => &[],
        _ => &[
            "message",
            "reason",
            "resolution",
            "result",
            "decision",
            "required_action",
        ],
    };
    let slots = phrases::of(event);
    let pair = |(key, value): (&String, &String)| {
        if own.contains(&key.as_str()) {
            return phrase!("{key}={}", slots.get(value));
        }
        phrase!("{key}={value}")
    };
    Phrase::join(details.iter().map(pair), "; ")
}

impl Project for AuditEvent {
    fn redacted(&self) -> Option<Self> {
        redaction::audit_event(self)
    }

    /// Returns the time of the event, or the creation time if the event has no valid time.
    fn time(&self) -> Timestamp {
        let happened = self.spec.timestamp.as_ref().and_then(|text| text.parse());
        happened.unwrap_or_else(|| self.created_or_zero())
    }

    /// Reads the exact time from the name, `audit-<nanoseconds>-<suffix>`.
    fn nanosecond(&self) -> u32 {
        let nanoseconds = self
            .name()
            .strip_prefix("audit-")
            .and_then(|rest| rest.split('-').next()?.parse::<u64>().ok());
        (nanoseconds.unwrap_or_default() % 1_000_000_000) as u32
    }

    fn project(&self, context: &Context<'_>) -> Projection {
        let mut item = audit_item(self);
        item.issue_title = context.issue_title(self, &item.correlation_id);
        // The filter finds events about an incident and events that are correlated with it.
        let about = (item.resource_kind == Kind::Issue.as_str()).then(|| item.resource_name.clone());
        let mut incidents: Vec<_> = about.into_iter().chain([item.correlation_id.clone()]).collect();
        incidents.retain(|incident| !incident.is_empty());
        incidents.dedup();
        let projection = Projection::of(&item).text([
            &*item.event_type,
            type_label(&item.event_type).unwrap_or_default(),
            &item.actor_name,
            &item.actor_subject,
            &item.actor_id,
            &format!("{}/{}", item.resource_kind, item.resource_name),
            &item.correlation_id,
            &item.detail,
            item.issue_title.as_deref().unwrap_or_default(),
        ]);
        (incidents.into_iter())
            .fold(projection, |projection, incident| {
                projection.filter_value("issue", incident)
            })
            .facts(Facts::Audit(AuditFacts::of(self).into()))
            .filter_value("actor", item.actor_name)
            .filter_value("type", item.event_type)
            .filter_value("severity", item.severity)
            .filter_value("resource", item.resource_name)
    }
}

#[cfg(test)]
mod tests {
    use super::audit_item;
    use crate::catalog::Project as _;
    use opsdeck_testkit::fixtures::{at, event, noon, texts};
    use serde_json::json;

    #[test]
    fn event_keeps_its_timestamp_text() {
        let late = event("issue_resolved").with(|event| {
            event.spec.timestamp = Some("2026-09-23T13:00:00.5+02:00".into());
            event.spec.actor.kind = "user".into();
            event.spec.actor.name = "sre-mira".into();
        });
        assert_eq!(
            serde_json::to_value(audit_item(&late)).unwrap(),
            json!({
                "name": "audit-1", "namespace": "shop", "eventType": "issue_resolved", "actorType": "user", "actorName": "sre-mira",
                "timestamp": "2026-09-23T13:00:00.5+02:00", "creationTimestamp": "2026-09-23T12:00:00Z",
            })
        );
        assert_eq!(late.time(), at("2026-09-23T11:00:00.5Z"));
    }

    #[test]
    fn invalid_timestamp_uses_creation_time() {
        for (text, shown) in [(None, "2026-09-23T12:00:00Z"), (Some("around noon"), "around noon")] {
            let event = event("config_changed").with(|event| event.spec.timestamp = text.map(Into::into));
            assert_eq!((&*audit_item(&event).timestamp, event.time()), (shown, noon()));
        }
    }

    #[test]
    fn name_orders_events_of_one_second() {
        let named = |name: &str| event("issue_resolved").with(|event| event.metadata.name = Some(name.into()));
        assert_eq!(named("audit-1790164800000000007-0a1b2c").nanosecond(), 7);
        assert_eq!(named("manual").nanosecond(), 0);
    }

    #[test]
    fn details_are_sorted_and_masked() {
        let notification = event("notification_sent").with(|event| {
            event.spec.details = texts(&[
                ("error", "Post https://h.example/key: EOF"),
                ("channel", "sre"),
                ("api_key", "k"),
            ]);
        });
        assert_eq!(
            audit_item(&notification).detail,
            "api_key=***; channel=sre; error=Post *** EOF"
        );
    }
}
