//! The writes of the transitions that a finding causes.

use super::{
    IncidentWrite, closing,
    faults::{self, Fault},
    insights::{insight_address, update_insight},
    matching::is_unverifiable,
    succession,
};
use crate::{
    access::audit::AuditAction,
    formats::text::shorten,
    incidents::{
        evidence::{
            measure, members,
            observation::{Observation, StoredIncidents},
            signals::risk_score,
        },
        lifecycle::{adoption, manifest, recovery},
        record::{
            annotations::{self, Edit, cause_changed_at},
            changes, correction, ending, impact, origin, owners, status,
        },
    },
    storage::{object::conditional, planned_write::PlannedWrite},
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::Phrase;
use opsdeck_diagnosis::{Cluster, Finding};
use opsdeck_resources::{Change, Issue, IssueState, Severity, Typed as _, Verb, issue::CAUSE_LABEL};
use serde_json::{Value, json};
use std::{collections::BTreeSet, sync::Arc};

/// Limits the writes and audit events of a problem that alternates between two causes.
const MIN_CAUSE_TIME: SignedDuration = SignedDuration::from_mins(1);
const MAX_FIRST_CAUSE_CHARS: usize = 500;

/// The incident that a new one follows.
#[derive(Clone, Copy)]
pub(super) enum Previous<'a> {
    None,
    /// The last incident of the same problem.
    Ended(&'a Issue),
    /// The incident of an earlier fault, from which the workload has not recovered.
    Replaced(&'a Issue),
}

/// Returns the write that opens an incident. It has the cause, because a slow API server delays
/// the report.
pub(super) fn open(
    finding: &Finding,
    previous: Previous<'_>,
    owner: Option<&str>,
    stored: &StoredIncidents<'_>,
    cluster: &Cluster,
) -> Change {
    let edit = Edit::new()
        .first_cause(&shorten(&finding.detail, MAX_FIRST_CAUSE_CHARS))
        .own_cause(finding.has_own_cause);
    let (previous, edit) = match previous {
        Previous::None => (None, edit),
        Previous::Ended(issue) if faults::compare(issue, finding, stored) == Fault::Same => {
            (Some(issue), edit.same_fault_as(issue.name()))
        }
        Previous::Ended(issue) => (Some(issue), edit),
        Previous::Replaced(issue) => (Some(issue), edit.replaces(issue.name())),
    };
    let mut change = manifest::create(finding, previous, stored, cluster);
    if let Verb::Create(manifest) = &mut change.verb {
        edit.add_to(manifest);
        if let Some(owner) = owner {
            manifest["metadata"]["labels"][owners::ISSUE_LABEL] = owner.into();
        }
    }
    change
}

/// Returns the write that removes the end of an earlier outage, if the incident has one.
pub(super) fn relapse(issue: &Issue, since: Option<Timestamp>, now: Timestamp) -> Option<Change> {
    annotations::has_end(issue).then(|| recovery::relapse(issue, since, now).write(issue))
}

/// Returns the next writes for an open incident with a finding.
pub(super) fn update(
    issue: &Issue,
    finding: &Finding,
    stored: &StoredIncidents<'_>,
    observation: Observation<'_>,
) -> Option<Change> {
    let now = observation.time;
    if issue.status.as_ref().is_none_or(|status| status.detected_at.is_none()) {
        // The restarts of a pod also count those of its earlier crash loops.
        let earlier = (stored.issues.iter().copied()).filter(|other| {
            (other.namespace(), &other.spec.resource) == (issue.namespace(), &issue.spec.resource)
                && origin::cause(other) == origin::cause(issue)
        });
        let last_recovery = earlier.filter_map(annotations::gone_at).max();
        let since = succession::began_at(issue, finding, stored).filter(|since| Some(*since) >= last_recovery);
        return Some(conditional(
            issue,
            status::detected(issue, since.unwrap_or(now).min(now)),
        ));
    }
    let reset = ending::reset(issue, now).map(|verb| conditional(issue, verb));
    if let Some(write) = reset.or_else(|| relapse(issue, finding.since, now)) {
        return Some(write);
    }
    // Before the annotations, which a full Issue refuses.
    if is_more_severe(finding, issue) {
        let spec = severity_fields(finding);
        return Some(conditional(issue, Verb::Patch(json!({ "spec": spec }))));
    }
    if let Some(title) = new_title(issue, finding, stored) {
        let mut patch = json!({});
        manifest::set_title(&mut patch, &title);
        return Some(conditional(issue, Verb::Patch(patch)));
    }
    if let Some(changes) = changes::updated(issue, &finding.changes) {
        return Some(Edit::new().record(&changes::RECORD, Some(changes)).write(issue));
    }
    if is_unverifiable(issue, observation) {
        return Some(Edit::new().found_indirectly().write(issue));
    }
    update_insight(issue, finding, stored, observation).or_else(|| {
        // The series of a finding can be unknown when its incident opens.
        let lacks_measure = finding.cause.is_measured() && annotations::measure(issue).is_none();
        let measure = lacks_measure.then(|| measure::annotation(finding, observation.cluster))??;
        Some(Edit::new().measure(Some(measure)).write(issue))
    })
}

/// Returns the next title of a shared incident. It follows the spread of the outage but not the
/// recovery, so that a resolved incident tells its whole extent.
fn new_title(issue: &Issue, finding: &Finding, stored: &StoredIncidents<'_>) -> Option<Phrase> {
    let title = manifest::description(finding);
    if !finding.resource.has_parts() || title == issue.spec.description {
        return None;
    }
    let known = members::as_written((stored.insight_at)(&insight_address(issue)));
    if members::common_image(&known).is_some() && members::affected(issue, finding).len() < known.len() {
        return None;
    }
    let failing: BTreeSet<_> = finding.foreign_objects().map(|it| &it.namespace).collect();
    let reached = impact::Impact::of(issue).spread.unwrap_or_default().namespaces;
    (failing.len() >= reached.len()).then_some(title)
}

pub(super) fn is_more_severe(finding: &Finding, issue: &Issue) -> bool {
    correction::is_worse(&finding.severity.name().into(), issue)
}

pub(super) fn severity_fields(finding: &Finding) -> Value {
    let severity = Severity::from(finding.severity.name());
    json!({"severity": severity, "riskScore": risk_score(&severity)})
}

/// Lets an incident continue with another cause, so that one outage is counted once.
pub(super) fn change_cause(issue: &Issue, finding: &Finding, observation: Observation<'_>) -> Option<IncidentWrite> {
    let now = observation.time;
    if cause_changed_at(issue).is_some_and(|changed_at| now.duration_since(changed_at) < MIN_CAUSE_TIME) {
        return None;
    }
    let mut patch = manifest::cause_fields(finding);
    adoption::complete(&mut patch, issue, finding);
    let mut edit = Edit::new()
        .cause_changed(now)
        .measure(measure::annotation(finding, observation.cluster))
        .record(&changes::RECORD, None);
    // A snooze or acknowledgement must not hide a later problem than the person has seen.
    if adoption::is_reported_before(issue, finding) {
        edit = edit.without_acknowledgement().without_snooze();
    }
    edit.add_to(&mut patch);
    let plan = PlannedWrite::new(Verb::Patch(patch))
        .with_audit_detail("from", issue.label(CAUSE_LABEL).unwrap_or_default())
        .with_audit_detail("to", finding.cause.name());
    let action = AuditAction::IssueCauseChanged;
    Some(IncidentWrite::Transition(Arc::new(issue.clone()), action, plan))
}

pub(super) fn reopen(issue: &Issue, finding: &Finding, now: Timestamp) -> IncidentWrite {
    let mut edit = recovery::relapse(issue, finding.since, now);
    let reason = if closing::is_outgrown(issue) {
        edit = edit.outgrown_closing(None);
        "the problem has become worse"
    } else {
        "the problem has returned"
    };
    let plan = status::reopened(issue, &IssueState::Detected, reason, now);
    let plan = plan.followed_by(edit.patch());
    IncidentWrite::Transition(Arc::new(issue.clone()), AuditAction::IssueReopened, plan)
}
