//! The API keys of an admin's namespaces, with the forms that create and revoke them.

use super::{
    Data,
    access::{namespaces, table},
    failure, form, public_url,
};
use crate::{
    PageContext,
    base::{access::limit, client::convert},
    components::text::{
        copy::Command,
        time::{DAY, format_age, format_utc, parse_time},
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    Role,
    access::KeyAccess,
    key::{KEYS_PATH, KeyList, NewKey},
};
use std::sync::atomic::{AtomicBool, Ordering};

/// The browser keeps the submission, and would show its key after each return to the settings.
static WAS_SHOWN: AtomicBool = AtomicBool::new(false);

/// Time before the expiry of a key from which the key is marked.
const EXPIRY_WARNING: i64 = 14 * DAY;

pub(super) fn section() -> AnyView {
    let Some(keys) = Data::current().keys else {
        return view! { <p class="dim">{tr("Admins create and revoke API keys.")}</p> };
    };

    let keys = keys.view_or_error(tr("the settings"), |KeyList { items, managed_in, .. }| {
        let owner = managed_in.map(|place| {
            tr_format!("The keys in {} are managed outside Opsdeck, such as by Helm or Git. This page only prints the change to make there.", place)
        });
        let columns = [tr("Name"), tr("Role"), tr("Namespaces"), tr("Expires"), tr("Actions")];
        let keys = match items.is_empty() {
            true => view! { <p class="dim">{tr("There are no API keys.")}</p> },
            false => table(tr("API keys"), &columns, items.into_iter().map(row).collect()),
        };
let votes = tr("In a quorum, you share one vote with the keys that you create. A key from “opsdeck keys add” has its own.");
        view! { {owner.map(|text| view! { <p class="warn">{text}</p> })} {creation_form()} <p class="dim">{votes}</p> {keys} }
    });
    let is_repeated = cfg!(not(feature = "ssr")) && WAS_SHOWN.swap(true, Ordering::Relaxed);
    let outcome = failure(KEYS_PATH).or_else(result).filter(|_| !is_repeated);
    view! { {outcome} {keys} }
}

/// Shows the result of the form that has led to this page.
fn result() -> Option<AnyView> {
    let submission = expect_context::<PageContext>().submission?;
    if !submission.path.strip_prefix(KEYS_PATH)?.is_empty() {
        return Some(view! { <p class="notice" role="status">{tr("The key is revoked.")}</p> });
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
        <div class="notice stack tight" role="status">
            <p><b>{tr_format!("Copy the key of {} now. It is not shown again.", new.access.name)}</b></p>
            <Command text=new.key />
            <p>{advice}</p>
            {command.map(|text| view! { <Command text=text /> })}
        </div>
    })
}

fn creation_form() -> AnyView {
    let submission = expect_context::<PageContext>().submission;
    let typed = submission
        .filter(|it| it.path == KEYS_PATH)
        .map(|it| it.values)
        .unwrap_or_default();
    let field = |name: &'static str, label: String, is_required: bool| {
        let value = typed.get(name).cloned();
        view! { <label>{label} <input type="text" name=name value=value required=is_required autocomplete="off" autocapitalize="off" /></label> }
    };
    let roles = Role::ALL.map(Role::as_str).map(|role| {
        let is_selected = typed.get("role").is_some_and(|typed| typed == role);
        view! { <option selected=is_selected>{role}</option> }
    });
    let namespaces = match limit(Role::Admin) {
        Some(own) => field("namespaces", tr_format!("Namespaces, within {}", own), true),
        None => field(
            "namespaces",
            tr("Namespaces, such as shop, edge-* (empty: whole cluster)").into(),
            false,
        ),
    };
    let controls = view! {
        {field("name", tr("Holder").into(), true)}
        <label>{tr("Role")} <select name="role">{roles.collect_view()}</select></label>
        {namespaces}
        {field("expiresIn", tr("Lifetime, such as 90d (optional)").into(), false)}
        <button class="btn go" type="submit">{tr("Create key")}</button>
    };
    form(KEYS_PATH, "keys", controls)
}

fn row(key: KeyAccess) -> AnyView {
    let unknown = key.role.parse::<Role>().is_err().then(|| {
        view! { <p class="error">{tr("This role is unknown and has no permissions.")}</p> }
    });
    let creators = (!key.created_by.is_empty()).then(|| tr_format!("created by {}", key.created_by.join(", ")));
    let button = view! { <button class="btn no" type="submit">{tr("Revoke now")}</button> };
    let revoke = form(&KeyAccess::path(&key.name), "keys", button);
    view! {
        <tr>
            <th scope="row">{key.name} {creators.map(|text| view! { <p class="dim">{text}</p> })}</th>
            <td>{key.role} {unknown}</td>
            {namespaces(key.namespaces)}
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
    view! { {mark.map(|text| view! { <p class="error">{text}</p> })} {format_utc(at)} }
}
