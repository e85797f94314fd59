//! The output of `opsdeck diagnose` for pasted tables and logs.

use axum::BoxError;
use jiff::Timestamp;
use opsdeck_cluster::recording::{Excerpt, RecordingError};
use opsdeck_diagnosis::{Evidence, Finding, join_findings};

use super::{
    DiagnoseArgs, DiagnoseFormat,
    finding::{join, write_advice, write_problem},
    print_warnings,
    report::Report,
};
use crate::cli::{print, terminal::Text};

pub(super) const UNREADABLE: &str = "no pod, workload or node could be read, so none was checked. See the warnings";

fn select_namespace(excerpt: &mut Excerpt, args: &DiagnoseArgs) {
    if let Some(selected) = &args.namespace {
        let is_selected = |namespace: &str| namespace.is_empty() || namespace == selected;
        excerpt
            .findings
            .retain(|finding| is_selected(&finding.resource.namespace));
        excerpt.starting.retain(|object| is_selected(&object.namespace));
    }
}

/// Returns whether a finding only quotes a warning, or an error that the program has survived.
fn is_hint(finding: &Finding) -> bool {
    !finding.is_relevant() && finding.evidence.first().is_some_and(Evidence::is_from_log)
}

/// Adds what the tables, events and logs show to the problems of the objects.
pub(super) fn add_to(report: &mut Report, args: &DiagnoseArgs, mut excerpt: Excerpt) {
    select_namespace(&mut excerpt, args);
    excerpt.findings.retain(|finding| !is_hint(finding));
    join_findings(&mut report.findings, excerpt.findings);
    excerpt.starting.extend(report.starting.drain(..));
    report.starting.extend(excerpt.starting);
}

/// Prints what an excerpt shows. Returns whether there are problems.
pub(super) fn report(args: &DiagnoseArgs, mut excerpt: Excerpt) -> Result<bool, BoxError> {
    let has = |name: &str| excerpt.namespaces.contains(name);
    if let Some(selected) = args.namespace.as_ref().filter(|name| !has(name) && !has("")) {
        return Err(RecordingError::UnknownNamespace(selected.clone()).into());
    }
    select_namespace(&mut excerpt, args);
    print_warnings(&excerpt.warnings);
    let findings = std::mem::take(&mut excerpt.findings);
    join_findings(&mut excerpt.findings, findings);
    let has_problems = !excerpt.findings.iter().all(is_hint);
    if excerpt.has_lost_objects && !has_problems {
        return Err(UNREADABLE.into());
    }
    if args.output == DiagnoseFormat::Text {
        let mut text = Text::for_stdout();
        write(&mut text, &excerpt);
        print(&text.to_string())?;
    } else {
        let report = Report {
            findings: excerpt.findings,
            starting: excerpt.starting.into_iter().collect(),
            warnings: excerpt.warnings,
            unrecorded: vec!["pods", "events", "nodes"],
            ..Report::default()
        };
        report.print(args.output, false)?;
    }
    Ok(has_problems)
}

fn write(text: &mut Text, excerpt: &Excerpt) {
    let findings = &excerpt.findings;
    let (input, calm) = match (excerpt.tables, excerpt.logs) {
        (0, 1) => ("a log", "Its end has no error."),
        (0, _) => ("logs", "None ends with an error."),
        (_, 0) => ("a table", "None of its rows shows a failure."),
        _ => ("tables and logs", "They show no failure."),
    };
    let result = if findings.is_empty() { calm } else { "It shows this:" };
    text.line(format!(
        "The input is only {input}, so the cluster was not checked. {result}"
    ));
    for finding in findings {
        text.line("");
        write_problem(text, finding, Timestamp::now());
        write_advice(text, finding);
    }
    if !excerpt.starting.is_empty() {
        text.line(format!("\nStill starting: {}", join(excerpt.starting.iter())));
    }
    text.line("\nA full recording also has the state of the pods, their events, logs and recent changes:");
    text.command(
        "  ",
        "opsdeck record cluster.tar.gz && opsdeck diagnose -f cluster.tar.gz",
    );
    text.line("With kubectl alone:");
    text.command("  ", "kubectl cluster-info dump --all-namespaces > cluster.dump");
}
