//! Results of the search over all kinds, and namespaces to search in.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct SearchResult {
    pub kind: String,
    pub namespace: String,
    pub name: String,
    /// Display name of the object.
    pub title: String,
    /// Text that matches the search, or another short description.
    pub snippet: String,
    /// Path of the page in the dashboard, without the base path.
    pub href: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub state: Option<String>,
    /// The word of the dashboard for the state, such as `Fix ready`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub state_label: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub severity: Option<String>,
    /// Only with `dashboard=true`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub display: Option<ResultDisplay>,
}

/// The words with which the dashboard shows a result, in the language of the request.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct ResultDisplay {
    pub label: String,
    pub detail: String,
    pub category: String,
    /// The link must load a new document.
    pub external: bool,
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct NamespaceItem {
    pub name: String,
}
