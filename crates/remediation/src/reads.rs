//! Lets pure functions ask for objects.
//!
//! A function stops with [`Stop::Needs`] at the first object that it lacks. Its caller reads the
//! object, adds it to the [`Objects`], and calls the function again.

use crate::{ObjectRef, Refusal, object::Object as _};
use opsdeck_api::Phrase;
use opsdeck_masking::Credentials;
use serde_json::Value;
use std::collections::BTreeMap;

#[derive(Clone, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum Query {
    Get(ObjectRef),
    /// The objects of a kind, or of a custom `Kind.group`. An empty namespace stands for all.
    List {
        kind: &'static str,
        namespace: String,
        selector: Selector,
    },
}

#[derive(Clone, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum Selector {
    Labels(String),
    Fields(String),
}

/// The results of queries. A missing object is an empty list.
#[derive(Debug, Default)]
pub struct Objects(BTreeMap<Query, Result<Vec<Value>, Refusal>>);

#[derive(Debug)]
pub enum Stop {
    Needs(Query),
    Refused(Refusal),
}

impl From<Refusal> for Stop {
    fn from(refusal: Refusal) -> Self {
        Self::Refused(refusal)
    }
}

/// Returns a refusal as the error of any function.
pub(crate) fn refuse<T, E: From<Refusal>>(reason: impl Into<Phrase>) -> Result<T, E> {
    Err(Refusal::new(reason).into())
}

/// Treats a refused read like one that found nothing.
pub(crate) fn if_readable<T: Default>(result: Result<T, Stop>) -> Result<T, Stop> {
    match result {
        Err(Stop::Refused(_)) => Ok(T::default()),
        other => other,
    }
}

// === impl Objects ===

impl Objects {
    pub fn insert(&mut self, query: Query, result: Result<Vec<Value>, Refusal>) {
        self.0.insert(query, result);
    }

    pub fn credentials(&self) -> Credentials {
        Credentials::of(self.0.values().flatten().flatten())
    }

    fn query(&self, query: Query) -> Result<&[Value], Stop> {
        match self.0.get(&query) {
            Some(Ok(objects)) => Ok(objects),
            Some(Err(refusal)) => Err(refusal.clone().into()),
            None => Err(Stop::Needs(query)),
        }
    }

    pub(crate) fn find(&self, object: &ObjectRef) -> Result<Option<&Value>, Stop> {
        if object.custom_api().is_none() {
            object.url()?;
        }
        Ok(self.query(Query::Get(object.clone()))?.first())
    }

    pub(crate) fn list(&self, kind: &'static str, namespace: &str, selector: Selector) -> Result<&[Value], Stop> {
        self.query(Query::List {
            kind,
            namespace: namespace.into(),
            selector,
        })
    }

    /// Lists a kind in the namespace of `owner`. The labels of its selector shorten the list.
    pub(crate) fn near(&self, owner: &Value, kind: &'static str) -> Result<&[Value], Stop> {
        let labels = owner.at("/spec/selector/matchLabels").as_object();
        let labels = labels.into_iter().flatten();
        let labels: Vec<_> = labels
            .map(|(name, value)| format!("{name}={}", value.text("")))
            .collect();
        self.list(kind, owner.namespace(), Selector::Labels(labels.join(",")))
    }

    pub(crate) fn owned(&self, owner: &Value, kind: &'static str) -> Result<Vec<&Value>, Stop> {
        let objects = self.near(owner, kind)?.iter();
        Ok(objects.filter(|object| object.is_owned_by(owner)).collect())
    }

    /// Returns the pods of a workload by their owner references, including terminating ones.
    pub(crate) fn pods(&self, workload: &Value) -> Result<Vec<&Value>, Stop> {
        let owners = match workload.kind() {
            "Deployment" => self.owned(workload, "ReplicaSet")?,
            "CronJob" => self.owned(workload, "Job")?,
            "Pod" => return Ok(Vec::from_iter(self.find(&ObjectRef::of(workload))?)),
            _ => return self.owned(workload, "Pod"),
        };
        let pods = self.near(workload, "Pod")?.iter();
        Ok(pods
            .filter(|pod| owners.iter().any(|owner| pod.is_owned_by(owner)))
            .collect())
    }
}
