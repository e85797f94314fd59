//! The notification channels, with the forms that test them and enable imported policies.

use super::{Data, Feature, fact};
use crate::{
    Submission,
    base::{
        access::{has_role, limit},
        client::convert,
    },
    components::form::{FormState, PostForm, refusal, refusal_notice},
    components::{
        details::badge::State,
        installation::channels::{SECTION, no_own_channel, state_label, type_label},
        text::{
            copy::with_code,
            link::{href, object_href, object_path},
            time::Ago,
        },
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    Role, Single,
    notification::{Attempt, ChannelState, ChannelStatus, PolicyRef, TEST_PATH},
    policy::NOTIFICATION_POLICIES,
};

/// The operations that the page offers.
#[derive(Clone, Copy)]
struct Offer {
    /// The server sends messages.
    is_sending: bool,
    has_imported_policies: bool,
}

pub(super) fn section() -> AnyView {
    let settings = Data::current().channels;
    settings.view_or_error(tr("the notification channels"), |Single { spec, .. }| {
        let offer = Offer {
            is_sending: spec.notice.is_empty(),
            has_imported_policies: spec.imported,
        };
        let permission = (offer.is_sending && !spec.channels.iter().all(may_manage))
            .then(|| view! { <p class="dim">{tr("Only admins may send tests and enable policies, because that reaches people.")}</p> });
        let failure = refusal("/notifications/policies/");
        let content = match spec.channels.is_empty() {
            true if limit(Role::Viewer).is_some() => view! { <p>{no_own_channel()}</p> },
            true => first_step(),
            false => channels(spec.channels, offer),
        };
        let policies = href(&format!("{}{}", NOTIFICATION_POLICIES.page, NOTIFICATION_POLICIES.page_query));
        view! {
            {(!offer.is_sending).then(|| view! { <p class="warn">{with_code(tr(&spec.notice))}</p> })}
            {spec.warnings.iter().map(|text| view! { <p class="warn">{with_code(text)}</p> }).collect_view()}
            {failure}
            {content}
            {permission}
            <p class="dim">
                {tr("A NotificationPolicy adds rules, and channels for Slack, Teams, PagerDuty, Opsgenie, e-mail and webhooks.")}
            </p>
            <p><a class="go" href=policies>{tr("All notification policies")}</a></p>
        }
    })
}

/// A channel for the whole cluster needs a cluster-wide role.
fn may_manage(channel: &ChannelStatus) -> bool {
    has_role(Role::Admin, channel.namespace.as_deref().unwrap_or_default())
}

fn first_step() -> AnyView {
    view! {
        <p>{tr("There is no channel, so nobody is told about incidents. To send them to Slack, give Opsdeck the URL of an incoming webhook:")}</p>
        {Feature::SLACK.view()}
    }
}

fn channels(channels: Vec<ChannelStatus>, offer: Offer) -> AnyView {
    let channels = channels.into_iter().zip(1..);
    let channels = channels.map(|(status, number)| channel(status, &format!("channel-{number}"), offer));
    let further = Feature::SLACK_CHANNEL.view().filter(|_| has_role(Role::Admin, ""));
    let further = further.map(|command| view! { <h3>{tr("Add a Slack channel")}</h3> {command} });
    view! { <ol class="channels">{channels.collect_view()}</ol> {further} }
}

/// `anchor` is the id of the element, to which the browser returns after a test.
fn channel(channel: ChannelStatus, anchor: &str, offer: Offer) -> AnyView {
    let label = state_label(channel.state, offer.is_sending);
    let scope = match &channel.namespaces {
        Some(namespaces) => tr_format!("Incidents in {}", namespaces.join(", ")),
        None => tr("Incidents of the whole cluster").to_owned(),
    };
    let origin = match &channel.policy {
        Some(PolicyRef { namespace, name }) => {
            let href = object_href(NOTIFICATION_POLICIES.page, namespace, name) + NOTIFICATION_POLICIES.page_query;
            view! { <a class="go" href=href>{format!("{namespace}/{name}")}</a> }
        }
        None => tr("A flag of the server").into_any(),
    };
    let buttons = (may_manage(&channel) && offer.is_sending).then(|| {
        let switch = offer.has_imported_policies.then(|| policy_switch(&channel));
        view! { <div class="buttons">{test_form(&channel, anchor)} {switch}</div> }
    });
    let test = test_of(channel.id.clone());
    // The last delivery shows the error of a failing channel.
    let has_message = !channel.message.is_empty() && channel.state != ChannelState::Failing;
    view! {
        <li id=anchor.to_owned() class="stack tight">
            <h3>{channel.name} " " <span class="tag">{type_label(&channel.kind).to_owned()}</span> " " <State label=label /></h3>
            {has_message.then(|| view! { <p class="warn">{with_code(tr(&channel.message))}</p> })}
            <dl class="facts">
                {(!channel.destination.is_empty()).then(|| fact(tr("Destination"), channel.destination))}
                {fact(tr("Scope"), scope)}
                {fact(tr("Defined by"), origin)}
                {fact(tr("Last delivery"), last_delivery(channel.last_delivery))}
            </dl>
            {test}
            {buttons}
        </li>
    }
}

fn last_delivery(attempt: Option<Attempt>) -> AnyView {
    let Some(Attempt { at, accepted, answer }) = attempt else {
        return view! { <span class="faint">{tr("none")}</span> };
    };
    let outcome = if accepted { tr("Accepted ") } else { tr("Failed ") };
    view! { {outcome} <Ago at=at /> <p class="pre">{answer.to_string()}</p> }
}

fn test_form(channel: &ChannelStatus, anchor: &str) -> Option<AnyView> {
    matches!(channel.state, ChannelState::Ready | ChannelState::Failing).then(|| {
        let controls = view! {
            <input type="hidden" name="channel" value=channel.id.clone() />
            <button class="btn" type="submit">{tr("Send test")}</button>
        };
        PostForm::new(TEST_PATH).returning_to(anchor).view(controls)
    })
}

/// Renders the answer to the last test, if that was of this channel.
fn test_of(channel: String) -> AnyView {
    let state = FormState::current();
    let result = move || {
        let test = state.answer(|path| path == TEST_PATH);
        test_result(&test.filter(|it| it.values.get("channel") == Some(&channel))?)
    };
    result.into_any()
}

/// Shows the response of the receiver, or the reason why the server has sent no test.
fn test_result(test: &Submission) -> Option<AnyView> {
    let Some(Ok(Attempt { accepted, answer, .. })) = test.results.first().map(convert) else {
        return refusal_notice(test, None);
    };
    let (class, outcome) = match accepted {
        true => ("notice", tr("The receiver has accepted the test message.")),
        false => ("notice bad", tr("The test message was not delivered.")),
    };
    Some(
        view! { <div class=class role="status" tabindex="-1" data-answer=""><p><b>{outcome}</b></p> <pre class="quote">{answer.to_string()}</pre></div> },
    )
}

/// Renders the form that enables or disables all channels of an imported policy.
fn policy_switch(channel: &ChannelStatus) -> Option<AnyView> {
    let PolicyRef { namespace, name } = channel.policy.as_ref()?;
    let (verb, class, label) = match channel.state {
        ChannelState::Disabled => return None,
        ChannelState::Imported => ("enable", "btn go", tr("Enable policy")),
        _ => ("disable", "btn", tr("Disable policy")),
    };
    let path = object_path("/notifications/policies", namespace, name, &format!("/{verb}"));
    let button = view! { <button class=class type="submit">{label}</button> };
    Some(PostForm::new(&path).returning_to(SECTION).view(button))
}
