//! The fixes of the workloads that one shared change has broken.
//!
//! The change has one incident, but each team keeps its own rollback and revert: in its namespace,
//! under its policies, and with its own proof. So each workload is a [`FixSubject`].

use super::{FixRecord, FixState, FixSubject, IncidentRef, Observed, Plan, incident::Incident};
use crate::{
    incidents::{
        lifecycle::manifest::issue_name,
        record::{
            impact::{self, Impact},
            origin,
            status::{closed_at, is_open},
        },
    },
    storage::object::uid,
};
use jiff::Timestamp;
use opsdeck_api::{diagnosis::IncidentCommit, incident::PART_PREFIX};
use opsdeck_diagnosis::{Finding, ResourceRef};
use opsdeck_resources::{Address, Issue, Kind, Severity, Typed as _};

/// One workload of a shared incident.
#[derive(Clone, Debug)]
pub struct Part {
    pub(super) reference: IncidentRef,
    pub(super) severity: Severity,
    /// The creation of the shared incident.
    pub(super) opened_at: Option<Timestamp>,
}

/// The stored objects from which the parts are derived.
#[derive(Debug)]
pub struct Parts<'a> {
    /// The open incidents of shared changes.
    roots: Vec<&'a Issue>,
    /// The other open incidents of the diagnosis.
    single: Vec<&'a Issue>,
    /// The incidents that have merged into another one.
    merged: Vec<&'a Issue>,
    observed: Option<&'a Observed>,
}

impl Part {
    /// Returns the part that a stored fix names, for an undo. The shared incident can have ended.
    pub fn of_fix(incident: &IncidentRef) -> Option<Self> {
        root_uid(incident).map(|_| Self {
            reference: incident.clone(),
            severity: Severity::default(),
            opened_at: None,
        })
    }
}

impl<'a> Parts<'a> {
    /// `issues` are those that have a say about their objects.
    pub fn new(issues: impl Iterator<Item = &'a Issue>, observed: Option<&'a Observed>) -> Self {
        let (mut open, mut merged): (Vec<_>, Vec<_>) = issues.partition(|issue| is_open(issue));
        open.retain(|issue| origin::is_diagnosed(issue));
        let (roots, single): (Vec<_>, Vec<_>) = open.into_iter().partition(|issue| origin::problem(issue).has_parts());
        // A member can merge before the incident of its root is stored.
        let mut findings = observed.iter().flat_map(|it| &it.diagnosis.findings);
        let has_roots = !roots.is_empty() || findings.any(|it| it.part_of.is_some());
        merged.retain(|issue| has_roots && Impact::of(issue).is_merged());
        Self {
            roots,
            single,
            merged,
            observed,
        }
    }

    /// Returns the addresses under which the present parts get their fixes.
    pub fn addresses(&self, plans: &[Plan]) -> Vec<Address> {
        let places = self.findings().filter_map(|finding| self.place(finding, plans));
        places.map(|(address, _)| address).collect()
    }

    /// Returns the part at an address. A part keeps its fixes while a diagnosis lacks it, until
    /// the incident of its change ends.
    pub fn subject(&self, address: &Address, plans: &[Plan]) -> Option<FixSubject<'a>> {
        let mut near = self.findings().filter(|it| it.resource.namespace == address.namespace);
        let present = near.find_map(|finding| {
            let (own, root) = self.place(finding, plans)?;
            (own == *address).then_some((root, finding))
        });
        let own = plans.iter().filter(|it| it.object.namespace() == address.namespace);
        let mut records = own.map(|it| &it.record.incident).filter(|it| it.name == address.name);
        if let Some(merged) = self.merged.iter().find(|it| it.address() == *address) {
            return self.is_member(merged).then_some(FixSubject::Merged(merged));
        }
        let (root, reference) = match present {
            Some((root, finding)) => (root, reference(root, finding)),
            None => {
                let incident = records.next_back()?;
                (self.root_of_fix(incident)?, incident.clone())
            }
        };
        let widest = present.and_then(|(_, finding)| self.root_of(finding));
        Some(FixSubject::Part(Part {
            reference,
            severity: widest.unwrap_or(root).spec.severity.clone(),
            opened_at: root.created(),
        }))
    }

    /// Returns the shared incident of a part.
    pub fn root_of(&self, part: &Finding) -> Option<&'a Issue> {
        let root = part.part_of.as_ref()?;
        self.roots.iter().copied().find(|it| origin::problem(it) == *root)
    }

    /// Returns whether a merged incident continues as a part. Only a diagnosis from after the merge
    /// can deny that, and a new leader has none.
    fn is_member(&self, merged: &Issue) -> bool {
        let workload = origin::problem(merged);
        let is_shared =
            |it: &Finding| it.resource.has_parts() && it.affected.iter().any(|other| other.key() == workload.key());
        self.observed.is_none_or(|it| Some(it.time) <= closed_at(merged)) || self.findings().any(is_shared)
    }

    fn findings(&self) -> impl Iterator<Item = &'a Finding> + use<'a> {
        self.observed.into_iter().flat_map(|it| &it.diagnosis.findings)
    }

    /// Returns the shared incident under which a fix was proposed, while its outage lasts.
    fn root_of_fix(&self, incident: &IncidentRef) -> Option<&'a Issue> {
        let uid_of_root = root_uid(incident)?;
        let mut lasting = self.roots.iter().chain(&self.merged).copied();
        lasting.find(|it| uid(*it) == uid_of_root)
    }

    /// Returns the address of the fixes of a part, and the shared incident that they name. A workload
    /// continues the fixes of an incident that has merged into the present one: of its own, or of a
    /// narrower shared one.
    fn place(&self, part: &Finding, plans: &[Plan]) -> Option<(Address, &'a Issue)> {
        let (root, workload) = (self.root_of(part)?, &part.resource);
        let mut stored = self.merged.iter().chain(&self.single);
        if let Some(own) = stored.rfind(|it| origin::problem(it).key() == workload.key()) {
            return Some((own.address(), root));
        }
        let latest = plans.iter().rfind(|it| it.record.incident.is_about(workload));
        let former = latest.and_then(|plan| {
            let former = self.root_of_fix(&plan.record.incident)?;
            // The diagnosis shows a merge before the Issue does.
            let is_gone = || self.findings().all(|it| it.resource != origin::problem(former));
            let is_other = uid(former) != uid(root);
            (is_other && (impact::is_merged(former) || (!plan.record.has_ended() && is_gone()))).then_some(former)
        });
        let root = former.unwrap_or(root);
        Some((
            Address::new(Kind::Issue, &workload.namespace, name(root, workload)),
            root,
        ))
    }
}

impl<'a> Incident<'a> {
    /// Returns the root of an incident or a part, and the incidents that have joined it.
    pub fn joined(&self, incident: &IncidentRef) -> Vec<&'a Issue> {
        let Some(subject) = &self.subject else {
            return Vec::new();
        };
        let own = subject.issue();
        let former = self.merged_issues.iter().copied().find(|it| is_part_of(incident, it));
        let is_root = |it: &&Issue| {
            is_part_of(incident, it) || former.or(own).is_some_and(|member| impact::has_joined(member, it))
        };
        let roots = self.open_issues.iter().copied().filter(is_root);
        let members = self
            .merged_issues
            .iter()
            .copied()
            .filter(|member| own.is_some_and(|root| impact::has_joined(member, root)));
        roots.chain(former).chain(members).collect()
    }

    /// Returns whether the incident of a fix has joined another one, and the outage may last.
    pub(super) fn continues_elsewhere(&self, record: &FixRecord) -> bool {
        let has_joined = match self.subject_of(record) {
            Some(subject) => match subject.superseded().and_then(|issue| Impact::of(issue).merge) {
                Some(merge) if merge.ended_at.is_none() => return true,
                merge => merge.is_some(),
            },
            None => root_uid(&record.incident).is_some(),
        };
        has_joined && self.observed.is_none_or(|it| it.may_fail(&record.incident))
    }

    /// Returns the commits of the reverts that were offered.
    pub fn offered_commits(&self) -> Vec<IncidentCommit> {
        let reverts = self.plans().filter_map(|plan| plan.record.proposal.revert.as_ref());
        reverts.flat_map(|revert| revert.commits.clone()).collect()
    }

    /// Returns whether a part has been offered a revert since its last change. A part has no report
    /// that could store the end of its search.
    pub fn has_revert_for(&self, part: &Finding) -> bool {
        let suspects = part.changes.iter().filter(|change| change.blame.is_some());
        let changed_at = suspects.filter_map(|change| change.time).max();
        let mut records = self.plans().map(|plan| &plan.record);
        records.any(|it| it.is_revert() && it.state() != FixState::Withdrawn && Some(it.proposed_at) >= changed_at)
    }
}

/// Returns whether an incident lists a fix of another one. `merged` have merged into the incident.
pub fn is_listed_by(record: &FixRecord, issue: &Issue, merged: &[&Issue]) -> bool {
    let incident = &record.incident;
    if incident.uid == uid(issue) || incident.is_standalone() {
        return false;
    }
    let has_joined = merged
        .iter()
        .any(|it| uid(*it) == incident.uid || is_part_of(incident, it));
    let has_result = record.is_attempt() && record.ended_at() >= issue.created();
    // A workload that has left its group is not offered the same revert again.
    let is_inherited = record.is_revert() && is_open(issue) && incident.is_about(&origin::problem(issue));
    is_part_of(incident, issue) || (has_joined && has_result) || ((has_joined || is_inherited) && !record.has_ended())
}

/// Returns false if an address is certainly that of no part, which saves reading all incidents.
pub fn may_be_part(address: &Address, stored: Option<&Issue>) -> bool {
    match stored {
        Some(issue) => !is_open(issue) && Impact::of(issue).is_merged(),
        None => address.name.starts_with(PART_PREFIX),
    }
}

/// Returns whether a fix belongs to a part of an incident.
pub fn is_part_of(incident: &IncidentRef, root: &Issue) -> bool {
    root_uid(incident) == Some(uid(root))
}

/// Returns the UID of the shared change's Issue, if a fix belongs to one of its parts.
pub fn root_uid(incident: &IncidentRef) -> Option<&str> {
    Some(incident.uid.split_once('/')?.0)
}

fn reference(root: &Issue, finding: &Finding) -> IncidentRef {
    let name = name(root, &finding.resource);
    let (kind, namespace, workload) = finding.resource.key();
    IncidentRef {
        // No UID of Kubernetes has a slash.
        uid: format!("{}/{name}", uid(root)),
        name,
        // A stored incident has no API group either.
        problem: ResourceRef::new(kind, namespace, workload),
        cause: Some(finding.cause.name().to_owned()),
    }
}

/// Returns the name under which a workload has its fixes while a shared incident stands for it.
pub fn name(root: &Issue, workload: &ResourceRef) -> String {
    name_under(uid(root), workload)
}

/// Like [`name`], for the UID of the incident.
pub fn name_under(root: &str, workload: &ResourceRef) -> String {
    let identity = [root, &workload.kind, &workload.namespace, &workload.name];
    issue_name(&format!("{PART_PREFIX}{}", workload.name), &identity)
}
