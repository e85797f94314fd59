//! Finds the remarks on a fix, whoever has proposed it.

use crate::PreparedFix;
use jiff::Timestamp;
use opsdeck_api::remark::RemarkKind;
use opsdeck_diagnosis::{Cluster, Finding, Remark};

impl PreparedFix {
    /// Returns all remarks in the order in which they are shown. `start` is that of the problem.
    pub fn remarks(
        &self,
        cluster: &Cluster,
        finding: Option<&Finding>,
        start: Timestamp,
        now: Timestamp,
    ) -> Vec<Remark> {
        let changes = finding.iter().flat_map(|it| &it.changes);
        let remarks = changes.filter(|it| it.resource == self.target).filter_map(|change| {
            Some(Remark {
                id: format!("{} {:?}", change.resource, change.time),
                kind: RemarkKind::Note,
                object: change.resource.clone(),
                source: change.resource.to_string().into(),
                quote: cluster
                    .credentials(&change.resource.namespace)
                    .mask(change.reason.as_ref()?),
                quotes_config_map: false,
                time: change.time.or(Some(start.min(now))),
            })
        });
        remarks.take(1).collect()
    }
}
