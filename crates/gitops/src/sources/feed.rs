//! The files that feed an object, and the other objects that they feed.

use super::{
    Checkout, Owner, Sources, Tree,
    build::{self, Builder, Layer, Parsed, Resource},
    chart::Chart,
    foreign::{self, Images},
    is_same_object,
    kustomize::is_kustomization,
    paths,
    spot::{Origin, Spot},
    target::{Target, fields_named},
};
use crate::{
    edit::image::{Image, Override},
    lines::{changed, has_content, split},
};
use opsdeck_api::Phrase;
use opsdeck_remediation::{ObjectRef, WorkloadKind};
use serde_json::Value;
use std::{
    collections::{BTreeMap, BTreeSet},
    mem,
    ops::RangeInclusive,
};

/// Fields that name a ConfigMap.
const CONFIG_MAP_FIELDS: [&str; 3] = ["configMap", "configMapRef", "configMapKeyRef"];
/// Each sibling takes a walk through the sources, and each format one through all paths.
const MAX_SIBLINGS: usize = 100;
const MAX_FORMATS: usize = 20;

type Lines = RangeInclusive<usize>;

/// The parts of a tree that concern one object.
#[derive(Clone, Debug, Default)]
pub struct Feed {
    pub(super) own: BTreeMap<String, Vec<Lines>>,
    /// The values of other workloads, within the own lines.
    foreign: BTreeMap<String, Vec<Lines>>,
    /// The lines of the object's Secrets, which are only compared.
    pub(crate) secrets: BTreeMap<String, Vec<Lines>>,
    /// Files of a chart's reference or of variables, each with another owner that uses them.
    pub(crate) shared: Vec<(String, ObjectRef)>,
    /// Describes the sources that cannot be followed.
    pub(crate) unfollowed: BTreeSet<Phrase>,
    /// The directories in which such a source can read any file.
    pub(crate) opaque: Vec<String>,
    /// The files whose texts the feed depends on.
    pub(super) wanted: BTreeSet<String>,
}

// === impl Sources ===

impl Sources {
    /// Returns the files to read next. Each can include more, so repeat until there are none.
    pub fn wanted(&self, checkout: &Checkout, tree: &Tree) -> Vec<String> {
        let Feed { mut wanted, own, .. } = self.feed(checkout, tree);
        // The files of a generator can use variables, too.
        if self
            .chain()
            .any(|owner| owner.manifest["spec"]["postBuild"].is_object())
        {
            wanted.extend(own.into_keys());
        }
        wanted.retain(|path| tree.paths.contains(path) && !tree.texts.contains_key(path));
        Vec::from_iter(wanted)
    }

    /// Returns the sources of the object and its ConfigMaps, and its parts of its owners.
    pub fn feed(&self, checkout: &Checkout, tree: &Tree) -> Feed {
        self.feed_with(checkout, tree, &mut Parsed::new())
    }

    fn feed_with(&self, checkout: &Checkout, tree: &Tree, parsed: &mut Parsed) -> Feed {
        let (mut feed, mut images, mut member) = (Feed::default(), Images::default(), None);
        images.repositories = repositories(&self.live["spec"]);
        for (builder, resources) in self.levels(checkout, tree, parsed) {
            feed.wanted.extend(builder.wanted);
            feed.unfollowed.extend(builder.unfollowed);
            feed.opaque.extend(builder.opaque);
            let target = builder.target;
            let selected = build::select(&resources, &target);
            for resource in &selected {
                let content = content(resource, &target);
                let references = fields_named(&content, &CONFIG_MAP_FIELDS).into_iter();
                let names = references.filter_map(|reference| reference["name"].as_str());
                let config_maps = names.flat_map(|name| config_maps(&resources, &target.object.namespace, name));
                for config_map in config_maps {
                    feed.add_resource(config_map, &content, &target, tree);
                }
                let own = feed.add_resource(resource, &content, &target, tree);
                if let Some(member) = &member {
                    feed.narrow_owner(resource, member, &images, tree);
                }
                images.repositories.extend(own.repositories);
            }
            images.is_assumed = selected.iter().all(|resource| resource.is_assumed);
            member = Some(target);
        }
        self.add_references(&mut feed, checkout, tree, parsed);
        feed.own.retain(|path, _| tree.paths.contains(path));
        feed
    }

    /// Returns the other workloads and apps of the object's owners whose lines differ in two trees.
    pub(crate) fn also_changed(&self, checkout: &Checkout, before: &Tree, after: &Tree) -> Vec<ObjectRef> {
        let (mut replaced, mut inserted) = (Vec::new(), Vec::new());
        for (path, old) in &before.texts {
            let new = after.texts.get(path).unwrap_or(old);
            let [old, new] = [old, new].map(|text| split(text.as_deref().unwrap_or_default()));
            for (removed, added) in changed(&old, &new) {
                let (all, file, range) = match removed.is_empty() {
                    true => (&mut inserted, &new, added),
                    false => (&mut replaced, &old, removed),
                };
                all.extend(range.filter(|&line| has_content(file[line])).map(|line| (path, line)));
            }
        }
        let mut sides = [(before, replaced, Parsed::new()), (after, inserted, Parsed::new())];
        let (mut found, mut own) = (Vec::new(), &self.object);
        for (level, owner) in self.chain().enumerate() {
            let mut other = Self {
                object: own.clone(),
                owner: owner.clone(),
                live: Value::Null,
                parents: self.parents[level..].to_vec(),
                others: Vec::new(),
            };
            let is_peer = |kind: &str| kind == own.kind || kind == "CronJob" || WorkloadKind::has_revisions(kind);
            let siblings = owner
                .members
                .iter()
                .filter(|it| is_peer(&it.kind) && !is_same_object(it, own));
            for sibling in siblings.take(MAX_SIBLINGS) {
                other.object = sibling.clone();
                let is_changed = (sides.iter_mut().filter(|side| !side.1.is_empty())).any(|(tree, lines, parsed)| {
                    let feed = other.feed_with(checkout, tree, parsed);
                    lines.iter().any(|(path, line)| feed.concerns(path, *line))
                });
                found.extend(is_changed.then(|| sibling.clone()));
            }
            own = &owner.reference;
        }
        found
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

    fn levels<'a>(
        &'a self,
        checkout: &Checkout,
        tree: &'a Tree,
        parsed: &mut Parsed,
    ) -> Vec<(Builder<'a>, Vec<Resource>)> {
        let objects = [&self.object]
            .into_iter()
            .chain(self.chain().map(|owner| &owner.reference));
        Vec::from_iter(objects.enumerate().map(|(level, object)| {
            let mut builder = Builder::new(tree, self.target(level, object));
            builder.parsed = mem::take(parsed);
            let resources = self.build(level, checkout, &mut builder);
            *parsed = mem::take(&mut builder.parsed);
            (builder, resources)
        }))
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

fn repositories(content: &Value) -> Vec<String> {
    let images = fields_named(content, &["image"]).into_iter().filter_map(Value::as_str);
    images.map(|image| Image::parse(image).repository.to_owned()).collect()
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
    pub(crate) fn with_files(mut self, paths: &[String]) -> Self {
        paths.iter().for_each(|path| self.add_file(path));
        self
    }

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

    pub(super) fn add_resource(
        &mut self,
        resource: &Resource,
        content: &Value,
        target: &Target<'_>,
        tree: &Tree,
    ) -> Images {
        let mut images = Images {
            repositories: repositories(content),
            is_assumed: resource.is_assumed,
        };
        resource.mentions.iter().for_each(|spot| self.add(spot, tree));
        for layer in &resource.layers {
            match layer {
                Layer::Manifest { root: spot, .. } | Layer::Operation { entry: spot, .. } | Layer::Replicas(spot) => {
                    self.add(spot, tree);
                }
                Layer::Image(spot) => {
                    let entry = Override::of(spot);
                    if images.has(entry) {
                        images.repositories.push(entry.image.repository.to_owned());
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
        images
    }

    fn add_chart(&mut self, chart: &Chart, target: &Target<'_>, tree: &Tree) {
        chart.files.iter().for_each(|path| self.add_file(path));
        for root in chart.values.iter().flat_map(|values| &values.content) {
            self.add(root, tree);
            self.exclude(&foreign::in_values(root, target), tree);
        }
        if chart.formats.is_empty() {
            return;
        }
        let files = Vec::from_iter(
            chart
                .values
                .iter()
                .flat_map(|values| &values.content)
                .filter_map(Spot::file),
        );
        let own = self.own_lines(tree, |path, _| files.contains(&path)).into_iter();
        let words = BTreeSet::from_iter(own.flat_map(|line| line.split(|c: char| " :,[]{}\"'".contains(c))));
        let values = chart.merged();
        for format in chart.formats.iter().take(MAX_FORMATS) {
            (format.files(&values, &words, target, tree).iter()).for_each(|path| self.add_file(path));
        }
    }

    /// Excludes the parts of an owner's definition that do not reach its `member`.
    fn narrow_owner(&mut self, owner: &Resource, member: &Target<'_>, images: &Images, tree: &Tree) {
        for layer in &owner.layers {
            let Layer::Manifest { root, .. } = layer else { continue };
            self.exclude(&foreign::in_owner(&root.get("spec"), member, images), tree);
            let substitute = root.get("spec").get("postBuild").get("substitute");
            // A manifest that was not seen can use any variable.
            if let Some((file, range)) = lines(&substitute, tree).filter(|_| !images.is_assumed) {
                let own = self.own_lines(tree, |path, line| path != file || !range.contains(&line));
                self.exclude(&foreign::unused_variables(&substitute, &own), tree);
            }
        }
    }

    pub(super) fn keep_lines(&mut self, tree: &Tree, is_kept: impl Fn(&str) -> bool) {
        for (path, own) in &mut self.own {
            let text = tree.texts.get(path).and_then(Option::as_deref).unwrap_or_default();
            let lines = text.lines().enumerate();
            let kept = lines.filter(|(line, text)| is_kept(text) && own.iter().any(|it| it.contains(line)));
            *own = kept.map(|(line, _)| line..=line).collect();
        }
    }

    pub(super) fn own_lines<'a>(&self, tree: &'a Tree, is_wanted: impl Fn(&str, usize) -> bool) -> Vec<&'a str> {
        let mut found = Vec::new();
        for path in self.paths() {
            let text = tree.texts.get(path).and_then(Option::as_deref).unwrap_or_default();
            let own = text
                .lines()
                .enumerate()
                .filter(|(line, _)| is_wanted(path, *line) && self.concerns(path, *line));
            found.extend(own.map(|(_, text)| text).filter(|text| has_content(text)));
        }
        found
    }

    fn exclude(&mut self, spots: &[Spot], tree: &Tree) {
        for (path, lines) in spots.iter().filter_map(|spot| lines(spot, tree)) {
            self.foreign.entry(path.to_owned()).or_default().push(lines);
        }
    }

    fn add_file(&mut self, path: &str) {
        const WHOLE_FILE: RangeInclusive<usize> = 0..=usize::MAX;
        self.own.insert(path.to_owned(), Vec::from([WHOLE_FILE]));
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
