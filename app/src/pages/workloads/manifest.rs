//! The tab with the state and the YAML of a workload, of its pods and of what it uses.

use super::Page;
use crate::{
    base::access::has_role,
    components::{
        data::{
            notice::ErrorNotice,
            resource::{transition, use_spec},
        },
        incidents::object_state::{condition_row, state_row},
        text::{
            copy::copy_button,
            format::plural,
            link::{node_href, object_selector},
        },
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    Query, Role,
    workload::objects::{ContainerState, WorkloadManifest},
};

pub(super) fn manifest(page: Page) -> AnyView {
    let manifest = use_spec::<WorkloadManifest>(move || page.api_path("manifest", &["object"]));
    let content = transition(move || async move {
        match manifest.get().await {
            Ok(manifest) => view! { {object_list(page, &manifest)} {object(page, manifest)} },
            Err(error) => view! {
                <p><a class="go" href=page.href("yaml", Query::default())>{tr("All objects")}</a></p>
                <ErrorNotice what=tr("this object") error=error />
            },
        }
    });
    view! { <div class="manifests">{content}</div> }
}

fn object_list(page: Page, manifest: &WorkloadManifest) -> AnyView {
    let links = manifest.objects.iter().map(|object| {
        let is_current = (*object == manifest.resource).then_some("true");
        view! {
            <li>
                <a href=page.href("yaml", object_selector(object)) aria-current=is_current>
                    <small>{object.kind.clone()}</small> " " {object.name.clone()}
                </a>
            </li>
        }
    });
    view! { <nav class="panel" aria-label=tr("Objects")><ul>{links.collect_view()}</ul></nav> }
}

fn object(page: Page, manifest: WorkloadManifest) -> AnyView {
    let resource = &manifest.resource;
    let has_logs = resource.kind == "Pod" && has_role(Role::Agent, &resource.namespace);
    let of_pod = Query::default().with("pod", &resource.name);
    let containers = manifest.containers.iter().map(|it| {
        let logs = has_logs.then(|| log_links(page, of_pod.clone(), it));
        state_row(it.warning, &it.name, container_summary(it), &it.message, logs)
    });
    let conditions = manifest.conditions.iter().map(condition_row);
    let rows: Vec<_> = containers.chain(conditions).collect();
    let events = page.href("events", object_selector(resource));
    let node = (resource.kind == "Node")
        .then(|| view! { <a class="go" href=node_href(&resource.name)>{tr("Pods on this node")}</a> });
    let copy = (manifest.yaml.clone()).map(|yaml| copy_button(tr("Copy"), move || yaml.clone()));
    let yaml = manifest.yaml.map(|yaml| {
        view! {
            <pre class="yaml">{yaml}</pre>
            <footer><span class="dim">{tr("Credentials are masked as ***")}</span></footer>
        }
    });
    view! {
        <section class="panel" aria-label="YAML">
            <header>
                <h2><span>{format!("{} {}", resource.kind, resource.name)}</span></h2>
                {node}
                <a class="go" href=events>{tr("Events")}</a>
                {copy}
            </header>
            {(!rows.is_empty()).then(|| view! { <ul class="states" aria-label=tr("State")>{rows}</ul> })}
            {manifest.notice.map(|notice| view! { <p class="notice">{notice.to_string()}</p> })}
            {yaml}
        </section>
    }
}

fn container_summary(container: &ContainerState) -> String {
    let mut parts = vec![
        container.status.clone(),
        plural(container.restarts, "restart", "restarts"),
    ];
    if let Some(code) = container.last_exit_code {
        let reason = container.last_reason.as_deref().unwrap_or("-");
        parts.push(tr_format!("last run: {}, exit code {}", reason, code));
    }
    parts.join(", ")
}

fn log_links(page: Page, of_pod: Query, container: &ContainerState) -> AnyView {
    let query = of_pod.with("container", &container.name);
    let previous = (container.restarts > 0).then(|| {
        let target = page.href("logs", query.clone().with("previous", "true"));
        view! { " · " <a class="go" href=target>{tr("Previous container")}</a> }
    });
    view! { <p><a class="go" href=page.href("logs", query)>{tr("Logs")}</a> {previous}</p> }
}
