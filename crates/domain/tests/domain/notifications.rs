//! Decisions about notifications, with a given clock.

mod calls;
mod cards;
mod events;
mod findings;
mod merging;
mod messages;
mod notes;
mod paging;
mod responses;
mod routing;
mod table;
mod timing;
mod warnings;
mod why;

use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{
    access::Scope,
    notification::{DeliveryState, EventKind},
};
use opsdeck_domain::{
    fixes::requests::ApprovalContext,
    incidents::people::triage::Triage,
    notifications::{
        events::{Incident, findings::Announcement},
        outbox::advance,
        pagers::Pagers,
        record::{Attempted, DeliveryRecord},
        routing::route::Route,
        silences::Silences,
    },
    storage::stored::keys::DELIVERIES,
};
use opsdeck_resources::{
    ApprovalRequest, ChannelType, EscalationPolicy, Issue, IssueState, RemediationPlan, StringMap, Verb,
    issue::annotation, moment, notification_policy::NotificationRule,
};
use opsdeck_testkit::fixtures::{self, noon};
use std::{mem, sync::Arc};

/// An incident that was opened at noon, and channels that are on since the morning.
struct Case {
    issue: Issue,
    plans: Vec<RemediationPlan>,
    requests: Vec<ApprovalRequest>,
    findings: Vec<Announcement>,
    /// The incidents that have joined this one.
    joined: Vec<Issue>,
    escalations: Vec<Arc<EscalationPolicy>>,
    routes: Vec<Route>,
    pagers: Pagers,
    record: DeliveryRecord,
    now: Timestamp,
    next_at: Option<Timestamp>,
}

fn minutes(minutes: i64) -> Timestamp {
    noon() + SignedDuration::from_mins(minutes)
}

/// Returns a channel with the name of its type, and one rule that selects everything.
fn route(kind: ChannelType) -> Route {
    Route {
        id: kind.to_string(),
        name: kind.to_string(),
        kind,
        policy: None,
        namespaces: None,
        rules: vec![NotificationRule::default()],
        throttle: None,
        templates: StringMap::new(),
        since: minutes(-180),
        sent_about_deleted: Vec::new(),
        owners: Vec::new(),
        has_buttons: false,
        groups_pages: true,
        installation: String::new(),
        settings: String::new(),
    }
}

impl Case {
    fn new(kinds: &[ChannelType]) -> Self {
        Self {
            issue: Issue::clone(&fixtures::incident()),
            plans: Vec::new(),
            requests: Vec::new(),
            findings: Vec::new(),
            routes: kinds.iter().cloned().map(route).collect(),
            joined: Vec::new(),
            escalations: Vec::new(),
            pagers: Pagers::default(),
            record: DeliveryRecord::default(),
            now: noon(),
            next_at: None,
        }
    }

    fn incident(&self) -> Incident<'_> {
        let context = |request: &ApprovalRequest| ApprovalContext {
            plan: (self.plans.iter())
                .find(|plan| plan.metadata.name.as_ref() == Some(&request.spec.remediation_plan_ref)),
            ..ApprovalContext::default()
        };
        Incident {
            plans: self.plans.iter().collect(),
            requests: self
                .requests
                .iter()
                .map(|request| (request, context(request)))
                .collect(),
            findings: self.findings.clone(),
            merged: self.joined.iter().collect(),
            joined: self.joined.iter().collect(),
            escalations: self.escalations.iter().collect(),
            ..Incident::new(&self.issue, Silences::NONE, "opsdeck")
        }
    }

    /// Brings the stored record up to date, and checks that a second pass changes nothing.
    fn advance(&mut self) {
        let (mut record, mut pagers) = (self.record.clone(), mem::take(&mut self.pagers));
        self.next_at = advance(&mut record, &self.incident(), &self.routes, &mut pagers, self.now).next_at;
        self.annotate(DELIVERIES, &serde_json::to_string(&record).unwrap());
        self.record = DeliveryRecord::of(&self.issue);
        advance(&mut record, &self.incident(), &self.routes, &mut pagers, self.now);
        assert_eq!(record, self.record);
        self.pagers = pagers;
    }

    /// Returns the events that each channel gets now, and marks them as sent.
    fn send_all(&mut self) -> Vec<Vec<EventKind>> {
        self.advance();
        let mut sent = Vec::new();
        for route in &self.routes {
            let pending = self.record.pending().filter(|entry| entry.channel == route.id);
            let (ids, events) = pending.map(|entry| (entry.id.clone(), entry.event)).unzip();
            self.record.apply(&Attempted {
                channel: route.id.clone(),
                ids,
                at: self.now,
                state: DeliveryState::Sent,
                retry_at: None,
                message: "".into(),
                reference: None,
            });
            sent.push(events);
        }
        sent
    }

    /// Returns the events of the only channel.
    fn send(&mut self) -> Vec<EventKind> {
        self.send_all().concat()
    }

    fn annotate(&mut self, key: &str, value: &str) -> &mut Self {
        let annotations = self.issue.metadata.annotations.get_or_insert_default();
        annotations.insert(key.into(), value.into());
        self
    }

    fn acknowledge(&mut self) -> &mut Self {
        self.annotate(annotation::ACKNOWLEDGED_AT, &moment::format(self.now));
        self.annotate(annotation::ACKNOWLEDGED, "true")
    }

    /// Applies an action that changes only annotations, as the API does.
    fn decide(
        &mut self,
        action: &Triage,
        rights: impl Into<opsdeck_domain::incidents::record::responses::Responder>,
    ) -> &mut Self {
        let Verb::Patch(patch) = action.decide(&self.issue, "ana", rights, self.now).unwrap().verb else {
            panic!("{action:?} is no patch");
        };
        let annotations = self.issue.metadata.annotations.get_or_insert_default();
        for (key, value) in patch["metadata"]["annotations"].as_object().unwrap() {
            annotations.remove(key);
            annotations.extend(value.as_str().map(|value| (key.clone(), value.to_owned())));
        }
        self
    }

    fn set_state(&mut self, state: IssueState) -> &mut Self {
        let status = self.issue.status.get_or_insert_default();
        status.resolved_at = (state == IssueState::Resolved).then_some(self.now);
        status.state = state;
        self
    }

    fn at(&mut self, minute: i64) -> &mut Self {
        self.now = minutes(minute);
        self
    }
}

#[test]
fn modules_import_only_those_above() {
    let folder = std::path::Path::new("src/notifications");
    let table = std::fs::read_to_string(folder.with_extension("rs")).unwrap();
    let rows = table
        .lines()
        .filter_map(|line| line.strip_prefix("//! | [`")?.split('`').next());
    let order: Vec<_> = rows.collect();
    assert_eq!(order.len(), table.matches("pub mod ").count());
    for (position, module) in order.iter().enumerate() {
        let mut paths = vec![folder.join(module), folder.join(module).with_extension("rs")];
        while let Some(path) = paths.pop() {
            paths.extend(
                std::fs::read_dir(&path)
                    .into_iter()
                    .flatten()
                    .map(|entry| entry.unwrap().path()),
            );
            let code = std::fs::read_to_string(&path).unwrap_or_default();
            let imports = code.split("\nuse ").skip(1).filter_map(|rest| rest.split(';').next());
            let own: Vec<_> = imports
                .filter_map(|import| match import.strip_prefix("crate") {
                    Some(path) => Some(path.split_once("notifications::")?.1),
                    None => import.strip_prefix("super"),
                })
                .collect();
            for later in &order[position + 1..] {
                let names_it = |import: &&str| import.contains(&format!("{later}::"));
                assert!(!own.iter().any(names_it), "{} imports {later}", path.display());
            }
        }
    }
}
