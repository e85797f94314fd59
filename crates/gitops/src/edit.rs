//! Changes the values of a fix in the files of a repository, and nothing else.

mod image;
mod kustomization;
mod manifest;
mod namespaces;
pub(crate) mod render;
mod splice;
mod values;
mod yaml;

use crate::{
    Error,
    differences::{fields, in_git},
    refuse,
};
use opsdeck_remediation::{FieldChange, ObjectRef, PathSegment, PreparedFix, fields::text as display};
use serde_json::Value;
use std::collections::BTreeMap;
use yaml::Node;

/// Larger files are generated, such as bundles of CRDs.
pub(crate) const MAX_FILE_BYTES: usize = 512 * 1024;
/// A refusal lists no more places than this.
const MAX_LISTED_PLACES: usize = 5;

/// The texts of files by their paths.
pub type Files = BTreeMap<String, String>;

/// Tells what the searched files belong to.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Scope {
    /// The target of the fix alone, so any values file can be its own.
    Workload,
    /// Many workloads of the target's namespace.
    Shared,
    /// Workloads of any namespace, so a file must show that it belongs to that of the target.
    Cluster,
}

#[derive(Debug)]
struct Document<'a> {
    file: &'a str,
    /// The position in the file.
    index: usize,
    root: Node,
}

/// The search for one value of one object.
#[derive(Debug)]
struct Search<'a> {
    documents: &'a [Document<'a>],
    object: &'a ObjectRef,
    field: &'a FieldChange,
    /// Name of the Application, Kustomization or release.
    release: Option<&'a str>,
    scope: Scope,
}

/// A place where the present value stands, with the edits that change it.
#[derive(Debug)]
struct Place<'a> {
    document: &'a Document<'a>,
    /// None removes the field.
    edits: Vec<(Vec<PathSegment>, Option<Value>)>,
}

/// Returns the files that the fix changes, with their new texts.
pub fn apply(fix: &PreparedFix, files: &Files, scope: Scope) -> Result<Files, Error> {
    let mut documents: Vec<_> = files.iter().flat_map(|(file, text)| documents(file, text)).collect();
    let fix = in_git(fix)?;
    // A fix changes the objects of one namespace, and nodes.
    let mut changed_namespaces = fields(&fix).map(|(object, _)| object.namespace.as_str());
    if let (Scope::Cluster, Some(namespace)) = (scope, changed_namespaces.find(|name| !name.is_empty())) {
        namespaces::retain(&mut documents, namespace);
    }
    let mut changed = Files::new();
    for (object, field) in fields(&fix) {
        let search = Search {
            documents: &documents,
            object,
            field,
            release: fix.manager.as_ref().map(|manager| manager.name.as_str()),
            scope,
        };
        let Place { document, edits } = search.only_place()?;
        let text = changed.entry(document.file.to_owned());
        let text = text.or_insert_with(|| files[document.file].clone());
        for (path, value) in edits {
            *text = splice::set(text, document.index, &path, value.as_ref()).or_else(|obstacle| {
                let (field, file) = (display(&path), document.file);
                refuse(format!(
                    "Opsdeck cannot change {field} in {file}: {obstacle}. Edit the file by hand."
                ))
            })?;
        }
    }
    Ok(changed)
}

/// Returns nothing for files that are not YAML, such as the templates of a chart.
fn documents<'a>(file: &'a str, text: &str) -> impl Iterator<Item = Document<'a>> + use<'a> {
    let roots = yaml::parse(text).unwrap_or_default().into_iter().enumerate();
    roots.map(move |(index, root)| Document { file, index, root })
}

// === impl Search ===

impl<'a> Search<'a> {
    fn only_place(&self) -> Result<Place<'a>, Error> {
        let mut places = manifest::places(self);
        places.extend(kustomization::places(self));
        places.extend(values::places(self));
        if places.is_empty() {
            places = manifest::missing_places(self);
        }
        match <[Place<'a>; 1]>::try_from(places) {
            Ok([place]) => Ok(place),
            Err(places) if places.is_empty() => refuse(self.not_found()),
            Err(places) => refuse(self.ambiguous(&places)),
        }
    }

    /// Names the field without its value, which can be a credential.
    fn subject(&self) -> String {
        let ObjectRef { kind, name, .. } = self.object;
        format!("{} of {kind} {name}", display(&self.field.path))
    }

    fn not_found(&self) -> String {
        let subject = self.subject();
        if let Some(file) = manifest::file_with_new_value(self) {
            return format!(
                "{file} already has the new value for {subject}. Sync the cluster with Git, or look for an overlay \
                 that replaces the value."
            );
        }
        let namespace = &self.object.namespace;
        let unassigned = match self.scope {
            Scope::Cluster if !namespace.is_empty() => format!(
                " The SourceRepository is for all namespaces, so only files that the repository assigns to \
                 {namespace} count. An admin can register the paths of {namespace} in another SourceRepository."
            ),
            _ => String::new(),
        };
        format!(
            "No manifest, Kustomization or values file has the cluster's value for {subject}. Check spec.branch and \
             spec.paths of the SourceRepository, or edit the repository by hand. Files above {} KiB or with more \
             than {} levels of nesting are not searched.{unassigned}",
            MAX_FILE_BYTES / 1024,
            yaml::MAX_DEPTH
        )
    }

    fn ambiguous(&self, places: &[Place<'_>]) -> String {
        let mut listed: Vec<_> = places.iter().take(MAX_LISTED_PLACES).map(Place::location).collect();
        if places.len() > MAX_LISTED_PLACES {
            listed.push("…".into());
        }
        format!(
            "{} stands in {} places: {}. Limit spec.paths of the SourceRepository to the files of this cluster, or \
             edit the repository by hand.",
            self.subject(),
            places.len(),
            listed.join(", ")
        )
    }

    /// Returns whether a document that names this namespace can apply to the object.
    fn fits_namespace(&self, namespace: Option<&str>) -> bool {
        namespace.is_none_or(|namespace| namespace == self.object.namespace)
    }
}

// === impl Place ===

impl<'a> Place<'a> {
    fn new(document: &'a Document<'a>, path: Vec<PathSegment>, value: Option<Value>) -> Self {
        let edits = vec![(path, value)];
        Self { document, edits }
    }

    fn location(&self) -> String {
        let root = &self.document.root;
        let node = self.edits.iter().find_map(|(path, _)| root.at(path));
        format!("{}:{}", self.document.file, node.unwrap_or(root).line)
    }
}
