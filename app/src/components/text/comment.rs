//! Text that a person has written, such as a comment.

use crate::{
    components::text::{format::person_name, time::Ago},
    tr, view,
};
use leptos::prelude::*;
use opsdeck_api::incident::{CommentKind, IncidentItem};

/// The timeline has the rest of a note.
const MAX_NOTE_CHARS: usize = 280;

/// Characters at the end of an address that belong to the sentence.
const PUNCTUATION: [char; 7] = ['.', ',', ';', ':', '!', '?', '\''];

/// Renders a text with its line breaks, and its web addresses as links.
pub(crate) fn comment_text(text: &str) -> AnyView {
    let mut parts = Vec::new();
    let mut rest = text;
    while let Some((before, url, after)) = split_at_link(rest) {
        parts.push(view! { {before.to_owned()} <a class="go" href=url.to_owned() rel="external noreferrer">{url.to_owned()}</a> });
        rest = after;
    }
    view! { <p class="comment" dir="auto">{parts} {rest.to_owned()}</p> }
}

/// Renders the frame around the newest note.
pub(crate) fn note_frame(content: AnyView) -> AnyView {
    view! { <div class="newest-note" role="note" aria-label=tr("Newest note")>{content}</div> }
}

/// Renders the last comment on an incident. None if it has none.
pub(crate) fn newest_note(incident: &IncidentItem) -> Option<AnyView> {
    let note = incident.comments.iter().max_by_key(|it| &it.at)?;
    let text = match note.text.char_indices().nth(MAX_NOTE_CHARS) {
        // A part of a web address must not become a link.
        Some((end, _)) => view! { <p class="comment" dir="auto">{format!("{}…", &note.text[..end])}</p> },
        None => comment_text(&note.text),
    };
    let kind = (note.kind == CommentKind::Status).then(|| tr(", status note"));
    Some(
        view! { <p class="dim"><b>{person_name(&note.by).to_owned()}</b> ", " <Ago at=note.at.clone() /> {kind}</p> {text} },
    )
}

/// Returns the text before the first web address, the address, and the text after it.
fn split_at_link(text: &str) -> Option<(&str, &str, &str)> {
    text.match_indices("http").find_map(|(start, _)| {
        let (before, rest) = text.split_at(start);
        let word = rest
            .split(|c: char| c.is_whitespace() || "<>\"`“”，。".contains(c))
            .next()?;
        let mut url = word.trim_end_matches(PUNCTUATION);
        // A bracket belongs to the address only if the address has opened it.
        for (open, close) in [('(', ')'), ('[', ']')] {
            if !url.contains(open) {
                url = url.trim_end_matches(close).trim_end_matches(PUNCTUATION);
            }
        }
        let host = url.strip_prefix("https://").or_else(|| url.strip_prefix("http://"))?;
        // An address with a masked part leads nowhere.
        (!host.is_empty() && !host.contains("***")).then(|| (before, url, &rest[url.len()..]))
    })
}

#[cfg(test)]
mod tests {
    use super::split_at_link;

    #[test]
    fn link_ends_before_punctuation() {
        for (text, url) in [
            (
                "See https://example.com/runbook?a=1.",
                Some("https://example.com/runbook?a=1"),
            ),
            ("(http://wiki/a), then", Some("http://wiki/a")),
            (
                "https://wiki/Pod_(Kubernetes)\nnext",
                Some("https://wiki/Pod_(Kubernetes)"),
            ),
            ("httpd: <https://wiki/a>", Some("https://wiki/a")),
            ("https:// javascript:alert(1) https://hooks.slack.com/***", None),
        ] {
            let parts = split_at_link(text);
            assert_eq!(parts.map(|(_, url, _)| url), url, "{text}");
            assert!(parts.is_none_or(|(before, url, after)| [before, url, after].concat() == text));
        }
    }
}
