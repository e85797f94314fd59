use super::*;
use opsdeck_domain::notifications::texts::replies::ShownFix;
use opsdeck_testkit::receivers::Mode;
use serde_json::{Value, json};
use std::time::Duration;

const MARKUP: &str = "<!channel> @here <https://a.example|b> `c` *d* & [e](https://f.example) <at>g</at> {{DATE(h)}}";

fn with_markup() -> [Message; 2] {
    let mut message = incident_with(EventKind::FixFailed, |facts| {
        (facts.cause, facts.acknowledged_by) = (MARKUP.into(), MARKUP.into());
    });
    (message.title, message.text) = (MARKUP.into(), MARKUP.into());
    [message, summary(MARKUP, 1, 0)]
}

/// Returns the types of all objects whose text contains `part`.
fn types_with(value: &Value, part: &str) -> Vec<String> {
    let children: Vec<_> = match value {
        Value::Array(items) => items.iter().collect(),
        Value::Object(members) => members.values().collect(),
        _ => Vec::new(),
    };
    let has_part = value["text"].as_str().is_some_and(|text| text.contains(part));
    let own = value["type"].as_str().filter(|_| has_part).map(str::to_owned);
    let below = children.into_iter().flat_map(|child| types_with(child, part));
    own.into_iter().chain(below).collect()
}

#[tokio::test]
async fn start_and_end_show_their_facts() {
    let approval = "https://ops.example.com/approvals/shop/one";
    let start = incident_with(EventKind::Opened, |facts| {
        (facts.evidence, facts.approval_link) = ("FATAL no heap".into(), Some(approval.into()));
    });
    let end = incident_with(EventKind::Resolved, |facts| {
        (facts.is_over, facts.fix_stage) = (true, FixStage::Applied);
        (facts.outage, facts.approved_by) = ("4m2s".into(), "ana".into());
    });
    for vendor in [Vendor::SlackWebhook, Vendor::Teams] {
        let fixture = Fixture::new(vendor);
        for (message, shown, hidden) in [
            (
                &start,
                ["FATAL no heap", "Proposed fix", approval, LINK],
                ["Outage", "Approved by"],
            ),
            (
                &end,
                ["4m2s", "Approved by", "Fix: ", LINK],
                ["Proposed fix", "exceeds its limit"],
            ),
        ] {
            fixture.deliver(message, None).await;
            let body = fixture.last().body;
            assert_eq!(shown.map(|part| body.contains(part)), [true; 4], "{body}");
            assert_eq!(hidden.map(|part| body.contains(part)), [false; 2], "{body}");
        }
    }
}

#[tokio::test]
async fn card_has_cause_before_votes() {
    let message = incident_with(EventKind::Opened, |facts| {
        (facts.affected, facts.votes) = ("cart".into(), "Approvals: 0 of 1.".into());
    });
    for vendor in [Vendor::SlackWebhook, Vendor::SlackApi, Vendor::Teams] {
        let fixture = Fixture::new(vendor);
        fixture.deliver(&message, None).await;
        let body = fixture.last().body;
        let parts = [
            "INC-",
            "0 of 3",
            "cart",
            "64Mi",
            "checkout:2",
            "Proposed fix",
            "Approvals",
        ];
        let places = parts.map(|part| body.find(part).unwrap());
        assert!(places.is_sorted(), "{body}");
    }
}

#[tokio::test]
async fn advice_is_a_next_step() {
    let message = incident_with(EventKind::Opened, |facts| facts.fix_stage = FixStage::Advice);
    for vendor in [Vendor::SlackWebhook, Vendor::SlackApi, Vendor::Teams] {
        let fixture = Fixture::new(vendor);
        fixture.deliver(&message, None).await;
        let body = fixture.last().body;
        assert!(body.contains("Next step: ") && !body.contains("Proposed"), "{body}");
    }
}

#[tokio::test]
async fn update_never_repeats_the_card() {
    use EventKind as E;
    for vendor in [Vendor::SlackWebhook, Vendor::SlackApi, Vendor::Teams] {
        let fixture = Fixture::new(vendor);
        let reference = fixture.deliver(&incident(E::Opened), None).await;
        for (event, news) in [
            (E::Commented, "INC-"),
            (E::Corrected, "INC-"),
            (E::Escalated, "INC-"),
            (E::SlaBreached, "INC-"),
            (E::MoreSevere, "0 of 3"),
            (E::ApprovalWaiting, "128Mi"),
            (E::ApprovalExpiring, "Approvals: 0 of 1"),
            (E::FixFailed, "128Mi"),
        ] {
            let message = incident_with(event, |facts| {
                (facts.has_card, facts.votes) = (true, "Approvals: 0 of 1.".into());
            });
            fixture.deliver(&message, reference.as_deref()).await;
            let body = fixture.last().body;
            let repeats = ["64Mi", "checkout:2"].iter().any(|part| body.contains(part));
            assert!(body.contains(news) && !repeats, "{event:?}: {body}");
        }
    }
}

#[tokio::test]
async fn markup_stays_text_in_slack() {
    for vendor in [Vendor::SlackWebhook, Vendor::SlackApi] {
        let fixture = Fixture::new(vendor);
        let reference = fixture.deliver(&with_markup()[0], None).await;
        for message in with_markup() {
            fixture.deliver(&message, reference.as_deref()).await;
        }
        for Received { body, json, .. } in fixture.receiver.accepted() {
            assert!(!body.contains("<!") && !body.contains("<https://a"), "{body}");
            let types = types_with(
                &json,
                "&lt;!channel&gt; @here &lt;https://a.example|b&gt; `c` *d* &amp; ",
            );
            assert!(
                !types.is_empty() && types.iter().all(|kind| kind == "plain_text"),
                "{body}"
            );
            assert_eq!(json["parse"], "none");
            for option in ["mrkdwn", "link_names", "unfurl_links", "unfurl_media"] {
                assert_eq!(json[option], false);
            }
        }
    }
}

#[tokio::test]
async fn markup_stays_text_in_teams() {
    let fixture = Fixture::new(Vendor::Teams);
    for message in with_markup() {
        assert_eq!(fixture.send(&message).await.answer, "202 Accepted");
        let Received { body, json, .. } = fixture.last();
        assert!(!body.contains("<at>") && !body.contains("{{DATE"), "{body}");
        assert!(body.replace('\u{200B}', "").contains(MARKUP), "{body}");
        let types = types_with(&json, "[e](https://f.example)");
        assert!(
            !types.is_empty() && types.iter().all(|kind| kind == "TextRun"),
            "{body}"
        );
    }
}

#[tokio::test]
async fn link_cannot_add_a_mention() {
    let fixture = Fixture::new(Vendor::SlackWebhook);
    let mut message = incident(EventKind::Opened);
    message.link = Some("https://ops.example.com/?a=1&b=|x><!here>".into());
    fixture.deliver(&message, None).await;
    let link = "<https://ops.example.com/?a=1&amp;b=%7Cx%3E%3C!here%3E|Open in Opsdeck>";
    assert_eq!(types_with(&fixture.last().json, link), ["mrkdwn"]);
}

#[tokio::test]
async fn bot_updates_one_message_per_incident() {
    let fixture = Fixture::new(Vendor::SlackApi);
    let first = fixture.deliver(&incident(EventKind::Opened), None).await;
    for event in [EventKind::Acknowledged, EventKind::FixSucceeded, EventKind::Resolved] {
        assert_eq!(fixture.deliver(&incident(event), first.as_deref()).await, first);
        let messages = fixture.receiver.messages();
        assert_eq!(messages.len(), 1);
        assert_eq!(messages[0].content["text"], incident(event).title);
    }
}

#[tokio::test]
async fn urgent_events_add_a_thread_reply() {
    let fixture = Fixture::new(Vendor::SlackApi);
    let first = fixture.deliver(&incident(EventKind::Opened), None).await;
    let events = [
        EventKind::MoreSevere,
        EventKind::ApprovalWaiting,
        EventKind::ApprovalExpiring,
        EventKind::FixFailed,
        EventKind::FixUndone,
        EventKind::Escalated,
        EventKind::SlaWarning,
        EventKind::SlaBreached,
        EventKind::Reopened,
    ];
    for (index, event) in events.into_iter().enumerate() {
        assert_eq!(fixture.deliver(&incident(event), first.as_deref()).await, first);
        let messages = fixture.receiver.messages();
        let (parent, reply) = (&messages[0], &messages[index + 1]);
        assert_eq!(reply.thread.as_ref(), Some(&parent.ts));
        assert_eq!(reply.content["reply_broadcast"], true);
        assert_eq!(reply.content["text"], incident(event).title);
        assert_eq!(parent.content["text"], incident(event).title);
    }
}

#[tokio::test]
async fn deleted_message_is_posted_again() {
    let fixture = Fixture::new(Vendor::SlackApi);
    let first = fixture.deliver(&incident(EventKind::Opened), None).await;
    fixture.receiver.delete_messages();
    let second = fixture.deliver(&incident(EventKind::Escalated), first.as_deref()).await;
    assert!(second.is_some() && second != first);
    let messages = fixture.receiver.messages();
    assert_eq!((messages.len(), &messages[0].thread), (1, &None));
}

#[tokio::test]
async fn failed_update_posts_no_second_message() {
    let fixture = Fixture::new(Vendor::SlackApi);
    fixture.receiver.set_mode(Mode::Status(503));
    let (message, reference) = (incident(EventKind::Escalated), Some("C1/1.2"));
    let outcome = fixture.channel.send(&fixture.client, &message, reference, NOW).await;
    assert_eq!(outcome.verdict, Verdict::Retry { after: None });
    assert_eq!(fixture.receiver.requests().len(), 1);
}

#[tokio::test]
async fn slack_errors_with_status_200_fail() {
    for (setting, answer) in [
        ("bot_token", "200 invalid_auth. Check bot_token"),
        (
            "channel",
            "200 channel_not_found. Check channel, and invite the app to it",
        ),
    ] {
        let fixture = Fixture::with(Receiver::start(Vendor::SlackApi), &[(setting, "wrong")]);
        let outcome = fixture.send(&incident(EventKind::Opened)).await;
        assert_eq!((outcome.verdict, outcome.answer.as_str()), (Verdict::Refused, answer));
    }
    let fixture = Fixture::new(Vendor::SlackApi);
    for (body, verdict) in [
        (
            json!({"ok": false, "error": "internal_error"}),
            Verdict::Retry { after: None },
        ),
        (json!("ok"), Verdict::Refused),
    ] {
        fixture
            .receiver
            .set_mode(responses::respond(200, &[], &body.to_string()));
        assert_eq!(fixture.send(&incident(EventKind::Opened)).await.verdict, verdict);
    }
}

#[tokio::test]
async fn slack_rate_limit_asks_for_pause() {
    for vendor in [Vendor::SlackWebhook, Vendor::SlackApi] {
        let fixture = Fixture::with(Receiver::start(vendor), &[]);
        let message = incident(EventKind::Opened);
        let pause = Some(Duration::from_secs(1));
        let is_limited = async || fixture.send(&message).await.verdict == Verdict::Retry { after: pause };
        opsdeck_testkit::wait::wait_until("a 429", is_limited).await;
        tokio::time::sleep(fixture.channel.min_interval()).await;
        fixture.deliver(&message, None).await;
    }
}

#[tokio::test]
async fn test_message_shows_the_answer() {
    let teams = "202 Accepted. If no card appears, look at the run history of the workflow";
    for (vendor, answer) in [
        (Vendor::SlackWebhook, "200 ok"),
        (Vendor::SlackApi, "200 ok"),
        (Vendor::Teams, teams),
        (Vendor::Webhook, "200 ok"),
    ] {
        let fixture = Fixture::new(vendor);
        assert_eq!(fixture.send(&message("A test", Subject::Test)).await.answer, answer);
        assert!(fixture.last().body.contains("A test"));
    }
}

#[tokio::test]
async fn slack_shows_remarks_as_plain_text() {
    let fix = ShownFix {
        target: serde_json::from_value(json!({"namespace": "shop", "name": "a", "uid": "b", "hash": "c"})).unwrap(),
        request: "a".into(),
        diff: "+ replicas: 2".into(),
        notes: String::new(),
    };
    for vote in [None, Some(Ok(fix))] {
        let message = incident_with(EventKind::ApprovalWaiting, |facts| {
            facts.briefing.remarks = vec![MARKUP.into()];
            facts.briefing.effects = vec!["deletes spool".into()];
            facts.buttons.vote.clone_from(&vote);
        });
        let fixture = Fixture::new(Vendor::SlackApi);
        fixture.deliver(&message, None).await;
        for part in ["Read first", "&lt;!channel&gt;", "deletes spool"] {
            assert_eq!(types_with(&fixture.last().json, part), ["plain_text"], "{part}");
        }
    }
}
