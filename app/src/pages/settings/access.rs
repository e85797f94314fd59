//! The user's own roles and, for admins of the whole cluster, the single sign-on.

use super::{Data, Feature, fact};
use crate::{
    PageContext,
    base::access::roles,
    components::{
        details::badge::{State, StateLabel, Tone},
        text::{
            copy::{Command, with_code},
            format::capitalize,
            icon::Icon,
            time::format_duration,
        },
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    Single,
    access::{GroupAccess, ProviderSettings},
};

const GROUPS_EXAMPLE: &str = "\
- {group: sre, role: admin}
- {group: shop-team, role: operator, namespaces: [shop-*, edge]}";

pub(super) fn section() -> AnyView {
    let Some(settings) = Data::current().access else {
        return view! {
            {own_access()}
            <p class="dim">{tr("Admins of the whole cluster also see the provider and the groups.")}</p>
        };
    };

    let settings = settings.view_or_error(tr("the settings"), |Single { spec, .. }| {
        let problems = spec.problems.iter();
        let problems = problems.map(|text| view! { <p class="notice bad">{with_code(&capitalize(text))}</p> });
        let sessions = spec.restart_ends_sessions.then(|| {
            let text = tr("A restart signs people out, because this server has no session secret. Set `--session-secret-file`, or add the entry `session-secret` to the Secret with the API keys.");
            view! { <p class="notice">{with_code(text)}</p> }
        });
        let sign_on = match spec.provider {
            Some(settings) => view! { {provider(settings)} <h3>{tr("Groups")}</h3> {groups(spec.groups)} },
            None => first_step(),
        };
        view! {
            {problems.collect_view()}
            {sessions}
            <h3>{tr("Single sign-on")}</h3>
            {sign_on}
        }
    });
    view! { {own_access()} {settings} }
}

fn own_access() -> AnyView {
    let page = expect_context::<PageContext>();
    let user = page.session.unwrap_or_default();
    let method = match &user.person {
        Some(person) => page.provider.unwrap_or_else(|| person.issuer.clone()),
        None if user.via == "dev" => tr("no key").to_owned(),
        None => tr("API key").to_owned(),
    };
    view! {
        <dl class="facts">
            {fact(tr("Signed in as"), format!("{} ({method})", user.identity))}
            {fact(tr("Your roles"), roles(&user.grants))}
        </dl>
    }
}

fn first_step() -> AnyView {
    view! {
        <p>{tr("Single sign-on is off, so votes and audit events name API keys. To let people sign in, register Opsdeck as a client at your OpenID provider:")}</p>
        <dl class="facts">{fact(tr("Redirect URL"), code(&super::public_url("/oidc/callback")))}</dl>
        <p>{with_code(tr("Then turn it on. If the client has a secret, add `oidc.clientSecret.secretName` or `--oidc-client-secret-file`."))}</p>
        {Feature::SIGN_ON.view()}
        <p>{tr("A list gives each group its role:")}</p>
        <Command text=GROUPS_EXAMPLE />
    }
}

fn provider(provider: ProviderSettings) -> AnyView {
    let state = match provider.error {
        Some(_) => StateLabel::new(Tone::Bad, Icon::Alert, "Failing"),
        None => StateLabel::new(Tone::Good, Icon::Check, "Reachable"),
    };
    let lifetime = format_duration(provider.session_lifetime_seconds as i64);
    let session = tr_format!(
        "Checked again after {}. A removed person loses access by then.",
        lifetime
    );
    view! {
        {provider.error.map(|error| view! { <p class="warn">{with_code(&capitalize(&error))}</p> })}
        <dl class="facts">
            {fact(tr("Provider"), view! { {provider.name} " " <State label=state /> })}
            {fact(tr("Issuer"), code(&provider.issuer))}
            {fact(tr("Client ID"), code(&provider.client_id))}
            {fact(tr("Redirect URL"), code(&provider.redirect_url))}
            {fact(tr("Scopes"), code(&provider.scopes.join(" ")))}
            {fact(tr("Claim for groups"), code(&provider.groups_claims.join(", ")))}
            {fact(tr("Sessions"), session)}
        </dl>
    }
}

fn code(text: &str) -> AnyView {
    view! { <code>{text.to_owned()}</code> }
}

fn groups(groups: Vec<GroupAccess>) -> AnyView {
    if groups.is_empty() {
        return view! { <p class="warn">{tr("No group has a role, so nobody can sign in with the provider.")}</p> };
    }
    let rows = groups.into_iter().map(|entry| {
        view! { <tr><th scope="row">{entry.group}</th> <td>{entry.role.as_str()}</td> {namespaces(entry.namespaces)}</tr> }
    });
    table(
        tr("Groups"),
        &[tr("Group"), tr("Role"), tr("Namespaces")],
        rows.collect(),
    )
}

pub(super) fn namespaces(patterns: Option<Vec<String>>) -> AnyView {
    let text = patterns.map_or_else(|| tr("whole cluster").to_owned(), |patterns| patterns.join(", "));
    view! { <td>{text}</td> }
}

pub(super) fn table(caption: &'static str, columns: &[&'static str], rows: Vec<AnyView>) -> AnyView {
    let headers = columns.iter().map(|label| view! { <th scope="col">{*label}</th> });
    view! {
        <table class="holders">
            <caption class="vh">{caption}</caption>
            <thead><tr>{headers.collect_view()}</tr></thead>
            <tbody>{rows}</tbody>
        </table>
    }
}
