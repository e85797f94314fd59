use super::*;
use opsdeck_testkit::receivers::{AlertState, Mode};
use serde_json::json;
use std::time::Duration;

const PAGERS: [Vendor; 2] = [Vendor::PagerDuty, Vendor::Opsgenie];

fn states(fixture: &Fixture) -> Vec<AlertState> {
    fixture.receiver.alerts().iter().map(|alert| alert.state).collect()
}

#[tokio::test]
async fn alert_follows_its_incident() {
    use AlertState::{Acknowledged, Open, Resolved};
    for fixture in PAGERS.map(Fixture::new) {
        for (event, expected) in [
            (EventKind::Opened, &[Open][..]),
            (EventKind::Escalated, &[Open]),
            (EventKind::Acknowledged, &[Acknowledged]),
            (EventKind::Resolved, &[Resolved]),
            (EventKind::Reopened, &[Resolved, Open]),
        ] {
            fixture.deliver(&incident(event), None).await;
            assert_eq!(states(&fixture), expected, "{event:?}");
        }
        assert_eq!(fixture.receiver.alerts()[0].key, "chatcli-shop-checkout-oom");
    }
}

#[tokio::test]
async fn informational_and_late_events_page_nobody() {
    for fixture in PAGERS.map(Fixture::new) {
        let informational = [
            EventKind::ApprovalWaiting,
            EventKind::ApprovalExpiring,
            EventKind::FixSucceeded,
            EventKind::FixUndone,
            EventKind::SlaWarning,
        ];
        let late = [EventKind::Escalated, EventKind::SlaBreached, EventKind::FixFailed];
        let late = late.map(|event| incident_with(event, |facts| facts.state = IssueState::Resolved));
        let failed = incident_with(EventKind::FixFailed, |facts| facts.state = IssueState::Failed);
        for message in informational.map(incident).iter().chain(&late).chain([&failed]) {
            assert_eq!(fixture.send(message).await.verdict, Verdict::Skipped);
        }
        assert!(fixture.receiver.requests().is_empty());
    }
}

#[tokio::test]
async fn severity_selects_the_priority() {
    for (vendor, expected) in [
        (Vendor::PagerDuty, ["critical", "error", "warning", "info", "warning"]),
        (Vendor::Opsgenie, ["P1", "P2", "P3", "P4", "P3"]),
    ] {
        let fixture = Fixture::new(vendor);
        for severity in ["critical", "high", "medium", "low", "unknown"] {
            let change = |facts: &mut IncidentFacts| (facts.name, facts.severity) = (severity.into(), severity.into());
            fixture.deliver(&incident_with(EventKind::Opened, change), None).await;
        }
        let alerts = fixture.receiver.alerts();
        assert_eq!(alerts.iter().map(|alert| &alert.priority).collect::<Vec<_>>(), expected);
    }
}

#[tokio::test]
async fn merge_rewrites_the_open_opsgenie_alert() {
    let fixture = Fixture::new(Vendor::Opsgenie);
    fixture.deliver(&incident(EventKind::Opened), None).await;
    let mut merged = incident_with(EventKind::CauseFound, |facts| facts.cause = "The broker is down".into());
    merged.title = "Cause found: broker: application crashes".into();
    fixture.deliver(&merged, None).await;
    assert_eq!(states(&fixture), [AlertState::Open]);
    let alert = fixture.receiver.alerts().remove(0);
    assert!(alert.message.contains(&merged.title), "{alert:?}");
    assert!(alert.description.contains("The broker is down"), "{alert:?}");
    assert!(alert.notes.is_empty(), "{alert:?}");

    // The outage lasts, so an alert that somebody has closed opens again.
    fixture.deliver(&incident(EventKind::Resolved), None).await;
    fixture.deliver(&merged, None).await;
    assert_eq!(states(&fixture), [AlertState::Resolved, AlertState::Open]);
}

#[tokio::test]
async fn jira_gets_found_cause_as_note() {
    let receiver = Receiver::start(Vendor::Opsgenie).without_rate_limit();
    let url = format!("{}/jsm/ops/integration", receiver.url());
    let fixture = Fixture::with(receiver, &[("base_url", &url)]);
    fixture.deliver(&incident(EventKind::Opened), None).await;
    let merged = incident_with(EventKind::CauseFound, |facts| facts.cause = "The broker is down".into());
    fixture.deliver(&merged, None).await;
    assert_eq!(states(&fixture), [AlertState::Open]);
    let alert = fixture.receiver.alerts().remove(0);
    assert_eq!(alert.notes.len(), 1, "{alert:?}");
    assert!(alert.notes[0].contains("The broker is down"), "{alert:?}");
}

#[tokio::test]
async fn longest_names_keep_their_own_alerts() {
    let named = |event, last: char| {
        incident_with(event, |facts| {
            (facts.namespace, facts.name) = ("n".repeat(63), format!("{}{last}", "a".repeat(252)));
        })
    };
    for fixture in PAGERS.map(Fixture::new) {
        for (event, last) in [
            (EventKind::Opened, 'a'),
            (EventKind::Opened, 'b'),
            (EventKind::Resolved, 'b'),
        ] {
            fixture.deliver(&named(event, last), None).await;
        }
        assert_eq!(states(&fixture), [AlertState::Open, AlertState::Resolved]);
    }
}

#[tokio::test]
async fn prefix_separates_clusters() {
    for vendor in PAGERS {
        let fixture = Fixture::with(Receiver::start(vendor), &[("dedup_prefix", "staging")]);
        fixture.deliver(&incident(EventKind::Opened), None).await;
        assert_eq!(fixture.receiver.alerts()[0].key, "staging-shop-checkout-oom");
    }
}

#[tokio::test]
async fn test_alert_is_closed_again() {
    for fixture in PAGERS.map(Fixture::new) {
        fixture.deliver(&message("A test", Subject::Test), None).await;
        assert_eq!(states(&fixture), [AlertState::Resolved]);
    }
}

#[tokio::test]
async fn pagerduty_rate_limit_pauses_30_seconds() {
    let fixture = Fixture::new(Vendor::PagerDuty);
    fixture.receiver.set_mode(Mode::Status(429));
    let after = Some(Duration::from_secs(30));
    assert_eq!(
        fixture.send(&incident(EventKind::Opened)).await.verdict,
        Verdict::Retry { after }
    );
}

#[tokio::test]
async fn base_url_takes_common_forms() {
    let jira = "/jsm/ops/integration/v2/alerts";
    for (vendor, key, given, expected) in [
        (Vendor::Opsgenie, "base_url", "/jsm/ops/integration/", jira),
        (Vendor::Opsgenie, "api_url", jira, jira),
        (Vendor::PagerDuty, "base_url", "/", "/v2/enqueue"),
        (Vendor::PagerDuty, "url", "/v2/enqueue", "/v2/enqueue"),
    ] {
        let receiver = Receiver::start(vendor);
        let url = format!("{}{given}", receiver.url());
        let fixture = Fixture::with(receiver, &[("base_url", ""), (key, &url)]);
        // Nothing may go to the default URL.
        assert_eq!(fixture.channel.destination(), "127.0.0.1");
        fixture.deliver(&incident(EventKind::Opened), None).await;
        assert_eq!(fixture.last().path, expected);
    }
}

#[tokio::test]
async fn opsgenie_gets_tags_responders_and_text() {
    let responders = json!([{"type": "team", "name": "sre"}]);
    let settings = [("tags", "k8s, prod,"), ("responders", &responders.to_string())];
    let fixture = Fixture::with(Receiver::start(Vendor::Opsgenie), &settings);
    let message = incident_with(EventKind::Opened, |facts| facts.cause = "<a href=x>y</a>".into());
    fixture.deliver(&message, None).await;
    let Received { json, body, .. } = fixture.last();
    assert_eq!(
        (&json["tags"], &json["responders"]),
        (&json!(["k8s", "prod"]), &responders)
    );
    assert!(body.contains("href=x>y") && !body.contains("<a"), "{body}");
}
