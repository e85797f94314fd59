//! Silences: problems that a team knows about, and for which it wants no message.

use crate::{ResourceRef, StringMap};
use serde::{Deserialize, Deserializer, Serialize, de::Error as _};
use serde_json::Value;
use utoipa::ToSchema;

pub const SILENCES_PATH: &str = "/silences";
/// The selectors with one name as their value.
pub const NAMED_SELECTORS: [&str; 4] = ["namespace", "workload", "node", "cause"];
const WINDOW_MEMBERS: &[&str] = &["days", "startHour", "endHour", "timezone"];

/// A silence. It selects the problems that match all of its selectors.
#[serde_with::apply(Option => #[serde(skip_serializing_if = "Option::is_none")])]
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Silence {
    pub id: String,
    pub namespace: Option<String>,
    pub workload: Option<String>,
    pub node: Option<String>,
    #[serde(default, skip_serializing_if = "StringMap::is_empty")]
    pub labels: StringMap,
    pub cause: Option<String>,
    /// The problems still send messages, with at most this severity.
    pub max_severity: Option<String>,
    pub reason: String,
    pub author: String,
    /// Absent for a configured silence without a start.
    #[schema(format = DateTime)]
    pub starts_at: Option<String>,
    /// Only a highest severity, a recurring silence and a configured one can lack an end.
    #[schema(format = DateTime)]
    pub ends_at: Option<String>,
    pub window: Option<SilenceWindow>,
    /// The silence is from the chart value `silences`, so the API cannot end it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub configured: bool,
    /// False before the start, and outside the window.
    #[serde(default)]
    pub active: bool,
    /// Only in a list that was requested with `covers=true`.
    pub covers: Option<SilenceCover>,
}

/// The numbers of objects that a silence selects at present.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct SilenceCover {
    pub workloads: usize,
    pub nodes: usize,
    /// The open incidents.
    pub incidents: usize,
}

/// The hours of a recurring silence. An end before the start is on the next day.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct SilenceWindow {
    /// English names, such as `Sunday`.
    pub days: Vec<String>,
    pub start_hour: i32,
    pub end_hour: i32,
    /// An IANA name. The default is UTC.
    #[serde(default)]
    pub timezone: String,
}

/// A new silence. Unknown members are refused, because a misspelled selector would widen it.
#[derive(Clone, Debug, Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
#[schema(example = json!({ "namespace": "shop", "reason": "Database upgrade", "duration": "2h" }))]
pub struct SilenceBody {
    /// Without it, the silence needs a role for the whole cluster.
    pub namespace: Option<String>,
    /// The name of a workload, or of another object with an incident.
    pub workload: Option<String>,
    pub node: Option<String>,
    /// Labels of the object or its namespace, or of all alerts of an incident.
    pub labels: Option<std::collections::BTreeMap<String, String>>,
    /// For example `ImageNotFound` or `Alert`.
    pub cause: Option<String>,
    /// `high`, `medium` or `low`: limits the severity instead of stopping the messages.
    pub max_severity: Option<String>,
    #[serde(default)]
    #[schema(required, min_length = 1, max_length = 500)]
    pub reason: String,
    /// The default is now. A time without an offset is in UTC.
    pub starts_at: Option<String>,
    pub ends_at: Option<String>,
    /// Instead of `endsAt`, for example `2h` or `7d`.
    pub duration: Option<String>,
    #[serde(default, deserialize_with = "strict_window")]
    pub window: Option<SilenceWindow>,
    /// The id of a silence to edit. No message goes out in between. Its author stays if only the
    /// times change.
    pub replaces: Option<String>,
}

#[derive(Clone, Debug, Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(example = json!({ "duration": "1h" }))]
pub struct ExtendSilenceBody {
    /// The time that is added to the end, for example `2h` or `7d`.
    #[serde(default)]
    #[schema(required)]
    pub duration: String,
}

/// A misspelled `timezone` would move the window to UTC.
fn strict_window<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<SilenceWindow>, D::Error> {
    let window = Value::deserialize(deserializer)?;
    let mut names = window.as_object().into_iter().flat_map(|members| members.keys());
    if let Some(name) = names.find(|name| !WINDOW_MEMBERS.contains(&name.as_str())) {
        return Err(D::Error::unknown_field(name, WINDOW_MEMBERS));
    }
    serde_json::from_value(window).map_err(D::Error::custom)
}

/// The objects that the selectors of a silence match at present.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct SilenceMatches {
    /// The descriptions of the first 20 open incidents.
    pub incidents: Vec<String>,
    pub incident_count: usize,
    /// The first 20 workloads, whatever their health.
    pub workloads: Vec<ResourceRef>,
    pub workload_count: usize,
    /// The first 20 objects that a matched problem breaks in other namespaces, and that no silence
    /// covers. Because of them, the problem still sends messages.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unsilenced: Vec<ResourceRef>,
}

/// The silence that covers an open incident.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct Silenced {
    pub id: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime)]
    pub until: Option<String>,
}

impl Silence {
    /// Returns the selectors, such as `namespace=shop cause=ImageNotFound`.
    pub fn selectors(&self) -> String {
        let named = [
            ("namespace", &self.namespace),
            ("workload", &self.workload),
            ("node", &self.node),
            ("cause", &self.cause),
        ];
        let named = (named.into_iter()).filter_map(|(key, value)| Some(format!("{key}={}", value.as_ref()?)));
        let labels = self.labels.iter().map(|(key, value)| format!("label:{key}={value}"));
        Vec::from_iter(named.chain(labels)).join(" ")
    }
}

impl std::fmt::Display for SilenceWindow {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let zone = if self.timezone.is_empty() {
            "UTC"
        } else {
            &self.timezone
        };
        write!(
            f,
            "{} {}:00–{}:00 {zone}",
            self.days.join(", "),
            self.start_hour,
            self.end_hour
        )
    }
}

/// Parses labels such as `team=shop, tier=test`. A label without `=` gets an empty value.
pub fn parse_labels(text: &str) -> impl Iterator<Item = (String, String)> {
    let pairs = text.split(',').filter(|pair| !pair.trim().is_empty());
    let pairs = pairs.map(|pair| pair.split_once('=').unwrap_or((pair, "")));
    pairs.map(|(key, value)| (key.trim().to_owned(), value.trim().to_owned()))
}
