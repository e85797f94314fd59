//! The steps of people, which pass the same decisions as requests to the API.

use super::{defects::Defect, outcome::object_name, player::Player};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{
    ResourceRef, Role,
    access::{Grant, Grants, Scope},
    incident::CommentKind,
};
use opsdeck_channels::{Acknowledgement, Channel};
use opsdeck_domain::{
    access::{audit::Author, principal::Principal},
    approvals::vote::NewVote,
    fixes::{FixState, Plan, approval, view},
    incidents::{
        people::triage::Triage,
        record::{
            responses::{Responder, Standing},
            status::is_open,
        },
    },
    notifications::texts::replies::why_not_acknowledged,
};
use opsdeck_resources::{AuditEvent, Change, ChannelType, Issue, Severity, Typed as _, Verb, vocabulary::VoteChoice};
use opsdeck_store::{
    fixes::of_incident,
    source::{Source as _, WriteError},
    writer::Writer,
};
use serde::Deserialize;
use serde_json::json;
use std::sync::Arc;

pub(super) const SNOOZE_TIME: SignedDuration = SignedDuration::from_mins(4);
pub(super) const NOTE: &str = "The cache was converted";
/// Stands for the object of a shared change or error, whose name has a hash.
const GROUP: &str = "group";
pub(super) const PERSON: &str = "on-call";

#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Does {
    Acknowledge,
    Unacknowledge,
    Snooze,
    Resolve,
    Reopen,
    Delete,
    Approve,
    Reject,
    Comment,
}

/// A change that a person has made to an incident.
pub(super) struct Deed {
    pub does: Does,
    pub object: String,
    pub rights: Scope,
    pub reach: Reach,
    /// The person has read this severity.
    pub is_critical: bool,
}

/// The alerts that a deed may stop, according to the manual.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum Reach {
    /// Those about the namespaces in which the person is an operator.
    Operated,
    /// Also the shared ones about the victims, because the person may comment everywhere.
    Commented,
    /// Only those of the person's own team, because the incident belongs to another.
    Team,
}

/// Returns the grants of an operator of a namespace, or else of the cluster.
pub(super) fn grants(namespace: Option<String>, is_commenter: bool) -> Grants {
    let mut grants = Grants(vec![Grant {
        role: Role::Operator,
        namespaces: namespace.map(|it| vec![it]),
    }]);
    if is_commenter {
        grants.0.extend(Grants::cluster_wide(Role::Commenter).0);
    }
    grants
}

impl Player {
    /// Acts on the newest incident of an object. None if there is nothing that the person can do.
    pub(super) async fn act(&mut self, object: &str, does: Does, grants: &Grants, now: Timestamp) -> Option<Deed> {
        let snapshot = self.harness.catalog.snapshot();
        let issues = snapshot.table::<Issue>().iter().map(|row| &row.object);
        let newest = issues
            .filter(|issue| {
                object_of(issue) == object || (object == GROUP && ResourceRef::is_group_kind(&issue.spec.resource.kind))
            })
            .max_by_key(|it| it.created());
        let issue = newest.filter(|it| is_open(it) != (does == Does::Reopen))?;
        let (rights, responder) = (grants.scope(Role::Operator), Responder::new(grants));
        let may_act = match does {
            Does::Acknowledge | Does::Unacknowledge => responder.standing(issue).is_some(),
            _ => rights.contains(issue.namespace()),
        };
        if !may_act {
            return None;
        }
        let mut deed = self.change(issue, does, (rights, responder), now).await?;
        // The judge must not depend on the standing that Opsdeck has found.
        if !deed.rights.contains(issue.namespace()) && !deed.rights.contains(&issue.spec.resource.namespace) {
            deed.reach = Reach::Team;
        } else if does == Does::Acknowledge && grants.allows(Role::Commenter, "") {
            deed.reach = Reach::Commented;
        }
        Some(deed)
    }

    /// Delivers the event of PagerDuty's webhook for the acknowledgement of an alert.
    pub(super) async fn report_acknowledgement(&mut self, channel: &str, key: &str, now: Timestamp) -> Vec<Deed> {
        let snapshot = self.harness.catalog.snapshot();
        let routes = self.directory.routes(&snapshot, now).await;
        let mut with_webhook = routes.iter().filter(|route| route.kind == ChannelType::Pagerduty);
        let Some(route) = with_webhook.find(|route| route.name == channel) else {
            return Vec::new();
        };
        let channel: Channel = self.directory.pagerduty(&snapshot, &route.id).await.unwrap().unwrap();
        let event = json!({"event": {
            "event_type": "incident.acknowledged", "occurred_at": now, "data": {"incident_key": key},
            "agent": {"id": "P1", "type": "user_reference"},
        }});
        let event = Acknowledgement::parse(event.to_string().as_bytes()).unwrap();
        let mut deeds = Vec::new();
        let directory = self.directory.clone();
        for issue in directory.paged_incidents(&snapshot, &route.id, &channel, &event) {
            let events = of_incident::<AuditEvent>(&snapshot, issue.namespace(), issue.name());
            let may_act = route.scope().contains(issue.namespace());
            let responder = Responder::in_pager(&route.scope());
            if may_act && why_not_acknowledged(&issue, &responder, &events, now, now).is_none() {
                deeds.extend(
                    self.change(&issue, Does::Acknowledge, (route.scope(), responder), now)
                        .await,
                );
            }
        }
        deeds
    }

    pub(super) async fn vote(&mut self, object: &str, choice: VoteChoice, now: Timestamp) -> Result<(), String> {
        let waits = |Plan { record, .. }: &&Plan| {
            let target = &record.proposal.target;
            record.state() == FixState::WaitingForApproval && object_name(&target.namespace, &target.name) == object
        };
        let snapshot = self.harness.catalog.snapshot();
        let plans = self.fixes.plans(&snapshot);
        let plan = plans
            .iter()
            .find(waits)
            .ok_or_else(|| format!("no fix of {object} waits for an approval"))?;
        let does = if choice == VoteChoice::Approved {
            Does::Approve
        } else {
            Does::Reject
        };
        let vote = NewVote {
            choice,
            approver: PERSON.into(),
            reason: "Seen".into(),
            plan_hash: None,
        };
        let voter = Principal::key(PERSON);
        let record = approval::vote(plan, &vote, &voter, now).map_err(|error| error.to_string())?;
        if !self.defects.has(Defect::LostRejection) {
            let stored = self.fixes.store(&self.writer(), &plan.object, record).await;
            stored.map_err(|error| error.to_string())?;
            self.history_judge.add_vote(&snapshot, object, does, now);
        }
        if !self.defects.has(Defect::ForgedVote) {
            self.fix_judge.add_vote(&view::fix(plan, &voter), &vote.choice, now);
        }
        Ok(())
    }

    async fn change(
        &mut self,
        issue: &Arc<Issue>,
        does: Does,
        (rights, responder): (Scope, Responder),
        now: Timestamp,
    ) -> Option<Deed> {
        let deed = Deed {
            does,
            object: object_of(issue),
            rights,
            reach: Reach::Operated,
            is_critical: issue.spec.severity == Severity::Critical,
        };
        let action = match does {
            Does::Acknowledge => Triage::Acknowledge,
            Does::Unacknowledge => Triage::Unacknowledge,
            Does::Snooze => Triage::Snooze(SNOOZE_TIME),
            Does::Resolve => Triage::Resolve(String::new()),
            Does::Reopen => Triage::Reopen("It is not over".into()),
            Does::Comment => Triage::Comment(NOTE.into(), CommentKind::Note),
            Does::Approve => {
                return self
                    .vote(&deed.object, VoteChoice::Approved, now)
                    .await
                    .ok()
                    .map(|()| deed);
            }
            Does::Reject => {
                return self
                    .vote(&deed.object, VoteChoice::Rejected, now)
                    .await
                    .ok()
                    .map(|()| deed);
            }
            Does::Delete => {
                let deletion = Change::unconditional(issue.address(), Verb::Delete);
                return self.harness.store.write(deletion).await.ok().map(|_| deed);
            }
        };
        let standing = responder.standing(issue).unwrap_or(Standing::Owner);
        let action = action.with_standing(standing);
        // `Writer::update` would take the time of the audit event from the real clock.
        let mut current = issue.clone();
        loop {
            let write = action.decide(&current, PERSON, responder.clone(), now).ok()?;
            let by = Author::User(Principal::key(PERSON));
            match self
                .writer()
                .apply(current, by, action.audit_action(), write, now)
                .await
            {
                Ok(_) => break,
                Err(WriteError::Conflict(_, stored)) => current = Arc::new(serde_json::from_value(*stored).ok()?),
                Err(_) => return None,
            }
        }
        match standing {
            Standing::Owner => self.history_judge.add_action(issue, does, now),
            Standing::Affected => self.history_judge.add_team_action(issue, does, now),
        }
        Some(deed)
    }

    fn writer(&self) -> Writer {
        Writer::new(self.harness.store.clone())
    }
}

pub(super) fn object_of(issue: &Issue) -> String {
    object_name(&issue.spec.resource.namespace, &issue.spec.resource.name)
}
