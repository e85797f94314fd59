//! The parts of a message that every channel shows, without control characters and of bounded size.

use crate::{
    card,
    text::{cut, json_width, one_line, printable},
};
use opsdeck_api::{diagnosis::Certainty, incident::Stage, notification::EventKind};
use opsdeck_domain::notifications::texts::{
    briefing::Briefing,
    message::{FixStage, IncidentFacts, Message, Subject, SummaryLine},
    replies::Buttons,
};
use opsdeck_resources::Severity;
use percent_encoding::{AsciiSet, CONTROLS, utf8_percent_encode};
use std::borrow::Cow;

// Sizes in bytes of JSON. Their sum keeps a card of Teams, the smallest format, below its limit.
const MAX_TITLE_BYTES: usize = 400;
const MAX_FACT_BYTES: usize = 280;
const MAX_NAME_BYTES: usize = 120;
const MAX_TEXT_BYTES: usize = 1200;
const MAX_DETAIL_BYTES: usize = 800;
/// If the details of an incident are larger together, the long ones get equal shares of this.
const MAX_ALL_DETAILS_BYTES: usize = 4200;
/// The label and the markup of a remark, for which the other details make room.
const FIELD_MARKUP_BYTES: usize = 150;
const MAX_LINK_BYTES: usize = 1000;
const MAX_SUMMARY_BYTES: usize = 6000;
const MAX_SUMMARY_LINE_BYTES: usize = 500;
const MAX_SUMMARY_LINES: usize = 20;
const MAX_MENTIONS: usize = 20;
const APPROVE: &str = "Review and approve the fix";

/// A label and its value, which is never empty. On a card, a value can stand without a label.
pub(crate) type Field = (Cow<'static, str>, String);

/// The selection of the facts of an incident.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Form {
    /// All facts, under the labels that pagers and webhooks use as keys.
    Record,
    Card,
    Update,
}

impl Form {
    /// Returns the form of a new message in a chat, or of a mail.
    pub(crate) fn for_people(message: &Message) -> Self {
        match &message.subject {
            Subject::Incident(event, incident) if card::is_update(*event, incident) => Self::Update,
            _ => Self::Card,
        }
    }
}

#[derive(Debug, Default)]
pub(crate) struct Content {
    /// One line, never empty.
    pub(crate) title: String,
    pub(crate) text: String,
    /// Values of one short line.
    pub(crate) facts: Vec<Field>,
    /// Values that can have several lines.
    pub(crate) details: Vec<Field>,
    pub(crate) lines: Vec<SummaryLine>,
    /// The last line of a summary, such as `and 5 more`.
    pub(crate) omitted: Option<String>,
    /// Labels and URLs.
    pub(crate) links: Vec<Field>,
    pub(crate) buttons: Buttons,
    /// The remarks and effects above the buttons of a vote. Unlike details, they are complete.
    pub(crate) briefing: Briefing,
    pub(crate) mentions: Vec<String>,
}

impl Content {
    pub(crate) fn new(message: &Message) -> Self {
        Self::escaped(message, str::to_owned)
    }

    pub(crate) fn escaped(message: &Message, escape: fn(&str) -> String) -> Self {
        Self::in_form(message, Form::Record, escape)
    }

    /// Applies `escape` before the texts are cut, so that the limits hold for the result.
    pub(crate) fn in_form(message: &Message, form: Form, escape: fn(&str) -> String) -> Self {
        let line = |text: &str, max| cut(&escape(&one_line(text)), max, json_width);
        let paragraph = |text: &str, max| cut(&escape(&printable(text)), max, json_width);
        let title = Some(line(&message.title, MAX_TITLE_BYTES)).filter(|title| !title.is_empty());
        let mut content = Self {
            title: title.unwrap_or_else(|| "Opsdeck".into()),
            text: paragraph(&message.text, MAX_TEXT_BYTES),
            facts: vec![("Cluster".into(), message.cluster.clone())],
            links: Vec::from_iter(link(message.link.as_deref()).map(|url| ("Open in Opsdeck".into(), url))),
            ..Self::default()
        };
        let mut room = MAX_ALL_DETAILS_BYTES;
        match &message.subject {
            // The readers of a note have the details already.
            Subject::Incident(EventKind::Commented, incident) if form == Form::Record => {
                content.facts.extend(facts(incident));
            }
            Subject::Incident(event, incident) => {
                let remarks = match form {
                    Form::Record => content.add_record(incident, message),
                    Form::Card => content.add_card(incident, message),
                    Form::Update => content.add_update(*event, incident, message),
                };
                room = room.saturating_sub(remarks * FIELD_MARKUP_BYTES);
                content.mentions = mentions(incident);
                let has_own_page = incident.approval_link != message.link;
                if form != Form::Record && !has_own_page {
                    content.links.iter_mut().for_each(|(label, _)| *label = APPROVE.into());
                } else if has_own_page && (form != Form::Update || incident.asks_for_reaction(*event)) {
                    let approval = link(incident.approval_link.as_deref());
                    content.links.extend(approval.map(|url| (APPROVE.into(), url)));
                }
            }
            Subject::Summary(summary) => {
                content.mentions = mentions(&summary.facts);
                let lines = summary.lines.iter().map(|given| SummaryLine {
                    severity: given.severity.clone(),
                    text: line(&format!("[{}] {}", given.severity, given.text), MAX_SUMMARY_LINE_BYTES),
                    link: link(given.link.as_deref()),
                });
                content.lines = lines_that_fit(lines);
                let omitted = summary.omitted + summary.lines.len() - content.lines.len();
                content.omitted = (omitted > 0).then(|| format!("and {omitted} more"));
            }
            Subject::Review(parts) => content.details.extend(parts.iter().cloned().map(field)),
            Subject::Warning | Subject::Test => {}
        }
        clean(&mut content.facts, |value| line(value, MAX_FACT_BYTES));
        clean(&mut content.details, |value| paragraph(value, MAX_DETAIL_BYTES));
        let width = |(_, value): &Field| value.chars().map(json_width).sum::<usize>();
        let is_crowded = content.details.iter().map(width).sum::<usize>() > room;
        if is_crowded && matches!(message.subject, Subject::Incident(..) | Subject::Summary(_)) {
            let (short, long): (Vec<_>, Vec<_>) =
                content.details.iter().map(width).partition(|it| *it <= MAX_NAME_BYTES);
            let share = room.saturating_sub(short.iter().sum()) / long.len().max(1);
            clean(&mut content.details, |value| cut(value, share, json_width));
        }
        content
    }

    /// Returns the number of fields with remarks, as the two functions below do.
    fn add_record(&mut self, incident: &IncidentFacts, message: &Message) -> usize {
        self.facts.extend(facts(incident));
        self.details.extend(details(incident, message));
        let remarks = self.add_buttons(incident);
        for (label, name) in [("Owner", &incident.owner), ("On call", &incident.on_call)] {
            self.details.push((label.into(), cut(name, MAX_NAME_BYTES, json_width)));
        }
        remarks
    }

    fn add_card(&mut self, incident: &IncidentFacts, message: &Message) -> usize {
        (self.facts, self.details) = (card::facts(incident, message), card::details(incident, message));
        let remarks = self.add_buttons(incident);
        self.details.push(field(("", incident.votes.clone())));
        remarks
    }

    fn add_update(&mut self, event: EventKind, incident: &IncidentFacts, message: &Message) -> usize {
        self.facts = card::update_facts(event, incident, message);
        self.details = card::update_details(event, incident, message);
        if !matches!(event, EventKind::ApprovalWaiting | EventKind::ApprovalExpiring) {
            return 0;
        }
        // The warning of an expiry follows the request, which has had the remarks.
        let mut remarks = 0;
        if event == EventKind::ApprovalWaiting {
            remarks = self.add_briefing(&incident.briefing);
        }
        self.details.push(field(("", incident.votes.clone())));
        remarks
    }

    fn add_buttons(&mut self, incident: &IncidentFacts) -> usize {
        self.buttons = incident.buttons.clone();
        if matches!(incident.buttons.vote, Some(Ok(_))) {
            self.briefing = incident.briefing.clone();
            return 0;
        }
        self.add_briefing(&incident.briefing)
    }

    fn add_briefing(&mut self, given: &Briefing) -> usize {
        let fields = briefing(given);
        let count = fields.len();
        self.details.extend(fields);
        count
    }

    /// Returns the facts of a card or an update as one line.
    pub(crate) fn fact_line(&self) -> String {
        self.facts.iter().map(labeled).collect::<Vec<_>>().join(" · ")
    }

    /// Returns everything but the title, in paragraphs.
    pub(crate) fn plain_text(&self) -> String {
        let facts = self.facts.iter().map(labeled).collect::<Vec<_>>().join("\n");
        self.paragraphs([self.text.clone(), facts])
    }

    /// Returns `first`, and then the lines, the details and the links.
    pub(crate) fn paragraphs(&self, first: [String; 2]) -> String {
        let lines = self.lines.iter().map(|line| match &line.link {
            Some(link) => format!("{} {link}", line.text),
            None => line.text.clone(),
        });
        let mut paragraphs = first.to_vec();
        paragraphs.push(lines.chain(self.omitted.clone()).collect::<Vec<_>>().join("\n"));
        paragraphs.extend(self.details.iter().chain(&self.links).map(labeled));
        paragraphs.retain(|paragraph| !paragraph.is_empty());
        paragraphs.join("\n\n")
    }
}

pub(crate) fn labeled((label, value): &Field) -> String {
    if label.is_empty() {
        return value.clone();
    }
    format!("{label}: {value}")
}

/// Returns the color that the ChatCLI operator uses for a severity.
pub(crate) fn color(severity: &Severity) -> &'static str {
    match severity {
        Severity::Critical => "#FF0000",
        Severity::High => "#FF8C00",
        Severity::Medium => "#FFD700",
        Severity::Low => "#00CC00",
        Severity::Other(_) => "#808080",
    }
}

/// Returns the affected object as people read it.
fn resource_label(incident: &IncidentFacts) -> String {
    if opsdeck_api::ResourceRef::is_group_kind(&incident.resource.kind) {
        return opsdeck_api::ResourceRef::GROUP_LABEL.into();
    }
    resource(incident)
}

/// Returns `Kind/name` of the affected object, which programs parse.
pub(crate) fn resource(incident: &IncidentFacts) -> String {
    let name = format!("{}/{}", incident.resource.kind, incident.resource.name);
    name.trim_matches('/').to_owned()
}

fn facts(incident: &IncidentFacts) -> [Field; 8] {
    let id = if incident.number.is_empty() {
        &incident.name
    } else {
        &incident.number
    };
    let state = match incident.state.as_str() {
        "Detected" | "Remediating" if let Some(waits_for) = incident.waits_for => waits_for.label(),
        "Detected" | "Remediating" if incident.is_over => Stage::Recovering.label(),
        "Detected" | "Remediating" if incident.approval_link.is_some() => Stage::FixReady.label(),
        "Detected" => Stage::Broken.label(),
        other => other,
    };
    [
        ("Severity", incident.severity.to_string()),
        ("Namespace", incident.resource.namespace.clone()),
        ("Resource", resource_label(incident)),
        ("Incident", id.clone()),
        ("State", state.to_owned()),
        ("Acknowledged by", incident.acknowledged_by.clone()),
        ("Outage", incident.outage.clone()),
        ("Approved by", incident.approved_by.clone()),
    ]
    .map(field)
}

pub(crate) fn field((label, value): (&'static str, String)) -> Field {
    (label.into(), value)
}

/// Returns an empty text if the message shows `text` already.
pub(crate) fn unless_in(shown: &[&String], text: &str) -> String {
    let is_shown = shown.iter().any(|shown| shown.contains(text));
    if is_shown { String::new() } else { text.to_owned() }
}

fn details(incident: &IncidentFacts, message: &Message) -> Vec<Field> {
    // The cause is in the present tense.
    let cause = if incident.is_over { "" } else { &incident.cause }.to_owned();
    let certainty = incident.certainty.filter(|_| !cause.is_empty());
    let cause_label = if incident.is_cause_corrected {
        "Diagnosis before the correction"
    } else {
        "Cause"
    };
    let fix_label = if incident.fix_stage == FixStage::Applied {
        "Fix"
    } else {
        "Proposed fix"
    };
    let details = [
        (
            "Description",
            unless_in(&[&message.title, &message.text, &cause], &incident.description),
        ),
        ("Impact", incident.impact.clone()),
        ("Correction", unless_in(&[&message.text], &incident.correction)),
        (cause_label, cause.clone()),
        ("Certainty", certainty.map_or("", Certainty::name).into()),
        ("Evidence", unless_in(&[&cause], &incident.evidence)),
        ("Clues", incident.clues.join("\n")),
        ("Ruled out", one_line(&incident.ruled_out)),
        ("What changed", incident.changes.join("\n")),
        (fix_label, unless_in(&[&message.text], &incident.fix)),
    ];
    let mut details = details.map(field).to_vec();
    details.push((other_changes_label(incident), incident.other_changes.join("\n")));
    details
}

/// Each remark is a field, so that a long one cannot displace the others.
fn briefing(Briefing { remarks, effects }: &Briefing) -> Vec<Field> {
    let label = |number| match number {
        1 => "Read first".into(),
        _ => format!("Read first ({number})").into(),
    };
    let mut fields: Vec<Field> = (1..).map(label).zip(remarks.iter().cloned()).collect();
    if !effects.is_empty() {
        fields.push(("Impact of the fix".into(), effects.join("\n")));
    }
    fields
}

/// Labels are not escaped, so only a valid name becomes a part of one.
pub(crate) fn other_changes_label(incident: &IncidentFacts) -> Cow<'static, str> {
    let namespace = &incident.resource.namespace;
    if opsdeck_resources::is_dns_label(namespace) {
        return format!("Also changed in {namespace}").into();
    }
    "Also changed".into()
}

fn clean(fields: &mut Vec<Field>, clean: impl Fn(&str) -> String) {
    fields.retain_mut(|(_, value)| {
        *value = clean(value);
        !value.is_empty()
    });
}

fn lines_that_fit(lines: impl Iterator<Item = SummaryLine>) -> Vec<SummaryLine> {
    let mut bytes = 0;
    let fits = |line: &SummaryLine| {
        bytes += line.text.chars().map(json_width).sum::<usize>() + line.link.as_ref().map_or(0, String::len);
        bytes <= MAX_SUMMARY_BYTES
    };
    lines.take(MAX_SUMMARY_LINES).take_while(fits).collect()
}

/// Encodes the characters that end a link in some format. A link that is too long is left out,
/// because a part of it would lead nowhere.
pub(crate) fn link(url: Option<&str>) -> Option<String> {
    const ENCODED: &AsciiSet = &CONTROLS.add(b' ').add(b'"').add(b'<').add(b'>').add(b'\\').add(b'|');
    Some(utf8_percent_encode(url?, ENCODED).to_string()).filter(|url| url.len() <= MAX_LINK_BYTES)
}

/// Leaves out what is no member ID, because Slack reads a mention as markup.
fn mentions(incident: &IncidentFacts) -> Vec<String> {
    let is_id =
        |id: &&String| (1..=MAX_NAME_BYTES).contains(&id.len()) && id.chars().all(|c| c.is_ascii_alphanumeric());
    incident
        .mentions
        .iter()
        .filter(is_id)
        .take(MAX_MENTIONS)
        .cloned()
        .collect()
}
