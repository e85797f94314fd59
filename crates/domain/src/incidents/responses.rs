//! Decides for which outage, and for whom, an acknowledgement or a snooze counts.
//!
//! Ana acknowledges `shop/web` at `high`. It becomes `critical`, so her acknowledgement stops
//! counting. No code has to remove it for that, because it is stored with what she has seen. A
//! tenant can write any annotation, so these values are part of the signed [`Impact`].

use super::{
    impact::{self, Impact},
    origin,
    status::{closed_at, is_open, opened_at, outage},
    triage,
};
use crate::storage::planned_write::PlannedWrite;
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::access::Scope;
use opsdeck_resources::{Issue, Severity, Typed as _, Verb, issue::annotation, moment};
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// An older incident was about something else, even if a root explains it now.
const MAX_JOINED_AGE: SignedDuration = SignedDuration::from_mins(15);
/// An incident can be closed for its root shortly before that is open.
const MAX_JOIN_LEAD: SignedDuration = SignedDuration::from_mins(1);
/// Further patterns are left out, which costs at most a second page.
const MAX_RIGHTS_BYTES: usize = 1000;

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Response {
    Acknowledgement,
    Snooze,
}

/// The values of the present acknowledgement and snooze.
#[serde_with::apply(Option => #[serde(skip_serializing_if = "Option::is_none")])]
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
#[serde(default)]
pub(crate) struct Responses {
    acknowledgement: Option<Values>,
    snooze: Option<Values>,
}

#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
struct Values {
    /// The time in the annotations. With another one, kubectl has replaced the response.
    time: String,
    opened_at: Timestamp,
    severity: Severity,
    rights: Rights,
    /// Others can reopen an incident without changing its `opened_at`.
    #[serde(default)]
    was_closed: bool,
}

#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
enum Rights {
    Cluster,
    /// The namespace of the Issue, and those that match these patterns.
    Namespaces(Vec<String>),
}

/// The outage for which a channel or a policy would call somebody.
#[derive(Debug)]
pub struct Concern<'a> {
    pub issue: &'a Issue,
    /// The result of [`joined`].
    pub joined: &'a [&'a Issue],
    pub severity: &'a Severity,
    /// The failing namespaces that the channel or the policy selects.
    pub namespaces: Vec<String>,
}

// === impl Response ===

impl Response {
    const ALL: [Self; 2] = [Self::Acknowledgement, Self::Snooze];

    /// Returns whether the incident has this response for its present outage and severity.
    pub(super) fn is_current(self, issue: &Issue) -> bool {
        self.current(issue).is_some()
    }

    /// Stores the values of a response through the API in the same write.
    pub(super) fn add_values(self, mut write: PlannedWrite, issue: &Issue, scope: &Scope) -> PlannedWrite {
        let Verb::Patch(patch) = &mut write.verb else {
            return write;
        };
        let (annotations, mut impact) = (&mut patch["metadata"]["annotations"], Impact::of(issue));
        // A team must not narrow the acknowledgement of an admin by repeating it.
        let earlier = self.current(issue).filter(|_| self == Self::Acknowledgement);
        let rights = Rights::of(scope, earlier.map(|values| values.rights));
        let time = annotations[self.time_key()].as_str();
        let values = time.map(|time| Values::new(issue, time, rights));
        if std::mem::replace(impact.responses.get_mut(self), values) == *impact.responses.get_mut(self) {
            return write;
        }
        // Without its values, the response has the rights of kubectl.
        if let Ok(text) = impact::RECORD.write(issue, &impact) {
            annotations[impact::RECORD.key] = text.into();
        }
        write
    }

    fn current(self, issue: &Issue) -> Option<Values> {
        self.values(issue).filter(|values| values.is_current(issue))
    }

    /// Returns None without the annotation. An edit with kubectl has no stored values at first.
    fn values(self, issue: &Issue) -> Option<Values> {
        let is_set = match self {
            Self::Acknowledgement => issue
                .annotation(annotation::ACKNOWLEDGED)?
                .trim()
                .eq_ignore_ascii_case("true"),
            Self::Snooze => issue.annotation(annotation::SNOOZED_UNTIL).is_some(),
        };
        if !is_set {
            return None;
        }
        let time = issue.annotation(self.time_key()).unwrap_or_default();
        let mut impact = Impact::of(issue);
        let stored = impact.responses.get_mut(self).take();
        let unstored = || {
            let mut values = Values::new(issue, time, Rights::Namespaces(Vec::new()));
            // Earlier releases have let the acknowledgement of a root count for all that it
            // affects.
            if self == Self::Acknowledgement && impact.spread.is_some_and(|spread| !spread.checks_rights) {
                values.rights = Rights::Cluster;
            }
            // They have also left the acknowledgement on a reopened incident.
            let given_at = moment::parse(time).filter(|at| *at >= issue.created_or_zero());
            values.opened_at = given_at.map_or(values.opened_at, |at| at.min(values.opened_at));
            values
        };
        Some(stored.filter(|values| values.time == time).unwrap_or_else(unstored))
    }

    fn time_key(self) -> &'static str {
        match self {
            Self::Acknowledgement => annotation::ACKNOWLEDGED_AT,
            Self::Snooze => annotation::SNOOZED_UNTIL,
        }
    }

    fn annotations(self) -> &'static [&'static str] {
        match self {
            Self::Acknowledgement => &[
                annotation::ACKNOWLEDGED,
                annotation::ACKNOWLEDGED_AT,
                annotation::ACKNOWLEDGED_BY,
            ],
            Self::Snooze => &[annotation::SNOOZED_UNTIL, annotation::SNOOZED_BY],
        }
    }

    /// Adds the removal of the responses that an incident has to the annotations of a merge patch.
    pub(super) fn remove_all(annotations: &mut Value, issue: &Issue) {
        for response in Self::ALL {
            if response.values(issue).is_some() {
                response.remove(annotations);
            }
        }
    }

    /// Adds the removal of the response to the annotations of a merge patch.
    pub(super) fn remove(self, annotations: &mut Value) {
        for key in self.annotations() {
            annotations[key] = Value::Null;
        }
    }
}

// === impl Responses ===

impl Responses {
    pub(super) fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Stores the values of edits with kubectl, and adds the removal of each response that no
    /// longer counts to `annotations`, so that kubectl shows the same as the dashboard.
    pub(super) fn update(&mut self, issue: &Issue, annotations: &mut Value) {
        for response in Response::ALL {
            let (stored, values) = (self.get_mut(response).take(), response.values(issue));
            match values {
                Some(mut values) if values.is_current(issue) => {
                    values.was_closed = !is_open(issue);
                    *self.get_mut(response) = Some(values);
                }
                None if stored.is_none() => {}
                _ => response.remove(annotations),
            }
        }
    }

    fn get_mut(&mut self, response: Response) -> &mut Option<Values> {
        match response {
            Response::Acknowledgement => &mut self.acknowledgement,
            Response::Snooze => &mut self.snooze,
        }
    }
}

// === impl Values ===

impl Values {
    fn new(issue: &Issue, time: &str, rights: Rights) -> Self {
        Self {
            time: time.to_owned(),
            opened_at: opened_at(issue),
            severity: impact::paged_severity(issue),
            rights,
            was_closed: !is_open(issue),
        }
    }

    fn is_current(&self, issue: &Issue) -> bool {
        // Severities are ordered from critical to low.
        let is_same = self.opened_at >= opened_at(issue) && self.severity <= issue.spec.severity;
        !is_open(issue) || (is_same && !self.was_closed)
    }
}

// === impl Rights ===

impl Rights {
    fn of(scope: &Scope, earlier: Option<Self>) -> Self {
        let (Scope::Namespaces(own), Self::Namespaces(mut patterns)) =
            (scope, earlier.unwrap_or(Self::Namespaces(Vec::new())))
        else {
            return Self::Cluster;
        };
        patterns.retain(|pattern| !own.contains(pattern));
        let mut bytes = 0;
        let fitting = own.iter().cloned().chain(patterns).take_while(|pattern| {
            bytes += pattern.len() + r#""","#.len();
            bytes <= MAX_RIGHTS_BYTES
        });
        Self::Namespaces(fitting.collect())
    }

    fn include(&self, namespaces: &[String], issue: &Issue) -> bool {
        let Self::Namespaces(patterns) = self else {
            return true;
        };
        // Whoever may change the Issues of Opsdeck's namespace is an admin.
        let is_of_admin = patterns.is_empty() && Impact::of(issue).spread.is_some_and(|spread| !spread.is_of_tenant);
        let (scope, own) = (Scope::Namespaces(patterns.clone()), &issue.spec.resource.namespace);
        is_of_admin || namespaces.iter().all(|it| it == own || scope.contains(it))
    }
}

// === impl Concern ===

impl<'a> Concern<'a> {
    /// Returns the concern of somebody who is responsible for all namespaces.
    pub fn whole(issue: &'a Issue, joined: &'a [&'a Issue]) -> Self {
        // A root without a namespace belongs to the teams that it has affected, also as it
        // recovers.
        let has_namespace = !issue.spec.resource.namespace.is_empty();
        let spread = Impact::of(issue)
            .spread
            .filter(|spread| spread.ended_at.is_none() || !has_namespace);
        let mut namespaces: Vec<_> = spread.unwrap_or_default().namespaces.into_keys().collect();
        namespaces.push(issue.spec.resource.namespace.clone());
        namespaces.retain(|namespace| !namespace.is_empty());
        Self {
            issue,
            joined,
            severity: &issue.spec.severity,
            namespaces,
        }
    }

    #[must_use]
    pub fn limited_to(mut self, selects: impl Fn(&str) -> bool) -> Self {
        self.namespaces.retain(|namespace| selects(namespace));
        self
    }

    pub fn is_acknowledged(&self) -> bool {
        self.responded(Response::Acknowledgement).next().is_some()
    }

    /// Returns the time of the latest acknowledgement that counts. One with kubectl can lack its
    /// time, and is then older than everything.
    pub(crate) fn acknowledged_at(&self) -> Option<Timestamp> {
        let time = |issue: &Issue| issue.annotation(annotation::ACKNOWLEDGED_AT).and_then(moment::parse);
        let acknowledged = self.responded(Response::Acknowledgement);
        acknowledged.map(|issue| time(issue).unwrap_or_default()).max()
    }

    pub fn snoozed_until(&self, now: Timestamp) -> Option<Timestamp> {
        let ends = self.responded(Response::Snooze);
        ends.filter_map(|issue| triage::snoozed_until(issue, now)).max()
    }

    /// Returns the incidents whose response counts.
    fn responded(&self, response: Response) -> impl Iterator<Item = &'a Issue> {
        let mut issues = beginnings(self.issue, self.joined);
        // Whoever has answered a later incident has not seen the page of the root.
        issues.retain(|it| failed_at(it) <= opened_at(self.issue));
        let issues = [self.issue].into_iter().chain(issues);
        issues.filter(move |issue| {
            let counts = |it: Values| it.severity <= *self.severity && it.rights.include(&self.namespaces, issue);
            response.current(issue).is_some_and(counts)
        })
    }
}

/// Returns whether the acknowledgement of an incident counts for all namespaces that it affects.
pub fn is_fully_acknowledged(issue: &Issue) -> bool {
    triage::is_acknowledged(issue) && Concern::whole(issue, &[]).is_acknowledged()
}

/// Returns the end of a snooze that counts for all namespaces that the incident affects.
pub(crate) fn snoozed_until(issue: &Issue, now: Timestamp) -> Option<Timestamp> {
    triage::snoozed_until(issue, now)?;
    Concern::whole(issue, &[]).snoozed_until(now)
}

/// Removes both responses from an incident that stands for another problem from now on.
pub(super) fn withdraw(annotations: &mut Value) {
    for response in Response::ALL {
        response.remove(annotations);
    }
}

/// Returns the incidents that have merged into `root`, in any of its outages.
pub fn merged_into<'a>(root: &Issue, issues: impl Iterator<Item = &'a Issue>) -> Vec<&'a Issue> {
    let Some(spread) = Impact::of(root).spread else {
        return Vec::new();
    };
    let is_merged = |issue: &&Issue| Impact::of(issue).merge.is_some_and(|merge| merge.root == spread.root);
    issues.filter(is_merged).collect()
}

/// Returns the open incident in which the outage of `merged` continues.
pub fn root_of<'a>(merged: &Issue, issues: impl Iterator<Item = &'a Issue>) -> Option<&'a Issue> {
    let merge = Impact::of(merged).merge.filter(|merge| merge.ended_at.is_none())?;
    let is_root = |issue: &&Issue| Impact::of(issue).spread.is_some_and(|spread| spread.root == merge.root);
    issues.filter(|issue| is_open(issue)).find(is_root)
}

/// Returns those of the merged incidents that were the beginning of the root's present outage.
pub fn joined<'a>(root: &Issue, merged: &[&'a Issue]) -> Vec<&'a Issue> {
    let start = opened_at(root);
    // An older victim of a root that has returned is left over from its last outage.
    let max_age = if start > root.created_or_zero() {
        impact::HEALTHY_TIME
    } else {
        MAX_JOINED_AGE
    };
    let is_of_outage = |issue: &&Issue| {
        start.duration_since(failed_at(issue)) < max_age
            && closed_at(issue).is_none_or(|at| start.duration_since(at) < MAX_JOIN_LEAD)
            && !impact::is_old(issue)
    };
    merged.iter().copied().filter(is_of_outage).collect()
}

/// Returns those of the `joined` incidents whose page has been one for the root's outage.
///
/// `cart` crashes from its own bug, and joins its database when that fails later. Whoever has
/// answered the page of `cart` has not seen the outage of the database.
pub fn beginnings<'a>(root: &Issue, joined: &[&'a Issue]) -> Vec<&'a Issue> {
    let is_same_outage = |issue: &Issue| Impact::of(issue).merge.is_some_and(|merge| merge.is_same_outage);
    // The members of a shared change or error all have the same fault.
    let is_of_root =
        |issue: &&Issue| !origin::has_own_cause(issue) || origin::problem(root).has_parts() || is_same_outage(issue);
    // A person has closed the root while it failed, and another outage has begun meanwhile. The root
    // was known before, so it is no cause that shows late.
    let has_returned_after = |issue: &Issue| {
        let (created, began) = (root.created_or_zero(), opened_at(issue));
        created < began && began <= opened_at(root) && outage(root).relapsed_at().is_none()
    };
    let beginnings = joined.iter().copied().filter(is_of_root);
    beginnings.filter(|issue| !has_returned_after(issue)).collect()
}

/// Returns the start of the latest failure of an incident. Unlike [`opened_at`], it outlasts the
/// closing.
pub(crate) fn failed_at(issue: &Issue) -> Timestamp {
    opened_at(issue).max(outage(issue).relapsed_at().unwrap_or_default())
}
