//! Follows the sources of an owner, and notes for each object the layers that shape it.
//!
//! Nothing is rendered, because a repository could then run code in Opsdeck.

use super::{
    Checkout, Location, Owner, Renderer, Source, Sources, Tree,
    chart::Chart,
    paths,
    spot::{Origin, Spot},
    target::Target,
};
use crate::edit::{
    MAX_FILE_BYTES,
    yaml::{self, MAX_DEPTH},
};
use opsdeck_api::{Phrase, phrase};
use opsdeck_resources::limits::{MAX_VALUES, Size};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// Bases that include each other twice grow exponentially.
const MAX_STEPS: usize = 200_000;
const VALUES_PER_STEP: usize = 2;
const BYTES_PER_STEP: usize = 128;
/// The length of the suffix that Kustomize gives to generated objects.
const HASH_LENGTH: usize = 10;

/// The documents of the files of one tree.
pub(super) type Parsed = BTreeMap<String, Option<Vec<Spot>>>;

/// An object on its way from the files to the cluster.
#[derive(Clone, Debug, Default)]
pub(crate) struct Resource {
    pub kind: String,
    /// The name in the manifest, and after each prefix or suffix.
    pub names: Vec<String>,
    pub namespace: Option<String>,
    /// The labels and annotations that patches select by.
    pub metadata: Value,
    /// No manifest was seen, but a chart or an unreadable base can have the object.
    pub is_assumed: bool,
    /// Later layers win.
    pub layers: Vec<Layer>,
    /// The settings that include, select or rename the object.
    pub mentions: Vec<Spot>,
}

#[derive(Clone, Debug)]
pub(crate) enum Layer {
    /// A manifest or a strategic merge patch. A shared patch can select other objects, too.
    Manifest {
        root: Spot,
        is_shared: bool,
    },
    /// An operation of a JSON patch.
    Operation {
        entry: Spot,
        is_shared: bool,
    },
    /// An entry of `images`.
    Image(Spot),
    /// An entry of `replicas`.
    Replicas(Spot),
    /// An entry of `configMapGenerator`, with the key and path of each of its files.
    Generator(Spot, Vec<(String, String)>),
    Chart(Chart),
    /// A source that Opsdeck cannot read, with the reason.
    Unknown(Phrase),
}

#[derive(Debug)]
pub(crate) struct Builder<'a> {
    pub tree: &'a Tree,
    pub target: Target<'a>,
    /// The files that the sources include.
    pub used: BTreeSet<String>,
    /// The files whose text the tree lacks.
    pub wanted: BTreeSet<String>,
    /// Describes the sources that cannot be followed.
    pub(super) unfollowed: BTreeSet<Phrase>,
    /// The directories in which such a source can read any file.
    pub(super) opaque: Vec<String>,
    /// The kustomizations that are being followed.
    pub(super) stack: Vec<String>,
    /// The ConfigMaps beside the owner, which a HelmRelease can take values from.
    pub(super) config_maps: Vec<Resource>,
    /// The only paths that the owner may name. None for a trusted owner.
    allowed_paths: Option<BTreeSet<String>>,
    pub(super) parsed: Parsed,
    steps: usize,
}

impl Sources {
    /// Follows the sources of the owner at `level`.
    pub(super) fn build(&self, level: usize, checkout: &Checkout, builder: &mut Builder<'_>) -> Vec<Resource> {
        let Some(owner) = self.chain().nth(level) else {
            return Vec::new();
        };
        if owner.manifest["spec"]["valuesFrom"].is_array() {
            let mut parent = Builder::new(builder.tree, self.target(level + 1, &owner.reference));
            builder.config_maps = self.build(level + 1, checkout, &mut parent);
        }
        if !self.is_trusted(level, checkout) {
            builder.allowed_paths = Some(self.defined_paths(level, checkout, builder.tree));
        }
        builder.owner(owner, level, &|other| other.is_same(checkout))
    }

    /// Returns the resources of the owner at `level` that can be the target.
    pub(crate) fn candidates(
        &self,
        level: usize,
        checkout: &Checkout,
        tree: &Tree,
        target: &Target<'_>,
    ) -> Vec<Resource> {
        let resources = self.build(level, checkout, &mut Builder::new(tree, target.clone()));
        select(&resources, target)
    }
}

/// Returns the resources that can be the target. A manifest outweighs a chart.
pub(crate) fn select(resources: &[Resource], target: &Target<'_>) -> Vec<Resource> {
    let object = target.object;
    let label = target.live["metadata"]["labels"]["helm.sh/chart"].as_str();
    let rank = |resource: &Resource| match resource.layers.first() {
        _ if !resource.is_assumed => 2,
        Some(Layer::Chart(chart)) if label.is_some_and(|label| chart.has_label(label)) => 1,
        _ => 0,
    };
    let fitting = resources.iter();
    let fitting = fitting.filter(|resource| resource.is(&object.kind, &object.namespace, &object.name));
    let best = fitting.clone().map(rank).max();
    fitting
        .filter(|resource| Some(rank(resource)) == best)
        .cloned()
        .collect()
}

// === impl Resource ===

impl Resource {
    pub(super) fn name(&self) -> &str {
        self.names.last().map_or("", String::as_str)
    }

    pub(super) fn has_had_name(&self, name: &str) -> bool {
        self.names.iter().any(|own| own == name)
    }

    /// Returns whether the resource becomes this object of the cluster.
    pub(super) fn is(&self, kind: &str, namespace: &str, name: &str) -> bool {
        let is_generated = self.layers.iter().any(|layer| matches!(layer, Layer::Generator(..)));
        self.kind == kind
            && (namespace.is_empty() || self.namespace.as_deref().is_none_or(|own| own == namespace))
            && (self.name() == name || (is_generated && without_hash(name) == Some(self.name())))
    }
}

pub(crate) fn without_hash(name: &str) -> Option<&str> {
    let (name, hash) = name.rsplit_once('-')?;
    (hash.len() == HASH_LENGTH).then_some(name)
}

// === impl Builder ===

impl<'a> Builder<'a> {
    pub(crate) fn new(tree: &'a Tree, target: Target<'a>) -> Self {
        Self {
            tree,
            target,
            used: BTreeSet::new(),
            wanted: BTreeSet::new(),
            unfollowed: BTreeSet::new(),
            opaque: Vec::new(),
            stack: Vec::new(),
            config_maps: Vec::new(),
            allowed_paths: None,
            parsed: BTreeMap::new(),
            steps: 0,
        }
    }

    /// `is_read` tells the checkout that the tree is from.
    pub(super) fn owner(&mut self, owner: &Owner, level: usize, is_read: &dyn Fn(&Checkout) -> bool) -> Vec<Resource> {
        let Some(root) = Spot::parse(&Origin::Owner(level), &owner.manifest.to_string()).and_then(first) else {
            return Vec::new();
        };
        let allowed = self.allowed_paths.take();
        let mut untrusted = None;
        let mut locate = |location: &Location| {
            let path = &location.path;
            match location.checkout.and_then(|index| owner.checkouts.get(index)) {
                Some(checkout) if is_read(checkout) && allowed.as_ref().is_some_and(|it| !it.contains(path)) => {
                    let reason = phrase!(
                        "{} names /{path}, but no trusted definition in Git does",
                        owner.reference
                    );
                    Err(untrusted.insert(reason).clone())
                }
                Some(checkout) if is_read(checkout) => Ok(path.clone()),
                Some(checkout) => Err(phrase!("/{path} is in another repository or branch, {}", checkout.url)),
                None => Err(owner.describe_outside(path)),
            }
        };
        let mut resources = Vec::new();
        for source in &owner.sources {
            let input = Input {
                owner,
                source,
                settings: root.at(&source.settings),
                directory: locate(&source.directory),
                value_files: source.value_files.iter().map(&mut locate).collect(),
            };
            resources.extend(match source.renderer {
                Renderer::ArgoCd => self.application(&input),
                Renderer::Kustomization => self.flux_kustomization(&input),
                Renderer::HelmRelease => self.helm_release(&input),
            });
        }
        self.unfollowed.extend(untrusted);
        match self.spend(0) {
            true => resources,
            false => self.give_up("its sources include too many files and patches".into(), None),
        }
    }

    fn application(&mut self, input: &Input<'_>) -> Vec<Resource> {
        let directory = input.directory.as_deref().ok();
        let has = |name: &str| input.settings.get(name).is_set();
        if has("plugin") {
            return self.give_up(phrase!("a plugin renders {}", input.owner.reference), directory);
        }
        // Argo CD Image Updater writes these files, which override the Application.
        let overrides = [String::new(), format!("-{}", input.owner.reference.name)].map(|suffix| {
            first(
                self.documents(&paths::join(directory?, &format!(".argocd-source{suffix}.yaml")))
                    .ok()?,
            )
        });
        let settings: Vec<_> = [input.settings.clone()]
            .into_iter()
            .chain(overrides.into_iter().flatten())
            .collect();
        let has_kustomization = directory.is_some_and(|directory| self.kustomization_in(directory).is_some());
        let has_chart =
            directory.is_some_and(|directory| self.tree.paths.contains(&paths::join(directory, "Chart.yaml")));
        if has("chart") || has("helm") || (has_chart && !has_kustomization && !has("directory")) {
            return self.application_chart(input, &settings);
        }
        let mut resources = match &input.directory {
            Ok(directory) if has_kustomization && !has("directory") => self.include(directory),
            Ok(directory) => return self.plain_directory(directory, &input.settings.get("directory")),
            Err(reason) => self.unknown(reason.clone()),
        };
        for settings in settings {
            self.transform(&settings.get("kustomize"), directory, &mut resources);
        }
        resources
    }

    fn plain_directory(&mut self, directory: &str, settings: &Spot) -> Vec<Resource> {
        if let Some((path, _)) = self.below(directory).find(|(path, _)| path.ends_with(".jsonnet")) {
            self.give_up(phrase!("{path} is written in Jsonnet"), Some(directory));
        }
        // In these patterns, a star also matches slashes.
        let pattern = |name| paths::glob(&settings.string(name)?.replace('*', "***"));
        let (include, exclude) = (pattern("include"), pattern("exclude"));
        let files = self.below(directory).filter(|(_, name)| {
            [".yaml", ".yml", ".json"].iter().any(|end| name.ends_with(end))
                && (settings.string("recurse") == Some("true") || !name.contains('/'))
                && include.as_ref().is_none_or(|pattern| pattern.is_match(name))
                && !exclude.as_ref().is_some_and(|pattern| pattern.is_match(name))
        });
        files.flat_map(|(path, _)| self.include(path)).collect()
    }

    fn flux_kustomization(&mut self, input: &Input<'_>) -> Vec<Resource> {
        let mut resources = match &input.directory {
            Ok(directory) => {
                // Flux takes all YAML files, but a directory with a kustomization only as a whole.
                let included = self.below(directory).filter_map(|(path, _)| {
                    let ends = [0].into_iter().chain(path.match_indices('/').map(|(end, _)| end));
                    let mut parents = ends.filter(|end| *end >= directory.len()).map(|end| &path[..end]);
                    let whole = parents.find(|parent| self.kustomization_in(parent).is_some());
                    whole.or((path.ends_with(".yaml") || path.ends_with(".yml")).then_some(path))
                });
                let included: BTreeSet<_> = included.collect();
                included.into_iter().flat_map(|path| self.include(path)).collect()
            }
            Err(reason) => self.unknown(reason.clone()),
        };
        self.transform(&input.settings, input.directory.as_deref().ok(), &mut resources);
        resources
    }

    /// Returns the files below a directory, each with its whole and its relative path.
    pub(super) fn below(&self, directory: &str) -> impl Iterator<Item = (&'a str, &'a str)> + use<'a> {
        let prefix = format!("{directory}/").trim_start_matches('/').to_owned();
        let paths = self.tree.paths.range(prefix.clone()..);
        paths.map_while(move |path| Some((path.as_str(), path.strip_prefix(&prefix)?)))
    }

    pub(super) fn text(&mut self, path: &str) -> Option<&'a str> {
        self.used.insert(self.tree.paths.get(path)?.clone());
        if !self.tree.texts.contains_key(path) {
            self.wanted.insert(path.to_owned());
        }
        self.tree.texts.get(path)?.as_deref()
    }

    /// Returns the documents of a file, or the reason why it has none.
    pub(super) fn documents(&mut self, path: &str) -> Result<Vec<Spot>, Phrase> {
        if !self.tree.paths.contains(path) {
            // The path is left out, because the URL of a remote base can have a token.
            return Err("a base or file of its sources is remote or missing".into());
        }
        let text = self.text(path);
        let parsed = self.parsed.entry(path.to_owned());
        let parsed = parsed.or_insert_with(|| Spot::parse(&Origin::File(path.into()), text?));
        parsed.clone().ok_or_else(|| {
            let size = MAX_FILE_BYTES / 1024;
            phrase!("{path} is not a YAML file of at most {size} KiB, {MAX_VALUES} values and {MAX_DEPTH} levels")
        })
    }

    /// Parses the YAML in a string. This counts as work, because each use parses the string again.
    pub(super) fn embedded(&mut self, spot: &Spot) -> Option<Vec<Spot>> {
        if !self.spend(0) {
            return None;
        }
        self.spend_on(yaml::size(spot.text()?));
        spot.embedded()
    }

    /// Counts a copy of data as work.
    pub(super) fn spend_on(&mut self, size: Size) {
        self.spend(size.values / VALUES_PER_STEP + size.bytes / BYTES_PER_STEP);
    }

    /// Counts work, and returns false when there was too much.
    pub(crate) fn spend(&mut self, steps: usize) -> bool {
        self.steps += steps;
        self.steps <= MAX_STEPS
    }

    /// Notes a source that cannot be followed, with the directory whose files it can read.
    pub(super) fn give_up(&mut self, reason: Phrase, directory: Option<&str>) -> Vec<Resource> {
        self.opaque.extend(directory.map(str::to_owned));
        self.unfollowed.insert(reason.clone());
        self.unknown(reason)
    }

    fn unknown(&self, reason: Phrase) -> Vec<Resource> {
        self.assume(Layer::Unknown(reason))
    }

    /// Returns the target, as the product of a layer whose objects are not known.
    pub(super) fn assume(&self, layer: Layer) -> Vec<Resource> {
        let metadata = ["labels", "annotations"].map(|name| (name, self.target.live["metadata"][name].clone()));
        vec![Resource {
            kind: self.target.object.kind.clone(),
            names: vec![self.target.object.name.clone()],
            metadata: metadata.into_iter().collect(),
            is_assumed: true,
            layers: vec![layer],
            ..Resource::default()
        }]
    }
}

/// A source with its paths in the tree. A path elsewhere is an error with the reason.
pub(super) struct Input<'a> {
    pub owner: &'a Owner,
    pub source: &'a Source,
    pub settings: Spot,
    pub directory: Result<String, Phrase>,
    pub value_files: Vec<Result<String, Phrase>>,
}

pub(super) fn first(documents: Vec<Spot>) -> Option<Spot> {
    documents.into_iter().next()
}
