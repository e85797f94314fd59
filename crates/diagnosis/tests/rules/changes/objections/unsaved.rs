//! Unsaved data speaks against replacing pods.

use opsdeck_diagnosis::{ContainerRef, Finding, LogRules, ResourceRef};
use serde_json::{Value, json};

use super::{assert_objects, assert_proposes};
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
fn data_in_memory() {
    for line in [
        "checkpoint skipped errors=0 unsaved=12",
        "18 edits exist only in this process",
        "7 scans have not yet been uploaded",
        "WARN buffer holds 40 events",
        "Failed opening the temp RDB file temp-7.rdb for saving: Permission denied",
        "error: cannot write snapshot: no space left on device",
        "WARN 412 entries are only in memory",
        "214 accepted votes are held in RAM until the disk is back",
        "31 batches would be lost on a restart",
    ] {
        assert_objects(&store_that_logs(line), line);
    }
    for line in [
        "DB saved on disk",
        "checkpoint done bytes=513 unsaved=0",
        "no unsaved changes",
        "the cache is held in memory",
        "WARNING overcommit_memory is set to 0! Background save may fail under low memory condition.",
    ] {
        assert_proposes(&store_that_logs(line), line);
    }
}

#[test]
fn warning_about_empty_dir() {
    let with = |path: &str| {
        let app = deployment().revise(DAY, |it| {
            it["spec"]["volumes"] = json!([{"name": "own", "emptyDir": {}}]);
            it["spec"]["containers"][0]["volumeMounts"] = json!([{"name": "own", "mountPath": path}]);
        });
        let mut cluster = cluster(&app.pod(DAY, State::Ready).pod(6, State::OutOfMemory).objects());
        let line = format!("WARN {path} is nearly full");
        cluster
            .logs
            .add(ContainerRef::new("shop", "web-0", "app"), [line], false);
        first_finding(&cluster)
    };
    assert_objects(&with("/var/ballots"), "/var/ballots is nearly full");
    assert_proposes(&with("/var/cache/pages"), "a cache");
}

#[test]
fn failed_disk_write() {
    let logs = |image: &str, line: &str| {
        let store = deployment().set(DAY, "image", image.into());
        let mut cluster = cluster(&store.pod(DAY, State::Ready).pod(6, State::OutOfMemory).objects());
        cluster
            .logs
            .add(ContainerRef::new("shop", "web-0", "app"), [line.to_owned()], false);
        first_finding(&cluster)
    };
    for line in [
        "WARNING:  could not write block 7 of base/5/16400",
        "ERROR write to the data file failed: input/output error",
    ] {
        assert_objects(&logs("etcd:3", line), "would lose unsaved data");
        assert_proposes(&logs("web:3", line), "no store");
    }
    let of_client = "[Warning] Aborted connection 12: got an error writing communication packets";
    assert_proposes(&logs("etcd:3", of_client), of_client);
}

#[test]
fn failed_flush() {
    let logs = |volume: &Value, minutes, line: &str| {
        let store = deployment().revise(DAY, |it| it["spec"]["volumes"] = json!([volume]));
        let mut cluster = cluster(&store.pod(DAY, State::Ready).pod(6, State::OutOfMemory).objects());
        let reference = ContainerRef::new("shop", "web-0", "app");
        cluster.logs.add(reference, [format!("{} {line}", ago(minutes))], false);
        first_finding(&cluster)
    };
    let claim = json!({"name": "data", "persistentVolumeClaim": {"claimName": "files"}});
    let failed_flush = "ERROR flush of segment 12 failed: input/output error";
    for line in [
        failed_flush,
        "level=error msg=\"memtable is stuck\" err=\"disk quota exceeded\"",
        "could not write state.json, retrying in 5s",
        "WARN cannot flush /var/lib/queue-logs/7.seg",
    ] {
        assert_objects(&logs(&claim, 0, line), line);
    }
    for line in [
        "ERROR cannot save the upload: permission denied",
        "ERROR failed to flush metrics",
        "cache flush failed",
        "flush of segment 12 took 3ms",
        "flush completed, errors=0",
        "INFO flush of 20 rows done, errors: 0",
        r#"{"level":"info","msg":"flush done","error":null}"#,
        "ERROR ServletOutputStream failed to flush: java.io.IOException: Broken pipe",
        "ob_flush(): Failed to flush buffer. No buffer to flush",
        "failed to sync repository, will retry",
        "error: write tcp 10.0.0.1:80: i/o timeout, retrying",
        "cannot parse FLUSH_INTERVAL_MS, using default",
    ] {
        assert_proposes(&logs(&claim, 0, line), line);
    }
    let of_json = r#"{"level":"error","logger":"tsm","msg":"flush failed"}"#;
    assert_objects(&logs(&claim, 0, of_json), "flush failed");
    assert_proposes(&logs(&claim, 20, failed_flush), "the error has ended");
    let settings = json!({"name": "settings", "downwardAPI": {}});
    assert_proposes(&logs(&settings, 0, failed_flush), "no data of its own");
}

#[test]
fn stuck_buffer() {
    let failure = "E! [agent] Error writing to outputs.http: connection refused";
    let backlog = "D! [outputs.http] Buffer fullness: 840 / 10000 metrics";
    assert_objects(&store_that_logs(&format!("{failure}\n{backlog}")), backlog);
    assert_proposes(&store_that_logs(backlog), "it can deliver");
    let of_fluentd = "#0 [out] failed to flush the buffer. retry_times=6 buffer_queue_length=25";
    let log = format!("2026-03-01 10:00:00 +0000 [warn]: {of_fluentd}");
    assert_objects(&store_that_logs(&log), of_fluentd);
    for line in [
        "WARN write-behind queue (backend=heap) still holds 15 acknowledged readings",
        "level=warn msg=stats unsent=212 capacity=5000",
        "87 votes waiting for the next flush",
        "20 signed receipts waiting in /var/out",
        "WARN still carrying 20 clock-ins",
    ] {
        assert_objects(&store_that_logs(&format!("{failure}\n{line}")), line);
    }
    for line in [
        "Buffer fullness: 0 / 10000 metrics",
        "buffer limit is 10000 events",
        "20 requests waiting for a connection",
        "waiting 30 seconds",
        "consumer lag: 912 messages pending",
        "the cache holds 312 rates",
        "queue depth 120",
        "WARN Error while fetching metadata with correlation id 42 : {orders=UNKNOWN_TOPIC}",
        "object references an unsaved transient instance",
        "WARN 2 upstreams are down",
        "ERROR got 404 from payments, retrying in 2s",
        "ERROR cannot reach the database, retrying (attempt 3) in 8s",
        "Error: Unable to open log file /var/log/broker.log for writing.",
        "WARN skipped 3 orders",
        "ERROR Cannot reserve 4194304 bytes of direct buffer memory",
        "WARN worker 3 holds the lease",
        "order 17 queued in the local outbox",
        "cannot reach the local queue 10.0.0.5:5672",
        "flushed 25 rows from the buffer",
    ] {
        assert_proposes(&store_that_logs(&format!("{failure}\n{line}")), line);
    }
}

#[test]
fn growing_buffer() {
    let log = |counts: [u32; 4]| store_that_logs(&counts.map(|count| format!("spool: {count} invoices")).join("\n"));
    assert_objects(&log([4, 9, 15, 22]), "spool: 22 invoices");
    assert_proposes(&log([4, 9, 2, 6]), "it empties the buffer");

    let errors = |text: &str, counts: [u32; 5]| {
        let lines = counts.map(|count| format!("ERROR the office is silent, {count} {text}"));
        store_that_logs(&lines.join("\n"))
    };
    assert_objects(&errors("ballots so far", [2, 5, 8, 9, 9]), "9 ballots so far");
    assert_proposes(&errors("ballots so far", [2, 5, 1, 9, 3]), "they do not pile up");
    assert_proposes(&errors("attempts so far", [1, 2, 3, 4, 5]), "no data");
    assert_proposes(
        &errors("redis: client is closed", [1, 2, 3, 4, 5]),
        "the number of an order",
    );
    assert_proposes(&errors("ballots dropped", [1, 2, 3, 4, 5]), "they are gone");
}

#[test]
fn growing_count_of_ready_pod() {
    let with = |counts: [u32; 4]| {
        let mut cluster = cluster(&deployment().pod(DAY, State::Ready).pod(6, State::OutOfMemory).objects());
        let lines = counts.map(|count| format!("{} ERROR the office is silent, {count} ballots so far\n", ago(1)));
        cluster.log_counts.add(
            &ResourceRef::new("Deployment", "shop", "web"),
            &ContainerRef::new("shop", "web-0", "app"),
            ago(2).parse().unwrap()..ago(0).parse().unwrap(),
            &lines.concat(),
            &LogRules::default(),
            str::to_owned,
        );
        first_finding(&cluster)
    };
    assert_objects(&with([2, 5, 8, 9]), "ballots so far");
    assert_proposes(&with([2, 5, 1, 9]), "they do not pile up");
}
