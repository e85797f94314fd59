//! Tells how sure the cause of a finding is.

use opsdeck_api::diagnosis::EvidenceOrigin;

use crate::{
    Blame, Certainty, Finding,
    cause::{Depth, Lack},
    graph::errors::has_own_error,
    rules::CERTAIN,
};

const LIKELY: f32 = 0.8;

/// Sets the certainty, and lowers the confidence to it. `blame` is that of the first suspect.
pub(crate) fn judge(finding: &mut Finding, blame: Option<Blame>) {
    let info = finding.cause.info();
    let is_reported = (finding.evidence.first())
        .is_some_and(|it| matches!(it.origin, EvidenceOrigin::Status | EvidenceOrigin::Event));
    let fits_change = blame == Some(Blame::Evidence);
    // Any fault of a program can fail its probe, and a leak or a neighbor can use up an amount.
    let is_exact = info.depth == Depth::Root
        && !info.changes.direct.is_empty()
        && !info.changes.is_general
        && info.lacks == Lack::Nothing;
    let is_symptom = info.depth < Depth::Root && info.changes.is_general;
    let is_explained = fits_change
        || (!finding.cause.is_measured() && info.depth > Depth::Unknown && has_own_error(finding))
        || (!info.changes.direct.is_empty() && finding.confidence >= CERTAIN);
    let (certainty, highest) = if is_exact && is_reported && finding.confidence >= CERTAIN {
        (Certainty::Shown, 1.0)
    } else if is_symptom && !is_explained {
        (Certainty::Unknown, Finding::MIN_CONFIDENCE)
    } else {
        (Certainty::Likely, LIKELY)
    };
    (finding.certainty, finding.confidence) = (certainty, finding.confidence.min(highest));
}

impl Finding {
    /// Sets the certainty of a finding from a pasted table or log, which is at most likely.
    #[must_use]
    pub fn of_excerpt(mut self) -> Self {
        self.confidence = self.confidence.min(LIKELY);
        judge(&mut self, None);
        self
    }
}
