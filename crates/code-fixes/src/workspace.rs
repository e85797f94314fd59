//! The folders of a run's pod: unpacks the repository, and finds the changes of the agent.

mod archive;
mod changes;

pub use archive::{UnpackError, unpack};
pub use changes::{changes, summary};

/// The repository, which the agent edits.
pub const WORK: &str = "/work";
/// A second copy, which the agent's container does not mount.
pub const BASE: &str = "/base";
/// Has [`TASK_FILE`] and [`SUMMARY_FILE`].
pub const EXCHANGE: &str = "/exchange";
pub const TASK_FILE: &str = "task.md";
pub const SUMMARY_FILE: &str = "summary.md";
