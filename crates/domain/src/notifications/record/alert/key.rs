//! The keys by which receivers know alerts.

use crate::notifications::record::page_key::PageKey;
use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use std::fmt::Display;

/// A key is stored whole, so an open alert keeps it when the rules for new keys change.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(from = "StoredKey", into = "StoredKey")]
pub struct AlertKey {
    name: IncidentName,
    batch: Option<Batch>,
}

/// The name of an incident, or what takes its place. No Issue lacks a namespace.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct IncidentName {
    pub namespace: String,
    pub name: String,
    pub page_key: PageKey,
}

/// A summary, identified by the time at which it is sent.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum Batch {
    Storm(Timestamp),
    Installation(Timestamp),
}

/// A key is written in the form in which it was read. A write keeps the members that seem unknown,
/// so another form would stand beside the first, and the record could not be read any more.
#[derive(Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
enum StoredKey {
    Incident {
        #[serde(flatten)]
        name: IncidentName,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        batch: Option<Batch>,
    },
    Summary(Batch),
    Affected(String),
}

// === impl AlertKey ===

impl AlertKey {
    pub fn of_incident(name: IncidentName) -> Self {
        Self { name, batch: None }
    }

    pub fn of_summary(batch: Batch) -> Self {
        let name = match batch {
            Batch::Storm(due) => format!("summary-{}", due.as_second()),
            Batch::Installation(due) => format!("installation-{}", due.as_second()),
        };
        Self::without_namespace(name, Some(batch))
    }

    /// `hash` stands for the root and the channel.
    pub(crate) fn of_notice(hash: &str) -> Self {
        Self::without_namespace(format!("affected-{hash}"), None)
    }

    pub fn name(&self) -> IncidentName {
        self.name.clone()
    }

    /// Returns a text that is equal for two keys that a pager cannot tell apart.
    pub fn id(&self) -> String {
        let name = &self.name;
        format!("{}-{}", name.page_key.namespace(&name.namespace), name.name)
    }

    pub fn batch(&self) -> Option<Batch> {
        self.batch
    }

    pub(crate) fn is_suffixed(&self, plain: &Self) -> bool {
        self.id()
            .strip_prefix(&plain.id())
            .is_some_and(|rest| rest.starts_with('_'))
    }

    /// Returns another key for the same subject. No Issue has an underscore in its name.
    pub(crate) fn with_suffix(mut self, suffix: impl Display) -> Self {
        self.name.name = format!("{}_{suffix}", self.name.name);
        self
    }

    /// Two clusters can share a pager and the names of their workloads, so a key ends with the id
    /// of its installation. An empty id changes nothing.
    pub(crate) fn in_installation(mut self, id: &str) -> Self {
        if !id.is_empty() {
            self.name.name = format!("{}.{id}", self.name.name);
        }
        self
    }

    fn without_namespace(name: String, batch: Option<Batch>) -> Self {
        let name = IncidentName {
            name,
            ..IncidentName::default()
        };
        Self { name, batch }
    }
}

impl From<StoredKey> for AlertKey {
    fn from(stored: StoredKey) -> Self {
        match stored {
            StoredKey::Incident { name, batch } => Self { name, batch },
            StoredKey::Summary(batch) => Self::of_summary(batch),
            StoredKey::Affected(hash) => Self::of_notice(&hash),
        }
    }
}

impl From<AlertKey> for StoredKey {
    fn from(key: AlertKey) -> Self {
        if let Some(batch) = key.batch
            && key == AlertKey::of_summary(batch)
        {
            return Self::Summary(batch);
        }
        if let Some(hash) = key.name.name.strip_prefix("affected-")
            && key == AlertKey::of_notice(hash)
        {
            return Self::Affected(hash.to_owned());
        }
        let AlertKey { name, batch } = key;
        Self::Incident { name, batch }
    }
}

// === impl Batch ===

impl Batch {
    pub fn due(self) -> Timestamp {
        let (Self::Storm(due) | Self::Installation(due)) = self;
        due
    }
}
