//! The timeline of an incident: its graph, and the events of each outage.

use super::{IncidentDetails, diagnosis::panel, graph, tabs::Tab};
use crate::{
    base::client::{Api, ApiError},
    components::{
        incidents::{object_actions::note_form, timeline},
        installation::channels,
        text::{
            link::object_path,
            time::{format_age, parse_time, short_time_view},
        },
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    List, Query,
    history::{FixStep, Happening, IncidentEvent},
    incident::{IncidentItem, IncidentStatus},
};
use serde::{Deserialize, Serialize};

/// One page of the events of an incident. The first page has the latest ones.
#[derive(Default, Deserialize, Serialize)]
pub(super) struct Events {
    /// Oldest first.
    items: Vec<IncidentEvent>,
    page: u64,
    has_earlier: bool,
}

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

/// `key` is the API path of the incident, followed by the query of the page.
pub(super) async fn load_events(api: Api, key: String) -> Result<Events, ApiError> {
    let (path, query) = key.split_once(' ').unwrap_or_default();
    let (incident, query): (IncidentItem, _) = (api.spec(path).await?, Query::parse(query));
    // Without a diagnosis, the overview has the events, too.
    if Tab::of(&query) != Tab::Timeline && !incident.cause.is_empty() {
        return Ok(Events::default());
    }
    let page = query
        .first("page")
        .and_then(|page| page.parse().ok())
        .unwrap_or(1_u64)
        .max(1);
    let path = object_path("/incidents", &incident.namespace, &incident.name, "/events");
    let machinery = shows_all(&incident, &query);
    let target = format!("{path}&machinery={machinery}&sort=-at&pageSize=100&page={page}");
    let List {
        mut items, metadata, ..
    } = api.get(&target).await?;
    items.reverse();
    let has_earlier = page.saturating_mul(metadata.page_size) < metadata.total_count;
    Ok(Events {
        items,
        page,
        has_earlier,
    })
}

fn shows_all(incident: &IncidentItem, query: &Query) -> bool {
    query.first("events").is_some() || incident.cause.is_empty()
}

pub(super) fn timeline(details: &IncidentDetails) -> AnyView {
    let (incident, events) = (&details.incident, &details.events.items);
    let (shows_all, page) = (shows_all(incident, &details.query), details.href(Tab::Timeline));
    let switch = if shows_all {
        view! { <a class="go" href=page>{tr("Show the main events")}</a> }
    } else {
        view! { <a class="go" href=page + "&events=all">{tr("Show all events")}</a> }
    };
    let graph = details.diagnosis.graph.as_ref();
    view! {
        <div class="timeline-links">
            {(!incident.cause.is_empty()).then_some(switch)} {(!incident.is_share()).then(|| note_form(incident))}
        </div>
        {graph.and_then(|it| graph::graph(it, Some(incident), events.iter().filter_map(mark).collect()))}
        {if shows_all { all_events(details) } else { view! { {pages(details)} {by_outage(&incident.status, events)} } }}
    }
}

pub(super) fn all_events(details: &IncidentDetails) -> AnyView {
    let events = timeline::timeline(details.events.items.clone());
    let body = view! { {pages(details)} {events} {channels::pending_deliveries(&details.notifications)} };
    panel(tr("Activity timeline"), ().into_any(), body)
}

fn mark(event: &IncidentEvent) -> Option<graph::Mark> {
    let (class, label) = match event.kind {
        Happening::Changed { .. } => ("at-change", tr("Deploy")),
        Happening::Fix {
            step: FixStep::Applied, ..
        } if !event.machinery => ("at-fix", tr("Fix")),
        _ => return None,
    };
    Some((class, label, parse_time(&event.at)?))
}

fn pages(details: &IncidentDetails) -> Option<AnyView> {
    let Events { page, has_earlier, .. } = details.events;
    let link = |page: u64, label: &'static str| {
        let all = details.query.first("events").map_or("", |_| "&events=all");
        view! { <a class="btn" href=format!("{}{all}&page={page}", details.href(Tab::Timeline))>{label}</a> }
    };
    let earlier = has_earlier.then(|| link(page + 1, tr("Earlier events")));
    let later = (page > 1).then(|| link(page - 1, tr("Later events")));
    (has_earlier || page > 1)
        .then(|| view! { <div class="pager"><nav aria-label=tr("Pagination")>{earlier} {later}</nav></div> })
}

fn by_outage(status: &IncidentStatus, events: &[IncidentEvent]) -> AnyView {
    let outages = outages(status);
    let panels = outages.iter().enumerate().filter_map(|(index, &(start, end))| {
        let own = Vec::from_iter(
            events
                .iter()
                .filter(|event| event.outage.min(outages.len()) == index + 1)
                .cloned(),
        );
        if own.is_empty() {
            return None;
        }
        let title = if outages.len() > 1 {
            tr_format!("Outage {}", index + 1)
        } else {
            tr("Outage").to_owned()
        };
        let has_unknown_end = status.closed_early && index + 1 == outages.len();
        let (end, length) = match end {
            _ if has_unknown_end => (None, tr("still affected when resolved").to_owned()),
            Some(end) => (Some(end), format_age(end - start)),
            None => (None, tr("ongoing").to_owned()),
        };
        let pause = index.checked_sub(1).and_then(|earlier| outages[earlier].1);
        let heading = view! {
            <h2>{title.clone()}</h2>
            <span class="dim">
                {short_time_view(start)} " – " {end.map(short_time_view)}
                {pause.map(|at| format!(" · {}", tr_format!("came back after {}", format_age(start - at))))}
            </span>
            <b>{length}</b>
        };
        let body = view! { <div class="body">{timeline::timeline(own)}</div> };
        if index + MAX_UNFOLDED < outages.len() {
            return Some(view! { <details class="panel outage"><summary>{heading}</summary> {body}</details> });
        }
        Some(view! { <section class="panel outage" aria-label=title><header>{heading}</header> {body}</section> })
    });
    view! { <div class="outages">{panels.collect_view()}</div> }
}
