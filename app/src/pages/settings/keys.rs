//! The API keys of an admin's namespaces, with the forms that create and revoke them.

use super::{
    Data,
    access::{namespaces, table},
    public_url,
};
use crate::{
    PageContext, Submission,
    base::{
        access::{limit, roles},
        client::convert,
    },
    components::form::{FormField, PostForm, initial_values, outcome, success_notice},
    components::text::{
        copy::Command,
        time::{Clock, DAY, format_age, parse_time},
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    Query, Role,
    access::{Grants, KeyAccess, Team},
    form::{ELSEWHERE, TEAM},
    key::{KEYS_PATH, KeyList, NewKey},
};

/// Time before the expiry of a key from which the key is marked.
const EXPIRY_WARNING: i64 = 14 * DAY;

pub(super) fn section() -> AnyView {
    let Some(keys) = Data::current().keys else {
        return view! { <p class="dim">{tr("Admins create and revoke API keys.")}</p> };
    };

    let keys = keys.view_or_error(tr("the settings"), |KeyList { items, teams, managed_in, .. }| {
        let owner = managed_in.map(|place| {
            tr_format!("The keys in {} are managed outside Opsdeck, such as by Helm or Git. This page only prints the change to make there.", place)
        });
        let columns = [tr("Name"), tr("Role"), tr("Namespaces"), tr("Expires"), tr("Actions")];
        let keys = match items.is_empty() {
            true => view! { <p class="dim">{tr("There are no API keys.")}</p> },
            false => table(tr("API keys"), &columns, items.into_iter().map(row).collect()),
        };
let votes = tr("In a quorum, you share one vote with the keys that you create. A key from “opsdeck keys add” has its own.");
        view! { {owner.map(|text| view! { <p class="warn">{text}</p> })} {creation_form(&teams)} <p class="dim">{votes}</p> {keys} }
    });
    view! { {outcome(KEYS_PATH, |answer| result(answer).map(success_notice).into_any())} {keys} }
}

fn result(submission: &Submission) -> Option<AnyView> {
    if submission.path != KEYS_PATH {
        return Some(tr("The key is revoked.").into_any());
    }
    let new: NewKey = convert(submission.results.first()?).ok()?;
    let curl = format!(r#"curl -H "X-API-Key: $KEY" {}"#, public_url("/api/v1/incidents"));
    let (advice, command) = match new.managed_in.zip(new.entry) {
        Some((place, entry)) => (
            tr_format!("It works after you add this entry to {}:", place),
            Some(entry),
        ),
        None => (
            tr("It works within five seconds.").into(),
            (new.access.role != "alerts").then_some(curl),
        ),
    };
    Some(view! {
            <p><b>{tr_format!("Copy the key of {} now. It is not shown again.", new.access.name)}</b></p>
            <Command text=new.key />
            <p>{advice}</p>
            {command.map(|text| view! { <Command text=text /> })}
    })
}

fn creation_form(teams: &[Team]) -> AnyView {
    let values = initial_values(KEYS_PATH, Query::default());
    let mut choices = Vec::from(Role::ALL.map(|role| (role.as_str().to_owned(), role.as_str().to_owned())));
    for Team { name, .. } in teams {
        choices.push((format!("{TEAM}{name}"), tr_format!("as team {}", name)));
    }
    let own = limit(Role::Admin);
    let others = [("", tr("no access")), ("viewer", "viewer"), ("commenter", "commenter")];
    let elsewhere = (own.is_none()).then(|| FormField::select(ELSEWHERE, tr("Everywhere else"), &others).view(&values));
    let namespaces = match own {
        Some(own) => {
            FormField::input("namespaces", &tr_format!("Namespaces, within {}", own)).required_if(teams.is_empty())
        }
        None => FormField::input(
            "namespaces",
            tr("Namespaces, such as shop, edge-* (empty: whole cluster)"),
        ),
    };
    let fields = [
        FormField::input("name", tr("Holder")).required(),
        FormField::select_of("role", tr("Role"), choices)
            .value(Role::Viewer.as_str())
            .required(),
        namespaces,
    ];
    let lifetime = FormField::input("expiresIn", tr("Lifetime")).example(tr("such as 90d"));
    PostForm::new(KEYS_PATH).returning_to("keys").view(view! {
        {fields.map(|field| field.view(&values)).collect_view()}
        {elsewhere}
        {lifetime.view(&values)}
        <button class="btn go" type="submit">{tr("Create key")}</button>
    })
}

fn row(key: KeyAccess) -> AnyView {
    let unknown = key.role.parse::<Role>().is_err().then(|| {
        view! { <p class="error">{tr("This role is unknown and has no permissions.")}</p> }
    });
    let creators = (!key.created_by.is_empty()).then(|| tr_format!("created by {}", key.created_by.join(", ")));
    let button = view! { <button class="btn no" type="submit">{tr("Revoke now")}</button> };
    let revoke = PostForm::deleting(&KeyAccess::path(&key.name))
        .returning_to("keys")
        .view(button);
    // A role stays on one line with its namespaces, however the cell wraps.
    let rights = if key.grants.is_empty() {
        view! { <td>{key.role} {unknown}</td> {namespaces(key.namespaces)} }
    } else {
        view! { <td colspan="2">{roles(&Grants(key.grants))}</td> }
    };
    view! {
        <tr>
            <th scope="row">{key.name} {creators.map(|text| view! { <p class="dim">{text}</p> })}</th>
            {rights}
            <td>{expiry(key.expires_at.as_deref(), expect_context::<PageContext>().now)}</td>
            <td><details>
                <summary>{tr("Revoke…")}</summary>
                <p>{tr("This revokes all keys with this name.")}</p> {revoke}
            </details></td>
        </tr>
    }
}

fn expiry(expires_at: Option<&str>, now: i64) -> AnyView {
    let Some(at) = expires_at.and_then(parse_time) else {
        return view! { <span class="faint">{tr("no expiry")}</span> };
    };
    let mark = match at - now {
        ..=0 => Some(tr("Expired").to_owned()),
        left @ 1..EXPIRY_WARNING => Some(tr_format!("{} left", format_age(left))),
        _ => None,
    };
    view! { {mark.map(|text| view! { <p class="error">{text}</p> })} {Clock::current().date_and_time(at)} }
}
