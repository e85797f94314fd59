//! Reads the text of logs: the parts of a line, the patterns that it matches, and the line that
//! names the error. Nothing here knows the objects of a cluster.

pub(crate) mod built_in;
mod client_text;
pub(crate) mod conditions;
pub(crate) mod deciding;
pub(crate) mod engines;
pub(crate) mod judge;
pub(crate) mod lines;
mod matcher;
pub(crate) mod messages;
pub(crate) mod pattern;
mod pattern_file;
pub(crate) mod requests;
pub(crate) mod sampled;
pub(crate) mod servers;
pub(crate) mod team;

pub(crate) use self::team::LogRules;
