//! The alerts of a ChatCLI Instance, and their ends.
//!
//! The protocol reports no end, and the Instance's list proves little. An alert stays in it for
//! `watcher.window`, whatever its object does, and then leaves it even if the problem lasts. A
//! restart empties the list. So the diagnosis decides wherever it can.

use crate::{
    incidents::{
        alerts::{
            alert::{Alert, INSTANCE_LABEL},
            id::{AlertId, Fingerprint},
            inventory::Inventory,
            stored::AlertRecord,
        },
        record::status::is_open,
    },
    storage::object::resource,
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_diagnosis::Diagnosis;
use opsdeck_instances::{WatchGrant, may_watch, watched_namespaces};
use opsdeck_resources::{Instance, Issue, ResourceRef, StringMap, Typed as _};
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

/// An alert ends when it has seemed over for this long.
const SETTLE_TIME: SignedDuration = SignedDuration::from_mins(2);
/// After a longer gap between two lists, the settle time starts again.
const MAX_GAP: SignedDuration = SignedDuration::from_secs(90);

/// The alerts for whose condition the diagnosis has a rule.
const DIAGNOSED_ALERTS: [&str; 11] = [
    "HighRestartCount",
    "OOMKilled",
    "PodNotReady",
    "DeploymentFailing",
    "JobFailed",
    "CronJobMissed",
    "NodeNotReady",
    "MemoryPressure",
    "DiskPressure",
    "PIDPressure",
    "NetworkUnavailable",
];

/// An alert as the Instance sends it.
#[derive(Clone, Debug, Default)]
pub struct Reported {
    pub name: String,
    pub severity: String,
    pub message: String,
    /// The name of a pod, or `Kind/name`.
    pub object: String,
    /// The namespace of the watched workload, also in the alert of a node.
    pub namespace: String,
    pub workload: String,
    pub raised_at: Option<Timestamp>,
}

/// The Instance that sends alerts, with what an admin allows it.
#[derive(Debug)]
pub struct Reporter {
    instance: Instance,
    /// The namespaces that the Instance watches, and may watch.
    namespaces: BTreeSet<String>,
    may_report_nodes: bool,
}

/// The state of the objects of the cluster.
#[derive(Debug)]
pub struct Health<'a> {
    inventory: &'a Inventory,
    /// None without a current diagnosis.
    troubled: Option<HashSet<ResourceRef>>,
}

/// Remembers since when the stored alerts of the Instance seem to be over.
#[derive(Debug, Default)]
pub struct Endings {
    over_since: HashMap<AlertId, Timestamp>,
    listed_at: Timestamp,
}

// === impl Reported ===

impl Reported {
    fn node(&self) -> Option<&str> {
        self.object.strip_prefix("Node/")
    }
}

// === impl Reporter ===

impl Reporter {
    pub fn new(instance: Instance, grants: &[WatchGrant]) -> Self {
        let is_allowed = |namespace: &&str| may_watch(grants, &instance, namespace);
        let namespaces = watched_namespaces(&instance).into_iter().filter(is_allowed);
        Self {
            namespaces: namespaces.map(str::to_owned).collect(),
            // A node has no namespace, so only a grant of all namespaces includes it.
            may_report_nodes: is_allowed(&""),
            instance,
        }
    }

    pub fn may_report(&self, reported: &Reported) -> bool {
        self.namespaces.contains(&reported.namespace) && (self.may_report_nodes || reported.node().is_none())
    }

    /// Returns None for an alert that the Instance may not report.
    pub fn alert(&self, reported: &Reported, health: &Health<'_>, now: Timestamp) -> Option<Alert> {
        let labels = self.may_report(reported).then(|| self.labels(reported))?;
        let mut alert = Alert::from_instance(labels, &reported.message, reported.raised_at, health.inventory, now)?;
        alert.is_contradicted =
            DIAGNOSED_ALERTS.contains(&reported.name.as_str()) && health.is_healthy(&alert.subject.resource);
        Some(alert)
    }

    fn labels(&self, reported: &Reported) -> StringMap {
        let instance = format!("{}/{}", self.instance.namespace(), self.instance.name());
        let severity = reported.severity.to_ascii_lowercase();
        let mut labels = vec![
            ("alertname", reported.name.as_str()),
            ("severity", &severity),
            (INSTANCE_LABEL, &instance),
        ];
        let namespace = ("namespace", reported.namespace.as_str());
        match (reported.node(), reported.object.split_once('/')) {
            // Each watched workload on a node reports it. Without their names, that is one alert.
            (Some(node), _) => labels.push(("node", node)),
            (_, Some((kind, name))) => labels.extend([namespace, ("workload_type", kind), ("workload", name)]),
            _ => labels.extend([
                namespace,
                ("workload_type", self.kind_of_workload(reported)),
                ("workload", &reported.workload),
                ("pod", &reported.object),
            ]),
        }
        let labels = labels.into_iter().filter(|(_, value)| !value.is_empty());
        labels.map(|(name, value)| (name.into(), value.into())).collect()
    }

    fn kind_of_workload(&self, reported: &Reported) -> &str {
        let mut targets = self.instance.spec.watcher.iter().flat_map(|watcher| &watcher.targets);
        let target = targets.find(|target| {
            [&target.name, &target.deployment].contains(&&reported.workload)
                && (target.namespace == reported.namespace || target.namespace.is_empty())
        });
        target.map_or("", |target| target.kind.as_str())
    }
}

// === impl Health ===

impl<'a> Health<'a> {
    /// Problems that have not settled count, and so do those of a workload's pods and Jobs.
    pub fn new(inventory: &'a Inventory, diagnosis: Option<&Diagnosis>) -> Self {
        let troubled = diagnosis.map(|diagnosis| {
            let findings = diagnosis.findings.iter().chain(&diagnosis.unsettled);
            let objects = findings
                .filter(|finding| finding.is_relevant())
                .flat_map(|finding| finding.affected.iter().chain([&finding.resource]));
            (objects.chain(&diagnosis.starting))
                .flat_map(|object| inventory.with_owners(resource(&object.kind, &object.namespace, &object.name)))
                .collect()
        });
        Self { inventory, troubled }
    }

    fn is_troubled(&self, object: &ResourceRef) -> bool {
        (self.troubled.as_ref()).is_some_and(|troubled| troubled.contains(object))
    }

    fn is_healthy(&self, object: &ResourceRef) -> bool {
        let workload = self.inventory.workload(&object.namespace, &object.name);
        let exists = self.inventory.contains(object) || workload.as_ref() == Some(object);
        self.troubled.is_some() && exists && !self.is_troubled(object)
    }
}

// === impl Endings ===

impl Endings {
    /// Returns the alerts to store for a complete list of the Instance: those that fire, and the
    /// ends of those that are over. Without a list, nothing ends.
    pub fn update<'a>(
        &mut self,
        reporter: &Reporter,
        list: &[Reported],
        issues: impl Iterator<Item = &'a Issue>,
        health: &Health<'_>,
        now: Timestamp,
    ) -> Vec<Alert> {
        let mut earlier = std::mem::take(&mut self.over_since);
        if now.duration_since(std::mem::replace(&mut self.listed_at, now)) > MAX_GAP {
            earlier.clear();
        }
        let (mut listed, mut ends) = (newest_alerts(reporter, list, health, now), Vec::new());
        for (id, object) in issues.filter(|issue| is_open(issue)).flat_map(firing_alerts) {
            let is_over = match listed.get(&id.fingerprint()) {
                Some(alert) => alert.is_contradicted,
                None => !health.is_troubled(object),
            };
            if is_over {
                let since = earlier.get(&id).copied().unwrap_or(now);
                self.over_since.insert(id, since);
                if now.duration_since(since) >= SETTLE_TIME {
                    // After a restart of the Instance, the listed alert has another start.
                    let id = listed.remove(&id.fingerprint()).map_or(id, |alert| alert.id);
                    ends.push(Alert::end_of(id, object.clone(), since));
                }
            }
        }
        listed.into_values().chain(ends).collect()
    }
}

fn newest_alerts(
    reporter: &Reporter,
    list: &[Reported],
    health: &Health<'_>,
    now: Timestamp,
) -> BTreeMap<Fingerprint, Alert> {
    let mut oldest_first = Vec::from_iter(list);
    oldest_first.sort_by_key(|reported| reported.raised_at);
    let mut newest = BTreeMap::new();
    for reported in oldest_first {
        let alert = reporter.alert(reported, health, now);
        newest.extend(alert.map(|alert| (alert.id.fingerprint(), alert)));
    }
    newest
}

fn firing_alerts(issue: &Issue) -> impl Iterator<Item = (AlertId, &ResourceRef)> {
    let ids = AlertRecord::of(issue)
        .into_iter()
        .flat_map(|record| record.from_instance);
    ids.map(|id| (id, &issue.spec.resource))
}
