//! Changes the values of a fix in the files of a repository, and nothing else.

pub(crate) mod image;
mod layers;
mod namespaces;
mod owned;
pub(crate) mod render;
mod sections;
mod splice;
mod unowned;
mod values;
pub(crate) mod yaml;

pub use owned::in_sources;
pub use unowned::apply;

use crate::{
    Error, lines, refuse,
    sources::{
        Tree,
        spot::{Origin, Spot},
        target::Target,
    },
};
use opsdeck_api::{Phrase, phrase};
use opsdeck_remediation::{FieldChange, fields::text as display};
use serde_json::Value;
use splice::Obstacle;
use std::collections::{BTreeMap, BTreeSet};

/// Larger files are generated, such as bundles of CRDs.
pub const MAX_FILE_BYTES: usize = 512 * 1024;
/// A refusal lists no more places than this.
const MAX_LISTED_PLACES: usize = 5;

/// The texts of files by their paths.
pub type Files = BTreeMap<String, String>;

/// Tells what the files of a SourceRepository belong to.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Scope {
    /// The target of the fix alone, so any values file can be its own.
    Workload,
    /// Many workloads of the target's namespace.
    Shared,
    /// Workloads of any namespace, so a file must show that it belongs to that of the target.
    Cluster,
}

#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Edit {
    /// The changed files with their new texts.
    pub files: Files,
    /// Sentences for the reviewer.
    pub warnings: Vec<Phrase>,
}

/// The search for one value of one object.
struct Search<'a> {
    target: &'a Target<'a>,
    field: &'a FieldChange,
    /// Tells whether a new key in these values would reach this release alone.
    is_own: &'a dyn Fn(&Spot) -> bool,
}

/// The writes that change one value.
#[derive(Debug, Default)]
struct Place {
    /// None removes the field.
    writes: Vec<(Spot, Option<Value>)>,
    warning: Option<Phrase>,
}

/// The reason why a resource has no place for a value. It never quotes values, which can be secret.
#[derive(Debug)]
enum Miss {
    /// The files do not lead to the value in the cluster.
    Differs(Phrase),
    /// The files can be the source of the value, but no edit is certain.
    Uncertain(Phrase),
}

/// Returns a warning for each image policy of Flux that has marked a changed line.
pub fn automation_warnings(before: &str, after: &str) -> Vec<Phrase> {
    let [before, after] = [before, after].map(|text| text.lines().collect::<Vec<_>>());
    let policies = lines::changed(&before, &after)
        .into_iter()
        .flat_map(|(_, added)| &after[added])
        .filter_map(|line| {
            let marker: Value = serde_json::from_str(line.rsplit_once('#')?.1).ok()?;
            let mut parts = marker["$imagepolicy"].as_str()?.split(':');
            Some(format!("{}/{}", parts.next()?, parts.next()?))
        });
    let warning = |policy: String| {
        phrase!(
            "Flux's image automation will write the tag back, because the line is marked for the ImagePolicy \
             {policy}. Exclude the bad tag in that policy, or suspend the automation, before you merge."
        )
    };
    policies.collect::<BTreeSet<_>>().into_iter().map(warning).collect()
}

impl Edit {
    fn write(&mut self, tree: &Tree, spot: &Spot, value: Option<&Value>) -> Result<(), Error> {
        let file = spot.file().unwrap_or_default();
        let text = self.files.get(file).or_else(|| tree.texts.get(file)?.as_ref());
        match text.ok_or(Obstacle::Layout).and_then(|text| set(text, spot, value)) {
            Ok(text) => {
                self.files.insert(file.to_owned(), text);
                Ok(())
            }
            Err(obstacle) => refuse(phrase!(
                "Opsdeck cannot change {} in {file}: {obstacle}. Edit the file by hand.",
                display(&spot.path)
            )),
        }
    }
}

/// Returns the text of a file with a new value at a spot, which can be in embedded YAML.
fn set(file: &str, spot: &Spot, value: Option<&Value>) -> Result<String, Obstacle> {
    let text = surrounding_text(file, spot).ok_or(Obstacle::Layout)?;
    let edited = splice::set(&text, spot.document, &spot.path, value)?;
    match &spot.origin {
        Origin::Text(outer) => set(file, outer, Some(&edited.into())),
        _ => Ok(edited),
    }
}

/// Reads the YAML that contains a spot from the file, which earlier writes can have changed.
fn surrounding_text(file: &str, spot: &Spot) -> Option<String> {
    let Origin::Text(outer) = &spot.origin else {
        return Some(file.to_owned());
    };
    let documents = yaml::parse(&surrounding_text(file, outer)?)?;
    Some(documents.get(outer.document)?.at(&outer.path)?.text()?.to_owned())
}

impl Search<'_> {
    fn refusal(&self, miss: Miss) -> Error {
        let (Miss::Differs(reason) | Miss::Uncertain(reason)) = miss;
        let (field, object) = (display(&self.field.path), self.target.object);
        Error::Refused(phrase!("Opsdeck cannot change {field} of {object} in Git: {reason}."))
    }
}

impl Place {
    fn new(spot: Spot, value: Option<Value>) -> Self {
        let writes = vec![(spot, value)];
        Self { writes, warning: None }
    }

    fn location(&self) -> String {
        self.writes.first().map(|(spot, _)| spot.location()).unwrap_or_default()
    }
}

impl Miss {
    /// Explains why the value that wins in Git is not the one in the cluster.
    fn mismatch(spot: &Spot, is_new: bool) -> Self {
        let location = spot.location();
        match spot.text() {
            _ if is_new => Self::Uncertain(phrase!(
                "{location} already has the new value. Sync the cluster with Git"
            )),
            Some(text) if text.contains("${") || text.contains("{{") => Self::Uncertain(phrase!(
                "{location} takes it from a variable. Change the variable by hand"
            )),
            None if matches!(spot.node().content, yaml::Content::Alias) => {
                Self::Uncertain(phrase!("{location} takes it from a YAML alias. Edit the file by hand"))
            }
            _ => Self::Differs(phrase!(
                "{location} has another value than the cluster. A commit is not synced yet, or something else sets \
                 the value"
            )),
        }
    }

    fn ambiguous(places: &[Place], advice: &str) -> Self {
        let mut listed: Vec<_> = places.iter().take(MAX_LISTED_PLACES).map(Place::location).collect();
        if places.len() > MAX_LISTED_PLACES {
            listed.push("…".into());
        }
        Self::Uncertain(phrase!(
            "it stands in {} places: {}. {advice:tr}",
            places.len(),
            listed.join(", ")
        ))
    }

    fn uncovers(upper: &Spot, lower: &Spot) -> Self {
        let (upper, lower) = (upper.location(), lower.location());
        Self::Uncertain(phrase!(
            "without {upper}, the value of {lower} would apply. Edit the files by hand"
        ))
    }
}
