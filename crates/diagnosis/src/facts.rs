//! The objects and logs of a cluster, what could not be read, and lookups between them.

pub(crate) mod address;
pub(crate) mod annotations;
pub(crate) mod cluster;
pub(crate) mod config;
pub(crate) mod crash_loop;
pub(crate) mod credentials;
pub(crate) mod dynamic;
pub(crate) mod entrances;
pub(crate) mod event;
pub(crate) mod helm;
pub(crate) mod history;
pub(crate) mod identity;
pub(crate) mod image;
mod index;
pub(crate) mod job;
pub mod lean;
pub(crate) mod limits;
pub(crate) mod load;
pub(crate) mod logs;
pub(crate) mod managers;
pub(crate) mod metadata;
pub(crate) mod migrations;
pub(crate) mod node;
pub(crate) mod objects;
pub(crate) mod old_revision;
pub(crate) mod past;
pub(crate) mod pod;
pub(crate) mod pod_context;
pub(crate) mod readings;
pub(crate) mod revisions;
pub(crate) mod runs;
pub(crate) mod selection;
pub(crate) mod selector;
pub(crate) mod service;
pub(crate) mod sources;
pub(crate) mod stores;
pub(crate) mod traces;
pub(crate) mod tracked;
pub(crate) mod trim;
pub(crate) mod webhooks;
pub(crate) mod workload;

pub(crate) use self::{
    cluster::{BuiltInKind, Cluster},
    index::Index,
    pod_context::PodContext,
    sources::{SourceState, Unread},
    workload::Workload,
};
