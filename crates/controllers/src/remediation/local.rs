//! Runs a fix whose record is only in memory, for `opsdeck fix`.

use super::machine::Machine;
use crate::runtime::Clock;
use opsdeck_cluster::executor::{ExecutorError, FixCluster};
use opsdeck_domain::fixes::{FixRecord, FixState, Observed, Settings, incident::Incident};
use opsdeck_remediation::{Rights, proof::ProofTimes};
use std::time::Duration;
use tokio::time::Instant;

/// The controller waits for the end of any outage, but a command must end.
const MAX_WRITE_OUTAGE: Duration = Duration::from_mins(1);
const MAX_PROOF_OUTAGE: Duration = Duration::from_mins(30);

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
    pub async fn start(
        mut record: FixRecord,
        before: &Observed,
        cluster: &'a dyn FixCluster,
        times: ProofTimes,
        clock: Clock,
    ) -> Self {
        let settings = Settings {
            rights: Rights::All,
            times,
            ..Settings::default()
        };
        let incident = &Incident::without_issue(&settings, Some(before), clock.now());
        incident.start_proof(&mut record);
        let machine = Machine {
            cluster,
            clock: &clock,
            incident,
            installed_in: "",
        };
        if record.fix().is_some() {
            match machine.check_before_write(&mut record).await {
                Ok(()) => match incident.clear(&record, true) {
                    Ok(clearance) => record.start(clearance),
                    Err(reason) => record.fail(reason, clock.now()),
                },
                Err(ExecutorError::Changed(reason)) => record.object_changed(&reason, clock.now()),
                Err(error) => record.fail(error.to_string(), clock.now()),
            }
        }
        Self {
            record: record.storable(),
            cluster,
            clock,
            settings,
            seen_at: Instant::now(),
        }
    }

    /// Takes one step of a running fix. `observed` is None while the cluster cannot be read.
    pub async fn step(&mut self, observed: Option<&Observed>) {
        let machine = Machine {
            cluster: self.cluster,
            clock: &self.clock,
            incident: &Incident::without_issue(&self.settings, observed, self.clock.now()),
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
        self.record = record.storable();
    }
}

/// Waits and proofs record the times at which they see the cluster, so they advance, too.
fn has_advanced(before: &FixRecord, after: &FixRecord) -> bool {
    (before.state(), before.steps.len(), before.sightings, &before.proof)
        != (after.state(), after.steps.len(), after.sightings, &after.proof)
}
