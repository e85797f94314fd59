//! Writes a fix into the files of a SourceRepository, for an object without a known owner.
//!
//! Any overlay, manifest or release can be the deployed one, so exactly one must lead to the value.

use super::{
    Edit, Files, Miss, Place, Scope, Search,
    image::{Image, registry_before},
    layers,
    namespaces::{self, file},
    values,
};
use crate::{
    Error,
    differences::{fields, in_git},
    sources::{
        Tree,
        build::{Builder, Layer, Resource, select},
        chart::Chart,
        kustomize::is_kustomization,
        paths::{directory, file_name},
        spot::{Origin, Spot},
        target::{Target, fields_named},
    },
};
use opsdeck_api::{Phrase, phrase};
use opsdeck_remediation::{PreparedFix, fields::keys};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

const ADVICE: &str =
    "Limit spec.paths of the SourceRepository to the files of this cluster, or edit the repository by hand";

type Outcome = Result<Place, Miss>;

/// Returns the files that the fix changes, with their new texts.
pub fn apply(fix: &PreparedFix, files: &Files, scope: Scope) -> Result<Files, Error> {
    let (tree, mut edit) = (Tree::from(files.clone()), Edit::default());
    let parsed = files
        .iter()
        .filter_map(|(path, text)| Spot::parse(&Origin::File(path.as_str().into()), text));
    let all: Vec<_> = parsed.flatten().collect();
    for (object, field) in fields(&in_git(fix)?) {
        let search = Search {
            target: &Target::unread(object),
            field,
            is_own: &|_| false,
        };
        let (mut documents, namespace) = (all.clone(), &object.namespace);
        let mut absent = phrase!(
            "no manifest, Kustomization or values file is known to belong to the object. Check spec.branch, \
             spec.paths and spec.resource of the SourceRepository"
        );
        if scope == Scope::Cluster && !namespace.is_empty() {
            namespaces::retain(&mut documents, namespace);
            absent = phrase!(
                "{absent}. It is for all namespaces, so only files that the repository assigns to {namespace} count. \
                 An admin can register the paths of {namespace} in another SourceRepository"
            );
        }
        let names = [
            &object.name,
            fix.manager.as_ref().map_or(&object.name, |manager| &manager.name),
        ]
        .map(String::as_str);
        let mut outcomes = in_manifests(&search, &tree, &documents);
        let is_any_own = scope == Scope::Workload && outcomes.is_empty();
        outcomes.extend(in_value_files(&search, &documents, &all, names, is_any_own));
        outcomes.extend(
            documents
                .iter()
                .filter_map(|document| in_release(&search, document, names)),
        );
        let assigned: BTreeSet<_> = documents.iter().map(|it| (it.file(), it.document)).collect();
        let is_assigned = |spot: &Spot| assigned.contains(&(spot.file(), spot.outermost().document));
        outcomes.retain(|outcome| {
            outcome
                .iter()
                .flat_map(|place| &place.writes)
                .all(|(spot, _)| is_assigned(spot))
        });
        for (spot, value) in only(outcomes, absent).map_err(|miss| search.refusal(miss))?.writes {
            edit.write(&tree, &spot, value.as_ref())?;
        }
    }
    Ok(edit.files)
}

fn only(outcomes: Vec<Outcome>, mut reason: Phrase) -> Outcome {
    let (mut places, mut locations) = (Vec::new(), BTreeSet::new());
    for outcome in outcomes {
        match outcome {
            Ok(place) if !locations.insert(place.location()) => {}
            Ok(place) => places.push(place),
            Err(Miss::Differs(other)) => reason = other,
            Err(miss) => return Err(miss),
        }
    }
    match places.len() {
        0 | 1 => places.pop().ok_or(Miss::Differs(reason)),
        _ => Err(Miss::ambiguous(&places, ADVICE)),
    }
}

/// Follows each kustomization and manifest among `documents` that no other file includes.
fn in_manifests(search: &Search<'_>, tree: &Tree, documents: &[Spot]) -> Vec<Outcome> {
    let mut builder = Builder::new(tree, search.target.clone());
    let (mut included, mut built) = (BTreeSet::new(), Vec::new());
    for path in &tree.paths {
        let mut resources = builder.include(if is_kustomization(path) { directory(path) } else { path });
        // A file that is not YAML, such as a template, is no sign of the object.
        resources.retain(|resource| !resource.is_assumed || is_kustomization(path));
        included.extend(
            std::mem::take(&mut builder.used)
                .into_iter()
                .filter(|used| used != path),
        );
        built.push((path, select(&resources, search.target)));
    }
    if !builder.spend(0) {
        return vec![Err(Miss::Uncertain(phrase!(
            "there are too many bases and patches. {ADVICE:tr}"
        )))];
    }
    let roots = built
        .iter()
        .filter(|(path, _)| !included.contains(*path) && documents.iter().any(|own| file(own) == *path));
    let resources = roots.flat_map(|(_, resources)| resources);
    // The chart of a kustomization can be that of any workload.
    let resources = resources.filter(|resource| !matches!(resource.layers.first(), Some(Layer::Chart(_))));
    let outcome = |resource: &Resource| match layers::place(search, resource) {
        // An overlay whose base is unknown can be that of any workload, too.
        Err(Miss::Differs(_)) if resource.is_assumed => None,
        outcome => Some(outcome),
    };
    resources.filter_map(outcome).collect()
}

/// Searches the directories whose chart has one of `names`, or whose values have the image.
fn in_value_files(
    search: &Search<'_>,
    documents: &[Spot],
    all: &[Spot],
    names: [&str; 2],
    is_any_own: bool,
) -> Vec<Outcome> {
    let mut directories: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for document in documents {
        let is_values = !document.get("apiVersion").is_set() && file(document).to_lowercase().contains("values");
        directories
            .entry(directory(file(document)))
            .or_default()
            .extend(is_values.then_some(document));
    }
    let image = Image::change(search.field).map(|(from, _)| from);
    let has_image = |document: &&Spot| {
        let values = document.node().to_value();
        let mut written = fields_named(&values, &["repository", "repo", "image"])
            .into_iter()
            .filter_map(Value::as_str);
        image.is_some_and(|own| {
            written.any(|other| registry_before(own.repository, Image::parse(other).repository).is_some())
        })
    };
    let mut outcomes = Vec::new();
    for (path, files) in directories {
        let chart = all
            .iter()
            .find(|other| directory(file(other)) == path && file_name(file(other)) == "Chart.yaml");
        let [name, version] = ["name", "appVersion"].map(|key| chart?.string(key));
        if !(is_any_own || name.is_some_and(|name| names.contains(&name)) || files.iter().any(has_image)) {
            continue;
        }
        let variants: Vec<_> = files
            .iter()
            .map(|values| file(values))
            .filter(|path| file_name(path) != "values.yaml")
            .collect();
        // The release can use another file, or none and the appVersion of the chart.
        let is_default_tag = version.is_some() && version == image.and_then(|image| image.tag);
        for values in files {
            let is_doubtful = variants.contains(&file(values)) && (variants.len() > 1 || is_default_tag);
            outcomes.push(in_values(search, values.clone()).and_then(|place| match is_doubtful {
                true => Err(Miss::Uncertain(phrase!(
                    "nothing shows that the release uses {}. {ADVICE:tr}",
                    file(values)
                ))),
                false => Ok(place),
            }));
        }
    }
    outcomes
}

/// Searches the inline values of a HelmRelease or Application that runs in another cluster.
fn in_release(search: &Search<'_>, document: &Spot, names: [&str; 2]) -> Option<Outcome> {
    let text = |path| document.root().at(&keys(path))?.text();
    let (values, namespace) = match document.string("kind")? {
        "HelmRelease" => (
            "spec.values",
            text("spec.targetNamespace").or(text("metadata.namespace")),
        ),
        "Application" => ("spec.source.helm.valuesObject", text("spec.destination.namespace")),
        _ => return None,
    };
    let is_own =
        names.contains(&text("metadata.name")?) && namespace.is_none_or(|name| name == search.target.object.namespace);
    is_own.then(|| in_values(search, document.at(&keys(values))))
}

fn in_values(search: &Search<'_>, values: Spot) -> Outcome {
    // Without templates that use it, no key is added.
    let mut chart = Chart {
        templates: Some(String::new()),
        ..Chart::default()
    };
    chart.push(Vec::new(), Ok(values));
    values::place(search, &chart)
}
