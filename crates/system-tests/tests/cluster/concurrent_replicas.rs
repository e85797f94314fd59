//! Concurrent requests to two server replicas, while another client changes the same object.

use crate::{
    catalog::{address, issue},
    objects::{objects, put},
    server::{INES, MIRA, TOMASZ, TestResponse, TestServer},
    testbed::{ADMIN, TestCluster, wait_until},
};
use kube::{
    Client,
    api::{ListParams, Patch, PatchParams},
};
use opsdeck_resources::Kind;
use opsdeck_testkit::wait::TIMEOUT;
use serde_json::{Value, json};
use std::{collections::BTreeMap, ops::Range, thread, time::Instant};

const PEOPLE: [&str; 3] = [MIRA, TOMASZ, INES];
const INCIDENT: &str = "/api/v1/incidents/one";
const NOTE: &str = "example.com/note";

/// A response with the requested action and its caller.
type ActionResponse = (&'static str, &'static str, TestResponse);

/// Repeats a request that has lost against other writes until the server gave up, as a client
/// would. How often that happens depends on the speed of the machine.
fn post(server: &TestServer, person: &str, target: &str, body: &str) -> TestResponse {
    let deadline = Instant::now() + TIMEOUT;
    loop {
        let response = server.post(person, target, body);
        if response.reason() != "conflict" || Instant::now() > deadline {
            return response;
        }
    }
}

/// Sends every action for every person to every replica at the same time.
fn post_concurrently(
    replicas: &[TestServer],
    object: &str,
    actions: &[(&'static str, &'static str)],
) -> Vec<ActionResponse> {
    tokio::task::block_in_place(|| {
        thread::scope(|scope| {
            let mut threads = Vec::new();
            for server in replicas {
                for person in PEOPLE {
                    for (action, body) in actions {
                        let target = format!("{object}/{action}?namespace=shop");
                        threads.push(scope.spawn(move || (*action, person, post(server, person, &target, body))));
                    }
                }
            }
            threads.into_iter().map(|thread| thread.join().unwrap()).collect()
        })
    })
}

async fn annotate_repeatedly(client: Client, notes: Range<u32>) {
    let api = objects(&client, Kind::Issue, Some("shop"));
    for note in notes {
        let patch = Patch::Merge(json!({"metadata": {"annotations": {NOTE: note.to_string()}}}));
        api.patch("one", &PatchParams::default(), &patch).await.unwrap();
    }
}

/// Counts the audit events by type and actor.
async fn audit_events(client: &Client) -> BTreeMap<(String, String), usize> {
    let events = objects(client, Kind::AuditEvent, Some("shop"));
    let mut counts = BTreeMap::new();
    for event in events.list(&ListParams::default()).await.unwrap() {
        let spec = &event.data["spec"];
        let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
        *counts
            .entry((text(&spec["eventType"]), text(&spec["actor"]["name"])))
            .or_default() += 1;
    }
    counts
}

async fn start_replicas(cluster: &TestCluster) -> [TestServer; 2] {
    let kubeconfig = cluster.kubeconfig(ADMIN);
    [
        TestServer::start_without_approvals(&kubeconfig).await,
        TestServer::start_without_approvals(&kubeconfig).await,
    ]
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "slow: repeats a race"]
async fn concurrent_actions_are_audited_once() {
    let cluster = TestCluster::start().await;
    cluster.install_crds(|_| true).await;
    cluster.create_namespace("shop").await;
    let client = cluster.client(ADMIN).await;
    let mut incident = issue();
    incident["status"] = json!({"state": "Analyzing", "remediationAttempts": 1, "maxRemediationAttempts": 3});
    put(&client, &address(Kind::Issue, "one"), incident).await;
    let replicas = start_replicas(&cluster).await;
    for server in &replicas {
        server.wait_until(INCIDENT, |response| response.status == 200).await;
    }

    let annotations = tokio::spawn(annotate_repeatedly(client.clone(), 0..30));
    let actions = [("acknowledge", ""), ("snooze", r#"{"duration": "1h"}"#)];
    let responses = post_concurrently(&replicas, INCIDENT, &actions);
    annotations.await.unwrap();
    assert_eq!(responses.len(), 12);
    for (action, person, response) in &responses {
        assert_eq!(response.status, 200, "{action} by {person}: {response:?}");
        let field = if *action == "snooze" { "snoozed" } else { "acknowledged" };
        assert_eq!(response.body["spec"][field]["by"], *person, "{response:?}");
    }

    let annotations = tokio::spawn(annotate_repeatedly(client.clone(), 30..60));
    let actions = [("resolve", r#"{"resolution": "rolled back"}"#)];
    let responses = post_concurrently(&replicas, INCIDENT, &actions);
    annotations.await.unwrap();
    let (succeeded, failed): (Vec<_>, Vec<_>) = responses
        .into_iter()
        .partition(|(_, _, response)| response.status == 200);
    let [(_, winner, _)] = &*succeeded else {
        panic!("not resolved exactly once: {succeeded:?}")
    };
    assert_eq!(failed.len(), 5);
    for (_, _, response) in failed {
        response.assert_error(409, "already_resolved");
        // On a cluster, the name is stored in a second write, which a loser can overtake.
        let by = &response.body["by"];
        assert!(by.is_null() || *by == *winner, "{response:?}");
    }

    let count = |event: &str, person: &str, count| ((event.to_owned(), person.to_owned()), count);
    let mut expected = BTreeMap::from([count("issue_resolved", winner, 1)]);
    for person in PEOPLE {
        expected.extend([
            count("issue_acknowledged", person, 2),
            count("issue_snoozed", person, 2),
        ]);
    }
    assert_eq!(audit_events(&client).await, expected);

    wait_until("both replicas are current", async || {
        let [first, second] = replicas.each_ref().map(|server| server.get(INCIDENT).body);
        first == second && first["spec"]["state"] == "Resolved" && first["spec"]["annotations"][NOTE] == "59"
    })
    .await;
    let resolve = format!("{INCIDENT}/resolve?namespace=shop");
    wait_until("the conflict names the winner", async || {
        replicas[0].post(MIRA, &resolve, actions[0].1).body["by"] == *winner
    })
    .await;
    let stored = objects(&client, Kind::Issue, Some("shop")).get("one").await.unwrap();
    let annotations = stored.metadata.annotations.unwrap_or_default();
    assert_eq!(annotations["aiops.chatcli.io/resolved-by"], *winner);
    assert!(
        annotations.contains_key("aiops.chatcli.io/acknowledged-by"),
        "{annotations:?}"
    );
    assert!(
        annotations.contains_key("aiops.chatcli.io/snoozed-until"),
        "{annotations:?}"
    );
    assert_eq!(stored.data["status"]["resolution"], "rolled back");
    assert_eq!(
        stored.data["status"]["remediationAttempts"], 1,
        "other fields are unchanged"
    );
}

/// `OPSDECK_ROUNDS` sets the number of rounds. No controller decides, so every key can vote.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "needs kube-apiserver"]
async fn concurrent_votes_count_once_per_key() {
    let cluster = TestCluster::start().await;
    cluster.install_crds(|_| true).await;
    cluster.create_namespace("shop").await;
    let client = cluster.client(ADMIN).await;
    let replicas = start_replicas(&cluster).await;
    let rounds = std::env::var("OPSDECK_ROUNDS").map_or(10, |rounds| rounds.parse().unwrap());
    for round in 1..=rounds {
        vote_concurrently(&client, &replicas, &format!("request-{round}")).await;
    }
    let events = audit_events(&client).await.values().sum::<usize>();
    assert_eq!(events, 3 * rounds, "one event per vote");
}

async fn vote_concurrently(client: &Client, replicas: &[TestServer; 2], name: &str) {
    let request = json!({"spec": {
        "issueRef": {"name": "one"}, "remediationPlanRef": "plan", "policyRef": "policy", "ruleName": "rule",
        "requestedActions": [{"type": "RestartDeployment"}], "requester": "chatcli-operator",
        "timeoutMinutes": 30, "requiredApprovers": 2,
    }});
    put(client, &address(Kind::ApprovalRequest, name), request).await;
    let target = format!("/api/v1/approvals/{name}");
    for server in replicas {
        server.wait_until(&target, |response| response.status == 200).await;
    }
    let body = r#"{"approver": "somebody"}"#;
    let responses = post_concurrently(replicas, &target, &[("approve", body), ("reject", body)]);
    let (accepted, rejected): (Vec<_>, Vec<_>) = responses
        .into_iter()
        .partition(|(_, _, response)| response.status == 200);
    let mut voters: Vec<_> = accepted.iter().map(|(_, person, _)| *person).collect();
    voters.sort_unstable();
    assert_eq!(voters, [INES, MIRA, TOMASZ], "{name}: {accepted:?}");
    assert_eq!(rejected.len(), 9);
    for (_, _, response) in &rejected {
        response.assert_error(409, "already_voted");
    }

    let requests = objects(client, Kind::ApprovalRequest, Some("shop"));
    let stored = requests.get(name).await.unwrap();
    assert_eq!(stored.data["status"]["state"], "Pending");
    let votes = stored.data["status"]["decisions"].as_array().unwrap();
    assert_eq!(votes.len(), 3, "{name}: {votes:?}");
    for (action, person, _) in &accepted {
        let expected = if *action == "approve" { "approved" } else { "rejected" };
        let key = format!("(api-key: {person})");
        let vote = votes
            .iter()
            .find(|vote| vote["approver"].as_str().unwrap().contains(&key));
        assert_eq!(vote.unwrap()["decision"], expected, "{person}: {votes:?}");
    }
    wait_until("both replicas show the votes", async || {
        let [first, second] = replicas.each_ref().map(|server| server.get(&target).body);
        first == second && first["spec"]["votes"].as_array().is_some_and(|votes| votes.len() == 3)
    })
    .await;
    let [first, second] = replicas.each_ref().map(|server| {
        let response = server.post(MIRA, &format!("{target}/approve?namespace=shop"), body);
        response.assert_error(409, "already_voted");
        (response.body["by"].clone(), response.body["at"].clone())
    });
    assert_eq!(first, second);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs kube-apiserver"]
async fn sign_out_ends_session_on_all_replicas() {
    let cluster = TestCluster::start().await;
    cluster.install_crds(|_| true).await;
    let replicas = start_replicas(&cluster).await;
    for server in &replicas {
        server.wait_until_ready().await;
    }
    let signed_in = replicas[0].post(MIRA, "/api/v1/session", "");
    let cookie = signed_in.header("set-cookie").unwrap().split(';').next().unwrap();
    let status = |server: &TestServer| server.send_with_session(cookie, "GET", "/api/v1/whoami").status;
    assert_eq!(replicas.each_ref().map(status), [200, 200]);
    let signed_out = replicas[0].send_with_session(cookie, "DELETE", "/api/v1/session");
    assert_eq!(signed_out.status, 204);
    wait_until("both replicas refuse the session", async || {
        replicas.each_ref().map(status) == [401, 401]
    })
    .await;
}
