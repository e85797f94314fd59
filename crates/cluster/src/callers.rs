//! Finds the namespaces whose workloads can call the Services of another one.

use crate::{
    client::{ClusterAccess, ClusterConfigError},
    signals::get_json,
};
use futures_util::future::join_all;
use kube::Client;
use serde_json::Value;
use std::{collections::BTreeSet, time::Duration};
use tokio::time::timeout;

/// The collections with the settings that can hold an address.
const SETTINGS: [&str; 4] = [
    "/apis/apps/v1/deployments",
    "/apis/apps/v1/statefulsets",
    "/apis/apps/v1/daemonsets",
    "/api/v1/configmaps",
];
/// Without these, too, a caller cannot be watched.
const FURTHER_NEEDS: [&str; 3] = ["/api/v1/pods", "/api/v1/services", "/apis/apps/v1/replicasets"];
/// Each ConfigMap can have 1 MiB.
const PAGE_SIZE: u32 = 100;
/// The search gets this time even if the retry time is shorter.
const MIN_SEARCH_TIME: Duration = Duration::from_secs(10);
/// Each namespace needs a watch for each kind.
const MAX_NAMESPACES: usize = 10;

/// Returns the other namespaces that name a Service of `namespace` in their settings. Returns None
/// if the user may not list all namespaces, if that takes too long, or if too many name one.
pub async fn caller_namespaces(
    access: &ClusterAccess,
    namespace: &str,
) -> Result<Option<BTreeSet<String>>, ClusterConfigError> {
    let client = access.config().await?.client().await?;
    let limit = access.retry_time.max(MIN_SEARCH_TIME);
    let found = timeout(limit, search(&client, namespace, limit)).await;
    Ok(found.ok().flatten().filter(|names| names.len() <= MAX_NAMESPACES))
}

async fn search(client: &Client, namespace: &str, limit: Duration) -> Option<BTreeSet<String>> {
    for collection in FURTHER_NEEDS {
        get_json::<Value>(client, &format!("{collection}?limit=1"), limit).await?;
    }
    let services = format!("/api/v1/namespaces/{namespace}/services");
    let name = |service: &Value| Some(format!("{}.{namespace}", service["metadata"]["name"].as_str()?));
    let hosts = collect(client, &services, limit, &name).await?;
    let caller = |object: &Value| {
        let place = object["metadata"]["namespace"].as_str()?;
        let calls = names_host(&object["spec"]["template"]["spec"], &hosts) || names_host(&object["data"], &hosts);
        (calls && place != namespace).then(|| place.to_owned())
    };
    let lists = join_all(SETTINGS.map(|collection| collect(client, collection, limit, &caller))).await;
    let lists: Option<Vec<_>> = lists.into_iter().collect();
    Some(lists?.into_iter().flatten().collect())
}

/// Lists a collection page by page, and keeps only what `select` returns.
async fn collect<F>(client: &Client, collection: &str, limit: Duration, select: &F) -> Option<BTreeSet<String>>
where
    F: Fn(&Value) -> Option<String> + Sync,
{
    let (mut found, mut next) = (BTreeSet::new(), String::new());
    loop {
        // The token is base64 in the alphabet for URLs.
        let path = format!("{collection}?limit={PAGE_SIZE}&continue={next}");
        let page: Value = get_json(client, &path, limit).await?;
        found.extend(page["items"].as_array().into_iter().flatten().filter_map(select));
        match page["metadata"]["continue"].as_str() {
            Some(token) if !token.is_empty() => token.clone_into(&mut next),
            _ => return Some(found),
        }
    }
}

/// Each of `hosts` has the form `service.namespace`.
fn names_host(settings: &Value, hosts: &BTreeSet<String>) -> bool {
    match settings {
        Value::Array(items) => items.iter().any(|item| names_host(item, hosts)),
        Value::Object(fields) => fields.values().any(|field| names_host(field, hosts)),
        Value::String(text) => {
            let words = text.split(|c: char| !c.is_ascii_alphanumeric() && c != '-' && c != '.');
            words.filter_map(service_of).any(|service| hosts.contains(&service))
        }
        _ => false,
    }
}

/// Returns `service.namespace` for the address of a Service, or of a pod behind a headless one.
fn service_of(host: &str) -> Option<String> {
    let labels: Vec<&str> = host.trim_end_matches('.').split('.').collect();
    match *labels.as_slice() {
        [name, namespace] | [name, namespace, "svc", ..] | [_, name, namespace, "svc", ..] => {
            Some(format!("{name}.{namespace}"))
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    #[test]
    fn only_addresses_of_services_count() {
        let hosts = ["orders.shop", "cart.svc-prod"].map(String::from).into();
        let names = |text: &str| super::names_host(&json!({"env": [{"value": text}]}), &hosts);
        for text in [
            "orders.shop",
            "http://orders.shop:80/a",
            "server orders.shop.svc.cluster.local;",
            "orders-0.orders.shop.svc.cluster.local:9092",
            "http://cart.svc-prod",
        ] {
            assert!(names(text), "{text}");
        }
        for text in [
            "orders",
            "orders.shop.example.com",
            "old-orders.shop",
            "orders.shop-test",
            "www.orders.shop",
        ] {
            assert!(!names(text), "{text}");
        }
    }
}
