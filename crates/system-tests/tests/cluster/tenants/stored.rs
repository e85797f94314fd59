//! The stored objects of one tenant, and its lists of them, stay within the memory limit.
//!
//! The server aborts beyond the limit. It gets ten times the objects, the changes and the responses
//! that it has room for.

use super::{lab::Lab, roll_out};
use crate::{
    objects::{objects, put},
    server::{KEYS, TestServer},
    testbed::wait_until,
};
use kube::api::{Patch, PatchParams};
use opsdeck_resources::{Address, Kind};
use opsdeck_testkit::{
    calls::{FOREIGN, OWN},
    wait::wait_until_within,
};
use serde_json::{Value, json};
use std::{
    io::{Read as _, Write as _},
    net::TcpStream,
    thread,
    time::Duration,
};

/// Half of what the chart allows, so that the API server of the test needs less.
const MEBIBYTES: u64 = 384;
const VIEWER: &str = "team-viewer";
const TEXT_BYTES: usize = 250_000;
/// A debug build parses each of the largest objects for a second.
const LOAD_TIMEOUT: Duration = Duration::from_mins(10);

async fn put_runbook(lab: &Lab, namespace: &str, name: &str, description: &str, steps: usize) {
    let step = json!({"name": "a", "action": "b", "params": {"c": "d"}});
    let trigger = json!({"signalType": "latency", "severity": "low", "resourceKind": "StatefulSet"});
    let runbook = json!({"spec": {"description": description, "trigger": trigger, "steps": vec![step; steps]}});
    put(&lab.admin, &Address::new(Kind::Runbook, namespace, name), runbook).await;
}

/// Waits until the API has this text at the end of a runbook's description.
async fn wait_for_runbook(server: &TestServer, namespace: &str, name: &str, end: &str) {
    let target = format!("/api/v1/runbooks/{name}?namespace={namespace}");
    let has_text = |body: Value| body["spec"]["description"].as_str().is_some_and(|it| it.ends_with(end));
    wait_until_within(LOAD_TIMEOUT, &target, async || has_text(server.get(&target).body)).await;
    println!("{name}: {}", server.peak_memory());
}

/// Sends a request, and reads only the status of the response.
fn start_reading(server: &TestServer, target: &str) -> (String, TcpStream) {
    let mut stream = TcpStream::connect(server.url().trim_start_matches("http://")).unwrap();
    stream.set_read_timeout(Some(LOAD_TIMEOUT)).unwrap();
    write!(stream, "GET {target} HTTP/1.0\r\nx-api-key: {VIEWER}\r\n\r\n").unwrap();
    let mut start = [0; "HTTP/1.0 200".len()];
    stream.read_exact(&mut start).unwrap();
    (String::from_utf8_lossy(&start[9..]).into_owned(), stream)
}

/// Starts all requests at once, and returns the responses that the server has not refused.
fn start_many(server: &TestServer, target: &str, count: usize) -> Vec<TcpStream> {
    let responses = thread::scope(|scope| {
        let clients = Vec::from_iter((0..count).map(|_| scope.spawn(|| start_reading(server, target))));
        Vec::from_iter(clients.into_iter().map(|client| client.join().unwrap()))
    });
    println!("{target}: {}", server.peak_memory());
    let served = responses.into_iter().filter(|(status, _)| status == "200");
    let served = Vec::from_iter(served.map(|(_, stream)| stream));
    assert!(!served.is_empty(), "{target}");
    served
}

fn read_body(mut stream: TcpStream) -> String {
    let mut response = String::new();
    stream.read_to_string(&mut response).unwrap();
    response.split_once("\r\n\r\n").unwrap().1.to_owned()
}

#[ignore = "overload: needs kube-apiserver, helm and root"]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn objects_and_lists_keep_memory_limit() {
    let lab = Lab::new().await;
    put_runbook(&lab, FOREIGN, "kept", "small", 1).await;
    for number in 0..160 {
        put_runbook(&lab, OWN, &format!("steps-{number:03}"), "many", 8000).await;
    }
    let keys = format!("{KEYS}- {{key: {VIEWER}, role: viewer, name: {VIEWER}, namespaces: [{OWN}]}}\n");
    let mut command = TestServer::command_with_enforced_memory(&lab.kubeconfig, MEBIBYTES);
    command.args(["--allowed-networks=127.0.0.1", "--rate-limit-key=1000000"]);
    let server = TestServer::run(command, &keys).await;
    wait_for_runbook(&server, OWN, "steps-159", "many").await;
    (server.wait_until("/api/v1/warnings", |it| it.text.contains("steps-000"))).await;
    for target in [
        "/runbooks",
        &format!("/runbooks/{OWN}/steps-159"),
        &format!("/api/v1/runbooks/steps-159?lang=pt-BR&namespace={OWN}"),
    ] {
        start_many(&server, target, 32);
    }

    let text = "x".repeat(TEXT_BYTES);
    for number in 0..120 {
        put_runbook(&lab, OWN, &format!("text-{number:03}"), &text, 1).await;
    }
    let runbooks = objects(&lab.admin, Kind::Runbook, Some(OWN));
    for version in 0..640 {
        let patch = Patch::Merge(json!({"spec": {"description": format!("{text} {version}")}}));
        runbooks
            .patch("text-119", &PatchParams::default(), &patch)
            .await
            .unwrap();
    }
    wait_for_runbook(&server, OWN, "text-119", " 639").await;

    let mut lists = start_many(&server, "/api/v1/runbooks?pageSize=100", 320);
    assert!(lists.len() >= 16, "{}", lists.len());
    wait_for_runbook(&server, FOREIGN, "kept", "small").await;
    let list: Value = serde_json::from_str(&read_body(lists.remove(0))).unwrap();
    let items = list["items"].as_array().unwrap().iter();
    let whole = items.filter(|item| item["description"].as_str().unwrap().starts_with(&text));
    assert_eq!(whole.count(), 100);
    drop(lists);
    start_many(&server, "/api/v1/runbooks?format=csv", 40);
    let page = read_body(start_many(&server, "/runbooks?pageSize=100", 32).remove(0));
    let shown = (0..120).filter(|number| page.contains(&format!("/runbooks/{OWN}/text-{number:03}")));
    assert_eq!(shown.count(), 100);

    roll_out(&lab, "web", "bad").await;
    wait_until("the other team is paged", async || {
        lab.pager.alerts().iter().any(|alert| alert.key.contains("-web-"))
    })
    .await;
}
