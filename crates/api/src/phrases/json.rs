//! The JSON of a phrase, which is a plain string.
//!
//! A record must keep the slots of all its phrases, and a response must translate all of them,
//! however deep they are in its type. Serde passes no context down, so each function here sets a
//! mode for the thread while its closure runs.

use super::{Phrase, Phrases};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::{cell::RefCell, mem};

thread_local! {
    static MODE: RefCell<Mode> = const { RefCell::new(Mode::Plain) };
}

enum Mode {
    Plain,
    Record(Phrases),
    Restore(Phrases),
    Translate(fn(&Phrase) -> String),
}

/// Puts the outer mode back, also after a panic.
struct Outer(Mode);

impl Phrases {
    /// Returns the slots of each phrase that `serialize` serializes.
    pub fn record<T>(serialize: impl FnOnce() -> T) -> (T, Self) {
        let _outer = Outer(MODE.replace(Mode::Record(Self::default())));
        let result = serialize();
        match MODE.replace(Mode::Plain) {
            Mode::Record(phrases) => (result, phrases),
            _ => (result, Self::default()),
        }
    }

    /// Gives their slots back to the phrases that `parse` deserializes.
    pub fn restore<T>(self, parse: impl FnOnce() -> T) -> T {
        let _outer = Outer(MODE.replace(Mode::Restore(self)));
        parse()
    }
}

/// Makes `serialize` write the translation of each phrase. It must not write to any store.
pub fn translating<T>(translate: fn(&Phrase) -> String, serialize: impl FnOnce() -> T) -> T {
    let _outer = Outer(MODE.replace(Mode::Translate(translate)));
    serialize()
}

impl Drop for Outer {
    fn drop(&mut self) {
        MODE.set(mem::replace(&mut self.0, Mode::Plain));
    }
}

impl Serialize for Phrase {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let translate = MODE.with_borrow_mut(|mode| match mode {
            Mode::Translate(translate) => Some(*translate),
            Mode::Record(phrases) if self.has_values() => {
                phrases.add(self.clone());
                None
            }
            _ => None,
        });
        match translate {
            Some(translate) => serializer.serialize_str(&translate(self)),
            None => serializer.serialize_str(self),
        }
    }
}

impl<'de> Deserialize<'de> for Phrase {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        Ok(MODE.with_borrow(|mode| match mode {
            Mode::Restore(phrases) => phrases.get(&text),
            _ => Self {
                text,
                slots: Vec::new(),
            },
        }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::phrase;
    use serde_json::json;

    fn bracketed(phrase: &Phrase) -> String {
        phrase.translate(&|template| Some(format!("<{template}>")))
    }

    #[test]
    fn stored_phrase_keeps_its_template() {
        let texts = [phrase!("Cannot reach {}", "db"), "It works".into()];
        let (stored, phrases) = Phrases::record(|| json!(texts));
        assert_eq!(stored, json!(["Cannot reach db", "It works"]));
        assert!(!json!(phrases).to_string().contains("db"));

        let phrases: Phrases = serde_json::from_value(json!(phrases)).unwrap();
        let read: Vec<Phrase> = phrases.restore(|| serde_json::from_value(stored).unwrap());
        let translated = translating(bracketed, || json!(read));
        assert_eq!(translated, json!(["<Cannot reach db>", "<It works>"]));
        assert_eq!(read[0].values(), ["db"]);
    }

    #[test]
    fn record_within_translation_stays_english() {
        let text = phrase!("Cannot reach {}", "db");
        let (stored, shown) = translating(bracketed, || (Phrases::record(|| json!(text)).0, json!(text)));
        assert_eq!((stored, shown), (json!("Cannot reach db"), json!("<Cannot reach db>")));
    }

    #[test]
    fn panic_ends_the_translation() {
        std::panic::catch_unwind(|| translating(bracketed, || panic!("in a handler"))).unwrap_err();
        assert_eq!(json!(Phrase::from("It works")), "It works");
    }

    #[test]
    fn text_as_key_is_found() {
        let phrases: Phrases = serde_json::from_value(json!({"Restart web": [[8, 11, null]]})).unwrap();
        assert_eq!(phrases.get("Restart web").values(), ["web"]);
    }
}
