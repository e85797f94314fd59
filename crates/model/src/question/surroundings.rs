//! The facts that an investigation gets in addition to those of a single question.

use super::data::{incident, object, section, title_and_actions, tried_fixes};
use crate::Facts;
use opsdeck_api::remark::FixRemark;

pub(super) fn with_incident(facts: &Facts) -> String {
    let mut text = incident(facts);
    if facts.diagnosis.changes.is_empty() && facts.diagnosis.commits.is_empty() {
        text += "Changes that the rules suspect: none\n\n";
    }
    let prepared = facts
        .prepared
        .iter()
        .map(|fix| format!("{}: {}", fix.name, fix.summary));
    [
        text,
        section_or_none("Other workloads of the namespace, worst first", 2000, &facts.workloads),
        section_or_none("Other open incidents of the namespace", 1200, &facts.incidents),
        tried_fixes(facts),
        section("Prepared fixes, each after its name", 1500, prepared),
        waiting_fix(facts),
    ]
    .concat()
}

/// Also states that no fix waits, so that a model learns of a withdrawal.
pub(crate) fn waiting_fix(facts: &Facts) -> String {
    if facts.is_waiting_unknown {
        return "The waiting fix: unknown, because the fixes could not be read".into();
    }
    let Some(fix) = &facts.waiting else {
        return "The waiting fix: none".into();
    };
    let about = [
        format!("{} on {}", fix.name, object(&fix.target)),
        title_and_actions(fix),
    ];
    let more = (fix.more_remarks > 0).then(|| format!("and {} more", fix.more_remarks));
    let sections = [
        section("The waiting fix", 1300, about),
        section("It also", 1300, fix.effects.iter().map(|effect| effect.text.clone())),
        section("Remarks on it", 4500, fix.remarks.iter().flat_map(remark).chain(more)),
    ];
    sections.concat().trim_end().to_owned()
}

/// Gives the quote a line of its own, so that its end is not cut.
fn remark(remark: &FixRemark) -> impl Iterator<Item = String> {
    let source = format!("{} {}", remark.time.as_deref().unwrap_or_default(), remark.source);
    let quote = if remark.withheld { "(withheld)" } else { &remark.quote };
    [source.trim().to_owned(), quote.to_owned()]
        .into_iter()
        .filter(|line| !line.is_empty())
}

fn section_or_none(heading: &str, max_bytes: usize, lines: &[String]) -> String {
    if lines.is_empty() {
        return format!("{heading}: none known\n\n");
    }
    section(heading, max_bytes, lines.iter().cloned())
}
