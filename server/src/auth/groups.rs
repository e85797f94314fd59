//! The roles of the provider's groups: the YAML list, and its file.

use super::namespaces::NamespacesField;
use crate::file_watch::FileWatch;
use arc_swap::{ArcSwap, ArcSwapOption};
use opsdeck_api::{
    Role,
    access::{Grant, Grants, GroupAccess},
};
use serde::Deserialize;
use std::{cmp::Reverse, path::PathBuf, sync::Arc};

/// Maps groups to roles. A group can have several entries.
#[derive(Debug, Default)]
pub struct GroupMapping(Vec<GroupAccess>);

/// The file of `--oidc-groups-file`, and its last valid content.
#[derive(Debug)]
pub struct GroupFile {
    path: PathBuf,
    mapping: ArcSwap<GroupMapping>,
    error: ArcSwapOption<GroupFileError>,
}

#[derive(Debug, thiserror::Error)]
pub enum GroupFileError {
    #[error("cannot read {0}: {1}")]
    Read(PathBuf, #[source] std::io::Error),
    #[error("{0}: invalid list of groups: {1}")]
    Parse(PathBuf, String),
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct GroupEntry {
    group: String,
    role: String,
    #[serde(default)]
    namespaces: NamespacesField,
}

// === impl GroupMapping ===

impl GroupMapping {
    fn parse(yaml: &str) -> Result<Self, String> {
        let entries: Option<Vec<GroupEntry>> = serde_saphyr::from_str(yaml).map_err(|error| {
            let cause = error.without_snippet();
            format!("{cause}; an entry looks like `- {{group: sre, role: operator, namespaces: ['*-dev']}}`")
        })?;
        let entries = (1..).zip(entries.unwrap_or_default());
        entries
            .map(|(number, entry)| entry.into_access().map_err(|error| format!("entry {number}: {error}")))
            .collect::<Result<_, _>>()
            .map(Self)
    }

    pub fn entries(&self) -> &[GroupAccess] {
        &self.0
    }

    /// Returns the grants of a member of these groups, in an order that the file does not affect.
    pub fn grants(&self, groups: &[String]) -> Grants {
        let grant = |entry: &GroupAccess| Grant {
            role: entry.role,
            namespaces: entry.namespaces.clone(),
        };
        let mut grants: Vec<_> = self.entries_of(groups).map(grant).collect();
        grants.sort();
        grants.dedup();
        Grants(grants)
    }

    /// Returns the groups that have a role. Cluster-wide and high roles come first.
    pub fn matching(&self, groups: &[String]) -> Vec<String> {
        let mut entries: Vec<_> = self.entries_of(groups).collect();
        entries.sort_by_key(|entry| (entry.namespaces.is_some(), Reverse(entry.role)));
        let mut names = Vec::new();
        for entry in entries {
            if !names.contains(&entry.group) {
                names.push(entry.group.clone());
            }
        }
        names
    }

    fn entries_of(&self, groups: &[String]) -> impl Iterator<Item = &GroupAccess> {
        self.0.iter().filter(|entry| groups.contains(&entry.group))
    }
}

// === impl GroupEntry ===

impl GroupEntry {
    fn into_access(self) -> Result<GroupAccess, String> {
        if self.group.trim().is_empty() {
            return Err("group is blank".into());
        }
        let role = self.role.parse().ok().filter(|role| *role != Role::Alerts);
        Ok(GroupAccess {
            role: role.ok_or_else(|| format!("the role {:?} is not viewer, agent, operator or admin", self.role))?,
            namespaces: self.namespaces.into_patterns().map_err(|error| error.to_string())?,
            group: self.group,
        })
    }
}

// === impl GroupFile ===

impl GroupFile {
    pub fn open(path: PathBuf) -> Result<Self, GroupFileError> {
        let file = Self {
            path,
            mapping: ArcSwap::default(),
            error: ArcSwapOption::empty(),
        };
        file.load()?;
        Ok(file)
    }

    pub fn mapping(&self) -> Arc<GroupMapping> {
        self.mapping.load_full()
    }

    /// Describes the error of the file while it is invalid.
    pub fn problem(&self) -> Option<String> {
        let error = self.error.load_full()?;
        Some(format!("The last valid list of groups stays active: {error}."))
    }

    /// Reads the file again. If it is invalid, the last valid mapping stays active.
    pub fn reload(&self) {
        let error = self.load().err();
        match &error {
            None => tracing::info!(entries = self.mapping().0.len(), "groups loaded"),
            Some(error) => tracing::error!(%error, "cannot load the list of groups, keeping the previous list"),
        }
        self.error.store(error.map(Arc::new));
    }

    /// Reloads the mapping whenever the file changes.
    pub(super) async fn follow(&self) {
        let mut watch = FileWatch::new(vec![self.path.clone()]);
        loop {
            // The first reload covers a change since `open`.
            self.reload();
            watch.changed().await;
        }
    }

    fn load(&self) -> Result<(), GroupFileError> {
        let yaml =
            opsdeck_settings::read_text(&self.path).map_err(|error| GroupFileError::Read(self.path.clone(), error))?;
        let mapping = GroupMapping::parse(&yaml).map_err(|error| GroupFileError::Parse(self.path.clone(), error))?;
        self.mapping.store(Arc::new(mapping));
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const GROUPS: &str = "
- {group: shop, role: viewer, namespaces: [shop-*]}
- {group: shop, role: admin, namespaces: [shop-dev]}
- {group: /sre, role: operator}
";

    fn names(names: &[&str]) -> Vec<String> {
        names.iter().map(ToString::to_string).collect()
    }

    #[test]
    fn entries_of_a_group_add_up() {
        let grants = GroupMapping::parse(GROUPS).unwrap().grants(&names(&["shop"]));
        let roles = ["shop-dev", "shop-eu", ""].map(|namespace| grants.role_in(namespace));
        assert_eq!(roles, [Some(Role::Admin), Some(Role::Viewer), None]);
    }

    #[test]
    fn group_names_must_match_exactly() {
        let mapping = GroupMapping::parse(GROUPS).unwrap();
        assert_eq!(
            mapping.grants(&names(&["sre", "Shop", "shop-*", ""])),
            Grants::default()
        );
        assert_eq!(mapping.matching(&names(&["shop", "all", "/sre"])), ["/sre", "shop"]);
    }

    #[test]
    fn invalid_entry_names_its_cause() {
        for (yaml, cause) in [
            (
                "- {group: a, role: admin, namespace: [shop]}",
                "unknown field `namespace`",
            ),
            ("- {group: a}", "missing field `role`"),
            ("- {group: ' ', role: admin}", "entry 1: group is blank"),
            ("- {group: a, role: Admin}", "\"Admin\" is not viewer"),
            ("- {group: a, role: alerts}", "\"alerts\" is not viewer"),
            ("- {group: a, role: admin, namespaces: }", "namespaces must be a list"),
            ("sre: admin", "an entry looks like"),
        ] {
            let error = GroupMapping::parse(yaml).unwrap_err();
            assert!(error.contains(cause) && !error.contains('\n'), "{yaml}: {error}");
        }
        assert!(GroupMapping::parse("").unwrap().entries().is_empty());
    }
}
