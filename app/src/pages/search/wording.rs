//! The words with which the dashboard shows a search result.

use crate::{
    Language,
    components::text::{
        format::{action_label, event_label},
        title::translate_title,
    },
    tr,
};
use leptos::prelude::*;
use opsdeck_api::{
    approval::APPROVALS,
    audit::AUDIT_EVENTS,
    kinds::KindInfo,
    search::{ResultDisplay, SearchResult},
};

/// Sets the `display` of objects that the search has found.
pub fn describe_results(results: &mut [SearchResult], language: Language) {
    in_language(language, || {
        for result in results {
            result.display = Some(display(result));
        }
    });
}

/// Lets [`tr`] translate outside of a page.
pub(super) fn in_language<T>(language: Language, run: impl FnOnce() -> T) -> T {
    Owner::new().with(|| {
        provide_context(language);
        run()
    })
}

fn display(result: &SearchResult) -> ResultDisplay {
    let SearchResult { kind, name, title, .. } = result;
    let label = match kind {
        _ if title == name => name.clone(),
        kind if kind == APPROVALS.kind => action_label(title),
        kind if kind == AUDIT_EVENTS.kind => event_label(title),
        _ => translate_title(title),
    };
    // The name of an audit event means nothing to people.
    let has_name = title != name && kind != AUDIT_EVENTS.kind;
    let state = result.state_label.as_deref().map(tr).unwrap_or_default();
    let mut details = vec![if has_name { name.as_str() } else { "" }, &result.namespace, state];
    details.retain(|text| !text.is_empty());
    ResultDisplay {
        label,
        detail: details.join(" · "),
        category: tr(KindInfo::find(kind).map_or(kind.as_str(), |info| info.label)).to_owned(),
        external: false,
    }
}
