//! The incident or follow-up that an issue is about.

use super::{
    Target,
    text::{self, Facts},
};
use opsdeck_api::{
    ResourceRef,
    access::Scope,
    diagnosis::IncidentDiagnosis,
    incident::{CommentKind, NUMBER_LABEL},
    stored_log::IncidentLog,
};
use opsdeck_domain::incidents::record::annotations;
use opsdeck_domain::{
    incidents::evidence::{errors::read_traces, redaction, report::insight_name},
    masking::Credentials,
    postmortem::tracker::Subject,
};
use opsdeck_resources::{AIInsight, Issue, Typed as _, moment};
use opsdeck_store::catalog::Snapshot;
use std::sync::Arc;

/// An incident or a follow-up, as the caller may see it.
#[derive(Debug)]
pub struct Topic<K> {
    pub object: Arc<K>,
    /// Empty for an incident.
    pub follow_up: String,
    /// None if the incident of a post-mortem is deleted.
    pub incident: Option<Issue>,
    pub target: Target,
    pub report: IncidentDiagnosis,
}

/// The facts of a draft that are not stored.
#[derive(Clone, Copy, Debug)]
pub struct Found<'a> {
    /// The present images of the workload.
    pub images: &'a [String],
    /// The top frame in the repository and the commits of its release, one line each.
    pub code: &'a [String],
}

/// The texts of a draft that differ between an incident and a follow-up.
#[derive(Clone, Copy, Debug)]
pub struct Wording<'a> {
    pub title: &'a str,
    pub task: &'a str,
    pub stated_cause: &'a str,
}

impl<K: Subject> Topic<K> {
    pub fn new(
        snapshot: &Snapshot,
        scope: &Scope,
        object: Arc<K>,
        follow_up: String,
        incident: &str,
        target: Target,
    ) -> Self {
        let namespace = object.namespace();
        let row = snapshot.table::<Issue>().get(namespace, incident);
        let report = row.map(|row| {
            let insight = snapshot
                .table::<AIInsight>()
                .get(namespace, &insight_name(row.stored()));
            redaction::report(row.stored(), insight.map(|it| &**it.stored()), scope)
        });
        let mut report = report.unwrap_or_default();
        // The readers of one team's repository must not get the logs of other teams.
        let home = &target.workload.namespace;
        report.retain_logs(|log| home.is_empty() || log.namespace == *home);
        read_traces(&mut report);
        Self {
            incident: row.map(|row| Issue::clone(&row.object)),
            report,
            object,
            follow_up,
            target,
        }
    }

    pub fn error(&self) -> Option<&IncidentLog> {
        let (kind, namespace, name) = self.target.workload.key();
        self.report.main_error(&ResourceRef::new(kind, namespace, name))
    }

    /// Returns the masked title and text.
    pub fn draft(
        &self,
        wording: Wording<'_>,
        found: Found<'_>,
        cluster_name: Option<&str>,
        dashboard_url: Option<&str>,
        credentials: &Credentials,
    ) -> (String, String) {
        let mut summary = vec![format!("Object:   {}", self.target.workload)];
        summary.extend(cluster_name.map(|name| format!("Cluster:  {name}")));
        summary.extend(self.incident.iter().flat_map(describe));
        let page = format!("{}/{}/{}", K::info().page, self.object.namespace(), self.object.name());
        let link = dashboard_url.map(|url| format!("{url}{page}"));
        let comments = self.incident.iter().flat_map(annotations::comments);
        // A coding agent can take the issue as its task, and commenters have no say in the repository.
        let comments = comments.filter(|it| it.kind != CommentKind::Commenter);
        let notes: Vec<_> = comments.rev().map(|it| format!("{}: {}", it.by, it.text)).collect();
        let facts = Facts {
            notes: &notes,
            title: wording.title,
            task: wording.task,
            summary: &summary,
            stated_cause: wording.stated_cause,
            report: &self.report,
            error: self.error(),
            images: found.images,
            code: found.code,
            link: link.as_deref(),
        };
        text::draft(facts, |text| credentials.mask(text))
    }
}

fn describe(issue: &Issue) -> Vec<String> {
    let number = issue.label(NUMBER_LABEL).unwrap_or(issue.name());
    let mut lines = vec![format!(
        "Incident: {number}, {}: {}",
        issue.spec.severity, issue.spec.description
    )];
    if let Some(status) = &issue.status {
        lines.extend(status.detected_at.map(|at| format!("Began:    {}", moment::format(at))));
        lines.extend(status.resolved_at.map(|at| format!("Resolved: {}", moment::format(at))));
    }
    lines
}
