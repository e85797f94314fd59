//! One entry of a file of log or message patterns. CONTRIBUTING.md describes the keys.

use serde::Deserialize;

use super::{
    conditions::{self, is_api_request},
    engines::names_port,
};
use crate::model::Cause;

#[derive(Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
pub(crate) struct Pattern {
    pub id: String,
    /// A line needs one of these phrases.
    pub any: Vec<String>,
    /// Unless the list is empty, a line also needs one of these phrases.
    pub with: Vec<String>,
    pub unless: Vec<String>,
    /// True if the phrases match only in the case in which they are written.
    pub match_case: bool,
    pub when: Option<Condition>,
    pub cause: Option<Cause>,
    /// For a message: the variant of the enum that its rule tells apart.
    pub class: serde_json::Value,
    pub kind: Kind,
    /// True if applications repeat the message at any level while they cannot start.
    pub waits: bool,
    pub blames: Blame,
    pub title: Option<String>,
    /// A sentence that explains the cause.
    pub reason: String,
    pub advice: String,
    pub link: Option<String>,
    pub adviser: Option<Adviser>,
    pub command: Tool,
    /// The reason why an earlier pod template does not help.
    pub no_rollback: Option<String>,
    #[serde(rename = "pt-BR")]
    pub portuguese: Translation,
    pub matches: Vec<String>,
    pub misses: Vec<String>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Translation {
    pub reason: String,
    pub advice: String,
}

/// A property of a line that phrases cannot express.
#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub(crate) enum Condition {
    ApiServer,
    DatabasePort,
    VariableName,
    VolumePath,
}

/// The role of a pattern without a cause, in the order of precedence.
#[derive(Clone, Copy, Debug, Default, Deserialize, PartialEq, Eq, PartialOrd, Ord)]
#[serde(rename_all = "camelCase")]
pub(crate) enum Kind {
    /// The fault is in the stored data of the container.
    State,
    /// A proxy fails requests, and stays ready.
    Proxy,
    #[default]
    Specific,
    /// A connection fails. The objects behind its address give the advice.
    Connection,
    /// Many programs use these words. They do not make a line the deciding one.
    General,
}

/// The workload that has to be repaired.
#[derive(Clone, Copy, Debug, Default, Deserialize, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub(crate) enum Blame {
    #[default]
    Client,
    Database,
    /// The database if it has one pod. A replica refuses writes on purpose.
    SingleDatabase,
}

/// The command beside the advice.
#[derive(Clone, Copy, Debug, Default, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum Tool {
    #[default]
    Logs,
    Edit,
}

/// A function that fits the advice to the objects.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum Adviser {
    Architecture,
    Database,
    Disk,
    Gpu,
    Heap,
    Iptables,
    LockHolder,
    Login,
    Lookup,
    Memory,
    NewerImage,
    Path,
    Port,
    ReadOnlyVolume,
    Rights,
    Token,
    Variable,
    VolumeOwner,
}

impl Pattern {
    pub(crate) fn is_of_team(&self) -> bool {
        self.cause == Some(Cause::TeamRuleMatched)
    }

    /// Returns whether the connection pool of a client is empty, and not that of its database.
    pub(crate) fn is_of_pool(&self) -> bool {
        self.cause == Some(Cause::DatabaseConnectionsExhausted) && self.blames == Blame::Client
    }

    pub(crate) fn meets_condition(&self, line: &str, volume_paths: &[&str]) -> bool {
        self.when.is_none_or(|condition| match condition {
            Condition::ApiServer => is_api_request(line),
            Condition::DatabasePort => names_port(line),
            Condition::VariableName => conditions::missing(line).is_some(),
            Condition::VolumePath => volume_paths.iter().any(|path| line.contains(path)),
        })
    }
}
