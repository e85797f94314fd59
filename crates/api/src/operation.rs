//! The everyday changes of a workload, for which the dashboard has buttons.

use crate::WorkloadKind;

crate::words! {
    #[derive(Clone, Copy, Debug, Eq, PartialEq)]
    pub enum WorkloadOperation {
        Restart = "restart",
        RollBack = "rollback",
        Scale = "scale",
    }
}

impl WorkloadOperation {
    pub const fn label(self) -> &'static str {
        match self {
            Self::Restart => "Restart",
            Self::RollBack => "Roll back",
            Self::Scale => "Scale",
        }
    }

    /// Returns the type of the action, such as `RestartDeployment`. None if the kind has none.
    pub fn action_type(self, kind: &str) -> Option<String> {
        let (verb, is_possible) = match self {
            Self::Restart => ("Restart", WorkloadKind::has_rollouts(kind)),
            Self::RollBack => ("Rollback", WorkloadKind::has_rollouts(kind)),
            Self::Scale => ("Scale", WorkloadKind::is_scalable(kind)),
        };
        is_possible.then(|| format!("{verb}{kind}"))
    }
}
