//! Credentials that are recognized by their shape.

use crate::credentials::MIN_LENGTH;
use regex::{Regex, RegexSet};
use serde::de::IgnoredAny;
use std::{borrow::Cow, sync::LazyLock};

/// Shapes of credentials in texts. The groups `keep` and `rest` stay visible.
///
/// `(?-u:\b)` keeps the regex engine fast: it has no fast path for Unicode word boundaries.
///
/// The patterns are also applied to serialized JSON. They must not match quotes or backslashes,
/// except `\\?["']` around the name and before the value of a member.
const TOKEN_SHAPES: &[&str] = &[
    // Authorization: Bearer …
    r"(?i)(?P<keep>authorization[\\\x22']*\s*[:=]\s*[\\\x22']*(?:basic|bearer|digest|token)\s+)[^\s\\\x22',;]+",
    r"(?i)(?P<keep>(?-u:\b)bearer\s+)[a-z0-9._~+/=-]{8,}",
    // Values can have spaces, so the header ends at the first lowercase word behind its last pair.
    r"(?P<keep>(?-u:\b)(?:Cookie|COOKIE|(?i:set-cookie)):\s*)(?:[^\\\x22'\r\n]*[=;][ \t]*[^\s\\\x22']*|[^\s\\\x22']+)(?:[ \t]+[a-z]*[^a-z:,.\s\\\x22'][^\s\\\x22']*)*",
    // In a chain of errors, a sentence follows `cookie:`. A header has a pair, or a single value.
    r"(?P<keep>(?-u:\b)cookie:\s*)(?:[^\s\\\x22']+ ?[=;][ \t]*|[A-Za-z0-9%+/_-]{16})(?:[^\\\x22'\r\n]*[=;][ \t]*)?[^\s\\\x22']*(?:[ \t]+[a-z]*[^a-z:,.\s\\\x22'][^\s\\\x22']*)*",
    r"(?P<keep>(?-u:\b)cookie:\s*)[^\s\\\x22']+(?P<rest>$|[\\\x22'\r\n])",
    r"(?i)(?P<keep>(?-u:\b)x-api-key:\s*)[^\s\\\x22'\[][^\s\\\x22']*",
    // --password …
    r"(?i)(?P<keep>--[a-z-]*(?:password|token|secret|api-key)\s+)[^\s\\\x22'-][^\s\\\x22']*",
    // https://user:password@host
    r"(?P<keep>://[^/\s:\\\x22]*:)[^/\s\\\x22]+(?P<rest>@)",
    // A password with a slash. It does not begin like a port.
    r"(?P<keep>://[A-Za-z0-9_.-]*:)[0-9]*[A-Za-z+!%][^\s:\\\x22]*(?P<rest>@[A-Za-z0-9])",
    // The same two with the escaped slashes of JSON
    r"(?P<keep>:\\+/\\+/[^/\s:\\\x22]*:)[^/\s\\\x22]+(?P<rest>@)",
    r"(?P<keep>:\\+/\\+/[A-Za-z0-9_.-]*:)[0-9]*[A-Za-z+!%](?:[^\s:\\\x22]|\\+/)*(?P<rest>@[A-Za-z0-9])",
    // A URL, a parameter and a member of JSON, percent-encoded. They end before %2F, %26 and %22.
    r"(?i-u)(?P<keep>%(?:25)?3A%(?:25)?2F%(?:25)?2F(?:[\w.~-]|%2540)*%(?:25)?3A)(?:[\w.~!*+-]|%2[0-9a-e]|%[3-9a-f][0-9a-f])+(?P<rest>%(?:25)?40)",
    r"(?i-u)(?P<keep>(?:pass(?:word|wd|phrase)|pwd|token|secret|(?:api|access|secret|private)[_-]?key)%(?:25)?3D)(?:[\w.~!*+-]|%2[0-57-9a-f]|%[3-9a-f][0-9a-f])+",
    r"(?i-u)(?P<keep>(?:pass(?:word|wd|phrase)|pwd|token|secret|(?:api|access|secret|private)[_-]?key)%22%3A(?:%20|\+)?%22)(?:[\w.~!*+-]|%2[013-9a-f]|%[3-9a-f][0-9a-f])+",
    // user:password@host:5432 and user:password@host. Neither image:tag@sha256:… nor
    // user:ana@example.com matches.
    r"(?P<keep>(?:^|[\s=,(\x22'])[A-Za-z0-9_.-]+:)[^\s:/\\\x22']+(?P<rest>@[A-Za-z0-9.-]+(?::[0-9]{2,5}(?-u:\b)|/))",
    r"(?P<keep>(?:^|[\s=,(\x22'])[A-Za-z0-9_.-]+:)[^\s:/\\\x22']+(?P<rest>@(?:[a-z0-9-]+|[0-9.]+)(?:$|[\s\\\x22',;)]))",
    // https://key@host, as in the DSN of Sentry
    r"(?P<keep>https?:\\*/\\*/)[A-Za-z0-9_-]{16,}(?P<rest>@)",
    // user:password@tcp(host), as in the MySQL driver of Go
    r"(?P<keep>:)[^\s:\\\x22]+(?P<rest>@(?:tcp|unix)?\()",
    // jdbc:oracle:thin:user/password@host
    r"(?P<keep>jdbc:oracle:[a-z]+:[^\s/@\\\x22]+/)[^\s@\\\x22]+(?P<rest>@)",
    // Connection strings of ODBC and Azure, and signed URLs
    r"(?i)(?P<keep>(?:;\s?pwd|accountkey|[?&](?:sig|[a-z-]*signature))=)[^\s\\\x22',;&]+",
    // Structs that Go prints with %+v
    r"(?P<keep>[{ ][A-Za-z]*(?:Password|Token|APIKey):)[^\s\\\x22'}]+",
    // Options of Redis, curl and MySQL
    r"(?P<keep>--(?:requirepass|masterauth) |redis-cli (?:[^\s\\\x22]+ )*?-a |curl (?:[^\s\\\x22]+ )*?(?:-u|--user) [^\s:\\\x22]+:|mysql[a-z]* (?:[^\s\\\x22]+ )*?-p)[^\s\\\x22']+",
    // The same as lists of arguments
    r"(?P<keep>mysql[a-z]*(?:\\*[\x22'], ?\\*[\x22'][^\s\\\x22']+)*?\\*[\x22'], ?\\*[\x22']-p)[^\s\\\x22']+",
    r"(?P<keep>redis-cli(?:\\*[\x22'], ?\\*[\x22'][^\s\\\x22']+)*?\\*[\x22'], ?\\*[\x22']-a\\*[\x22'], ?\\*[\x22'])[^\s\\\x22']+",
    // The token of a GitHub App has its id and a JSON Web Token.
    r"(?-u:\b)ghs_[0-9]+_[A-Za-z0-9_-]+(?:\.[A-Za-z0-9_-]+)*",
    // JSON Web Token
    r"(?-u:\b)eyJ[A-Za-z0-9_-]+\.[A-Za-z0-9_-]+\.[A-Za-z0-9_-]*",
    // AWS, GitHub, GitLab, Google, Slack, Stripe, OpenAI and Anthropic, npm, PyPI, SendGrid, Vault
    r"(?-u:\b)(?:AKIA|ASIA)[0-9A-Z]{16}(?-u:\b)",
    r"(?-u:\b)(?:gh[opsru]_[A-Za-z0-9]{36,}|github_pat_[A-Za-z0-9_]{22,})",
    r"(?-u:\b)glpat-[A-Za-z0-9_-]{20,}",
    r"(?-u:\b)AIza[A-Za-z0-9_-]{35}",
    r"(?-u:\b)(?:xox[a-z]|xapp-[0-9])-[A-Za-z0-9-]{10,}",
    r"(?P<keep>https:\\*/\\*/hooks\.slack\.com\\*/)(?:[^\s\\\x22']|\\+/)+",
    r"(?-u:\b)[rs]k_(?:live|test)_[A-Za-z0-9]{16,}",
    r"(?-u:\b)sk-[A-Za-z0-9_-]{20,}",
    r"(?-u:\b)npm_[A-Za-z0-9]{36}",
    r"(?-u:\b)pypi-[A-Za-z0-9_-]{16,}",
    r"(?-u:\b)SG\.[A-Za-z0-9_-]{16,}\.[A-Za-z0-9_-]{16,}",
    r"(?-u:\b)hv[brs]\.[A-Za-z0-9_-]{20,}",
    // An API key of Opsdeck. The names of its metrics have no capital letters.
    r"(?-u:\b)opsdeck_[a-z0-9_-]{0,26}[A-Z][A-Za-z0-9_-]{16,}",
    // Identity of an API key without a name: the start of its hash, which confirms a guessed key.
    r"(?P<keep>(?:^|[^A-Za-z0-9-])key-)[0-9a-f]{12}(?-u:\b)",
];

static SET: LazyLock<RegexSet> = LazyLock::new(|| RegexSet::new(TOKEN_SHAPES).expect("the patterns are tested"));
static REGEXES: LazyLock<Vec<Regex>> = LazyLock::new(|| {
    let patterns = TOKEN_SHAPES.iter();
    patterns
        .map(|pattern| Regex::new(pattern).expect("the patterns are tested"))
        .collect()
});

/// Masks credentials with a known shape in a text, or in serialized JSON.
pub fn text(text: &str) -> Cow<'_, str> {
    ignoring_colors(text, |text| {
        let masked = mask_shapes(text);
        match crate::pieces::mask(text, &masked) {
            // A response has the texts of many namespaces, and none may hide the words of another.
            Some(without_pieces) if serde_json::from_str::<IgnoredAny>(text).is_err() => without_pieces.into(),
            _ => masked,
        }
    })
}

/// Applies a mask to a text without its colors. A text without credentials keeps them.
pub(crate) fn ignoring_colors(text: &str, mask: impl Fn(&str) -> Cow<'_, str>) -> Cow<'_, str> {
    // No shape and no known value is this short, and the searches have a cost for each text.
    if text.len() < MIN_LENGTH {
        return text.into();
    }
    let Cow::Owned(plain) = without_colors(text) else {
        return mask(text);
    };
    match mask(&plain) {
        masked if masked == plain => mask(text),
        masked => masked.into_owned().into(),
    }
}

pub(crate) fn without_colors(text: &str) -> Cow<'_, str> {
    static COLOR: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r"(?:\x1b|\\+(?:u001[bB]|x1b|033))\[[0-9;]*[mK]").expect("a valid pattern"));
    COLOR.replace_all(text, "")
}

pub(crate) fn mask_shapes(text: &str) -> Cow<'_, str> {
    // Keys come first, because the others would mask only the start of `token=-----BEGIN …`.
    let mut masked = crate::private_keys::mask(text).map_or(Cow::Borrowed(text), Cow::Owned);
    // The shapes would mask the bracket of a list that continues on the next line.
    masked = crate::requests::mask(&masked).map_or(masked, Cow::Owned);
    for index in &SET.matches(text) {
        let shown = REGEXES[index].replace_all(&masked, "${keep}***${rest}");
        masked = shown.into_owned().into();
    }
    let masked = crate::markup::mask(&masked).map_or(masked, Cow::Owned);
    let masked = crate::assignments::mask(&masked).map_or(masked, Cow::Owned);
    let masked = crate::pairs::mask(&masked).map_or(masked, Cow::Owned);
    let masked = crate::arguments::mask(&masked).map_or(masked, Cow::Owned);
    crate::continuations::mask(&masked).map_or(masked, Cow::Owned)
}
