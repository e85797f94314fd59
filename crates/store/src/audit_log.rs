//! Copies the audit events that this process stores to its log.

use crate::catalog::project::audit_item;
use opsdeck_resources::AuditEvent;
use serde_json::json;
use std::sync::OnceLock;

type Sink = Box<dyn Fn(&str) + Send + Sync>;

/// Global like the log itself. It bypasses `tracing`, whose format and filter must not apply.
static SINK: OnceLock<Sink> = OnceLock::new();

/// Passes each later event to `write`, as a line of JSON with its line feed. `write` must not
/// block.
pub fn enable(write: impl Fn(&str) + Send + Sync + 'static) {
    // A process has only one log, so this is the first call.
    let _ = SINK.set(Box::new(write));
}

/// Logs an event that was just stored, with the members and the masking of the API.
pub(crate) fn write(event: &AuditEvent) {
    if let Some(write) = SINK.get() {
        let mut line = json!(audit_item(event));
        line["level"] = "INFO".into();
        line["message"] = "audit event".into();
        write(&format!("{line}\n"));
    }
}
