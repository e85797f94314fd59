//! A migration speaks against an earlier image or setting.

use opsdeck_diagnosis::{Finding, Remedy};
use serde_json::json;

use super::{add_log, assert_held, assert_proposes, database, job_on, released_beside};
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
        "== 20260101120000 RenameTotal: migrated (0.0213s) ==",
        "3/u add_total (12.4ms)",
        "Running Changeset: db/changelog.xml::weight-in-grams::dev",
        "INFO 3 migrations applied",
        "OK   00004_split_name.sql (8.1ms)",
    ] {
        // A quote has single spaces.
        let quote = line.split_whitespace().collect::<Vec<_>>().join(" ");
        assert_held(&broken_release(line), &quote);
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
    assert_held(&with("applied migration 7"), "applied migration 7");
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
        assert_eq!(finding.holds, [], "{line}");
        assert!(matches!(finding.remedies[0], Remedy::Rollback { .. }), "{line}");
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
    assert_held(&altered(7), "ALTER TABLE parcels");
    assert_proposes(&altered(90), "an earlier migration");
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
    assert_held(&with("tools:1"), "has migrated data");
    assert_proposes(&with("shop/web:1"), "the earlier image knows its own schema");
}
