//! Checks that each level of an escalation rings. The judge computes the levels from the policy.

use super::{DETECTION, Incident, Judge, Moment, SUMMARY, workloads::namespace};
use std::collections::BTreeMap;

/// Covers the writes between the end of a level and the request of the next.
const DELAY: i64 = 15;

impl Judge {
    pub(super) fn check_escalations(&mut self, moment: &Moment<'_>) -> Result<(), String> {
        let (levels, now) = (self.policies.binding_levels(), moment.now);
        let mut unattended = BTreeMap::new();
        for incident in &moment.incidents {
            if levels.is_empty() || !self.is_unattended(incident, moment) {
                continue;
            }
            let key = (incident.object.clone(), incident.opened_at);
            let since = self.unattended_since.get(&key).copied().unwrap_or(now);
            unattended.insert(key, since);
            let elapsed = now - since - SUMMARY - DELAY - self.retry_time(since);
            let faults = self.workloads.faults(&incident.object);
            for level in levels.iter().filter(|level| level.after <= elapsed) {
                // The page of the outage itself can stand for the first level.
                let mut earliest = if level.after == 0 {
                    0
                } else {
                    incident.opened_at + level.after
                };
                if let Some(interval) = level.repeat_interval
                    && level.is_last
                {
                    earliest = earliest.max(now - interval - SUMMARY - DELAY);
                }
                for pager in &self.pagers {
                    let is_called = level.channels.contains(pager)
                        || (level.channels.is_empty() && self.policies.selects(pager, namespace(&incident.object)));
                    let mut alerts = moment.pagers.of(pager);
                    if is_called && !alerts.any(|it| it.opened_at() >= earliest && it.names_any(&faults)) {
                        let (number, object) = (level.number, &incident.object);
                        return Err(format!(
                            "invariant 1: level {number} has not rung at {pager} for {object}"
                        ));
                    }
                }
            }
        }
        self.unattended_since = unattended;
        Ok(())
    }

    /// Returns whether the time of a level surely runs. An acknowledgement in a pager alone does
    /// not stop it, because Opsdeck does not learn of it.
    fn is_unattended(&self, incident: &Incident, moment: &Moment<'_>) -> bool {
        let (now, faults) = (moment.now, self.workloads.faults(&incident.object));
        let related = Vec::from_iter(self.workloads.related(&faults).map(|(name, _)| name));
        // Opsdeck needs time to find that an outage has more victims, or is of another object.
        let time = if related.len() > 1 { DETECTION } else { 0 };
        let is_waiting = |name: &&String| {
            self.workloads.down(now, time).any(|down| down == *name)
                && !self.is_silenced(name, now)
                && !self
                    .answers_for(name)
                    .any(|it| it.pager.is_none() && it.deed.is_critical)
        };
        // A host has no pods, so its clients stand for it.
        let subjects = if related.contains(&&incident.object) {
            vec![&incident.object]
        } else {
            related.clone()
        };
        incident.is_critical
            && !moment.is_disturbed
            && !subjects.is_empty()
            && subjects.iter().all(is_waiting)
            && !related.iter().any(|name| moment.under_repair.contains(*name))
    }
}
