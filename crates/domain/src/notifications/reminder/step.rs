//! Decides the next write of an incident's record.

use super::{Policies, RECORD, ReminderRecord};
use crate::{
    access::audit::AuditAction,
    incidents::lifecycle::imported::is_unconfirmed,
    notifications::reminder::{escalation, sla},
    storage::{
        imported, object,
        planned_write::{PlannedWrite, annotations_patch},
        stored::keys::REMINDERS,
    },
};
use jiff::Timestamp;
use opsdeck_resources::{ApprovalRequest, Issue, RemediationPlan, StringMap, Verb};
use serde_json::json;

#[derive(Clone, Copy, Debug)]
pub struct Inputs<'a> {
    pub policies: &'a Policies,
    /// The approval requests of the incident.
    pub requests: &'a [&'a ApprovalRequest],
    /// The plans of the incident.
    pub plans: &'a [&'a RemediationPlan],
    /// The result of [`joined`](crate::incidents::record::responses::joined).
    pub joined: &'a [&'a Issue],
    /// The start of this replica, or the last time at which the ChatCLI operator did this work.
    pub responsible_since: Timestamp,
    /// The end of the silence that covers the incident.
    pub silenced_until: Option<Timestamp>,
    pub now: Timestamp,
}

#[derive(Debug, Default)]
pub struct Step {
    /// None if the record is up to date.
    pub record: Option<ReminderRecord>,
    /// Stores `record`. None also if the record is too large.
    pub write: Option<PlannedWrite>,
    /// None if the write needs no audit event.
    pub audit: Option<AuditAction>,
    /// The next time at which the record changes by itself.
    pub due: Option<Timestamp>,
}

/// The result of a rule, apart from its changes of the record.
#[derive(Debug, Default)]
pub(crate) struct Outcome {
    pub audit: Option<(AuditAction, StringMap)>,
    pub due: Option<Timestamp>,
}

/// Call it again after the write: a write has one audit event at most, so further ones can follow.
pub fn next_step(issue: &Issue, inputs: &Inputs<'_>) -> Step {
    // Opsdeck opens an incident with several writes, which must not conflict with this one.
    let is_incomplete = object::is_managed(issue) && issue.status.is_none();
    if is_unconfirmed(issue) || is_incomplete {
        return Step::default();
    }
    let Ok(stored) = RECORD.read(issue).map(Option::unwrap_or_default) else {
        return Step::default();
    };
    let mut record = stored.clone();
    let mut outcome = Outcome::default();
    // The time between an export and its import is nobody's delay.
    if !imported::is_copy(issue) {
        outcome = sla::judge(&mut record, issue, inputs);
    }
    if outcome.audit.is_none() {
        let preferred = sla::escalation_after_breach(&record, inputs.policies);
        let policy = inputs.policies.escalation_for(issue.into(), preferred);
        let Outcome { audit, due } = escalation::advance(&mut record, issue, policy, inputs);
        let due = outcome.due.into_iter().chain(due).min();
        outcome = Outcome { audit, due };
    }
    let (audit, details) = outcome.audit.unzip();
    if record == stored {
        return Step {
            due: outcome.due,
            ..Step::default()
        };
    }
    record.counts.retain(|count| count.is_waiting(inputs.policies));
    let text = RECORD.write_shrinking(issue, &mut record, ReminderRecord::remove_replaced);
    let write = text.ok().map(|text| {
        let mut annotations = json!({ REMINDERS: text });
        let of_escalation = record.escalation.iter().flat_map(escalation::Escalation::annotations);
        for (key, value) in of_escalation.chain(record.sla.iter().flat_map(sla::Judgement::annotations)) {
            annotations[key] = value.into();
        }
        PlannedWrite {
            details: details.unwrap_or_default(),
            ..PlannedWrite::new(Verb::Patch(annotations_patch(annotations)))
        }
    });
    Step {
        record: Some(record),
        write,
        audit,
        due: outcome.due,
    }
}
