//! Translations. The English text is the key in the files of `app/locales/`, as with gettext. A
//! text without a translation stays English.

use opsdeck_api::StringMap;
use std::{
    fmt::{Display, Write as _},
    sync::LazyLock,
};

/// Language of a page. The server provides it as context.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub enum Language {
    #[default]
    English,
    Portuguese,
}

static PORTUGUESE: LazyLock<StringMap> = LazyLock::new(|| {
    #[cfg(feature = "ssr")]
    let json = include_str!("../../locales/pt-BR.json");
    // `pt-BR.js` sets this variable. English pages do not load the file, to stay small.
    #[cfg(not(feature = "ssr"))]
    let json = &js_sys::Reflect::get(&js_sys::global(), &"translations".into())
        .ok()
        .and_then(|json| json.as_string())
        .unwrap_or_default();
    serde_json::from_str(json).unwrap_or_default()
});

// === impl Language ===

impl Language {
    pub const ALL: [Self; 2] = [Self::English, Self::Portuguese];

    /// Cookie that stores the language.
    pub const COOKIE: &str = "opsdeck_lang";

    pub fn tag(self) -> &'static str {
        match self {
            Self::English => "en",
            Self::Portuguese => "pt-BR",
        }
    }

    pub(crate) fn native_name(self) -> &'static str {
        match self {
            Self::English => "English",
            Self::Portuguese => "Português",
        }
    }

    /// Returns the first known language in a list such as `de, pt-BR;q=0.8`. Browsers sort
    /// `Accept-Language` by preference.
    pub fn parse(tags: &str) -> Option<Self> {
        tags.split(',').find_map(|tag| {
            let primary = tag.trim().split(['-', ';']).next()?;
            Self::ALL
                .into_iter()
                .find(|language| language.tag()[..2].eq_ignore_ascii_case(primary))
        })
    }

    pub fn translation(self, text: &str) -> Option<&'static str> {
        match self {
            Self::English => None,
            Self::Portuguese => PORTUGUESE.get(text).map(String::as_str),
        }
    }

    pub fn portuguese_texts() -> &'static StringMap {
        &PORTUGUESE
    }

    /// Makes a path of the API ask for its sentences in this language.
    pub fn add_to(self, path: String) -> String {
        match self {
            Self::English => path,
            Self::Portuguese if path.contains('?') => path + "&lang=" + self.tag(),
            Self::Portuguese => path + "?lang=" + self.tag(),
        }
    }

    pub(crate) fn current() -> Self {
        if cfg!(feature = "ssr") {
            leptos::context::use_context().unwrap_or_default()
        } else if PORTUGUESE.is_empty() {
            // The page has not loaded `pt-BR.js`.
            Self::English
        } else {
            Self::Portuguese
        }
    }
}

/// Translates a text into the language of the page.
pub(crate) fn tr(text: &str) -> &str {
    Language::current().translation(text).unwrap_or(text)
}

/// Translates an adjective, which agrees with its noun in Portuguese. The key of "All" for the noun
/// "incidents" is `All [incidents]`. Without that key, the text has its usual translation.
pub(crate) fn tr_of<'a>(noun: &str, text: &'a str) -> &'a str {
    let own = Language::current().translation(&format!("{text} [{noun}]"));
    own.unwrap_or_else(|| tr(text))
}

/// Translates a text and replaces each `{}` with the next value.
macro_rules! tr_format {
    ($text:literal, $($value:expr),+ $(,)?) => {
        $crate::base::language::translate_and_fill($text, &[$(&$value),+])
    };
}
pub(crate) use tr_format;

pub(crate) fn translate_and_fill(text: &str, values: &[&dyn Display]) -> String {
    debug_assert_eq!(text.matches("{}").count(), values.len(), "{text}");
    let mut parts = tr(text).split("{}");
    let mut filled = parts.next().unwrap_or_default().to_owned();
    for (value, part) in values.iter().zip(parts) {
        let _ = write!(filled, "{value}{part}");
    }
    filled
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn first_known_language_is_selected() {
        assert_eq!(Language::parse("de-DE, PT;q=0.8, en;q=0.5"), Some(Language::Portuguese));
        assert_eq!(Language::parse("en-GB,pt-BR"), Some(Language::English));
        assert_eq!(Language::parse("fr,*"), None);
    }

    #[test]
    fn braces_in_values_are_kept() {
        assert_eq!(tr_format!("{} of {}", "{}", 2), "{} of 2");
    }
}
