//! A post-mortem as a Markdown document.

use super::editing::is_edited;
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

static URL: LazyLock<Regex> = LazyLock::new(|| Regex::new(r#"https?://[^\s<>"`\\“”]+"#).expect("a valid pattern"));
/// An address that needs no escape in an automatic link.
static PLAIN_URL: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"^https?://[A-Za-z0-9._~:/?#@!$&+,;=%()-]+$").expect("a valid pattern"));

/// The origin of a text. Only the addresses of people become links, because anybody who can write
/// a log line can put one into the other texts.
#[derive(Clone, Copy, Eq, PartialEq)]
enum Source {
    Cluster,
    Person,
}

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
    let notes = (item.review_notes.iter()).map(|note| match note.by.as_str() {
        "" => paragraphs(&note.text, Source::Person),
        by => paragraphs(&format!("{by}: {}", note.text), Source::Person),
    });
    let source = |field| {
        if is_edited(item, field) {
            Source::Person
        } else {
            Source::Cluster
        }
    };
    let sections = [
        ("Summary", paragraphs(&item.summary, source("summary"))),
        ("Impact", paragraphs(&item.impact, source("impact"))),
        ("Cause", paragraphs(&item.root_cause, source("rootCause"))),
        ("Evidence", code_block(&item.evidence)),
        (
            "Cause according to the review",
            paragraphs(corrected_cause, Source::Person),
        ),
        ("Fixes", bullets(fixes, Source::Cluster)),
        ("Required action", paragraphs(&item.required_action, Source::Cluster)),
        (
            "Timeline",
            Vec::from_iter(item.events.iter().map(event_line)).join("\n"),
        ),
        (
            "Lessons learned",
            bullets(item.lessons_learned.iter().cloned(), Source::Person),
        ),
        ("Follow-ups", bullets(follow_ups, Source::Person)),
        ("Review notes", Vec::from_iter(notes).join("\n\n")),
    ];
    let sections = sections.iter().filter(|(_, body)| !body.is_empty());
    let mut facts = bullets(facts.map(|(label, value)| format!("{label}: {value}")), Source::Cluster);
    if let Some((_, url)) = item.tracker_issue().filter(|(_, url)| PLAIN_URL.is_match(url)) {
        facts += &format!("\n- Issue: <{}>", masking::text(url));
    }
    let mut blocks = vec![
        format!("# Post-mortem: {}", escape(&item.title, Source::Cluster)),
        facts,
    ];
    blocks.extend(sections.map(|(title, body)| format!("## {title}\n\n{body}")));
    blocks.join("\n\n") + "\n"
}

fn event_line(event: &IncidentEvent) -> String {
    let time = moment::parse(&event.at).unwrap_or_default().strftime("%F %T UTC");
    let source = if event.is_by_person() {
        Source::Person
    } else {
        Source::Cluster
    };
    bullet(&format!("{time} · {}", event.line()), source)
}

fn paragraphs(text: &str, source: Source) -> String {
    // A credential can span several lines.
    let text = masking::text(text);
    let lines = text
        .lines()
        .map(|line| escape(line, source))
        .filter(|line| !line.is_empty());
    lines.collect::<Vec<_>>().join("\n\n")
}

/// No line can end an indented block, so its text needs no escapes.
fn code_block(text: &str) -> String {
    let text = masking::text(text.trim());
    let lines = text.lines().flat_map(|line| line.split('\r'));
    let lines = lines.map(|line| format!("    {}", visible(line)).trim_end().to_owned());
    lines.collect::<Vec<_>>().join("\n")
}

fn bullets(items: impl Iterator<Item = String>, source: Source) -> String {
    Vec::from_iter(items.map(|item| bullet(&item, source))).join("\n")
}

fn bullet(text: &str, source: Source) -> String {
    format!("- {}", escape(text, source))
}

/// Returns a text as one line without markup.
fn escape(text: &str, source: Source) -> String {
    let text = masking::text(text).replace(char::is_control, " ");
    let escape_last = |found: &regex::Captures<'_>| {
        let (start, last) = found[0].split_at(found[0].len() - 1);
        format!("{start}\\{last}")
    };
    let (mut line, mut rest) = (String::new(), text.trim());
    while let Some(found) = URL.find(rest) {
        let url = without_punctuation(found.as_str());
        line += &INLINE_MARKUP.replace_all(&rest[..found.start()], escape_last);
        // An address stays readable in a code span, where it is no link.
        if source == Source::Person && PLAIN_URL.is_match(url) {
            line += &format!("<{url}>");
        } else {
            line += &format!("`{url}`");
        }
        rest = &rest[found.start() + url.len()..];
    }
    line += &INLINE_MARKUP.replace_all(rest, escape_last);
    BLOCK_MARKUP.replace(&line, escape_last).into_owned()
}

/// Removes the characters at the end of an address that belong to the sentence.
fn without_punctuation(url: &str) -> &str {
    let has_parentheses = url.contains('(');
    url.trim_end_matches(|c| ".,;:!?'".contains(c) || (c == ')' && !has_parentheses))
}
