//! Tells which kind of server a text is about. An error without an address still names the client
//! library, and so its protocol.

use std::collections::BTreeSet;

use super::programs::{CATALOG, Program, Role};
use crate::model::settings::words;

/// A set of protocols, each by its usual port.
#[derive(Clone, Debug, Default)]
pub(crate) struct Protocols(BTreeSet<u16>);

impl Protocols {
    pub(crate) fn named_in<'t>(texts: impl IntoIterator<Item = &'t str>) -> Self {
        let all: Vec<String> = texts.into_iter().flat_map(words).collect();
        let named = with_libraries().filter(|program| program.libraries.occur_in(&all));
        let ports: BTreeSet<u16> = named.filter_map(|program| program.port).collect();
        if ports.is_empty() && CATALOG.sql_libraries.occur_in(&all) {
            return Self(Role::Relational.programs().filter_map(|program| program.port).collect());
        }
        Self(ports)
    }

    pub(crate) fn union<'p>(all: impl IntoIterator<Item = &'p Self>) -> Self {
        Self(all.into_iter().flat_map(|it| &it.0).copied().collect())
    }

    pub(crate) fn with_ports(mut self, ports: impl IntoIterator<Item = u16>) -> Self {
        let is_known = |port: &u16| with_libraries().any(|program| program.port == Some(*port));
        self.0.extend(ports.into_iter().filter(is_known));
        self
    }

    pub(crate) fn has_port(&self, port: u16) -> bool {
        self.0.contains(&port)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(crate) fn are_same_one(&self, other: &Self) -> bool {
        self.0.len() == 1 && self.0 == other.0
    }

    pub(crate) fn overlap(&self, other: &Self) -> bool {
        !self.0.is_disjoint(&other.0)
    }
}

fn with_libraries() -> impl Iterator<Item = &'static Program> {
    Program::all().filter(|program| !program.libraries.is_empty())
}

#[cfg(test)]
mod tests {
    use super::Protocols;

    #[test]
    fn libraries_of_one_server_overlap() {
        let of = |text| Protocols::named_in([text]);
        let broker = Protocols::default().with_ports([5672, 15672]);
        assert!(broker.overlap(&of("pika.exceptions.AMQPConnectionError")));
        assert!(of("JedisConnectionException: no pool").overlap(&of("Redis::CannotConnectError")));
        assert!(!broker.overlap(&of("MongoServerSelectionError: Server selection timed out")));
        assert!(of("cannot open the page of the storage").with_ports([8080]).is_empty());
    }
}
