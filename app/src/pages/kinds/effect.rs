//! Tells whether the objects of a kind have an effect in this installation. A policy with
//! `enabled: true` does nothing if no controller acts on it.

use super::{KindView, instances::runner};
use crate::{
    client::{Api, ApiError},
    components::{
        badge::{StateLabel, Tone},
        channels::{self, CHANNELS_PATH},
        field::{is_true, list, text},
        icon::Icon,
        notice::settings_notice,
        resource::{ApiResource, use_api, use_api_with},
    },
    tr, tr_format,
};
use leptos::prelude::*;
use serde_json::Value;

/// States of channels. The first one that a channel of a policy has is the state of the policy.
const CHANNEL_STATES: [&str; 4] = ["imported", "invalid", "failing", "ready"];

/// Loads a list or an object. If the kind has a controller, the response gets the member `notice`,
/// and each object gets `effect`, or `runBy` if it is an Instance.
pub(crate) fn use_objects(
    kind: &'static KindView,
    path: impl Fn() -> String + Send + Sync + 'static,
) -> ApiResource<Value> {
    match kind.controller {
        Some(controller) => use_api_with(path, move |api, path, _| load(api, path, controller)),
        None => use_api(path),
    }
}

async fn load(api: Api, path: String, controller: &str) -> Result<Value, ApiError> {
    let mut response = api.get_value(&path).await?;
    let report = api.get_value("/controllers").await.unwrap_or_default();
    if controller == runner::CONTROLLER {
        response["notice"] = runner::add_runners(&mut response, &report["spec"]).into();
        return Ok(response);
    }
    let (effect, mut notice) = controller_effect(&report["spec"], controller);
    let mut settings = None;
    if controller == "notifications" && effect != "operator" {
        let loaded = api.get_value(CHANNELS_PATH).await.unwrap_or_default();
        text(&loaded, "/spec/notice").clone_into(&mut notice);
        settings = Some(loaded);
    }
    let effect_of = |meta: &Value| {
        let effect = settings
            .as_ref()
            .map_or(effect, |settings| policy_effect(settings, meta));
        Value::from(effect)
    };
    match response.get_mut("items").and_then(Value::as_array_mut) {
        Some(items) => items.iter_mut().for_each(|item| item["effect"] = effect_of(item)),
        None => response["effect"] = effect_of(&response["resourceMeta"]),
    }
    response["notice"] = notice.into();
    Ok(response)
}

/// Returns the effect that a controller gives its objects, and the reason if it is not the usual.
fn controller_effect(report: &Value, controller: &str) -> (&'static str, String) {
    let mut statuses = list(report, "/controllers").iter();
    let Some(status) = statuses.find(|status| text(status, "/name") == controller) else {
        return ("unknown", String::new());
    };
    let message = text(status, "/message").to_owned();
    match text(status, "/state") {
        "running" | "standby" | "failing" => ("ready", message),
        "blocked" => ("idle", message),
        _ if is_true(report, "/operatorActive") => {
            ("operator", tr("The ChatCLI operator acts on these objects.").into())
        }
        _ => (
            "idle",
            tr_format!("Nothing acts on these objects: the controller `{}` is off.", controller),
        ),
    }
}

/// Returns the effect of a NotificationPolicy, given the response about the channels.
fn policy_effect(settings: &Value, meta: &Value) -> &'static str {
    let has = |state: &&str| {
        list(settings, "/spec/channels").iter().any(|channel| {
            let is_own = ["name", "namespace"].map(|key| channel["policy"][key] == meta[key]);
            is_own == [true; 2] && text(channel, "/state") == *state
        })
    };
    match CHANNEL_STATES.into_iter().find(has) {
        _ if settings.is_null() => "unknown",
        Some("imported") => "imported",
        Some(state) if text(settings, "/spec/notice").is_empty() => state,
        _ => "silent",
    }
}

/// Returns the state of a policy that [`use_objects`] has loaded.
pub(super) fn label(policy: &Value) -> StateLabel {
    match text(policy, "/effect") {
        _ if !is_true(policy, "/spec/enabled") => StateLabel::enabled(false),
        "idle" => StateLabel::new(Tone::Neutral, Icon::Ban, "Not in effect"),
        "unknown" => StateLabel::new(Tone::Neutral, Icon::Question, "Unknown"),
        effect => channels::state_label(effect, effect != "silent"),
    }
}

/// Renders the reason why Opsdeck does not act on the objects of a response.
pub(crate) fn notice(kind: &KindView, response: &Value) -> Option<AnyView> {
    let notice = Some(text(response, "/notice")).filter(|notice| !notice.is_empty())?;
    let section = kind
        .controller
        .filter(|name| [channels::SECTION, runner::CONTROLLER].contains(name));
    Some(settings_notice("warn", notice, section.unwrap_or("controllers")))
}
