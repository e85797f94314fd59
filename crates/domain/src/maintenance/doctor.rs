//! Judges the parts of an installation that the server uses all the time, by their latest results.

pub mod teams;

use crate::monitoring::prometheus::points::Coverage;
use opsdeck_api::{
    controller::{ControllerState, ControllerStatus},
    diagnosis::{Basis, DiagnosisStatus, Origin},
    doctor::{
        CheckState::{Failed, Off, Warning, Works},
        CheckedPart::{Channels, Logs, Members, Metrics, Rights, Server},
        PartCheck,
    },
    fleet::FleetCluster,
    notification::{ChannelState, ChannelStatus},
    phrase,
};

const NOT_DIAGNOSED: &str = "No cluster has been diagnosed yet. That needs a cluster and `permissions.diagnosis`.";
const STALE: &str = "The last diagnosis is more than two minutes old. The log of the server has the reason.";
const NO_CONFIG_MAPS: &str = "Changes of ConfigMaps are not seen. Set `permissions.configMaps`.";
const NO_PROMETHEUS: &str = "Only logs show failed requests. Set `prometheus.url` and `prometheus.signals`.";
const NO_SERIES: &str = "Prometheus has no known request metrics of these workloads. Check `prometheus.labels`, or add \
                         your own with `prometheus.queries`.";
const SIMULATED_METRICS: &str = "The preview simulates the metrics of Prometheus.";
pub const GRANT: &str = "Upgrade the Helm chart, or apply the output of `opsdeck rbac`.";

pub fn controllers(all: &[ControllerStatus]) -> Vec<PartCheck> {
    let broken = (all.iter()).filter(|it| matches!(it.state, ControllerState::Blocked | ControllerState::Failing));
    let mut checks = Vec::from_iter(broken.map(|it| Server.check(&it.name, Failed, &it.message)));
    if checks.is_empty() {
        checks.push(Server.check("", Works, "No controller is failing."));
    }
    checks
}

/// Judges the rights to read, the logs and the metrics. An outdated diagnosis proves none of them.
pub fn diagnosis(status: &DiagnosisStatus, prometheus: Option<&Coverage>, is_current: bool) -> Vec<PartCheck> {
    let basis = match &status.basis {
        Some(basis) if is_current && !status.stale => basis,
        _ if !status.notice.is_empty() => return vec![Rights.check("", Failed, &status.notice)],
        _ if status.stale => return vec![Rights.check("", Failed, STALE)],
        _ => return vec![Rights.check("", Warning, NOT_DIAGNOSED)],
    };
    // The chart grants these two only on request.
    let unchecked = status.unchecked.iter().map(String::as_str);
    let (optional, needed): (Vec<_>, Vec<_>) = unchecked.partition(|it| ["configmaps", "secrets"].contains(it));
    let mut checks = vec![match needed.join(", ") {
        kinds if kinds.is_empty() => Rights.check("", Works, "The diagnosis can read the cluster."),
        kinds if status.list_failed => Rights.check(&kinds, Failed, "Not read. The log of the server has the reason."),
        kinds => Rights.check(&kinds, Warning, phrase!("Opsdeck may not read these kinds. {GRANT:tr}")),
    }];
    checks.extend((optional.contains(&"configmaps")).then(|| Rights.check("", Off, NO_CONFIG_MAPS)));
    checks.push(logs(basis));
    match prometheus {
        Some(coverage) => checks.extend(metrics(coverage)),
        None if status.origin == Origin::Sample => checks.push(Metrics.check("", Works, SIMULATED_METRICS)),
        None => checks.push(Metrics.check("", Off, NO_PROMETHEUS)),
    }
    checks
}

fn logs(basis: &Basis) -> PartCheck {
    const WAIT: &str = "If the number does not grow, try `kubectl logs`, or raise `signals.logRequestsPerSecond`.";
    let (read, all) = (basis.workloads_with_logs, basis.workloads);
    let count = phrase!("Read for {read} of {all} workloads with ready pods.");
    match basis.logs_forbidden {
        true => Logs.check(
            "",
            Failed,
            phrase!("{count} Opsdeck may not get `pods/log`. {GRANT:tr}"),
        ),
        false if read < all => Logs.check("", Warning, phrase!("{count} {WAIT:tr}")),
        false => Logs.check("", Works, count),
    }
}

fn metrics(coverage: &Coverage) -> Vec<PartCheck> {
    const DROPPED: &str = "The series of this namespace about others are ignored. If no team can write there, add it \
                           to `prometheus.monitoringNamespaces`.";
    let found = coverage.workloads.iter();
    let found = found.map(|(form, count)| Metrics.check(form, Works, phrase!("Measured workloads: {count}.")));
    let mut checks = Vec::from_iter(found.chain(coverage.failure.iter().map(|it| Metrics.check("", Failed, it))));
    checks.extend(coverage.untrusted.iter().map(|it| Metrics.check(it, Warning, DROPPED)));
    if checks.is_empty() {
        checks.push(Metrics.check("", Warning, NO_SERIES));
    }
    checks
}

pub fn channel(channel: &ChannelStatus) -> PartCheck {
    let (state, message) = match (channel.state, &channel.last_delivery) {
        (ChannelState::Disabled | ChannelState::Imported, _) => (Off, "Its policy is not enabled."),
        (ChannelState::Invalid | ChannelState::Failing, _) => (Failed, channel.message.as_str()),
        _ if !channel.message.is_empty() => (Warning, channel.message.as_str()),
        (_, Some(_)) => (Works, "The receiver has accepted the last message."),
        (_, None) => (Warning, "Nothing was sent yet. Send a test message."),
    };
    Channels.check(&channel.id, state, message)
}

pub fn member(member: &FleetCluster) -> PartCheck {
    let (state, message) = match &member.problem {
        Some(problem) => (Failed, problem.as_str()),
        None if member.stale_since.is_some() => (Warning, "Its incidents are not current."),
        None if member.incomplete => (Warning, "Some of its incidents are left out."),
        None => (Works, "Its incidents are current."),
    };
    Members.check(&member.name, state, message)
}
