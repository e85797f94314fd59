//! Tells why a closed incident must stay after its period.

use super::{Objects, incident::Incident};
use crate::{
    incidents::{
        alerts::stored::is_firing,
        record::{origin, state::State, status::closed_at},
    },
    monitoring::slo::{self, plan::Plan},
    notifications::{
        self,
        reminder::{ReminderRecord, reference, sla::MAX_AVERAGED},
    },
    postmortem::tracker::Subject as _,
    storage::imported,
};
use jiff::Timestamp;
use opsdeck_resources::{Issue, ServiceLevelObjective, Typed as _};
use std::collections::HashSet;

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Reason {
    OpenRequest,
    OpenPlan,
    Undelivered,
    /// Without the closed incident, a new one would be opened.
    ProblemRemains,
    Objective,
    Uncounted,
    SlaAverage,
    FollowedFix,
}

pub(super) struct Needs<'a> {
    objects: &'a Objects<'a>,
    /// Namespace and name of the incidents in the average times of an SLA.
    averaged: HashSet<(&'a str, &'a str)>,
    /// Namespace and name of the incidents with a follow-up whose pull request has no outcome yet.
    followed: HashSet<(&'a str, &'a str)>,
    /// The enabled objectives, each with its windows.
    objectives: Vec<(&'a ServiceLevelObjective, Plan)>,
    now: Timestamp,
}

impl Reason {
    pub fn text(self) -> &'static str {
        match self {
            Self::OpenRequest => "an approval request is open",
            Self::OpenPlan => "a plan is open",
            Self::Undelivered => "a notification is not delivered",
            Self::ProblemRemains => "its problem or alert remains",
            Self::Objective => "it is in the window of an SLO",
            Self::Uncounted => "an SLA or escalation has not counted it",
            Self::SlaAverage => "it is in the averages of an SLA",
            Self::FollowedFix => "Opsdeck follows its pull request",
        }
    }
}

impl<'a> Needs<'a> {
    pub(super) fn new(objects: &'a Objects<'a>, now: Timestamp) -> Self {
        // `opsdeck prune` cannot know whether the server has a Prometheus.
        let objectives = (objects.objectives.iter())
            .filter_map(|objective| Some((*objective, Plan::new(&objective.spec, false).ok()?)));
        let followed = objects.postmortems.iter().filter(|it| it.awaits_fix(now));
        Self {
            objects,
            followed: followed
                .map(|it| (it.namespace(), it.spec.issue_ref.name.as_str()))
                .collect(),
            averaged: averaged(objects),
            objectives: objectives.collect(),
            now,
        }
    }

    pub(super) fn reason(&self, incident: &Incident<'_>) -> Option<Reason> {
        if incident.has_open_request() {
            return Some(Reason::OpenRequest);
        }
        if incident.has_open_plan() {
            return Some(Reason::OpenPlan);
        }
        let issue = incident.issue?;
        let reasons = [
            (
                Reason::Undelivered,
                notifications::record::DeliveryRecord::of(issue).is_awaited(),
            ),
            (Reason::ProblemRemains, self.has_problem(issue)),
            (Reason::Objective, self.is_in_window(issue)),
            (Reason::Uncounted, self.is_uncounted(issue)),
            (
                Reason::SlaAverage,
                self.averaged.contains(&(issue.namespace(), issue.name())),
            ),
            (
                Reason::FollowedFix,
                issue.awaits_fix(self.now) || self.followed.contains(&(issue.namespace(), issue.name())),
            ),
        ];
        reasons
            .into_iter()
            .find_map(|(reason, applies)| applies.then_some(reason))
    }

    /// Returns whether a person has closed the incident of a problem that has not ended since.
    fn has_problem(&self, issue: &Issue) -> bool {
        let is_alerting = |(objective, _): &(&ServiceLevelObjective, Plan)| {
            let mut alerts = objective.status.iter().flat_map(|status| &status.active_alerts);
            slo::incidents::belongs_to(issue, objective) && alerts.any(|alert| alert.fired_at <= closed_at(issue))
        };
        (origin::is_diagnosed(issue) && State::of(issue).problem_ended_at().is_none())
            || is_firing(issue)
            || self.objectives.iter().any(is_alerting)
    }

    fn is_in_window(&self, issue: &Issue) -> bool {
        self.objectives.iter().any(|(objective, plan)| {
            objective.namespace() == issue.namespace() && slo::downtime::reads(&objective.spec, plan, issue, self.now)
        })
    }

    /// Nobody continues the record of an imported incident.
    fn is_uncounted(&self, issue: &Issue) -> bool {
        !imported::is_copy(issue) && ReminderRecord::of(issue).is_needed(&self.objects.policies)
    }
}

fn averaged<'a>(objects: &Objects<'a>) -> HashSet<(&'a str, &'a str)> {
    let slas = objects.policies.slas.iter();
    let mut places: Vec<_> = slas.map(|sla| (reference(&*sla.object), MAX_AVERAGED)).collect();
    let mut averaged = HashSet::new();
    for &issue in &objects.issues {
        places.retain(|(_, free)| *free > 0);
        if places.is_empty() {
            break;
        }
        let policy = ReminderRecord::of(issue).sla.map(|judgement| judgement.policy);
        if let Some((_, free)) = places.iter_mut().find(|(sla, _)| Some(sla) == policy.as_ref()) {
            *free -= 1;
            averaged.insert((issue.namespace(), issue.name()));
        }
    }
    averaged
}
