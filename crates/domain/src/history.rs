//! The history of an incident. [`events`] is its only source: the API, the dashboard, the
//! post-mortem, the terminal and MCP render that list.
//!
//! Nothing is stored for it. Each module reads the objects that have one part of the story, and
//! [`wording`] gives each event its line.

mod actions;
mod attachments;
mod fixes;
mod messages;
mod outages;
pub mod relatives;
mod reopenings;
pub(crate) mod wording;

pub(crate) use self::outages::number_outages;
pub use self::reopenings::StateChange;
use crate::{formats::text::clean, incidents::evidence::redaction, masking, shares::AnyIncident};
use jiff::Timestamp;
use opsdeck_api::{
    Phrase,
    access::Scope,
    change::ChangeItem,
    history::{EventActor, FixStep, Happening, IncidentEvent},
    tracker::TrackerIssue,
};
use opsdeck_resources::{AIInsight, ApprovalRequest, AuditEvent, PostMortem, RemediationPlan, moment};

/// An incident with the objects that belong to it, as far as its readers may see them.
#[derive(Clone, Debug)]
pub struct Sources<'a> {
    pub incident: AnyIncident<'a>,
    /// The namespaces that the events may name.
    pub scope: Scope,
    /// The insight with the report of a stored incident.
    pub report: Option<&'a AIInsight>,
    pub insights: Vec<&'a AIInsight>,
    pub audit: Vec<&'a AuditEvent>,
    /// For a share, the closings and reopenings of the whole incident.
    pub state_changes: Vec<StateChange>,
    /// Oldest first, with those of the members and of the joined incidents.
    pub plans: Vec<&'a RemediationPlan>,
    pub requests: Vec<&'a ApprovalRequest>,
    /// The incidents that have joined this one, each with its audit events.
    pub joined: Vec<(AnyIncident<'a>, Vec<&'a AuditEvent>)>,
    pub postmortem: Option<&'a PostMortem>,
    pub tracker_issue: Option<TrackerIssue>,
    /// The changes of the workload that the journal has.
    pub deploys: Vec<ChangeItem>,
}

/// Events in the order in which they were found. Their times can have fractions of a second.
#[derive(Default)]
struct Draft(Vec<(Timestamp, IncidentEvent)>);

/// Returns the events of an incident, oldest first.
pub fn events(sources: &Sources<'_>) -> Vec<IncidentEvent> {
    let incident = sources.incident.typed(sources.incident.created());
    let deliveries = sources.incident.deliveries();
    // Most stored times are whole seconds. Events of the same time keep this order.
    let mut draft = Draft::default();
    outages::add_changes(&mut draft, sources);
    outages::add_starts(&mut draft, &incident);
    attachments::add_analyses(&mut draft, sources);
    messages::add_pages(&mut draft, &deliveries);
    for plan in &sources.plans {
        fixes::add_plan(&mut draft, plan, &sources.requests);
    }
    outages::add_recoveries(&mut draft, &incident);
    reopenings::add(&mut draft, &incident, &sources.state_changes);
    actions::add_own(&mut draft, &incident, &sources.audit);
    for (joined, audit) in &sources.joined {
        actions::add_joined(&mut draft, &joined.typed(joined.created()), audit);
    }
    attachments::add_tracker_issue(&mut draft, sources.tracker_issue.as_ref());
    attachments::add_postmortem(&mut draft, sources, &incident);
    if let Some(issue) = sources.incident.source_issue() {
        messages::add_reminders(&mut draft, issue);
    }
    messages::add_deliveries(&mut draft, &deliveries, &sources.scope);
    draft.finish(&sources.scope)
}

/// Returns the events of one fix, oldest first. A fix can be without an incident.
pub fn events_of_fix(plan: &RemediationPlan, requests: &[&ApprovalRequest], scope: &Scope) -> Vec<IncidentEvent> {
    let mut draft = Draft::default();
    fixes::add_plan(&mut draft, plan, requests);
    draft.finish(scope)
}

/// Returns an event of the first outage, without its texts.
pub(crate) fn event(at: Timestamp, actor: EventActor, kind: Happening) -> IncidentEvent {
    IncidentEvent {
        at: moment::format(at),
        kind,
        actor,
        outage: 1,
        text: Phrase::default(),
        detail: Phrase::default(),
        note: String::new(),
        machinery: false,
        joined: None,
    }
}

/// Returns the texts of Opsdeck from which the line of an event is made, and its detail.
fn phrases_mut(event: &mut IncidentEvent) -> impl Iterator<Item = &mut Phrase> {
    let title = match &mut event.kind {
        Happening::Fix { fix, .. } => Some(&mut fix.title),
        _ => None,
    };
    title.into_iter().chain([&mut event.detail])
}

/// Returns the time for an effect of other events, of which only the second is stored.
fn end_of_second(at: Timestamp) -> Timestamp {
    Timestamp::new(at.as_second(), 999_999_999).unwrap_or(at)
}

// === impl Sources ===

impl<'a> Sources<'a> {
    /// Returns the sources of an incident without other objects.
    pub fn new(incident: AnyIncident<'a>, scope: Scope) -> Self {
        Self {
            incident,
            scope,
            report: None,
            insights: Vec::new(),
            audit: Vec::new(),
            state_changes: Vec::new(),
            plans: Vec::new(),
            requests: Vec::new(),
            joined: Vec::new(),
            postmortem: None,
            tracker_issue: None,
            deploys: Vec::new(),
        }
    }
}

// === impl Draft ===

impl Draft {
    /// Adds an event, and returns it for further members.
    fn add(&mut self, at: Timestamp, actor: EventActor, kind: Happening) -> &mut IncidentEvent {
        let index = self.0.len();
        self.0.push((at, event(at, actor, kind)));
        &mut self.0[index].1
    }

    /// Returns the time of the last operation of a fix in the second of `at`, or else `at`.
    fn after_operations(&self, at: Timestamp) -> Timestamp {
        let operations = self.0.iter().filter(|(time, event)| {
            let is_operation = matches!(
                event.kind,
                Happening::Fix {
                    step: FixStep::Applied,
                    ..
                }
            );
            is_operation && time.as_second() == at.as_second()
        });
        operations.map(|(time, _)| *time).max().unwrap_or(at)
    }

    fn finish(mut self, scope: &Scope) -> Vec<IncidentEvent> {
        self.0.sort_by_key(|(at, _)| *at);
        let mut events: Vec<_> = self.0.into_iter().map(|(_, event)| event).collect();
        for event in &mut events {
            for phrase in phrases_mut(event) {
                *phrase = phrase.edited(|text| clean(&redaction::text(&masking::text(text), scope)));
            }
            event.note = clean(&masking::text(&event.note));
            event.machinery &= !event.is_by_person();
            event.text = wording::line(event);
        }
        number_outages(&mut events);
        events
    }
}
