//! The namespaces in which a caller needs a role to see an object.

use opsdeck_api::access::Scope;
use opsdeck_resources::{Action, ActionType, ResourceRef};
use std::{collections::BTreeSet, sync::Arc};

const SEPARATOR: &str = "/";
/// Precedes the key of the callers who do not see the object.
const EXCEPT: char = '!';

/// Some namespaces, all of which a caller needs, or the whole cluster. The default is the cluster.
///
/// It is one text, so that the catalog can index it like the value of a filter.
#[derive(Clone, Debug, Default, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub struct Visibility(Arc<str>);

impl Visibility {
    pub fn cluster() -> Self {
        Self::default()
    }

    /// The empty name stands for the whole cluster.
    pub fn namespace(name: &str) -> Self {
        Self(name.into())
    }

    /// Returns the visibility of information about an object of the cluster.
    pub fn of_resource(resource: &ResourceRef) -> Self {
        Self::of_object(&resource.kind, &resource.namespace, &resource.name)
    }

    pub fn of_object(kind: &str, namespace: &str, name: &str) -> Self {
        match kind {
            // The ChatCLI operator gives references to nodes a namespace.
            "Node" => Self::cluster(),
            "Namespace" => Self::namespace(name),
            _ => Self::namespace(namespace),
        }
    }

    /// Returns the visibility that needs the namespaces of both.
    #[must_use]
    pub fn and(self, other: Self) -> Self {
        if self == other {
            return self;
        }
        let namespaces: BTreeSet<_> = self.namespaces().chain(other.namespaces()).collect();
        if namespaces.contains("") {
            return Self::cluster();
        }
        let both = Self(Vec::from_iter(namespaces).join(SEPARATOR).into());
        match self.excluded().or(other.excluded()) {
            Some(excluded) => both.except(&excluded),
            None => both,
        }
    }

    /// Leaves out the callers who have another visibility. They see a whole incident, not its
    /// share.
    #[must_use]
    pub fn except(self, other: &Self) -> Self {
        Self(format!("{}{EXCEPT}{}", self.0, other.0).into())
    }

    fn excluded(&self) -> Option<Self> {
        self.0.split_once(EXCEPT).map(|(_, key)| Self(key.into()))
    }

    /// Needs the whole cluster if an action changes a node, which runs pods of any namespace.
    #[must_use]
    pub fn with_actions(self, actions: &[Action]) -> Self {
        if changes_node(actions) { Self::cluster() } else { self }
    }

    /// Returns the required namespaces. The empty name stands for the whole cluster.
    pub fn namespaces(&self) -> impl Iterator<Item = &str> {
        self.0.split(EXCEPT).next().unwrap_or_default().split(SEPARATOR)
    }

    pub fn is_in(&self, scope: &Scope) -> bool {
        self.namespaces().all(|namespace| scope.contains(namespace))
            && !self.excluded().is_some_and(|it| it.is_in(scope))
    }

    pub fn as_key(&self) -> &str {
        &self.0
    }

    /// Reverses [`Self::as_key`].
    pub fn from_key(key: Arc<str>) -> Self {
        Self(key)
    }
}

/// Returns whether an action changes a node, and so affects the pods of all namespaces.
pub fn changes_node(actions: &[Action]) -> bool {
    use ActionType::{CordonAndDeleteDaemonSetPod, CordonNode, DrainNode, UncordonNode};
    let mut types = actions.iter().map(|action| &action.action);
    types.any(|kind| {
        matches!(
            kind,
            CordonNode | UncordonNode | DrainNode | CordonAndDeleteDaemonSetPod
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn scope(patterns: &[&str]) -> Scope {
        Scope::Namespaces(patterns.iter().map(ToString::to_string).collect())
    }

    #[test]
    fn scope_must_cover_all_namespaces() {
        let both = Visibility::namespace("shop").and(Visibility::namespace("edge"));
        assert!(both.is_in(&scope(&["edge", "sh*"])));
        assert!(!both.is_in(&scope(&["shop"])));
        assert!(!both.is_in(&scope(&["e*p"])), "patterns match single namespaces");
        assert_eq!(both.clone().and(Visibility::namespace("edge")), both);
    }

    #[test]
    fn share_is_hidden_from_readers_of_root() {
        let share = Visibility::namespace("bank").except(&Visibility::namespace("shop"));
        for visibility in [share.clone(), Visibility::namespace("bank").and(share)] {
            assert!(visibility.is_in(&scope(&["bank"])));
            for other in [scope(&["shop"]), scope(&["bank", "shop"]), Scope::Cluster] {
                assert!(!visibility.is_in(&other), "{other:?}");
            }
        }
    }

    #[test]
    fn node_needs_whole_cluster() {
        let node = Visibility::namespace("shop").and(Visibility::of_object("Node", "shop", "worker-1"));
        assert_eq!(node, Visibility::cluster());
        assert!(!node.is_in(&scope(&["*"])));
        assert!(node.is_in(&Scope::Cluster));
    }
}
