//! Objects on request: PodDisruptionBudget, NetworkPolicy and ServiceMonitor.
//!
//! Annotations request them, because the CRD of the operator drops fields that it does not know.

use super::service::METRICS_PORT;
use crate::{
    Object, Problem, Settings,
    metadata::{owned, selector},
    spec::non_empty,
};
use k8s_openapi::{
    api::{
        networking::v1::{
            NetworkPolicy, NetworkPolicyIngressRule, NetworkPolicyPeer, NetworkPolicyPort, NetworkPolicySpec,
        },
        policy::v1::{PodDisruptionBudget, PodDisruptionBudgetSpec},
    },
    apimachinery::pkg::{apis::meta::v1::LabelSelector, util::intstr::IntOrString},
};
use opsdeck_api::phrase;
use opsdeck_resources::{Instance, ObjectMeta, StringMap, Typed as _, is_dns_label};
use serde::Serialize;
use serde_json::{Value, json};
use std::collections::BTreeSet;

const DISRUPTION_BUDGET: &str = "opsdeck.io/pod-disruption-budget";
const NETWORK_POLICY: &str = "opsdeck.io/network-policy";
const CLIENT_NAMESPACES: &str = "opsdeck.io/client-namespaces";
const METRICS_NAMESPACES: &str = "opsdeck.io/metrics-namespaces";
const SERVICE_MONITOR: &str = "opsdeck.io/service-monitor";
const SERVICE_MONITOR_LABELS: &str = "opsdeck.io/service-monitor-labels";

/// The resource of the Prometheus Operator that adds a Service to the scraped targets.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct ServiceMonitor {
    api_version: &'static str,
    kind: &'static str,
    pub metadata: ObjectMeta,
    spec: Value,
}

/// Returns the requested objects. Adds invalid annotations to `problems`.
pub(crate) fn extras(instance: &Instance, settings: &Settings, problems: &mut Vec<Problem>) -> Vec<Object> {
    let mut annotations = Annotations { instance, problems };
    let mut objects = Vec::new();
    if annotations.is_on(DISRUPTION_BUDGET) {
        objects.push(disruption_budget(instance).into());
    }
    if annotations.is_on(NETWORK_POLICY) {
        objects.push(network_policy(instance, settings, &mut annotations).into());
    }
    if annotations.is_on(SERVICE_MONITOR) {
        objects.push(service_monitor(instance, annotations.labels(SERVICE_MONITOR_LABELS)).into());
    }
    objects
}

/// Allows one eviction at a time, so that a single replica does not block the drain of a node.
fn disruption_budget(instance: &Instance) -> PodDisruptionBudget {
    PodDisruptionBudget {
        metadata: owned(instance, instance.name()),
        spec: Some(PodDisruptionBudgetSpec {
            max_unavailable: Some(IntOrString::Int(1)),
            selector: Some(selector(instance)),
            unhealthy_pod_eviction_policy: Some("AlwaysAllow".into()),
            ..PodDisruptionBudgetSpec::default()
        }),
        status: None,
    }
}

/// Limits incoming connections. Outgoing ones stay open, because providers have no fixed addresses.
fn network_policy(instance: &Instance, settings: &Settings, annotations: &mut Annotations<'_>) -> NetworkPolicy {
    let mut clients = annotations.namespaces(CLIENT_NAMESPACES).unwrap_or_default();
    clients.insert(instance.namespace());
    clients.extend(settings.own_namespace.as_deref());
    let mut scrapers = annotations.namespaces(METRICS_NAMESPACES);
    // A rule without sources would allow all of them.
    if let Some(scrapers) = &mut scrapers {
        scrapers.insert(instance.namespace());
    }
    NetworkPolicy {
        metadata: owned(instance, instance.name()),
        spec: Some(NetworkPolicySpec {
            pod_selector: Some(selector(instance)),
            policy_types: Some(vec!["Ingress".into()]),
            ingress: Some(vec![
                ingress(instance.port(), Some(clients)),
                ingress(instance.metrics_port(), scrapers),
            ]),
            egress: None,
        }),
    }
}

/// Opens a port to some namespaces, or to all sources.
fn ingress(port: i32, namespaces: Option<BTreeSet<&str>>) -> NetworkPolicyIngressRule {
    let peer = |namespace: &str| NetworkPolicyPeer {
        namespace_selector: Some(LabelSelector {
            match_labels: Some([("kubernetes.io/metadata.name".into(), namespace.into())].into()),
            ..LabelSelector::default()
        }),
        ..NetworkPolicyPeer::default()
    };
    NetworkPolicyIngressRule {
        from: namespaces.map(|namespaces| namespaces.into_iter().map(peer).collect()),
        ports: Some(vec![NetworkPolicyPort {
            port: Some(IntOrString::Int(port)),
            protocol: Some("TCP".into()),
            end_port: None,
        }]),
    }
}

fn service_monitor(instance: &Instance, mut labels: StringMap) -> ServiceMonitor {
    let mut metadata = owned(instance, instance.name());
    labels.extend(metadata.labels.take().into_iter().flatten());
    metadata.labels = Some(labels);
    ServiceMonitor {
        api_version: crate::ObjectKind::ServiceMonitor.api_version(),
        kind: crate::ObjectKind::ServiceMonitor.as_str(),
        metadata,
        spec: json!({"selector": selector(instance), "endpoints": [{"port": METRICS_PORT, "path": "/metrics"}]}),
    }
}

/// Reads annotations, and reports invalid values.
struct Annotations<'a> {
    instance: &'a Instance,
    problems: &'a mut Vec<Problem>,
}

// === impl Annotations ===

impl<'a> Annotations<'a> {
    /// Treats an invalid value as true, so that a typing error does not remove a NetworkPolicy.
    fn is_on(&mut self, key: &str) -> bool {
        let value = self.instance.annotation(key).unwrap_or("false");
        if !matches!(value, "true" | "false") {
            self.report(key, "\"true\" or \"false\"");
        }
        !value.eq_ignore_ascii_case("false")
    }

    fn namespaces(&mut self, key: &str) -> Option<BTreeSet<&'a str>> {
        let (valid, invalid): (BTreeSet<_>, _) = list(self.instance.annotation(key)?).partition(|it| is_dns_label(it));
        if !invalid.is_empty() {
            self.report(key, "names of namespaces, separated by commas");
        }
        Some(valid)
    }

    fn labels(&mut self, key: &str) -> StringMap {
        let label = |entry: &str| entry.split_once('=').map(|(key, value)| (key.into(), value.into()));
        let labels: Option<StringMap> = list(self.instance.annotation(key).unwrap_or_default())
            .map(label)
            .collect();
        labels.unwrap_or_else(|| {
            self.report(key, "labels such as release=prometheus, separated by commas");
            StringMap::new()
        })
    }

    fn report(&mut self, key: &str, expected: &str) {
        let message = phrase!("The annotation {key} is invalid. Set it to {expected:tr}.");
        self.problems.push(Problem::new("InvalidAnnotation", message));
    }
}

fn list(text: &str) -> impl Iterator<Item = &str> {
    text.split(',').map(str::trim).filter_map(non_empty)
}
