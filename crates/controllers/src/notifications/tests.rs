use super::{Activity, Directory, Notifications};
use crate::testing::{Harness, issue, object};
use opsdeck_api::controller::ControllerState;
use opsdeck_outgoing::Client;
use opsdeck_resources::Kind;
use opsdeck_testkit::{
    fixtures::noon,
    receivers::{Mode, Receiver, Vendor},
};
use serde_json::json;
use std::{collections::BTreeMap, sync::Arc};

/// Starts the controller with one webhook that gets everything.
async fn start() -> (Harness, Receiver) {
    let hook = Receiver::start_in_runtime(Vendor::Webhook);
    let spec = json!({
        "enabled": true, "rules": [{"name": "all", "channels": ["hook"]}],
        "channels": [{"name": "hook", "type": hook.kind(), "config": hook.settings()}],
    });
    let mut harness = Harness::new(vec![object(Kind::NotificationPolicy, "team", spec)]).await;
    let directory = Arc::new(Directory {
        client: Ok(Client::new(Vec::new(), |_| Ok(None)).unwrap()),
        activity: Activity::since(noon()),
        ..Directory::default()
    });
    harness.start(Notifications {
        directory,
        git_secrets: Vec::new(),
    });
    harness.run_for(1).await;
    (harness, hook)
}

async fn open(harness: &Harness, severity: &str, count: usize) {
    let issues = (0..count).map(|number| issue(&format!("{severity}-{number}"), severity, harness.clock.now()));
    harness.store.load(issues.collect()).await.unwrap();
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
