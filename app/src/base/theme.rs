//! Color theme, from the URL or a cookie. The server renders it, so that the page does not flicker.

use js_sys::Reflect;
use leptos::prelude::{document, window};
use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub enum Theme {
    /// Follows the operating system.
    #[default]
    System,
    Light,
    Dark,
}

// === impl Theme ===

impl Theme {
    pub const ALL: [Self; 3] = [Self::System, Self::Light, Self::Dark];

    /// Cookie that stores the theme. Its path is the base path.
    pub const COOKIE: &str = "opsdeck_theme";

    pub fn as_str(self) -> &'static str {
        match self {
            Self::System => "system",
            Self::Light => "light",
            Self::Dark => "dark",
        }
    }

    pub fn parse(text: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|theme| theme.as_str() == text)
    }

    /// Returns the value of `data-theme` on the document element.
    pub(crate) fn attribute(self) -> Option<&'static str> {
        (self != Self::System).then(|| self.as_str())
    }

    /// Applies the theme in the browser and stores it in the cookie.
    pub(crate) fn apply(self, base_path: &str) {
        if let Some(root) = document().document_element() {
            let _ = match self.attribute() {
                Some(value) => root.set_attribute("data-theme", value),
                None => root.remove_attribute("data-theme"),
            };
        }
        let is_https = window()
            .location()
            .protocol()
            .is_ok_and(|protocol| protocol == "https:");
        let secure = if is_https { "; Secure" } else { "" };
        let cookie = format!(
            "{}={}; Path={base_path}/; Max-Age=31536000; SameSite=Lax{secure}",
            Self::COOKIE,
            self.as_str()
        );
        // Without cookies, the theme applies to this page only.
        let _ = Reflect::set(&document(), &"cookie".into(), &cookie.into());
    }
}
