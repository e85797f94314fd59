//! The text and the JSON that `opsdeck fix` prints.

use super::{
    FixFormat,
    result::{Outcome, Report, ShownFix},
    scope::Scope,
};
use crate::cli::{
    diagnose::finding::{join, write_advice, write_problem},
    model_finding,
    question::interject,
    terminal::{self, GREEN, PLAIN, RED, Text, YELLOW},
};
use anstyle::Style;
use jiff::Timestamp;
use opsdeck_api::investigation::Investigation;
use opsdeck_diagnosis::{Finding, ResourceRef};
use opsdeck_domain::fixes::view;
use opsdeck_model::{Error, step::Step};
use std::{
    fmt,
    io::{self, Write as _},
};

#[derive(Clone, Copy, Debug)]
pub(super) struct Output(pub FixFormat);

impl Output {
    /// A closed pipe must not stop a fix, so errors are ignored.
    fn write(self, add: impl FnOnce(&mut Text)) {
        let (mut text, stream): (_, &mut dyn io::Write) = match self.0 {
            FixFormat::Text => (Text::for_stdout(), &mut io::stdout()),
            FixFormat::Json => (Text::for_stderr(), &mut io::stderr()),
        };
        add(&mut text);
        let _ = interject(|| write!(stream, "{text}"));
    }

    pub(super) fn print(self, lines: impl fmt::Display) {
        self.write(|text| text.line(lines.to_string().trim_end()));
    }

    pub(super) fn start(self, context: Option<&str>, scope: &Scope) {
        let part = match (scope.object(), &scope.namespace) {
            (Some(object), _) => object.to_string(),
            (None, Some(name)) => format!("namespace {name}"),
            (None, None) => "all namespaces".into(),
        };
        self.print(format!("Checking {part} (context {})", context.unwrap_or("this pod")));
    }

    pub(super) fn problem(self, finding: &Finding) {
        self.print("");
        self.write(|text| write_problem(text, finding, Timestamp::now()));
    }

    /// Prints why a problem has no fix, and the advice of the diagnosis.
    pub(super) fn advice(self, reason: &str, finding: &Finding) {
        self.write(|text| write_advice(text, finding));
        self.write(|text| text.entry("", [reason]));
    }

    pub(super) fn fix(self, fix: &ShownFix) {
        self.write(|text| {
            text.entry("Proposal: ", [&fix.title, &fix.reason]);
            for operation in &fix.operations {
                let title = (fix.operations.len() > 1).then(|| format!("{}:", operation.title));
                text.entry("  ", title);
                text.diff(&operation.diff);
            }
            let availability = fix.availability.as_deref().unwrap_or_default();
            text.entry("Risk: ", [format!("{}. {availability}", fix.risk).trim_end()]);
            text.entry("Success: ", &fix.success);
            text.entry("Undo: ", [&fix.undo]);
            text.entry("Warning: ", &fix.warnings);
            text.briefing(&fix.remarks, fix.more_remarks, fix.routine_remarks.len(), &fix.effects);
        });
    }

    /// Joins the lines of the model, so that its words cannot look like a diff or a question.
    pub(super) fn reply(self, number: usize, answer: &Result<Step, Error>) {
        self.print(format!("\nStep {number}"));
        self.write(|text| match answer {
            Ok(Step { said, call }) => {
                let said = Vec::from_iter(said.split_whitespace()).join(" ");
                text.entry("Model (unverified): ", Some(said).filter(|said| !said.is_empty()));
                text.entry("Calls: ", call.iter().map(|it| format!("{} {}", it.tool, it.arguments)));
            }
            Err(error) => text.entry("No answer: ", [error.to_string()]),
        });
    }

    pub(super) fn model_finding(self, run: &Investigation) {
        self.print(format!("\nStep {}", run.steps.len()));
        self.write(|text| model_finding::write(text, run));
    }

    pub(super) fn not_applied(self, reason: &str, commands: &[String]) {
        self.write(|text| {
            text.verbatim("Command: ", commands);
            text.entry("", [reason]);
        });
    }

    pub(super) fn step(self, object: &ResourceRef, message: &str) {
        self.write(|text| write_step(text, PLAIN, object, message));
    }

    pub(super) fn result(self, fix: &ShownFix, outcome: Outcome, message: &str) {
        let style = match outcome {
            Outcome::Fixed => GREEN,
            Outcome::Undone | Outcome::Reverted | Outcome::Failed => RED,
            _ => YELLOW,
        };
        self.write(|text| {
            write_step(text, style, &fix.target, &format!("{}. {message}", outcome.label()));
            text.verbatim("To undo: ", fix.undo_commands.iter().filter(|_| outcome.is_in_place()));
        });
    }

    pub(super) fn summary(self, report: &Report) -> serde_json::Result<()> {
        let fixed = report.items.iter().filter(|item| item.result == Outcome::Fixed).count();
        let remaining = match report.remaining {
            0 if report.items.is_empty() && !report.hints.is_empty() => format!(
                "Nothing to fix. opsdeck diagnose shows the repeated errors of {}.\n{}",
                join(report.hints.iter()),
                report.basis
            ),
            0 if report.items.is_empty() => {
                let unknown = report.basis.unknown_result();
                format!("{}.\n{}", unknown.as_deref().unwrap_or("No problems"), report.basis)
            }
            0 => format!("{fixed} fixed, no problem remains."),
            1 => format!("{fixed} fixed, 1 problem remains."),
            count => format!("{fixed} fixed, {count} problems remain."),
        };
        self.print(format!("\n{remaining}"));
        if !report.starting.is_empty() {
            self.print(format!("Too new to tell: {}", join(report.starting.iter())));
        }
        if !report.unchecked.is_empty() {
            self.print(format!("Not checked: {}", report.unchecked.join(", ")));
        }
        if self.0 == FixFormat::Json {
            let _ = write!(io::stdout(), "{}", terminal::to_json(report)?);
        }
        Ok(())
    }
}

fn write_step(text: &mut Text, style: Style, object: &ResourceRef, message: &str) {
    let time = Timestamp::now().strftime("%H:%M:%S").to_string();
    // One line, so that a text from the cluster cannot look like a result.
    let line = format!("{object}: {}", view::masked(message).replace('\n', " "));
    text.heading((PLAIN, &time), (style, &line));
}
