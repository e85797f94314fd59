//! The Instances to reconcile. No Instance is reconciled twice at the same time.

use opsdeck_instances::InstanceName;
use std::{collections::BTreeMap, time::Duration};
use tokio::time::Instant;

const MIN_RETRY_DELAY: Duration = Duration::from_millis(250);
const MAX_RETRY_DELAY: Duration = Duration::from_secs(60);
/// Limits the rollouts and audit events if another controller keeps changing the objects of an
/// Instance: after a burst, one reconciliation per interval changes them.
const CHANGE_BURST: u32 = 30;
const CHANGE_INTERVAL: Duration = Duration::from_secs(30);

#[derive(Debug, Default)]
pub(super) struct Queue(BTreeMap<InstanceName, Entry>);

#[derive(Debug, Default)]
struct Entry {
    due: Option<Instant>,
    is_running: bool,
    failures: u32,
    /// The time at which a whole burst is allowed again.
    recovered: Option<Instant>,
}

impl Queue {
    pub(super) fn add(&mut self, key: InstanceName, at: Instant) {
        let due = &mut self.0.entry(key).or_default().due;
        *due = Some(due.map_or(at, |due| due.min(at)));
    }

    /// Starts the Instance that has waited longest.
    pub(super) fn start(&mut self, now: Instant, is_ready: impl Fn(&InstanceName) -> bool) -> Option<InstanceName> {
        let due = self
            .0
            .iter_mut()
            .filter_map(|(key, entry)| Some((entry.next_start()?, key, entry)));
        let due = due.filter(|(at, key, _)| *at <= now && is_ready(key));
        let (_, key, entry) = due.min_by_key(|(at, ..)| *at)?;
        (entry.due, entry.is_running) = (None, true);
        Some(key.clone())
    }

    /// Ends a reconciliation. After a failure, the next one follows with a growing delay.
    pub(super) fn finish(&mut self, key: &InstanceName, now: Instant, has_changed: bool, has_failed: bool) {
        let entry = self.0.entry(key.clone()).or_default();
        entry.is_running = false;
        if has_changed {
            entry.recovered = Some(entry.recovered.map_or(now, |at| at.max(now)) + CHANGE_INTERVAL);
        }
        let delay = MIN_RETRY_DELAY.saturating_mul(2_u32.saturating_pow(entry.failures));
        entry.failures = if has_failed {
            entry.failures.saturating_add(1)
        } else {
            0
        };
        if has_failed {
            self.add(key.clone(), now + delay.min(MAX_RETRY_DELAY));
        }
    }

    pub(super) fn remove(&mut self, key: &InstanceName) {
        self.0.remove(key);
    }

    /// Returns the next time after `now` at which an Instance can start.
    pub(super) fn next_start(&self, now: Instant) -> Option<Instant> {
        self.0
            .values()
            .filter_map(Entry::next_start)
            .filter(|at| *at > now)
            .min()
    }
}

impl Entry {
    fn next_start(&self) -> Option<Instant> {
        let due = self.due.filter(|_| !self.is_running)?;
        let allowed = (self.recovered).and_then(|at| at.checked_sub(CHANGE_INTERVAL * (CHANGE_BURST - 1)));
        Some(allowed.map_or(due, |allowed| due.max(allowed)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn key() -> InstanceName {
        InstanceName::new("chat", "main")
    }

    #[test]
    fn change_during_reconciliation_is_kept() {
        let (mut queue, now) = (Queue::default(), Instant::now());
        queue.add(key(), now);
        assert_eq!(queue.start(now, |_| true), Some(key()));
        queue.add(key(), now);
        assert_eq!(queue.start(now, |_| true), None);
        queue.finish(&key(), now, false, false);
        assert_eq!(queue.start(now, |_| true), Some(key()));
    }

    #[test]
    fn failures_back_off_to_a_minute() {
        let (mut queue, mut now) = (Queue::default(), Instant::now());
        queue.add(key(), now);
        let mut delays = Vec::new();
        for _ in 0..40 {
            queue.start(now, |_| true).unwrap();
            queue.finish(&key(), now, false, true);
            let next = queue.next_start(now).unwrap();
            delays.push((next - now).as_millis());
            now = next;
        }
        assert_eq!((&delays[..3], delays[39]), (&[250, 500, 1000][..], 60_000));
    }

    #[test]
    fn endless_drift_slows_the_instance() {
        let (mut queue, mut now) = (Queue::default(), Instant::now());
        queue.add(key(), now);
        for expected in [CHANGE_BURST, 1, 1] {
            let mut changes = 0;
            while queue.start(now, |_| true).is_some() {
                queue.finish(&key(), now, true, false);
                queue.add(key(), now);
                changes += 1;
            }
            assert_eq!(
                (changes, queue.next_start(now)),
                (expected, Some(now + CHANGE_INTERVAL))
            );
            now += CHANGE_INTERVAL;
        }
    }
}
