//! Reads the objects of one kind from the API server, within the namespaces of the caller.

use opsdeck_api::{Phrase, phrase};
use opsdeck_cluster::object_reader::{ApiKind, ObjectReader, ReadError};
use opsdeck_diagnosis::ResourceRef;
use opsdeck_domain::{formats::kind_names::names_kind, masking::UnmaskedObject, views::workloads::objects::Search};
use std::collections::BTreeSet;

/// Each group with a kind of the selected name takes one request for each namespace.
const MAX_REQUESTS: usize = 20;
const NO_KIND: &str = "The cluster has no readable kind of this name.";
const TOO_MANY: &str = "Not all objects were listed. Select a namespace, a group or a name.";
const ONLY_WORKLOADS: &str = "Only the namespaces with workloads were searched.";

#[derive(Default)]
pub(super) struct Read {
    pub objects: Vec<ResourceRef>,
    /// The object, if there is only one.
    pub only: Option<UnmaskedObject>,
    /// The reasons why objects can be missing.
    pub gaps: BTreeSet<Phrase>,
}

/// `namespaces` are those with workloads, because the scope of a caller can consist of patterns.
pub(super) async fn read(
    reader: &ObjectReader,
    search: &Search,
    namespaces: &BTreeSet<String>,
) -> Result<Read, ReadError> {
    let (kinds, mut read) = (selected_kinds(reader.kinds().await?, search), Read::default());
    if kinds.is_empty() {
        read.gaps.insert(NO_KIND.into());
    }
    let mut lists = Vec::new();
    for kind in &kinds {
        if !kind.is_namespaced || (search.namespace.is_none() && search.may_read("", "")) {
            lists.push((kind, ""));
        } else if let Some(namespace) = &search.namespace {
            lists.push((kind, namespace.as_str()));
        } else if search.watched.is_empty() {
            lists.extend(namespaces.iter().map(|name| (kind, name.as_str())));
            read.gaps.insert(ONLY_WORKLOADS.into());
        } else {
            lists.extend(search.watched.iter().map(|name| (kind, name.as_str())));
        }
    }
    lists.retain(|(kind, namespace)| search.may_read(&kind.kind, namespace));
    let (mut is_complete, mut found_kind) = (lists.len() <= MAX_REQUESTS, None);
    lists.truncate(MAX_REQUESTS);
    for (kind, namespace) in lists {
        match reader.names(kind, namespace, search.name.as_deref()).await {
            Ok(names) if names.objects.is_empty() => {}
            Ok(names) => {
                found_kind = Some(kind);
                is_complete &= names.is_complete;
                read.objects.extend(names.objects);
            }
            Err(error @ (ReadError::Forbidden | ReadError::InvalidNamespace)) => {
                read.gaps.insert(phrase!("Not searched: {error}."));
            }
            Err(error) => return Err(error),
        }
    }
    if !is_complete {
        read.gaps.insert(TOO_MANY.into());
    }
    if let (Some(kind), [only]) = (found_kind, read.objects.as_slice()) {
        match reader.read(kind, only).await {
            Err(ReadError::TooLarge(limit)) => {
                read.gaps
                    .insert(phrase!("The object is too large to read in full: {limit}."));
            }
            object => read.only = object?,
        }
    }
    Ok(read)
}

/// Prefers a built-in kind to custom resources of the same name, as kubectl does.
fn selected_kinds(mut kinds: Vec<ApiKind>, search: &Search) -> Vec<ApiKind> {
    let (word, group) = search.kind_and_group();
    kinds.retain(|kind| {
        let mut aliases = kind.short_names.iter().chain([&kind.plural]);
        let has_name = names_kind(word, &kind.kind) || aliases.any(|name| name.eq_ignore_ascii_case(word));
        has_name && (group.is_empty() || kind.group == group)
    });
    let is_built_in = |kind: &ApiKind| kind.object("", "").group.is_empty();
    if kinds.iter().any(is_built_in) {
        kinds.retain(is_built_in);
    }
    kinds
}
