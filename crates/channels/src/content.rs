//! The parts of a message that every channel shows, without control characters and of bounded size.

use crate::text::{cut, json_width, one_line, printable};
use opsdeck_api::{diagnosis::Certainty, incident::Stage, notification::EventKind};
use opsdeck_domain::notifications::texts::{
    briefing::Briefing,
    message::{IncidentFacts, Message, Subject, SummaryLine},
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

/// A label and its value, which is never empty.
pub(crate) type Field = (Cow<'static, str>, String);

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

    /// Applies `escape` before the texts are cut, so that the limits hold for the result.
    pub(crate) fn escaped(message: &Message, escape: fn(&str) -> String) -> Self {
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
            Subject::Incident(EventKind::Commented, incident) => content.facts.extend(facts(incident)),
            Subject::Incident(_, incident) => {
                content.buttons = incident.buttons.clone();
                content.facts.extend(facts(incident));
                content.details.extend(details(incident, message));
                if matches!(incident.buttons.vote, Some(Ok(_))) {
                    content.briefing = incident.briefing.clone();
                } else {
                    let fields = briefing(&incident.briefing);
                    room = room.saturating_sub(fields.len() * FIELD_MARKUP_BYTES);
                    content.details.extend(fields);
                }
                content
                    .details
                    .push(("Owner".into(), cut(&incident.owner, MAX_NAME_BYTES, json_width)));
                content
                    .details
                    .push(("On call".into(), cut(&incident.on_call, MAX_NAME_BYTES, json_width)));
                content.mentions = mentions(incident);
                let approval = (incident.approval_link.as_deref()).filter(|url| Some(*url) != message.link.as_deref());
                content
                    .links
                    .extend(link(approval).map(|url| ("Review and approve the fix".into(), url)));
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
            Subject::Test => {}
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

    /// Returns everything but the title, in paragraphs.
    pub(crate) fn plain_text(&self) -> String {
        let lines = self.lines.iter().map(|line| match &line.link {
            Some(link) => format!("{} {link}", line.text),
            None => line.text.clone(),
        });
        let mut paragraphs = vec![
            self.text.clone(),
            self.facts.iter().map(labeled).collect::<Vec<_>>().join("\n"),
            lines.chain(self.omitted.clone()).collect::<Vec<_>>().join("\n"),
        ];
        paragraphs.extend(self.details.iter().chain(&self.links).map(labeled));
        paragraphs.retain(|paragraph| !paragraph.is_empty());
        paragraphs.join("\n\n")
    }
}

pub(crate) fn labeled((label, value): &Field) -> String {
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

fn field((label, value): (&'static str, String)) -> Field {
    (label.into(), value)
}

fn details(incident: &IncidentFacts, message: &Message) -> Vec<Field> {
    let unless_in = |shown: &[&String], text: &String| {
        let is_shown = shown.iter().any(|shown| shown.contains(text));
        if is_shown { String::new() } else { text.clone() }
    };
    // The cause is in the present tense.
    let cause = if incident.is_over { "" } else { &incident.cause }.to_owned();
    let certainty = incident.certainty.filter(|_| !cause.is_empty());
    let cause_label = if incident.is_cause_corrected {
        "Diagnosis before the correction"
    } else {
        "Cause"
    };
    let fix_label = if incident.is_fix_applied { "Fix" } else { "Proposed fix" };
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
fn other_changes_label(incident: &IncidentFacts) -> Cow<'static, str> {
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
