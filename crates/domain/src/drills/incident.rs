//! The incidents of a run: the times of the response, and their marks.

use super::{
    EXPERIMENT_LABEL, Run, Situation,
    attribution::{self, Attribution},
};
use crate::{
    formats::duration::later,
    incidents::record::{
        annotations,
        drilled::{self, MAX_PERIODS, RECORD},
        origin::is_chaos,
        status::outage,
    },
    notifications::record::DeliveryRecord,
    storage::object::{conditional, whole_second},
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::notification::DeliveryState;
use opsdeck_resources::{Change, Issue, Signal, Typed as _, Verb};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

/// The start of an outage comes from the clock of a node.
const CLOCK_SKEW: SignedDuration = SignedDuration::from_secs(2);
/// The diagnosis notices a recovery later than the drill.
const RECOVERY_MARGIN: SignedDuration = SignedDuration::from_mins(1);
/// A message or an acknowledgement counts for this long after the end of the run.
const MAX_RESPONSE_TIME: SignedDuration = SignedDuration::from_hours(1);

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Response {
    pub incident: String,
    pub detected_at: Timestamp,
    /// The incident is about failing requests, which ready pods can have, too.
    pub has_errors: bool,
    pub first_message_at: Option<Timestamp>,
    pub acknowledged_at: Option<Timestamp>,
}

impl Run {
    /// Notes the first incident of the run, its first message and its acknowledgement, and the
    /// start of a real outage.
    pub fn note_response(&mut self, situation: &Situation<'_>) {
        let incidents = self.incidents(situation);
        let Some(started) = &mut self.started else {
            return;
        };
        if incidents.iter().any(|(_, link)| *link != Attribution::Caused) {
            started.real_since.get_or_insert(situation.now);
        }
        let related = incidents
            .into_iter()
            .filter(|(_, link)| *link != Attribution::Unrelated);
        let Some((issue, _)) = related.min_by_key(|(issue, _)| issue.created()) else {
            return;
        };
        // A reopened incident still has the times of its last outage.
        let start = started.at;
        let is_new = |at: &Timestamp| *at >= start;
        let response = started.response.get_or_insert_with(|| Response {
            incident: issue.name().to_owned(),
            detected_at: issue.created().filter(is_new).unwrap_or(situation.now),
            ..Response::default()
        });
        response.has_errors |= issue.spec.signal_type.as_str() == Signal::ErrorRate.as_str();
        let record = DeliveryRecord::of(issue);
        let sent = record.deliveries.iter();
        let sent = sent.filter(|entry| matches!(entry.state, DeliveryState::Sent | DeliveryState::Summarized));
        let first_message_at = sent.filter_map(|entry| entry.attempted_at).filter(is_new).min();
        let acknowledged_at = annotations::acknowledged_at(issue);
        response.first_message_at = response.first_message_at.or(first_message_at);
        response.acknowledged_at = response.acknowledged_at.or(acknowledged_at.filter(is_new));
    }

    /// Returns the writes that add the period of the run to the incidents that it has caused. The
    /// period ends when a real outage shows.
    pub fn marks(&self, situation: &Situation<'_>) -> Vec<Change> {
        let real_since = self.started.as_ref().and_then(|started| started.real_since);
        let mark = |(issue, link): (&Issue, Attribution)| {
            let mut periods = RECORD.read_or_default(issue);
            let (start, end) = self.period(situation.now)?;
            let period = (start, real_since.map_or(end, |since| since.min(end)));
            let is_marked = periods.iter().any(|(other, _)| *other == start);
            if periods.contains(&period) || (link != Attribution::Caused && !is_marked) {
                return None;
            }
            periods.retain(|(start, _)| *start != period.0);
            periods.drain(..periods.len().saturating_sub(MAX_PERIODS - 1));
            periods.push(period);
            let mut metadata = json!({"annotations": {RECORD.key: RECORD.write(issue, &periods).ok()?}});
            if real_since.is_none() && drilled::without(&periods, issue, situation.now).is_empty() {
                metadata["labels"] = labels(Some(situation.experiment.name()));
            }
            Some(conditional(issue, Verb::Patch(json!({ "metadata": metadata }))))
        };
        self.incidents(situation).into_iter().filter_map(mark).collect()
    }

    pub fn awaits_response(&self, now: Timestamp) -> bool {
        self.effects().is_some() && self.ended_at.is_none_or(|at| now <= later(at, MAX_RESPONSE_TIME))
    }

    /// Returns whether the target has an outage beside which a fault must not go on.
    pub(super) fn meets_real_outage(&self, situation: &Situation<'_>) -> bool {
        let mut incidents = self.incidents(situation).into_iter();
        incidents.any(|(issue, link)| link == Attribution::Unrelated || attribution::is_critical(issue))
    }

    /// Returns the time in which the fault can explain an outage of the target.
    fn period(&self, now: Timestamp) -> Option<(Timestamp, Timestamp)> {
        let started = self.effects()?;
        let recovered_at = started.recovered_at.map(|at| match self.plan.fault.is_stress() {
            true => at.max(started.fault_ends_at),
            false => at,
        });
        let end = match self.ended_at {
            Some(_) if recovered_at.is_some() && !started.is_target_changed => Timestamp::MAX,
            Some(at) => at,
            // Renewed every minute, so that the period ends soon if the experiment is deleted.
            None => Timestamp::from_second((now.as_second() / 60 + 2) * 60).ok()?,
        };
        let end = recovered_at.map_or(end, |at| end.min(later(at, RECOVERY_MARGIN)));
        Some((later(started.at, -CLOCK_SKEW), whole_second(end.min(self.deadline()?))))
    }

    /// Returns the incidents of the target that have begun during the run.
    fn incidents<'a>(&self, situation: &Situation<'a>) -> Vec<(&'a Issue, Attribution)> {
        let period = self.period(situation.now).zip(self.effects());
        let Some(((start, end), started)) = period.filter(|_| self.awaits_response(situation.now)) else {
            return Vec::new();
        };
        let is_in_period = |issue: &&Issue| {
            let outage = outage(issue);
            (start..end).contains(&outage.relapsed_at().unwrap_or(outage.began_at))
        };
        let issues = situation.issues.iter().copied();
        let of_target = issues.filter(|issue| issue.spec.resource == self.plan.target);
        let attribute = |issue| (issue, attribution::of(issue, self.plan.fault, started));
        of_target.filter(is_in_period).map(attribute).collect()
    }
}

/// Returns the end of the last drill of an incident that Opsdeck has labelled.
pub fn marked_until(issue: &Issue) -> Option<Timestamp> {
    let periods = is_chaos(issue).then(|| RECORD.read_or_default(issue))?;
    periods.into_iter().map(|(_, end)| end).max()
}

/// Returns the write that makes an incident a real one, if it has outlasted its drill or returned.
pub fn unmark(issue: &Issue, now: Timestamp) -> Option<Change> {
    let is_real = marked_until(issue).is_some() && !drilled::real_periods(issue, now).is_empty();
    is_real.then(|| conditional(issue, Verb::Patch(json!({"metadata": {"labels": labels(None)}}))))
}

fn labels(experiment: Option<&str>) -> Value {
    json!({"platform.chatcli.io/source": experiment.map(|_| "chaos-experiment"), EXPERIMENT_LABEL: experiment})
}
