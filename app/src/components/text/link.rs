//! URLs of pages and of the API, below the base path.

use crate::{
    base::{access::has_role, client::API_ROOT, page::PageContext},
    components::text::format::resource_label,
    view,
};
use leptos::prelude::*;
use leptos_router::hooks::{use_location, use_params_map};
use opsdeck_api::{Query, ResourceRef, Role, WorkloadKind};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};

const PATH_SEGMENT: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');

/// The query fills the form with `namespace`, `workload`, `node` and `cause`. With
/// `incident=NAMESPACE/NAME`, the form returns to that incident.
pub(crate) const NEW_SILENCE_PAGE: &str = "/silences/new";

/// Returns the URL of a page.
pub(crate) fn href(path: &str) -> String {
    with_context(|page: &PageContext| format!("{}{path}", page.base)).expect("`App` provides the context")
}

/// Returns the URL of an object: `/incidents/shop/checkout`.
pub(crate) fn object_href(list: &str, namespace: &str, name: &str) -> String {
    let (namespace, name) = (encode_segment(namespace), encode_segment(name));
    href(&format!("{list}/{namespace}/{name}"))
}

/// Returns the URL of the form "I know the cause", which returns to the incident.
pub(crate) fn cause_href(namespace: &str, incident: &str) -> String {
    format!("{}/cause", object_href("/incidents", namespace, incident))
}

pub(crate) fn workload_href(workload: &ResourceRef) -> String {
    workload_tab_href(workload, "", Query::default())
}

/// Returns the URL of the tab `logs`, `events`, `revisions` or `yaml` of a workload. The logs take
/// `pod`, `container`, `previous`, `search`, `level` and `since` in `query`. The YAML takes
/// `object`, such as `Pod/web-0` or `Node/worker-1`.
pub(crate) fn workload_tab_href(workload: &ResourceRef, tab: &str, query: Query) -> String {
    let page = object_href("/workloads", &workload.namespace, &workload.name);
    query.with("kind", &workload.kind).with("tab", tab).on(&page)
}

/// Returns the URL of the state and the YAML of a pod or another object of a workload.
pub(crate) fn state_href(workload: &ResourceRef, object: &ResourceRef) -> String {
    workload_tab_href(workload, "yaml", object_selector(object))
}

/// Returns the parameter that selects an object in the tabs of a workload.
pub(crate) fn object_selector(object: &ResourceRef) -> Query {
    Query::default().with("object", &format!("{}/{}", object.kind, object.name))
}

pub(crate) fn node_href(name: &str) -> String {
    href(&format!("/nodes/{}", encode_segment(name)))
}

/// Returns the page of a workload, or that of a node if the user may see nodes.
pub(crate) fn resource_href(resource: &ResourceRef) -> Option<String> {
    if resource.kind == "Node" && resource.namespace.is_empty() {
        return has_role(Role::Viewer, "").then(|| node_href(&resource.name));
    }
    is_workload(resource).then(|| workload_href(resource))
}

pub(crate) fn is_workload(resource: &ResourceRef) -> bool {
    let has_page = WorkloadKind::is_top_level(&resource.kind) || resource.kind == "Rollout";
    has_page && !resource.namespace.is_empty()
}

/// Renders the name of an object of the cluster, as a link if it has a page.
pub(crate) fn resource_link(resource: &ResourceRef) -> AnyView {
    optional_link(resource_href(resource), resource_label(resource))
}

/// Renders a text, as a link if it has a target.
pub(crate) fn optional_link(target: Option<String>, text: String) -> AnyView {
    match target {
        Some(target) => view! { <a class="go" href=target>{text}</a> },
        None => text.into_any(),
    }
}

/// Renders a link to an object, unless the current page shows the object.
pub(crate) fn name_link(list: &str, namespace: &str, name: &str) -> Option<AnyView> {
    let href = object_href(list, namespace, name);
    let is_current = use_location().pathname.with_untracked(|path| *path == href);
    (!is_current).then(|| view! { " " <a class="go mono small" href=href>{name.to_owned()}</a> })
}

/// Returns the API path of an object, or of a `route` below it such as `/fixes`.
pub(crate) fn object_path(list: &str, namespace: &str, name: &str, route: &str) -> String {
    let path = format!("{list}/{}{route}", encode_segment(name));
    Query::default().with("namespace", namespace).on(&path)
}

/// Returns the URL of an API response, for CSV and JSON exports. The link needs `rel="external"`,
/// because the router does not know it.
pub(crate) fn api_href(path: &str) -> String {
    href(&format!("{API_ROOT}{path}"))
}

/// Returns the query of the current URL. It contains the whole state of a list. Theme and language
/// are left out, because cookies keep them.
pub(crate) fn use_query() -> Memo<Query> {
    let search = use_location().search;
    Memo::new(move |_| search.with(|text| Query::parse(text).without("theme").without("lang")))
}

/// Like [`use_query`], but ignores the query of the next page, which arrives before this page is
/// disposed. A view that is rendered for it would outlive its signals.
pub(crate) fn use_query_of(object: Memo<(String, String)>) -> Memo<Query> {
    let (path, query) = (use_location().pathname, use_query());
    let own_path = Memo::new(move |_| object.with(|_| path.get_untracked()));
    Memo::new(move |last: Option<&Query>| {
        let has_left = path.get() != own_path.get();
        last.filter(|_| has_left).cloned().unwrap_or_else(|| query.get())
    })
}

/// Returns the namespace and the name of the object in the current URL.
pub(crate) fn use_object_name() -> Memo<(String, String)> {
    let params = use_params_map();
    Memo::new(move |_| {
        let param = |name| params.with(|params| params.get(name).unwrap_or_default());
        (param("namespace"), param("name"))
    })
}

/// Encodes a path segment. Imported objects may have names that Kubernetes does not allow.
pub(crate) fn encode_segment(text: &str) -> String {
    utf8_percent_encode(text, PATH_SEGMENT).to_string()
}

/// Returns None unless the URL is that of a web page. Whoever can write an object can store any
/// URL.
pub(crate) fn external_link(url: &str, label: &'static str) -> Option<AnyView> {
    let url = Some(url).filter(|url| url.starts_with("https://") || url.starts_with("http://"))?;
    Some(view! { <a class="go" href=url.to_owned() rel="external noreferrer">{label}</a> })
}

#[cfg(test)]
mod tests {
    use super::encode_segment;

    #[test]
    fn encode_segment_escapes_slash() {
        assert_eq!(encode_segment("checkout-api.v2"), "checkout-api.v2");
        assert_eq!(encode_segment("a/b?c"), "a%2Fb%3Fc");
    }
}
