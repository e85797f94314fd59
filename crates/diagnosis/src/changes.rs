//! The changes of a cluster with their times and authors, independent of any failure.
//!
//! Pod templates are compared between revisions, which also works in recordings. Other objects keep
//! no history: their changes come from watches, or without values from `managedFields`.

pub(crate) mod declared;
mod defaults;
pub(crate) mod deploys;
pub(crate) mod diff;
pub(crate) mod differences;
pub(crate) mod edit;
pub(crate) mod failed;
pub(crate) mod listing;
mod notes;
pub(crate) mod objects;
pub(crate) mod observed;
pub(crate) mod recent;
pub(crate) mod releases;
pub(crate) mod stamps;
pub(crate) mod timeline;
pub(crate) mod topics;
pub(crate) mod weight;
pub(crate) mod writes;

pub(crate) use self::weight::{Blame, Certainty, Distance, Facts, Fit, Weight, weigh};
