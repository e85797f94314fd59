//! Applies the rules for logs to a log without its pod.

use jiff::Timestamp;
use opsdeck_api::{Phrase, phrase};
use serde_json::json;

use super::{
    Run,
    deciding::{Weight, weight},
    deciding_quote, explain, fix_for_error,
    lines::{is_usage, level, split_time},
};
use crate::{
    Cause, Cluster, Evidence, Finding, Fix, LogRules, ResourceRef, Severity, index::Index, pod::containers,
    pod_context::PodContext, signals::requests::is_failed_request,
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

    let (finding, quote, advice) = match explain(&pod, &container, &Phrase::default()) {
        Some(known) => {
            let detail = known.detail.replace(workload.replicas().as_str(), "");
            let mut finding =
                Finding::new(known.cause, resource, Severity::Medium, detail.trim()).titled(known.title());
            finding.link = known.link;
            (finding, known.evidence.into_iter().next()?, known.fix?.text)
        }
        None => {
            let Some(quote) = deciding_quote(index, &container, Run::Current)
                .filter(|quote| quote.is_error || is_usage(&quote.evidence.text))
            else {
                return failed_requests(resource, lines);
            };
            let detail = "The log reports an error near its end.";
            let finding = Finding::new(Cause::UnknownCause, resource, Severity::Medium, detail);
            let advice = fix_for_error(&pod, &container, Run::Current).text;
            (finding.titled("error in the log"), quote.evidence, advice)
        }
    };
    let evidence = Evidence::log(finding.resource.clone(), quote.text)
        .named("log")
        .at(quote.time);
    Some(finding.evidence([evidence]).fix(Fix::new(advice)))
}

fn failed_requests(resource: ResourceRef, lines: &[String]) -> Option<Finding> {
    let last = &lines[lines.len().saturating_sub(LAST_LINES)..];
    let failed: Vec<_> = last.iter().filter(|line| is_failed_request(line)).collect();
    let example = failed.last().filter(|_| failed.len() * 5 >= last.len())?;
    let detail = phrase!("{} of the last {} lines are failed requests.", failed.len(), last.len());
    let evidence = Evidence::log(resource.clone(), example.as_str()).named("log");
    let finding = Finding::new(Cause::RequestsFail, resource, Severity::Medium, detail);
    let fix = Fix::new("Read the error log of this program, and the logs of the services that it calls.");
    Some(finding.evidence([evidence]).fix(fix))
}
