//! The findings in tables, events and logs whose objects a recording lacks.

use super::{command::Command, describe::events::duration, findings::Findings, kinds::Kind, recoveries::Recoveries};
use opsdeck_diagnosis::{BareEvent, Finding, LogRules, ResourceRef, RowState, Table, diagnose_events, diagnose_log};
use std::collections::BTreeSet;

/// The result for tables and logs without their objects. It tells nothing else about a cluster.
#[derive(Debug, Default)]
pub struct Excerpt {
    pub findings: Vec<Finding>,
    /// The objects of rows that are not ready, but still have time to start.
    pub starting: BTreeSet<ResourceRef>,
    pub tables: usize,
    pub logs: usize,
    /// The namespaces of the rows and logs. An empty name stands for an unknown one.
    pub namespaces: BTreeSet<String>,
    /// The parts that could not be read. A recording with objects has them itself.
    pub warnings: Vec<String>,
    /// True if the text has objects that could not be read.
    pub has_lost_objects: bool,
    /// The findings until [`Self::finish`].
    pub(super) collected: Findings,
    pub(super) recoveries: Recoveries,
}

impl Excerpt {
    pub(super) fn finish(mut self) -> Self {
        self.findings = std::mem::take(&mut self.collected).into_vec();
        self.findings.retain(|finding| !self.recoveries.has_ended(finding));
        self
    }

    /// Adds the tables among some lines. Returns the other lines.
    pub(super) fn add_tables(&mut self, lines: &[&String], command: &Command<'_>) -> Vec<String> {
        let kinds = command.kinds();
        let kind = if let [only] = &kinds[..] {
            Some(only.as_str())
        } else {
            None
        };
        // `grep` and `--no-headers` drop the header.
        let is_namespaced = |kind: &str| Kind::find(kind, None).is_none_or(|kind| kind.is_namespaced);
        let mut table = kind.map(|kind| Table::of_kind(kind, command.has_all_namespaces() && is_namespaced(kind)));
        let mut other_lines = Vec::new();
        for &line in lines {
            if Table::is_header(line) {
                table = Some(Table::new(line, kind));
                self.tables += 1;
                continue;
            }
            let headless = Table::of_row(line);
            let own = table.as_ref().filter(|table| table.has_row(line));
            match own.or(headless.as_ref()) {
                Some(table) => self.add_row(table, line, command.namespace().unwrap_or_default()),
                None => other_lines.push(line.clone()),
            }
        }
        without_older_revisions(other_lines)
    }

    fn add_row(&mut self, table: &Table, line: &str, namespace: &str) {
        self.tables = self.tables.max(1);
        let Some(mut row) = table.row(line, namespace, Kind::name_of_type) else {
            return;
        };
        row.mask(|text| opsdeck_masking::text(text).into_owned());
        self.namespaces.insert(row.resource.namespace.clone());
        let is_known = self.collected.has(&row.resource);
        let age = row.cell("AGE").and_then(duration);
        let state = row.state(age);
        self.recoveries.note(&row, age, &state);
        match state {
            RowState::Failing(finding) if !is_known => self.collected.push(*finding),
            RowState::Starting => self.starting.extend([row.resource]),
            RowState::Failing(_) | RowState::Fine => {}
        }
    }

    pub(super) fn add_log(&mut self, resource: ResourceRef, namespace: &str, lines: &[String], rules: &LogRules) {
        self.logs += 1;
        self.namespaces.insert(namespace.to_owned());
        self.add_finding(masked_finding(resource, lines, rules));
    }

    pub(super) fn add_events(&mut self, object: ResourceRef, events: &[BareEvent]) {
        self.tables += 1;
        self.namespaces.insert(object.namespace.clone());
        let finding = diagnose_events(object, events);
        if let Some(finding) = &finding {
            // The events tell more than the row of the object in another table.
            self.collected.keep_only_logs_of(&finding.resource);
        }
        self.add_finding(finding);
    }

    /// Makes one finding of the replicas that fail with the same words.
    pub(super) fn add_finding(&mut self, finding: Option<Finding>) {
        if let Some(finding) = finding {
            self.collected.merge(finding);
        }
    }

    /// Adds the latest log of a container on a node.
    pub(super) fn add_container(&mut self, pod: ResourceRef, lines: &[String], has_restarted: bool, rules: &LogRules) {
        self.logs += 1;
        self.namespaces.insert(pod.namespace.clone());
        // Healthy programs log errors too, above all while a cluster starts, and then go on.
        let last = &lines[lines.len().saturating_sub(1)..];
        if (has_restarted || diagnose_log(pod.clone(), last, rules).is_some())
            && let Some(finding) = masked_finding(pod, lines, rules)
        {
            self.collected.push(finding);
        }
    }
}

/// Keeps only the last row of `helm history`, because it has replaced the others.
fn without_older_revisions(lines: Vec<String>) -> Vec<String> {
    let (mut kept, mut is_in_history) = (Vec::new(), false);
    for line in lines {
        let first_word = line.split_whitespace().next().unwrap_or_default();
        let is_row = is_in_history && first_word.parse::<u32>().is_ok();
        is_in_history = is_row || (first_word == "REVISION" && line.trim_end().ends_with("DESCRIPTION"));
        if is_row {
            kept.pop();
        }
        kept.push(line);
    }
    kept
}

fn masked_finding(resource: ResourceRef, lines: &[String], rules: &LogRules) -> Option<Finding> {
    let log = opsdeck_masking::text(&lines.join("\n")).into_owned();
    let lines: Vec<_> = log.lines().map(str::to_owned).collect();
    let mut finding = diagnose_log(resource, &lines, rules)?;
    // The reader unescapes JSON and joins lines, which can uncover a credential.
    let evidence = finding.evidence.iter_mut().map(|fact| &mut fact.text);
    let clues = finding.clues.iter_mut().map(|clue| &mut clue.text);
    let advice = finding.fix.iter_mut().map(|fix| &mut fix.text);
    for text in evidence.chain(clues).chain(advice).chain([&mut finding.detail]) {
        let masked = opsdeck_masking::text(text.as_str()).into_owned();
        // An unchanged phrase keeps what its translation needs.
        if masked != text.as_str() {
            *text = masked.into();
        }
    }
    Some(finding)
}
