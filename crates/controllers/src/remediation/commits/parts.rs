//! The search for a workload whose incident is a shared one. It starts from the finding, because a
//! part has no stored report.

use super::{clues, is_merged, offer_and_notice, search::Question};
use crate::remediation::reconcile::{Interruption, Worker};
use opsdeck_diagnosis::Finding;
use opsdeck_domain::{
    fixes::{FixSubject, incident::Incident, parts::Parts},
    incidents::{
        evidence::{commits, report},
        record::changes,
    },
};
use opsdeck_resources::Address;
use opsdeck_store::{catalog::Snapshot, lock};
use std::sync::Arc;

impl Worker<'_> {
    /// Offers the revert of a part, and adds its commits to the shared incident.
    pub(super) async fn name_commits_of_part(
        &self,
        key: &Address,
        subject: &FixSubject<'_>,
        finding: &Finding,
        incident: &Incident<'_>,
        snapshot: &Arc<Snapshot>,
    ) -> Result<(), Interruption> {
        let Some(observed) = incident.observed else {
            return Ok(());
        };
        let outcome = if is_merged(incident) || incident.has_revert_for(finding) {
            lock(&self.searches.by_incident).remove(key);
            None
        } else {
            let changes = changes::with_found(subject.issue(), &finding.changes);
            // The start of a finding can move with each crash, and must not restart the search.
            let search = (subject.began_at(), clues::suspected_changes(&changes));
            let question = || {
                let report = report::of_finding(finding, &observed.cluster, observed.time);
                let onset = finding.since.unwrap_or(subject.began_at());
                let clues = clues::of_report(subject, changes.clone(), finding.cause.signal(), &report, onset);
                Question::new(subject, report, clues, incident, Vec::new(), snapshot.clone())
            };
            self.searches.poll(key, search, incident.now, question)
        };
        let (offer, notice) = outcome.map(offer_and_notice).unwrap_or_default();
        let mut named = incident.offered_commits();
        named.extend(offer.iter().flat_map(|it| it.named.clone()));

        let root = Parts::new(snapshot.believed_issues(), incident.observed).root_of(finding);
        // The readers of another team's incident may not see these commits.
        let root = root.filter(|it| ["", incident.namespace].contains(&it.spec.resource.namespace.as_str()));
        let mut writes = Vec::new();
        for insight in root
            .into_iter()
            .chain(subject.issue())
            .filter_map(|it| snapshot.insight_of(it))
        {
            writes.extend(commits::add(insight, &named, notice.as_ref()));
        }
        // All parts write to the same report, and a conflict there must not delay the revert.
        let listed = self.write_all(writes).await;
        self.create_revert(offer.as_ref(), incident, snapshot).await.and(listed)
    }
}
