//! Tells how sure the cause of a symptom is.

use opsdeck_api::diagnosis::EvidenceOrigin;

use crate::{
    changes::{Blame, Certainty},
    graph::errors::has_own_error,
    model::{Depth, Lack, Symptom, symptom::MIN_CONFIDENCE},
    rules::CERTAIN,
};

/// The highest confidence in a cause that is not shown.
pub(crate) const LIKELY: f32 = 0.8;

/// Returns the certainty, and the confidence lowered to it. `blame` is that of the first suspect.
pub(crate) fn judge(symptom: &Symptom, blame: Option<Blame>) -> (Certainty, f32) {
    let info = symptom.cause.info();
    let is_reported = (symptom.evidence.first())
        .is_some_and(|it| matches!(it.origin, EvidenceOrigin::Status | EvidenceOrigin::Event));
    let fits_change = blame == Some(Blame::Evidence);
    // Any fault of a program can fail its probe, and a leak or a neighbor can use up an amount.
    let is_exact = info.depth == Depth::Root
        && !info.changes.direct.is_empty()
        && !info.changes.is_general
        && info.lacks == Lack::Nothing;
    let is_unspecific = info.depth < Depth::Root && info.changes.is_general;
    let is_explained = fits_change
        || (!symptom.cause.is_measured() && info.depth > Depth::Unknown && has_own_error(symptom))
        || (!info.changes.direct.is_empty() && symptom.confidence >= CERTAIN);
    let (certainty, highest) = if is_exact && is_reported && symptom.confidence >= CERTAIN {
        (Certainty::Shown, 1.0)
    } else if is_unspecific && !is_explained {
        (Certainty::Unknown, MIN_CONFIDENCE)
    } else {
        (Certainty::Likely, LIKELY)
    };
    (certainty, symptom.confidence.min(highest))
}
