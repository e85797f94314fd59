//! Takes part in the election of the leader, and watches the Lease of the ChatCLI operator.

use super::{
    Statuses,
    authority::{Authority, Role},
};
use opsdeck_cluster::{
    client::root_cause,
    lease::{Candidate, LEASE_DURATION, Leader},
};
use opsdeck_domain::incidents::lifecycle::write_outage::WriteOutage;
use opsdeck_store::source::{BoxError, Source};
use std::{mem::discriminant, sync::Arc, time::Duration};
use tokio::{
    sync::watch,
    time::{Instant, sleep, timeout},
};
use tokio_util::sync::CancellationToken;

const ROUND_INTERVAL: Duration = Duration::from_secs(2);
const ROUND_TIMEOUT: Duration = Duration::from_secs(5);
/// A leader stops writing this long before another replica can take over.
const SAFETY_MARGIN: Duration = Duration::from_secs(5);
/// An API server that is slow for a shorter time is no reason to refuse proposals and questions.
/// They are stored, and the next leader handles them.
const MAX_INTERRUPTION: Duration = Duration::from_secs(60);

/// Runs until `end` is cancelled, and then gives up the Lease.
pub(super) async fn run(
    mut candidate: Candidate,
    source: Arc<dyn Source>,
    statuses: Statuses,
    authority: watch::Sender<Authority>,
    end: CancellationToken,
) {
    let set_following = |is_following| {
        if let Some(memory) = source.memory() {
            memory.set_following(is_following);
        }
    };
    set_following(true);
    let rounds = async {
        let mut last_success = None;
        loop {
            let result = timeout(ROUND_TIMEOUT, round(&mut candidate, &statuses)).await;
            let result = result.unwrap_or_else(|_| Err("the API server does not respond".into()));
            last_success = result.is_ok().then(Instant::now).or(last_success);
            if let Ok(authority) = &result {
                set_following(matches!(authority.role, Role::Follower { .. }));
            }
            let refusal = source.issue_refusal();
            (statuses.fallback).note(result.as_ref().err().and_then(outage).or(refusal));
            update(&authority, result, last_success.map(|time| time.elapsed()));
            sleep(ROUND_INTERVAL).await;
        }
    };
    end.run_until_cancelled(rounds).await;
    // Also for a follower, whose cancelled round may have acquired the Lease.
    if authority.send_replace(Authority::FOLLOWER).role != Role::LeaseUnavailable {
        // If this fails, the Lease ends by itself.
        let _ = timeout(ROUND_INTERVAL, candidate.release()).await;
    }
}

fn outage(error: &BoxError) -> Option<WriteOutage> {
    match error.downcast_ref() {
        Some(kube::Error::Api(status)) => WriteOutage::of_response(status.code, &status.message),
        _ => Some(WriteOutage::Unreachable),
    }
}

async fn round(candidate: &mut Candidate, statuses: &Statuses) -> Result<Authority, BoxError> {
    let is_operator_active = candidate.is_operator_active().await?;
    // A replica without controllers must not keep the others from leading.
    if statuses.are_all_off() {
        return Ok(Authority {
            is_operator_active,
            ..Authority::FOLLOWER
        });
    }
    // Before the request, because the others count from the moment at which it is stored.
    let until = Instant::now() + LEASE_DURATION - SAFETY_MARGIN;
    let role = match candidate.try_lead(&statuses.working()).await? {
        Leader::This => Role::Leader { until },
        Leader::Other { controllers } => Role::Follower { controllers },
    };
    Ok(Authority {
        role,
        is_operator_active,
    })
}

/// Publishes the result of a round. A mere renewal wakes no controller. `interruption` is the time
/// since the last round that has succeeded.
fn update(authority: &watch::Sender<Authority>, result: Result<Authority, BoxError>, interruption: Option<Duration>) {
    let old = authority.borrow().clone();
    let new = match result {
        Ok(new) => new,
        // The Lease is still valid, and the next round may renew it.
        Err(_) if old.is_leader() => return,
        Err(_) if interruption.is_some_and(|time| time < MAX_INTERRUPTION) => Authority {
            is_operator_active: old.is_operator_active,
            ..Authority::FOLLOWER
        },
        Err(error) => {
            if old.role != Role::LeaseUnavailable {
                let error = root_cause(&*error);
                tracing::warn!(%error, "the controllers do not write, because this server cannot use the Lease");
            }
            Authority {
                role: Role::LeaseUnavailable,
                ..old
            }
        }
    };
    let is_changed = discriminant(&old.role) != discriminant(&new.role)
        || old.is_leader() != new.is_leader()
        || old.is_operator_active != new.is_operator_active;
    if is_changed {
        tracing::info!(
            leader = new.is_leader(),
            operator_active = new.is_operator_active,
            "the election has a new result"
        );
    }
    authority.send_if_modified(|authority| {
        *authority = new;
        is_changed
    });
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::runtime::{authority::Permission, status::Health};
    use opsdeck_api::controller::ControllerState;

    #[test]
    fn late_renewal_blocks_only_after_a_minute() {
        let role = Role::Leader { until: Instant::now() };
        let (sender, authority) = watch::channel(Authority {
            role,
            ..Authority::SOLE
        });
        let permission = Permission::new(authority.clone(), false);
        let statuses = Statuses {
            authority,
            controllers: vec![("remediation", Some(Health::new(permission.clone())))],
            ..Statuses::default()
        };
        let state = || statuses.report().controllers[0].state;
        assert_eq!(state(), ControllerState::Standby);
        for (seconds, expected) in [
            (Some(59), ControllerState::Standby),
            (Some(60), ControllerState::Blocked),
            (None, ControllerState::Blocked),
        ] {
            update(&sender, Err("timeout".into()), seconds.map(Duration::from_secs));
            assert_eq!((state(), permission.is_granted()), (expected, false));
        }
    }
}
