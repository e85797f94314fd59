mod outages;
mod paging;
mod refusals;

use super::{Activity, Directory, Notifications};
use crate::{
    heartbeat::Heartbeat,
    testing::{Harness, issue, object},
};
use opsdeck_api::controller::ControllerState;
use opsdeck_domain::storage::object::{MANAGED_BY_LABEL, MANAGER};
use opsdeck_outgoing::Client;
use opsdeck_resources::{
    Kind,
    issue::{
        CAUSE_LABEL,
        annotation::{FIRST_CAUSE, OWN_CAUSE},
    },
};
use opsdeck_store::{document::Location, notifications::ChannelStore};
use opsdeck_testkit::{
    fixtures::noon,
    receivers::{Mode, Receiver, Vendor},
};
use serde_json::json;
use std::{collections::BTreeMap, sync::Arc};
use tokio::sync::watch;

/// Starts the controller with one webhook that gets everything.
async fn start() -> (Harness, Receiver) {
    start_for(&[]).await
}

async fn start_for(severities: &[&str]) -> (Harness, Receiver) {
    let hook = Receiver::start_in_runtime(Vendor::Webhook);
    let spec = json!({
        "enabled": true, "rules": [{"name": "all", "channels": ["hook"], "severities": severities}],
        "channels": [{"name": "hook", "type": hook.kind(), "config": hook.settings()}],
    });
    let mut harness = Harness::new(vec![object(Kind::NotificationPolicy, "team", spec)]).await;
    lead(&mut harness).await;
    (harness, hook)
}

fn directory() -> Directory {
    Directory {
        client: Ok(Client::new(Vec::new(), |_| Ok(None)).unwrap()),
        activity: Activity::since(noon()),
        ..Directory::default()
    }
}

/// Starts a new leader.
async fn lead(harness: &mut Harness) {
    harness.start(Notifications {
        directory: Arc::new(directory()),
        git_secrets: Vec::new(),
        memory_mark: None,
        escalates: true,
    });
    harness.run_for(1).await;
}

async fn open(harness: &Harness, severity: &str, count: usize) {
    let issues = (0..count).map(|number| issue(&format!("{severity}-{number}"), severity, harness.clock.now()));
    let with_own_cause = |mut issue: serde_json::Value| {
        issue["metadata"]["annotations"][OWN_CAUSE] = "true".into();
        issue
    };
    harness.store.load(issues.map(with_own_cause).collect()).await.unwrap();
}

/// Returns the incident and the event of each accepted request.
fn accepted(hook: &Receiver) -> Vec<[String; 2]> {
    let requests = hook.accepted().into_iter();
    let events = requests.map(|request| ["issueName", "event"].map(|key| request.json[key].as_str().unwrap().into()));
    events.collect()
}

#[tokio::test(start_paused = true)]
async fn outage_of_a_minute_loses_nothing() {
    let (harness, hook) = start().await;
    hook.set_mode(Mode::Status(503));
    open(&harness, "low", 50).await;
    harness.run_for(30).await;
    open(&harness, "critical", 1).await;
    for number in 0..50 {
        harness.resolve(&format!("low-{number}")).await;
    }
    harness.run_for(30).await;
    let refused = hook.requests().len();
    assert!((10..30).contains(&refused), "{refused} requests during the outage");

    hook.set_mode(Mode::Normal);
    (harness.wait_until(16, "the first message", || !hook.accepted().is_empty())).await;
    harness.run_for(10).await;
    let (sent, mut events) = (accepted(&hook), BTreeMap::<_, Vec<_>>::new());
    assert!(
        sent[..9].iter().any(|[incident, _]| incident == "critical-0"),
        "{sent:?}"
    );
    for [incident, event] in sent {
        events.entry(incident).or_default().push(event);
    }
    assert_eq!(events.remove("critical-0").unwrap(), ["opened"]);
    assert_eq!(Vec::from_iter(events.into_values()), vec![["opened", "resolved"]; 50]);
}

#[tokio::test(start_paused = true)]
async fn message_waits_until_it_is_stored() {
    let (harness, hook) = start().await;
    harness.set_faults(|faults| faults.is_down = true);
    open(&harness, "high", 1).await;
    harness.run_for(120).await;
    assert_eq!((hook.requests().len(), harness.state()), (0, ControllerState::Failing));

    harness.set_faults(|faults| faults.is_down = false);
    (harness.wait_until(6, "the message", || hook.accepted().len() == 1)).await;
    harness.run_for(60).await;
    assert_eq!((hook.requests().len(), harness.state()), (1, ControllerState::Running));
}

#[tokio::test(start_paused = true)]
async fn next_leader_sends_and_ends_summary() {
    let (mut harness, hook) = start_for(&["critical"]).await;
    open(&harness, "critical", 20).await;
    harness.run_for(3).await;
    lead(&mut harness).await;
    harness.run_for(10).await;
    let sent = hook.accepted();
    assert_eq!(sent.len(), 4);
    let (single, summary) = (&sent[0].json, &sent[3].json);
    let members =
        |it: &serde_json::Value| std::collections::BTreeSet::from_iter(it.as_object().unwrap().keys().cloned());
    assert_eq!(members(single), members(summary));
    assert_eq!([&summary["event"], &summary["severity"]], ["summary", "critical"]);

    lead(&mut harness).await;
    let mut names = Vec::from_iter((0..20).map(|number| format!("critical-{number}")));
    names.retain(|name| sent.iter().all(|request| request.json["issueName"] != **name));
    for name in names {
        assert_eq!(hook.accepted().len(), 4);
        harness.resolve(&name).await;
        harness.run_for(1).await;
    }
    assert_eq!(
        accepted(&hook)[4..],
        [[summary["issueName"].as_str().unwrap(), "resolved"]]
    );
}

#[tokio::test(start_paused = true)]
async fn message_without_report_has_the_cause() {
    let (harness, hook) = start().await;
    let mut issue = issue("slow", "critical", harness.clock.now());
    issue["metadata"]["labels"] = json!({MANAGED_BY_LABEL: MANAGER, CAUSE_LABEL: "ApplicationCrash"});
    issue["metadata"]["annotations"] = json!({FIRST_CAUSE: "The container exits."});
    issue["status"] = json!({"state": "Detected", "remediationAttempts": 0, "maxRemediationAttempts": 2});
    harness.store.load(vec![issue]).await.unwrap();
    harness.run_for(4).await;
    assert!(hook.accepted().is_empty());
    harness.run_for(2).await;
    assert_eq!(hook.accepted()[0].json["cause"], "The container exits.");
}

#[tokio::test(start_paused = true)]
async fn restart_keeps_time_of_installation() {
    let (harness, mut directory) = (Harness::at(noon()), Directory::default());
    for started_at in [noon(), noon() + jiff::SignedDuration::from_hours(5)] {
        directory.activity = Activity::since(started_at);
        assert_eq!(directory.installed_at().await, Some(noon()));
        directory.destinations(&harness.catalog.snapshot(), started_at).await;
    }
}

#[tokio::test]
async fn unreadable_state_keeps_time_of_installation() {
    let folder = tempfile::tempdir().unwrap();
    let directory = Directory {
        store: ChannelStore::new(Location::file(folder.path().into())),
        activity: Activity::since(noon()),
        ..Directory::default()
    };
    assert!(directory.store.read().await.1.is_some());
    assert_eq!(directory.installed_at().await, Some(noon()));
}

#[tokio::test(start_paused = true)]
async fn heartbeat_needs_diagnosis_and_delivery() {
    // Only a channel of Opsdeck's namespace counts.
    for (own_namespace, is_diagnosing, is_down, expected) in [
        ("shop", true, false, [2, 2]),
        ("other", true, false, [2, 3]),
        ("other", true, true, [2, 2]),
        ("shop", false, false, [0, 0]),
    ] {
        let ((mut harness, hook), service) = (start().await, Receiver::start_in_runtime(Vendor::Webhook));
        let mut directory = directory();
        directory.installation.own_namespaces = vec![own_namespace.into()];
        let heartbeat = Heartbeat {
            url: service.url().parse().unwrap(),
            method: http::Method::POST,
            client: directory.client.clone().unwrap(),
        };
        let (directory, diagnoses) = (Arc::new(directory), (!is_diagnosing).then(|| watch::channel(None).1));
        harness.start(Notifications {
            directory: directory.clone(),
            git_secrets: Vec::new(),
            memory_mark: None,
            escalates: true,
        });
        let fallback = harness.runtime().statuses().fallback;
        let task = tokio::spawn(heartbeat.run(directory, fallback, diagnoses, harness.clock.clone()));
        harness.run_for(70).await;
        let before = service.requests().len();
        harness.set_faults(|faults| (faults.is_down, faults.is_refusing) = (is_down, is_down));
        hook.set_mode(Mode::Status(503));
        open(&harness, "high", 1).await;
        harness.run_for(60).await;
        assert_eq!([before, service.requests().len()], expected);
        for request in service.requests() {
            assert_eq!(request.method, http::Method::POST);
            assert_eq!(request.headers["content-length"], "0");
        }
        task.abort();
    }
}

#[tokio::test(start_paused = true)]
async fn clock_going_back_holds_no_page() {
    for seconds in [90, 7200] {
        let (harness, hook) = start().await;
        open(&harness, "high", 1).await;
        harness.run_for(5).await;
        harness.jump(jiff::SignedDuration::from_secs(-seconds));
        open(&harness, "critical", 1).await;
        harness.wait_until(2, "the page", || hook.accepted().len() == 2).await;
    }
}
