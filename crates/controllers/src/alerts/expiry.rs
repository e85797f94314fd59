//! Measures the time until the expiry of firing alerts with the monotonic clock.
//!
//! The wall clock is three days ahead for some seconds. By that clock every alert has expired, and
//! its page would be resolved while the outage lasts.

use jiff::{SignedDuration, Timestamp};
use opsdeck_domain::incidents::{
    alerts::stored::{self, EXPIRY},
    record::status::is_open,
};
use opsdeck_resources::{Address, Issue};
use opsdeck_store::{catalog::Snapshot, lock};
use std::{collections::BTreeMap, sync::Mutex};
use tokio::time::Instant;

/// A leader can start while its clock is wrong, and then finds every alert expired.
const MIN_TIME: SignedDuration = SignedDuration::from_mins(5);

#[derive(Debug, Default)]
pub(crate) struct ExpiryTimers(Mutex<BTreeMap<Address, Timer>>);

#[derive(Debug)]
struct Timer {
    /// The stored expiry for which the timer runs.
    expires_at: Timestamp,
    ends: Instant,
}

impl ExpiryTimers {
    /// Returns the time that must still elapse. News of an alert restarts the timer.
    pub(super) fn remaining(&self, address: &Address, issue: &Issue, now: Timestamp) -> SignedDuration {
        let mut timers = lock(&self.0);
        let (Some(expires_at), true) = (stored::expires_at(issue), is_open(issue)) else {
            timers.remove(address);
            return SignedDuration::ZERO;
        };
        let ends = match timers.get(address) {
            Some(timer) if timer.expires_at == expires_at => timer.ends,
            _ => Instant::now() + expires_at.duration_since(now).clamp(MIN_TIME, EXPIRY).unsigned_abs(),
        };
        timers.insert(address.clone(), Timer { expires_at, ends });
        ends.duration_since(Instant::now()).try_into().unwrap_or(EXPIRY)
    }

    pub(super) fn forget(&self, address: &Address) {
        lock(&self.0).remove(address);
    }

    pub(super) fn forget_deleted(&self, snapshot: &Snapshot) {
        lock(&self.0).retain(|address, _| snapshot.metadata(address).is_some());
    }
}

#[cfg(test)]
mod tests {
    use crate::{
        alerts::{Alerts, Intake, Stored},
        testing::Harness,
    };
    use jiff::{SignedDuration, Timestamp};
    use opsdeck_api::access::Scope;
    use opsdeck_domain::incidents::{
        alerts::{Inventory, payload, stored::is_firing},
        record::status::is_open,
    };
    use opsdeck_resources::Issue;
    use serde_json::json;
    use std::time::Duration;
    use tokio::{
        sync::watch,
        time::{Instant, advance},
    };

    const THREE_DAYS: SignedDuration = SignedDuration::from_hours(72);

    async fn with_firing_alert() -> Harness {
        // The intake reads the clock of the system.
        let now = Timestamp::now();
        let mut harness = Harness::at(now);
        harness.start(Alerts::default());
        let labels = json!({"alertname": "Down", "namespace": "shop", "deployment": "web", "severity": "critical"});
        let body = json!({"alerts": [{"status": "firing", "labels": labels, "startsAt": now}]}).to_string();
        let payload = payload::parse(body.as_bytes(), &Inventory::default(), now).unwrap();
        let intake = Intake::new(harness.catalog.clone(), harness.source.clone(), watch::channel(None).1);
        let (deadline, mut stored) = (Instant::now() + Duration::from_secs(10), Stored::default());
        let result = intake.store(payload.alerts, &Scope::Cluster, deadline, &mut stored);
        assert!(result.await.is_ok());
        harness.run_for(5).await;
        harness
    }

    fn fires(harness: &Harness) -> bool {
        let snapshot = harness.catalog.snapshot();
        snapshot.objects::<Issue>().any(|it| is_open(it) && is_firing(it))
    }

    #[tokio::test(start_paused = true)]
    async fn clock_ahead_expires_no_alert() {
        for restarts in [false, true] {
            let mut harness = with_firing_alert().await;
            harness.jump(THREE_DAYS);
            if restarts {
                harness.start(Alerts::default());
            }
            harness.run_for(20).await;
            harness.jump(-THREE_DAYS);
            harness.run_for(400).await;
            assert!(fires(&harness), "restarts: {restarts}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn alert_expires_after_elapsed_time() {
        let harness = with_firing_alert().await;
        harness.jump(THREE_DAYS);
        advance(Duration::from_hours(47)).await;
        harness.run_for(5).await;
        assert!(fires(&harness));
        advance(Duration::from_hours(1)).await;
        harness.wait_until(5, "the expiry", || !fires(&harness)).await;
    }

    #[tokio::test(start_paused = true)]
    async fn overdue_alert_expires_after_restart() {
        let mut harness = with_firing_alert().await;
        harness.stop();
        harness.jump(THREE_DAYS);
        harness.start(Alerts::default());
        harness.wait_until(310, "the expiry", || !fires(&harness)).await;
    }
}
