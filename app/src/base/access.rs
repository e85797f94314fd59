//! The roles of the signed-in user. Pages offer only the operations that the API would accept.

use crate::{Session, tr, tr_format, view};
use leptos::prelude::*;
use opsdeck_api::{
    Role,
    access::{Grants, Scope},
};

fn grants() -> Grants {
    let session = expect_context::<RwSignal<Session>>();
    session.with_untracked(|session| session.as_ref().map(|user| user.grants.clone()).unwrap_or_default())
}

/// Returns the name of the API key or of the person.
pub(crate) fn user_name() -> String {
    let session = expect_context::<RwSignal<Session>>();
    session.with_untracked(|session| session.as_ref().map(|user| user.identity.clone()).unwrap_or_default())
}

/// Returns whether the user has at least this role in a namespace. The empty name stands for the
/// whole cluster.
pub(crate) fn has_role(role: Role, namespace: &str) -> bool {
    grants().allows(role, namespace)
}

/// Returns whether a namespace has a coding agent that the user may start.
pub(crate) fn has_coding_agent(namespace: &str) -> bool {
    let session = expect_context::<RwSignal<Session>>();
    session.with_untracked(|session| {
        let mut namespaces = session.iter().flat_map(|user| &user.server.code_fix_namespaces);
        namespaces.any(|name| name == namespace)
    })
}

/// Returns whether the user may comment in a namespace, and change nothing there.
pub(crate) fn is_colleague(namespace: &str) -> bool {
    has_role(Role::Commenter, namespace) && !has_role(Role::Operator, namespace)
}

/// Returns whether the user has at least this role in some part of the cluster.
pub(crate) fn has_role_anywhere(role: Role) -> bool {
    grants().allows_anywhere(role)
}

/// Returns the namespaces in which the user has at least this role, such as `shop-*, edge`. None
/// if the role is cluster-wide.
pub(crate) fn limit(role: Role) -> Option<String> {
    limit_of(&grants(), role)
}

pub(crate) fn limit_of(grants: &Grants, role: Role) -> Option<String> {
    let Scope::Namespaces(patterns) = grants.scope(role) else {
        return None;
    };
    let mut distinct = Vec::new();
    for pattern in patterns {
        if !distinct.contains(&pattern) {
            distinct.push(pattern);
        }
    }
    Some(distinct.join(", "))
}

/// Describes the namespaces that lists and figures include.
pub(crate) fn coverage() -> String {
    match limit(Role::Viewer) {
        Some(namespaces) => tr_format!("only your namespaces: {}", namespaces),
        None => tr("all namespaces").to_owned(),
    }
}

/// Tells why the user cannot change an object. `permission` describes what operators may do.
pub(crate) fn read_only_reason(namespace: &str, permission: &str) -> String {
    let name = user_name();
    let depends_on_namespace = limit(Role::Viewer).is_some() || has_role_anywhere(Role::Operator);
    if has_role(Role::Commenter, namespace) && !namespace.is_empty() {
        tr_format!(
            "You are signed in as {}, and can read and comment in {}. Its operators and admins may {}.",
            name,
            namespace,
            permission
        )
    } else if depends_on_namespace && !namespace.is_empty() {
        tr_format!(
            "You are signed in as {}, with read-only access to {}. Its operators and admins may {}.",
            name,
            namespace,
            permission
        )
    } else {
        tr_format!(
            "You are signed in as {}, with read-only access. Operators and admins may {}.",
            name,
            permission
        )
    }
}

/// Lists each role with its namespaces, the highest role first.
pub(crate) fn roles(grants: &Grants) -> AnyView {
    let items = [Role::Admin, Role::Operator, Role::Agent, Role::Commenter, Role::Viewer]
        .into_iter()
        .filter_map(|role| {
            let own = grants.0.iter().filter(|grant| grant.role == role);
            // A cluster-wide role includes the lower ones.
            let is_included = grants.cluster_role().is_some_and(|it| it != role && it.includes(role));
            let place = match limit_of(&Grants(own.cloned().collect()), role) {
                None if !is_included => tr("whole cluster").to_owned(),
                Some(namespaces) if !namespaces.is_empty() && !is_included => namespaces,
                _ => return None,
            };
            Some(view! { <li><span class="tag">{role.as_str()}</span> " " {place}</li> })
        });
    view! { <ul class="roles">{items.collect_view()}</ul> }
}
