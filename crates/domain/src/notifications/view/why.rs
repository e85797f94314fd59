//! Tells who was paged for an incident, or why nobody was.
//!
//! The record in the Issue is the source, so every replica answers alike, also after the end. It
//! lacks the messages that no rule has selected, and for those the routing is asked again.

use crate::{
    fixes::view::masked_phrase,
    incidents::{
        lifecycle::imported::awaits_confirmation,
        record::{
            impact, responses,
            status::{self, is_open},
        },
    },
    notifications::{
        events::{self, OPERATOR_STATE},
        record::{DeliveryRecord, Entry, EntrySubject, Phase, RECORD, alert::Batch, unsent::Reason},
        routing::{
            Mismatch, is_pager, pages,
            route::{Route, covers},
            states_of, why_no_rule,
        },
        silences::Silences,
        view,
    },
    storage::{imported::imported_at, object::whole_second},
};
use jiff::Timestamp;
use opsdeck_api::{
    Phrase,
    access::Scope,
    notification::{ChannelState, ChannelStatus, DeliveryState, EventKind},
    phrase,
    why::{
        NO_SETTING, WhyAnswer,
        WhyQuestion::{NotPaged, Paged, Paging},
    },
};
use opsdeck_resources::{Issue, Typed as _};
use std::{collections::BTreeMap, sync::Arc};

const SILENCED: &str = "A silence has held back the messages.";
const SNOOZED: &str = "The incident is snoozed.";
const NO_RULE: &str = "No rule of a channel matches this incident.";
const NOT_ON_RECORD: &str = "No page is on record. An incident keeps only its latest messages.";
const LOOK_BACK: &str = "A pager selects it now. Look for a silence, a snooze or other rules at that time.";
const SEE_SILENCES: &str = "Silences are set on the Silences page, or with `--silences`.";
const END_SNOOZE: &str = "The snooze is set on the incident.";
const CHECK_CHANNEL: &str = "Check the channel in Settings → Notifications.";
const FEWER_SUMMARIES: &str = "With `group_pages: \"false\"` in the channel's `config`, only a storm is summarized.";
const CHANGE_RULES: &str = "Change `rules` of a NotificationPolicy, or the chart value `notifications.slack.channels`.";

/// The notification settings that apply to the incidents of one caller.
#[derive(Debug)]
pub struct Setup<'a> {
    pub channels: &'a [ChannelStatus],
    /// The channels that are on.
    pub routes: &'a [Route],
    /// The answer of an installation that sends nothing.
    pub off: Option<WhyAnswer>,
    pub silences: &'a Silences,
    pub scope: &'a Scope,
    pub now: Timestamp,
}

impl Setup<'_> {
    pub fn answers(&self, issue: Arc<Issue>) -> Vec<WhyAnswer> {
        let found = impact::with_found_severity(issue);
        let issue = self.silences.capped(found.clone(), self.now);
        let record = DeliveryRecord::of(&issue);
        let mut calls = deciding_calls(&record, &issue, |call| self.is_page(call, &issue));
        let has_pager = calls.iter().any(|call| self.is_to_pager(call));
        if has_pager {
            // Beside a pager, a chat matters only if its message is missing.
            calls.retain(|call| self.is_to_pager(call) || !call.is_sent_or_pending());
        }
        let mut answers: Vec<_> = calls.iter().map(|call| self.of_call(call, &issue)).collect();
        if has_pager {
            return answers;
        }
        // A full record has dropped its oldest deliveries.
        let has_alert = record.pagers.values().any(|it| !it.is_notice && it.alert.is_some());
        let was_told = has_alert
            || !record.followers.is_empty()
            || (!is_open(&issue) && view::Deliveries::of(&issue).is_anybody_told());
        if calls.is_empty() && was_told {
            answers.push(Paging.answer(NOT_ON_RECORD, ""));
            answers.extend(self.nearest_mismatches(&issue, &record));
            return answers;
        }
        if answers.iter().all(|answer| answer.question != Paged) {
            // A worsening that is held back leaves no entry.
            let misses_page = !calls.is_empty() && self.has_matching_pager(&issue);
            let is_silenced = is_open(&issue) && self.silences.until(&issue, self.now).is_some();
            if is_silenced && (calls.is_empty() || misses_page) {
                answers.push(NotPaged.answer(SILENCED, SEE_SILENCES));
            } else if misses_page && !is_open(&issue) {
                answers.push(Paging.answer(NOT_ON_RECORD, LOOK_BACK));
            } else if misses_page && responses::snoozed_until(&issue, self.now).is_some() {
                answers.push(NotPaged.answer(SNOOZED, END_SNOOZE));
            } else if issue.spec.severity != found.spec.severity {
                answers.push(NotPaged.answer("A silence limits the severity.", SEE_SILENCES));
            }
        }
        if let Some(off) = &self.off {
            answers.push(off.clone());
            return answers;
        }
        let mismatches = self.nearest_mismatches(&issue, &record);
        if calls.is_empty() {
            let general = without_delivery(&issue, self.channels, self.routes, self.now);
            if general.text != NO_RULE || mismatches.is_empty() {
                answers.push(general);
            }
        }
        answers.extend(mismatches);
        answers
    }

    fn has_matching_pager(&self, issue: &Issue) -> bool {
        let mut pagers = self.routes.iter().filter(|route| pages(route));
        pagers.any(|route| route.covers(issue) && mismatch(route, issue).is_none())
    }

    fn is_to_pager(&self, call: &Entry) -> bool {
        is_pager(&call.kind) || self.routes.iter().any(|route| route.id == call.channel && pages(route))
    }

    /// Also counts a webhook whose rules make it a pager, which the entry alone does not tell.
    fn is_page(&self, call: &Entry, issue: &Issue) -> bool {
        let is_sent = matches!(call.state, DeliveryState::Sent | DeliveryState::Summarized);
        call.has_paged(issue) || (is_sent && !call.is_grouped && self.is_to_pager(call))
    }

    /// Shows only the type and the result of a channel outside the scope.
    fn of_call(&self, call: &Entry, issue: &Issue) -> WhyAnswer {
        let (channel, message) = if view::is_visible(&call.channel, self.scope) {
            (call.channel.clone(), masked_phrase(&call.message))
        } else {
            (call.kind.to_string(), Phrase::default())
        };
        let answer = match call.state {
            DeliveryState::Pending if call.attempts == 0 => Paging.answer("The message waits to be sent.", ""),
            DeliveryState::Pending | DeliveryState::Failed => {
                NotPaged.answer(phrase!("The delivery has failed. {message}").trim_end(), CHECK_CHANNEL)
            }
            DeliveryState::Skipped if message.is_empty() => {
                NotPaged.answer("The message was held back.", "A cluster-wide role shows the reason.")
            }
            DeliveryState::Skipped => NotPaged.answer(&message, setting_of_skipped(&message)),
            DeliveryState::Sent | DeliveryState::Summarized => WhyAnswer {
                at: Some(view::time(call)),
                ..self.of_sent(call, issue)
            },
        };
        answer.about(&channel)
    }

    fn of_sent(&self, call: &Entry, issue: &Issue) -> WhyAnswer {
        if call.is_grouped {
            return NotPaged.answer("It was added to another alert, which had just paged.", NO_SETTING);
        }
        if call.event == EventKind::CauseFound {
            return Paged.answer(
                "The alert of an incident that has merged into this one names it.",
                NO_SETTING,
            );
        }
        match call.batch {
            Some(Batch::Installation(_)) => Paging.answer(Reason::InInstallationSummary, NO_SETTING),
            _ if !self.is_page(call, issue) => NotPaged.answer(
                "Only a message was sent, because the incident was not critical and the channel is no pager.",
                "Select the incident for a pager in `rules` of a NotificationPolicy.",
            ),
            Some(Batch::Storm(_)) => Paged.answer(Reason::InStormSummary, FEWER_SUMMARIES),
            None => Paged.answer("", ""),
        }
    }

    /// Names the channels that come nearest to a match, because the others are meant for other
    /// teams. Once a channel selects the incident, only the pagers are of interest.
    fn nearest_mismatches(&self, issue: &Issue, record: &DeliveryRecord) -> Vec<WhyAnswer> {
        let covering = || self.routes.iter().filter(|route| route.covers(issue));
        let is_selected = covering().any(|route| mismatch(route, issue).is_none());
        let missed: Vec<_> = covering()
            .filter(|route| pages(route) || !is_selected)
            .filter(|route| view::is_visible(&route.id, self.scope) && !record.has_told(&route.id))
            .map(|route| (route, mismatch(route, issue)))
            .collect();
        let Some(nearest) = missed.iter().filter_map(|(_, reason)| reason.as_ref()).max() else {
            return Vec::new();
        };
        let answer = |route: &Route| {
            NotPaged
                .answer(nearest.phrase(), setting_of(nearest, route))
                .about(&route.id)
        };
        let equal = missed.iter().filter(|(_, reason)| reason.as_ref() == Some(nearest));
        equal.map(|(route, _)| answer(route)).collect()
    }
}

/// Returns for each channel its first page, or else its last message that called for a person.
fn deciding_calls<'a>(record: &'a DeliveryRecord, issue: &Issue, is_page: impl Fn(&Entry) -> bool) -> Vec<&'a Entry> {
    let mut calls: BTreeMap<&str, &Entry> = BTreeMap::new();
    for entry in record.deliveries.iter().filter(|entry| !entry.is_notice) {
        let channel = entry.channel.as_str();
        if entry.event == EventKind::Resolved && entry.subject != EntrySubject::Alert && is_open(issue) {
            // The earlier messages were about an outage that has ended.
            calls.remove(channel);
        } else if entry.is_trigger() && !calls.get(channel).is_some_and(|call| is_page(call)) {
            calls.insert(channel, entry);
        }
    }
    calls.into_values().collect()
}

fn mismatch(route: &Route, issue: &Issue) -> Option<Mismatch> {
    why_no_rule(route, issue, &states_of(EventKind::Opened, &status::state(issue)))
}

/// Returns the reason why the start of an incident has no delivery.
pub(super) fn without_delivery(
    issue: &Issue,
    channels: &[ChannelStatus],
    routes: &[Route],
    now: Timestamp,
) -> WhyAnswer {
    let seen = DeliveryRecord::of(issue).seen;
    let is_imported = |it: &ChannelStatus| it.state == ChannelState::Imported && covers(it.namespace.as_deref(), issue);
    let covering = || routes.iter().filter(|route| route.covers(issue));
    let selecting: Vec<_> = covering().filter(|route| mismatch(route, issue).is_none()).collect();
    let was_on =
        |route: &&Route| whole_second(route.since) <= events::opened_at(issue) || (pages(route) && is_open(issue));
    if RECORD.read(issue).is_err() {
        Paging.answer(
            "The record of the deliveries cannot be read. Messages are still sent, but not shown here.",
            "",
        )
    } else if issue.annotation(OPERATOR_STATE).is_some() {
        Paging.answer(
            "The ChatCLI operator was responsible for the notifications about this incident.",
            "",
        )
    } else if selecting.is_empty() && channels.iter().any(is_imported) {
        let text = "The notification policy was imported. It sends nothing until an admin enables it in Settings → \
                    Notifications.";
        NotPaged.answer(text, "")
    } else if channels.is_empty() && routes.is_empty() {
        NotPaged.answer(
            "There is no notification channel. Settings → Notifications shows how to add one.",
            "",
        )
    } else if covering().next().is_none() {
        NotPaged.answer(
            "No channel that is turned on covers the namespace of this incident.",
            "Enable a NotificationPolicy in this namespace, or in that of Opsdeck.",
        )
    } else if selecting.is_empty() {
        NotPaged.answer(NO_RULE, CHANGE_RULES)
    } else if awaits_confirmation(issue) && selecting.iter().any(|route| pages(route)) {
        NotPaged.answer(
            "The incident was imported, and pages only if its problem is found again.",
            NO_SETTING,
        )
    } else if imported_at(issue).is_some() {
        Paging.answer("The incident was imported, and its past is not sent.", NO_SETTING)
    } else if !selecting.iter().any(was_on) {
        NotPaged.answer("The incident began before the channel was turned on.", NO_SETTING)
    } else if seen.is_silenced {
        NotPaged.answer(SILENCED, SEE_SILENCES)
    } else if responses::snoozed_until(issue, now).is_some() {
        NotPaged.answer(SNOOZED, END_SNOOZE)
    } else if seen.phase != Phase::Open && is_open(issue) {
        Paging.answer("No message has been sent yet.", "")
    } else if seen.phase == Phase::Unseen {
        Paging.answer("No message was recorded.", "")
    } else {
        NotPaged.answer(
            "No rule of a channel matched this incident when it began.",
            CHANGE_RULES,
        )
    }
}

fn setting_of(mismatch: &Mismatch, route: &Route) -> &'static str {
    if route.policy.is_none() {
        return "The chart values `teams`, `notifications.pager` and `notifications.slack.channels` choose the incidents.";
    }
    match mismatch {
        Mismatch::Owner => "Change the owners of the channel, or the owner label of the workload.",
        Mismatch::NoRule => "Change `rules[].channels` of the NotificationPolicy.",
        Mismatch::Namespace => "Change `rules[].namespaces` of the NotificationPolicy.",
        Mismatch::ResourceKind => "Change `rules[].resourceKinds` of the NotificationPolicy.",
        Mismatch::SignalType => "Change `rules[].signalTypes` of the NotificationPolicy.",
        Mismatch::Severity(_) => "Change `rules[].severities` of the NotificationPolicy.",
        Mismatch::State => "Change `rules[].states` of the NotificationPolicy.",
        Mismatch::NotForPagers | Mismatch::NotTold | Mismatch::OtherAudience => NO_SETTING,
    }
}

/// Finds a reason by its text, which is all that the record keeps. A throttle names its setting.
fn setting_of_skipped(message: &str) -> &'static str {
    let settings = [
        (Reason::Snoozed, END_SNOOZE),
        (Reason::Silenced, SEE_SILENCES),
        (Reason::ChannelOff, CHECK_CHANNEL),
        (Reason::Covered, NO_SETTING),
        (Reason::Reacted, NO_SETTING),
        (Reason::Recovering, NO_SETTING),
        (Reason::Closed, NO_SETTING),
        (Reason::Imported, NO_SETTING),
    ];
    let found = settings.into_iter().find(|(reason, _)| reason.to_string() == message);
    found.map_or("", |(_, setting)| setting)
}
