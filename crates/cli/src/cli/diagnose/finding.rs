//! The text of one finding.

use crate::cli::terminal::{BOLD, Text, severity_style};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{clue::IncidentClue, diagnosis::change_remarks, graph::IncidentGraph};
use opsdeck_cluster::ClusterAccess;
use opsdeck_diagnosis::{Change, Evidence, Finding};
use opsdeck_domain::{
    formats::text::shorten_middle,
    incidents::evidence::{
        graph,
        report::{self, Additions, Told},
    },
};
use opsdeck_store::fixes::commands::{add_context_to_text, split_advice};
use std::fmt;

/// Affected resources and skipped kinds that the text output lists.
const MAX_LISTED: usize = 5;
/// Changes per label, and lines of evidence, in the text output. The other formats have all.
const MAX_CHANGES: usize = 3;
const MAX_EVIDENCE_LINES: usize = 5;
const MAX_EVIDENCE_LINE_LENGTH: usize = 600;
/// Reasons for the rank of a clue that the text output prints.
const MAX_REASONS: usize = 2;

/// Writes a finding without its fix.
pub(crate) fn write_problem(text: &mut Text, finding: &Finding, now: Timestamp) {
    let severity = finding.severity.name().to_uppercase();
    text.heading((severity_style(&severity), &severity), (BOLD, &finding.summary));
    text.entry("", [finding.detail.trim()]);
    text.entry("Certainty: ", [finding.certainty.name()]);
    if let Some(since) = finding.since {
        let age = format_age(now.duration_since(since));
        let revision = finding.revision.map(|revision| format!(", revision {revision}"));
        let revision = revision.unwrap_or_default();
        let start = format_start(since, now);
        text.entry("", [format!("Since {start} ({age}){revision}.")]);
    }
    text.entry("", graph::of_finding(finding, now).iter().flat_map(graph_lines));
    let evidence = deciding_evidence(finding);
    text.entry("Evidence: ", &evidence);
    write_clues(text, finding, &evidence, now);
    write_changes(text, finding, now);
    if !finding.affected.is_empty() {
        text.entry("Affected: ", [join(finding.affected.iter())]);
    }
    let expected = finding.expected.map(|expected| match expected.until {
        Some(until) => format!(
            "for another {}, because {}.",
            format_age(until.duration_since(now)),
            expected.reason.text()
        ),
        None => format!("{}.", expected.reason.text()),
    });
    text.entry("No incident: ", expected);
    text.verbatim("Link: ", &finding.link);
}

pub(crate) fn write_advice(text: &mut Text, finding: &Finding) {
    let Some(fix) = &finding.fix else { return };
    let (advice, commands) = split_advice(&fix.text, &fix.quoted_creations);
    text.entry("Fix: ", [advice]);
    text.verbatim("     ", commands);
    let label = if fix.is_read_only() { "Inspect: " } else { "     " };
    text.verbatim(label, fix.command.as_ref().map(ToString::to_string));
}

pub(crate) fn add_context_to_advice(access: &ClusterAccess, finding: &mut Finding) {
    if let (Some(fix), Some(context)) = (&mut finding.fix, &access.context) {
        let mut text = fix.text.to_string();
        add_context_to_text(access, &mut text, &mut fix.quoted_creations);
        fix.text = text.into();
        fix.command = fix.command.take().map(|command| match &access.kubeconfig {
            Some(file) => command
                .in_context(context)
                .with(&["--kubeconfig", &file.to_string_lossy()]),
            None => command.in_context(context),
        });
    }
}

/// Returns one line for each series: `p90 latency  ▁▁▁▂▇██  12 ms -> 5 s`.
fn graph_lines(shown: &IncidentGraph) -> Vec<String> {
    let width = shown.views().map(|view| view.label().chars().count()).max();
    let width = width.unwrap_or_default();
    let lines = shown.series.iter().filter_map(|series| {
        let view = series.view.as_ref()?;
        let numbers = [&view.before, &view.worst].into_iter().flatten();
        let mut numbers: Vec<_> = numbers.map(String::as_str).collect();
        numbers.push(view.latest.as_deref().unwrap_or("no data"));
        numbers.dedup();
        let (label, blocks) = (view.label(), graph::blocks(series));
        let numbers = match numbers[..] {
            [worst, latest] if view.before.is_none() && view.latest.is_some() => {
                format!("{worst} at worst, {latest} now")
            }
            _ => numbers.join(" -> "),
        };
        Some(format!("{label:width$}  {blocks}  {numbers}"))
    });
    lines.collect()
}

fn write_changes(text: &mut Text, finding: &Finding, now: Timestamp) {
    let describe =
        |change: &Change| match change.describe(now) + &change_remarks(change.blame, change.reason.as_deref()) {
            text if change.resource == finding.resource => text,
            text => format!("{}: {text}", change.resource),
        };
    let (suspects, others): (Vec<&Change>, Vec<&Change>) = finding.changes.iter().partition(|it| it.blame.is_some());
    for (label, changes) in [("Changed: ", suspects), ("Also changed: ", others)] {
        let more = changes.len().saturating_sub(MAX_CHANGES);
        let more = (more > 0).then(|| format!("and {more} more; -o yaml lists them"));
        let first = changes.into_iter().take(MAX_CHANGES);
        text.entry(label, first.map(describe).chain(more));
    }
}

fn first_evidence(finding: &Finding) -> Option<&Evidence> {
    (finding.evidence.iter()).find(|evidence| !evidence.text.trim().is_empty())
}

/// Returns the end of the first evidence and its source, unless the detail already quotes it.
fn deciding_evidence(finding: &Finding) -> Vec<String> {
    let first = first_evidence(finding);
    let Some(evidence) = first.filter(|evidence| !finding.detail.contains(evidence.text.trim())) else {
        return Vec::new();
    };
    let lines: Vec<_> = evidence.text.lines().filter(|line| !line.trim().is_empty()).collect();
    let last = &lines[lines.len().saturating_sub(MAX_EVIDENCE_LINES)..];
    let source = format!("({})", evidence.source);
    let last = last.iter().map(|line| shorten_middle(line, MAX_EVIDENCE_LINE_LENGTH));
    last.chain([source]).collect()
}

/// Writes the clues and the checks that add something to the detail and the printed evidence.
fn write_clues(text: &mut Text, finding: &Finding, printed: &[String], now: Timestamp) {
    let told = Told {
        certainty: Some(finding.certainty),
        text: &format!("{}\n{}", finding.detail, printed.join("\n")),
        evidence: first_evidence(finding).map_or("", |evidence| evidence.text.as_str()),
        is_bare_log: finding.resource.kind == "Log",
    };
    let (clues, checks) = (report::clues(finding), report::checks(finding));
    write_additions(text, &Additions::select(told, &clues, &checks), now);
}

pub(crate) fn write_additions(text: &mut Text, additions: &Additions<'_>, now: Timestamp) {
    for clue in &additions.clues {
        write_clue(text, clue, now);
    }
    text.entry("Ruled out: ", [additions.ruled_out_line()]);
}

pub(super) fn write_clue(text: &mut Text, clue: &IncidentClue, now: Timestamp) {
    let lines = report::main_lines(&clue.text);
    let quote = lines.iter().map(|line| shorten_middle(line, MAX_EVIDENCE_LINE_LENGTH));
    text.entry("Clue: ", quote.chain([clue_remarks(clue, now)]));
}

/// For example `(log of container app, 38 times since 14:25 UTC; not in healthy pods, error)`.
fn clue_remarks(clue: &IncidentClue, now: Timestamp) -> String {
    let first = clue.first_time.as_deref().and_then(|time| time.parse().ok());
    let frequency = match (clue.count, first.map(|time| format_start(time, now))) {
        (0 | 1, None) => String::new(),
        (0 | 1, Some(time)) => format!(", at {time}"),
        (count, None) => format!(", {count} times"),
        (count, Some(time)) => format!(", {count} times since {time}"),
    };
    let reasons = clue.reasons.iter().take(MAX_REASONS);
    let reasons: Vec<_> = reasons.map(|reason| reason.text().to_lowercase()).collect();
    let separator = if reasons.is_empty() { "" } else { "; " };
    format!("({}{frequency}{separator}{})", clue.source, reasons.join(", "))
}

/// Lists the first items, and counts the others.
pub(crate) fn join(items: impl ExactSizeIterator<Item: fmt::Display>) -> String {
    let more = items.len().saturating_sub(MAX_LISTED);
    let first: Vec<_> = items.take(MAX_LISTED).map(|item| item.to_string()).collect();
    match more {
        0 => first.join(", "),
        _ => format!("{} and {more} more", first.join(", ")),
    }
}

/// Formats the start of a problem, without the date if it is today.
fn format_start(time: Timestamp, now: Timestamp) -> String {
    let is_same_day = time.strftime("%F").to_string() == now.strftime("%F").to_string();
    if is_same_day {
        time.strftime("%H:%M UTC").to_string()
    } else {
        format_time(time)
    }
}

pub(super) fn format_time(time: Timestamp) -> String {
    time.strftime("%Y-%m-%d %H:%M UTC").to_string()
}

pub(crate) fn format_age(age: SignedDuration) -> String {
    match age.as_secs().max(0) {
        seconds @ 0..120 => format!("{seconds} s"),
        seconds @ 120..7200 => format!("{} min", seconds / 60),
        seconds @ 7200..172_800 => format!("{} h", seconds / 3600),
        seconds => format!("{} days", seconds / 86_400),
    }
}

#[cfg(test)]
mod tests {
    use crate::cli::{
        diagnose::{DiagnoseFormat, document, report::Report},
        terminal::Text,
    };
    use jiff::{SignedDuration, Timestamp};
    use opsdeck_api::{
        clue::{Check, ClueReason},
        diagnosis::{Certainty, EvidenceOrigin},
    };
    use opsdeck_diagnosis::{CheckResult, Clue, Cluster, Evidence, Finding, Fix, Point, Signal, Trend, Verb, diagnose};
    use serde_json::json;

    const NOW: &str = "2026-01-01T12:00:00Z";

    /// Returns the finding of a node that is not ready, with few texts.
    fn finding() -> Finding {
        let status = json!({"conditions": [{"type": "Ready", "status": "Unknown"}]});
        let mut cluster = Cluster::default();
        let node = json!({"metadata": {"name": "one"}, "status": status});
        cluster.add("Node", vec![node]).unwrap();
        let mut finding = diagnose(&cluster, NOW.parse().unwrap()).findings.remove(0);
        (finding.detail, finding.since, finding.fix) = ("It is down.".into(), None, None);
        finding.evidence.clear();
        finding.clues.clear();
        finding.ruled_out.clear();
        finding
    }

    fn report(finding: Finding) -> Report {
        Report {
            findings: vec![finding],
            now: NOW.parse().unwrap(),
            ..Report::default()
        }
    }

    fn plain(report: &Report) -> String {
        let mut text = Text::default();
        report.write(&mut text);
        text.to_string()
    }

    /// Returns the lines after the certainty, without their common indentation.
    fn lines(finding: Finding) -> Vec<String> {
        let text = plain(&report(finding));
        text.lines().skip(5).map(|line| line[10..].to_owned()).collect()
    }

    fn with_evidence(text: &str) -> Finding {
        let mut finding = finding();
        finding.evidence.push(Evidence {
            source: "log of container app".into(),
            text: text.into(),
            time: None,
            origin: EvidenceOrigin::Log,
            object: finding.resource.clone(),
            container: Some("app".into()),
        });
        finding
    }

    #[test]
    fn deciding_evidence_is_printed_once() {
        assert_eq!(
            lines(with_evidence("panic: no key\nCRITICAL")),
            [
                "Evidence: panic: no key",
                "          CRITICAL",
                "          (log of container app)"
            ]
        );
        assert_eq!(lines(with_evidence("It is down")), [""; 0]);
    }

    #[test]
    fn unknown_cause_has_clues_and_checks() {
        let mut finding = finding();
        finding.clues = vec![Clue {
            source: "log of container app".into(),
            text: "gateway refused: unknown key".into(),
            origin: EvidenceOrigin::Log,
            object: finding.resource.clone(),
            container: None,
            count: 38,
            first_time: "2026-01-01T11:25:04Z".parse().ok(),
            last_time: None,
            reasons: vec![ClueReason::NotInHealthyPods, ClueReason::Error, ClueReason::Specific],
        }];
        for (check, text) in [(Check::Memory, "41% of the limit"), (Check::Cpu, "0% throttled")] {
            let (text, object) = (text.into(), finding.resource.clone());
            finding.ruled_out.push(CheckResult { check, text, object });
        }
        finding.certainty = Certainty::Unknown;
        assert_eq!(
            lines(finding.clone()),
            [
                "Clue: gateway refused: unknown key",
                "      (log of container app, 38 times since 11:25 UTC; not in healthy pods, error)",
                "Ruled out: Memory: 41% of the limit; CPU: 0% throttled",
            ]
        );
        finding.certainty = Certainty::Shown;
        assert_eq!(lines(finding), [""; 0]);
    }

    /// Returns a finding whose latency rose 20 seconds ago.
    fn slow() -> Finding {
        let now: Timestamp = NOW.parse().unwrap();
        let ago = |seconds| now - SignedDuration::from_secs(seconds);
        let points = [(40, 0.012), (20, 5.0), (0, 5.0)].map(|(age, value)| Point { time: ago(age), value });
        let mut finding = finding();
        finding.since = Some(ago(20));
        finding.situation.trends = vec![Trend {
            limit: None,
            resource: finding.resource.clone(),
            signal: Signal::LatencyP90,
            series: points.into_iter().collect(),
        }];
        finding
    }

    #[test]
    fn series_is_a_line_of_blocks() {
        assert_eq!(lines(slow())[1], "p90 latency  ▁▁▁▁█████  12 ms -> 5 s");
    }

    #[test]
    fn stopped_workload_has_no_request_data() {
        let mut finding = slow();
        finding.situation.replicas = Some((0, 2));
        let trend = &mut finding.situation.trends[0];
        let points = trend.series.iter().map(|point| Point { value: 1.0, ..*point });
        trend.series = points.collect();
        trend.signal = Signal::SuccessRatio;
        let line = lines(finding).remove(1);
        assert!(line.ends_with("100 % -> no data"), "{line}");
    }

    #[test]
    fn graph_is_a_member_of_finding() {
        let yaml = document::of_report(&report(slow()), DiagnoseFormat::Yaml).unwrap();
        let list: serde_json::Value = serde_saphyr::from_str(&yaml).unwrap();
        assert_eq!(list["items"][0]["resource"]["name"], "one");
        assert_eq!(list["items"][0]["graph"]["series"][0]["worst"], 5);
    }

    #[test]
    fn starting_workloads_are_named() {
        let report = Report {
            starting: vec![finding().resource],
            ..Report::default()
        };
        assert!(plain(&report).ends_with("\nStill starting: Node one\n"));
    }

    #[test]
    fn long_evidence_keeps_its_end() {
        let lines = lines(with_evidence(&format!("pull: {}: denied", "ä".repeat(5000))));
        assert!(lines[0].starts_with("Evidence: pull: ") && lines[0].ends_with(": denied"));
        assert!(lines[0].chars().count() < 700);
    }

    #[test]
    fn reading_command_is_labelled_inspect() {
        for (verb, second) in [
            (Verb::Get, "Inspect: kubectl get a"),
            (Verb::Edit, "     kubectl edit a"),
        ] {
            let mut finding = finding();
            let fix = finding.fix.insert(Fix::default());
            fix.text = "Start it.".into();
            fix.command = Some(verb.with(&["a"]));
            assert_eq!(lines(finding), ["Fix: Start it.", second]);
        }
    }

    #[test]
    fn unsuspected_change_is_named_separately() {
        let mut finding = finding();
        let other = json!({"kind": "Deployment", "namespace": "shop", "name": "cart"});
        let changes = [json!(finding.resource), other].map(|resource| {
            json!({
                "resource": resource, "field": "spec.replicas", "from": "3", "to": "0",
                "time": "2026-01-01T11:54:00Z", "manager": "kubectl",
            })
        });
        finding.changes = serde_json::from_value(json!(changes)).unwrap();
        finding.changes[0].blame = Some(opsdeck_diagnosis::Blame::Time);
        finding.changes[0].reason = Some("costs".into());
        assert_eq!(
            lines(finding),
            [
                "Changed: replicas 3 → 0, 6 min ago, by kubectl (suspected from timing alone), stated reason: \"costs\"",
                "Also changed: Deployment shop/cart: replicas 3 → 0, 6 min ago, by kubectl",
            ]
        );
    }
}
