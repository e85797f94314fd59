//! The commands `restart`, `rollback` and `scale` against the preview.

use crate::preview::{VIEWER_KEY, binary, get};
use opsdeck_testkit::{process::ServerProcess, wait::wait_until};
use serde_json::Value;
use std::process::Command;

const KEY: &str = "preview-operator";

pub(crate) async fn start() -> ServerProcess {
    let server = ServerProcess::start(Command::new(binary()).args(["preview", "--samples", "own"])).await;
    let approvals = || get(server.address, "/api/v1/approvals?namespace=travel").body["metadata"]["totalCount"].take();
    wait_until("the fixes wait", async || approvals() == 5).await;
    server
}

/// Returns standard output and standard error.
#[track_caller]
pub(crate) fn run(server: &ServerProcess, key: &str, line: &str, status: i32) -> [String; 2] {
    let mut command = Command::new(binary());
    command.env_clear().env("OPSDECK_API_KEY", key);
    command.env("OPSDECK_SERVER", format!("http://{}", server.address));
    let output = command.args(line.split(' ')).output().unwrap();
    assert_eq!(output.status.code(), Some(status), "{line}: {output:?}");
    [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).unwrap())
}

#[tokio::test]
async fn commands_open_proposals_of_dashboard() {
    let server = start().await;
    for (line, expected, incident) in [
        ("restart numbering --reason Stale", "Stale", Some("tickets")),
        ("restart numbering --no-incident", "Restart Deployment numbering", None),
        (
            "restart timetables --incident tickets",
            "Restart Deployment timetables",
            Some("tickets"),
        ),
        ("rollback deploy/booking-api", "to revision 11", Some("booking-api")),
        (
            "rollback timetables --to-revision 16 --no-incident",
            "to revision 16",
            None,
        ),
        ("scale timetables --replicas 0 --no-incident", "replicas: 0", None),
    ] {
        let [report, notes] = run(&server, KEY, &format!("{line} --propose-only -o json"), 0);
        let report: Value = serde_json::from_str(&report).unwrap();
        assert!(report["fix"].to_string().contains(expected), "{line}: {report}");
        assert_eq!(report["incident"]["resource"]["name"].as_str(), incident, "{line}");
        assert!(
            report["approval"].is_null() && notes.contains("/remediations/travel/"),
            "{line}"
        );
    }
    let [_, error] = run(&server, KEY, "restart numbering --propose-only", 2);
    assert!(error.contains("the caller tickets has a waiting fix"), "{error}");
    run(&server, KEY, "scale timetables --replicas 5 --no-incident --yes", 0);
    let replicas = || get(server.address, "/api/v1/workloads/timetables").body["spec"]["replicas"].take();
    wait_until("it is scaled", async || replicas()["desired"] == 5).await;
}

#[tokio::test]
async fn rollback_becomes_the_current_revision() {
    let server = start().await;
    let revisions = || get(server.address, "/api/v1/workloads/fare-search/revisions").body["spec"]["revisions"].take();
    let before = revisions();
    run(&server, KEY, "rollback fare-search --yes", 0);
    wait_until("the revision is new", async || revisions()[0]["number"] == 32).await;
    let after = revisions();
    assert_eq!(
        [&after[0]["images"], &after[1]["images"]],
        [&before[1]["images"], &before[0]["images"]]
    );
}

#[tokio::test]
#[ignore = "slow: waits for timers"]
async fn stop_without_incident_counts_as_fixed() {
    let server = start().await;
    let [report, _] = run(
        &server,
        KEY,
        "scale timetables --replicas 0 --no-incident --yes --wait",
        0,
    );
    assert!(report.contains("Result: Fixed"), "{report}");
}

#[tokio::test]
async fn impossible_operation_names_its_cause() {
    let server = start().await;
    for (key, line, status, expected) in [
        (KEY, "restart numbering", 2, "nothing was proposed"),
        (KEY, "restart absent --yes", 2, "workload not found"),
        (KEY, "restart checkout --yes", 2, "only in the namespace travel"),
        (KEY, "restart numbering --incident 99 --yes", 2, "no incident 99"),
        (KEY, "rollback itinerary --yes", 2, "no earlier revision"),
        (
            KEY,
            "rollback timetables --to-revision 99 --no-incident --yes",
            2,
            "revision 99",
        ),
        (KEY, "scale timetables --yes", 64, "--replicas"),
        (VIEWER_KEY, "restart numbering --yes", 2, "insufficient permissions"),
    ] {
        let [_, error] = run(&server, key, line, status);
        assert!(error.contains(expected), "{line}: {error}");
    }
}

/// The three fixes of docs/tutorial/tour.md. A wait for metrics would add a minute to each.
#[tokio::test]
#[ignore = "slow: waits for three proofs"]
async fn tour_waits_only_for_soak_times() {
    let server = start().await;
    for line in ["approve booking-api", "restart numbering", "approve itinerary"] {
        let [_, steps] = run(&server, KEY, &format!("{line} --yes --wait"), 0);
        assert!(steps.contains("has stayed away for 8s"), "{steps}");
        for wait in ["no logs or metrics", "not back to normal"] {
            assert!(!steps.contains(wait), "{steps}");
        }
    }
}

#[tokio::test]
async fn doctor_agrees_with_settings_of_preview() {
    let server = start().await;
    let [report, _] = run(&server, "preview", "doctor", 0);
    for simulated in ["fixes", "the metrics"] {
        let expected = format!("Works   The preview simulates {simulated}");
        assert!(report.contains(&expected), "{report}");
    }
    assert!(!report.contains("permissions.remediation") && !report.contains("prometheus.url"));
}

#[tokio::test]
#[ignore = "slow: waits for a proof"]
async fn proven_cause_is_not_called_likely() {
    let server = start().await;
    let shown = || run(&server, KEY, "show booking-api", 0).concat();
    assert!(shown().contains("Certainty: likely"));
    run(&server, KEY, "approve booking-api --yes --wait", 0);
    wait_until("the cause is proven", async || shown().contains("Certainty: shown")).await;
}
