//! The workloads of an incident that is shared: by a group, or with other namespaces. The report
//! stores them, so that they outlast their recovery and a restart.

use super::{observation::Observation, report};
use crate::{
    formats::text::{clean, shorten},
    incidents::record::{annotations, origin, owners::Owners},
};
use jiff::Timestamp;
use opsdeck_api::{
    WorkloadKind,
    diagnosis::{Blame, IncidentChange, IncidentDiagnosis},
    member::IncidentMember,
};
use opsdeck_diagnosis::{Finding, ResourceRef, Severity, named_server};
use opsdeck_resources::{AIInsight, Issue, Typed as _, moment};
use serde_json::json;
use std::collections::{BTreeMap, BTreeSet};

/// Half of a report, which is enough for about 400 workloads without their texts and changes.
const MAX_BYTES: usize = 100 * 1024;
/// The room that each workload reserves for the time of its recovery, or for `hasOtherProblem`.
const RECOVERY_BYTES: usize = r#","recoveredAt":"2026-09-23T12:00:00Z""#.len();
const MAX_TEXT_CHARS: usize = 300;

/// Returns the members by namespace and name. When the outage ends, all have recovered that have
/// no other problem.
pub fn of(issue: &Issue, stored: Vec<IncidentMember>) -> Vec<IncidentMember> {
    let (mut members, ended_at) = (stored, annotations::recovered_at(issue).map(moment::format));
    for member in members
        .iter_mut()
        .filter(|it| it.recovered_at.is_none() && !it.has_other_problem)
    {
        member.recovered_at.clone_from(&ended_at);
    }
    members
}

/// Returns the members of a report, each with what its stored error tells.
pub fn stored(insight: Option<&AIInsight>) -> Vec<IncidentMember> {
    with_errors(&report_with_members(insight))
}

/// Returns the members to write again. They lack the texts of the logs, which can be encrypted.
pub(crate) fn as_written(insight: Option<&AIInsight>) -> Vec<IncidentMember> {
    report_with_members(insight).members
}

fn report_with_members(insight: Option<&AIInsight>) -> IncidentDiagnosis {
    let insight = insight.filter(|it| report::may_have_members(it));
    insight.map(report::stored).unwrap_or_default()
}

pub(crate) fn with_errors(report: &IncidentDiagnosis) -> Vec<IncidentMember> {
    let mut members = report.members.clone();
    for member in &mut members {
        let errors = report.logs().filter_map(|log| Some((log, log.error.as_ref()?)));
        let own = errors.filter(|(_, error)| error.workload == member.resource);
        if let Some((log, error)) = own.min_by_key(|(_, error)| error.superseded) {
            member.error.get_or_insert_with(|| error.message.clone());
            member.calls = named_server(log.error_lines());
        }
    }
    members
}

/// Returns whether the workloads of an incident matter more than its object, which is none of them.
pub fn is_shared(issue: &Issue) -> bool {
    let resource = &issue.spec.resource;
    resource.namespace.is_empty() || opsdeck_api::ResourceRef::is_group_kind(&resource.kind)
}

/// Returns the name and the tag of an image, if that is the suspected change of all members.
pub fn common_image(members: &[IncidentMember]) -> Option<String> {
    let changes = members.iter().filter_map(|it| it.change.as_ref());
    opsdeck_api::member::common_image(changes.map(|it| (it.field.as_str(), it.to.as_deref())))
}

/// Returns the members after a diagnosis. `finding` is None if that has not found the problem.
pub(crate) fn updated(
    issue: &Issue,
    stored: &[IncidentMember],
    finding: Option<&Finding>,
    observation: Observation<'_>,
    own_namespace: &str,
) -> Vec<IncidentMember> {
    let present = finding.map(|it| affected(issue, it)).unwrap_or_default();
    if stored.is_empty() && present.is_empty() {
        return Vec::new();
    }
    let mut members = BTreeMap::from_iter(stored.iter().map(|it| (key(it), it.clone())));
    let (owners, mut failing) = (Owners::new(observation.cluster), BTreeSet::new());
    for (workload, finding) in present.into_iter().zip(finding.into_iter().cycle()) {
        let mut found = member(workload, finding, observation);
        // The tenant of an incident can read its report with kubectl. The store encrypts the cause.
        if [own_namespace, &workload.namespace].contains(&issue.namespace()) {
            found.owner = owners.of(workload).map(str::to_owned);
        } else {
            (found.detail, found.error, found.change) = (None, None, None);
        }
        let id = key(&found);
        if !finding.has_released(workload) {
            failing.insert(id.clone());
        }
        let next = match members.remove(&id) {
            Some(known) if !failing.contains(&id) => known,
            Some(known) => continued(known, found, observation.time),
            None => found,
        };
        members.insert(id, next);
    }
    let unready = unready(issue, observation);
    for (id, member) in &mut members {
        if !failing.contains(id) && !unready.contains(&borrowed_key(member)) {
            recover(member, observation.time);
        }
    }
    within_limit(members.into_values().collect())
}

/// Returns the members of an incident whose problem is not found. Those with another problem do
/// not recover with the incident.
pub(crate) fn without_finding(
    issue: &Issue,
    mut members: Vec<IncidentMember>,
    observation: Observation<'_>,
) -> Vec<IncidentMember> {
    if members.is_empty() {
        return members;
    }
    let failing = failing_otherwise(issue, observation);
    // A failure after the recovery of the incident is a new outage.
    let lasts = annotations::recovered_at(issue).is_none();
    for member in members.iter_mut().filter(|it| it.recovered_at.is_none()) {
        if failing.contains(&borrowed_key(member)) {
            member.has_other_problem |= lasts;
        } else if member.has_other_problem && !is_starting(member, observation) {
            recover(member, observation.time);
        }
    }
    members
}

/// Returns whether all members are down, and at least one has another problem.
pub(crate) fn are_all_down(issue: &Issue, members: &[IncidentMember], observation: Observation<'_>) -> bool {
    let failing = failing_otherwise(issue, observation);
    let fails = |it: &IncidentMember| failing.contains(&borrowed_key(it));
    let is_down = |it: &IncidentMember| it.recovered_at.is_none() && (fails(it) || is_starting(it, observation));
    members.iter().all(is_down) && members.iter().any(|it| it.has_other_problem || fails(it))
}

fn is_starting(member: &IncidentMember, observation: Observation<'_>) -> bool {
    let mut starting = observation.diagnosis.starting.iter();
    starting.any(|it| it.key() == borrowed_key(member))
}

/// Returns a finding about one of the members.
pub(crate) fn any_problem<'a>(members: &[IncidentMember], observation: Observation<'a>) -> Option<&'a Finding> {
    let keys: BTreeSet<_> = members.iter().map(borrowed_key).collect();
    let mut findings = observation.diagnosis.findings.iter().filter(|it| it.is_relevant());
    findings.find(|it| {
        it.affected
            .iter()
            .chain([&it.resource])
            .any(|it| keys.contains(&it.key()))
    })
}

fn recover(member: &mut IncidentMember, now: Timestamp) {
    member.has_other_problem = false;
    member.recovered_at.get_or_insert(moment::format(now));
}

fn borrowed_key(IncidentMember { resource, .. }: &IncidentMember) -> (&str, &str, &str) {
    (&resource.kind, &resource.namespace, &resource.name)
}

/// Returns whether a workload has joined, recovered or failed again, has become more severe, or has
/// another suspected change.
pub(crate) fn have_news(stored: &[IncidentMember], next: &[IncidentMember]) -> bool {
    let state = |it: &IncidentMember| {
        let changed_at = it.change.as_ref().map(|change| change.time.clone());
        let details = (it.severity.clone(), changed_at, it.error.is_some());
        (key(it), it.recovered_at.is_some(), it.has_other_problem, details)
    };
    !stored.iter().map(state).eq(next.iter().map(state))
}

/// Returns nothing for a problem that stays in the namespace of its object.
pub(crate) fn affected<'a>(issue: &Issue, finding: &'a Finding) -> Vec<&'a ResourceRef> {
    let mut all: Vec<_> = finding.foreign_objects().collect();
    if is_shared(issue) {
        all.extend((finding.affected.iter()).filter(|it| it.namespace == finding.resource.namespace));
    }
    all.retain(|it| !it.namespace.is_empty() && (WorkloadKind::is_top_level(&it.kind) || !it.group.is_empty()));
    all
}

fn member(workload: &ResourceRef, finding: &Finding, observation: Observation<'_>) -> IncidentMember {
    let effects = finding.effects.iter().filter(|it| it.resource == *workload);
    let effect = effects.max_by_key(|it| (it.severity, it.fact.is_some()));
    let mut parts = observation.diagnosis.findings.iter();
    let part = parts.find(|it| it.resource == *workload && it.part_of.as_ref() == Some(&finding.resource));
    let change = part.and_then(|it| it.changes.first()).filter(|it| it.blame.is_some());
    let since = effect.and_then(|it| it.failing_since).unwrap_or(observation.time);
    let text = |text: &str| shorten(&clean(text.trim()), MAX_TEXT_CHARS);
    IncidentMember {
        resource: report::resource(workload),
        severity: effect.map_or(Severity::Medium, |it| it.severity).name().to_owned(),
        since: moment::format(since.min(observation.time)),
        cause: effect.map(|it| it.cause.name().to_owned()),
        detail: effect.map(|it| it.detail.edited(text)),
        error: effect.and_then(|it| Some(text(&report::headline(it.fact.as_ref()?)))),
        change: change.map(report::change),
        ..IncidentMember::default()
    }
}

/// Keeps the start and the worst severity of a failure that lasts.
fn continued(known: IncidentMember, found: IncidentMember, now: Timestamp) -> IncidentMember {
    if let Some(recovered_at) = &known.recovered_at {
        // The start of a crash loop can lie before the recovery.
        let since = Some(found.since.clone()).filter(|since| since > recovered_at);
        return IncidentMember {
            since: since.unwrap_or(moment::format(now)),
            ..found
        };
    }
    // Severities are ordered from critical to low.
    let severities = [known.severity, found.severity].into_iter();
    IncidentMember {
        severity: (severities.min_by_key(|it| opsdeck_resources::Severity::from(it.as_str()))).unwrap_or_default(),
        since: known.since.min(found.since),
        error: found.error.or(known.error),
        change: suspected_change(known.change, found.change),
        ..found
    }
}

/// Prefers a later change if the evidence points to it. A rollback is no cause, although the
/// workload can still fail for a moment after it.
fn suspected_change(known: Option<IncidentChange>, found: Option<IncidentChange>) -> Option<IncidentChange> {
    let is_replaced = known.as_ref().zip(found.as_ref()).is_some_and(|(old, new)| {
        let is_rollback = new.field == old.field && new.to == old.from;
        new.time > old.time && new.blame == Some(Blame::Evidence) && !is_rollback
    });
    if is_replaced { found } else { known.or(found) }
}

/// Returns the workloads that are starting, or have any other problem.
fn unready<'a>(issue: &Issue, observation: Observation<'a>) -> BTreeSet<(&'a str, &'a str, &'a str)> {
    let diagnosis = observation.diagnosis;
    let mut all = concerned_by(diagnosis.findings.iter().chain(&diagnosis.unsettled), issue);
    all.extend(diagnosis.starting.iter().map(ResourceRef::key));
    all
}

/// Returns the workloads that are in another outage. One with a milder problem still serves.
fn failing_otherwise<'a>(issue: &Issue, observation: Observation<'a>) -> BTreeSet<(&'a str, &'a str, &'a str)> {
    let findings = observation.diagnosis.findings.iter();
    concerned_by(findings.filter(|it| it.severity >= Severity::High), issue)
}

/// Returns the workloads that have one of these problems, or fail by another root among them.
fn concerned_by<'a>(
    findings: impl Iterator<Item = &'a Finding> + Clone,
    issue: &Issue,
) -> BTreeSet<(&'a str, &'a str, &'a str)> {
    let (root, relevant) = (origin::problem(issue), findings.filter(|it| it.is_relevant()));
    let with_problem = relevant.clone().map(|it| &it.resource);
    let victims = relevant.filter(|other| other.resource != root).flat_map(|other| {
        let fails = |workload: &&ResourceRef| {
            other
                .effects
                .iter()
                .any(|effect| effect.resource == **workload && effect.failing_since.is_some())
        };
        other.affected.iter().filter(fails)
    });
    with_problem.chain(victims).map(ResourceRef::key).collect()
}

/// Keeps one explanation for each namespace, if possible of a workload that is still down. Rows come
/// before details, and the namespaces take turns. So the last workloads of each namespace first lose
/// their error, then their change, and only then their row.
fn within_limit(mut members: Vec<IncidentMember>) -> Vec<IncidentMember> {
    let mut turns = Vec::new();
    for of_namespace in members.chunk_by_mut(|a, b| a.resource.namespace == b.resource.namespace) {
        let speaker = (0..of_namespace.len()).min_by_key(|&rank| {
            let member = &of_namespace[rank];
            (
                member.detail.is_none(),
                member.recovered_at.is_some(),
                member.error.is_none(),
            )
        });
        for (rank, member) in of_namespace.iter_mut().enumerate() {
            if Some(rank) != speaker {
                member.detail = None;
            }
            turns.push((Some(rank) != speaker, rank));
        }
    }
    let mut ranked: Vec<_> = turns.into_iter().zip(members).collect();
    ranked.sort_by_key(|(turn, _)| *turn);
    let (mut bytes, mut kept) = (0, Vec::new());
    for (_, member) in ranked {
        let row = IncidentMember {
            detail: None,
            error: None,
            change: None,
            ..member.clone()
        };
        if bytes + size(&row) > MAX_BYTES {
            break;
        }
        bytes += size(&row);
        kept.push((row, member));
    }
    for with_all_errors in [false, true] {
        for (row, member) in &mut kept {
            let mut detailed = member.clone();
            if !with_all_errors && member.detail.is_none() {
                detailed.error = None;
            }
            let total = bytes - size(row) + size(&detailed);
            if total <= MAX_BYTES {
                (bytes, *row) = (total, detailed);
            }
        }
    }
    let mut rows: Vec<_> = kept.into_iter().map(|(row, _)| row).collect();
    rows.sort_by_cached_key(key);
    rows
}

/// Returns the stored size, which does not grow with a recovery.
fn size(member: &IncidentMember) -> usize {
    let reserved = if member.recovered_at.is_none() {
        RECOVERY_BYTES
    } else {
        0
    };
    json!(member).to_string().len() + reserved
}

fn key(member: &IncidentMember) -> [String; 3] {
    let resource = &member.resource;
    [&resource.namespace, &resource.name, &resource.kind].map(String::clone)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn failing_workload_keeps_the_text() {
        let member = |name: &str| IncidentMember {
            resource: opsdeck_api::ResourceRef::new("Deployment", "shop", name),
            detail: Some(format!("{name} crashes.").into()),
            ..IncidentMember::default()
        };
        let mut members = vec![member("cart"), member("web")];
        members[0].recovered_at = Some("2026-09-23T12:00:00Z".into());
        let details: Vec<_> = within_limit(members).into_iter().map(|it| it.detail).collect();
        assert_eq!(details, [None, Some("web crashes.".into())]);
    }

    #[test]
    fn four_hundred_workloads_keep_their_rows() {
        let member = |number: usize| -> IncidentMember {
            let (namespace, name) = (format!("team-{:02}", number / 20), format!("service-{number:03}"));
            let resource = opsdeck_api::ResourceRef::new("Deployment", &namespace, &name);
            let change = json!({
                "summary": "container logship: image 1.9 → 2.0", "resource": resource, "manager": "argocd-controller",
                "field": "spec.template.spec.containers[logship].image", "time": "2026-09-23T12:00:00Z",
                "from": "registry.example.com/logship:1.9", "to": "registry.example.com/logship:2.0",
            });
            let fields = json!({
                "resource": resource, "owner": namespace, "severity": "critical", "since": "2026-09-23T12:00:00Z",
                "cause": "ApplicationCrash", "detail": "The container crashes.", "change": change,
                "error": "FATAL config: unknown field flush_ms",
            });
            serde_json::from_value(fields).unwrap()
        };
        for (count, rows) in [(200, 200..=200), (400, 400..=400), (1000, 400..=600)] {
            let kept = within_limit((0..count).map(member).collect());
            assert!(rows.contains(&kept.len()), "{} of {count}", kept.len());
            assert!(kept.iter().map(size).sum::<usize>() <= MAX_BYTES);
            assert!(kept.is_sorted_by_key(key));
            let explained = kept.iter().filter(|it| it.detail.is_some() && it.change.is_some());
            assert!(count > 400 || explained.count() == count / 20);
        }
    }

    #[test]
    fn later_change_replaces_unless_it_reverts() {
        let change = |from: &str, to: &str, time: &str| -> Option<IncidentChange> {
            let resource = opsdeck_api::ResourceRef::new("Deployment", "shop", "web");
            let fields = json!({
                "summary": "", "resource": resource, "field": "image",
                "from": from, "to": to, "time": time, "blame": "evidence",
            });
            Some(serde_json::from_value(fields).unwrap())
        };
        let first = change("1.9", "2.0", "2026-09-23T12:00:00Z");
        let [next, rollback] = ["2.1", "1.9"].map(|tag| change("2.0", tag, "2026-09-23T12:05:00Z"));
        assert_eq!(suspected_change(first.clone(), next.clone()), next);
        assert_eq!(suspected_change(first.clone(), rollback), first);
        assert_eq!(suspected_change(first.clone(), None), first);
    }
}
