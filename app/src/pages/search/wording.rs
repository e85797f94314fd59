//! The words with which the dashboard shows a search result.

use super::destinations::normalize;
use crate::{
    Language,
    base::client::convert,
    components::text::{
        format::{action_label, event_label},
        title::{headline, translate_title},
    },
    pages::kinds::incidents,
    tr,
};
use leptos::prelude::*;
use opsdeck_api::{
    approval::APPROVALS,
    audit::AUDIT_EVENTS,
    incident::{INCIDENTS, IncidentItem},
    kinds::KindInfo,
    remediation::{REMEDIATIONS, RemediationItem},
    search::{ResultDisplay, SearchResult},
};
use serde_json::Value;

/// The label of a result, and its details.
type Words = (String, [String; 3]);

/// Returns the words for an object that the search has found. `item` is the list item of an
/// incident or a fix.
pub fn describe_result(result: &SearchResult, item: &Value, language: Language) -> ResultDisplay {
    let kind = result.kind.as_str();
    in_language(language, || {
        let own = match kind {
            kind if kind == INCIDENTS.kind => convert(item).ok().and_then(|item| own_incident(&item)),
            kind if kind == REMEDIATIONS.kind => convert(item).ok().and_then(|item| own_fix(result, item)),
            _ => None,
        };
        let (label, details) = own.unwrap_or_else(|| named_object(result));
        ResultDisplay {
            label,
            detail: Vec::from_iter(details.into_iter().filter(|text| !text.is_empty())).join(" · "),
            category: tr(KindInfo::find(kind).map_or(kind, |info| info.label)).to_owned(),
            external: false,
        }
    })
}

/// Returns the translation of a text in lower case, with and without its accents.
pub fn searched_translation(text: &str, language: Language) -> Option<String> {
    let translation = language.translation(text)?;
    Some(format!("{} {}", translation.to_lowercase(), normalize(translation)))
}

/// Lets [`tr`] translate outside of a page.
pub(super) fn in_language<T>(language: Language, run: impl FnOnce() -> T) -> T {
    Owner::new().with(|| {
        provide_context(language);
        run()
    })
}

/// The names of Opsdeck's own incidents and fixes are generated, so they go by their rows.
fn own_incident(item: &IncidentItem) -> Option<Words> {
    if incidents::is_rated(item) {
        return None;
    }
    let state = incidents::state(item).text().to_owned();
    Some((
        headline(item),
        [item.number().unwrap_or_default(), incidents::place(item), state],
    ))
}

fn own_fix(result: &SearchResult, item: RemediationItem) -> Option<Words> {
    let incident = translate_title(&item.issue_title.unwrap_or_default());
    Some((item.title?.to_string(), [incident, item.namespace, state(result)]))
}

fn named_object(result: &SearchResult) -> Words {
    let SearchResult { kind, name, title, .. } = result;
    let label = match kind {
        _ if title == name => name.clone(),
        kind if kind == APPROVALS.kind => action_label(title),
        kind if kind == AUDIT_EVENTS.kind => event_label(title),
        _ => translate_title(title),
    };
    // The name of an audit event means nothing to people.
    let has_name = title != name && kind != AUDIT_EVENTS.kind;
    let name = if has_name { name.clone() } else { String::new() };
    (label, [name, result.namespace.clone(), state(result)])
}

fn state(result: &SearchResult) -> String {
    result.state_label.as_deref().map(tr).unwrap_or_default().to_owned()
}
