//! The values of a release, in the order of their precedence, and the files of its chart.

use super::{
    build::{Builder, Input, Layer, Resource, first},
    formats::Format,
    paths,
    spot::Spot,
};
use crate::differences::key;
use opsdeck_api::{Phrase, phrase};
use opsdeck_remediation::{PathSegment, fields};
use serde_json::Value;

#[derive(Clone, Debug, Default)]
pub(crate) struct Chart {
    pub name: String,
    /// Later values win.
    pub values: Vec<Values>,
    /// The files of the chart that can shape the target, without its values.
    pub files: Vec<String>,
    /// The names of further files, which depend on the values.
    pub formats: Vec<Format>,
    /// The text of all templates. None if some of them are not in the repository.
    pub templates: Option<String>,
    /// The chart is in the repository, and has its values below the names of its dependencies.
    pub has_dependencies: bool,
}

#[derive(Clone, Debug)]
pub(crate) struct Values {
    /// The key that the content is assigned to. Empty for a whole file.
    pub prefix: Vec<PathSegment>,
    /// The values, or the reason why Opsdeck cannot read them.
    pub content: Result<Spot, Phrase>,
    /// Flux ignores a change of the file until the chart gets a new version.
    pub is_packaged: bool,
}

// === impl Chart ===

impl Chart {
    /// Compares with the label `helm.sh/chart`, which is `NAME-VERSION`.
    pub(super) fn has_label(&self, label: &str) -> bool {
        let version = label.strip_prefix(&format!("{}-", self.name)).unwrap_or_default();
        version
            .trim_start_matches('v')
            .starts_with(|first: char| first.is_ascii_digit())
    }

    pub(crate) fn push(&mut self, prefix: Vec<PathSegment>, content: Result<Spot, Phrase>) {
        self.values.push(Values {
            prefix,
            content,
            is_packaged: false,
        });
    }

    /// Adds a value in the notation of `helm --set`.
    fn push_parameter(&mut self, name: &str, content: Result<Spot, Phrase>) {
        let (name, content) = match name.split_once('[') {
            Some((list, _)) => (list, Err(phrase!("a parameter sets an item of {list}"))),
            None => (name, content),
        };
        let name = name.replace("\\.", "\0");
        self.push(
            name.split('.').map(|part| key(&part.replace('\0', "."))).collect(),
            content,
        );
    }

    /// Returns the values that the templates get.
    pub(crate) fn merged(&self) -> Value {
        let mut merged = Value::Object(Default::default());
        for Values { prefix, content, .. } in &self.values {
            let mut nested = Value::Null;
            if let Ok(root) = content
                && root.is_set()
                && prefix.len() <= fields::MAX_PATH_SEGMENTS
                && fields::set(&mut nested, prefix, Some(root.node().to_value()))
            {
                merge(&mut merged, nested);
            }
        }
        merged
    }
}

fn merge(lower: &mut Value, upper: Value) {
    match (lower, upper) {
        (Value::Object(lower), Value::Object(upper)) => {
            for (name, value) in upper {
                merge(lower.entry(name).or_insert(Value::Null), value);
            }
        }
        (lower, upper) => *lower = upper,
    }
}

impl Values {
    /// Returns the spot that a path of the merged values has in these values.
    pub(crate) fn at(&self, path: &[PathSegment]) -> Option<Spot> {
        Some(
            self.content
                .as_ref()
                .ok()?
                .at(path.strip_prefix(self.prefix.as_slice())?),
        )
    }
}

// === impl Builder ===

impl Builder<'_> {
    /// `settings` are the source of the Application, and then the files that override it.
    pub(super) fn application_chart(&mut self, input: &Input<'_>, settings: &[Spot]) -> Vec<Resource> {
        let mut chart = self.chart(input);
        self.add_value_files(&input.value_files, &mut chart);
        let setting = |name| {
            settings
                .iter()
                .map(|source| source.get("helm").get(name))
                .rfind(Spot::is_set)
        };
        let inline = setting("valuesObject").or_else(|| first(self.embedded(&setting("values")?)?));
        chart.push(
            Vec::new(),
            Ok(inline.unwrap_or_else(|| input.settings.get("helm").get("valuesObject"))),
        );
        for parameter in setting("parameters").iter().flat_map(Spot::items) {
            chart.push_parameter(parameter.string("name").unwrap_or_default(), Ok(parameter.get("value")));
        }
        if let Some(files) = setting("valueFiles").filter(|files| files.file().is_some()) {
            chart.push(
                Vec::new(),
                Err(phrase!("{} replaces the value files", files.location())),
            );
        }
        self.assume(Layer::Chart(chart))
    }

    pub(super) fn helm_release(&mut self, input: &Input<'_>) -> Vec<Resource> {
        let (mut chart, spec) = (self.chart(input), &input.settings);
        // These files replace the values.yaml of the chart.
        if !input.value_files.is_empty() {
            chart.values.retain(|values| !values.prefix.is_empty());
        }
        self.add_value_files(&input.value_files, &mut chart);
        for values in &mut chart.values {
            values.is_packaged = spec.get("chart").get("spec").string("reconcileStrategy") != Some("Revision");
        }
        let (references, packaged) = (spec.list("valuesFrom"), chart.values.len());
        for reference in references
            .iter()
            .filter(|reference| !reference.get("targetPath").is_set())
        {
            let values = self.referenced_values(reference, &input.owner.reference.namespace);
            chart.push(Vec::new(), values.ok_or_else(|| unreadable(reference)));
        }
        chart.push(Vec::new(), Ok(spec.get("values")));
        for reference in &references {
            if let Some(name) = reference.string("targetPath") {
                chart.push_parameter(name, Err(unreadable(reference)));
            }
        }
        let unread = chart
            .values
            .iter()
            .skip(packaged)
            .filter_map(|it| it.content.clone().err());
        self.unfollowed.extend(unread);
        let mut resources = self.assume(Layer::Chart(chart));
        for renderer in spec.list("postRenderers") {
            self.transform(&renderer.get("kustomize"), None, &mut resources);
        }
        resources
    }

    /// Follows an entry of `helmCharts` in a kustomization.
    pub(super) fn inflated_chart(&mut self, entry: &Spot, directory: &str) -> Vec<Resource> {
        let mut chart = Chart {
            name: entry.string("name").unwrap_or_default().to_owned(),
            ..Chart::default()
        };
        self.unfollowed
            .insert(phrase!("Kustomize renders the chart {}", chart.name));
        let file = |spot: &Spot| Some(Ok(paths::join(directory, spot.text()?)));
        self.add_value_files(file(&entry.get("valuesFile")).as_slice(), &mut chart);
        chart.push(Vec::new(), Ok(entry.get("valuesInline")));
        if entry.string("valuesMerge") == Some("merge") {
            chart.values.reverse();
        }
        let additional: Vec<_> = entry.list("additionalValuesFiles").iter().filter_map(file).collect();
        self.add_value_files(&additional, &mut chart);
        let mut resources = self.assume(Layer::Chart(chart));
        for resource in &mut resources {
            resource.mentions.push(entry.get("version"));
        }
        resources
    }

    fn referenced_values(&mut self, reference: &Spot, namespace: &str) -> Option<Spot> {
        let (kind, name) = (reference.string("kind")?, reference.string("name")?);
        let key = reference.string("valuesKey").unwrap_or("values.yaml");
        let config_map = self
            .config_maps
            .iter()
            .find(|resource| resource.is(kind, namespace, name))?
            .clone();
        first(config_map.layers.iter().rev().find_map(|layer| match layer {
            Layer::Manifest { root, .. } => self.embedded(&root.get("data").get(key)).map(Some),
            Layer::Generator(_, files) => Some(self.documents(&files.iter().find(|(own, _)| own == key)?.1).ok()),
            _ => Some(None),
        })??)
    }

    fn add_value_files(&mut self, files: &[Result<String, Phrase>], chart: &mut Chart) {
        for file in files {
            match file {
                Ok(pattern) if pattern.contains(['*', '?', '[']) => {
                    let mut matching = self.matching(pattern);
                    matching.retain(|path| !files.contains(&Ok(path.clone())));
                    matching.sort_by(|a, b| paths::directory(a).cmp(paths::directory(b)));
                    matching.iter().for_each(|path| self.add_values(path, &[], chart));
                }
                Ok(path) => self.add_values(path, &[], chart),
                Err(reason) => chart.push(Vec::new(), Err(reason.clone())),
            }
        }
    }

    /// A missing file is optional, or else the sync fails.
    fn add_values(&mut self, path: &str, prefix: &[PathSegment], chart: &mut Chart) {
        match self.documents(path) {
            Ok(roots) => roots.into_iter().for_each(|root| chart.push(prefix.to_vec(), Ok(root))),
            Err(reason) if self.tree.paths.contains(path) => chart.push(prefix.to_vec(), Err(reason)),
            Err(_) => {}
        }
    }

    fn matching(&self, pattern: &str) -> Vec<String> {
        let glob = paths::glob(pattern);
        let is_match = |path: &&String| glob.as_ref().is_some_and(|glob| glob.is_match(path));
        self.tree.paths.iter().filter(is_match).cloned().collect()
    }

    fn chart(&mut self, input: &Input<'_>) -> Chart {
        let mut chart = Chart {
            name: paths::file_name(&input.source.directory.path).to_owned(),
            ..Chart::default()
        };
        let Ok(directory) = &input.directory else { return chart };
        let metadata = self
            .documents(&paths::join(directory, "Chart.yaml"))
            .ok()
            .and_then(first);
        if let Some(name) = metadata.as_ref().and_then(|metadata| metadata.string("name")) {
            chart.name = name.to_owned();
        }
        let dependencies = metadata
            .map(|metadata| metadata.list("dependencies"))
            .unwrap_or_default();
        chart.templates = Some(String::new());
        chart.has_dependencies = !dependencies.is_empty();
        for dependency in dependencies {
            let name = dependency.string("name").unwrap_or_default();
            let local = dependency
                .string("repository")
                .and_then(|url| url.strip_prefix("file://"));
            let path = paths::join(directory, local.unwrap_or(&format!("charts/{name}")));
            let alias = dependency.string("alias").unwrap_or(name);
            if !self.target.is_foreign(alias) {
                self.add_chart_files(&path, &[key(alias)], &mut chart);
            }
        }
        self.add_chart_files(directory, &[], &mut chart);
        self.used.extend(chart.files.iter().cloned());
        chart
    }

    /// Other files in the directory, such as the values of other environments, are left out.
    fn add_chart_files(&mut self, directory: &str, prefix: &[PathSegment], chart: &mut Chart) {
        let file = |name: &str| paths::join(directory, name);
        if !self.tree.paths.contains(&file("Chart.yaml")) {
            chart.templates = None;
            self.unfollowed.insert(phrase!(
                "the chart {} is not in this repository",
                paths::file_name(directory)
            ));
        }
        chart.files.extend(["Chart.yaml", "Chart.lock"].map(file));
        self.add_values(&file("values.yaml"), prefix, chart);
        for (path, _) in self.below(&file("templates")) {
            let text = self.text(path).unwrap_or_default();
            if !self.spend(1 + text.len() / 1024) || self.is_foreign_template(text) {
                continue;
            }
            chart.files.push(path.to_owned());
            let calls = text.split(".Files.").skip(1);
            for (_, rest) in calls.filter_map(|call| call.lines().next()?.split_once('"')) {
                let (pattern, arguments) = rest.split_once('"').unwrap_or((rest, ""));
                match pattern.contains('%') {
                    true => chart.formats.push(Format::new(file(pattern), arguments)),
                    false => chart.files.extend(self.matching(&file(pattern))),
                }
            }
            if let Some(templates) = &mut chart.templates {
                templates.push_str(text);
            }
        }
    }

    /// Returns whether the fixed ends of the names in a template are all those of other workloads.
    fn is_foreign_template(&self, text: &str) -> bool {
        let names = text.lines().filter_map(|line| line.strip_prefix("  name:"));
        let mut ends = names.filter_map(|name| name.rsplit('}').next()).peekable();
        ends.peek().is_some() && ends.all(|end| self.target.is_foreign(end.trim_matches([' ', '"'])))
    }
}

fn unreadable(reference: &Spot) -> Phrase {
    let [kind, name] = ["kind", "name"].map(|key| reference.string(key).unwrap_or_default());
    phrase!("the release takes values from the {kind} {name}, which Opsdeck cannot follow")
}
