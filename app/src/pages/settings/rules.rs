//! The rules that decide who approves a fix.

use super::Data;
use crate::{
    base::client::convert,
    components::{
        details::{
            badge::{State, StateLabel},
            figures::collapsed,
        },
        fixes::approval::sign_in,
        text::link::{href, object_href},
    },
    tr, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    List,
    policy::{APPROVAL_POLICIES, PolicyItem, PolicySpec},
};

const EXAMPLE: &str = "\
apiVersion: platform.chatcli.io/v1alpha1
kind: ApprovalPolicy
metadata:
  name: two-people
  namespace: shop
  # With single sign-on:
  # annotations: {opsdeck.io/require-sign-in: 'true'}
spec:
  enabled: true
  rules:
    - name: critical
      match: {severities: [critical]}
      mode: quorum
      requiredApprovers: 2";

pub(super) fn section() -> AnyView {
    let policies = Data::current().policies;
    let policies = policies.view_or_error(tr("the approval policies"), |List { items, .. }| {
        if items.is_empty() {
            return view! { <p class="dim">{tr("There are no approval policies.")}</p> };
        }
        view! {
            <dl class="facts">{items.iter().map(policy).collect_view()}</dl>
            <p><a class="go" href=href(APPROVAL_POLICIES.page)>{tr("All approval policies")}</a></p>
        }
    });
    view! {
        <p>{tr("One operator approves a fix. An ApprovalPolicy adds a quorum, change windows or automatic approval. Under a policy, nobody approves their own proposal.")}</p>
        <p>{tr("One person can hold several API keys. To rule that out, a policy can require that approvers are signed-in people, as in the example.")}</p>
        {policies}
        {collapsed(tr("Example for kubectl apply"), view! { <pre class="diff"><span>{EXAMPLE}</span></pre> })}
    }
}

fn policy(policy: &PolicyItem) -> AnyView {
    let (namespace, name) = (policy.namespace.as_str(), policy.name.as_str());
    let spec: PolicySpec = policy.spec.iter().find_map(|it| convert(it).ok()).unwrap_or_default();
    let rules = spec.rules.iter().map(|rule| format!("{} ({})", rule.name, rule.mode));
    view! {
        <dt><State label=StateLabel::enabled(spec.enabled) /></dt>
        <dd>
            <a class="go" href=object_href(APPROVAL_POLICIES.page, namespace, name)>{format!("{namespace}/{name}")}</a>
            <p>{rules.collect::<Vec<_>>().join(", ")}</p>
            {policy.requires_sign_in.then(|| sign_in::notice(true))}
        </dd>
    }
}
