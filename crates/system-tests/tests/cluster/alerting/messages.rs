//! Messages for the tests that call a channel directly.

use jiff::Timestamp;
use opsdeck_api::notification::EventKind;
use opsdeck_domain::notifications::texts::message::{IncidentFacts, Message, Subject};
use opsdeck_resources::Severity;

/// Returns the message that opens the incident `name`, with `text` in every free field.
pub(super) fn opened(name: &str, text: &str) -> Message {
    let facts = IncidentFacts {
        namespace: "shop".into(),
        name: name.into(),
        severity: Severity::High,
        description: text.into(),
        impact: text.into(),
        cause: text.into(),
        changes: vec![text.into()],
        fix: text.into(),
        ..IncidentFacts::default()
    };
    Message {
        id: format!("msg_{name}"),
        cluster: "prod".into(),
        at: Timestamp::now(),
        title: format!("Incident opened: {text}"),
        text: text.into(),
        link: Some(format!(
            "https://opsdeck.example.test/incidents/{name}?namespace=shop&tab=cause"
        )),
        subject: Subject::Incident(EventKind::Opened, Box::new(facts)),
    }
}
