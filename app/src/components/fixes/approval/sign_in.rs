//! The rule of a policy that only signed-in people approve.

use crate::{PageContext, Session, tr, view};
use leptos::prelude::*;

/// Returns the id that the votes of the user contain. None for an API key.
pub(crate) fn person_id() -> Option<String> {
    let user = expect_context::<RwSignal<Session>>().get_untracked().ok()?;
    user.person.map(|_| user.key_id)
}

/// Explains the rule. `operator_may_decide` adds what the ChatCLI operator makes of it.
pub(crate) fn notice(operator_may_decide: bool) -> AnyView {
    let has_provider = expect_context::<PageContext>().provider.is_some();
    let no_provider = (!has_provider).then(|| tr("This server has no single sign-on, so nobody can approve."));
    let operator = operator_may_decide.then(|| {
        tr("While the ChatCLI operator decides, it also counts earlier votes of API keys, votes by kubectl and automatic approvals.")
    });
    view! {
        <p class="dim">{tr("Only signed-in people can approve. API keys can only reject.")}</p>
        {[no_provider, operator].into_iter().flatten().map(|text| view! { <p class="warn">{text}</p> }).collect_view()}
    }
}
