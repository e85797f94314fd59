//! Translates diagnoses and fixes. The server does that, so that browsers need not load the texts.

use super::request::ApiRequest;
use opsdeck_api::{
    Phrases, StringMap,
    change::ChangeItem,
    diagnosis::IncidentDiagnosis,
    fix::{Fix, IncidentFixes},
};
use opsdeck_app::Language;
use opsdeck_domain::{
    fixes::{outline, view::masked},
    incidents::report,
    redaction,
    text::shorten,
};
use opsdeck_resources::{AIInsight, Issue, Kind, RemediationPlan};
use opsdeck_store::{catalog::Snapshot, json};
use serde_json::Value;
use std::sync::LazyLock;

const MAX_SUMMARY_CHARS: usize = 140;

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

    /// Translates the masked JSON of an incident or a plan. None if it stays as it is.
    pub(super) fn translate_item(&self, kind: Kind, snapshot: &Snapshot, item: &[u8]) -> Option<Vec<u8>> {
        if !self.translates(kind) {
            return None;
        }
        let mut item: Value = serde_json::from_slice(item).ok()?;
        let (namespace, name) = (item["namespace"].as_str()?, item["name"].as_str()?);
        if kind == Kind::Issue {
            let cause = self.translated_cause(snapshot, namespace, name)?;
            *item.get_mut("causeSummary")? = shorten(&cause, MAX_SUMMARY_CHARS).into();
        } else {
            let phrases = plan_phrases(snapshot.table::<RemediationPlan>().get(namespace, name)?.stored())?;
            let steps = (0..item["evidence"].as_array().map_or(0, Vec::len)).map(|at| format!("/evidence/{at}/data"));
            for pointer in steps.chain(["/title", "/strategy", "/result"].map(String::from)) {
                if let Some(Value::String(text)) = item.pointer_mut(&pointer) {
                    *text = phrases.get(text).translate(&portuguese);
                }
            }
        }
        Some(json::to_masked_bytes(&item))
    }

    pub(super) fn translates(&self, kind: Kind) -> bool {
        matches!(kind, Kind::Issue | Kind::RemediationPlan) && self.wants_portuguese()
    }

    fn translated_cause(&self, snapshot: &Snapshot, namespace: &str, name: &str) -> Option<String> {
        let issue = snapshot.table::<Issue>().get(namespace, name)?.stored();
        let insight = snapshot
            .table::<AIInsight>()
            .get(namespace, &report::insight_name(issue))?;
        let insight = Some(&**insight.stored());
        let cause = masked(&redaction::report(issue, insight, &self.scope()).cause);
        report::phrases(issue, insight).get(&cause).try_translate(&portuguese)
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

fn plan_phrases(plan: &RemediationPlan) -> Option<Phrases> {
    let record = outline(plan)?;
    let mut phrases = record.proposal.phrases.clone();
    phrases.merge(&record.phrases);
    for execution in record.change.iter().chain(&record.undo) {
        phrases.merge(&execution.fix.phrases);
    }
    Some(phrases)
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
