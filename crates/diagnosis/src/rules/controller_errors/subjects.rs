//! Finds the objects that a line in the log of a controller names.

use std::cell::OnceCell;

use foldhash::HashMap;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;

use super::lines::Error;
use crate::{
    facts::{
        Index,
        metadata::{created, name, namespace},
    },
    model::{ResourceRef, text::has_word, time::TIME_TOLERANCE},
};

/// The most parts between hyphens in which a name is searched.
const MAX_SEGMENTS: usize = 12;
const MAX_WORDS: usize = 80;

#[derive(Debug)]
pub(super) struct Subjects<'i, 'a> {
    index: &'i Index<'a>,
    /// Positions of the Ingresses by name.
    ingresses: OnceCell<HashMap<String, Vec<usize>>>,
}

impl<'i, 'a> Subjects<'i, 'a> {
    pub(super) fn new(index: &'i Index<'a>) -> Self {
        let ingresses = OnceCell::new();
        Self { index, ingresses }
    }

    /// Returns the Ingresses and custom resources with a name.
    fn with_name(&self, wanted: &str) -> Vec<(ResourceRef, &'a ObjectMeta)> {
        let all = &self.index.cluster.ingresses;
        let by_name = self.ingresses.get_or_init(|| {
            let mut by_name: HashMap<String, Vec<usize>> = HashMap::default();
            for (position, ingress) in all.iter().enumerate() {
                by_name
                    .entry(name(&ingress.metadata).into())
                    .or_default()
                    .push(position);
            }
            by_name
        });
        let ingresses = by_name
            .get(wanted)
            .into_iter()
            .flatten()
            .map(|position| &*all[*position]);
        let dynamic = self.index.dynamic_named(wanted).into_iter();
        let custom = dynamic
            .map(|it| (it.resource(), &it.metadata))
            .filter(|(it, _)| !it.group.is_empty());
        ingresses
            .map(|it| (ResourceRef::of(it), &it.metadata))
            .chain(custom)
            .collect()
    }

    /// Returns the object that a line names with its namespace and kind. Proxies join namespace and
    /// name with other parts, as in `shop-web-example-com@kubernetes`.
    pub(super) fn named_in(&self, line: &str) -> Option<ResourceRef> {
        let lower = line.to_lowercase();
        let is_of_router = lower.contains("router");
        let words = line.split(|c: char| !c.is_ascii_alphanumeric() && c != '-' && c != '.');
        let mut found: Vec<ResourceRef> = Vec::new();
        for word in words.filter(|word| word.len() > 1).take(MAX_WORDS) {
            for (object, metadata) in self.with_name(word.trim_end_matches('.')) {
                let place = namespace(metadata);
                let is_placed = place.is_empty() || has_word(line, place) || line.contains(&format!("{place}_{word}"));
                let has_kind = lower.contains(&object.kind.to_lowercase()) && word != object.kind.to_lowercase();
                // The name of the namespace can also be that of an object in it.
                let is_name = word != place || line.matches(word).count() > 1;
                if is_placed && has_kind && is_name && metadata.deletion_timestamp.is_none() {
                    found.push(object);
                }
            }
            if is_of_router {
                found.extend(self.joined(word).into_iter().filter(is_route));
            }
        }
        found
            .into_iter()
            .rev()
            .max_by_key(|it| (is_route(it), it.name.len(), it.kind.len()))
    }

    /// Returns the objects whose namespace and name are parts of a word, joined by a hyphen.
    fn joined(&self, word: &str) -> Vec<ResourceRef> {
        let hyphens = || word.match_indices('-').map(|(at, _)| at).take(MAX_SEGMENTS);
        let mut found = Vec::new();
        for start in hyphens() {
            for end in hyphens().filter(|end| *end > start).chain([word.len()]) {
                let named = self.with_name(&word[start + 1..end]).into_iter().map(|(it, _)| it);
                found.extend(named.filter(|it| {
                    let before = word[..start].strip_suffix(&it.namespace);
                    !it.namespace.is_empty() && before.is_some_and(|rest| rest.is_empty() || rest.ends_with('-'))
                }));
            }
        }
        found
    }

    /// Returns whether the object is as it was when the controller has logged the error.
    pub(super) fn is_unchanged(&self, error: &Error) -> bool {
        let mut named = self.with_name(&error.subject.name).into_iter();
        let Some((_, metadata)) = named.find(|(it, _)| *it == error.subject) else {
            return false;
        };
        let Some((created, time)) = created(metadata).zip(error.quote.time) else {
            return false;
        };
        // A controller logs an error again after each change that does not end it. So an object
        // that has been changed can have been corrected.
        metadata.generation.is_none_or(|generation| generation <= 1) && created.duration_since(time) <= TIME_TOLERANCE
    }

    /// Returns whether the object that the error misses exists now.
    pub(super) fn has_appeared(&self, error: &Error) -> bool {
        let (index, place) = (self.index, error.subject.namespace.as_str());
        missing_name(error).is_some_and(|missing| {
            let lower = error.quote.text.to_lowercase();
            let is_meant = |kind: &str| lower.contains(&kind.to_lowercase());
            let mut custom = self.with_name(missing).into_iter();
            let has_config = |kind| index.configs(kind, place).iter().any(|it| name(it) == missing);
            custom.any(|(it, _)| it != error.subject && it.namespace == place && is_meant(&it.kind))
                || (is_meant("Service") && index.service(place, missing).is_some())
                || ["Secret", "ConfigMap"]
                    .into_iter()
                    .any(|kind| is_meant(kind) && has_config(kind))
        })
    }

    /// Returns whether an error misses the very object that it is about, which exists.
    pub(super) fn is_missed_itself(error: &Error) -> bool {
        let (kind, text) = (error.subject.kind.to_lowercase(), error.quote.text.to_lowercase());
        let before = text.split(" not found").next().unwrap_or_default();
        let named_kind = before.rsplit(' ').nth(1).and_then(|word| word.rsplit('"').next());
        missing_name(error) == Some(&error.subject.name) && named_kind.is_some_and(|it| it.starts_with(&kind))
    }

    /// Returns the object that the error misses, if it is in another namespace.
    pub(super) fn elsewhere(&self, error: &Error) -> Option<ResourceRef> {
        let lower = error.quote.text.to_lowercase();
        let named = self.with_name(missing_name(error)?).into_iter().map(|(it, _)| it);
        // An object of a third namespace is of no use, and must not become known.
        let mut near = named.filter(|it| it.namespace == error.quote.object.namespace && *it != error.subject);
        near.find(|it| lower.contains(&it.kind.to_lowercase()))
    }
}

pub(super) fn is_route(object: &ResourceRef) -> bool {
    object.kind == "Ingress" || object.kind.contains("Route")
}

/// Returns the name in front of "not found" or "does not exist", without the namespace.
fn missing_name(error: &Error) -> Option<&str> {
    let text = error.quote.text.as_str();
    let (before, _) = text
        .split_once(" not found")
        .or_else(|| text.split_once(" does not exist"))?;
    let word = before.rsplit(' ').next()?.trim_matches(['"', '\'', '\\']);
    let word = word.split('@').next()?.rsplit('/').next()?;
    let inner = word
        .strip_prefix(&error.subject.namespace)
        .and_then(|rest| rest.strip_prefix('-'));
    // Only the names of Traefik, which end with their provider, begin with the namespace.
    if text.contains('@') {
        inner.or(Some(word))
    } else {
        Some(word)
    }
}
