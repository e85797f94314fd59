//! Tells whether two errors in different words are of one fault.
//!
//! A database dies. Its client logs "connection refused", and a minute later "timeout".

use std::{collections::BTreeSet, net::Ipv4Addr, ops::Range};

use super::{
    built_in::cause,
    servers::{named_server, servers, tells_of_absence},
};
use crate::model::Cause;

/// A client gets a higher port for each connection, and a lower number is more likely a counter.
const SERVER_PORTS: Range<u16> = 80..32768;

/// The facts of an error that do not depend on its wording.
#[derive(Debug)]
pub struct ErrorOrigin {
    server: Option<String>,
    ports: BTreeSet<u16>,
    /// A server does not serve the program.
    is_of_dependency: bool,
}

impl ErrorOrigin {
    /// `lines` are the error with its stack trace.
    pub fn of(message: &str, lines: &[String]) -> Self {
        let is_refusal = matches!(
            cause(message),
            Some(Cause::DatabaseConnectionsExhausted | Cause::DatabaseReadOnly)
        );
        let (short_name, short_port) = short_address(message).unzip();
        let ports = lines.iter().flat_map(|line| servers(line)).filter_map(|(_, port)| port);
        Self {
            server: named_server(lines).or(short_name.map(str::to_owned)),
            ports: ports.chain(short_port).filter(|it| SERVER_PORTS.contains(it)).collect(),
            is_of_dependency: is_refusal || tells_of_absence(message),
        }
    }

    /// Returns None if only the words of the errors can tell.
    pub fn is_same(&self, other: &Self) -> Option<bool> {
        let names = self.name().zip(other.name());
        let is_same_name = names.map(|(one, other)| is_same_name(one, other));
        if self.is_of_dependency && other.is_of_dependency {
            let has_ports = !self.ports.is_empty() && !other.ports.is_empty();
            let has_other_port = has_ports && self.ports.is_disjoint(&other.ports);
            return Some(is_same_name != Some(false) && !has_other_port);
        }
        // Without a failed call, an address can be that of a caller, and a name part of any URL.
        let fails_call = self.is_of_dependency || other.is_of_dependency;
        let is_same_server = self.server.is_some() && (self.server == other.server || is_same_name == Some(true));
        (fails_call && is_same_server).then_some(true)
    }

    /// A server gets another address with each pod, so only names tell servers apart.
    fn name(&self) -> Option<&str> {
        self.server.as_deref().filter(|it| it.parse::<Ipv4Addr>().is_err())
    }
}

/// Returns the name and the port of a Service in the same namespace, such as `redis:6379`.
fn short_address(message: &str) -> Option<(&str, u16)> {
    let mut words = message.split(|c: char| !c.is_ascii_alphanumeric() && !"-.:".contains(c));
    words.find_map(|word| {
        let (name, port) = word.trim_matches([':', '.']).split_once(':')?;
        let port = port.parse().ok().filter(|port| SERVER_PORTS.contains(port))?;
        (name.starts_with(|c: char| c.is_ascii_lowercase()) && !name.contains('.')).then_some((name, port))
    })
}

/// A client can write `postgres.data` for `postgres.data.svc.cluster.local`. The members of one
/// cluster differ in their numbers.
fn is_same_name(one: &str, other: &str) -> bool {
    let without_digits = |label: &str| label.replace(|c: char| c.is_ascii_digit(), "");
    let mut labels = one.split('.').zip(other.split('.'));
    labels.all(|(one, other)| without_digits(one) == without_digits(other))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn errors_are_compared_by_their_server() {
        let origin = |line: &str| ErrorOrigin::of(line, &[line.to_owned()]);
        let refused = |address: &str| format!("dial tcp {address}: connect: connection refused");
        for (address, other, expected) in [
            ("10.0.0.5:5432", "could not connect: timeout expired", Some(true)),
            ("10.0.0.5:5432", "dial tcp 10.0.9.9:5432: i/o timeout", Some(true)),
            ("10.0.0.5:5432", "dial tcp 10.0.9.9:6379: i/o timeout", Some(false)),
            ("orders:8080", "dial tcp prices:8080: i/o timeout", Some(false)),
            ("db:5432", "dial tcp db.shop.svc:5432: i/o timeout", Some(true)),
            ("kafka-0.bus:9092", "dial tcp kafka-1.bus:9092: i/o timeout", Some(true)),
            ("db.example.com:5432", "panic: there is no plan", None),
        ] {
            assert_eq!(origin(&refused(address)).is_same(&origin(other)), expected, "{other}");
        }
    }
}
