//! Derives the outage of an affected team from its own workloads.

use super::{name, subject, texts};
use crate::{
    incidents::{
        evidence::{report, signals::risk_score},
        lifecycle::RECOVERY_TIME,
        record::{
            annotations::{self, Act},
            changes,
            ending::{self, Ending},
            incident::{Acknowledgement, Incident, PastAcknowledgement, Relations, Responses},
            origin, responses,
            state::{Closure, Problem, State},
            status::{self, Outage},
            team_history, team_responses,
        },
    },
    storage::{
        object::{uid, whole_second},
        wire,
    },
};
use jiff::Timestamp;
use opsdeck_api::{
    Phrase, Phrases,
    dependency::{PathRole, PathStep, Relation},
    diagnosis::{Certainty, EvidenceOrigin, IncidentChange, IncidentDiagnosis, IncidentEvidence},
    history::OUTSIDER,
    incident::NUMBER_LABEL,
    member::IncidentMember,
};
use opsdeck_diagnosis::Change;
use opsdeck_resources::{Issue, ResourceRef, Severity, Typed as _, moment};

/// Has only the identity and the times of the whole incident. The text about a workload can still
/// name an object of another namespace, so readers limit it to their scope.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct AffectedTeam {
    pub incident: Incident,
    pub subject: ResourceRef,
    /// The fixes of the members refer to the whole incident by this UID.
    pub uid: String,
    pub members: Vec<IncidentMember>,
    pub changes: Vec<Change>,
    pub report: IncidentDiagnosis,
    pub phrases: Phrases,
}

impl AffectedTeam {
    /// `whole` is the report of `root`, and `members` are the workloads in `namespace`.
    pub(super) fn new(root: &Issue, whole: &IncidentDiagnosis, namespace: &str, members: &[IncidentMember]) -> Self {
        let subject = subject(&origin::problem(root), namespace);
        let (changes, explanation) = (own_changes(members), texts::explanation(members));
        let recovered_at = recovered_at(members);
        let state = match closure(root, whole, members) {
            Some(closure) => State::Closed(closure),
            None => recovered_at.map_or(State::Open, |since| State::Recovering { since }),
        };
        let starts = members.iter().filter_map(|member| moment::parse(&member.since));
        let began_at = starts.min().map_or(root.created_or_zero(), whole_second);
        // Severities are ordered from critical to low.
        let severities = members.iter().map(|member| Severity::from(member.severity.as_str()));
        let (severity, cause) = (severities.min().unwrap_or_default(), texts::cause(members));
        let act = acknowledgement(root, namespace);
        let incident = Incident {
            namespace: namespace.to_owned(),
            name: name(root),
            number: root.label(NUMBER_LABEL).map(str::to_owned),
            created_at: root.created_or_zero(),
            subject: wire::resource(&subject),
            description: texts::title(members, namespace),
            source: root.spec.source.to_string(),
            signal_type: cause.signal().into(),
            cause: Some(cause.name().to_owned()),
            is_declared: false,
            owner: common_owner(members),
            risk_score: risk_score(&severity),
            severity,
            outage: Outage::new(
                began_at,
                recovered_at,
                state.closure().map(|closure| closure.at),
                Vec::new(),
            ),
            recovered_at,
            state,
            resolution: Phrase::default(),
            responses: Responses {
                past_acknowledgements: past_acknowledgements(root, namespace, act.clone()),
                acknowledgement: act.map(|act| Acknowledgement { act, is_partial: false }),
                ..Responses::default()
            },
            relations: Relations::default(),
        };
        let mut report = IncidentDiagnosis {
            checked_at: whole.checked_at.clone(),
            cause: explanation.to_string(),
            changes: changes.iter().map(report::change).collect(),
            gone_since: recovered_at.map(moment::format),
            ..own_report(members, namespace)
        };
        report.set_logs(whole.logs().filter(|log| log.namespace == namespace).cloned().collect());
        Self {
            incident,
            subject,
            uid: uid(root).to_owned(),
            members: members.to_vec(),
            phrases: changes.iter().map(Change::summary).chain([explanation]).collect(),
            changes,
            report,
        }
    }
}

fn common_owner(members: &[IncidentMember]) -> Option<String> {
    let owner = &members.first()?.owner;
    if members.iter().any(|member| member.owner != *owner) {
        return None;
    }
    owner.clone()
}

/// Prefers the team's own acknowledgement. The team may not know who has acknowledged the cause.
fn acknowledgement(root: &Issue, namespace: &str) -> Option<Act> {
    if let Some(own) = team_responses::acknowledgement(root, namespace) {
        return Some(own);
    }
    responses::is_acknowledged(root).then(|| Act {
        by: Some(OUTSIDER.into()),
        at: annotations::acknowledgement(root).and_then(|act| act.at),
    })
}

/// The list lacks an acknowledgement with kubectl, and one from before the team was affected.
fn past_acknowledgements(root: &Issue, namespace: &str, current: Option<Act>) -> Vec<PastAcknowledgement> {
    let mut past = team_history::of_namespace(root, namespace);
    let of_cause = annotations::acknowledgement(root).map(|act| Act {
        by: Some(OUTSIDER.into()),
        ..act
    });
    for act in of_cause.into_iter().chain(current).map(PastAcknowledgement::from) {
        if !past.contains(&act) {
            past.push(act);
        }
    }
    past.sort_by_key(|past| past.act.at);
    past
}

/// Returns None while a workload is down.
fn recovered_at(members: &[IncidentMember]) -> Option<Timestamp> {
    let times = members
        .iter()
        .map(|member| moment::parse(member.recovered_at.as_ref()?));
    times.collect::<Option<Vec<_>>>()?.into_iter().max()
}

/// A share ends with the failures of its own workloads, whatever the others do.
fn closure(root: &Issue, whole: &IncidentDiagnosis, members: &[IncidentMember]) -> Option<Closure> {
    let recovered_at = recovered_at(members);
    let graph_time = whole.graph.as_ref().map(|graph| &graph.until);
    let known_until = (whole.checked_at.as_ref().max(graph_time)).and_then(|time| moment::parse(time));
    let settled_at = recovered_at.and_then(|at| at.checked_add(RECOVERY_TIME).ok());
    let settled_at = settled_at.filter(|at| Some(*at) <= known_until);
    let resolved_at = settled_at.into_iter().chain(status::closed_at(root)).min()?;
    // A recovery after the closing changes nothing about who has closed the incident.
    let ending = match ending::of(root) {
        _ if settled_at == Some(resolved_at) => Ending::Recovered,
        // The reason of a dismissal can name other namespaces.
        Some(Ending::Manual | Ending::Dismissed) => Ending::Manual,
        _ if recovered_at.is_some_and(|at| at <= resolved_at) => Ending::Recovered,
        _ if members.iter().any(|member| member.has_other_problem) => Ending::Superseded,
        Some(Ending::Recovered | Ending::Fixed) => Ending::Recovered,
        Some(Ending::Superseded) => Ending::Superseded,
        _ => Ending::External,
    };
    let by = (ending == Ending::Manual).then(|| OUTSIDER.to_owned());
    let mut closure = Closure::of_diagnosed(whole_second(resolved_at), by, Some(ending), recovered_at);
    if let Some(at) = annotations::gone_at(root).filter(|_| closure.problem_persists()) {
        closure.problem = Problem::Superseded { at };
    }
    Some(closure)
}

/// Pages show the first change as the cause, so the workloads that are still down lead.
fn own_changes(members: &[IncidentMember]) -> Vec<Change> {
    let (down, recovered): (Vec<_>, Vec<_>) = members.iter().partition(|member| member.recovered_at.is_none());
    let ordered = down.into_iter().chain(recovered);
    let found: Vec<_> = ordered
        .filter_map(|member| member.change.as_ref())
        .map(change)
        .collect();
    changes::with_found(None, &found)
}

fn change(change: &IncidentChange) -> Change {
    let object = &change.resource;
    Change {
        resource: opsdeck_diagnosis::ResourceRef::new(&object.kind, &object.namespace, &object.name),
        field: change.field.as_str().into(),
        from: change.from.clone(),
        to: change.to.clone(),
        time: change.time.as_deref().and_then(moment::parse),
        manager: change.manager.clone(),
        reason: change.reason.clone(),
        blame: change.blame,
        ..Change::default()
    }
}

fn own_report(members: &[IncidentMember], namespace: &str) -> IncidentDiagnosis {
    let fact = |member: &IncidentMember| {
        Some(IncidentEvidence {
            source: member.resource.label(namespace),
            text: member.error.clone()?,
            time: None,
            origin: Some(EvidenceOrigin::Log),
            object: Some(member.resource.clone()),
        })
    };
    let named = &members[..members.len().min(report::MAX_AFFECTED)];
    let step = |member: &IncidentMember| PathStep {
        role: PathRole::Affected,
        resource: member.resource.clone(),
        depends_on: None,
        relation: member.calls.is_some().then_some(Relation::Calls),
        field: None,
    };
    IncidentDiagnosis {
        certainty: Some(Certainty::Likely),
        evidence: texts::speaker(members).and_then(fact).into_iter().collect(),
        affected: named.iter().map(|member| member.resource.clone()).collect(),
        affected_count: named.len(),
        // A path would hide that the workloads have failed by a change of their own.
        path: if texts::has_outside_cause(members) {
            named.iter().map(step).collect()
        } else {
            Vec::new()
        },
        ..IncidentDiagnosis::default()
    }
}
