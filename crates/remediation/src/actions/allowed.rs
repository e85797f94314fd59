//! The diagnostic commands and the kinds of manifests that an admin adds to the built-in ones.

use super::{ALLOWED_COMMANDS, MANIFEST_KINDS};
use crate::{ObjectRef, object::known_kind};
use std::sync::OnceLock;

/// The other built-in kinds hold credentials, or have privileges that no check covers.
const OPTIONAL_KINDS: [&str; 3] = ["LimitRange", "NetworkPolicy", "ResourceQuota"];
const ACCESS_KINDS: [&str; 5] = [
    "ClusterRole",
    "ClusterRoleBinding",
    "Role",
    "RoleBinding",
    "ServiceAccount",
];

/// Set once at the start, so that the table of actions is constant for the process.
static INSTALLED: OnceLock<Extras> = OnceLock::new();

#[derive(Debug)]
pub struct Extras {
    commands: Vec<String>,
    /// Each is `Kind` or `Kind.group`.
    kinds: Vec<String>,
}

impl Extras {
    /// Takes two lists whose entries are separated by commas or line feeds.
    pub fn new(commands: &str, kinds: &str) -> Self {
        let entries = |list: &str| {
            let entries = list.split([',', '\n']);
            let entries = entries.map(|entry| entry.split_whitespace().collect::<Vec<_>>().join(" "));
            entries.filter(|entry| !entry.is_empty()).collect()
        };
        Self {
            commands: entries(commands),
            kinds: entries(kinds),
        }
    }

    /// Returns the listed kinds that `ApplyManifest` is known to refuse anyway.
    pub fn refused_kinds(&self) -> impl Iterator<Item = &str> {
        (self.kinds.iter().map(String::as_str))
            .filter(|kind| known_kind(kind).is_some() || ACCESS_KINDS.contains(kind))
            .filter(|kind| !MANIFEST_KINDS.contains(kind) && !OPTIONAL_KINDS.contains(kind))
    }

    /// Has no effect after the first call.
    pub fn install(self) {
        let _ = INSTALLED.set(self);
    }

    fn allows(&self, object: &ObjectRef) -> bool {
        let is_listed = self.kinds.contains(&object.kind);
        match object.custom_api() {
            // These groups decide who may do what, and who may approve.
            Some(("rbac.authorization.k8s.io" | opsdeck_resources::GROUP, _)) => false,
            Some((group, _)) => is_listed || self.kinds.contains(&format!("{}.{group}", object.kind)),
            None => is_listed && OPTIONAL_KINDS.contains(&&*object.kind) && object.collection_url().is_ok(),
        }
    }
}

pub fn extra_commands() -> &'static [String] {
    INSTALLED.get().map_or(&[], |extras| &extras.commands)
}

pub fn is_allowed_command(line: &str) -> bool {
    ALLOWED_COMMANDS.iter().any(|(_, lines)| lines.contains(&line))
        || extra_commands().iter().any(|extra| extra == line)
}

pub(super) fn is_extra_kind(object: &ObjectRef) -> bool {
    INSTALLED.get().is_some_and(|extras| extras.allows(object))
}
