//! Links to other tools, such as Grafana, Argo CD or a log store.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct ToolLink {
    pub title: String,
    /// An `http` or `https` URL.
    pub url: String,
}
