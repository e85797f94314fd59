//! Generic view of JSON objects, for kinds without their own layout.

use crate::components::{
    details::{action::numbered_step, panel::titled_panel},
    text::{
        format::{field_label, format_number},
        time::{Clock, DateTime, parse_time},
    },
};
use crate::{tr, view};
use leptos::prelude::*;
use serde_json::Value;

/// Fields that can serve as the title of a list item. The first match wins.
const TITLE_FIELDS: [&str; 5] = ["name", "action", "type", "issueName", "channel"];

/// Returns whether a value needs its own panel.
fn is_large(value: &Value) -> bool {
    match value {
        Value::Object(_) => true,
        Value::Array(items) => items.iter().any(Value::is_object),
        _ => false,
    }
}

/// Renders the fields that fit on one line.
pub(crate) fn lines(object: &Value) -> AnyView {
    rows(object, &|_, value| !is_large(value))
}

/// Renders a panel for each field that does not fit on one line.
pub(crate) fn panels(object: &Value) -> AnyView {
    let members = object.as_object().into_iter().flatten();
    members
        .filter(|(_, value)| is_large(value))
        .map(|(name, value)| panel(field_label(name), value))
        .collect_view()
        .into_any()
}

pub(crate) fn panel(title: String, value: &Value) -> AnyView {
    let body = match value.as_array() {
        Some(items) => view! { <ol class="steps">{items.iter().zip(1_u32..).map(step).collect_view()}</ol> },
        None => view! { <dl class="facts body">{rows(value, &|_, _| true)}</dl> },
    };
    titled_panel(&title, body)
}

fn step((item, number): (&Value, u32)) -> AnyView {
    let name = TITLE_FIELDS
        .into_iter()
        .find(|name| item[*name].is_string())
        .unwrap_or_default();
    let content = view! {
        <h3>{inline(name, &item[name])}</h3>
        <dl class="facts">{rows(item, &|member, _| member != name)}</dl>
    };
    numbered_step(number.into(), content)
}

fn rows(object: &Value, is_shown: &dyn Fn(&str, &Value) -> bool) -> AnyView {
    let members = object.as_object().into_iter().flatten();
    members
        .filter(|(name, value)| is_shown(name, value))
        .map(|(name, value)| {
            let value = match value.as_str().filter(|text| parse_time(text).is_some()) {
                Some(at) => view! { <DateTime at=at /> },
                None => inline(name, value).into_any(),
            };
            view! {
                <dt>{field_label(name)}</dt>
                <dd>{value}</dd>
            }
        })
        .collect_view()
        .into_any()
}

/// Formats a value as one line.
fn inline(name: &str, value: &Value) -> String {
    let joined = |texts: Vec<String>, separator| match texts.as_slice() {
        [] if name == "match" => tr("everything").to_owned(),
        [] => tr("none").to_owned(),
        texts => texts.join(separator),
    };
    match value {
        Value::Null => tr("none").to_owned(),
        Value::Bool(true) => tr("yes").to_owned(),
        Value::Bool(false) => tr("no").to_owned(),
        Value::Number(number) => format_number(number.as_f64().unwrap_or_default()),
        Value::String(text) => parse_time(text).map_or_else(|| text.clone(), |at| Clock::current().date_and_time(at)),
        Value::Array(items) => joined(items.iter().map(|item| inline(name, item)).collect(), ", "),
        Value::Object(members) => joined(
            (members.iter())
                .map(|(name, value)| format!("{}: {}", field_label(name), inline(name, value)))
                .collect(),
            "; ",
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::{Clock, Owner, inline};
    use serde_json::json;

    #[test]
    fn inline_joins_nested_values() {
        let rule = json!({"actionTypes": ["DeletePod", "DrainNode"], "isOn": true, "since": "2026-09-23T12:00:00Z"});
        let text = Owner::new().with(|| {
            Clock::provide(0);
            inline("rule", &rule)
        });
        assert_eq!(
            text,
            "Action types: DeletePod, DrainNode; Is on: yes; Since: 2026-09-23 12:00:00 UTC"
        );
    }

    #[test]
    fn inline_names_empty_values() {
        assert_eq!(inline("match", &json!({})), "everything");
        assert_eq!(inline("activeEscalations", &json!([])), "none");
    }
}
