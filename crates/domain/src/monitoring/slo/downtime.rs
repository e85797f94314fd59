//! Measures an objective by the time without an outage of its service.

use super::{
    incidents::{SERVICE_LABEL, SIGNAL},
    plan::{Plan, Readings},
};
use crate::incidents::record::{drilled::real_periods, ending::is_discarded, status::outage};
use jiff::{SignedDuration, Timestamp};
use opsdeck_resources::{Issue, ServiceLevelObjectiveSpec, Signal, Typed as _, vocabulary::IndicatorType};

/// `issues` are those of the objective's namespace.
pub fn readings<'a>(
    spec: &ServiceLevelObjectiveSpec,
    plan: &Plan,
    issues: impl Iterator<Item = &'a Issue>,
    now: Timestamp,
) -> Readings {
    let relevant = issues.filter(|issue| counts_against(spec, issue));
    let mut outages = Vec::new();
    relevant.for_each(|issue| outages.extend(real_periods(issue, now)));
    outages.sort();
    let good = |window: SignedDuration| {
        let mut counted_until = now.checked_sub(window).unwrap_or(Timestamp::MIN);
        let mut down = SignedDuration::ZERO;
        for (from, to) in &outages {
            if *to > counted_until {
                down += to.duration_since(counted_until.max(*from));
                counted_until = *to;
            }
        }
        1.0 - down.as_secs_f64() / window.as_secs_f64()
    };
    plan.windows()
        .into_iter()
        .map(|window| (window, good(window)))
        .collect()
}

/// Returns whether the [`readings`] depend on an incident of the objective's namespace.
pub(crate) fn reads(spec: &ServiceLevelObjectiveSpec, plan: &Plan, issue: &Issue, now: Timestamp) -> bool {
    let is_in_window = |(_, to)| plan.windows().last() > Some(&now.duration_since(to));
    counts_against(spec, issue) && outage(issue).periods(now).any(is_in_window)
}

fn counts_against(spec: &ServiceLevelObjectiveSpec, issue: &Issue) -> bool {
    let (name, signal) = (&issue.spec.resource.name, issue.spec.signal_type.as_str());
    let is_of_service = *name == spec.service_name
        || issue.label(SERVICE_LABEL) == Some(spec.service_name.as_str())
        || spec.indicator.resource.iter().any(|resource| resource.name == *name);
    is_of_service
        && !is_discarded(issue)
        && match spec.indicator.kind {
            IndicatorType::Latency => signal == Signal::Latency.as_str(),
            IndicatorType::ErrorRate => signal == Signal::ErrorRate.as_str(),
            _ => signal != SIGNAL,
        }
}
