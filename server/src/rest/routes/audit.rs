//! Audit events.

use crate::{
    http::load_limits::Streamed,
    rest::{
        Error,
        items::{Items, join},
        request::ApiRequest,
    },
};
use axum::{
    Extension,
    body::Body,
    extract::Path,
    response::{IntoResponse as _, Response},
};
use http::header::{CONTENT_DISPOSITION, CONTENT_TYPE};
use opsdeck_api::{List, Single, audit::AuditEventItem};
use opsdeck_resources::{AuditEvent, Kind, moment};
use opsdeck_store::{
    catalog::{Row, project::audit_item},
    json,
};
use std::sync::Arc;

/// List audit events
#[utoipa::path(get, path = "/audit", responses((status = 200, body = List<AuditEventItem>)))]
pub(crate) async fn list_audit_events(request: ApiRequest) -> Result<Response, Error> {
    request.list::<AuditEvent>().await
}

/// Get an audit event
#[utoipa::path(get, path = "/audit/{name}", responses((status = 200, body = Single<AuditEventItem>)))]
pub(crate) async fn get_audit_event(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    request.object::<AuditEvent>(&name)
}

/// Export audit events
///
/// Returns all matching events as a JSON file.
#[utoipa::path(get, path = "/audit/export", responses((status = 200, body = Object)))]
pub(crate) async fn export_audit_events(request: ApiRequest) -> Result<Response, Error> {
    request.run_blocking(export).await
}

fn export(request: &ApiRequest) -> Result<Response, Error> {
    request.conditional(&[Kind::AuditEvent], |snapshot| {
        let selection = request.selection::<AuditEvent>();
        request.params.check_filters(&opsdeck_api::audit::AUDIT_EVENTS)?;
        let permit = request.start_export()?;
        let rows = request
            .sorted_page::<AuditEvent>(
                snapshot,
                &selection,
                (1, usize::MAX),
                &|row| request.has_sorted_item(row),
                &|row| row.item.clone(),
            )?
            .rows;
        let time = request.now.strftime("%Y%m%d-%H%M%S");
        let file = format!("attachment; filename=audit-events-{time}.json");
        let headers = [(CONTENT_TYPE, "application/json"), (CONTENT_DISPOSITION, &*file)];
        Ok((
            headers,
            Extension(permit),
            Extension(Streamed),
            document(request, &rows),
        )
            .into_response())
    })
}

/// Returns the export as a stream.
fn document(request: &ApiRequest, rows: &[Arc<Row<AuditEvent>>]) -> Body {
    let exported_at = moment::format(request.now);
    let head = format!("{{\n  \"apiVersion\": \"v1\",\n  \"exportedAt\": \"{exported_at}\",\n  \"items\": [");
    let tail = |total: usize| {
        let indent = if total == 0 { "" } else { "\n  " };
        format!("{indent}],\n  \"kind\": \"AuditEventExport\",\n  \"totalCount\": {total}\n}}\n")
    };
    let events = Items::new(rows, |_, _, row| format!("\n    {}", indented(row)).into());
    events.into_body(request, head.into(), |_, items, sent| Ok(join(&items, sent)), tail)
}

/// Serializes an event with the indentation of the file. Escapes HTML, like upstream.
fn indented(row: &Row<AuditEvent>) -> String {
    let item = audit_item(&row.object);
    let text = serde_json::to_vec_pretty(&item).expect("audit items serialize without errors");
    let text = String::from_utf8(json::mask(text)).expect("JSON is UTF-8");
    let mut out = String::with_capacity(text.len() + 64);
    for c in text.chars() {
        match c {
            '\n' => out.push_str("\n    "),
            '<' | '>' | '&' | '\u{2028}' | '\u{2029}' => out.push_str(&format!("\\u{:04x}", c as u32)),
            c => out.push(c),
        }
    }
    out
}
