//! The details of an incident, beside its main column.

use crate::{
    base::access::has_role,
    components::{
        details::{field::fact_list, panel::titled_panel},
        text::{
            format::{person_name, signal_label},
            link::{object_href, resource_link},
            time::{Ago, DateTime, Until, format_duration},
        },
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    Role,
    incident::{IncidentItem, Stage},
};

pub(super) fn facts(incident: &IncidentItem) -> AnyView {
    // The signal of a diagnosed incident only serves to select the operator's runbooks.
    let is_diagnosed = !incident.cause.is_empty();
    let signal = (!is_diagnosed && !incident.signal_type.is_empty()).then(|| {
        let source = tr_format!(", from {}", incident.source);
        view! { {signal_label(&incident.signal_type)} <span class="faint">{source}</span> }
    });
    let detected = incident
        .detected_at
        .clone()
        .filter(|at| *at != incident.creation_timestamp);
    let created = Some(incident.creation_timestamp.clone());
    let times = match is_diagnosed {
        true => [(tr("Problem started"), detected), (tr("Detected"), created)],
        false => [(tr("Created"), created), (tr("Detected"), detected)],
    };
    let [first_time, second_time] = times.map(|(label, at)| (label, at.map(|at| view! { <DateTime at=at /> })));
    let ended_label = match incident.state.as_str() {
        "Resolved" => tr("Resolved"),
        "Contained" => tr("Contained"),
        _ => tr("Ended"),
    };
    let status = &incident.status;
    let recovered = status
        .ended_at
        .clone()
        .filter(|_| incident.is_open() || incident.resolved_at > status.ended_at);
    // The end of a failed incident is only an estimate.
    let duration = status
        .duration_seconds
        .filter(|seconds| *seconds > 0 && status.stage != Stage::Closed && !status.closed_early);
    let ended = incident.resolved_at.clone().map(|at| {
        let by = incident
            .resolved_by
            .as_ref()
            .map(|by| view! { <p>{tr_format!("by {}", by)}</p> });
        view! { <DateTime at=at /> {by} }
    });
    let reopened = incident.reopened.clone().map(|reopened| {
        view! { {tr_format!("by {}, ", reopened.by)} <Ago at=reopened.at /> <p class="pre">{reopened.reason}</p> }
    });
    let acknowledged = match incident.acknowledged.clone() {
        Some(acknowledged) => {
            let limit = acknowledged.partial.then(|| {
                view! { <p class="faint">{tr("Only for that person's namespaces. The others can still be paged.")}</p> }
            });
            view! { {tr("by ")} {person_name(&acknowledged.by).to_owned()} ", " <Ago at=acknowledged.at /> {limit} }
        }
        None => view! { <span class="faint">{tr("no")}</span> },
    };
    let assigned = incident.assigned.clone().map(|assigned| {
        view! { {tr("to ")} {assigned.to} <p class="faint">{tr_format!("by {}, ", assigned.by)} <Ago at=assigned.at /></p> }
    });
    let snoozed = incident.snoozed.clone().map(|snoozed| {
        let by = tr_format!(", by {}", person_name(&snoozed.by));
        view! { {tr("for ")} <Until at=snoozed.until passed=tr("no longer") /> {by} }
    });
    let instance = label(incident, "instance-namespace").zip(label(incident, "instance"));
    let instance = instance.filter(|(namespace, _)| has_role(Role::Viewer, namespace));
    let instance = instance.map(|(namespace, name)| {
        view! { <a class="go mono" href=object_href("/instances", namespace, name)>{name.to_owned()}</a> }
    });
    let attempts = tr_format!(
        "{} of {}",
        incident.remediation_attempts,
        incident.max_remediation_attempts
    );
    // The risk of Opsdeck's own incidents only repeats their severity.
    let is_rated = !is_diagnosed;
    let facts = vec![
        (tr("Resource"), Some(resource_link(&incident.resource))),
        (tr("Signal"), signal),
        (
            tr("Risk"),
            is_rated.then(|| tr_format!("{} of 100", incident.risk_score).into_any()),
        ),
        (tr("Attempts"), is_rated.then(|| attempts.into_any())),
        first_time,
        second_time,
        (tr("Problem ended"), recovered.map(|at| view! { <DateTime at=at /> })),
        (
            tr("Duration"),
            duration.map(|seconds| format_duration(seconds).into_any()),
        ),
        (ended_label, ended),
        (tr("Resolution"), non_empty(&incident.resolution)),
        (tr("Reopened"), reopened),
        (tr("Assigned"), assigned),
        (tr("Acknowledged"), Some(acknowledged)),
        (tr("Snoozed"), snoozed),
        (tr("Chaos experiment"), non_empty(&incident.chaos_experiment)),
        (tr("Instance"), instance),
        (
            tr("Name"),
            Some(view! { <span class="mono">{incident.name.clone()}</span> }),
        ),
    ];
    titled_panel(tr("Details"), fact_list("facts body", facts))
}

fn non_empty(text: &str) -> Option<AnyView> {
    (!text.is_empty()).then(|| view! { <p class="pre">{text.to_owned()}</p> })
}

/// Returns a label that the ChatCLI operator has set.
fn label<'a>(incident: &'a IncidentItem, name: &str) -> Option<&'a str> {
    let value = incident.labels.get(&format!("platform.chatcli.io/{name}"))?;
    Some(value.as_str())
}
