//! Paths, differences and patches of the fields of Kubernetes objects.
//!
//! Objects are JSON, in which null equals an absent field. Journals store the text of paths, and
//! approvals cover the result of [`changes`], so neither may change.

#![forbid(unsafe_code)]

mod access;
mod compare;
mod patch;
mod path;
mod schema;

pub use access::{get, items, lookup, set};
pub use compare::{FieldChange, all_keys, changes, reported_changes};
pub use patch::{add_to_strategic_patch, json_patch, merge_patch};
pub use path::{FieldPath, InvalidPath, MAX_PATH_BYTES, MAX_PATH_SEGMENTS, PathSegment, Step, keys, names, text};
pub use schema::is_map;
