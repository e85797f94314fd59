//! The tool `list_problems`.

use super::Tool;
use crate::{
    client::{Client, Result, checked_name},
    coverage::Coverage,
    text::{self, DATA_NOTE},
};
use opsdeck_api::{
    List,
    access::Scope,
    incident::{IncidentItem, unresolved},
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

const PAGE_SIZE: u64 = 20;

#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ListProblems {
    /// Lists only this namespace.
    namespace: Option<String>,
    /// Selects a later page of 20 problems, from 1.
    page: Option<i32>,
}

#[derive(Debug, JsonSchema, Serialize)]
pub(crate) struct Problems {
    summary: String,
    /// Reasons why problems can be missing or outdated.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    warnings: Vec<String>,
    note: &'static str,
    problems: Vec<Problem>,
}

#[derive(Debug, JsonSchema, Serialize)]
#[schemars(inline)]
pub(super) struct Problem {
    /// The name to pass to the other tools, with `namespace`.
    problem: String,
    namespace: String,
    object: String,
    severity: String,
    state: String,
    /// Broken, FixReady, Applying, Recovering (serves again, still watched), Resolved or Closed.
    stage: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    cause: Option<String>,
    description: String,
    since: String,
    /// The end of the outage.
    #[serde(skip_serializing_if = "Option::is_none")]
    until: Option<String>,
}

impl Tool for ListProblems {
    const NAME: &'static str = "list_problems";
    const TITLE: &'static str = "List problems";
    const DESCRIPTION: &'static str = "Lists the open problems of the Kubernetes cluster, one per root cause, most \
        severe first. Start here. A problem that has just begun appears once it has lasted for a while. Read \
        `summary` and `warnings` before you call anything healthy: they tell what was not checked.";

    type Answer = Problems;

    async fn call(self, client: Client<'_>) -> Result<Problems> {
        let namespace = self.namespace.as_deref().filter(|name| !name.is_empty());
        let namespace = namespace.map(|name| checked_name("namespace", name)).transpose()?;
        let coverage = Coverage::read(client, namespace).await?;
        let page = self.page.unwrap_or(1).max(1);
        let query = unresolved()
            .with("namespace", namespace.unwrap_or_default())
            .with("sort", "-severity")
            .with("page", &page.to_string())
            .with("pageSize", &PAGE_SIZE.to_string());
        let list: List<IncidentItem> = client.get(&query.on("/incidents")).await?;
        let total = list.metadata.total_count;
        let warnings = warnings(&coverage, total);
        Ok(Problems {
            summary: summary(&coverage, namespace, total, !warnings.is_empty()),
            warnings,
            note: DATA_NOTE,
            problems: list.items.iter().map(Problem::from).collect(),
        })
    }
}

impl From<&IncidentItem> for Problem {
    fn from(incident: &IncidentItem) -> Self {
        Self {
            problem: incident.name.clone(),
            namespace: incident.namespace.clone(),
            object: text::object(&incident.resource),
            severity: text::short(&incident.severity),
            state: text::short(&incident.state),
            stage: incident.status.stage.as_str(),
            cause: text::non_empty(&incident.cause),
            description: text::short(&incident.description),
            since: incident.status.began_at.clone(),
            until: incident.status.outage_ended_at().cloned(),
        }
    }
}

fn warnings(coverage: &Coverage, total: u64) -> Vec<String> {
    let (status, mut warnings) = (&coverage.status, coverage.gaps());
    if status.problems as u64 > total {
        warnings.push(format!(
            "The last check has found {} problem{}. Those that are not listed are new, were closed by a person, or \
             have their cause elsewhere.",
            status.problems,
            if status.problems == 1 { "" } else { "s" }
        ));
    } else if total == 0 && status.checked_at.is_some() && status.healthy_workloads == 0 {
        warnings.push("No workload was checked: the namespace is empty, does not exist, or is not watched.".into());
    }
    warnings.extend(status.hints.iter().map(|hint| {
        format!(
            "{} has no open problem, but has logged one error {} times, last at {}.",
            text::object(&hint.resource),
            hint.count,
            hint.last_time
        )
    }));
    warnings
}

fn summary(coverage: &Coverage, namespace: Option<&str>, total: u64, has_warnings: bool) -> String {
    let place = match (namespace, &coverage.scope) {
        (Some(name), _) => format!("the namespace {name}"),
        (None, Scope::Cluster) => "the namespaces that Opsdeck watches".to_owned(),
        (None, Scope::Namespaces(names)) => text::short(&format!("your namespaces ({})", names.join(", "))),
    };
    let mut summary = format!("Open problems in {place}: {total}.");
    if let Some(time) = &coverage.status.checked_at {
        summary += &format!(" Healthy workloads at {time}: {}.", coverage.status.healthy_workloads);
    }
    if let Some(basis) = coverage.status.basis.as_ref().filter(|_| total == 0) {
        summary += &format!(" {basis}");
    }
    if total > PAGE_SIZE {
        summary += &format!(" There are {} pages.", total.div_ceil(PAGE_SIZE));
    }
    if total == 0 && has_warnings {
        summary += " This does not show that all is well: see the warnings.";
    }
    if total == 0 {
        summary += " To follow a symptom, call list_workloads and list_changes.";
    }
    summary
}

#[cfg(test)]
mod tests {
    use super::*;
    use opsdeck_api::diagnosis::{DiagnosisStatus, ErrorHint, Origin};

    fn warnings_after(change: fn(&mut DiagnosisStatus)) -> Vec<String> {
        let mut status = DiagnosisStatus {
            origin: Origin::Cluster,
            checked_at: Some("2026-09-23T12:00:00Z".into()),
            healthy_workloads: 3,
            ..DiagnosisStatus::default()
        };
        change(&mut status);
        let coverage = Coverage {
            status,
            scope: Scope::Cluster,
            data_as_of: None,
        };
        warnings(&coverage, 0)
    }

    #[test]
    fn only_complete_check_has_no_warning() {
        assert_eq!(warnings_after(|_| {}), [""; 0]);
        let assert_warns = |expected: &str, change| {
            let warnings = warnings_after(change);
            assert!(matches!(&*warnings, [one] if one.contains(expected)), "{warnings:?}");
        };
        assert_warns("No cluster", |status| status.origin = Origin::None);
        assert_warns("recording", |status| status.origin = Origin::Recording);
        assert_warns("has not checked", |status| status.checked_at = None);
        assert_warns("outdated", |status| status.stale = true);
        assert_warns("cannot read", |status| {
            status.notice = "Opsdeck cannot read the cluster.".into()
        });
        assert_warns("nodes", |status| status.unchecked = vec!["nodes".into()]);
        assert_warns("found 2 problems", |status| status.problems = 2);
        assert_warns("one error 7 times", |status| {
            status.hints.push(ErrorHint {
                resource: opsdeck_api::ResourceRef::new("Deployment", "shop", "sync"),
                count: 7,
                last_time: "2026-09-23T11:59:00Z".into(),
            });
        });
        assert_warns("No workload", |status| status.healthy_workloads = 0);
    }
}
