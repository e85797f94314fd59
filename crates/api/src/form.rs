//! Turns the fields of a form into a request to the API. The browser and the server run this code,
//! so a form saves the same with and without JavaScript.

use crate::{
    Query, StringMap,
    bulk::{self, BULK_APPROVAL_PATH, BULK_PATH},
    period::form_time,
    silence::{NAMED_SELECTORS, parse_labels},
    tracker::LABEL_FIELD,
};
use serde_json::{Value, json};

/// Prefix of a hidden field with the text that another field had when the page was rendered.
pub const ORIGINAL: &str = "original.";
/// Prefix of a hidden field with the label of another field, for messages.
pub const LABEL: &str = "label.";
/// The checkbox that answers a question of the API. Its value is the id of the question.
pub const ANSWER: &str = "answered";
/// The duration of a silence that has an end instead.
pub const UNTIL: &str = "until";
/// Prefix of a choice of the field `role` that stands for the grants of a team.
pub const TEAM: &str = "team:";
/// The field with the role that a new key has outside its namespaces.
pub const ELSEWHERE: &str = "elsewhere";

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Method {
    Post,
    Put,
    Delete,
}

/// The request for which a form stands.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Write {
    pub method: Method,
    /// The path below `/api/v1`, with its query.
    pub path: String,
    pub body: Value,
}

impl Write {
    /// The field `act` is the path, and may end with the fragment of a section of the page.
    pub fn of(fields: &Query) -> Self {
        let act = fields.first("act").unwrap_or_default();
        let path = act.split('#').next().unwrap_or_default().to_owned();
        let body = if is_bulk(&path) {
            bulk::form_body(fields.pairs())
        } else {
            body(fields)
        };
        let method = match fields.first("method") {
            Some("delete") => Method::Delete,
            _ => Method::Post,
        };
        Self { method, path, body }
    }
}

pub fn is_bulk(path: &str) -> bool {
    [BULK_PATH, BULK_APPROVAL_PATH].contains(&path)
}

/// Returns whether a field tells how to send the form, and is no part of the request.
pub fn is_control(name: &str) -> bool {
    matches!(name, "act" | "method" | "next" | "retry" | "caller" | ANSWER)
        || name.starts_with(ORIGINAL)
        || name.starts_with(LABEL)
}

/// Returns the value of the header that asks for questions, or answers one.
pub fn answer(fields: &Query) -> &str {
    let id = fields.first(ANSWER).unwrap_or_default();
    let is_header = !id.is_empty() && id.chars().all(|c| c.is_ascii_graphic());
    if is_header { id } else { "true" }
}

/// Returns the values without the stored texts that the user has not changed. Those would undo
/// another person's edit.
pub fn values(fields: &Query) -> StringMap {
    let mut values = StringMap::new();
    for (name, value) in fields.pairs() {
        let is_unchanged = fields.first(&format!("{ORIGINAL}{name}")) == Some(value);
        if !is_control(name) && !is_unchanged {
            values.insert(name.to_owned(), value.replace("\r\n", "\n"));
        }
    }
    values
}

/// Returns the page that follows a success. `{namespace}` and `{name}` in the field `next` stand
/// for the object in the response.
pub fn next_page(fields: &Query, object: Option<&Value>) -> String {
    let next = fields.first("next").unwrap_or_default();
    let value = |name| object.and_then(|object| object[name].as_str()).unwrap_or_default();
    next.replace("{namespace}", value("namespace"))
        .replace("{name}", value("name"))
}

/// An empty field is left out, unless it replaces a stored text.
fn body(fields: &Query) -> Value {
    let mut body = json!({});
    let has_end = fields.first("duration") == Some(UNTIL);
    for (name, text) in values(fields) {
        // One radio button sets several selectors of a silence.
        if name == "selectors" {
            let selectors = Query::parse(&text);
            for selector in NAMED_SELECTORS {
                if let Some(value) = selectors.first(selector) {
                    body[selector] = value.into();
                }
            }
            continue;
        }
        // An empty field makes the list exist while no checkbox is checked.
        if name.starts_with(LABEL_FIELD) {
            let mut labels = body["labels"].as_array().cloned().unwrap_or_default();
            labels.extend((!text.is_empty()).then(|| Value::from(text)));
            body["labels"] = labels.into();
            continue;
        }
        if let ("role", Some(team)) = (name.as_str(), text.strip_prefix(TEAM)) {
            body["team"] = team.into();
            continue;
        }
        body[&name] = match name.as_str() {
            // The form shows either a duration or the end.
            "duration" if has_end => continue,
            "endsAt" if !has_end => continue,
            "endsAt" => form_time(&name, fields).unwrap_or_default().into(),
            "assignees" => text.split_whitespace().collect(),
            "lessonsLearned" | "preventionActions" => text.lines().collect(),
            "summary" | "rootCause" | "impact" | "owner" | "due" | "previousOwner" | "previousDue" => text.into(),
            // The form of a silence returns to this incident.
            "incident" => continue,
            "done" | "recognize" | "sendMessages" | "statusNote" => (text == "true").into(),
            _ if text.is_empty() || name.starts_with("zone") => continue,
            "startsAt" => form_time(&name, fields).into(),
            "labels" => parse_labels(&text).fold(json!({}), |mut labels, (key, value)| {
                labels[&key] = value.into();
                labels
            }),
            "namespaces" => text.split([',', ' ']).filter(|name| !name.is_empty()).collect(),
            "remediationAccuracy" => text.parse::<i32>().map_or_else(|_| text.into(), Value::from),
            _ => text.into(),
        };
    }
    if let Some(members) = body.as_object_mut()
        && let Some(elsewhere) = members.remove(ELSEWHERE)
    {
        // Without a list, the first role would cover the whole cluster. The API refuses an empty one.
        let namespaces = members.remove("namespaces").unwrap_or_else(|| json!([]));
        let own = members
            .remove("role")
            .map(|role| json!({"role": role, "namespaces": namespaces}));
        body["grants"] = own.into_iter().chain([json!({"role": elsewhere})]).collect();
    }
    body
}

#[cfg(test)]
mod tests {
    use super::*;

    fn write(fields: &str) -> Write {
        Write::of(&Query::parse(fields))
    }

    #[test]
    fn chosen_duration_wins_over_hidden_end() {
        let body = write("act=/silences&duration=7d&startsAt=&endsAt=2099-01-01T02:00").body;
        assert_eq!(body, json!({"duration": "7d"}));
        let body = write("act=/silences&duration=until&endsAt=2099-01-01T02:00&zone-endsAt=UTC").body;
        assert_eq!(body, json!({"endsAt": "2099-01-01T02:00:00Z"}));
    }

    #[test]
    fn unchanged_text_is_not_sent() {
        let fields = "summary=a&original.summary=a&impact=&original.impact=b&label.impact=Impact&caller=1";
        assert_eq!(write(fields).body, json!({"impact": ""}));
    }

    #[test]
    fn key_form_sends_grants_or_team() {
        let body = write("role=operator&namespaces=shop&elsewhere=commenter").body;
        let grants = json!([{"role": "operator", "namespaces": ["shop"]}, {"role": "commenter"}]);
        assert_eq!(body, json!({"grants": grants}));
        assert_eq!(
            write("role=team:pay&namespaces=&elsewhere=").body,
            json!({"team": "pay"})
        );
    }

    #[test]
    fn namespaces_part_at_commas_and_spaces() {
        let body = write("namespaces=shop%20bank,%20edge-*,").body;
        assert_eq!(body, json!({"namespaces": ["shop", "bank", "edge-*"]}));
        // The API refuses an empty list, whereas no list would mean the whole cluster.
        assert_eq!(write("namespaces=,").body, json!({"namespaces": []}));
    }

    #[test]
    fn path_has_no_fragment() {
        let write = write("act=/keys/ana%23keys&method=delete");
        assert_eq!((write.method, write.path.as_str()), (Method::Delete, "/keys/ana"));
    }

    #[test]
    fn next_page_names_the_created_object() {
        let fields = Query::default().and("next", "/incidents/{namespace}/{name}");
        let object = json!({"namespace": "shop", "name": "declared-1"});
        assert_eq!(next_page(&fields, Some(&object)), "/incidents/shop/declared-1");
    }
}
