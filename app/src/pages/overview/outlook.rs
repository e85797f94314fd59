//! The cards of a cluster without incidents: limits, rollouts, silences, expiries and the last outage.

use super::activity::subject;
use crate::{
    components::{
        details::{
            field::non_empty,
            health::{gauge, pips, reason, shape},
        },
        text::{
            link::{href, object_href, workload_href},
            time::{Ago, format_duration},
        },
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    Silence,
    incident::IncidentEnding,
    overview::{Expiry, Overview},
    workload::{WorkloadHealth, WorkloadItem},
};

pub(super) fn outlook(overview: &Overview, silences: &[Silence]) -> AnyView {
    let limits = overview.near_limit.iter().filter_map(|item| {
        let memory = item.memory?;
        let limit = format!("{} MiB", memory.limit_bytes >> 20);
        Some(view! { <li>{name(item)} <span class="dim">{limit}</span> {gauge(memory.percent)}</li> })
    });
    let rollouts = overview.rolling_out.iter().map(|item| {
        let progress = (item.updated.zip(item.replicas)).map(|(updated, all)| pips(updated.into(), all.desired.into()));
        view! { <li>{shape(item.health)} {name(item)} {progress} <span>{reason(item)}</span></li> }
    });
    let silences = silences.iter().map(|silence| {
        let end = silence.ends_at.clone().map(|at| view! { <span>{tr("Silence ends ")} <Ago at=at /></span> });
        view! { <li>{shape(WorkloadHealth::Silenced)} <p><a href=href("/silences")><b>{subject(silence)}</b></a></p> {end}</li> }
    });
    let expiries = overview.expiring.iter().map(|Expiry { resource: it, time }| {
        let page = match it.kind.as_str() {
            "APIKey" => Some(href("/settings#keys")),
            kind => (kind == "Instance").then(|| object_href("/instances", &it.namespace, &it.name)),
        };
        let what = non_empty(&it.namespace).map_or(tr("API key").to_owned(), |it| tr_format!("Certificate in {}", it));
        view! { <li><p><a href=page rel="external"><b>{it.name.clone()}</b> " " <span class="dim">{what}</span></a></p> <Ago at=time.clone() /></li> }
    });
    let last = overview.last_ended.iter().map(|incident| {
        let duration = format_duration(incident.status.duration_seconds.unwrap_or_default());
        let result = match incident.ending {
            Some(IncidentEnding::Fixed) => tr_format!("fixed after {}", duration),
            _ if incident.status.closed_early => tr_format!("resolved after {}, while still affected", duration),
            _ => tr_format!("ended after {}", duration),
        };
        view! {
            <li><p><b>{incident.label().to_owned()}</b> " " {result}</p></li>
            <li class="dim"><Ago at=incident.status.ended_at.clone().unwrap_or_default() /></li>
            <li><a class="go" href=object_href("/incidents", &incident.namespace, &incident.name)>{tr("Open the incident")}</a></li>
        }
    });
    view! {
        <div class="outlook">
            {card(tr("Closest to the memory limit"), limits.collect())}
            {card(tr("Under way"), rollouts.chain(silences).collect())}
            {card(tr("About to expire"), expiries.collect())}
            {card(tr("The last incident"), last.collect())}
        </div>
    }
}

fn name(item: &WorkloadItem) -> AnyView {
    view! { <p><a href=workload_href(&item.resource())><b>{item.name.clone()}</b> " " <span class="dim">{item.namespace.clone()}</span></a></p> }
}

fn card(title: &'static str, rows: Vec<AnyView>) -> Option<AnyView> {
    (!rows.is_empty()).then(|| view! { <section class="panel"><h2>{title}</h2> <ul>{rows}</ul></section> })
}
