//! Errors of applications that have no cause of their own, but a known remedy.

use std::net::IpAddr;

use opsdeck_api::phrase;

use super::{
    advice::template,
    causes::is_connection_error,
    command, files,
    known_errors::{ALLOW_IPTABLES, GENERAL_REMEDIES, PROXY_REMEDIES, REMEDIES, REQUEST_GPU},
    network, state, variables,
};
use crate::{
    Fix,
    pod::ContainerView,
    pod_context::PodContext,
    rules::{
        explanation::{between, contains_any, look_up},
        removed_apis,
    },
};

const REACH_API_SERVER: &str = "The pod cannot reach the API server. Check kube-proxy, the network plugin and the \
                                firewall of its node, and the network policies of its namespace.";

/// Messages that an application repeats at any level while it cannot start, in lower case.
const WAITS: &[&str] = &[
    "waiting for changelog lock",
    "security barrier not initialized",
    "seal configuration missing",
];

pub(super) fn is_wait(line: &str) -> bool {
    contains_any(&line.to_lowercase(), WAITS)
}

/// Returns whether a line of a log names an error with a remedy.
pub(super) fn is_known(line: &str) -> bool {
    remedy(line).is_some() || state::find(&line.to_lowercase()).is_some()
}

/// Returns the fix for an error of a container, as far as the objects support it.
pub(crate) fn fix_for_line(pod: &PodContext<'_, '_>, container: &ContainerView<'_>, error: &str) -> Option<Fix> {
    let lower = error.to_lowercase();
    if let Some(state) = state::find(&lower) {
        return Some(state::fix(pod, container, state));
    }
    // The objects can tell what blocks the way to the API server.
    let is_blocked =
        |remedy: &&str| *remedy == REACH_API_SERVER && network::connection(pod, container, error).is_some();
    let known = || Some(fit(pod, container, remedy(error).filter(|remedy| !is_blocked(remedy))?).into());
    if let Some(text) = removed_apis::advise(error).or_else(known) {
        return Some(Fix::new(text).inspect(command(container)));
    }
    let advice = if is_connection_error(&lower) {
        network::connection(pod, container, error)
    } else {
        network::service_link(pod, error).or_else(|| files::explain(pod, container, error))
    };
    let general = look_up(GENERAL_REMEDIES, &lower).copied();
    let Some((fact, fix)) = advice.or_else(|| variables::explain(pod, container, error, general)) else {
        return Some(Fix::new(general?).inspect(command(container)));
    };
    let text = phrase!("{fact} {}", fix.text);
    Some(Fix { text, ..fix })
}

/// Replaces a remedy that asks for a setting which the container already has.
fn fit(pod: &PodContext<'_, '_>, container: &ContainerView<'_>, remedy: &'static str) -> &'static str {
    let spec = template(pod, container);
    let context = spec.and_then(|spec| spec.security_context.as_ref());
    let may_administer = context.is_some_and(|context| {
        let mut added = context.capabilities.iter().flat_map(|all| all.add.iter().flatten());
        context.privileged == Some(true) || added.any(|capability| capability == "NET_ADMIN")
    });
    let limits = spec.and_then(|spec| spec.resources.as_ref()?.limits.as_ref());
    let has_gpu = limits.is_some_and(|limits| limits.keys().any(|resource| resource.starts_with("nvidia.com/")));
    match remedy {
        ALLOW_IPTABLES if may_administer => {
            "The container may change iptables, so the node lacks the kernel modules. Load them, such as iptable_nat, \
             or use an image for nftables."
        }
        REQUEST_GPU if has_gpu => {
            "Give the node a driver that fits the CUDA version of the image, and run the pod with NVIDIA's runtime."
        }
        _ => remedy,
    }
}

pub(crate) fn remedy(line: &str) -> Option<&'static str> {
    let lower = line.to_lowercase();
    let known = look_up(PROXY_REMEDIES, &lower)
        .or_else(|| look_up(REMEDIES, &lower))
        .copied();
    known.or_else(|| (is_api_request(&lower) && is_connection_error(&lower)).then_some(REACH_API_SERVER))
}

/// Recognizes `https://10.96.0.1:443/api/v1/pods`. Clients in pods use the IP address of the
/// Service `kubernetes`.
fn is_api_request(line: &str) -> bool {
    [":443/api", ":443/version"]
        .into_iter()
        .filter_map(|path| between(line, "https://", path))
        .any(|host| host.trim_matches(['[', ']']).parse::<IpAddr>().is_ok())
}
