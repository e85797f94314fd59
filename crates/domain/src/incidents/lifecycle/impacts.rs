//! Keeps the [`Impact`] of each incident up to date.

use super::{
    IncidentWrite, OldProblems, RECOVERY_TIME, closing,
    matching::{Incidents, is_unverifiable},
    teams,
};
use crate::{
    access::{audit::AuditAction, tenancy},
    incidents::{
        evidence::{
            earlier,
            observation::{Observation, StoredIncidents, is_deleted, problem_of_finding},
        },
        lifecycle::recovery::{self, Health},
        record::{
            annotations::{self, Edit},
            correction,
            ending::Ending,
            impact::{HEALTHY_TIME, Impact, MAX_SPREAD_BYTES, Merge, RECORD, Spread, alert_ends_at, id},
            origin,
            owners::{self, Owners},
            responses,
            status::{is_open, opened_at},
            team_outages::Team,
        },
    },
    storage::{
        imported,
        object::{conditional, resource, whole_second},
        stored::MAX_ANNOTATIONS_BYTES,
    },
};
use jiff::Timestamp;
use opsdeck_diagnosis::Finding;
use opsdeck_resources::{Change, Issue, Severity, Typed as _, Verb};
use serde_json::json;
use std::collections::{BTreeMap, BTreeSet};

const MAX_NAMES_PER_NAMESPACE: usize = 3;
/// Room for the other members of the record, or for its key and signature.
const RESERVED_BYTES: usize = 500;

/// The relevant findings of one diagnosis, by the objects that they explain.
pub(super) struct Roots<'a> {
    pub owners: Owners<'a>,
    observation: Observation<'a>,
    /// By the namespace and name of their latest incident.
    findings: BTreeMap<(&'a str, &'a str), &'a Finding>,
    /// By the [`id`] of an affected object.
    causes: BTreeMap<String, (&'a Finding, Option<&'a Issue>)>,
    /// By the [`id`] of each object whose outage lasts: whether it still affects others.
    lasting: BTreeMap<String, bool>,
    /// The open incidents, by the [`id`] of their object.
    open: BTreeMap<String, &'a Issue>,
    own_namespace: &'a str,
}

impl<'a> Roots<'a> {
    pub(super) fn new(
        findings: &[&'a Finding],
        latest: &Incidents<'a>,
        observation: Observation<'a>,
        own_namespace: &'a str,
    ) -> Self {
        let recovering = observation.diagnosis.recovering.iter();
        let mut roots = Self {
            owners: Owners::new(observation.cluster),
            observation,
            findings: BTreeMap::new(),
            causes: BTreeMap::new(),
            lasting: recovering.map(|object| (id(object), true)).collect(),
            open: latest
                .values()
                .filter(|it| is_open(it))
                .map(|it| (id(&origin::problem(it)), *it))
                .collect(),
            own_namespace,
        };
        for &finding in findings {
            let issue = latest.get(&problem_of_finding(finding)).copied();
            (roots.findings).extend(issue.map(|issue| ((issue.namespace(), issue.name()), finding)));
            *roots.lasting.entry(id(&finding.resource)).or_default() |= !finding.affected.is_empty();
            for object in finding.affected.iter().filter(|object| **object != finding.resource) {
                roots.causes.entry(id(object)).or_insert((finding, issue));
                roots.lasting.insert(id(object), true);
            }
        }
        roots
    }

    /// Returns None unless a root explains the incident. Returns false if the incident must stay
    /// open, because the root belongs to another tenant and gets less attention.
    pub(super) fn may_merge(&self, issue: &Issue) -> Option<bool> {
        let (finding, root) = self.causes.get(&id(&origin::problem(issue)))?;
        let is_trusted = ["", self.own_namespace, issue.namespace()].contains(&finding.resource.namespace.as_str());
        let is_attended = root.is_some_and(|root| {
            let is_silenced = responses::is_acknowledged(root) || responses::snooze_end(root, self.now()).is_some();
            is_open(root) && !is_silenced && Severity::from(finding.severity.name()) <= issue.spec.severity
        });
        Some(is_trusted || is_attended)
    }

    /// Adds the writes for the open incidents that have a new owner, and no other write.
    pub(super) fn store_owners(&self, writes: &mut Vec<IncidentWrite>, issues: &[&Issue], adopts: bool) {
        let planned = BTreeSet::from_iter(writes.iter().map(IncidentWrite::address));
        for &issue in issues
            .iter()
            .filter(|it| is_open(it) && (adopts || origin::cause(it).is_some()))
        {
            let (stored, object) = (owners::of_incident(issue), origin::problem(issue));
            // The deletion of a workload must not hand its incident to the owner of the namespace.
            let owner = match self.findings.get(&(issue.namespace(), issue.name())) {
                Some(finding) => self
                    .owners
                    .of(&object)
                    .or(stored)
                    .or_else(|| self.owners.of_finding(finding)),
                None => self.owners.named_by(&object).or(stored).or(self.owners.of(&object)),
            };
            if owner != stored && !planned.contains(&issue.address()) {
                let patch = json!({"metadata": {"labels": {owners::ISSUE_LABEL: owner}}});
                writes.push(IncidentWrite::Update(conditional(issue, Verb::Patch(patch))));
            }
        }
    }

    /// Adds the writes for the open incidents whose own cause shows late, and that have no other.
    pub(super) fn store_own_causes(&self, writes: &mut Vec<IncidentWrite>, issues: &[&Issue]) {
        for &issue in issues {
            let finding = self.findings.get(&(issue.namespace(), issue.name()));
            let is_news =
                finding.is_some_and(|it| it.has_own_cause) && annotations::has_own_cause(issue) == Some(false);
            if is_news && is_open(issue) && writes.iter().all(|write| write.address() != issue.address()) {
                writes.push(IncidentWrite::Update(Edit::new().own_cause(true).write(issue)));
            }
        }
    }

    /// Adds the writes of the outdated records. Each replaces the other writes of its Issue, so
    /// that no message is decided without the record.
    pub(super) fn store_first(
        &self,
        writes: &mut Vec<IncidentWrite>,
        stored: &StoredIncidents<'_>,
        old: &OldProblems,
        adopts: bool,
    ) {
        let planned: BTreeMap<_, _> = writes.iter().map(|write| (write.address(), write)).collect();
        let mut changes = Vec::new();
        for issue in &stored.issues {
            let finding = self.findings.get(&(issue.namespace(), issue.name())).copied();
            let is_watched = is_open(issue) && origin::is_diagnosed(issue);
            let is_watched = is_watched && tenancy::is_believed(issue, self.own_namespace);
            let is_own = (adopts || origin::cause(issue).is_some()) && !imported::is_copy(*issue);
            let has_record = issue.annotation(RECORD.key).is_some();
            if !(is_watched || has_record || finding.is_some() || (is_own && is_open(issue))) {
                continue;
            }
            // The stored extent is the evidence that the problem has spread since the closing.
            if finding.is_some_and(|finding| closing::outgrows(finding, issue, self.own_namespace)) {
                continue;
            }
            let former = Impact::of(issue);
            let (mut impact, mut edit) = (former.clone(), Edit::new());
            // An upgrade must not write to all incidents of the past.
            if is_own && (is_open(issue) || finding.is_some() || !impact.responses.is_empty()) {
                edit = impact.responses.update(issue);
            }
            if let Some(finding) = finding {
                (impact.old, impact.merge) = (old.extent(issue, finding, self.now()), None);
                impact.spread = self.spread(issue, impact.spread, Some(finding));
                if issue.namespace() == self.own_namespace {
                    impact.closing = closing::new_record(finding, issue, self.now()).or(impact.closing);
                }
            } else if (is_watched || has_record) && !is_unverifiable(issue, self.observation) {
                impact.merge = self.merge(issue, impact.merge, is_watched);
                impact.spread = self.spread(issue, impact.spread, None);
            }
            match planned.get(&issue.address()) {
                Some(IncidentWrite::Resolution(_, Ending::Recovered, _)) if is_watched || has_record => {
                    impact.is_repaired = self.is_repaired(issue)
                }
                // The merge keeps the alert open until the incident is open again.
                Some(IncidentWrite::Transition(_, AuditAction::IssueReopened, _)) => {
                    (impact.old, impact.merge) = (None, former.merge.clone());
                }
                _ => {}
            }
            let is_left = |merge: &&Merge| impact.merge.as_ref().is_none_or(|it| it.root != merge.root);
            if let Some(merge) = former.merge.as_ref().filter(is_left)
                && merge.is_foreign
                && merge.ended_at.is_none()
                && responses::is_acknowledged(issue)
            {
                impact.former_merge = Some(Merge {
                    ended_at: Some(self.now()),
                    ..merge.clone()
                });
            }
            changes.extend(write(issue, &former, &impact, edit));
        }
        let replaced: BTreeSet<_> = changes.iter().map(|change| &change.address).collect();
        writes.retain(|write| !replaced.contains(&write.address()));
        writes.extend(changes.into_iter().map(IncidentWrite::Update));
    }

    fn merge(&self, issue: &Issue, stored: Option<Merge>, is_watched: bool) -> Option<Merge> {
        if !is_watched && !stored.as_ref().is_some_and(|merge| self.is_recent(merge.ended_at)) {
            return stored;
        }
        // The alert stands for its root until that has merged, too. The root would otherwise page.
        let is_merging = |it: &Merge| self.open.contains_key(&it.root) && self.causes.contains_key(&it.root);
        if !is_watched && stored.as_ref().is_some_and(is_merging) {
            return stored;
        }
        let problem = id(&origin::problem(issue));
        if let Some((root, _)) = self.causes.get(&problem) {
            return Some(Merge {
                root: id(&root.resource),
                is_same_outage: root.former_nodes.iter().any(|node| id(node) == problem),
                is_foreign: root.resource.namespace != issue.spec.resource.namespace,
                has_recovered: false,
                ended_at: None,
            });
        }
        let mut merge = stored.filter(|_| !is_watched)?;
        let health = || recovery::health(issue, self.observation);
        if !self.lasting.contains_key(&merge.root) && health() != Health::Failing {
            merge.ended_at.get_or_insert(self.now());
        }
        // The root stays broken for others, and must not hold the alert of a team that has recovered.
        let team = Team::Namespace(&issue.spec.resource.namespace);
        if merge.has_recovered
            && let Some(spread) = self.open.get(&merge.root).and_then(|root| Impact::of(root).spread)
            && let ended_at = spread.outage_of(team).ended_at
            && !self.is_recent(ended_at)
        {
            merge.ended_at = merge.ended_at.or(ended_at);
        }
        merge.has_recovered = merge.is_foreign && merge.ended_at.is_none() && health() == Health::Serving;
        Some(merge)
    }

    fn spread(&self, issue: &Issue, stored: Option<Spread>, finding: Option<&Finding>) -> Option<Spread> {
        let mut next = self.common_spread(issue, stored.clone(), finding)?;
        // The end of the spread is also that of each team that has not recovered before.
        if next.ended_at.is_none() {
            let former = stored.filter(|it| it.root == next.root).unwrap_or_default();
            next.outages = teams::outages((&former, &next), finding, &self.owners, self.observation, self.now());
        }
        Some(next)
    }

    /// Returns the next spread, apart from the outages of single teams.
    fn common_spread(&self, issue: &Issue, stored: Option<Spread>, finding: Option<&Finding>) -> Option<Spread> {
        let Some(finding) = finding.filter(|finding| !finding.affected.is_empty()) else {
            let mut spread = stored?;
            if spread.ended_at.is_none() {
                spread.narrow_since.get_or_insert(self.now());
            }
            if self.lasting.get(&spread.root) != Some(&true) {
                spread.ended_at.get_or_insert(self.now());
            }
            return Some(spread);
        };
        let (root, severity) = (id(&finding.resource), Severity::from(finding.severity.name()));
        let former = stored.filter(|it| it.root == root);
        let present: BTreeSet<_> = finding.foreign_objects().map(|it| &it.namespace).collect();
        let is_wide = present.len() > 1;
        let is_renewed = is_wide && former.as_ref().is_some_and(|it| self.is_outlived(issue, it));
        let is_back = match &former {
            Some(former) => former
                .ended_at
                .is_some_and(|at| self.now().duration_since(at) >= RECOVERY_TIME),
            None => !is_open(issue) || opened_at(issue) > issue.created_or_zero(),
        };
        let returned_at = is_back
            .then(|| self.now())
            .or(former.as_ref().and_then(|it| it.returned_at));
        let stored = former.filter(|it| !is_renewed && self.is_recent(it.ended_at));
        let narrow_since = stored.as_ref().and_then(|it| it.narrow_since).unwrap_or(self.now());
        let renewed_at = if is_renewed {
            Some(self.now())
        } else {
            stored.as_ref().and_then(|it| it.renewed_at)
        };
        let (severity, mut namespaces, mut owners) = match stored {
            Some(stored) => (stored.severity.min(severity), stored.namespaces, stored.owners),
            None => (severity, BTreeMap::new(), BTreeMap::new()),
        };
        let mut bytes = json!([namespaces, owners]).to_string().len();
        for object in finding.foreign_objects() {
            // Names get only a part of the room, because each namespace stands for a team.
            let names = namespaces.get(&object.namespace).map(BTreeSet::len);
            let is_named = names < Some(MAX_NAMES_PER_NAMESPACE) && bytes < MAX_SPREAD_BYTES / 2;
            if is_named || (names.is_none() && bytes < MAX_SPREAD_BYTES - RESERVED_BYTES) {
                let name = is_named.then(|| (object.kind.clone(), object.name.clone()));
                namespaces.entry(object.namespace.clone()).or_default().extend(name);
                bytes = json!([namespaces, owners]).to_string().len();
            }
        }
        for object in &finding.affected {
            let owner = self.owners.of(object).filter(|owner| !owners.contains_key(*owner));
            if let Some(owner) = owner
                && bytes < MAX_SPREAD_BYTES - 2 * RESERVED_BYTES
            {
                owners.insert(
                    owner.to_owned(),
                    resource(&object.kind, &object.namespace, &object.name),
                );
                bytes = json!([namespaces, owners]).to_string().len();
            }
        }
        Some(Spread {
            root,
            severity,
            is_of_tenant: issue.namespace() != self.own_namespace,
            namespaces,
            owners,
            outages: BTreeMap::new(),
            ended_at: None,
            narrow_since: (!is_wide).then_some(narrow_since),
            renewed_at,
            returned_at,
            checks_rights: true,
        })
    }

    /// Returns whether at most one namespace has failed for so long that the alerts and the
    /// acknowledgement of an incident must not stand for the next outage of others.
    fn is_outlived(&self, issue: &Issue, spread: &Spread) -> bool {
        // The alert of a problem that keeps returning is held for longer on purpose.
        if !self.is_recent(spread.ended_at) && (is_open(issue) || alert_ends_at(issue) > Some(self.now())) {
            return false;
        }
        // A first spread can be slow while its alert still rings.
        let is_quiet = responses::is_acknowledged(issue) || responses::snooze_end(issue, self.now()).is_some();
        !self.is_recent(spread.narrow_since) && (spread.namespaces.len() > 1 || is_quiet)
    }

    fn is_repaired(&self, issue: &Issue) -> bool {
        let (cluster, resource) = (self.observation.cluster, &issue.spec.resource);
        // The stored revision is that of the first outage.
        let broken = annotations::broken_revision(issue).filter(|_| annotations::served_periods(issue).is_empty());
        is_deleted(cluster, resource)
            || (broken.zip(recovery::revision(cluster, resource))).is_some_and(|(broken, present)| broken != present)
            || earlier::last_change(issue, cluster, annotations::recovered_at(issue).unwrap_or(self.now())).is_some()
    }

    fn is_recent(&self, ended_at: Option<Timestamp>) -> bool {
        ended_at.is_none_or(|at| self.now().duration_since(at) < HEALTHY_TIME)
    }

    fn now(&self) -> Timestamp {
        whole_second(self.observation.time)
    }
}

/// Returns whether a spread has no room for another namespace.
pub(super) fn is_full(spread: &Spread) -> bool {
    json!([spread.namespaces, spread.owners]).to_string().len() >= MAX_SPREAD_BYTES - RESERVED_BYTES
}

/// Returns None without a change, and for a full Issue, whose other writes must go on.
fn write(issue: &Issue, former: &Impact, impact: &Impact, mut edit: Edit) -> Option<Change> {
    if impact == former && edit.is_empty() {
        return None;
    }
    let text = RECORD.write(issue, impact).ok()?;
    let others = (issue.metadata.annotations.iter().flatten()).filter(|(key, _)| *key != RECORD.key);
    let bytes = others.map(|(key, value)| key.len() + value.len()).sum::<usize>() + text.len();
    edit = edit.record(&RECORD, Some(text));
    // A tenant has judged its own problem, and not the outage of others.
    let reaches_others =
        impact.affects_other_tenants() && former.spread.as_ref().is_none_or(|it| it.namespaces.is_empty());
    if reaches_others || impact.renewed_at() > former.renewed_at() {
        edit = edit.record(&correction::RECORD, correction::without_severity(issue));
    }
    (bytes + RESERVED_BYTES <= MAX_ANNOTATIONS_BYTES).then(|| edit.write(issue))
}
