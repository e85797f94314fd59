//! The page of one node: its health, conditions, pods and events.

use crate::{
    base::access::has_role,
    components::{
        data::resource::{POLL_INTERVAL, use_spec},
        details::{health, panel::titled_panel},
        incidents::object_state::{condition_row, event_row},
        text::{
            format::{capitalize, plural},
            icon::Icon,
            link::{NEW_SILENCE_PAGE, encode_segment, href, object_href},
            time::DateTime,
        },
    },
    pages::incident::diagnosis::{items, panel, pod},
    tr, tr_format, view,
};
use leptos::prelude::*;
use leptos_meta::Title;
use leptos_router::hooks::use_params_map;
use opsdeck_api::{Query, Role, diagnosis::IncidentPod, node::NodeDetail};

pub(crate) fn node() -> AnyView {
    let params = use_params_map();
    let name = Memo::new(move |_| params.with(|params| params.get("name").unwrap_or_default()));
    let data = use_spec::<NodeDetail>(move || format!("/nodes/{}", encode_segment(&name.get())));
    let data = data.reload_every(POLL_INTERVAL);
    view! {
        <Title text=move || format!("{} {}", tr("Node"), name.get()) />
        <div class="workload">
            <div class="head">
                <p class="crumbs"><a href=href("/")>{tr("Overview")}</a> " / " <span>{tr("Node")}</span></p>
                <div class="title"><h1>{move || name.get()}</h1> {data.view_or_empty(|it| status(&it))}</div>
                {data.view_or_empty(|it| facts_and_actions(&it))}
            </div>
            {data.view_or_error(tr("this node"), content)}
        </div>
    }
}

fn status(detail: &NodeDetail) -> AnyView {
    let problem = (detail.problem.as_ref()).map(|it| health::problem(it, &detail.node.name));
    let reason = match &detail.incident {
        Some(incident) => {
            let text = problem.unwrap_or_else(|| tr("Open the incident").into());
            view! { <a class="go" href=object_href("/incidents", &incident.namespace, &incident.name)>{text}</a> }
        }
        None => problem.map(|text| view! { <span>{text}</span> }).into_any(),
    };
    view! { {health::label(detail.node.health)} {reason} }
}

fn facts_and_actions(detail: &NodeDetail) -> AnyView {
    let node = &detail.node;
    let mut facts = vec![plural(detail.pod_count as u64, "pod", "pods")];
    facts.extend((!node.zone.is_empty()).then(|| tr_format!("zone {}", node.zone)));
    facts.extend(node.memory_percent.map(|it| tr_format!("{}% of the memory in use", it)));
    facts.extend(detail.cordoned.then(|| tr("cordoned").to_owned()));
    facts.extend(detail.taints.iter().map(|it| tr_format!("taint {}", it)));
    let facts = facts.iter().map(|fact| view! { <li>{capitalize(fact)}</li> });
    let silence = has_role(Role::Operator, "").then(|| {
        let page = href(&Query::default().with("node", &node.name).on(NEW_SILENCE_PAGE));
        view! { <div class="acts"><a class="btn" href=page>{Icon::Ban.view()} {tr("Silence")}</a></div> }
    });
    view! { <ul class="about">{facts.collect_view()}</ul> {silence} }
}

fn content(detail: NodeDetail) -> AnyView {
    let pods = detail.pods.iter().map(|it| {
        let without_node = IncidentPod {
            node: None,
            ..it.pod.clone()
        };
        pod(&without_node, &it.workload, "")
    });
    let shown =
        (detail.pod_count > detail.pods.len()).then(|| tr_format!("{} of {}", detail.pods.len(), detail.pod_count));
    let pods = if detail.pods.is_empty() {
        view! { <p class="dim">{tr("No pods.")}</p> }
    } else {
        items(pods.collect())
    };
    let conditions = view! { <ul class="states">{detail.conditions.iter().map(condition_row).collect_view()}</ul> };
    let events = if detail.events.is_empty() {
        view! { <p class="body dim">{tr("Opsdeck has read no events of this node.")}</p> }
    } else {
        view! { <ol class="event-list">{detail.events.into_iter().map(|it| event_row(it, None)).collect_view()}</ol> }
    };
    view! {
        {titled_panel(tr("Conditions"), conditions)}
        <div class="node-pods">{panel(tr("Pods"), shown.into_any(), pods)}</div>
        {titled_panel(tr("Events"), events)}
        <p class="dim small">{tr("as of ")} <DateTime at=detail.checked_at /></p>
    }
}
