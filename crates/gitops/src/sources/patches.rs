//! Finds the objects that a patch of Kustomize selects.

use super::{
    build::{Builder, Layer, Resource},
    paths,
    spot::Spot,
};
use crate::differences::text;
use opsdeck_api::phrase;
use serde_json::Value;

impl Builder<'_> {
    /// Adds an entry of `patches`, `patchesStrategicMerge` or `patchesJson6902` to its objects.
    pub(super) fn patch(&mut self, entry: &Spot, directory: Option<&str>, resources: &mut [Resource]) {
        let file = entry.string("path").or(entry.text().filter(|text| !text.contains(':')));
        let documents = match directory.zip(file) {
            Some((directory, file)) => self.documents(&paths::join(directory, file)),
            None => (self.embedded(&entry.get("patch")).or_else(|| self.embedded(entry)))
                .ok_or_else(|| phrase!("the patch at {} is not YAML", entry.location())),
        };
        if !self.spend(resources.len() * documents.as_ref().map_or(1, Vec::len)) {
            return;
        }
        let target = entry.get("target");
        for resource in resources.iter_mut().filter(|resource| selects(&target, resource)) {
            let is_shared = target.is_set() && !target.string("name").is_some_and(|name| resource.has_had_name(name));
            let layers = |root: &Spot| match root.items() {
                _ if !target.is_set() && !names(root, resource) => Vec::new(),
                entries if entries.is_empty() => {
                    let root = root.clone();
                    vec![Layer::Manifest { root, is_shared }]
                }
                entries => Vec::from_iter(entries.into_iter().map(|entry| Layer::Operation { entry, is_shared })),
            };
            let layers = match &documents {
                Ok(documents) => documents.iter().flat_map(layers).collect(),
                Err(reason) => vec![Layer::Unknown(reason.clone())],
            };
            resource.mentions.extend((!layers.is_empty()).then(|| entry.clone()));
            resource.layers.extend(layers);
        }
    }
}

/// Returns whether a patch without a target has the kind and name of the resource.
fn names(patch: &Spot, resource: &Resource) -> bool {
    let metadata = patch.get("metadata");
    patch.string("kind") == Some(&resource.kind)
        && metadata.string("name").is_some_and(|name| resource.has_had_name(name))
        && metadata
            .string("namespace")
            .is_none_or(|name| has_had_namespace(resource, name))
}

fn selects(target: &Spot, resource: &Resource) -> bool {
    let holds = |name, condition: &dyn Fn(&str) -> bool| target.string(name).is_none_or(condition);
    holds("kind", &|kind| matches(kind, &resource.kind))
        && holds("name", &|name| resource.names.iter().any(|own| matches(name, own)))
        && holds("namespace", &|name| has_had_namespace(resource, name))
        && holds("labelSelector", &|selector| {
            satisfies(&resource.metadata["labels"], selector)
        })
        && holds("annotationSelector", &|selector| {
            satisfies(&resource.metadata["annotations"], selector)
        })
}

fn has_had_namespace(resource: &Resource, pattern: &str) -> bool {
    let original = resource.metadata["namespace"].as_str().unwrap_or("default");
    matches(pattern, original)
        || resource
            .namespace
            .as_ref()
            .map_or(resource.is_assumed, |own| matches(pattern, own))
}

fn matches(pattern: &str, name: &str) -> bool {
    // Most patterns are plain names, and compiling takes time.
    let is_plain = pattern.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-');
    pattern == name || (!is_plain && paths::anchored(pattern).is_some_and(|pattern| pattern.is_match(name)))
}

/// Evaluates a label selector such as `tier=web,stage notin (test,dev),!canary`.
fn satisfies(labels: &Value, selector: &str) -> bool {
    let mut is_in_set = false;
    let mut requirements = selector.split(|character| {
        is_in_set = character == '(' || (is_in_set && character != ')');
        character == ',' && !is_in_set
    });
    requirements.all(|requirement| {
        let words = requirement.split([' ', '!', '=', '(', ',', ')']);
        let words: Vec<_> = words.filter(|word| !word.is_empty()).collect();
        let value = words.first().and_then(|name| labels.get(name)).map(text);
        let allowed = words
            .get(1 + usize::from(requirement.contains('('))..)
            .unwrap_or_default();
        let is_met = value.is_some_and(|value| allowed.is_empty() || allowed.contains(&value.as_str()));
        is_met != (requirement.contains('!') || requirement.contains(" notin"))
    })
}
