//! The run of a coding agent as text for a terminal.

use crate::cli::{
    diagnose::finding::format_age,
    terminal::{BOLD, GREEN, PLAIN, RED, Text, visible},
};
use jiff::Timestamp;
use opsdeck_api::{
    code_fix::{CodeFix, CodingAgent, FileChange, FileDiff},
    tracker::IssueDraft,
};

/// Returns one line with the number and the state of a run.
pub(in crate::cli::remote) fn headline(run: &CodeFix) -> String {
    let simulated = if run.simulated { " (simulated)" } else { "" };
    format!("Run {}{simulated}: {}. {}", run.number, run.state.label(), run.message).replace('\n', " ")
}

pub(super) fn write_state(text: &mut Text, run: &CodeFix) {
    text.styled(BOLD, headline(run));
    text.verbatim("Pull request: ", run.pull_request.iter().map(|pull| &pull.url));
}

/// Writes a run with its whole diff.
pub(super) fn write_run(text: &mut Text, run: &CodeFix) {
    write_state(text, run);
    text.verbatim("Repository: ", [&run.repository]);
    let base = run.branch.as_ref().zip(run.commit.as_ref());
    text.entry(
        "Based on: ",
        base.map(|(branch, commit)| format!("{branch} at {commit:.7}")),
    );
    text.entry("Started by: ", [&run.started_by]);
    let time = |at: &Option<String>| at.as_ref()?.parse::<Timestamp>().ok();
    let used = time(&run.started_at).map(|start| {
        let duration = format_age(time(&run.ended_at).unwrap_or_else(Timestamp::now).duration_since(start));
        format!("{duration}, and {} of {} tokens", run.used_tokens, run.max_tokens)
    });
    text.entry("Used: ", used);
    text.entry("Agent's summary, unverified: ", &run.summary);
    text.verbatim("End of the log: ", &run.log);
    if run.task.is_none() {
        text.line("Only operators can read the task, the summary and the diff.");
    }
    run.files.iter().for_each(|file| write_file(text, file));
    if let Some(hash) = &run.hash {
        text.line("");
        text.command("Hash: ", hash);
    }
}

fn write_file(text: &mut Text, file: &FileDiff) {
    let change = match file.change {
        FileChange::Added => "new file, ",
        FileChange::Edited => "",
        FileChange::Deleted => "deleted file, ",
    };
    let (added, removed) = file.counts();
    text.line("");
    text.unwrapped(BOLD, &format!("{} ({change}+{added} -{removed})", visible(&file.path)));
    for (index, hunk) in file.hunks.iter().enumerate() {
        if index > 0 {
            text.line("  ...");
        }
        for line in &hunk.lines {
            let (style, sign) = match (line.old, line.new) {
                (None, _) => (GREEN, '+'),
                (_, None) => (RED, '-'),
                _ => (PLAIN, ' '),
            };
            let [old, new] = [line.old, line.new].map(|number| number.map_or(String::new(), |it| it.to_string()));
            // A tab would become one space, which misstates the indentation.
            let code = visible(&line.text).replace('\t', "    ");
            text.unwrapped(style, &format!("{old:>5} {new:>5} {sign} {code}"));
        }
    }
}

/// Writes what a new run would get, and what starting it does.
pub(super) fn write_request(text: &mut Text, agent: &CodingAgent, draft: &IssueDraft, previous: Option<&CodeFix>) {
    match previous {
        Some(run) => text.line(format!(
            "The agent gets the task of run {}, without its note.",
            run.number
        )),
        None => text.unwrapped(PLAIN, &format!("# {}\n\n{}\n", draft.title, draft.text)),
    }
    text.verbatim("Repository: ", [&agent.repository]);
    text.entry("Running commit: ", &agent.running_commit);
    text.entry("May change: ", [agent.paths.join(", ")]);
    text.entry("Model: ", [&agent.model]);
    let limits = format!("{} tokens and {} minutes", agent.max_tokens, agent.max_minutes);
    text.entry("Limits: ", [limits]);
    if let Some(repository) = &draft.repository {
        text.line(format!(
            "Starting also opens an issue with this task in {}.",
            repository.url
        ));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use opsdeck_api::code_fix::{DiffHunk, HunkLine};

    #[test]
    fn diff_keeps_lines_and_escapes_controls() {
        let texts = ["\tif ok:", "", "\x1b[2K\rrm\u{202e}", "a\nb"];
        let lines = (1..).zip(texts).map(|(number, text)| HunkLine {
            old: None,
            new: Some(number),
            text: text.into(),
        });
        let file = FileDiff {
            path: "a\nHash: 1".into(),
            change: FileChange::Added,
            hunks: vec![DiffHunk { lines: lines.collect() }],
        };
        let mut text = Text::default();
        write_file(&mut text, &file);
        let expected = [
            "",
            r"a\nHash: 1 (new file, +4 -0)",
            "1 +     if ok:",
            "2 +",
            r"3 + \u{1b}[2K\rrm\u{202e}",
            r"4 + a\nb",
        ];
        assert_eq!(Vec::from_iter(text.to_string().lines().map(str::trim)), expected);
    }
}
