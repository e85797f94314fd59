//! The list of silences: active, planned and ended.

mod form;

pub(crate) use form::new_silence;

use crate::{
    Submission,
    base::access::{has_role, has_role_anywhere},
    components::{
        data::{notice::EmptyNotice, resource::use_api},
        details::figures::collapsed,
        form::{PostForm, outcome, success_notice},
        lists::pager::Pager,
        text::{
            format::{field_label, format_count, join_names, person_name, plural},
            link::{NEW_SILENCE_PAGE, href, use_query},
            time::{Clock, HOUR, format_age, format_duration, parse_time, short_time_view, time_view},
        },
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use leptos_meta::Title;
use opsdeck_api::{
    List, ListMeta, Query, Role,
    form::UNTIL,
    incident::unresolved,
    silence::{NAMED_SELECTORS, SILENCES_PATH as PATH, Silence, SilenceCover, SilenceWindow},
};
use std::time::Duration;

const RELOAD_INTERVAL: Duration = Duration::from_secs(15);
const PAGE_SIZE: usize = 50;
/// A silence that ends within this time is marked.
const SOON: i64 = HOUR / 4;

pub(crate) fn silences() -> AnyView {
    let query = use_query();
    let list = use_api::<List<Silence>>(|| format!("{PATH}?covers=true")).reload_every(RELOAD_INTERVAL);
    let ended = use_api::<List<Silence>>(|| format!("{PATH}?ended=true")).reload_every(RELOAD_INTERVAL);
    let count = list.view_or_empty(|list| match list.items.iter().filter(|it| it.active).count() {
        0 => ().into_any(),
        count => plural(count as u64, "active silence", "active silences").into_any(),
    });
    let target = move || href(&query.get().without("page").on(NEW_SILENCE_PAGE));
    let create =
        has_role_anywhere(Role::Operator).then(|| view! { <a class="btn go" href=target>{tr("New silence")}</a> });
    let page = Memo::new(move |_| query.with(|it| it.first("page")?.parse::<usize>().ok()));
    view! {
        <Title text=tr("Silences") />
        <div class="overview silences">
            <div class="title"><h1>{tr("Silences")}</h1> <div class="state-now">{count}</div> {create}</div>
            <p class="dim">{tr("Silenced problems stay visible, but get no message, escalation or automatic fix.")}</p>
            {outcome(PATH, success)}
            {list.view_or_error(tr("the silences"), move |list| current(list.items, page.get().unwrap_or(1).max(1)))}
            {ended.view_or_empty(|list| history(&list.items).into_any())}
        </div>
    }
}

fn success(answer: &Submission) -> AnyView {
    let text = match answer.path.as_str() {
        PATH => tr("The silence is saved."),
        path if path.ends_with("/extend") => tr("The silence is extended."),
        _ => tr("The silence has ended."),
    };
    success_notice(text.into_any())
}

fn current(mut all: Vec<Silence>, page: usize) -> AnyView {
    if all.is_empty() {
        return view! {
            <div class="panel">
                <EmptyNotice why=tr("No active or planned silences.")>{tr("Silence a problem from its incident, or plan a maintenance here.")}</EmptyNotice>
            </div>
        };
    }
    all.sort_by_key(|it| {
        let next_change = if it.active { end(it) } else { start(it) };
        (!it.active, it.window.is_some(), next_change.unwrap_or(i64::MAX))
    });
    let meta = ListMeta {
        total_count: all.len() as u64,
        page: page as u64,
        page_size: PAGE_SIZE as u64,
    };
    let shown = all.iter().skip((page - 1).saturating_mul(PAGE_SIZE)).take(PAGE_SIZE);
    let (active, planned): (Vec<&Silence>, Vec<&Silence>) = shown.partition(|it| it.active);
    let shown = active.len() + planned.len();
    let pager = (all.len() > shown).then(|| view! { <Pager path=PATH meta=meta shown=shown /> });
    view! {
        {group(tr("Active"), tr("ending soonest first"), active.into_iter().map(active_row).collect())}
        {group(tr("Planned"), "", planned.into_iter().map(planned_row).collect())}
        {pager}
    }
}

fn history(all: &[Silence]) -> Option<AnyView> {
    let (newest, older) = all.split_first()?;
    let more = (!older.is_empty()).then(|| {
        let rows = older.iter().take(PAGE_SIZE).map(ended_row).collect_view();
        let label = tr_format!("{} more ended this week", format_count(older.len() as u64));
        collapsed(&label, view! { <ul class="panel">{rows}</ul> })
    });
    Some(view! { {group(tr("Ended"), "", vec![ended_row(newest)])} {more} })
}

fn group(title: &'static str, note: &'static str, rows: Vec<AnyView>) -> Option<AnyView> {
    (!rows.is_empty()).then(|| {
        view! {
            <section class="panel" aria-label=title>
                <header><h2>{title}</h2> <span class="dim">{note}</span></header>
                <ul>{rows}</ul>
            </section>
        }
    })
}

fn row(silence: &Silence, time: AnyView, controls: AnyView) -> AnyView {
    let limit = (silence.max_severity.as_deref()).map(|it| tr_format!("at most {}", tr(it)));
    let author = (!silence.configured).then(|| person_name(&silence.author).to_owned());
    let notes: Vec<_> = [Some(silence.reason.clone()), limit, author]
        .into_iter()
        .flatten()
        .collect();
    let covers = match silence.covers {
        Some(cover) if silence.active => Some(coverage(silence, cover)),
        _ => None,
    };
    view! {
        <li>
            <div class="subject"><h3>{subject(silence)}</h3> <p class="dim">{notes.join(" · ")}</p> {covers}</div>
            <div class="when">{time}</div>
            {controls}
        </li>
    }
}

fn active_row(silence: &Silence) -> AnyView {
    let time = match (&silence.window, end(silence)) {
        (Some(window), _) => schedule(window),
        (None, Some(end)) => remaining(start(silence), end),
        (None, None) => view! { <p class="dim">{tr("no end")}</p> },
    };
    let id = &silence.id;
    let steps = [("1h", tr("1 hour")), ("4h", tr("4 hours")), ("1d", tr("1 day"))];
    let steps = steps
        .map(|(value, label)| view! { <button class="btn" type="submit" name="duration" value=value>{label}</button> });
    let extension = view! {
        <span class="dim">{tr("Extend by")}</span> {steps.collect_view()}
        <a class="go" href=edit_href(silence)>{tr("Set the end")}</a>
    };
    let can_extend = may_change(silence) && silence.window.is_none() && silence.ends_at.is_some();
    let toggle =
        can_extend.then(|| view! { <details name="extend"><summary class="btn">{tr("Extend")}</summary></details> });
    let controls = view! {
        <div class="controls">{toggle} {end_form(silence, tr("End now"))}</div>
        {can_extend.then(|| PostForm::new(&format!("{PATH}/{id}/extend")).class("extension").view(extension))}
    };
    row(silence, time, controls)
}

fn planned_row(silence: &Silence) -> AnyView {
    let time = match &silence.window {
        Some(window) => schedule(window),
        None => {
            let length = length(silence).map_or_else(|| tr("no end").to_owned(), |it| tr_format!("for {}", it));
            view! { <p>{start(silence).map(short_time_view)}</p> <p class="dim">{length}</p> }
        }
    };
    let edit = (may_change(silence) && silence.window.is_none())
        .then(|| view! { <a class="btn" href=edit_href(silence)>{tr("Edit")}</a> });
    row(
        silence,
        time,
        view! { <div class="controls">{edit} {end_form(silence, tr("Cancel"))}</div> },
    )
}

fn ended_row(silence: &Silence) -> AnyView {
    let length = length(silence).map(|it| tr_format!("after {}", it));
    let time = view! { <p>{end(silence).map(short_time_view)}</p> <p class="dim">{length}</p> };
    let target = href(&fields(silence).on(NEW_SILENCE_PAGE));
    let repeat = may_change(silence).then(|| view! { <a class="btn" href=target>{tr("Repeat")}</a> });
    row(silence, time, view! { <div class="controls">{repeat}</div> })
}

fn end_form(silence: &Silence, label: &'static str) -> Option<AnyView> {
    if silence.configured {
        return Some(view! { <span class="tag">{tr("Set in the chart")}</span> });
    }
    let button = view! { <button class="btn" type="submit">{label}</button> };
    may_change(silence).then(|| PostForm::deleting(&format!("{PATH}/{}", silence.id)).view(button))
}

fn may_change(silence: &Silence) -> bool {
    !silence.configured && has_role(Role::Operator, silence.namespace.as_deref().unwrap_or_default())
}

/// Names the selectors in words, such as "Out of memory in thumbnails".
fn subject(silence: &Silence) -> AnyView {
    let named = [
        (tr("Node"), silence.node.clone()),
        (tr("Workload"), silence.workload.clone()),
        (tr("Label"), Some(labels(silence)).filter(|it| !it.is_empty())),
        (tr("Namespace"), silence.namespace.clone()),
    ];
    let mut named = named.into_iter().filter_map(|(kind, name)| Some((kind, name?)));
    let cause = silence.cause.as_deref().map(field_label);
    let Some((kind, name)) = named.next() else {
        return view! { <b>{cause}</b> };
    };
    let start = cause.map_or_else(|| kind.to_owned(), |cause| tr_format!("{} in", cause));
    let others: Vec<_> = named.map(|(_, name)| name).collect();
    view! { {start} " " <b>{name}</b> " " <span class="faint">{others.join(" · ")}</span> }
}

fn labels(silence: &Silence) -> String {
    let pairs: Vec<_> = silence
        .labels
        .iter()
        .map(|(key, value)| format!("{key}={value}"))
        .collect();
    pairs.join(", ")
}

fn coverage(silence: &Silence, cover: SilenceCover) -> AnyView {
    let workloads = (cover.workloads > 0).then(|| plural(cover.workloads as u64, "workload", "workloads"));
    let nodes = (cover.nodes > 0).then(|| plural(cover.nodes as u64, "node", "nodes"));
    let objects: Vec<&str> = [&workloads, &nodes].into_iter().flatten().map(String::as_str).collect();
    let objects = (!objects.is_empty()).then(|| tr_format!("Covers {}", join_names(&objects)) + " · ");
    let incidents = if cover.incidents == 0 {
        tr("no open incident").into_any()
    } else {
        let query = unresolved().with("namespace", silence.namespace.as_deref().unwrap_or_default());
        let query = query.with("silenced", if silence.max_severity.is_none() { "true" } else { "" });
        let count = plural(cover.incidents as u64, "open incident", "open incidents");
        view! { <a class="go" href=href(&query.on("/incidents"))>{count}</a> }
    };
    view! { <p class="dim small">{objects} {incidents}</p> }
}

fn remaining(start: Option<i64>, end: i64) -> AnyView {
    let clock = Clock::current();
    let left = move || (end - clock.now()).max(0);
    let is_soon = move || left() <= SOON;
    let text = move || tr_format!("{} left", in_minutes(left()));
    let bar = start.map(|start| {
        let width = move || format!("{}%", (100 * left() / (end - start).max(1)).min(100));
        view! { <svg aria-hidden="true"><rect width=width height="100%" /></svg> }
    });
    let until = time_view(end, move || tr_format!("until {}", clock.short_time(end)));
    view! { <p class:soon=is_soon><b>{text}</b></p> {bar} <p class="dim">{until}</p> }
}

fn schedule(window: &SilenceWindow) -> AnyView {
    let days: Vec<_> = window.days.iter().map(|day| tr(day)).collect();
    let zone = if window.timezone.is_empty() {
        "UTC"
    } else {
        &window.timezone
    };
    let hours = format!("{:02}:00–{:02}:00 {zone}", window.start_hour, window.end_hour);
    let days = days.join(", ");
    view! { <p>{days}</p> <p class="dim">{hours}</p> }
}

fn start(silence: &Silence) -> Option<i64> {
    parse_time(silence.starts_at.as_ref()?)
}

fn end(silence: &Silence) -> Option<i64> {
    parse_time(silence.ends_at.as_ref()?)
}

fn length(silence: &Silence) -> Option<String> {
    Some(in_minutes(end(silence)? - start(silence)?))
}

/// Formats a duration without seconds, unless it has nothing else.
fn in_minutes(seconds: i64) -> String {
    if seconds < HOUR {
        format_age(seconds)
    } else {
        format_duration(seconds)
    }
}

/// Returns the values of the form for a silence like this one.
fn fields(silence: &Silence) -> Query {
    let values = [&silence.namespace, &silence.workload, &silence.node, &silence.cause];
    let mut query = Query::default();
    for (name, value) in NAMED_SELECTORS.into_iter().zip(values) {
        query = query.with(name, value.as_deref().unwrap_or_default());
    }
    query
        .with("labels", &labels(silence))
        .with("maxSeverity", silence.max_severity.as_deref().unwrap_or_default())
        .with("reason", &silence.reason)
}

/// A duration counts from the start, so an active silence leaves that out.
fn edit_href(silence: &Silence) -> String {
    let mut query = fields(silence).with("replaces", &silence.id);
    if !silence.active {
        query = query.with("startsAt", silence.starts_at.as_deref().unwrap_or_default());
    }
    if let Some(end) = &silence.ends_at {
        query = query.with("duration", UNTIL).with("endsAt", end);
    }
    href(&query.on(NEW_SILENCE_PAGE))
}
