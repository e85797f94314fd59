//! The panels with the result of the diagnosis: impact, cause, changes and evidence.
//!
//! The result is read as a JSON value, because its derived parser would enlarge the bundle.

use crate::{
    components::{
        copy::Command,
        diagnosis::origin,
        field::{count, is_true, list, parse, text},
        format::{capitalize, format_certainty, plural, resource_label},
        link::{external_link, href, is_workload, object_href, resource_link},
        time::{Ago, Clock, DateTime, format_age, parse_time, time_view},
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    Query, ResourceRef,
    diagnosis::Origin,
    incident::{ALERT_CAUSE, IncidentItem, SLO_CAUSE, Stage},
};
use serde_json::Value;

/// Tells the effect of an open incident: "0 of 1 replicas ready for 6 min".
pub(super) fn impact(incident: &IncidentItem, diagnosis: &Value, is_fix_applied: bool) -> AnyView {
    let alerts = list(diagnosis, "/alerts");
    let is_firing = alerts.iter().any(|alert| alert["endsAt"].is_null());
    let are_all_listed = !alerts.is_empty() && count(diagnosis, "/alertCount") <= alerts.len() as u64;
    if incident.cause == ALERT_CAUSE && are_all_listed && !is_firing {
        return tr("The alerts have ended.").into_any();
    }
    let status = &incident.status;
    if let Some(at) = status.ended_at.clone() {
        let alerts = is_firing.then(|| tr(" Alerts are still firing."));
        return view! { {tr("The problem went away ")} <Ago at=at /> "." {alerts} };
    }
    let fix = match status.stage {
        Stage::Applying if is_fix_applied => tr("Fix applied. "),
        Stage::Applying => tr("Fix in progress. "),
        _ => "",
    };
    let [ready, desired] = ["/replicas/ready", "/replicas/desired"].map(|pointer| count(diagnosis, pointer));
    let effect = match incident.cause.as_str() {
        _ if ready < desired => tr_format!("{} of {} replicas ready", ready, desired),
        ALERT_CAUSE => tr("Alerts have been firing").to_owned(),
        SLO_CAUSE => tr("The error budget has been at risk").to_owned(),
        _ => tr_format!("{} has had this problem", resource_label(&incident.resource)),
    };
    let (clock, recorded_at) = (Clock::current(), recorded_at(diagnosis));
    let start = parse_time(status.relapsed_at.as_ref().unwrap_or(&status.began_at));
    // If the start is unknown, it is the time of the recording.
    let duration = start.filter(|start| recorded_at != Some(*start)).map(|start| {
        let length = move || format_age(recorded_at.unwrap_or_else(|| clock.now()) - start);
        view! { " " {time_view(start, move || tr_format!("for {}", length()))} }
    });
    let others = match count(diagnosis, "/affectedCount") {
        0 if desired > 0 && ready >= desired => tr_format!(" {} of {} replicas are ready.", ready, desired),
        0 => String::new(),
        others => tr_format!(" It affects {}.", plural(others, "other object", "other objects")),
    };
    view! { {format!("{fix}{effect}")} {duration} {recorded_at.map(|_| tr(" at the time of the recording"))} "." {others} }
}

/// Returns the time of the recording that an incident is from. No time passes in a recording.
fn recorded_at(diagnosis: &Value) -> Option<i64> {
    parse_time(text(diagnosis, "/checkedAt")).filter(|_| origin() == Origin::Recording)
}

pub(super) fn cause_panel(incident: &IncidentItem, diagnosis: &Value) -> AnyView {
    let deciding = list(diagnosis, "/evidence").first().map(fact);
    let link = external_link(text(diagnosis, "/link"), tr("Open the runbook")).map(|link| view! { <p>{link}</p> });
    let body = view! { <p class="pre">{text(diagnosis, "/cause").to_owned()}</p> {deciding} {link} };
    // The report of an SLO has its measurements, and names no cause.
    if incident.cause == SLO_CAUSE {
        return panel(tr("Error budget"), ().into_any(), body);
    }
    if incident.cause.is_empty() {
        return panel(tr("Cause"), ().into_any(), body);
    }
    let confidence = diagnosis["confidence"].as_f64().unwrap_or_default();
    let certainty = format_certainty(diagnosis["certainty"].as_str(), confidence);
    panel(tr("Cause"), certainty.into_any(), body)
}

pub(super) fn changes_panel(incident: &IncidentItem, diagnosis: &Value) -> AnyView {
    let revision = diagnosis["revision"]
        .as_i64()
        .map(|revision| tr_format!("revision {}", revision) + " · ");
    let changes = list(diagnosis, "/changes").iter().map(|change| {
        let time = text(change, "/time");
        let when = parse_time(time).map(|at| match recorded_at(diagnosis) {
            Some(end) => time_view(at, move || tr_format!("{} before the recording", format_age(end - at))),
            None => view! { <Ago at=time /> },
        });
        let by = match text(change, "/manager") {
            "" => String::new(),
            manager => tr_format!(", by {}", manager),
        };
        let blame = (text(change, "/blame") == "time").then(|| tr("The change is suspected by its time alone.").to_owned());
        let reason = change["reason"].as_str().map(|reason| tr_format!("Stated reason: {}", reason));
        let remarks = blame.into_iter().chain(reason).map(|remark| view! { <p class="dim">{remark}</p> });
        let remarks: Vec<_> = remarks.collect();
        let resource = parse(change, "/resource");
        let object = (resource != incident.resource).then(|| resource_label(&resource) + ": ");
        let value = |pointer, sign: &str| change.pointer(pointer)?.as_str().map(|value| format!("{sign} {value}"));
        let (from, to) = (value("/from", "-"), value("/to", "+"));
        view! {
            <li>
                <p>{object} <b>{text(change, "/summary").to_owned()}</b> {when.map(|when| view! { ", " {when} })} {by}</p>
                {remarks}
                <pre class="quote">
                    {text(change, "/field").to_owned()} {from.map(|line| view! { <del>{line}</del> })}
                    {to.map(|line| view! { <ins>{line}</ins> })}
                </pre>
            </li>
        }
    });
    let mut rows = Vec::new();
    for commit in list(diagnosis, "/commits") {
        let id = text(commit, "/id").get(..7).unwrap_or_default().to_owned();
        let link = view! { <a class="go" href=text(commit, "/url").to_owned() rel="external noreferrer">{id}</a> };
        let time = (commit["byTimeAlone"] == true).then(|| tr("suspected by its time alone"));
        let no_revert = match text(commit, "/noRevert") {
            "later" => Some(tr("no revert: it came after the problem began")),
            "protects" => Some(tr("no revert: that would reopen access")),
            "untraced" => Some(tr("no revert: Opsdeck cannot follow the value to its line")),
            _ => None,
        };
        let mut by = tr_format!(", by {}", text(commit, "/author"));
        by.extend(time.into_iter().chain(no_revert).map(|note| format!(" ({note})")));
        rows.push(view! { <li><p>{link} " " <b>{text(commit, "/title").to_owned()}</b> {by}</p></li> });
    }
    rows.extend(changes);
    if let Some(notice) = diagnosis["commitNotice"].as_str() {
        rows.push(view! { <li><p class="dim">{notice.to_owned()}</p></li> });
    }
    let body = match rows.len() {
        0 => view! { <p class="dim">{tr("Opsdeck knows of no change that explains this problem.")}</p> },
        _ => items(rows),
    };
    let all = view! { <a class="go" href=href("/changes?since=1h") rel="external">{tr("All changes")}</a> };
    panel(tr("What changed"), view! { {revision} {all} }, body)
}

/// Empty for the first incident of a cause and an object.
pub(super) fn earlier_panel(incident: &IncidentItem, diagnosis: &Value) -> AnyView {
    let mut rows = Vec::new();
    for earlier in list(diagnosis, "/earlier") {
        let name = text(earlier, "/name");
        let link =
            view! { <a class="go" href=object_href("/incidents", &incident.namespace, name)>{name.to_owned()}</a> };
        let note = view! { {link} ", " <Ago at=text(earlier, "/resolvedAt") /> };
        rows.push(row(false, tr("Resolved"), note, text(earlier, "/resolution")));
    }
    if rows.is_empty() {
        return ().into_any();
    }
    panel(tr("Earlier incidents"), ().into_any(), items(rows))
}

/// Empty if the cause is all that is known.
pub(super) fn evidence_panel(diagnosis: &Value) -> AnyView {
    let each = |pointer, row: fn(&Value) -> AnyView| list(diagnosis, pointer).iter().map(row).collect::<Vec<_>>();
    let mut affected = each("/affected", affected);
    let more = count(diagnosis, "/affectedCount").saturating_sub(affected.len() as u64);
    affected.extend((more > 0).then(|| view! { <li>{tr_format!("{} more", more)}</li> }));
    let facts = list(diagnosis, "/evidence").iter().skip(1);
    let lists = [
        (
            tr("Further facts"),
            facts.map(|item| view! { <li>{fact(item)}</li> }).collect(),
        ),
        (tr("Affected objects"), affected),
        (tr("Pods"), each("/pods", pod)),
        (tr("Events"), each("/events", event)),
    ];
    let lists = lists.into_iter().filter(|(_, rows)| !rows.is_empty());
    let mut parts: Vec<_> = lists
        .map(|(title, rows)| view! { <h3>{title}</h3> {items(rows)} })
        .collect();
    parts.extend(diagnosis.get("log").filter(|log| log.is_object()).map(log));
    if parts.is_empty() {
        return ().into_any();
    }
    let note = view! { {tr("as of ")} <DateTime at=text(diagnosis, "/checkedAt") /> };
    panel(tr("Evidence"), note, parts.into_any())
}

fn fact(fact: &Value) -> AnyView {
    view! {
        <div class="fact">
            <p class="dim">{capitalize(text(fact, "/source"))} {time_of_day(fact)}</p>
            <pre class="quote">{text(fact, "/text").to_owned()}</pre>
        </div>
    }
}

/// Links to the page of a workload, or to the incidents of another object.
fn affected(resource: &Value) -> AnyView {
    let resource: ResourceRef = parse(resource, "");
    if is_workload(&resource) {
        return view! { <li>{resource_link(&resource)}</li> };
    }
    let query = Query::default().with("q", &resource.name).with("snoozed", "all");
    view! { <li><a class="go" href=href(&query.on("/incidents"))>{resource_label(&resource)}</a></li> }
}

pub(crate) fn pod(pod: &Value) -> AnyView {
    let is_ready = is_true(pod, "/ready");
    let ready = if is_ready { tr("ready") } else { tr("not ready") };
    let restarts = plural(count(pod, "/restarts"), "restart", "restarts");
    let node = match text(pod, "/node") {
        "" => String::new(),
        node => tr_format!(", on node {}", node),
    };
    let detail = format!("{}, {ready}, {restarts}{node}", text(pod, "/status"));
    row(!is_ready, text(pod, "/name"), ().into_any(), &detail)
}

fn event(event: &Value) -> AnyView {
    let note = view! { {format!("{} × {}", count(event, "/count"), text(event, "/object"))} {time_of_day(event)} };
    row(
        is_true(event, "/warning"),
        text(event, "/reason"),
        note,
        text(event, "/message"),
    )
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

fn log(log: &Value) -> AnyView {
    let [namespace, pod, container] = ["/namespace", "/pod", "/container"].map(|pointer| text(log, pointer));
    let lines = list(log, "/lines");
    let deciding = log["decidingLine"].as_u64();
    let rows = lines.iter().zip(0..).map(|(line, position)| {
        let line = format!("{}\n", text(line, ""));
        match deciding == Some(position) {
            true => view! { <mark>{line}</mark> },
            false => line.into_any(),
        }
    });
    let (run, flag) = match is_true(log, "/previous") {
        true => (tr(", before its last restart"), " --previous"),
        false => ("", ""),
    };
    let total = count(log, "/totalLines");
    // Names in a recording can contain anything, and the cluster of a recording may be gone.
    let command =
        (origin() == Origin::Cluster).then(|| format!("kubectl -n {namespace} logs {pod} -c {container}{flag}"));
    view! {
        <h3>{tr("Log")}</h3>
        <p class="dim">{tr_format!("Container {} of pod {}{}: {} of {} lines", container, pod, run, lines.len(), total)}</p>
        <div class="log" role="group" aria-label=tr("Log") tabindex="0">
            <pre class="quote">{rows.collect::<Vec<_>>()}</pre>
        </div>
        {command.map(|command| view! { <Command text=command /> })}
    }
}

fn time_of_day(item: &Value) -> Option<AnyView> {
    let (clock, at) = (Clock::current(), parse_time(text(item, "/time"))?);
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
