//! Ingress controllers and gateways. They call each Service that has a route, and their access logs
//! and metrics have the errors of all.

use crate::{
    changes::releases::fails_after_own_change,
    facts::{Index, Workload},
    graph::errors::has_own_error,
    model::{Cause, Symptom, settings::words, text::has_any},
};

/// Words in their names and images.
const ROUTERS: &str = "apisix|contour|emissary|envoy|haproxy|ingress controller|ingress nginx|ingressgateway|kong|\
                       nginx ingress|proxyv2|traefik";

pub(crate) fn is_router(workload: &Workload<'_>) -> bool {
    let mut names = workload.image().into_iter().chain([workload.resource.name.as_str()]);
    names.any(|name| has_any(&words(name), ROUTERS))
}

/// Returns whether a symptom is only about the responses of a router that is ready and unchanged.
pub(crate) fn passes_on_errors(index: &Index<'_>, symptom: &Symptom) -> bool {
    matches!(symptom.cause, Cause::RequestsFail | Cause::SlowResponses)
        && index
            .workload(&symptom.resource)
            .is_some_and(|it| it.has_all_replicas() && is_router(it))
        && !has_own_error(symptom)
        && !fails_after_own_change(index, &symptom.resource, symptom.start().unwrap_or(index.now))
}
