//! Divides a limit among teams, so that no team takes what the others and the admins need.

use super::load_limits::Team;
use crate::auth::authentication::Caller;
use opsdeck_api::Role;
use std::{
    collections::HashMap,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

/// A limit, such as a number of streams or of bytes.
///
/// One team gets a quarter. The last quarter is only for teams that use little, and the last
/// sixteenth only for the admins of the cluster.
#[derive(Debug)]
pub(crate) struct Shares {
    total: usize,
    usage: Arc<Mutex<Usage>>,
}

#[derive(Debug, Default)]
struct Usage {
    all: usize,
    /// Entries are never removed, because there are only as many as callers with a role.
    by_team: HashMap<String, usize>,
}

/// A part of the limit, which is released on drop.
#[derive(Debug)]
pub(crate) struct Share {
    usage: Arc<Mutex<Usage>>,
    team: String,
    amount: usize,
}

impl Shares {
    pub(crate) fn new(total: usize) -> Self {
        let usage = Arc::default();
        Self { total, usage }
    }

    /// Returns None if the caller's team must wait. An amount above a team's share takes all of it.
    pub(crate) fn take(&self, caller: &Caller, amount: usize) -> Option<Share> {
        let is_admin = caller.grants.cluster_role() >= Some(Role::Admin);
        self.take_for(Team::of(caller).name(), is_admin, amount)
    }

    fn take_for(&self, team: &str, is_admin: bool, amount: usize) -> Option<Share> {
        let per_team = self.total / 4;
        let amount = amount.min(per_team);
        let mut usage = lock(&self.usage);
        let own = usage.by_team.get(team).unwrap_or(&0) + amount;
        let reserved = if is_admin {
            0
        } else if own <= per_team / 16 {
            self.total / 16
        } else {
            self.total / 4
        };
        if own > per_team || usage.all + amount > self.total - reserved {
            return None;
        }
        usage.all += amount;
        usage.by_team.insert(team.to_owned(), own);
        Some(Share {
            usage: self.usage.clone(),
            team: team.to_owned(),
            amount,
        })
    }
}

impl Drop for Share {
    fn drop(&mut self) {
        let mut usage = lock(&self.usage);
        usage.all -= self.amount;
        if let Some(own) = usage.by_team.get_mut(&self.team) {
            *own -= self.amount;
        }
    }
}

fn lock(usage: &Mutex<Usage>) -> MutexGuard<'_, Usage> {
    usage.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use super::{Share, Shares};
    use std::iter;

    fn take_all(shares: &Shares, team: &str, is_admin: bool) -> Vec<Share> {
        iter::from_fn(|| shares.take_for(team, is_admin, 1)).collect()
    }

    #[test]
    fn greedy_teams_leave_room_for_admins() {
        let shares = Shares::new(1024);
        let taken = Vec::from_iter((0..16).map(|team| take_all(&shares, &team.to_string(), false)));
        let counts = Vec::from_iter(taken.iter().map(Vec::len));
        assert_eq!(counts, [&[256; 3][..], &[16; 12], &[0]].concat());
        assert_eq!(take_all(&shares, "admin", true).len(), 64);
        drop(taken);
        assert_eq!(take_all(&shares, "15", false).len(), 256);
    }

    #[test]
    fn large_amount_takes_the_whole_share() {
        let shares = Shares::new(1024);
        let large = shares.take_for("shop", false, 5000);
        assert!(large.is_some() && shares.take_for("shop", false, 1).is_none());
        assert_eq!(take_all(&shares, "bank", false).len(), 256);
    }
}
