//! The timeline of an incident: its graph, and the main events of each outage.

use super::{IncidentDetails, diagnosis::panel, graph, tabs::Tab};
use crate::{
    client::{Api, ApiError},
    components::{
        approval, channels,
        format::{person_name, resource_name},
        link::is_workload,
        object_actions::note_form,
        related_objects::incident_timeline,
        time::{MINUTE, format_age, format_rfc3339, parse_time, short_time_view},
        timeline::{
            EventTone::{Automation, Bad, Good, Person},
            Timeline, TimelineBuilder, TimelineEvent,
        },
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    List, Query,
    change::ChangeItem,
    incident::{IncidentItem, IncidentStatus},
};

/// The start of an outage, and its end if it has one.
pub(super) type Outage = (i64, Option<i64>);

/// Earlier outages are folded into their headings.
const MAX_UNFOLDED: usize = 2;

pub(super) fn outages(status: &IncidentStatus) -> Vec<Outage> {
    let starts = [&status.began_at]
        .into_iter()
        .chain(status.recoveries.iter().map(|it| &it.1));
    let ends = (status.recoveries.iter().map(|it| Some(&it.0))).chain([status.ended_at.as_ref()]);
    let periods = starts.zip(ends);
    Vec::from_iter(periods.filter_map(|(start, end)| Some((parse_time(start)?, end.and_then(|at| parse_time(at))))))
}

/// Returns the changes of the workload during the incident. `path` is empty if none are needed.
pub(super) async fn load_deploys(api: Api, path: String) -> Result<Vec<ChangeItem>, ApiError> {
    if path.is_empty() {
        return Ok(Vec::new());
    }
    let IncidentItem { resource, status, .. } = api.spec(&path).await?;
    let Some(start) = parse_time(&status.began_at).filter(|_| is_workload(&resource)) else {
        return Ok(Vec::new());
    };
    let query = Query::default()
        .with("namespace", &resource.namespace)
        .with("kind", &resource.kind)
        .with("name", &resource.name)
        .with("since", &format_rfc3339(start))
        .with("pageSize", "100");
    let mut changes = api.get::<List<ChangeItem>>(&query.on("/changes")).await?.items;
    // The fixes of Opsdeck and the work of autoscalers belong to no deploy.
    changes
        .retain(|it| it.deploy.is_some() && status.ended_at.as_ref().is_none_or(|end| it.time.as_ref() <= Some(end)));
    changes.dedup_by_key(|it| it.deploy.as_ref().map(|deploy| deploy.start.clone()));
    changes.iter_mut().for_each(|it| it.diff.clear());
    Ok(changes)
}

pub(super) fn timeline(details: &IncidentDetails) -> AnyView {
    let (incident, deploys) = (&details.incident, deploys(details));
    let shows_all = details.query.first("events").is_some() || incident.cause.is_empty();
    let page = details.href(Tab::Timeline);
    let switch = if shows_all {
        view! { <a class="go" href=page>{tr("Show the main events")}</a> }
    } else {
        view! { <a class="go" href=page + "&events=all">{tr("Show all events")}</a> }
    };
    let marks = deploys.iter().map(|(at, ..)| ("at-change", tr("Deploy"), *at));
    let marks = marks.chain(applied_fixes(details).map(|(at, _)| ("at-fix", tr("Fix"), at)));
    let graph = details.diagnosis.graph.as_ref();
    view! {
        <div class="timeline-links">
            {(!incident.cause.is_empty()).then_some(switch)} {(!incident.is_share()).then(|| note_form(incident))}
        </div>
        {graph.and_then(|it| graph::graph(it, Some(incident), marks.collect()))}
        {if shows_all { all_events(details) } else { by_outage(&incident.status, main_events(details, deploys)) }}
    }
}

pub(super) fn all_events(details: &IncidentDetails) -> AnyView {
    let notifications = &details.notifications;
    let events = incident_timeline(
        &details.incident,
        &details.audit,
        &details.insights,
        &details.plans,
        &details.approvals,
        &details.post_mortems,
        notifications,
    );
    let body = view! { <Timeline events=events /> {channels::pending_deliveries(notifications)} };
    panel(tr("Activity timeline"), ().into_any(), body)
}

/// Returns the time, the title and the change of each deploy. The writes of a minute count once.
fn deploys(details: &IncidentDetails) -> Vec<(i64, String, String)> {
    let suspects = details.diagnosis.changes.iter().filter(|it| it.is_suspect());
    let suspects = suspects.map(|it| (&it.time, &it.resource, &it.manager, it.summary.as_str()));
    let later = (details.deploys.iter()).map(|it| (&it.time, &it.resource, &it.manager, it.summary.as_str()));
    let mut all: Vec<(i64, String, String)> = Vec::new();
    for (time, resource, manager, summary) in suspects.chain(later) {
        let time = time.as_deref().and_then(parse_time);
        if let Some(at) = time.filter(|at| all.iter().all(|other| (other.0 - at).abs() >= MINUTE)) {
            let by = manager
                .as_ref()
                .map(|name| tr_format!(", by {}", name))
                .unwrap_or_default();
            all.push((
                at,
                tr_format!("Deploy of {}", resource_name(resource)) + &by,
                summary.to_owned(),
            ));
        }
    }
    all
}

fn applied_fixes(details: &IncidentDetails) -> impl Iterator<Item = (i64, &str)> {
    let of_members = details.members.items.iter().flat_map(|it| &it.fix);
    let all = details.fixes.items.iter().chain(of_members);
    all.filter_map(|fix| Some((parse_time(fix.applied_at.as_ref()?)?, fix.title.as_str())))
}

/// Events of the same second stay in this order: cause, page, decision, effect.
fn main_events(details: &IncidentDetails, deploys: Vec<(i64, String, String)>) -> Vec<TimelineEvent> {
    let (incident, mut events) = (&details.incident, TimelineBuilder::default());
    let outages = outages(&incident.status);
    for (at, title, change) in deploys {
        events.add_at(at, Automation, title, change);
    }
    for (start, _) in &outages {
        events.add_at(*start, Bad, tr("Down").into(), String::new());
    }
    for at in incident.paged.iter().flat_map(|it| &it.times) {
        events.add(Some(at), Automation, tr("Paged"), "");
    }
    let audited = details.audit.iter().filter(|it| it.event_type == "issue_acknowledged");
    let mut acknowledgements = Vec::from_iter(audited.map(|it| (&it.timestamp, &it.actor_name)));
    if acknowledgements.is_empty() {
        acknowledgements.extend(incident.acknowledged.iter().map(|it| (&it.at, &it.by)));
    }
    for (at, by) in acknowledgements {
        events.add(Some(at), Person, tr_format!("Acknowledged by {}", person_name(by)), "");
    }
    for note in &incident.comments {
        events.add(
            Some(&note.at),
            Person,
            tr_format!("Comment by {}", note.by),
            note.text.clone(),
        );
    }
    for request in &details.approvals {
        let fix = request.fix_title.clone().unwrap_or_else(|| approval::title(request));
        for vote in &request.votes {
            let title = match vote.decision.as_str() {
                "rejected" => tr_format!("Fix rejected by {}: {}", vote.voter().name, fix),
                _ => tr_format!("Fix approved by {}: {}", vote.voter().name, fix),
            };
            events.add(
                vote.at.as_deref(),
                Person,
                title,
                vote.reason.clone().unwrap_or_default(),
            );
        }
    }
    for (at, title) in applied_fixes(details) {
        events.add_at(at, Automation, format!("{}: {title}", tr("Fix applied")), String::new());
    }
    let has_recovered = |end: &i64| incident.resolved_at.as_deref().and_then(parse_time) != Some(*end);
    for end in outages.iter().filter_map(|it| it.1).filter(has_recovered) {
        events.add_at(end, Good, tr("Recovered").into(), String::new());
    }
    events.add(incident.resolved_at.as_deref(), Good, tr("Resolved"), "");
    events.build()
}

/// An outage has the events up to its recovery, and the last one also those after it.
fn by_outage(status: &IncidentStatus, mut events: Vec<TimelineEvent>) -> AnyView {
    let outages = outages(status);
    let panels = outages.iter().enumerate().map(|(index, &(start, end))| {
        let is_last = index + 1 == outages.len();
        let count = events.partition_point(|it| is_last || Some(it.at()) <= end);
        let own = Vec::from_iter(events.drain(..count));
        let title = if outages.len() > 1 {
            tr_format!("Outage {}", index + 1)
        } else {
            tr("Outage").to_owned()
        };
        let pause = index.checked_sub(1).and_then(|earlier| outages[earlier].1);
        let heading = view! {
            <h2>{title.clone()}</h2>
            <span class="dim">
                {short_time_view(start)} " – " {end.map(short_time_view)}
                {pause.map(|at| format!(" · {}", tr_format!("came back after {}", format_age(start - at))))}
            </span>
            <b>{end.map_or(tr("ongoing").to_owned(), |end| format_age(end - start))}</b>
        };
        let body = view! { <div class="body"><Timeline events=own /></div> };
        if index + MAX_UNFOLDED < outages.len() {
            return view! { <details class="panel outage"><summary>{heading}</summary> {body}</details> };
        }
        view! { <section class="panel outage" aria-label=title><header>{heading}</header> {body}</section> }
    });
    view! { <div class="outages">{panels.collect_view()}</div> }
}
