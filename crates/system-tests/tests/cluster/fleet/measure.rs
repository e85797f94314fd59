//! `make measure`: the delays and the memory of a hub.

use super::{FLEET, hub_token, register, registration, start, store_kubeconfig};
use crate::{
    catalog::issue,
    measure::binary,
    objects::put,
    proxy::{Mode, Proxy},
    rbac::NAMESPACE,
    server::{KEYS, MIRA, TestServer},
    testbed::{ADMIN, TestCluster},
};
use opsdeck_resources::{Address, Kind};
use opsdeck_store::source::sample;
use opsdeck_testkit::wait::wait_until;
use serde_json::{Value, json};
use std::{
    io::{BufRead as _, BufReader},
    process::{Command, Stdio},
    time::{Duration, Instant},
};

const MEMBERS: usize = 50;
const INCIDENTS: u32 = 200;
const NEW_INCIDENTS: u32 = 20;

/// Each member has its own TLS connections to one API server.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "measure: a benchmark"]
async fn measure_hub() {
    let (hub, mut member) = tokio::join!(start(|_| true), start(|_| true));
    member.create_objects(open_incidents()).await;
    let (token, proxy) = (hub_token(&member).await, Proxy::start(member.ports.api, 1).await);
    hub.create_namespace(NAMESPACE).await;
    let client = hub.client(ADMIN).await;
    for number in 0..MEMBERS {
        let address = Address::new(Kind::ClusterRegistration, NAMESPACE, format!("member-{number}"));
        let port = if number == 0 { proxy.port } else { member.ports.api };
        store_kubeconfig(&client, &address, &member, port, &token).await;
        put(&client, &address, registration(&address.name, "30s")).await;
    }
    let server = serve(&hub).await;
    let listed = time_until(&server, MEMBERS, |it| it["openIncidents"] == INCIDENTS).await;
    println!("{MEMBERS} members with {INCIDENTS} open incidents and plans each: listed after {listed:.1?}");

    let (client, mut delays) = (member.client(ADMIN).await, Vec::new());
    for number in 1..=NEW_INCIDENTS {
        let address = Address::new(Kind::Issue, "shop", format!("new-{number}"));
        put(&client, &address, issue()).await;
        delays.push(time_until(&server, MEMBERS, |it| it["openIncidents"] == INCIDENTS + number).await);
        assert_eq!(server.get("/clusters").status, 200);
    }
    delays.sort_unstable();
    let (median, slowest) = (delays[delays.len() / 2], delays[delays.len() - 1]);
    println!("a new incident in all members: on the hub after {median:.1?} (median), at most {slowest:.1?}");

    let is_stale = |member: &Value| member["staleSince"].is_string();
    proxy.set_mode(Mode::Blackhole);
    let hanging = time_until(&server, 1, is_stale).await;
    member.kill_api_server();
    let stopped = time_until(&server, MEMBERS, is_stale).await;
    println!("stale after {hanging:.1?} if a member hangs, after {stopped:.1?} if it stops");
    println!("peak memory: {}", server.peak_memory());

    proxy.set_mode(Mode::Forward);
    member.restart_api_server().await;
    time_until(&server, MEMBERS, |it| !is_stale(it)).await;
    println!("peak memory after all have connected again: {}", server.peak_memory());
}

/// Each incident follows a refresh at once, so it waits for the whole pause of the page.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "measure: a benchmark"]
async fn measure_open_page() {
    let (hub, east, mut west) = tokio::join!(start(|_| true), start(|_| true), start(|_| true));
    hub.create_namespace(NAMESPACE).await;
    for (name, member) in [("east", &east), ("west", &west)] {
        register(&hub, (NAMESPACE, name), member, member.ports.api, ADMIN).await;
    }
    let server = serve(&hub).await;
    time_until(&server, 2, |it| it["staleSince"].is_null()).await;
    west.kill_api_server();

    let script = "source ../../scripts/env.sh; scripts/tools.sh browser >&2
        CHROMIUM=$(find_chromium) exec node end2end/hub-page.mjs \"$@\"";
    let mut command = Command::new("bash");
    command.args(["-c", script, "-", &server.url(), MIRA, &NEW_INCIDENTS.to_string()]);
    let mut browser = command.stdout(Stdio::piped()).spawn().unwrap();
    let mut lines = BufReader::new(browser.stdout.take().unwrap()).lines();
    assert_eq!(lines.next().unwrap().unwrap(), "stale");
    let (client, mut delays) = (east.client(ADMIN).await, Vec::new());
    for name in (1..=NEW_INCIDENTS).map(|number| format!("new-{number}")) {
        let started = Instant::now();
        put(&client, &Address::new(Kind::Issue, "shop", &name), issue()).await;
        assert_eq!(lines.next().unwrap().unwrap(), name);
        delays.push(started.elapsed());
    }
    assert!(browser.wait().unwrap().success());
    delays.sort_unstable();
    let (median, slowest) = (delays[delays.len() / 2], delays[delays.len() - 1]);
    println!("an incident of a member: on the open page after {median:.1?} (median), at most {slowest:.1?}");
}

async fn serve(hub: &TestCluster) -> TestServer {
    let mut command = Command::new(binary());
    command.args(["serve", "--cluster-name=hub", "--rate-limit-key=100000", "--kubeconfig"]);
    command.arg(hub.kubeconfig(ADMIN));
    TestServer::run(command, KEYS).await
}

fn open_incidents() -> Vec<Value> {
    let objects = sample::history(INCIDENTS, jiff::Timestamp::now());
    let reopen = |mut object: Value| {
        object["status"]["state"] = match object["kind"].as_str()? {
            "Issue" => json!("Detected"),
            "RemediationPlan" => json!("Pending"),
            _ => return None,
        };
        Some(object)
    };
    objects.filter_map(reopen).collect()
}

/// Waits until `count` members meet the condition.
async fn time_until(server: &TestServer, count: usize, condition: impl Fn(&Value) -> bool) -> Duration {
    let started = Instant::now();
    wait_until("the hub shows the change", async || {
        let fleet = server.get(FLEET).body;
        let members = fleet["spec"]["clusters"].as_array().into_iter().flatten().skip(1);
        members.filter(|member| condition(member)).count() >= count
    })
    .await;
    started.elapsed()
}
