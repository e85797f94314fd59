//! The messages about an incident that the diagnosis opens and a fix resolves.

use super::lab::{Lab, text};
use crate::{server::MIRA, testbed::wait_until};
use opsdeck_testkit::receivers::{Receiver, Vendor};

#[ignore = "needs etcd and kube-apiserver"]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn fix_is_announced_from_start_to_end() {
    let chat = Receiver::start(Vendor::SlackWebhook);
    let flags = format!(
        "--slack-webhook-url {} --allowed-networks 127.0.0.1/32 --public-url https://ops.example.test",
        chat.url()
    );
    let lab = Lab::start(1, &flags.split(' ').collect::<Vec<_>>()).await;
    let case = lab.case("shop").await;
    let incident = case.break_web().await;
    let rollback = case.proposal(&incident, 1).await;
    let start = chat.wait_for(1).await.remove(0).body;
    for part in ["Incident opened: web", "shop:bad"] {
        assert!(start.contains(part), "{part} in {start}");
    }
    let link = format!(
        "https://ops.example.test/approvals/shop/approval-{}",
        text(&rollback["name"])
    );
    // The start waits only a few seconds for the proposal. A later one gets its own message.
    let request = message_with(&chat, &link).await;
    assert!(
        request == start || request.contains("Approval waiting: web"),
        "{request}"
    );
    for part in ["Proposed fix: Roll", "Approvals: 0 of 1"] {
        assert!(request.contains(part), "{part} in {request}");
    }

    case.approve(MIRA, &rollback).await;
    let end = message_with(&chat, "Incident resolved: web").await;
    for part in ["Outage: ", "Approved by: ", "Roll"] {
        assert!(end.contains(part), "{part} in {end}");
    }
    for part in ["Impact", "Cause", "Proposed fix"] {
        assert!(!end.contains(part), "{part} in {end}");
    }
}

/// Waits for the first message that contains `text`, and returns its body.
async fn message_with(chat: &Receiver, text: &str) -> String {
    let find = || chat.accepted().into_iter().find(|message| message.body.contains(text));
    wait_until(&format!("a message with {text}"), async || find().is_some()).await;
    find().unwrap().body
}
