//! The `templates` of a NotificationPolicy, with the keys and tokens of the ChatCLI operator.

use super::message::IncidentFacts;
use crate::notifications::record::Entry;
use opsdeck_api::{Phrase, notification::EventKind, phrase};
use opsdeck_resources::{IssueState, StringMap};
use regex::{Captures, Regex};
use std::sync::LazyLock;

const KEYS: [(&str, &[EventKind]); 6] = [
    ("issue_created", &[EventKind::Opened, EventKind::Reopened]),
    ("issue_resolved", &[EventKind::Resolved]),
    ("issue_escalated", &[EventKind::Escalated]),
    ("remediation_started", &[EventKind::ApprovalWaiting]),
    ("remediation_completed", &[EventKind::FixSucceeded]),
    ("remediation_failed", &[EventKind::FixFailed]),
];

/// `{{.Name}}`, as the ChatCLI operator writes it, or `{{name}}`.
static TOKEN: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"\{\{ *\.?([A-Za-z]+) *\}\}").expect("a valid pattern"));

/// Returns the text of the template for an entry, if there is one. Tokens are replaced in one pass,
/// so that a value cannot contain a token.
pub(crate) fn fill(templates: &StringMap, entry: &Entry, facts: &IncidentFacts) -> Option<String> {
    let event = match (entry.event, &entry.incident_state) {
        (EventKind::Resolved, IssueState::Failed) => EventKind::FixFailed,
        (event, _) => event,
    };
    let replace = |token: &Captures<'_>| value(&token[1], facts).unwrap_or_else(|| token[0].to_owned());
    Some(TOKEN.replace_all(of(templates, event)?, replace).into_owned())
}

pub(crate) fn of(templates: &StringMap, event: EventKind) -> Option<&String> {
    let (key, _) = KEYS.iter().find(|(_, events)| events.contains(&event))?;
    templates.get(*key).filter(|template| !template.is_empty())
}

/// Names the unknown keys and tokens.
pub(crate) fn warnings(templates: &StringMap) -> Vec<Phrase> {
    let (keys, mut warnings) = (KEYS.map(|(key, _)| key), Vec::new());
    for (key, template) in templates {
        if !keys.contains(&key.as_str()) {
            warnings.push(phrase!(
                "The template {key:?} is not used. Name it one of: {}.",
                keys.join(", ")
            ));
        }
        let is_unknown = |token: &Captures<'_>| value(&token[1], &IncidentFacts::default()).is_none();
        for token in TOKEN.captures_iter(template).filter(is_unknown) {
            warnings.push(phrase!(
                "The template {key:?} has the unknown placeholder {}. Correct or remove it.",
                &token[0]
            ));
        }
    }
    warnings
}

fn value(token: &str, facts: &IncidentFacts) -> Option<String> {
    Some(match token.to_ascii_lowercase().as_str() {
        "name" => facts.name.clone(),
        "namespace" => facts.resource.namespace.clone(),
        "severity" => facts.severity.to_string(),
        "state" => facts.state.to_string(),
        "resource" => format!("{}/{}", facts.resource.kind, facts.resource.name),
        "description" => facts.description.clone(),
        "source" => facts.source.clone(),
        "signaltype" => facts.signal.clone(),
        "riskscore" => facts.risk_score.to_string(),
        _ => return None,
    })
}
