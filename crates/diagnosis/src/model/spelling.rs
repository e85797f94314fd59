//! Names that are close enough to an existing one for a fix to replace them.

const SEPARATORS: [char; 4] = ['-', '_', '.', '/'];

/// Returns whether a name is another one with a typo or with a suffix.
///
/// The reverse is no evidence: `data-old` does not stand in for a missing `data`.
pub fn is_misspelling(wrong: &str, right: &str) -> bool {
    is_typo(wrong, right)
        || wrong
            .strip_prefix(right)
            .is_some_and(|rest| rest.starts_with(SEPARATORS))
}

/// Returns whether two names differ only in case and separators, or in one letter of one word.
pub fn is_typo(wrong: &str, right: &str) -> bool {
    let [left, other] = [wrong, right].map(str::to_ascii_lowercase);
    let letters = |name: &str| name.replace(SEPARATORS, "");
    let digits = |name: &str| name.replace(|c: char| !c.is_ascii_digit(), "");
    // In short words, another letter makes another word: `api` and `app`, `cart` and `card`.
    let is_other_word = |(one, two): (&str, &str)| one.len() < 5 && strsim::hamming(one, two) == Ok(1);
    let mut words = left.split(SEPARATORS).zip(other.split(SEPARATORS));
    wrong != right
        && digits(wrong) == digits(right)
        && strsim::osa_distance(&letters(&left), &letters(&other)) <= 1
        && !words.any(is_other_word)
}
