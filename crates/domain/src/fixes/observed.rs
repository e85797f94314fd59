//! The latest diagnosis, as the decisions about fixes see it.

use super::{FixRecord, IncidentRef};
use crate::incidents::{
    evidence::{measure, observation::Observation},
    lifecycle::{SkippedFinding, from_alerts::evidence::AlertEvidence},
};
use jiff::Timestamp;
use opsdeck_diagnosis::{CallGraph, Census, Cluster, Diagnosis, Finding, Remark, census};
use opsdeck_remediation::{
    proof::Diagnosed,
    propose::{Proposal, proposals},
};
use std::{
    collections::BTreeMap,
    sync::{Mutex, OnceLock, PoisonError},
};

/// A diagnosis of the cluster, with the proposals of the rules.
#[derive(Debug)]
pub struct Observed {
    pub cluster: Cluster,
    pub diagnosis: Diagnosis,
    pub time: Timestamp,
    /// Kinds whose objects could not be read, such as `Node`.
    pub unread_kinds: Vec<String>,
    /// True if a watch was interrupted, so that the objects can be older than `time`.
    pub is_outdated: bool,
    /// The workloads of the incidents that alerts have opened.
    pub alerts: AlertEvidence,
    /// The findings that have opened no incident.
    pub skipped: Vec<SkippedFinding>,
    /// None without a Prometheus.
    pub prometheus: Option<crate::monitoring::prometheus::points::Coverage>,
    /// The proposals for each finding, in the order of the findings.
    proposals: Vec<Vec<Proposal>>,
    census: OnceLock<Census>,
    calls: OnceLock<CallGraph>,
    /// The remarks on each waiting fix, which has many rounds for one diagnosis.
    remarks: Mutex<BTreeMap<String, Vec<Remark>>>,
}

impl Observed {
    pub fn new(cluster: Cluster, diagnosis: Diagnosis, unread_kinds: Vec<String>, time: Timestamp) -> Self {
        let of_finding = |finding: &Finding| match finding.is_relevant() {
            true => proposals(finding, &cluster),
            false => Vec::new(),
        };
        Self {
            proposals: diagnosis.findings.iter().map(of_finding).collect(),
            cluster,
            diagnosis,
            time,
            unread_kinds,
            is_outdated: false,
            alerts: AlertEvidence::default(),
            skipped: Vec::new(),
            prometheus: None,
            census: OnceLock::new(),
            calls: OnceLock::new(),
            remarks: Mutex::default(),
        }
    }

    /// Returns the workloads and nodes. The first call computes them, so it can block.
    pub fn census(&self) -> &Census {
        (self.census).get_or_init(|| {
            let mut census = census(&self.cluster, &self.diagnosis, self.time);
            let owners = crate::incidents::record::owners::Owners::new(&self.cluster);
            for workload in &mut census.workloads {
                workload.owner = owners.of(&workload.resource).map(str::to_owned);
            }
            census
        })
    }

    /// Returns the calls in all namespaces. The first use computes them, so it can block.
    pub(crate) fn calls(&self) -> &CallGraph {
        self.calls.get_or_init(|| CallGraph::new(&self.cluster, self.time))
    }

    /// Returns the remarks on a fix. Only the first call for the fix looks for them.
    pub(super) fn remarks(&self, record: &FixRecord, finding: Option<&Finding>, start: Timestamp) -> Vec<Remark> {
        let Some(fix) = record.fix() else { return Vec::new() };
        let key = format!(
            "{} {} {} {}",
            record.incident.uid, record.proposed_at, fix.target, fix.title
        );
        let mut cache = self.remarks.lock().unwrap_or_else(PoisonError::into_inner);
        let find = || fix.remarks(&self.cluster, finding, start, self.time);
        cache.entry(key).or_insert_with(find).clone()
    }

    pub fn diagnosed(&self) -> Diagnosed<'_> {
        Diagnosed {
            cluster: &self.cluster,
            diagnosis: &self.diagnosis,
            time: self.time,
        }
    }

    /// Returns whether a missing finding would mean that the problem of this incident is gone.
    pub fn sees(&self, incident: &IncidentRef) -> bool {
        !self.unread_kinds.contains(&incident.problem.kind) || self.about(incident.clone()).next().is_some()
    }

    /// Returns whether any problem concerns the object of an incident, or its pods still start.
    pub(super) fn may_fail(&self, incident: &IncidentRef) -> bool {
        let findings = self.diagnosis.findings.iter().chain(&self.diagnosis.unsettled);
        let concerned = findings.filter(|it| it.is_relevant()).flat_map(Finding::concerns);
        concerned
            .chain(&self.diagnosis.starting)
            .any(|object| incident.is_about(object))
    }

    pub(super) fn may_last(&self, issue: &opsdeck_resources::Issue) -> bool {
        measure::may_last(
            issue,
            Observation {
                cluster: &self.cluster,
                diagnosis: &self.diagnosis,
                unread_kinds: &self.unread_kinds,
                time: self.time,
            },
        )
    }

    /// Returns the finding with the cause of an incident, or else another one about its object.
    pub(super) fn finding_of(&self, incident: IncidentRef) -> Option<(&Finding, &Vec<Proposal>)> {
        let cause = incident.cause.clone();
        let findings = self.about(incident);
        findings.min_by_key(|(finding, _)| Some(finding.cause.name()) != cause.as_deref())
    }

    /// Returns the findings about the object of an incident, with their proposals.
    pub(super) fn about(&self, incident: IncidentRef) -> impl Iterator<Item = (&Finding, &Vec<Proposal>)> {
        let all = self.diagnosis.findings.iter().zip(&self.proposals);
        all.filter(move |(finding, _)| finding.is_relevant() && incident.is_about(&finding.resource))
    }
}
