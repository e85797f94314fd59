//! A post-mortem as a Markdown document.

use crate::{formats::text::visible, masking};
use opsdeck_api::{history::IncidentEvent, postmortem::PostMortemItem};
use opsdeck_resources::moment;
use regex::Regex;
use std::sync::LazyLock;

/// Characters that can start markup anywhere in a line, and the starts of automatic links.
static INLINE_MARKUP: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"[\\`*_\[\]<>&|~#$@!]|://|(?i:www)\.").expect("a valid pattern"));
/// The start of a list, or the underline of a heading.
static BLOCK_MARKUP: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"^[-+=]|^[0-9]+[.)]").expect("a valid pattern"));

/// An address that needs no escape in a code span or an automatic link.
static PLAIN_URL: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"^https?://[A-Za-z0-9._~:/?#@!$&+,;=%-]+$").expect("a valid pattern"));

/// Returns the document for an item with its events. Texts from the cluster are masked, and
/// never become markup.
pub fn markdown(item: &PostMortemItem) -> String {
    let resource = &item.resource;
    let facts = [
        ("Incident", format!("{}/{}", item.namespace, item.issue_ref)),
        ("Cluster", item.cluster.clone()),
        ("Resource", resource.label(&resource.namespace)),
        ("Severity", item.severity.clone()),
        ("Duration", item.duration.clone()),
    ];
    let facts = facts.iter().filter(|(_, value)| !value.is_empty());
    let fixes = (item.actions_executed.iter()).map(|fix| format!("{}: {}", fix.result, fix.description()));
    let corrected_cause = item
        .feedback
        .as_ref()
        .map_or("", |feedback| &feedback.override_root_cause);
    let follow_ups = item.follow_ups.iter().map(|it| {
        let parts = [
            Some(&*it.text),
            it.owner.as_deref(),
            it.done.then_some("done").or(it.due.as_deref()),
        ];
        Vec::from_iter(parts.into_iter().flatten()).join(" · ")
    });
    let sections = [
        ("Summary", paragraphs(&item.summary)),
        ("Impact", paragraphs(&item.impact)),
        ("Cause", paragraphs(&item.root_cause)),
        ("Evidence", code_block(&item.evidence)),
        ("Cause according to the review", paragraphs(corrected_cause)),
        ("Fixes", bullets(fixes)),
        ("Required action", paragraphs(&item.required_action)),
        ("Timeline", bullets(item.events.iter().map(event_line))),
        ("Lessons learned", bullets(item.lessons_learned.iter().cloned())),
        ("Follow-ups", bullets(follow_ups)),
    ];
    let sections = sections.iter().filter(|(_, body)| !body.is_empty());
    let mut facts = bullets(facts.map(|(label, value)| format!("{label}: {value}")));
    if let Some((_, url)) = item.tracker_issue().filter(|(_, url)| PLAIN_URL.is_match(url)) {
        facts += &format!("\n- Issue: <{}>", masking::text(url));
    }
    let mut blocks = vec![format!("# Post-mortem: {}", escape(&item.title)), facts];
    blocks.extend(sections.map(|(title, body)| format!("## {title}\n\n{body}")));
    blocks.join("\n\n") + "\n"
}

fn event_line(event: &IncidentEvent) -> String {
    let time = moment::parse(&event.at).unwrap_or_default().strftime("%F %T UTC");
    format!("{time} · {}", event.line())
}

fn paragraphs(text: &str) -> String {
    // A credential can span several lines.
    let text = masking::text(text);
    let lines = text.lines().map(escape).filter(|line| !line.is_empty());
    lines.collect::<Vec<_>>().join("\n\n")
}

/// No line can end an indented block, so its text needs no escapes.
fn code_block(text: &str) -> String {
    let text = masking::text(text.trim());
    let lines = text.lines().flat_map(|line| line.split('\r'));
    let lines = lines.map(|line| format!("    {}", visible(line)).trim_end().to_owned());
    lines.collect::<Vec<_>>().join("\n")
}

fn bullets(items: impl Iterator<Item = String>) -> String {
    let items = items.map(|item| format!("- {}", escape(&item)));
    items.collect::<Vec<_>>().join("\n")
}

/// Returns a text as one line without markup.
fn escape(text: &str) -> String {
    let text = masking::text(text).replace(char::is_control, " ");
    let escape_last = |found: &regex::Captures<'_>| {
        let (start, last) = found[0].split_at(found[0].len() - 1);
        format!("{start}\\{last}")
    };
    // An address stays readable in a code span, where it is no link.
    let words = text.trim().split(' ').map(|word| {
        if PLAIN_URL.is_match(word) {
            return format!("`{word}`");
        }
        INLINE_MARKUP.replace_all(word, escape_last).into_owned()
    });
    BLOCK_MARKUP
        .replace(&words.collect::<Vec<_>>().join(" "), escape_last)
        .into_owned()
}
