//! Reads the settings of a channel. An error names the key, but never a value.

use crate::InvalidSettings;
use opsdeck_api::{Phrase, phrase};
use opsdeck_resources::StringMap;
use serde::de::DeserializeOwned;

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

    /// Parses a value as JSON. An error has only the position, because the parser quotes values.
    pub(crate) fn json<T: DeserializeOwned + Default>(self, key: &str, example: &str) -> Result<T, InvalidSettings> {
        let Some(text) = self.optional(key) else {
            return Ok(T::default());
        };
        // Editors on Windows start a file with a byte order mark.
        serde_json::from_str(text.trim_start_matches('\u{feff}')).map_err(|error| {
            let (line, column) = (error.line(), error.column());
            invalid(
                key,
                phrase!("must be JSON such as {example} (error in line {line}, column {column})"),
            )
        })
    }

    /// Fails if an unknown key resembles one of the `own` keys that is not set.
    pub(crate) fn reject_misspelled(
        self,
        own: &[&str],
        is_known: impl Fn(&str) -> bool,
        resembles: fn(&str, &str) -> bool,
    ) -> Result<(), InvalidSettings> {
        let normalize = |key: &str| key.to_lowercase().replace(['_', '-'], "");
        for key in self.0.keys().filter(|key| !is_known(key)) {
            let mut missing = own.iter().filter(|own| self.optional(own).is_none());
            if let Some(meant) = missing.find(|own| resembles(&normalize(key), &normalize(own))) {
                return Err(invalid(key, phrase!("is not a setting. Did you mean {meant}?")));
            }
        }
        Ok(())
    }
}

pub(crate) fn invalid(key: &str, problem: impl Into<Phrase>) -> InvalidSettings {
    InvalidSettings(phrase!("{key} {}", problem.into()))
}

pub(crate) fn is_typo(key: &str, known: &str) -> bool {
    strsim::osa_distance(key, known) <= 1
}

pub(crate) fn is_similar(key: &str, known: &str) -> bool {
    strsim::osa_distance(key, known) <= 2 || known.contains(key)
}
