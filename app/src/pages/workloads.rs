//! The list of workloads, and the page of one with its tabs.

pub(crate) mod calls;
mod events;
mod head;
mod logs;
mod manifest;
mod overview;
mod revisions;
mod table;

pub(crate) use table::workloads;

use crate::{
    base::{
        client::{Api, ApiError},
        hydration::with_cleanup,
    },
    components::{
        data::resource::{ApiResource, POLL_INTERVAL, use_api_with},
        text::link::{encode_segment, href, object_href, object_path, use_object_name, use_query},
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use leptos_meta::Title;
use opsdeck_api::{
    List, Query,
    diagnosis::ReplicaCount,
    incident::IncidentItem,
    overview::IncidentBrief,
    workload::{WorkloadDetail, WorkloadItem},
};

const PATH: &str = "/workloads";
/// The value of the parameter `tab`, and the label.
const TABS: [(&str, &str); 5] = [
    ("", "Overview"),
    ("logs", "Logs"),
    ("events", "Events"),
    ("revisions", "Revisions"),
    ("yaml", "YAML"),
];

/// The workload, if it exists, and the incidents of the workload, its parts and its problem.
type Loaded = (Option<WorkloadDetail>, List<IncidentItem>);

/// The URL of the page, and the data that all tabs share.
#[derive(Clone, Copy)]
struct Page {
    object: Memo<(String, String)>,
    query: Memo<Query>,
    data: ApiResource<Loaded>,
}

fn readiness(count: ReplicaCount) -> String {
    tr_format!("{} of {} replicas ready", count.ready, count.desired)
}

pub(crate) fn workload() -> AnyView {
    let (object, query) = (use_object_name(), use_query());
    let tab = Memo::new(move |_| {
        let selected = query.with(|query| TABS.into_iter().find(|(name, _)| query.first("tab") == Some(*name)));
        selected.unwrap_or(TABS[0])
    });
    let data = use_api_with(
        move || selector(object, query).with("tab", tab.get().0).to_string(),
        |api, query, _| load(api, Query::parse(&query)),
    );
    let data = data.reload_every(POLL_INTERVAL);
    let page = Page { object, query, data };
    let title = move || {
        let name = format!("{} {}", page.parameter("kind"), object.get().1);
        match tab.get() {
            ("", _) => name,
            (_, label) => format!("{} · {name}", tr(label)),
        }
    };
    let links = TABS.map(|(name, label)| {
        let is_current = move || (tab.get().0 == name).then_some("page");
        view! { <a href=move || page.href(name, Query::default()) aria-current=is_current>{tr(label)}</a> }
    });
    let content = move || {
        let render = match tab.get().0 {
            "logs" => logs::logs,
            "events" => events::events,
            "revisions" => revisions::revisions,
            "yaml" => manifest::manifest,
            _ => overview::overview,
        };
        with_cleanup(|| untrack(|| render(page)))
    };
    let in_namespace = move || href(&Query::default().with("namespace", &object.get().0).on(PATH));
    view! {
        <Title text=title />
        <div class="workload">
            <div class="head">
                <p class="crumbs">
                    <a href=href(PATH)>{tr("Workloads")}</a> " / " <a href=in_namespace>{move || object.get().0}</a>
                </p>
                <div class="title"><h1>{move || object.get().1}</h1> {data.view_or_empty(head::status)}</div>
                {data.view_or_empty(head::facts_and_actions)}
            </div>
            <nav class="page-tabs" aria-label=tr("Workload")>{links.collect_view()}</nav>
            {content}
        </div>
    }
}

fn selector(object: Memo<(String, String)>, query: Memo<Query>) -> Query {
    let ((namespace, name), query) = (object.get(), query.get());
    let selector = Query::default().with("namespace", &namespace);
    (selector.with("kind", query.first("kind").unwrap_or_default())).with("name", &name)
}

impl Page {
    fn parameter(self, name: &str) -> String {
        self.query
            .with(|query| query.first(name).unwrap_or_default().to_owned())
    }

    /// Returns the URL of a tab with the parameters of `query`.
    fn href(self, tab: &str, query: Query) -> String {
        let (namespace, name) = self.object.get();
        let query = query.with("kind", &self.parameter("kind")).with("tab", tab);
        query.on(&object_href(PATH, &namespace, &name))
    }

    /// Returns the URL of the current tab with other values. An empty one removes its parameter.
    fn href_with(self, values: &[(&str, &str)]) -> String {
        let query = (values.iter()).fold(self.query.get(), |all, (name, value)| all.with(name, value));
        self.href(&self.parameter("tab"), query)
    }

    /// Returns the API path of a route such as `logs`, with the `parameters` that the URL has.
    fn api_path(self, route: &str, parameters: &[&str]) -> String {
        let ((namespace, name), given) = (self.object.get(), self.query.get());
        let mut query = Query::default().with("namespace", &namespace);
        for (parameter, value) in given.pairs() {
            if !value.is_empty() && (parameter == "kind" || parameters.contains(&parameter)) {
                query = query.and(parameter, value);
            }
        }
        query.on(&format!("{PATH}/{}/{route}", encode_segment(&name)))
    }
}

async fn load(api: Api, query: Query) -> Result<Loaded, ApiError> {
    let is_overview = query.first("tab").is_none();
    let query = query.without("tab");
    let name = query.first("name").unwrap_or_default();
    let path = query.on(&format!("{PATH}/{}", encode_segment(name)));
    let mut detail: Option<WorkloadDetail> = match api.spec(&path).await {
        Err(error) if error.status == 404 => None,
        response => response?,
    };
    let objects = Vec::from_iter(detail.iter().flat_map(|it| it.parts.iter().chain([&it.resource])));
    let filter = query.clone().without("name").with("resource", name);
    let filter = (objects.iter()).fold(filter, |filter, it| {
        filter.and("kind", &it.kind).and("resource", &it.name)
    });
    let mut incidents: List<IncidentItem> = api.get(&filter.with("sort", "need").on("/incidents")).await?;
    // The cause can be in another object, such as a callee, so its incident is not listed yet.
    if detail.as_ref().is_some_and(|it| it.problem.is_some()) {
        let rows: List<WorkloadItem> = api.get(&query.on(PATH)).await?;
        let is_listed = |cause: &IncidentBrief| {
            (incidents.items.iter()).any(|it| it.namespace == cause.namespace && it.name == cause.name)
        };
        let cause = rows.items.into_iter().find_map(|it| it.incident);
        if let Some(cause) = cause.filter(|it| !is_listed(it)) {
            let path = object_path("/incidents", &cause.namespace, &cause.name, "");
            incidents.items.insert(0, api.spec(&path).await?);
        }
    }
    // The HTML contains all loaded data, and the other tabs need the room for their own.
    if let Some(detail) = detail.as_mut().filter(|_| !is_overview) {
        incidents.items.retain(IncidentItem::is_open);
        incidents.items.truncate(1);
        detail.neighbors.clear();
        detail.changes.iter_mut().for_each(|change| change.diff.clear());
    }
    Ok((detail, incidents))
}
