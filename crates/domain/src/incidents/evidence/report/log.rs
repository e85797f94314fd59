//! Selects the part of a log that an incident keeps.

use super::line;
use crate::{formats::text::printable, incidents::evidence::logs::first_lines};
use opsdeck_api::diagnosis::IncidentLog;
use opsdeck_diagnosis::{Cluster, ContainerRef, Finding};

const MAX_LINES: usize = 100;
const MAX_BYTES: usize = 8 * 1024;
/// Lines after the deciding one, which often hold its stack trace.
const MAX_LINES_AFTER: usize = 20;
/// Characters of the deciding line by which it is found. The rules quote long lines in part.
const QUOTE_CHARS: usize = 60;

/// The masked log of one run of a container.
struct Run<'a> {
    container: &'a ContainerRef,
    is_previous: bool,
    lines: Vec<String>,
}

/// Returns the lines around the one that a finding quotes, or else the end of the log of the first
/// failing container.
pub(super) fn excerpt(finding: &Finding, cluster: &Cluster) -> Option<IncidentLog> {
    let runs = |container| runs(cluster, container);
    let mut containers = finding.situation.logs.iter();
    let quoted = quote(finding).and_then(|quote| {
        let mut runs = containers.clone().flat_map(runs);
        runs.find_map(|run| {
            let position = run.lines.iter().rposition(|line| line.contains(&quote))?;
            Some(run.excerpt(Some(position)))
        })
    });
    quoted.or_else(|| containers.find_map(|container| Some(runs(container).next()?.excerpt(None))))
}

/// Returns the start of the first evidence that is from a log.
fn quote(finding: &Finding) -> Option<String> {
    let fact = finding.evidence.iter().find(|fact| fact.is_from_log())?;
    let first = fact.text.lines().map(str::trim).find(|line| !line.is_empty())?;
    Some(first.chars().take(QUOTE_CHARS).collect())
}

/// Returns the runs that have logged something. The previous run comes first: it shows the crash.
fn runs<'a>(cluster: &'a Cluster, container: &'a ContainerRef) -> impl Iterator<Item = Run<'a>> {
    let credentials = cluster.credentials(&container.namespace);
    let runs = cluster.logs.runs(container).into_iter().flatten().zip([true, false]);
    runs.filter(|(lines, _)| !lines.is_empty())
        .map(move |(lines, is_previous)| {
            // As one text, because a private key has several lines.
            let text = credentials.mask(&printable(&lines.join("\n"))).replace('\t', " ");
            Run {
                container,
                is_previous,
                lines: text.lines().map(Into::into).collect(),
            }
        })
}

impl Run<'_> {
    fn excerpt(&self, deciding: Option<usize>) -> IncidentLog {
        let (before, after) = self
            .lines
            .split_at(deciding.map_or(self.lines.len(), |position| position + 1));
        let after = first_lines(after.iter(), MAX_LINES_AFTER, MAX_BYTES / 2);
        let used: usize = after.iter().map(String::len).sum();
        let mut lines = first_lines(before.iter().rev(), MAX_LINES - after.len(), MAX_BYTES - used);
        lines.reverse();
        let deciding_line = deciding.and(lines.len().checked_sub(1));
        lines.extend(after);
        IncidentLog {
            namespace: line(&self.container.namespace),
            pod: line(&self.container.pod),
            container: line(&self.container.container),
            previous: self.is_previous,
            lines,
            deciding_line,
            total_lines: self.lines.len(),
        }
    }
}
