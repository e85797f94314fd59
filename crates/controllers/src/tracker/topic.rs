//! The incident or follow-up that an issue is about.

use super::{
    Target,
    text::{self, Facts},
};
use opsdeck_api::{
    ResourceRef, access::Scope, diagnosis::IncidentDiagnosis, incident::CommentKind, stored_log::IncidentLog,
};
use opsdeck_domain::{
    incidents::{evidence::errors::read_traces, record::incident::Incident},
    masking::Credentials,
    postmortem::tracker::Subject,
};
use opsdeck_resources::moment;
use opsdeck_store::catalog::{IncidentRow, Snapshot};
use std::sync::Arc;

/// An incident or a follow-up, as the caller may see it.
#[derive(Debug)]
pub struct Topic<K> {
    pub object: Arc<K>,
    /// Empty for an incident.
    pub follow_up: String,
    /// None if the incident of a post-mortem is deleted.
    pub incident: Option<Incident>,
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
        let row = snapshot.incidents().get(namespace, incident);
        let incident = row.map(IncidentRow::incident);
        let report = incident.map(|incident| incident.report(snapshot.unredacted_insight_of(incident), scope));
        let mut report = report.unwrap_or_default();
        // The readers of one team's repository must not get the logs of other teams.
        let home = &target.workload.namespace;
        report.retain_logs(|log| home.is_empty() || log.namespace == *home);
        read_traces(&mut report);
        Self {
            incident: incident.map(|incident| incident.typed(incident.created())),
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
        let comments = self.incident.iter().flat_map(|incident| &incident.responses.comments);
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

fn describe(incident: &Incident) -> Vec<String> {
    let number = incident.number.as_ref().unwrap_or(&incident.name);
    let mut lines = vec![
        format!("Incident: {number}, {}: {}", incident.severity, incident.description),
        format!("Began:    {}", moment::format(incident.outage.began_at)),
    ];
    let resolution = incident.state.closure().filter(|closure| closure.ending.is_some());
    lines.extend(resolution.map(|closure| format!("Resolved: {}", moment::format(closure.at))));
    lines
}
