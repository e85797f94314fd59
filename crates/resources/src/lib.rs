//! The custom resources of `platform.chatcli.io/v1alpha1` as Rust types, their parser and their CRD
//! manifests.

#![expect(clippy::duplicated_attributes, reason = "printer columns can have the same type")]

use jiff::Timestamp;
use opsdeck_api::{
    Phrase,
    kinds::{KINDS, KindInfo},
};
use serde_json::Value;
use std::{fmt, sync::Arc};

pub use k8s_openapi::{api::core::v1::ConfigMap, apimachinery::pkg::apis::meta::v1::ObjectMeta};

pub mod ai_insight;
pub mod anomaly;
pub mod approval_policy;
pub mod approval_request;
pub mod audit_event;
pub mod built_in;
mod change;
pub mod chaos_experiment;
pub mod cluster_registration;
mod definitions;
mod deployment;
pub mod escalation_policy;
pub mod incident_sla;
pub mod instance;
mod instance_parts;
pub mod instance_pipeline;
pub mod instance_pod;
pub mod issue;
pub mod limits;
pub mod manifest;
pub mod moment;
pub mod notification_policy;
mod parsing;
pub mod phrases;
pub mod post_mortem;
pub mod remediation_plan;
pub mod replica_set;
pub mod runbook;
pub mod service_level_objective;
pub mod shared;
pub mod source_repository;
mod validation;
pub mod vocabulary;

pub use ai_insight::{AIInsight, AIInsightSpec, AIInsightStatus};
pub use anomaly::{Anomaly, AnomalySpec, AnomalyStatus};
pub use approval_policy::{ApprovalPolicy, ApprovalPolicySpec, ApprovalPolicyStatus};
pub use approval_request::{ApprovalRequest, ApprovalRequestSpec, ApprovalRequestStatus};
pub use audit_event::{AuditEvent, AuditEventSpec};
pub use change::{Change, Verb};
pub use chaos_experiment::{ChaosExperiment, ChaosExperimentSpec, ChaosExperimentStatus};
pub use cluster_registration::{ClusterRegistration, ClusterRegistrationSpec, ClusterRegistrationStatus};
pub use definitions::{crd_manifests, crds};
pub use deployment::Deployment;
pub use escalation_policy::{EscalationPolicy, EscalationPolicySpec, EscalationPolicyStatus};
pub use incident_sla::{IncidentSLA, IncidentSLASpec, IncidentSLAStatus};
pub use instance::{Instance, InstanceSpec, InstanceStatus};
pub use issue::{Issue, IssueSpec, IssueStatus};
pub use notification_policy::{NotificationPolicy, NotificationPolicySpec, NotificationPolicyStatus};
pub use parsing::warnings;
pub use post_mortem::{PostMortem, PostMortemSpec, PostMortemStatus};
pub use remediation_plan::{RemediationPlan, RemediationPlanSpec, RemediationPlanStatus};
pub use replica_set::ReplicaSet;
pub use runbook::{Runbook, RunbookSpec};
pub use service_level_objective::{ServiceLevelObjective, ServiceLevelObjectiveSpec, ServiceLevelObjectiveStatus};
pub use shared::{Action, Condition, IssueRef, NamedStep, ResourceRef, SecretKeyRef, SecretRef, Stored, StringMap};
pub use source_repository::{SourceRepository, SourceRepositorySpec, SourceRepositoryStatus};
pub use validation::{is_dns_label, validation_errors};
pub use vocabulary::{
    ActionType, ApprovalMode, ApprovalState, ChannelType, ChaosState, ConditionStatus, IssueState, PlanState,
    PostMortemState, Severity, Signal, SignalSource,
};

/// Group of the custom resources.
pub const GROUP: &str = "platform.chatcli.io";
/// Group and version of the custom resources.
pub const API_VERSION: &str = "platform.chatcli.io/v1alpha1";
/// Name of the ConfigMap that holds the cost of language models. Other ConfigMaps are ignored.
pub const COST_LEDGER: &str = "chatcli-cost-ledger";

/// Identifies one object.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub struct Address {
    pub kind: Kind,
    pub namespace: String,
    pub name: String,
}

/// An object that does not match its kind.
#[derive(Clone, Debug, Eq, PartialEq, thiserror::Error)]
#[error("{field}: {message}")]
pub struct Invalid {
    /// Path of the invalid field, such as `spec.severity`.
    pub field: String,
    pub message: Phrase,
}

/// A typed resource, for code that is generic over the kind.
pub trait Typed: Clone + fmt::Debug + Send + Sync + 'static {
    const KIND: Kind;

    fn meta(&self) -> &ObjectMeta;

    /// Returns the object if it is of this kind.
    fn of(object: &Object) -> Option<&Arc<Self>>;

    fn into_object(self: Arc<Self>) -> Object;

    /// Parses an object without the checks of [`Object::parse`], or names the invalid field.
    fn from_value(value: &Value) -> Result<Self, Invalid>;

    /// Returns the description of the kind. Only for kinds that have a list.
    fn info() -> &'static KindInfo {
        Self::KIND.info().expect("the kind has a list")
    }

    fn name(&self) -> &str {
        self.meta().name.as_deref().unwrap_or_default()
    }

    fn namespace(&self) -> &str {
        self.meta().namespace.as_deref().unwrap_or_default()
    }

    fn created(&self) -> Option<Timestamp> {
        self.meta().creation_timestamp.as_ref().map(|time| time.0)
    }

    /// Returns the creation time, or Go's zero time if there is none, like upstream.
    fn created_or_zero(&self) -> Timestamp {
        self.created().unwrap_or(moment::GO_ZERO)
    }

    fn label(&self, key: &str) -> Option<&str> {
        self.meta().labels.as_ref()?.get(key).map(String::as_str)
    }

    fn annotation(&self, key: &str) -> Option<&str> {
        self.meta().annotations.as_ref()?.get(key).map(String::as_str)
    }

    fn address(&self) -> Address {
        Address::new(Self::KIND, self.namespace(), self.name())
    }
}

/// Generates everything that exists once per kind.
macro_rules! kinds {
    ($($kind:ident, $plural:literal, $api_version:expr, status: $has_status:literal, parser: $parser:path;)+) => {
        /// The kinds that Opsdeck reads.
        #[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
        pub enum Kind {
            $($kind,)+
        }

        impl Kind {
            pub const ALL: [Kind; [$($plural),+].len()] = [$(Kind::$kind),+];

            pub const fn as_str(self) -> &'static str {
                match self {
                    $(Kind::$kind => stringify!($kind),)+
                }
            }

            /// Returns the plural name in API paths.
            pub const fn plural(self) -> &'static str {
                match self {
                    $(Kind::$kind => $plural,)+
                }
            }

            pub const fn api_version(self) -> &'static str {
                match self {
                    $(Kind::$kind => $api_version,)+
                }
            }

            /// Returns whether the kind has a status subresource.
            pub const fn has_status(self) -> bool {
                match self {
                    $(Kind::$kind => $has_status,)+
                }
            }

            pub fn from_api(api_version: &str, kind: &str) -> Option<Kind> {
                Kind::ALL.into_iter().find(|known| known.as_str() == kind && known.api_version() == api_version)
            }

            /// Returns whether Opsdeck stores an object. It ignores all ConfigMaps but one.
            pub fn keeps(self, name: &str) -> bool {
                self != Kind::ConfigMap || name == COST_LEDGER
            }
        }

        impl fmt::Display for Kind {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.pad(self.as_str())
            }
        }

        /// A parsed object of any kind.
        #[derive(Clone, Debug)]
        pub enum Object {
            $($kind(Arc<$kind>),)+
        }

        impl Object {
            /// Parses an object. Missing status fields, unknown fields and unknown enum values are
            /// accepted.
            pub fn parse(kind: Kind, mut value: Value) -> Result<Object, Invalid> {
                let phrases = phrases::take(&mut value);
                let stored = kind.is_policy().then(|| Stored::of(&value));
                let mut object = phrases.restore(|| match kind {
                    $(Kind::$kind => parsing::parse(value).map(|object| Object::$kind(Arc::new(object))),)+
                })?;
                // A copy has no spare capacity, which is a third of these many objects.
                match &mut object {
                    Object::Deployment(it) => *it = Arc::new(Deployment::clone(it)),
                    Object::ReplicaSet(it) => *it = Arc::new(ReplicaSet::clone(it)),
                    _ => {}
                }
                if let Some(stored) = stored {
                    object.set_stored(stored);
                }
                Ok(object)
            }

            pub fn kind(&self) -> Kind {
                match self {
                    $(Object::$kind(_) => Kind::$kind,)+
                }
            }

            pub fn meta(&self) -> &ObjectMeta {
                match self {
                    $(Object::$kind(object) => &object.metadata,)+
                }
            }

            pub fn address(&self) -> Address {
                match self {
                    $(Object::$kind(object) => object.address(),)+
                }
            }
        }

        $(impl Typed for $kind {
            const KIND: Kind = Kind::$kind;

            fn meta(&self) -> &ObjectMeta {
                &self.metadata
            }

            fn of(object: &Object) -> Option<&Arc<Self>> {
                match object {
                    Object::$kind(object) => Some(object),
                    _ => None,
                }
            }

            fn into_object(self: Arc<Self>) -> Object {
                Object::$kind(self)
            }

            fn from_value(value: &Value) -> Result<Self, Invalid> {
                $parser(value)
            }
        })+
    };
}

// === impl Address ===

impl Address {
    pub fn new(kind: Kind, namespace: impl Into<String>, name: impl Into<String>) -> Self {
        let (namespace, name) = (namespace.into(), name.into());
        Self { kind, namespace, name }
    }

    /// Sets apiVersion, kind, name and namespace of a manifest.
    pub fn apply_to(&self, manifest: &mut Value) {
        manifest["apiVersion"] = self.kind.api_version().into();
        manifest["kind"] = self.kind.as_str().into();
        manifest["metadata"]["name"] = self.name.as_str().into();
        manifest["metadata"]["namespace"] = self.namespace.as_str().into();
    }
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}/{}", self.kind, self.namespace, self.name)
    }
}

// === impl Invalid ===

impl Invalid {
    pub fn new(field: impl Into<String>, message: impl Into<Phrase>) -> Self {
        let (field, message) = (field.into(), message.into());
        Self { field, message }
    }
}

// === impl Kind ===

impl Kind {
    /// The policies, which the API returns as they are stored.
    pub const POLICIES: [Self; 4] = [
        Self::ApprovalPolicy,
        Self::NotificationPolicy,
        Self::EscalationPolicy,
        Self::IncidentSLA,
    ];

    /// Returns the description of the kind, if it has a list.
    pub fn info(self) -> Option<&'static KindInfo> {
        KindInfo::find(self.as_str())
    }

    /// Returns the kinds that have a list, in the order of [`KINDS`].
    pub fn listed() -> impl Iterator<Item = (Self, &'static KindInfo)> {
        let kind = |info: &KindInfo| Self::ALL.into_iter().find(|kind| kind.as_str() == info.kind);
        KINDS.iter().filter_map(move |info| Some((kind(info)?, *info)))
    }

    fn is_policy(self) -> bool {
        Self::POLICIES.contains(&self)
    }
}

// === impl Object ===

impl Object {
    /// Attaches the original JSON to a policy, because the API returns policies unchanged.
    fn set_stored(&mut self, stored: Stored) {
        match self {
            Self::ApprovalPolicy(policy) => Arc::make_mut(policy).spec.stored = stored,
            Self::NotificationPolicy(policy) => Arc::make_mut(policy).spec.stored = stored,
            Self::EscalationPolicy(policy) => Arc::make_mut(policy).spec.stored = stored,
            Self::IncidentSLA(policy) => Arc::make_mut(policy).spec.stored = stored,
            _ => {}
        }
    }
}

kinds! {
    AIInsight, "aiinsights", API_VERSION, status: true, parser: parsing::derived;
    Anomaly, "anomalies", API_VERSION, status: true, parser: parsing::derived;
    ApprovalPolicy, "approvalpolicies", API_VERSION, status: true, parser: parsing::derived;
    ApprovalRequest, "approvalrequests", API_VERSION, status: true, parser: parsing::derived;
    AuditEvent, "auditevents", API_VERSION, status: false, parser: parsing::derived;
    ChaosExperiment, "chaosexperiments", API_VERSION, status: true, parser: parsing::derived;
    ClusterRegistration, "clusterregistrations", API_VERSION, status: true, parser: parsing::derived;
    EscalationPolicy, "escalationpolicies", API_VERSION, status: true, parser: parsing::derived;
    IncidentSLA, "incidentslas", API_VERSION, status: true, parser: parsing::derived;
    Instance, "instances", API_VERSION, status: true, parser: parsing::derived;
    Issue, "issues", API_VERSION, status: true, parser: parsing::derived;
    NotificationPolicy, "notificationpolicies", API_VERSION, status: true, parser: parsing::derived;
    PostMortem, "postmortems", API_VERSION, status: true, parser: parsing::derived;
    RemediationPlan, "remediationplans", API_VERSION, status: true, parser: parsing::derived;
    Runbook, "runbooks", API_VERSION, status: false, parser: parsing::derived;
    ServiceLevelObjective, "servicelevelobjectives", API_VERSION, status: true, parser: parsing::derived;
    SourceRepository, "sourcerepositories", API_VERSION, status: true, parser: parsing::derived;
    Deployment, "deployments", "apps/v1", status: true, parser: Deployment::parse;
    ReplicaSet, "replicasets", "apps/v1", status: true, parser: parsing::derived;
    ConfigMap, "configmaps", "v1", status: false, parser: parsing::derived;
}
