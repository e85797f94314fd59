//! Approvals that race with an edit or a freeze, and the time from a vote to its write.

use super::{
    lab::{Case, Lab, text},
    workloads::{api, deployment},
};
use crate::{server::MIRA, testbed::wait_until};
use futures_util::{StreamExt as _, TryStreamExt as _};
use kube::api::{DeleteParams, WatchParams};
use serde_json::{Value, json};
use std::{
    sync::atomic::{AtomicUsize, Ordering},
    thread,
    time::{Duration, Instant},
};
use tokio::{runtime::Handle, time::sleep};

const LANES: usize = 8;
const RACES_PER_LANE: usize = 25;

static EDITS_BEFORE_WRITE: AtomicUsize = AtomicUsize::new(0);

#[ignore = "slow: repeats a race"]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn racing_edit_never_gets_unshown_change() {
    let lab = Lab::start(1, &[]).await;
    lab.run_in_lanes(LANES, race_with_edits);
    let (edits, races) = (EDITS_BEFORE_WRITE.load(Ordering::Relaxed), LANES * RACES_PER_LANE);
    println!("the edit came first in {edits} of {races} races");
    assert!(0 < edits && edits < races, "one side always wins");
}

#[ignore = "measure: a benchmark"]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn measure_vote_to_write() {
    let lab = Lab::start(2, &[]).await;
    let case = lab.case("latency").await;
    let deployments = api(&lab.client, "Deployment", Some(&case.namespace));
    let mut times = Vec::new();
    for number in 0..40 {
        let name = format!("web-{number}");
        let fix = proposal(&case, &name).await;
        let version = text(&case.object("Deployment", &name).await["metadata"]["resourceVersion"]);
        let mut changes = deployments
            .watch(&WatchParams::default(), &version)
            .await
            .unwrap()
            .boxed();
        let started = Instant::now();
        let written = tokio::spawn(async move { changes.try_next().await.map(|_| started.elapsed()) });
        case.approve(MIRA, &fix).await;
        times.push(written.await.unwrap().unwrap());
        remove(&case, &name).await;
    }
    times.sort();
    println!(
        "vote to write: median {:?}, slowest {:?}",
        times[times.len() / 2],
        times[times.len() - 1]
    );
}

/// Creates a Deployment and an incident with this name, and proposes three replicas.
pub(super) async fn proposal(case: &Case<'_>, name: &str) -> Value {
    case.apply("Deployment", deployment(name, false)).await;
    case.report(name, "Deployment", name).await;
    let fix = case.propose(MIRA, name, "ScaleDeployment", json!({"replicas": "3"}));
    case.wait_for_state(&fix, "WaitingForApproval").await
}

async fn race_with_edits(case: &Case<'_>) {
    // Follows the time at which both sides are equally fast, which depends on the machine.
    let mut delay = Duration::ZERO;
    for number in 0..RACES_PER_LANE {
        let name = format!("web-{number}");
        let fix = proposal(case, &name).await;
        let runtime = Handle::current();
        let edited = thread::scope(|scope| {
            let edit = scope.spawn(|| {
                runtime.block_on(async {
                    sleep(delay).await;
                    case.set_image(&name, "edited").await
                })
            });
            scope.spawn(|| runtime.block_on(case.vote(MIRA, &fix, "approve")));
            edit.join().unwrap()
        });
        let is_edit_first = edited["spec"]["replicas"] == 1;
        let path = format!("/remediations/{}/fix", text(&fix["name"]));
        wait_until("the race is decided", async || {
            let fix = &case.get(&path).body["spec"];
            fix["appliedAt"].is_string() || fix["state"] == "Withdrawn"
        })
        .await;
        let after = case.object("Deployment", &name).await;
        assert_eq!(
            after["spec"], edited["spec"],
            "written after the edit: {name} in {}",
            case.namespace
        );
        assert_eq!(case.get(&path).body["spec"]["state"] == "Withdrawn", is_edit_first);
        EDITS_BEFORE_WRITE.fetch_add(is_edit_first.into(), Ordering::Relaxed);
        delay = if is_edit_first {
            delay * 3 / 2 + Duration::from_millis(20)
        } else {
            delay * 2 / 3
        };
        remove(case, &name).await;
    }
}

/// The test cluster has no garbage collector.
async fn remove(case: &Case<'_>, name: &str) {
    let objects = |kind| api(&case.lab.client, kind, Some(&case.namespace));
    for kind in ["Issue", "Deployment"] {
        objects(kind).delete(name, &DeleteParams::default()).await.unwrap();
    }
    let plans = objects("RemediationPlan");
    plans
        .delete_collection(&DeleteParams::default(), &Default::default())
        .await
        .unwrap();
}
