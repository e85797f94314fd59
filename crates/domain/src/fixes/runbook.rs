//! Turns a proven fix into a runbook.

use super::{FixRecord, FixState, Proposed, view};
use crate::fixes::runbook_edits::RunbookInput;
use opsdeck_remediation::actions::{self, MAX_ACTIONS, WHOLE_OBJECT};
use opsdeck_resources::{Action, Issue, NamedStep, Signal, Typed as _, runbook::RunbookTrigger};

/// Returns the reason why the actions of a fix cannot be the steps of a runbook.
pub(super) fn refusal(record: &FixRecord) -> Option<&'static str> {
    if record.state() != FixState::Fixed || record.proposal.undoes.is_some() {
        Some("only a verified fix can be saved as a runbook")
    } else if record.proposal.target != record.incident.problem {
        Some("a runbook changes the object of its incident, but this fix has changed another one")
    } else if record.is_revert() || !is_open_to_people(&record.proposal) {
        Some("only the rules can propose this change")
    } else if view::actions(record) != record.proposal.actions {
        Some("the fix contains a credential or a file, which a runbook would store in clear")
    } else {
        None
    }
}

fn is_open_to_people(proposal: &Proposed) -> bool {
    let is_open = |action: &Action| {
        let kinds = actions::find(&action.action).map_or(&[][..], |spec| spec.kinds);
        (kinds.is_empty() || kinds.contains(&proposal.target.kind.as_str()))
            && action.params.get("field").is_none_or(|field| field != WHOLE_OBJECT)
    };
    proposal.target.group.is_empty() && proposal.actions.len() <= MAX_ACTIONS && proposal.actions.iter().all(is_open)
}

/// Returns the runbook that repeats a fix for incidents like `issue`.
pub fn of_fix(record: &FixRecord, issue: &Issue) -> Result<RunbookInput, &'static str> {
    refusal(record).map_or(Ok(()), Err)?;
    if !Signal::KNOWN.contains(&issue.spec.signal_type.as_str()) {
        return Err("the trigger of a runbook cannot have the signal type of this incident");
    }
    let steps = record.proposal.actions.iter().zip(1..).map(|(action, number)| {
        let mut params = action.params.clone();
        // The number of a revision means nothing in a later incident.
        params.remove("toRevision");
        NamedStep {
            name: format!("Step {number}"),
            action: action.action.to_string(),
            description: String::new(),
            params,
        }
    });
    Ok(RunbookInput {
        description: format!(
            "The fix of {} in the incident {}.",
            record.incident.problem,
            issue.name()
        ),
        trigger: RunbookTrigger {
            signal_type: issue.spec.signal_type.as_str().into(),
            severity: issue.spec.severity.clone(),
            resource_kind: issue.spec.resource.kind.clone(),
        },
        steps: steps.collect(),
        ..RunbookInput::default()
    })
}
