//! A full journal, with a small limit.

use super::{Journal, MAX_SHARD_BYTES, SHARDS, Shard};
use jiff::{SignedDuration, Timestamp};
use opsdeck_diagnosis::Cluster;
use serde_json::{Value, json};

const TEAMS: usize = 20;
/// Each namespace has 16 kB, like the 4 200 namespaces of a cluster with 150 000 pods.
const MAX_BYTES: usize = TEAMS * 16_000;

fn at(hour: i64) -> Timestamp {
    "2026-01-01T12:00:00Z".parse::<Timestamp>().unwrap() + SignedDuration::from_hours(hour)
}

fn deployment(namespace: &str, number: usize, version: i64) -> Value {
    let container = json!({"name": "app", "image": format!("app:{version}"), "args": ["x".repeat(1200)]});
    json!({
        "apiVersion": "apps/v1", "kind": "Deployment",
        "metadata": {"namespace": namespace, "name": format!("app-{number}")},
        "spec": {"template": {"spec": {"containers": [container]}}},
    })
}

fn config_map(namespace: &str, number: usize, text: &str) -> Value {
    json!({
        "apiVersion": "v1", "kind": "ConfigMap", "data": {"file": text},
        "metadata": {"namespace": namespace, "name": format!("app-{number}")},
    })
}

/// Delivers an existing object as a watch does, without its earlier version.
fn deliver(journal: &Journal, object: &Value, hour: i64) {
    journal.record_manifests(Some(object), Some(object), "helm", at(hour));
}

fn clean_up(journal: &Journal, hour: i64) {
    journal.add_to(&mut Cluster::default(), at(hour));
}

fn small_journal() -> Journal {
    let journal = Journal::default();
    journal.lock().max_bytes = Some(MAX_BYTES);
    // A journal frees the metadata of its first versions when it is restored.
    journal.restore(Vec::new(), at(0));
    journal
}

/// Returns a journal whose workloads alone exceed its limit.
fn large_cluster() -> Journal {
    let journal = small_journal();
    for namespace in (0..TEAMS).map(|team| format!("team-{team}")) {
        for number in 0..10 {
            deliver(&journal, &deployment(&namespace, number, 0), 0);
            deliver(&journal, &config_map(&namespace, number, &"x".repeat(2000)), 0);
        }
    }
    clean_up(&journal, 1);
    journal
}

fn restarted(journal: &Journal, hour: i64) -> Journal {
    let encoded = (0..SHARDS).map(|number| journal.shard(number).encode().unwrap());
    let next = Journal::default();
    next.restore(encoded.map(|it| Shard::decode(&it).unwrap()).collect(), at(hour));
    next
}

#[test]
fn large_cluster_keeps_last_days_deploys() {
    let journal = large_cluster();
    for day in 1..=7 {
        for team in 0..TEAMS {
            for number in 0..3 {
                deliver(&journal, &deployment(&format!("team-{team}"), number, day), day * 24);
            }
        }
    }
    clean_up(&journal, 7 * 24 + 23);
    for journal in [restarted(&journal, 7 * 24 + 23), journal] {
        assert_eq!(journal.entries(|it| it.time == Some(at(7 * 24))).len(), 3 * TEAMS);
        assert!(journal.entries(|_| true).len() < 7 * 3 * TEAMS);
        assert!(journal.dropped_until(|_| true) >= Some(at(6 * 24)));
    }
}

#[test]
fn busy_team_outranks_idle_objects() {
    let journal = large_cluster();
    for version in 1..=5 {
        for number in 0..10 {
            deliver(&journal, &deployment("team-0", number, version), 1 + version);
        }
    }
    clean_up(&journal, 7);
    assert_eq!(journal.entries(|_| true).len(), 50);
    assert_eq!(journal.dropped_until(|_| true), None);
}

#[test]
fn missed_change_leaves_a_gap() {
    let journal = large_cluster();
    assert_eq!(journal.dropped_until(|_| true), None);
    for number in 0..10 {
        deliver(&journal, &config_map("team-1", number, "new"), 2);
    }
    assert!(journal.entries(|_| true).len() < 10);
    assert_eq!(journal.dropped_until(|it| it == "team-1"), Some(at(2)));
    assert_eq!(journal.dropped_until(|it| it != "team-1"), None);
}

#[test]
fn gap_outlasts_restart_and_expires() {
    let journal = small_journal();
    deliver(&journal, &config_map("shop", 0, "old"), 0);
    deliver(&journal, &config_map("shop", 0, "new"), 0);
    for number in 0..20 {
        let object = config_map("noisy", number, &"x".repeat(30_000));
        journal.record_manifests(None, Some(&object), "job", at(0));
        journal.record_manifests(Some(&object), None, "job", at(0));
    }
    clean_up(&journal, 1);
    let next = restarted(&journal, 2);
    assert_eq!(next.dropped_until(|it| it == "noisy"), Some(at(0)));
    assert_eq!(next.dropped_until(|it| it == "shop"), None);
    clean_up(&next, 8 * 24);
    assert_eq!(next.dropped_until(|_| true), None);
}

#[test]
fn full_shard_reports_gap_after_restart() {
    let (journal, mut state) = (Journal::default(), 1_u64);
    let mut random = || {
        state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        char::from(b'0' + (state >> 58) as u8)
    };
    let text: String = (0..MAX_SHARD_BYTES / 2 * 3).map(|_| random()).collect();
    deliver(&journal, &config_map("noisy", 0, &text), 0);
    deliver(&journal, &config_map("shop", 0, "small"), 0);
    assert_eq!(journal.dropped_until(|_| true), None);
    let next = restarted(&journal, 1);
    assert_eq!(next.dropped_until(|it| it == "noisy"), Some(at(1)));
    assert_eq!(next.dropped_until(|it| it == "shop"), None);
}
