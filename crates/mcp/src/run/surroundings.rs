//! The facts around an incident. They come from the API of the run's tools, so a question has
//! nothing that a tool could not read.

use crate::{
    Backend,
    client::{Client, Object, Result},
    text,
};
use opsdeck_api::{
    List, Query, ResourceRef,
    fix::{Fix, FixState, IncidentFixes},
    incident::{IncidentItem, unresolved},
    workload::{WorkloadItem, WorkloadList},
};

const PAGE_SIZE: u64 = 40;

#[derive(Debug)]
pub struct Surroundings {
    /// The fix that has not started yet, without the remarks of models.
    pub waiting: Result<Option<Fix>>,
    pub workloads: Vec<String>,
    pub incidents: Vec<String>,
}

impl Surroundings {
    pub async fn read(backend: &dyn Backend, [namespace, incident]: [&str; 2], own: &ResourceRef) -> Self {
        let client = Client::new(backend);
        let page = |query: Query, sort| {
            query
                .with("namespace", namespace)
                .with("sort", sort)
                .with("pageSize", &PAGE_SIZE.to_string())
        };
        let unknown = |error| vec![format!("Unknown: {error}")];
        Self {
            waiting: waiting(client, namespace, incident).await,
            workloads: workloads(client, page(Query::default(), "health"), own)
                .await
                .unwrap_or_else(unknown),
            incidents: incidents(client, page(unresolved(), "-severity"), incident)
                .await
                .unwrap_or_else(unknown),
        }
    }
}

async fn waiting(client: Client<'_>, namespace: &str, incident: &str) -> Result<Option<Fix>> {
    use FixState::{Approved, Suggested, WaitingForApproval, WaitingForMerge};
    let target = Object::incident(namespace, incident)?.target("/fixes");
    let fixes: IncidentFixes = client.spec(&target).await?;
    let waits = |fix: &Fix| matches!(fix.state, Approved | Suggested | WaitingForApproval | WaitingForMerge);
    Ok(fixes.items.into_iter().find(waits).map(|mut fix| {
        fix.remarks.retain(|remark| remark.model.is_none());
        fix
    }))
}

async fn workloads(client: Client<'_>, query: Query, own: &ResourceRef) -> Result<Vec<String>> {
    let list: WorkloadList = client.get(&query.on("/workloads")).await?;
    let others = list
        .items
        .iter()
        .filter(|item| item.kind != own.kind || item.name != own.name);
    Ok(with_total(
        list.metadata.total_count,
        "list_workloads",
        others.map(workload),
    ))
}

async fn incidents(client: Client<'_>, query: Query, own: &str) -> Result<Vec<String>> {
    let list: List<IncidentItem> = client.get(&query.on("/incidents")).await?;
    let others = list.items.iter().filter(|item| item.name != own).map(|item| {
        let (object, description) = (text::object(&item.resource), text::short(&item.description));
        format!("{}, {object}, since {}: {description}", item.name, item.status.began_at)
    });
    Ok(with_total(list.metadata.total_count, "list_problems", others))
}

fn workload(item: &WorkloadItem) -> String {
    let mut line = format!("{}/{}: {:?}", item.kind, item.name, item.health);
    if let Some(count) = item.replicas {
        line += &format!(", {} of {} ready", count.ready, count.desired);
    }
    if item.restarts > 0 {
        line += &format!(", {} restarts", item.restarts);
    }
    line
}

fn with_total(total: u64, tool: &str, lines: impl Iterator<Item = String>) -> Vec<String> {
    let total = (total > PAGE_SIZE).then(|| format!("{tool} has all {total}."));
    total.into_iter().chain(lines).collect()
}
