//! The tab with the merged logs of the pods of a workload.

mod filters;
mod histogram;
mod lines;
mod patterns;
mod range;

use super::{Loaded, Page};
use crate::{
    base::{access::has_role, client::ApiError},
    components::{
        data::{
            notice::{EmptyNotice, ErrorNotice},
            resource::{quiet_transition, transition, use_spec},
        },
        text::{format::capitalize, link::object_href, time::Clock},
    },
    pages::logs::{follows, is_being_read},
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    Query, Role,
    incident::IncidentItem,
    workload::logs::{LogEntryLevel, WorkloadLogs},
};
use std::time::Duration;

/// Each reload reads the ends of up to ten logs.
const FOLLOW_INTERVAL: Duration = Duration::from_secs(5);
/// A search through whole logs is repeated only after this many intervals.
const SCAN_INTERVALS: u8 = 12;
/// People cannot tell more colours apart.
const MAX_COLOURS: usize = 3;
const PARAMETERS: [&str; 10] = [
    "container",
    "level",
    "pattern",
    "pod",
    "previous",
    "search",
    "since",
    "skip",
    "skipPatterns",
    "until",
];

pub(super) fn logs(page: Page) -> AnyView {
    let namespace = page.object.get_untracked().0;
    if !has_role(Role::Agent, &namespace) {
        let reason = tr_format!("Logs need the operator role in the namespace {}.", namespace);
        let content = move |(detail, incidents): Loaded| match detail {
            Some(_) => refusal(&reason, &incidents.items),
            None => view! { <ErrorNotice what=tr("this workload") error=ApiError::new(404, "") /> },
        };
        return page.data.view_or_error(tr("this workload"), content);
    }
    let clock = Clock::current();
    let logs = use_spec::<WorkloadLogs>(move || api_path(page, clock));
    let can_grow = StoredValue::new(false);
    let pause = StoredValue::new(0_u8);
    let logs = logs.reload_while(FOLLOW_INTERVAL, move || {
        pause.update_value(|intervals| *intervals = intervals.saturating_sub(1));
        pause.get_value() == 0 && can_grow.get_value() && page.query.with_untracked(is_following) && !is_being_read()
    });
    let menus = quiet_transition(move || async move {
        let logs = logs.get().await.ok();
        let is_scan = logs.as_ref().is_some_and(|it| it.scanned);
        pause.try_set_value(if is_scan { SCAN_INTERVALS } else { 0 });
        can_grow.try_set_value(logs.as_ref().is_some_and(|it| it.live));
        logs.map(|it| filters::menus(page, &it)).into_any()
    });
    let content = transition(move || async move {
        let (logs, loaded) = (logs.get().await, page.data.get().await.ok());
        let (detail, incidents) = loaded.map(|(detail, list)| (detail, list.items)).unwrap_or_default();
        match logs {
            Err(error) if error.status == 404 && detail.is_none() => {
                view! { <ErrorNotice what=tr("this workload") error=error /> }
            }
            Ok(logs) if logs.pod_count == 0 => no_pods(page),
            Ok(logs) => view! {
                {histogram::histogram(page, &logs, detail.as_ref().map_or(&[][..], |it| it.changes.as_slice()))}
                <div class="log-panels">{patterns::patterns(page, &logs)} {lines::lines(page, &logs)}</div>
            },
            Err(error) => failure(page, error, &incidents),
        }
    });
    view! {
        <div class="log-view">
            <div class="log-filters">{filters::search(page)} {menus}</div>
            {content}
        </div>
    }
}

/// People can type the times of the period in more forms than the API reads.
fn api_path(page: Page, clock: Clock) -> String {
    let path = page.api_path("logs", &PARAMETERS);
    let (route, query) = path.split_once('?').unwrap_or((&path, ""));
    let (mut query, in_utc) = (Query::parse(query), range::of_url(clock, page.query.get()));
    for name in ["since", "until"] {
        query = query.with(name, in_utc.first(name).unwrap_or_default());
    }
    query.on(route)
}

/// A period with an end and a previous container get no new lines.
fn shows_end(query: &Query) -> bool {
    ["until", "skip", "previous"]
        .iter()
        .all(|name| matches!(query.first(name), None | Some("" | "false")))
}

fn is_following(query: &Query) -> bool {
    follows(query) && shows_end(query)
}

/// Returns the URL with other filters, which begins at the newest lines and the first patterns.
fn filtered(page: Page, values: &[(&str, &str)]) -> String {
    page.href_with(&[&[("skip", ""), ("skipPatterns", "")][..], values].concat())
}

fn failure(page: Page, error: ApiError, incidents: &[IncidentItem]) -> AnyView {
    let reset = view! { <a class="go" href=page.href("logs", Query::default())>{tr("Show the default log")}</a> };
    match error.status {
        403 => refusal(&(capitalize(&error.message) + "."), incidents),
        400 | 404 => {
            view! { <p class="notice">{tr_format!("This log cannot be shown ({}).", error.message)} " " {reset}</p> }
        }
        _ => view! { <ErrorNotice what=tr("the log") error=error /> },
    }
}

/// Offers the lines that the diagnosis has stored with an incident.
fn refusal(reason: &str, incidents: &[IncidentItem]) -> AnyView {
    let stored = incidents.iter().find(|it| it.is_open()).map(|it| {
        let target = object_href("/incidents", &it.namespace, &it.name);
        view! { <p><a class="go" href=target>{tr("Open the incident")}</a></p> }
    });
    view! { <div class="notice no-logs"><p>{reason.to_owned()}</p> {stored}</div> }
}

fn no_pods(page: Page) -> AnyView {
    let events = page.href("events", Query::default());
    view! {
        <section class="panel no-logs">
            <EmptyNotice why=tr("This workload has no pods, so it has no logs.")>
                <a class="go" href=events>{tr("Events")}</a>
            </EmptyNotice>
        </section>
    }
}

/// Renders the short name of the pod of a source. Each of a few pods has its colour.
fn pod_name(logs: &WorkloadLogs, position: usize) -> AnyView {
    let class = (logs.sources.len() <= MAX_COLOURS).then(|| format!("p{position}"));
    let name = logs.sources.get(position).map_or("?", |it| it.short_name());
    view! { <b class=class>{name.to_owned()}</b> }
}

/// Returns the class of a level that stands out.
fn level_class(level: Option<LogEntryLevel>) -> Option<&'static str> {
    match level? {
        LogEntryLevel::Error => Some("err"),
        LogEntryLevel::Warning => Some("wrn"),
        LogEntryLevel::Info => None,
    }
}
