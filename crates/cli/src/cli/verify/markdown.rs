//! The result of `opsdeck verify` for a job summary or a comment.
//!
//! All text of the cluster is in code. There, GitHub and GitLab render no markup, mention nobody,
//! and run no quick action.

use super::{
    report::Report,
    text::{fields, write_problems},
};
use crate::cli::terminal::{Text, printable};

pub(super) fn write(report: &Report) -> String {
    let title = format!("### {}: deploy to {}", report.verdict.label(), code(&report.namespace));
    let mut parts = vec![title, report.summary.clone()];
    let changes = report.changes.iter().map(|item| {
        let (object, state) = (code(&item.resource.to_string()), item.verdict.state.label());
        format!(
            "- **{state}** {object}: {}\n  - {}",
            code(&fields(item)),
            code(&item.text)
        )
    });
    parts.push(Vec::from_iter(changes).join("\n"));
    parts.extend(block("Cause", write_problems(report, Text::default()).trim()));
    parts.extend(block("Checked", &report.basis().join("\n")));
    parts.extend(block("Notes", &Vec::from_iter(report.remarks.clone()).join("\n")));
    parts.retain(|part| !part.is_empty());
    parts.join("\n\n") + "\n"
}

/// Returns more backticks than a text has in a row, so that it cannot end its code.
fn fence(text: &str, least: usize) -> String {
    let longest = text.split(|c| c != '`').map(str::len).max().unwrap_or_default();
    "`".repeat(least.max(longest + 1))
}

fn code(text: &str) -> String {
    let text = printable(text).replace('\n', " ");
    let fence = fence(&text, 1);
    let space = if fence.len() > 1 { " " } else { "" };
    format!("{fence}{space}{text}{space}{fence}")
}

fn block(title: &str, text: &str) -> Option<String> {
    let text = printable(text);
    let fence = fence(&text, 3);
    (!text.is_empty()).then(|| format!("**{title}**\n\n{fence}text\n{text}\n{fence}"))
}
