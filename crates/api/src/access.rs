//! Roles by namespace, and the settings that give callers their roles.

use crate::{Role, key::KEYS_PATH};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde::{Deserialize, Serialize};
use std::fmt;
use utoipa::ToSchema;

/// A role in some namespaces, or in the whole cluster.
#[derive(Clone, Debug, Deserialize, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, ToSchema)]
pub struct Grant {
    pub role: Role,
    /// Names of namespaces, in which `*` stands for any text. Absent for a cluster-wide role.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub namespaces: Option<Vec<String>>,
}

/// All grants of a caller. Where several apply, their permissions add up.
#[derive(Clone, Debug, Default, Deserialize, Eq, Hash, PartialEq, Serialize, ToSchema)]
#[serde(transparent)]
pub struct Grants(pub Vec<Grant>);

/// The part of a cluster in which a caller has a role.
#[derive(Clone, Debug, Eq, Hash, PartialEq)]
pub enum Scope {
    /// All namespaces, and the objects without a namespace.
    Cluster,
    /// The namespaces that match any of these patterns.
    Namespaces(Vec<String>),
}

/// A person, as an OpenID provider identifies them. Names and addresses can change.
#[derive(Clone, Debug, Default, Deserialize, Eq, Hash, PartialEq, Serialize, ToSchema)]
pub struct Person {
    pub issuer: String,
    pub subject: String,
}

/// The ways to get access to this server.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct AccessSettings {
    /// Absent without single sign-on.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub provider: Option<ProviderSettings>,
    pub groups: Vec<GroupAccess>,
    pub keys: Vec<KeyAccess>,
    /// Errors in the lists of keys and groups.
    pub problems: Vec<String>,
    /// The server has no session secret, so a restart ends the sessions of people or of some keys.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub restart_ends_sessions: bool,
}

/// The OpenID provider.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ProviderSettings {
    /// Shown on the sign-in page.
    pub name: String,
    pub issuer: String,
    pub client_id: String,
    pub scopes: Vec<String>,
    pub groups_claims: Vec<String>,
    /// Must be registered at the provider.
    pub redirect_url: String,
    pub session_lifetime_seconds: u64,
    /// The reason why the last request to the provider failed. Absent if it succeeded.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
}

/// The role of the members of a group.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct GroupAccess {
    pub group: String,
    pub role: Role,
    /// Absent for a cluster-wide role.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub namespaces: Option<Vec<String>>,
}

/// The grants of the people of a team.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct Team {
    pub name: String,
    pub grants: Grants,
}

/// An API key, without its text and its hash.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct KeyAccess {
    pub name: String,
    /// The highest role.
    pub role: String,
    /// The namespaces of `role`. Absent for a cluster-wide role.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub namespaces: Option<Vec<String>>,
    /// All grants of a key that has several.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub grants: Vec<Grant>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime)]
    pub expires_at: Option<String>,
    /// The admin who has created the key through the API, followed by the creators of their key.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub created_by: Vec<String>,
}

impl KeyAccess {
    /// Describes a key that has no expiry and no creator.
    pub fn new(name: &str, grants: &Grants) -> Self {
        let role = grants.highest_role();
        let namespaces = match role.map(|role| grants.scope(role)) {
            Some(Scope::Namespaces(patterns)) => Some(patterns),
            Some(Scope::Cluster) | None => None,
        };
        Self {
            name: name.to_owned(),
            role: role.map_or("", Role::as_str).to_owned(),
            namespaces,
            grants: if grants.0.len() > 1 {
                grants.0.clone()
            } else {
                Vec::new()
            },
            ..Self::default()
        }
    }

    /// Returns the API path of the key with this name.
    pub fn path(name: &str) -> String {
        format!("{KEYS_PATH}/{}", utf8_percent_encode(name, NON_ALPHANUMERIC))
    }
}

// === impl Grant ===

impl Grant {
    fn covers(&self, namespace: &str) -> bool {
        self.namespaces.as_ref().is_none_or(|all| matches_any(all, namespace))
    }
}

/// Writes the value of the flag `--grant`, such as `operator:shop,edge`.
impl fmt::Display for Grant {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.namespaces {
            Some(patterns) => write!(f, "{}:{}", self.role, patterns.join(",")),
            None => self.role.fmt(f),
        }
    }
}

// === impl Grants ===

impl Grants {
    pub fn cluster_wide(role: Role) -> Self {
        Self(vec![Grant { role, namespaces: None }])
    }

    /// Returns the highest role in any part of the cluster.
    pub fn highest_role(&self) -> Option<Role> {
        self.0.iter().map(|grant| grant.role).max()
    }

    /// Returns the highest role in a namespace. The empty name stands for objects without one.
    pub fn role_in(&self, namespace: &str) -> Option<Role> {
        let covering = self.0.iter().filter(|grant| grant.covers(namespace));
        covering.map(|grant| grant.role).max()
    }

    /// Returns whether a grant includes a role in a namespace. The empty name stands for the whole
    /// cluster.
    pub fn allows(&self, role: Role, namespace: &str) -> bool {
        (self.0.iter()).any(|grant| grant.role.includes(role) && grant.covers(namespace))
    }

    /// Returns whether a grant includes a role in any part of the cluster.
    pub fn allows_anywhere(&self, role: Role) -> bool {
        self.0.iter().any(|grant| grant.role.includes(role))
    }

    /// Returns the highest role that is not limited to namespaces.
    pub fn cluster_role(&self) -> Option<Role> {
        self.role_in("")
    }

    /// Returns the part of the cluster in which the caller has a grant that includes this role.
    pub fn scope(&self, role: Role) -> Scope {
        let mut patterns = Vec::new();
        for grant in self.0.iter().filter(|grant| grant.role.includes(role)) {
            match &grant.namespaces {
                Some(namespaces) => patterns.extend(namespaces.iter().cloned()),
                None => return Scope::Cluster,
            }
        }
        Scope::Namespaces(patterns)
    }
}

// === impl Scope ===

impl Scope {
    /// Returns whether the scope includes a namespace. The empty name stands for objects without
    /// one.
    pub fn contains(&self, namespace: &str) -> bool {
        match self {
            Self::Cluster => true,
            Self::Namespaces(patterns) => matches_any(patterns, namespace),
        }
    }

    /// Returns the namespace of a scope that has exactly one.
    pub fn only_namespace(&self) -> Option<&str> {
        match self {
            Self::Namespaces(patterns) if patterns.len() == 1 && !patterns[0].contains('*') => Some(&patterns[0]),
            _ => None,
        }
    }
}

fn matches_any(patterns: &[String], namespace: &str) -> bool {
    !namespace.is_empty() && patterns.iter().any(|pattern| matches(pattern, namespace))
}

fn matches(pattern: &str, name: &str) -> bool {
    let Some((start, rest)) = pattern.split_once('*') else {
        return pattern == name;
    };
    let (middle, end) = rest.rsplit_once('*').unwrap_or(("", rest));
    let between = name.strip_prefix(start).and_then(|name| name.strip_suffix(end));
    let mut parts = middle.split('*');
    between.is_some_and(|text| {
        parts
            .try_fold(text, |text, part| Some(text.split_once(part)?.1))
            .is_some()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn grant(role: Role, namespaces: &[&str]) -> Grant {
        let namespaces = Some(namespaces.iter().map(ToString::to_string).collect());
        Grant { role, namespaces }
    }

    #[test]
    fn patterns_match_whole_names() {
        for (pattern, name, expected) in [
            ("shop", "shop", true),
            ("shop", "shop-eu", false),
            ("shop-*", "shop-eu", true),
            ("shop-*", "shop", false),
            ("shop-*", "workshop-eu", false),
            ("*-dev", "shop-dev", true),
            ("*-dev", "shop-dev-2", false),
            ("a*a", "a", false),
            ("team-*-eu-*", "team-a-eu-1", true),
            ("team-*-eu-*", "team-eu-1", false),
        ] {
            assert_eq!(matches(pattern, name), expected, "{pattern} {name}");
        }
    }

    #[test]
    fn highest_matching_role_counts() {
        let grants = Grants(vec![
            grant(Role::Viewer, &["shop-*"]),
            grant(Role::Admin, &["shop-dev"]),
        ]);
        let roles = ["shop-dev", "shop-eu", "bank"].map(|namespace| grants.role_in(namespace));
        assert_eq!(roles, [Some(Role::Admin), Some(Role::Viewer), None]);
        assert_eq!(grants.scope(Role::Operator), Scope::Namespaces(vec!["shop-dev".into()]));
    }

    #[test]
    fn agent_comments_only_with_another_grant() {
        let grants = Grants(vec![
            grant(Role::Agent, &["shop-*"]),
            grant(Role::Commenter, &["shop-dev"]),
        ]);
        let may_comment = ["shop-dev", "shop-eu"].map(|namespace| grants.allows(Role::Commenter, namespace));
        assert_eq!(may_comment, [true, false]);
        assert_eq!(
            grants.scope(Role::Commenter),
            Scope::Namespaces(vec!["shop-dev".into()])
        );
        assert!(!Grants::cluster_wide(Role::Agent).allows_anywhere(Role::Commenter));
    }

    #[test]
    fn wildcard_is_not_cluster_wide() {
        let grants = Grants(vec![grant(Role::Admin, &["*"])]);
        assert_eq!(grants.cluster_role(), None);
        assert!(!grants.scope(Role::Viewer).contains(""));
        assert!(Grants::cluster_wide(Role::Viewer).scope(Role::Viewer).contains(""));
    }
}
