//! Shows what the text of a rule matches: in the incident, and in the logs of its workload.

use crate::{
    base::client::Api,
    components::{
        charts::bars::bars,
        text::{
            format::plural,
            link::{encode_segment, is_workload},
            time::{Clock, parse_time},
        },
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    Query,
    incident::IncidentItem,
    log_rule::IncidentPatterns,
    workload::logs::{LogHistogram, WorkloadLogs},
};
use std::collections::BTreeSet;

/// None if the caller may not read the logs, or if the incident has no workload.
pub(super) type Logs = Option<WorkloadLogs>;

pub(super) async fn load(api: &Api, incident: &IncidentItem, text: &str) -> Logs {
    let workload = &incident.resource;
    if text.is_empty() || !is_workload(workload) {
        return None;
    }
    let query = Query::default()
        .with("namespace", &workload.namespace)
        .with("kind", &workload.kind);
    let query = query.with("phrase", text).with("since", "24h").with("lines", "1");
    let path = query.on(&format!("/workloads/{}/logs", encode_segment(&workload.name)));
    api.spec(&path).await.ok()
}

pub(super) fn summary(found: &IncidentPatterns, logs: Logs) -> AnyView {
    let stored = plural(found.stored_lines as u64, "line", "lines");
    let verdict = if found.text.is_empty() {
        view! { <p>{tr("Copy a few words from the log. They match as whole words, in any case.")}</p> }
    } else if found.matching_lines == 0 {
        view! { <p class="warn">{tr("Matches no line that this incident has stored. A text matches only whole words.")}</p> }
    } else {
        view! { <p class="fits">{tr_format!("Matches {} of the {} that this incident has stored.", found.matching_lines, stored)}</p> }
    };
    view! { <div role="status">{verdict} {logs.filter(|it| it.total > 0).map(|it| in_logs(&it))}</div> }
}

fn in_logs(logs: &WorkloadLogs) -> AnyView {
    let time = |text: &str| {
        parse_time(text)
            .map(|it| Clock::current().short_time(it))
            .unwrap_or_default()
    };
    let pods: BTreeSet<_> = logs.patterns.iter().flat_map(|it| &it.sources).collect();
    let text = tr_format!(
        "Matches {} since {}, in {} of {}.",
        plural(logs.total as u64, "line", "lines"),
        time(&logs.from),
        pods.len(),
        plural(logs.sources.len() as u64, "pod", "pods")
    );
    let chart = logs.histogram.as_ref().map(|histogram| {
        view! { {bars(&totals(histogram))} <p class="ends dim"><span>{time(&histogram.from)}</span> <span>{time(&logs.until)}</span></p> }
    });
    view! { <p class="dim">{text}</p> {chart} }
}

fn totals(histogram: &LogHistogram) -> Vec<u32> {
    let levels = histogram.errors.iter().zip(&histogram.warnings).zip(&histogram.others);
    levels
        .map(|((errors, warnings), others)| errors + warnings + others)
        .collect()
}
