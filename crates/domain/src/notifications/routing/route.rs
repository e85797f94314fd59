//! A channel with the rules that select its incidents.

use super::problem::RoutedProblem;
use jiff::Timestamp;
use opsdeck_api::{access::Scope, notification::PolicyRef};
use opsdeck_resources::{
    ChannelType, Issue, StringMap, Typed as _,
    notification_policy::{NotificationRule, Throttle},
};
use serde::{Deserialize, Serialize};
use serde_json::json;
use sha2::{Digest as _, Sha256};

/// The key in the `config` of a channel for [`Route::groups_pages`].
pub const GROUP_PAGES: &str = "group_pages";

/// A channel that is turned on. It has no credentials.
#[derive(Clone, Debug, PartialEq)]
pub struct Route {
    /// `NAMESPACE/POLICY/NAME`, or only the name for a channel from the flags of the server.
    pub id: String,
    /// The name by which rules and escalation levels refer to the channel.
    pub name: String,
    pub kind: ChannelType,
    pub policy: Option<PolicyRef>,
    /// The only namespaces whose incidents the channel gets, and whose names its readers may see.
    /// `*` stands for any text. None for the whole cluster.
    pub namespaces: Option<Vec<String>>,
    /// The rules select only the incidents of these owners. Empty for all incidents.
    pub owners: Vec<String>,
    /// The rules that name the channel. Without one, it gets only escalations.
    pub rules: Vec<NotificationRule>,
    pub throttle: Option<Throttle>,
    pub templates: StringMap,
    /// Time at which the channel was turned on. A chat gets no earlier events.
    pub since: Timestamp,
    /// The recent messages about deleted incidents, which still count for `maxPerHour`.
    pub sent_about_deleted: Vec<SentMessage>,
    /// The channel posts as the Slack app.
    pub has_buttons: bool,
    /// Pages that can belong to one outage wait for a summary.
    pub groups_pages: bool,
    /// A hash of the settings, including the credentials. Empty while they are invalid.
    pub settings: String,
    /// The id with which the key of a new alert ends. Empty if the receiver tells clusters apart
    /// in another way: by `dedup_prefix`, or by the member `cluster` of a webhook.
    pub installation: String,
}

/// A message as far as a limit needs it. Hashes keep its size fixed.
#[derive(Clone, Debug, Deserialize, Eq, Ord, PartialEq, PartialOrd, Serialize)]
pub struct SentMessage {
    pub(crate) at: Timestamp,
    pub(crate) id: String,
    /// Hash of the id of the channel.
    pub(crate) channel: String,
    /// The [`object_hash`] of the incident.
    pub(crate) object: String,
}

impl Route {
    /// Returns the namespaces that the readers of the channel may see.
    pub fn scope(&self) -> Scope {
        self.namespaces.clone().map_or(Scope::Cluster, Scope::Namespaces)
    }

    /// Returns whether an incident is within the scope of the channel, as [`covers`] does.
    pub(crate) fn covers<'a>(&self, problem: impl Into<RoutedProblem<'a>>) -> bool {
        if self.namespaces.is_none() {
            return true;
        }
        let problem = problem.into();
        self.scope().contains(problem.home()) && problem.is_in(problem.home())
    }
}

/// Identifies the object of an incident, which its successor has too.
pub(crate) fn object_hash(issue: &Issue) -> String {
    message_id(&json!([issue.namespace(), issue.spec.resource]).to_string())
}

/// Returns whether a [believed](crate::access::tenancy::is_believed) incident is within the scope
/// of a policy.
/// An incident belongs to the namespace of its workload, also if Opsdeck has stored it in its own.
pub(crate) fn covers<'a>(scope: Option<&str>, problem: impl Into<RoutedProblem<'a>>) -> bool {
    scope.is_none_or(|namespace| problem.into().is_in(namespace))
}

pub(crate) fn message_id(identity: &str) -> String {
    format!("msg_{}", hex::encode(&Sha256::digest(identity)[..10]))
}
