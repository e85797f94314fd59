//! The tool `get_workload`.

use super::{Tool, get_problem::pod};
use crate::{
    client::{Client, Object, Result},
    text::{self, DATA_NOTE, first_lines},
};
use opsdeck_api::{
    Query, ResourceRef,
    graph::{IncidentGraph, SeriesView},
    workload::WorkloadDetail,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

const MAX_ITEMS: usize = 10;

#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct GetWorkload {
    name: String,
    namespace: String,
    /// For example Deployment. Needed only if several workloads have the name.
    kind: Option<String>,
}

#[derive(Debug, JsonSchema, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Workload {
    summary: String,
    note: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    replicas: Option<String>,
    /// Empty if nothing was measured.
    signals: Vec<String>,
    pods: Vec<String>,
    /// The Services, ConfigMaps and autoscalers of the workload.
    parts: Vec<String>,
    calls: Vec<String>,
    called_by: Vec<String>,
    /// Possible further clients: their settings name a Service of the workload.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    maybe_called_by: Vec<String>,
}

impl Tool for GetWorkload {
    const NAME: &'static str = "get_workload";
    const TITLE: &'static str = "Get the signals of a workload";
    const DESCRIPTION: &'static str = "Returns the signals of any workload in the last 15 minutes, such as errors, \
        CPU and memory, with its pods, the workloads that it calls, and those that call it.";

    type Answer = Workload;

    async fn call(self, client: Client<'_>) -> Result<Workload> {
        let workload = Object::workload(&self.namespace, &self.name)?;
        let query = Query::default()
            .with("kind", &self.kind.unwrap_or_default())
            .with("mentions", "true");
        let detail: WorkloadDetail = client.spec(&workload.target_with("", query)).await?;
        let names = |objects: &[ResourceRef]| first_lines(objects.iter().map(text::object), MAX_ITEMS);
        let signals = detail.graph.iter().flat_map(IncidentGraph::views);
        let mut summary = format!("{} at {}.", detail.health.label(), detail.checked_at);
        if detail.graph.is_none() {
            summary += " No signal was measured in the last 15 minutes.";
        }
        if detail.called_by.is_empty() {
            summary += " Opsdeck knows callers only by the addresses in their settings.";
        }
        Ok(Workload {
            summary,
            note: DATA_NOTE,
            replicas: (detail.replicas).map(|count| format!("{} of {} ready", count.ready, count.desired)),
            signals: first_lines(signals.map(describe_signal), MAX_ITEMS),
            pods: first_lines(detail.pods.iter().map(pod), MAX_ITEMS),
            parts: names(&detail.parts),
            calls: names(&detail.calls),
            called_by: names(&detail.called_by),
            maybe_called_by: names(&detail.mentioned_by),
        })
    }
}

/// Starts with a gap, because the values before it would read like the present state.
pub(super) fn describe_signal(view: &SeriesView) -> String {
    if view.latest.is_some() {
        return view.summary();
    }
    match &view.worst {
        Some(worst) => format!("{}: no data now (earlier: {worst} at worst)", view.label()),
        None => format!("{}: no data", view.label()),
    }
}

#[cfg(test)]
mod tests {
    use super::{SeriesView, describe_signal};

    #[test]
    fn ended_series_reads_no_data() {
        let view = SeriesView {
            title: "successful requests".into(),
            worst: Some("100 %".into()),
            ..SeriesView::default()
        };
        assert_eq!(
            describe_signal(&view),
            "successful requests: no data now (earlier: 100 % at worst)"
        );
    }
}
