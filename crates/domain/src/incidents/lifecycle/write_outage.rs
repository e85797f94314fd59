//! The incident about a store to which Opsdeck cannot write, and the copies of Issues with which it
//! works meanwhile.

use super::{IncidentWrite, manifest::issue_name};
use crate::{
    incidents::{
        evidence::observation::problem_of_finding,
        lifecycle::manifest::set_title,
        record::{
            annotations::Edit,
            correction,
            ending::Ending,
            origin::{self, WRITE_OUTAGE_CAUSE},
            status::{detected_at_creation, is_open, resolved},
        },
    },
    storage::object::{self, MANAGED_BY_LABEL, MANAGER},
};
use jiff::Timestamp;
use opsdeck_api::{Phrase, Phrased, phrase};
use opsdeck_diagnosis::{Diagnosis, Severity};
use opsdeck_resources::{Address, Change, Issue, Kind, Typed as _, Verb, issue::CAUSE_LABEL};
use serde_json::{Value, json};
use std::collections::BTreeSet;

const FORBIDDEN: &str = "Opsdeck may not create Issues in its own namespace, so it keeps some incidents only in \
                         memory. Check its permissions, the quotas of that namespace, and admission policies.";
const DISK_FULL: &str = "The disk of Opsdeck's database is full. It runs no fix, and stores incidents later. Make room \
                         in `--data-dir` without restarting the server, and set `--keep-incidents`.";
const DATABASE_FAILS: &str = "Opsdeck's database refuses writes. It runs no fix, and stores incidents later. Check the \
                              disk of `--data-dir`. The log of the server has the reason.";
const DATABASE_LOST: &str = "Opsdeck's database file was deleted or replaced. It runs no fix, and stores no incident. \
                             Restore the file, and restart the server.";

#[derive(Clone, Copy, Debug, Eq, PartialEq, Phrased, thiserror::Error)]
pub enum WriteOutage {
    #[error("etcd is full")]
    EtcdFull,
    #[error("the API server cannot be reached")]
    Unreachable,
    #[error("the API server responds with {0}")]
    Status(u16),
    /// An admission webhook fails, or does not respond.
    #[error("new Issues are refused")]
    Refused,
    /// Opens no incident: an admin can mean this limit, and other namespaces may work.
    #[error("a permission or quota for Issues is missing")]
    Forbidden,
    #[error("the disk of its database is full")]
    DiskFull,
    #[error("its database refuses writes")]
    DatabaseFails,
    #[error("the database file was deleted or replaced")]
    DatabaseLost,
}

impl WriteOutage {
    /// Returns None for a response that concerns only its request, such as a missing permission.
    pub fn of_response(code: u16, message: &str) -> Option<Self> {
        match code {
            500.. if message.contains("database space exceeded") => Some(Self::EtcdFull),
            401 | 429 | 500.. => Some(Self::Status(code)),
            _ => None,
        }
    }

    fn stops_kubernetes(self) -> bool {
        matches!(self, Self::EtcdFull | Self::Unreachable | Self::Status(_))
    }

    pub fn explanation(self) -> Phrase {
        let advice = match self {
            Self::EtcdFull => "Compact and defragment etcd, and then run `etcdctl alarm disarm`.",
            Self::Refused => "Check the admission webhooks and policies for Issues. Opsdeck's log has the response.",
            Self::Unreachable | Self::Status(_) => {
                "Opsdeck may miss new problems. Check the control plane, and the network of Opsdeck's pods."
            }
            Self::Forbidden => return FORBIDDEN.into(),
            Self::DiskFull => return DISK_FULL.into(),
            Self::DatabaseFails => return DATABASE_FAILS.into(),
            Self::DatabaseLost => return DATABASE_LOST.into(),
        };
        phrase!("Opsdeck cannot write to the cluster: {self}. It runs no fix, and stores incidents later. {advice:tr}")
    }

    pub fn manifest(self, cluster: &str) -> Value {
        let mut manifest = json!({
            "metadata": {
                "labels": {MANAGED_BY_LABEL: MANAGER, CAUSE_LABEL: WRITE_OUTAGE_CAUSE},
                "annotations": Value::from(Edit::new().first_cause(&self.explanation())),
            },
            "spec": {
                "severity": "critical", "source": "watcher", "signalType": "cluster_not_writable",
                "resource": object::resource("Cluster", "", cluster),
            },
        });
        set_title(&mut manifest, &phrase!("Opsdeck cannot write: {self}"));
        manifest
    }

    /// Returns the writes that open the incident. `issues` are those of `namespace`, newest first.
    pub fn open<'a>(
        self,
        cluster: &str,
        namespace: &str,
        issues: impl Iterator<Item = &'a Issue>,
        since: Timestamp,
    ) -> [Change; 2] {
        let (address, status) = (address(cluster, namespace, issues), detected_at_creation(since));
        [Verb::Create(self.manifest(cluster)), status].map(|verb| Change::unconditional(address.clone(), verb))
    }
}

/// Returns the address of the incident about the next outage. All replicas derive the same, so a
/// pager makes one alert of their pages. `issues` are those of `namespace`, newest first.
pub fn address<'a>(cluster: &str, namespace: &str, mut issues: impl Iterator<Item = &'a Issue>) -> Address {
    let previous = issues.find(|issue| origin::cause(issue) == Some(WRITE_OUTAGE_CAUSE));
    let name = issue_name("opsdeck-cannot-write", &[cluster, previous.map_or("", Issue::name)]);
    Address::new(Kind::Issue, namespace, name)
}

/// Returns the status that ends the incident of an outage.
pub fn end(issue: &Issue, now: Timestamp) -> Verb {
    resolved(issue, Ending::Recovered, "Opsdeck can write again", now).verb
}

/// Returns the open Issues, and the newest one of each problem, from which the next gets its name.
pub fn needed<'a>(newest_first: impl Iterator<Item = &'a Issue>) -> Vec<&'a Issue> {
    let mut seen = BTreeSet::new();
    let is_needed = |issue: &&'a Issue| seen.insert((&issue.spec.resource, origin::cause(issue))) || is_open(issue);
    newest_first.filter(is_needed).collect()
}

/// Returns whether a write is about a finding that pages from memory.
///
/// If Kubernetes cannot update its objects either, a stuck rollout or a missed schedule says nothing
/// about its workload. Then only critical findings count.
pub fn is_urgent(write: &IncidentWrite, stored: Option<&Issue>, diagnosis: &Diagnosis, outage: WriteOutage) -> bool {
    let counts = |severity: &str| !outage.stops_kubernetes() || severity == Severity::Critical.name();
    let mut findings = diagnosis
        .findings
        .iter()
        .filter(|finding| counts(finding.severity.name()));
    match (write, stored) {
        (IncidentWrite::Resolution(..), _) | (IncidentWrite::Transition(..), None) => false,
        (_, Some(issue)) => findings.any(|finding| problem_of_finding(finding).0 == issue.spec.resource),
        (IncidentWrite::Update(change), None) => match (change.address.kind, &change.verb) {
            (Kind::Issue, Verb::Create(manifest)) => manifest["spec"]["severity"].as_str().is_some_and(counts),
            _ => true,
        },
    }
}

/// Returns whether a problem would page nobody if its Issue stayed as it is.
pub fn hides_page(issue: &Issue, diagnosis: &Diagnosis) -> bool {
    let relevant = diagnosis.findings.iter().filter(|it| it.is_relevant());
    let mut own = relevant.filter(|it| problem_of_finding(it).0 == issue.spec.resource);
    own.any(|finding| !is_open(issue) || correction::is_worse(&finding.severity.name().into(), issue))
}

/// Returns the patches that turn the stored Issue into its changed copy. They can be repeated.
pub fn patches(stored: Option<&Issue>, copy: &Issue) -> Vec<Verb> {
    let patch = |part: fn(&Issue) -> Value| {
        let before = stored.map_or(json!({}), part);
        (before != part(copy)).then(|| opsdeck_fields::merge_patch(&before, &part(copy)))
    };
    let fields = patch(
        |it| json!({"metadata": {"labels": it.metadata.labels, "annotations": it.metadata.annotations}, "spec": it.spec}),
    );
    // The status comes last, because the first message of another leader waits for it.
    let status = patch(|it| json!({"status": it.status})).map(Verb::PatchStatus);
    fields.map(Verb::Patch).into_iter().chain(status).collect()
}
