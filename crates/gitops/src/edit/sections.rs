//! Tells which part of a chart's values belongs to a workload and its container.

use super::{
    Search,
    image::{Image, registry_before},
};
use crate::{
    differences::{child, key},
    sources::target::fields_named,
};
use opsdeck_remediation::{PathSegment, fields};
use serde_json::Value;

const REPOSITORY_KEYS: [&str; 3] = ["repository", "image", "repo"];

/// A mapping in the merged values.
#[derive(Debug)]
pub(super) struct Section<'a> {
    pub path: Vec<PathSegment>,
    pub values: &'a Value,
    pub rank: Rank,
}

/// The signs that a section belongs to the target, the strongest first.
#[derive(Clone, Copy, Debug, Default, Eq, Ord, PartialEq, PartialOrd)]
pub(super) struct Rank {
    /// The number of keys above the section that name the workload or the container.
    pub names: usize,
    /// The section has the repository of the container's image.
    pub has_image: bool,
    /// Only such names and `image` stand above the section.
    pub is_direct: bool,
}

/// Returns the sections that can belong to the target.
pub(super) fn of<'a>(search: &Search<'_>, values: &'a Value) -> Vec<Section<'a>> {
    let subject = Subject::new(search);
    let rank = Rank {
        is_direct: true,
        ..Rank::default()
    };
    let (mut open, mut found) = (vec![(Vec::new(), values, rank)], Vec::new());
    while let Some((path, values, mut rank)) = open.pop() {
        let nested = || repository(&[key("image")], &values["image"]);
        let is_own_image = repository(&path, values)
            .or_else(nested)
            .and_then(|(_, image)| subject.runs(image));
        if is_own_image == Some(false) && rank.names == 0 && !path.is_empty() {
            continue;
        }
        rank.has_image = is_own_image == Some(true);
        for (segment, name, inner) in members(values) {
            if let Some(rank) = subject.descend(rank, name) {
                open.push((child(&path, segment), inner, rank));
            }
        }
        let is_plausible = rank.names > 0 || rank.has_image || subject.is_main;
        if values.is_object() && is_plausible && is_own_image != Some(false) {
            found.push(Section { path, values, rank });
        }
    }
    found
}

/// Returns the key and the value that name the image in a mapping.
pub(super) fn repository<'a>(path: &[PathSegment], values: &'a Value) -> Option<(&'static str, &'a str)> {
    let name = path.ends_with(&[key("image")]).then_some("name");
    let mut names = REPOSITORY_KEYS.into_iter().chain(name);
    names.find_map(|name| Some((name, values[name].as_str().filter(|text| !text.is_empty())?)))
}

/// Returns the entries of a mapping with their keys, or the items of a list with their names.
fn members(values: &Value) -> Vec<(PathSegment, &str, &Value)> {
    let entries = values.as_object().into_iter().flatten();
    let entries = entries.map(|(name, value)| (key(name), name.as_str(), value));
    let items = values.as_array().into_iter().flatten().enumerate();
    let items = items.map(|(index, item)| {
        (
            PathSegment::Index(index),
            item["name"].as_str().unwrap_or_default(),
            item,
        )
    });
    entries
        .chain(items)
        .filter(|(.., value)| value.is_object() || value.is_array())
        .collect()
}

/// The workload and container that the field belongs to.
struct Subject<'a> {
    search: &'a Search<'a>,
    container: Option<&'a str>,
    /// The names of the pod's containers.
    containers: Vec<&'a str>,
    images: Vec<&'a str>,
    /// The values without a name in their path are for this workload and container.
    is_main: bool,
}

impl<'a> Subject<'a> {
    fn new(search: &'a Search<'a>) -> Self {
        let (path, target) = (&search.field.path, search.target);
        let lists = ["containers", "initContainers"];
        let list = path.iter().position(|segment| lists.map(key).contains(segment));
        let own = list.and_then(|list| fields::get(target.live, path.get(..list + 2)?));
        let all = fields_named(&target.live["spec"], &lists).into_iter();
        let all = all.filter_map(Value::as_array).flatten();
        let containers: Vec<_> = all.filter_map(|container| container["name"].as_str()).collect();
        let container = own.and_then(|container| container["name"].as_str());
        let images = fields_named(own.unwrap_or(&target.live["spec"]), &["image"]).into_iter();
        let images = images.filter_map(Value::as_str).map(Image::parse);
        let images = images.chain(Image::change(search.field).map(|(from, _)| from));
        Self {
            search,
            is_main: container.is_none_or(|name| containers.first() == Some(&name))
                && target
                    .siblings
                    .iter()
                    .all(|other| other.starts_with(&target.object.name)),
            container,
            containers,
            images: images.map(|image| image.repository).collect(),
        }
    }

    /// Returns None if the images of the workload are not known.
    fn runs(&self, image: &str) -> Option<bool> {
        let written = Image::parse(image).repository;
        let is_written = |own: &&str| registry_before(own, written).is_some();
        (!self.images.is_empty()).then(|| self.images.iter().any(is_written))
    }

    /// Returns the rank below a key, or None if the key names another workload or container.
    fn descend(&self, mut rank: Rank, name: &str) -> Option<Rank> {
        let target = self.search.target;
        let is_other_container = self.container != Some(name) && self.containers.iter().skip(1).any(|own| *own == name);
        if target.is_foreign(name) || is_other_container {
            return None;
        }
        let is_named = target.is_named_by(name) || self.container == Some(name);
        rank.names += usize::from(is_named);
        rank.is_direct &= is_named || name == "image";
        Some(rank)
    }
}
