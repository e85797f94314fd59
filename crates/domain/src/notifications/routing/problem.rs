//! The properties of a problem by which channels and escalation policies select it.

use crate::{
    access::{tenancy, visibility::Visibility},
    incidents::{
        evidence::signals,
        record::{origin, owners},
    },
};
use opsdeck_resources::{Issue, ResourceRef, Severity, Typed as _};

/// An incident, or an object that the incident of another team affects.
#[derive(Clone, Copy, Debug)]
pub(crate) struct RoutedProblem<'a> {
    pub resource: &'a ResourceRef,
    pub severity: &'a Severity,
    pub owner: Option<&'a str>,
    /// None for an affected object, which has no signals of its own.
    pub issue: Option<&'a Issue>,
}

impl<'a> From<&'a Issue> for RoutedProblem<'a> {
    fn from(issue: &'a Issue) -> Self {
        Self {
            resource: &issue.spec.resource,
            severity: &issue.spec.severity,
            owner: owners::of_incident(issue),
            issue: Some(issue),
        }
    }
}

impl RoutedProblem<'_> {
    /// Returns the namespace to which the problem belongs, wherever its Issue is stored.
    pub(super) fn home(&self) -> &str {
        match self.issue {
            Some(issue) => origin::displaced_from(issue).unwrap_or(issue.namespace()),
            None => &self.resource.namespace,
        }
    }

    /// Returns whether the `namespaces` of a rule select the problem. A node or a host is in no
    /// namespace, so that of its incident counts, which is Opsdeck's.
    pub(super) fn has_namespace_among(&self, namespaces: &[String]) -> bool {
        let visibility = Visibility::of_resource(self.resource);
        let own = match visibility.as_key() {
            "" => self.home(),
            namespace => namespace,
        };
        namespaces.is_empty() || namespaces.iter().any(|it| it == own || *it == self.resource.namespace)
    }

    pub(crate) fn is_in(&self, namespace: &str) -> bool {
        namespace == self.home() && tenancy::is_in(namespace, self.resource)
    }

    /// An empty list selects all owners.
    pub(crate) fn has_owner_among(&self, owners: &[String]) -> bool {
        owners.is_empty() || owners.iter().any(|owner| Some(owner.as_str()) == self.owner)
    }

    pub(super) fn has_signal(&self, signal: &str) -> bool {
        self.issue.is_some_and(|issue| signals::matches(issue, signal))
    }
}
