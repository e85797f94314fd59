//! Tells which namespace a document is deployed to, in a repository that many teams share.

use super::yaml::Node;
use crate::sources::{
    kustomize::is_kustomization,
    paths::{directory, join},
    spot::Spot,
};
use std::collections::{BTreeSet, HashMap};

/// Lists of a Kustomization whose items are paths, or have a `path`.
const PATH_LISTS: [&str; 5] = ["resources", "bases", "components", "patches", "patchesStrategicMerge"];

/// Removes the documents that the repository does not assign to `namespace` alone.
///
/// A document that names no namespace has those of the Kustomizations and Applications that include
/// it. The name of a directory proves nothing: `prod` can be a cluster, and also a namespace.
pub(super) fn retain(documents: &mut Vec<Spot>, namespace: &str) {
    let mut includers: HashMap<String, Vec<usize>> = HashMap::new();
    for (index, document) in documents.iter().enumerate() {
        for path in included_paths(document) {
            includers.entry(path).or_default().push(index);
        }
    }
    let is_own = |start: usize| {
        let (mut open, mut seen, mut found) = (vec![start], BTreeSet::new(), BTreeSet::new());
        while let Some(index) = open.pop() {
            let document = &documents[index];
            if let Some(named) = named_namespace(document) {
                found.insert(named);
            } else if seen.insert(index) {
                let paths = [file(document), directory(file(document))].into_iter();
                open.extend(paths.filter_map(|path| includers.get(path)).flatten());
            }
        }
        found.into_iter().eq([namespace])
    };
    let mut are_own = (0..documents.len()).map(is_own).collect::<Vec<_>>().into_iter();
    documents.retain(|_| are_own.next() == Some(true));
}

fn at<'a>(node: &'a Node, keys: &[&str]) -> Option<&'a Node> {
    keys.iter().try_fold(node, |node, key| node.get(key))
}

/// Returns the namespace of an object, or that of the objects which the document deploys.
fn named_namespace(document: &Spot) -> Option<&str> {
    let text = |keys: &[&str], name| at(document.root(), keys)?.string(name);
    match document.root().string("kind") {
        _ if is_kustomization(file(document)) => text(&[], "namespace"),
        Some("Kustomization") => text(&["spec"], "targetNamespace"),
        Some("Application") => text(&["spec", "destination"], "namespace"),
        _ => text(&["spec"], "targetNamespace").or(text(&["metadata"], "namespace")),
    }
}

/// Returns the files and directories that a Kustomization or an Application deploys.
fn included_paths(document: &Spot) -> Vec<String> {
    let root = document.root();
    let list = |node: &Node, keys: &[&str], base: &str| {
        let items = at(node, keys).map(Node::items).unwrap_or_default().iter();
        let paths = items.filter_map(|item| item.text().or(item.string("path")));
        paths.map(|path| join(base, path)).collect::<Vec<_>>()
    };
    if is_kustomization(file(document)) {
        let lists = PATH_LISTS.iter();
        return lists
            .flat_map(|name| list(root, &[name], directory(file(document))))
            .collect();
    }
    let sources = match root.string("kind") {
        Some("Kustomization") => Vec::from_iter(root.get("spec")),
        Some("Application") => {
            let several = at(root, &["spec", "sources"]).map(Node::items).unwrap_or_default();
            several.iter().chain(at(root, &["spec", "source"])).collect()
        }
        _ => Vec::new(),
    };
    let mut paths = Vec::new();
    for source in sources {
        if let Some(path) = source.string("path") {
            paths.extend(list(source, &["helm", "valueFiles"], path));
            paths.push(join("", path));
        }
    }
    paths
}

pub(super) fn file(document: &Spot) -> &str {
    document.file().unwrap_or_default()
}
