//! The properties of a line that the phrases of a pattern cannot express.

use std::net::IpAddr;

use super::{built_in::BUILT_IN, pattern::Condition};
use crate::model::text::between;

/// Recognizes `https://10.96.0.1:443/api/v1/pods`. Clients in pods use the IP address of the
/// Service `kubernetes`.
pub(super) fn is_api_request(line: &str) -> bool {
    let mut hosts = [":443/api", ":443/version"]
        .into_iter()
        .filter_map(|path| between(line, "https://", path));
    hosts.any(|host| host.trim_matches(['[', ']']).parse::<IpAddr>().is_ok())
}

/// Returns the name of a variable such as `DATABASE_URL` if a line says that it has no value. The
/// name follows a phrase that ends with a quote, and precedes any other one. It can also follow
/// the words "environment variable".
pub(crate) fn missing(line: &str) -> Option<&str> {
    let is_separator = |c: char| !c.is_ascii_alphanumeric() && c != '_';
    let patterns = BUILT_IN
        .patterns
        .iter()
        .filter(|it| it.when == Some(Condition::VariableName));
    let names = patterns.flat_map(|pattern| &pattern.any).filter_map(|phrase| {
        let (before, after) = line.split_once(phrase.as_str())?;
        match phrase.ends_with('\'') {
            true => after.split(is_separator).next(),
            false => before
                .trim_end_matches(['"', '\'', '`', '\\'])
                .rsplit(is_separator)
                .next(),
        }
    });
    let lower = line.to_ascii_lowercase();
    let mention = ["env var", "environment variable"]
        .iter()
        .find_map(|text| lower.find(text));
    let following = line[mention.unwrap_or(line.len())..]
        .split(is_separator)
        .filter(|word| word.contains('_'));
    names.chain(following).find(|name| {
        name.len() > 2 && name.starts_with(|c: char| c.is_ascii_uppercase()) && !name.contains(char::is_lowercase)
    })
}
