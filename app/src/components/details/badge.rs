//! Badges for severities and states.

use crate::components::text::{format::signal_label, icon::Icon};
use crate::{tr, view};
use leptos::prelude::*;
use opsdeck_api::{
    approval::ApprovalItem,
    fix::FixState,
    incident::{IncidentStatus, Stage, WaitsFor},
    remediation::RemediationItem,
};
use std::borrow::Cow;

/// Policy name of the requests that the chaos controller creates.
pub(crate) const CHAOS_SAFETY: &str = "chaos-safety";

/// The color of a state.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Tone {
    Neutral,
    /// Automation is working on the object.
    Busy,
    /// The object waits for a person.
    Waiting,
    Bad,
    Good,
}

/// The icon, text and color of a state.
#[derive(Clone, Debug)]
pub(crate) struct StateLabel {
    tone: Tone,
    icon: Icon,
    text: Cow<'static, str>,
}

// === impl Tone ===

impl Tone {
    pub(crate) fn class(self) -> &'static str {
        match self {
            Self::Neutral => "",
            Self::Busy => "busy",
            Self::Waiting => "needs",
            Self::Bad => "bad",
            Self::Good => "good",
        }
    }
}

// === impl StateLabel ===

impl StateLabel {
    pub(crate) fn new(tone: Tone, icon: Icon, text: &'static str) -> Self {
        let text = tr(text).into();
        Self { tone, icon, text }
    }

    /// Shows the value itself, for states that only a newer operator knows.
    fn unknown(state: &str) -> Self {
        Self {
            tone: Tone::Neutral,
            icon: Icon::Question,
            text: state.to_owned().into(),
        }
    }

    pub(crate) fn text(&self) -> &str {
        &self.text
    }

    pub(crate) fn class(&self) -> &'static str {
        self.tone.class()
    }

    pub(crate) fn incident_status(status: &IncidentStatus, state: &str) -> Self {
        match status.waits_for {
            Some(WaitsFor::FixStart) => Self::new(Tone::Busy, Icon::Clock, status.label()),
            Some(WaitsFor::Resolution) => Self::new(Tone::Good, Icon::Person, status.label()),
            None => Self::incident(status.stage, state),
        }
    }

    /// Labels the stage of an incident. The state of a broken one can tell more.
    pub(crate) fn incident(stage: Stage, state: &str) -> Self {
        let (tone, icon) = match stage {
            Stage::Broken if matches!(state, "" | "Detected" | "Remediating") => (Tone::Bad, Icon::Alert),
            Stage::Broken => return Self::incident_state(state),
            Stage::FixReady => (Tone::Waiting, Icon::Person),
            Stage::Applying => (Tone::Busy, Icon::Spin),
            Stage::Recovering => (Tone::Good, Icon::Eye),
            Stage::Resolved => (Tone::Good, Icon::Check),
            Stage::Closed => (Tone::Neutral, Icon::Cross),
        };
        Self::new(tone, icon, stage.label())
    }

    pub(crate) fn incident_state(state: &str) -> Self {
        match state {
            "" | "Detected" => Self::new(Tone::Neutral, Icon::Circle, "Detected"),
            "Analyzing" => Self::new(Tone::Busy, Icon::Lens, "Analyzing"),
            "Remediating" => Self::new(Tone::Busy, Icon::Spin, "Fixing"),
            "Contained" => Self::new(Tone::Waiting, Icon::Shield, "Contained"),
            "Resolved" => Self::new(Tone::Good, Icon::Check, "Resolved"),
            "Escalated" => Self::new(Tone::Bad, Icon::ArrowUp, "Escalated"),
            "Failed" => Self::new(Tone::Bad, Icon::Cross, "Failed"),
            other => Self::unknown(other),
        }
    }

    pub(crate) fn fix(state: FixState) -> Self {
        use FixState::*;
        let (tone, icon) = match state {
            Preparing | Applying => (Tone::Busy, Icon::Spin),
            Suggested | WaitingForApproval => (Tone::Waiting, Icon::Person),
            Refused => (Tone::Bad, Icon::Ban),
            WaitingForMerge => (Tone::Waiting, Icon::Clock),
            Approved => (Tone::Busy, Icon::Clock),
            Verifying => (Tone::Busy, Icon::Eye),
            Fixed => (Tone::Good, Icon::Check),
            Inconclusive => (Tone::Waiting, Icon::Question),
            Undoing => (Tone::Busy, Icon::Undo),
            Failed => (Tone::Bad, Icon::Cross),
            Undone => (Tone::Neutral, Icon::Undo),
            Rejected => (Tone::Neutral, Icon::Cross),
            Expired | Withdrawn => (Tone::Neutral, Icon::Ban),
        };
        Self::new(tone, icon, state.label())
    }

    pub(crate) fn plan(plan: &RemediationItem) -> Self {
        match plan.fix_state {
            _ if plan.has_contained() => Self::incident_state("Contained"),
            Some(state) => Self::fix(state),
            None if plan.is_dropped() => Self::new(Tone::Neutral, Icon::Ban, "Not applied"),
            None => Self::plan_state(&plan.state),
        }
    }

    /// Labels a state of the ChatCLI operator.
    pub(crate) fn plan_state(state: &str) -> Self {
        match state {
            "" | "Pending" => Self::new(Tone::Neutral, Icon::Circle, "Pending"),
            "WaitingApproval" => Self::fix(FixState::WaitingForApproval),
            "Executing" => Self::new(Tone::Busy, Icon::Spin, "Applying"),
            "Verifying" => Self::new(Tone::Busy, Icon::Eye, "Verifying"),
            "Completed" => Self::new(Tone::Good, Icon::Check, "Completed"),
            "Failed" => Self::new(Tone::Bad, Icon::Cross, "Failed"),
            "RolledBack" => Self::new(Tone::Bad, Icon::Undo, "Rolled back"),
            other => Self::unknown(other),
        }
    }

    /// An expired request stays `Pending` until the operator updates it.
    pub(crate) fn approval(item: &ApprovalItem) -> Self {
        match item.state.as_str() {
            "Expired" if item.withdrawn => Self::new(Tone::Neutral, Icon::Ban, "Withdrawn"),
            "" | "Pending" if !item.expired && item.policy.as_deref() == Some(CHAOS_SAFETY) => {
                Self::new(Tone::Waiting, Icon::Clock, "Pending")
            }
            "" | "Pending" if !item.expired => Self::fix(FixState::WaitingForApproval),
            "" | "Pending" | "Expired" => Self::new(Tone::Neutral, Icon::Ban, "Expired"),
            "Approved" => Self::new(Tone::Good, Icon::Check, "Approved"),
            "Rejected" => Self::new(Tone::Neutral, Icon::Cross, "Rejected"),
            other => Self::unknown(other),
        }
    }

    /// `is_usable` tells whether the controller can connect.
    pub(crate) fn instance(ready: bool, is_usable: bool) -> Self {
        match (ready, is_usable) {
            (false, _) => Self::new(Tone::Bad, Icon::Cross, "Not ready"),
            (true, false) => Self::new(Tone::Bad, Icon::Cross, "Unreachable"),
            (true, true) => Self::new(Tone::Good, Icon::Check, "Ready"),
        }
    }

    /// The state is empty until the error budget is calculated.
    pub(crate) fn slo(state: &str) -> Self {
        match state {
            "" => Self::new(Tone::Neutral, Icon::Question, "Not calculated"),
            "Healthy" => Self::new(Tone::Good, Icon::Check, "Healthy"),
            "AtRisk" => Self::new(Tone::Waiting, Icon::Alert, "At risk"),
            "Breached" => Self::new(Tone::Bad, Icon::Cross, "Breached"),
            other => Self::unknown(other),
        }
    }

    pub(crate) fn post_mortem(state: &str, requires_human_action: bool) -> Self {
        match state {
            "" | "Open" if requires_human_action => Self::new(Tone::Waiting, Icon::Person, "Action required"),
            "" | "Open" => Self::new(Tone::Neutral, Icon::Circle, "Open"),
            "InReview" => Self::new(Tone::Busy, Icon::Eye, "In review"),
            "Closed" => Self::new(Tone::Good, Icon::Check, "Closed"),
            other => Self::unknown(other),
        }
    }

    pub(crate) fn cluster(connected: bool, degraded: bool) -> Self {
        match (connected, degraded) {
            (false, _) => Self::new(Tone::Bad, Icon::Cross, "Offline"),
            (true, true) => Self::new(Tone::Bad, Icon::Alert, "Degraded"),
            (true, false) => Self::new(Tone::Good, Icon::Check, "Healthy"),
        }
    }

    pub(crate) fn enabled(enabled: bool) -> Self {
        if enabled {
            Self::new(Tone::Good, Icon::Check, "Enabled")
        } else {
            Self::new(Tone::Neutral, Icon::Ban, "Disabled")
        }
    }

    pub(crate) fn condition(status: &str) -> Self {
        match status {
            "True" => Self::new(Tone::Good, Icon::Check, "True"),
            "False" => Self::new(Tone::Bad, Icon::Cross, "False"),
            _ => Self::new(Tone::Neutral, Icon::Question, "Unknown"),
        }
    }
}

#[component]
pub(crate) fn State(label: StateLabel) -> impl IntoView {
    view! { <span class=format!("state {}", label.tone.class())>{label.icon.view()} {label.text}</span> }
}

#[component]
pub(crate) fn Severity(#[prop(into)] severity: String) -> impl IntoView {
    view! {
        <span class="sevw">
            <span class=format!("sev {}", severity_class(&severity)) aria-hidden="true">
                <i></i>
                <i></i>
                <i></i>
                <i></i>
            </span>
            {signal_label(&severity)}
        </span>
    }
}

/// Returns the CSS class of a severity, or an empty text if it is unknown.
pub(crate) fn severity_class(severity: &str) -> &'static str {
    match severity {
        "critical" => "critical",
        "high" => "high",
        "medium" => "medium",
        "low" => "low",
        _ => "",
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use opsdeck_api::remediation::REMEDIATIONS;

    #[test]
    fn state_filter_of_fixes_has_shown_words() {
        use FixState::*;
        let running = [
            Preparing,
            Suggested,
            WaitingForApproval,
            Approved,
            WaitingForMerge,
            Applying,
            Verifying,
            Undoing,
        ];
        let ended = [
            Refused,
            Fixed,
            Inconclusive,
            Failed,
            Undone,
            Rejected,
            Expired,
            Withdrawn,
        ];
        let own = running.into_iter().chain(ended).map(|state| (Some(state), ""));
        let of_operator = REMEDIATIONS.filter("state").unwrap().choices();
        let choices = REMEDIATIONS.filter("stage").unwrap().choices();
        for (fix_state, state) in own.chain(of_operator.iter().map(|(state, _)| (None, *state))) {
            for started_at in [None, Some("2026-09-23T12:00:00Z".to_owned())] {
                let plan = RemediationItem {
                    fix_state,
                    state: state.into(),
                    started_at,
                    ..RemediationItem::default()
                };
                let choice = choices.iter().find(|(value, _)| Some(*value) == plan.stage());
                assert_eq!(choice.map(|(_, label)| *label), Some(StateLabel::plan(&plan).text()));
            }
        }
    }
}
