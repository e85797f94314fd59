//! Results of bulk actions.

use crate::{API_VERSION, Query, Reason};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use utoipa::ToSchema;

/// API path of the bulk actions on incidents.
pub const BULK_PATH: &str = "/incidents/bulk";
/// API path of the approval of several fixes.
pub const BULK_APPROVAL_PATH: &str = "/approvals/bulk";
/// Maximum number of incidents or approvals in one request.
pub const MAX_BULK_ITEMS: usize = 500;

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct BulkResult {
    pub api_version: String,
    pub kind: String,
    pub metadata: BulkMeta,
    /// Results in the order of the request or of the list.
    pub items: Vec<BulkItem>,
}

#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct BulkMeta {
    pub total_count: u64,
    pub succeeded: u64,
    pub failed: u64,
}

/// The response that the request for this object alone would have returned.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct BulkItem {
    pub namespace: String,
    pub name: String,
    pub code: u16,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reason: Option<Reason>,
    /// The reason for a refusal, or the limits of an acknowledgement.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub message: Option<String>,
}

// === impl BulkResult ===

impl BulkResult {
    pub fn of(items: Vec<BulkItem>) -> Self {
        let succeeded = items.iter().filter(|item| item.code < 400).count() as u64;
        let total_count = items.len() as u64;
        Self {
            api_version: API_VERSION.into(),
            kind: "BulkResult".into(),
            metadata: BulkMeta {
                total_count,
                succeeded,
                failed: total_count - succeeded,
            },
            items,
        }
    }
}

/// Returns the value of the checkbox that selects an approval with the hash of its diff.
pub fn approval_value(namespace: &str, name: &str, plan_hash: &str) -> String {
    format!("{namespace}/{name}/{plan_hash}")
}

/// Returns the request body for the fields of a form. Each `approvals` is an [`approval_value`].
///
/// Each `items` is a query string with namespaces and names, such as `shop=checkout-oom`. If there
/// is a field `all`, the action applies to the list with the query string `filter` instead.
pub fn form_body<'a>(fields: impl Iterator<Item = (&'a str, &'a str)>) -> Value {
    let (mut body, mut items, mut filter, mut all) = (json!({}), Vec::new(), json!({}), false);
    for (field, value) in fields {
        match field {
            "action" | "duration" | "resolution" | "approver" => body[field] = value.into(),
            "approvals" => {
                let mut parts = value.split('/');
                items.push(json!({"namespace": parts.next(), "name": parts.next(), "planHash": parts.next()}));
            }
            "items" => {
                let query = Query::parse(value);
                let names = query.pairs();
                items.extend(names.map(|(namespace, name)| json!({ "namespace": namespace, "name": name })));
            }
            "filter" => filter = filter_object(&Query::parse(value)),
            "all" => all = true,
            _ => {}
        }
    }
    if all {
        body["filter"] = filter;
    } else {
        body["items"] = items.into();
    }
    body
}

fn filter_object(query: &Query) -> Value {
    let mut filter = json!({});
    for (name, value) in query.pairs().filter(|(_, value)| !value.is_empty()) {
        match filter[name].as_array_mut() {
            Some(values) => values.push(value.into()),
            None => filter[name] = json!([value]),
        }
    }
    filter
}

#[cfg(test)]
mod tests {
    use super::form_body;
    use serde_json::json;

    #[test]
    fn selected_rows_become_items() {
        let fields = [
            ("act", "/x"),
            ("items", "shop=a&web=b%26c"),
            ("items", "shop=d"),
            ("action", "resolve"),
        ];
        let items = json!([
            { "namespace": "shop", "name": "a" },
            { "namespace": "web", "name": "b&c" },
            { "namespace": "shop", "name": "d" },
        ]);
        assert_eq!(
            form_body(fields.into_iter()),
            json!({ "action": "resolve", "items": items })
        );
        assert_eq!(form_body([].into_iter()), json!({ "items": [] }));
    }

    #[test]
    fn all_replaces_items_by_filter() {
        let filter = ("filter", "?severity=low&severity=high&state=&q=a+b");
        let fields = [("items", "shop=a"), filter, ("all", "true")];
        let expected = json!({ "filter": { "severity": ["low", "high"], "q": ["a b"] } });
        assert_eq!(form_body(fields.into_iter()), expected);
        assert_eq!(form_body([filter].into_iter()), json!({ "items": [] }));
    }
}
