//! Search across all kinds that have a list, and across the workloads and nodes.

use crate::rest::{Error, request::ApiRequest};
use axum::response::Response;
use bytes::Bytes;
use opsdeck_api::{
    List, Query, fix::FixState, incident::INCIDENTS, incident::IncidentStatus, kinds::KindInfo, search::SearchResult,
};
use opsdeck_domain::views::{
    search::{Rank, SearchQuery, TopResults, headline},
    workloads::{Row, View},
};
use opsdeck_resources::{AIInsight, ApprovalRequest, AuditEvent, Issue, Kind, PostMortem, RemediationPlan};
use opsdeck_store::{
    catalog::{Indexed, Snapshot},
    source::SyncState,
};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde::Deserialize as _;
use serde_json::Value;
use std::collections::HashSet;

const DEFAULT_LIMIT: usize = 20;
const MAX_LIMIT: usize = 50;

/// Characters that need no encoding in a path segment.
const SEGMENT: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');

/// An object that matches the query.
enum Match {
    /// A stored object, with its item in the list of its kind.
    Stored(&'static KindInfo, Bytes),
    /// A workload or a node.
    Diagnosed(Box<SearchResult>),
}

/// A search in progress.
struct Search<'a> {
    query: &'a SearchQuery,
    snapshot: &'a Snapshot,
    results: &'a mut TopResults<Match>,
    /// The namespaces and names of the incidents that were added for one of their objects.
    incidents: HashSet<(&'a str, &'a str)>,
}

/// Search objects of all kinds
///
/// Returns the objects that contain all words of `q`. At most 50 results. With `group=incident`,
/// an incident stands for its fixes, approvals, analysis, post-mortem and audit events.
#[utoipa::path(
    get,
    path = "/search",
    params(
        ("q" = Option<String>, Query),
        ("limit" = Option<u64>, Query, minimum = 1),
        ("group" = Option<String>, Query),
        ("workloads" = Option<bool>, Query, description = "Also finds workloads and nodes. Their `state` is their health."),
    ),
    responses((status = 200, body = List<SearchResult>)),
)]
pub(crate) async fn search(request: ApiRequest) -> Result<Response, Error> {
    request.run_blocking(find).await
}

fn find(request: &ApiRequest) -> Result<Response, Error> {
    let limit = request.params.positive_integer("limit");
    let limit = limit.unwrap_or(DEFAULT_LIMIT).min(MAX_LIMIT);
    let mut kinds: Vec<_> = Kind::listed().collect();
    // `conditional` fails only if the first kind is unavailable, so available kinds come first.
    kinds.sort_by_key(|(kind, _)| matches!(request.app.source.sync_state(*kind), SyncState::Unavailable(_)));
    let sources: Vec<_> = kinds.iter().map(|(kind, _)| *kind).collect();
    let has_workloads = request.params.flag("workloads") == Some(true);
    // The health changes with each diagnosis, without a write.
    let observed = if has_workloads { request.app.observed() } else { None };
    let render = |snapshot: &Snapshot| request.json(&list(request, snapshot, &kinds, limit, has_workloads));
    request.conditional_until(&sources, |_| observed.map(|it| it.time), render)
}

fn list(
    request: &ApiRequest,
    snapshot: &Snapshot,
    kinds: &[(Kind, &'static KindInfo)],
    limit: usize,
    has_workloads: bool,
) -> List<SearchResult> {
    let (mut total, mut items) = (0, Vec::new());
    if let Some(query) = SearchQuery::parse(request.params.get("q").unwrap_or_default()) {
        let mut results = TopResults::new(limit);
        let mut search = Search {
            query: &query,
            snapshot,
            results: &mut results,
            incidents: HashSet::new(),
        };
        for &(kind, info) in kinds {
            match request.params.get("group") {
                Some("incident") => search.add_grouped(kind, info),
                _ => search.add_objects(kind, info),
            }
        }
        if has_workloads {
            request.with_workloads(|view| search.add_diagnosed(view));
        }
        total = results.total();
        items.extend(results.into_sorted().map(|found| found.describe(&query)));
    }
    let mut list = List::<SearchResult>::whole("SearchResultList", items);
    list.metadata.total_count = total as u64;
    list.metadata.page_size = limit as u64;
    list
}

// === impl Search ===

impl Search<'_> {
    fn add(&mut self, rank: Rank, info: &'static KindInfo, item: &Bytes) {
        self.results.add(rank, || Match::Stored(info, item.clone()));
    }

    fn add_diagnosed(&mut self, view: &View<'_>) {
        let mut rows = [view.workloads(), view.nodes()].concat();
        rows.sort_by_key(|row| row.health);
        for row in rows {
            let (kind, namespace, name) = row.member.resource.key();
            if let Some(rank) = self.query.rank(&format!("{name}\n{kind} {namespace}").to_lowercase()) {
                self.results
                    .add(rank, || Match::Diagnosed(Box::new(describe_diagnosed(view, &row))));
            }
        }
    }

    fn add_objects(&mut self, kind: Kind, info: &'static KindInfo) {
        self.snapshot.for_each_row(kind, &mut |text, item| {
            if let Some(rank) = self.query.rank(text) {
                self.add(rank, info, item);
            }
        });
    }

    fn add_grouped(&mut self, kind: Kind, info: &'static KindInfo) {
        match kind {
            Kind::AIInsight => self.add_incidents::<AIInsight>(info, |it| &it.spec.issue_ref.name),
            Kind::ApprovalRequest => self.add_incidents::<ApprovalRequest>(info, |it| &it.spec.issue_ref.name),
            Kind::AuditEvent => self.add_incidents::<AuditEvent>(info, |it| &it.spec.correlation_id),
            Kind::PostMortem => self.add_incidents::<PostMortem>(info, |it| &it.spec.issue_ref.name),
            Kind::RemediationPlan => self.add_incidents::<RemediationPlan>(info, |it| &it.spec.issue_ref.name),
            _ => self.add_objects(kind, info),
        }
    }

    /// Adds the incidents of the matching objects. An object is added itself if the query is its
    /// name, or if the caller sees no incident of it.
    fn add_incidents<K: Indexed>(&mut self, info: &'static KindInfo, incident: fn(&K) -> &str) {
        let (query, snapshot) = (self.query, self.snapshot);
        for row in snapshot.table::<K>().iter() {
            let Some(rank) = query.rank(row.text()) else { continue };
            let (namespace, name) = (row.namespace(), incident(&row.object));
            match snapshot.table::<Issue>().get(namespace, name) {
                Some(issue) if rank != Rank::ExactName => {
                    if self.incidents.insert((namespace, name)) && query.rank(issue.text()).is_none() {
                        self.add(Rank::AllWords, &INCIDENTS, &issue.item);
                    }
                }
                _ => self.add(rank, info, &row.item),
            }
        }
    }
}

fn object_href(page: &str, namespace: &str, name: &str) -> String {
    let [namespace, name] = [namespace, name].map(|it| utf8_percent_encode(it, SEGMENT));
    format!("{page}/{namespace}/{name}")
}

fn describe_diagnosed(view: &View<'_>, row: &Row<'_>) -> SearchResult {
    let item = view.item(row);
    let href = match item.kind.as_str() {
        "Node" => format!("/nodes/{}", utf8_percent_encode(&item.name, SEGMENT)),
        kind => Query::default()
            .with("kind", kind)
            .on(&object_href("/workloads", &item.namespace, &item.name)),
    };
    SearchResult {
        title: item.name.clone(),
        snippet: item.problem.map(|it| it.title).unwrap_or_default(),
        href,
        state: Some(format!("{:?}", item.health)),
        state_label: Some(item.health.label().to_owned()),
        severity: None,
        kind: item.kind,
        namespace: item.namespace,
        name: item.name,
    }
}

// === impl Match ===

impl Match {
    fn describe(self, query: &SearchQuery) -> SearchResult {
        let (info, item) = match self {
            Self::Stored(info, item) => (info, item),
            Self::Diagnosed(result) => return *result,
        };
        let item: Value = serde_json::from_slice(&item).unwrap_or_default();
        let text = |pointer: &str| match item.pointer(pointer) {
            Some(Value::String(text)) => text.clone(),
            Some(Value::Object(object)) if object.contains_key("kind") => {
                let part = |name: &str| object.get(name).and_then(Value::as_str).unwrap_or_default();
                format!("{}/{}", part("kind"), part("name"))
            }
            _ => String::new(),
        };
        let non_empty = |pointer: &str| Some(text(pointer)).filter(|text| !text.is_empty());
        let (namespace, name) = (text("/namespace"), text("/name"));
        let KindInfo {
            kind,
            page,
            page_query,
            search,
            ..
        } = info;
        let texts: Vec<_> = search.texts.iter().map(|pointer| text(pointer)).collect();
        let stage = IncidentStatus::deserialize(&item["status"]).map(|status| status.label());
        let label = stage.or_else(|_| FixState::deserialize(&item["fixState"]).map(FixState::label));
        SearchResult {
            state_label: label.ok().map(str::to_owned).or_else(|| non_empty("/state")),
            kind: (*kind).into(),
            title: headline(&non_empty(search.title).unwrap_or_else(|| name.clone())),
            snippet: query.snippet(texts.iter().map(String::as_str)),
            href: object_href(page, &namespace, &name) + page_query,
            state: non_empty("/state"),
            severity: non_empty(search.severity),
            namespace,
            name,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rest::document;
    use opsdeck_api::kinds::{KINDS, matches_route};

    #[test]
    fn search_requires_same_role_as_lists() {
        let document = document("");
        let paths = document["paths"].as_object().unwrap();
        let role = |path: &str| {
            let (_, operations) = paths.iter().find(|(route, _)| matches_route(route, path)).unwrap();
            operations["get"]["x-required-role"].as_str()
        };
        assert_eq!(Kind::listed().count(), KINDS.len(), "KINDS has an unknown kind");
        for info in KINDS {
            assert_eq!(role(info.list), role("/search"), "search would reveal {}", info.list);
        }
    }
}
