//! `opsdeck preview`, and commands and requests for other tests of a server process.

use opsdeck_testkit::{
    client::{self, TestResponse},
    process::ServerProcess,
};
use std::{collections::BTreeSet, env, net::SocketAddr, process::Command};

/// An API key of the preview, with the role viewer.
pub(crate) const VIEWER_KEY: &str = "preview-viewer";

/// Returns the binary of this build, or `$OPSDECK_BIN`.
pub(crate) fn binary() -> std::ffi::OsString {
    env::var_os("OPSDECK_BIN").unwrap_or_else(|| env!("CARGO_BIN_EXE_opsdeck").into())
}

pub(crate) fn preview() -> Command {
    let mut command = Command::new(binary());
    command.args(["preview", "--no-simulation"]);
    command
}

/// Sends a GET request with [`VIEWER_KEY`].
pub(crate) fn get(address: SocketAddr, path: &str) -> TestResponse {
    client::send(address, "GET", path, &[("x-api-key", VIEWER_KEY)], "").expect("a response")
}

#[tokio::test]
async fn rules_diagnose_the_sample_recording() {
    let server = ServerProcess::start(&mut preview()).await;
    let incidents = get(server.address, "/api/v1/incidents?namespace=travel&sort=name").body;
    let incidents = incidents["items"].as_array().expect("a list");
    let found: Vec<_> = incidents
        .iter()
        .map(|incident| incident["description"].as_str().expect("a text"))
        .collect();
    let expected = [
        "booking-api: out of memory",
        "fare-search: image not found",
        "itinerary: service selects no pods",
        "loyalty: database login fails",
    ];
    assert_eq!(found, expected);
}

#[tokio::test]
async fn last_samples_flag_selects_the_objects() {
    let all = (5, true);
    for (flags, (instances, has_operator_samples)) in [
        ("", all),
        ("--samples own", (1, false)),
        ("--samples own --samples all", all),
    ] {
        let server = ServerProcess::start(preview().args(flags.split_whitespace())).await;
        let count = |list: &str| {
            let body = get(server.address, &format!("/api/v1/{list}")).body;
            body["items"].as_array().expect("a list").len()
        };
        let recorded = if has_operator_samples { 4 } else { 6 };
        assert_eq!(count("incidents?namespace=travel"), recorded, "{flags}");
        assert_eq!(count("incidents") > 13, has_operator_samples, "{flags}");
        assert_eq!(count("clusters") > 0, has_operator_samples, "{flags}");
        assert_eq!(count("instances"), instances, "{flags}");
    }
}

#[tokio::test]
async fn only_recorded_namespace_accepts_proposals() {
    let mut command = Command::new(preview().get_program());
    let server = ServerProcess::start(command.arg("preview")).await;
    let incidents = get(server.address, "/api/v1/incidents?state=Detected&pageSize=100").body;
    let mut accepted = BTreeSet::new();
    for incident in incidents["items"].as_array().expect("a list") {
        let [name, namespace] = ["name", "namespace"].map(|key| incident[key].as_str().expect("a text"));
        let fixes = get(
            server.address,
            &format!("/api/v1/incidents/{name}/fixes?namespace={namespace}"),
        );
        accepted.insert((namespace == "travel", fixes.body["spec"]["acceptsProposals"] == true));
    }
    assert_eq!(accepted, BTreeSet::from([(false, false), (true, true)]));
}

#[tokio::test]
async fn samples_fill_charts_and_post_mortems() {
    for samples in ["own", "all"] {
        let server = ServerProcess::start(preview().args(["--samples", samples])).await;
        let charts = get(server.address, "/analytics").text;
        assert!(
            charts.contains("The highest bar") && !charts.contains("None in this period"),
            "{samples}"
        );
        let postmortems = get(server.address, "/api/v1/postmortems").body;
        assert!(
            postmortems["items"][0]["rootCause"].as_str() > Some(""),
            "{postmortems}"
        );
    }
}

#[tokio::test]
async fn listed_instances_are_not_called_off() {
    let server = ServerProcess::start(preview().args(["--samples", "own"])).await;
    let page = get(server.address, "/settings").text;
    let (before, _) = page.split_once("Opsdeck lists Instances").expect("the status");
    let (_, level) = before.rsplit_once("level is-").expect("the level");
    assert!(level.starts_with("Absent"), "{level}");
}

#[tokio::test]
async fn workload_calls_its_outside_host() {
    let server = ServerProcess::start(Command::new(binary()).args(["preview", "--samples", "own"])).await;
    let calls = get(server.address, "/api/v1/workloads/loyalty?namespace=travel").body["spec"]["calls"].take();
    let is_host = |it: &serde_json::Value| it["kind"] == "Host" && it["name"] == "loyalty.db.shop.example";
    assert!(calls.as_array().expect("a list").iter().any(is_host), "{calls}");
}
