//! The changes to which the evidence of incidents points.

use crate::{incidents::record::ending::Ending, shares::AnyIncident};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{
    diagnosis::Blame,
    verdict::{ChangeVerdict, VerdictIncident, VerdictState},
};
use opsdeck_diagnosis::{Change, ResourceRef};
use std::collections::BTreeMap;

/// An incident can have the time of a revision, which is a little later than that of its write.
const TIME_TOLERANCE: SignedDuration = SignedDuration::from_secs(5);

#[derive(Debug, Default)]
pub struct Culprits(BTreeMap<ResourceRef, Vec<(Timestamp, VerdictIncident)>>);

impl Culprits {
    pub fn of<'a>(incidents: impl Iterator<Item = AnyIncident<'a>>, own_namespace: &str) -> Self {
        let mut all = Self::default();
        for incident in incidents.filter(|incident| incident.ending() != Some(Ending::Dismissed)) {
            for change in incident.changes() {
                // A tenant can write an Issue, which is then a claim about their namespace alone.
                let has_say = [own_namespace, change.resource.namespace.as_str()].contains(&incident.namespace());
                if has_say
                    && change.blame == Some(Blame::Evidence)
                    && let Some(time) = change.time
                {
                    let incident = VerdictIncident {
                        namespace: incident.namespace().to_owned(),
                        name: incident.name().to_owned(),
                        number: incident.number().map(str::to_owned),
                    };
                    all.0.entry(change.resource).or_default().push((time, incident));
                }
            }
        }
        all
    }

    /// Returns the incident that a change has caused.
    pub fn incident<'a>(&'a self, change: &Change, verdict: Option<&'a ChangeVerdict>) -> Option<&'a VerdictIncident> {
        let failed = verdict.filter(|it| it.state == VerdictState::Failed);
        failed.and_then(|it| it.incident.as_ref()).or_else(|| {
            let (time, mut blamed) = (change.time?, self.0.get(&change.resource)?.iter());
            let found = blamed.find(|(at, _)| at.duration_since(time).abs() <= TIME_TOLERANCE);
            found.map(|(_, incident)| incident)
        })
    }
}
