//! Matches the open Issues of the ChatCLI operator and of people with the findings, so that one
//! outage is one incident.

use crate::{
    incidents::{
        evidence::{
            observation::{is_deleted, problem_of_finding},
            signals,
        },
        record::{
            annotations::{self, Edit},
            origin,
            status::{self, is_open},
        },
    },
    storage::object::{MANAGED_BY_LABEL, MANAGER},
};
use opsdeck_api::WorkloadKind;
use opsdeck_diagnosis::{Cluster, Finding};
use opsdeck_resources::{Issue, IssueState, Typed as _};
use serde_json::{Value, json};
use std::cmp::Reverse;

/// The open Issues that Opsdeck has not opened, and that no finding has taken yet.
pub(crate) struct Foreign<'a> {
    /// The best one to continue comes first.
    issues: Vec<&'a Issue>,
    cluster: &'a Cluster,
}

impl<'a> Foreign<'a> {
    pub(crate) fn new(believed: &[&'a Issue], cluster: &'a Cluster) -> Self {
        let mut issues = believed.to_vec();
        issues.retain(|issue| is_candidate(issue));
        issues.sort_by_key(|issue| Reverse((is_held(issue), issue.created(), issue.name())));
        Self { issues, cluster }
    }

    /// Removes and returns the Issue that continues as the incident of a finding.
    pub(crate) fn take(&mut self, finding: &Finding) -> Option<&'a Issue> {
        let position = self.issues.iter().position(|issue| {
            // A later problem, such as that of a wrong fix, is not what the author has meant.
            let is_earlier = finding.since.is_some_and(|since| since < issue.created_or_zero());
            let can_be_meant = issue.spec.signal_type.is_empty() && is_earlier;
            is_about(issue, finding, self.cluster) && (can_be_meant || is_explained(issue, finding))
        })?;
        Some(self.issues.remove(position))
    }

    /// Removes and returns the Issues that end because the finding has an open incident.
    pub(crate) fn take_duplicates(&mut self, finding: &Finding) -> Vec<&'a Issue> {
        let duplicates = self.issues.extract_if(.., |issue| {
            is_about(issue, finding, self.cluster) && is_explained(issue, finding) && !is_held(issue)
        });
        duplicates.collect()
    }

    /// Returns the remaining Issues that end when their object is healthy or gone.
    pub(crate) fn into_verifiable(self) -> impl Iterator<Item = &'a Issue> {
        let Self { issues, cluster } = self;
        // The status of a resolution alone would lack required fields.
        let issues = issues.into_iter().filter(|issue| issue.status.is_some());
        issues.filter(|issue| follows_diagnosis(issue) && is_kind_read(issue, cluster))
    }
}

/// Returns whether somebody else has created an Issue that is still open.
pub(crate) fn is_foreign(issue: &Issue) -> bool {
    origin::cause(issue).is_none() && is_open(issue) && issue.metadata.deletion_timestamp.is_none()
}

/// Returns whether the diagnosis has yet to confirm, merge or end a foreign Issue.
pub(crate) fn awaits_diagnosis(issue: &Issue, cluster: &Cluster) -> bool {
    is_candidate(issue) && follows_diagnosis(issue) && is_kind_read(issue, cluster)
}

/// The controller `slos` continues the incidents of objectives.
fn is_candidate(issue: &Issue) -> bool {
    is_foreign(issue) && issue.spec.signal_type != "slo_violation"
}

/// Returns whether the diagnosis decides the end of a foreign Issue. Ready pods do not refute a
/// person who reports wrong or slow responses.
pub(crate) fn follows_diagnosis(issue: &Issue) -> bool {
    origin::is_from_operator(issue) || signals::is_about_state(&issue.spec.signal_type)
}

/// Returns whether a person has created an Issue before the problem of a finding began.
pub(crate) fn is_reported_before(issue: &Issue, finding: &Finding) -> bool {
    is_foreign(issue) && !origin::is_from_operator(issue) && finding.since > issue.created()
}

/// Completes the patch that gives an incident a new cause, if others have opened the incident.
pub(crate) fn complete(patch: &mut Value, issue: &Issue, finding: &Finding) {
    if !is_foreign(issue) && !origin::is_adopted(issue) {
        return;
    }
    patch["metadata"]["labels"][MANAGED_BY_LABEL] = MANAGER.into();
    Edit::new().adopted_signal(first_signal(issue)).add_to(patch);
    patch["spec"]["resource"] = json!(problem_of_finding(finding).0);
    if !origin::is_from_operator(issue) {
        patch["spec"]["description"] = issue.spec.description.as_str().into();
    }
}

/// Returns the signal that an Issue had before Opsdeck adopted it.
pub(crate) fn first_signal(issue: &Issue) -> &str {
    const MAX_BYTES: usize = 63;
    let own = Some(issue.spec.signal_type.as_str()).filter(|signal| (1..=MAX_BYTES).contains(&signal.len()));
    annotations::adopted_signal(issue).or(own).unwrap_or("none")
}

fn is_explained(issue: &Issue, finding: &Finding) -> bool {
    follows_diagnosis(issue) || issue.spec.signal_type == finding.cause.signal()
}

/// Returns whether an Issue waits for a person, and so must not end as a duplicate.
fn is_held(issue: &Issue) -> bool {
    status::state(issue) == IssueState::Contained || origin::is_reopened_by_person(issue)
}

fn is_about(issue: &Issue, finding: &Finding, cluster: &Cluster) -> bool {
    let (own, found) = (&issue.spec.resource, &finding.resource);
    // For the alert of a pod, the operator calls every workload a Deployment.
    let is_misnamed = || {
        let is_other_workload = WorkloadKind::is_top_level(&found.kind) && found.kind != "Deployment";
        is_other_workload && origin::is_from_operator(issue) && is_deleted(cluster, own)
    };
    (&own.namespace, &own.name) == (&found.namespace, &found.name) && (own.kind == found.kind || is_misnamed())
}

fn is_kind_read(issue: &Issue, cluster: &Cluster) -> bool {
    (cluster.metadata()).any(|list| list.kind == issue.spec.resource.kind && list.is_known)
}
