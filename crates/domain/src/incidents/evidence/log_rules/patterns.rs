//! Suggests the text of a rule from the log lines that an incident has stored.

use super::{MASK, has_words};
use opsdeck_api::{
    WorkloadKind,
    clue::ClueReason,
    diagnosis::{EvidenceOrigin, IncidentDiagnosis},
    log_rule::{IncidentPattern, IncidentPatterns},
};
use opsdeck_diagnosis::LogRules;
use std::collections::BTreeSet;

const MAX_PATTERNS: usize = 5;
const MAX_WORDS: usize = 8;
const MAX_WORD_CHARS: usize = 60;
const LEVELS: [&str; 7] = ["debug", "info", "warn", "warning", "error", "fatal", "panic"];

pub fn of(report: &IncidentDiagnosis, text: Option<&str>) -> IncidentPatterns {
    // A rule of this workload would never see the log of another one.
    let clues = report.clues.iter();
    let clues = clues.filter(|it| {
        let is_of_neighbor = WorkloadKind::has_rollouts(&it.object.kind);
        it.origin == EvidenceOrigin::Log && !it.reasons.contains(&ClueReason::OfCallee) && !is_of_neighbor
    });
    let quotes = report
        .evidence
        .iter()
        .filter(|it| it.origin == Some(EvidenceOrigin::Log));
    let facts: Vec<_> = (clues.map(|it| (it.text.as_str(), it.count)))
        .chain(quotes.map(|it| (it.text.as_str(), 1)))
        .collect();

    let mut patterns = Vec::<IncidentPattern>::new();
    for &(fact, count) in &facts {
        let Some((line, text)) = fact.lines().find_map(|line| Some((line, constant_part(line)?))) else {
            continue;
        };
        if patterns.len() < MAX_PATTERNS && patterns.iter().all(|it| it.text != text) {
            let line = line.to_owned();
            patterns.push(IncidentPattern { line, count, text });
        }
    }

    let text = text.or(patterns.first().map(|it| it.text.as_str()));
    let text = text.unwrap_or_default().trim().to_owned();
    let log = report.logs().flat_map(|it| &it.lines).map(String::as_str);
    let mut lines: BTreeSet<&str> = log.collect();
    for line in facts.iter().flat_map(|(fact, _)| fact.lines()) {
        if !lines.iter().any(|stored| stored.contains(line)) {
            lines.insert(line);
        }
    }
    let rule = LogRules::of_text(&text);
    IncidentPatterns {
        patterns,
        text,
        stored_lines: lines.len(),
        matching_lines: lines.iter().filter(|line| rule.match_line(line)).count(),
    }
}

/// Returns the longest run of words that the next such line will have, too.
fn constant_part(line: &str) -> Option<String> {
    let is_value = |word: &&str| {
        let bare = word.trim_matches(|c: char| c.is_ascii_punctuation());
        bare.is_empty()
            || word.contains(|c: char| c.is_ascii_digit() || "=/\\@<…".contains(c))
            || word.contains(MASK)
            || word.chars().count() > MAX_WORD_CHARS
            || LEVELS.contains(&bare.to_lowercase().as_str())
    };
    let mut runs = Vec::new();
    // JSON escapes a quote, so no run may cross one.
    for part in line.split(['"', '\t']) {
        let words: Vec<&str> = part.split(' ').collect();
        runs.extend(
            words
                .split(is_value)
                .map(|run| run[..run.len().min(MAX_WORDS)].join(" ")),
        );
    }
    let runs = runs
        .iter()
        .map(|run| run.trim_matches(|c: char| c.is_ascii_punctuation()));
    let longest = runs.filter(|run| has_words(run)).max_by_key(|run| run.len());
    longest.map(str::to_owned)
}
