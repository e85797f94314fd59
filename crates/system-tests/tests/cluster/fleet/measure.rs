//! `make measure`: a hub with many members. Each has its own TLS connections to one API server.

use super::{FLEET, hub_token, registration, start, store_kubeconfig};
use crate::{
    catalog::issue,
    measure::binary,
    objects::put,
    proxy::{Mode, Proxy},
    rbac::NAMESPACE,
    server::{KEYS, TestServer},
    testbed::ADMIN,
};
use opsdeck_resources::{Address, Kind};
use opsdeck_store::source::sample;
use opsdeck_testkit::wait::wait_until;
use serde_json::{Value, json};
use std::{
    process::Command,
    time::{Duration, Instant},
};

const MEMBERS: usize = 50;
const INCIDENTS: u32 = 200;
const NEW_INCIDENTS: u32 = 20;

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
    let mut command = Command::new(binary());
    command.args(["serve", "--cluster-name=hub", "--rate-limit-key=100000", "--kubeconfig"]);
    command.arg(hub.kubeconfig(ADMIN));
    let server = TestServer::run(command, KEYS).await;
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
