//! Alerts from Alertmanager, Grafana and a ChatCLI Instance, and their incidents.

pub(crate) mod alert;
pub(crate) mod id;
pub(crate) mod index;
pub(crate) mod inventory;
pub mod listing;
pub mod notes;
pub mod payload;
pub mod senders;
pub(crate) mod stale;
pub mod stored;
pub mod subject;

pub use alert::Alert;
pub use id::AlertId;
pub use index::AlertIndex;
pub use inventory::Inventory;

opsdeck_api::words! {
    /// The effect of one received alert.
    #[derive(Clone, Copy, Debug, Eq, PartialEq)]
    pub enum Outcome {
        /// It has opened or reopened an incident.
        Opened = "opened",
        Joined = "joined",
        Repeated = "repeated",
        Resolved = "resolved",
        /// It reports no problem, is late, or ends an alert that is not stored.
        Ignored = "ignored",
        /// Its incident has no room for it.
        Untracked = "untracked",
        Invalid = "invalid",
    }
}
