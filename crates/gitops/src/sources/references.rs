//! Follows the objects that a workload or its owners name: a chart, variables and Secrets.

use super::{
    Checkout, Feed, Owner, Sources, Tree,
    build::{self, Builder, Parsed},
    foreign, items, reference,
    target::{Target, fields_named},
};
use opsdeck_api::phrase;
use opsdeck_remediation::ObjectRef;
use serde_json::Value;
use std::mem;

/// Each reference takes a walk through the sources.
const MAX_REFERENCES: usize = 20;

impl Owner {
    /// Returns each named object, and whether it has variables.
    fn references(&self) -> impl Iterator<Item = (ObjectRef, bool)> {
        let spec = &self.manifest["spec"];
        let secrets = items(spec, "/valuesFrom").iter().filter(|it| it["kind"] == "Secret");
        let whole = spec.get("chartRef").into_iter().chain(secrets).map(|it| (it, false));
        let all = whole.chain(items(spec, "/postBuild/substituteFrom").iter().map(|it| (it, true)));
        all.map(|(it, has_variables)| (reference(it, &self.reference.namespace), has_variables))
    }
}

impl Sources {
    pub(super) fn add_references(&self, feed: &mut Feed, checkout: &Checkout, tree: &Tree, parsed: &mut Parsed) {
        let secrets = fields_named(&self.live["spec"], &["secretRef", "secretKeyRef", "secretName"]).into_iter();
        let names = secrets.filter_map(|it| it.as_str().or(it["name"].as_str()));
        let mut all = Vec::new();
        for (level, owner) in self.chain().enumerate() {
            // A tenant can point its HelmRelease at the chart of another namespace.
            let is_allowed = |object: &ObjectRef| {
                let names_it = |spec: &Value| reference(&spec["chartRef"], "") == *object;
                object.namespace == owner.reference.namespace
                    || self.is_trusted(level, checkout)
                    || self.defined_specs(level, checkout, tree).iter().any(names_it)
            };
            all.extend(owner.references().filter(|(object, _)| is_allowed(object)));
        }
        all.extend(names.map(|name| (ObjectRef::new("Secret", &self.object.namespace, name), false)));
        all.dedup();
        for (object, has_variables) in all.into_iter().take(MAX_REFERENCES) {
            let mut part = self.definition(&object, checkout, tree, parsed);
            feed.wanted
                .extend(part.wanted.iter().cloned().chain(part.paths().map(str::to_owned)));
            if part.paths().next().is_none() && !self.chain().any(|owner| owner.has_member(&object)) {
                feed.unfollowed
                    .insert(phrase!("{object} has no manifest in this repository"));
            }
            if has_variables {
                let used = foreign::variables(&feed.own_lines(tree, |_, _| true));
                part.keep_lines(tree, |line| {
                    let key = line.split([':', '=']).next().unwrap_or_default();
                    used.contains(&key.trim_matches([' ', '-', '"', '\'']))
                });
            }
            let users = self
                .others
                .iter()
                .filter(|it| it.references().any(|(other, _)| other == object));
            for (path, lines) in part.own {
                feed.shared
                    .extend(users.clone().map(|it| (path.clone(), it.reference.clone())));
                let files = if object.kind == "Secret" {
                    &mut feed.secrets
                } else {
                    &mut feed.own
                };
                files.entry(path).or_default().extend(lines);
            }
        }
    }

    /// Returns the lines of an object in the sources of the owner that has deployed it.
    fn definition(&self, object: &ObjectRef, checkout: &Checkout, tree: &Tree, parsed: &mut Parsed) -> Feed {
        let (mut part, target) = (Feed::default(), Target::unread(object));
        let mut builder = Builder::new(tree, target.clone());
        builder.parsed = mem::take(parsed);
        let mut trusted = self
            .others
            .iter()
            .filter(|it| it.reference.namespace == checkout.owner.namespace);
        let level = self.chain().position(|it| it.has_member(object));
        let resources = match (level, trusted.find(|it| it.has_member(object))) {
            (Some(level), _) => self.build(level, checkout, &mut builder),
            (_, Some(owner)) => builder.owner(owner, 0, &|other| other.is_same(checkout)),
            _ => Vec::new(),
        };
        for mut resource in build::select(&resources, &target)
            .into_iter()
            .filter(|it| !it.is_assumed)
        {
            resource.mentions.clear();
            part.add_resource(&resource, &Value::Null, &target, tree);
        }
        (*parsed, part.wanted) = (builder.parsed, builder.wanted);
        part
    }
}
