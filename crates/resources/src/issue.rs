//! Issue: an incident on a resource.

use crate::{
    shared::{Condition, ResourceRef, is_default, number},
    vocabulary::{IssueState, Severity, SignalSource},
};
use jiff::Timestamp;
use kube::CustomResource;
use opsdeck_api::Phrase;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Label with the cause of an incident.
pub const CAUSE_LABEL: &str = "platform.chatcli.io/cause";

/// The keys of the plain annotations of an Issue. Only `incidents::annotations` of the domain uses
/// them, apart from tests.
pub mod annotation {
    pub const ACKNOWLEDGED: &str = "aiops.chatcli.io/acknowledged";
    pub const ACKNOWLEDGED_AT: &str = "aiops.chatcli.io/acknowledged-at";
    pub const ACKNOWLEDGED_BY: &str = "aiops.chatcli.io/acknowledged-by";
    pub const SNOOZED_UNTIL: &str = "aiops.chatcli.io/snoozed-until";
    pub const SNOOZED_BY: &str = "aiops.chatcli.io/snoozed-by";
    pub const RESOLVED_AT: &str = "aiops.chatcli.io/resolved-at";
    pub const RESOLVED_BY: &str = "aiops.chatcli.io/resolved-by";
    pub const MANUAL_RESOLUTION: &str = "aiops.chatcli.io/manual-resolution";
    /// State before the manual resolution.
    pub const RESOLVED_FROM: &str = "aiops.chatcli.io/resolved-from";
    pub const REOPENED_AT: &str = "aiops.chatcli.io/reopened-at";
    pub const REOPENED_BY: &str = "aiops.chatcli.io/reopened-by";
    pub const REOPEN_REASON: &str = "aiops.chatcli.io/reopen-reason";
    /// An alert has outlasted the repair, so the outage ends only with the alert.
    pub const REOPENED_BY_ALERT: &str = "opsdeck.io/reopened-by-alert";
    /// End of the latest outage. Absent while the outage lasts.
    pub const RECOVERED_AT: &str = "opsdeck.io/recovered-at";
    /// The time at which another problem replaced that of a closed incident, without a recovery.
    pub const SUPERSEDED_AT: &str = "opsdeck.io/superseded-at";
    /// The periods between the outages of an incident: `from/to,from/to`.
    pub const SERVED: &str = "opsdeck.io/served";
    pub const ASSIGNED_TO: &str = "aiops.chatcli.io/assigned-to";
    pub const ASSIGNED_BY: &str = "aiops.chatcli.io/assigned-by";
    pub const ASSIGNED_AT: &str = "aiops.chatcli.io/assigned-at";
    /// The latest comments as JSON.
    pub const COMMENTS: &str = "aiops.chatcli.io/comments";
    /// Set by the operator when a contained incident is resolved.
    pub const ENDED_BY: &str = "platform.chatcli.io/resolved-by";
    /// The first cause, for the messages that are sent before its report exists.
    pub const FIRST_CAUSE: &str = "opsdeck.io/first-cause";
    /// `true` once the diagnosis has found a cause of its own, or else `false`.
    pub const OWN_CAUSE: &str = "opsdeck.io/own-cause";
    /// The name of the last incident that had its error or its suspect.
    pub const SAME_FAULT: &str = "opsdeck.io/same-fault";
    /// The name of the incident whose fault this one has replaced, without a recovery in between.
    pub const REPLACES: &str = "opsdeck.io/replaces";
    /// The signal that must show its recovery.
    pub const MEASURE: &str = "opsdeck.io/measure";
    /// For a crash: `true` if a rule has explained it, or else `false`.
    pub const CRASH_EXPLAINED: &str = "opsdeck.io/crash-explained";
    /// The time of the import, once the problem of an imported Issue has been found again.
    pub const IMPORT_CONFIRMED: &str = "opsdeck.io/import-confirmed";
    /// The time of a closing after which the problem has become worse.
    pub const OUTGROWN_CLOSING: &str = "opsdeck.io/outgrown-closing";
    /// The problem is found although the kind of its object cannot be read, for example by the pods
    /// of a custom resource.
    pub const FOUND_INDIRECTLY: &str = "opsdeck.io/found-indirectly";
    pub const CAUSE_CHANGED_AT: &str = "opsdeck.io/cause-changed-at";
    /// The revision of the Deployment that had the problem.
    pub const BROKEN_REVISION: &str = "opsdeck.io/revision";
    /// The first signal of an Issue that others have created and Opsdeck continues.
    pub const ADOPTED_SIGNAL: &str = "opsdeck.io/adopted-signal";

    /// The keys that responses leave out.
    pub const INTERNAL: [&str; 6] = [
        FIRST_CAUSE,
        OWN_CAUSE,
        MEASURE,
        CRASH_EXPLAINED,
        IMPORT_CONFIRMED,
        OUTGROWN_CLOSING,
    ];
}

/// An incident on a resource.
#[derive(Clone, CustomResource, Debug, Default, Deserialize, JsonSchema, PartialEq, Serialize)]
#[kube(
    group = "platform.chatcli.io",
    version = "v1alpha1",
    kind = "Issue",
    plural = "issues",
    shortname = "iss"
)]
#[kube(namespaced, status = "IssueStatus", derive = "PartialEq", schema = "disabled")]
#[kube(printcolumn(name = "Severity", type_ = "string", json_path = ".spec.severity"))]
#[kube(printcolumn(name = "State", type_ = "string", json_path = ".status.state"))]
#[kube(printcolumn(name = "Risk", type_ = "integer", json_path = ".spec.riskScore"))]
#[kube(printcolumn(name = "Age", type_ = "date", json_path = ".metadata.creationTimestamp"))]
#[serde(default, rename_all = "camelCase")]
pub struct IssueSpec {
    /// Severity of the incident.
    pub severity: Severity,
    /// Source of the first signal.
    pub source: SignalSource,
    /// Type of the first signal. `slo_violation` for violated objectives.
    #[serde(skip_serializing_if = "is_default")]
    pub signal_type: String,
    /// The affected object.
    pub resource: ResourceRef,
    /// Short description.
    #[schemars(with = "String")]
    pub description: Phrase,
    /// Groups related incidents.
    #[serde(skip_serializing_if = "is_default")]
    pub correlation_id: String,
    /// Sum of the signal weights.
    #[serde(skip_serializing_if = "is_default")]
    #[schemars(range(min = 0, max = 100))]
    pub risk_score: i32,
}

/// State of an incident.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct IssueStatus {
    /// Current state.
    pub state: IssueState,
    /// Time of the detection.
    #[serde(skip_serializing_if = "is_default")]
    pub detected_at: Option<Timestamp>,
    /// Resolution. Starts with `CONTAINED` if only the symptoms were removed.
    #[serde(skip_serializing_if = "is_default")]
    #[schemars(with = "String")]
    pub resolution: Phrase,
    /// Time of the resolution.
    #[serde(skip_serializing_if = "is_default")]
    pub resolved_at: Option<Timestamp>,
    /// Number of remediation attempts.
    pub remediation_attempts: i32,
    /// Attempts before the incident is escalated.
    #[serde(default = "number::<3>")]
    pub max_remediation_attempts: i32,
    /// A person must act.
    #[serde(skip_serializing_if = "is_default")]
    pub requires_human_action: bool,
    /// Required action.
    #[serde(skip_serializing_if = "is_default")]
    #[schemars(with = "String")]
    pub required_action: Phrase,
    /// Conditions of the incident.
    #[serde(skip_serializing_if = "is_default")]
    pub conditions: Vec<Condition>,
}
