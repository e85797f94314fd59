//! The result of `opsdeck diagnose` for one cluster, and its text.

use super::{
    DiagnoseFormat, document,
    finding::{add_context_to_advice, join, write_advice, write_clue, write_problem},
};
use crate::cli::{
    print,
    scope::Scope,
    terminal::{BOLD, GREEN, Text},
};
use anstyle::Style;
use axum::BoxError;
use jiff::Timestamp;
use opsdeck_api::diagnosis::Basis;
use opsdeck_cluster::ClusterAccess;
use opsdeck_diagnosis::{Cluster, Diagnosis, Finding, Hint, ResourceRef};
use opsdeck_domain::incidents::evidence::{basis::basis, report::stored_clue};
use opsdeck_remediation::propose::proposals;
use opsdeck_store::fixes::commands::{fix_command, fix_command_for};
use std::{collections::BTreeMap, io, time::Duration};

/// Kinds that the text output names, if a recording lacks many.
const MAX_UNRECORDED: usize = 6;
/// Hints that the text output quotes without `--all`.
const MAX_HINTS: usize = 3;

/// The printed result.
#[derive(Debug, Default)]
pub(super) struct Report {
    pub(super) findings: Vec<Finding>,
    pub(super) context: Option<String>,
    /// None for a recording.
    pub(super) access: Option<ClusterAccess>,
    /// The object that the command line names.
    pub(super) object: Option<ResourceRef>,
    /// The titles of the problems of other objects in the namespace of `object`.
    pub(super) others: Vec<String>,
    /// The `opsdeck fix` commands, with the number of problems for which each has a proposal.
    pub(super) fixable: BTreeMap<String, usize>,
    /// The number of problems that are too new to be listed.
    pub(super) unsettled: usize,
    pub(super) healthy_workloads: usize,
    pub(super) basis: Basis,
    pub(super) hints: Vec<Hint>,
    /// Workloads that lack replicas, but still have time to start.
    pub(super) starting: Vec<ResourceRef>,
    /// The context of the kubeconfig, or the time of the recording.
    pub(super) origin: String,
    pub(super) took: Duration,
    pub(super) now: Timestamp,
    /// Kinds that the user may not read.
    pub(super) unchecked: Vec<String>,
    /// Kinds that the API server has failed to list.
    pub(super) unavailable: Vec<String>,
    /// Kinds that the recording lacks, most important first.
    pub(super) unrecorded: Vec<&'static str>,
    pub(super) shows_all: bool,
    /// The number of recorded objects that no rule reads, by kind.
    pub(super) skipped: BTreeMap<String, usize>,
    /// Metrics, and files and objects of a recording, that could not be read.
    pub(super) warnings: Vec<String>,
    /// True if files or objects of a recording were skipped.
    pub(super) has_damage: bool,
}

impl Report {
    /// Selects the findings to print. Those of a named object need not settle.
    pub(super) fn new(scope: &Scope, shows_all: bool, diagnosis: Diagnosis, cluster: &Cluster, now: Timestamp) -> Self {
        let is_selected = |finding: &Finding| {
            let is_affected = scope.is_affected_by(finding) || scope.is_behind_service(finding, cluster);
            ((shows_all || finding.is_relevant()) && is_affected) || scope.covers(finding, cluster)
        };
        let mut hints = diagnosis.hints(cluster, now);
        hints.retain(|hint| scope.contains(&hint.resource));
        let (mut findings, others): (Vec<_>, Vec<_>) = diagnosis.findings.into_iter().partition(is_selected);
        let mut unsettled: Vec<_> = diagnosis.unsettled.into_iter().filter(is_selected).collect();
        if shows_all || scope.object().is_some() {
            findings.append(&mut unsettled);
        }
        let mut fixable = BTreeMap::new();
        for command in findings
            .iter()
            .filter_map(|finding| command_for(finding, scope, cluster))
        {
            *fixable.entry(command).or_default() += 1;
        }
        let is_nearby = |it: &&Finding| it.is_relevant() && scope.namespace.as_ref() == Some(&it.resource.namespace);
        Self {
            object: scope.object().cloned(),
            others: others
                .iter()
                .filter(is_nearby)
                .map(|it| it.summary.to_string())
                .collect(),
            fixable,
            findings,
            unsettled: unsettled.len(),
            shows_all,
            healthy_workloads: diagnosis.healthy_workloads,
            basis: basis(cluster, scope.namespace.as_deref()),
            hints,
            now,
            starting: diagnosis.starting.into_iter().filter(|it| scope.contains(it)).collect(),
            ..Self::default()
        }
    }

    pub(super) fn has_problems(&self) -> bool {
        !self.findings.is_empty()
    }

    pub(super) fn is_partial(&self) -> bool {
        !(self.unchecked.is_empty() && self.unavailable.is_empty() && self.warnings.is_empty())
    }

    pub(super) fn add_context_to_commands(&mut self, access: &ClusterAccess) {
        for finding in &mut self.findings {
            add_context_to_advice(access, finding);
        }
    }

    /// Prints the report, separated from an earlier one. Returns false if nobody reads the output.
    pub(super) fn print(&self, format: DiagnoseFormat, is_next: bool) -> Result<bool, BoxError> {
        let separator = match format {
            DiagnoseFormat::Text if is_next => "\n",
            DiagnoseFormat::Yaml if is_next => "---\n",
            _ => "",
        };
        let text = if format == DiagnoseFormat::Text {
            let mut text = Text::for_stdout();
            self.write(&mut text);
            text.to_string()
        } else {
            document::of_report(self, format)?
        };
        Ok(print(&(separator.to_owned() + &text))?)
    }

    pub(super) fn print_fix_command(&self, format: DiagnoseFormat) -> io::Result<()> {
        let mut text = Text::for_stdout();
        if format == DiagnoseFormat::Text {
            self.write_fix_command(&mut text);
        }
        print(&text.to_string()).map(drop)
    }

    pub(super) fn write_fix_command(&self, text: &mut Text) {
        let (place, flags) = match &self.access {
            Some(access) => ("", access.flags()),
            None => (" in the live cluster", String::new()),
        };
        for (command, count) in &self.fixable {
            text.line("");
            text.command(
                &format!("To fix {}{place}: ", count_problems(*count)),
                &format!("{command}{flags}"),
            );
        }
    }

    /// Returns for example `1 problem, 3 workloads healthy`.
    pub(super) fn result(&self) -> (Style, String) {
        let is_live = self.access.is_some() && self.object.is_none();
        if let Some(unknown) = self.basis.unknown_result().filter(|_| is_live && !self.has_problems()) {
            return (BOLD, unknown);
        }
        if !self.has_problems() && !self.has_damage && !self.hints.is_empty() {
            return (BOLD, describe_hints(self.hints.len()));
        }
        let problems = if self.has_damage && !self.has_problems() {
            "Partly unreadable. The rest shows no problem".to_owned()
        } else {
            count_problems(self.findings.len())
        };
        let result = match (&self.object, self.healthy_workloads) {
            (Some(object), _) => format!("{problems} with {object}"),
            (None, 1) => format!("{problems}, 1 workload healthy"),
            (None, count) => format!("{problems}, {count} workloads healthy"),
        };
        let is_healthy = !self.has_problems() && !self.is_partial() && self.unrecorded.is_empty();
        (if is_healthy { GREEN } else { BOLD }, result)
    }

    pub(super) fn write(&self, text: &mut Text) {
        let (style, result) = self.result();
        text.styled(
            style,
            format!("{result} ({}, {:.1} s)", self.origin, self.took.as_secs_f32()),
        );
        if self.findings.is_empty() {
            text.line(&self.basis);
        }
        for finding in &self.findings {
            text.line("");
            write_problem(text, finding, self.now);
            write_advice(text, finding);
        }
        self.write_hints(text);
        if !self.others.is_empty() {
            text.line("\nOther problems in its namespace:");
            text.entry("", &self.others);
        }
        if !self.starting.is_empty() {
            text.line(format!("\nStill starting: {}", join(self.starting.iter())));
        }
        if self.unsettled > 0 {
            text.line(format!(
                "\nNew problems that may end by themselves: {}. Show them with --all.",
                self.unsettled
            ));
        }
        if !self.unrecorded.is_empty() {
            let kinds = match self.unrecorded.split_at_checked(MAX_UNRECORDED) {
                Some((first, others)) if others.len() > 1 && !self.shows_all => {
                    format!("{} and {} more. Show them with --all.", first.join(", "), others.len())
                }
                _ => self.unrecorded.join(", "),
            };
            text.line(format!("\nNot checked, because the recording lacks them: {kinds}"));
        }
        if !self.unchecked.is_empty() {
            let kinds = self.unchecked.join(", ");
            text.line(format!("\nNot checked, because you may not read them: {kinds}"));
        }
        if !self.unavailable.is_empty() {
            let kinds = self.unavailable.join(", ");
            text.line(format!(
                "\nNot checked, because the API server did not list them: {kinds}"
            ));
        }
        if !self.warnings.is_empty() {
            text.line("\nNot everything was checked. See the warnings.");
        }
        if !self.skipped.is_empty() {
            let kinds = self.skipped.iter().map(|(kind, count)| format!("{kind} ({count})"));
            text.line(format!("\nSkipped objects of other kinds: {}", join(kinds)));
        }
    }

    fn write_hints(&self, text: &mut Text) {
        if !self.hints.is_empty() {
            text.line("\nThese errors repeat, but Opsdeck sees no effect:");
        }
        let limit = if self.shows_all { usize::MAX } else { MAX_HINTS };
        for hint in self.hints.iter().take(limit) {
            write_clue(text, &stored_clue(&hint.error), self.now);
            text.entry("Fix: ", hint.advice());
        }
        if let more @ 1.. = self.hints.len().saturating_sub(limit) {
            text.entry("", [format!("and {more} more. Show them with --all.")]);
        }
    }
}

/// Returns the `opsdeck fix` command that has a proposal for a printed finding.
fn command_for(finding: &Finding, scope: &Scope, cluster: &Cluster) -> Option<String> {
    if proposals(finding, cluster).is_empty() {
        return None;
    }
    if scope.covers(finding, cluster) {
        let object = scope.object().map(|object| (&*object.kind, &*object.name));
        return Some(fix_command(object, scope.namespace.as_deref().unwrap_or_default()));
    }
    // A named pod shows the problem of its workload, and a workload that of its Service.
    let ResourceRef {
        kind, namespace, name, ..
    } = &finding.resource;
    finding.is_relevant().then(|| fix_command_for(kind, namespace, name))
}

fn describe_hints(count: usize) -> String {
    match count {
        1 => "1 ready workload repeats an error".to_owned(),
        _ => format!("{count} ready workloads repeat an error"),
    }
}

fn count_problems(count: usize) -> String {
    match count {
        0 => "No problems".to_owned(),
        1 => "1 problem".to_owned(),
        count => format!("{count} problems"),
    }
}
