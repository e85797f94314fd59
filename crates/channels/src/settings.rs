//! Reads the settings of a channel. An error names the key, but never a value.

use crate::InvalidSettings;
use opsdeck_resources::StringMap;
use serde::de::DeserializeOwned;

/// A longer key can be a credential that was pasted in the wrong place.
const MAX_SHOWN_KEY_LENGTH: usize = 24;

#[derive(Clone, Copy)]
pub(crate) struct Settings<'a>(pub(crate) &'a StringMap);

impl<'a> Settings<'a> {
    /// Trims the value, because a Secret from a file often ends with a line break.
    pub(crate) fn optional(self, key: &str) -> Option<&'a str> {
        Some(self.0.get(key)?.trim()).filter(|value| !value.is_empty())
    }

    pub(crate) fn required(self, key: &str) -> Result<&'a str, InvalidSettings> {
        let missing = || invalid(key, "is missing. Add it to the config of the channel, or to its Secret");
        self.optional(key).ok_or_else(missing)
    }

    /// Parses a value as JSON. The error of the parser is dropped, because it quotes the value.
    pub(crate) fn json<T: DeserializeOwned + Default>(self, key: &str, example: &str) -> Result<T, InvalidSettings> {
        let parsed = self.optional(key).map(serde_json::from_str).transpose();
        let parsed = parsed.map_err(|_| invalid(key, &format!("must be JSON such as {example}")))?;
        Ok(parsed.unwrap_or_default())
    }

    /// Fails on the first key that is not known, and suggests one of `own` keys.
    pub(crate) fn reject_unknown(self, own: &[&str], is_known: impl Fn(&str) -> bool) -> Result<(), InvalidSettings> {
        let Some(key) = self.0.keys().find(|key| !is_known(key)) else {
            return Ok(());
        };
        let is_name = |c: char| c.is_ascii_alphanumeric() || "_-.".contains(c);
        let is_shown = key.len() <= MAX_SHOWN_KEY_LENGTH && key.chars().all(is_name);
        let (shown, similar) = if is_shown {
            (key.as_str(), similar(key, own))
        } else {
            ("a key", None)
        };
        let advice = match similar {
            Some(similar) => format!("Did you mean {similar}?"),
            None => format!("Use {}", own.join(", ")),
        };
        Err(invalid(shown, &format!("is not a setting of this channel. {advice}")))
    }
}

pub(crate) fn invalid(key: &str, problem: &str) -> InvalidSettings {
    InvalidSettings(format!("{key} {problem}"))
}

fn similar<'a>(key: &str, known: &[&'a str]) -> Option<&'a str> {
    let normalize = |key: &str| key.to_lowercase().replace(['_', '-'], "");
    let key = normalize(key);
    let distance = |other: &&str| strsim::osa_distance(&key, &normalize(other));
    let is_similar = |other: &&str| distance(other) <= 2 || normalize(other).contains(&key);
    known.iter().copied().filter(is_similar).min_by_key(distance)
}
