//! Limits a query to the series of one namespace, by adding a matcher to each selector.
//!
//! It accepts only the tokens of PromQL, so an extension such as `{a="1" or b="2"}` is refused. The
//! crate promql-parser depends on chrono, which `deny.toml` bans.

use super::plan::Failure;
use opsdeck_api::phrase;
use regex::{Captures, Regex};
use std::sync::LazyLock;

const TEXT: &str = r#"(?:"(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*'|`[^`\\]*`)"#;
const KEYWORDS: &str = "and atan2 bool group_left group_right inf nan offset or unless";
/// `info` reads series that no selector names, and `with` defines templates in MetricsQL.
const REFUSED: [&str; 2] = ["info", "with"];

static COMMENT: LazyLock<Regex> = LazyLock::new(|| regex(&format!(r"({TEXT})|#[^\r\n]*")));
static TOKEN: LazyLock<Regex> = LazyLock::new(|| {
    let matcher = format!(r"\s*(?:(?:\w+|{TEXT})\s*(?:=~?|![=~])\s*)?{TEXT}\s*");
    let labels = r#"(?i:by|without|on|ignoring|group_left|group_right)\s*\((?:[\w\s,]|"[\w.]*")*\)"#;
    let other = r"\[[\s0-9smhdwy:.]*\]|[0-9.][0-9a-zA-Z.]*|[-+*/%^=!<>@(),\s]";
    regex(&format!(
        r"^(?:{labels}|{TEXT}|{other}|(?<name>[a-zA-Z_:][a-zA-Z0-9_:]*)|\{{(?<matchers>(?:{matcher},)*(?:{matcher})?\s*)\}})"
    ))
});
/// Follows the name of a function, of an aggregation, or of a metric that has matchers.
static CONTINUATION: LazyLock<Regex> = LazyLock::new(|| regex(r"^\s*(?:\{|(?i:by|without)?\s*\()"));

fn regex(pattern: &str) -> Regex {
    Regex::new(pattern).expect("the patterns are tested")
}

/// Returns the limited query, and whether it can select fewer series than the given one.
pub fn limit(query: &str, namespace: &str) -> Result<(String, bool), Failure> {
    let (query, own) = (COMMENT.replace_all(query, "$1"), format!("namespace={namespace:?}"));
    let (mut rest, mut limited, mut is_narrowed) = (&*query, String::new(), false);
    let name = |token: &Captures<'_>| token.name("name").map(|it| it.as_str().to_lowercase());
    while !rest.is_empty() {
        let token = TOKEN.captures(rest);
        let Some(token) = token.filter(|it| name(it).is_none_or(|name| !REFUSED.contains(&&*name))) else {
            return Err(Failure::InvalidSpec(phrase!(
                "The query cannot be limited to its namespace at `{rest:.20}`. Use plain PromQL without info()."
            )));
        };
        rest = &rest[token[0].len()..];
        let is_bare = |name: String| !KEYWORDS.split(' ').any(|it| it == name) && !CONTINUATION.is_match(rest);
        if let Some(matchers) = token.name("matchers").map(|it| it.as_str()) {
            let plain = matchers.replace(char::is_whitespace, "").replace('\'', "\"");
            is_narrowed |= !plain.split(',').any(|it| it == own);
            limited.extend(["{", &own, ",", matchers, "}"]);
        } else if name(&token).is_some_and(is_bare) {
            is_narrowed = true;
            limited.extend([&token[0], "{", &own, "}"]);
        } else {
            limited += &token[0];
        }
    }
    Ok((limited, is_narrowed))
}
