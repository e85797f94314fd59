//! Summary of an incident: status, remediation and next step.

use crate::components::{
    fixes::approval::{is_open, title},
    text::{
        format::{plural, resource_label, summarize_actions, uncapitalize},
        time::format_duration,
    },
};
use crate::{tr, tr_format};
use opsdeck_api::{
    approval::ApprovalItem,
    incident::{IncidentEnding, IncidentItem, Stage},
    remediation::RemediationItem,
};

#[derive(Clone, Debug, Eq, PartialEq)]
pub(crate) struct IncidentSummary {
    pub(crate) status: String,
    pub(crate) remediation: String,
    pub(crate) next_step: NextStep,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub(crate) enum NextStep {
    /// A request needs votes.
    Approve {
        namespace: String,
        name: String,
        text: String,
    },
    /// A person has to do something else.
    Act(String),
    Wait(String),
}

/// Summarizes an incident that the ChatCLI operator works on.
pub(crate) fn summarize(
    incident: &IncidentItem,
    plans: &[RemediationItem],
    approvals: &[ApprovalItem],
) -> IncidentSummary {
    let latest_plan = plans.iter().max_by_key(|plan| plan.attempt);
    let pending = approvals.iter().find(|approval| is_open(approval));
    IncidentSummary {
        status: status(incident),
        remediation: remediation(incident, latest_plan, plans.len()),
        next_step: next_step(incident, latest_plan, pending),
    }
}

pub(crate) fn status(incident: &IncidentItem) -> String {
    let what = resource_label(&incident.resource);
    match (incident.status.stage, incident.state.as_str()) {
        _ if incident.ending == Some(IncidentEnding::Dismissed) => {
            tr_format!("Not an incident: {}", incident.resolution)
        }
        _ if incident.ending == Some(IncidentEnding::Unwatched) && !incident.is_symptom() => {
            tr_format!("{} is no longer watched, and may still be affected.", what)
        }
        (Stage::Resolved, _) => {
            let duration = match incident.status.duration_seconds {
                Some(seconds @ 1..) => tr_format!(" after {}", format_duration(seconds)),
                _ => String::new(),
            };
            match &incident.resolved_by {
                Some(by) => tr_format!(
                    "Resolved by {}{}.",
                    if incident.is_share() { tr(by) } else { by },
                    duration
                ),
                None if incident.status.closed_early => tr_format!("Resolved{}.", duration),
                // An alert also ends if its rule is deleted, or if its sender falls silent.
                None if incident.is_symptom() => tr_format!("Resolved{}.", duration),
                None if incident.ending == Some(IncidentEnding::Superseded) => {
                    tr_format!(
                        "Moved to another incident{}, while {} was still affected.",
                        duration,
                        what
                    )
                }
                None if incident.ending == Some(IncidentEnding::Deleted) => tr_format!("{} was deleted.", what),
                None => tr_format!("{} has recovered{}.", what, duration),
            }
        }
        (Stage::Closed, _) => tr_format!("Closed without a fix. {} may still be affected.", what),
        (Stage::Recovering, _) => tr_format!("{} is back up.", what),
        (_, "Contained") => tr_format!("{} is stopped to limit the damage, but not fixed.", what),
        (_, "Escalated") => tr_format!("{} is still affected. Automatic fixes have stopped.", what),
        _ => tr_format!("{} is affected.", what),
    }
}

fn remediation(incident: &IncidentItem, latest: Option<&RemediationItem>, plan_count: usize) -> String {
    let Some(plan) = latest else {
        return match incident.state.as_str() {
            "" | "Detected" => tr("Waiting for the analysis.").into(),
            "Analyzing" => tr("Analysis in progress. A fix follows.").into(),
            "Resolved" => tr("No fix was needed.").into(),
            _ => tr("There is no fix.").into(),
        };
    };
    let what = if plan.agentic_mode {
        let steps = plural(plan.agentic_step_count.max(0) as u64, "step", "steps");
        tr_format!("run by the AI agent, {} so far", steps)
    } else {
        let actions = plan.actions.iter();
        let actions = actions.map(|action| (action.kind.as_str(), &action.params, None));
        uncapitalize(&summarize_actions(actions, &incident.resource.name))
    };
    let number = if plan_count > 1 {
        tr_format!("Fix {} of {}", plan.attempt, plan_count)
    } else {
        tr_format!("Fix {}", plan.attempt)
    };
    match plan.state.as_str() {
        "" | "Pending" => tr_format!("{}: {}. Not started.", number, what),
        "WaitingApproval" => tr_format!("{}: {}. Waiting for approval.", number, what),
        "Executing" => tr_format!("{} is running: {}.", number, what),
        "Verifying" => tr_format!("{} has run: {}. Checking the result.", number, what),
        "Completed" => tr_format!("{} succeeded: {}.", number, what),
        "RolledBack" => tr_format!("{} failed and was rolled back: {}.", number, what),
        _ if plan.is_dropped() => tr_format!("{} was not applied: {}.", number, what),
        "Failed" => tr_format!("{} failed: {}.", number, what),
        other => format!("{number}: {what} ({other})."),
    }
}

fn next_step(incident: &IncidentItem, plan: Option<&RemediationItem>, pending: Option<&ApprovalItem>) -> NextStep {
    if let Some(approval) = pending {
        let title = title(approval);
        return NextStep::Approve {
            namespace: approval.namespace.clone(),
            name: approval.name.clone(),
            text: match approval.missing {
                ..=0 => tr_format!("{}: approved, waiting for the change window.", title),
                missing => tr_format!(
                    "{}: {} missing.",
                    title,
                    plural(missing as u64, "approval", "approvals")
                ),
            },
        };
    }
    if incident.requires_human_action || incident.state == "Contained" {
        return NextStep::Act(match incident.required_action.as_str() {
            "" => tr("Restore the service manually.").into(),
            action => action.to_owned(),
        });
    }
    let wait = |text: &str| NextStep::Wait(text.to_owned());
    match incident.state.as_str() {
        "Resolved" => wait(tr("None.")),
        "Escalated" | "Failed" => NextStep::Act(tr("Investigate manually: no further fix will run.").into()),
        "" | "Detected" | "Analyzing" => wait(tr("Wait for the analysis.")),
        _ => match plan.map(|plan| plan.state.as_str()) {
            Some("Pending" | "") => wait(tr("Wait for the fix to start.")),
            Some("Executing" | "Verifying") => wait(tr("Wait for the result of the fix.")),
            _ => wait(tr("Wait for the next fix.")),
        },
    }
}
