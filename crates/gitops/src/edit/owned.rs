//! Writes a fix into the sources that the owner of its object names.

use super::{Edit, Miss, Search, automation_warnings, layers};
use crate::{
    Error,
    differences::{fields, in_git},
    refuse,
    sources::{
        Checkout, Sources, Tree,
        spot::{Origin, Spot},
    },
};
use opsdeck_api::{Phrase, phrase};
use opsdeck_remediation::{FieldChange, ObjectRef, PreparedFix, fields::text as display};
use serde_json::Value;
use std::rc::Rc;

type Writes = Vec<(Spot, Option<Value>)>;

/// Writes each value at the place that wins. `tree` must have the files of [`Sources::wanted`].
pub fn in_sources(fix: &PreparedFix, sources: &Sources, checkout: &Checkout, tree: &Tree) -> Result<Edit, Error> {
    let finder = Finder {
        sources,
        checkout,
        tree,
    };
    let mut edit = Edit::default();
    for (object, field) in fields(&in_git(fix)?) {
        if !sources.owner.has_member(object) {
            let owner = &sources.owner.reference;
            return refuse(phrase!(
                "{owner} does not list {object}. Change that object at its own source."
            ));
        }
        for (spot, value) in finder.writes(0, object, field, &mut edit.warnings)? {
            edit.write(tree, &spot, value.as_ref())?;
        }
    }
    for (path, after) in &edit.files {
        let before = tree.texts.get(path).and_then(Option::as_deref).unwrap_or_default();
        edit.warnings.extend(automation_warnings(before, after));
    }
    edit.warnings.dedup();
    Ok(edit)
}

struct Finder<'a> {
    sources: &'a Sources,
    checkout: &'a Checkout,
    tree: &'a Tree,
}

impl Finder<'_> {
    /// Returns the writes to files that change a field of an object of the owner at `level`.
    fn writes(
        &self,
        level: usize,
        object: &ObjectRef,
        field: &FieldChange,
        warnings: &mut Vec<Phrase>,
    ) -> Result<Writes, Error> {
        let target = self.sources.target(level, object);
        let search = Search {
            target: &target,
            field,
            is_own: &|values| self.is_own(values),
        };
        let place = match &self.sources.candidates(level, self.checkout, self.tree, &target)[..] {
            [resource] => layers::place(&search, resource),
            [] => Err(Miss::Differs("no file of its sources defines the object".into())),
            _ => Err(Miss::Uncertain(
                "several of its sources can define the object. Edit the files by hand".into(),
            )),
        };
        let place = place.map_err(|miss| search.refusal(miss))?;
        warnings.extend(place.warning);
        let mut writes = Writes::new();
        for (spot, value) in place.writes {
            writes.extend(self.in_files(spot, value, warnings)?);
        }
        Ok(writes)
    }

    /// Turns a write to the spec of an owner into writes to the files that define the owner.
    fn in_files(&self, spot: Spot, value: Option<Value>, warnings: &mut Vec<Phrase>) -> Result<Writes, Error> {
        match &spot.origin {
            Origin::File(_) => Ok(vec![(spot, value)]),
            Origin::Text(outer) => {
                let strings = self.in_files(Spot::clone(outer), Some(outer.node().to_value()), warnings)?;
                let moved = strings.into_iter().map(|(string, _)| {
                    let mut moved = spot.clone();
                    moved.origin = Origin::Text(Rc::new(string));
                    (moved, value.clone())
                });
                Ok(moved.collect())
            }
            Origin::Owner(level) => {
                let mut chain = self.sources.chain().skip(*level);
                let owner = chain.next().unwrap_or(&self.sources.owner);
                let start = phrase!("The value stands in {} of {}", display(&spot.path), owner.reference);
                match (&owner.generator, chain.next()) {
                    (Some(name), _) => refuse(phrase!(
                        "{start}, which the ApplicationSet {name} generates. Change its template or generator by hand."
                    )),
                    (None, None) => refuse(phrase!(
                        "{start}, which no Application or Kustomization deploys from Git. Change it by hand."
                    )),
                    (None, Some(_)) => {
                        let field = FieldChange {
                            path: spot.path.clone(),
                            from: spot.is_set().then(|| spot.node().to_value()),
                            to: value,
                        };
                        self.writes(level + 1, &owner.reference, &field, warnings)
                    }
                }
            }
        }
    }

    fn is_own(&self, values: &Spot) -> bool {
        match &values.outermost().origin {
            Origin::Owner(level) => self.sources.chain().nth(level + 1).is_some(),
            _ => (values.file()).is_some_and(|file| self.sources.also_fed(self.checkout, self.tree, file).is_empty()),
        }
    }
}
