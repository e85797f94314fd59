//! Translates the sentences of responses, so that browsers need not load the texts.
//!
//! Each [`Phrase`] of a response is translated while it is serialized. Reports and fixes have plain
//! strings with their slots beside them, so their handlers call a function of this module first.

mod catalog;

use self::catalog::look_up;
use super::request::ApiRequest;
use bytes::Bytes;
use http::Uri;
use opsdeck_api::{
    Phrase, Phrases, Query,
    approval::ApprovalItem,
    diagnosis::IncidentDiagnosis,
    fix::{Fix, IncidentFixes},
    insight::{InsightItem, QuotedEvidence, RULES_PROVIDER},
    phrases::translating,
    postmortem::PostMortemItem,
};
use opsdeck_app::Language;
use opsdeck_domain::{
    drills::approval::describe_effect,
    fixes::view::{masked, masked_phrase},
    formats::text::shorten,
    incidents::{
        alerts,
        evidence::{measure::NO_DATA, report},
    },
    postmortem::story,
    shares::AnyIncident,
};
use opsdeck_resources::{AIInsight, ApprovalRequest, Issue, Kind, PostMortem};
use opsdeck_store::{
    catalog::{IncidentRow, Indexed, Row, Snapshot},
    json,
};
use serde::Serialize;
use serde_json::Value;

const MAX_SUMMARY_CHARS: usize = 140;

/// Returns the language for which a request to the API asks.
pub(super) fn language_of(uri: &Uri) -> Language {
    let query = uri.query().filter(|query| query.contains("lang="));
    let language = query.and_then(|query| Language::parse(Query::parse(query).first("lang")?));
    language.unwrap_or(Language::English)
}

pub(crate) fn translate(phrase: &Phrase, language: Language) -> String {
    match language {
        Language::English => phrase.to_string(),
        Language::Portuguese => in_portuguese(phrase),
    }
}

/// Takes the values from the masked English text, because the masking recognizes some credentials
/// by the English words before them.
fn in_portuguese(phrase: &Phrase) -> String {
    masked_phrase(phrase).translate(&look_up)
}

impl ApiRequest {
    pub(super) fn language(&self) -> Language {
        let language = self.params.get("lang").and_then(Language::parse);
        language.unwrap_or(Language::English)
    }

    pub(super) fn wants_portuguese(&self) -> bool {
        self.language() == Language::Portuguese
    }

    /// Runs a function that serializes parts of the response, in the language of the request.
    pub(super) fn translated<T>(&self, serialize: impl FnOnce() -> T) -> T {
        if self.wants_portuguese() {
            return translating(in_portuguese, serialize);
        }
        serialize()
    }

    /// Returns the masked JSON of a part of the response, in the language of the request.
    pub(super) fn to_json(&self, value: &impl Serialize) -> Vec<u8> {
        self.translated(|| json::to_masked_bytes(value))
    }

    /// Returns whether the items of this kind differ from the English ones in the catalog.
    pub(super) fn translates(&self, kind: Kind) -> bool {
        self.wants_portuguese() && !matches!(kind, Kind::Runbook | Kind::ApprovalPolicy)
    }

    /// Returns the masked JSON of a list item, in the language of the request.
    pub(super) fn listed_item<K: Indexed>(&self, snapshot: &Snapshot, row: &Row<K>) -> Bytes {
        self.with_incident_of_part(snapshot, row, self.translated_item(snapshot, row))
    }

    /// Like [`Self::listed_item`], for an incident or a share.
    pub(super) fn incident_item(&self, snapshot: &Snapshot, row: IncidentRow<'_>) -> Bytes {
        if !self.wants_portuguese() {
            return row.item().clone();
        }
        let item = self.translated(|| match row {
            IncidentRow::Stored(row) => snapshot.item(&**row.stored(), self.now),
            IncidentRow::Share(row) => snapshot.share_item(&row.object, self.now),
        });
        (self.translate_cause(snapshot, row.incident(), &item)).map_or(item, Into::into)
    }

    fn translated_item<K: Indexed>(&self, snapshot: &Snapshot, row: &Row<K>) -> Bytes {
        if !self.translates(K::KIND) {
            return row.item.clone();
        }
        let item = self.translated(|| snapshot.item(&**row.stored(), self.now));
        let (namespace, name) = (row.namespace(), row.name());
        let completed = match K::KIND {
            Kind::AIInsight => translate_insight(snapshot, &item),
            Kind::ApprovalRequest => translate_drill_effect(snapshot.get(namespace, name), &item),
            Kind::PostMortem => translate_postmortem(snapshot.get(namespace, name), &item),
            _ => None,
        };
        completed.map_or(item, Into::into)
    }

    /// Must follow the redaction. A redacted text has no phrase, so it regains no values.
    pub(super) fn translate_report(&self, report: &mut IncidentDiagnosis, phrases: impl FnOnce() -> Phrases) {
        if !self.wants_portuguese() {
            return;
        }
        let phrases = phrases();
        let mut texts = vec![&mut report.cause];
        texts.extend(report.fix.iter_mut().map(|fix| &mut fix.text));
        for fact in &mut report.evidence {
            texts.push(&mut fact.source);
            // Other facts are quotes from the cluster.
            if phrases.get(&fact.text).has_values() || NO_DATA.contains(&fact.text.as_str()) {
                texts.push(&mut fact.text);
            }
        }
        for clue in &mut report.clues {
            texts.push(&mut clue.source);
            texts.extend(phrases.get(&clue.text).has_values().then_some(&mut clue.text));
        }
        let checks = report.ruled_out.iter_mut().chain(&mut report.inconclusive);
        texts.extend(checks.map(|check| &mut check.text));
        self.translate(texts.into_iter(), &phrases);
        for alert in &mut report.alerts {
            let lines: Vec<_> = alert.summary.split('\n').map(translate_alert_note).collect();
            alert.summary = lines.join("\n");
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
        let remarks = [&mut fix.remarks, &mut fix.further_remarks, &mut fix.routine_remarks];
        texts.extend(remarks.into_iter().flatten().map(|remark| &mut remark.source));
        texts.extend(fix.effects.iter_mut().map(|effect| &mut effect.text));
        let operations = fix.operations.iter_mut().chain(&mut fix.undo_operations);
        texts.extend(operations.map(|operation| &mut operation.title));
        if let Some(gitops) = &mut fix.gitops {
            texts.push(&mut gitops.warning);
            texts.extend(&mut gitops.pull_request_refusal);
        }
        self.translate(texts.into_iter(), &fix.phrases);
    }

    /// The slots of a report are read only here, because the rows of all incidents would need them.
    fn translate_cause(&self, snapshot: &Snapshot, incident: AnyIncident<'_>, item: &[u8]) -> Option<Vec<u8>> {
        let insight = snapshot.unredacted_insight_of(incident);
        if insight.is_none() && incident.stored().is_some() {
            return None;
        }
        let cause = masked(&incident.report(insight, &self.scope()).cause);
        let cause = in_portuguese(&incident.phrases(insight).get(&cause));
        let mut item: Value = serde_json::from_slice(item).ok()?;
        *item.get_mut("causeSummary")? = shorten(&cause, MAX_SUMMARY_CHARS).into();
        Some(json::to_masked_bytes(&item))
    }

    fn translate<'a>(&self, texts: impl Iterator<Item = &'a mut String>, phrases: &Phrases) {
        if self.wants_portuguese() {
            texts.for_each(|text| *text = in_portuguese(&phrases.get(text)));
        }
    }
}

/// Translates a line that Opsdeck adds to the words of an alert's sender.
fn translate_alert_note(line: &str) -> String {
    if alerts::notes::ALL.contains(&line) {
        return in_portuguese(&line.into());
    }
    line.to_owned()
}

/// Translates the status of an insight that repeats the report of the rules.
fn translate_insight(snapshot: &Snapshot, item: &[u8]) -> Option<Vec<u8>> {
    let mut item: InsightItem = serde_json::from_slice(item).ok()?;
    if item.provider != RULES_PROVIDER {
        // Only the analysis of an investigation is a text of Opsdeck.
        item.analysis = look_up(&item.analysis)?;
        return Some(json::to_masked_bytes(&item));
    }
    let issue = snapshot.table::<Issue>().get(&item.namespace, &item.issue_ref)?;
    let insight = snapshot.table::<AIInsight>().get(&item.namespace, &item.name)?;
    let phrases = report::phrases(issue.stored(), Some(&**insight.stored()));
    let translate = |text: &str| in_portuguese(&phrases.get(text));
    let translate_analysis = |analysis: &str| {
        let (conclusion, facts) = QuotedEvidence::split(analysis);
        let mut parts = Vec::new();
        if !conclusion.is_empty() {
            parts.push(translate(&conclusion));
        }
        for fact in facts {
            let source = translate(&fact.source);
            parts.push(QuotedEvidence { source, ..fact }.to_string());
        }
        parts.join("\n\n")
    };
    item.analysis = translate_analysis(&item.analysis);
    // This one has no conclusion before its facts.
    item.log_analysis = translate_analysis(&format!("\n\n{}", item.log_analysis));
    for recommendation in &mut item.recommendations {
        // The later lines are a command.
        let end = recommendation.find('\n').unwrap_or(recommendation.len());
        *recommendation = translate(&recommendation[..end]) + &recommendation[end..];
    }
    for action in &mut item.suggested_actions {
        (action.name, action.description) = (translate(&action.name), translate(&action.description));
    }
    Some(json::to_masked_bytes(&item))
}

/// In the catalog, only the request of a drill has an effect.
fn translate_drill_effect(request: Option<&ApprovalRequest>, item: &[u8]) -> Option<Vec<u8>> {
    let (_, text) = describe_effect(request?)?;
    let mut item: ApprovalItem = serde_json::from_slice(item).ok()?;
    item.effects.first_mut()?.text = in_portuguese(&text);
    Some(json::to_masked_bytes(&item))
}

fn translate_postmortem(postmortem: Option<&PostMortem>, item: &[u8]) -> Option<Vec<u8>> {
    let mut item: PostMortemItem = serde_json::from_slice(item).ok()?;
    story::translate_item(postmortem?, &mut item, &in_portuguese);
    Some(json::to_masked_bytes(&item))
}
