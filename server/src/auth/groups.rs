//! The roles of the provider's groups and of teams: the YAML list, and its file.

use super::namespaces::NamespacesField;
use crate::file_watch::FileWatch;
use arc_swap::{ArcSwap, ArcSwapOption};
use opsdeck_api::{
    Role,
    access::{Grant, Grants, GroupAccess, Team},
};
use serde::Deserialize;
use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
    path::PathBuf,
    sync::Arc,
};

/// Maps groups and teams to roles. Each can have several entries.
#[derive(Debug, Default)]
pub struct GroupMapping {
    groups: Vec<GroupAccess>,
    teams: BTreeMap<String, BTreeSet<Grant>>,
}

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
    group: Option<String>,
    /// Names the grant for the keys of a team. It gives a person nothing.
    team: Option<String>,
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
        let mut mapping = Self::default();
        for (number, entry) in (1..).zip(entries.unwrap_or_default()) {
            mapping.add(entry).map_err(|error| format!("entry {number}: {error}"))?;
        }
        Ok(mapping)
    }

    fn add(&mut self, entry: GroupEntry) -> Result<(), String> {
        let is_blank = |name: &Option<String>| name.as_ref().is_some_and(|name| name.trim().is_empty());
        if is_blank(&entry.team) {
            return Err("team is blank".into());
        }
        if is_blank(&entry.group) || (entry.group.is_none() && entry.team.is_none()) {
            return Err("group is blank".into());
        }
        let role = entry.role.parse().ok().filter(|role| *role != Role::Alerts);
        let role = role.ok_or_else(|| {
            format!(
                "the role {:?} is not viewer, commenter, agent, operator or admin",
                entry.role
            )
        })?;
        let namespaces = entry.namespaces.into_patterns().map_err(|error| error.to_string())?;
        if let Some(team) = entry.team {
            let namespaces = namespaces.clone();
            self.teams.entry(team).or_default().insert(Grant { role, namespaces });
        }
        self.groups.extend(entry.group.map(|group| GroupAccess {
            group,
            role,
            namespaces,
        }));
        Ok(())
    }

    /// Returns the teams by name, each with its highest role first.
    pub fn teams(&self) -> Vec<Team> {
        let team = |(name, grants): (&String, &BTreeSet<Grant>)| Team {
            name: name.clone(),
            grants: Grants(grants.iter().rev().cloned().collect()),
        };
        self.teams.iter().map(team).collect()
    }

    pub fn entries(&self) -> &[GroupAccess] {
        &self.groups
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
        self.groups.iter().filter(|entry| groups.contains(&entry.group))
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
            None => {
                let mapping = self.mapping();
                tracing::info!(
                    entries = mapping.groups.len(),
                    teams = mapping.teams.len(),
                    "groups loaded"
                );
            }
            Some(error) => tracing::error!(%error, "cannot load the list of groups, keeping the previous list"),
        }
        self.error.store(error.map(Arc::new));
    }

    /// Reloads the mapping whenever the file changes.
    pub async fn follow(&self) {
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
        let mapping = opsdeck_settings::blanks::parse(&yaml, GroupMapping::parse)
            .map_err(|error| GroupFileError::Parse(self.path.clone(), error))?;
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
    fn team_has_grants_of_its_entries() {
        let mapping = GroupMapping::parse(
            "
- {team: pay, group: /pay, role: commenter}
- {team: pay, group: /pay, role: operator, namespaces: [shop]}
- {team: pay, group: /pay-leads, role: operator, namespaces: [shop]}
- {team: search, role: operator, namespaces: [search]}
",
        )
        .unwrap();
        let describe = |team: &Team| Vec::from_iter(team.grants.0.iter().map(|grant| format!("{} {grant}", team.name)));
        let teams: Vec<_> = mapping.teams().iter().flat_map(describe).collect();
        assert_eq!(teams, ["pay operator:shop", "pay commenter", "search operator:search"]);
        // The name of a team is no group.
        assert_eq!(mapping.grants(&names(&["pay", "search", ""])), Grants::default());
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
            ("- {role: admin}", "entry 1: group is blank"),
            ("- {team: '', role: admin}", "entry 1: team is blank"),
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
