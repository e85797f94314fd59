//! Decides whether an incident needs a person from a pager now.

use crate::{
    formats::duration::later,
    incidents::record::{
        impact::{self, Impact, Spread},
        origin, owners,
        responses::Concern,
        state::State,
        status::{self, is_open},
        team_responses,
    },
    notifications::{
        events::{Incident, affected},
        record::{
            DeliveryRecord,
            alert::{Outage, Pager},
            unsent::Reason,
        },
        routing::{route::Route, selects_namespace, selects_start},
    },
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_resources::{Issue, Severity, Typed as _};

/// A failure that returns rings again only if it lasts this long, so that flapping pages once.
const RELAPSE_TIME: SignedDuration = SignedDuration::from_mins(5);

#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Need {
    End,
    Acknowledged,
    Wait(Reason),
    /// The outage has just returned.
    Relapse,
    Page,
}

impl Need {
    /// Returns None if the pager must ring.
    pub(super) fn why_no_page(&self) -> Option<Reason> {
        match self {
            Self::End => Some(Reason::Closed),
            Self::Acknowledged => Some(Reason::Reacted),
            Self::Wait(reason) => Some(reason.clone()),
            Self::Relapse | Self::Page => None,
        }
    }
}

/// The facts from which the need for one pager follows.
#[derive(Debug)]
pub(super) struct Situation {
    pub outage: Outage,
    /// The end of the alert. None while the incident is open.
    ends_at: Option<Timestamp>,
    /// The time of the latest acknowledgement that counts for the pager.
    pub acknowledged_at: Option<Timestamp>,
    /// The first reason to wait, apart from a snooze.
    wait: Option<Reason>,
    snoozed_until: Option<Timestamp>,
    /// The time at which Opsdeck has found that the outage is back.
    returned_at: Option<Timestamp>,
    /// The next start or end of a silence, unless the events of the incident wait for it anyway.
    silence_changes_at: Option<Timestamp>,
}

impl Situation {
    /// `is_selected` is true if a rule or a call selects the pager now.
    pub(super) fn of(
        incident: &Incident<'_>,
        record: &DeliveryRecord,
        (route, pager): (&Route, &Pager),
        is_selected: bool,
        now: Timestamp,
    ) -> Self {
        let mut situation = if pager.is_notice {
            Self::of_notice(incident, record, route, now)
        } else {
            Self::of_incident(incident, record, route, now)
        };
        if !is_selected && !pager.is_notice && pager.called_in != Some(situation.outage.opened_at) {
            situation.wait.get_or_insert(Reason::NoLongerSelected);
        }
        // So the problem gets a page of its own when it is no longer old.
        if impact::is_old(incident.issue) {
            situation.outage.severity = Severity::Low;
        }
        situation
    }

    fn of_incident(incident: &Incident<'_>, record: &DeliveryRecord, route: &Route, now: Timestamp) -> Self {
        let (issue, impact) = (incident.issue, Impact::of(incident.issue));
        let mut opened_at = status::opened_at(issue);
        // A tenant that closes its incident neither ends the outage of others nor delays their
        // page.
        if let Some(spread) = impact.spread.as_ref()
            && impact.affects_other_tenants()
        {
            opened_at = opened_at.min(spread.opened_at().max(issue.created_or_zero()));
        }
        let own = concern(issue, &incident.joined, route);
        let mut acknowledged_at = None;
        if is_open(issue) || impact.is_merged() {
            acknowledged_at = own.acknowledged_at();
        }
        let wait = if is_open(issue) {
            // A reopening removes the time of the earlier recovery with its second write.
            let has_recovered = status::outage(issue).ended_at >= Some(opened_at) && !State::of(issue).needs_person();
            let is_recovering = has_recovered && !impact.affects_other_tenants();
            let silence = record.seen.is_silenced.then_some(Reason::Silenced);
            is_recovering.then_some(Reason::Recovering).or(silence)
        } else if let Some(root) = incident.root {
            let gets_root = route.covers(root) && selects_start(route, root);
            // Otherwise the alert of a joined incident would ring on beside that of its root.
            if gets_root {
                acknowledged_at = acknowledged_at.max(concern_of_merged(issue, root, route).acknowledged_at());
            } else {
                let team = team_responses::acknowledgement(root, &issue.spec.resource.namespace);
                acknowledged_at = acknowledged_at.max(team.and_then(|act| act.at));
            }
            let is_replaced = gets_root || DeliveryRecord::of(root).pagers.contains_key(&route.id);
            // A pager that learns nothing of the root still needs this incident.
            let has_recovered = impact.merge.as_ref().is_some_and(|merge| merge.has_recovered);
            (is_replaced || has_recovered || incident.silences.until(issue, now).is_some()).then_some(Reason::Closed)
        } else {
            Some(Reason::Closed)
        };
        let is_reopened = opened_at > issue.created_or_zero() && Some(opened_at) > impact.renewed_at();
        Self {
            outage: Outage {
                opened_at,
                severity: issue.spec.severity.clone(),
            },
            ends_at: (!is_open(issue)).then(|| impact::alert_ends_at(issue).unwrap_or(Timestamp::MIN)),
            acknowledged_at,
            wait,
            snoozed_until: own.snoozed_until(now),
            returned_at: (is_reopened && !origin::is_reopened_by_person(issue)).then_some(opened_at),
            silence_changes_at: None,
        }
    }

    /// A notice rests on the signed [`Spread`] and on what its team has done, so the owner of the
    /// root has no say.
    fn of_notice(incident: &Incident<'_>, record: &DeliveryRecord, route: &Route, now: Timestamp) -> Self {
        let spread: Spread = Impact::of(incident.issue).spread.unwrap_or_default();
        let (objects, outage) = (affected::objects(&spread, route), affected::outage(&spread, route));
        let effects: Vec<_> = objects
            .iter()
            .map(|it| incident.silences.on_problem(it, None, now))
            .collect();
        let is_silenced = effects.iter().all(|effect| effect.silenced.is_some());
        let namespaces: Vec<_> = objects.iter().map(|object| object.namespace.clone()).collect();
        let mut team_at = team_responses::of_all(incident.issue, &namespaces).and_then(|act| act.at);
        // People acknowledge namespaces. An owner can recover and fail again while others in its
        // namespace go on failing.
        if !route.owners.is_empty() && team_at < outage.opened_at {
            team_at = None;
        }
        let concern = |issue| Concern {
            issue,
            joined: &[],
            severity: &spread.severity,
            namespaces: namespaces.clone(),
            is_cluster_wide: false,
        };
        let is_of_team = |it: &&Issue| objects.iter().any(|own| own.namespace == it.spec.resource.namespace);
        let concerns = || incident.members().filter(is_of_team).map(concern);
        let recovery = outage.ended_at.map(|_| Reason::Recovering);
        Self {
            outage: Outage {
                opened_at: outage.opened_at.unwrap_or_default(),
                severity: spread.severity.clone(),
            },
            ends_at: (!record.notices.contains_key(&route.id)).then_some(Timestamp::MIN),
            acknowledged_at: concerns()
                .filter_map(|concern| concern.acknowledged_at())
                .max()
                .max(team_at),
            wait: recovery.or(is_silenced.then_some(Reason::Silenced)),
            snoozed_until: concerns().filter_map(|concern| concern.snoozed_until(now)).max(),
            returned_at: if outage.is_relapse { outage.opened_at } else { None },
            silence_changes_at: effects.iter().filter_map(|effect| effect.changes_at).min(),
        }
    }

    pub(super) fn need(&self, now: Timestamp) -> Need {
        self.need_if(self.acknowledged_at.is_some(), now)
    }

    /// Returns whether an acknowledgement has followed the alert of the latest call.
    pub(super) fn answers_further(&self, pager: &Pager) -> bool {
        self.acknowledged_at > pager.acknowledged_before_further
    }

    /// Returns the first need that applies.
    pub(super) fn need_if(&self, is_acknowledged: bool, now: Timestamp) -> Need {
        if self.ends_at.is_some_and(|at| at <= now) {
            Need::End
        } else if is_acknowledged {
            Need::Acknowledged
        } else if let Some(reason) = &self.wait {
            Need::Wait(reason.clone())
        } else if self.snoozed_until.is_some() {
            Need::Wait(Reason::Snoozed)
        } else if Some(now) < self.relapse_ends_at() {
            Need::Relapse
        } else {
            Need::Page
        }
    }

    /// Returns the times at which the need can change without a change of an object.
    pub(super) fn changes_at(&self) -> impl Iterator<Item = Timestamp> {
        let times = [
            self.ends_at,
            self.snoozed_until,
            self.relapse_ends_at(),
            self.silence_changes_at,
        ];
        times.into_iter().flatten()
    }

    fn relapse_ends_at(&self) -> Option<Timestamp> {
        self.returned_at.map(|at| later(at, RELAPSE_TIME))
    }
}

/// Returns the part of an outage that a channel is responsible for. A policy of the whole cluster
/// can have the pager of an affected team, which its rules or its owners then tell.
pub(super) fn concern<'a>(issue: &'a Issue, joined: &'a [&'a Issue], route: &Route) -> Concern<'a> {
    let (namespace, is_owner) = (&issue.spec.resource.namespace, owners::selects(&route.owners, issue));
    // A pager for Opsdeck's namespace selects none of the teams that a node affects. The
    // acknowledgement of any one of them would stop it.
    if namespace.is_empty() && route.namespaces.is_none() && is_owner && selects_namespace(route, issue.namespace()) {
        return Concern::cluster_wide(issue, joined);
    }
    let is_for_cause = selects_namespace(route, namespace) && is_owner;
    let whole = if route.namespaces.is_none() && is_for_cause {
        Concern::cluster_wide(issue, joined)
    } else {
        Concern::whole(issue, joined)
    };
    whole.limited_to(|namespace| selects_namespace(route, namespace))
}

/// Returns the concern that an acknowledgement of `root` must cover to stop the alert of `merged`.
/// A root stops affecting a namespace also when its workload goes on failing for another reason.
fn concern_of_merged<'a>(merged: &Issue, root: &'a Issue, route: &Route) -> Concern<'a> {
    let (mut concern, namespace) = (concern(root, &[], route), &merged.spec.resource.namespace);
    let has_recovered = Impact::of(merged).merge.is_some_and(|merge| merge.has_recovered);
    if !has_recovered && !namespace.is_empty() && selects_namespace(route, namespace) {
        concern.namespaces.push(namespace.clone());
    }
    concern
}
