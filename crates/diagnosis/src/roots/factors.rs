//! The things that a failure can have in common with others. Each submodule lists some of them.

pub(super) mod agents;
pub(super) mod errors;
pub(super) mod images;
pub(super) mod nodes;
pub(super) mod releases;
pub(super) mod servers;
pub(super) mod sidecars;

use std::{cell::OnceCell, collections::BTreeSet};

use opsdeck_api::Phrase;

use super::failure::Failure;
use crate::{facts::Index, model::ResourceRef};

/// A possible cause of one failure. Failures share a factor if its object and its name are equal.
#[derive(Clone)]
pub(crate) struct Factor {
    pub object: ResourceRef,
    /// The name for people.
    pub name: String,
    pub strength: Strength,
    /// Witnesses with the same server count once, because that server would explain them.
    pub server: Option<String>,
    /// Words for the description of the shared cause.
    pub detail: Phrase,
}

/// The weight of one failure as evidence against a factor.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Strength {
    /// The failure is no witness, but joins if others show that the factor is at fault.
    Possible,
    Witness,
    /// Two such witnesses are no coincidence, however many other users work.
    Specific,
    /// The state of the factor itself shows its fault, so one witness is enough.
    Proven,
}

impl Factor {
    pub(super) fn new(object: ResourceRef, strength: Strength) -> Self {
        Self {
            name: object.name.clone(),
            object,
            strength,
            server: None,
            detail: Phrase::default(),
        }
    }

    pub(super) fn named(mut self, name: &str) -> Self {
        self.name = name.into();
        self
    }

    pub(super) fn with_server(mut self, server: Option<&ResourceRef>) -> Self {
        self.server = server.map(ToString::to_string);
        self
    }

    pub(super) fn with_detail(mut self, detail: Phrase) -> Self {
        self.detail = detail;
        self
    }
}

/// The failures that no shared cause explains yet, with facts that are computed once for all.
pub(crate) struct Context<'c, 'a> {
    pub index: &'c Index<'a>,
    pub failures: Vec<&'c Failure<'c>>,
    agents: OnceCell<Vec<agents::Agent>>,
    blamed: OnceCell<servers::Ports>,
    sidecars: OnceCell<sidecars::ReadyPods>,
    /// The positions of the failures that get no answer on older nodes.
    cut_off_on_old_nodes: OnceCell<BTreeSet<usize>>,
    dns_zones: OnceCell<BTreeSet<String>>,
    ready_stores: OnceCell<Vec<ResourceRef>>,
}

impl<'c, 'a> Context<'c, 'a> {
    pub(super) fn new(index: &'c Index<'a>, failures: &'c [Failure<'c>]) -> Self {
        Self {
            index,
            failures: failures.iter().collect(),
            agents: OnceCell::new(),
            blamed: OnceCell::new(),
            sidecars: OnceCell::new(),
            cut_off_on_old_nodes: OnceCell::new(),
            dns_zones: OnceCell::new(),
            ready_stores: OnceCell::new(),
        }
    }

    /// Returns the failures of all other objects.
    fn others(&self, failure: &Failure<'_>) -> impl Iterator<Item = &'c Failure<'c>> {
        self.failures
            .iter()
            .copied()
            .filter(|other| other.resource != failure.resource)
    }
}
