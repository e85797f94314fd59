//! Shares the connections of a listener between its clients.

use crate::http::client_ip::rate_limit_host;
use std::{
    collections::{BTreeMap, HashMap},
    net::IpAddr,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};
use tokio_util::sync::CancellationToken;

/// When all connections are in use, the host with the most gives one up for a host with fewer.
///
/// A fixed limit per host would also limit a proxy, whose connections are those of many clients.
#[derive(Debug)]
pub(super) struct Slots {
    max_connections: usize,
    usage: Mutex<Usage>,
}

#[derive(Debug, Default)]
struct Usage {
    open: usize,
    next_id: u64,
    /// The connections of each host, oldest first.
    by_host: HashMap<IpAddr, BTreeMap<u64, CancellationToken>>,
}

/// The permit for one connection. Released on drop.
#[derive(Debug)]
pub(super) struct Slot {
    slots: Arc<Slots>,
    host: IpAddr,
    id: u64,
    /// Cancelled when another host has got this slot. The connection must close then.
    pub(super) revoked: CancellationToken,
}

impl Slots {
    pub(super) fn new(max_connections: usize) -> Arc<Self> {
        let usage = Mutex::default();
        Arc::new(Self { max_connections, usage })
    }

    pub(super) fn acquire(self: &Arc<Self>, peer: IpAddr) -> Option<Slot> {
        let host = rate_limit_host(peer);
        let mut usage = self.usage();
        if usage.open >= self.max_connections {
            let (largest, oldest) = usage.connection_to_close_for(host)?;
            usage.remove(largest, oldest)?.cancel();
        }
        let (id, revoked) = (usage.next_id, CancellationToken::new());
        usage.next_id += 1;
        usage.open += 1;
        usage.by_host.entry(host).or_default().insert(id, revoked.clone());
        Some(Slot {
            slots: self.clone(),
            host,
            id,
            revoked,
        })
    }

    fn usage(&self) -> MutexGuard<'_, Usage> {
        self.usage.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Usage {
    fn connection_to_close_for(&self, host: IpAddr) -> Option<(IpAddr, u64)> {
        let own = self.by_host.get(&host).map_or(0, BTreeMap::len);
        let (largest, connections) = self.by_host.iter().max_by_key(|(_, connections)| connections.len())?;
        // With a difference of one, two hosts would keep closing each other's connections.
        (connections.len() > own + 1).then_some((*largest, *connections.keys().next()?))
    }

    fn remove(&mut self, host: IpAddr, id: u64) -> Option<CancellationToken> {
        let connections = self.by_host.get_mut(&host)?;
        let revoked = connections.remove(&id)?;
        if connections.is_empty() {
            self.by_host.remove(&host);
        }
        self.open -= 1;
        Some(revoked)
    }
}

impl Drop for Slot {
    fn drop(&mut self) {
        self.slots.usage().remove(self.host, self.id);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::iter;

    fn take_all(slots: &Arc<Slots>, peer: &str) -> Vec<Slot> {
        iter::from_fn(|| slots.acquire(peer.parse().unwrap())).collect()
    }

    fn kept(slots: &[Slot]) -> usize {
        slots.iter().filter(|slot| !slot.revoked.is_cancelled()).count()
    }

    #[test]
    fn competing_hosts_get_equal_shares() {
        let slots = Slots::new(12);
        let first = take_all(&slots, "192.0.2.1");
        assert_eq!(kept(&first), 12);
        let others = ["::ffff:192.0.2.1", "2001:db8::1", "2001:db8::2", "192.0.2.2"].map(|peer| take_all(&slots, peer));
        assert_eq!(kept(&first), 4);
        assert_eq!(others.each_ref().map(|slots| kept(slots)), [0, 4, 0, 4]);
        assert_eq!(kept(&first[8..]), 4, "the oldest connections are closed");

        drop((first, others));
        assert!(slots.usage().by_host.is_empty());
        assert_eq!(take_all(&slots, "192.0.2.2").len(), 12);
    }
}
