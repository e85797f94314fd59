//! Errors of the API server and of its webhooks, which can quote a whole object.

use crate::{Credentials, MASK};
use regex::Regex;
use std::sync::LazyLock;

const MAX_ERROR_BYTES: usize = 1024;
/// Shorter texts in braces are patterns or lists, such as `{1,63}`.
const MAX_BRACED_BYTES: usize = 40;

/// Matches the words before a value in `field.Error` of Kubernetes, or the start of a structure.
static VALUE_START: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"(?:Invalid|Unsupported|Duplicate) value: |\{|(?-u:\b)map\[").expect("a valid pattern")
});

/// Returns the fields and reasons of an error, without values and in one short line.
pub fn api_error(message: &str, credentials: &Credentials) -> String {
    let masked = credentials.mask(&without_values(message));
    let mut line = masked.split_whitespace().collect::<Vec<_>>().join(" ");
    cut(&mut line, MAX_ERROR_BYTES);
    line
}

/// Masks the rejected values and the objects that an error quotes.
pub fn without_values(message: &str) -> String {
    let (mut kept, mut rest) = (String::new(), message);
    while let Some(found) = VALUE_START.find(rest) {
        let is_structure = !found.as_str().ends_with(' ');
        let start = if is_structure { found.start() } else { found.end() };
        let (before, from_value) = rest.split_at(start);
        let value;
        (value, rest) = from_value.split_at(value_length(from_value, is_structure));
        let is_kept = is_structure && value.len() <= MAX_BRACED_BYTES;
        kept.extend([before, if is_kept { value } else { MASK }]);
    }
    kept + rest
}

/// Shortens a text to `max_bytes`, with an ellipsis. Mask it first: a cut credential is not
/// recognized.
pub fn cut(text: &mut String, max_bytes: usize) {
    const ELLIPSIS: &str = "…";
    if text.len() > max_bytes {
        text.truncate(text.floor_char_boundary(max_bytes.saturating_sub(ELLIPSIS.len())));
        text.push_str(ELLIPSIS);
    }
}

/// Returns the length of the value in JSON or Go syntax at the start of a text. A value without an
/// end takes the whole text.
fn value_length(text: &str, is_structure: bool) -> usize {
    let (mut depth, mut is_quoted, mut is_escaped) = (0_usize, false, false);
    for (index, byte) in text.bytes().enumerate() {
        match byte {
            _ if is_escaped => is_escaped = false,
            b'\\' => is_escaped = true,
            b'"' => is_quoted = !is_quoted,
            _ if is_quoted => {}
            b'{' | b'[' | b'(' => depth += 1,
            b'}' | b']' | b')' if depth == 1 && is_structure => return index + 1,
            b'}' | b']' | b')' if depth > 0 => depth -= 1,
            b':' | b',' | b' ' | b']' | b')' if depth == 0 => return index,
            _ => {}
        }
    }
    text.len()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn error_keeps_field_and_reason() {
        let object = json!({"env": [{"name": "DB", "value": "a: \"b\", {c"}], "image": "registry.example/shop"});
        let quoted = json!(object.to_string());
        for (given, kept) in [
            (
                format!(r#""" is invalid: patch: Invalid value: {quoted}: strict decoding error: unknown field "a""#),
                r#""" is invalid: patch: Invalid value: ***: strict decoding error: unknown field "a""#,
            ),
            (
                format!("[spec.template: Invalid value: {object}: field is immutable, b: Duplicate value: \"c\"]"),
                "[spec.template: Invalid value: ***: field is immutable, b: Duplicate value: ***]",
            ),
            (
                r#"spec: Invalid value: core.Pod{Env:[]core.EnvVar{Value:"x"}, A:(*int)(nil)}: immutable"#.into(),
                "spec: Invalid value: ***: immutable",
            ),
            (
                format!("webhook \"a\" denied the request:\n{object} must match [a-z]{{1,63}}"),
                "webhook \"a\" denied the request: *** must match [a-z]{1,63}",
            ),
            (
                format!("a: Invalid value: {:.40}", quoted.to_string()),
                "a: Invalid value: ***",
            ),
        ] {
            assert_eq!(api_error(&given, &Credentials::default()), kept);
            assert_eq!(without_values(kept), kept);
        }
    }

    #[test]
    fn long_error_is_masked_before_cut() {
        let credentials = Credentials::of([&json!({"password": "swordfish"})]);
        let error = api_error(&"ä swordfish ".repeat(1000), &credentials);
        assert!(error.len() <= MAX_ERROR_BYTES && !error.contains('s'), "{error}");
    }
}
