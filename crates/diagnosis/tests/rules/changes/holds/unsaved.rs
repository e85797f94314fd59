//! Unsaved data speaks against replacing pods.

use opsdeck_diagnosis::{ContainerRef, Finding, LogRules, ResourceRef};

use super::{assert_held, assert_proposes};
use crate::changes::{
    ago, cluster, first_finding,
    workload::{DAY, State, deployment},
};

/// Returns the finding for a store with one pod that runs, and one that has run out of memory.
fn store_that_logs(log: &str) -> Finding {
    let store = deployment().set(DAY, "image", "redis:7".into());
    let mut cluster = cluster(&store.pod(DAY, State::Ready).pod(6, State::OutOfMemory).objects());
    let reference = ContainerRef::new("shop", "web-0", "app");
    cluster.logs.add(reference, log.lines().map(str::to_owned), false);
    first_finding(&cluster)
}

#[test]
fn failed_save_of_store() {
    let line = "Failed opening the temp RDB file temp-7.rdb for saving: Permission denied";
    assert_held(&store_that_logs(line), line);
    assert_proposes(&store_that_logs(&format!("{} {line}", ago(20))), "the error has ended");
    assert_proposes(&store_that_logs("DB saved on disk"), "it can save");
}

#[test]
fn failed_flush_of_ready_pod() {
    let mut cluster = cluster(&deployment().pod(DAY, State::Ready).pod(6, State::OutOfMemory).objects());
    cluster.log_counts.add(
        &ResourceRef::new("Deployment", "shop", "web"),
        &ContainerRef::new("shop", "web-0", "app"),
        ago(2).parse().unwrap()..ago(0).parse().unwrap(),
        &format!("{} [warn]: #0 [out] failed to flush the buffer. retry_times=6", ago(1)),
        &LogRules::default(),
        str::to_owned,
    );
    assert_held(&first_finding(&cluster), "failed to flush the buffer");
}
