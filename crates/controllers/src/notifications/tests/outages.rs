//! Pages from memory, when a restart loses them.

use super::{refusals::creates_issue, *};
use crate::alerts::{Alerts, Intake, Stored};
use jiff::SignedDuration;
use opsdeck_api::access::Scope;
use opsdeck_domain::incidents::alerts::{Alert, Inventory, payload};
use opsdeck_store::source::{Source as _, memory};
use opsdeck_testkit::receivers::AlertState::{self, Open, Resolved};
use std::{fs, os::unix::fs::symlink, time::Duration};
use tempfile::TempDir;
use tokio::time::Instant;

const OUTAGE: &str = "cannot-write";

struct Case {
    harness: Harness,
    pager: Receiver,
    /// Has the state of the channels, which outlasts a process.
    folder: TempDir,
}

fn alerts(severity: &str) -> Vec<Alert> {
    let labels = json!({"alertname": "Down", "namespace": "shop", "deployment": "web", "severity": severity});
    let body = json!({"alerts": [{"status": "firing", "labels": labels, "startsAt": noon()}]}).to_string();
    (payload::parse(body.as_bytes(), &Inventory::default(), noon()).unwrap()).alerts
}

impl Case {
    /// Returns an installation that has been running for some hours.
    async fn new() -> Self {
        let (harness, pager) = (Harness::at(noon()), Receiver::start_in_runtime(Vendor::PagerDuty));
        harness.catalog.set_own_namespace("opsdeck");
        let channel = json!({"name": "pager", "type": pager.kind(), "config": pager.settings()});
        let spec = json!({"enabled": true, "rules": [{"name": "all", "channels": ["pager"]}], "channels": [channel]});
        let mut policy = object(Kind::NotificationPolicy, "all", spec);
        policy["metadata"]["namespace"] = "opsdeck".into();
        harness.store.load(vec![policy]).await.unwrap();
        let folder = TempDir::new().unwrap();
        let mut case = Self { harness, pager, folder };
        case.restart(5).await;
        case.harness.jump(SignedDuration::from_hours(3));
        case.harness.run_for(5).await;
        case
    }

    /// Starts a new process, and lets it run.
    async fn restart(&mut self, seconds: u64) {
        self.harness.stop();
        let in_memory = self.harness.source.memory().unwrap();
        in_memory.set_following(true);
        in_memory.set_following(false);
        let mut directory = directory();
        directory.installation.own_namespaces = vec!["opsdeck".into()];
        directory.store = ChannelStore::new(Location::file(self.folder.path().join("state")));
        let notifications = Notifications {
            directory: Arc::new(directory),
            git_secrets: Vec::new(),
            memory_mark: None,
            escalates: true,
        };
        self.harness.start_all(vec![
            ("notifications", Some(Box::new(notifications))),
            ("alerts", Some(Box::new(Alerts::default()))),
        ]);
        self.harness.run_for(seconds).await;
    }

    fn refuse_issues(&self, fails: bool) {
        (self.harness).set_faults(|faults| (faults.is_down, faults.is_refusing) = (fails, fails));
    }

    /// Stops all writes, as a full etcd does. Even root cannot replace a file whose name leaves no
    /// room for the extension of a temporary file.
    fn set_full(&self, is_full: bool) {
        self.refuse_issues(is_full);
        let [usual, longest] = ["state", &"x".repeat(255)].map(|name| self.folder.path().join(name));
        if is_full {
            fs::rename(&usual, &longest).unwrap();
            symlink(longest, usual).unwrap();
        } else {
            fs::rename(longest, usual).unwrap();
        }
    }

    /// Sends an alert that the store cannot take, and waits for the pages from memory.
    async fn fire_in_outage(&self, severity: &str) {
        let fallback = self.harness.runtime().statuses().fallback;
        fallback.keep_alerts(alerts(severity), &Scope::Cluster);
        self.harness.run_for(75).await;
    }

    async fn fire(&self) {
        let (catalog, source) = (self.harness.catalog.clone(), self.harness.source.clone());
        let intake = Intake::new(catalog, source, watch::channel(None).1);
        let (deadline, mut stored) = (Instant::now() + Duration::from_secs(10), Stored::default());
        let result = intake.store(alerts("critical"), &Scope::Cluster, deadline, &mut stored);
        assert!(result.await.is_ok());
        self.harness.run_for(10).await;
    }

    /// Returns the state of each alert whose key has this part.
    fn states(&self, part: &str) -> Vec<AlertState> {
        let alerts = self.pager.alerts().into_iter();
        alerts.filter(|it| it.key.contains(part)).map(|it| it.state).collect()
    }
}

#[tokio::test(start_paused = true)]
async fn outage_after_lost_one_rings() {
    let mut case = Case::new().await;
    case.set_full(true);
    case.fire_in_outage("critical").await;
    assert_eq!([case.states(OUTAGE), case.states("web")], [[Open]; 2]);

    case.harness.stop();
    case.set_full(false);
    case.restart(5).await;
    case.set_full(true);
    case.fire_in_outage("critical").await;
    assert_eq!([case.states(OUTAGE), case.states("web")], [[Open; 2]; 2]);
}

#[tokio::test(start_paused = true)]
async fn stored_incident_reuses_no_lost_key() {
    let mut case = Case::new().await;
    case.set_full(true);
    case.fire_in_outage("critical").await;
    case.harness.stop();
    case.set_full(false);
    case.restart(5).await;
    case.fire().await;
    assert_eq!(case.states("web"), [Open; 2]);
}

#[tokio::test(start_paused = true)]
async fn restart_during_outage_ends_lost_alert() {
    // The new process pages itself only if the outage lasts for another minute.
    for (seconds, pages) in [(20, 1), (70, 2)] {
        let mut case = Case::new().await;
        case.set_full(true);
        case.harness.run_for(70).await;
        case.restart(seconds).await;
        case.set_full(false);
        case.harness.run_for(75).await;
        assert_eq!(case.states(OUTAGE), vec![Resolved; pages]);

        case.set_full(true);
        case.harness.run_for(70).await;
        assert_eq!(case.states(OUTAGE)[pages..], [Open]);
    }
}

#[tokio::test(start_paused = true)]
async fn crash_loop_pages_every_15_minutes() {
    let mut case = Case::new().await;
    case.set_full(true);
    for pages in [1, 2] {
        for _ in 0..2 {
            case.restart(0).await;
            case.fire_in_outage("critical").await;
        }
        assert_eq!([OUTAGE, "web"].map(|part| case.states(part).len()), [pages; 2]);
        case.harness.jump(SignedDuration::from_mins(15));
    }
}

#[tokio::test(start_paused = true)]
async fn restart_continues_stored_key_unless_worse() {
    let mut case = Case::new().await;
    case.refuse_issues(true);
    case.fire_in_outage("warning").await;
    for (severity, pages) in [("warning", 1), ("critical", 2)] {
        case.restart(0).await;
        case.fire_in_outage(severity).await;
        assert_eq!([OUTAGE, "web"].map(|part| case.states(part).len()), [1, pages]);
    }
}

#[tokio::test(start_paused = true)]
async fn restart_repeats_no_page_of_refused_incident() {
    let mut case = Case::new().await;
    case.harness.set_faults(|faults| faults.forbids = Some(creates_issue));
    for _ in 0..2 {
        case.fire().await;
        case.harness.run_for(45).await;
        assert_eq!(memory::incidents(&case.harness.catalog.snapshot()).count(), 1);
        assert_eq!(case.states("web"), [Open]);
        case.restart(1).await;
    }
    case.harness.run_for(45).await;
    case.fire().await;
    assert_eq!(case.states("web"), [Resolved, Open]);
}
