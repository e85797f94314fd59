//! Causes that applications report in their logs.

mod advice;
mod databases;
mod files;
mod listeners;
mod named;
mod network;
mod peers;
mod remedies;
mod repeated;
mod rights;
mod sidecars;
mod state;
mod variables;

use opsdeck_api::{Phrase, phrase};

pub(crate) use self::{
    advice::template,
    databases::{is_database, is_error_of_database, is_store},
    files::hidden_file,
    listeners::{Listening, listening, logged_ports},
    named::explain_missing_objects,
    peers::explain_missing_peer,
    remedies::fix_for_line,
    repeated::{check, connection_errors},
};
use super::services;
use crate::{
    facts::{
        Index, PodContext, Workload,
        pod::{ContainerView, containers},
        sources::is_output,
    },
    logs::{
        LogRules,
        built_in::{is_connection_error, is_known, remedy},
        deciding::{self, Weight},
        lines::{self, Level, is_stack_frame, readable, split_time},
        pattern::{Blame, Pattern},
        sampled::is_about_database,
        servers::has_address,
    },
    model::{Cause, Command, Evidence, Fix, ResourceRef, Symptom, Verb},
};

/// An error of a running container is over if so many other lines follow.
const MAX_LATER_LINES: usize = 50;
const MAX_EVIDENCE_CHARS: usize = 1000;

/// A run of a container.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Run {
    /// The run that goes on now.
    Current,
    /// The last run that has ended. Its log is the same in each phase of a crash loop.
    Ended,
}

impl Run {
    fn latest(container: &ContainerView<'_>) -> Self {
        if container.is_running() {
            Self::Current
        } else {
            Self::Ended
        }
    }
}

/// Returns the lines of a run, oldest first. If only another run was recorded, returns its lines.
fn log<'a>(index: &Index<'a>, container: &ContainerView<'_>, run: Run) -> Vec<&'a str> {
    let [previous, current] = index.cluster.logs.runs(&container.reference()).unwrap_or_default();
    let runs = match run {
        Run::Ended if container.is_running() => [previous, current],
        _ => [current, previous],
    };
    let [first, second] = runs.map(|lines| {
        let lines = if lines.iter().any(|line| is_output(line)) {
            lines
        } else {
            &[]
        };
        lines.iter().map(String::as_str).collect::<Vec<_>>()
    });
    let has_error = |lines: &[&str]| deciding::find(lines).is_some_and(|found| found.weight > Weight::None);
    // Status and log are read at different times, so the next run can have begun in between.
    let is_next_run = run == Run::Ended && !container.is_running() && !has_error(&first) && has_error(&second);
    if first.is_empty() || is_next_run { second } else { first }
}

/// Returns the lines of the termination message. The application writes it, or the kubelet fills it
/// with the end of the log.
fn termination_message<'a>(container: &ContainerView<'a>, run: Run) -> Vec<&'a str> {
    let ended = container.terminated().filter(|_| run == Run::Ended);
    let message = ended.and_then(|ended| ended.message.as_deref());
    message.unwrap_or_default().lines().collect()
}

/// The line that tells most about a failure.
#[derive(Debug)]
pub(crate) struct Quote {
    pub evidence: Evidence,
    /// False if the line is only the last one.
    pub is_error: bool,
}

/// Returns the line of the log or of the termination message that names the error of a run, or else
/// the last line.
pub(crate) fn deciding_quote(index: &Index<'_>, container: &ContainerView<'_>, run: Run) -> Option<Quote> {
    let from_log = deciding::find(&log(index, container, run));
    let from_log = from_log.map(|found| (found.weight, quote(container, found.line, &found.text)));
    let message = termination_message(container, run);
    let from_status = deciding::find(&message).map(|found| {
        let source = phrase!("termination message of container {}", container.status.name);
        // A single line is not the end of a log, so the application has written it as its reason.
        let weight = if message.len() == 1 {
            Weight::Fatal
        } else {
            found.weight
        };
        (weight, container.status_evidence(shorten(&found.text)).named(source))
    });
    let (weight, evidence) = from_log
        .into_iter()
        .chain(from_status)
        .max_by_key(|(weight, _)| *weight)?;
    let is_error = weight >= Weight::Error;
    Some(Quote { evidence, is_error })
}

/// Returns the line that names the error of the latest run of a container, or else the last line.
pub(crate) fn deciding_line(index: &Index<'_>, container: &ContainerView<'_>) -> Option<Evidence> {
    deciding_quote(index, container, Run::latest(container)).map(|quote| quote.evidence)
}

/// Returns the fix for a log without errors that ends with a known warning.
pub(crate) fn fix_for_warning(pod: &PodContext<'_, '_>, container: &ContainerView<'_>, run: Run) -> Option<Fix> {
    let mut last = log(pod.index, container, run)
        .into_iter()
        .rev()
        .take(deciding::MAX_MESSAGES_AFTER_WAIT);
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
        let [_, current] = index.cluster.logs.runs(&reference)?;
        let lines: Vec<_> = current.iter().map(String::as_str).collect();
        let found = deciding::find(&lines).filter(|found| found.weight >= Weight::Error)?;
        let has_gone_on = lines[found.position..].iter().any(|line| lines::level(split_time(line).1) == Some(Level::Info));
        let text = phrase!(
            "The log of {} ends with an error, but its process stays. Restart it once the reason is gone. A liveness probe on its port would do that.",
            server.resource
        );
        let show = Verb::Logs.within(&reference.namespace, &[&reference.pod, "-c", &reference.container]);
        (!has_gone_on).then(|| (quote(&container, found.line, &found.text), Fix::new(text).command(show)))
    })
}

/// Returns the fix for the error of a run that has no known cause.
pub(crate) fn fix_for_error(pod: &PodContext<'_, '_>, container: &ContainerView<'_>, run: Run) -> Fix {
    let quote = deciding_quote(pod.index, container, run);
    let fix = quote.and_then(|quote| fix_for_line(pod, container, &quote.evidence.text));
    fix.unwrap_or_else(|| Fix::new("Correct the error that the container reports.").command(command(container)))
}

/// Returns the fix for a known error in the output of a command that ran in a container.
pub(crate) fn remedy_for_output(container: &ContainerView<'_>, output: &str) -> Option<Fix> {
    Some(Fix::new(remedy(output)?).command(command(container)))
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
    let sources = [log(pod.index, container, run), termination_message(container, run)];
    sources.iter().find_map(|lines| {
        let (named, position) = known_error(&pod.index.cluster.log_rules, lines, run, &paths)?;
        let context = deciding::context(lines, position);
        Some(explain_cause(pod, container, named, lines[position], &context, problem))
    })
}

/// Explains a problem of a container by a line of its log, if that names a known cause.
pub(crate) fn explain_line(
    pod: &PodContext<'_, '_>,
    container: &ContainerView<'_>,
    line: &str,
    problem: &Phrase,
) -> Option<Symptom> {
    let named = pod
        .index
        .cluster
        .log_rules
        .cause(line, &volume_paths(pod.workload, container))?;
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
        && let Some(database) = databases::find(pod, line)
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
    let (_, text) = split_time(line);
    let rules = &pod.index.cluster.log_rules;
    let short =
        Some(readable(text)).filter(|short| rules.cause(short, &paths).is_some_and(|(named, _)| named == cause));
    let text = short.unwrap_or_else(|| text.to_owned()) + context;
    let evidence = quote(container, line, &text);
    let mut symptom = symptom.evidence([evidence]).fix(fix);
    if !pattern.is_of_team() {
        services::explain_address(pod, &mut symptom);
    }
    if cause == Cause::DatabaseUnreachable {
        // The address of the database can be in a Secret.
        let neighbors = pod.index.workloads_in(&pod.workload.resource.namespace);
        let databases = neighbors.filter(|workload| is_database(workload));
        symptom
            .consequence_of
            .extend(databases.map(|database| database.resource.clone()));
    }
    symptom
}

/// Returns the cause, the pattern and the position of the last known error.
fn known_error<'r>(
    rules: &'r LogRules,
    log: &[&str],
    run: Run,
    volume_paths: &[&str],
) -> Option<((Cause, &'r Pattern), usize)> {
    let count = match run {
        Run::Current => MAX_LATER_LINES,
        Run::Ended => usize::MAX,
    };
    let deciding = deciding::find(log);
    let is_fatal = deciding.as_ref().is_some_and(|found| found.weight == Weight::Fatal);
    // An application that gets as far as an error with a remedy has overcome the earlier ones.
    let specific = deciding.filter(|found| found.weight >= Weight::Error && is_known(found.line));
    let start = specific.filter(|_| run == Run::Ended).map_or(0, |found| found.position);
    let lines = log.iter().enumerate().skip(start).rev();
    let lines = lines.filter(|(_, line)| !is_stack_frame(line)).take(count);
    // An application goes on after a warning. Only for its database, it often warns and then ends
    // with an error that does not name the database. The rules of a team apply at any level.
    let is_survived = |cause: Cause, line: &str| {
        is_fatal
            && !is_about_database(cause)
            && cause != Cause::TeamRuleMatched
            && lines::level(split_time(line).1).is_some_and(|level| level < Level::Error)
    };
    let errors = lines.filter_map(|(position, line)| Some((rules.cause(line, volume_paths)?, position)));
    let mut errors = errors.filter(|((cause, _), position)| !is_survived(*cause, log[*position]));
    let last @ ((_, pattern), _) = errors.next()?;
    // A pool also runs empty if the database refuses new connections.
    let of_database = || errors.find(|((cause, other), _)| is_about_database(*cause) && !other.is_of_pool());
    let reason = pattern.is_of_pool().then(of_database);
    Some(reason.flatten().unwrap_or(last))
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

/// Cuts a text off. Replaces tabs, which separate the fields in the logs of zap and Envoy.
fn shorten(text: &str) -> String {
    text.replace('\t', " ").chars().take(MAX_EVIDENCE_CHARS).collect()
}
