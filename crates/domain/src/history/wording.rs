//! The line of each event.

use opsdeck_api::{
    Phrase,
    history::{CodeFixStep, EventActor, FixStep, Happening, IncidentEvent, ModelStep, OUTSIDER, PostMortemStep},
    notification::{Delivery, DeliveryState},
    phrase,
    tracker::TrackedStage,
};
use opsdeck_diagnosis::Cause;
use opsdeck_resources::moment;

pub(crate) fn line(event: &IncidentEvent) -> Phrase {
    let line = match &event.kind {
        Happening::Fix { step, fix } => phrase!("{}: {}", by(fix_step(*step, event), &event.actor), fix.title),
        Happening::Joined => {
            let object = event.joined.as_ref().map(|joined| joined.resource.label(""));
            return phrase!("The incident of {} has joined", object.unwrap_or_default());
        }
        kind => by(happening(kind), &event.actor),
    };
    match &event.joined {
        Some(joined) => phrase!("{} ({})", line, joined.resource.label("")),
        None => line,
    }
}

fn by(action: Phrase, actor: &EventActor) -> Phrase {
    match actor.name.as_str() {
        "" => action,
        OUTSIDER => phrase!("{} by {}", action, Phrase::from(OUTSIDER)),
        name => phrase!("{} by {}", action, name),
    }
}

fn happening(kind: &Happening) -> Phrase {
    match kind {
        Happening::Changed { resource, .. } => phrase!("{} changed", resource.label(&resource.namespace)),
        Happening::Started => phrase!("Problem started"),
        Happening::Detected => phrase!("Detected"),
        Happening::Declared => phrase!("Declared"),
        Happening::Analyzed { model: None } => phrase!("Cause found"),
        Happening::Analyzed { model: Some(model) } => phrase!("Analysis by {} finished", model),
        Happening::CauseChanged { from, to } => phrase!("Cause changed: {} → {}", cause(from), cause(to)),
        Happening::Paged { channel } => phrase!("Paged through {}", channel),
        Happening::Message { delivery } => message(delivery),
        Happening::Escalated => phrase!("Escalated"),
        Happening::SlaAtRisk => phrase!("SLA at risk"),
        Happening::SlaBreached => phrase!("SLA breached"),
        Happening::Acknowledged => phrase!("Acknowledged"),
        Happening::Unacknowledged => phrase!("Unacknowledged"),
        Happening::TeamAcknowledged => phrase!("An affected team acknowledged its own alerts"),
        Happening::TeamUnacknowledged => phrase!("An affected team unacknowledged its own alerts"),
        Happening::Snoozed { until } => match moment::parse(until) {
            Some(until) => phrase!("Snoozed until {}", until.strftime("%F %H:%M UTC")),
            None => phrase!("Snoozed"),
        },
        Happening::Unsnoozed => phrase!("Snooze ended"),
        Happening::Assigned { assignee } => phrase!("Assigned to {}", assignee),
        Happening::Unassigned => phrase!("Unassigned"),
        Happening::Commented => phrase!("Comment"),
        Happening::Corrected { severity: None } => phrase!("Corrected"),
        Happening::Corrected {
            severity: Some(severity),
        } => phrase!("Corrected to severity {}", severity),
        Happening::Confirmed => phrase!("Confirmed"),
        Happening::Model { step } => model_step(*step),
        Happening::CodeFix { step, run } => code_fix_step(*step, *run),
        Happening::FixReported => phrase!("Fix reported, not verified"),
        Happening::Contained => phrase!("Contained"),
        Happening::Recovered => phrase!("Recovered"),
        Happening::Relapsed => phrase!("Problem came back"),
        Happening::Resolved => phrase!("Resolved"),
        Happening::Dismissed => phrase!("Dismissed"),
        Happening::Failed => phrase!("Closed as failed"),
        Happening::Reopened => phrase!("Reopened"),
        Happening::IssueOpened { number, .. } => phrase!("Issue #{} opened", number),
        Happening::IssueClosed { number, .. } => phrase!("Issue #{} closed", number),
        Happening::PullRequest { stage, number, .. } => pull_request_stage(*stage, *number),
        Happening::PostMortem { step } => postmortem_step(*step),
        Happening::Recorded { entry } => entry_label(entry),
        Happening::Omitted { count } => phrase!("{} events are left out", count),
        Happening::Fix { .. } | Happening::Joined | Happening::Other => Phrase::default(),
    }
}

fn fix_step(step: FixStep, event: &IncidentEvent) -> Phrase {
    match step {
        FixStep::Proposed => phrase!("Fix proposed"),
        FixStep::ApprovalRequested => phrase!("Approval requested"),
        FixStep::Approved if !event.is_by_person() => phrase!("Fix approved automatically"),
        FixStep::Approved => phrase!("Fix approved"),
        FixStep::Rejected => phrase!("Fix rejected"),
        FixStep::PullRequestOpened => phrase!("Pull request opened"),
        FixStep::PullRequestRefused => phrase!("Pull request refused"),
        FixStep::PullRequestMerged => phrase!("Pull request merged"),
        FixStep::Applied => phrase!("Fix applied"),
        FixStep::Reverted => phrase!("Fix reverted"),
        FixStep::Completed => phrase!("Fix completed"),
        FixStep::Contained => phrase!("Contained"),
        FixStep::Inconclusive => phrase!("Fix inconclusive"),
        FixStep::Failed => phrase!("Fix failed"),
        FixStep::Undone => phrase!("Fix undone"),
        FixStep::Refused => phrase!("Fix refused"),
        FixStep::Expired => phrase!("Fix expired"),
        FixStep::Withdrawn => phrase!("Fix withdrawn"),
    }
}

fn pull_request_stage(stage: TrackedStage, number: u64) -> Phrase {
    match stage {
        TrackedStage::Linked => phrase!("Pull request #{number} linked"),
        TrackedStage::Abandoned => phrase!("Pull request #{number} closed"),
        TrackedStage::Merged => phrase!("Pull request #{number} merged"),
        TrackedStage::Deployed => phrase!("Pull request #{number} deployed"),
        TrackedStage::NotSeen => phrase!("Fault not seen after pull request #{number}"),
        TrackedStage::Failed => phrase!("Pull request #{number} failed in production"),
        TrackedStage::Unclear => phrase!("Effect of pull request #{number} unclear"),
    }
}

fn code_fix_step(step: CodeFixStep, run: usize) -> Phrase {
    match step {
        CodeFixStep::Started => phrase!("Code fix {run} started"),
        CodeFixStep::Stopped => phrase!("Code fix {run} stopped"),
        CodeFixStep::Ready => phrase!("Code fix {run} ready for review"),
        CodeFixStep::NoChange => phrase!("Code fix {run} ended without a change"),
        CodeFixStep::Refused => phrase!("Code fix {run} refused"),
        CodeFixStep::Failed => phrase!("Code fix {run} failed"),
        CodeFixStep::Approved => phrase!("Code fix {run} approved"),
        CodeFixStep::Discarded => phrase!("Code fix {run} discarded"),
    }
}

fn model_step(step: ModelStep) -> Phrase {
    match step {
        ModelStep::ExplanationRequested => phrase!("Explanation requested"),
        ModelStep::InvestigationStarted => phrase!("Investigation started"),
        ModelStep::InvestigationStopped => phrase!("Investigation stopped"),
        ModelStep::InvestigationEnded => phrase!("Investigation ended"),
        ModelStep::FindingRejected => phrase!("Finding marked as wrong"),
        ModelStep::VerdictWithdrawn => phrase!("Verdict taken back"),
    }
}

fn postmortem_step(step: PostMortemStep) -> Phrase {
    match step {
        PostMortemStep::Written => phrase!("Post-mortem written"),
        PostMortemStep::Edited => phrase!("Post-mortem edited"),
        PostMortemStep::Reviewed => phrase!("Post-mortem review started"),
        PostMortemStep::Closed => phrase!("Post-mortem closed"),
        PostMortemStep::Rated => phrase!("Feedback"),
        PostMortemStep::ActionAcknowledged => phrase!("Human action acknowledged"),
    }
}

fn message(delivery: &Delivery) -> Phrase {
    let channel = &delivery.channel;
    match delivery.state {
        DeliveryState::Sent => phrase!("Sent to {}", channel),
        DeliveryState::Summarized => phrase!("Sent to {} in a summary", channel),
        DeliveryState::Skipped => phrase!("Not sent to {}", channel),
        DeliveryState::Failed | DeliveryState::Pending => phrase!("Not delivered to {}", channel),
    }
}

fn cause(name: &str) -> Phrase {
    let known = Cause::ALL.iter().find(|cause| cause.name() == name);
    known.map_or_else(|| Phrase::verbatim(name), |cause| cause.title().into())
}

/// Returns `Fix applied` for `remediation_applied`.
fn entry_label(entry: &str) -> Phrase {
    let mut label = entry.replace("remediation_", "fix_").replace('_', " ");
    label.get_mut(..1).into_iter().for_each(str::make_ascii_uppercase);
    label.into()
}
