//! Decides which addresses Opsdeck may call.

use ipnet::IpNet;
use std::{
    net::{IpAddr, SocketAddr},
    sync::LazyLock,
};

/// Cloud providers hand out the credentials of the node at some of these addresses.
static REFUSED: LazyLock<[IpNet; 11]> = LazyLock::new(|| {
    [
        "169.254.0.0/16",         // link-local, with the metadata service of most clouds
        "fe80::/10",              // link-local
        "fd00:ec2::/32",          // AWS
        "fd20:ce::254/128",       // Google Cloud
        "fd00:c1::a9fe:a9fe/128", // Oracle Cloud
        "192.0.0.192/32",         // Oracle Cloud
        "100.100.100.200/32",     // Alibaba Cloud
        "168.63.129.16/32",       // Azure
        "0.0.0.0/8",              // Linux connects to the local host instead
        "::/128",
        "ff00::/8",
    ]
    .map(network)
});

static PRIVATE: LazyLock<[IpNet; 13]> = LazyLock::new(|| {
    [
        "127.0.0.0/8",    // loopback
        "::1/128",        // loopback
        "10.0.0.0/8",     // RFC 1918
        "172.16.0.0/12",  // RFC 1918
        "192.168.0.0/16", // RFC 1918
        "100.64.0.0/10",  // carrier-grade NAT
        "192.0.0.0/24",   // protocol assignments
        "198.18.0.0/15",  // reserved, but clusters use it for pods
        "240.0.0.0/4",    // reserved, but clusters use it for pods
        "fc00::/7",       // unique local
        "fec0::/10",      // site-local
        "64:ff9b:1::/48", // local NAT64
        "2001::/32",      // Teredo
    ]
    .map(network)
});

/// IPv6 networks whose addresses lead to an IPv4 address, with the index of its first byte.
static EMBEDDING: LazyLock<[(IpNet, usize); 6]> = LazyLock::new(|| {
    [
        ("::ffff:0:0/96", 12),   // mapped
        ("::ffff:0:0:0/96", 12), // translated
        ("::/96", 12),           // compatible
        ("64:ff9b::/96", 12),    // NAT64
        ("64:ff9b:1::/96", 12),  // local NAT64
        ("2002::/16", 2),        // 6to4
    ]
    .map(|(text, index)| (network(text), index))
});

/// The addresses that a client may call. No guard permits link-local and metadata addresses.
#[derive(Clone, Debug)]
pub enum Guard {
    /// For destinations that only an admin can name.
    Unrestricted,
    /// Permits loopback and private addresses only in these networks.
    Restricted(Vec<IpNet>),
}

#[derive(Clone, Copy, Debug, Eq, PartialEq, thiserror::Error)]
pub enum Refusal {
    #[error("{0} is a link-local or metadata address")]
    Always(IpAddr),
    #[error("{0} is a private address")]
    Private(IpAddr),
}

impl Guard {
    pub fn check(&self, address: IpAddr) -> Result<(), Refusal> {
        let address = destination(address);
        let is_in = |networks: &[IpNet]| networks.iter().any(|network| network.contains(&address));
        match self {
            _ if is_in(&*REFUSED) => Err(Refusal::Always(address)),
            Self::Restricted(allowed) if is_in(&*PRIVATE) && !is_in(allowed) => Err(Refusal::Private(address)),
            _ => Ok(()),
        }
    }

    /// Returns the permitted addresses of a host. A host with an allowed IPv4 address stays
    /// reachable if it also has a private IPv6 address.
    pub fn select(&self, addresses: impl IntoIterator<Item = SocketAddr>) -> Result<Vec<SocketAddr>, Refusal> {
        let (mut permitted, mut first_refusal) = (Vec::new(), None);
        for address in addresses {
            match self.check(address.ip()) {
                Ok(()) => permitted.push(address),
                Err(refusal @ Refusal::Always(_)) => return Err(refusal),
                Err(refusal) => first_refusal = first_refusal.or(Some(refusal)),
            }
        }
        match first_refusal {
            Some(refusal) if permitted.is_empty() => Err(refusal),
            _ => Ok(permitted),
        }
    }
}

/// Returns the IPv4 address that an IPv6 address embeds, or else the address itself.
fn destination(address: IpAddr) -> IpAddr {
    let embedding = EMBEDDING.iter().find(|(network, _)| network.contains(&address));
    match (address, embedding) {
        (IpAddr::V6(outer), Some(&(_, index))) if !outer.is_loopback() => {
            IpAddr::from([0, 1, 2, 3].map(|offset| outer.octets()[index + offset]))
        }
        _ => address,
    }
}

fn network(text: &str) -> IpNet {
    text.parse().expect("a valid network")
}
