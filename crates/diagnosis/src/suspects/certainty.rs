//! Tells how sure the cause of a symptom is.

use opsdeck_api::diagnosis::EvidenceOrigin;

use crate::{
    changes::{Blame, Certainty},
    graph::errors::{has_own_error, logged_line},
    logs::built_in::{cause, remedy},
    model::{Cause, Depth, Lack, Symptom, symptom::MIN_CONFIDENCE},
    rules::{CERTAIN, names_error, silent_host},
};

/// The highest confidence in a cause that is not shown.
pub(crate) const LIKELY: f32 = 0.8;

/// States that Kubernetes reports, but for which it has more than one reason.
const AMBIGUOUS: &[Cause] = &[
    Cause::AutoscalerAtMaximum,
    Cause::AutoscalerMetricsUnavailable,
    Cause::CronJobMissed,
    Cause::DeviceUnavailable,
    Cause::LoadBalancerPending,
    Cause::ProvisioningFailed,
    Cause::SchedulerUnavailable,
    Cause::VolumeMountFailed,
    Cause::VolumePending,
];
/// Verdicts of controllers. They name a cause only if their message has a reason.
const VERDICTS: &[Cause] = &[
    Cause::ResourceFailed,
    Cause::ResourceNotReady,
    Cause::ResourceStuck,
    Cause::RunFailed,
];

/// Returns the certainty, and the confidence lowered to it. `blame` is that of the first suspect.
pub(crate) fn judge(symptom: &Symptom, blame: Option<Blame>) -> (Certainty, f32) {
    let (certainty, highest) = if is_shown(symptom) {
        (Certainty::Shown, 1.0)
    } else if blame == Some(Blame::Evidence) || names_cause(symptom) {
        (Certainty::Likely, LIKELY)
    } else {
        (Certainty::Unknown, MIN_CONFIDENCE)
    };
    (certainty, symptom.confidence.min(highest))
}

/// Returns whether Kubernetes reports the cause. A rule that sees a second explanation in the
/// report lowers its confidence.
fn is_shown(symptom: &Symptom) -> bool {
    let info = symptom.cause.info();
    let first = symptom.evidence.first();
    let is_reported = first.is_some_and(|it| matches!(it.origin, EvidenceOrigin::Status | EvidenceOrigin::Event));
    // Any fault of a program can fail its probe, and a leak or a neighbor can use up an amount.
    let is_exact = info.depth == Depth::Root
        && !info.changes.direct.is_empty()
        && !info.changes.is_general
        && info.lacks == Lack::Nothing
        && !AMBIGUOUS.contains(&symptom.cause);
    is_exact && is_reported && symptom.confidence >= CERTAIN
}

/// Returns whether a symptom says why something fails, and not only that it does.
fn names_cause(symptom: &Symptom) -> bool {
    if symptom.is_led_by_callee {
        return false;
    }
    let info = symptom.cause.info();
    if VERDICTS.contains(&symptom.cause) {
        return symptom.evidence.iter().any(names_error);
    }
    let is_guess = symptom.confidence <= MIN_CONFIDENCE;
    if !symptom.cause.is_general() && !is_guess {
        return true;
    }
    let has_class = logged_line(symptom).is_some_and(|line| cause(line).is_some() || remedy(line).is_some());
    let is_in_log = !symptom.cause.is_measured() && info.depth > Depth::Unknown && has_own_error(symptom) && has_class;
    is_in_log || silent_host(symptom).is_some() || (!info.changes.direct.is_empty() && symptom.confidence >= CERTAIN)
}
