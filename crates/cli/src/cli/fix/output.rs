//! The text and the JSON that `opsdeck fix` prints.

use super::{
    FixFormat,
    result::{Outcome, Report, ShownFix},
    scope::Scope,
};
use crate::cli::diagnose::report::{join, printable, write_advice, write_entry, write_problem};
use jiff::Timestamp;
use opsdeck_api::approval::DiffLine;
use opsdeck_diagnosis::{Finding, ResourceRef};
use opsdeck_domain::fixes::view;
use std::{
    fmt,
    io::{self, Write as _},
};

#[derive(Clone, Copy, Debug)]
pub(super) struct Output(pub FixFormat);

impl Output {
    /// A closed pipe must not stop a fix, so errors are ignored.
    pub(super) fn print(self, text: impl fmt::Display) {
        let text = printable(&text.to_string());
        let _ = match self.0 {
            FixFormat::Text => io::stdout().write_all(text.as_bytes()),
            FixFormat::Json => io::stderr().write_all(text.as_bytes()),
        };
    }

    pub(super) fn start(self, context: Option<&str>, scope: &Scope) {
        let part = match (scope.object(), &scope.namespace) {
            (Some(object), _) => object.to_string(),
            (None, Some(name)) => format!("namespace {name}"),
            (None, None) => "all namespaces".into(),
        };
        self.print(format!("Checking {part} (context {})\n", context.unwrap_or("this pod")));
    }

    pub(super) fn problem(self, finding: &Finding) {
        let text = fmt::from_fn(|f| write_problem(f, finding, Timestamp::now()));
        self.print(format!("\n{text}"));
    }

    /// Prints why a problem has no fix, and the advice of the diagnosis.
    pub(super) fn advice(self, reason: &str, finding: &Finding) {
        self.print(fmt::from_fn(|f| write_advice(f, finding)));
        self.print(fmt::from_fn(|f| write_entry(f, "", [reason])));
    }

    pub(super) fn fix(self, fix: &ShownFix) {
        self.print(fmt::from_fn(|f| {
            write_entry(f, "Proposal: ", [&fix.title, &fix.reason])?;
            for operation in &fix.operations {
                let title = (fix.operations.len() > 1).then(|| format!("{}:", operation.title));
                write_entry(
                    f,
                    "  ",
                    title.into_iter().chain(operation.diff.iter().flat_map(diff_lines)),
                )?;
            }
            let availability = fix.availability.as_deref().unwrap_or_default();
            write_entry(f, "Risk: ", [format!("{}. {availability}", fix.risk).trim_end()])?;
            write_entry(f, "Success: ", &fix.success)?;
            write_entry(f, "Undo: ", [&fix.undo])?;
            write_entry(f, "Warning: ", &fix.warnings)
        }));
    }

    pub(super) fn not_applied(self, reason: &str, commands: &[String]) {
        self.print(fmt::from_fn(|f| {
            write_entry(f, "Command: ", commands)?;
            write_entry(f, "", [reason])
        }));
    }

    /// Returns whether the user has answered yes.
    pub(super) async fn ask(self, question: &str) -> bool {
        let _ = write!(io::stderr(), "{question} [y/N] ");
        let answer = tokio::task::spawn_blocking(|| io::stdin().lines().next()).await;
        let answer = answer.ok().flatten().and_then(Result::ok).unwrap_or_default();
        ["y", "yes"].contains(&answer.trim().to_lowercase().as_str())
    }

    pub(super) fn step(self, object: &ResourceRef, text: &str) {
        let time = Timestamp::now().strftime("%H:%M:%S");
        // One line, so that a text from the cluster cannot look like a result.
        self.print(format!("{time}  {object}: {}\n", view::masked(text).replace('\n', " ")));
    }

    pub(super) fn result(self, fix: &ShownFix, outcome: Outcome, message: &str) {
        let label = match outcome {
            Outcome::Fixed => "Fixed",
            Outcome::Inconclusive | Outcome::Overwritten => "Inconclusive",
            Outcome::Undone | Outcome::Reverted | Outcome::Failed => "Failed",
            _ => "Not applied",
        };
        self.step(&fix.target, &format!("{label}. {message}"));
        if outcome.is_in_place() {
            self.print(fmt::from_fn(|f| write_entry(f, "To undo: ", &fix.undo_commands)));
        }
    }

    pub(super) fn summary(self, report: &Report) -> serde_json::Result<()> {
        let fixed = report.items.iter().filter(|item| item.result == Outcome::Fixed).count();
        let remaining = match report.remaining {
            0 if report.items.is_empty() => format!("No problems.\n{}", report.basis),
            0 => format!("{fixed} fixed, no problem remains."),
            1 => format!("{fixed} fixed, 1 problem remains."),
            count => format!("{fixed} fixed, {count} problems remain."),
        };
        self.print(format!("\n{remaining}\n"));
        if !report.starting.is_empty() {
            self.print(format!("Too new to tell: {}\n", join(report.starting.iter())));
        }
        if !report.unchecked.is_empty() {
            self.print(format!("Not checked: {}\n", report.unchecked.join(", ")));
        }
        if self.0 == FixFormat::Json {
            let _ = writeln!(io::stdout(), "{}", serde_json::to_string_pretty(report)?);
        }
        Ok(())
    }
}

fn diff_lines(line: &DiffLine) -> impl Iterator<Item = String> {
    let sign = view::sign(line.change);
    line.text.lines().map(move |text| format!("{sign} {text}"))
}
