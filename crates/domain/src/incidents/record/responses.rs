//! Decides for which outage, and for whom, an acknowledgement or a snooze counts.
//!
//! Ana acknowledges `shop/web` at `high`. It becomes `critical`, so her acknowledgement stops
//! counting. No code has to remove it for that, because it is stored with what she has seen. A
//! tenant can write any annotation, so these values are part of the signed [`Impact`].

use super::{
    annotations::{self, Edit},
    impact::{self, Impact},
    origin,
    status::{closed_at, is_open, opened_at, outage},
    team_history::{TeamHistory, TeamMember},
    team_responses::{self, TeamAcknowledgements},
};
use crate::{
    access::visibility::Visibility,
    storage::{planned_write::PlannedWrite, stored::WriteError},
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{
    Role,
    access::{Grants, Scope},
};
use opsdeck_resources::{Issue, Severity, Typed as _, Verb, moment};
use serde::{Deserialize, Serialize};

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

/// The rights of somebody who responds to an incident.
#[derive(Clone, Debug)]
pub struct Responder {
    operated: Scope,
    commented: Scope,
    /// The affected namespaces whose own alerts an acknowledgement stops.
    teams: Scope,
}

/// The reason why somebody may acknowledge an incident.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Standing {
    /// An operator where the cause is.
    Owner,
    /// An operator of an affected namespace, and not of the cause.
    Affected,
}

/// The values of the present acknowledgement and snooze.
#[serde_with::apply(Option => #[serde(skip_serializing_if = "Option::is_none")])]
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
#[serde(default)]
pub(crate) struct ResponseRecord {
    acknowledgement: Option<Values>,
    snooze: Option<Values>,
    #[serde(skip_serializing_if = "TeamAcknowledgements::is_empty")]
    pub(super) teams: TeamAcknowledgements,
    #[serde(skip_serializing_if = "TeamHistory::is_empty")]
    pub(super) history: TeamHistory,
}

#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
struct Values {
    /// The time in the annotations. With another one, kubectl has replaced the response.
    time: String,
    opened_at: Timestamp,
    severity: Severity,
    rights: Rights,
    /// The namespaces in which the person may comment. None if those are the same as `rights`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    commented: Option<Rights>,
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
    /// The owner of the cause needs only the commenter role in the other namespaces.
    pub is_cluster_wide: bool,
}

// === impl Responder ===

impl Responder {
    pub fn new(grants: &Grants) -> Self {
        Self {
            commented: grants.scope(Role::Commenter),
            ..Self::from(&grants.scope(Role::Operator))
        }
    }

    /// Returns the rights of somebody who answers in a pager with this scope. All teams share a
    /// cluster-wide pager, so an answer there must not stop the pager of a team.
    pub fn in_pager(scope: &Scope) -> Self {
        Self {
            teams: Scope::Namespaces(Vec::new()),
            ..Self::from(scope)
        }
    }

    /// Returns None if the person may not acknowledge the incident.
    pub fn standing(&self, issue: &Issue) -> Option<Standing> {
        let home = origin::displaced_from(issue).unwrap_or(issue.namespace());
        let cause = Visibility::namespace(home).and(Visibility::of_resource(&issue.spec.resource));
        if cause.is_in(&self.operated) {
            return Some(Standing::Owner);
        }
        (!self.affected_namespaces(issue).is_empty()).then_some(Standing::Affected)
    }

    /// Returns the affected namespaces whose own alerts the person can stop.
    pub fn affected_namespaces(&self, issue: &Issue) -> Vec<String> {
        team_responses::namespaces(issue, &self.teams)
    }

    /// Returns the write that stores the acknowledgement of an affected team, or removes it.
    pub(crate) fn write_for_team(
        &self,
        issue: &Issue,
        by: &str,
        is_removal: bool,
        now: Timestamp,
    ) -> Result<Verb, WriteError> {
        let mut impact = Impact::of(issue);
        let member = TeamMember {
            name: by.to_owned(),
            namespaces: self.affected_namespaces(issue),
        };
        self.update_teams(&mut impact, Some(member), is_removal, now);
        let text = impact::RECORD.write(issue, &impact)?;
        Ok(Edit::new().record(&impact::RECORD, Some(text)).patch())
    }

    /// `member` is None for an operator of the cause.
    fn update_teams(&self, impact: &mut Impact, member: Option<TeamMember>, is_removal: bool, now: Timestamp) {
        let Some(spread) = impact.spread.as_ref().filter(|spread| !spread.namespaces.is_empty()) else {
            return;
        };
        if is_removal {
            impact.responses.teams.remove(spread, &self.teams);
        } else {
            let by = member.as_ref().map(|member| member.name.as_str());
            impact.responses.teams.add(spread, &self.teams, by, now);
        }
        impact.responses.history.add(member, is_removal, now);
    }
}

/// Converts the namespaces of an operator who has no other role.
impl From<&Scope> for Responder {
    fn from(operated: &Scope) -> Self {
        Self {
            operated: operated.clone(),
            commented: operated.clone(),
            teams: operated.clone(),
        }
    }
}

// === impl Response ===

impl Response {
    const ALL: [Self; 2] = [Self::Acknowledgement, Self::Snooze];

    /// Stores the values of a response through the API in the same write. `time` is the one that
    /// the write stores, or None if it removes the response.
    pub(crate) fn add_values(
        self,
        mut write: PlannedWrite,
        time: Option<Timestamp>,
        issue: &Issue,
        responder: &Responder,
        now: Timestamp,
    ) -> PlannedWrite {
        let former = Impact::of(issue);
        let mut impact = former.clone();
        let mut values = time.map(|time| {
            let rights = Rights::of(&responder.operated, None);
            Values::new(issue, &moment::format(time), rights)
        });
        if self == Self::Acknowledgement {
            values = values.map(|values| values.widened(responder, self.current(issue)));
            responder.update_teams(&mut impact, None, time.is_none(), now);
        }
        *impact.responses.get_mut(self) = values;
        if impact == former {
            return write;
        }
        // Without its values, the response has the rights of kubectl.
        if let (Ok(text), Verb::Patch(patch)) = (impact::RECORD.write(issue, &impact), &mut write.verb) {
            Edit::new().record(&impact::RECORD, Some(text)).add_to(patch);
        }
        write
    }

    fn current(self, issue: &Issue) -> Option<Values> {
        self.values(issue).filter(|values| values.is_current(issue))
    }

    /// Returns None without the annotation. An edit with kubectl has no stored values at first.
    fn values(self, issue: &Issue) -> Option<Values> {
        let given = match self {
            Self::Acknowledgement => annotations::given_acknowledgement(issue)?,
            Self::Snooze => annotations::given_snooze(issue)?,
        };
        let stored = Impact::of(issue).responses.get_mut(self).take();
        if let Some(values) = stored.filter(|values| values.time == given.id) {
            return Some(values);
        }
        let mut values = Values::new(issue, given.id, Rights::Namespaces(Vec::new()));
        if given.covers_cluster {
            values.rights = Rights::Cluster;
        }
        if let Some(at) = given.given_at.filter(|at| *at >= issue.created_or_zero()) {
            values.opened_at = values.opened_at.min(at);
        }
        Some(values)
    }

    /// Adds the removal of the responses that an incident has to an edit.
    pub(crate) fn remove_all(edit: Edit, issue: &Issue) -> Edit {
        let given = Self::ALL
            .into_iter()
            .filter(|response| response.values(issue).is_some());
        given.fold(edit, |edit, response| response.remove(edit))
    }

    fn remove(self, edit: Edit) -> Edit {
        match self {
            Self::Acknowledgement => edit.without_acknowledgement(),
            Self::Snooze => edit.without_snooze(),
        }
    }
}

// === impl ResponseRecord ===

impl ResponseRecord {
    pub(crate) fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Stores the values of edits with kubectl, and returns the removal of each response that no
    /// longer counts, so that kubectl shows the same as the dashboard.
    pub(crate) fn update(&mut self, issue: &Issue) -> Edit {
        let mut edit = Edit::new();
        for response in Response::ALL {
            let (stored, values) = (self.get_mut(response).take(), response.values(issue));
            match values {
                Some(mut values) if values.is_current(issue) => {
                    values.was_closed = !is_open(issue);
                    *self.get_mut(response) = Some(values);
                }
                None if stored.is_none() => {}
                _ => edit = response.remove(edit),
            }
        }
        edit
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
            commented: None,
            was_closed: !is_open(issue),
        }
    }

    /// Adds the rights of the earlier acknowledgement, so that a team cannot narrow that of an
    /// admin by repeating it.
    fn widened(mut self, responder: &Responder, earlier: Option<Self>) -> Self {
        let (rights, commented) = earlier.map_or((None, None), |it| (Some(it.rights), it.commented));
        self.rights = Rights::of(&responder.operated, rights);
        if commented.is_some() || responder.commented != responder.operated {
            self.commented = Some(Rights::of(&responder.commented, commented));
        }
        self
    }

    /// `issue` has the response. It is the incident of the concern, or one that has joined it.
    fn covers(&self, concern: &Concern<'_>, issue: &Issue) -> bool {
        if self.rights.include(&concern.namespaces, issue) {
            return true;
        }
        let Some(commented) = &self.commented else {
            return false;
        };
        let operates = |namespace: &String| self.rights.include(std::slice::from_ref(namespace), issue);
        // The victim whose incident has joined can comment too, but must not stop the owner's page.
        concern.is_cluster_wide
            && operates(&concern.issue.spec.resource.namespace)
            && (concern.namespaces.iter()).all(|namespace| commented.contains(namespace) || operates(namespace))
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

    fn contains(&self, namespace: &str) -> bool {
        match self {
            Self::Cluster => true,
            Self::Namespaces(patterns) => Scope::Namespaces(patterns.clone()).contains(namespace),
        }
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
            is_cluster_wide: false,
        }
    }

    /// Like [`Self::whole`], for a channel or a policy that belongs to no team.
    pub fn cluster_wide(issue: &'a Issue, joined: &'a [&'a Issue]) -> Self {
        Self {
            is_cluster_wide: true,
            ..Self::whole(issue, joined)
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
        let time = |issue: &Issue| annotations::acknowledgement(issue)?.at;
        let acknowledged = self.responded(Response::Acknowledgement);
        acknowledged.map(|issue| time(issue).unwrap_or_default()).max()
    }

    pub fn snoozed_until(&self, now: Timestamp) -> Option<Timestamp> {
        let ends = self.responded(Response::Snooze);
        ends.filter_map(|issue| snooze_end(issue, now)).max()
    }

    /// Returns the incidents whose response counts.
    fn responded(&self, response: Response) -> impl Iterator<Item = &'a Issue> {
        let mut issues = beginnings(self.issue, self.joined);
        // Whoever has answered a later incident has not seen the page of the root.
        issues.retain(|it| failed_at(it) <= opened_at(self.issue));
        let issues = [self.issue].into_iter().chain(issues);
        issues.filter(move |issue| {
            let counts = |it: Values| it.severity <= *self.severity && it.covers(self, issue);
            response.current(issue).is_some_and(counts)
        })
    }
}

/// Returns whether somebody has acknowledged the present outage at its severity.
pub fn is_acknowledged(issue: &Issue) -> bool {
    Response::Acknowledgement.current(issue).is_some()
}

/// Returns the end of the snooze. None if it has expired, or was for an earlier outage or a lower
/// severity.
pub fn snooze_end(issue: &Issue, now: Timestamp) -> Option<Timestamp> {
    let until = annotations::snooze(issue)?.until;
    (until > now && Response::Snooze.current(issue).is_some()).then_some(until)
}

/// Returns whether the acknowledgement of an incident counts for all namespaces that it affects.
pub fn is_fully_acknowledged(issue: &Issue) -> bool {
    is_acknowledged(issue) && Concern::cluster_wide(issue, &[]).is_acknowledged()
}

/// Returns the end of a snooze that counts for all namespaces that the incident affects.
pub(crate) fn snoozed_until(issue: &Issue, now: Timestamp) -> Option<Timestamp> {
    snooze_end(issue, now)?;
    Concern::whole(issue, &[]).snoozed_until(now)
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

/// Returns the incidents that were acknowledged when they left the present outage of `root`.
///
/// The database is back, and no longer explains the open incident of `ledger`, whose pods wait for
/// their restart. The notice to that team lasts, and must stay acknowledged.
pub(crate) fn former_members<'a>(root: &Issue, issues: impl Iterator<Item = &'a Issue>) -> Vec<&'a Issue> {
    let Some(spread) = Impact::of(root).spread else {
        return Vec::new();
    };
    let start = spread.opened_at().max(root.created_or_zero());
    let has_left = |issue: &&Issue| {
        let merge = Impact::of(issue).former_merge.filter(|merge| merge.root == spread.root);
        let left_at = merge.and_then(|merge| merge.ended_at);
        // An open incident keeps its acknowledgement through a relapse.
        let began = if is_open(issue) {
            opened_at(issue)
        } else {
            failed_at(issue)
        };
        left_at.is_some_and(|at| start.max(began) <= at)
    };
    // While the root still spreads, a closed incident must not hide the team's next failure.
    let counts = |issue: &&Issue| is_open(issue) || spread.ended_at.is_some();
    let members: Vec<_> = issues.filter(counts).filter(has_left).collect();
    joined(root, &members)
}

/// Returns whether a member or its acknowledgement is from the present effect of `root` on others.
///
/// `ledger` recovers while its database stays broken, and fails again an hour later. Its first
/// incident has ended long before, so the response to that does not count for the new notice.
pub(crate) fn is_of_present_spread(root: &Issue, member: &Issue) -> bool {
    let spread = Impact::of(root).spread.unwrap_or_default();
    let start = spread.opened_at_in(&member.spec.resource.namespace);
    let acknowledged_at = annotations::acknowledgement(member).and_then(|act| act.at);
    has_lasted_until(member, start) || acknowledged_at >= Some(start)
}

fn has_lasted_until(issue: &Issue, start: Timestamp) -> bool {
    closed_at(issue).is_none_or(|at| start.duration_since(at) < MAX_JOIN_LEAD)
}

/// Returns the incidents for which `member` can be one of the former members.
pub fn former_roots<'a>(member: &Issue, issues: impl Iterator<Item = &'a Issue>) -> Vec<&'a Issue> {
    let Some(merge) = Impact::of(member).former_merge else {
        return Vec::new();
    };
    let is_root = |issue: &&Issue| Impact::of(issue).spread.is_some_and(|spread| spread.root == merge.root);
    issues.filter(is_root).collect()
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
        start.duration_since(failed_at(issue)) < max_age && has_lasted_until(issue, start) && !impact::is_old(issue)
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
