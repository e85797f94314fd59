//! Translates diagnoses and fixes. The server does that, so that browsers need not load the texts.

use super::request::ApiRequest;
use opsdeck_api::{
    Phrases, StringMap,
    change::ChangeItem,
    diagnosis::IncidentDiagnosis,
    fix::{Fix, IncidentFixes},
};
use opsdeck_app::Language;
use std::sync::LazyLock;

/// The keys have a capital first letter, because a phrase can start a sentence or continue one.
static PORTUGUESE: LazyLock<StringMap> = LazyLock::new(|| {
    serde_json::from_str(include_str!("../../locales/pt-BR.json")).expect("the translations are valid JSON")
});

impl ApiRequest {
    /// Must follow the redaction. A redacted text has no phrase, and stays English.
    pub(super) fn translate_report(&self, report: &mut IncidentDiagnosis, phrases: impl FnOnce() -> Phrases) {
        if !self.wants_portuguese() {
            return;
        }
        let phrases = phrases();
        let mut texts = vec![&mut report.cause];
        texts.extend(report.fix.iter_mut().map(|fix| &mut fix.text));
        texts.extend(report.changes.iter_mut().map(|change| &mut change.summary));
        for fact in &mut report.evidence {
            texts.push(&mut fact.source);
            // A fact without values is a quote from the cluster.
            texts.extend(phrases.get(&fact.text).has_values().then_some(&mut fact.text));
        }
        self.translate(texts.into_iter(), &phrases);
    }

    pub(super) fn translate_changes(&self, changes: &mut [ChangeItem]) {
        if self.wants_portuguese() {
            for change in changes {
                change.summary = change.summary.translate(&portuguese).into();
            }
        }
    }

    pub(super) fn translate_fixes(&self, fixes: &mut IncidentFixes) {
        self.translate(fixes.notice.iter_mut(), &fixes.phrases);
        fixes.items.iter_mut().for_each(|fix| self.translate_fix(fix));
    }

    pub(super) fn translate_fix(&self, fix: &mut Fix) {
        let mut texts = vec![&mut fix.title, &mut fix.reason, &mut fix.message, &mut fix.undo];
        texts.extend(fix.availability.iter_mut().chain(&mut fix.history));
        texts.extend(fix.success.iter_mut().chain(&mut fix.warnings));
        let operations = fix.operations.iter_mut().chain(&mut fix.undo_operations);
        texts.extend(operations.map(|operation| &mut operation.title));
        if let Some(gitops) = &mut fix.gitops {
            texts.push(&mut gitops.warning);
            texts.extend(&mut gitops.pull_request_refusal);
        }
        self.translate(texts.into_iter(), &fix.phrases);
    }

    fn wants_portuguese(&self) -> bool {
        self.params.get("lang").and_then(Language::parse) == Some(Language::Portuguese)
    }

    fn translate<'a>(&self, texts: impl Iterator<Item = &'a mut String>, phrases: &Phrases) {
        if self.wants_portuguese() {
            texts.for_each(|text| *text = phrases.get(text).translate(&portuguese));
        }
    }
}

fn portuguese(template: &str) -> Option<String> {
    let mut key = template.to_owned();
    key.get_mut(..1)?.make_ascii_uppercase();
    let translation = PORTUGUESE.get(&key).map(String::as_str);
    let translation = translation.or_else(|| Language::Portuguese.translation(&key));
    // The dashboard has the names of signals with a small letter.
    let translation = translation.or_else(|| Language::Portuguese.translation(template))?;
    if key == template {
        return Some(translation.to_owned());
    }
    let mut letters = translation.chars();
    Some(letters.next()?.to_lowercase().chain(letters).collect())
}
