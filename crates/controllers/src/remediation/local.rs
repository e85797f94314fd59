//! Runs a fix whose record is only in memory, for `opsdeck fix`.

use super::machine::Machine;
use crate::runtime::Clock;
use opsdeck_api::{Phrase, fix::Freeze};
use opsdeck_cluster::executor::{ExecutorError, FixCluster};
use opsdeck_domain::fixes::{FixRecord, FixState, Observed, Plan, Settings, incident::Incident};
use opsdeck_remediation::{Rights, proof::ProofTimes};
use opsdeck_store::fixes::log_forbidden_transition;
use std::time::Duration;
use tokio::time::Instant;

/// The controller waits for the end of any outage, but a command must end.
const MAX_WRITE_OUTAGE: Duration = Duration::from_mins(1);
const MAX_PROOF_OUTAGE: Duration = Duration::from_mins(30);

/// The decisions on the servers of the cluster that the user has not overruled.
#[derive(Debug, Default)]
pub struct Restrictions {
    pub freezes: Vec<Freeze>,
    pub rejected: Vec<Plan>,
}

#[derive(Debug)]
pub struct LocalFix<'a> {
    pub record: FixRecord,
    cluster: &'a dyn FixCluster,
    clock: Clock,
    settings: Settings,
    /// The time of the last step that saw the cluster.
    seen_at: Instant,
}

impl<'a> LocalFix<'a> {
    /// Starts a confirmed fix, unless its objects have changed. `before` is the latest diagnosis.
    /// The error is the freeze, the hold or the rejection that stops the fix.
    pub async fn start(
        mut record: FixRecord,
        before: &Observed,
        restrictions: Restrictions,
        cluster: &'a dyn FixCluster,
        times: ProofTimes,
        clock: Clock,
    ) -> Result<Self, Phrase> {
        let settings = Settings {
            rights: Rights::All,
            times,
            ..Settings::default()
        };
        let incident = &Incident::without_subject(&settings, Some(before), clock.now());
        let restricted = Incident {
            namespace: &record.incident.problem.namespace,
            all_plans: &restrictions.rejected,
            freezes: restrictions.freezes,
            ..incident.clone()
        };
        let clearance = restricted.clear(&record, true)?;
        incident.start_proof(&mut record);
        let machine = Machine {
            cluster,
            clock: &clock,
            incident,
            installed_in: "",
        };
        if record.fix().is_some() {
            match machine.check_before_write(&mut record).await {
                Ok(()) => record.start(clearance),
                Err(ExecutorError::Changed(reason)) => record.object_changed(&reason, clock.now()),
                Err(error) => record.fail(error, clock.now()),
            }
        }
        log_forbidden_transition(&mut record);
        Ok(Self {
            record: record.storable(),
            cluster,
            clock,
            settings,
            seen_at: Instant::now(),
        })
    }

    /// Takes one step of a running fix. `observed` is None while the cluster cannot be read.
    pub async fn step(&mut self, observed: Option<&Observed>) {
        let machine = Machine {
            cluster: self.cluster,
            clock: &self.clock,
            incident: &Incident::without_subject(&self.settings, observed, self.clock.now()),
            installed_in: "",
        };
        let (before, mut record) = (&self.record, self.record.clone());
        if machine.step(&mut record).await {
            machine.send(&mut record).await;
        }
        let limit = match before.state() {
            FixState::Verifying => MAX_PROOF_OUTAGE,
            _ => MAX_WRITE_OUTAGE,
        };
        if has_advanced(before, &record) {
            self.seen_at = Instant::now();
        } else if self.seen_at.elapsed() >= limit {
            record.give_up(self.clock.now());
            self.seen_at = Instant::now();
        }
        log_forbidden_transition(&mut record);
        self.record = record.storable();
    }
}

/// Waits and proofs record the times at which they see the cluster, so they advance, too.
fn has_advanced(before: &FixRecord, after: &FixRecord) -> bool {
    (before.state(), before.steps.len(), before.sightings, &before.proof)
        != (after.state(), after.steps.len(), after.sightings, &after.proof)
}
