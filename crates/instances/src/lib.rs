//! The objects, conditions and production checklist of an Instance, as pure functions.
//!
//! A reconcile reads the [`references`] into an [`Observed`], applies what [`desired`] returns,
//! and stores the [`status`]. Names, labels and hashes are those of the ChatCLI operator, so that
//! Opsdeck can take over its objects.

use opsdeck_api::Phrase;

mod certificate;
mod checklist;
mod connection;
mod desired;
mod encryption;
mod metadata;
mod name;
mod objects;
mod prerequisites;
mod references;
mod spec;
mod status;
mod validation;
mod watching;

pub use certificate::certificate_expiry;
pub use checklist::checklist;
pub use connection::{BearerSource, Connection, connection};
pub use desired::{Desired, Settings, desired};
pub use encryption::key_secret;
pub use metadata::FINALIZER;
pub use name::InstanceName;
pub use objects::{
    Object, ObjectKind, bindings::binding_names, claim::claim_name, extras::ServiceMonitor,
    pod::security::container_context,
};
pub use references::{Observed, References, SecretKey, references};
pub use status::{Probe, ProbeOutcome, REPROBE, condition, should_probe, status};
pub use watching::{WatchGrant, may_watch, watched_namespaces};

/// The reason and message of a condition that is not met.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Problem {
    /// One word in CamelCase.
    pub reason: &'static str,
    /// The cause, and what to do.
    pub message: Phrase,
}

impl Problem {
    pub fn new(reason: &'static str, message: impl Into<Phrase>) -> Self {
        Self {
            reason,
            message: message.into(),
        }
    }
}
