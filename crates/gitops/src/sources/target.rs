//! The object whose sources are searched.

use super::{Sources, is_same_object};
use opsdeck_remediation::{ObjectRef, WorkloadKind};
use serde_json::Value;

#[derive(Clone, Debug)]
pub(crate) struct Target<'a> {
    pub object: &'a ObjectRef,
    /// The object in the cluster, or null.
    pub live: &'a Value,
    /// The names of the other workloads of its owner.
    pub siblings: Vec<&'a str>,
}

impl Sources {
    /// Describes an object that the owner at `level` deploys.
    pub(crate) fn target<'a>(&'a self, level: usize, object: &'a ObjectRef) -> Target<'a> {
        let owners = self.chain().map(|owner| (&owner.reference, &owner.manifest));
        let mut known = [(&self.object, &self.live)].into_iter().chain(owners);
        let live = known.find(|(other, _)| is_same_object(other, object));
        let members = self.chain().nth(level).into_iter().flat_map(|owner| &owner.members);
        let siblings = members.filter(|member| {
            member.name != object.name && (member.kind == object.kind || WorkloadKind::has_revisions(&member.kind))
        });
        Target {
            object,
            live: live.map_or(&Value::Null, |(_, live)| live),
            siblings: siblings.map(|member| member.name.as_str()).collect(),
        }
    }
}

impl<'a> Target<'a> {
    pub(crate) fn unread(object: &'a ObjectRef) -> Self {
        Self {
            object,
            live: &Value::Null,
            siblings: Vec::new(),
        }
    }

    /// Returns whether a key of a chart's values names this object, and no sibling more exactly.
    pub(crate) fn is_named_by(&self, key: &str) -> bool {
        let own = words_beside(&self.object.name, key);
        own.is_some() && self.closest_sibling(key).is_none_or(|other| own <= Some(other))
    }

    /// Returns whether a key of a chart's values names only other workloads.
    pub(crate) fn is_foreign(&self, key: &str) -> bool {
        key != "image" && words_beside(&self.object.name, key).is_none() && self.closest_sibling(key).is_some()
    }

    fn closest_sibling(&self, key: &str) -> Option<usize> {
        self.siblings.iter().filter_map(|name| words_beside(name, key)).min()
    }
}

/// Returns the number of other words in a name, if it contains the key as whole words. Charts name
/// objects `RELEASE-COMPONENT`, and have the values of `repo-server` below `repoServer`.
pub(super) fn words_beside(name: &str, key: &str) -> Option<usize> {
    let (words, key): (Vec<_>, _) = (name.split('-').collect(), key.to_lowercase().replace(['-', '_'], ""));
    let length = (1..=words.len()).find(|length| words.windows(*length).any(|run| run.concat() == key))?;
    Some(words.len() - length)
}

/// Returns the values of all fields with one of these names, at any depth.
pub(crate) fn fields_named<'a>(value: &'a Value, names: &[&str]) -> Vec<&'a Value> {
    match value {
        Value::Array(items) => items.iter().flat_map(|item| fields_named(item, names)).collect(),
        Value::Object(members) => {
            let own = names.iter().filter_map(|name| members.get(*name));
            own.chain(members.values().flat_map(|member| fields_named(member, names)))
                .collect()
        }
        _ => Vec::new(),
    }
}
