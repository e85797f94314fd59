//! The graph of an incident: a few series on one time axis.

use crate::{Number, ResourceRef};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The size of the SVG view box of [`SeriesView::path`].
pub const WIDTH: i64 = 1000;
pub const HEIGHT: i64 = 100;

/// The signals of a problem, from before its start until the incident is resolved.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize, ToSchema)]
#[serde(default, rename_all = "camelCase")]
pub struct IncidentGraph {
    /// Start of the first interval, in RFC 3339.
    pub from: String,
    /// Time of the last update, which ends the last interval, in RFC 3339.
    pub until: String,
    /// Length of each interval. It grows with the incident.
    pub step_seconds: u32,
    /// At most 3 of the cause, and then at most 3 of affected workloads.
    pub series: Vec<IncidentSeries>,
}

/// One signal of one object.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize, ToSchema)]
#[serde(default)]
pub struct IncidentSeries {
    pub resource: ResourceRef,
    /// For example `ready_replicas`, `success_ratio` or `latency_p90_seconds`.
    pub signal: String,
    /// The worst value of each interval, or null if nothing is known. At most 60.
    pub values: Vec<Option<Number>>,
    /// The median before the problem.
    pub before: Option<Number>,
    /// The worst value since the start of the problem.
    pub worst: Option<Number>,
    /// The value at the last update. Null if the measurements have stopped.
    pub latest: Option<Number>,
    /// For memory: the sum of the limits of all pods while they had the problem.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limit: Option<Number>,
    /// For `success_ratio`: the requests since the start of the outage.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub totals: Option<RequestTotals>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub view: Option<SeriesView>,
}

/// The requests that Opsdeck has seen during an outage. It reads the logs of only some pods, so the
/// share says more than the numbers.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize, ToSchema)]
#[serde(default)]
pub struct RequestTotals {
    pub requests: Number,
    pub failed: Number,
    /// Time of the last counted request, in RFC 3339.
    pub until: String,
}

impl RequestTotals {
    /// Returns None without requests.
    pub fn failed_share(&self) -> Option<f64> {
        (self.requests.0 > 0.0).then(|| (self.failed.0 / self.requests.0).clamp(0.0, 1.0))
    }
}

/// A series as it is shown. The numbers have their unit.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize, ToSchema)]
#[serde(default)]
pub struct SeriesView {
    /// For example `successful requests`.
    pub title: String,
    /// Kind and name of the object, unless it is that of the incident.
    pub object: Option<String>,
    pub before: Option<String>,
    pub worst: Option<String>,
    pub latest: Option<String>,
    /// The share of all requests since the start of the outage.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub overall: Option<String>,
    /// The line as an SVG path, in a view box of 1000 by 100 with the value 0 at the bottom.
    pub path: String,
    /// Labels at equal distances, from the top to the bottom. The series of a signal share them.
    pub scale: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limit: Option<LimitView>,
    /// Absent in the post-mortems of earlier releases.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unit: Option<UnitView>,
}

/// The unit in which the values of a series are shown.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct UnitView {
    /// The text after a number, such as ` MiB` or `/s`.
    pub suffix: String,
    /// The value of one unit, such as 1048576.
    pub size: Number,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct LimitView {
    pub label: String,
    /// The position in the view box.
    pub y: i64,
}

impl IncidentGraph {
    pub fn views(&self) -> impl Iterator<Item = &SeriesView> {
        self.series.iter().filter_map(|series| series.view.as_ref())
    }
}

impl SeriesView {
    /// Returns the title with the object.
    pub fn label(&self) -> String {
        match &self.object {
            Some(object) => format!("{} of {object}", self.title),
            None => self.title.clone(),
        }
    }

    /// Returns a text such as `successful requests: 100 % before, 4 % at worst, 98 % now`.
    pub fn summary(&self) -> String {
        let numbers = [
            (&self.before, "before"),
            (&self.worst, "at worst"),
            (&self.overall, "overall"),
            (&self.latest, "now"),
        ];
        let known = (numbers.iter()).filter_map(|(number, when)| Some(format!("{} {when}", number.as_ref()?)));
        format!("{}: {}", self.label(), known.collect::<Vec<_>>().join(", "))
    }
}
