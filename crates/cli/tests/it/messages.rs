//! The first messages about the incidents of the preview. `--nocapture` prints them.

use crate::test_app::{directory, load};
use jiff::Timestamp;
use opsdeck_controllers::{SimulatedCluster, incidents::write_findings};
use opsdeck_domain::notifications::{
    events::Incident,
    record::Entry,
    routing::route::Route,
    silences::Silences,
    texts::{
        message::{FixStage, Message, Subject},
        render::Sender,
    },
};
use opsdeck_resources::{ChannelType, Issue, StringMap};
use opsdeck_testkit::receivers::{Receiver, Vendor};
use serde_json::{Value, json};
use std::sync::Arc;

// A screen of 390 by 844 points leaves a message about 600 points, in lines of 20.
const PHONE_COLUMNS: usize = 42;
const PHONE_HEADER_COLUMNS: usize = 32;
const PHONE_LINES: usize = 30;

fn route() -> Route {
    Route {
        id: "slack".into(),
        name: "slack".into(),
        kind: ChannelType::Slack,
        policy: None,
        namespaces: None,
        owners: Vec::new(),
        rules: Vec::new(),
        throttle: None,
        templates: StringMap::new(),
        since: Timestamp::UNIX_EPOCH,
        sent_about_deleted: Vec::new(),
        has_buttons: false,
        groups_pages: true,
        settings: String::new(),
        installation: String::new(),
    }
}

/// Returns the first message of each incident, with its advice and also with a proposal. The last
/// message is the notice to `shop`, whose `checkout` fails with `travel/itinerary`.
async fn first_messages() -> Vec<Message> {
    let (now, (catalog, store)) = (Timestamp::now(), load(Vec::new()).await);
    let sample = SimulatedCluster::new(true, now);
    write_findings(&sample.recording, &sample.diagnosis, &catalog, &Arc::new(store))
        .await
        .unwrap();
    let sender = Sender {
        cluster: "prod-eu",
        dashboard_url: Some("https://ops.example.com"),
    };
    let entry =
        json!({"id": "1", "event": "opened", "at": now, "channel": "slack", "type": "slack", "state": "pending"});
    let entry: Entry = serde_json::from_value(entry).unwrap();
    let (snapshot, mut messages) = (catalog.snapshot(), Vec::new());
    for issue in snapshot.objects::<Issue>() {
        let incident = Incident::new(issue, Silences::NONE, "opsdeck");
        let mut message = sender.message(&entry, &incident, snapshot.insight_of(issue), &route(), now);
        messages.push(message.clone());
        if let Subject::Incident(_, facts) = &mut message.subject {
            facts.fix = "Roll back Deployment booking-api to revision 11".into();
            facts.fix_stage = FixStage::Proposed;
            facts.votes = "Approvals: 0 of 1. The request expires at 2026-09-23 12:30 UTC.".into();
            facts.approval_link = Some("https://ops.example.com/approvals/travel/one".into());
        }
        messages.push(message);
    }
    let is_root = |issue: &&Issue| issue.spec.resource.name == "itinerary";
    let root = snapshot.objects::<Issue>().find(is_root).unwrap();
    let incident = Incident::new(root, Silences::NONE, "opsdeck");
    let (mut notice, mut team) = (entry, route());
    (notice.is_notice, team.namespaces) = (true, Some(vec!["shop".into()]));
    messages.push(sender.message(&notice, &incident, snapshot.insight_of(root), &team, now));
    messages
}

/// Returns the text of a block as Slack shows it, wrapped at spaces.
fn wrapped(block: &Value) -> Vec<String> {
    let object = block.get("text").unwrap_or(&block["elements"][0]);
    let mut text = object["text"].as_str().unwrap();
    if object["type"] == "mrkdwn" {
        text = text.rsplit('|').next().unwrap().trim_end_matches('>');
    }
    let columns = if block["type"] == "header" {
        PHONE_HEADER_COLUMNS
    } else {
        PHONE_COLUMNS
    };
    let mut lines = Vec::new();
    for paragraph in text.lines() {
        let mut line: Vec<char> = Vec::new();
        for word in paragraph.split_inclusive(' ') {
            if !line.is_empty() && line.len() + word.trim_end().chars().count() > columns {
                lines.push(String::from_iter(line.drain(..)));
            }
            line.extend(word.chars());
            while line.len() > columns + 1 {
                lines.push(String::from_iter(line.drain(..columns)));
            }
        }
        lines.push(String::from_iter(line));
    }
    lines
}

#[tokio::test]
async fn notice_links_to_the_share() {
    let notice = first_messages().await.pop().unwrap();
    assert_eq!(notice.title, "Workloads affected: shop/checkout");
    assert!(notice.link.unwrap().contains("/incidents/shop/shared_"));
    let Subject::Incident(_, facts) = notice.subject else {
        panic!("not about an incident");
    };
    assert!(facts.number.starts_with("INC-"), "{facts:?}");
    assert!(facts.impact.starts_with("checkout has been failing since"), "{facts:?}");
    assert!(!format!("{facts:?}").contains("itinerery"), "{facts:?}");
}

#[tokio::test]
async fn first_messages_fit_a_phone() {
    let chat = Receiver::start(Vendor::SlackWebhook).without_rate_limit();
    let directory = directory(Some(&chat.url()));
    let (channel, client) = (directory.slack.as_ref().unwrap(), directory.client.as_ref().unwrap());
    let (messages, mut too_long) = (first_messages().await, Vec::new());
    assert!(messages.len() > 10);
    for message in messages {
        assert!(channel.send(client, &message, None, message.at).await.is_accepted());
        let body = chat.accepted().pop().unwrap().json;
        let blocks = body["blocks"].as_array().unwrap();
        let lines: Vec<_> = blocks.iter().flat_map(wrapped).collect();
        // The gap between two blocks is 40% of a line.
        let height = lines.len() + blocks.len() * 2 / 5;
        println!("{}\n({height} lines)\n", lines.join("\n"));
        if height > PHONE_LINES {
            too_long.push((message.title, height));
        }
    }
    assert_eq!(too_long, []);
}
