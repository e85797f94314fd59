//! The panels with the details of the diagnosis: changes, evidence and earlier incidents.

use crate::{
    components::{
        installation::diagnosis::origin,
        text::{
            copy::Command,
            format::{capitalize, plural, resource_label},
            link::{href, is_workload, object_href, optional_link, resource_href, resource_link, state_href},
            time::{Ago, Clock, DateTime, format_age, parse_time, time_view},
        },
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    Query, ResourceRef,
    diagnosis::{Blame, IncidentDiagnosis, IncidentEvidence, IncidentPod, KubernetesEvent, NoRevert, Origin},
    incident::IncidentItem,
    stored_log::IncidentLog,
};

/// The API server shortens `generateName` to this length before it adds the random suffix.
const MAX_POD_PREFIX_BYTES: usize = 58;

/// Returns the time of the recording that an incident is from. No time passes in a recording.
pub(super) fn recorded_at(diagnosis: &IncidentDiagnosis) -> Option<i64> {
    parse_time(diagnosis.checked_at.as_ref()?).filter(|_| origin() == Origin::Recording)
}

pub(super) fn changes_panel(incident: &IncidentItem, diagnosis: &IncidentDiagnosis) -> AnyView {
    let revision = (diagnosis.revision).map(|revision| tr_format!("revision {}", revision) + " · ");
    let changes = diagnosis.changes.iter().map(|change| {
        let time = change.time.as_deref().unwrap_or_default();
        let when = parse_time(time).map(|at| match recorded_at(diagnosis) {
            Some(end) => time_view(at, move || tr_format!("{} before the recording", format_age(end - at))),
            None => view! { <Ago at=time /> },
        });
        let by = change.manager.as_ref().map(|manager| tr_format!(", by {}", manager));
        let blame =
            (change.blame == Some(Blame::Time)).then(|| tr("Only the timing points to this change.").to_owned());
        let reason = change
            .reason
            .as_ref()
            .map(|reason| tr_format!("Stated reason: {}", reason));
        let remarks = blame
            .into_iter()
            .chain(reason)
            .map(|remark| view! { <p class="dim">{remark}</p> });
        let remarks: Vec<_> = remarks.collect();
        let object = (change.resource != incident.resource).then(|| resource_label(&change.resource) + ": ");
        let value = |value: &Option<String>, sign: &str| value.as_ref().map(|value| format!("{sign} {value}"));
        let (from, to) = (value(&change.from, "-"), value(&change.to, "+"));
        view! {
            <li>
                <p>{object} <b>{change.summary.to_string()}</b> {when.map(|when| view! { ", " {when} })} {by}</p>
                {remarks}
                <pre class="quote">
                    {change.field.clone()} {from.map(|line| view! { <del>{line}</del> })}
                    {to.map(|line| view! { <ins>{line}</ins> })}
                </pre>
            </li>
        }
    });
    let mut rows = Vec::new();
    for commit in &diagnosis.commits {
        let id = commit.short_id().to_owned();
        let link = view! { <a class="go" href=commit.url.clone() rel="external noreferrer">{id}</a> };
        let time = commit.by_time_alone.then(|| tr("suspected from timing alone"));
        let no_revert = commit.no_revert.map(|reason| match reason {
            NoRevert::Later => tr("no revert: it came after the problem began"),
            NoRevert::Protects => tr("no revert: that would reopen access"),
            NoRevert::Secret => tr("no revert: it has changed a Secret"),
            NoRevert::Untraced => tr("no revert: Opsdeck cannot follow the value to its line"),
        });
        let mut by = tr_format!(", by {}", commit.author.as_str());
        by.extend(time.into_iter().chain(no_revert).map(|note| format!(" ({note})")));
        rows.push(view! { <li><p>{link} " " <b>{commit.title.clone()}</b> {by}</p></li> });
    }
    rows.extend(changes);
    for unread in &diagnosis.unread {
        let text = tr_format!(
            "Opsdeck could not see whether a {} changed: the chart value {} allows that.",
            unread.kind,
            unread.value
        );
        rows.push(view! { <li><p class="warn">{text}</p></li> });
    }
    if let Some(notice) = &diagnosis.commit_notice {
        rows.push(view! { <li><p class="dim">{notice.to_string()}</p></li> });
    }
    let body = match rows.len() {
        0 => view! { <p class="dim">{tr("Opsdeck knows of no change that explains this problem.")}</p> },
        _ => items(rows),
    };
    let all = view! { <a class="go" href=href("/changes?since=1h")>{tr("All changes")}</a> };
    panel(tr("What changed"), view! { {revision} {all} }, body)
}

/// Empty for the first incident of a cause and an object.
pub(super) fn earlier_panel(incident: &IncidentItem, diagnosis: &IncidentDiagnosis) -> Option<AnyView> {
    let mut rows = Vec::new();
    for earlier in &diagnosis.earlier {
        let name = earlier.name.as_str();
        let link =
            view! { <a class="go" href=object_href("/incidents", &incident.namespace, name)>{name.to_owned()}</a> };
        let note = view! { {link} ", " <Ago at=earlier.resolved_at.as_str() /> };
        rows.push(row(false, tr("Resolved"), note, earlier.resolution.as_str()));
    }
    (!rows.is_empty()).then(|| panel(tr("Earlier incidents"), ().into_any(), items(rows)))
}

pub(super) fn evidence_panel(resource: &ResourceRef, diagnosis: &IncidentDiagnosis) -> Option<AnyView> {
    let mut affected: Vec<_> = diagnosis.affected.iter().map(affected).collect();
    let more = diagnosis.affected_count.saturating_sub(affected.len());
    affected.extend((more > 0).then(|| view! { <li>{tr_format!("{} more", more)}</li> }));
    let facts = diagnosis.evidence.iter();
    // For a Service or a node, the pods are those of the affected workloads.
    let pods = diagnosis.pods.iter().map(|it| {
        let owner = owner_of(&it.namespace, &it.name, diagnosis.affected.iter().cloned());
        let owner = owner.filter(|_| !is_workload(resource));
        pod(it, owner.as_ref().unwrap_or(resource), &resource.namespace)
    });
    let lists = [
        (tr("Facts"), facts.map(|item| view! { <li>{fact(item)}</li> }).collect()),
        (tr("Affected objects"), affected),
        (tr("Pods"), pods.collect()),
        (tr("Events"), diagnosis.events.iter().map(event).collect()),
    ];
    let lists = lists.into_iter().filter(|(_, rows)| !rows.is_empty());
    let mut parts: Vec<_> = lists
        .map(|(title, rows)| view! { <h3>{title}</h3> {items(rows)} })
        .collect();
    if diagnosis.log.is_some() {
        parts.push(view! { <h3 id="stored-log">{tr("Log")}</h3> });
    }
    parts.extend(diagnosis.logs().map(log));
    if parts.is_empty() && diagnosis.certainty.is_none() {
        return None;
    }
    let note = view! { {tr("as of ")} <DateTime at=diagnosis.checked_at.clone().unwrap_or_default() /> };
    let cause = view! { <h3>{tr("Diagnosis at that time")}</h3> <p class="pre">{diagnosis.cause.clone()}</p> };
    Some(panel(tr("Evidence"), note, view! { {cause} {parts} }))
}

fn fact(fact: &IncidentEvidence) -> AnyView {
    view! {
        <div class="fact">
            <p class="dim">{capitalize(&fact.source)} {time_of_day(fact.time.as_deref())}</p>
            <pre class="quote">{fact.text.clone()}</pre>
        </div>
    }
}

/// Links to the page of an object, or else to its incidents.
fn affected(resource: &ResourceRef) -> AnyView {
    if resource_href(resource).is_some() {
        return view! { <li>{resource_link(resource)}</li> };
    }
    let query = Query::default().with("q", &resource.name).with("snoozed", "all");
    view! { <li><a class="go" href=href(&query.on("/incidents"))>{resource_label(resource)}</a></li> }
}

/// Renders a pod of the workload `owner`. Its namespace is named unless it is `within`.
pub(crate) fn pod(pod: &IncidentPod, owner: &ResourceRef, within: &str) -> AnyView {
    let name = if pod.namespace == within {
        pod.name.clone()
    } else {
        format!("{}/{}", pod.namespace, pod.name)
    };
    let ready = if pod.ready { tr("ready") } else { tr("not ready") };
    let restarts = plural(pod.restarts.max(0) as u64, "restart", "restarts");
    let node = pod.node.as_deref().filter(|node| !node.is_empty()).map(|node| {
        let page = resource_href(&ResourceRef::new("Node", "", node));
        view! { {tr(", on node ")} {optional_link(page, node.to_owned())} }
    });
    view! {
        <li class=if pod.ready { "marked" } else { "marked bad" }>
            <p><b>{optional_link(pod_href(pod, owner), name)}</b></p>
            <p>{format!("{}, {ready}, {restarts}", pod.status)} {node}</p>
        </li>
    }
}

/// Returns the URL of the state of a pod. None unless `owner` is a workload of its namespace.
pub(crate) fn pod_href(pod: &IncidentPod, owner: &ResourceRef) -> Option<String> {
    let has_page = is_workload(owner) && owner.namespace == pod.namespace;
    has_page.then(|| state_href(owner, &ResourceRef::new("Pod", &pod.namespace, &pod.name)))
}

/// Returns the workload of a pod among `workloads`. Controllers name pods after their workload.
pub(super) fn owner_of(
    namespace: &str,
    pod: &str,
    workloads: impl Iterator<Item = ResourceRef>,
) -> Option<ResourceRef> {
    let is_owner = |it: &ResourceRef| {
        let prefix = format!("{}-", it.name);
        let prefix = prefix.get(..MAX_POD_PREFIX_BYTES).unwrap_or(prefix.as_str());
        is_workload(it) && it.namespace == namespace && pod.starts_with(prefix)
    };
    workloads.filter(is_owner).max_by_key(|it| it.name.len())
}

fn event(event: &KubernetesEvent) -> AnyView {
    let note = view! { {format!("{} × {}", event.count, event.object.as_str())} {time_of_day(event.time.as_deref())} };
    row(event.warning, event.reason.as_str(), note, event.message.as_str())
}

fn row(is_bad: bool, title: &str, note: AnyView, detail: &str) -> AnyView {
    let class = if is_bad { "marked bad" } else { "marked" };
    view! {
        <li class=class>
            <p><b>{title.to_owned()}</b> " " <span class="dim">{note}</span></p>
            <p>{detail.to_owned()}</p>
        </li>
    }
}

fn log(log: &IncidentLog) -> AnyView {
    let [namespace, pod, container] = [&log.namespace, &log.pod, &log.container];
    let lines = &log.lines;
    let deciding = log.deciding_line;
    let rows = lines.iter().zip(0..).map(|(line, position)| {
        let line = format!("{line}\n");
        match deciding == Some(position) {
            true => view! { <mark>{line}</mark> },
            false => line.into_any(),
        }
    });
    let (run, flag) = match log.previous {
        true => (tr(", before its last restart"), " --previous"),
        false => ("", ""),
    };
    let total = log.total_lines;
    // Names in a recording can contain anything, and the cluster of a recording may be gone.
    let command = (origin() == Origin::Cluster && !log.pod_deleted)
        .then(|| format!("kubectl -n {namespace} logs {pod} -c {container}{flag}"));
    view! {
        <p class="dim">{tr_format!("Container {} of pod {}{}: {} of {} lines", container, pod, run, lines.len(), total)}</p>
        <div class="log" role="group" aria-label=tr("Log") tabindex="0">
            <pre class="quote">{rows.collect::<Vec<_>>()}</pre>
        </div>
        {command.map(|command| view! { <Command text=command /> })}
    }
}

fn time_of_day(at: Option<&str>) -> Option<AnyView> {
    let (clock, at) = (Clock::current(), parse_time(at?)?);
    Some(view! { ", " {time_view(at, move || clock.time_of_day(at))} })
}

pub(crate) fn items(rows: Vec<AnyView>) -> AnyView {
    view! { <ul class="found">{rows}</ul> }
}

pub(crate) fn panel(title: &'static str, note: AnyView, body: AnyView) -> AnyView {
    view! {
        <section class="panel" aria-label=title>
            <header>
                <h2>{title}</h2>
                <span class="dim">{note}</span>
            </header>
            <div class="body findings">{body}</div>
        </section>
    }
}
