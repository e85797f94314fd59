//! The body of a message: <https://docs.slack.dev/reference/block-kit/blocks>.
//!
//! Text from the cluster is always `plain_text`, because `mrkdwn` cannot escape `*` or a backtick.

use super::buttons;
use crate::{
    content::{Content, labeled},
    text::cut,
};
use serde_json::{Value, json};

const MAX_HEADER_CHARS: usize = 150;
/// The limit of a text is 3000.
const MAX_TEXT_CHARS: usize = 2000;

pub(super) fn message(content: &Content) -> Value {
    let mut blocks = vec![json!({"type": "header", "text": plain(&content.title, MAX_HEADER_CHARS)})];
    blocks.extend(paragraphs(content));
    blocks.extend(content.lines.iter().map(|line| {
        let mut elements = vec![plain(&line.text, MAX_TEXT_CHARS)];
        elements.extend(line.link.as_deref().map(|url| link(url, "Open")));
        json!({"type": "context", "elements": elements})
    }));
    blocks.extend(content.omitted.as_deref().and_then(section));
    blocks.extend(buttons::blocks(&content.buttons, &content.briefing));
    body(content, blocks)
}

/// Returns an update, or the answer to a click. Neither has a large title.
pub(super) fn reply(content: &Content) -> Value {
    let blocks = section(&content.title).into_iter().chain(paragraphs(content));
    body(content, blocks.collect())
}

fn paragraphs(content: &Content) -> Vec<Value> {
    let mut blocks = Vec::new();
    if !content.facts.is_empty() {
        blocks.push(json!({"type": "context", "elements": [plain(&content.fact_line(), MAX_TEXT_CHARS)]}));
    }
    blocks.extend(section(&content.text));
    blocks.extend(content.details.iter().filter_map(|detail| section(&labeled(detail))));
    blocks
}

fn body(content: &Content, mut blocks: Vec<Value>) -> Value {
    if !content.mentions.is_empty() {
        let text = format!("<@{}>", content.mentions.join("> <@"));
        blocks.push(json!({"type": "section", "text": {"type": "mrkdwn", "text": text, "verbatim": true}}));
    }
    let links = content.links.iter().map(|(label, url)| link(url, label));
    blocks.extend(links.map(|link| json!({"type": "section", "text": link})));
    json!({
        // Notifications on phones and screen readers use this text.
        "text": escape(&content.title, MAX_TEXT_CHARS),
        "blocks": blocks,
        "mrkdwn": false,
        "parse": "none",
        "link_names": false,
        "unfurl_links": false,
        "unfurl_media": false,
    })
}

pub(super) fn section(text: &str) -> Option<Value> {
    (!text.is_empty()).then(|| json!({"type": "section", "text": plain(text, MAX_TEXT_CHARS)}))
}

fn plain(text: &str, max_chars: usize) -> Value {
    json!({"type": "plain_text", "text": escape(text, max_chars), "emoji": false})
}

/// A button would send a click to the app, and Slack shows a warning if nobody receives it.
fn link(url: &str, label: &str) -> Value {
    json!({"type": "mrkdwn", "text": format!("<{}|{label}>", escape(url, MAX_TEXT_CHARS)), "verbatim": true})
}

/// Cuts before it escapes, so that no entity is cut in half.
fn escape(text: &str, max_chars: usize) -> String {
    let width = |c: char| match c {
        '&' => "&amp;".len(),
        '<' | '>' => "&lt;".len(),
        c => c.len_utf16(),
    };
    let text = cut(text, max_chars, width);
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;")
}
