//! Typed text whose form is gone, for example because another user has decided.

use super::{ObjectRef, escape_html, refused_by_server};
use crate::{Submission, components::text::copy::copy_button, tr, view};
use leptos::prelude::*;

/// Renders the place for the texts of an object's operations that are not `offered` any more.
/// `app/js/unsent.js` fills it from the drafts. Without JavaScript, a refused form has the text.
pub(crate) fn unsent_drafts(object: &ObjectRef, offered: &[&str]) -> AnyView {
    let is_gone = |it: &Submission| object.verb_of(&it.path).is_some_and(|verb| !offered.contains(&verb));
    let refused = refused_by_server().filter(is_gone);
    let section = refused.as_ref().and_then(unsent_texts).map(|texts| {
        view! {
            <section class="unsent">
                <h3>{tr("Not sent: ")} {tr("your text")}</h3>
                {texts}
                <a class="btn" href=object.page() rel="external">{tr("Dismiss")}</a>
            </section>
        }
    });
    view! { {section} <div class="unsent-drafts" data-paths=object.path("*")></div> }
}

/// Renders the free texts of a refused form, to be copied. None if it has none.
pub(crate) fn unsent_texts(submission: &Submission) -> Option<AnyView> {
    let texts = submission.labels.iter().filter_map(|(name, label)| {
        let text = submission.values.get(name).filter(|text| !text.is_empty())?.clone();
        Some(view! {
            <label>{tr(label).to_owned()} <textarea readonly rows="3" inner_html=escape_html(&text)></textarea></label>
            {copy_button(tr("Copy"), move || text.clone())}
        })
    });
    let texts: Vec<_> = texts.collect();
    (!texts.is_empty()).then(|| texts.into_any())
}
