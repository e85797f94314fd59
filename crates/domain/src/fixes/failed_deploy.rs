//! Takes the failed values from a deploy that anybody has repaired, with any tool.

use super::failed_values::{Experiment, has_secret};
use crate::incidents::{evidence::report::resource, record::status::outage};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{
    failed_value::{FailedIncident, FailedValue},
    incident::NUMBER_LABEL,
};
use opsdeck_diagnosis::{Blame, Change, Cluster, Finding, ResourceRef, Write, failed_fields, overlaps};
use opsdeck_fields::{FieldChange, reported_changes};
use opsdeck_resources::{Issue, Typed as _, moment};
use serde_json::Value;

/// A problem that was last seen this long before the next write has ended without it.
const MAX_REPAIR_DELAY: SignedDuration = SignedDuration::from_mins(2);

/// A write with the verdict `Failed` that a finding suspects.
#[derive(Debug)]
pub struct FailedDeploy {
    pub write: Write,
    /// Not masked, like the suspects.
    manifest: Value,
    suspects: Vec<Change>,
    has_evidence: bool,
    problem: ResourceRef,
    experiment: Experiment,
    seen_at: Timestamp,
}

/// The state after a later write has got the verdict `Healthy`.
#[derive(Clone, Copy, Debug)]
pub struct Recovery<'a> {
    pub manifest: &'a Value,
    /// The time of the first write after the failed one.
    pub replaced_at: Timestamp,
    pub incident: Option<&'a Issue>,
}

impl FailedDeploy {
    /// Returns None unless a finding suspects the write. `manifest` is the object after the write.
    pub fn new(
        write: &Write,
        manifest: Value,
        findings: &[Finding],
        cluster: &Cluster,
        now: Timestamp,
    ) -> Option<Self> {
        let is_blamed = |it: &Change| it.blame.is_some() && !it.protects && write.is_meant_by(it);
        // Everybody who may read the namespace gets the value, so it tells nothing of another one.
        let mut local = findings
            .iter()
            .filter(|it| it.resource.namespace == write.object.namespace);
        let finding = local.find(|it| it.is_relevant() && it.changes.iter().any(is_blamed))?;
        let mut evident: Vec<_> = finding.changes.iter().collect();
        evident.retain(|it| is_blamed(it) && it.blame == Some(Blame::Evidence));
        let written = cluster.observed_changes.iter().filter(|it| write.includes(it));
        let suspects =
            written.filter(|it| evident.is_empty() || evident.iter().any(|own| overlaps(&own.field, &it.field)));
        Some(Self {
            write: write.clone(),
            manifest,
            suspects: suspects.cloned().collect(),
            has_evidence: !evident.is_empty(),
            problem: finding.resource.clone(),
            experiment: Experiment::of(finding),
            seen_at: now,
        })
    }

    /// Returns the suspected values that the recovery has replaced.
    pub fn failed_value(&self, recovery: Recovery<'_>, cluster: &Cluster, now: Timestamp) -> Option<FailedValue> {
        if recovery.replaced_at.duration_since(self.seen_at) > MAX_REPAIR_DELAY {
            return None;
        }
        let object = &self.write.object;
        let mut patch = reported_changes(Vec::new(), &self.manifest, recovery.manifest);
        patch.retain(|change| self.is_repaired_by(change));
        let fields = failed_fields(object, &patch);
        if fields.is_empty() || has_secret(object, &fields, &cluster.credentials(&object.namespace)) {
            return None;
        }
        let (issue, in_effect) = (recovery.incident, recovery.replaced_at.duration_since(self.write.time));
        let duration = issue.and_then(|it| outage(it).duration()).unwrap_or(in_effect);
        Some(FailedValue {
            resource: resource(object),
            fields,
            problem: resource(&self.problem),
            cause: self.experiment.cause.clone(),
            affected: self.experiment.affected.clone(),
            incident: FailedIncident {
                name: issue.map(|it| it.name().into()).unwrap_or_default(),
                number: issue.and_then(|it| it.label(NUMBER_LABEL)).map(Into::into),
                outage_seconds: duration.as_secs(),
            },
            proven_at: moment::format(now),
        })
    }

    /// Without evidence against a value, only the return to the earlier one is an experiment.
    fn is_repaired_by(&self, change: &FieldChange) -> bool {
        let (field, present) = (
            opsdeck_fields::text(&change.path),
            change.to.as_ref().unwrap_or(&Value::Null),
        );
        let mut suspects = self.suspects.iter().filter(|it| overlaps(&it.field, &field));
        suspects.any(|it| self.has_evidence || it.earlier.as_ref() == Some(present))
    }
}
