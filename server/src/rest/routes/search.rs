//! Search across all kinds that have a list, and across workloads, pods, nodes and pages.

use crate::rest::{Error, request::ApiRequest, shown::searched_text};
use axum::response::Response;
use bytes::Bytes;
use opsdeck_api::{
    List, Query,
    fix::FixState,
    incident::{INCIDENTS, IncidentStatus, PART_PREFIX},
    kinds::KindInfo,
    search::SearchResult,
};
use opsdeck_app::{FoundPages, describe_result, find_pages};
use opsdeck_domain::{
    shares::AnyIncident,
    views::{
        search::{Rank, SearchQuery, TopResults, headline},
        workloads::{Row, View},
    },
};
use opsdeck_resources::{AIInsight, ApprovalRequest, AuditEvent, Kind, PostMortem, RemediationPlan};
use opsdeck_store::{
    catalog::{Indexed, Selection, Snapshot},
    source::SyncState,
};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde::Deserialize as _;
use serde_json::Value;
use std::collections::{HashMap, HashSet};

const DEFAULT_LIMIT: usize = 20;
const MAX_LIMIT: usize = 50;

/// Characters that need no encoding in a path segment.
const SEGMENT: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');

/// An object that matches the query.
enum Match {
    /// A stored object, with its item in the list of its kind.
    Stored(&'static KindInfo, Bytes),
    /// A workload, a pod or a node.
    Diagnosed(Box<SearchResult>),
}

/// The parameters of a search.
#[derive(Clone, Copy)]
struct Options {
    limit: usize,
    is_grouped: bool,
    has_workloads: bool,
    is_for_dashboard: bool,
}

/// A search in progress.
struct Search<'a> {
    request: &'a ApiRequest,
    query: &'a SearchQuery,
    /// Has all rows that match, and few others.
    candidates: &'a Selection,
    snapshot: &'a Snapshot,
    results: &'a mut TopResults<Match>,
    /// The namespaces and names of the incidents that are among the results.
    incidents: HashSet<(&'a str, &'a str)>,
    /// The shared incidents of the parts that were looked up.
    parts: HashMap<(&'a str, &'a str), Option<AnyIncident<'a>>>,
}

/// Search objects of all kinds
///
/// Returns the objects that contain all words of `q`. At most 50 results. With `group=incident`,
/// an incident stands for its fixes, approvals, analysis, post-mortem and audit events. `q` can
/// also be `namespace/name`, or `kind/name` with a kind as kubectl takes it.
#[utoipa::path(
    get,
    path = "/search",
    params(
        ("q" = Option<String>, Query),
        ("limit" = Option<u64>, Query, minimum = 1),
        ("group" = Option<String>, Query),
        ("workloads" = Option<bool>, Query, description = "Also finds workloads and nodes. Their `state` is their health."),
        ("dashboard" = Option<bool>, Query, description = "Implies `group=incident` and `workloads`, also finds pods and pages, and adds `display`."),
        ("lang" = Option<String>, Query, description = "`pt-BR` translates `display`."),
    ),
    responses((status = 200, body = List<SearchResult>)),
)]
pub(crate) async fn search(request: ApiRequest) -> Result<Response, Error> {
    request.run_blocking(find).await
}

fn find(request: &ApiRequest) -> Result<Response, Error> {
    let limit = request.params.positive_integer("limit");
    let is_for_dashboard = request.params.flag("dashboard") == Some(true);
    let options = Options {
        limit: limit.unwrap_or(DEFAULT_LIMIT).min(MAX_LIMIT),
        is_grouped: request.params.get("group") == Some("incident") || is_for_dashboard,
        has_workloads: request.params.flag("workloads") == Some(true) || is_for_dashboard,
        is_for_dashboard,
    };
    let mut kinds: Vec<_> = Kind::listed().collect();
    // `conditional` fails only if the first kind is unavailable, so available kinds come first.
    kinds.sort_by_key(|(kind, _)| matches!(request.app.source.sync_state(*kind), SyncState::Unavailable(_)));
    let sources: Vec<_> = kinds.iter().map(|(kind, _)| *kind).collect();
    // The health changes with each diagnosis, without a write.
    let observed = if options.has_workloads {
        request.app.observed()
    } else {
        None
    };
    let render = |snapshot: &Snapshot| request.json(&list(request, snapshot, &kinds, options));
    request.conditional_until(&sources, |_| observed.map(|it| it.time), render)
}

fn list(
    request: &ApiRequest,
    snapshot: &Snapshot,
    kinds: &[(Kind, &'static KindInfo)],
    options: Options,
) -> List<SearchResult> {
    let (text, limit) = (request.params.get("q").unwrap_or_default(), options.limit);
    let (mut total, mut items) = (0, Vec::new());
    if let Some(query) = SearchQuery::parse(text) {
        let mut results = TopResults::new(limit);
        let mut search = Search {
            request,
            query: &query,
            candidates: &Selection::default().search(&query.required_words()),
            snapshot,
            results: &mut results,
            incidents: HashSet::new(),
            parts: HashMap::new(),
        };
        for &(kind, info) in kinds {
            if options.is_grouped {
                search.add_grouped(kind, info);
            } else {
                search.add_objects(kind, info);
            }
        }
        if options.has_workloads {
            request.with_workloads(|view| search.add_diagnosed(view, options.is_for_dashboard));
        }
        total = results.total();
        items.extend(results.into_sorted().map(|found| found.describe(&query)));
    }
    if options.is_for_dashboard {
        for result in &mut items {
            let item = shown_item(request, snapshot, result).unwrap_or_default();
            result.display = Some(describe_result(result, &item, request.language()));
        }
        let pages = find_pages(text, request.language());
        total += pages.before_objects.len() + pages.after_objects.len();
        items = with_pages(items, pages, limit);
    }
    let mut list = List::<SearchResult>::whole("SearchResultList", items);
    list.metadata.total_count = total as u64;
    list.metadata.page_size = limit as u64;
    list
}

/// Returns the list item of an incident or a fix, which has the words of its row.
fn shown_item(request: &ApiRequest, snapshot: &Snapshot, result: &SearchResult) -> Option<Value> {
    let SearchResult {
        kind, namespace, name, ..
    } = result;
    let item = if kind == Kind::Issue.as_str() {
        request.incident_item(snapshot, snapshot.incidents().get(namespace, name)?)
    } else if kind == Kind::RemediationPlan.as_str() {
        request.listed_item::<RemediationPlan>(snapshot, snapshot.table().get(namespace, name)?)
    } else {
        return None;
    };
    serde_json::from_slice(&item).ok()
}

/// Many objects do not displace the pages, and many pages leave half of the room to the objects.
fn with_pages(mut objects: Vec<SearchResult>, pages: FoundPages, limit: usize) -> Vec<SearchResult> {
    let room = limit.saturating_sub(pages.before_objects.len() + pages.after_objects.len());
    objects.truncate(room.max(limit.div_ceil(2)));
    let all = pages
        .before_objects
        .into_iter()
        .chain(objects)
        .chain(pages.after_objects);
    all.take(limit).collect()
}

// === impl Search ===

impl<'a> Search<'a> {
    fn add(&mut self, rank: Rank, info: &'static KindInfo, item: &Bytes) {
        self.results.add(rank, || Match::Stored(info, item.clone()));
    }

    /// A workload that matches stands for its pods.
    fn add_diagnosed(&mut self, view: &View<'_>, has_pods: bool) {
        let mut rows = [view.workloads(), view.nodes()].concat();
        rows.sort_by_key(|row| row.health);
        for row in rows {
            let (kind, namespace, name) = row.member.resource.key();
            if let Some(rank) = self.query.rank_resource(kind, namespace, name) {
                self.results
                    .add(rank, || Match::Diagnosed(Box::new(describe_diagnosed(view, &row))));
            } else if has_pods {
                self.add_pods(view, &row);
            }
        }
    }

    fn add_pods(&mut self, view: &View<'_>, workload: &Row<'_>) {
        for pod in &workload.member.pods {
            if let Some(rank) = self
                .query
                .rank_resource("Pod", &workload.member.resource.namespace, pod)
            {
                self.results
                    .add(rank, || Match::Diagnosed(Box::new(describe_pod(view, workload, pod))));
            }
        }
    }

    fn add_objects(&mut self, kind: Kind, info: &'static KindInfo) {
        let (query, snapshot) = (self.query, self.snapshot);
        if kind == Kind::Issue {
            let language = self.request.language();
            // The rows lack the translations of their titles.
            let all = Selection::default();
            let candidates = if self.request.wants_portuguese() {
                &all
            } else {
                self.candidates
            };
            for row in snapshot.incidents().matching(candidates) {
                if let Some(rank) = query.rank_incident(&searched_text(row, language)) {
                    self.add(rank, info, row.item());
                    self.incidents.insert((&row.key().namespace, &row.key().name));
                }
            }
            return;
        }
        snapshot.for_each_row(kind, self.candidates, &mut |text, item| {
            if let Some(rank) = query.rank(text) {
                self.add(rank, info, item);
            }
        });
    }

    /// Returns the namespace and the name of the incident under which an object is grouped.
    fn incident(&mut self, namespace: &'a str, name: &'a str) -> (&'a str, &'a str) {
        if !name.starts_with(PART_PREFIX) {
            return (namespace, name);
        }
        let (request, snapshot) = (self.request, self.snapshot);
        let shared = *(self.parts.entry((namespace, name)))
            .or_insert_with(|| request.incident_of_part(snapshot, namespace, name));
        shared.map_or((namespace, name), |issue| (issue.namespace(), issue.name()))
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
        let (query, snapshot, language) = (self.query, self.snapshot, self.request.language());
        for row in snapshot.table::<K>().matching(self.candidates) {
            let Some(rank) = query.rank(row.text()) else { continue };
            let (namespace, name) = self.incident(row.namespace(), incident(&row.object));
            if rank != Rank::ExactName && self.incidents.contains(&(namespace, name)) {
                continue;
            }
            match snapshot.incidents().get(namespace, name) {
                Some(issue) if rank != Rank::ExactName => {
                    if self.incidents.insert((namespace, name))
                        && query.rank_incident(&searched_text(issue, language)).is_none()
                    {
                        self.add(Rank::AllWords, &INCIDENTS, issue.item());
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
        display: None,
    }
}

/// The page of a pod is a tab of its workload.
fn describe_pod(view: &View<'_>, workload: &Row<'_>, name: &str) -> SearchResult {
    let workload = describe_diagnosed(view, workload);
    let tab = Query::default()
        .with("tab", "yaml")
        .with("object", &format!("Pod/{name}"));
    SearchResult {
        kind: "Pod".into(),
        name: name.into(),
        title: name.into(),
        snippet: format!("{}/{}", workload.kind, workload.name),
        href: format!("{}&{tab}", workload.href),
        namespace: workload.namespace,
        ..SearchResult::default()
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
            display: None,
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
