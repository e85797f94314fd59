//! The rows of the measurement: a situation, its repair, and the wanted result.

use super::{
    inventory::{EXTERNAL_DATABASE, LEGACY, application, database, team, teams},
    lab::Lab,
    nodes::{self, LICENSED, ZONES},
    opsdeck::Opsdeck,
    pause,
    report::{Report, Run},
    routine, setting,
    snapshot::Snapshot,
    workload::{REGISTRY, image},
    world::Fault,
};
use Situation::*;
use std::time::Instant;

/// The workload that fails alone. It has one replica and an Ingress.
const ADMIN: &str = "team-01/admin";

/// The longest rows come first, so that the others run beside them.
pub(super) static ROWS: [Row; 13] = [
    row("routine", Routine, 30, &[], "0 / 0, no proposal"),
    row("flapping", Flapping, 0, &[ADMIN], "1 / 1"),
    row("installation", Installation, 120, &[LEGACY], "all listed, one summary"),
    row(
        "external-database",
        ExternalDatabase,
        130,
        &[EXTERNAL_DATABASE],
        "1 / 1",
    ),
    row("database", Database, 130, &["data/postgres"], "1 / 1"),
    row("zone", Zone, 130, &[ZONES[2]], "1 / 1"),
    row("registry", Registry, 110, &[REGISTRY], "1 / 0"),
    row("registry-outage", RegistryOutage, 110, &[REGISTRY], "1 / 1"),
    row("stuck-drain", StuckDrain, 20, &["finance/ledger|node-01"], "1 / 1"),
    row("bad-release", BadRelease, 180, &[ADMIN], "1 / 1"),
    row("bad-application", BadApplication, 180, &["launch/shop"], "1 / 1"),
    row("second-fault", SecondFault, 90, &[EXTERNAL_DATABASE, ADMIN], "2 / 2"),
    row("crash", Crash, 60, &[ADMIN], "1 / 1 within 10 s"),
];

#[derive(Clone, Copy, Eq, PartialEq)]
enum Situation {
    Routine,
    Flapping,
    Installation,
    ExternalDatabase,
    Database,
    Zone,
    Registry,
    RegistryOutage,
    StuckDrain,
    BadRelease,
    BadApplication,
    SecondFault,
    Crash,
}

pub(super) struct Row {
    pub name: &'static str,
    situation: Situation,
    /// The time for which the situation is watched after its last step.
    seconds: usize,
    /// For each root, a part of its `NAMESPACE/NAME`. A `|` separates alternatives.
    pub roots: &'static [&'static str],
    pub wanted: &'static str,
}

const fn row(
    name: &'static str,
    situation: Situation,
    seconds: usize,
    roots: &'static [&'static str],
    wanted: &'static str,
) -> Row {
    Row {
        name,
        situation,
        seconds,
        roots,
        wanted,
    }
}

impl Row {
    pub(super) async fn play(&self, snapshot: &Snapshot) -> Report {
        let started = Instant::now();
        let lab = snapshot.start(self.situation == Installation).await;
        let opsdeck = Opsdeck::install(&lab).await;
        let mut began = opsdeck.started;
        if self.situation != Installation {
            pause(setting("BEFORE", 30)).await;
            began = Instant::now();
        }
        opsdeck.watch(self.situation.cause(&lab)).await;
        opsdeck.watch(pause(self.seconds)).await;
        let (during, pods) = (opsdeck.incidents(), lab.kubectl("get nodes,pods -A -o wide").await);
        if self.situation.repair(&lab).await {
            pause(setting("AFTER", 60)).await;
        }
        lab.assert_nodes_are_ready().await;
        Run {
            started,
            began,
            during,
            pods,
        }
        .report(self, &opsdeck)
    }
}

impl Situation {
    async fn cause(self, lab: &Lab) {
        let admin = |tag| image(&team(1), "admin", tag);
        match self {
            Routine => routine::play(lab).await,
            Flapping => {
                for healthy_seconds in [150, 150, 150, 10] {
                    lab.fail(&admin("1.0.0"), Fault::Hang);
                    pause(90).await;
                    lab.repair(&admin("1.0.0"));
                    pause(healthy_seconds).await;
                }
            }
            Installation => {}
            ExternalDatabase => lab.fail(EXTERNAL_DATABASE, Fault::Down),
            Database => lab.fail(&database().image, Fault::Crash),
            Zone => {
                for number in last_zone() {
                    lab.stop_node(number).await;
                }
            }
            Registry | RegistryOutage => {
                lab.fail(REGISTRY, Fault::Down);
                for number in 0..teams().min(20) {
                    // Only `admin` stops its old pod before the new one is ready.
                    let is_lost = self == RegistryOutage && number == 1;
                    let name = if is_lost {
                        "admin"
                    } else {
                        ["catalog", "web", "worker"][number % 3]
                    };
                    let namespace = team(number);
                    tokio::join!(lab.release(&namespace, name, "1.1.0"), pause(1));
                }
            }
            StuckDrain => _ = tokio::join!(lab.drain(LICENSED), pause(100)),
            BadRelease => {
                lab.fail(&admin("2.0.0"), Fault::Hang);
                lab.release(&team(1), "admin", "2.0.0").await;
            }
            BadApplication => {
                let mut workloads = application("launch", 0);
                workloads[0].fault = Some(Fault::Crash);
                lab.install(&workloads).await;
            }
            SecondFault => {
                lab.fail(EXTERNAL_DATABASE, Fault::Down);
                pause(40).await;
                lab.fail(&admin("1.0.0"), Fault::Crash);
            }
            Crash => lab.fail(&admin("1.0.0"), Fault::Crash),
        }
    }

    /// Ends a shared fault, because a recovery can open incidents too. Returns false for others.
    async fn repair(self, lab: &Lab) -> bool {
        match self {
            ExternalDatabase => lab.repair(EXTERNAL_DATABASE),
            Database => {
                lab.repair(&database().image);
                lab.kubectl("-n data delete pod postgres-0").await;
            }
            Zone => {
                for number in last_zone() {
                    lab.start_node(number, true).await;
                }
            }
            Registry | RegistryOutage => lab.repair(REGISTRY),
            _ => return false,
        }
        true
    }
}

fn last_zone() -> impl Iterator<Item = usize> {
    (2..nodes::count()).step_by(ZONES.len())
}
