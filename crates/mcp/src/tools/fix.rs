//! A fix, as `propose_fix` and `wait_for_fix` return it.

use crate::{
    client::Client,
    text::{self, DATA_NOTE, first_lines},
};
use opsdeck_api::{
    approval::{DiffLine, LineChange},
    fix::{Fix, FixOperation, FixState},
    remark::FixRemark,
};
use opsdeck_masking::for_model;
use schemars::JsonSchema;
use serde::Serialize;
use std::{iter::once, time::Duration};

/// Time between two reads while a tool waits. The reads stay in the process.
pub(super) const POLL_INTERVAL: Duration = Duration::from_millis(250);
const MAX_DIFF_LINES: usize = 60;
const MAX_WARNINGS: usize = 5;

// The variants have no doc comments, so that the schema is a plain `enum`.
#[derive(Clone, Copy, Debug, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
#[schemars(inline)]
pub(super) enum Outcome {
    WaitingForApproval,
    InProgress,
    Proven,
    Failed,
    Inconclusive,
    Undone,
    Rejected,
    NotApplied,
}

#[derive(Debug, JsonSchema, Serialize)]
pub(crate) struct FixReport {
    /// The name to pass to wait_for_fix, with `namespace`.
    fix: String,
    namespace: String,
    outcome: Outcome,
    /// Tells what to do now.
    next: String,
    /// The page on which a person reads the fix and decides.
    url: String,
    note: &'static str,
    /// The exact state, such as `Verifying`.
    state: String,
    title: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    message: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    risk: Option<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    warnings: Vec<String>,
    #[serde(flatten)]
    briefing: Briefing,
    /// The change, from a dry run. Only propose_fix returns it.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    diff: Vec<String>,
    /// The output of diagnostic commands.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    output: Vec<String>,
}

#[derive(Debug, JsonSchema, Serialize)]
pub(super) struct Briefing {
    /// Written or run since the change, or said by a model. Show them to the user.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    remarks: Vec<String>,
    /// Costs besides the diff.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    effects: Vec<String>,
}

// === impl Briefing ===

impl From<&Fix> for Briefing {
    fn from(fix: &Fix) -> Self {
        let mut remarks: Vec<_> = fix.remarks.iter().map(remark).collect();
        if fix.more_remarks > 0 {
            remarks.push(format!("… and {} more", fix.more_remarks));
        }
        if !fix.routine_remarks.is_empty() {
            remarks.push(format!("Routine for a deploy: {}", fix.routine_remarks.len()));
        }
        let effects = fix.effects.iter().map(|effect| text::short(&effect.text)).collect();
        Self { remarks, effects }
    }
}

/// The record limits a quote, and its end can matter.
fn remark(remark: &FixRemark) -> String {
    let source = text::short(&remark.source);
    let time = remark
        .time
        .as_ref()
        .map(|time| format!(" ({time})"))
        .unwrap_or_default();
    if remark.withheld
        && let Some(model) = &remark.model
    {
        format!("{source}{time}: withheld, see {}", model.path)
    } else if remark.withheld {
        format!("{source}{time}: withheld")
    } else if remark.quote.is_empty() {
        format!("{source}{time}")
    } else {
        format!("{source}{time}: “{}”", for_model(&remark.quote))
    }
}

// === impl Outcome ===

impl Outcome {
    pub(super) fn is_final(self) -> bool {
        !matches!(self, Self::WaitingForApproval | Self::InProgress)
    }
}

impl From<FixState> for Outcome {
    fn from(state: FixState) -> Self {
        use FixState as State;
        match state {
            State::WaitingForApproval | State::WaitingForMerge => Self::WaitingForApproval,
            State::Preparing | State::Approved | State::Applying | State::Verifying | State::Undoing => {
                Self::InProgress
            }
            State::Fixed => Self::Proven,
            State::Failed => Self::Failed,
            State::Inconclusive => Self::Inconclusive,
            State::Undone => Self::Undone,
            State::Rejected => Self::Rejected,
            State::Suggested | State::Refused | State::Expired | State::Withdrawn => Self::NotApplied,
        }
    }
}

// === impl FixReport ===

impl FixReport {
    /// Also shows `page` to a person if the fix waits for one.
    pub(super) fn new(client: Client<'_>, fix: &Fix, page: &str) -> Self {
        let shown = ask_person(client, fix, page);
        let next: Vec<_> = once(next_step(fix.state, fix.contained)).chain(shown).collect();
        let reverted = fix.gitops.iter().map(|gitops| &gitops.warning);
        let output = fix.operations.iter().flat_map(|operation| &operation.output);
        Self {
            fix: fix.name.clone(),
            namespace: fix.namespace.clone(),
            outcome: fix.state.into(),
            next: next.join(" "),
            url: client.backend.url(page),
            note: DATA_NOTE,
            state: format!("{:?}", fix.state),
            title: text::short(&fix.title),
            message: text::non_empty(&fix.message),
            risk: text::non_empty(&fix.risk),
            warnings: first_lines(reverted.chain(&fix.warnings).cloned(), MAX_WARNINGS),
            briefing: fix.into(),
            diff: Vec::new(),
            output: first_lines(output.flat_map(|text| text.lines()).map(str::to_owned), MAX_DIFF_LINES),
        }
    }

    pub(super) fn with_diff(client: Client<'_>, fix: &Fix, page: &str) -> Self {
        Self {
            diff: first_lines(fix.operations.iter().flat_map(diff), MAX_DIFF_LINES),
            ..Self::new(client, fix, page)
        }
    }
}

pub(super) fn ask_person(client: Client<'_>, fix: &Fix, page: &str) -> Option<&'static str> {
    let is_waiting = fix.state == FixState::WaitingForApproval;
    is_waiting.then(|| client.backend.show_to_person(&fix.name, page))?
}

fn diff(operation: &FixOperation) -> impl Iterator<Item = String> {
    let lines = operation.diff.iter().map(|DiffLine { change, text }| match change {
        LineChange::Unchanged => format!("  {text}"),
        LineChange::Removed => format!("- {text}"),
        LineChange::Added => format!("+ {text}"),
    });
    once(format!("# {}", operation.title)).chain(lines)
}

fn next_step(state: FixState, is_contained: bool) -> &'static str {
    match state {
        FixState::WaitingForApproval => {
            "Nothing is changed yet. Ask the user to decide at `url`, and call wait_for_fix."
        }
        FixState::WaitingForMerge => "A person must merge the pull request. Call wait_for_fix.",
        FixState::Approved => {
            "Nothing is changed yet. Tell the user `message`, which has the reason, such as a freeze. Do not make the \
             change in another way. Call wait_for_fix."
        }
        FixState::Preparing | FixState::Applying | FixState::Verifying | FixState::Undoing => {
            "There is no result yet. Call wait_for_fix."
        }
        FixState::Fixed => "The fix is applied, and the problem has stayed away. Nothing is left to do.",
        FixState::Failed => "The fix has not helped. `message` tells whether it was undone. Call get_problem.",
        FixState::Inconclusive if is_contained => "The workload is stopped, but not repaired. Tell the user.",
        FixState::Inconclusive => "The fix is applied, but its effect is unknown. Call get_problem.",
        FixState::Undone => "The change was undone at the request of a person.",
        FixState::Rejected => "A person has rejected the fix. Ask the user before you propose another.",
        FixState::Suggested => "Opsdeck may not apply this fix. A person finds its commands at `url`.",
        FixState::Refused => "Nothing is changed. Correct the proposal according to `message`.",
        FixState::Expired => "Nobody has decided in time. Ask the user before you propose it again.",
        FixState::Withdrawn => "Nothing is changed. Call get_problem: the problem may be gone, or have a newer fix.",
    }
}
