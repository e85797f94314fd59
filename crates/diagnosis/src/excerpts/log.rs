//! Applies the rules for logs to a log without its pod.

use jiff::Timestamp;
use opsdeck_api::{Phrase, phrase};
use serde_json::json;

use super::ends;
use crate::{
    clues::{self, runs},
    facts::{
        Cluster, Index, PodContext,
        pod::{ContainerView, containers},
    },
    logs::{
        LogRules, judge::weight_of, lines::is_usage, records::records, requests::is_failed_request, summary::Summary,
    },
    model::{Cause, Evidence, Fix, ResourceRef, Severity, Symptom, clue::Weight},
    report::Finding,
    rules::logs::{Run, deciding_quote, explain, fix_for_error, fix_for_line},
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
    let (mut entries, mut count) = (0, 0);
    for record in records(lines.iter().map(String::as_str)) {
        let (text, weight) = (&*record.line.text, weight_of(&record));
        // Programs put a colon before the reason. Prose seldom does, and YAML is short or indented.
        let has_form = text.contains(": ") && !text.starts_with([' ', '\t']) && text.split_whitespace().count() > 3;
        if weight == Weight::Fatal || is_usage(text) || (has_form && weight == Weight::Error) {
            return true;
        }
        entries += usize::from(has_time(&lines[record.position]) || record.level().is_some());
        count += 1;
    }
    entries * 4 > count
        || lines
            .iter()
            .any(|line| rules.match_line(line) || crate::logs::built_in::cause(line).is_some())
}

/// Returns the most telling error or warning of a log. The finding says nothing about the state of
/// a pod. One about a warning, or about an error that is over, has the severity low.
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
    let summary = runs::log(index, &container, Run::Current).summary;

    let symptom = ends::stated_end(&resource, lines)
        .or_else(|| known_error(&resource, &pod, &container))
        .or_else(|| unknown_error(&resource, &pod, &container))
        .or_else(|| ends::mentioned_end(&resource, lines))
        .or_else(|| failed_requests(resource.clone(), lines))
        .or_else(|| hint(&resource, &pod, &container, &summary))?;
    let facts = clues::logs::of_log(&summary, |text| evidence(&resource, text));
    let mut finding = Finding::of_excerpt(symptom);
    finding.clues = clues::best(clues::logs::telling(facts));
    Some(finding)
}

fn evidence(resource: &ResourceRef, text: impl Into<Phrase>) -> Evidence {
    Evidence::log(resource.clone(), text).named("log")
}

fn known_error(resource: &ResourceRef, pod: &PodContext<'_, '_>, container: &ContainerView<'_>) -> Option<Symptom> {
    let known = explain(pod, container, &Phrase::default())?;
    let detail = known.detail.replace(pod.workload.replicas().as_str(), "");
    let mut symptom = Symptom::new(known.cause, resource.clone(), Severity::Medium, detail.trim()).titled(&known.title);
    symptom.link = known.link;
    let quote = known.evidence.into_iter().next()?;
    let symptom = symptom.evidence([evidence(resource, quote.text).at(quote.time)]);
    Some(symptom.fix(Fix::new(known.fix?.text)))
}

fn unknown_error(resource: &ResourceRef, pod: &PodContext<'_, '_>, container: &ContainerView<'_>) -> Option<Symptom> {
    let quote = deciding_quote(pod.index, container, Run::Current)?;
    if !quote.is_error && !is_usage(&quote.evidence.text) {
        return None;
    }
    let detail = "The log reports an error near its end.";
    let symptom = Symptom::new(Cause::UnknownCause, resource.clone(), Severity::Medium, detail)
        .titled("error in the log")
        .evidence([evidence(resource, quote.evidence.text).at(quote.evidence.time)]);
    Some(symptom.fix(Fix::new(fix_for_error(pod, container, Run::Current).text)))
}

/// Quotes a warning, or an error after which the program went on.
fn hint(
    resource: &ResourceRef,
    pod: &PodContext<'_, '_>,
    container: &ContainerView<'_>,
    log: &Summary,
) -> Option<Symptom> {
    let fact = log.worth_quoting().filter(|fact| !fact.traits.has_ended)?;
    // A single routine line can mention any failure.
    if fact.traits.weight == Weight::Remark && fact.count == 1 {
        return None;
    }
    let (title, detail) = if fact.traits.weight >= Weight::Error {
        ("earlier error in the log", "The program went on after this error.")
    } else {
        (
            "hint in the log",
            "No line has the level of an error. This one tells most.",
        )
    };
    let text = clues::logs::shorten(&log.quote(fact));
    let advice = match fix_for_line(pod, container, &text) {
        Some(fix) => fix.text,
        None => "Check whether the line began with the problem.".into(),
    };
    let symptom = Symptom::new(Cause::UnknownCause, resource.clone(), Severity::Low, detail).titled(title);
    Some(
        symptom
            .evidence([evidence(resource, text).at(fact.first_time)])
            .fix(Fix::new(advice)),
    )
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
