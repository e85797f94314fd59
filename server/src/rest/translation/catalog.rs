//! The Portuguese text for each template.

use opsdeck_api::StringMap;
use opsdeck_app::Language;
use opsdeck_diagnosis::log_translations;
use std::sync::LazyLock;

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

/// Returns the translation of a template, with `{}` for each value.
pub(super) fn look_up(template: &str) -> Option<String> {
    // The two spellings of a key can differ in gender.
    if let Some(translation) = TEXTS.get(template) {
        return Some(translation.clone());
    }
    let mut key = template.to_owned();
    key.get_mut(..1)?.make_ascii_uppercase();
    TEXTS.get(&key).map(|translation| uncapitalize(translation))
}

/// Keeps abbreviations, such as DNS, and names, such as ConfigMap.
fn uncapitalize(text: &str) -> String {
    let mut letters = text.chars();
    let first = letters.next();
    let mut rest_of_word = letters.clone().take_while(|letter| letter.is_alphabetic());
    if rest_of_word.any(char::is_uppercase) {
        return text.to_owned();
    }
    first.into_iter().flat_map(char::to_lowercase).chain(letters).collect()
}

#[cfg(test)]
mod tests {
    use super::look_up;
    use opsdeck_diagnosis::{FoldReason, NoRemedyReason, Reason, WithholdReason};

    #[test]
    fn reasons_of_diagnosis_are_translated() {
        let mut texts = Reason::ALL.map(Reason::text).to_vec();
        texts.extend(WithholdReason::ALL.map(WithholdReason::text));
        texts.extend(NoRemedyReason::ALL.map(NoRemedyReason::text));
        texts.extend(FoldReason::ALL.map(opsdeck_domain::views::why::link_text));
        texts.retain(|text| look_up(text).is_none());
        assert!(texts.is_empty(), "{texts:#?}");
    }

    #[test]
    fn sentence_with_its_values_is_unknown() {
        assert!(look_up("The container {} needs more memory than its node has left.").is_some());
        assert_eq!(
            look_up("The container api needs more memory than its node has left."),
            None
        );
    }
}
