//! Outside hosts that belong together, such as the brokers of one Kafka cluster.

use super::errors::{is_address, is_host};
use crate::model::ResourceRef;

/// Returns a name without its first label, unless only a top-level domain would remain.
pub(crate) fn domain(name: &str) -> Option<&str> {
    let (_, rest) = name.split_once('.')?;
    (rest.contains('.') && !is_address(name)).then_some(rest)
}

pub(crate) fn have_same_domain(a: &ResourceRef, b: &ResourceRef) -> bool {
    is_host(a) && is_host(b) && domain(&a.name).is_some() && domain(&a.name) == domain(&b.name)
}

/// Returns whether two hosts of one domain differ at most in their numbers.
pub(crate) fn are_peers(a: &ResourceRef, b: &ResourceRef) -> bool {
    let stem = |host: &ResourceRef| host.name.replace(|c: char| c.is_ascii_digit(), "");
    have_same_domain(a, b) && stem(a) == stem(b)
}

#[cfg(test)]
mod tests {
    use crate::model::Infrastructure;

    #[test]
    fn peers_differ_only_in_numbers() {
        let are_peers = |a, b| super::are_peers(&Infrastructure::Host.named(a), &Infrastructure::Host.named(b));
        assert!(are_peers("b-1.events.example.com", "b-12.events.example.com"));
        assert!(!are_peers("orders.db.example.com", "billing.db.example.com"));
        assert!(!are_peers("db.site1.example.com", "db.site2.example.com"));
        assert!(!are_peers("shop1.com", "shop2.com"));
        assert!(!are_peers("10.0.0.1", "11.0.0.1"));
    }
}
