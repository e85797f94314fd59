//! Reads the text of logs. Nothing here knows the objects of a cluster.
//!
//! `lines` parses a line by the formats of `formats`, and `records` joins it with its continuation
//! lines. `grouping` counts the records that say the same. `judge` tells how severe and specific a
//! record is, and `summary` ranks the records of a whole log. `built_in` and `team` then name them.
//! For people, `occurrence` cuts an error out of its log, and `traces` reads its frames.

pub(crate) mod built_in;
pub(crate) mod bursts;
mod client_text;
pub(crate) mod conditions;
mod fields;
mod formats;
pub(crate) mod grouping;
pub(crate) mod judge;
pub(crate) mod lines;
mod matcher;
pub(crate) mod messages;
mod names;
pub(crate) mod occurrence;
pub(crate) mod origin;
pub(crate) mod pattern;
mod pattern_file;
pub(crate) mod programs;
pub(crate) mod prohibitions;
pub(crate) mod protocols;
pub(crate) mod quotes;
pub(crate) mod records;
pub(crate) mod requests;
pub(crate) mod sampled;
pub(crate) mod servers;
pub(crate) mod stacks;
pub(crate) mod summary;
pub(crate) mod team;
mod times;
pub(crate) mod traces;
pub(crate) mod upstreams;
pub(crate) mod vocabulary;
pub(crate) mod wording;
pub(crate) mod words;

pub(crate) use self::team::{LogRules, WorkloadRules};
