//! Follows a kustomization, in the order in which Kustomize applies its settings.

use super::{
    build::{Builder, Layer, Resource},
    paths,
    spot::Spot,
};
use crate::differences::key;
use opsdeck_api::phrase;
use opsdeck_remediation::fields;
use opsdeck_resources::limits::Size;

const FILE_NAMES: [&str; 3] = ["kustomization.yaml", "kustomization.yml", "Kustomization"];
const UNFOLLOWED_SETTINGS: [&str; 4] = ["generators", "replacements", "transformers", "vars"];
/// Limits the recursion through bases and components.
const MAX_NESTING: usize = 20;

pub(crate) fn is_kustomization(path: &str) -> bool {
    FILE_NAMES.contains(&paths::file_name(path))
}

impl Builder<'_> {
    pub(super) fn kustomization_in(&self, directory: &str) -> Option<String> {
        let mut files = FILE_NAMES.iter().map(|name| paths::join(directory, name));
        files.find(|file| self.tree.paths.contains(file))
    }

    /// Returns the ConfigMaps and the objects of the target's kind in a file or kustomization.
    pub(crate) fn include(&mut self, path: &str) -> Vec<Resource> {
        let mut resources = Vec::new();
        self.add(path, &mut resources);
        resources
    }

    /// Adds the objects at a path. A kustomization also transforms those that are there already.
    fn add(&mut self, path: &str, resources: &mut Vec<Resource>) {
        let kustomization = self.kustomization_in(path);
        let file = kustomization.as_deref().unwrap_or(path);
        if !self.spend(1) || self.stack.len() >= MAX_NESTING || self.stack.iter().any(|open| open == file) {
            return;
        }
        match self.documents(file) {
            Err(reason) => resources.extend(self.give_up(reason, None)),
            Ok(documents) if kustomization.is_some() => {
                self.stack.push(file.to_owned());
                for settings in documents.iter().filter(|root| root.is_set()).take(1) {
                    for name in UNFOLLOWED_SETTINGS
                        .into_iter()
                        .filter(|name| settings.get(name).is_set())
                    {
                        self.give_up(phrase!("{file} has the setting {name}"), Some(path));
                    }
                    self.gather(settings, path, resources);
                    self.transform(settings, Some(path), resources);
                }
                self.stack.pop();
            }
            Ok(documents) => {
                self.spend(documents.len());
                let objects = documents.into_iter().flat_map(|root| match root.string("kind") {
                    Some("List") => root.list("items"),
                    _ => vec![root],
                });
                for root in objects {
                    self.spend(1);
                    if let Some(resource) = self.manifest(root) {
                        self.spend_on(Size::of(&resource.metadata));
                        resources.push(resource);
                    }
                }
            }
        }
    }

    fn manifest(&self, root: Spot) -> Option<Resource> {
        let is_wanted = |kind: &&str| *kind == self.target.object.kind || *kind == "ConfigMap";
        let metadata = root.get("metadata");
        Some(Resource {
            kind: root.string("kind").filter(is_wanted)?.to_owned(),
            names: vec![metadata.string("name")?.to_owned()],
            namespace: namespace(&metadata, "namespace"),
            metadata: metadata.node().to_value(),
            layers: vec![Layer::Manifest { root, is_shared: false }],
            ..Resource::default()
        })
    }

    fn gather(&mut self, settings: &Spot, directory: &str, resources: &mut Vec<Resource>) {
        let is_unknown = |resource: &Resource| matches!(resource.layers[..], [Layer::Unknown(_)]);
        for entry in [settings.list("resources"), settings.list("bases")].concat() {
            for mut resource in self.include(&paths::join(directory, entry.text().unwrap_or_default())) {
                resource.mentions.push(entry.clone());
                // The patches of this kustomization apply whichever remote base has the target.
                if !(is_unknown(&resource) && resources.iter().any(is_unknown)) {
                    resources.push(resource);
                }
            }
        }
        for entry in settings.list("helmCharts") {
            resources.extend(self.inflated_chart(&entry, directory));
        }
        let (kind, generators) = match self.target.object.kind.as_str() {
            "Secret" => ("Secret", "secretGenerator"),
            _ => ("ConfigMap", "configMapGenerator"),
        };
        for entry in settings.list(generators) {
            self.generate(kind, entry, directory, resources);
        }
    }

    fn generate(&mut self, kind: &str, entry: Spot, directory: &str, resources: &mut Vec<Resource>) {
        let listed = [entry.list("files"), entry.list("envs"), vec![entry.get("env")]].concat();
        let files = listed.iter().filter_map(Spot::text).map(|file| {
            let (key, path) = file.split_once('=').unwrap_or((paths::file_name(file), file));
            (key.to_owned(), paths::join(directory, path))
        });
        let files: Vec<_> = files.collect();
        self.used.extend(files.iter().map(|(_, path)| path.clone()));
        let (name, behavior) = (entry.string("name").unwrap_or_default(), entry.string("behavior"));
        let layer = Layer::Generator(entry.clone(), files);
        let mut earlier = resources.iter_mut();
        match (
            earlier.find(|other| other.kind == kind && other.has_had_name(name)),
            behavior,
        ) {
            (Some(earlier), Some("merge")) => earlier.layers.push(layer),
            (Some(earlier), Some("replace")) => earlier.layers = vec![layer],
            _ => resources.push(Resource {
                kind: kind.into(),
                names: vec![name.to_owned()],
                namespace: namespace(&entry, "namespace"),
                layers: vec![layer],
                ..Resource::default()
            }),
        }
    }

    /// Applies a kustomization, or the like settings of an owner. `directory` is None outside the
    /// tree.
    pub(super) fn transform(&mut self, settings: &Spot, directory: Option<&str>, resources: &mut Vec<Resource>) {
        for entry in settings.list("components") {
            if let Some((directory, path)) = directory.zip(entry.text()) {
                self.add_component(&paths::join(directory, path), &entry, resources);
            }
        }
        for entry in ["patchesStrategicMerge", "patches"]
            .map(|name| settings.list(name))
            .concat()
        {
            self.patch(&entry, directory, resources);
        }
        for resource in resources.iter_mut() {
            rename(settings, resource);
        }
        for entry in settings.list("patchesJson6902") {
            self.patch(&entry, directory, resources);
        }
        let (replicas, images) = (settings.list("replicas"), settings.list("images"));
        for resource in resources.iter_mut().filter(|resource| resource.kind != "ConfigMap") {
            // Only the target needs these layers, and its name can only grow.
            if !self.target.object.name.contains(resource.name()) {
                continue;
            }
            if !self.spend(replicas.len() + images.len()) {
                return;
            }
            let is_own = |entry: &&Spot| entry.string("name").is_some_and(|name| resource.has_had_name(name));
            let count = replicas.iter().rfind(is_own).cloned();
            resource.layers.extend(count.map(Layer::Replicas));
            resource.layers.extend(images.iter().cloned().map(Layer::Image));
        }
    }

    fn add_component(&mut self, path: &str, entry: &Spot, resources: &mut Vec<Resource>) {
        let before: Vec<_> = resources.iter().map(|resource| resource.layers.len()).collect();
        self.add(path, resources);
        for (index, resource) in resources.iter_mut().enumerate() {
            if before.get(index) != Some(&resource.layers.len()) {
                resource.mentions.push(entry.clone());
            }
        }
    }
}

/// Returns None for a variable of Flux, which can be any namespace.
fn namespace(mapping: &Spot, key: &str) -> Option<String> {
    mapping
        .string(key)
        .filter(|name| !name.contains('$'))
        .map(str::to_owned)
}

fn rename(settings: &Spot, resource: &mut Resource) {
    let moved = namespace(settings, "namespace").or(namespace(settings, "targetNamespace"));
    resource.namespace = moved.or(resource.namespace.take());
    let [prefix, suffix] = ["namePrefix", "nameSuffix"].map(|name| settings.string(name).unwrap_or_default());
    if !resource.is_assumed {
        resource.names.push(format!("{prefix}{}{suffix}", resource.name()));
    }
    let labels = settings.list("labels").into_iter().map(|entry| entry.get("pairs"));
    let labels = labels
        .chain([settings.get("commonLabels")])
        .map(|pairs| ("labels", pairs));
    for (map, pairs) in labels.chain([("annotations", settings.get("commonAnnotations"))]) {
        for (name, value) in pairs.node().entries() {
            let path = [key(map), key(name.text().unwrap_or_default())];
            fields::set(&mut resource.metadata, &path, Some(value.to_value()));
        }
        resource.mentions.extend(pairs.is_set().then_some(pairs));
    }
}
