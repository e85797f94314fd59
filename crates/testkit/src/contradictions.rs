//! Finds the statements of Opsdeck that the facts beside them contradict.
//!
//! It reads the JSON of the API and of the commands, so it can judge the output of any release.

use serde_json::Value;

/// A watched workload with fewer successful requests does not work.
const MIN_SUCCESS_RATIO: f64 = 0.9;
/// The titles of the signals whose figures a proof reports.
const FIGURES: [&str; 2] = ["successful requests", "latency"];

/// Something that Opsdeck tells people, with its facts.
#[derive(Clone, Copy, Debug)]
pub enum Statement<'a> {
    /// A finding of `opsdeck diagnose`, or the diagnosis of an incident.
    Finding(&'a Value),
    /// The report of `opsdeck verify`. A watched workload can have `hasNewIncident`.
    Verdict(&'a Value),
    /// A message, a fix or a post-mortem. `object` is the name of the object of its incident, and
    /// `changes` has the changes of its diagnosis.
    Text {
        content: &'a Value,
        object: &'a str,
        changes: &'a Value,
    },
}

/// Returns one sentence for each contradiction.
pub fn contradictions(statement: Statement<'_>) -> Vec<String> {
    match statement {
        Statement::Finding(finding) => of_finding(finding),
        Statement::Verdict(report) => of_verdict(report),
        Statement::Text {
            content,
            object,
            changes,
        } => {
            let mut found = foreign_changes(content, object, changes);
            found.extend(unnamed_figures(&content.to_string()));
            found
        }
    }
}

fn of_finding(finding: &Value) -> Vec<String> {
    let has_check = |list: &str, check: &str| items(&finding[list]).any(|it| it["check"] == check);
    let has_suspect = items(&finding["changes"]).any(is_suspect);
    let has_failing_callee = items(&finding["clues"]).any(|clue| items(&clue["reasons"]).any(|it| it == "ofCallee"));
    let is_killed = items(&finding["evidence"]).any(|it| text(&it["text"]).contains("OOMKilled"));
    let is_rollback = text(&finding["fix"]["command"]).contains("rollout undo");
    let has_only_other_changes = !has_suspect && items(&finding["changes"]).next().is_some();
    let checks = [
        (
            has_check("ruledOut", "calls"),
            "a callee is ruled out by its ready replicas",
        ),
        (
            has_check("inconclusive", "calls") && has_failing_callee,
            "the callees pass beside the error of one",
        ),
        (
            has_check("ruledOut", "deploy") && has_suspect,
            "a deploy is ruled out beside a suspect",
        ),
        (
            has_check("ruledOut", "memory") && is_killed,
            "memory is ruled out beside an OOM kill",
        ),
        (
            is_rollback && has_only_other_changes,
            "a rollback is advised, but no change is a suspect",
        ),
    ];
    checks
        .into_iter()
        .filter(|(fails, _)| *fails)
        .map(|(_, sentence)| sentence.to_owned())
        .collect()
}

fn of_verdict(report: &Value) -> Vec<String> {
    if report["verdict"] != "Healthy" {
        return Vec::new();
    }
    let mut found = Vec::new();
    for watched in items(&report["watched"]) {
        let name = text(&watched["resource"]["name"]);
        let fails = watched["successRatio"]
            .as_f64()
            .is_some_and(|ratio| ratio < MIN_SUCCESS_RATIO);
        let is_old = |remark: &str| remark.contains(&format!("/{name}:")) && remark.contains("before the change");
        if (fails && !items(&report["remarks"]).map(text).any(is_old)) || watched["hasNewIncident"] == true {
            found.push(format!("the verdict is healthy, but {name} has begun to fail"));
        }
    }
    found
}

/// Finds the changes of other workloads that a text credits, or that a timeline lists.
fn foreign_changes(content: &Value, object: &str, changes: &Value) -> Vec<String> {
    let whole = content.to_string();
    let credited = whole.split(", after a change of ").skip(1);
    let listed = items(&content["timeline"]).filter(|it| it["type"] == "changed");
    let mut found = Vec::new();
    for description in credited.chain(listed.map(|it| text(&it["detail"]))) {
        let mut words = description.split([' ', ',', ':']);
        let (Some(kind), Some(name)) = (words.next(), words.next().and_then(|it| it.rsplit('/').next())) else {
            continue;
        };
        let is_suspected = items(changes).any(|it| is_suspect(it) && it["resource"]["name"] == name);
        // A diagnosis does not list the configuration that its workload uses.
        if name != object && !is_suspected && !matches!(kind, "ConfigMap" | "Secret") {
            found.push(format!(
                "the change of {name} does not belong to the incident of {object}"
            ));
        }
    }
    found
}

fn unnamed_figures(text: &str) -> Vec<String> {
    let proofs = text.split("Checked: readiness, ").skip(1);
    let parts = proofs
        .filter_map(|proof| proof.split('"').next())
        .flat_map(|proof| proof.split(", "));
    parts
        .filter(|part| FIGURES.iter().any(|title| part.contains(title)) && !part.contains(" of "))
        .map(|part| format!("{part:?} names no workload"))
        .collect()
}

fn is_suspect(change: &Value) -> bool {
    change["blame"].is_string()
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}
