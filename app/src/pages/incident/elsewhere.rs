//! The notices that come from other incidents, also from those of other clusters.

use crate::{
    components::{fixes::proposal_link::proposal_href, text::link::object_href},
    tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{Query, diagnosis::IncidentDiagnosis, incident::IncidentItem, operation::WorkloadOperation};

pub(super) fn known_cause(diagnosis: &IncidentDiagnosis) -> Option<AnyView> {
    let other = diagnosis.probably_part_of.as_ref()?;
    let href = object_href("/incidents", &other.namespace, &other.name);
    let text = tr_format!("Probably part of {}", other.number);
    Some(view! { <p class="notice"><b>{text}</b> ": " <a class="go" href=href>{other.title.clone()}</a></p> })
}

pub(super) fn proven_restart(incident: &IncidentItem, diagnosis: &IncidentDiagnosis) -> Option<AnyView> {
    if incident.status.ended_at.is_some() {
        return None;
    }
    let workload = diagnosis.proven_restart.as_ref()?;
    let href = proposal_href(
        workload,
        WorkloadOperation::Restart,
        Query::default().with("incident", &incident.name),
    )?;
    let text = tr_format!("Last time, this problem ended after a restart of {}.", workload.name);
    let label = tr_format!("Restart {}", workload.name);
    Some(view! { <p class="notice">{text} " " <a class="go" href=href rel="external">{label}</a></p> })
}

/// Tells in which other clusters the image or change has already failed.
pub(super) fn notes(diagnosis: &IncidentDiagnosis) -> Vec<AnyView> {
    let notes = diagnosis.failed_elsewhere.iter().map(|failure| {
        let label = tr_format!("Already failed in {}", failure.cluster.as_str());
        let link = match &failure.url {
            None => label.into_any(),
            Some(url) => view! { <a class="go" href=url.to_owned() rel="external">{label}</a> },
        };
        view! { <p class="notice">{link} {format!(" {}", failure.change.as_str())}</p> }
    });
    notes.collect()
}
