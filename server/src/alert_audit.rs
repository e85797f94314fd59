//! Writes the audit events of the incidents that received alerts have opened.

use crate::state::AppState;
use jiff::Timestamp;
use opsdeck_api::audit::INCIDENT_CREATED;
use opsdeck_domain::access::audit::Author;
use opsdeck_resources::{Address, AuditEventSpec, Issue, Typed as _, audit_event::AuditedResource};

pub(crate) async fn audit_openings(app: AppState, incidents: Vec<Address>) {
    for address in incidents {
        let Some(issue) = app.catalog.snapshot().object::<Issue>(&address).cloned() else {
            continue;
        };
        let event = AuditEventSpec {
            correlation_id: address.name,
            ..AuditEventSpec::new(INCIDENT_CREATED, AuditedResource::of(&*issue), issue.created_or_zero())
        };
        let name = format!("audit-{}-alert", Timestamp::now().as_nanosecond());
        let change = Author::Controller("alerts").create_event(name, event);
        if let Err(error) = app.writer.write_idempotent(change).await {
            tracing::warn!(%error, incident = issue.name(), "incident opened, but writing its audit event failed");
        }
    }
}
