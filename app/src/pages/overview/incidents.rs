//! The open incidents, each with its path.

use crate::{
    base::client::{Api, ApiError},
    components::{
        details::{
            badge::{Severity, State, StateLabel, severity_class},
            path::{Stops, short_path, stops},
        },
        text::{
            format::format_count,
            link::{href, object_href, object_path},
            time::{Age, Clock, parse_time, time_view},
            title::headline,
        },
    },
    pages::kinds::incidents::summary,
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    List,
    diagnosis::IncidentDiagnosis,
    incident::{IncidentItem, Stage, active},
};

/// The most urgent incidents. Each has its path, and a flag for the finding of a model.
pub(super) type Urgent = (List<IncidentItem>, Vec<(Stops, bool)>);

pub(super) async fn load(api: Api, path: String, _: i64) -> Result<Urgent, ApiError> {
    let (list, mut paths): Urgent = (api.get(&path).await?, Vec::new());
    for incident in &list.items {
        let diagnosis = api.spec::<IncidentDiagnosis>(&diagnosis_path(incident)).await;
        paths.push(
            diagnosis
                .map(|it| (stops(&it), it.has_model_finding))
                .unwrap_or_default(),
        );
    }
    Ok((list, paths))
}

pub(crate) fn diagnosis_path(incident: &IncidentItem) -> String {
    object_path("/incidents", &incident.namespace, &incident.name, "/diagnosis")
}

pub(super) fn cards((list, paths): &Urgent) -> AnyView {
    let more = list.metadata.total_count.saturating_sub(list.items.len() as u64);
    let more = (more > 0).then(|| {
        let page = href(&active().with("chaos", "all").without("snoozed").on("/incidents"));
        view! { <li><a class="go" href=page>{tr_format!("{} more", format_count(more))}</a></li> }
    });
    let cards = list.items.iter().zip(paths).map(|(item, path)| card(item, path));
    view! { <ul class="urgent" aria-label=tr("Unresolved incidents, most urgent first")>{cards.collect_view()} {more}</ul> }
}

fn card(incident: &IncidentItem, (path, has_finding): &(Stops, bool)) -> AnyView {
    let status = &incident.status;
    let page = object_href("/incidents", &incident.namespace, &incident.name);
    let path = short_path(path).filter(|_| !incident.resource.is_group());
    let path = path.unwrap_or_else(|| match summary(incident) {
        "" if !incident.is_symptom() => incident.description.clone().into_any(),
        text => text.to_owned().into_any(),
    });
    let facts = [
        Some(incident.resource.namespace.as_str()).filter(|it| !it.is_empty()),
        incident.owner.as_deref(),
        incident.acknowledged.as_ref().map(|_| tr("Acknowledged")),
        has_finding.then(|| tr("A model's finding")),
    ];
    // `external`, because the router would scroll before the fix is loaded.
    let review = (status.stage == Stage::FixReady && status.waits_for.is_none())
        .then(|| view! { <a class="btn" href=format!("{page}#fix") rel="external">{tr("Review fix")}</a> });
    view! {
        <li class=format!("panel {}", severity_class(&incident.severity))>
            <div class="named"><h2><a href=page>{headline(incident)}</a></h2> <Severity severity=incident.severity.clone() /></div>
            <span class="dim age"><Age at=status.relapsed_at.clone().unwrap_or(status.began_at.clone()) /></span>
            <div class="why">{path}</div>
            <p>
                <State label=StateLabel::incident_status(status, &incident.state) /> " "
                <span class="dim">{Vec::from_iter(facts.into_iter().flatten()).join(" · ")}</span>
            </p>
            {review}
        </li>
    }
}

/// Warns of snoozed critical incidents, which the lists hide.
pub(super) fn snooze_notices(snoozed: List<IncidentItem>) -> AnyView {
    let notices = snoozed.items.iter().filter(|it| it.severity == "critical").filter_map(|incident| {
        let (clock, until) = (Clock::current(), parse_time(&incident.snoozed.as_ref()?.until)?);
        Some(view! {
            <p class="notice bad">
                {tr("A critical incident is snoozed")} {tr(" until ")} {time_view(until, move || clock.short_time(until))} ": "
                <a class="go" href=object_href("/incidents", &incident.namespace, &incident.name)>{headline(incident)}</a>
            </p>
        })
    });
    notices.collect_view().into_any()
}
