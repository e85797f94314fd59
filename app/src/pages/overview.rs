//! The overview: the open incidents first, then the map of the cluster and its recent past.

mod activity;
pub(crate) mod incidents;
pub(crate) mod map;
mod outlook;
pub(crate) mod warnings;

use crate::{
    base::access::{coverage, limit},
    components::{
        data::{
            notice::ErrorNotice,
            resource::{ApiResource, quiet_transition, transition, use_api, use_api_with, use_count, use_spec},
        },
        incidents::fix::freeze_notice,
        installation::{
            channels::{CHANNELS_PATH, channel_notices},
            controllers::who_acts,
            diagnosis::{diagnosis_panel, failure, failure_notice, has_gaps, origin, outside_cause},
        },
        text::{
            format::plural,
            icon::Icon,
            link::{href, use_query},
            time::{Clock, parse_time, time_view},
        },
    },
    tr, tr_format, view,
};
use incidents::Urgent;
use leptos::prelude::*;
use leptos_meta::Title;
use opsdeck_api::{
    List, Query, Role, Silence,
    approval::{APPROVALS, waiting},
    diagnosis::{DiagnosisStatus, Origin},
    incident::{INCIDENTS, IncidentItem, active, counted, unresolved},
    instance::INSTANCES,
    kinds::KindInfo,
    on_call::OnCall,
    overview::Overview as Cluster,
    workload::HealthCounts,
};
use std::time::Duration;

/// No event tells that the cluster was checked again, or that the leader has changed.
const RELOAD_INTERVAL: Duration = Duration::from_secs(30);
const MAX_CALENDARS: usize = 3;
const MAX_SILENCES: usize = 3;

#[component]
pub(crate) fn Overview() -> impl IntoView {
    let first = |query: Query, size| query.with("sort", "need").with("pageSize", size).on("/incidents");
    let urgent: ApiResource<Urgent> = use_api_with(move || first(active(), "6"), incidents::load);
    let snoozed: ApiResource<List<IncidentItem>> = use_api(move || first(unresolved().with("snoozed", "true"), "3"));
    let query = use_query();
    let cluster = use_spec::<Cluster>(move || query.get().on("/overview")).reload_every(RELOAD_INTERVAL);
    let diagnosis = use_spec::<DiagnosisStatus>(|| "/diagnosis".into()).reload_every(RELOAD_INTERVAL);
    let silences = use_api::<List<Silence>>(|| "/silences".into()).reload_every(RELOAD_INTERVAL);
    let controllers = use_spec(|| "/controllers".into()).reload_every(RELOAD_INTERVAL);
    let channels = use_spec(|| CHANNELS_PATH.into()).reload_every(RELOAD_INTERVAL);
    let warnings = use_api(|| "/warnings".into()).reload_every(RELOAD_INTERVAL);
    let total = use_count(|| counted().with("pageSize", "1").on("/incidents"));
    let headline = quiet_transition(move || async move {
        let (urgent, snoozed) = (urgent.get().await, snoozed.get().await);
        let (status, cluster) = (diagnosis.get().await, cluster.get().await.unwrap_or_default());
        match (urgent.map(|(list, _)| list.metadata.total_count), total.get().await) {
            (Ok(0), _) => no_incidents(
                status.ok(),
                snoozed.ok().map(|it| it.metadata.total_count),
                &cluster.workloads,
            ),
            (Ok(_), Ok(count @ 1..)) => {
                let list = href(&unresolved().on("/incidents"));
                view! { <p class="state-now"><a href=list><b>{plural(count, "incident", "incidents")}</b></a></p> }
            }
            _ => ().into_any(),
        }
    });
    let cards = transition(move || async move {
        match (urgent.get().await, cluster.get().await, in_force(silences).await) {
            (Err(error), ..) => view! { <ErrorNotice what=tr("the unresolved incidents") error=error /> },
            (Ok((list, _)), cluster, silences) if list.items.is_empty() => {
                outlook::outlook(&cluster.unwrap_or_default(), &silences)
            }
            (Ok(urgent), ..) => incidents::cards(&urgent),
        }
    });
    let drawing = quiet_transition(move || async move {
        match (cluster.get().await, in_force(silences).await) {
            (Err(error), _) => view! { <ErrorNotice what=tr("the workloads") error=error /> },
            (Ok(cluster), silences) => view! {
                <div class="maps">{map::workloads(&cluster, map::MAX_UNFOLDED)} {map::nodes(&cluster)}</div>
                // A recording shows one moment.
                {(origin() != Origin::Recording).then(|| activity::activity(&cluster.activity, &silences))}
            },
        }
    });
    view! {
        <Title text=tr("Overview") />
        <div class="overview">
            <div class="title">
                <h1 class="vh">{tr("Overview")}</h1>
                {headline}
                // These are a part of the count, but have no card.
                {count_link(&INCIDENTS, counted().with("silenced", "true"), "incident is silenced.", "incidents are silenced.")}
                // These have a card, but are no part of the count.
                {count_link(&INCIDENTS, counted().with("chaos", "true"), "chaos experiment", "chaos experiments")}
                {count_link(&APPROVALS, waiting(), "fix waits for approval.", "fixes wait for approval.")}
                {count_link(&INSTANCES, Query::parse("usable=false"), "Instance is not ready.", "Instances are not ready.")}
                {limit(Role::Viewer).map(|_| view! { <span class="dim">{coverage()}</span> })}
                // `external`, because the router does not know this page.
                <div class="order">{on_call()} <a href=href("/wallboard") rel="external">{tr("Wallboard")}</a></div>
            </div>
            // Only notices that change the meaning of the incidents stand above them.
            {diagnosis.view_or_error(tr("the state of the diagnosis"), |status| failure_notice(&status))}
            {snoozed.view_or_empty(incidents::snooze_notices)}
            {freeze_notice()}
            {cards}
            {warnings.view_or_empty(warnings::notices)}
            {drawing}
            {diagnosis.view_or_empty(|status| diagnosis_panel(&status))}
            {channels.view_or_empty(|report| channel_notices(&report))}
            {controllers.view_or_empty(who_acts)}
        </div>
    }
}

/// Returns the silences that stop messages now. Those that end first come first.
async fn in_force(silences: ApiResource<List<Silence>>) -> Vec<Silence> {
    let mut all = silences.get().await.map(|list| list.items).unwrap_or_default();
    all.retain(|it| it.active && it.max_severity.is_none());
    all.sort_by_key(|it| (it.ends_at.is_none(), it.ends_at.clone()));
    all.truncate(MAX_SILENCES);
    all
}

/// Names the people of the first calendars, and says if a calendar has a gap or cannot be read.
fn on_call() -> AnyView {
    let calendars = use_api::<List<OnCall>>(|| "/oncall".into()).reload_every(RELOAD_INTERVAL);
    let clock = Clock::current();
    let describe = move |calendar: &OnCall| {
        let shift = calendar.now.first();
        let label = (calendar.owner.as_ref()).map_or(tr("On call").into(), |it| tr_format!("On call for {}", it));
        let problem = calendar.error.as_ref().or(calendar.warning.as_ref());
        let absent = problem.map_or(tr("nobody"), |_| tr("unknown"));
        let end = shift.and_then(|it| parse_time(&it.ends_at));
        view! {
            <span class="dim">
                {label} ": " <b>{shift.map_or(absent.into(), |it| it.person.clone())}</b>
                {end.map(|end| view! { {tr(" until ")} {time_view(end, move || clock.short_time(end))} })}
                {calendar.error.is_some().then(|| tr(" (the calendar cannot be read)"))}
            </span>
        }
    };
    calendars.view_or_empty(move |list| Vec::from_iter(list.items.iter().take(MAX_CALENDARS).map(describe)).into_any())
}

/// Links to a list, unless it is empty.
fn count_link(kind: &KindInfo, query: Query, one: &'static str, many: &'static str) -> AnyView {
    let path = query.clone().with("pageSize", "1").on(kind.list);
    // The list leaves these incidents out by itself.
    let hidden = ["snoozed", "chaos"]
        .into_iter()
        .filter(|flag| query.first(flag) == Some("false"));
    let target = href(&hidden.fold(query.clone(), Query::without).on(kind.page));
    use_count(move || path.clone()).view_or_empty(move |count| {
        (count > 0)
            .then(|| view! { <a class="state-now" href=target.clone()>{plural(count, one, many)}</a> })
            .into_any()
    })
}

/// Explains an empty list. An argument is None if it could not be loaded.
fn no_incidents(status: Option<DiagnosisStatus>, snoozed: Option<u64>, workloads: &HealthCounts) -> AnyView {
    let is_limited = limit(Role::Viewer).is_some();
    let is_silenced = workloads.has_only_silenced_problems();
    let outside = status
        .as_ref()
        .and_then(outside_cause)
        .filter(|_| is_limited && !is_silenced);
    let complete = status.filter(|status| failure(status).is_none() && !has_gaps(status));
    // A new problem has no incident yet.
    let is_clear = snoozed == Some(0) && complete.as_ref().is_some_and(|it| it.problems == 0 || is_silenced);
    let why = match (snoozed, outside, complete) {
        (Some(1..), ..) => tr("All unresolved incidents are snoozed."),
        (Some(0), Some(outside), _) => outside,
        (Some(0), _, Some(_)) if is_silenced => tr("Only silenced problems remain."),
        (Some(0), _, Some(_)) if is_limited => tr("There are no unresolved incidents in your namespaces."),
        (Some(0), _, Some(_)) => tr("There are no unresolved incidents."),
        _ => tr("No incident is known, but there may be undetected problems."),
    };
    match is_clear {
        true => view! { <p class="state-now all-clear">{Icon::Check.view()} <b>{why}</b></p> },
        false => view! { <p class="state-now">{why}</p> },
    }
}
