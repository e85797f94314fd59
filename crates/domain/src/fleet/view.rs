//! The incidents of all clusters in one order, with the causes and changes that they share.

use super::summary::{Digest, Summary};
use opsdeck_api::{
    fleet::{FailureElsewhere, FleetCluster, FleetGroup, FleetIncident, FleetStatus, GROUP_PREFIX},
    incident::Stage,
};
use opsdeck_resources::is_dns_label;
use std::{
    cmp::Reverse,
    collections::{BTreeSet, HashMap, HashSet},
    sync::{Arc, OnceLock},
};

const MAX_GROUPS: usize = 100;
const MAX_FAILURES_ELSEWHERE: usize = 3;
/// The position of the hub's own cluster.
const LOCAL: usize = 0;

#[derive(Debug, Default)]
pub struct View {
    clusters: Vec<FleetCluster>,
    /// Open incidents come first, by severity, and then newest first.
    rows: Vec<Row>,
    /// The positions of the open incidents of each cause that several clusters have.
    groups: HashMap<Digest, Vec<usize>>,
    /// The positions of the incidents that followed each change.
    by_change: HashMap<Digest, Vec<usize>>,
}

#[derive(Debug)]
pub struct Row {
    pub summary: Arc<Summary>,
    pub stage: Stage,
    /// A cache for [`View::item`] as JSON.
    pub json: OnceLock<Vec<u8>>,
    cluster: usize,
}

type Summaries = Vec<(Arc<Summary>, Stage)>;

impl View {
    /// The hub's own cluster comes first.
    pub fn new(clusters: impl IntoIterator<Item = (FleetCluster, Summaries)>) -> Self {
        let mut view = Self::default();
        for (mut cluster, summaries) in clusters {
            for (summary, stage) in summaries {
                cluster.open_incidents += usize::from(summary.is_open);
                cluster.waiting_fixes += usize::from(stage == Stage::FixReady);
                let (json, cluster) = (OnceLock::new(), view.clusters.len());
                view.rows.push(Row {
                    summary,
                    stage,
                    json,
                    cluster,
                });
            }
            view.clusters.push(cluster);
        }
        view.rows.sort_unstable_by(|a, b| a.order().cmp(&b.order()));
        for (position, Row { summary, .. }) in view.rows.iter().enumerate() {
            if summary.is_open {
                view.groups.entry(summary.cause).or_default().push(position);
            }
            for (change, _) in &summary.changes {
                view.by_change.entry(*change).or_default().push(position);
            }
        }
        let cluster = |position: usize| view.rows[position].cluster;
        (view.groups).retain(|_, group| group.windows(2).any(|pair| cluster(pair[0]) != cluster(pair[1])));
        view
    }

    pub fn open(&self) -> &[Row] {
        &self.rows[..self.rows.partition_point(|row| row.summary.is_open)]
    }

    pub fn cluster(&self, row: &Row) -> &FleetCluster {
        &self.clusters[row.cluster]
    }

    pub fn is_member_stale(&self, name: &str) -> bool {
        (self.clusters.iter()).any(|cluster| !cluster.local && cluster.name == name && cluster.stale_since.is_some())
    }

    pub fn group(&self, row: &Row) -> Option<String> {
        let cause = row.summary.cause;
        (self.groups.contains_key(&cause)).then(|| format!("{GROUP_PREFIX}{}", hex::encode(cause)))
    }

    pub fn item(&self, row: &Row) -> FleetIncident {
        let cluster = self.cluster(row);
        FleetIncident {
            cluster: cluster.name.clone(),
            local: cluster.local,
            stage: row.stage,
            url: self.url(row),
            stale_since: cluster.stale_since.clone(),
            group: self.group(row),
            failed_elsewhere: self.failed_outside(row.cluster, &row.summary),
            ..row.summary.item.clone()
        }
    }

    pub fn status(&self) -> FleetStatus {
        let mut groups: Vec<_> = self.groups.values().collect();
        groups.sort_unstable();
        let groups = groups.into_iter().take(MAX_GROUPS).filter_map(|positions| {
            let rows = || positions.iter().map(|position| &self.rows[*position]);
            let first = rows().min_by_key(|row| row.summary.began_at)?;
            let clusters: BTreeSet<_> = rows().map(|row| row.cluster).collect();
            Some(FleetGroup {
                id: self.group(first)?,
                clusters: clusters.iter().map(|at| self.clusters[*at].name.clone()).collect(),
                severity: rows().next()?.summary.item.severity.clone(),
                first: self.item(first),
            })
        });
        FleetStatus {
            clusters: self.clusters.clone(),
            groups: groups.collect(),
        }
    }

    /// Returns the number of causes that are open in several clusters.
    pub fn group_count(&self) -> usize {
        self.groups.len()
    }

    /// Returns the number of open incidents after a change that failed in another cluster first.
    pub fn cascade_count(&self) -> usize {
        let later = self.by_change.values().flat_map(|positions| {
            let rows = positions.iter().map(|position| (*position, &self.rows[*position]));
            let first = rows.clone().min_by_key(|(_, row)| row.summary.began_at);
            rows.filter(move |(_, row)| row.summary.is_open && first.is_some_and(|(_, it)| it.cluster != row.cluster))
        });
        later.map(|(position, _)| position).collect::<HashSet<_>>().len()
    }

    /// Returns the members in which a change of the hub's own incident has failed before.
    pub fn failed_in_members(&self, incident: &Summary) -> Vec<FailureElsewhere> {
        self.failed_outside(LOCAL, incident)
    }

    /// Returns the first failure of each other cluster, oldest first.
    fn failed_outside(&self, cluster: usize, incident: &Summary) -> Vec<FailureElsewhere> {
        let same = incident.changes.iter().flat_map(|(change, text)| {
            let positions = self.by_change.get(change).into_iter().flatten();
            positions.map(move |position| (&self.rows[*position], text))
        });
        let mut earlier: Vec<_> = same
            .filter(|(row, _)| row.summary.began_at <= incident.began_at)
            .collect();
        earlier.sort_by_key(|(row, _)| row.summary.began_at);
        let mut seen = HashSet::from([cluster]);
        let first = earlier.into_iter().filter(|(row, _)| seen.insert(row.cluster));
        let failures = first.map(|(row, change)| FailureElsewhere {
            cluster: self.cluster(row).name.clone(),
            namespace: row.summary.item.namespace.clone(),
            name: row.summary.item.name.clone(),
            change: change.clone(),
            began_at: row.summary.item.began_at.clone(),
            url: self.url(row),
        });
        failures.take(MAX_FAILURES_ELSEWHERE).collect()
    }

    /// Returns None for a name that could lead to another page.
    fn url(&self, row: &Row) -> Option<String> {
        let FleetIncident { namespace, name, .. } = &row.summary.item;
        let is_name = name.starts_with(|c: char| c.is_ascii_alphanumeric())
            && name.chars().all(|c| c.is_ascii_alphanumeric() || "-.".contains(c));
        let dashboard = self.cluster(row).url.as_ref()?;
        (is_name && is_dns_label(namespace)).then(|| format!("{dashboard}/incidents/{namespace}/{name}"))
    }
}

impl Row {
    fn order(&self) -> impl Ord {
        let summary = &self.summary;
        let identity = (self.cluster, &summary.item.namespace, &summary.item.name);
        (!summary.is_open, summary.rank, Reverse(summary.began_at), identity)
    }
}
