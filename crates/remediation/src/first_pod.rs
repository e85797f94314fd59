//! Decides whether the first new pod works, before a fix replaces the others.

use crate::{PreparedFix, Progress, lookup::pods_of, proof::Diagnosed};
use jiff::SignedDuration;
use opsdeck_api::phrase;
use opsdeck_diagnosis::{has_restarted, ready_since};
use opsdeck_resources::ActionType;

/// A program can log errors while it warms up.
const WARM_UP_TIME: SignedDuration = SignedDuration::from_secs(10);
const TRIAL_TIME: SignedDuration = SignedDuration::from_secs(40);

impl PreparedFix {
    /// Returns whether the operation at `index` may start, as far as the first new pod decides it.
    pub fn first_pod(&self, index: usize, diagnosed: Option<Diagnosed<'_>>) -> Progress {
        let replaces_pods = self.actions.len() > 1 && self.actions.iter().all(|it| it.action == ActionType::DeletePod);
        if !replaces_pods || index != 1 {
            return Progress::Done;
        }
        (diagnosed.and_then(|diagnosed| self.trial(diagnosed)))
            .unwrap_or_else(|| Progress::Pending(phrase!("The new pod has not shown yet that it works.")))
    }

    fn trial(&self, Diagnosed { cluster, time, .. }: Diagnosed<'_>) -> Option<Progress> {
        let pods = pods_of(cluster, &self.target);
        let evicted = &self.operations.first()?.object.name;
        // The diagnosis can be older than the eviction.
        if pods.iter().any(|pod| pod.metadata.name.as_ref() == Some(evicted)) {
            return None;
        }
        let pod = pods.into_iter().max_by_key(|pod| &pod.metadata.creation_timestamp)?;
        if self
            .operations
            .iter()
            .any(|it| pod.metadata.name.as_ref() == Some(&it.object.name))
        {
            return None;
        }
        let name = pod.metadata.name.as_deref()?;
        let failed = || Progress::Failed(phrase!("The new pod {} fails, too, so the other pods stay.", name));
        if has_restarted(pod) {
            return Some(failed());
        }
        let (ready, logs) = (ready_since(pod)?, &cluster.log_counts);
        let [read_until, last_error] = logs.of_pod(&self.target, name);
        if last_error.is_some_and(|error| error.duration_since(ready) > WARM_UP_TIME) {
            return Some(failed());
        }
        let seen_until = if logs.has_errors(&self.target) {
            read_until?
        } else {
            time
        };
        (seen_until.duration_since(ready) >= TRIAL_TIME).then_some(Progress::Done)
    }
}
