//! Takes from a proven fix which values have broken a workload, and which have repaired it.

use super::{FixRecord, FixState, Plan, incident::Incident};
use crate::{
    incidents::{
        evidence::{
            findings::{mask_changes, without_secrets},
            report::resource,
        },
        record::status::outage,
    },
    masking::Credentials,
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{
    failed_value::{FailedField, FailedIncident, FailedValue},
    incident::NUMBER_LABEL,
};
use opsdeck_diagnosis::{Blame, Change, Cluster, Finding, ResourceRef, failed_fields, repair_of};
use opsdeck_remediation::Request;
use opsdeck_resources::{Issue, Typed as _, moment};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::sync::Arc;

/// Shorter than the day after which a value is forgotten, so that none is learned twice.
const LEARNING_TIME: SignedDuration = SignedDuration::from_hours(12);
const MAX_AFFECTED: usize = 10;

/// The problem before a fix that rests on more than the time of a change.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct Experiment {
    pub cause: String,
    /// The names of the workloads of the same namespace that fail, too.
    pub affected: Vec<String>,
}

/// The failed values of one object.
#[derive(Clone, Debug)]
pub struct Lesson {
    pub object: ResourceRef,
    /// A later object of the same name can belong to somebody else.
    pub uid: String,
    pub value: FailedValue,
}

impl Incident<'_> {
    /// Returns None if a recovery would not show that the replaced values were at fault.
    pub(super) fn experiment(&self, record: &FixRecord) -> Option<Experiment> {
        let (finding, proposal) = (self.finding()?, &record.proposal);
        let is_blamed = |it: &Change| it.resource == proposal.target && it.blame == Some(Blame::Evidence);
        let has_evidence = match self.proposal_of_rules(record) {
            Some(own) => !own.is_by_time_alone,
            None => finding.changes.iter().any(is_blamed),
        };
        if !has_evidence || proposal.undoes.is_some() || record.is_containment() {
            return None;
        }
        Some(Experiment::of(finding))
    }
}

impl Experiment {
    pub(super) fn of(finding: &Finding) -> Self {
        let others = (finding.affected.iter())
            .filter(|it| it.namespace == finding.resource.namespace && it.name != finding.resource.name);
        let mut affected: Vec<_> = others.map(|it| it.name.clone()).take(MAX_AFFECTED).collect();
        affected.sort();
        affected.dedup();
        let cause = finding.cause.name().into();
        Self { cause, affected }
    }
}

/// Returns what a recently proven fix has shown. `issue` is the incident of the plan.
pub fn lesson(plan: &Plan, issue: &Issue, cluster: &Cluster, now: Timestamp) -> Option<Lesson> {
    let record = &plan.record;
    let (experiment, fix, proven_at) = (record.experiment.as_ref()?, record.fix()?, record.ended_at()?);
    let (problem, namespace) = (&record.incident.problem, plan.object.namespace());
    // Everybody who may read the namespace gets the value, so it tells nothing of another one.
    let is_local = problem.namespace == namespace && !record.is_outside();
    let is_recent = now.duration_since(proven_at) < LEARNING_TIME;
    let is_own_issue = issue.metadata.uid.as_ref() == Some(&record.incident.uid);
    if record.state() != FixState::Fixed || !is_recent || !is_local || !is_own_issue {
        return None;
    }
    let mut patches = fix.operations.iter().filter_map(|operation| {
        let (Request::Patch { fields }, target) = (&operation.request, &operation.object) else {
            return None;
        };
        let object = ResourceRef::new(&target.kind, &target.namespace, &target.name).in_api(&target.api_version);
        let fields = failed_fields(&object, fields);
        (!fields.is_empty() && object.namespace == namespace).then(|| (object, fields, operation.uid.clone()))
    });
    let (object, fields, uid) = patches.next()?;
    let credentials = cluster.credentials(namespace).and(&fix.credentials);
    // With several objects, or without one of its values, the experiment proves nothing.
    if patches.next().is_some() || has_secret(&object, &fields, &credentials) {
        return None;
    }
    let outage = outage(issue);
    let duration = outage.duration().unwrap_or(proven_at.duration_since(outage.began_at));
    let value = FailedValue {
        resource: resource(&object),
        fields,
        problem: resource(problem),
        cause: experiment.cause.clone(),
        affected: experiment.affected.clone(),
        incident: FailedIncident {
            name: issue.name().into(),
            number: issue.label(NUMBER_LABEL).map(Into::into),
            outage_seconds: duration.as_secs(),
        },
        proven_at: moment::format(proven_at),
    };
    Some(Lesson { object, uid, value })
}

/// Returns whether masking would change any of the values.
pub fn has_secret(object: &ResourceRef, fields: &[FailedField], credentials: &Arc<Credentials>) -> bool {
    fields.iter().any(|field| {
        let repair = repair_of(object, field);
        let mut masked = [without_secrets(&repair)];
        let in_files = Credentials::of_files(repair.from.iter().chain(&repair.to).map(String::as_str));
        let credentials = mask_changes(&mut masked, credentials.clone().and(&in_files));
        // The text of a change leaves out parts of a structure, such as the variables of a
        // container.
        let hides_secret = |value: &Value| {
            let mut masked = value.clone();
            credentials.mask_json(&mut masked);
            masked != *value
        };
        masked[0] != repair || hides_secret(&field.failed) || hides_secret(&field.repaired)
    })
}
