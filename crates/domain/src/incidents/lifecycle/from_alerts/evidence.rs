//! The facts that the cluster adds to the incidents that alerts or people have opened: the state of
//! the workload, its recent changes, and the rollback of a rollout that came before.

use crate::{
    formats::text::printable,
    incidents::{
        alerts::{self, notes::SUPERSEDED, stale::superseded_jobs, stored::AlertRecord},
        evidence::{errors, findings::mask_changes, graph, report},
        lifecycle::{adoption::follows_diagnosis, annotate_insight, create_insight},
        record::{changes, origin, status::is_open},
    },
    storage::{object::annotate, stored::keys},
};
use jiff::Timestamp;
use opsdeck_api::{
    Phrase,
    diagnosis::{EvidenceOrigin, IncidentDiagnosis, SuggestedFix},
    phrase,
};
use opsdeck_diagnosis::{Blame, Cluster, Command, Edit, Finding, Inspection, ResourceRef, inspect, shares};
use opsdeck_remediation::propose::{self, Proposal};
use opsdeck_resources::{AIInsight, Address, Change, Issue, Typed as _, Verb, moment};
use serde_json::json;
use std::{
    collections::{BTreeMap, HashMap, HashSet},
    sync::Arc,
};

/// Bounds the work of a diagnosis, and the writes, during a storm of alerts.
pub const MAX_WORKLOADS: usize = 200;

/// The workloads of the most severe open incidents of alerts, by the address of the incident.
#[derive(Debug, Default)]
pub struct AlertEvidence(BTreeMap<Address, AlertedWorkload>);

/// The workload of one incident. Credentials in its changes are masked.
#[derive(Debug)]
pub struct AlertedWorkload {
    object: ResourceRef,
    inspection: Inspection,
    /// The rollback of a rollout that came shortly before the first alert.
    pub rollback: Option<Proposal>,
    /// The open incident in which the diagnosis reports a problem of the same workload.
    diagnosed_in: Option<String>,
    superseded_jobs: Arc<HashSet<opsdeck_resources::ResourceRef>>,
    time: Timestamp,
}

// === impl AlertEvidence ===

impl AlertEvidence {
    /// Inspects the workloads of the incidents, which come newest first.
    pub fn collect<'a>(issues: impl Iterator<Item = &'a Issue>, cluster: &Cluster, now: Timestamp) -> Self {
        let with_problem = |issue: &'a Issue| {
            let problem = (origin::problem(issue), started_at(issue)?);
            Some((issue, problem))
        };
        let (mut issues, others): (Vec<_>, Vec<_>) = issues.filter(|it| is_open(it)).partition(|it| is_wanted(it));
        let diagnosed = others.into_iter().filter(|issue| origin::is_diagnosed(issue));
        let diagnosed: BTreeMap<_, _> = diagnosed.map(|issue| (&issue.spec.resource, issue.name())).collect();
        // Tenants can create any number of Issues, which must not displace the incidents of alerts.
        issues.sort_by_key(|issue| (origin::is_reported(issue), origin::is_declared(issue)));
        let mut seen = HashSet::new();
        issues.retain(|&issue| seen.insert(&issue.spec.resource));
        issues.sort_by_key(|&issue| (origin::is_reported(issue), &issue.spec.severity));
        let mut issues = shares::take_turns(issues, |issue| issue.namespace());
        issues.sort_by_key(|issue| origin::is_reported(issue));
        let (issues, problems): (Vec<_>, Vec<_>) = issues.into_iter().filter_map(with_problem).unzip();
        let mut inspections = inspect(cluster, &problems, MAX_WORKLOADS, now);
        let superseded_jobs = Arc::new(superseded_jobs(cluster));
        let workloads = issues.into_iter().zip(problems).filter_map(|(issue, (object, since))| {
            let mut inspection = inspections.remove(&object)?;
            let credentials = mask_changes(&mut inspection.changes, cluster.credentials(&object.namespace));
            if let Some(suspect) = &inspection.suspect {
                let of_rollout = (inspection.changes.iter_mut()).filter(|change| change.time == Some(suspect.time));
                of_rollout.for_each(|change| change.blame = Some(Blame::Time));
            }
            for event in &mut inspection.situation.events {
                event.message = credentials.mask(&printable(&event.message));
            }
            for error in &mut inspection.situation.errors {
                errors::mask(
                    error,
                    &credentials
                        .clone()
                        .and(&cluster.credentials(&error.container.namespace)),
                );
            }
            let clues = inspection.clues.iter_mut().map(|it| (&mut it.text, &it.object));
            let checks = inspection
                .ruled_out
                .iter_mut()
                .chain(&mut inspection.inconclusive)
                .map(|it| (&mut it.text, &it.object));
            let hold = inspection.hold.iter_mut().map(|text| (text, &object));
            for (text, source) in clues.chain(checks).chain(hold) {
                let credentials = credentials.clone().and(&cluster.credentials(&source.namespace));
                let masked = credentials.mask(&printable(text));
                if *text != masked {
                    *text = masked.into();
                }
            }
            inspection.situation.trends = graph::trends_of_alert(&object, cluster);
            let diagnosed_in = diagnosed.get(&issue.spec.resource).map(|name| (*name).to_owned());
            let is_left_to_rules = origin::is_reported(issue) && (diagnosed_in.is_some() || follows_diagnosis(issue));
            let workload = AlertedWorkload {
                rollback: if is_left_to_rules || inspection.hold.is_some() {
                    None
                } else {
                    rollback(issue, &inspection, since)
                },
                diagnosed_in,
                object,
                inspection,
                superseded_jobs: superseded_jobs.clone(),
                time: now,
            };
            Some((issue.address(), workload))
        });
        Self(workloads.collect())
    }

    /// Clears the rollout of each workload that a later problem of another object affects.
    #[must_use]
    pub fn sparing_victims(mut self, findings: &[Finding]) -> Self {
        let mut affected_since = HashMap::new();
        for finding in findings.iter().filter(|it| it.is_relevant()) {
            for victim in &finding.affected {
                let since = affected_since.entry(victim.key()).or_insert(finding.since);
                *since = finding.since.max(*since);
            }
        }
        for workload in self.0.values_mut() {
            let since = affected_since.get(&workload.object.key()).copied().flatten();
            let inspection = &mut workload.inspection;
            if inspection.suspect.take_if(|it| Some(it.time) <= since).is_some() {
                (workload.rollback, inspection.hold) = (None, None);
                for change in &mut inspection.changes {
                    change.blame = None;
                }
            }
        }
        self
    }

    /// Returns None if the workload of the incident was not inspected.
    pub fn of(&self, issue: &Issue) -> Option<&AlertedWorkload> {
        self.0.get(&issue.address()).filter(|_| is_wanted(issue))
    }

    pub fn incidents(&self) -> impl Iterator<Item = &Address> {
        self.0.keys()
    }
}

// === impl AlertedWorkload ===

impl AlertedWorkload {
    /// Returns the next write that stores the changes and the report, or None if they are current.
    pub fn next_write(&self, issue: &Issue, insight: Option<&AIInsight>) -> Option<Change> {
        if let Some(change) = self.end_superseded_alerts(issue) {
            return Some(change);
        }
        if let Some(changes) = changes::updated(issue, &self.inspection.changes) {
            return Some(annotate(issue, json!({ keys::CHANGES: changes })));
        }
        let (mut report, trends) = (self.report(issue), &self.inspection.situation.trends);
        let (stored, found) = (
            insight.map(report::stored).unwrap_or_default(),
            &self.inspection.situation.errors,
        );
        let has_new_errors = insight.is_some_and(|it| report::has_due_errors(it, &stored, found, self.time));
        report.set_logs(errors::updated(&stored, found, issue.namespace()));
        // Without any clue, the pods or their logs are missing.
        let mut kept_clues = stored.clues;
        let can_be_lost = |origin| matches!(origin, EvidenceOrigin::Log | EvidenceOrigin::Event);
        kept_clues.retain(|clue| report.clues.is_empty() && can_be_lost(clue.origin));
        report.clues.extend(kept_clues.iter().cloned());
        let (earlier, no_slots) = (stored.graph, Phrase::default());
        let next = graph::updated(issue, earlier.as_ref(), trends, &Cluster::default(), "", self.time);
        let is_graph_due = next.is_some() && graph::is_due(issue, earlier.as_ref(), self.time);
        report.graph = next.or(earlier);
        // Texts and counts change all the time, and are stored with the next points of the graph.
        let sources: Vec<_> = report.clues.iter().map(|it| it.origin).collect();
        let checks: Vec<_> = report
            .ruled_out
            .iter()
            .chain(&report.inconclusive)
            .map(|it| it.check)
            .collect();
        let facts = json!([report.cause, report.fix, sources, checks]);
        let digest = report::digest_of(&facts, &self.inspection.situation);
        let annotations = |insight| {
            let mut annotations = report::to_annotations(insight, &report, &digest, self.time)?;
            let clues = self.inspection.clues.iter().flat_map(|it| [&it.source, &it.text]);
            let texts = clues.chain(kept_clues.iter().flat_map(|_| [&no_slots; 2])).chain(
                self.inspection
                    .ruled_out
                    .iter()
                    .chain(&self.inspection.inconclusive)
                    .map(|it| &it.text),
            );
            annotations[keys::REPORT_SLOTS] =
                report::encode_slots(&self.cause(issue), self.advice().as_ref(), texts).into();
            Some(annotations)
        };
        let Some(insight) = insight else {
            return Some(create_insight(issue, &annotations(None).unwrap_or_default()));
        };
        if insight
            .status
            .as_ref()
            .is_none_or(|status| status.generated_at.is_none())
        {
            let status = json!({"analysis": report.cause, "generatedAt": moment::format(self.time)});
            let verb = Verb::PatchStatus(json!({ "status": status }));
            return Some(Change::unconditional(insight.address(), verb));
        }
        let is_due = is_graph_due || has_new_errors || report::is_due(insight, &digest, self.time);
        Some(annotate_insight(issue, is_due.then(|| annotations(Some(insight)))??))
    }

    pub(crate) fn edit(&self) -> Option<&Edit> {
        self.inspection.situation.edit.as_ref()
    }

    fn end_superseded_alerts(&self, issue: &Issue) -> Option<Change> {
        let record = (issue.spec.resource.kind == "CronJob").then(|| AlertRecord::of(issue))??;
        let superseded = record
            .job_alerts()
            .filter(|(_, job)| self.superseded_jobs.contains(job));
        let ids = superseded.map(|(id, _)| id).collect();
        Some(annotate(issue, record.with_ends(ids, SUPERSEDED, issue, self.time)?))
    }

    fn cause(&self, issue: &Issue) -> Phrase {
        match &self.diagnosed_in {
            _ if origin::is_from_alert(issue) => alerts::stored::text(issue),
            Some(name) => phrase!(
                "The incident {} has the cause and the fixes of a problem of this workload.",
                name
            ),
            None => "The diagnosis finds no cause in this workload.".into(),
        }
    }

    fn advice(&self) -> Option<Phrase> {
        if let Some(hold) = &self.inspection.hold {
            return Some(hold.clone());
        }
        let revision = self.inspection.suspect.as_ref()?.earlier_revision;
        let reason = &self.rollback.as_ref()?.reason;
        Some(phrase!("Consider rolling back to revision {revision}. {reason}"))
    }

    fn report(&self, issue: &Issue) -> IncidentDiagnosis {
        let Inspection {
            situation,
            revision,
            suspect,
            ..
        } = &self.inspection;
        let command = self
            .rollback
            .as_ref()
            .zip(suspect.as_ref())
            .map(|(rollback, suspect)| Command::rollback(&rollback.target, suspect.earlier_revision));
        let fix = self.advice().map(|text| SuggestedFix {
            text: text.into(),
            command: command.as_ref().map(ToString::to_string),
            read_only: false,
            opens_editor: false,
            unverified: false,
        });
        let mut report = IncidentDiagnosis {
            cause: self.cause(issue).into(),
            revision: *revision,
            clues: self.inspection.clues.iter().map(report::stored_clue).collect(),
            ruled_out: self.inspection.ruled_out.iter().map(report::stored_check).collect(),
            inconclusive: self.inspection.inconclusive.iter().map(report::stored_check).collect(),
            fix,
            ..report::of_situation(situation, self.time)
        };
        report.command_facts = report::commands::facts(&report, command.as_ref(), &[]);
        report
    }
}

/// Returns whether the cluster can add facts to an incident.
pub fn is_wanted(issue: &Issue) -> bool {
    let has_namespace = !issue.spec.resource.namespace.is_empty();
    (origin::is_from_alert(issue) || origin::is_declared(issue) || origin::is_reported(issue))
        && is_open(issue)
        && has_namespace
        && started_at(issue).is_some()
}

/// Returns the start of the first alert. The status has it without parsing the stored alerts.
fn started_at(issue: &Issue) -> Option<Timestamp> {
    issue.status.as_ref()?.detected_at
}

fn rollback(issue: &Issue, inspection: &Inspection, since: Timestamp) -> Option<Proposal> {
    let suspect = inspection.suspect.as_ref()?;
    let delay = match since.duration_since(suspect.time).as_mins() {
        0 => "less than a minute".into(),
        minutes => phrase!("{} min", minutes),
    };
    let reason = match origin::is_from_alert(issue) {
        true => phrase!(
            "The alert began {} after a rollout that changed the {}.",
            delay,
            suspect.subject
        ),
        false => phrase!(
            "The incident was reported {} after a rollout that changed the {}.",
            delay,
            suspect.subject
        ),
    };
    propose::rollback(&origin::problem(issue), suspect.earlier_revision, reason).map(Proposal::by_time_alone)
}
