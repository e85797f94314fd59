//! Objects that belong to an incident.

use crate::{
    base::client::{Api, ApiError},
    components::text::link::object_path,
};
use opsdeck_api::{
    List, Query,
    remediation::{RemediationDetail, RemediationItem},
};

/// Returns the query that filters a list by incident.
pub(crate) fn issue_query(namespace: &str, name: &str) -> Query {
    Query::default()
        .with("issue", name)
        .with("namespace", namespace)
        .with("pageSize", "100")
}

/// Loads the plans of a list one by one, because lists have neither evidence nor agentic steps.
pub(crate) async fn load_plans(api: Api, list: String) -> Result<Vec<RemediationDetail>, ApiError> {
    let mut plans = Vec::new();
    for plan in api.get::<List<RemediationItem>>(&list).await?.items {
        let path = object_path("/remediations", &plan.namespace, &plan.name, "");
        plans.push(api.spec(&path).await?);
    }
    Ok(plans)
}
