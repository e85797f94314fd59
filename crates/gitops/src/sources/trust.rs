//! Limits the paths that an owner may name in the checkout of another one.
//!
//! Access is granted to the owner of a checkout. A tenant can edit another owner of the same
//! object, and point it at the files of others.

use super::{Checkout, Sources, Tree, build::Layer, flux, items, paths};
use serde_json::{Value, json};
use std::collections::BTreeSet;

impl Sources {
    /// Returns whether the owner at `level` is as trusted as the owner of the checkout.
    pub(super) fn is_trusted(&self, level: usize, checkout: &Checkout) -> bool {
        let Some(owner) = self.chain().nth(level).map(|owner| &owner.reference) else {
            return false;
        };
        // A trusted child must give the namespace of its parent, because anybody can take a name.
        let child = level.checked_sub(1).and_then(|below| self.chain().nth(below));
        let is_named = child.is_some_and(|child| {
            flux::names(&child.manifest, owner) || child.controller_namespace.as_ref() == Some(&owner.namespace)
        });
        owner.namespace == checkout.owner.namespace || (is_named && self.is_trusted(level - 1, checkout))
    }

    /// Returns the chart and value files that a trusted parent gives the HelmRelease at `level`.
    pub(super) fn defined_paths(&self, level: usize, checkout: &Checkout, tree: &Tree) -> BTreeSet<String> {
        let release = self
            .chain()
            .nth(level)
            .filter(|owner| owner.reference.kind == "HelmRelease");
        let Some(release) = release.filter(|_| self.is_trusted(level + 1, checkout)) else {
            return BTreeSet::new();
        };
        let definitions = self.candidates(level + 1, checkout, tree, &self.target(level + 1, &release.reference));
        let layers = definitions.iter().flat_map(|resource| &resource.layers);
        let charts = Vec::from_iter(layers.filter_map(|layer| written(layer)?.pointer("/spec/chart/spec").cloned()));
        if !charts.iter().any(|chart| chart["sourceRef"]["kind"] == "GitRepository") {
            return BTreeSet::new();
        }
        let named = charts
            .iter()
            .flat_map(|chart| items(chart, "/valuesFiles").iter().chain([&chart["chart"]]));
        named.filter_map(|path| Some(paths::join("", path.as_str()?))).collect()
    }
}

/// Returns the part of an object that a manifest or patch writes.
fn written(layer: &Layer) -> Option<Value> {
    match layer {
        Layer::Manifest { root, .. } => Some(root.node().to_value()),
        Layer::Operation { entry, .. } => {
            // The longest path of interest is /spec/chart/spec/valuesFiles/0.
            let keys = entry.string("path")?.strip_prefix('/')?.rsplitn(5, '/');
            Some(keys.fold(entry.get("value").node().to_value(), |value, key| {
                match key == "-" || key.parse::<usize>().is_ok() {
                    true => json!([value]),
                    false => json!({key: value}),
                }
            }))
        }
        _ => None,
    }
}
