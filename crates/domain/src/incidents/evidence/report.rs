//! The report of an incident: impact, cause, changes, fix and evidence.
//!
//! A report is JSON in an annotation of the incident's AIInsight. The Issue stays small, and people
//! who change it do not conflict with updates of the evidence.

mod additions;
mod clues;
pub(crate) mod commands;
mod legacy;
pub(crate) mod mentions;
mod phrases;

pub use self::{
    additions::{Additions, Told, headline, main_lines},
    clues::{checks, clues, stored_clue},
    phrases::phrases,
};
pub(crate) use self::{
    clues::stored_check,
    legacy::{command_namespaces, parse_resource},
    phrases::encode_slots,
};
use super::{commits, errors, graph, measure::NO_DATA, members};
use crate::{
    formats::text::{clean, shorten},
    incidents::{
        alerts::stored,
        record::{annotations, changes, origin},
    },
    storage::{
        stored::{RecordKind, keys},
        wire,
    },
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{
    ResourceRef,
    dependency::PathStep,
    diagnosis::{
        Blame, Certainty, EvidenceOrigin, IncidentChange, IncidentDiagnosis, IncidentEvidence, IncidentPod,
        KubernetesEvent, ReplicaCount, SuggestedFix,
    },
    graph::IncidentGraph,
    insight::QuotedEvidence,
    member::IncidentMember,
};
use opsdeck_diagnosis::{
    Change, Cluster, Command, EventSummary, Evidence, Finding, FirstError, PodState, Situation, is_same_error,
};
use opsdeck_resources::{AIInsight, Issue, Typed as _, moment};
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};
use std::mem;

pub(crate) const RECORD: RecordKind<IncidentDiagnosis> = RecordKind::new(keys::REPORT, 1, 200 * 1024);
pub const INSIGHT_SUFFIX: &str = "-insight";
/// Annotation with the [`digest`] of the reported finding.
pub(crate) const DIGEST: &str = "opsdeck.io/report-digest";
/// The digest of a report without a valid signature. No finding has it, so the report is replaced.
pub(crate) const UNVERIFIED: &str = "unverified";
const WRITTEN_AT: &str = "opsdeck.io/report-written-at";

/// Limits the writes, because some facts change with each restart of a container.
const MIN_UPDATE_INTERVAL: SignedDuration = SignedDuration::from_secs(30);
/// People watch the workloads of a shared incident recover one by one.
const MIN_MEMBERS_INTERVAL: SignedDuration = SignedDuration::from_secs(5);
const MAX_EVIDENCE: usize = 5;
const MAX_EVENTS: usize = 10;
pub(crate) const MAX_AFFECTED: usize = 20;
const MAX_TEXT_CHARS: usize = 1500;
const MAX_NAME_CHARS: usize = 253;
const MAX_LINE_CHARS: usize = 400;
/// The start of a quote by which its line is found.
const QUOTE_BYTES: usize = 60;

/// Returns the name of the AIInsight that has the report of an incident.
pub fn insight_name(issue: &Issue) -> String {
    format!("{}{INSIGHT_SUFFIX}", issue.name())
}

/// Returns false if a report certainly has no members, which saves parsing it.
pub fn may_have_members(insight: &AIInsight) -> bool {
    insight
        .annotation(keys::REPORT)
        .is_some_and(|text| text.contains(r#""members":"#))
}

/// Returns the report of an incident with its changes. Empty for incidents of the operator.
pub fn of(issue: &Issue, insight: Option<&AIInsight>) -> IncidentDiagnosis {
    let mut report = insight.map(stored).unwrap_or_default();
    // An alert without a workload has no insight.
    if origin::is_from_alert(issue) {
        (report.cause, report.mentions) = (stored::text(issue).into(), None);
    }
    let in_git = insight.and_then(commits::stored).unwrap_or_default();
    IncidentDiagnosis {
        changes: changes::stored(issue).iter().map(change).collect(),
        commits: in_git.commits,
        commit_notice: in_git.notice,
        members: Vec::new(),
        alerts: stored::alerts(issue),
        alert_count: stored::count(issue),
        gone_since: annotations::recovered_at(issue)
            .map(moment::format)
            .or(report.gone_since),
        graph: (report.graph).and_then(|it| graph::with_views(it, &wire::resource(&issue.spec.resource))),
        ..report
    }
}

/// Returns the deciding fact, which the page quotes. Of a log, that is one line.
pub fn deciding_line(report: &IncidentDiagnosis) -> &str {
    let mut lines = report.logs().filter_map(|log| log.lines.get(log.deciding_line?));
    let line = match report.evidence.first() {
        Some(fact) if fact.origin.is_some_and(|origin| origin != EvidenceOrigin::Log) => return fact.text.trim(),
        Some(fact) if fact.origin.is_some() => {
            // The stored line can be of an earlier cause, and a quote can lack the end of its line.
            let first = fact.text.lines().next().unwrap_or_default().trim();
            let start = &first[..first.floor_char_boundary(QUOTE_BYTES)];
            lines.find(|line| line.contains(start) && line.len() <= MAX_LINE_CHARS)
        }
        _ => lines.next(),
    };
    (line.or(report.evidence.first().map(|fact| &fact.text))).map_or("", |line| line.trim())
}

/// Returns the deciding fact, the clues that add something to it, and the error of `subject` with
/// its frames, each as a paragraph.
pub fn quoted_facts(report: &IncidentDiagnosis, subject: &ResourceRef) -> String {
    let mut facts = vec![deciding_line(report).to_owned()];
    facts.extend(
        Additions::of_report(report)
            .clues
            .iter()
            .map(|clue| headline(&clue.text)),
    );
    if let Some(log) = report.main_error(subject) {
        let quotes = [log.title(), log.error.as_ref().map(|error| error.message.as_str())];
        let is_repeated = |fact: &String| quotes.iter().flatten().any(|quote| is_same_error(fact, quote));
        if log.trace.is_some() || !facts.iter().any(is_repeated) {
            facts.retain(|fact| !is_repeated(fact));
            facts.push(log.summary().join("\n"));
        }
    }
    facts.join("\n\n").trim().to_owned()
}

/// Returns the facts from logs and the other facts, as the status of an insight quotes them.
pub(crate) fn quotes(facts: &[IncidentEvidence]) -> (String, String) {
    let (mut logs, mut others) = (String::new(), String::new());
    for IncidentEvidence {
        source,
        time,
        text,
        origin,
        ..
    } in facts.iter().cloned()
    {
        let quotes = if origin == Some(EvidenceOrigin::Log) {
            &mut logs
        } else {
            &mut others
        };
        *quotes += &format!("\n\n{}", QuotedEvidence { source, time, text });
    }
    (logs.trim_start().to_owned(), others)
}

/// Returns the report of a finding that has no incident, with its changes.
pub fn of_finding(finding: &Finding, cluster: &Cluster, now: Timestamp) -> IncidentDiagnosis {
    let mut report = IncidentDiagnosis {
        changes: finding.changes.iter().map(change).collect(),
        graph: graph::of_finding(finding, now),
        ..report(finding, cluster, now)
    };
    let found = &finding.situation.errors;
    report.set_logs(errors::updated(&report, found, &finding.resource.namespace));
    errors::read_traces(&mut report);
    report
}

/// Returns the report of an insight. It lacks the changes, which are part of the Issue.
pub fn stored(insight: &AIInsight) -> IncidentDiagnosis {
    legacy::convert(insight, read(insight))
}

/// Returns whether the annotation has members that [`stored`] drops. They can name other
/// namespaces.
pub(crate) fn has_stale_members(insight: &AIInsight) -> bool {
    read(insight).is_some_and(|mut report| legacy::drop_stale_members(&mut report))
}

/// The mark of an unverified report becomes a part of it, so that the signature of a new graph
/// does not remove the mark.
fn read(insight: &AIInsight) -> Option<IncidentDiagnosis> {
    let mut report = RECORD.read(insight).ok().flatten()?;
    if !is_verified(insight) {
        report.fix.iter_mut().for_each(|fix| fix.unverified = true);
        report.link = None;
        // They would appear in the lists of other namespaces.
        report.members.clear();
        report.retain_logs(|log| log.namespace == insight.namespace());
    }
    Some(report)
}

pub(crate) fn is_verified(insight: &AIInsight) -> bool {
    insight.annotation(DIGEST) != Some(UNVERIFIED)
}

/// Returns the annotations that store the report of a finding. `next_graph` gets the stored graph,
/// and returns None to keep it.
pub(crate) fn annotations(
    home: &str,
    insight: Option<&AIInsight>,
    finding: &Finding,
    members: Vec<IncidentMember>,
    cluster: &Cluster,
    now: Timestamp,
    next_graph: impl FnOnce(Option<&IncidentGraph>) -> Option<IncidentGraph>,
) -> Option<Value> {
    let earlier = insight.map(stored).unwrap_or_default();
    let mut report = IncidentDiagnosis {
        members,
        ..report(finding, cluster, now)
    };
    report.set_logs(errors::updated(&earlier, &finding.situation.errors, home));
    keep_warnings(&mut report, &earlier, &finding.resource.namespace);
    report.graph = next_graph(earlier.graph.as_ref()).or(earlier.graph);
    let mut annotations = to_annotations(insight, &report, &digest(finding), now)?;
    annotations[keys::REPORT_SLOTS] = phrases::slots_of_finding(finding).into();
    Some(annotations)
}

/// Adds the stored warnings that have expired. The redaction knows the namespace of an event only
/// from the pods beside it, so this is limited to the reports about one namespace.
fn keep_warnings(report: &mut IncidentDiagnosis, earlier: &IncidentDiagnosis, namespace: &str) {
    if earlier.pods.iter().any(|pod| pod.namespace != namespace) {
        return;
    }
    for warning in earlier.events.iter().filter(|event| event.warning) {
        let is_new = report.events.iter().all(|event| event.reason != warning.reason);
        if is_new && report.events.len() < MAX_EVENTS {
            report.events.push(warning.clone());
        }
    }
    report.events.sort_by(|a, b| b.time.cmp(&a.time));
}

/// Returns the annotations that keep the stored cause, and take only the replicas, the pods, the
/// members and new errors from a finding. None if these are no news, or are not due.
pub(crate) fn with_present(
    insight: &AIInsight,
    finding: &Finding,
    members: Vec<IncidentMember>,
    now: Timestamp,
) -> Option<Value> {
    let (mut report, found) = (read(insight)?, &finding.situation.errors);
    let mut present = of_situation(&finding.situation, now);
    // The pods tell the redaction which of the stored events are foreign.
    let mut pods = report.pods.iter().chain(&present.pods);
    if pods.any(|pod| pod.namespace != finding.resource.namespace) {
        present.pods.clone_from(&report.pods);
    }
    let has_new_errors = has_due_errors(insight, &report, found, now);
    let has_new_state = (present.replicas, &present.pods) != (report.replicas, &report.pods);
    let has_new_members = members::have_news(&report.members, &members) && may_update_members(insight, now);
    let is_due = has_new_errors || has_new_members || (has_new_state && may_update(insight, now));
    if !is_due {
        return None;
    }
    if has_new_errors {
        report.set_logs(errors::updated(&report, found, insight.namespace()));
    }
    let is_gone = |pod: &IncidentPod| present.pods.iter().all(|other| other.name != pod.name);
    if report.pods.iter().any(is_gone)
        && let Some(fix) = report.fix.as_mut().filter(|fix| fix.read_only)
    {
        // Such a command shows the log or the state of a pod.
        fix.command = None;
    }
    (report.replicas, report.pods, report.members) = (present.replicas, present.pods, members);
    report.updated_at = present.checked_at;
    to_annotations(Some(insight), &report, "", now)
}

/// Returns the annotation with the graph that `next_graph` returns for the stored one. The time of
/// the report stays, so that a graph delays no new evidence.
pub(crate) fn with_graph(
    insight: &AIInsight,
    next_graph: impl FnOnce(Option<&IncidentGraph>) -> Option<IncidentGraph>,
) -> Option<Value> {
    let mut report = read(insight)?;
    report.graph = Some(next_graph(report.graph.as_ref())?);
    let text = RECORD.write(insight, &report).ok()?;
    Some(json!({keys::REPORT: text, DIGEST: insight.annotation(DIGEST)}))
}

/// Returns whether the members of a report may be written before the rest is due.
pub(crate) fn may_update_members(insight: &AIInsight, now: Timestamp) -> bool {
    written_at(insight).is_none_or(|written_at| now.duration_since(written_at) >= MIN_MEMBERS_INTERVAL)
}

/// Returns the annotations that store the present replicas, the members and a lack of data, if
/// they are new.
pub(crate) fn with_replicas(
    insight: &AIInsight,
    situation: &Situation,
    missing_data: Option<&str>,
    next_members: impl FnOnce(&[IncidentMember]) -> Vec<IncidentMember>,
    now: Timestamp,
) -> Option<Value> {
    let mut report = read(insight)?;
    let members = next_members(&report.members);
    let has_new_members = members::have_news(&report.members, &members);
    report.members = members;
    let replicas = of_situation(situation, now).replicas;
    let is_new = mem::replace(&mut report.replicas, replicas) != report.replicas;
    let noted = report.evidence.pop_if(|fact| NO_DATA.contains(&fact.text.as_str()));
    let is_new = is_new || has_new_members || noted.is_some() != missing_data.is_some();
    report.evidence.extend(missing_data.map(|text| IncidentEvidence {
        source: "Opsdeck".into(),
        text: text.into(),
        ..IncidentEvidence::default()
    }));
    report.updated_at = Some(moment::format(now));
    // No finding has the empty digest, so the next one writes the report again.
    is_new.then(|| to_annotations(Some(insight), &report, "", now))?
}

/// Returns the annotations with the next members, or None if they have no news.
pub(crate) fn with_members(
    insight: &AIInsight,
    next_members: impl FnOnce(Vec<IncidentMember>) -> Vec<IncidentMember>,
    now: Timestamp,
) -> Option<Value> {
    let mut report = read(insight)?;
    let members = next_members(report.members.clone());
    if !members::have_news(&report.members, &members) {
        return None;
    }
    (report.members, report.updated_at) = (members, Some(moment::format(now)));
    to_annotations(Some(insight), &report, "", now)
}

/// Returns whether a finding says more than the stored report, and may be written already.
/// `changed_at` is the last change of the cause, or the last relapse.
pub(crate) fn is_outdated(
    insight: &AIInsight,
    finding: &Finding,
    changed_at: Option<Timestamp>,
    now: Timestamp,
) -> bool {
    let found = &finding.situation.errors;
    if !found.is_empty() && read(insight).is_some_and(|stored| has_due_errors(insight, &stored, found, now)) {
        return true;
    }
    let is_from_before = changed_at.is_some() && written_at(insight) <= changed_at;
    (is_from_before || may_update(insight, now))
        && (insight.annotation(DIGEST) != Some(digest(finding).as_str()) || has_new_clues(insight, finding, now))
}

/// Beside a cause that is shown, clues are not worth a write of their own.
fn has_new_clues(insight: &AIInsight, finding: &Finding, now: Timestamp) -> bool {
    let age = written_at(insight).map_or(SignedDuration::MAX, |at| now.duration_since(at));
    finding.certainty != Certainty::Shown && read(insight).is_some_and(|stored| clues::have_news(&stored, finding, age))
}

/// Returns whether the stored report has another digest, and may be written already.
pub(crate) fn is_due(insight: &AIInsight, digest: &str, now: Timestamp) -> bool {
    may_update(insight, now) && insight.annotation(DIGEST) != Some(digest)
}

/// Returns None if the report cannot be stored. `insight` is None for a new one.
pub(crate) fn to_annotations(
    insight: Option<&AIInsight>,
    report: &IncidentDiagnosis,
    digest: &str,
    now: Timestamp,
) -> Option<Value> {
    let previous = insight.and_then(|insight| insight.annotation(keys::REPORT));
    let text = RECORD.encode(previous, report).ok()?;
    Some(json!({keys::REPORT: text, DIGEST: digest, WRITTEN_AT: moment::format(now)}))
}

fn written_at(insight: &AIInsight) -> Option<Timestamp> {
    insight.annotation(WRITTEN_AT).and_then(moment::parse)
}

/// A rollback can delete the pod at any moment, so a new error does not wait. Those of other
/// namespaces do: without the signing key they are never stored, and would be news in each pass.
pub(crate) fn has_due_errors(
    insight: &AIInsight,
    stored: &IncidentDiagnosis,
    found: &[FirstError],
    now: Timestamp,
) -> bool {
    let is_own = |error: &FirstError| error.container.namespace == insight.namespace();
    let is_due = may_update(insight, now) || found.iter().any(|error| is_own(error) && errors::is_new(stored, error));
    is_due && errors::have_news(stored, found)
}

fn may_update(insight: &AIInsight, now: Timestamp) -> bool {
    written_at(insight).is_none_or(|written_at| now.duration_since(written_at) >= MIN_UPDATE_INTERVAL)
}

fn digest(finding: &Finding) -> String {
    let conclusion = json!([
        finding.cause,
        finding.certainty,
        finding.detail,
        finding.fix,
        finding.affected,
        finding.link
    ]);
    digest_of(&conclusion, &finding.situation)
}

/// Identifies what a report says. New log lines and repeated events are no reason to write,
/// because there are always more of them.
pub(crate) fn digest_of(conclusion: &Value, situation: &Situation) -> String {
    let pods: Vec<_> = situation.pods.iter().map(|pod| (&pod.name, pod.restarts)).collect();
    let has_warning = situation.events.iter().any(|event| event.is_warning);
    let facts = json!([conclusion, situation.replicas, pods, has_warning, situation.logs.len()]);
    hex::encode(&Sha256::digest(facts.to_string())[..8])
}

/// Returns a report with only the replicas, pods and events.
pub(crate) fn of_situation(situation: &Situation, now: Timestamp) -> IncidentDiagnosis {
    IncidentDiagnosis {
        checked_at: Some(moment::format(now)),
        replicas: (situation.replicas).map(|(ready, desired)| ReplicaCount { ready, desired }),
        pods: situation.pods.iter().map(pod).collect(),
        events: situation.events.iter().map(event).collect(),
        ..IncidentDiagnosis::default()
    }
}

fn facts(finding: &Finding) -> impl Iterator<Item = &Evidence> {
    let facts = finding.evidence.iter().filter(|fact| !fact.text.trim().is_empty());
    facts.take(MAX_EVIDENCE)
}

fn report(finding: &Finding, cluster: &Cluster, now: Timestamp) -> IncidentDiagnosis {
    let mut report = IncidentDiagnosis {
        cause: shorten(finding.detail.trim(), MAX_TEXT_CHARS),
        confidence: ((f64::from(finding.confidence) * 100.0).round() / 100.0).into(),
        cause_name: Some(finding.cause.name().to_owned()),
        certainty: Some(finding.certainty),
        revision: finding.revision,
        fix: finding.fix.as_ref().map(|fix| SuggestedFix {
            text: shorten(&fix.text, MAX_TEXT_CHARS),
            // A part of a command is of no use.
            command: fix
                .command
                .as_ref()
                .map(ToString::to_string)
                .filter(|command| command.len() <= MAX_TEXT_CHARS),
            read_only: fix.is_read_only(),
            opens_editor: fix.command.as_ref().is_some_and(Command::opens_editor),
            unverified: false,
        }),
        link: finding.link.clone(),
        evidence: facts(finding).map(evidence).collect(),
        clues: clues(finding),
        ruled_out: checks(finding),
        inconclusive: finding.inconclusive.iter().map(stored_check).collect(),
        affected: finding.affected.iter().take(MAX_AFFECTED).map(resource).collect(),
        affected_count: finding.affected.len(),
        path: finding.path.iter().cloned().map(step).collect(),
        ..of_situation(&finding.situation, now)
    };
    // A restart only loads what has changed elsewhere.
    let is_explained = match finding.changes.first() {
        Some(change) if change.is_restart() => false,
        change => finding.certainty == Certainty::Shown || change.is_some_and(|it| it.blame == Some(Blame::Evidence)),
    };
    if !is_explained {
        report.unread.clone_from(&finding.situation.unread);
    }
    report.mentions = mentions::find(&report, cluster);
    if let Some(fix) = &finding.fix {
        report.command_facts = commands::facts(&report, fix.command.as_ref(), &fix.quoted_creations);
    }
    report
}

fn step(mut step: PathStep) -> PathStep {
    let objects = step.depends_on.iter_mut().chain([&mut step.resource]);
    let names = objects.flat_map(|it| [&mut it.kind, &mut it.namespace, &mut it.name]);
    names
        .chain(&mut step.field)
        .for_each(|text| *text = shorten(&clean(text), MAX_NAME_CHARS));
    step
}

pub(crate) fn change(change: &Change) -> IncidentChange {
    IncidentChange {
        summary: change.summary(),
        resource: resource(&change.resource),
        field: change.field.to_string(),
        from: change.from.clone(),
        to: change.to.clone(),
        time: change.time.map(moment::format),
        manager: change.manager.clone(),
        reason: change.reason.clone(),
        blame: change.blame,
        protects: change.protects,
    }
}

pub(crate) fn resource(resource: &opsdeck_diagnosis::ResourceRef) -> ResourceRef {
    ResourceRef {
        kind: line(&resource.kind),
        name: line(&resource.name),
        namespace: line(&resource.namespace),
    }
}

pub(crate) fn evidence(fact: &Evidence) -> IncidentEvidence {
    IncidentEvidence {
        source: line(&fact.source),
        text: shorten(&clean(&fact.text), MAX_TEXT_CHARS),
        time: fact.time.map(moment::format),
        origin: Some(fact.origin),
        object: Some(resource(&fact.object)),
    }
}

pub(crate) fn pod(pod: &PodState) -> IncidentPod {
    IncidentPod {
        namespace: line(&pod.namespace),
        name: line(&pod.name),
        ready: pod.is_ready,
        status: line(&pod.status),
        restarts: pod.restarts,
        node: pod.node.as_deref().map(line),
    }
}

fn event(event: &EventSummary) -> KubernetesEvent {
    KubernetesEvent {
        object: line(&event.object),
        reason: line(&event.reason),
        message: line(&event.message),
        warning: event.is_warning,
        count: event.count,
        time: event.time.map(moment::format),
    }
}

/// Masks a text and then cuts it, because a cut credential would not be recognized.
fn line(text: &str) -> String {
    shorten(&clean(text), MAX_LINE_CHARS)
}
