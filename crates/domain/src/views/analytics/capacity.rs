//! Capacity forecast: how close the resource requests of Deployments with incidents are to their
//! limits. Actual usage is not recorded.

use super::{Period, ReportedIncident, Scope};
use foldhash::HashMap;
use k8s_openapi::{api::core::v1::ResourceRequirements, apimachinery::pkg::api::resource::Quantity};
use opsdeck_api::{
    Phrase, ResourceRef,
    analytics::{CapacityForecast, Compute, Forecast, IncidentCorrelation, Trend, UsagePercentage},
    phrase,
};
use opsdeck_diagnosis::quantity;
use opsdeck_resources::Deployment;
use std::collections::{BTreeMap, BTreeSet};

/// Default period in days.
pub const DEFAULT_CAPACITY_DAYS: i64 = 7;

/// Percentage of a limit above which the report recommends an action.
const HIGH_PERCENTAGE: f64 = 80.0;
/// Number of incidents above which a workload is a bottleneck.
const BOTTLENECK_THRESHOLD: u64 = 2;

/// Returns the forecasts sorted by namespace and name. Incidents on other resources than
/// Deployments are ignored.
pub fn capacity<'a>(
    issues: impl IntoIterator<Item: Into<ReportedIncident<'a>>>,
    deployment: impl Fn(&str, &str) -> Option<&'a Deployment>,
    scope: &Scope,
    period: &Period,
) -> Vec<CapacityForecast> {
    // Many incidents have the same values, so each combination is looked at once.
    let mut counts = HashMap::<_, u64>::default();
    for reported in issues.into_iter().map(Into::<ReportedIncident<'a>>::into) {
        let (origin, is_selected) = (&reported.facts.origin, scope.has_namespace_of(&reported));
        let key = (origin.namespace.clone(), reported.facts.subject.clone(), is_selected);
        *counts.entry(key).or_default() += u64::from(period.contains(origin.created));
    }
    let mut candidates = BTreeSet::new();
    let mut in_namespace: BTreeMap<&str, u64> = BTreeMap::new();
    let mut on_resource: BTreeMap<(&str, &str), u64> = BTreeMap::new();
    for ((namespace, resource, is_selected), in_period) in &counts {
        let key = (resource.namespace.as_str(), resource.name.as_str());
        if resource.kind == "Deployment" && *is_selected {
            candidates.insert(key);
        }
        *in_namespace.entry(namespace).or_default() += in_period;
        if resource.namespace == *namespace {
            *on_resource.entry(key).or_default() += in_period;
        }
    }
    let count = |found: Option<&u64>| found.copied().unwrap_or_default();
    (candidates.into_iter())
        .filter_map(|key| {
            let deployment = deployment(key.0, key.1)?;
            let incidents = (count(in_namespace.get(key.0)), count(on_resource.get(&key)));
            Some(forecast(key, deployment, incidents))
        })
        .collect()
}

fn forecast((namespace, name): (&str, &str), deployment: &Deployment, incidents: (u64, u64)) -> CapacityForecast {
    let pod = deployment.whole().spec.and_then(|spec| spec.template.spec);
    let resources = pod.as_ref().and_then(|pod| pod.containers.first()?.resources.as_ref());
    let of = |part: fn(&ResourceRequirements) -> Option<&BTreeMap<String, Quantity>>| {
        resources.and_then(part).map(compute).unwrap_or_default()
    };
    let requests = of(|resources| resources.requests.as_ref());
    let limits = of(|resources| resources.limits.as_ref());
    let cpu = percentage(requests.cpu_millicores, limits.cpu_millicores);
    let memory = percentage(requests.memory_bytes, limits.memory_bytes);
    let bottleneck = incidents.1 > BOTTLENECK_THRESHOLD;
    let urgent = cpu >= HIGH_PERCENTAGE || memory >= HIGH_PERCENTAGE || bottleneck;
    CapacityForecast {
        resource: ResourceRef::new("Deployment", namespace, name),
        current_usage: requests,
        limits,
        usage_percentage: UsagePercentage {
            cpu: cpu.into(),
            memory: memory.into(),
        },
        trend: Trend {
            direction: "insufficient_history".into(),
            ..Trend::default()
        },
        forecast: Forecast {
            recommendation: recommendation(cpu, memory, incidents.1),
            ..Forecast::default()
        },
        incident_correlation: IncidentCorrelation {
            incidents_in_window: incidents.0,
            resource_related_incidents: incidents.1,
            resource_is_bottleneck: bottleneck,
        },
        usage_source: "requests".into(),
        history_available: false,
        urgency: if urgent { "plan" } else { "none" }.into(),
    }
}

fn compute(quantities: &BTreeMap<String, Quantity>) -> Compute {
    let read = |resource: &str, read: fn(&str) -> Option<i64>| {
        quantities
            .get(resource)
            .and_then(|quantity| read(&quantity.0))
            .unwrap_or_default()
    };
    Compute {
        cpu_millicores: read("cpu", quantity::millicores),
        memory_bytes: read("memory", quantity::bytes),
    }
}

/// Returns 0 if there is no limit.
fn percentage(request: i64, limit: i64) -> f64 {
    if limit == 0 {
        0.0
    } else {
        request as f64 / limit as f64 * 100.0
    }
}

fn recommendation(cpu: f64, memory: f64, related: u64) -> Phrase {
    if cpu > HIGH_PERCENTAGE {
        phrase!("The first container requests {cpu:.0} % of its CPU limit: raise the limit or add replicas.")
    } else if memory > HIGH_PERCENTAGE {
        phrase!("The first container requests {memory:.0} % of its memory limit: raise the limit or add replicas.")
    } else if related > BOTTLENECK_THRESHOLD {
        phrase!("{related} incidents in the window are on this workload: find the cause before you add resources.")
    } else {
        "There is no history of the usage. The requests are within the limits.".into()
    }
}

#[cfg(test)]
mod tests {
    use super::capacity;
    use crate::views::analytics::{
        Period, Scope,
        generators::{self, all, find, within},
    };
    use k8s_openapi::{api::core::v1::ResourceRequirements, apimachinery::pkg::api::resource::Quantity};
    use opsdeck_api::analytics::{CapacityForecast, Compute, IncidentCorrelation};
    use opsdeck_resources::{Deployment, Issue};
    use opsdeck_testkit::fixtures::{Fixture, deployment, incident, noon};
    use proptest::prelude::*;

    fn forecasts(
        issues: &[Fixture<Issue>],
        deployments: &[Fixture<Deployment>],
        scope: &Scope,
    ) -> Vec<CapacityForecast> {
        let deployment = |namespace: &str, name: &str| find(deployments, namespace, name);
        capacity(all(issues), deployment, scope, &Period::until_now(scope, 7, noon()))
    }

    /// Returns a Deployment with CPU and memory requests and limits.
    fn sized(requests: [&str; 2], limits: [&str; 2]) -> Fixture<Deployment> {
        let quantities = |[cpu, memory]: [&str; 2]| {
            let quantities = [("cpu", cpu), ("memory", memory)]
                .into_iter()
                .filter(|(_, text)| !text.is_empty());
            Some(
                quantities
                    .map(|(name, text)| (name.to_owned(), Quantity(text.to_owned())))
                    .collect(),
            )
        };
        deployment(1, &["api", "sidecar"]).with_pod(|pod| {
            pod.containers[0].resources = Some(ResourceRequirements {
                requests: quantities(requests),
                limits: quantities(limits),
                ..ResourceRequirements::default()
            });
        })
    }

    fn only(issues: &[Fixture<Issue>], deployment: Fixture<Deployment>) -> CapacityForecast {
        let mut forecasts = forecasts(issues, &[deployment], &Scope::default());
        assert_eq!(forecasts.len(), 1);
        forecasts.remove(0)
    }

    #[test]
    fn first_container_counts() {
        let forecast = only(&[incident()], sized(["850m", "100Mi"], ["1", "200Mi"]));
        let amounts = |compute: Compute| (compute.cpu_millicores, compute.memory_bytes);
        assert_eq!(amounts(forecast.current_usage), (850, 104_857_600));
        assert_eq!(amounts(forecast.limits), (1000, 209_715_200));
        assert_eq!(
            (forecast.usage_percentage.cpu.0, forecast.usage_percentage.memory.0),
            (85.0, 50.0)
        );
        assert_eq!(forecast.urgency, "plan");
        assert!(forecast.forecast.recommendation.contains("85 % of its CPU limit"));
    }

    #[test]
    fn missing_limit_is_0_percent() {
        for sizes in [
            sized(["2", "4Gi"], ["", ""]),
            sized(["", ""], ["1", "1Gi"]),
            sized(["", ""], ["0", "0"]),
        ] {
            let forecast = only(&[incident()], sizes);
            assert_eq!(
                (forecast.usage_percentage.cpu.0, forecast.usage_percentage.memory.0),
                (0.0, 0.0)
            );
            assert_eq!(forecast.urgency, "none");
        }
        let bare = only(&[incident()], deployment(1, &[]));
        assert_eq!((bare.current_usage, bare.limits), Default::default());
    }

    #[test]
    fn recommendation_starts_above_80_percent() {
        let forecast = only(&[incident()], sized(["800m", ""], ["1", ""]));
        assert_eq!(forecast.urgency, "plan");
        let recommendation = forecast.forecast.recommendation;
        assert!(recommendation.contains("no history"), "{recommendation}");
        let memory = only(&[incident()], sized(["", "81Mi"], ["", "100Mi"]));
        assert!(memory.forecast.recommendation.contains("81 % of its memory limit"));
    }

    #[test]
    fn three_incidents_make_a_bottleneck() {
        let of_checkout = |count: usize| {
            let recent = (0..count).map(|_| incident().on("Service", "checkout"));
            recent.chain([
                incident().created("2026-09-01T00:00:00Z"),
                incident().on("Deployment", "cart"),
                incident().in_namespace("edge"),
            ])
        };
        for (count, bottleneck) in [(2, false), (3, true)] {
            let issues: Vec<_> = of_checkout(count).collect();
            let forecast = only(&issues, sized(["", ""], ["", ""]));
            assert_eq!(
                forecast.incident_correlation,
                IncidentCorrelation {
                    incidents_in_window: count as u64 + 1,
                    resource_related_incidents: count as u64,
                    resource_is_bottleneck: bottleneck,
                }
            );
            assert_eq!(forecast.urgency == "plan", bottleneck);
            assert_eq!(forecast.forecast.recommendation.contains("3 incidents"), bottleneck);
        }
    }

    #[test]
    fn missing_deployments_are_left_out() {
        let issues = [
            incident().created("2020-01-01T00:00:00Z"),
            incident().on("StatefulSet", "cart"),
            incident().on("Deployment", "gone"),
        ];
        let deployments = [
            deployment(1, &["api"]),
            deployment(1, &["api"]).named("cart"),
            deployment(1, &["api"]).named("calm"),
        ];
        let actual = forecasts(&issues, &deployments, &Scope::default());
        let names: Vec<_> = actual.iter().map(|forecast| &*forecast.resource.name).collect();
        assert_eq!(names, ["checkout"], "the age of the incident is ignored");
        assert_eq!(forecasts(&issues, &deployments, &within(&["edge"])), []);
    }

    proptest! {
        #[test]
        fn namespace_is_subset_of_cluster(issues in generators::incidents(), scope in generators::scopes()) {
            let deployments = ["shop", "edge"].map(|namespace| {
                ["checkout", "cart"].map(|name| sized(["900m", "1Gi"], ["1", "2Gi"]).named(name).in_namespace(namespace))
            });
            let actual = forecasts(&issues, deployments.as_flattened(), &scope);
            for forecast in &actual {
                let incidents = forecast.incident_correlation;
                prop_assert!(incidents.resource_related_incidents <= incidents.incidents_in_window);
                prop_assert_eq!(incidents.resource_is_bottleneck, incidents.resource_related_incidents > 2);
            }
            let keys: Vec<_> = actual.iter().map(|forecast| (&forecast.resource.namespace, &forecast.resource.name)).collect();
            prop_assert!(keys.is_sorted_by(|a, b| a < b), "sorted and unique");
        }
    }
}
