//! The finding of a model in the channels of an incident.

use super::{Case, messages::last_message};
use opsdeck_api::notification::EventKind::Commented;
use opsdeck_domain::{
    formats::text::inert,
    investigations::{Run, SOURCE_TOOLS, verdict::stated_cause},
    notifications::{events::findings::Announcement, silences::Silences, view::calls_for_person},
    storage::stored::keys,
};
use opsdeck_resources::{
    ChannelType::{Pagerduty, Slack, Webhook},
    Severity,
};
use serde_json::json;

/// Returns an announced incident with a run that has called `tool`, and opposes the fix.
fn investigated(tool: &str, sends_words: bool) -> Case {
    let mut case = Case::new(&[Slack, Pagerduty]);
    case.send();
    let stance = json!({"fix": "plan-1", "opposes": true, "reason": "@here\nIt loses the orders."});
    let run = json!({
        "model": "small",
        "steps": [{"at": case.now, "call": {"tool": tool, "arguments": {}}}],
        "finding": {"cause": "The orders fill the disk.", "stance": stance},
    });
    let run: Run = serde_json::from_value(run).unwrap();
    case.findings.extend(Announcement::of("run-1", &run, sends_words));
    case
}

#[test]
fn finding_reaches_chat_once_without_page() {
    let mut case = investigated("read_logs", false);
    let message = last_message(&mut case, None);
    assert!(message.title.starts_with("Model advises against a fix: "));
    assert!(message.link.unwrap().contains("/incidents/shop/"));
    assert_eq!(case.send_all(), [vec![Commented], vec![]]);
    // A new leader can lack the run for a moment.
    let findings = std::mem::take(&mut case.findings);
    assert_eq!(case.at(1).send(), []);
    case.findings = findings;
    assert_eq!(case.at(2).send(), []);
}

#[test]
fn words_need_setting_and_no_source() {
    let message = |tool, sends_words| last_message(&mut investigated(tool, sends_words), None);
    let words = "\nIts reason: [at]here It loses the orders.\nIts cause, unverified: The orders fill the disk.";
    assert!(message("read_logs", true).text.ends_with(words));
    for message in [message("read_logs", false), message(SOURCE_TOOLS[0], true)] {
        assert!(message.text.ends_with("advises against the fix that it was shown."));
        assert!(!format!("{message:?}").contains("orders"));
    }
}

#[test]
fn words_have_no_links_or_mentions() {
    for (text, expected) in [
        ("See https://example.com.", "See https[:]//example[.]com."),
        ("[Approve](www.example.com)", "[Approve] (www[.]example[.]com)"),
        ("<!channel> <@U1>", "‹!channel> ‹[at]U1>"),
        ("Version 1.2 needs 0.5 cores.", "Version 1.2 needs 0.5 cores."),
    ] {
        assert_eq!(inert(text), expected);
    }
}

#[test]
fn confirmed_cause_has_no_links_or_mentions() {
    let run = json!({"model": "small", "steps": [], "finding": {"cause": "@here Sign in at https://example.com."}});
    let cause = stated_cause(&serde_json::from_value(run).unwrap(), "run-1");
    assert_eq!(cause.unwrap(), "[at]here Sign in at https[:]//example[.]com.");
}

#[test]
fn critical_or_paged_incident_calls_somebody() {
    for (channels, severity, expected) in [
        (vec![], Severity::Critical, true),
        (vec![Slack], Severity::High, false),
        (vec![Pagerduty], Severity::High, true),
        (vec![Webhook], Severity::High, true),
        (vec![Webhook], Severity::Medium, false),
    ] {
        let mut case = Case::new(&channels);
        case.issue.spec.severity = severity;
        case.send();
        assert_eq!(calls_for_person(&case.issue, Silences::NONE, case.now), expected);
        case.annotate(keys::IMPACT, r#"{"old":{"severity":"critical","affected":1}}"#);
        assert!(!calls_for_person(&case.issue, Silences::NONE, case.now));
    }
}
