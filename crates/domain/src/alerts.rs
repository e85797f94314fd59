//! Alerts from Alertmanager, Grafana and a ChatCLI Instance, and their incidents.

pub(crate) mod alert;
pub(crate) mod id;
pub(crate) mod index;
pub(crate) mod inventory;
pub mod listing;
pub mod payload;
pub(crate) mod stale;
pub mod stored;
pub mod subject;

pub use alert::Alert;
pub use index::AlertIndex;
pub use inventory::Inventory;

/// The effect of one received alert.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Outcome {
    /// It has opened or reopened an incident.
    Opened,
    Joined,
    Repeated,
    Resolved,
    /// It reports no problem, is late, or ends an alert that is not stored.
    Ignored,
    /// Its incident has no room for it.
    Untracked,
    Invalid,
}

impl Outcome {
    pub const ALL: [Self; 7] = [
        Self::Opened,
        Self::Joined,
        Self::Repeated,
        Self::Resolved,
        Self::Ignored,
        Self::Untracked,
        Self::Invalid,
    ];

    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Opened => "opened",
            Self::Joined => "joined",
            Self::Repeated => "repeated",
            Self::Resolved => "resolved",
            Self::Ignored => "ignored",
            Self::Untracked => "untracked",
            Self::Invalid => "invalid",
        }
    }
}
