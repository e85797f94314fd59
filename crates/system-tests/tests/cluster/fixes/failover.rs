//! The leader is killed at each step of several fixes.

use super::{
    APPLIED,
    lab::{Case, Lab, text},
    races::proposal,
    workloads::api,
};
use crate::{
    server::{INES, MIRA},
    testbed::wait_until,
};
use futures_util::{StreamExt as _, TryStreamExt as _, future::join_all};
use kube::runtime::{WatchStreamExt as _, watcher};
use opsdeck_testkit::wait::TIMEOUT;
use serde_json::{Value, json};
use tokio::time::timeout;

#[ignore = "slow: kills and restarts servers"]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn killed_leader_repeats_no_action() {
    let lab = Lab::start(2, &[super::drills::LISTED]).await;
    let drills = lab.case("drills").await;
    drills.prepare_drills().await;
    drills.drill("kill", json!({"duration": "1h"})).await;
    drills.expect_drill("kill", "Running", "", 1).await;
    kill_at_each_step(&lab, 0).await;
    drills.edit_drill("kill", json!({"enabled": false})).await;
    // The freeze between the kills can have stopped the drill already.
    drills.expect_drill("kill", "Aborted", "", 1).await;
    freeze_stops_writes_in_progress(&lab).await;
}

#[ignore = "soak: takes minutes"]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn soak_killed_leaders() {
    let lab = Lab::start(2, &[]).await;
    for round in 0..10 {
        kill_at_each_step(&lab, round).await;
    }
}

/// Kills the leader as soon as the record of a plan in `namespace` meets the condition.
async fn kill_when(lab: &Lab, namespace: &str, trigger: impl Future<Output = ()>, is_due: impl Fn(&Value) -> bool) {
    let leader = lab.leader().await;
    let plans = api(&lab.client, "RemediationPlan", Some(namespace));
    let mut plans = watcher(plans, watcher::Config::default()).applied_objects().boxed();
    trigger.await;
    let due = async {
        while let Some(plan) = plans.try_next().await.unwrap() {
            let record = text(&json!(plan)["metadata"]["annotations"]["opsdeck.io/fix"]);
            if is_due(&serde_json::from_str(&record).unwrap()) {
                break;
            }
        }
    };
    timeout(TIMEOUT, due).await.expect("the plan reaches the step");
    lab.replace_server(leader).await;
}

/// Starts or ends the freeze of the whole cluster.
async fn switch(case: &Case<'_>, path: &str) {
    let response = case.lab.servers()[0].post(INES, &format!("/api/v1{path}"), "{}");
    assert_eq!(response.status, 200);
}

async fn kill_at_each_step(lab: &Lab, round: usize) {
    let case = async |name: &str| lab.case(&format!("{name}-{round}")).await;
    let (good, bad, job) = (case("good").await, case("bad").await, case("job").await);
    let pod = json!({"restartPolicy": "Never", "containers": [{"name": "app", "image": "shop:good"}]});
    let spec = json!({"schedule": "0 0 1 1 *", "jobTemplate": {"spec": {"template": {"spec": pod}}}});
    job.apply("CronJob", json!({"metadata": {"name": "report"}, "spec": spec}))
        .await;
    job.report("missed", "CronJob", "report").await;

    let mut incidents = Vec::new();
    let broken = async { incidents = join_all([good.break_web(), bad.break_web()]).await };
    kill_when(lab, &good.namespace, broken, |_| true).await;
    let rollback = good.proposal(&incidents[0], 1).await;
    let useless = bad.propose_image(&incidents[1], "bad-2").await;
    let trigger = job.propose(MIRA, "missed", "TriggerCronJob", json!({}));
    let trigger = job.wait_for_state(&trigger, "WaitingForApproval").await;

    switch(&good, "/fix-settings/freeze").await;
    for (case, fix) in [(&good, &rollback), (&bad, &useless), (&job, &trigger)] {
        case.approve(MIRA, fix).await;
    }
    let (is_past, has_ended) = (
        |states: &'static [&str]| move |record: &Value| states.iter().any(|state| record["state"] == *state),
        |record: &Value| record["state"] == "Failed",
    );
    let started = switch(&good, "/fix-settings/unfreeze");
    kill_when(lab, &job.namespace, started, is_past(&["Applying", "Verifying"])).await;
    kill_when(lab, &good.namespace, async {}, is_past(&["Verifying", "Fixed"])).await;
    kill_when(lab, &bad.namespace, async {}, |record| record["undo"].is_object()).await;
    kill_when(lab, &bad.namespace, async {}, has_ended).await;

    good.wait_for("Issue", &incidents[0], "/status/state", json!("Resolved"))
        .await;
    good.assert_audited(&rollback, &[&APPLIED[..], &["remediation_completed"]].concat())
        .await;
    assert_eq!(good.web().await, ("good".into(), 3));
    bad.wait_for(
        "RemediationPlan",
        &text(&useless["name"]),
        "/status/state",
        json!("RolledBack"),
    )
    .await;
    bad.assert_audited(
        &useless,
        &[&APPLIED[..], &["remediation_reverted", "remediation_failed"]].concat(),
    )
    .await;
    assert_eq!(bad.web().await, ("bad".into(), 4));
    wait_until("the Job is created", async || {
        job.fixes("missed")[0]["appliedAt"].is_string()
    })
    .await;
    assert_eq!(job.list("Job").await.len(), 1);
}

/// Freezes the cluster through the follower while the leader starts ten fixes.
async fn freeze_stops_writes_in_progress(lab: &Lab) {
    let case = lab.case("freeze").await;
    switch(&case, "/fix-settings/freeze").await;
    for number in 0..10 {
        case.approve(MIRA, &proposal(&case, &format!("web-{number}")).await)
            .await;
    }
    let scaled = async || {
        let deployments = case.list("Deployment").await;
        deployments
            .iter()
            .filter(|deployment| deployment["spec"]["replicas"] == 3)
            .count()
    };
    assert_eq!(scaled().await, 0);
    let leader = lab.leader().await;
    switch(&case, "/fix-settings/unfreeze").await;
    wait_until("the first fix is applied", async || scaled().await > 0).await;
    let response = lab.servers()[1 - leader].post(INES, "/api/v1/fix-settings/freeze", "{}");
    assert_eq!(response.status, 200);
    let at_freeze = scaled().await;

    let last = proposal(&case, "last").await;
    case.approve(MIRA, &last).await;
    lab.replace_server(leader).await;
    case.settle("last").await;
    case.wait_for_state(&last, "Approved").await;
    assert_eq!(scaled().await, at_freeze);
    switch(&case, "/fix-settings/unfreeze").await;
    wait_until("all fixes are applied", async || scaled().await == 11).await;
}
