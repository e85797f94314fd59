//! Applies the rules for logs to a log without its pod.

use jiff::Timestamp;
use opsdeck_api::{Phrase, phrase};
use serde_json::json;

use crate::{
    facts::{Cluster, Index, PodContext, pod::containers},
    logs::{
        LogRules,
        built_in::is_connection_error,
        deciding::{Weight, weight},
        lines::{is_usage, level, split_time},
        requests::is_failed_request,
    },
    model::{Cause, Evidence, Fix, ResourceRef, Severity, Symptom},
    report::Finding,
    rules::logs::{Run, deciding_quote, explain, fix_for_error},
};

/// Completes the words "the container" in advice. The real name is unknown.
const CONTAINER: &str = "of this log";
/// An access log shows a problem if a fifth of so many last lines are failed requests.
const LAST_LINES: usize = 30;

/// Returns whether a text has the times, levels or errors of a log.
pub fn is_log(lines: &[String], rules: &LogRules) -> bool {
    let has_time = |line: &str| {
        let mut words = line.split(|c: char| !c.is_ascii_digit() && c != ':');
        words.any(|word| word.split(':').filter(|part| part.len() == 2).count() >= 3)
    };
    let entries = lines.iter().filter(|line| has_time(line) || level(line).is_some());
    let is_error = |line: &String| rules.cause(line, &[]).is_some() || weight(split_time(line).1) == Weight::Fatal;
    // Programs put a colon before the reason. Prose seldom has one, and YAML is short or indented.
    let is_complaint = |line: &String| {
        let has_form = line.contains(": ") && !line.starts_with([' ', '\t']) && line.split_whitespace().count() > 3;
        is_usage(line) || (has_form && weight(line) == Weight::Error)
    };
    entries.count() * 4 > lines.len() || lines.iter().any(|line| is_error(line) || is_complaint(line))
}

/// Returns the error at the end of a log. The finding says nothing about the state of a pod.
pub fn diagnose_log(resource: ResourceRef, lines: &[String], rules: &LogRules) -> Option<Finding> {
    check(resource, lines, rules).map(Finding::of_excerpt)
}

fn check(resource: ResourceRef, lines: &[String], rules: &LogRules) -> Option<Symptom> {
    if let Some(symptom) = ended_container(&resource, lines, "OOMKilled", Cause::OutOfMemory) {
        return Some(symptom);
    }
    let lines = &without_overcome_errors(lines);
    // The rules read a log through its container, so it gets one of which nothing else is known.
    let status = json!({"containerStatuses": [{"name": CONTAINER, "state": {"running": {}}}]});
    let mut cluster = Cluster {
        log_rules: rules.clone(),
        ..Cluster::default()
    };
    let pod = json!({"metadata": {"name": "log"}, "status": status});
    cluster.add("Pod", vec![pod]).ok()?;
    let reference = containers(cluster.pods.first()?).next()?.reference();
    cluster.logs.add(reference, lines.iter().cloned(), false);
    let index = &Index::new(&cluster, Timestamp::UNIX_EPOCH);
    let workload = index.workloads.first()?;
    let pod = *workload.pods.first()?;
    let container = containers(pod).next()?;
    let pod = PodContext { index, workload, pod };

    let (symptom, quote, advice) = match explain(&pod, &container, &Phrase::default()) {
        Some(known) => {
            let detail = known.detail.replace(workload.replicas().as_str(), "");
            let mut symptom = Symptom::new(known.cause, resource, Severity::Medium, detail.trim()).titled(&known.title);
            symptom.link = known.link;
            (symptom, known.evidence.into_iter().next()?, known.fix?.text)
        }
        None => {
            let Some(quote) = deciding_quote(index, &container, Run::Current)
                .filter(|quote| quote.is_error || is_usage(&quote.evidence.text))
            else {
                let crash = ended_container(&resource, lines, "CrashLoopBackOff", Cause::ApplicationCrash);
                return crash.or_else(|| failed_requests(resource, lines));
            };
            let detail = "The log reports an error near its end.";
            let symptom = Symptom::new(Cause::UnknownCause, resource, Severity::Medium, detail);
            let advice = fix_for_error(&pod, &container, Run::Current).text;
            (symptom.titled("error in the log"), quote.evidence, advice)
        }
    };
    let evidence = Evidence::log(symptom.resource.clone(), quote.text)
        .named("log")
        .at(quote.time);
    Some(symptom.evidence([evidence]).fix(Fix::new(advice)))
}

/// Leaves out the failed connections before a line that tells of a successful one.
fn without_overcome_errors(lines: &[String]) -> Vec<String> {
    let is_success = |line: &String| {
        let lower = line.to_lowercase();
        weight(split_time(line).1) == Weight::None
            && !lower.contains("not ")
            && [" connected to", "reconnected", "connection established"]
                .iter()
                .any(|text| lower.contains(text))
    };
    let (before, after) = lines.split_at(lines.iter().rposition(is_success).unwrap_or(0));
    before
        .iter()
        .filter(|line| !is_connection_error(line))
        .chain(after)
        .cloned()
        .collect()
}

/// Reads the state of a container that was cut out of `kubectl describe`.
fn ended_container(resource: &ResourceRef, lines: &[String], reason: &str, cause: Cause) -> Option<Symptom> {
    let is_state = |pair: &[String]| pair[0].contains("State:") && pair[1].split_whitespace().eq(["Reason:", reason]);
    lines.windows(2).find(|pair| is_state(pair))?;
    let symptom = Symptom::new(
        cause,
        resource.clone(),
        Severity::Medium,
        "The text has the state of a container that has ended.",
    );
    let fix = Fix::new("Paste the whole output of kubectl describe pod, and the log of the last run.");
    Some(symptom.evidence([Evidence::status(resource.clone(), reason)]).fix(fix))
}

fn failed_requests(resource: ResourceRef, lines: &[String]) -> Option<Symptom> {
    let last = &lines[lines.len().saturating_sub(LAST_LINES)..];
    let failed: Vec<_> = last.iter().filter(|line| is_failed_request(line)).collect();
    let example = failed.last().filter(|_| failed.len() * 5 >= last.len())?;
    let detail = phrase!("{} of the last {} lines are failed requests.", failed.len(), last.len());
    let evidence = Evidence::log(resource.clone(), example.as_str()).named("log");
    let symptom = Symptom::new(Cause::RequestsFail, resource, Severity::Medium, detail);
    let fix = Fix::new("Read the error log of this program, and the logs of the services that it calls.");
    Some(symptom.evidence([evidence]).fix(fix))
}
