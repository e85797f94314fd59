//! The actions of people and controllers on an incident.
//!
//! The audit log has all of them, and the Issue only the latest of each kind. The Issue still
//! counts, because an edit with kubectl has no audit event, audit events are pruned, and a team
//! cannot read those of an incident of which it has only a share.

use super::{Draft, end_of_second};
use crate::{
    access::audit::AuditAction,
    fixes::reported,
    incidents::record::{
        ending::Ending,
        incident::{Incident, PastAcknowledgement},
        state::Closure,
    },
    masking,
    storage::object::MANAGER,
};
use jiff::Timestamp;
use opsdeck_api::{
    Phrase,
    approval::voter,
    code_fix::CodeFixState,
    history::{CodeFixStep, EventActor, Happening, IncidentEvent, JoinedIncident, ModelStep, PostMortemStep},
};
use opsdeck_resources::{AuditEvent, Kind, StringMap, Typed as _, moment, phrases};
use std::mem::discriminant;

pub(super) fn add_own(draft: &mut Draft, incident: &Incident, audit: &[&AuditEvent]) {
    let mut own = Draft::default();
    // A deleted incident can have had the same name.
    let start = incident.outage.began_at.min(incident.created_at);
    let mut audit: Vec<_> = audit.iter().map(|event| (time(event), *event)).collect();
    audit.sort_by_key(|(at, _)| *at);
    for (at, event) in audit.into_iter().filter(|(at, _)| at.as_second() >= start.as_second()) {
        add_audited(&mut own, at, event);
    }
    add_unaudited(&mut own, incident);
    if let Some(closure) = incident.state.closure() {
        add_closure(&mut own, closure, incident.resolution.clone());
    }
    draft.0.append(&mut own.0);
}

/// Adds the moment at which an incident has joined, and what people had done about it.
pub(super) fn add_joined(draft: &mut Draft, incident: &Incident, audit: &[&AuditEvent]) {
    let mut own = Draft::default();
    add_own(&mut own, incident, audit);
    own.0
        .retain(|(_, event)| event.is_by_person() || event.kind == Happening::FixReported);
    if let Some(closure) = incident.state.closure() {
        own.add(closure.at, EventActor::OPSDECK, Happening::Joined);
    }
    for (_, event) in &mut own.0 {
        event.joined = Some(JoinedIncident {
            namespace: incident.namespace.clone(),
            name: incident.name.clone(),
            resource: incident.subject.clone(),
        });
    }
    draft.0.append(&mut own.0);
}

fn add_audited(draft: &mut Draft, at: Timestamp, event: &AuditEvent) {
    let spec = &event.spec;
    if let Some(report) = reported::describe(event) {
        draft.add(at, EventActor::external(""), Happening::FixReported).note = report;
        return;
    }
    let details = masking::details(&spec.details, &spec.actor);
    let is_about_issue = spec.resource.kind == Kind::Issue.as_str();
    let Some((kind, words)) = AuditAction::of(event).and_then(|action| happening(action, &details, is_about_issue))
    else {
        return;
    };
    let actor = match spec.actor.kind.as_str() {
        // The post-mortem copies the history, and its readers may not know the affected teams.
        _ if AuditAction::of(event).is_some_and(AuditAction::is_of_affected_team) => EventActor::person(""),
        "user" => EventActor::person(voter(&spec.actor.name)),
        _ if spec.actor.controller == MANAGER => EventActor::OPSDECK,
        _ => EventActor::external(""),
    };
    let words = phrases::of(event).get(details.get(words).map_or("", String::as_str));
    let is_routine = matches!(kind, Happening::Model { .. } | Happening::PostMortem { .. });
    add_with_words(draft, at, actor, kind, words).machinery = is_routine;
}

/// Returns the event for an audit action, and the key of the detail with the actor's words.
fn happening(action: AuditAction, details: &StringMap, is_about_issue: bool) -> Option<(Happening, &'static str)> {
    use AuditAction as A;
    let detail = |key: &str| details.get(key).cloned().unwrap_or_default();
    let model = |step| (Happening::Model { step }, "");
    let postmortem = |step, words| (Happening::PostMortem { step }, words);
    let code_fix = |step| {
        let run = detail("run").parse().unwrap_or_default();
        (Happening::CodeFix { step, run }, "")
    };
    Some(match action {
        A::IssueDeclared => (Happening::Declared, ""),
        A::IssueAcknowledged => (Happening::Acknowledged, ""),
        A::IssueUnacknowledged => (Happening::Unacknowledged, ""),
        A::IssueTeamAcknowledged => (Happening::TeamAcknowledged, ""),
        A::IssueTeamUnacknowledged => (Happening::TeamUnacknowledged, ""),
        A::IssueSnoozed => (Happening::Snoozed { until: detail("until") }, ""),
        A::IssueUnsnoozed => (Happening::Unsnoozed, ""),
        A::IssueAssigned => match detail("assignee") {
            assignee if assignee.is_empty() => (Happening::Unassigned, ""),
            assignee => (Happening::Assigned { assignee }, ""),
        },
        A::IssueCommented => (Happening::Commented, "text"),
        A::IssueResolved => (Happening::Resolved, "resolution"),
        A::IssueDismissed => (Happening::Dismissed, "resolution"),
        A::IssueReopened => (Happening::Reopened, "reason"),
        A::IssueEscalated => (Happening::Escalated, "reason"),
        A::IssueContained => (Happening::Contained, "required_action"),
        A::IssueCauseChanged => {
            let (from, to) = (detail("from"), detail("to"));
            (Happening::CauseChanged { from, to }, "")
        }
        A::IssueCorrected if details.contains_key("confirmsFinding") => (Happening::Confirmed, "cause"),
        // The verdict that has removed the cause has an event of its own.
        A::IssueCorrected if details.contains_key("formerCause") => return None,
        A::IssueCorrected => {
            let severity = details.get("severity").cloned();
            (Happening::Corrected { severity }, "cause")
        }
        A::ExplanationRequested => model(ModelStep::ExplanationRequested),
        A::InvestigationStarted => model(ModelStep::InvestigationStarted),
        A::InvestigationStopped => model(ModelStep::InvestigationStopped),
        A::InvestigationEnded => model(ModelStep::InvestigationEnded),
        A::FindingRejected => model(ModelStep::FindingRejected),
        A::FindingVerdictWithdrawn => model(ModelStep::VerdictWithdrawn),
        // A confirmation is also a correction, which has the cause.
        A::FindingConfirmed => return None,
        A::CodeFixStarted => code_fix(CodeFixStep::Started),
        A::CodeFixStopped => code_fix(CodeFixStep::Stopped),
        A::CodeFixFinished => code_fix(match serde_json::from_value(detail("state").into()) {
            Ok(CodeFixState::Ready) => CodeFixStep::Ready,
            Ok(CodeFixState::NoChange) => CodeFixStep::NoChange,
            Ok(CodeFixState::Refused) => CodeFixStep::Refused,
            _ => CodeFixStep::Failed,
        }),
        A::CodeFixApproved => code_fix(CodeFixStep::Approved),
        A::CodeFixDiscarded => code_fix(CodeFixStep::Discarded),
        A::PostMortemEdited => postmortem(PostMortemStep::Edited, ""),
        A::PostMortemReviewed => postmortem(PostMortemStep::Reviewed, "notes"),
        A::PostMortemClosed => postmortem(PostMortemStep::Closed, "notes"),
        A::PostMortemRated => postmortem(PostMortemStep::Rated, "comments"),
        A::HumanActionAcknowledged => postmortem(PostMortemStep::ActionAcknowledged, "note"),
        // The issue of a follow-up changes the post-mortem.
        A::TrackerIssueOpened if !is_about_issue => postmortem(PostMortemStep::Edited, ""),
        // These events come from the fix, the reminders, the tracker's record and the post-mortem.
        A::ApprovalVoted
        | A::EscalationLevelReached
        | A::SlaBreached
        | A::TrackerIssueRequested
        | A::TrackerIssueOpened
        | A::TrackerIssueFailed
        | A::TrackerIssueUpdated
        | A::PullRequestLinked
        | A::CodeFixPublished
        | A::PostMortemCreated
        | A::PostMortemUpdated => return None,
        // These actions concern no incident.
        A::RunbookCreated
        | A::RunbookUpdated
        | A::RunbookDeleted
        | A::InstanceReprobed
        | A::InstanceApplied
        | A::NotificationPolicyEnabled
        | A::NotificationPolicyDisabled => return None,
    })
}

fn add_unaudited(draft: &mut Draft, incident: &Incident) {
    let audited: Vec<_> = draft
        .0
        .iter()
        .map(|(at, event)| (at.as_second(), discriminant(&event.kind)))
        .collect();
    let mut add = |at: Option<Timestamp>, by: Option<&str>, kind: Happening, words: &str| {
        if let Some(at) = at
            && !audited.contains(&(at.as_second(), discriminant(&kind)))
        {
            add_with_words(
                draft,
                at,
                EventActor::person(voter(by.unwrap_or_default())),
                kind,
                words.into(),
            );
        }
    };
    let responses = &incident.responses;
    if incident.is_declared {
        add(Some(incident.outage.began_at), None, Happening::Declared, "");
    }
    for PastAcknowledgement { act, is_removal } in &responses.past_acknowledgements {
        let kind = if *is_removal {
            Happening::Unacknowledged
        } else {
            Happening::Acknowledged
        };
        add(act.at, act.by.as_deref(), kind, "");
    }
    if let Some(assignment) = &responses.assignment {
        let (act, assignee) = (&assignment.act, assignment.to.clone());
        add(act.at, act.by.as_deref(), Happening::Assigned { assignee }, "");
    }
    for comment in &responses.comments {
        add(
            moment::parse(&comment.at),
            Some(&comment.by),
            Happening::Commented,
            &comment.text,
        );
    }
    if let Some(correction) = &responses.correction {
        let (at, cause) = (moment::parse(&correction.at), correction.cause.as_deref());
        let severity = correction.severity.clone();
        // The record of a confirmation keeps the severity of an earlier correction.
        let kind = if correction.confirms_finding && severity.is_none() {
            Happening::Confirmed
        } else {
            Happening::Corrected { severity }
        };
        if !at.is_some_and(|at| audited.contains(&(at.as_second(), discriminant(&Happening::Confirmed)))) {
            add(at, Some(&correction.by), kind, cause.unwrap_or_default());
        }
    }
    if let Some(reopening) = &responses.reopening {
        add(
            reopening.at,
            Some(&reopening.by),
            Happening::Reopened,
            &reopening.reason,
        );
    }
}

/// Adds the present ending, unless the audit log ends with one. Their times can differ.
fn add_closure(draft: &mut Draft, closure: &Closure, resolution: Phrase) {
    let is_about_state =
        |kind: &Happening| matches!(kind, Happening::Resolved | Happening::Dismissed | Happening::Reopened);
    let changes = draft.0.iter().filter(|(_, event)| is_about_state(&event.kind));
    let last = changes.max_by_key(|(at, _)| *at);
    if last.is_some_and(|(_, event)| event.kind != Happening::Reopened) {
        return;
    }
    let (actor, kind) = match closure.ending {
        None => (EventActor::external(""), Happening::Failed),
        Some(Ending::External) => (
            EventActor::external(closure.by.clone().unwrap_or_default()),
            Happening::Resolved,
        ),
        Some(ending @ (Ending::Manual | Ending::Dismissed)) => {
            let actor = EventActor::person(voter(closure.by.as_deref().unwrap_or_default()));
            let kind = if ending == Ending::Manual {
                Happening::Resolved
            } else {
                Happening::Dismissed
            };
            (actor, kind)
        }
        Some(_) => (EventActor::OPSDECK, Happening::Resolved),
    };
    add_with_words(draft, end_of_second(closure.at), actor, kind, resolution);
}

/// Only the words of a controller are translated, and limited to the reader's namespaces.
fn add_with_words(
    draft: &mut Draft,
    at: Timestamp,
    actor: EventActor,
    kind: Happening,
    words: Phrase,
) -> &mut IncidentEvent {
    let event = draft.add(at, actor, kind);
    if !event.is_by_person() {
        event.detail = words;
    } else if words != opsdeck_api::incident::DEFAULT_RESOLUTION {
        event.note = words.into();
    }
    event
}

/// Takes the fraction of the second from the name, `audit-<nanoseconds>-<suffix>`.
pub(super) fn time(event: &AuditEvent) -> Timestamp {
    let stored = event.spec.timestamp.as_ref().and_then(|text| text.parse());
    let at = stored.unwrap_or_else(|| event.created_or_zero());
    let nanoseconds = event
        .name()
        .split('-')
        .nth(1)
        .and_then(|digits| digits.parse::<i64>().ok());
    match nanoseconds.and_then(|count| Timestamp::from_nanosecond(count.into()).ok()) {
        Some(exact) if exact.as_second() == at.as_second() => exact,
        _ => at,
    }
}
