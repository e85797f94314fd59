//! Secrets in texts. A template is no valid YAML, so no parser is used.

use regex::RegexSet;
use std::sync::LazyLock;

/// A text in YAML or JSON with a Secret matches both patterns.
static SECRET_MANIFEST: LazyLock<RegexSet> = LazyLock::new(|| {
    let kind = r#"kind[\\"']*\s*:\s*[\\"']*Secret(?-u:\b)"#;
    let values = r#"(?-u:\b)(?:data|stringData)[\\"']*\s*:"#;
    RegexSet::new([kind, values]).expect("the patterns are valid")
});

/// Returns whether a text has the manifest of a Secret with values.
pub fn has_secret_manifest(text: &str) -> bool {
    SECRET_MANIFEST.matches(text).matched_all()
}

/// Returns the values of the Secrets in a file.
pub(crate) fn secret_values(file: &str) -> Vec<&str> {
    let mut values = Vec::new();
    for document in file.split("\n---").filter(|document| has_secret_manifest(document)) {
        // The indentation of `data`, while its members follow.
        let mut block = None;
        for line in document.lines() {
            let content = line.trim();
            // The directives of a template have any indentation.
            if content.is_empty() || content.starts_with('#') || (content.starts_with("{{") && !content.contains(": "))
            {
                continue;
            }
            let indent = line.len() - line.trim_start().len();
            if block.is_some_and(|outer| indent > outer) {
                values.push(value_of(content));
                continue;
            }
            let (name, rest) = content.split_once(':').unwrap_or_default();
            block = matches!(name.trim_matches('"'), "data" | "stringData").then_some(indent);
            if block.is_some() {
                values.push(rest.trim());
            }
        }
    }
    // An expression without a literal only tells where the value comes from.
    values.retain(|value| !value.starts_with("{{") || value.contains(['"', '`']));
    values
}

/// Returns the value of `name: value`, or the whole line.
pub(crate) fn value_of(line: &str) -> &str {
    let value = line.split_once(": ").map_or(line, |(_, value)| value);
    value.trim_matches([' ', '"', '\'', ','])
}
