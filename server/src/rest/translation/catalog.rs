//! The Portuguese texts, and the recognition of English sentences that were stored as plain text.
//!
//! A translation tells what each value is: `{tr}` is a text of Opsdeck, `{quote}` is a text of
//! others, and `{}` is a name or a clause. After a colon or a quotation mark, `{}` is a quote.

use opsdeck_api::StringMap;
use opsdeck_app::Language;
use opsdeck_diagnosis::log_translations;
use regex::Regex;
use std::{cmp::Reverse, sync::LazyLock};

/// These limits bound the work for a text, which a tenant can have written.
const MAX_TEXT_BYTES: usize = 4096;
const MAX_STEPS: usize = 400;
const MAX_DEPTH: usize = 8;
const MAX_SENTENCES_OF_KEY: usize = 5;
/// These words are no names, so that an unknown sentence is not translated word by word.
const FUNCTION_WORDS: [&str; 9] = ["The", "the", "is", "are", "was", "has", "not", "cannot", "failed"];
/// Starts of keys that can continue a name.
const PREDICATES: [&str; 4] = ["Must ", "Is ", "Has ", "Have "];

/// The keys have a capital first letter, because a phrase can start a sentence or continue one.
static TEXTS: LazyLock<StringMap> = LazyLock::new(|| {
    let files = [
        include_str!("../../../locales/pt-BR.stored.json"),
        include_str!("../../../locales/pt-BR.json"),
    ];
    let mut texts = Language::portuguese_texts().clone();
    for json in files {
        texts.extend(serde_json::from_str::<StringMap>(json).expect("the translations are valid JSON"));
    }
    texts.extend(log_translations());
    texts
});
static PLACEHOLDER: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"\{(tr|quote)?\}").expect("a valid pattern"));
static OBJECT: LazyLock<Regex> = LazyLock::new(|| Regex::new("^[A-Z][a-z][A-Za-z]* [^ ]+$").expect("a valid pattern"));
/// The start of a refusal, such as `ScaleDeployment: `.
static ACTION: LazyLock<Regex> = LazyLock::new(|| Regex::new("^[A-Z][a-z]+[A-Z][A-Za-z]+: ").expect("a valid pattern"));
/// The most specific template comes first.
static TEMPLATES: LazyLock<Vec<Template>> = LazyLock::new(|| {
    let forms = TEXTS.iter().flat_map(|(key, translation)| forms(key, translation));
    let mut templates: Vec<_> = forms.filter_map(|[key, text]| Template::new(&key, &text)).collect();
    templates.sort_by_cached_key(|template| Reverse(template.english.concat().len()));
    templates
});

/// The words around the values of a text, without its last full stop.
struct Template {
    english: Vec<String>,
    portuguese: Vec<String>,
    slots: Vec<Slot>,
}

#[derive(Clone, Copy, PartialEq)]
enum Slot {
    NameOrClause,
    Own,
    Quote,
    /// A quote that can have several sentences.
    FinalQuote,
}

#[derive(Default)]
struct Search {
    steps: usize,
}

/// Returns the translation of a key, with `{}` for each value.
pub(super) fn look_up(template: &str) -> Option<String> {
    let mut key = template.to_owned();
    key.get_mut(..1)?.make_ascii_uppercase();
    // The dashboard has the names of signals with a small letter.
    let translation = TEXTS.get(&key).or_else(|| TEXTS.get(template))?;
    let translation = PLACEHOLDER.replace_all(translation, "{}");
    Some(match key == template {
        true => translation.into_owned(),
        false => uncapitalize(&translation),
    })
}

/// Translates the known sentences of the first line. Later lines are commands or quotes. All values
/// come from `text`, so a masked one stays masked.
pub(super) fn sentences(text: &str) -> String {
    let (line, later_lines) = text.split_at(text.find('\n').unwrap_or(text.len()));
    if line.len() > MAX_TEXT_BYTES {
        return text.to_owned();
    }
    let body = line.strip_suffix('.').unwrap_or(line);
    let all: Vec<_> = body.split(". ").collect();
    let (mut rest, mut search, mut done) = (all.as_slice(), Search::default(), Vec::new());
    while let [first, ..] = rest {
        let shorter = (1..rest.len()).take(MAX_SENTENCES_OF_KEY).rev();
        let mut counts = [rest.len()].into_iter().chain(shorter);
        let found = counts.find_map(|count| Some((count, search.phrase(&rest[..count].join(". "), 0)?)));
        let (count, translation) = found.unwrap_or_else(|| (1, (*first).to_owned()));
        done.push(translation);
        rest = &rest[count..];
    }
    format!("{}{}{later_lines}", done.join(". "), &line[body.len()..])
}

/// Returns the forms in which an entry occurs in a text.
fn forms(key: &str, translation: &str) -> Vec<[String; 2]> {
    let mut pair = [key, translation];
    // Values that stand for whole sentences are recognized by themselves.
    if (key.strip_prefix("{} ")).is_some_and(|rest| rest.starts_with(char::is_uppercase)) {
        pair = pair.map(|text| text.trim_start_matches("{} "));
    }
    if key.ends_with(".{}") || key.ends_with(". {}") {
        pair = pair.map(|text| text.trim_end_matches("{}").trim_end());
    }
    if key.starts_with([' ', ',']) && !key.trim_start().starts_with(char::is_uppercase) && !key.ends_with('.') {
        let end = if key.ends_with(' ') { "{}" } else { "" };
        return vec![pair.map(|text| format!("{{}}{text}{end}"))];
    }
    let mut forms = vec![pair.map(|text| text.trim().to_owned())];
    if PREDICATES.iter().any(|start| key.starts_with(start)) {
        forms.push(pair.map(|text| format!("{{}} {}", uncapitalize(text))));
    }
    // As a value of another key, only the first sentence is matched. The others stand alone.
    let [keys, texts] = pair.map(|text| Vec::from_iter(text.trim().split_inclusive(". ").map(str::trim)));
    if keys.len() > 1 && keys.len() == texts.len() {
        let single = keys
            .into_iter()
            .zip(texts)
            .filter(|(key, _)| is_prose(key) || key.starts_with(char::is_uppercase));
        forms.extend(single.map(|(key, text)| [key, text].map(String::from)));
    }
    forms
}

/// Keeps abbreviations, such as DNS, and names, such as ConfigMap.
fn uncapitalize(text: &str) -> String {
    let mut letters = text.chars();
    let first = letters.next();
    if letters
        .clone()
        .take_while(|it| it.is_alphabetic())
        .any(char::is_uppercase)
    {
        return text.to_owned();
    }
    first.into_iter().flat_map(char::to_lowercase).chain(letters).collect()
}

/// Returns whether two plain words follow each other, which they do not in names and numbers.
fn is_prose(text: &str) -> bool {
    let is_word = |word: &str| !word.is_empty() && word.bytes().all(|byte| byte.is_ascii_lowercase());
    let words = text.split(' ').map(is_word);
    words.clone().zip(words.skip(1)).any(|(first, second)| first && second)
}

// === impl Template ===

impl Template {
    fn new(key: &str, translation: &str) -> Option<Self> {
        let parts = |text: &str| Vec::from_iter(PLACEHOLDER.split(text.trim_end_matches('.')).map(String::from));
        let (english, portuguese) = (parts(key), parts(translation));
        let marks = PLACEHOLDER.find_iter(translation).zip(&english).enumerate();
        let slots = marks.map(|(index, (mark, before))| match mark.as_str() {
            "{tr}" => Slot::Own,
            _ if index + 2 == english.len() && key.ends_with(": {}") => Slot::FinalQuote,
            "{}" if !before.ends_with(": ") && !before.ends_with(['"', '`', '(']) => Slot::NameOrClause,
            _ => Slot::Quote,
        });
        let slots = slots.collect();
        (english.len() == portuguese.len() && !english.concat().trim().is_empty()).then_some(Self {
            english,
            portuguese,
            slots,
        })
    }

    /// Returns the text after the first words, if it also has all other words.
    fn strip_start<'a>(&self, text: &'a str) -> Option<&'a str> {
        let (first, others) = self.english.split_first()?;
        let (start, rest) = text.split_at_checked(first.len())?;
        let fits = start.get(1..) == first.get(1..)
            && start.eq_ignore_ascii_case(first)
            && others.last().map_or(rest.is_empty(), |last| rest.ends_with(last))
            && others.iter().all(|words| rest.contains(words));
        fits.then_some(rest)
    }
}

// === impl Search ===

impl Search {
    fn step(&mut self) -> Option<()> {
        self.steps += 1;
        (self.steps <= MAX_STEPS).then_some(())
    }

    fn phrase(&mut self, text: &str, depth: usize) -> Option<String> {
        self.step().filter(|()| depth <= MAX_DEPTH && !text.is_empty())?;
        // The two spellings of a key can differ in gender.
        if let Some(translation) = TEXTS
            .get(text)
            .filter(|_| text.starts_with(char::is_lowercase) && !text.contains('{'))
        {
            return Some(translation.clone());
        }
        if let Some(action) = ACTION.find(text)
            && let Some(refusal) = self.phrase(&text[action.end()..], depth + 1)
        {
            return Some(format!("{}{refusal}", action.as_str()));
        }
        // "Deployment logs" is an object, although it fits "{} logs".
        let is_object = OBJECT.is_match(text);
        let mut templates = TEMPLATES.iter().filter(|it| !(is_object && it.english[0].is_empty()));
        templates.find_map(|template| {
            let rest = self.values(template, 0, template.strip_start(text)?, depth)?;
            let start = &template.portuguese[0];
            let is_clause = text.starts_with(char::is_lowercase) && !template.english[0].is_empty();
            Some(if is_clause { uncapitalize(start) } else { start.clone() } + &rest)
        })
    }

    /// Translates `text`, which starts with the value of the slot `index`.
    fn values(&mut self, template: &Template, index: usize, text: &str, depth: usize) -> Option<String> {
        let Some(&slot) = template.slots.get(index) else {
            return Some(String::new());
        };
        let (words, translation) = (template.english[index + 1].as_str(), &template.portuguese[index + 1]);
        let ends = match words {
            _ if index + 1 == template.slots.len() => vec![text.strip_suffix(words)?.len()],
            "" => vec![0],
            _ => text.match_indices(words).map(|(end, _)| end).collect(),
        };
        for end in ends {
            let value = &text[..end];
            let ends_sentence = value.contains(". ") || (value.ends_with('.') && words.starts_with(' '));
            if ends_sentence && slot != Slot::FinalQuote {
                break;
            }
            self.step()?;
            if let Some(rest) = self.values(template, index + 1, &text[end + words.len()..], depth)
                && let Some(value) = self.value(slot, value, depth + 1)
            {
                return Some(format!("{value}{translation}{rest}"));
            }
        }
        None
    }

    fn value(&mut self, slot: Slot, text: &str, depth: usize) -> Option<String> {
        let is_translated = slot == Slot::Own || (slot == Slot::NameOrClause && text.contains(' '));
        if is_translated && let Some(translation) = self.phrase(text, depth) {
            return Some(translation);
        }
        let is_english =
            is_prose(text) || text.contains(": ") || text.split(' ').any(|word| FUNCTION_WORDS.contains(&word));
        (matches!(slot, Slot::Quote | Slot::FinalQuote) || !is_english).then(|| text.to_owned())
    }
}

#[cfg(test)]
mod tests {
    use super::sentences;

    #[test]
    fn reasons_of_diagnosis_are_translated() {
        use opsdeck_diagnosis::{FoldReason, NoRemedyReason, Reason, WithholdReason};
        let mut texts = Reason::ALL.map(Reason::text).to_vec();
        texts.extend(WithholdReason::ALL.map(WithholdReason::text));
        texts.extend(NoRemedyReason::ALL.map(NoRemedyReason::text));
        texts.extend(FoldReason::ALL.map(opsdeck_domain::views::why::link_text));
        for text in texts {
            let english = opsdeck_api::Phrase::from(text).into_sentence();
            assert_ne!(english, sentences(&english));
        }
    }

    #[test]
    fn names_and_masks_stay() {
        assert_eq!(
            sentences("The container memory needs more memory than its limit. Approved by ***."),
            "O contêiner memory precisa de mais memória do que seu limite. Aprovado por ***."
        );
    }

    #[test]
    fn quotes_stay_even_if_known() {
        let quote = "A disk is full. The pod failed.\nThe pod failed.";
        assert_eq!(
            sentences(&format!("Alert Disk: {quote}")),
            format!("Alerta Disk: {quote}")
        );
    }

    #[test]
    fn unknown_text_stays() {
        for text in [
            "",
            ".",
            "é. ü",
            "Create whatever you like.",
            "Deployment logs",
            &"x y z, ".repeat(500),
        ] {
            assert_eq!(sentences(text), text);
        }
    }
}
