//! Routine work, during which nothing needs a person.

use super::{
    inventory::{application, team, teams},
    lab::Lab,
    nodes, pause, setting,
    workload::{Program, Workload},
    world::Fault,
};
use std::time::Instant;

pub(super) async fn play(lab: &Lab) {
    let cleanup = |number| script("CronJob", &team(number), "cleanup");
    lab.install(&Vec::from_iter((0..teams()).step_by(4).map(cleanup))).await;
    tokio::join!(
        repeat(15, async |round| deploy(lab, round).await),
        repeat(150, async |round| upgrade_node(lab, round).await),
        repeat(120, async |round| reclaim_spot_node(lab, round).await),
        repeat(30, async |round| run_tests(lab, round).await),
        repeat(150, async |round| preview(lab, round).await),
    );
}

/// Starts a round at most once in `period` seconds, while half of a period remains.
async fn repeat(period: usize, work: impl AsyncFn(usize)) {
    let (started, seconds) = (Instant::now(), setting("ROUTINE", 900));
    for round in 0.. {
        tokio::join!(work(round), pause(period));
        if started.elapsed().as_secs() as usize + period / 2 >= seconds {
            break;
        }
    }
}

async fn deploy(lab: &Lab, round: usize) {
    let name = ["search", "api", "web", "admin", "worker"][round % 5];
    lab.release(&team(round), name, &format!("1.{}.0", round + 1)).await;
    let (namespace, replicas) = (team(round + 1), [7, 4, 6][round % 3]);
    lab.kubectl(&format!(
        "-n {namespace} scale deployment/catalog --replicas {replicas}"
    ))
    .await;
}

async fn upgrade_node(lab: &Lab, round: usize) {
    let number = nodes::upgradable().cycle().nth(round).unwrap();
    lab.drain(number).await;
    lab.stop_node(number).await;
    pause(100).await;
    lab.start_node(number, true).await;
    pause(10).await;
    lab.kubectl(&format!("uncordon {}", nodes::name(number))).await;
}

/// Every second node is drained after a notice. The cloud controller deletes a stopped node only
/// once the node is not ready.
async fn reclaim_spot_node(lab: &Lab, round: usize) {
    let (number, replacement) = (nodes::upgradable().end + round, nodes::count() + round);
    let name = nodes::name(number);
    if round % 2 == 1 {
        lab.kubectl(&format!(
            "taint node {name} aws-node-termination-handler/spot-itn:NoSchedule"
        ))
        .await;
        lab.drain(number).await;
    }
    lab.stop_node(number).await;
    pause(55).await;
    lab.start_node(replacement, false).await;
    pause(25).await;
    lab.start_node(replacement, true).await;
    lab.kubectl(&format!("delete node {name}")).await;
}

/// Every third run fails.
async fn run_tests(lab: &Lab, round: usize) {
    let mut run = script(["Job", "Pod"][round % 2], "ci", &format!("pipeline-{}", 4100 + round));
    run.fault = round.is_multiple_of(3).then_some(Fault::Crash);
    lab.install(&[run]).await;
}

async fn preview(lab: &Lab, round: usize) {
    let namespace = format!("shop-pr-{}", 700 + round);
    lab.install(&application(&namespace, round)).await;
    pause(110).await;
    lab.kubectl(&format!("delete namespace {namespace} --wait=false")).await;
}

fn script(kind: &'static str, namespace: &str, name: &str) -> Workload {
    Workload::new(namespace, name, Program::Script, 1).with(|script| script.kind = kind)
}
