//! The output of `opsdeck diagnose` as JSON or YAML.

use super::{
    DiagnoseFormat,
    contexts::{ContextResult, Outcome},
    report::Report,
};
use crate::cli::terminal;
use axum::BoxError;
use opsdeck_api::{clue::IncidentClue, diagnosis::Basis, graph::IncidentGraph};
use opsdeck_diagnosis::{Finding, ResourceRef};
use opsdeck_domain::incidents::evidence::{graph, report::stored_clue};
use serde::Serialize;

#[derive(Default, Serialize)]
#[serde(tag = "kind")]
struct DiagnosisList<'a> {
    items: Vec<Item<'a>>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    hints: Vec<HintItem<'a>>,
    /// None for several contexts, which each have their own.
    #[serde(flatten)]
    coverage: Option<Coverage<'a>>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    clusters: Vec<ClusterItem<'a>>,
}

#[derive(Serialize)]
struct Item<'a> {
    #[serde(skip_serializing_if = "Option::is_none")]
    cluster: Option<&'a str>,
    #[serde(flatten)]
    finding: &'a Finding,
    #[serde(skip_serializing_if = "Option::is_none")]
    graph: Option<IncidentGraph>,
}

#[derive(Serialize)]
struct HintItem<'a> {
    #[serde(skip_serializing_if = "Option::is_none")]
    cluster: Option<&'a str>,
    resource: &'a ResourceRef,
    #[serde(flatten)]
    error: IncidentClue,
    #[serde(skip_serializing_if = "Option::is_none")]
    advice: Option<&'static str>,
}

#[derive(Serialize)]
struct ClusterItem<'a> {
    name: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    error: Option<&'a str>,
    /// The cluster lacks the selected namespace or object.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    absent: bool,
    #[serde(flatten)]
    coverage: Option<Coverage<'a>>,
}

#[derive(Serialize)]
struct Coverage<'a> {
    /// Workloads that lack replicas, but still have time to start.
    starting: &'a [ResourceRef],
    basis: &'a Basis,
    /// Kinds that could not be read, or that the recording lacks.
    unchecked: Vec<&'a str>,
    /// Metrics, and files and objects of a recording, that could not be read.
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    warnings: &'a [String],
}

pub(super) fn of_report(report: &Report, format: DiagnoseFormat) -> Result<String, BoxError> {
    let list = DiagnosisList {
        items: items(report).collect(),
        hints: hints(report).collect(),
        coverage: Some(coverage(report)),
        clusters: Vec::new(),
    };
    serialize(&list, format)
}

pub(super) fn of_contexts(results: &[ContextResult], format: DiagnoseFormat) -> Result<String, BoxError> {
    let mut list = DiagnosisList::default();
    for result in results {
        list.items.extend(result.report().into_iter().flat_map(items));
        list.hints.extend(result.report().into_iter().flat_map(hints));
        list.clusters.push(ClusterItem {
            name: &result.name,
            error: result.error(),
            absent: matches!(result.outcome, Outcome::Absent),
            coverage: result.report().map(coverage),
        });
    }
    serialize(&list, format)
}

fn items(report: &Report) -> impl Iterator<Item = Item<'_>> {
    report.findings.iter().map(|finding| Item {
        cluster: report.context.as_deref(),
        finding,
        graph: graph::of_finding(finding, report.now),
    })
}

fn hints(report: &Report) -> impl Iterator<Item = HintItem<'_>> {
    report.hints.iter().map(|hint| HintItem {
        cluster: report.context.as_deref(),
        resource: &hint.resource,
        error: stored_clue(&hint.error),
        advice: hint.advice(),
    })
}

fn coverage(report: &Report) -> Coverage<'_> {
    let unread = report.unchecked.iter().chain(&report.unavailable).map(String::as_str);
    Coverage {
        starting: &report.starting,
        basis: &report.basis,
        unchecked: unread.chain(report.unrecorded.iter().copied()).collect(),
        warnings: &report.warnings,
    }
}

fn serialize(list: &DiagnosisList<'_>, format: DiagnoseFormat) -> Result<String, BoxError> {
    Ok(match format {
        DiagnoseFormat::Yaml => terminal::to_yaml(list)?,
        _ => terminal::to_json(list)?,
    })
}
