//! The remarks on a fix for a finding, an alert or a person's request.

use jiff::Timestamp;
use opsdeck_api::diagnosis::EvidenceOrigin;

use super::Finding;
use crate::{
    facts::Cluster,
    model::remark::Remark,
    remedies::{
        remarks::{self, Occasion},
        surroundings::Intervention,
    },
};

impl Intervention {
    /// Returns all remarks in the order in which they are shown. `start` is that of the problem.
    pub fn remarks(
        &self,
        cluster: &Cluster,
        finding: Option<&Finding>,
        start: Timestamp,
        now: Timestamp,
    ) -> Vec<Remark> {
        let changes = finding.iter().flat_map(|it| &it.changes);
        let evidence = finding.iter().flat_map(|it| &it.evidence).map(|it| it.text.as_str());
        let clues = finding.iter().flat_map(|it| &it.clues);
        let logged = clues
            .filter(|it| it.origin == EvidenceOrigin::Log)
            .map(|it| it.text.as_str());
        let occasion = Occasion {
            start: finding.and_then(|it| it.start).unwrap_or(start).min(start),
            suspects: changes.filter(|it| it.blame.is_some()).collect(),
            errors: evidence.chain(logged).collect(),
        };
        remarks::find(cluster, self, &occasion, now)
    }
}
