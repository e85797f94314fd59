//! The reason why a sign-in through the OpenID provider has failed.

use crate::{base::client::visible, components::text::format::capitalize, tr, tr_format, view};
use leptos::prelude::*;

/// The server provides the failure as context, and the sign-in page explains it. The page is not
/// hydrated, because its URL is that of the callback.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum ProviderFailure {
    /// The provider does not respond, or refuses the settings of this server.
    Unavailable,
    /// The sign-in is too old, was used before, or was started in another browser.
    InvalidState,
    /// The session has expired, and the provider does not renew it without a new sign-in.
    SessionEnded,
    /// The provider has returned this error, or its token is not valid for this reason.
    Refused(String),
    /// None of the person's groups has a role.
    NoRole {
        name: String,
        groups: Vec<String>,
        /// The provider has left out the groups.
        has_too_many_groups: bool,
        /// The value of `--oidc-contact`.
        contact: Option<String>,
    },
}

impl ProviderFailure {
    pub(crate) fn view(&self, provider: &str) -> AnyView {
        let (title, details) = match self {
            Self::SessionEnded => {
                return view! { <p class="notice" role="status">{tr("Your session has expired. Sign in again.")}</p> };
            }
            Self::Unavailable => (
                tr_format!("Sign-in with {} is unavailable.", provider),
                view! { <p>{tr("Try again in a moment, or sign in with an API key. Admins find the cause in the log and under Settings → Access.")}</p> },
            ),
            Self::InvalidState => (
                tr("This sign-in is no longer valid.").to_owned(),
                view! { <p>{tr("It took too long, was already used, or was started in another browser. Sign in again.")}</p> },
            ),
            Self::Refused(reason) => (
                tr_format!("The sign-in with {} has failed.", provider),
                view! { <p>{capitalize(&visible(tr(reason)))}</p> },
            ),
            Self::NoRole {
                name,
                groups,
                has_too_many_groups,
                contact,
            } => {
                let contact = contact.as_deref().unwrap_or(tr("the administrator of Opsdeck"));
                (
                    tr_format!("{} has no role in Opsdeck.", name),
                    view! {
                        {received_groups(provider, groups, *has_too_many_groups)}
                        <p>{tr_format!("Ask {} for access.", contact)}</p>
                    },
                )
            }
        };
        view! { <div class="notice bad" role="alert"><p><b>{title}</b></p> {details}</div> }
    }
}

fn received_groups(provider: &str, groups: &[String], are_left_out: bool) -> AnyView {
    if are_left_out {
        let text = tr_format!("{} sent no groups, because you are a member of too many.", provider);
        return view! { <p>{text}</p> };
    }
    if groups.is_empty() {
        return view! { <p>{tr_format!("{} sent no groups.", provider)}</p> };
    }
    let groups = groups
        .iter()
        .map(|group| view! { <li class="mono">{visible(group)}</li> });
    view! {
        <p>{tr_format!("{} sent these groups:", provider)}</p>
        <ul class="received">{groups.collect_view()}</ul>
    }
}
