//! Writes a notification as a mail with a text part and an HTML part.

use crate::content::{self, Content, Form};
use jiff::Timestamp;
use lettre::message::{
    Mailbox, Mailboxes, MultiPart,
    header::{self, HeaderName, HeaderValue},
};
use opsdeck_domain::notifications::texts::message::{IncidentFacts, Message, Subject};
use sha2::{Digest as _, Sha256};

/// Keeps the subject below the 998 bytes of a line (RFC 5322), even if it is one word.
const MAX_SUBJECT_CHARS: usize = 200;
const NEUTRAL_COLOR: &str = "#808080";

pub(super) fn mail(
    from: &Mailbox,
    to: &Mailboxes,
    message: &Message,
    now: Timestamp,
) -> Result<lettre::Message, lettre::error::Error> {
    let content = Content::in_form(message, Form::for_people(message), str::to_owned);
    let domain = from.email.domain();
    let incident = match &message.subject {
        Subject::Incident(_, facts) => Some(&**facts),
        Subject::Summary(_) | Subject::Review(_) | Subject::Warning | Subject::Test => None,
    };
    // Prevents out-of-office replies (RFC 3834).
    let auto_submitted = HeaderName::new_from_ascii_str("Auto-Submitted");
    let mut builder = lettre::Message::builder()
        .from(from.clone())
        .header(header::To::from(to.clone()))
        .date(now.into())
        .subject(subject(&content.title, &message.cluster, incident))
        .message_id(Some(format!("<{}@{domain}>", message.id)))
        .raw_header(HeaderValue::new(auto_submitted, "auto-generated".to_owned()));
    if let Some(incident) = incident {
        let thread = format!("<incident.{}@{domain}>", thread_id(&message.cluster, incident));
        builder = builder.in_reply_to(thread.clone()).references(thread);
    }
    let color = incident.map_or(NEUTRAL_COLOR, |incident| content::color(&incident.severity));
    let paragraphs = content.paragraphs([content.fact_line(), content.text.clone()]);
    let plain = format!("{}\n\n{paragraphs}", content.title);
    builder.multipart(MultiPart::alternative_plain_html(plain, html(&content, color)))
}

/// Starts with the severity, as the subjects of the ChatCLI operator do, so mail filters match.
fn subject(title: &str, cluster: &str, incident: Option<&IncidentFacts>) -> String {
    let severity = incident.map(|incident| format!("[{}] ", incident.severity.as_str().to_uppercase()));
    let cluster = (!cluster.is_empty()).then(|| format!(" ({cluster})"));
    let subject = [&severity.unwrap_or_default(), title, &cluster.unwrap_or_default()].concat();
    // Mail programs would decode text after `=?` (RFC 2047).
    let subject = subject.replace(char::is_control, " ").replace("=?", "= ?");
    subject.chars().take(MAX_SUBJECT_CHARS).collect()
}

/// All mails of an incident refer to this ID, so they form a thread even if the first one is lost.
fn thread_id(cluster: &str, incident: &IncidentFacts) -> String {
    let digest = Sha256::digest(format!("{cluster}/{}/{}", incident.namespace, incident.name));
    hex::encode(&digest[..12])
}

fn html(content: &Content, color: &str) -> String {
    let title = escape(&content.title);
    let mut parts = vec![
        "<!DOCTYPE html>\n<html lang=\"en\"><body style=\"font-family:sans-serif;line-height:1.4\">".to_owned(),
        format!("<h1 style=\"font-size:1.2em;border-left:6px solid {color};padding-left:8px\">{title}</h1>"),
    ];
    let paragraph = |text: &str| format!("<p>{}</p>", escape(text));
    if !content.facts.is_empty() {
        parts.push(format!("<p><small>{}</small></p>", escape(&content.fact_line())));
    }
    parts.extend((!content.text.is_empty()).then(|| paragraph(&content.text)));
    // A table would leave the values half of a phone's screen.
    parts.extend(content.details.iter().map(|(label, value)| {
        if label.is_empty() {
            return paragraph(value);
        }
        format!("<p><b>{label}:</b> {}</p>", escape(value))
    }));
    let lines = content
        .lines
        .iter()
        .map(|line| anchor(&line.text, line.link.as_deref()));
    parts.extend(lines.map(|line| format!("<div>{line}</div>")));
    parts.extend(content.omitted.as_deref().map(paragraph));
    parts.extend((content.links.iter()).map(|(label, url)| format!("<p>{}</p>", anchor(label, Some(url)))));
    parts.push("</body></html>".to_owned());
    parts.join("\n")
}

fn anchor(text: &str, link: Option<&str>) -> String {
    match link {
        Some(link) => format!("<a href=\"{}\">{}</a>", escape(link), escape(text)),
        None => escape(text),
    }
}

fn escape(text: &str) -> String {
    let replacements = [
        ('&', "&amp;"),
        ('<', "&lt;"),
        ('>', "&gt;"),
        ('"', "&quot;"),
        ('\n', "<br>"),
    ];
    (replacements.iter()).fold(text.to_owned(), |text, (from, to)| text.replace(*from, to))
}
