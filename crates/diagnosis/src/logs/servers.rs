//! Reads the names and addresses of servers from a line of a log.

use std::net::Ipv4Addr;

use super::{
    built_in::connection_fault,
    vocabulary::{TERMS, TEXTS},
};
use crate::model::{settings::words, text::contains_any};

pub(crate) const DNS_PORT: u16 = 53;

/// Returns whether a line can tell that a server is gone, also in words that no pattern knows.
pub(crate) fn tells_of_absence(line: &str) -> bool {
    connection_fault(line).is_some() || TERMS.absence.occur_in(&words(line))
}

/// Returns whether a line names a server, in the cluster or outside of it.
pub(crate) fn has_address(line: &str) -> bool {
    let mut words = line.split(|c| !is_host_character(c) && c != ':');
    let is_address = |word: &str| {
        let (host, port) = word.trim_matches([':', '.']).split_once(':').unwrap_or((word, ""));
        let is_name = host.starts_with(|c: char| c.is_ascii_lowercase()) && !TEXTS.source_files.end(host);
        host.parse::<Ipv4Addr>().is_ok() || (is_name && port.parse::<u16>().is_ok())
    };
    contains_any(line, &["://", "host=", " port ", "[::1]"]) || words.any(is_address)
}

/// Returns the full names and the IPv4 addresses of the servers in a line, with their ports.
pub(crate) fn servers(line: &str) -> Vec<(String, Option<u16>)> {
    let line = line.to_lowercase().replace(['"', '\'', '\\'], "");
    let words = line.split(", host: ").next().unwrap_or_default().split(' ');
    // A login can look like an address, and must never become the name of a host.
    let without_logins = words.map(|word| match word.rsplit_once('@') {
        Some((login, server)) if login.contains("://") => format!("://{server}"),
        Some((_, server)) => server.to_owned(),
        None => word.to_owned(),
    });
    let line = &Vec::from_iter(without_logins).join(" ");
    let stated_port = after(line, " port ").or_else(|| after(line, "port="));
    let starts = TEXTS
        .before_host
        .iter()
        .chain(TEXTS.before_unresolved.iter())
        .chain(["host ", "hostname: "]);
    let names: Vec<_> = starts.filter_map(|start| after(line, start)).collect();
    let words = line.split(|c| !is_host_character(c) && c != ':');
    let servers = words.filter(|word| !word.ends_with('-')).filter_map(|word| {
        let word = word.trim_matches([':', '.']);
        let (name, port) = word
            .split_once(':')
            .map_or((word, None), |(name, port)| (name, Some(port)));
        let is_address = name.parse::<Ipv4Addr>().is_ok();
        let is_name =
            name.rsplit_once('.')?.1.starts_with(|c: char| c.is_ascii_lowercase()) && !TEXTS.source_files.end(name);
        let is_server =
            port.is_some() || names.contains(&name) || is_resolved(line, name) || (is_address && stated_port.is_some());
        let port = port.or(stated_port).map(str::parse).transpose().ok()?;
        ((is_name || is_address) && is_server && port != Some(DNS_PORT)).then(|| (name.to_owned(), port))
    });
    servers.collect()
}

/// Returns the first server that the lines of an error name. A name tells more than its address.
pub fn named_server(lines: &[String]) -> Option<String> {
    let all = lines.iter().flat_map(|line| servers(line)).map(|(host, _)| host);
    all.min_by_key(|host| host.parse::<Ipv4Addr>().is_ok())
}

/// Returns whether a name is followed by its address, as Java writes it: `db.shop/10.1.2.3:5432`.
pub(crate) fn is_resolved(line: &str, name: &str) -> bool {
    after(line, &format!("{name}/")).is_some_and(|it| it.parse::<Ipv4Addr>().is_ok())
}

/// Returns the name in the error of a failed DNS lookup.
pub(crate) fn unresolved_name(line: &str) -> Option<String> {
    let line = line.to_lowercase();
    let name = TEXTS.before_unresolved.iter().find_map(|start| after(&line, start))?;
    Some(name.to_owned())
}

/// Returns the name or number that follows a text.
pub(crate) fn after<'l>(line: &'l str, start: &str) -> Option<&'l str> {
    let rest = line.split_once(start)?.1.trim_start_matches(['"', '\'', '\\']);
    let word = rest.split(|c| !is_host_character(c)).next()?.trim_end_matches('.');
    Some(word).filter(|word| !word.is_empty())
}

pub(crate) fn is_host_character(c: char) -> bool {
    c.is_ascii_alphanumeric() || "-._".contains(c)
}
