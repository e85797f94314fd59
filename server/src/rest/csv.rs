//! List responses as CSV (RFC 4180).

use super::{Error, items::Items, request::ApiRequest};
use crate::http::load_limits::Streamed;
use axum::{
    Extension,
    response::{IntoResponse as _, Response},
};
use bytes::Bytes;
use http::header::{CONTENT_DISPOSITION, CONTENT_TYPE};
use opsdeck_api::{
    incident::{INCIDENTS, IncidentItem},
    kinds::KindInfo,
};
use opsdeck_domain::formats::text::visible;
use opsdeck_resources::moment;
use regex::Regex;
use serde_json::Value;
use std::{borrow::Cow, io, sync::LazyLock};

/// Excel needs it to read a file as UTF-8. Many parsers take it for a part of the first column.
const BYTE_ORDER_MARK: &str = "\u{feff}";

/// The name of a column, and its value for an item.
type Column = (&'static str, fn(&Value) -> Value);

/// Plain values for spreadsheets, which cannot filter by the cells that contain JSON.
const INCIDENT_COLUMNS: &[Column] = &[
    ("number", |item| {
        serde::Deserialize::deserialize(item)
            .ok()
            .and_then(|item: IncidentItem| item.number())
            .into()
    }),
    ("resourceKind", |item| item["resource"]["kind"].clone()),
    ("resourceName", |item| item["resource"]["name"].clone()),
    ("acknowledgedBy", |item| item["acknowledged"]["by"].clone()),
    ("acknowledgedAt", |item| item["acknowledged"]["at"].clone()),
    ("snoozedUntil", |item| item["snoozed"]["until"].clone()),
    ("assignedTo", |item| item["assigned"]["to"].clone()),
    ("stage", |item| item["status"]["stage"].clone()),
    ("endedAt", |item| item["status"]["endedAt"].clone()),
    ("durationSeconds", |item| item["status"]["durationSeconds"].clone()),
    ("ending", |item| item["ending"].clone()),
];

/// Responds with a file that has one line per row and the columns of the kind.
pub(super) fn response(request: &ApiRequest, info: &'static KindInfo, items: Items) -> Result<Response, Error> {
    let permit = request.start_export()?;
    let mut columns = info.csv_columns.to_vec();
    columns.extend(derived_columns(info).iter().map(|(name, _)| name));
    let start = if request.params.flag("bom") == Some(true) {
        BYTE_ORDER_MARK
    } else {
        ""
    };
    let head = format!("{start}{}\r\n", columns.join(","));
    let body = items.into_body(
        request,
        head.into(),
        move |_, items, _| lines(info, &items),
        |_| String::new(),
    );
    let file = attachment(request, info, "csv");
    let headers = [(CONTENT_TYPE, "text/csv; charset=utf-8"), (CONTENT_DISPOSITION, &*file)];
    Ok((headers, Extension(permit), Extension(Streamed), body).into_response())
}

/// Returns the `Content-Disposition` of an exported list.
pub(super) fn attachment(request: &ApiRequest, info: &KindInfo, extension: &str) -> String {
    let name = info.list.trim_start_matches('/').replace('/', "-");
    let time = request.now.strftime("%Y%m%d-%H%M%S");
    format!("attachment; filename={name}-{time}.{extension}")
}

/// Returns the columns that follow those of the members.
fn derived_columns(info: &KindInfo) -> &'static [Column] {
    if info.kind == INCIDENTS.kind {
        INCIDENT_COLUMNS
    } else {
        &[]
    }
}

fn lines(info: &KindInfo, items: &[Bytes]) -> io::Result<Vec<u8>> {
    let mut writer = csv::WriterBuilder::new()
        .terminator(csv::Terminator::CRLF)
        .from_writer(Vec::new());
    for item in items {
        let item: Value = serde_json::from_slice(item)?;
        let members = info.csv_columns.iter().map(|column| cell(&item[column]));
        let derived = derived_columns(info).iter().map(|(_, value)| cell(&value(&item)));
        writer.write_record(members.chain(derived))?;
    }
    writer.into_inner().map_err(csv::IntoInnerError::into_error)
}

fn cell(value: &Value) -> String {
    match value {
        Value::Null => String::new(),
        Value::Bool(_) | Value::Number(_) => value.to_string(),
        Value::String(text) => match time(text) {
            Some(time) => time,
            None => escape_formulas(&visible(text)).into_owned(),
        },
        Value::Array(_) | Value::Object(_) => escape_formulas(&visible(&value.to_string())).into_owned(),
    }
}

/// Returns a time in UTC. Some kinds store times with an offset.
fn time(text: &str) -> Option<String> {
    let starts_with_year = text.starts_with(|first: char| first.is_ascii_digit());
    starts_with_year.then(|| moment::parse(text).map(moment::format))?
}

/// Prevents formula injection (<https://owasp.org/www-community/attacks/CSV_Injection>).
///
/// Some spreadsheets separate cells by semicolons or tabs. For them, a formula can start within the
/// text. Full-width characters count as formulas in East Asian versions.
fn escape_formulas(text: &str) -> Cow<'_, str> {
    static FORMULA: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(r#"(^|[;\t\r\n])([ "]*[=+\-@\u{ff1d}\u{ff0b}\u{ff0d}\u{ff20}])"#).expect("a valid expression")
    });
    let escaped = FORMULA.replace_all(text, "$1'$2");
    if text.starts_with(char::is_control) {
        format!("'{escaped}").into()
    } else {
        escaped
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn formulas_are_escaped() {
        for (text, escaped) in [
            ("=1+1", "'=1+1"),
            ("@x", "'@x"),
            ("\tx", "'\tx"),
            ("-5", "'-5"),
            ("\u{ff1d}1+1", "'\u{ff1d}1+1"),
            ("a;=1+1", "a;'=1+1"),
            ("a; \"=1+1", "a;' \"=1+1"),
            ("a\n+1;-1", "a\n'+1;'-1"),
            ("a=b; c", "a=b; c"),
            ("", ""),
        ] {
            assert_eq!(cell(&json!(text)), escaped);
        }
        assert_eq!(cell(&json!({"a": ";=1"})), r#"{"a":";'=1"}"#);
    }

    #[test]
    fn escape_sequences_are_removed() {
        assert_eq!(cell(&json!("\x1b[2J=a\u{9b}\u{202e}b\x07\nc")), "'=ab\nc");
        assert_eq!(cell(&json!(["a\u{202e}"])), r#"["a"]"#);
    }

    #[test]
    fn times_are_converted_to_utc() {
        assert_eq!(cell(&json!("2026-09-23T14:00:00+02:00")), "2026-09-23T12:00:00Z");
        assert_eq!(cell(&json!("2026-09-23")), "2026-09-23");
    }

    #[test]
    fn other_values_are_json() {
        assert_eq!(cell(&json!({"kind": "Node"})), r#"{"kind":"Node"}"#);
        assert_eq!(cell(&json!(null)), "");
        assert_eq!(cell(&json!(-12.5)), "-12.5");
    }
}
