//! The state, the facts and the buttons above the tabs of a workload.

use super::{Loaded, readiness};
use crate::{
    base::access::has_role,
    components::{
        details::{field::plain, health, tool_links::tool_links},
        fixes::proposal_link::proposal_buttons,
        text::{
            icon::Icon,
            link::{NEW_SILENCE_PAGE, href, object_href},
            time::Ago,
            title::headline,
        },
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{Query, ResourceRef, Role, incident::IncidentItem, workload::WorkloadDetail};

/// The tab YAML has the others.
const MAX_IMAGES: usize = 2;

/// Renders the health, and the problem as a link to its incident.
pub(super) fn status((detail, incidents): Loaded) -> AnyView {
    let Some(detail) = detail else {
        return ().into_any();
    };
    let problem = (detail.problem.as_ref()).map(|it| health::problem(it, &detail.resource.name));
    let root = detail.problem.as_ref().and_then(|it| it.resource.as_ref());
    let link = |incident: &IncidentItem, problem: Option<String>| {
        let number = incident.number().unwrap_or_else(|| incident.name.clone());
        let text = Vec::from_iter(problem.into_iter().chain([number])).join(": ");
        view! { <a class="go" href=object_href("/incidents", &incident.namespace, &incident.name)>{text}</a> }
    };
    let reason = match incidents.items.iter().find(|it| it.is_open()) {
        Some(incident) if incident.is_share() || incident.resource.is_group() => {
            link(incident, Some(headline(incident)))
        }
        Some(incident) if root == Some(&incident.resource) => link(incident, problem),
        // An alert or a person can have opened an incident about another problem.
        other => view! { {problem.map(|text| view! { <span>{text}</span> })} {other.map(|it| link(it, None))} },
    };
    view! { {health::workload_label(detail.health, detail.replicas)} {reason} }
}

pub(super) fn facts_and_actions((detail, _): Loaded) -> AnyView {
    let Some(detail) = detail else {
        return ().into_any();
    };
    let owner = (detail.owner.clone()).map(|owner| view! { <p>{tr("Owner")} " " <b>{owner}</b></p> });
    view! { <div class="people">{owner} {tool_links(&detail.links)}</div> {facts(&detail)} {actions(&detail.resource)} }
}

fn facts(detail: &WorkloadDetail) -> AnyView {
    let mut facts = vec![detail.resource.kind.clone().into_any()];
    if let Some(count) = detail.replicas {
        facts.push(view! { {health::pips(count.ready.into(), count.desired.into())} " " {readiness(count)} });
    }
    facts.extend(detail.images.iter().take(MAX_IMAGES).map(|name| image(name)));
    if detail.images.len() > MAX_IMAGES {
        facts.push(tr_format!("{} more", detail.images.len() - MAX_IMAGES).into_any());
    }
    if let Some(number) = detail.revision {
        let age = detail.rolled_out_at.clone().map(|at| view! { ", " <Ago at=at /> });
        facts.push(view! { {tr_format!("Revision {}", number)} {age} });
    }
    let facts = facts.into_iter().map(|fact| view! { <li>{fact}</li> });
    view! { <ul class="about">{facts.collect_view()}</ul> }
}

/// Renders the name of an image with its tag in bold.
fn image(name: &str) -> AnyView {
    let start = name.rfind('/').map_or(0, |at| at + 1);
    let (repository, tag) = name.split_at(name[start..].find(':').map_or(name.len(), |at| start + at + 1));
    view! { <code>{plain(repository)} {plain(tag).map(|tag| view! { <b>{tag}</b> })}</code> }
}

fn actions(workload: &ResourceRef) -> Option<AnyView> {
    if !has_role(Role::Operator, &workload.namespace) {
        return None;
    }
    let in_namespace = Query::default().with("namespace", &workload.namespace);
    let silence = in_namespace.clone().with("workload", &workload.name);
    let declare = in_namespace.with("workload", &format!("{}/{}", workload.kind, workload.name));
    Some(view! {
        <div class="acts">
            {proposal_buttons(workload, &Query::default())}
            <a class="btn" href=href(&silence.on(NEW_SILENCE_PAGE))>{Icon::Ban.view()} {tr("Silence")}</a>
            <a class="btn" href=href(&declare.on("/declare"))>{Icon::Alert.view()} {tr("Declare")}</a>
        </div>
    })
}
