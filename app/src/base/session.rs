//! The signed-in user.

use crate::base::client::ApiError;
use opsdeck_api::whoami::WhoAmI;

#[cfg(feature = "ssr")]
use {crate::base::client::ServerApi, opsdeck_api::Single};

/// Response of `/whoami`. Pages show the sign-in form if it is a 401 error.
pub type Session = Result<WhoAmI, ApiError>;

/// Loads the session for a page. The server does this before it renders the page.
#[cfg(feature = "ssr")]
pub async fn session(api: &ServerApi) -> Session {
    let response: Single<WhoAmI> = api.get("/whoami").await?;
    Ok(response.spec)
}

/// Reloads the page if another user has signed in, in another tab.
///
/// Reloads once per user: if the page still belongs to another key than its event stream, another
/// application on this host has set a session cookie for some of the paths.
#[cfg(not(feature = "ssr"))]
pub(crate) fn reload_for_new_user(page_key_id: &str, stream_key_id: &str) {
    use leptos::prelude::window;

    const RELOADED_FOR: &str = "opsdeck_reloaded_for";

    if page_key_id == stream_key_id {
        if let Ok(Some(storage)) = window().session_storage() {
            let _ = storage.remove_item(RELOADED_FOR);
        }
    } else if remember(RELOADED_FOR, stream_key_id) {
        let _ = window().location().reload();
    }
}

/// Asks `app/js/session.js` to load the page again, which renews the session of a person. Returns
/// false if the sign-in form must be shown instead.
///
/// Each session gets one attempt, so that a server that renders pages but refuses API requests
/// causes no loop.
#[cfg(not(feature = "ssr"))]
pub(crate) fn renew(user: &WhoAmI) -> bool {
    use std::sync::OnceLock;

    const RENEWED: &str = "opsdeck_renewed_session";
    static IS_RENEWING: OnceLock<bool> = OnceLock::new();

    *IS_RENEWING.get_or_init(|| {
        let expires_at = user.person.as_ref().and(user.expires_at.as_ref());
        expires_at.is_some_and(|at| remember(RENEWED, at))
            && web_sys::Event::new("opsdeck-renew-session")
                .is_ok_and(|event| leptos::prelude::window().dispatch_event(&event).is_ok())
    })
}

/// Stores a value for this tab. Returns false if it was stored before, or cannot be stored.
#[cfg(not(feature = "ssr"))]
fn remember(name: &str, value: &str) -> bool {
    let Ok(Some(storage)) = leptos::prelude::window().session_storage() else {
        return false;
    };
    storage.get_item(name).ok().flatten().as_deref() != Some(value) && storage.set_item(name, value).is_ok()
}

/// Signs in with the API key that the upstream dashboard left in local storage, and removes the
/// key.
#[cfg(not(feature = "ssr"))]
pub(crate) fn adopt_upstream_key(session: leptos::prelude::RwSignal<Session>) {
    use crate::base::client::Api;
    use leptos::prelude::{Effect, WithUntracked as _, window};

    const UPSTREAM_KEY: &str = "chatcli_api_key";

    let api = Api::current();
    Effect::new(move || {
        let Ok(Some(storage)) = window().local_storage() else {
            return;
        };
        let Ok(Some(key)) = storage.get_item(UPSTREAM_KEY) else {
            return;
        };
        let _ = storage.remove_item(UPSTREAM_KEY);
        if session.with_untracked(|session| session.as_ref().is_err_and(|error| error.status == 401)) {
            let api = api.clone();
            leptos::task::spawn_local(async move {
                if api.sign_in(&key, false).await.is_ok() {
                    let _ = window().location().reload();
                }
            });
        }
    });
}
