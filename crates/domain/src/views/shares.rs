//! The share of one namespace in an incident that its people cannot see.
//!
//! A share is an Issue with its AIInsight, which are derived and never stored. They are built from
//! the members of that namespace alone, so nothing has to be removed from them. Only the share of
//! a displaced incident is a copy, which is redacted like an incident of that namespace.

mod texts;

pub use crate::incidents::record::share_name::of as name;

use crate::{
    access::tenancy,
    incidents::{
        evidence::{members, report, signals::risk_score},
        lifecycle::RECOVERY_TIME,
        record::{
            annotations::{self, Edit},
            changes,
            ending::{self, Ending},
            impact, origin, owners, responses, status, team_responses,
        },
    },
    notifications::{
        record::{self, DeliveryRecord, Entry, EntrySubject},
        view,
    },
    storage::{
        object::{MANAGED_BY_LABEL, MANAGER, resource, whole_second},
        stored::keys,
    },
};
use jiff::Timestamp;
use opsdeck_api::{
    Phrase, ResourceRef,
    access::Scope,
    dependency::{PathRole, PathStep, Relation},
    diagnosis::{Certainty, EvidenceOrigin, IncidentChange, IncidentDiagnosis, IncidentEvidence},
    history::OUTSIDER,
    incident::NUMBER_LABEL,
    insight::RULES_PROVIDER,
    member::IncidentMember,
    phrase,
    stored_log::IncidentLog,
    why::{WhyAnswer, WhyQuestion},
};
use opsdeck_diagnosis::Change;
use opsdeck_resources::{
    AIInsight, AIInsightSpec, Issue, IssueSpec, IssueState, IssueStatus, ObjectMeta, Severity, StringMap, Typed as _,
    issue::CAUSE_LABEL, moment,
};
use std::collections::BTreeSet;

/// Returns the object of a namespace's share in the incident about `root`.
pub fn subject(root: &opsdeck_diagnosis::ResourceRef, namespace: &str) -> opsdeck_resources::ResourceRef {
    resource(ResourceRef::SHARED_ERROR, namespace, &impact::id(root))
}

/// Returns the shares of the namespaces that an incident affects.
pub fn of(root: &Issue, insight: &AIInsight, own_namespace: &str) -> Vec<(Issue, AIInsight)> {
    let report = report::stored(insight);
    let graph_time = report.graph.as_ref().map(|it| &it.until);
    let known_until = report
        .checked_at
        .as_ref()
        .max(graph_time)
        .and_then(|it| moment::parse(it));
    let logs: Vec<_> = report.logs().cloned().collect();
    let mut all = members::of(root, members::with_errors(&report));
    all.retain(|it| it.resource.namespace != root.spec.resource.namespace);
    let share = |members: &[IncidentMember]| {
        let mut issue = issue(root, members, own_namespace)?;
        set_state(&mut issue, root, members, known_until);
        let own = logs.iter().filter(|log| log.namespace == issue.namespace());
        let insight = self::insight(&issue, members, own.cloned().collect(), report.checked_at.clone());
        Some((issue, insight))
    };
    let by_namespace = all.chunk_by(|a, b| a.resource.namespace == b.resource.namespace);
    by_namespace.filter_map(share).collect()
}

/// Returns the copy that a team sees of its own incident, if that is stored in Opsdeck's namespace.
pub fn of_displaced(
    root: &Issue,
    insight: Option<&AIInsight>,
    own_namespace: &str,
) -> Option<(Issue, Option<AIInsight>)> {
    if !tenancy::is_believed(root, own_namespace) {
        return None;
    }
    let namespace = origin::displaced_from(root)?;
    // The catalog ignores a changed share that has the version of the former one.
    let place = |name: String, metadata: &ObjectMeta| ObjectMeta {
        name: Some(name),
        namespace: Some(namespace.to_owned()),
        resource_version: None,
        owner_references: None,
        ..metadata.clone()
    };
    let mut share = root.clone();
    share.metadata = place(name(root), &root.metadata);
    let annotations = share.metadata.annotations.get_or_insert_default();
    annotations.remove(keys::DELIVERIES);
    annotations.extend(pages(root, namespace, own_namespace).map(|text| (keys::DELIVERIES.to_owned(), text)));
    let insight = insight.map(|original| {
        let mut copy = original.clone();
        copy.metadata = place(report::insight_name(&share), &original.metadata);
        copy.spec.issue_ref.name = share.name().into();
        copy
    });
    Some((share, insight))
}

/// Tells whether the people of a share were paged. The reasons can name other namespaces.
pub fn why(share: &Issue) -> Vec<WhyAnswer> {
    let paging = match view::paged(share) {
        Some(paged) => WhyAnswer {
            at: paged.times.last().cloned(),
            ..WhyQuestion::Paged.answer("", "").about(&paged.kind)
        },
        None => WhyQuestion::Paging.answer(no_page(), ""),
    };
    let part = phrase!("A shared incident. You see only the workloads in your namespaces.");
    vec![paging, WhyQuestion::PartOf.answer(part, "")]
}

pub fn no_page() -> Phrase {
    phrase!("No page for your namespace is on record. An admin can see who else was told.")
}

fn issue(root: &Issue, members: &[IncidentMember], own_namespace: &str) -> Option<Issue> {
    let namespace = &members.first()?.resource.namespace;
    // Severities are ordered from critical to low.
    let severity = members.iter().map(|it| Severity::from(it.severity.as_str())).min()?;
    let cause = texts::cause(members);
    let mut issue = Issue::new(
        &name(root),
        IssueSpec {
            risk_score: risk_score(&severity),
            severity,
            source: root.spec.source.clone(),
            signal_type: cause.signal().into(),
            resource: subject(&origin::problem(root), namespace),
            description: texts::title(members, namespace),
            ..IssueSpec::default()
        },
    );
    let all_owners: BTreeSet<_> = members.iter().map(|it| it.owner.as_deref()).collect();
    let owner = all_owners.first().copied().flatten().filter(|_| all_owners.len() == 1);
    let labels = [
        (MANAGED_BY_LABEL, Some(MANAGER)),
        (CAUSE_LABEL, Some(cause.name())),
        (NUMBER_LABEL, root.label(NUMBER_LABEL)),
        (owners::ISSUE_LABEL, owner),
    ];
    // Pages show the first change as the cause, so the workloads that are still down lead.
    let (down, recovered): (Vec<_>, Vec<_>) = members.iter().partition(|it| it.recovered_at.is_none());
    let ordered = down.into_iter().chain(recovered);
    let changes: Vec<_> = ordered.filter_map(|it| it.change.as_ref()).map(change).collect();
    let (changes, pages) = (
        changes::updated(&issue, &changes),
        pages(root, namespace, own_namespace),
    );
    let records = [
        (keys::CHANGES, changes.as_deref()),
        (keys::DELIVERIES, pages.as_deref()),
    ];
    let mut annotations = string_map(records);
    if let Some(own) = team_responses::acknowledgement(root, namespace) {
        let by = own.by.unwrap_or_default();
        Edit::new().acknowledged(&by, own.at).apply(&mut annotations);
    } else if responses::is_acknowledged(root) {
        let at = annotations::acknowledgement(root).and_then(|act| act.at);
        Edit::new().acknowledged(OUTSIDER, at).apply(&mut annotations);
    }
    issue.metadata = ObjectMeta {
        namespace: Some(namespace.clone()),
        // The fixes of the members refer to the incident by its UID.
        uid: root.metadata.uid.clone(),
        creation_timestamp: root.metadata.creation_timestamp.clone(),
        labels: Some(string_map(labels)),
        annotations: Some(annotations),
        ..issue.metadata
    };
    Some(issue)
}

/// A share ends with the failures of its own workloads, whatever the others do.
fn set_state(share: &mut Issue, root: &Issue, members: &[IncidentMember], known_until: Option<Timestamp>) {
    let recoveries: Option<Vec<_>> = members
        .iter()
        .map(|it| moment::parse(it.recovered_at.as_ref()?))
        .collect();
    let recovered_at = recoveries.and_then(|times| times.into_iter().max());
    let settled_at = recovered_at.and_then(|at| at.checked_add(RECOVERY_TIME).ok());
    let settled_at = settled_at.filter(|at| Some(*at) <= known_until);
    let resolved_at = settled_at.into_iter().chain(status::closed_at(root)).min();
    // A recovery after the closing changes nothing about who has closed the incident.
    let ending = resolved_at.map(|resolved_at| match ending::of(root) {
        _ if settled_at == Some(resolved_at) => Ending::Recovered,
        // The reason of a dismissal can name other namespaces.
        Some(Ending::Manual | Ending::Dismissed) => Ending::Manual,
        _ if recovered_at.is_some_and(|at| at <= resolved_at) => Ending::Recovered,
        Some(Ending::Recovered | Ending::Fixed) => Ending::Recovered,
        Some(Ending::Superseded) => Ending::Superseded,
        _ => Ending::External,
    });
    let began_at = members.iter().filter_map(|it| moment::parse(&it.since)).min();
    share.status = Some(IssueStatus {
        state: if ending.is_some() {
            IssueState::Resolved
        } else {
            IssueState::Detected
        },
        detected_at: began_at.map(whole_second),
        resolved_at: resolved_at.map(whole_second),
        max_remediation_attempts: 0,
        conditions: ending::first_conditions(ending, resolved_at.or(began_at).unwrap_or_default()),
        ..IssueStatus::default()
    });
    let mut edit = Edit::new();
    if let Some(at) = recovered_at {
        edit = edit.recovered(at);
    }
    if let (Some(Ending::Manual), Some(at)) = (ending, resolved_at) {
        edit = edit.resolved(OUTSIDER, at, None);
    }
    edit.apply(share.metadata.annotations.get_or_insert_default());
}

fn insight(share: &Issue, members: &[IncidentMember], logs: Vec<IncidentLog>, checked_at: Option<String>) -> AIInsight {
    let fact = |member: &IncidentMember| {
        Some(IncidentEvidence {
            source: member.resource.label(share.namespace()),
            text: member.error.clone()?,
            time: None,
            origin: Some(EvidenceOrigin::Log),
            object: Some(member.resource.clone()),
        })
    };
    let cause = texts::explanation(members);
    let mut report = IncidentDiagnosis {
        checked_at,
        cause: cause.to_string(),
        certainty: Some(Certainty::Likely),
        evidence: texts::speaker(members).and_then(fact).into_iter().collect(),
        affected: (members.iter().take(report::MAX_AFFECTED))
            .map(|it| it.resource.clone())
            .collect(),
        affected_count: members.len().min(report::MAX_AFFECTED),
        path: path(members),
        members: members.to_vec(),
        ..IncidentDiagnosis::default()
    };
    report.set_logs(logs);
    let mut spec = AIInsightSpec {
        provider: RULES_PROVIDER.into(),
        model: MANAGER.into(),
        ..AIInsightSpec::default()
    };
    spec.issue_ref.name = share.name().into();
    let mut insight = AIInsight::new(&report::insight_name(share), spec);
    insight.metadata = ObjectMeta {
        namespace: share.metadata.namespace.clone(),
        creation_timestamp: share.metadata.creation_timestamp.clone(),
        annotations: Some(string_map([
            (keys::REPORT, report::RECORD.encode(None, &report).ok().as_deref()),
            (keys::REPORT_SLOTS, Some(&report::encode_slots(&cause, None, []))),
        ])),
        ..insight.metadata
    };
    insight
}

/// Returns a path without a cause, unless the workloads have failed by a change of their own.
fn path(members: &[IncidentMember]) -> Vec<PathStep> {
    if !texts::has_outside_cause(members) {
        return Vec::new();
    }
    let step = |member: &IncidentMember| PathStep {
        role: PathRole::Affected,
        resource: member.resource.clone(),
        depends_on: None,
        relation: member.calls.as_ref().map(|_| Relation::Calls),
        field: None,
    };
    members.iter().take(report::MAX_AFFECTED).map(step).collect()
}

/// Returns the record with the pages of the namespace's own channels, and of those for everybody.
fn pages(root: &Issue, namespace: &str, own_namespace: &str) -> Option<String> {
    let mut share = DeliveryRecord::default();
    let DeliveryRecord { deliveries, scopes, .. } = DeliveryRecord::of(root);
    for entry in deliveries.into_known() {
        let home = entry.channel.split_once('/').map_or(own_namespace, |(home, _)| home);
        let is_for_team = match scopes.get(&entry.channel) {
            Some(patterns) => Scope::Namespaces(patterns.clone()).contains(namespace),
            None => home == namespace || (home == own_namespace && !entry.is_notice),
        };
        let page = Entry {
            id: String::new(),
            channel: if home == namespace {
                entry.channel.clone()
            } else {
                entry.kind.to_string()
            },
            subject: EntrySubject::Incident,
            message: Phrase::default(),
            batch: None,
            alert: None,
            group: None,
            is_notice: false,
            ..entry.clone()
        };
        if is_for_team && !entry.is_repetition() && page.has_paged(root) {
            share.deliveries.push(page);
        }
    }
    record::RECORD.encode(None, &share).ok()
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

fn string_map<'a>(entries: impl IntoIterator<Item = (&'a str, Option<&'a str>)>) -> StringMap {
    let known = entries
        .into_iter()
        .filter_map(|(key, value)| Some((key.to_owned(), value?.to_owned())));
    known.collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use opsdeck_testkit::fixtures::incident;
    use serde_json::json;

    #[test]
    fn share_has_only_pages_for_its_team() {
        let page = |channel: &str, is_notice: bool| {
            json!({
                "id": channel, "event": "opened", "at": "2026-09-23T12:00:00Z", "channel": channel,
                "type": "pagerduty", "state": "sent", "isNotice": is_notice,
            })
        };
        let record = json!({
            "deliveries": [page("search-pager", false), page("payments-pager", true)],
            "scopes": {"search-pager": ["search"], "payments-pager": ["shop-*"]},
        });
        let root = incident().annotated(keys::DELIVERIES, &record.to_string());
        let count = |namespace| {
            pages(&root, namespace, "opsdeck")
                .unwrap()
                .matches("\"channel\"")
                .count()
        };
        assert_eq!([count("shop-eu"), count("bank")], [1, 0]);
    }
}
