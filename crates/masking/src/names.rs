//! Names of members, parameters and variables that hold credentials.

/// Names that contain one of these, without separators, are sensitive.
pub(crate) const SENSITIVE: &[&str] = &[
    "accesskey",
    "apikey",
    "authkey",
    "authorization",
    "cookie",
    "credential",
    "encryptionkey",
    "licensekey",
    "masterauth",
    "masterkey",
    "passphrase",
    "passwd",
    "password",
    "privatekey",
    "requirepass",
    "routingkey",
    "secret",
    "signingkey",
    "token",
];
/// Words that are sensitive on their own, but not inside other words.
pub(crate) const SENSITIVE_WORDS: &[&str] = &["creds", "pass", "pw", "pwd", "salt"];
/// Last words that turn a credential into a setting about it, such as `tokenTTL`, or into a
/// reference to a Secret, such as `secretName`.
const HARMLESS_ENDINGS: &[&str] = &[
    "count",
    "expiry",
    "file",
    "length",
    "name",
    "namespace",
    "path",
    "policy",
    "ref",
    "ttl",
    "type",
];
/// Last words of settings that select an implementation, or give its address with a credential.
const CHOICE_ENDINGS: &[&str] = &[
    "adapter",
    "algorithm",
    "backend",
    "cache",
    "driver",
    "engine",
    "format",
    "method",
    "mode",
    "provider",
    "source",
    "storage",
    "store",
    "strategy",
];
const MAX_CHOICE_LENGTH: usize = 12;
/// References to Secret objects, and limits for language models.
const HARMLESS: &[&str] = &[
    "existingsecret",
    "imagepullsecret",
    "imagepullsecrets",
    "maxtokens",
    "oldpwd",
    "pwd",
    "secret",
    "sourcesecret",
    "tlssecret",
];

/// Returns whether values under this name are masked.
pub fn is_sensitive_name(name: &str) -> bool {
    let words = words(name);
    let joined = words.concat();
    let is_harmless = HARMLESS.contains(&joined.as_str())
        || words
            .last()
            .is_some_and(|word| HARMLESS_ENDINGS.contains(&word.as_str()));
    // A plain `auth` is often a section or a method, but a header such as `X-Auth` is neither.
    let is_header = matches!(&words[..], [first, .., last] if first == "x" && last == "auth");
    !is_harmless
        && (is_header
            || SENSITIVE.iter().any(|sensitive| joined.contains(sensitive))
            || words.iter().any(|word| SENSITIVE_WORDS.contains(&word.as_str())))
}

/// Recognizes `setPassword`, but neither `TokenError` nor `containsKey`.
pub(crate) fn ends_with_credential(name: &str) -> bool {
    let words = words(name);
    let joined = words.concat();
    SENSITIVE
        .iter()
        .any(|sensitive| joined.trim_end_matches('s').ends_with(sensitive.trim_end_matches('s')))
        || words
            .last()
            .is_some_and(|word| SENSITIVE_WORDS.contains(&word.as_str()))
}

/// Recognizes `TOKEN_STORE=memory`. The field is masked, but other texts keep the word.
pub(crate) fn is_choice(name: &str, value: &str) -> bool {
    if value.len() > MAX_CHOICE_LENGTH || !value.chars().all(|c| c.is_ascii_lowercase()) {
        return false;
    }
    let words = words(name);
    // People choose words as passwords, and `PASSWORD_CACHE` can be that of a cache.
    let is_password = words.iter().any(|word| word.contains("pass") || word.starts_with("pw"));
    !is_password && words.last().is_some_and(|word| CHOICE_ENDINGS.contains(&word.as_str())) && is_sensitive_name(name)
}

/// Splits `dbPassword`, `DB_PASSWORD` and `db-password` into the same two words.
pub(super) fn words(name: &str) -> Vec<String> {
    let mut words = vec![String::new()];
    let mut after_lowercase = false;
    for c in name.chars() {
        if !c.is_alphanumeric() || (c.is_uppercase() && after_lowercase) {
            words.push(String::new());
        }
        if let Some(word) = words.last_mut().filter(|_| c.is_alphanumeric()) {
            word.extend(c.to_lowercase());
        }
        after_lowercase = c.is_lowercase() || c.is_numeric();
    }
    words.retain(|word| !word.is_empty());
    words
}
