use super::{
    slow_writes::{MAX_WAIT, SlowWrites},
    writes::write_until_done,
};
use opsdeck_domain::incidents::lifecycle::IncidentWrite;
use opsdeck_resources::{Address, Change, Kind, Verb};
use opsdeck_store::{
    catalog::{Catalog, Snapshot},
    lock,
    source::{Batch, CommitFuture, Committed, Source, WriteError, kubernetes::WRITE_TIMEOUT},
    writer::Writer,
};
use serde_json::json;
use std::{
    sync::{Arc, Mutex},
    time::Duration,
};
use tokio::time::{Instant, sleep, timeout};

/// Objects whose names start with `hanging` time out, and those with `slow` succeed late.
#[derive(Default)]
struct Store {
    wanted: Mutex<Vec<Address>>,
    requests: Mutex<usize>,
}

impl Source for Store {
    fn commit(&self, batch: Batch) -> CommitFuture<'_> {
        let at = batch.first.address;
        *lock(&self.requests) += 1;
        Box::pin(async move {
            if at.name.starts_with("hanging") {
                sleep(WRITE_TIMEOUT).await;
                return Err(WriteError::Timeout(at));
            } else if at.name.starts_with("slow") {
                sleep(WRITE_TIMEOUT / 2).await;
            }
            lock(&self.wanted).retain(|other| *other != at);
            Ok(Committed {
                stored: json!({}),
                remaining: Vec::new(),
            })
        })
    }
}

impl Store {
    fn want(&self, namespace: &str, name: &str) {
        lock(&self.wanted).push(Address::new(Kind::Issue, namespace, name));
    }

    /// Returns the duration, the number of unwritten objects, and whether an error is reported.
    async fn pass(self: &Arc<Self>, slow: &mut SlowWrites) -> (Duration, usize, bool) {
        let create = |at: &Address| {
            let manifest = json!({"spec": {"resource": [&at.namespace, at.name.split('.').next()]}});
            IncidentWrite::Update(Change::unconditional(at.clone(), Verb::Create(manifest)))
        };
        let next = |_: &Snapshot| lock(&self.wanted).iter().map(create).collect();
        let (started, writer) = (Instant::now(), Writer::new(self.clone()));
        let result = write_until_done(next, jiff::Timestamp::UNIX_EPOCH, &Catalog::new(0), &writer, slow).await;
        (started.elapsed(), lock(&self.wanted).len(), result.is_err())
    }
}

#[tokio::test(start_paused = true)]
async fn hanging_writes_are_awaited_once() {
    for (namespace, count) in [("other", 250), ("shop", 1)] {
        let (store, mut slow) = (Arc::new(Store::default()), SlowWrites::in_background());
        (0..count).for_each(|number| store.want(namespace, &format!("hanging-{number}")));
        store.want("shop", "cart");
        assert_eq!(store.pass(&mut slow).await, (MAX_WAIT, count, false));
        assert_eq!(*lock(&store.requests), count.min(8) + 1);

        sleep(WRITE_TIMEOUT).await;
        for _ in 0..30 {
            store.want("shop", "cart");
            assert_eq!(store.pass(&mut slow).await, (Duration::ZERO, count, true));
            assert!(timeout(3 * MAX_WAIT, slow.next_success()).await.is_err());
        }
    }
}

#[tokio::test(start_paused = true)]
async fn slow_write_is_sent_once() {
    let (store, mut slow) = (Arc::new(Store::default()), SlowWrites::in_background());
    store.want("shop", "slow");
    assert_eq!(store.pass(&mut slow).await, (MAX_WAIT, 1, false));
    assert_eq!(store.pass(&mut slow).await, (Duration::ZERO, 1, false));
    timeout(WRITE_TIMEOUT, slow.next_success()).await.unwrap();
    assert_eq!((lock(&store.wanted).len(), *lock(&store.requests)), (0, 1));
}

#[tokio::test(start_paused = true)]
async fn hanging_server_gets_few_requests() {
    let (store, mut slow) = (Arc::new(Store::default()), SlowWrites::in_background());
    (0..200).for_each(|number| store.want(&format!("team-{number}"), "hanging"));
    assert!(store.pass(&mut slow).await.2);
    assert!(*lock(&store.requests) <= 80);
}

#[tokio::test(start_paused = true)]
async fn new_cause_waits_for_slow_creation() {
    let (store, mut slow) = (Arc::new(Store::default()), SlowWrites::in_background());
    for name in ["slow.crash", "slow.memory"] {
        store.want("shop", name);
        store.pass(&mut slow).await;
    }
    assert_eq!(*lock(&store.requests), 1);
}

#[tokio::test(start_paused = true)]
async fn retries_come_after_new_writes() {
    let (store, mut slow) = (Arc::new(Store::default()), SlowWrites::in_background());
    (0..8).for_each(|number| store.want("shop", &format!("hanging-{number}")));
    store.want("shop", "cart");
    for _ in 0..2 {
        store.pass(&mut slow).await;
        sleep(WRITE_TIMEOUT).await;
    }
    assert_eq!(lock(&store.wanted).len(), 8);
}
