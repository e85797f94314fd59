//! Questions about names that match nothing. There are none where Opsdeck cannot know all names.

use super::Question;
use crate::{fixes::Observed, incidents::record::origin};
use opsdeck_api::{Phrase, Silence, WorkloadKind, access::Scope, phrase};
use opsdeck_diagnosis::ResourceRef;
use opsdeck_resources::Issue;
use std::collections::BTreeSet;

/// The kind of a workload whose name has no prefix such as `StatefulSet/`.
const DEFAULT_KIND: &str = WorkloadKind::Deployment.name();
const MAX_EDITS: usize = 2;

/// The names of a cluster that one user may see.
#[derive(Debug)]
pub struct Names<'a> {
    observed: &'a Observed,
    scope: &'a Scope,
}

impl<'a> Names<'a> {
    /// Returns None without a current diagnosis.
    pub fn new(observed: Option<&'a Observed>, scope: &'a Scope) -> Option<Self> {
        let observed = observed.filter(|observed| !observed.is_outdated)?;
        Some(Self { observed, scope })
    }

    /// Checks the name of a namespace, or a pattern such as `shop-*`.
    pub fn namespace(&self, name: &str) -> Option<Question> {
        let cluster = &self.observed.cluster;
        if !self.scope.contains(name) || !cluster.covers(name) {
            return None;
        }
        let listed = cluster.namespaces.iter().filter_map(|it| it.metadata.name.as_deref());
        let used = self.workloads().map(|workload| workload.namespace.as_str());
        let known: BTreeSet<_> = listed.chain(used).filter(|it| self.scope.contains(it)).collect();
        let pattern = Scope::Namespaces(vec![name.to_owned()]);
        if known.iter().any(|it| pattern.contains(it)) {
            return None;
        }
        let fact = if cluster.namespaces.is_known() {
            phrase!("There is no namespace {name}.")
        } else if self.knows_workloads_in(name) {
            phrase!("There is no workload in namespace {name}.")
        } else {
            return None;
        };
        Some(ask(fact, nearest(name, known)))
    }

    /// Checks the object of a declared incident, which is a namespace or a workload.
    pub fn declared(&self, kind: &str, namespace: &str, name: &str) -> Option<Question> {
        if let Some(question) = self.namespace(namespace) {
            return Some(question);
        }
        if !WorkloadKind::is_top_level(kind) || !self.knows_workloads_in(namespace) {
            return None;
        }
        let known = Vec::from_iter(self.workloads().filter(|it| it.namespace == namespace));
        if known.iter().any(|it| it.kind == kind && it.name == name) {
            return None;
        }
        let similar = nearest(name, known.iter().map(|it| it.name.as_str()));
        let meant = known
            .iter()
            .find(|it| Some(it.name.as_str()) == similar)
            .map(|it| match it.kind.as_str() {
                DEFAULT_KIND => it.name.clone(),
                kind => format!("{kind}/{}", it.name),
            });
        Some(ask(
            phrase!("There is no {kind} {name} in namespace {namespace}."),
            meant.as_deref(),
        ))
    }

    /// Checks the namespace of a silence.
    pub fn silenced_namespace(&self, silence: &Silence, issues: &[&Issue]) -> Option<Question> {
        let name = silence.namespace.as_deref()?;
        // An alert can name a namespace that Opsdeck does not see.
        if detected_objects(issues).any(|it| it.namespace == name) {
            return None;
        }
        self.namespace(name)
    }

    /// Checks the selectors of a silence. Its workload can be any object that has an incident.
    pub fn silenced(&self, silence: &Silence, issues: &[&Issue]) -> Option<Question> {
        if let Some(question) = self.silenced_namespace(silence, issues) {
            return Some(question);
        }
        if let Some(node) = &silence.node {
            return self.node(node);
        }
        let namespace = silence.namespace.as_deref();
        let is_selected = |other: &str| namespace.is_none_or(|namespace| namespace == other);
        let objects = Vec::from_iter(detected_objects(issues).filter(|it| is_selected(&it.namespace)));
        let name = silence.workload.as_deref()?;
        let workloads = self.workloads().filter(|it| is_selected(&it.namespace));
        let of_incidents = objects.iter().map(|it| it.name.as_str());
        let known: BTreeSet<_> = workloads.map(|it| it.name.as_str()).chain(of_incidents).collect();
        if known.contains(name) || !self.knows_workloads_in(namespace.unwrap_or_default()) {
            return None;
        }
        let fact = match namespace {
            Some(namespace) => phrase!("There is no workload {name} in namespace {namespace}."),
            None => phrase!("There is no workload {name}."),
        };
        Some(ask(fact, nearest(name, known)))
    }

    fn node(&self, name: &str) -> Option<Question> {
        let nodes = &self.observed.cluster.nodes;
        let known: BTreeSet<_> = nodes.iter().filter_map(|it| it.metadata.name.as_deref()).collect();
        if *self.scope != Scope::Cluster || !nodes.is_known() || known.contains(name) {
            return None;
        }
        Some(ask(phrase!("There is no node {name}."), nearest(name, known)))
    }

    fn workloads(&self) -> impl Iterator<Item = &ResourceRef> {
        let all = self.observed.census().workloads.iter().map(|it| &it.resource);
        all.filter(|workload| self.scope.contains(&workload.namespace))
    }

    /// The empty name stands for the whole cluster.
    fn knows_workloads_in(&self, namespace: &str) -> bool {
        let Observed {
            cluster, unread_kinds, ..
        } = self.observed;
        self.scope.contains(namespace)
            && cluster.covers(namespace)
            && cluster.deployments.is_known_in(namespace)
            && !unread_kinds.iter().any(|kind| WorkloadKind::is_top_level(kind))
    }
}

/// Leaves out declared incidents. They can have the same typo, and no silence selects them.
fn detected_objects<'a>(issues: &'a [&Issue]) -> impl Iterator<Item = &'a opsdeck_resources::ResourceRef> {
    let detected = issues.iter().filter(|issue| !origin::is_declared(issue));
    detected.map(|issue| &issue.spec.resource)
}

fn ask(fact: Phrase, meant: Option<&str>) -> Question {
    let question = match meant {
        Some(name) => phrase!("Did you mean {name}?"),
        None => phrase!("Is the name correct?"),
    };
    // The suggestion can change with the cluster, but the user confirms the typed name.
    let subject = fact.to_string();
    let text = Phrase::join([fact, question], " ");
    Question { subject, text }
}

/// Returns the most similar name, if the difference can be a typo.
fn nearest<'a>(typed: &str, known: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    let typed = typed.to_lowercase();
    let distances = known.into_iter().map(|name| (strsim::osa_distance(&typed, name), name));
    let (distance, name) = distances.min()?;
    (distance <= (typed.len() / 3).clamp(1, MAX_EDITS)).then_some(name)
}
