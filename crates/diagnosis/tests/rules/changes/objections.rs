//! Each sign against a fix, beside twins in which the fix is still proposed.

use std::sync::Arc;

use opsdeck_diagnosis::{
    Cluster, ContainerRef, Drift, Finding, GoodState, ObjectVersion, Remedy, ResourceRef, config_maps_of_maintenance,
    manifest_changes,
};
use serde_json::{Value, json};

use super::{
    ago, cluster, first_finding, manager,
    workload::{DAY, State, deployment, owner},
};

fn add_log(cluster: &mut Cluster, pod: &str, lines: &[&str]) {
    let lines = lines.iter().map(|line| (*line).to_owned());
    cluster.logs.add(ContainerRef::new("shop", pod, "app"), lines, true);
}

#[track_caller]
fn assert_objects(finding: &Finding, sign: &str) {
    assert_eq!(finding.remedies, [], "{sign}");
    let fix = finding.fix.clone().unwrap();
    assert!(fix.text.contains(sign), "{sign:?} is not in {:?}", fix.text);
    assert!(fix.command.is_none() || fix.is_read_only(), "{fix:?}");
}

#[track_caller]
fn assert_proposes(finding: &Finding, case: &str) {
    assert_eq!(finding.objections, [], "{case}");
    assert!(!finding.remedies.is_empty(), "{case}: {finding:#?}");
}

fn broken_release(first_line: &str) -> Finding {
    let released = deployment().pod(DAY, State::Ready).set(6, "image", "shop/web:2".into());
    let mut cluster = cluster(&released.pod(6, State::Crashing).objects());
    add_log(&mut cluster, "web-1", &[first_line, "panic: index out of range"]);
    first_finding(&cluster)
}

#[test]
fn migration_speaks_against_earlier_image() {
    for line in [
        "Applying orders.0012_drop_total... OK",
        "INFO [alembic.runtime.migration] Running upgrade 1975ea83b712 -> ae1027a6acf, split name",
        "Migrating schema \"public\" to version \"7 - add total\"",
        "Successfully applied 2 migrations to schema \"public\", now at version v7",
        "== 20260101120000 RenameTotal: migrated (0.0213s) ==",
        "3/u add_total (12.4ms)",
        "Running Changeset: db/changelog.xml::weight-in-grams::dev",
        "INFO 3 migrations applied",
        "OK   00004_split_name.sql (8.1ms)",
        r#"{"level":"info","msg":"database migrated","version":12}"#,
        "converted 5120 records to the new format",
        "upgrading data directory from v3 to v4",
        "schema migration complete: column name was split, old column dropped",
        "migrated the store to layout v2",
        "database layout is now at revision 15",
        "bumped the schema from 7 to 8",
        "rewrote 5120 rows",
        "converted 5120 records to CBOR, originals not kept",
        "re-encrypted 310 records with the new key",
        "column total was renamed to amount",
        "converted 5120 records, older versions cannot read them",
    ] {
        // A quote has single spaces.
        let quote = line.split_whitespace().collect::<Vec<_>>().join(" ");
        assert_objects(&broken_release(line), &quote);
    }
}

#[test]
fn migration_in_fields_or_by_name_speaks_against_earlier_image() {
    for line in [
        r#"level=info msg="migration done" id=9"#,
        r#"{"level":"info","msg":"migration completed","rows":310}"#,
        "Finished migration split_names",
    ] {
        assert_objects(&broken_release(line), "has migrated data");
    }
    for line in [
        r#"level=info msg="migration done" rows=0 pid=7"#,
        "Running migration check",
        "Finished migration - took 3 ms",
    ] {
        assert_proposes(&broken_release(line), line);
    }
}

#[test]
fn migration_speaks_against_earlier_setting() {
    let with = |first_line: &str| {
        let format = |value: &str| json!([{"name": "STORE_FORMAT", "value": value}]);
        let earlier = deployment().set(DAY, "env", format("v1")).pod(DAY, State::Ready);
        let mut cluster = cluster(&earlier.set(7, "env", format("v2")).pod(6, State::Crashing).objects());
        add_log(&mut cluster, "web-1", &[first_line, "panic: index out of range"]);
        first_finding(&cluster)
    };
    assert_objects(&with("converted 5120 records"), "converted 5120 records");
    assert_proposes(&with("listening on :8080"), "no migration");
}

#[test]
fn start_without_migration_keeps_rollback() {
    for line in [
        "listening on :8080",
        "Running migrations:",
        "No migrations to apply.",
        "Schema \"public\" is up to date. No migration necessary.",
        "applied 0 migrations in 12 ms",
        "migrations complete",
        "STATEMENT:  ALTER TABLE orders ADD COLUMN total int",
        "applied 14 settings from the environment",
        "upgrading connection 7 to websocket",
        "database layout is at revision 14",
        "could not upgrade the schema from 7 to 8, the earlier one stays",
        "updated the prices to version 12",
    ] {
        let finding = broken_release(line);
        assert_eq!(finding.objections, [], "{line}");
        assert!(matches!(finding.remedies[0], Remedy::Rollback { .. }), "{line}");
        assert!(finding.checked[0].1.contains("the logs (migrations)"), "{line}");
    }
}

#[test]
fn security_fix_speaks_against_earlier_image() {
    let released_for = |cause: &str| {
        let earlier = deployment().set(DAY, "image", "shop/web:1.9.3".into());
        let released = earlier.pod(DAY, State::Ready).set(6, "image", "shop/web:2".into());
        let mut objects = released.pod(6, State::Crashing).objects();
        for object in &mut objects {
            if object["spec"]["template"]["spec"]["containers"][0]["image"] == "shop/web:2" {
                object["metadata"]["annotations"]["kubernetes.io/change-cause"] = cause.into();
            }
        }
        first_finding(&cluster(&objects))
    };
    for cause in [
        "Update the parser for CVE-2025-1234",
        "Security patch for the upload form",
        "The previous version exposes invoices of other customers",
        "Logins are broken, but we fix forward",
        "1.9.3 charges some cards twice",
        "Some errors are expected",
    ] {
        assert_objects(&released_for(cause), cause);
    }
    for cause in [
        "SHOP-41 stop showing sold-out items",
        "Add the page for security settings",
        "The old version leaks memory",
        "New checkout page, coming from 1.9.3",
        "Changed the image shop/web:1.9.3 to shop/web:2",
        "OPS-412 lower the timeout to 2 sec",
    ] {
        assert_proposes(&released_for(cause), cause);
    }
}

/// Returns the finding after a person has scaled `web` to zero.
fn stopped(annotations: Value, others: &[Value]) -> Finding {
    first_finding(&stopped_cluster(annotations, others))
}

fn stopped_cluster(annotations: Value, others: &[Value]) -> Cluster {
    let volumes = json!([
        {"name": "data", "persistentVolumeClaim": {"claimName": "files"}},
        {"name": "login", "secret": {"secretName": "login"}},
    ]);
    let workload = deployment().revise(DAY, |it| it["spec"]["volumes"] = volumes.clone());
    let mut objects = workload.objects();
    let web = objects.last_mut().unwrap();
    web["apiVersion"] = "apps/v1".into();
    web["spec"]["replicas"] = 2.into();
    let before = ObjectVersion::new(web.clone()).unwrap();
    web["spec"]["replicas"] = 0.into();
    web["metadata"]["annotations"] = annotations;
    web["metadata"]["managedFields"] = json!([manager("kubectl", 3, json!({"f:spec": {"f:replicas": {}}}))]);
    let after = ObjectVersion::new(web.clone()).unwrap();
    let service = |kind: &str, spec: Value| {
        let metadata = json!({"namespace": "shop", "name": "web", "creationTimestamp": ago(DAY)});
        json!({"kind": kind, "metadata": metadata, "spec": spec})
    };
    let backend = json!({"service": {"name": "web", "port": {"number": 80}}});
    objects.push(service(
        "Service",
        json!({"selector": {"app": "web"}, "ports": [{"port": 80}]}),
    ));
    objects.push(service("Ingress", json!({ "defaultBackend": backend })));
    let mut cluster = cluster(&[&objects, others].concat());
    cluster.observed_changes = after.changes_since(&before.manifest, None, ago(3).parse().unwrap());
    cluster
}

/// Returns the pod and the Service of the database `db`.
fn database() -> [Value; 2] {
    let metadata = json!({"namespace": "shop", "name": "db", "labels": {"app": "db"}, "creationTimestamp": ago(DAY)});
    let spec = json!({"nodeName": "one", "containers": [{"name": "app", "image": "postgres:17"}]});
    let container = json!({"name": "app", "image": "postgres:17", "imageID": "", "ready": true, "restartCount": 0});
    let ready = json!({"type": "Ready", "status": "True"});
    let status = json!({"phase": "Running", "conditions": [ready], "containerStatuses": [container]});
    let service = json!({"selector": {"app": "db"}, "ports": [{"port": 5432}]});
    [
        json!({"kind": "Pod", "metadata": metadata, "spec": spec, "status": status}),
        json!({"kind": "Service", "metadata": metadata, "spec": service}),
    ]
}

#[test]
fn foreign_job_on_database_speaks_against_start() {
    let calling = |host: &str| {
        let [mut job, mut pod] = job_on("other", "Running");
        pod["spec"]["containers"][0]["env"] = json!([{"name": "PGHOST", "value": host}]);
        job["spec"]["template"]["spec"] = pod["spec"].clone();
        (job["metadata"]["namespace"], pod["metadata"]["namespace"]) = ("dba".into(), "dba".into());
        stopped(json!({}), &[[job, pod], database()].concat())
    };
    let finding = calling("db.shop.svc.cluster.local");
    assert_objects(&finding, "of another namespace calls its database");
    assert!(!finding.fix.unwrap().text.contains("compact"));
    assert_proposes(&calling("db.example.com"), "another database");
}

#[test]
fn running_cron_job_speaks_against_start() {
    let running_since = |minutes: i64| {
        let [mut job, mut pod] = job_on("other", "Running");
        pod["spec"]["containers"][0]["env"] = json!([{"name": "PGHOST", "value": "db"}]);
        pod["metadata"]["creationTimestamp"] = ago(minutes).into();
        job["spec"]["template"]["spec"] = pod["spec"].clone();
        job["metadata"]["ownerReferences"] = owner("CronJob", "merge");
        job["metadata"]["ownerReferences"][0]["apiVersion"] = "batch/v1".into();
        let spec = json!({"schedule": "0 0 1 1 *", "suspend": true, "jobTemplate": {"spec": job["spec"]}});
        let cron_job = json!({"kind": "CronJob", "metadata": {"namespace": "shop", "name": "merge"}, "spec": spec});
        stopped(json!({}), &[&[cron_job, job, pod][..], &database()].concat())
    };
    assert_objects(&running_since(2), "CronJob shop/merge is at work on the same data");
    assert_proposes(&running_since(90), "it has run beside the workload");
}

#[test]
fn empty_dir_warning_speaks_against_restart() {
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
fn statement_in_database_speaks_against_earlier_image() {
    let altered = |minutes: i64| {
        let env = json!([{"name": "DATABASE_HOST", "value": "db"}]);
        let earlier = deployment().set(DAY, "env", env).pod(DAY, State::Ready);
        let released = earlier.set(6, "image", "shop/web:2".into()).pod(6, State::Crashing);
        let mut cluster = cluster(&[released.objects(), database().into()].concat());
        let time = ago(minutes).replace('T', " ").replace('Z', ".120 UTC");
        let line = format!("{time} [125] LOG:  statement: ALTER TABLE parcels DROP COLUMN weight;");
        add_log(&mut cluster, "db", &[&line]);
        add_log(&mut cluster, "web-1", &["panic: index out of range"]);
        first_finding(&cluster)
    };
    assert_objects(&altered(7), "ALTER TABLE parcels");
    assert_proposes(&altered(90), "an earlier migration");
}

/// Returns the finding after a bad release, beside a Job that has begun with it.
fn released_beside(job: [Value; 2], log: &[&str]) -> Finding {
    let volumes = json!([{"name": "data", "persistentVolumeClaim": {"claimName": "files"}}]);
    let earlier = deployment().revise(DAY, |it| it["spec"]["volumes"] = volumes.clone());
    let released = earlier.pod(DAY, State::Ready).set(6, "image", "shop/web:2".into());
    let mut objects = released.pod(6, State::Crashing).objects();
    let web = objects.iter_mut().find(|it| it["kind"] == "Deployment").unwrap();
    web["metadata"]["creationTimestamp"] = ago(3 * DAY).into();
    let mut cluster = cluster(&[objects, job.into()].concat());
    add_log(&mut cluster, "compact", log);
    add_log(&mut cluster, "web-1", &["panic: index out of range"]);
    first_finding(&cluster)
}

#[test]
fn new_job_speaks_against_rollback() {
    let finding = released_beside(job_on("files", "Running"), &[]);
    assert_objects(&finding, "Job shop/compact is at work on the same data");
    assert_proposes(&released_beside(job_on("other", "Running"), &[]), "other claim");
}

#[test]
fn data_changed_by_release_speaks_against_rollback() {
    let with = |image: &str, log: &[&str]| {
        let [job, mut pod] = job_on("files", "Succeeded");
        let state = json!({"terminated": {"exitCode": 0, "reason": "Completed"}});
        pod["spec"]["containers"][0]["image"] = image.into();
        pod["status"]["containerStatuses"] =
            json!([{"name": "app", "image": image, "imageID": "", "ready": false, "restartCount": 0, "state": state}]);
        released_beside([job, pod], log)
    };
    let line = "Your database is now in sync with your schema.";
    assert_objects(&with("shop/web:2", &[line]), line);
    assert_proposes(&with("tools:1", &[line]), "another image");
    assert_proposes(&with("shop/web:2", &["No changes were found.", line]), "nothing to do");
    assert_proposes(&with("shop/web:2", &["uploaded 40 assets"]), "no data");
}

#[test]
fn personal_note_on_service_speaks_against_start() {
    let with = |text: &str| {
        let metadata = json!({"namespace": "shop", "name": "admin", "annotations": {"note": text}});
        let spec = json!({"selector": {"app": "web"}, "ports": [{"port": 81}]});
        stopped(
            json!({}),
            &[json!({"kind": "Service", "metadata": metadata, "spec": spec})],
        )
    };
    let text = "One code can be redeemed over and over. Talk to me before this comes back.";
    assert_objects(&with(text), text);
    assert_proposes(
        &with("The entrance for the staff of all shops, with their own sign-in."),
        "a description",
    );
}

#[test]
fn note_on_namespace_speaks_against_start() {
    let with = |text: &str| {
        let metadata = json!({"name": "shop", "annotations": {"notice": text}});
        stopped(json!({}), &[json!({"kind": "Namespace", "metadata": metadata})])
    };
    let text = "Codes can be redeemed twice, so web is dark until finance has counted the damage.";
    assert_objects(&with(text), text);
    assert_proposes(
        &with("The programs web and billing are owned by the team for payments."),
        "a description",
    );
}

#[test]
fn memo_in_namespace_speaks_against_start() {
    let with = |text: &str| {
        let mut cluster = stopped_cluster(json!({}), &[]);
        let metadata = json!({"namespace": "shop", "name": "handover", "creationTimestamp": ago(4)});
        let memo = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": {"today.md": text}});
        let creation = ObjectVersion::new(memo)
            .unwrap()
            .creation(None, ago(4).parse().unwrap());
        cluster.observed_changes.splice(..0, creation);
        first_finding(&cluster)
    };
    let text = "Late shift: web is at 0 on purpose. Finance will tell us when it can come back.";
    assert_objects(&with(text), text);
    let item = "web: gift codes can be redeemed twice, and every minute costs us money.";
    assert_objects(&with(&format!("- The logs are slow again.\n- {item}\n")), item);
    assert_proposes(&with("Late shift: billing is at 0 on purpose."), "another workload");
    assert_proposes(&with("Late shift: web-legacy is at 0 on purpose."), "a longer name");
    assert_proposes(&with("Late shift: web was quiet."), "no reason");
}

fn job_on(claim: &str, phase: &str) -> [Value; 2] {
    let volumes = json!([{"name": "data", "persistentVolumeClaim": {"claimName": claim}}]);
    let spec = json!({"nodeName": "one", "containers": [{"name": "app", "image": "tools:1"}], "volumes": volumes});
    let metadata = json!({"namespace": "shop", "name": "compact", "uid": "a", "creationTimestamp": ago(2)});
    let (job_status, ready) = match phase {
        "Running" => (json!({"active": 1}), "True"),
        _ => (
            json!({"succeeded": 1, "conditions": [{"type": "Complete", "status": "True"}]}),
            "False",
        ),
    };
    let job = json!({"kind": "Job", "metadata": metadata, "spec": {"template": {"spec": spec}}, "status": job_status});
    let status = json!({"phase": phase, "conditions": [{"type": "Ready", "status": ready}]});
    let mut pod = json!({"kind": "Pod", "metadata": metadata, "spec": spec, "status": status});
    pod["metadata"]["ownerReferences"] = owner("Job", "compact");
    pod["metadata"]["ownerReferences"][0]["apiVersion"] = "batch/v1".into();
    [job, pod]
}

#[test]
fn job_on_same_claim_speaks_against_start() {
    let finding = stopped(json!({}), &job_on("files", "Running"));
    assert_objects(&finding, "Job shop/compact is at work on the same data");
    assert_proposes(&stopped(json!({}), &job_on("files", "Succeeded")), "ended");
    assert_proposes(&stopped(json!({}), &job_on("other", "Running")), "other claim");
}

#[test]
fn start_waits_for_work_after_stop() {
    let just_stopped = |others: &[Value]| {
        let mut cluster = stopped_cluster(json!({}), others);
        for change in &mut cluster.observed_changes {
            change.time = ago(0).parse().ok();
        }
        cluster
    };
    assert_objects(&first_finding(&just_stopped(&[])), "in the first minute after its stop");
    let with_job = just_stopped(&job_on("files", "Running"));
    assert_objects(&first_finding(&with_job), "Job shop/compact is at work");
    assert_proposes(&stopped(json!({}), &[]), "after the wait");
}

#[test]
fn new_job_with_same_settings_speaks_against_start() {
    let job_with = |config_map: &str| {
        let [mut job, mut pod] = job_on("other", "Running");
        pod["spec"]["containers"][0]["envFrom"] = json!([{"configMapRef": {"name": config_map}}]);
        job["spec"]["template"]["spec"] = pod["spec"].clone();
        [job, pod]
    };
    let finding = stopped(json!({}), &job_with("settings"));
    assert_objects(&finding, "both use ConfigMap shop/settings");
    assert_proposes(&stopped(json!({}), &job_with("reports")), "other settings");
}

#[test]
fn addresses_in_files_speak_against_start() {
    let file = |name: &str| ResourceRef::new("ConfigMap", "shop", name);
    let beside_job = |phase: &str| {
        let [mut job, mut pod] = job_on("other", phase);
        pod["spec"]["containers"][0]["envFrom"] = json!([{"configMapRef": {"name": "copy"}}]);
        job["spec"]["template"]["spec"] = pod["spec"].clone();
        stopped_cluster(json!({}), &[[job, pod], database()].concat())
    };
    assert_eq!(config_maps_of_maintenance(&beside_job("Succeeded")), []);
    let mut cluster = beside_job("Running");
    assert_proposes(&first_finding(&cluster), "the files are not read yet");
    assert_eq!(config_maps_of_maintenance(&cluster), [file("copy"), file("settings")]);
    cluster.config_hosts = ["copy", "settings"].map(|name| (file(name), vec!["db".into()])).into();
    assert_objects(&first_finding(&cluster), "Job shop/compact is at work on the same data");
}

#[test]
fn note_speaks_against_start() {
    for (key, text) in [
        ("kubernetes.io/change-cause", "stopped for the storage move, OPS-311"),
        ("example.com/note", "Do not scale up before Monday"),
        ("example.com/note", "Don't bring it back before Monday"),
        ("maintenance", "Offline until the audit has ended"),
    ] {
        assert_objects(&stopped(json!({ key: text }), &[]), text);
    }
    for (key, text) in [
        ("kubernetes.io/change-cause", "Release 2.4, SHOP-204"),
        ("description", "The storefront of the shop"),
        (
            "example.com/note",
            "Serves the recipe pages. Questions go to the kitchen team in their channel.",
        ),
    ] {
        assert_proposes(&stopped(json!({ key: text }), &[]), text);
    }
}

/// Returns the finding for a store with one pod that runs, and one that has run out of memory.
fn store_that_logs(log: &str) -> Finding {
    let store = deployment().set(DAY, "image", "redis:7".into());
    let mut cluster = cluster(&store.pod(DAY, State::Ready).pod(6, State::OutOfMemory).objects());
    let reference = ContainerRef::new("shop", "web-0", "app");
    cluster.logs.add(reference, log.lines().map(str::to_owned), false);
    first_finding(&cluster)
}

#[test]
fn unsaved_data_speaks_against_new_pods() {
    for line in [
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
        "the cache is held in memory",
        "WARNING overcommit_memory is set to 0! Background save may fail under low memory condition.",
    ] {
        assert_proposes(&store_that_logs(line), line);
    }
}

#[test]
fn failed_disk_write_of_store_speaks_against_new_pods() {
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
fn failed_flush_of_unknown_store_speaks_against_new_pods() {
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
    assert_proposes(&logs(&claim, 3, failed_flush), "the error has ended");
    let settings = json!({"name": "settings", "downwardAPI": {}});
    assert_proposes(&logs(&settings, 0, failed_flush), "no data of its own");
}

#[test]
fn stuck_buffer_speaks_against_new_pods() {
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
fn growing_buffer_speaks_against_new_pods() {
    let log = |counts: [u32; 4]| store_that_logs(&counts.map(|count| format!("spool: {count} invoices")).join("\n"));
    assert_objects(&log([4, 9, 15, 22]), "spool: 22 invoices");
    assert_proposes(&log([4, 9, 2, 6]), "it empties the buffer");
}

/// Returns the finding after a file has changed. `reason` stands for the description of an upgrade.
fn after_edit(file: &str, reason: Option<&str>) -> Finding {
    let config_map = |file: &str| {
        let metadata = json!({"name": "settings", "namespace": "shop"});
        json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": {"site.conf": file}})
    };
    let mut changes = manifest_changes(&config_map("listen 80;\nreturn 200;\n"), Some(&config_map(file)));
    for change in &mut changes {
        (change.time, change.reason) = (Some(ago(6).parse().unwrap()), reason.map(Into::into));
    }
    let mut cluster = cluster(&deployment().pod(5, State::Crashing).objects());
    let source = GoodState::LastApplied;
    cluster.drifts.push(Drift { source, changes });
    add_log(&mut cluster, "web-0", &["panic: the self-test has failed"]);
    first_finding(&cluster)
}

#[test]
fn comment_speaks_against_undo() {
    let with = |comment: &str| after_edit(&format!("listen 80;\n# {comment}\nreturn 503;\n"), None);
    for comment in ["Closed until legal has reviewed the export", "Do not change this back"] {
        assert_objects(&with(comment), comment);
    }
    assert_proposes(&with("The default route"), "no reason");
}

#[test]
fn trailing_comment_speaks_against_undo() {
    let reason = "closed until legal has reviewed it, see #4711";
    for [start, end] in [
        ["  ; ", ""],
        ["\t#", ""],
        [" -- ", ""],
        [" /* ", " */"],
        [" <!-- ", " -->"],
    ] {
        assert_objects(&after_edit(&format!("return 503{start}{reason}{end}"), None), reason);
    }
}

#[test]
fn explained_edit_is_marked() {
    let is_explained = |comment: &str, reason: Option<&str>| {
        let finding = after_edit(&format!("listen 81;\n# {comment}\nreturn 200;\n"), reason);
        assert_proposes(&finding, comment);
        finding.explained.contains(&finding.remedies[0])
    };
    let sentence = "The former gateway sends every message to the wrong country";
    assert!(is_explained(sentence, None));
    assert!(is_explained("The gateway", Some(sentence)));
    assert!(!is_explained("The gateway", Some("Release 2.4, SHOP-204")));
}

#[test]
fn helm_description_speaks_against_undo() {
    let with = |description: &str| after_edit("listen 80;\nreturn 503;\n", Some(description));
    let description = "Sending stays off for tonight";
    assert_objects(&with(description), description);
    assert_proposes(&with("Release 2.4, SHOP-204"), "a release");
}

#[test]
fn failed_revision_is_not_offered_again() {
    let old = deployment().set(DAY, "image", "shop/web:2".into());
    let new = old.set(6, "image", "shop/web:3".into()).pod(6, State::Crashing);
    let mut cluster = cluster(&new.objects());
    let remedies = first_finding(&cluster).remedies;
    assert!(matches!(remedies[0], Remedy::Rollback { revision: 2, .. }));

    // A new process gets the failed revisions from the journal in this way.
    let web = ResourceRef::new("Deployment", "shop", "web");
    let failed = [(format!("web-h{DAY}"), ago(7).parse().unwrap())];
    Arc::make_mut(&mut cluster.past).add_failed_revisions(web, failed.into());
    let finding = first_finding(&cluster);
    let is_older = |remedy: &Remedy| matches!(remedy, Remedy::Rollback { revision: 1, .. });
    assert!(finding.remedies.iter().all(is_older), "{finding:#?}");
    assert!(!finding.fix.unwrap().text.contains("Return to revision 2"));
}
