//! Makes texts safe to send to a model, and to show to people.

use opsdeck_domain::masking;
use regex::{Captures, Regex};
use std::sync::LazyLock;

const CUT: &str = " [cut]";
const REMOVED_LINK: &str = "[link removed]";

/// Escape sequences of terminals, control characters other than line feeds, and invisible
/// characters. A model reads invisible characters that a person does not see.
static HIDDEN: LazyLock<Regex> = LazyLock::new(|| {
    regex(r"\x1b\][^\x07\x1b\n]*(?:\x07|\x1b\\)|\x1b\[[0-?]*[ -/]*[@-~]|[\p{Cc}\p{Cf}\p{Zl}\p{Zp}--\n]")
});
/// A URL without the punctuation after it.
static LINK: LazyLock<Regex> =
    LazyLock::new(|| regex(r#"(?i)(?:(?:[a-z][a-z0-9+]*:)?//|(?-u:\b)www\.)[^\s<>]*[^\s<>"'`).,;:]"#));
/// The URL of a Service, which leads nowhere outside of the cluster.
static SERVICE_URL: LazyLock<Regex> = LazyLock::new(|| {
    let host = r"[a-z][a-z0-9-]*(?:\.[a-z0-9-]+\.svc(?:\.cluster\.local)?)?";
    regex(&format!(r"^[a-z]+://(?:[\w:*-]*@)?{host}(?::[0-9]+)?(?:/[\w/-]*)?$"))
});
/// Starts of the tokens that end a message in the chat templates of open models. Some servers
/// recognize these tokens in the content of a message.
const TEMPLATE_TOKENS: [&str; 5] = ["<", "[/", "[INST", "[SYSTEM_PROMPT", "[TOOL_"];

pub(crate) fn regex(pattern: &str) -> Regex {
    Regex::new(pattern).expect("the patterns are tested")
}

/// Removes hidden characters first, because they can separate the parts of a credential.
pub(crate) fn masked(text: &str) -> String {
    let text = text.replace('\t', " ");
    masking::text(HIDDEN.replace_all(&text, "").trim_end()).into_owned()
}

/// Masks a text for a model. Every free text that is sent passes this function.
pub(crate) fn private(text: &str) -> String {
    masking::for_model(&masked(text))
}

/// Returns earlier words of a model, which can quote the cluster, so that they end no message.
pub(crate) fn outgoing(text: &str) -> String {
    let defuse = |text: String, token: &&str| text.replace(token, &format!("{} {}", &token[..1], &token[1..]));
    TEMPLATE_TOKENS.iter().fold(private(text), defuse)
}

/// Returns a text of the cluster as a masked JSON string on one line, so that it cannot end its
/// quotes or its message. The result exceeds `max_bytes` by at most 16 bytes.
pub(crate) fn quoted(text: &str, max_bytes: usize) -> String {
    let text = private(text);
    let mut line = String::from('"');
    for (index, character) in text.char_indices() {
        if line.len() >= max_bytes {
            line.push_str(CUT);
            break;
        }
        match character {
            '"' | '\\' => line.extend(['\\', character]),
            '\n' => line.push_str("\\n"),
            _ if TEMPLATE_TOKENS.iter().any(|token| text[index..].starts_with(token)) => {
                line.push_str(&format!("\\u{:04x}", u32::from(character)));
            }
            _ => line.push(character),
        }
    }
    line + "\""
}

/// Returns whether a text has only the characters of the names of Kubernetes objects.
pub(crate) fn is_name(text: &str) -> bool {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || "-._:".contains(c);
    (1..=253).contains(&text.len()) && text.chars().all(is_allowed)
}

/// Returns a text of a model without credentials, hidden characters and links. A link could carry
/// the data of the question to the author of a log line.
pub(crate) fn shown(text: &str, max_bytes: usize) -> String {
    let text = masked(text);
    let text = LINK.replace_all(text.trim_start(), |link: &Captures<'_>| match &link[0] {
        url if SERVICE_URL.is_match(url) => url.to_owned(),
        _ => REMOVED_LINK.to_owned(),
    });
    if text.len() <= max_bytes {
        return text.into_owned();
    }
    text[..text.floor_char_boundary(max_bytes)].to_owned() + CUT
}

/// Returns a text like [`shown`], on one line.
pub(crate) fn shown_line(text: &str, max_bytes: usize) -> String {
    shown(text, max_bytes).replace('\n', " ")
}
