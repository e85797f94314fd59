//! Types of the REST API, shared by the server and the dashboard, and the description of each kind.

mod envelope;
mod error;
mod kind_info;
mod number;
mod query;
mod role;
mod words;
mod workload_kind;

pub mod access;
pub mod acknowledgement;
pub mod alert;
pub mod analytics;
pub mod approval;
pub mod audit;
pub mod bulk;
pub mod change;
pub mod clue;
pub mod cluster;
pub mod code;
pub mod code_fix;
pub mod controller;
pub mod dependency;
pub mod diagnosis;
pub mod doctor;
pub mod drill;
pub mod explanation;
pub mod failed_value;
pub mod finding;
pub mod fix;
pub mod fix_options;
pub mod fleet;
pub mod form;
pub mod graph;
pub mod history;
pub mod incident;
pub mod insight;
pub mod instance;
pub mod investigation;
pub mod key;
pub mod kinds;
pub mod link;
pub mod log;
pub mod log_rule;
pub mod member;
pub mod node;
pub mod notification;
pub mod on_call;
pub mod operation;
pub mod overview;
pub mod period;
pub mod phrases;
pub mod policy;
pub mod postmortem;
pub mod remark;
pub mod remediation;
pub mod reminder;
pub mod request;
pub mod retention;
pub mod runbook;
pub mod search;
pub mod silence;
pub mod slo;
pub mod stored_log;
pub mod stream;
pub mod tracker;
pub mod verdict;
pub mod warning;
pub mod whoami;
pub mod why;
pub mod workload;

pub use envelope::{API_VERSION, List, ListMeta, ResourceMeta, Single, Status};
pub use error::{ErrorBody, FieldError, Reason};
pub use number::Number;
pub use phrases::{Phrase, Phrased, Phrases};
pub use query::Query;
pub use role::Role;
pub use silence::Silence;
pub use workload_kind::WorkloadKind;

use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use utoipa::ToSchema;

/// Labels, annotations and parameters.
pub type StringMap = BTreeMap<String, String>;

/// Refers to a Kubernetes object.
#[derive(Clone, Debug, Default, Deserialize, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, ToSchema)]
pub struct ResourceRef {
    pub kind: String,
    pub name: String,
    pub namespace: String,
}

impl ResourceRef {
    /// The kind of a change that has reached several workloads. It is no Kubernetes object.
    pub const SHARED_CHANGE: &str = "Change";
    /// The kind of an error that several workloads have. It is no Kubernetes object either.
    pub const SHARED_ERROR: &str = "Error";
    /// The text that people read for both kinds, whose names are only identifiers.
    pub const GROUP_LABEL: &str = "Group of workloads";

    pub fn is_group_kind(kind: &str) -> bool {
        [Self::SHARED_CHANGE, Self::SHARED_ERROR].contains(&kind)
    }

    pub fn new(kind: &str, namespace: &str, name: &str) -> Self {
        Self {
            kind: kind.into(),
            namespace: namespace.into(),
            name: name.into(),
        }
    }

    /// Returns whether the reference stands for workloads with a shared change or error.
    pub fn is_group(&self) -> bool {
        Self::is_group_kind(&self.kind)
    }

    /// Returns the name for people.
    pub fn display_name(&self) -> &str {
        if self.is_group() { Self::GROUP_LABEL } else { &self.name }
    }

    /// Returns the kind and the name, with the namespace unless that is `home`.
    pub fn label(&self, home: &str) -> String {
        let Self { kind, name, namespace } = self;
        if self.is_group() {
            return Self::GROUP_LABEL.into();
        }
        if namespace.is_empty() || namespace == home {
            return format!("{kind} {name}");
        }
        format!("{kind} {namespace}/{name}")
    }
}

/// An action in the cluster.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct Action {
    #[serde(rename = "type")]
    pub kind: String,
    /// Secrets are masked as `***`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub params: BTreeMap<String, String>,
}
