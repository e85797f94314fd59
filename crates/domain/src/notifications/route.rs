//! A channel with the rules that select its incidents.

use jiff::Timestamp;
use opsdeck_api::notification::PolicyRef;
use opsdeck_resources::{
    ChannelType, StringMap,
    notification_policy::{NotificationRule, Throttle},
};

/// A channel that is turned on. It has no credentials.
#[derive(Clone, Debug, PartialEq)]
pub struct Route {
    /// `NAMESPACE/POLICY/NAME`, or only the name for a channel from the flags of the server.
    pub id: String,
    /// The name by which rules and escalation levels refer to the channel.
    pub name: String,
    pub kind: ChannelType,
    pub policy: Option<PolicyRef>,
    /// The only namespace whose incidents the channel gets. None for the whole cluster.
    pub namespace: Option<String>,
    /// The rules that name the channel. Without one, it gets only escalations.
    pub rules: Vec<NotificationRule>,
    pub throttle: Option<Throttle>,
    pub templates: StringMap,
    /// Time at which the channel was turned on. It gets no earlier events.
    pub since: Timestamp,
}
