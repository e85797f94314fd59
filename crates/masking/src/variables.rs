//! Environment variables that hold a credential, although their name need not say so.

use super::names::{is_sensitive_name, words};

/// Last words of names that are harmless as members of an object, but not as variables.
const SENSITIVE_ENDINGS: &[&str] = &["auth", "key", "keys", "pin", "secret", "seed"];
/// Last words of the names of variables whose values are public, although they look random.
const PUBLIC_ENDINGS: &[&str] = &[
    "checksum", "commit", "digest", "host", "id", "image", "name", "release", "revision", "sha", "tag", "version",
];
const MIN_PASSWORD_LENGTH: usize = 8;
const MIN_TOKEN_LENGTH: usize = 16;
/// Names such as `postgresql16replica2` have fewer changes between letters and digits than tokens.
const MIN_TOKEN_ALTERNATIONS: usize = 4;

/// The meaning of a name for its values. A long name with many values must be read only once.
#[derive(Clone, Copy)]
pub(crate) enum NameClass {
    Sensitive,
    Public,
    /// Each value is judged by its looks.
    Neutral,
}

impl NameClass {
    pub(crate) fn of(name: &str) -> Self {
        let words = words(name);
        let ends_with = |endings: &[&str]| words.last().is_some_and(|word| endings.contains(&word.as_str()));
        if is_sensitive_name(name) || ends_with(SENSITIVE_ENDINGS) {
            Self::Sensitive
        } else if ends_with(PUBLIC_ENDINGS) {
            Self::Public
        } else {
            Self::Neutral
        }
    }

    pub(crate) fn hides(self, value: &str) -> bool {
        match self {
            Self::Sensitive => true,
            Self::Public => false,
            Self::Neutral => is_password(value) || has_token(value) || is_uuid(value) || has_login(value),
        }
    }
}

/// Returns whether the name or the value of a variable suggests a credential.
pub fn is_sensitive_variable(name: &str, value: &str) -> bool {
    NameClass::of(name).hides(value)
}

/// Returns the words of a message that look like a credential. `name` is that of the message.
pub(crate) fn random_words<'a>(name: &str, text: &'a str) -> impl Iterator<Item = &'a str> {
    let words = text.split(|c: char| c.is_whitespace() || "\"'=,;".contains(c));
    let words = words.map(|word| word.trim_end_matches(['.', ':']));
    let class = NameClass::of(name);
    words.filter(move |word| class.hides(word))
}

/// Recognizes `Tr0ub4dor&3`, but no options, paths, addresses or lists.
pub(crate) fn is_password(value: &str) -> bool {
    let classes = [char::is_ascii_lowercase, char::is_ascii_uppercase, char::is_ascii_digit];
    value.len() >= MIN_PASSWORD_LENGTH
        && !value.starts_with('-')
        && !value.contains([' ', '/', ':', '.', ','])
        && classes.iter().all(|is_of_class| value.chars().any(|c| is_of_class(&c)))
}

/// Recognizes random bytes in hexadecimal or Base64.
pub(crate) fn has_token(value: &str) -> bool {
    let mut parts = value.split(|c: char| !c.is_ascii_alphanumeric());
    parts.any(|part| part.len() >= MIN_TOKEN_LENGTH && alternations(part) >= MIN_TOKEN_ALTERNATIONS)
}

/// Counts the changes between digits and other characters.
pub(crate) fn alternations(value: &str) -> usize {
    let changes = |pair: &&[u8]| pair[0].is_ascii_digit() != pair[1].is_ascii_digit();
    value.as_bytes().windows(2).filter(changes).count()
}

fn is_uuid(value: &str) -> bool {
    value.split('-').map(str::len).eq([8, 4, 4, 4, 12]) && value.chars().all(|c| c == '-' || c.is_ascii_hexdigit())
}

/// Recognizes `user:password@db.example.com`. In other texts, that is usually an email address.
fn has_login(value: &str) -> bool {
    let login = value.split_once('@').and_then(|(login, _)| login.split_once(':'));
    login.is_some_and(|(user, _)| !user.contains([' ', '/'])) && !value.contains("://")
}
