//! Decides which incidents get a post-mortem, and returns the writes that store it.

use super::{
    content::{self, Facts},
    picture, status_write, story,
};
use crate::{
    access::{audit::AuditAction, visibility::Visibility},
    fixes::{self, FixState},
    history,
    incidents::record::{
        correction,
        ending::{Ending, is_discarded},
    },
    shares::AnyIncident,
    storage::{
        object::{MANAGED_BY_LABEL, MANAGER, annotate, is_managed},
        planned_write::PlannedWrite,
    },
};
use jiff::Timestamp;
use opsdeck_api::history::{Happening, IncidentEvent};
use opsdeck_resources::{
    ActionType, Address, Change, Kind, PostMortem, RemediationPlan, Severity, Typed as _, Verb, moment,
};
use serde_json::json;

/// Annotation with the [`edition`] that a post-mortem describes. On the Issue, it keeps a deleted
/// post-mortem from being written again.
const EDITION: &str = "opsdeck.io/post-mortem";

/// Limit of Kubernetes for the names of objects.
const MAX_NAME_LENGTH: usize = 253;

/// One write. Each can be repeated by another replica.
#[derive(Clone, Debug)]
pub enum PostMortemWrite {
    /// Creates the post-mortem, or notes on the Issue that it is written.
    Plain(Change),
    /// Stores the content, with an audit event.
    Content(AuditAction, PlannedWrite),
}

/// Returns the name of the post-mortem of an incident.
pub fn name(incident: AnyIncident<'_>) -> String {
    // The name of a share has an underscore, which Kubernetes refuses.
    let name = format!("pm-{}", incident.name().replace('_', "-"));
    name.chars().take(MAX_NAME_LENGTH).collect()
}

/// Returns the time at which a resolved incident has ended.
pub fn resolved_at(incident: AnyIncident<'_>) -> Option<Timestamp> {
    incident.ending().and(incident.closed_at())
}

/// Returns the next write for an incident, or None if its post-mortem is current or not needed.
///
/// `stored` is the post-mortem of the incident. Incidents that ended before `since` get none.
pub fn next_write(
    facts: &Facts<'_>,
    stored: Option<&PostMortem>,
    since: Timestamp,
    now: Timestamp,
) -> Option<PostMortemWrite> {
    next_edition(facts, stored, since, now)
        .or_else(|| add_later_actions(facts, stored.filter(|stored| is_managed(*stored))?))
}

/// Returns whether a fix runs. The problem is often gone before the verification of its fix ends.
pub fn waits_for_fix(facts: &Facts<'_>) -> bool {
    let mut states = facts.applied_plans().map(|(plan, _)| fixes::state(plan));
    states.any(|state| matches!(state, FixState::Applying | FixState::Verifying | FixState::Undoing))
}

/// Adds what people have done since the last edition, such as a comment. It replaces no text.
fn add_later_actions(facts: &Facts<'_>, postmortem: &PostMortem) -> Option<PostMortemWrite> {
    let events = story::events(postmortem);
    // The actions that a full record has left out would count as new ones.
    let is_full = events
        .iter()
        .any(|event| matches!(event.kind, Happening::Omitted { .. }));
    let last = events.last().map(|event| &event.at);
    let mut news = present_events(facts);
    news.retain(|event| {
        let is_known =
            events.iter().any(|stored| story::is_same(stored, event)) || (is_full && Some(&event.at) <= last);
        event.is_by_person() && !is_known
    });
    if news.is_empty() {
        return None;
    }
    let write = story::append(postmortem, news).ok()?;
    Some(PostMortemWrite::Content(AuditAction::PostMortemUpdated, write))
}

/// Returns the events that a post-mortem tells of. A team learns that a node was drained, but the
/// reasons of the votes are for those who may see that fix.
fn present_events(facts: &Facts<'_>) -> Vec<IncidentEvent> {
    let is_visible = |plan: &RemediationPlan| {
        let subject = fixes::outline(plan).map_or(Visibility::namespace(plan.namespace()), |fix| fix.visibility());
        subject.with_actions(&plan.spec.actions).is_in(&facts.sources.scope)
    };
    let mut events = history::events(&facts.sources);
    events.retain(story::is_told);
    for event in &mut events {
        if plan_of(event, facts).is_some_and(|plan| !is_visible(plan)) {
            event.note.clear();
        }
    }
    events
}

fn plan_of<'a>(event: &IncidentEvent, facts: &Facts<'a>) -> Option<&'a RemediationPlan> {
    let Happening::Fix { fix, .. } = &event.kind else {
        return None;
    };
    let mut plans = facts.sources.plans.iter().copied();
    plans.find(|plan| plan.name() == fix.name && plan.namespace() == fix.namespace)
}

/// Retention can delete the fix of a member or of a joined incident before the incident.
fn is_of_deleted_fix(event: &IncidentEvent, facts: &Facts<'_>) -> bool {
    matches!(event.kind, Happening::Fix { .. }) && plan_of(event, facts).is_none()
}

/// Returns the present events, and the stored ones whose audit events or fixes are deleted.
fn all_events(facts: &Facts<'_>, postmortem: &PostMortem) -> Vec<IncidentEvent> {
    let mut events = present_events(facts);
    let mut earlier = story::events(postmortem);
    earlier.retain(|stored| stored.is_by_person() || is_of_deleted_fix(stored, facts));
    earlier.retain(|stored| !events.iter().any(|event| story::is_same(stored, event)));
    events.append(&mut earlier);
    events.sort_by(|a, b| a.at.cmp(&b.at));
    events
}

fn next_edition(
    facts: &Facts<'_>,
    stored: Option<&PostMortem>,
    since: Timestamp,
    now: Timestamp,
) -> Option<PostMortemWrite> {
    let (incident, issue) = (facts.sources.incident, facts.sources.incident.stored());
    let is_discarded = incident.source_issue().is_some_and(is_discarded);
    let resolved_at = resolved_at(incident).filter(|at| *at >= since && !is_discarded)?;
    let is_repaired = facts.applied_plans().any(|(plan, _)| {
        let changes_something = (plan.spec.actions.iter()).any(|action| action.action != ActionType::ExecDiagnostic);
        fixes::state(plan) == FixState::Fixed && changes_something
    });
    // The severity of a share counts only its own workloads, so it is often below that of its cause.
    let severity = incident.severity();
    let is_severe = *severity == Severity::Critical || (issue.is_none() && *severity == Severity::High);
    let is_needed = is_severe || is_repaired || stored.is_some();
    let edition = edition(facts, resolved_at);
    let is_noted = issue.is_some_and(|issue| issue.annotation(EDITION) == Some(&edition));
    if waits_for_fix(facts) || !is_needed || is_noted {
        return None;
    }
    let Some(postmortem) = stored else {
        return Some(PostMortemWrite::Plain(create(incident)));
    };
    if !is_managed(postmortem) {
        return None;
    }
    // With fewer fixes, another edition of the same resolution would know less.
    let stored_events = story::events(postmortem);
    let is_same_resolution = |stored: &str| stored.starts_with(&moment::format(resolved_at));
    if postmortem.annotation(EDITION).is_some_and(is_same_resolution)
        && stored_events.iter().any(|event| is_of_deleted_fix(event, facts))
    {
        return None;
    }
    let is_written = postmortem.annotation(EDITION) == Some(&edition);
    let mut annotations = json!({ EDITION: edition });
    if is_written {
        return issue.map(|issue| PostMortemWrite::Plain(annotate(issue, annotations)));
    }
    // The review, the feedback and the edits of people stay.
    let events = all_events(facts, postmortem);
    let (mut status, sentences) = content::status(facts, &events, postmortem, now);
    if let Ok((record, timeline)) = story::store(postmortem, events, &sentences) {
        (annotations[story::RECORD.key], status["timeline"]) = (record.into(), json!(timeline));
    }
    let write = status_write(postmortem, status);
    (annotations[content::TITLE], annotations[content::CLUSTER]) =
        (content::title(incident).into(), facts.cluster.into());
    if let Some(text) = picture::of(facts).and_then(|it| picture::RECORD.write(postmortem, &it).ok()) {
        annotations[picture::RECORD.key] = text.into();
    }
    let action = match postmortem.annotation(EDITION) {
        Some(_) => AuditAction::PostMortemUpdated,
        None => AuditAction::PostMortemCreated,
    };
    Some(PostMortemWrite::Content(action, write.with_annotations(annotations)))
}

/// Changes when a reopened incident ends again, when its fix is undone, and when a person names
/// its cause afterwards.
fn edition(facts: &Facts<'_>, resolved_at: Timestamp) -> String {
    // The plan of an undo ends before its fix is marked as undone.
    let undone_fixes = facts
        .applied_records()
        .filter(|fix| fix.is_attempt() && fix.state() == FixState::Undone);
    let undone = "/undone".repeat(undone_fixes.count());
    let stated = (facts.sources.incident.source_issue())
        .and_then(correction::of)
        .filter(|it| it.cause.is_some() && moment::parse(&it.at) >= Some(resolved_at));
    let stated = stated.map(|it| format!("/{}", it.at)).unwrap_or_default();
    // On a cluster, the name of the person arrives with a second write.
    let is_unnamed = facts.sources.incident.state().closure().is_some_and(|closure| {
        matches!(closure.ending, Some(Ending::Manual | Ending::Dismissed)) && closure.by.is_none()
    });
    let unnamed = if is_unnamed { "/unnamed" } else { "" };
    format!(
        "{}/{}{undone}{stated}{unnamed}",
        moment::format(resolved_at),
        facts.applied_plans().count()
    )
}

fn create(incident: AnyIncident<'_>) -> Change {
    let manifest = json!({
        "metadata": {"labels": {MANAGED_BY_LABEL: MANAGER}},
        "spec": {"issueRef": {"name": incident.name()}, "resource": incident.subject(), "severity": incident.severity()},
    });
    let address = Address::new(Kind::PostMortem, incident.namespace(), name(incident));
    Change::unconditional(address, Verb::Create(manifest))
}
