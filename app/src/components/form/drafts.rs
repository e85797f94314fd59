//! Text that the user typed into forms but did not send. The browser keeps it for this tab, so that
//! it survives a reload, a lost connection and an expired session.

use super::{FormState, ObjectRef, escape_html};
use crate::{Submission, components::text::copy::copy_button, tr, view};
use leptos::{html, prelude::*};
use opsdeck_api::StringMap;
use std::collections::BTreeMap;
use wasm_bindgen::JsCast as _;
use web_sys::HtmlInputElement;

/// Field values by API path and field name.
#[derive(Clone, Copy, Debug)]
pub(super) struct Drafts(RwSignal<BTreeMap<String, StringMap>>);

// === impl Drafts ===

impl Drafts {
    /// Starts with the values of a form that failed without JavaScript.
    pub(super) fn new(failed: Option<&Submission>) -> Self {
        let mut texts = BTreeMap::new();
        texts.extend(failed.map(|failed| (failed.path.clone(), failed.values.clone())));
        let drafts = Self(RwSignal::new(texts));
        #[cfg(not(feature = "ssr"))]
        drafts.persist();
        drafts
    }

    pub(super) fn get_untracked(self, path: &str) -> Option<StringMap> {
        self.0.with_untracked(|drafts| drafts.get(path).cloned())
    }

    pub(super) fn value_untracked(self, path: &str, name: &str) -> Option<String> {
        self.0.with_untracked(|drafts| drafts.get(path)?.get(name).cloned())
    }

    pub(super) fn has_text(self, path: &str) -> bool {
        self.0.with(|drafts| drafts.get(path).is_some_and(has_text))
    }

    pub(super) fn set(self, path: &str, name: &str, value: String) {
        self.0.update(|drafts| {
            drafts
                .entry(path.to_owned())
                .or_default()
                .insert(name.to_owned(), value);
        });
    }

    pub(super) fn remove(self, path: &str) {
        self.0.update(|drafts| drop(drafts.remove(path)));
    }

    pub(super) fn clear(self) {
        self.0.update(BTreeMap::clear);
    }

    /// Writes changes of the draft to the field inside `label`. `rendered` is the value in the
    /// HTML.
    pub(super) fn sync(
        self,
        label: NodeRef<html::Label>,
        path: String,
        name: &'static str,
        default: String,
        rendered: String,
    ) {
        Effect::new(move |is_synced: Option<bool>| {
            let draft = self.0.with(|drafts| drafts.get(&path)?.get(name).cloned());
            let Some(control) = label.get().and_then(|label| label.control()) else {
                return false;
            };
            // A textarea has the same property.
            let control: HtmlInputElement = control.unchecked_into();
            let typed = control.value();
            if is_synced != Some(true) && typed != rendered {
                // The user typed before the script was loaded.
                self.set(&path, name, typed);
                return true;
            }
            let value = draft.as_ref().unwrap_or(&default);
            if typed != *value {
                control.set_value(value);
            }
            true
        });
    }

    /// Loads the drafts of this user from the session storage, and saves all changes.
    #[cfg(not(feature = "ssr"))]
    fn persist(self) {
        let user = expect_context::<crate::PageContext>().session.unwrap_or_default();
        // Two people can have the same name, and a key keeps its name when it is replaced.
        let owner = if user.person.is_some() {
            user.key_id
        } else {
            user.identity
        };
        let key = format!("opsdeck_drafts {} {owner}", super::href(""));
        Effect::new(move |is_loaded: Option<bool>| {
            let drafts = self.0.get();
            let Ok(Some(storage)) = window().session_storage() else {
                return false;
            };
            if is_loaded.is_some() {
                // Without storage, the drafts last as long as the page.
                let _ = storage.set_item(&key, &serde_json::json!(drafts).to_string());
            } else if let Ok(Some(text)) = storage.get_item(&key) {
                let mut saved: BTreeMap<String, StringMap> = serde_json::from_str(&text).unwrap_or_default();
                saved.extend(drafts);
                self.0.set(saved);
            }
            true
        });
    }
}

/// Returns the label of a field for free text.
fn text_label(name: &str) -> Option<&'static str> {
    match name {
        "reason" => Some(tr("Reason")),
        "resolution" => Some(tr("Resolution")),
        "notes" => Some(tr("Notes")),
        "runbook" => Some(tr("Runbook")),
        "proposal" => Some(tr("Proposal")),
        "note" => Some(tr("Note")),
        "text" => Some(tr("Comment")),
        "comments" => Some(tr("Comments")),
        "overrideRootCause" | "rootCause" => Some(tr("Root cause")),
        "summary" => Some(tr("Summary")),
        "impact" => Some(tr("Impact")),
        "lessonsLearned" => Some(tr("Lessons learned")),
        "preventionActions" => Some(tr("Follow-ups")),
        _ => None,
    }
}

fn has_text(draft: &StringMap) -> bool {
    draft
        .iter()
        .any(|(name, text)| text_label(name).is_some() && !text.is_empty())
}

/// Renders drafts whose operation is no longer offered, for example because another user has
/// decided.
pub(crate) fn unsent_drafts(object: ObjectRef, offered: Vec<&'static str>) -> AnyView {
    let state = expect_context::<FormState>();
    let page = object.page();
    let unsent = move || {
        let drafts = state.drafts.0.get().into_iter();
        let unsent = drafts.filter(|(path, draft)| {
            let verb = object.verb_of(path);
            verb.is_some_and(|verb| !offered.contains(&verb)) && has_text(draft) && !state.is_sending(path)
        });
        let views = unsent.map(|(path, draft)| {
            let title = match object.verb_of(&path) {
                Some("approve") => tr("your approval"),
                Some("reject") => tr("your rejection"),
                Some("resolve") => tr("your resolution"),
                Some("review" | "close") => tr("your review"),
                Some("comment") => tr("your comment"),
                Some("feedback") => tr("your feedback"),
                _ => tr("your text"),
            };
            view! {
                <section class="unsent">
                    <h3>{tr("Not sent: ")} {title}</h3>
                    {draft_texts(draft)}
                    <a
                        class="btn"
                        href=page.clone()
                        rel="external"
                        on:click=move |event| {
                            event.prevent_default();
                            state.drafts.remove(&path);
                        }
                    >
                        {tr("Dismiss")}
                    </a>
                </section>
            }
        });
        views.collect_view()
    };
    unsent.into_any()
}

/// Renders the texts of a draft, to be copied.
pub(crate) fn draft_texts(draft: StringMap) -> AnyView {
    let texts = draft.into_iter().filter(|(_, text)| !text.is_empty());
    let texts = texts.filter_map(|(name, text)| {
        let label = text_label(&name)?;
        Some(view! {
            <label>{label} <textarea readonly rows="3" inner_html=escape_html(&text)></textarea></label>
            {copy_button(tr("Copy"), move || text.clone())}
        })
    });
    texts.collect_view().into_any()
}
