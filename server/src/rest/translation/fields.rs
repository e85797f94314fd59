//! Selects the texts of a response that Opsdeck has written. Those of people, models and clusters
//! stay as they are. A text that its handler translates must not be selected again.

use super::catalog::{look_up, sentences};
use opsdeck_api::{incident::IncidentEnding, insight::QuotedEvidence, investigation::RUN_PROVIDER};
use serde_json::Value;

/// `path` has the segments after `/api/v1`.
pub(super) fn translate_response(path: &[&str], body: &mut Value) {
    let objects = ["items", "spec"].into_iter().find(|name| body.get(name).is_some());
    visit(body, objects.unwrap_or_default(), &mut |item| {
        translate_item(path, item)
    });
}

/// Returns the members that have only sentences of Opsdeck.
fn own_members(path: &[&str], item: &Value) -> &'static str {
    match path {
        ["actions"] => "refusal",
        ["slos", ..] => "message",
        ["aiinsights", ..] if item["provider"] == RUN_PROVIDER => "analysis",
        ["approvals", _, "diff"] => "availability managedBy notes",
        ["approvals", ..] if item["requestedBy"] == "chaos-controller" => "rollback effects.text",
        ["approvals", ..] => "rollback",
        ["controllers"] => "controllers.message",
        ["drills"] => "message runs.message",
        ["fleet"] => "clusters.problem",
        ["model"] => "runsNotice",
        ["incidents", _, "explanations"] => "items.failure items.answer.refusedActions",
        ["incidents", _, "investigations", ..] => "message items.message items.finding.suggestion.summary",
        ["incidents", _, "members"] => "items.detail items.change.summary",
        ["incidents", _, "notifications"] => "deliveries.message reminders.text",
        ["instances", ..] => "conditions.message checklist.message drivesAIOpsReason",
        ["notifications", ..] => "message answer warnings channels.message channels.lastDelivery.answer",
        ["oncall"] => "error warning",
        ["policies", ..] => "status.conditions.message",
        ["remediations", _] if item["fixState"].is_string() => "rollbackResult safetyConstraints",
        ["workloads", _, "logs"] => "sources.notice marks.text",
        _ => "",
    }
}

pub(super) fn translate_item(path: &[&str], item: &mut Value) {
    let members = own_members(path, item);
    replace(item, members, sentences);
    if !matches!(path, ["incidents", _, "fixes"]) {
        replace(item, "notice", sentences);
    }
    match path {
        ["aiinsights", ..] if item["provider"] == "rules" => {
            replace(item, "analysis logAnalysis", analysis);
            replace(
                item,
                "recommendations suggestedActions.name suggestedActions.description",
                sentences,
            );
        }
        ["audit", ..] => audit_event(item),
        ["overview"] => replace(item, "activity.incidents.title lastEnded.title", title),
        ["incidents", _, "diagnosis"] => diagnosis(item),
        ["incidents"] | ["incidents", _] if item["labels"]["app.kubernetes.io/managed-by"] == "opsdeck" => {
            replace(item, "title description", title);
            replace(item, "requiredAction", sentences);
            if item["resolvedBy"].is_null() {
                replace(item, "resolution", sentences);
            }
        }
        // Opsdeck ends the plans that the ChatCLI operator has left.
        ["remediations", ..] if item["fixState"].is_null() && text(item, "result").contains("ChatCLI operator") => {
            replace(item, "result", sentences);
        }
        ["instances", _] => key_references(item),
        ["postmortems", ..] => replace(item, "title", title),
        _ => {}
    }
}

fn diagnosis(report: &mut Value) {
    replace(report, "commitNotice", sentences);
    visit(report, "earlier", &mut |incident| {
        if serde_json::from_value(incident["ending"].clone()).is_ok_and(IncidentEnding::is_verified) {
            replace(incident, "resolution", sentences);
        }
    });
    replace(report, "alerts.summary", alert_summary);
    visit(report, "evidence", &mut |fact| {
        if opsdeck_domain::incidents::measure::NO_DATA
            .iter()
            .any(|it| *it == text(fact, "text"))
        {
            replace(fact, "text", sentences);
        }
        // Other facts without a phrase are quotes.
        if text(fact, "text").starts_with("Last ") && text(fact, "text").contains(", burn rate ") {
            replace(fact, "text", sentences);
        }
    });
}

/// The other values are those of the spec.
fn key_references(instance: &mut Value) {
    for member in ["env", "settings"] {
        let values = instance.get_mut(member).and_then(Value::as_object_mut);
        for (_, value) in values.into_iter().flatten() {
            if let Some(text) = value.as_str().filter(|text| text.contains(", key ")) {
                *value = sentences(text).into();
            }
        }
    }
}

fn audit_event(event: &mut Value) {
    let own: &[&str] = match (text(event, "eventType"), text(event, "actorType")) {
        ("approval_voted", _) => &["before", "after", "decision"],
        (_, "user") => &[],
        _ => &["message", "reason", "resolution", "result", "decision"],
    };
    let is_fix = event["resourceKind"] == "RemediationPlan";
    replace(event, "detail", |detail| {
        let parts = detail.split("; ").map(|part| match part.split_once('=') {
            Some((key, text)) if own.contains(&key) || (is_fix && key == "message") => {
                format!("{key}={}", sentences(text))
            }
            _ => part.to_owned(),
        });
        Vec::from_iter(parts).join("; ")
    });
}

/// Translates `NAME: PROBLEM` and `NAME: PROBLEM (WINDOWS)`. An alert's name has no space.
pub(super) fn title(text: &str) -> String {
    let translation = text.split_once(": ").and_then(|(name, rest)| {
        let (problem, windows) = rest.split_at(rest.find(" (").unwrap_or(rest.len()));
        look_up(problem).filter(|_| problem.contains(' ') || problem.starts_with(char::is_lowercase))?;
        Some(format!("{name}: {}{windows}", sentences(problem)))
    });
    match translation {
        Some(translation) => translation,
        // The title of a shared change is one sentence.
        None if text.contains(" broke ") => sentences(text),
        None => text.to_owned(),
    }
}

/// Translates the lines that Opsdeck adds to the words of the sender.
fn alert_summary(text: &str) -> String {
    let lines = text.split('\n').map(|line| {
        let is_own = ["Opsdeck ", "Alertmanager ", "("]
            .iter()
            .any(|start| line.starts_with(start));
        look_up(line).filter(|_| is_own).unwrap_or_else(|| line.to_owned())
    });
    Vec::from_iter(lines).join("\n")
}

fn analysis(text: &str) -> String {
    let (conclusion, facts) = QuotedEvidence::split(text);
    let facts = facts.into_iter().map(|fact| {
        let source = sentences(&fact.source);
        QuotedEvidence { source, ..fact }.to_string()
    });
    let conclusion = Some(sentences(&conclusion)).filter(|text| !text.is_empty());
    Vec::from_iter(conclusion.into_iter().chain(facts)).join("\n\n")
}

fn text<'a>(item: &'a Value, member: &str) -> &'a str {
    item[member].as_str().unwrap_or_default()
}

fn replace(item: &mut Value, paths: &str, translate: impl Fn(&str) -> String) {
    for path in paths.split_whitespace() {
        visit(item, path, &mut |value| {
            if let Value::String(text) = value {
                *text = translate(text);
            }
        });
    }
}

/// Visits the values at a path such as `evidence.data`, in each element of the lists on the way.
fn visit(value: &mut Value, path: &str, change: &mut dyn FnMut(&mut Value)) {
    let (first, rest) = path.split_once('.').unwrap_or((path, ""));
    match value {
        Value::Array(items) => items.iter_mut().for_each(|item| visit(item, path, change)),
        _ if path.is_empty() => change(value),
        _ => value
            .get_mut(first)
            .into_iter()
            .for_each(|member| visit(member, rest, change)),
    }
}
