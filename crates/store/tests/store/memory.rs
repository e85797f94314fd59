//! The writes of the journal of changes.

use jiff::{SignedDuration, Timestamp};
use opsdeck_cluster::journal::{Journal, Shard, shard_names};
use opsdeck_store::memory::{MemoryStore, write_pause};
use opsdeck_testkit::{fixtures::noon, wait::wait_until};
use serde_json::json;
use std::{
    collections::BTreeMap,
    fs,
    future::pending,
    hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher},
};

/// Writes a Deployment with about 700 bytes that do not compress. They stand for its other objects.
fn deploy(journal: &Journal, number: u64, tag: u64, time: Timestamp) {
    let hash = |part: u64| BuildHasherDefault::<DefaultHasher>::default().hash_one((number, part));
    let args = Vec::from_iter((0..70).map(|part| format!("{:x}", hash(part))));
    let container = json!({"name": "app", "image": format!("shop:{tag}"), "args": args});
    let object = json!({
        "apiVersion": "apps/v1", "kind": "Deployment", "spec": {"template": {"spec": {"containers": [container]}}},
        "metadata": {"namespace": format!("team-{}", number / 28), "name": format!("app-{number}")},
    });
    journal.record_manifests(Some(&object), Some(&object), "helm", time);
}

fn stored_changes(parts: impl Iterator<Item = Vec<u8>>, now: Timestamp) -> usize {
    let journal = Journal::default();
    journal.restore(parts.map(|bytes| Shard::decode(&bytes).unwrap()).collect(), now);
    journal.entries(|_| true).len()
}

#[test]
fn churn_writes_under_15_mb_hourly() {
    let journal = Journal::default();
    (0..2800).for_each(|number| deploy(&journal, number, 0, noon()));
    let mut secrets = BTreeMap::from_iter(journal.take_writes(false).unwrap());
    let (mut written, mut next_write) = (0, 0);
    for second in 1..=3600_u64 {
        if second.is_multiple_of(5) {
            deploy(
                &journal,
                second / 5,
                1,
                noon() + SignedDuration::from_secs(second as i64),
            );
        }
        if second >= next_write || second == 3600 {
            let writes = journal.take_writes(true).unwrap();
            let bytes: usize = writes.iter().map(|(_, content)| content.len()).sum();
            // The metadata of a Secret is written each time.
            written += bytes + 1000 * writes.len();
            next_write = second + write_pause(bytes).as_secs();
            secrets.extend(writes);
        }
    }
    println!("{written} bytes");
    assert!(written <= 15_000_000);
    assert_eq!(stored_changes(secrets.into_values(), noon()), 720);
}

#[tokio::test(start_paused = true)]
async fn killed_server_has_stored_each_edit() {
    let (journal, folder) = (Journal::default(), tempfile::tempdir().unwrap());
    deploy(&journal, 0, 0, Timestamp::now());
    let store = MemoryStore::beside(journal.clone(), folder.path().join("store"));
    let edits = async {
        wait_until("the journal is stored", async || journal.is_stored()).await;
        (1..=3).for_each(|tag| deploy(&journal, 0, tag, Timestamp::now()));
        tokio::time::advance(std::time::Duration::from_secs(2)).await;
        // The paused clock stands still while the store writes.
        tokio::time::sleep(std::time::Duration::from_secs(1)).await;
    };
    tokio::select! {
        () = store.run(|| true, pending()) => unreachable!(),
        () = edits => {}
    }
    let files = shard_names("memory")
        .into_iter()
        .filter_map(|name| fs::read(folder.path().join(name)).ok());
    assert_eq!(stored_changes(files, Timestamp::now()), 3);
}

#[tokio::test(start_paused = true)]
async fn shutdown_during_first_write_loses_nothing() {
    let (journal, folder) = (Journal::default(), tempfile::tempdir().unwrap());
    (0..=1).for_each(|tag| deploy(&journal, 0, tag, Timestamp::now()));
    let store = MemoryStore::beside(journal.clone(), folder.path().join("store"));
    store.run(|| true, async {}).await;
    let files = shard_names("memory")
        .into_iter()
        .filter_map(|name| fs::read(folder.path().join(name)).ok());
    assert_eq!(stored_changes(files, Timestamp::now()), 1);
}

#[tokio::test(start_paused = true)]
async fn retries_keep_to_the_write_rate() {
    let (journal, folder) = (Journal::default(), tempfile::tempdir().unwrap());
    let [shard, segment] = ["memory-0", "memory-16"].map(|name| folder.path().join(name));
    let store = MemoryStore::beside(journal.clone(), folder.path().join("store"));
    let rewrites = async {
        wait_until("the journal is stored", async || journal.is_stored()).await;
        fs::remove_file(&segment).unwrap();
        fs::create_dir(&segment).unwrap();
        fs::remove_file(&shard).unwrap();
        (0..100).for_each(|number| deploy(&journal, number, 0, Timestamp::now()));
        let mut count = 0;
        for _ in 0..25 {
            tokio::time::sleep(std::time::Duration::from_secs(1)).await;
            count += usize::from(fs::remove_file(&shard).is_ok());
        }
        count
    };
    tokio::select! {
        () = store.run(|| true, pending()) => unreachable!(),
        count = rewrites => assert_eq!(count, 2),
    }
}
