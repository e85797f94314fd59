//! Writes the message of a delivery, and the summary of a storm.

use super::{
    briefing::Briefing,
    essentials, figures,
    message::{IncidentFacts, Message, Subject},
    notice::Notice,
    replies::Buttons,
    template,
    topic::{self, Topic},
};
use crate::{
    fixes,
    formats::{
        duration,
        text::{self, clean},
    },
    incidents::{
        alerts,
        evidence::{
            redaction,
            report::{self, Additions, deciding_line},
        },
        record::{
            annotations, correction,
            ending::{self, Ending},
            impact::Impact,
            incident::{self, Root},
            origin, owners, responses, share_name,
        },
    },
    notifications::{
        events::{Incident, Request, findings},
        pacing::is_read_by_people,
        record::{DeliveryRecord, Entry, EntrySubject, alert::AlertKey, notes, page_key::PageKey},
        reminder::reminders,
        routing::route::Route,
    },
};
use jiff::Timestamp;
use opsdeck_api::{
    access::Scope,
    clue::IncidentClue,
    diagnosis::{IncidentChange, SuggestedFix},
    incident::NUMBER_LABEL,
    notification::EventKind,
};
use opsdeck_resources::{
    AIInsight, ApprovalState, Issue, IssueState, RemediationPlan, ResourceRef, Severity, Typed as _,
};

const MAX_TITLE_CHARS: usize = 200;
const MAX_TEXT_CHARS: usize = 1500;
/// Three clues fit into one part of a message.
const MAX_CLUE_CHARS: usize = 200;
const MAX_CHANGES: usize = 3;
const MAX_ALERTS: usize = 3;
const MAX_VICTIMS: usize = 5;
/// The labels of an alert that a message has as facts.
const SHOWN_LABELS: [&str; 3] = ["alertname", "namespace", "severity"];

/// The installation that sends a message.
#[derive(Clone, Copy, Debug)]
pub struct Sender<'a> {
    pub cluster: &'a str,
    /// Without a slash at the end.
    pub dashboard_url: Option<&'a str>,
}

/// Returns the name of an event for people.
pub(crate) fn headline(entry: &Entry) -> &'static str {
    match entry.event {
        _ if entry.is_only_about_alert() && entry.is_of_summary() => "Summary closed",
        _ if entry.is_only_about_alert() => "Alert closed",
        _ if entry.is_repetition() && entry.is_notice => "Workloads still affected",
        _ if entry.is_repetition() => "Incident still open",
        _ if entry.is_merge() => "Incident merged",
        EventKind::Opened | EventKind::CauseFound if entry.is_notice => "Workloads affected",
        EventKind::Escalated if entry.is_notice => "Workloads still affected",
        EventKind::Acknowledged if entry.is_notice && is_read_by_people(&entry.kind) => "Cause acknowledged",
        EventKind::Resolved if entry.is_notice => "Workloads no longer affected",
        EventKind::Opened if entry.subject == EntrySubject::AfterSilence => "Incident no longer silenced",
        EventKind::Opened if entry.subject == EntrySubject::BeyondSilence => "Silenced incident affects others",
        EventKind::Opened => "Incident opened",
        EventKind::Reopened => "Incident reopened",
        EventKind::MoreSevere => "Incident more severe",
        EventKind::Acknowledged => "Incident acknowledged",
        EventKind::Resolved if entry.incident_state == IssueState::Failed => "Incident closed as failed",
        EventKind::Resolved => "Incident resolved",
        EventKind::ApprovalWaiting => "Approval waiting",
        EventKind::ApprovalExpiring => "Approval about to expire",
        EventKind::ApprovalEnded if entry.subject == EntrySubject::NewRemark => "Approval waiting",
        EventKind::ApprovalEnded => "Approval request closed",
        EventKind::FixSucceeded => "Fix succeeded",
        EventKind::FixFailed => "Fix failed",
        EventKind::FixUndone => "Fix undone",
        EventKind::Escalated if entry.incident_state == IssueState::Contained => "Incident contained",
        EventKind::Escalated => "Incident escalated",
        EventKind::SlaWarning => "SLA at risk",
        EventKind::SlaBreached => "SLA breached",
        EventKind::Commented => match entry.subject {
            EntrySubject::RejectedFix(_) => "Fix rejected",
            EntrySubject::Objection(_) => "Model advises against a fix",
            EntrySubject::Finding(_) => "Finding of a model",
            _ => "Note on incident",
        },
        EventKind::Corrected => "Incident corrected",
        EventKind::CauseFound => "Cause found",
    }
}

impl Sender<'_> {
    pub fn message(
        self,
        entry: &Entry,
        incident: &Incident<'_>,
        insight: Option<&AIInsight>,
        route: &Route,
        now: Timestamp,
    ) -> Message {
        let mut message = if entry.is_only_about_alert() {
            let facts = IncidentFacts {
                namespace: incident.issue.namespace().to_owned(),
                name: incident.issue.name().to_owned(),
                severity: incident.issue.spec.severity.clone().min(Severity::Low),
                ..facts_of_ended_alert(entry)
            };
            self.without_incident(entry, facts, "incidents")
        } else if entry.is_notice {
            self.notice(entry, Notice::of(entry, incident.issue, insight, route))
        } else {
            self.about_incident(entry, incident, insight, route, now)
        };
        if let (Subject::Incident(_, facts), Some(alert)) = (&mut message.subject, &entry.alert) {
            facts.set_alert(alert);
        }
        if let Subject::Incident(_, facts) = &mut message.subject
            && is_read_by_people(&route.kind)
        {
            facts.has_card = DeliveryRecord::of(incident.issue).has_card_before(entry);
        }
        message
    }

    /// Returns the resolve of an alert that no incident holds.
    pub fn end_of_abandoned(self, entry: &Entry, key: &AlertKey) -> Message {
        let mut facts = facts_of_ended_alert(entry);
        facts.set_alert(key);
        self.without_incident(entry, facts, "incidents")
    }

    fn notice(self, entry: &Entry, notice: Notice) -> Message {
        let mut message = self.without_incident(entry, notice.facts, "workloads");
        message.text = notice.text;
        if let Some((namespace, name)) = &notice.incident {
            message.link = self.link(&["incidents", namespace, name]);
        }
        message
    }

    fn about_incident(
        self,
        entry: &Entry,
        incident: &Incident<'_>,
        insight: Option<&AIInsight>,
        route: &Route,
        now: Timestamp,
    ) -> Message {
        let issue = incident.issue;
        let scope = route.scope();
        let topic = Topic::of(entry, incident);
        let mut facts = facts(entry, issue, &topic, insight, route, now);
        let request = topic
            .request
            .filter(|(request, _)| request.current_state() == ApprovalState::Pending);
        facts.approval_link =
            request.and_then(|(request, _)| self.link(&["approvals", issue.namespace(), request.name()]));
        let template = template::fill(&route.templates, entry, &facts).filter(|_| !entry.is_merge());
        let explanation = template.unwrap_or_else(|| {
            let typed = &topic.incident;
            let explanation =
                explanation(entry, incident, typed).map(|text| redaction::text(&text, &scope).into_owned());
            let votes = request.map(votes);
            let victims = (entry.subject == EntrySubject::BeyondSilence).then(|| victims_line(incident, &scope, now));
            let background = background(entry, issue, typed);
            let mut lines = Vec::from_iter(explanation);
            if is_read_by_people(&route.kind) {
                lines.extend(victims);
                (facts.votes, facts.background) = (votes.unwrap_or_default(), text(&background.join("\n")));
            } else {
                lines.extend(votes.into_iter().chain(victims).chain(background));
            }
            lines.join("\n")
        });
        let link = match &entry.subject {
            EntrySubject::Request(name) => self.link(&["approvals", issue.namespace(), name]),
            // The team cannot read the Issue in Opsdeck's namespace.
            _ => match route.namespaces.as_ref().and(origin::displaced_from(issue)) {
                Some(namespace) => self.link(&["incidents", namespace, &share_name::of(issue)]),
                None => self.link(&["incidents", issue.namespace(), issue.name()]),
            },
        };
        Message {
            id: entry.id.clone(),
            cluster: self.cluster.to_owned(),
            at: entry.at,
            title: title(entry, issue),
            text: text(&explanation),
            link,
            subject: Subject::Incident(entry.event, Box::new(facts)),
        }
    }

    /// Returns a message that says nothing about the incident of its entry.
    fn without_incident(self, entry: &Entry, facts: IncidentFacts, page: &str) -> Message {
        Message {
            id: entry.id.clone(),
            cluster: self.cluster.to_owned(),
            at: entry.at,
            title: format!(
                "{}: {}",
                headline(entry),
                text::shorten(&facts.description, MAX_TITLE_CHARS)
            ),
            text: String::new(),
            link: self.link(&[page]),
            subject: Subject::Incident(entry.event, Box::new(facts)),
        }
    }

    /// The names of Kubernetes objects need no encoding.
    pub(crate) fn link(self, segments: &[&str]) -> Option<String> {
        Some(format!("{}/{}", self.dashboard_url?, segments.join("/")))
    }
}

fn facts_of_ended_alert(entry: &Entry) -> IncidentFacts {
    let description = if entry.is_of_summary() {
        "Its incidents have ended, or have their own alerts"
    } else {
        "Its incident has ended, or has a new alert"
    };
    IncidentFacts {
        description: description.into(),
        severity: Severity::Low,
        state: IssueState::Resolved,
        is_over: true,
        ..IncidentFacts::default()
    }
}

fn title(entry: &Entry, issue: &Issue) -> String {
    let description = clean(&issue.spec.description);
    let description = description.split_whitespace().collect::<Vec<_>>().join(" ");
    let description = if description.is_empty() {
        issue.name()
    } else {
        &description
    };
    let headline = match ending::of(issue).filter(|_| entry.event == EventKind::Resolved) {
        Some(Ending::Dismissed) => "Incident dismissed",
        Some(_) if ending::is_discarded(issue) => "Incident no longer watched",
        _ => headline(entry),
    };
    format!("{headline}: {}", text::shorten(description, MAX_TITLE_CHARS))
}

/// Masks a text and then cuts it, because a cut credential would not be recognized.
fn text(text: &str) -> String {
    text::shorten(clean(text).trim(), MAX_TEXT_CHARS)
}

fn facts(
    entry: &Entry,
    issue: &Issue,
    topic: &Topic<'_>,
    insight: Option<&AIInsight>,
    route: &Route,
    now: Timestamp,
) -> IncidentFacts {
    let (spec, scope) = (&issue.spec, &route.scope());
    let report = redaction::report(issue, insight, scope);
    let is_current = topic.is_described_by(&report);
    // The ChatCLI operator stores the analysis of a language model instead of a report.
    let analysis = insight.and_then(|insight| insight.status.as_ref());
    let cause = Some(&report.cause).filter(|cause| !cause.is_empty());
    let cause = cause.or(analysis.map(|status| &status.analysis));
    let first_cause = redaction::text(annotations::first_cause(issue).unwrap_or_default(), scope);
    let suggestion = report.fix.as_ref().map(SuggestedFix::marked_text);
    let suggestion =
        suggestion.or_else(|| Some(SuggestedFix::UNVERIFIED.to_owned() + analysis?.recommendations.first()?));
    let fix = topic
        .plan
        .map(plan_title)
        .or(suggestion.filter(|text| is_current && !text.is_empty()));
    let link = report.link.clone().filter(|_| is_current && !topic.is_over);
    let fix = Vec::from_iter(fix.into_iter().chain(link).map(|part| text(&part))).join("\n");
    let applied = topic.plan.filter(|plan| !topic::is_proposal(plan));
    // The outage of a merged incident has outlasted it.
    let has_ended =
        entry.event == EventKind::Resolved && topic.incident.relations.root.is_none() && !ending::is_discarded(issue);
    let outage = if has_ended {
        topic.incident.outage_length()
    } else {
        None
    };
    let acknowledgement = topic.incident.responses.acknowledgement.as_ref();
    let acknowledged_by = acknowledgement.and_then(|acknowledgement| acknowledgement.act.by.as_deref());
    let additions = if topic.is_over {
        Additions::default()
    } else {
        Additions::of_report(&report)
    };
    let (suspects, others): (Vec<_>, Vec<_>) = report.changes.iter().partition(|change| change.is_suspect());
    let describe = |change| change_line(change, &spec.resource.namespace);
    let mut facts = IncidentFacts {
        page_key: PageKey::Plain,
        buttons: Buttons::default(),
        owner: text(owners::of_incident(issue).unwrap_or_default()),
        on_call: String::new(),
        mentions: Default::default(),
        namespace: issue.namespace().to_owned(),
        name: issue.name().to_owned(),
        number: text(issue.label(NUMBER_LABEL).unwrap_or_default()),
        description: text(&spec.description),
        severity: spec.severity.clone(),
        state: entry.incident_state.clone(),
        signal: text(&spec.signal_type),
        source: text(spec.source.as_str()),
        risk_score: spec.risk_score,
        correlation_id: text(&spec.correlation_id),
        resource: ResourceRef {
            kind: text(&spec.resource.kind),
            name: text(&spec.resource.name),
            namespace: text(&spec.resource.namespace),
        },
        acknowledged_by: text(acknowledged_by.unwrap_or_default()),
        is_over: topic.is_over,
        waits_for: topic.waits_for,
        impact: if is_current {
            figures::impact(&report, now)
        } else {
            String::new()
        },
        cause: text(cause.map_or(&*first_cause, String::as_str)),
        correction: text(&redaction::text(
            &notes::correction_line(issue).unwrap_or_default(),
            scope,
        )),
        is_cause_corrected: correction::of(issue).is_some_and(|it| it.cause.is_some()),
        certainty: report.certainty,
        evidence: text(if topic.is_over { "" } else { deciding_line(&report) }),
        clues: additions.clues.iter().copied().map(clue_line).collect(),
        ruled_out: text(&additions.ruled_out_line()),
        changes: (report.commits.iter().take(MAX_CHANGES))
            .map(|commit| text(&commit.summary()))
            .chain(suspects.into_iter().take(MAX_CHANGES).map(describe))
            .chain(report.unread.first().map(|kind| text(&kind.line())))
            .collect(),
        other_changes: others.into_iter().take(MAX_CHANGES).map(describe).collect(),
        fix,
        briefing: Briefing::default(),
        fix_stage: topic.fix_stage(),
        approval_link: None,
        approved_by: text(
            &applied
                .and_then(fixes::outline)
                .map(|fix| fix.approved_by())
                .unwrap_or_default(),
        ),
        outage: outage.map(duration::format).unwrap_or_default(),
        ..IncidentFacts::default()
    };
    if is_read_by_people(&route.kind) {
        essentials::select(&mut facts, &report, now);
    }
    facts
}

/// Masks the parts on their own, because the name of an object can look like that of a credential.
fn change_line(change: &IncidentChange, home: &str) -> String {
    let line = format!("{}: {}", text(&change.resource.label(home)), text(&change.line()));
    line.replace('\n', " ")
}

fn clue_line(clue: &IncidentClue) -> String {
    let quote = text::shorten_middle(&report::headline(&clean(&clue.text)), MAX_CLUE_CHARS);
    match clue.count {
        0 | 1 => format!("{quote} ({})", text(&clue.source)),
        count => format!("{quote} ({}, {count} times)", text(&clue.source)),
    }
}

fn votes((request, context): &Request<'_>) -> String {
    let evaluation = context.evaluate(request);
    let expiry = evaluation
        .expires_at()
        .map(|at| at.strftime(" The request expires at %Y-%m-%d %H:%M UTC.").to_string());
    format!(
        "Approvals: {} of {}.{}",
        evaluation.given(),
        evaluation.required(),
        expiry.unwrap_or_default()
    )
}

fn plan_title(plan: &RemediationPlan) -> String {
    if let Some(record) = fixes::outline(plan) {
        return record.title();
    }
    let actions: Vec<_> = plan.spec.actions.iter().map(|action| action.action.as_str()).collect();
    match actions.join(", ") {
        actions if actions.is_empty() => plan.spec.strategy.clone(),
        actions => format!("{actions}: {}", plan.spec.strategy),
    }
}

/// Returns what the title does not say about an event. None if its object is gone.
fn explanation(entry: &Entry, incident: &Incident<'_>, typed: &incident::Incident) -> Option<String> {
    use EventKind as E;
    let issue = incident.issue;
    let by = |verb: &str, name: Option<&String>| Some(format!("{verb} by {}.", name?));
    let sentences = |parts: [Option<String>; 2]| Some(parts.into_iter().flatten().collect::<Vec<_>>().join(" "));
    match entry.event {
        E::Opened | E::ApprovalExpiring => None,
        E::ApprovalWaiting => {
            let name = entry.subject.request()?;
            let (request, context) = incident.requests.iter().find(|(request, _)| request.name() == name)?;
            let record = context.fix_record(request)?;
            (record.repeated_requests() > 0).then_some(record.message)
        }
        E::Reopened => match &typed.responses.reopening {
            None => Some("The problem has returned.".into()),
            Some(reopening) => sentences([by("Reopened", Some(&reopening.by)), Some(reopening.reason.clone())]),
        },
        E::CauseFound => Some("An incident of this alert has merged into the incident of its cause.".into()),
        E::MoreSevere => Some(format!("The severity is now {}.", entry.subject)),
        E::Commented if let EntrySubject::RejectedFix(name) = &entry.subject => {
            let fix = fixes::outline(incident.plans.iter().find(|plan| plan.name() == name)?)?;
            Some(format!("{}. {}", fix.title(), fix.message))
        }
        E::Commented if let EntrySubject::Notes(keys) = &entry.subject => notes::text(issue, keys),
        E::Commented => findings::text(&incident.findings, &entry.subject),
        E::Corrected => notes::correction_line(issue).or_else(|| Some("The correction was withdrawn.".into())),
        E::Acknowledged => {
            let is_partial = typed.responses.acknowledgement.as_ref().is_some_and(|it| it.is_partial);
            let limit = "This counts only for that person's namespaces. The incident's page names the alerts that \
                         keep ringing, and who can stop them.";
            let author = by("Acknowledged", annotations::acknowledgement(issue)?.by.as_ref())?;
            sentences([Some(author), is_partial.then(|| limit.to_owned())])
        }
        E::Resolved if typed.relations.root == Some(Root::Elsewhere) => {
            Some("The cause is outside this namespace, and has an incident there.".into())
        }
        E::Resolved => {
            let resolution = issue.status.as_ref().map(|status| status.resolution.to_string());
            let verb = if ending::is_discarded(issue) {
                "Dismissed"
            } else {
                "Resolved"
            };
            let resolver = typed.state.closure().and_then(|closure| closure.by.as_ref());
            sentences([by(verb, resolver), resolution])
        }
        E::ApprovalEnded | E::FixSucceeded | E::FixFailed | E::FixUndone => {
            let name = entry.subject.plan()?;
            let plan = incident.plans.iter().find(|plan| plan.name() == name)?;
            let message = fixes::outline(plan).map(|record| record.message);
            message.or_else(|| Some(plan.status.as_ref()?.result.clone()))
        }
        E::Escalated if entry.subject == EntrySubject::BeyondAcknowledgement => {
            Some(if responses::is_acknowledged(issue) {
                "The outage affects namespaces in which the person who acknowledged it is no operator.".into()
            } else {
                "Nobody has acknowledged the outage as it is now.".into()
            })
        }
        E::Escalated if entry.subject.is_incident() => {
            let action = issue.status.as_ref().map(|status| status.required_action.to_string());
            sentences([
                Some("The automatic repair has ended, and a person must act.".into()),
                action,
            ])
        }
        E::Escalated | E::SlaWarning | E::SlaBreached => {
            let mut reminders = reminders(issue).into_iter();
            let reminder = reminders.find(|reminder| {
                reminder.kind == entry.event && EntrySubject::Reminder(reminder.key()) == entry.subject
            })?;
            Some(reminder.text.into())
        }
    }
}

/// Tells for whose sake a silenced incident is announced.
fn victims_line(incident: &Incident<'_>, scope: &Scope, now: Timestamp) -> String {
    let mut victims = incident.silences.unsilenced_victims(incident.issue, now);
    victims.retain(|victim| scope.contains(&victim.namespace));
    let owners = Impact::of(incident.issue).spread.unwrap_or_default().owners;
    let describe = |victim: &&ResourceRef| {
        let owner = owners.iter().find(|(_, first)| first == victim);
        let owner = owner.map(|(owner, _)| format!(" (owner {owner})")).unwrap_or_default();
        format!("{}/{}{owner}", victim.namespace, victim.name)
    };
    let names: Vec<_> = victims.iter().take(MAX_VICTIMS).map(describe).collect();
    let names = match victims.len() {
        0 => "workloads of other namespaces".to_owned(),
        1..=MAX_VICTIMS => names.join(", "),
        count => format!("{} and {} more", names.join(", "), count - MAX_VICTIMS),
    };
    format!("The problem affects {names}, which the silence does not cover.")
}

/// Returns the earlier incident with the same fault, and the firing alerts.
fn background(entry: &Entry, issue: &Issue, typed: &incident::Incident) -> Vec<String> {
    let mut lines = Vec::new();
    if let Some(earlier) = &typed.relations.same_fault_as
        && entry.event == EventKind::Opened
    {
        lines.push(format!("The same fault was in the earlier incident {earlier}."));
    }
    if entry.is_start() || matches!(entry.event, EventKind::MoreSevere | EventKind::Escalated) {
        lines.extend(alert_lines(issue));
    }
    lines
}

/// Returns the runbook and the labels of the firing alerts of an incident.
fn alert_lines(issue: &Issue) -> Vec<String> {
    let mut alerts = alerts::stored::alerts(issue);
    alerts.retain(|alert| alert.ends_at.is_none());
    let runbook = alerts.iter().find_map(|alert| alert.runbook_url.as_ref());
    let mut lines = Vec::from_iter(runbook.map(|url| format!("Runbook: {url}")));
    for alert in alerts.iter().take(MAX_ALERTS) {
        let labels = alert
            .labels
            .iter()
            .filter(|(name, _)| !SHOWN_LABELS.contains(&name.as_str()));
        let labels: String = labels.map(|(name, value)| format!(" {name}={value}")).collect();
        lines.push(text::shorten(&format!("Alert {}{labels}", alert.name), MAX_TITLE_CHARS));
    }
    if alerts.len() > MAX_ALERTS {
        lines.push("The dashboard has further alerts.".into());
    }
    lines
}
