//! An incident with the objects that are deleted together with it.

use super::{ClosedIncident, Objects, Outline, deletion};
use crate::{
    fixes::requests::operator::side_effects,
    incidents::record::{
        annotations,
        status::{closed_at, is_open},
    },
    storage::object::conditional,
};
use jiff::Timestamp;
use opsdeck_api::code_fix::CODE_FIX_PROVIDER;
use opsdeck_resources::{
    AIInsight, Address, Anomaly, ApprovalRequest, ApprovalState, Change, Issue, Kind, PlanState, PostMortem,
    RemediationPlan, Typed, Verb,
};
use serde_json::json;
use std::collections::BTreeMap;

#[derive(Debug, Default)]
pub(super) struct Incident<'a> {
    pub namespace: &'a str,
    pub name: &'a str,
    /// None if the Issue is deleted, or if an object names none.
    pub issue: Option<&'a Issue>,
    plans: Vec<&'a RemediationPlan>,
    requests: Vec<&'a ApprovalRequest>,
    insights: Vec<&'a AIInsight>,
    anomalies: Vec<&'a Anomaly>,
    /// The post-mortems that name the Issue as their owner, as those of the ChatCLI operator do.
    owned_postmortems: Vec<&'a PostMortem>,
    pub ignored: Vec<(&'a Address, &'a Outline)>,
}

#[derive(Default)]
struct Groups<'a> {
    named: BTreeMap<(&'a str, &'a str), Incident<'a>>,
    /// One for each object that names no incident, such as a suppressed anomaly.
    single: Vec<Incident<'a>>,
}

/// Returns whether a plan waits or runs. Opsdeck writes the final state after the audit events.
pub fn is_open_plan(plan: &RemediationPlan) -> bool {
    let state = plan.status.as_ref().map(|status| &status.state);
    !matches!(
        state,
        Some(PlanState::Completed | PlanState::Failed | PlanState::RolledBack)
    )
}

/// Returns whether a request is pending, or still lacks its audit event or its count in the policy.
pub fn is_open_request(request: &ApprovalRequest) -> bool {
    request.current_state() == ApprovalState::Pending || side_effects::is_unfinished(request)
}

/// Sorts the objects by the incident that they name.
pub(super) fn group<'a>(objects: &'a Objects<'a>) -> Vec<Incident<'a>> {
    let mut groups = Groups::default();
    for &issue in &objects.issues {
        groups.of(issue, issue.name()).issue = Some(issue);
    }
    for &plan in &objects.plans {
        groups.of(plan, &plan.spec.issue_ref.name).plans.push(plan);
    }
    for &request in &objects.requests {
        if !is_of_drill(request) {
            groups.of(request, &request.spec.issue_ref.name).requests.push(request);
        }
    }
    for &insight in &objects.insights {
        groups.of(insight, &insight.spec.issue_ref.name).insights.push(insight);
    }
    for &anomaly in &objects.anomalies {
        groups.of(anomaly, incident_of_anomaly(anomaly)).anomalies.push(anomaly);
    }
    for &postmortem in &objects.postmortems {
        for name in owners(postmortem, Kind::Issue) {
            groups.of(postmortem, name).owned_postmortems.push(postmortem);
        }
    }
    for (address, outline) in objects.ignored.iter().filter(|(at, _)| at.kind != Kind::AuditEvent) {
        let incident = groups.in_namespace(&address.namespace, &outline.incident);
        incident.ignored.push((*address, outline));
    }
    groups.named.into_values().chain(groups.single).collect()
}

impl<'a> Groups<'a> {
    fn of(&mut self, object: &'a impl Typed, name: &'a str) -> &mut Incident<'a> {
        self.in_namespace(object.namespace(), name)
    }

    fn in_namespace(&mut self, namespace: &'a str, name: &'a str) -> &mut Incident<'a> {
        let new = Incident {
            namespace,
            name,
            ..Incident::default()
        };
        if name.is_empty() {
            let index = self.single.len();
            self.single.push(new);
            return &mut self.single[index];
        }
        self.named.entry((namespace, name)).or_insert(new)
    }
}

impl Incident<'_> {
    pub(super) fn has_open_plan(&self) -> bool {
        self.plans.iter().any(|plan| is_open_plan(plan))
    }

    pub(super) fn has_open_request(&self) -> bool {
        self.requests.iter().any(|request| is_open_request(request))
    }

    pub(super) fn is_open(&self) -> bool {
        self.ignored.iter().any(|(_, outline)| outline.is_open)
            || self.issue.is_some_and(is_open)
            || self.has_open_plan()
            || self.has_open_request()
    }

    /// Returns the last end of the Issue, its plans and its requests. None while the Issue is open.
    pub(super) fn ended_at(&self) -> Option<Timestamp> {
        let own = match self.issue {
            Some(issue) if is_open(issue) => return None,
            Some(issue) => end_of_issue(issue)?,
            None => match self.ignored.iter().find(|(address, _)| address.kind == Kind::Issue) {
                Some((_, outline)) => outline.time?,
                // An import may be about to create the Issue.
                None => self.last_creation()?,
            },
        };
        let plans = self.plans.iter().filter_map(|plan| end_of_plan(plan));
        let requests = self.requests.iter().filter_map(|request| end_of_request(request));
        // A code fix usually starts after the end of its incident.
        let code_fixes = self.insights.iter().filter(|it| it.spec.provider == CODE_FIX_PROVIDER);
        let code_fixes = code_fixes.filter_map(|run| run.created());
        plans.chain(requests).chain(code_fixes).chain([own]).max()
    }

    pub(super) fn describe(&self, ended_at: Timestamp) -> Option<ClosedIncident> {
        Some(ClosedIncident {
            namespace: self.namespace.to_owned(),
            name: self.name.to_owned(),
            description: self.issue?.spec.description.to_string(),
            ended_at,
        })
    }

    /// Detaches the post-mortems first, because the garbage collector would delete them with their
    /// owner. A plan goes before its request, which the controller `remediation` derives from it.
    pub(super) fn deletions(&self) -> Vec<Change> {
        let postmortems = self.owned_postmortems.iter().filter(|_| self.issue.is_some());
        (postmortems.map(|postmortem| detach(postmortem, self.name)))
            .chain(self.issue.and_then(deletion))
            .chain(self.plans.iter().copied().filter_map(deletion))
            .chain(self.requests.iter().copied().filter_map(deletion))
            .chain(self.insights.iter().copied().filter_map(deletion))
            .chain(self.anomalies.iter().copied().filter_map(deletion))
            .collect()
    }

    fn last_creation(&self) -> Option<Timestamp> {
        (self.plans.iter().map(|plan| plan.created()))
            .chain(self.requests.iter().map(|request| request.created()))
            .chain(self.insights.iter().map(|insight| insight.created()))
            .chain(self.anomalies.iter().map(|anomaly| anomaly.created()))
            .chain(self.ignored.iter().map(|(_, outline)| outline.time))
            .max()?
    }
}

pub(super) fn is_of_drill(request: &ApprovalRequest) -> bool {
    owners(request, Kind::ChaosExperiment).next().is_some()
}

pub(super) fn incident_of_anomaly(anomaly: &Anomaly) -> &str {
    let issue = anomaly.status.as_ref().and_then(|status| status.issue_ref.as_ref());
    issue.map_or("", |issue| issue.name.as_str())
}

/// The problem of an incident that a person has closed can end later.
pub(super) fn end_of_issue(issue: &Issue) -> Option<Timestamp> {
    closed_at(issue).max(annotations::gone_at(issue))
}

fn end_of_plan(plan: &RemediationPlan) -> Option<Timestamp> {
    let completed_at = plan.status.as_ref().and_then(|status| status.completed_at);
    completed_at.or(plan.created())
}

fn end_of_request(request: &ApprovalRequest) -> Option<Timestamp> {
    let statuses = request.status.iter();
    let times = statuses.flat_map(|status| [&status.approved_at, &status.rejected_at, &status.expired_at]);
    let decided_at = times.flatten().filter_map(|time| time.parse()).max();
    decided_at.or(request.created())
}

/// Returns the names of the owners of one kind.
pub(super) fn owners(object: &impl Typed, kind: Kind) -> impl Iterator<Item = &str> {
    let all = object.meta().owner_references.iter().flatten();
    all.filter(move |owner| owner.kind == kind.as_str())
        .map(|owner| owner.name.as_str())
}

fn detach(postmortem: &PostMortem, issue: &str) -> Change {
    let mut owners = postmortem.metadata.owner_references.clone().unwrap_or_default();
    owners.retain(|owner| owner.kind != Kind::Issue.as_str() || owner.name != issue);
    let owners = Some(owners).filter(|owners| !owners.is_empty());
    let patch = json!({"metadata": {"ownerReferences": owners}});
    conditional(postmortem, Verb::Patch(patch))
}
