//! Finds a value in `images` and `replicas` of a Kustomization, of Kustomize or of Flux.

use super::{Document, Place, Search, image::Image, yaml::Node};
use crate::differences::{child, key};
use opsdeck_remediation::PathSegment;
use serde_json::Value;

const FILE_NAMES: [&str; 3] = ["kustomization.yaml", "kustomization.yml", "Kustomization"];

struct Kustomization<'a> {
    document: &'a Document<'a>,
    /// The path of `settings`.
    path: Vec<PathSegment>,
    settings: &'a Node,
}

pub(super) fn places<'a>(search: &Search<'a>) -> Vec<Place<'a>> {
    let mut places = Vec::new();
    for kustomization in kustomizations(search) {
        let document = kustomization.document;
        for (path, entry) in kustomization.list("images") {
            let edits = image_edits(search, entry).into_iter();
            let edits: Vec<_> = edits.map(|(name, value)| (child(&path, key(name)), value)).collect();
            places.extend((!edits.is_empty()).then_some(Place { document, edits }));
        }
        let counts = kustomization
            .list("replicas")
            .filter(|(_, entry)| sets_replicas(search, entry));
        places
            .extend(counts.map(|(path, _)| Place::new(document, child(&path, key("count")), search.field.to.clone())));
    }
    places
}

/// Returns the name of the object, and its names before a Kustomization adds a prefix or suffix.
pub(super) fn original_names<'a>(search: &Search<'a>) -> Vec<&'a str> {
    let name = search.object.name.as_str();
    let originals = kustomizations(search).filter_map(|Kustomization { settings, .. }| {
        name.strip_prefix(settings.string("namePrefix").unwrap_or_default())?
            .strip_suffix(settings.string("nameSuffix").unwrap_or_default())
    });
    originals.chain([name]).collect()
}

/// Returns whether a Kustomization replaces the repository of an image and keeps its version.
pub(super) fn renames(search: &Search<'_>, name: &str, new_name: &str) -> bool {
    let mut entries = kustomizations(search).flat_map(|kustomization| kustomization.list("images"));
    entries.any(|(_, entry)| {
        let keeps_version = entry.string("newTag").or(entry.string("digest")).is_none();
        keeps_version && entry.string("name") == Some(name) && entry.string("newName") == Some(new_name)
    })
}

/// Returns nothing unless the entry of `images` sets a part of the image that changes.
fn image_edits(search: &Search<'_>, entry: &Node) -> Vec<(&'static str, Option<Value>)> {
    let Some((from, to)) = Image::change(search.field) else {
        return Vec::new();
    };
    let parts = [
        ("newName", Some(from.repository), Some(to.repository)),
        ("newTag", from.tag, to.tag),
        ("digest", from.digest, to.digest),
    ];
    let is_for_image = entry.string("newName").or(entry.string("name")) == Some(from.repository)
        && parts
            .iter()
            .all(|(name, from, _)| entry.string(name).is_none_or(|own| Some(own) == *from));
    let changed = || parts.iter().filter(|(_, from, to)| from != to);
    // The entry replaces the whole version of the manifest, or none of it.
    let sets_version = entry.string("newTag").or(entry.string("digest")).is_some();
    if !is_for_image || !(sets_version || changed().any(|(name, ..)| entry.string(name).is_some())) {
        return Vec::new();
    }
    let edits = changed().filter(|(name, _, to)| to.is_some() || entry.get(name).is_some());
    edits.map(|(name, _, to)| (*name, to.map(Value::from))).collect()
}

fn sets_replicas(search: &Search<'_>, entry: &Node) -> bool {
    let count = entry.get("count").zip(search.field.from.as_ref());
    search.field.path == [key("spec"), key("replicas")]
        && count.is_some_and(|(count, from)| count.describes(from))
        && entry
            .string("name")
            .is_some_and(|name| original_names(search).contains(&name))
}

pub(super) fn has_file_name(document: &Document<'_>) -> bool {
    FILE_NAMES.contains(&document.file.rsplit('/').next().unwrap_or_default())
}

/// Returns the Kustomizations that can apply to the namespace of the object.
fn kustomizations<'a>(search: &Search<'a>) -> impl Iterator<Item = Kustomization<'a>> {
    search.documents.iter().filter_map(move |document| {
        let root = &document.root;
        let (path, settings, namespace) = match root.get("spec") {
            Some(spec) if root.string("kind") == Some("Kustomization") => (vec![key("spec")], spec, "targetNamespace"),
            None if has_file_name(document) => (Vec::new(), root, "namespace"),
            _ => return None,
        };
        search
            .fits_namespace(settings.string(namespace))
            .then_some(Kustomization {
                document,
                path,
                settings,
            })
    })
}

impl<'a> Kustomization<'a> {
    /// Returns the items of a setting with their paths.
    fn list(&self, name: &str) -> impl Iterator<Item = (Vec<PathSegment>, &'a Node)> + use<'a> {
        let path = child(&self.path, key(name));
        let items = self.settings.get(name).map(Node::items).unwrap_or_default();
        let items = items.iter().enumerate();
        items.map(move |(index, item)| (child(&path, PathSegment::Index(index)), item))
    }
}
