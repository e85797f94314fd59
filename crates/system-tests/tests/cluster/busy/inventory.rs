//! The workloads of the cluster.

use super::{
    nodes::POOL,
    setting,
    workload::{Call, Program::*, Reaction::*, Workload},
    world::Fault,
};
use serde_json::json;

pub(super) const EXTERNAL_DATABASE: &str = "billing-db.eu-west-1.rds.example.test";
/// The prefix of the namespaces with old faults.
pub(super) const LEGACY: &str = "legacy-team-";
/// Each of these teams has two callers of each database.
const CALLING_TEAMS: usize = 25;

pub(super) fn teams() -> usize {
    setting("TEAMS", 28).clamp(2, 150)
}

pub(super) fn team(number: usize) -> String {
    format!("team-{:02}", number % teams())
}

pub(super) fn database() -> Workload {
    in_pool("data", Workload::new("data", "postgres", Postgres, 1).serving(1, 1))
}

pub(super) fn healthy() -> Vec<Workload> {
    let daemon = |name| Workload::new("kube-system", name, Go, 0).with(|daemon| daemon.kind = "DaemonSet");
    let apart = json!([{"topologyKey": "kubernetes.io/hostname", "labelSelector": {"matchLabels": {"app": "queue"}}}]);
    let affinity = json!({"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": apart}});
    let mut workloads = vec![
        daemon("kube-proxy"),
        daemon("log-agent"),
        Workload::new("kube-system", "coredns", Go, 3).serving(1, 2),
        Workload::new("ingress-nginx", "ingress-nginx-controller", Nginx, 3).serving(1, 3),
        database(),
        in_pool(
            "licensed",
            Workload::new("finance", "ledger", Java, 1).serving(1, 4).public(),
        ),
        // A member has to wait for its node during an upgrade.
        Workload::new("data", "queue", Java, 3).serving(1, 5).with(|queue| {
            queue.kind = "StatefulSet";
            queue.placement = Some(json!({"nodeSelector": {POOL: "queue"}, "affinity": affinity}));
        }),
    ];
    workloads.extend((0..teams()).flat_map(team_workloads));
    workloads
}

fn team_workloads(number: usize) -> [Workload; 10] {
    let (namespace, subnet) = (team(number), 10 + number);
    let new = |name: &str, program, replicas| Workload::new(&namespace, name, program, replicas);
    // The lists have coprime lengths, so their combinations vary between the teams.
    let caller = |name, replicas, offset: usize, is_external| {
        let variant = number + offset;
        let source = ["Secret", "Pod", "Secret", "ConfigMap"][variant % 4];
        let mut call = database().called([Exits, Unready, LogsErrors][variant % 3], source);
        if is_external {
            call = Call {
                host: EXTERNAL_DATABASE.into(),
                ip: "192.0.2.41".into(),
                ..call
            };
        }
        let workload = new(name, [Go, Python, Java, Node, Ruby][variant % 5], replicas);
        workload.with(|workload| workload.call = (number < CALLING_TEAMS).then_some(call))
    };
    let (api, cache) = (
        caller("api", 5, 0, false).serving(subnet, 1),
        new("cache", Redis, 1).serving(subnet, 2),
    );
    [
        new("web", Nginx, 4)
            .serving(subnet, 3)
            .public()
            .calling(api.called(LogsErrors, "ConfigMap")),
        new("sessions", Node, 4)
            .serving(subnet, 4)
            .calling(cache.called(LogsErrors, "Pod")),
        api,
        cache,
        caller("worker", 3, 7, false),
        caller("invoices", 4, 1, true).serving(subnet, 5).public(),
        caller("reports", 3, 14, true).serving(subnet, 6),
        new("search", Java, 3)
            .serving(subnet, 7)
            .with(|search| search.start_seconds = 85),
        new("admin", Python, 1).serving(subnet, 8).public(),
        new("catalog", Go, 5).serving(subnet, 9).public(),
    ]
}

/// Returns 40 broken workloads at the full size.
pub(super) fn old_faults() -> Vec<Workload> {
    let faults = [
        Fault::Crash,
        Fault::ImageMissing,
        Fault::OutOfMemory,
        Fault::SecretMissing,
        Fault::Hang,
    ];
    let broken = |number: usize| {
        let (namespace, program) = (format!("{LEGACY}{}", number / 4), [Go, Python, Java, Node][number % 4]);
        let mut workload = Workload::new(&namespace, &format!("tool-{number}"), program, 1 + number % 2);
        (workload.fault, workload.has_ingress) = (Some(faults[number % 5]), number.is_multiple_of(3));
        workload.serving(2, number + 1)
    };
    (0..teams() * 10 / 7).map(broken).collect()
}

/// Returns an application that exits until its own database has started.
pub(super) fn application(namespace: &str, number: usize) -> [Workload; 2] {
    let database = Workload::new(namespace, "db", Postgres, 1).serving(3, number % 250 + 1);
    let shop = Workload::new(namespace, "shop", Python, 1).serving(4, number % 250 + 1);
    [shop.public().calling(database.called(Exits, "Secret")), database]
}

fn in_pool(pool: &str, workload: Workload) -> Workload {
    workload.with(|workload| workload.placement = Some(json!({"nodeSelector": {POOL: pool}})))
}
