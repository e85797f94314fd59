//! A migration speaks against an earlier image or setting.

use opsdeck_diagnosis::{Finding, Remedy};
use serde_json::{Value, json};

use super::{add_log, assert_objects, assert_proposes, database, job_on, released_beside};
use crate::changes::{
    ago, cluster, first_finding,
    workload::{DAY, State, deployment},
};

fn broken_release(first_line: &str) -> Finding {
    let released = deployment().pod(DAY, State::Ready).set(6, "image", "shop/web:2".into());
    let mut cluster = cluster(&released.pod(6, State::Crashing).objects());
    add_log(&mut cluster, "web-1", &[first_line, "panic: index out of range"]);
    first_finding(&cluster)
}

#[test]
fn logged_step() {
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
fn step_in_fields_or_by_name() {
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
fn started_by_setting() {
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
fn usual_start_keeps_rollback() {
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
fn statement_in_database() {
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

#[test]
fn job_of_release() {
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
    let without_verb = "prices x100 in 180 rows";
    assert_objects(&with("tools:1", &[without_verb]), without_verb);
    for line in [
        "Schema synchronization finished successfully.",
        "level=info msg=dropped table=orders",
    ] {
        assert_objects(&with("shop/web:2", &[line]), line);
    }
    for line in [
        "dumped 1,800 rows",
        "(3 rows)",
        "Loaded 12 tables and 340 rows",
        "Ran 12 tests in 0.5s",
        "40 images, 3 fonts",
    ] {
        assert_proposes(&with("shop/web:2", &[line]), line);
    }
    assert_proposes(&with("shop/web:2", &["No changes were found.", line]), "nothing to do");
    assert_proposes(&with("shop/web:2", &["uploaded 40 assets"]), "no data");
}

#[test]
fn any_verb_at_start() {
    let with = |volumes: &Value, log: &[&str]| {
        let earlier = deployment().revise(DAY, |it| it["spec"]["volumes"] = volumes.clone());
        let released = earlier.pod(DAY, State::Ready).set(6, "image", "shop/web:2".into());
        let mut cluster = cluster(&released.pod(6, State::Crashing).objects());
        add_log(&mut cluster, "web-1", &[log, &["panic: index out of range"]].concat());
        first_finding(&cluster)
    };
    let claim = json!([{"name": "data", "persistentVolumeClaim": {"claimName": "files"}}]);
    for line in [
        "repacked 412 parcels",
        "INFO renumbering 88 open-ended tickets in place",
        "folded the ledger into v3",
        r#"level=info msg="shelves regrouped" shelves=31"#,
        "opened the store and squashed 17 segments",
        "old table dropped",
        "90 timetables redone",
    ] {
        assert_objects(&with(&claim, &[line]), line);
        assert_proposes(&with(&json!([]), &[line]), "it has no data");
        assert_proposes(&with(&claim, &["listening on :8080", line]), "it already serves");
        assert_proposes(&with(&claim, &[line; 3]), "its daily work");
    }
    for line in [
        "loaded 412 shipping rates",
        "412 prices cached",
        "catalog: 412 products",
        "Changed the password. It takes effect before the database starts.",
        "System check identified 3 issues (0 silenced).",
        "[Warning] Changed limits: table_open_cache: 431 (requested 2000)",
        "wired 14 routes",
        "Increased maximum number of open files to 10032",
        "repacked 0 parcels",
        "would have repacked 412 parcels",
        "Started Shop in 3.2 seconds",
        "switching to v2.4.1",
        "database opened with synchronous=normal",
    ] {
        assert_proposes(&with(&claim, &[line]), line);
    }
}

#[test]
fn hook_of_earlier_release_keeps_rollback() {
    let with = |image: &str| {
        let [mut job, mut pod] = job_on("files", "Succeeded");
        pod["spec"]["containers"][0]["image"] = image.into();
        job["spec"]["template"]["spec"] = pod["spec"].clone();
        pod["status"]["containerStatuses"] =
            json!([{"name": "app", "image": image, "imageID": "", "ready": false, "restartCount": 0}]);
        released_beside([job, pod], &["Applying orders.0012_drop_total... OK"])
    };
    assert_objects(&with("tools:1"), "has migrated data");
    assert_proposes(&with("shop/web:1"), "the earlier image knows its own schema");
}
