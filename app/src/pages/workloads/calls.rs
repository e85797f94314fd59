//! Draws a workload between its callers and what it calls.

use crate::{
    components::{
        details::{
            figures::collapsed,
            health::{problem, reason, shape, tile_with_note, word},
        },
        text::{format::resource_label, link::optional_link},
    },
    pages::incident::diagnosis::pod_href,
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    ResourceRef,
    diagnosis::IncidentPod,
    workload::{WorkloadDetail, WorkloadHealth, logs::short_pod_name},
};

const MAX_UNFOLDED: usize = 5;
const MAX_PODS: usize = 3;

/// The box of the workload lists the first of `pods`.
pub(crate) fn calls(detail: &WorkloadDetail, pods: &[IncidentPod]) -> AnyView {
    let name = &detail.resource.name;
    let pods = pods.iter().take(MAX_PODS).map(|pod| {
        let link = optional_link(pod_href(pod, &detail.resource), short_pod_name(&pod.name).to_owned());
        let state = if pod.ready { tr("ready") } else { tr("not ready") };
        view! { <small class="pod" class:bad={!pod.ready}>{link} " " <span>{state}</span></small> }
    });
    view! {
        <section class="panel calls" aria-label=tr("Calls")>
            {side(tr("Called by"), &detail.called_by, detail)}
            <p class=format!("tile {:?}", detail.health)>
                {shape(detail.health)} <b>{name.clone()}</b>
                {detail.problem.as_ref().map(|it| view! { <small>{problem(it, name)}</small> })}
                {pods.collect_view()}
            </p>
            {side(tr("Calls"), &detail.calls, detail)}
        </section>
    }
}

fn side(title: &'static str, objects: &[ResourceRef], detail: &WorkloadDetail) -> AnyView {
    // A Service and the workload with its name are one box.
    let mut boxes = Vec::from_iter(objects.iter().map(|object| {
        let mut known = detail.neighbors.iter();
        (
            known.find(|it| it.namespace == object.namespace && it.name == object.name),
            object,
        )
    }));
    boxes.sort_by_key(|&(item, it)| {
        (
            item.map_or(WorkloadHealth::Healthy, |it| it.health),
            &it.namespace,
            &it.name,
        )
    });
    boxes.dedup_by(|a, b| a.0.is_some() && a.0 == b.0);
    let mut boxes = boxes.into_iter().map(|(item, object)| match item {
        Some(item) => {
            let note = reason(item).unwrap_or_else(|| word(item.health).to_owned());
            view! { <li>{tile_with_note(item, &detail.resource.namespace, Some(note))}</li> }
        }
        None => view! { <li><span class="tile">{resource_label(object)}</span></li> },
    });
    let first = match Vec::from_iter(boxes.by_ref().take(MAX_UNFOLDED)) {
        none if none.is_empty() => {
            view! { <p class="dim small">{tr("None found in variables, arguments and configuration files.")}</p> }
        }
        first => view! { <ul>{first}</ul> },
    };
    let rest = Some(boxes.collect_view()).filter(|rest| !rest.is_empty());
    let rest = rest.map(|rest| collapsed(&tr_format!("{} more", rest.len()), view! { <ul>{rest}</ul> }));
    view! { <div><h2>{title}</h2> {first} {rest}</div> }
}
