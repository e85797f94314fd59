//! Causes that applications report in their logs.

mod advice;
mod databases;
mod dates;
mod files;
mod identity;
mod listeners;
mod named;
mod naming;
mod network;
mod peers;
mod places;
mod remedies;
mod repeated;
mod rights;
mod sidecars;
mod state;
mod variables;

use opsdeck_api::{Phrase, phrase};

use self::naming::known_error;
pub(crate) use self::{
    advice::template,
    databases::{is_database, is_error_of_database, is_store},
    dates::date_errors,
    files::hidden_file,
    listeners::{Listening, listening, logged_ports},
    named::explain_missing_objects,
    peers::explain_missing_peer,
    places::{places, with_places},
    remedies::fix_for_line,
    repeated::{check, connection_errors},
};
use super::services;
pub(crate) use crate::clues::runs::Run;
use crate::{
    clues::{
        logs::shorten,
        runs::{self, RunLog},
    },
    facts::{
        Index, PodContext, Workload,
        pod::{ContainerView, containers},
    },
    logs::{
        built_in::{is_connection_error, is_known, remedy, specific_remedy},
        bursts::LAST_RECORDS,
        lines::{Line, split_time},
        pattern::{Blame, Pattern},
        quotes,
        servers::has_address,
        summary::Summary,
    },
    model::{
        Cause, Command, Evidence, Fix, ResourceRef, Symptom, Verb,
        clue::{Novelty, Order, Specificity},
    },
};

/// An error of a running container is over if so many other lines follow.
const MAX_LATER_LINES: usize = 50;
/// These are the other clues of a finding, so the advice is about an error that the reader sees.
const MAX_RELATED_ERRORS: usize = 2;

/// Returns the termination message as a log. The application writes it, or the kubelet fills it
/// with the end of the log.
fn termination_message(index: &Index<'_>, container: &ContainerView<'_>, run: Run) -> (Vec<String>, Summary) {
    let lines = match run {
        Run::Ended => index.termination_message(container),
        _ => Vec::new(),
    };
    let summary = Summary::of(&lines, &[], |_| Novelty::Unknown);
    (lines, summary)
}

/// The line that tells most about a failure.
#[derive(Debug)]
pub(crate) struct Quote {
    pub evidence: Evidence,
    /// False if the line is a hint, or only the last one.
    pub is_error: bool,
    /// True for a warning, and for an error after which the program went on.
    pub is_hint: bool,
}

/// Returns the best fact of the log or of the termination message of a run, or else the last line.
pub(crate) fn deciding_quote(index: &Index<'_>, container: &ContainerView<'_>, run: Run) -> Option<Quote> {
    let log = runs::log(index, container, run);
    let from_log = best_line(&log.summary).map(|line| {
        let evidence = quote(container, &log.lines[line.position], &line.text);
        (line, evidence)
    });
    let (message, summary) = termination_message(index, container, run);
    let from_status = best_line(&summary).map(|mut line| {
        // A single line is not the end of a log, so the application has written it as its reason.
        if message.len() == 1 {
            (line.is_error, line.score) = (true, i32::MAX);
        }
        let source = phrase!("termination message of container {}", container.status.name);
        let evidence = container.status_evidence(shorten(&line.text)).named(source);
        (line, evidence)
    });
    let candidates = from_log.into_iter().chain(from_status);
    let (line, evidence) = candidates.max_by_key(|(line, _)| (line.is_error, line.score))?;
    Some(Quote {
        evidence,
        is_error: line.is_error,
        is_hint: !line.is_error && line.score > 0,
    })
}

struct BestLine {
    position: usize,
    text: String,
    is_error: bool,
    score: i32,
}

fn best_line(log: &Summary) -> Option<BestLine> {
    if let Some(fact) = log.worth_quoting() {
        return Some(BestLine {
            position: log.record(fact).position,
            text: log.quote(fact),
            is_error: fact.is_error(),
            score: fact.traits.score(),
        });
    }
    let last = log.last_record()?;
    Some(BestLine {
        position: last.position,
        text: quotes::first_line(last),
        is_error: false,
        score: 0,
    })
}

/// Returns the line that names the error of the latest run of a container, or else the last line.
pub(crate) fn deciding_line(index: &Index<'_>, container: &ContainerView<'_>) -> Option<Evidence> {
    deciding_quote(index, container, Run::latest(container)).map(|quote| quote.evidence)
}

/// Returns the fix for a log without errors that ends with a known warning.
pub(crate) fn fix_for_warning(pod: &PodContext<'_, '_>, container: &ContainerView<'_>, run: Run) -> Option<Fix> {
    let lines = runs::log(pod.index, container, run).lines;
    let mut last = lines.iter().rev().take(LAST_RECORDS);
    if let Some(warning) = last.clone().find(|line| is_connection_error(line) || is_known(line)) {
        return fix_for_line(pod, container, warning);
    }
    let wait = last.find(|line| line.to_lowercase().contains("waiting for"))?;
    let (fact, fix) = network::connection(pod, container, wait)?;
    let text = phrase!("{fact} {}", fix.text);
    Some(Fix { text, ..fix })
}

/// Returns the error after which a running container of a server has logged nothing, and its fix.
pub(crate) fn final_error(index: &Index<'_>, server: &Workload<'_>) -> Option<(Evidence, Fix)> {
    let all = server.pods.iter().flat_map(|pod| containers(pod));
    all.filter(ContainerView::is_running).find_map(|container| {
        let reference = container.reference();
        let RunLog { lines, summary } = runs::read(index, &container, false);
        let error = summary.best().filter(|fact| fact.is_error() && !summary.has_gone_on(fact))?;
        let evidence = quote(&container, &lines[summary.record(error).position], &summary.quote(error));
        let text = phrase!(
            "The log of {} ends with an error, but its process stays. Restart it once the reason is gone. A liveness probe on its port would do that.",
            server.resource
        );
        let show = Verb::Logs.within(&reference.namespace, &[&reference.pod, "-c", &reference.container]);
        Some((evidence, Fix::new(text).command(show)))
    })
}

/// Returns the fix for the error of a run that has no known cause. Its text can be empty.
pub(crate) fn fix_for_error(pod: &PodContext<'_, '_>, container: &ContainerView<'_>, run: Run) -> Fix {
    let quote = deciding_quote(pod.index, container, run);
    let error = quote.as_ref().map(|quote| quote.evidence.text.as_str());
    let fix = error.and_then(|error| fix_for_line(pod, container, error));
    // Another error of the same burst can have a known class.
    let fix = fix.or_else(|| {
        let log = runs::log(pod.index, container, run).summary;
        let best = log.best().filter(|best| !log.record(best).is_exception)?;
        let mut related = log.distinct().skip(1).take(MAX_RELATED_ERRORS);
        let known = related.find(|fact| {
            let has_reason = fact.traits.specificity == Specificity::Reason && fact.traits.order != Order::Follows;
            fact.burst == best.burst && fact.is_error() && has_reason && remedy(&log.quote(fact)).is_some()
        })?;
        fix_for_line(pod, container, &log.quote(known))
    });
    let fix = fix.unwrap_or_else(|| Fix::default().command(command(container)));
    let has_advice = !fix.text.is_empty();
    let mut fix = with_places(pod, container, error.unwrap_or_default(), fix);
    if !has_advice && !fix.text.is_empty() {
        fix.text = phrase!("{} Check that against the error, and correct it.", fix.text);
    }
    fix
}

/// Returns the fix for a known error in the output of a command that ran in a container.
pub(crate) fn remedy_for_output(container: &ContainerView<'_>, output: &str) -> Option<Fix> {
    Some(Fix::new(specific_remedy(output)?).command(command(container)))
}

/// Explains a problem of a container by the last known error of its latest run. `problem` is a
/// sentence.
pub(crate) fn explain(pod: &PodContext<'_, '_>, container: &ContainerView<'_>, problem: &Phrase) -> Option<Symptom> {
    explain_run(pod, container, Run::latest(container), problem)
}

/// Explains a problem of a container by the last known error of a run.
pub(crate) fn explain_run(
    pod: &PodContext<'_, '_>,
    container: &ContainerView<'_>,
    run: Run,
    problem: &Phrase,
) -> Option<Symptom> {
    let paths = volume_paths(pod.workload, container);
    let explain = |lines: &[String], summary: &Summary| {
        let (named, position) = known_error(pod.log_rules(), lines, summary, run, &paths)?;
        Some(explain_cause(
            pod,
            container,
            named,
            &lines[position],
            &summary.context(position),
            problem,
        ))
    };
    let log = runs::log(pod.index, container, run);
    explain(log.lines, &log.summary).or_else(|| {
        let (lines, summary) = termination_message(pod.index, container, run);
        explain(&lines, &summary)
    })
}

/// Explains a problem of a container by a line of its log, if that names a known cause.
pub(crate) fn explain_line(
    pod: &PodContext<'_, '_>,
    container: &ContainerView<'_>,
    line: &str,
    problem: &Phrase,
) -> Option<Symptom> {
    let named = pod.log_rules().cause(line, &volume_paths(pod.workload, container))?;
    Some(explain_cause(pod, container, named, line, "", problem))
}

/// `context` has the lines that explain `line`.
fn explain_cause(
    pod: &PodContext<'_, '_>,
    container: &ContainerView<'_>,
    (cause, pattern): (Cause, &Pattern),
    line: &str,
    context: &str,
    problem: &Phrase,
) -> Symptom {
    let paths = volume_paths(pod.workload, container);
    // Only the address is taken from other lines. They can mention any other error.
    let lacks_address = cause == Cause::DatabaseUnreachable && !has_address(line);
    let error: &str = if lacks_address {
        &format!("{line}{context}")
    } else {
        line
    };
    let (reason, fix) = advice::advise(pod, container, pattern, error);
    let mut symptom = pod.symptom(cause, phrase!("{problem} {reason} {}", pod.workload.replicas()));
    if pattern.blames != Blame::Client
        && let Some(database) = databases::to_blame(pod, line)
        && database.resource != symptom.resource
        && (pattern.blames == Blame::Database || database.desired <= 1)
    {
        let detail = phrase!("{reason} {} reports it in its log.", symptom.resource);
        symptom = Symptom::new(cause, database.resource.clone(), symptom.severity, detail)
            .since(symptom.since)
            .affects([symptom.resource]);
    }
    if let Some(title) = &pattern.title {
        symptom = symptom.titled(title);
    }
    symptom.link.clone_from(&pattern.link);
    // The error can be in any field of a JSON object.
    let parsed = Line::parse(line);
    let named = pod.log_rules().cause(parsed.readable(), &paths);
    let has_error = named.is_some_and(|(named, _)| named == cause);
    let text = if has_error {
        parsed.readable()
    } else {
        parsed.text.trim()
    }
    .to_owned()
        + context;
    let evidence = quote(container, line, &text);
    let mut symptom = symptom.evidence([evidence]).fix(fix);
    if !pattern.is_of_team() {
        services::explain_address(pod, &mut symptom);
    }
    if cause == Cause::DatabaseUnreachable {
        databases::link(pod, error, &mut symptom);
    }
    symptom
}

/// Returns the paths at which volumes are mounted.
fn volume_paths<'a>(workload: &Workload<'a>, container: &ContainerView<'_>) -> Vec<&'a str> {
    let containers = workload.spec().into_iter().flat_map(services::containers);
    let mounts = containers
        .filter(|spec| spec.name == container.status.name)
        .flat_map(|spec| spec.volume_mounts.iter().flatten());
    mounts
        .map(|mount| mount.mount_path.as_str())
        .filter(|path| path.len() > 1)
        .collect()
}

/// Returns the command that shows the log of the last run that has ended, or of the only run.
pub(crate) fn command(container: &ContainerView<'_>) -> Command {
    let reference = container.reference();
    // The node can have removed the previous run.
    let has_only_this_run = container.is_running() && container.terminated().is_none();
    let command = Verb::Logs.within(&reference.namespace, &[&reference.pod, "-c", &reference.container]);
    match container.status.restart_count > 0 && !has_only_this_run {
        true => command.with(&["--previous"]),
        false => command,
    }
}

/// Returns `text` as evidence, with the time of its line.
fn quote(container: &ContainerView<'_>, line: &str, text: &str) -> Evidence {
    let evidence = Evidence::log(ResourceRef::of(container.pod), shorten(text));
    evidence.in_container(&container.status.name).at(split_time(line).0)
}
