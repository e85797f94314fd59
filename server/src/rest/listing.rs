//! Requests for lists and single objects of any kind.

use super::{
    Error, csv,
    incidents::find_incident,
    items::{Items, MAX_BUFFERED_BYTES, join},
    parts::part_of,
    request::ApiRequest,
    response::json_bytes,
    scope::only_a_share,
};
use crate::http::load_limits::Streamed;
use axum::{
    Extension,
    response::{IntoResponse as _, Response},
};
use bytes::Bytes;
use http::header::{CONTENT_DISPOSITION, CONTENT_TYPE};
use opsdeck_api::{
    API_VERSION, ListMeta, ResourceMeta,
    kinds::{Filter, FilterValues, KindInfo},
    phrase,
};
use opsdeck_domain::{incidents::record::origin, storage::wire::resource_meta};
use opsdeck_resources::Kind;
use opsdeck_store::{
    catalog::{Indexed, Page, Row, RowKey, Selection, Snapshot, Sort},
    json,
};
use std::{collections::BTreeSet, io::Write as _, sync::Arc};

// === impl ApiRequest ===

impl ApiRequest {
    /// Responds with the list that the query describes, as JSON or CSV.
    pub(super) async fn list<K: Indexed>(self) -> Result<Response, Error> {
        self.list_where::<K>(|selection| selection).await
    }

    /// Like [`Self::list`], with additional filters.
    pub(super) async fn list_where<K: Indexed>(
        self,
        narrow: impl FnOnce(Selection) -> Selection,
    ) -> Result<Response, Error> {
        let (request, selection) = self.with_selection::<K>().await?;
        request.run_list::<K>(narrow(selection), Self::list_selected::<K>).await
    }

    /// Reads the selection. The search for the names that a page shows reads all incidents.
    pub(super) async fn with_selection<K: Indexed>(self) -> Result<(Self, Selection), Error> {
        let has_values = |name| K::info().filter(name).is_some() && self.params.get(name).is_some();
        let names = ["issue", "resource", "namespace", "owner", "cause"];
        if self.params.get("match") == Some("shown")
            && (self.params.get("q").is_some() || names.into_iter().any(has_values))
        {
            return self.prepare_blocking(|request| Ok(request.selection::<K>())).await;
        }
        let selection = self.selection::<K>();
        Ok((self, selection))
    }

    /// Checks the query, and calls `respond` unless the client has the current list.
    pub(super) async fn run_list<K: Indexed>(
        self,
        selection: Selection,
        respond: fn(&Self, &Snapshot, &Selection) -> Result<Response, Error>,
    ) -> Result<Response, Error> {
        let is_export = self.is_export();
        self.params.check_filters(K::info())?;
        if is_export {
            self.params.reject_ignored()?;
        }
        let is_slow = is_export || selection.reads_all_rows();
        let work =
            move |request: &Self| request.conditional(&[K::KIND], |snapshot| respond(request, snapshot, &selection));
        if is_slow {
            self.run_blocking(work).await
        } else {
            work(&self)
        }
    }

    /// Returns whether the response is a file with the rows of all pages.
    pub(super) fn is_export(&self) -> bool {
        self.params.flag("download") == Some(true) || self.wants_csv
    }

    /// Returns the number and the size of the requested page. A file has all rows.
    pub(super) fn wanted_page(&self) -> (usize, usize) {
        if self.is_export() {
            return (1, usize::MAX);
        }
        (self.params.page(), self.params.page_size())
    }

    fn list_selected<K: Indexed>(&self, snapshot: &Snapshot, selection: &Selection) -> Result<Response, Error> {
        let page = self.sorted_page::<K>(
            snapshot,
            selection,
            self.wanted_page(),
            &|row| self.has_sorted_item(row),
            &|row| self.sorted_item(snapshot, row),
        )?;
        let is_rendered = self.translates(K::KIND) || page.rows.iter().any(|row| part_of(row).is_some());
        let rows: Vec<_> = page.rows.iter().map(|row| (row.key(), &row.item)).collect();
        let read = |request: &Self, snapshot: &Snapshot, namespace: &str, name: &str| {
            Some(request.listed_item(snapshot, snapshot.table::<K>().get(namespace, name)?))
        };
        self.respond_with_page(snapshot, K::info(), (page.total, &rows), is_rendered, read)
    }

    /// Responds with the rows of [`Self::wanted_page`], each with its key and its item in the
    /// catalog. `read` returns the item that the caller gets, which differs only if `is_rendered`.
    pub(super) fn respond_with_page(
        &self,
        snapshot: &Snapshot,
        info: &'static KindInfo,
        (total, rows): (usize, &[(&RowKey, &Bytes)]),
        is_rendered: bool,
        read: fn(&Self, &Snapshot, &str, &str) -> Option<Bytes>,
    ) -> Result<Response, Error> {
        let size: usize = rows.iter().map(|(_, item)| item.len() + 1).sum();
        if is_rendered || self.is_export() || size >= MAX_BUFFERED_BYTES {
            let items = Items::named(rows.iter().map(|(key, _)| *key), read);
            return self.respond_with_items(snapshot, info, total, items);
        }
        let mut body = list_start(info.api_kind, self.list_meta(total), size);
        for (position, (_, item)) in rows.iter().enumerate() {
            if position > 0 {
                body.push(b',');
            }
            body.extend_from_slice(item);
        }
        body.extend(b"]}\n");
        Ok(json_bytes(body))
    }

    /// Responds with the requested page of the rows, or with all of them as a file. Those after
    /// the page can be missing.
    pub(super) fn respond_with_rows<K: Indexed>(
        &self,
        snapshot: &Snapshot,
        (total, rows): (usize, &[Arc<Row<K>>]),
        render: impl Fn(&Self, &Snapshot, &Row<K>) -> Bytes + Send + Sync + 'static,
    ) -> Result<Response, Error> {
        let (page, size) = self.wanted_page();
        let shown = rows.iter().skip((page - 1).saturating_mul(size)).take(size);
        self.respond_with_items(snapshot, K::info(), total, Items::new(shown, render))
    }

    fn respond_with_items(
        &self,
        snapshot: &Snapshot,
        info: &'static KindInfo,
        total: usize,
        items: Items,
    ) -> Result<Response, Error> {
        if self.wants_csv {
            return csv::response(self, info, items);
        }
        if self.is_export() {
            return self.json_file(info, total, items);
        }
        Ok(items.into_list(self, snapshot, list_start(info.api_kind, self.list_meta(total), 0)))
    }

    fn list_meta(&self, total: usize) -> ListMeta {
        ListMeta {
            total_count: total as u64,
            page: self.params.page() as u64,
            page_size: self.params.page_size() as u64,
        }
    }

    fn json_file(&self, info: &KindInfo, total: usize, items: Items) -> Result<Response, Error> {
        let permit = self.start_export()?;
        let meta = ListMeta {
            total_count: total as u64,
            page: 1,
            page_size: total as u64,
        };
        let start = list_start(info.api_kind, meta, 0);
        let body = items.into_body(self, start, |_, items, sent| Ok(join(&items, sent)), |_| "]}\n".into());
        let file = csv::attachment(self, info, "json");
        let headers = [(CONTENT_TYPE, "application/json"), (CONTENT_DISPOSITION, &*file)];
        Ok((headers, Extension(permit), Extension(Streamed), body).into_response())
    }

    /// Reads filters, search text, period and order from the query.
    pub(super) fn selection<K: Indexed>(&self) -> Selection {
        let mut selection = Selection::default()
            .search(self.params.get("q").unwrap_or_default())
            .sorted(Sort::parse(self.params.get("sort").unwrap_or_default()));
        if K::info().has_period {
            let (from, to) = self.params.period();
            selection = selection.between(from, to);
        }
        for filter in K::info().filters {
            selection = selection.filter(filter.name, self.filter_values(filter));
        }
        if self.params.matches_shown() {
            selection = self.admit_shown::<K>(selection);
        }
        selection
    }

    pub(super) fn filter_values(&self, filter: &Filter) -> BTreeSet<String> {
        let one = match filter.values {
            FilterValues::Any(_) | FilterValues::Texts => return self.params.get_all(filter.name),
            FilterValues::Flag => self.params.flag(filter.name).map(|flag| flag.to_string()),
            FilterValues::One(_) | FilterValues::Text => self.params.get(filter.name).map(str::to_owned),
        };
        one.into_iter().collect()
    }

    /// Returns the row with this name, in the namespace that the query gives.
    pub(super) fn find<'a, K: Indexed>(&self, snapshot: &'a Snapshot, name: &str) -> Result<&'a Arc<Row<K>>, Error> {
        if K::KIND == Kind::Issue {
            return stored(snapshot, self.find_incident(snapshot, name)?.key());
        }
        find(snapshot, self.params.get("namespace"), name)
    }

    /// Responds with one object whose `spec` and `status` are its list item.
    pub(super) fn object<K: Indexed>(&self, name: &str) -> Result<Response, Error> {
        self.object_with::<K, _>(name, |_, item| Ok((item.to_vec(), item.to_vec())))
    }

    /// Responds with one object whose `spec` and optional `status` are returned by `render`,
    /// which gets its row and its translated list item.
    pub(super) fn object_with<K: Indexed, S: Into<Option<Vec<u8>>>>(
        &self,
        name: &str,
        render: impl FnOnce(&Row<K>, &[u8]) -> Result<(Vec<u8>, S), Error>,
    ) -> Result<Response, Error> {
        self.conditional(&[K::KIND], |snapshot| {
            let row = self.find::<K>(snapshot, name)?;
            let (spec, status) = render(row, &self.listed_item(snapshot, row))?;
            let meta = resource_meta(row.object.meta());
            Ok(json_bytes(object_body::<K>(
                &spec,
                status.into().as_deref(),
                Some(&meta),
            )))
        })
    }
}

/// Finds an object by name. Without a namespace, the kind's default namespace applies if the caller
/// sees it. Otherwise the name must be unique.
pub(super) fn find<'a, K: Indexed>(
    snapshot: &'a Snapshot,
    namespace: Option<&str>,
    name: &str,
) -> Result<&'a Arc<Row<K>>, Error> {
    if K::KIND == Kind::Issue {
        return stored(snapshot, find_incident(snapshot, namespace, name)?.key());
    }
    let (table, info) = (snapshot.table::<K>(), K::info());
    if let Some(namespace) = namespace.or(default_namespace(snapshot, info)) {
        return (table.get(namespace, name)).ok_or_else(|| not_found(info, namespace, name));
    }
    let mut rows: Vec<_> = table.named(name).collect();
    // The objects of a moved incident keep their names, and so do their originals.
    let moved_from = |row: &&'a Arc<Row<K>>| origin::moved_from(&*row.object, snapshot.own_namespace());
    let former = rows.iter().find_map(moved_from);
    rows.retain(|row| Some(row.namespace()) != former);
    only(
        info,
        None,
        name,
        rows.into_iter().map(|row| (row.namespace(), row)).collect(),
    )
}

/// Returns 403 for the key of a share. So only the routes that ask for a share get one.
fn stored<'a, K: Indexed>(snapshot: &'a Snapshot, key: &RowKey) -> Result<&'a Arc<Row<K>>, Error> {
    snapshot.table().get(&key.namespace, &key.name).ok_or_else(only_a_share)
}

pub(super) fn default_namespace(snapshot: &Snapshot, info: &KindInfo) -> Option<&'static str> {
    (info.default_namespace).filter(|default| snapshot.scope().contains(default))
}

/// Returns the only one of the rows that have a name. `found` has the namespace of each.
pub(super) fn only<R: Copy>(
    info: &KindInfo,
    namespace: Option<&str>,
    name: &str,
    found: Vec<(&str, R)>,
) -> Result<R, Error> {
    match (found.as_slice(), namespace) {
        ([(_, row)], _) => Ok(*row),
        ([], Some(namespace)) => Err(not_found(info, namespace, name)),
        ([], None) => Err(Error::not_found(phrase!(
            "{:tr} not found: there is no {name} in any namespace",
            info.noun
        ))),
        (several, _) => Err(Error::ambiguous(
            info.noun,
            name,
            several.iter().map(|(namespace, _)| *namespace),
        )),
    }
}

pub(super) fn not_found(info: &KindInfo, namespace: &str, name: &str) -> Error {
    Error::not_found(phrase!(
        "{:tr} not found: there is no {name} in namespace {namespace}",
        info.noun
    ))
}

pub(super) fn page_start<K: Indexed>(rows: &Page<K>, page: usize, page_size: usize) -> Vec<u8> {
    let meta = ListMeta {
        total_count: rows.total as u64,
        page: page as u64,
        page_size: page_size as u64,
    };
    list_start(K::info().api_kind, meta, 0)
}

/// Returns the body of a list response up to its first item, with room for `item_bytes`.
pub(super) fn list_start(kind: &str, meta: ListMeta, item_bytes: usize) -> Vec<u8> {
    let mut body = Vec::with_capacity(item_bytes + 256);
    // Writing to a vector cannot fail.
    let _ = write!(
        body,
        r#"{{"apiVersion":"{API_VERSION}","kind":"{kind}List","metadata":"#
    );
    body.extend(json::to_bytes(&meta));
    body.extend(br#","items":["#);
    body
}

/// Returns the body of a response with one object. `spec` and `status` are JSON.
pub(super) fn object_body<K: Indexed>(spec: &[u8], status: Option<&[u8]>, meta: Option<&ResourceMeta>) -> Vec<u8> {
    let mut body = Vec::with_capacity(spec.len() + status.map_or(0, <[u8]>::len) + 512);
    let kind = K::info().api_kind;
    let _ = write!(body, r#"{{"apiVersion":"{API_VERSION}","kind":"{kind}","spec":"#);
    body.extend(spec);
    if let Some(status) = status {
        body.extend(br#","status":"#);
        body.extend(status);
    }
    if let Some(meta) = meta {
        body.extend(br#","resourceMeta":"#);
        body.extend(json::to_masked_bytes(meta));
    }
    body.extend(b"}\n");
    body
}
