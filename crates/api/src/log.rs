//! The logs of the pods of an incident.

use crate::Phrase;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The end of the log of one container. Credentials are masked, and long lines are cut.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct PodLog {
    pub pod: String,
    pub container: Option<String>,
    /// All containers of the pod, the init containers last. Empty for stored lines.
    #[serde(default)]
    pub containers: Vec<String>,
    /// The log is that of the run before the last restart.
    pub previous: bool,
    /// Oldest first. At most 200 lines and 16 KiB.
    pub lines: Vec<String>,
    /// Tells why lines are missing, or are not current.
    #[schema(value_type = Option<String>)]
    pub notice: Option<Phrase>,
}
