//! The files that feed an object, and the other owners that they feed.

use super::{
    Checkout, Owner, Sources, Tree,
    build::{self, Builder, Layer, Resource},
    chart::Chart,
    kustomize::is_kustomization,
    paths,
    spot::{Origin, Spot},
    target::{Target, fields_named},
};
use crate::edit::image::{Image, Override};
use opsdeck_remediation::ObjectRef;
use serde_json::Value;
use std::{
    collections::{BTreeMap, BTreeSet},
    ops::RangeInclusive,
};

/// Fields that name a ConfigMap.
const CONFIG_MAP_FIELDS: [&str; 3] = ["configMap", "configMapRef", "configMapKeyRef"];

type Lines = RangeInclusive<usize>;

/// The parts of a tree that concern one object.
#[derive(Clone, Debug, Default)]
pub struct Feed {
    own: BTreeMap<String, Vec<Lines>>,
    /// The values of other workloads, within the own lines.
    foreign: BTreeMap<String, Vec<Lines>>,
}

// === impl Sources ===

impl Sources {
    /// Returns the files to read next. Each can include more, so repeat until there are none.
    pub fn wanted(&self, checkout: &Checkout, tree: &Tree) -> Vec<String> {
        let wanted = self.levels(checkout, tree).flat_map(|(builder, _)| builder.wanted);
        Vec::from_iter(wanted.collect::<BTreeSet<_>>())
    }

    /// Returns the sources of the object and its ConfigMaps, and the definitions of its owners.
    pub fn feed(&self, checkout: &Checkout, tree: &Tree) -> Feed {
        let mut feed = Feed::default();
        for (Builder { target, .. }, resources) in self.levels(checkout, tree) {
            for resource in build::select(&resources, &target) {
                let content = content(&resource, &target);
                let references = fields_named(&content, &CONFIG_MAP_FIELDS).into_iter();
                let names = references.filter_map(|reference| reference["name"].as_str());
                let config_maps = names.flat_map(|name| config_maps(&resources, &target.object.namespace, name));
                for resource in config_maps.chain([&resource]) {
                    feed.add_resource(resource, &content, &target, tree);
                }
            }
        }
        feed.own.retain(|path, _| tree.paths.contains(path));
        feed
    }

    /// Like [`Sources::wanted`], for [`Sources::also_fed`].
    pub fn wanted_by_others(&self, checkout: &Checkout, tree: &Tree) -> Vec<String> {
        let wanted = self.neighbours(checkout, tree).flat_map(|(_, builder)| builder.wanted);
        let includers = wanted.filter(|path| is_kustomization(path) || paths::file_name(path) == "Chart.yaml");
        Vec::from_iter(includers.collect::<BTreeSet<_>>())
    }

    /// Returns the other owners in the cluster whose sources include a file.
    pub fn also_fed(&self, checkout: &Checkout, tree: &Tree, path: &str) -> Vec<ObjectRef> {
        let fed = self
            .neighbours(checkout, tree)
            .filter(|(_, builder)| builder.used.contains(path));
        fed.map(|(owner, _)| owner.reference.clone()).collect()
    }

    fn levels<'a>(&'a self, checkout: &Checkout, tree: &'a Tree) -> impl Iterator<Item = (Builder<'a>, Vec<Resource>)> {
        let objects = [&self.object]
            .into_iter()
            .chain(self.chain().map(|owner| &owner.reference));
        objects.enumerate().map(move |(level, object)| {
            let mut builder = Builder::new(tree, self.target(level, object));
            let resources = self.build(level, checkout, &mut builder);
            (builder, resources)
        })
    }

    fn neighbours<'a>(&'a self, checkout: &Checkout, tree: &'a Tree) -> impl Iterator<Item = (&'a Owner, Builder<'a>)> {
        let is_read = move |other: &Checkout| other.can_be_same(checkout);
        let readers = self
            .others
            .iter()
            .filter(move |owner| owner.checkouts.iter().any(is_read));
        readers.map(move |owner| {
            let mut builder = Builder::new(tree, Target::unread(&self.object));
            builder.owner(owner, 0, &is_read);
            (owner, builder)
        })
    }
}

/// Returns the object as the cluster and as each layer has it. An older tree can name other
/// ConfigMaps and images than the cluster.
fn content(resource: &Resource, target: &Target<'_>) -> Value {
    let written = resource.layers.iter().filter_map(|layer| match layer {
        Layer::Manifest { root: spot, .. } | Layer::Operation { entry: spot, .. } => Some(spot.node().to_value()),
        _ => None,
    });
    written.chain([target.live["spec"].clone()]).collect()
}

/// Returns the ConfigMaps with this name in the cluster, or else the only one that had the name.
fn config_maps<'a>(resources: &'a [Resource], namespace: &str, name: &str) -> Vec<&'a Resource> {
    let is_named = |other: &&Resource| {
        other.is(
            "ConfigMap",
            namespace,
            if other.has_had_name(name) { other.name() } else { name },
        )
    };
    let mut found: Vec<_> = resources.iter().filter(is_named).collect();
    if found.len() > 1 {
        found.retain(|other| other.is("ConfigMap", namespace, name));
    }
    found
}

// === impl Feed ===

impl Feed {
    pub fn paths(&self) -> impl Iterator<Item = &str> {
        self.own.keys().map(String::as_str)
    }

    pub fn has(&self, path: &str) -> bool {
        self.own.contains_key(path)
    }

    /// Returns whether a line, counted from 0, concerns the object.
    pub fn concerns(&self, path: &str, line: usize) -> bool {
        let [is_own, is_foreign] = [&self.own, &self.foreign]
            .map(|files| files.get(path).into_iter().flatten().any(|lines| lines.contains(&line)));
        is_own && !is_foreign
    }

    fn add_resource(&mut self, resource: &Resource, content: &Value, target: &Target<'_>, tree: &Tree) {
        let images = fields_named(content, &["image"]).into_iter().filter_map(Value::as_str);
        let mut repositories: Vec<_> = images.map(|image| Image::parse(image).repository).collect();
        resource.mentions.iter().for_each(|spot| self.add(spot, tree));
        for layer in &resource.layers {
            match layer {
                Layer::Manifest { root: spot, .. } | Layer::Operation { entry: spot, .. } | Layer::Replicas(spot) => {
                    self.add(spot, tree);
                }
                Layer::Image(spot) => {
                    let Override { name, image } = Override::of(spot);
                    if repositories.contains(&name) || (resource.is_assumed && repositories.contains(&image.repository))
                    {
                        repositories.push(image.repository);
                        self.add(spot, tree);
                    }
                }
                Layer::Generator(spot, files) => {
                    self.add(spot, tree);
                    files.iter().for_each(|(_, path)| self.add_file(path));
                }
                Layer::Chart(chart) => self.add_chart(chart, target, tree),
                Layer::Unknown(_) => {}
            }
        }
    }

    fn add_chart(&mut self, chart: &Chart, target: &Target<'_>, tree: &Tree) {
        chart.files.iter().for_each(|path| self.add_file(path));
        for root in chart.values.iter().flat_map(|values| &values.content) {
            self.add(root, tree);
            self.exclude_foreign(root, target, tree);
        }
    }

    fn exclude_foreign(&mut self, mapping: &Spot, target: &Target<'_>, tree: &Tree) {
        let sections = mapping
            .node()
            .entries()
            .iter()
            .filter(|(_, value)| !value.entries().is_empty());
        for name in sections.filter_map(|(name, _)| name.text()) {
            let section = mapping.get(name);
            if target.is_foreign(name) {
                if let Some((path, lines)) = lines(&section, tree) {
                    self.foreign.entry(path.to_owned()).or_default().push(lines);
                }
            } else if !target.is_named_by(name) {
                self.exclude_foreign(&section, target, tree);
            }
        }
    }

    fn add_file(&mut self, path: &str) {
        self.own.insert(path.to_owned(), vec![0..=usize::MAX]);
    }

    /// Adds the lines of a spot, and those of the keys above it.
    fn add(&mut self, spot: &Spot, tree: &Tree) {
        let mut spot = spot.outermost().clone();
        let Some((path, own)) = lines(&spot, tree) else { return };
        let all = self.own.entry(path.to_owned()).or_default();
        all.push(own);
        while spot.path.pop().is_some() && !spot.path.is_empty() {
            all.extend(lines(&spot, tree).map(|(_, above)| *above.start()..=*above.start()));
        }
    }
}

/// Returns the lines of a node with its key, or of a document with its separator and comments.
fn lines<'a>(spot: &'a Spot, tree: &Tree) -> Option<(&'a str, Lines)> {
    let Origin::File(path) = &spot.origin else { return None };
    let text = tree.texts.get(&**path)?.as_deref()?;
    let line = |position: usize| text.bytes().take(position).filter(|byte| *byte == b'\n').count();
    let range = &spot.node().range;
    let Some((last, parent)) = spot.path.split_last() else {
        let start = text.get(..range.start)?.rfind("\n---").map_or(0, |end| line(end) + 1);
        let end = text.get(range.end..)?.find("\n---");
        return Some((path, start..=end.map_or(usize::MAX, |end| line(range.end + end))));
    };
    let parent = spot.root().at(parent)?;
    let entry = parent.entries().get(parent.position(last)?);
    Some((
        path,
        line(entry.map_or(range.start, |(key, _)| key.range.start))..=line(range.end),
    ))
}
