//! One entry of a file of log or message patterns.
//! `developers/recipes.md#add-a-log-pattern` describes the keys.

use serde::Deserialize;

use super::{
    conditions::{self, is_api_request},
    programs::names_database_port,
};
use crate::model::{Cause, ResourceRef};

#[derive(Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
pub(crate) struct Pattern {
    pub id: String,
    /// A line needs one of these phrases.
    pub any: Vec<String>,
    /// True if `any` is filled with the phrases of the faults for which a connection is not made or
    /// gets no answer.
    pub any_connection_error: bool,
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
    pub fault: Option<ConnectionFault>,
    /// True if applications repeat the message at any level while they cannot start.
    pub waits: bool,
    pub blames: Blame,
    pub title: Option<String>,
    /// A sentence that explains the cause.
    pub reason: String,
    pub advice: String,
    pub link: Option<String>,
    /// Limits the rule of a team to a namespace.
    pub namespace: Option<String>,
    /// Limits the rule of a team to the workloads with this name.
    pub workload: Option<String>,
    pub author: Option<String>,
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
    /// Many programs use these words. They do not make a line the deciding one.
    General,
    /// A connection fails. The objects behind its address give better advice than the pattern.
    Connection,
}

/// The way in which a connection fails. If a line names several, the first one counts.
#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Eq, PartialOrd, Ord)]
#[serde(rename_all = "camelCase")]
pub(crate) enum ConnectionFault {
    /// The DNS server reports a failure of its own.
    UnansweredLookup,
    Refused,
    /// The network has no route to the address.
    Unreachable,
    ConnectTimeout,
    /// The server takes longer than the client waits.
    ResponseTimeout,
    /// The DNS does not know the name.
    Unresolved,
    /// A timeout that need not be that of a connection.
    Timeout,
    /// A connection has ended while it was in use.
    Lost,
    /// The server or a proxy before it gives no proper response.
    Unavailable,
    /// No connection is made, and the line does not tell why.
    Failed,
    /// The line only mentions a connection.
    Unspecified,
}

impl ConnectionFault {
    /// Returns whether a request to an address is refused or gets no answer.
    pub(crate) fn is_unanswered(self) -> bool {
        matches!(
            self,
            Self::Refused | Self::Unreachable | Self::ConnectTimeout | Self::ResponseTimeout
        )
    }

    /// Returns whether the line tells that a connection fails, and does not only mention one.
    pub(crate) fn is_failure(self) -> bool {
        self != Self::Unspecified
    }

    /// Returns whether the packets of a client do not arrive at the server.
    pub(crate) fn is_of_network(self) -> bool {
        matches!(self, Self::Unreachable | Self::ConnectTimeout)
    }

    /// Returns whether a server that hangs or has ended can be the reason.
    pub(crate) fn is_of_silent_server(self) -> bool {
        self.is_unanswered() || matches!(self, Self::Timeout | Self::Lost | Self::Unavailable)
    }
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
    Account,
    Architecture,
    AwsIdentity,
    AzureIdentity,
    Certificate,
    Database,
    Disk,
    GoogleIdentity,
    Gpu,
    Heap,
    Iptables,
    LockHolder,
    Login,
    Lookup,
    Memory,
    Mount,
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

    /// A pasted log has no namespace, and gets all rules.
    pub(crate) fn applies_to(&self, workload: &ResourceRef) -> bool {
        let fits = |limit: &Option<String>, name: &str| limit.as_deref().is_none_or(|it| it == name);
        workload.namespace.is_empty()
            || (fits(&self.namespace, &workload.namespace) && fits(&self.workload, &workload.name))
    }

    /// Returns whether the connection pool of a client is empty, and not that of its database.
    pub(crate) fn is_of_pool(&self) -> bool {
        self.cause == Some(Cause::DatabaseConnectionsExhausted) && self.blames == Blame::Client
    }

    pub(crate) fn meets_condition(&self, line: &str, volume_paths: &[&str]) -> bool {
        self.when.is_none_or(|condition| match condition {
            Condition::ApiServer => is_api_request(line),
            Condition::DatabasePort => names_database_port(line),
            Condition::VariableName => conditions::missing(line).is_some(),
            Condition::VolumePath => volume_paths.iter().any(|path| line.contains(path)),
        })
    }
}
