//! Retention: the command `opsdeck prune`, and the controller in a server.

mod ignored;
mod runs;
mod warnings;

use crate::{
    objects::issue,
    test_app::{KEYS, VIEWER},
};
use jiff::Timestamp;
use opsdeck_testkit::{client, process::ServerProcess, wait::wait_until};
use serde_json::{Value, json};
use std::{fs, process::Command};
use tempfile::TempDir;

const LONG_AGO: &str = "2020-03-01T12:00:00Z";
const KEEP: [&str; 4] = ["--keep-incidents", "90d", "--keep-audit-events", "400d"];

/// The directory of an embedded store.
struct Installation(TempDir);

fn object(kind: &str, name: &str, spec: Value, status: Value) -> Value {
    let metadata = json!({"name": name, "namespace": "shop", "creationTimestamp": LONG_AGO});
    let mut object =
        json!({"apiVersion": "platform.chatcli.io/v1alpha1", "kind": kind, "metadata": metadata, "spec": spec});
    if !status.is_null() {
        object["status"] = status;
    }
    object
}

fn closed(name: &str, at: &str) -> Value {
    let status = json!({"state": "Resolved", "resolvedAt": at, "remediationAttempts": 0});
    object("Issue", name, issue(name, "shop")["spec"].take(), status)
}

fn plan(name: &str, incident: &str, state: &str) -> Value {
    let spec = json!({"issueRef": {"name": incident}, "attempt": 1, "strategy": "restart", "actions": []});
    object("RemediationPlan", name, spec, json!({"state": state}))
}

pub(crate) fn postmortem(incident: &str) -> Value {
    let resource = issue(incident, "shop")["spec"]["resource"].take();
    let spec = json!({"issueRef": {"name": incident}, "resource": resource, "severity": "high"});
    let status = json!({"state": "Open", "summary": "The limit was too low"});
    object("PostMortem", &format!("pm-{incident}"), spec, status)
}

fn event(name: &str, event_type: &str, incident: &str) -> Value {
    let spec = json!({
        "eventType": event_type, "actor": {"type": "user", "name": "mira"}, "timestamp": LONG_AGO, "severity": "info",
        "resource": {"kind": "Issue", "name": incident, "namespace": "shop"},
    });
    object("AuditEvent", name, spec, Value::Null)
}

impl Installation {
    fn with_history() -> Self {
        let installation = Self(TempDir::new().unwrap());
        installation.import(&[
            closed("old", LONG_AGO),
            plan("old-plan-1", "old", "Completed"),
            postmortem("old"),
            event("old-event", "issue_resolved", "old"),
            closed("recent", &Timestamp::now().strftime("%FT%TZ").to_string()),
            closed("waiting", LONG_AGO),
            plan("waiting-plan-1", "waiting", "WaitingApproval"),
            issue("open", "shop"),
            event("open-event", "issue_acknowledged", "open"),
        ]);
        installation
    }

    fn command(&self, args: &[&str]) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_opsdeck"));
        command.args(args).env_clear().env("OPSDECK_DATA_DIR", self.0.path());
        command
    }

    fn run(&self, args: &[&str]) -> String {
        let output = self.command(args).output().unwrap();
        assert!(output.status.success(), "{output:?}");
        String::from_utf8(output.stdout).unwrap()
    }

    fn import(&self, objects: &[Value]) {
        let file = self.0.path().join("objects.json");
        fs::write(
            &file,
            json!({"apiVersion": "v1", "kind": "List", "items": objects}).to_string(),
        )
        .unwrap();
        self.run(&["import", "-f", file.to_str().unwrap()]);
    }

    fn objects(&self) -> Vec<Value> {
        let mut list: Value = serde_json::from_str(&self.run(&["export", "-o", "json"])).unwrap();
        serde_json::from_value(list["items"].take()).unwrap()
    }

    async fn serve(&self, args: &[&str]) -> ServerProcess {
        let keys = self.0.path().join("keys.yaml");
        fs::write(&keys, KEYS).unwrap();
        ServerProcess::start(self.command(&["serve"]).args(args).arg("--api-keys-file").arg(keys)).await
    }
}

fn get(server: &ServerProcess, path: &str) -> client::TestResponse {
    client::send(server.address, "GET", path, &[("x-api-key", VIEWER)], "").unwrap()
}

fn page(server: &ServerProcess, path: &str) -> String {
    let session = client::send(server.address, "POST", "/api/v1/session", &[("x-api-key", VIEWER)], "").unwrap();
    let cookie = session.header("set-cookie").unwrap().split(';').next().unwrap();
    let page = client::send(server.address, "GET", path, &[("cookie", cookie)], "").unwrap();
    assert_eq!(page.status, 200, "{path}");
    page.text
}

#[test]
fn dry_run_lists_and_deletes_nothing() {
    let installation = Installation::with_history();
    let before = installation.objects();
    let expected = "\
Incidents to delete, by their end:
  2020-03-01  shop/old  out of memory

Older than the period, but kept:
  2020-03-01  shop/waiting  a plan is open

Would delete:
       1  auditevents
       1  issues
       1  remediationplans
";
    assert_eq!(
        installation.run(&[&["prune", "--dry-run"], &KEEP[..]].concat()),
        expected
    );
    assert_eq!(installation.objects(), before);
}

#[test]
fn prune_deletes_once_and_is_audited() {
    let (installation, prune) = (Installation::with_history(), [&["prune"], &KEEP[..]].concat());
    let output = installation.run(&prune);
    assert!(
        output.starts_with("Deleted:\n       1  auditevents\n       1  issues\n"),
        "{output}"
    );
    assert_eq!(installation.run(&prune), "Deleted nothing.\n");

    let objects = installation.objects();
    let names = objects
        .iter()
        .map(|object| object["metadata"]["name"].as_str().unwrap());
    let kept = ["open-event", "open", "recent", "waiting", "pm-old", "waiting-plan-1"];
    assert_eq!(names.skip(1).collect::<Vec<_>>(), kept);
    let details = json!({
        "auditevents": "1", "issues": "1", "remediationplans": "1", "keepIncidents": "90d", "keepAuditEvents": "400d",
    });
    assert_eq!(objects[0]["spec"]["details"], details);
    assert_eq!(objects[0]["spec"]["actor"]["name"], "opsdeck prune");
}

#[test]
fn prune_needs_a_period_and_store() {
    let installation = Installation(TempDir::new().unwrap());
    for (args, code, message) in [
        (&["prune"][..], 64, "give --keep-incidents"),
        (&["prune", "--keep-incidents", "12m"], 64, "at least 7d"),
        (&["prune", "--keep-incidents", "90d"], 1, "opsdeck.db"),
    ] {
        let output = installation.command(args).output().unwrap();
        assert_eq!(output.status.code(), Some(code), "{output:?}");
        assert!(String::from_utf8_lossy(&output.stderr).contains(message), "{output:?}");
    }
    assert_eq!(fs::read_dir(installation.0.path()).unwrap().count(), 0);
}

#[test]
fn store_reuses_the_freed_space() {
    let installation = Installation(TempDir::new().unwrap());
    let pages_after_import = |round: u32| -> i64 {
        let mut issues: Vec<_> = (0..5).map(|n| closed(&format!("old-{round}-{n}"), LONG_AGO)).collect();
        for issue in &mut issues {
            issue["spec"]["description"] = "slow ".repeat(20_000).into();
        }
        installation.import(&issues);
        let database = rusqlite::Connection::open(installation.0.path().join("opsdeck.db")).unwrap();
        database.query_row("PRAGMA page_count", [], |row| row.get(0)).unwrap()
    };
    let first = pages_after_import(1);
    installation.run(&["prune", "--keep-incidents", "90d"]);
    let second = pages_after_import(2);
    assert!(second < first + first / 10, "{first} pages, then {second}");
}

#[tokio::test]
async fn server_deletes_only_when_told() {
    let installation = Installation::with_history();
    let has_old = |server: &ServerProcess| get(server, "/api/v1/incidents/old").status == 200;

    let server = installation.serve(&[]).await;
    let off = json!({"name": "retention", "state": "off", "restarts": 0});
    let report = get(&server, "/api/v1/controllers").body;
    assert!(report["spec"]["controllers"].as_array().unwrap().contains(&off));
    assert!(page(&server, "/settings").contains("4 stored, kept forever"));
    drop(server);

    let server = installation
        .serve(&[&KEEP[..], &["--retention-dry-run"]].concat())
        .await;
    let due = "due={AuditEvent: 1, Issue: 1, RemediationPlan: 1}";
    wait_until("the dry run is logged", async || server.log().contains(due)).await;
    assert!(has_old(&server));
    drop(server);

    let server = installation.serve(&KEEP).await;
    let counted = "opsdeck_retention_deleted_objects_total{kind=\"Issue\"} 1\n";
    wait_until("the run has ended", async || server.metrics().contains(counted)).await;
    assert!(!has_old(&server));
    let events = get(&server, "/api/v1/audit?type=retention_applied").body;
    assert_eq!(events["items"][0]["actorName"], "retention-controller");
    assert!(page(&server, "/settings").contains("3 stored, kept for 90 d"));
    assert!(page(&server, "/postmortems/shop/pm-old").contains("The limit was too low"));
    assert_eq!(
        get(&server, "/api/v1/postmortems/pm-old/markdown?namespace=shop").status,
        200
    );
}
