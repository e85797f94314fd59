//! Tells whether the objects of a kind have an effect in this installation. A policy with
//! `enabled: true` does nothing if no controller acts on it.

use super::{KindView, instances::runner};
use crate::{
    base::client::Api,
    components::{
        data::{
            notice::settings_notice,
            resource::{ApiResource, use_api_with},
        },
        details::{
            badge::{StateLabel, Tone},
            field::non_empty,
        },
        installation::channels::{self, CHANNELS_PATH},
        text::icon::Icon,
    },
    tr, tr_format,
};
use leptos::prelude::*;
use opsdeck_api::{
    controller::{ControllerReport, ControllerState, ControllerStatus},
    notification::{ChannelState, NotificationSettings, PolicyRef},
};
use serde::{Deserialize, Serialize};

/// The state of the controller of a kind.
#[derive(Default, Deserialize, Serialize)]
pub(crate) struct Effects {
    /// None if the kind needs no controller, or if its state is unknown.
    pub(crate) controller: Option<ControllerStatus>,
    pub(crate) is_operator_active: bool,
    /// Present for notification policies, unless the ChatCLI operator sends their messages.
    channels: Option<NotificationSettings>,
}

pub(crate) fn use_effects(kind: &'static KindView) -> ApiResource<Effects> {
    use_api_with(String::new, move |api, _, _| async move {
        Ok(load(api, kind).await.unwrap_or_default())
    })
}

async fn load(api: Api, kind: &KindView) -> Option<Effects> {
    let name = kind.controller?;
    let report: ControllerReport = api.spec("/controllers").await.unwrap_or_default();
    let mut effects = Effects {
        controller: report.controllers.into_iter().find(|status| status.name == name),
        is_operator_active: report.operator_active,
        channels: None,
    };
    if name == channels::SECTION && !(effects.is_off() && effects.is_operator_active) {
        effects.channels = Some(api.spec(CHANNELS_PATH).await.ok()?);
    }
    Some(effects)
}

impl Effects {
    fn is_off(&self) -> bool {
        (self.controller.iter()).any(|it| matches!(it.state, ControllerState::Off | ControllerState::Paused))
    }

    pub(crate) fn is_running(&self) -> bool {
        !self.is_off() && self.controller.iter().any(|it| it.state != ControllerState::Blocked)
    }

    /// Returns the state of an enabled policy. That of its worst channel decides.
    pub(super) fn label(&self, policy: &PolicyRef) -> StateLabel {
        use ChannelState::{Failing, Imported, Invalid, Ready};
        if let Some(settings) = &self.channels {
            let own = || settings.channels.iter().filter(|it| it.policy.as_ref() == Some(policy));
            let mut states = [Imported, Invalid, Failing, Ready].into_iter();
            let worst = states.find(|state| own().any(|channel| channel.state == *state));
            channels::state_label(worst.unwrap_or(Ready), worst.is_some() && settings.notice.is_empty())
        } else if self.controller.is_none() {
            StateLabel::new(Tone::Neutral, Icon::Question, "Unknown")
        } else if self.is_running() || (self.is_off() && self.is_operator_active) {
            StateLabel::enabled(true)
        } else {
            StateLabel::new(Tone::Neutral, Icon::Ban, "Not in effect")
        }
    }

    /// Renders the reason why Opsdeck does not act on the objects in these namespaces.
    pub(crate) fn notice(&self, namespaces: &[&str]) -> Option<AnyView> {
        if let Some(settings) = &self.channels {
            return Some(settings_notice("warn", non_empty(&settings.notice)?, channels::SECTION));
        }
        let status = self.controller.as_ref()?;
        let notice = match status.name.as_str() {
            runner::CONTROLLER => runner::notice(self, status, namespaces),
            _ if !self.is_off() => status.message.to_string(),
            _ if self.is_operator_active => tr("The ChatCLI operator acts on these objects.").into(),
            name => tr_format!("Nothing acts on these objects: the controller `{}` is off.", name),
        };
        let has_section = [channels::SECTION, runner::CONTROLLER].contains(&status.name.as_str());
        let section = if has_section { &status.name } else { "controllers" };
        Some(settings_notice("warn", non_empty(&notice)?, section))
    }
}
