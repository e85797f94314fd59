//! Sends messages to local stand-ins of the vendors.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

mod chat;
mod limits;
mod pagers;
mod responses;
mod settings;
mod smtp;
mod templates;
mod webhook;

use jiff::Timestamp;
use opsdeck_api::notification::EventKind;
use opsdeck_channels::{Channel, Outcome, Verdict};
use opsdeck_domain::notifications::texts::message::{FixStage, IncidentFacts, Message, Subject, Summary, SummaryLine};
use opsdeck_outgoing::Client;
use opsdeck_resources::{IssueState, ResourceRef, Severity};
use opsdeck_testkit::receivers::{Received, Receiver, Vendor};
use std::sync::LazyLock;

const VENDORS: [Vendor; 6] = [
    Vendor::SlackWebhook,
    Vendor::SlackApi,
    Vendor::Teams,
    Vendor::PagerDuty,
    Vendor::Opsgenie,
    Vendor::Webhook,
];
const NOW: Timestamp = Timestamp::constant(1_700_000_000, 0);
const LINK: &str = "https://ops.example.com/incidents/checkout-oom?namespace=shop";

/// A channel and its stand-in.
struct Fixture {
    receiver: Receiver,
    channel: Channel,
    client: Client,
}

impl Fixture {
    fn new(vendor: Vendor) -> Self {
        Self::with(Receiver::start(vendor).without_rate_limit(), &[])
    }

    fn with(receiver: Receiver, more_settings: &[(&str, &str)]) -> Self {
        // Reading the authorities of the system takes longer than a test.
        static CLIENT: LazyLock<Client> = LazyLock::new(|| Client::new(Vec::new(), |_| Ok(None)).unwrap());
        let mut settings = receiver.settings();
        settings.extend(more_settings.iter().map(|&(key, value)| (key.into(), value.into())));
        Self {
            channel: Channel::new(&receiver.kind().into(), &settings).unwrap(),
            client: CLIENT.restricted_to(vec!["127.0.0.0/8".parse().unwrap()]),
            receiver,
        }
    }

    async fn send(&self, message: &Message) -> Outcome {
        self.channel.send(&self.client, message, None, NOW).await
    }

    /// Sends a message that the receiver must accept, and returns its reference.
    async fn deliver(&self, message: &Message, reference: Option<&str>) -> Option<String> {
        let outcome = self.channel.send(&self.client, message, reference, NOW).await;
        match outcome.verdict {
            Verdict::Accepted { reference } => reference,
            _ => panic!("{}: {outcome:?}", self.receiver.kind()),
        }
    }

    fn last(&self) -> Received {
        self.receiver.requests().pop().unwrap()
    }
}

fn message(title: &str, subject: Subject) -> Message {
    Message {
        id: "msg_1".into(),
        cluster: "prod-eu".into(),
        at: NOW,
        title: title.into(),
        text: String::new(),
        link: Some(LINK.into()),
        subject,
    }
}

fn incident(event: EventKind) -> Message {
    incident_with(event, |_| {})
}

fn incident_with(event: EventKind, change: impl FnOnce(&mut IncidentFacts)) -> Message {
    let mut facts = IncidentFacts {
        namespace: "shop".into(),
        name: "checkout-oom".into(),
        number: "INC-20231114-001".into(),
        description: "checkout: Out of memory".into(),
        severity: Severity::High,
        state: IssueState::Detected,
        signal: "oom_kill".into(),
        source: "watcher".into(),
        risk_score: 70,
        resource: ResourceRef {
            kind: "Deployment".into(),
            name: "checkout".into(),
            namespace: "shop".into(),
        },
        impact: "0 of 3 replicas are ready".into(),
        cause: "The container exceeds its limit of 64Mi".into(),
        changes: vec!["The image changed to checkout:2".into()],
        fix: "Raise the limit to 128Mi".into(),
        fix_stage: FixStage::Proposed,
        ..IncidentFacts::default()
    };
    change(&mut facts);
    let title = format!("{event:?}: checkout: Out of memory");
    message(&title, Subject::Incident(event, facts.into()))
}

fn summary(text: &str, count: usize, omitted: usize) -> Message {
    let line = SummaryLine {
        severity: Severity::Critical,
        text: text.into(),
        link: Some(LINK.into()),
    };
    let lines = vec![line; count];
    let facts = Box::new(IncidentFacts {
        name: "summary-1".into(),
        severity: Severity::Critical,
        ..IncidentFacts::default()
    });
    message("Many incidents", Subject::Summary(Summary { lines, omitted, facts }))
}

#[tokio::test]
async fn every_channel_gets_all_facts() {
    for vendor in VENDORS {
        let fixture = Fixture::new(vendor);
        fixture.deliver(&incident(EventKind::Opened), None).await;
        let body = fixture.last().body;
        for fact in [
            "prod-eu",
            "Out of memory",
            "0 of 3",
            "64Mi",
            "checkout:2",
            "128Mi",
            LINK,
        ] {
            assert!(body.contains(fact), "{vendor:?} lacks {fact}: {body}");
        }
        assert_eq!(fixture.channel.destination(), "127.0.0.1");
    }
}

#[tokio::test]
async fn only_programs_get_the_checks() {
    let message = incident_with(EventKind::Opened, |facts| {
        facts.clues = vec!["unknown key".into(), "queue full".into()];
        facts.ruled_out = "CPU: not throttled".into();
    });
    for vendor in VENDORS {
        let fixture = Fixture::new(vendor);
        fixture.deliver(&message, None).await;
        let body = fixture.last().body;
        for fact in ["unknown key", "queue full"] {
            assert!(body.contains(fact), "{vendor:?} lacks {fact}: {body}");
        }
        let is_program = matches!(vendor, Vendor::PagerDuty | Vendor::Opsgenie | Vendor::Webhook);
        assert_eq!(body.contains("CPU: not throttled"), is_program, "{vendor:?}: {body}");
    }
}

#[tokio::test]
async fn unsuspected_change_has_its_own_label() {
    let line = "Deployment mailer: variable BANNER set to winter";
    let message = incident_with(EventKind::Opened, |facts| facts.other_changes = vec![line.into()]);
    let [slack, webhook] = [Vendor::SlackWebhook, Vendor::Webhook].map(Fixture::new);
    slack.deliver(&message, None).await;
    webhook.deliver(&message, None).await;
    assert!(slack.last().body.contains(&format!("\"Also changed in shop: {line}\"")));
    let body = webhook.last().json;
    assert_eq!(body["otherChanges"], serde_json::json!([line]));
    assert!(!body["changes"].to_string().contains("mailer"));
}

#[tokio::test]
async fn every_channel_gets_the_correction() {
    let message = incident_with(EventKind::Reopened, |facts| {
        (facts.correction, facts.is_cause_corrected) = ("Licence expired. Corrected by mira.".into(), true);
    });
    for vendor in VENDORS {
        let fixture = Fixture::new(vendor);
        fixture.deliver(&message, None).await;
        let body = fixture.last().body;
        assert!(
            body.contains("Licence expired") && !body.contains("Cause: "),
            "{vendor:?}: {body}"
        );
    }
}

#[tokio::test]
async fn note_is_only_a_reply() {
    let slack = Fixture::new(Vendor::SlackApi);
    let reference = slack.deliver(&incident(EventKind::Opened), None).await;
    let note = Message {
        text: "From mira\nThe licence has expired".into(),
        ..incident(EventKind::Commented)
    };
    assert_eq!(slack.deliver(&note, reference.as_deref()).await, reference);
    assert_eq!(slack.receiver.requests().len(), 2);
    assert!(slack.last().json["thread_ts"].is_string() && slack.last().body.contains("has expired"));
    for pager in [Vendor::PagerDuty, Vendor::Opsgenie] {
        assert_eq!(Fixture::new(pager).send(&note).await.verdict, Verdict::Skipped);
    }
}

#[tokio::test]
async fn summary_counts_the_lines_left_out() {
    for vendor in VENDORS {
        let fixture = Fixture::new(vendor);
        let outcome = fixture.send(&summary("cart: Crash loop", 30, 470)).await;

        assert!(outcome.is_accepted(), "{outcome:?}");
        let body = fixture.last().body;
        assert_eq!(body.matches("[critical] cart: Crash loop").count(), 20, "{body}");
        assert!(body.contains("and 480 more"), "{body}");
    }
}
