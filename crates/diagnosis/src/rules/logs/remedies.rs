//! Errors of applications that have no cause of their own, but a known remedy.

use opsdeck_api::phrase;

use super::{advice::advise, command, files, network, variables};
use crate::{
    facts::{PodContext, pod::ContainerView},
    logs::{
        built_in::{self, is_connection_error},
        lines::is_usage,
        pattern::{Condition, ConnectionFault, Kind, Pattern},
    },
    model::Fix,
    rules::removed_apis,
};

/// Returns the fix for an error of a container, as far as the objects support it.
pub(crate) fn fix_for_line(pod: &PodContext<'_, '_>, container: &ContainerView<'_>, error: &str) -> Option<Fix> {
    let fix = |pattern: &Pattern| advise(pod, container, pattern, error).1;
    if let Some(pattern) = pod.log_rules().of_team(error) {
        return Some(fix(pattern));
    }
    if is_usage(error) {
        let text = "The program prints only its help. Set args of the container to the subcommand and the options that it needs.";
        return Some(Fix::new(text).edit(&pod.workload.resource));
    }
    if let Some(text) = removed_apis::advise(error) {
        return Some(Fix::new(text).command(command(container)));
    }
    // The objects can tell what blocks the way to the API server.
    let is_blocked = |pattern: &Pattern| {
        pattern.when == Some(Condition::ApiServer) && network::connection(pod, container, error).is_some()
    };
    if let Some(pattern) = built_in::known(error).filter(|pattern| !is_blocked(pattern)) {
        return Some(fix(pattern));
    }
    let advice = if is_connection_error(error) {
        network::connection(pod, container, error)
    } else {
        network::service_link(pod, error).or_else(|| files::explain(pod, container, error))
    };
    let general = built_in::find(error, &[Kind::General]);
    let of_variable = || variables::explain(pod, container, error, general.map(|pattern| &*pattern.advice));
    let of_address = || {
        let has_no_reason = general.is_none() && built_in::connection_fault(error) == Some(ConnectionFault::Failed);
        has_no_reason.then(|| network::connection(pod, container, error))?
    };
    let Some((fact, fix)) = advice.or_else(of_address).or_else(of_variable) else {
        if let Some(pattern) = general.filter(|pattern| pattern.adviser.is_some()) {
            return Some(fix(pattern));
        }
        return Some(Fix::new(built_in::remedy(error)?).command(command(container)));
    };
    let text = phrase!("{fact} {}", fix.text);
    Some(Fix { text, ..fix })
}
