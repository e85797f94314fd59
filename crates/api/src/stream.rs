//! The server-sent events of `GET /events`.

use serde::Serialize;
use utoipa::ToSchema;

/// One server-sent event: its name in the field `event`, and the JSON in the field `data`.
#[derive(Clone, Debug, Serialize, ToSchema)]
#[serde(tag = "event", content = "data", rename_all = "camelCase")]
pub enum StreamEvent {
    /// The first event of each stream.
    #[serde(rename_all = "camelCase")]
    Hello {
        /// Differs between server processes.
        epoch: String,
        revision: u64,
        version: String,
        #[schema(format = DateTime)]
        server_time: String,
        key_id: String,
        /// The time of the last contact with the cluster. Null while the data is current.
        #[schema(format = DateTime)]
        data_as_of: Option<String>,
    },
    /// An object was created, changed or deleted.
    Change(ObjectChange),
    /// Changes were missed. Reload all data.
    Reset { epoch: String, revision: u64 },
    /// Sent every 10 seconds.
    #[serde(rename_all = "camelCase")]
    Heartbeat {
        #[schema(format = DateTime)]
        data_as_of: Option<String>,
    },
    /// `GET /changes` has new items or verdicts.
    Journal {},
    /// Another cluster has changed.
    Fleet {},
    /// A workload or a node has another health or other replicas.
    Health {},
    /// The last event. Reconnect after the delay.
    #[serde(rename_all = "camelCase")]
    Bye { retry_after_ms: u32 },
}

/// A change of an object.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct ObjectChange {
    /// The kind of the custom resource. That of an incident is `Issue`.
    pub kind: String,
    pub namespace: String,
    pub name: String,
    pub deleted: bool,
    /// The object as the list of its kind has it. Null if it was deleted.
    #[schema(required)]
    pub item: Option<serde_json::Value>,
}
