//! Translates the sentences of responses, so that browsers need not load the texts.
//!
//! Handlers translate the texts whose records know the places of the values. A layer recognizes the
//! others in the finished response.

mod catalog;
mod fields;

use self::catalog::{look_up, sentences};
use super::{request::ApiRequest, route::PREFIX};
use crate::{
    auth::authentication::AuthResult,
    http::load_limits::{Team, is_costly_to_parse},
    state::AppState,
};
use axum::{
    body::{HttpBody as _, to_bytes},
    extract::{Request, State},
    middleware::Next,
    response::Response,
};
use http::{Uri, header};
use opsdeck_api::{
    Phrase, Phrases, Query,
    change::ChangeItem,
    diagnosis::IncidentDiagnosis,
    fix::{Fix, IncidentFixes},
    history::IncidentEvent,
};
use opsdeck_app::Language;
use opsdeck_domain::{
    fixes::{
        outline,
        view::{masked, masked_phrase},
    },
    formats::text::shorten,
    history::wording,
    incidents::{redaction, report},
    postmortem::story,
};
use opsdeck_resources::{AIInsight, Issue, Kind, PostMortem, RemediationPlan};
use opsdeck_store::{catalog::Snapshot, json};
use serde_json::Value;

const MAX_SUMMARY_CHARS: usize = 140;

/// Returns the language for which a request to the API asks.
pub(super) fn language_of(uri: &Uri) -> Language {
    let query = uri.query().filter(|query| query.contains("lang="));
    let language = query.and_then(|query| Language::parse(Query::parse(query).first("lang")?));
    language.unwrap_or(Language::English)
}

/// Returns a phrase in a language. Its values are those of the masked English text, because the
/// masking recognizes some credentials by the English words before them.
pub(crate) fn translate(phrase: &Phrase, language: Language) -> String {
    if language == Language::English {
        return phrase.to_string();
    }
    let phrase = masked_phrase(phrase);
    phrase.try_translate(&look_up).unwrap_or_else(|| sentences(&phrase))
}

/// Translates a JSON response if the query has `lang=pt-BR`. It is masked and redacted already.
pub(super) async fn translate_response(State(app): State<AppState>, request: Request, next: Next) -> Response {
    let auth = request.extensions().get::<AuthResult>().cloned().unwrap_or_default();
    let uri = request.uri().clone();
    let response = next.run(request).await;
    // Exports and event streams have no known size. A streamed list translates its own items.
    let has_size = response.body().size_hint().exact().is_some();
    if language_of(&uri) == Language::English || !response.status().is_success() || !has_size {
        return response;
    }
    let (mut parts, body) = response.into_parts();
    let english = to_bytes(body, usize::MAX).await.unwrap_or_default();
    let mut thread = None;
    if let Ok(caller) = auth.caller()
        && is_costly_to_parse(&english)
    {
        thread = app.load_limits.threads.acquire(&Team::of(caller)).await;
        if thread.is_none() {
            return Response::from_parts(parts, english.into());
        }
    }
    let bytes = english.clone();
    let translation = tokio::task::spawn_blocking(move || {
        let _thread = thread;
        let mut body: Value = serde_json::from_slice(&bytes).ok()?;
        let path = Vec::from_iter(uri.path().strip_prefix(PREFIX)?.split('/').skip(1));
        fields::translate_response(&path, &mut body);
        Some(json::to_bytes(&body))
    });
    parts.headers.remove(header::CONTENT_LENGTH);
    let body = translation.await.ok().flatten().map_or(english, Into::into);
    Response::from_parts(parts, body.into())
}

impl ApiRequest {
    /// Must follow the redaction. A redacted text has no phrase, so it regains no values.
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
        for clue in &mut report.clues {
            texts.push(&mut clue.source);
            texts.extend(phrases.get(&clue.text).has_values().then_some(&mut clue.text));
        }
        texts.extend(
            report
                .ruled_out
                .iter_mut()
                .chain(&mut report.inconclusive)
                .map(|check| &mut check.text),
        );
        self.translate(texts.into_iter(), &phrases);
    }

    pub(super) fn translate_changes(&self, changes: &mut [ChangeItem]) {
        if self.wants_portuguese() {
            for change in changes {
                change.summary = change.summary.translate(&look_up).into();
                if let Some(failure) = &mut change.failed_before {
                    failure.text = failure.text.translate(&look_up).into();
                }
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

    pub(super) fn translate_events(&self, events: &mut [IncidentEvent]) {
        if self.wants_portuguese() {
            events
                .iter_mut()
                .for_each(|event| wording::translate(event, &in_portuguese));
        }
    }

    /// Translates the masked JSON of an incident, a plan or a post-mortem. None if it stays as it is.
    pub(super) fn translate_item(&self, kind: Kind, snapshot: &Snapshot, item: &[u8]) -> Option<Vec<u8>> {
        if !self.translates(kind) {
            return None;
        }
        let mut item: Value = serde_json::from_slice(item).ok()?;
        let (namespace, name) = (item["namespace"].as_str()?, item["name"].as_str()?);
        if kind == Kind::Issue {
            let cause = self.translated_cause(snapshot, namespace, name)?;
            *item.get_mut("causeSummary")? = shorten(&cause, MAX_SUMMARY_CHARS).into();
        } else if kind == Kind::PostMortem {
            let postmortem = snapshot.get::<PostMortem>(namespace, name)?;
            let mut item = serde_json::from_value(item).ok()?;
            story::translate_item(postmortem, &mut item, &in_portuguese);
            return Some(json::to_masked_bytes(&item));
        } else {
            let phrases = plan_phrases(snapshot.table::<RemediationPlan>().get(namespace, name)?.stored())?;
            let steps = (0..item["evidence"].as_array().map_or(0, Vec::len)).map(|at| format!("/evidence/{at}/data"));
            for pointer in steps.chain(["/title", "/strategy", "/result"].map(String::from)) {
                if let Some(Value::String(text)) = item.pointer_mut(&pointer) {
                    *text = translate(&phrases.get(text), Language::Portuguese);
                }
            }
        }
        Some(json::to_masked_bytes(&item))
    }

    pub(super) fn translates(&self, kind: Kind) -> bool {
        matches!(kind, Kind::Issue | Kind::RemediationPlan | Kind::PostMortem) && self.wants_portuguese()
    }

    fn translated_cause(&self, snapshot: &Snapshot, namespace: &str, name: &str) -> Option<String> {
        let issue = snapshot.table::<Issue>().get(namespace, name)?.stored();
        let insight = snapshot
            .table::<AIInsight>()
            .get(namespace, &report::insight_name(issue))?;
        let insight = Some(&**insight.stored());
        let cause = masked(&redaction::report(issue, insight, &self.scope()).cause);
        let translation = report::phrases(issue, insight).get(&cause).try_translate(&look_up);
        translation.or_else(|| Some(sentences(&cause)).filter(|text| *text != cause))
    }

    /// Translates an item of a streamed list, as the layer does for other responses.
    pub(super) fn translate_listed(&self, item: &mut Value) {
        if self.wants_portuguese() {
            fields::translate_item(&self.path_segments(), item);
        }
    }

    pub(super) fn language(&self) -> Language {
        self.params
            .get("lang")
            .and_then(Language::parse)
            .unwrap_or(Language::English)
    }

    pub(super) fn wants_portuguese(&self) -> bool {
        self.language() == Language::Portuguese
    }

    pub(super) fn translate_phrases<'a>(&self, phrases: impl IntoIterator<Item = &'a mut Phrase>) {
        for phrase in phrases {
            *phrase = translate(phrase, self.language()).into();
        }
    }

    fn translate<'a>(&self, texts: impl Iterator<Item = &'a mut String>, phrases: &Phrases) {
        if self.wants_portuguese() {
            texts.for_each(|text| *text = translate(&phrases.get(text), Language::Portuguese));
        }
    }
}

fn in_portuguese(phrase: &Phrase) -> String {
    let translation = phrase
        .try_translate(&look_up)
        .or_else(|| Some(fields::title(phrase)).filter(|text| phrase != text));
    translation.unwrap_or_else(|| sentences(phrase))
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
