//! Shares the connections of a listener between its clients.

use crate::http::client_ip::{TrustedProxies, rate_limit_host};
use std::{
    collections::{HashMap, hash_map::Entry},
    net::IpAddr,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

/// Gives a host another connection only while it has fewer than are still free. So no host gets
/// more than half of them, and the hosts together can still use all.
#[derive(Debug)]
pub(super) struct Slots {
    /// Exempt, because their connections are those of many clients.
    proxies: TrustedProxies,
    usage: Mutex<Usage>,
}

#[derive(Debug)]
struct Usage {
    free: usize,
    by_host: HashMap<IpAddr, usize>,
}

/// The permit for one connection. Released on drop.
#[derive(Debug)]
pub(super) struct Slot {
    slots: Arc<Slots>,
    host: IpAddr,
}

impl Slots {
    pub(super) fn new(max_connections: usize, proxies: TrustedProxies) -> Arc<Self> {
        let usage = Mutex::new(Usage {
            free: max_connections,
            by_host: HashMap::new(),
        });
        Arc::new(Self { proxies, usage })
    }

    pub(super) fn acquire(self: &Arc<Self>, peer: IpAddr) -> Option<Slot> {
        let host = rate_limit_host(peer);
        let mut usage = self.usage();
        let open = usage.by_host.get(&host).copied().unwrap_or(0);
        let counted = if self.proxies.contains(peer) { 0 } else { open };
        if counted >= usage.free {
            return None;
        }
        usage.free -= 1;
        usage.by_host.insert(host, open + 1);
        let slots = self.clone();
        Some(Slot { slots, host })
    }

    fn usage(&self) -> MutexGuard<'_, Usage> {
        self.usage.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for Slot {
    fn drop(&mut self) {
        let mut usage = self.slots.usage();
        usage.free += 1;
        if let Entry::Occupied(mut open) = usage.by_host.entry(self.host) {
            *open.get_mut() -= 1;
            if *open.get() == 0 {
                open.remove();
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::iter;

    fn take_all(slots: &Arc<Slots>, peer: &str) -> Vec<Slot> {
        iter::from_fn(|| slots.acquire(peer.parse().unwrap())).collect()
    }

    #[test]
    fn host_gets_half_of_free_connections() {
        let slots = Slots::new(16, TrustedProxies::default());
        let peers = [
            "192.0.2.1",
            "::ffff:192.0.2.1",
            "2001:db8::1",
            "2001:db8::2",
            "192.0.2.2",
        ];
        let taken = peers.map(|peer| take_all(&slots, peer));
        assert_eq!(taken.each_ref().map(Vec::len), [8, 0, 4, 0, 2]);
        drop(taken);
        assert!(slots.usage().by_host.is_empty());
        assert_eq!(take_all(&slots, "192.0.2.2").len(), 8);
    }

    #[test]
    fn trusted_proxy_gets_all_connections() {
        let slots = Slots::new(16, TrustedProxies(vec!["10.0.0.0/8".parse().unwrap()]));
        assert_eq!(take_all(&slots, "::ffff:10.0.0.1").len(), 16);
    }
}
