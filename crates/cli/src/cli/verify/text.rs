//! The progress and the result of `opsdeck verify` for a terminal.

use super::report::{Item, Report};
use crate::cli::{
    diagnose::finding::{format_age, join, write_advice, write_problem},
    terminal::{BOLD, GREEN, PLAIN, RED, Text, YELLOW, printable},
};
use jiff::Timestamp;
use opsdeck_api::verdict::VerdictState;
use opsdeck_controllers::verification::Verification;
use std::{
    collections::BTreeSet,
    io::{self, Write as _},
};

/// Prints a line for each new state, because the log of a pipeline cannot replace lines.
pub(super) struct Progress {
    started_at: Timestamp,
    shown: BTreeSet<String>,
}

impl Progress {
    pub(super) fn new(started_at: Timestamp) -> Self {
        let shown = BTreeSet::new();
        Self { started_at, shown }
    }

    pub(super) fn show(&mut self, verification: &Verification) {
        let states = verification.writes.iter().map(|it| {
            let judgement = &it.trial.judgement;
            let detail = match (&judgement.problem, judgement.until, judgement.rollout) {
                (Some((object, title)), ..) => format!("{object}: {title}"),
                (_, Some(until), _) => format!("The soak time ends at {}", until.strftime("%H:%M:%S UTC")),
                (.., Some(rollout)) => format!("{} of {} replicas are ready", rollout.done, rollout.wanted),
                _ => judgement.text.clone(),
            };
            format!("{}: {}. {detail}", it.trial.write.object, judgement.state.label())
        });
        let lines: BTreeSet<_> = states.chain(verification.outage.clone()).collect();
        let elapsed = format_age(verification.now().duration_since(self.started_at));
        for line in lines.difference(&self.shown) {
            let _ = writeln!(io::stderr(), "{elapsed:>7}  {}", printable(line).replace('\n', " "));
        }
        self.shown = lines;
    }
}

pub(super) fn write(report: &Report, mut text: Text) -> String {
    let style = match report.verdict {
        VerdictState::Healthy => GREEN,
        VerdictState::Failed => RED,
        _ => YELLOW,
    };
    let label = report.verdict.label().to_uppercase();
    text.heading((style.bold(), &label), (BOLD, &report.summary));
    text.entry("Checked: ", report.basis());
    text.entry("Note: ", &report.remarks);
    for item in &report.changes {
        text.line("");
        text.heading((PLAIN, item.verdict.state.label()), (BOLD, &item.resource.to_string()));
        text.entry("Changed: ", [fields(item)]);
        text.entry("", [&item.text]);
    }
    text.to_string() + &write_problems(report, Text::for_stdout())
}

/// Writes the findings, and the commands that take the change back.
pub(super) fn write_problems(report: &Report, mut text: Text) -> String {
    for finding in &report.findings {
        text.line("");
        write_problem(&mut text, finding, report.time);
        write_advice(&mut text, finding);
    }
    if !report.undo.is_empty() {
        text.line("");
        text.line("To take the change back:");
        report.undo.iter().for_each(|command| text.command("  ", command));
    }
    text.to_string()
}

pub(super) fn fields(item: &Item) -> String {
    join(item.fields.iter().map(|field| &field.summary))
}
