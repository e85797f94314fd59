//! The namespaces that get fixes only if an admin names them.

use opsdeck_api::access::Scope;

/// The namespaces that Kubernetes reserves for itself.
const KUBERNETES: &str = "kube-*";

/// A fix can take over the cluster in a namespace of Kubernetes or of Opsdeck. In a team's
/// namespace, every member could approve one. RBAC cannot grant "all but these", so Opsdeck checks.
#[derive(Clone, Debug)]
pub struct ProtectedNamespaces {
    system: Scope,
    teams: Scope,
    named: Vec<String>,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum Protection {
    /// The namespace belongs to Kubernetes or to Opsdeck.
    System,
    Team,
}

impl ProtectedNamespaces {
    /// `own` has the namespaces of Opsdeck, and `teams` names or patterns such as `shop-*`. An
    /// admin has allowed fixes in the `named` namespaces.
    pub fn new(mut own: Vec<String>, teams: Vec<String>, named: Vec<String>) -> Self {
        own.push(KUBERNETES.into());
        Self {
            system: Scope::Namespaces(own),
            teams: Scope::Namespaces(teams),
            named,
        }
    }

    /// Tells why a namespace gets no fix, if it is protected and not named.
    pub(super) fn protection(&self, namespace: &str) -> Option<Protection> {
        if self.named.iter().any(|name| name == namespace) {
            None
        } else if self.system.contains(namespace) {
            Some(Protection::System)
        } else if self.teams.contains(namespace) {
            Some(Protection::Team)
        } else {
            None
        }
    }
}

/// Returns whether Kubernetes reserves the name of a namespace.
pub fn is_of_kubernetes(namespace: &str) -> bool {
    Scope::Namespaces(vec![KUBERNETES.into()]).contains(namespace)
}
