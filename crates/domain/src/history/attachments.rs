//! The events of the documents about an incident: analyses, its tracker issue and its post-mortem.

use super::{Draft, Sources, end_of_second};
use crate::{incidents::record::incident::Incident, storage::object::is_managed};
use opsdeck_api::{
    history::{EventActor, Happening, PostMortemStep},
    insight::{RULES_PROVIDER, stores_run},
    tracker::{TrackedFix, TrackedStage, TrackerIssue},
};
use opsdeck_resources::{Typed as _, moment};

/// The types in the timeline of the ChatCLI operator that no other object has.
const OPERATOR_ENTRIES: [&str; 3] = ["action_executed", "action_failed", "verified"];

pub(super) fn add_analyses(draft: &mut Draft, sources: &Sources<'_>) {
    for insight in &sources.insights {
        let (at, model) = match insight.spec.provider.as_str() {
            // The diagnosis updates its insight, so only the creation has a fixed time.
            RULES_PROVIDER if sources.incident.is_diagnosed() => (insight.created(), None),
            provider if provider == RULES_PROVIDER || stores_run(provider) => continue,
            _ => {
                let at = insight.status.as_ref().and_then(|status| status.generated_at);
                (at, Some(insight.spec.model.clone()))
            }
        };
        if let Some(at) = at {
            draft
                .add(at, EventActor::OPSDECK, Happening::Analyzed { model })
                .machinery = true;
        }
    }
}

pub(super) fn add_tracker_issue(draft: &mut Draft, issue: Option<&TrackerIssue>) {
    let Some(issue) = issue else { return };
    if let Some(at) = moment::parse(&issue.opened_at) {
        let (number, url) = (issue.number, issue.url.clone());
        draft.add(
            end_of_second(at),
            EventActor::person(&issue.opened_by),
            Happening::IssueOpened { number, url },
        );
    }
    if let Some(at) = issue.closed_at.as_deref().and_then(moment::parse) {
        let (number, url) = (issue.number, issue.url.clone());
        draft.add(
            end_of_second(at),
            EventActor::external(""),
            Happening::IssueClosed { number, url },
        );
    }
    if let Some(fix) = &issue.fix {
        add_pull_request(draft, fix);
    }
}

fn add_pull_request(draft: &mut Draft, fix: &TrackedFix) {
    for (stage, at, actor) in [
        (
            TrackedStage::Linked,
            Some(&fix.linked_at),
            EventActor::person(&fix.linked_by),
        ),
        (TrackedStage::Merged, fix.merged_at.as_ref(), EventActor::external("")),
        (
            TrackedStage::Deployed,
            fix.deployed_at.as_ref(),
            EventActor::external(""),
        ),
        (fix.stage, fix.ended_at.as_ref(), EventActor::OPSDECK),
    ] {
        let Some(at) = at.and_then(|at| moment::parse(at)) else {
            continue;
        };
        let (number, url) = (fix.number, fix.url.clone());
        let event = draft.add(end_of_second(at), actor, Happening::PullRequest { stage, number, url });
        if stage.is_outcome() {
            event.detail = fix.message.clone().unwrap_or_default();
        }
    }
}

pub(super) fn add_postmortem(draft: &mut Draft, sources: &Sources<'_>, incident: &Incident) {
    let Some(postmortem) = sources.postmortem else { return };
    let of_step = |step| Happening::PostMortem { step };
    let author = if is_managed(postmortem) {
        EventActor::OPSDECK
    } else {
        EventActor::external("")
    };
    let created_at = postmortem.created_or_zero();
    let reviews = draft
        .0
        .iter()
        .filter(|(_, event)| matches!(event.kind, Happening::PostMortem { .. }));
    let is_audited = reviews.count() > 0;
    draft
        .add(end_of_second(created_at), author, of_step(PostMortemStep::Written))
        .machinery = true;
    let Some(status) = &postmortem.status else { return };
    if let (false, Some(at)) = (is_audited, status.reviewed_at) {
        draft.add(
            end_of_second(at),
            EventActor::person(""),
            of_step(PostMortemStep::Reviewed),
        );
    }
    if let (false, Some(feedback)) = (is_audited, &status.feedback)
        && let Some(at) = feedback.provided_at
    {
        let by = EventActor::person(&feedback.provided_by);
        draft
            .add(end_of_second(at), by, of_step(PostMortemStep::Rated))
            .note
            .clone_from(&feedback.comments);
    }
    for entry in &status.timeline {
        if let Some(at) = entry.timestamp
            && incident.cause.is_none()
            && OPERATOR_ENTRIES.contains(&entry.kind.as_str())
        {
            let kind = Happening::Recorded {
                entry: entry.kind.clone(),
            };
            draft
                .add(at, EventActor::external(""), kind)
                .note
                .clone_from(&entry.detail);
        }
    }
}
