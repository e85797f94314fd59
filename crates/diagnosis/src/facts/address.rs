//! Network addresses in the configuration of workloads.

use std::{net::IpAddr, num::NonZeroU16};

/// Ends of the names of variables that contain a host.
const HOST_VARIABLES: &[&str] = &["_HOST", "_ADDR", "_ADDRESS", "PGHOST"];
/// Words in front of such an end if the value is no server: `MAIL_FROM_ADDRESS`.
const OTHER_QUALIFIERS: &[&str] = &["REUSE", "VIRTUAL", "MAC", "FROM", "SENDER", "REPLY"];
/// Words in the names of variables with an image, or with an address of the container itself.
const OTHER_VARIABLES: &[&str] = &["IMAGE", "IMAGES", "LISTEN", "LISTENERS", "BIND"];
/// Last words of the names of variables whose values only look like `host:port`.
const OTHER_ENDS: &[&str] = &["USER", "OWNER", "VERSION", "TAG", "TAGS", "LABEL", "LABELS", "SELECTOR"];
/// Values that choose a behavior instead of naming a host.
const KEYWORDS: &[&str] = &[
    "true", "false", "yes", "no", "on", "off", "enabled", "disabled", "none", "null", "auto", "all", "any", "default",
];
/// Schemes of URLs with a bucket, a file or an image in the place of the host.
const OTHER_SCHEMES: &[&str] = &["s3", "s3a", "gs", "file", "unix", "sqlite", "docker", "oci"];
/// The last words of keys in the connection strings of libpq and ADO.NET, such as `Data Source`.
const SERVER_KEYS: &[&str] = &["host", "server", "source"];
const DATABASE_KEYS: &[&str] = &["catalog", "database", "dbname"];
/// A smaller number after a word is a version or an amount, as in `postgres:16`.
const MIN_BARE_PORT: u16 = 25;
/// Words in the names of ports that Services rarely use.
const AUXILIARY_WORDS: &[&str] = &[
    "metric",
    "health",
    "admin",
    "debug",
    "prom",
    "probe",
    "pprof",
    "dt_socket",
];

/// A host with an optional port.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct NetworkAddress<'a> {
    pub host: &'a str,
    pub port: Option<u16>,
}

/// Finds the addresses in a text such as `redis:6379` or `http://cart:8080/api,http://search:80`.
///
/// A host without a port counts only in a URL, because any word could be a host.
pub(crate) fn addresses(text: &str) -> impl Iterator<Item = NetworkAddress<'_>> {
    parse(text, false)
}

/// Finds the addresses in the value of a variable such as `REDIS_HOST`.
pub(crate) fn variable_addresses<'a>(name: &str, value: &'a str) -> impl Iterator<Item = NetworkAddress<'a>> + use<'a> {
    // .NET and others have names such as `Broker__Host`.
    let name = &name.to_ascii_uppercase();
    let last_word = |name: &str, words: &[&str]| name.rsplit('_').next().is_some_and(|word| words.contains(&word));
    let start = HOST_VARIABLES.iter().find_map(|end| name.strip_suffix(end));
    let is_other = name.split('_').any(|word| OTHER_VARIABLES.contains(&word))
        || last_word(name, OTHER_ENDS)
        || start.is_some_and(|start| last_word(start, OTHER_QUALIFIERS));
    // The words of a sentence are no hosts, and neither is the domain of an email address.
    let is_host_variable = start.is_some() && !value.contains([' ', '@']);
    parse(if is_other { "" } else { value }, is_host_variable)
}

fn parse(text: &str, is_host_variable: bool) -> impl Iterator<Item = NetworkAddress<'_>> {
    let parts = text.split([',', ' ', ';']);
    // Other lists have the keys of a host, too: `server=y` starts a debugger.
    // A password in quotes can contain anything.
    let names_database =
        !text.contains(['"', '\'']) && parts.clone().any(|part| value_of(part, DATABASE_KEYS).is_some());
    parts.filter_map(move |part| {
        let server = if names_database {
            value_of(part, SERVER_KEYS)
        } else {
            None
        };
        let part = server.map_or(part, |it| it.trim_start_matches("tcp:"));
        let url = part.split_once("://");
        if url.is_some_and(|(scheme, _)| OTHER_SCHEMES.contains(&scheme)) {
            return None;
        }
        let authority = url.map_or(part, |(_, rest)| rest).split(['/', '?']).next()?;
        let authority = authority.rsplit('@').next()?;
        // Go's driver for MySQL takes `app@tcp(db:3306)/shop`.
        let wrapped = authority.strip_prefix("tcp(").and_then(|it| it.strip_suffix(')'));
        let authority = wrapped.unwrap_or(authority);
        // IBM MQ has the port in parentheses: `mq.shop(1414)`.
        let in_parentheses = authority.strip_suffix(')').and_then(|it| it.split_once('('));
        let (host, port) = match authority.split_once(':').or(in_parentheses) {
            Some((host, port)) => (host, Some(port.parse().ok()?)),
            None => (authority, None),
        };
        let is_host = host.starts_with(|c: char| c.is_ascii_lowercase())
            && host
                .chars()
                .all(|c| c.is_ascii_lowercase() || c.is_ascii_digit() || "-.".contains(c));
        let is_address = url.is_some()
            || server.or(wrapped).is_some()
            || is_host_variable
            || host.ends_with(".svc.cluster.local")
            || port.is_some_and(|port| port >= MIN_BARE_PORT);
        (is_host && is_address && !KEYWORDS.contains(&host)).then_some(NetworkAddress { host, port })
    })
}

/// Returns the value of `key=value` if it has one of the keys, in any case.
fn value_of<'a>(pair: &'a str, keys: &[&str]) -> Option<&'a str> {
    let (key, value) = pair.split_once('=')?;
    keys.iter().any(|it| key.eq_ignore_ascii_case(it)).then_some(value)
}

impl<'a> NetworkAddress<'a> {
    /// Returns the name and namespace of the Service that the host can stand for.
    ///
    /// `example.com` looks like a Service in the namespace com.
    pub(crate) fn service<'n>(&self, own_namespace: &'n str) -> Option<(&'a str, &'n str)>
    where
        'a: 'n,
    {
        let labels: Vec<&'a str> = self.host.trim_end_matches('.').split('.').collect();
        match *labels.as_slice() {
            ["localhost"] => None,
            // The DNS search path completes single names with the namespace of the pod.
            [name] => Some((name, own_namespace)),
            [name, namespace] | [name, namespace, "svc", ..] | [_, name, namespace, "svc", ..] => {
                Some((name, namespace))
            }
            _ => None,
        }
    }
}

/// An address on which a server accepts connections.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct ListenAddress {
    pub port: i32,
    pub is_loopback: bool,
}

impl ListenAddress {
    /// Parses `8080`, `:8080`, `0.0.0.0:8080` and `http://[::]:8080/`.
    pub(crate) fn parse(text: &str) -> Option<Self> {
        let authority = text.rsplit("://").next()?.split('/').next()?;
        let (host, port) = authority.rsplit_once(':').unwrap_or(("", authority));
        let is_loopback = match host.trim_matches(['[', ']']) {
            // Many applications print localhost, whatever their address is.
            "" | "*" | "+" | "localhost" => false,
            host => host.parse::<IpAddr>().ok()?.is_loopback(),
        };
        let port = port.parse::<NonZeroU16>().ok()?.get().into();
        Some(Self { port, is_loopback })
    }
}

/// Returns whether a text is about a port for metrics, health checks or debugging.
pub(crate) fn is_auxiliary(text: &str) -> bool {
    let text = text.to_lowercase();
    AUXILIARY_WORDS.iter().any(|word| text.contains(word))
}

/// Returns whether a text contains a number that is not part of a longer one.
pub(crate) fn has_number(text: &str, number: i32) -> bool {
    let mut numbers = text.split(|c: char| !c.is_ascii_digit());
    numbers.any(|digits| !digits.starts_with('0') && digits.parse() == Ok(number))
}

/// Returns whether one name is a misspelling of the other, or has an additional prefix or suffix.
pub(crate) fn is_similar(left: &str, right: &str) -> bool {
    let (short, long) = if left.len() <= right.len() {
        (left, right)
    } else {
        (right, left)
    };
    if short.len() < 4 {
        return false;
    }
    let is_part = long
        .strip_prefix(short)
        .or(long.strip_suffix(short))
        .is_some_and(|rest| rest.len() <= 4 || rest.starts_with('-') || rest.ends_with('-'));
    // In short names, one letter makes another word: `mail` and `main`.
    is_part || strsim::osa_distance(short, long) <= short.len() / 5
}

#[cfg(test)]
mod tests {
    use super::*;

    fn hosts<'a>(variable: &str, value: &'a str) -> Vec<(&'a str, Option<u16>)> {
        variable_addresses(variable, value)
            .map(|address| (address.host, address.port))
            .collect()
    }

    #[test]
    fn addresses_are_found_in_values() {
        assert_eq!(hosts("REDIS", "redis:6379"), [("redis", Some(6379))]);
        assert_eq!(
            hosts("BACKENDS", "http://cart/api,http://search:80"),
            [("cart", None), ("search", Some(80))]
        );
        assert_eq!(
            hosts("DATABASE", "postgres://user:pw@db.shop.svc:5432/app"),
            [("db.shop.svc", Some(5432))]
        );
        assert_eq!(hosts("DB_HOST", "postgres"), [("postgres", None)]);
        assert_eq!(hosts("CONNAME", "mq.shop(1414)"), [("mq.shop", Some(1414))]);
        let full_name = "db.shop.svc.cluster.local";
        assert_eq!(hosts("PRIMARY", full_name), [(full_name, None)]);
        assert_eq!(hosts("Broker__Host", "nats"), [("nats", None)]);
        assert_eq!(hosts("PGHOST", "postgres"), [("postgres", None)]);
    }

    #[test]
    fn connection_strings_name_their_server() {
        for value in [
            "host=db.shop user=app dbname=orders",
            "Server=db.shop;Port=3306;Database=orders",
            "Data Source=tcp:db.shop,1433;Initial Catalog=orders",
            "app:secret@tcp(db.shop)/orders?parseTime=true",
        ] {
            assert_eq!(hosts("DSN", value), [("db.shop", None)], "{value}");
        }
    }

    #[test]
    fn other_values_have_no_address() {
        for (variable, value) in [
            ("MODE", "production"),
            ("LISTEN", "10.0.0.1:80"),
            ("LISTEN", ":8080"),
            ("START", "12:30"),
            ("REDIS_IMAGE", "redis:7"),
            ("BACKUP", "s3://backup/daily"),
            ("DB_HOST", ""),
            ("DSN", "Database=orders;Password='a;host=b.c;d'"),
            ("JAVA_OPTS", "-agentlib:jdwp=transport=dt_socket,server=y"),
            ("DSN", "Data Source=orders.db"),
            ("PGHOST", "/var/run/postgresql"),
        ] {
            assert_eq!(hosts(variable, value), [], "{variable}={value}");
        }
    }

    #[test]
    fn hosts_are_mapped_to_services() {
        for (host, expected) in [
            ("cart", Some(("cart", "shop"))),
            ("cart.other", Some(("cart", "other"))),
            ("cart.other.svc.cluster.local", Some(("cart", "other"))),
            ("mysql-0.mysql.other.svc.cluster.local.", Some(("mysql", "other"))),
            ("www.example.com", None),
            ("localhost", None),
        ] {
            assert_eq!(NetworkAddress { host, port: None }.service("shop"), expected, "{host}");
        }
    }

    #[test]
    fn typing_errors_are_similar() {
        for (left, right, expected) in [
            ("cartservice", "cartservices", true),
            ("checkout", "chekcout", true),
            ("cartservice", "cart_service", true),
            ("payment", "payment-wrong", true),
            ("currencyservice", "currencyservice-v1", true),
            ("cart", "search", false),
            ("mail", "main", false),
            ("user", "order", false),
            ("a", "ab", false),
        ] {
            assert_eq!(is_similar(left, right), expected, "{left} {right}");
        }
    }
}
