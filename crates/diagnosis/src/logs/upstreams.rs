//! Reads from the access log of a proxy which server has got a request.
//!
//! A client chooses its path and its headers, so only fields outside of those are read.

use super::requests::haproxy_seconds;

/// The fields of Traefik, Envoy and nginx in JSON and logfmt.
const ADDRESS_FIELDS: [&str; 4] = ["ServiceAddr", "upstream_host", "upstream_addr", "upstream"];
/// The default format of Envoy has six quoted fields.
const ENVOY_QUOTES: usize = 12;
const MAX_LENGTH: usize = 253;

/// The server of a request. One of the two fields can be empty.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Upstream {
    /// The proxy's name for a group of servers, such as `shop-web-80`.
    pub name: String,
    /// An IP address or a host name, without the port.
    pub host: String,
}

impl Upstream {
    /// Returns None if the proxy has answered by itself, or if the line names no server.
    pub(crate) fn of(line: &str) -> Option<Self> {
        let line = line.trim_end();
        let (name, address) = ingress_nginx(line)
            .or_else(|| Some((haproxy(line)?, "")))
            .or_else(|| Some(("", traefik(line).or_else(|| envoy(line)).or_else(|| named_field(line))?)))?;
        let host = host_of(address);
        let is_valid = address != "-" && (1..=MAX_LENGTH).contains(&(name.len() + host.len()));
        is_valid.then(|| Self {
            name: name.into(),
            host: host.into(),
        })
    }
}

/// Reads `[$proxy_upstream_name] [$proxy_alternative_upstream_name] $upstream_addr`. The second
/// name is that of a canary.
fn ingress_nginx(line: &str) -> Option<(&str, &str)> {
    let (_, fields) = line.rsplit_once('"')?;
    let (name, rest) = fields.split_once('[')?.1.split_once("] [")?;
    let (canary, rest) = rest.split_once("] ")?;
    let name = if canary.is_empty() { name } else { canary };
    Some((name, rest.split([' ', ',']).next()?))
}

/// Reads `backend_name/server_name`, which precedes the timers.
fn haproxy(line: &str) -> Option<&str> {
    // The line ends with the request.
    let (head, _) = line.strip_suffix('"')?.split_once(['"', '{'])?;
    let mut pairs = head.split(' ').zip(head.split(' ').skip(1));
    let (server, _) = pairs.find(|(_, timers)| haproxy_seconds(timers).is_some())?;
    let (backend, server) = server.split_once('/')?;
    // `<NOSRV>` and `<STATS>` are no servers.
    (!server.starts_with('<')).then_some(backend)
}

/// Reads the end of the common format: `"<router name>" "<server URL>" <duration>ms`.
fn traefik(line: &str) -> Option<&str> {
    let (rest, duration) = line.strip_suffix("ms")?.rsplit_once("\" ")?;
    let (rest, url) = rest.rsplit_once("\" \"")?;
    let (rest, _router) = rest.rsplit_once(" \"")?;
    let is_number = |text: &str| text.parse::<u64>().is_ok();
    // Without the count of requests, the two quoted fields can be the client's headers.
    let (_, count) = rest.rsplit_once("\" ")?;
    (is_number(duration) && is_number(count) && url.contains("://")).then_some(url)
}

/// Reads `"%UPSTREAM_HOST%"`, with which the default format ends.
fn envoy(line: &str) -> Option<&str> {
    let (_, address) = line.strip_prefix('[')?.strip_suffix('"')?.rsplit_once('"')?;
    (line.matches('"').count() >= ENVOY_QUOTES && address.contains(':')).then_some(address)
}

fn named_field(line: &str) -> Option<&str> {
    ADDRESS_FIELDS.iter().find_map(|field| {
        line.match_indices(field).find_map(|(position, _)| {
            let (before, after) = (&line[..position], &line[position + field.len()..]);
            let value = if before.ends_with('"') {
                after.strip_prefix("\":")?.trim_start()
            } else if before.ends_with(' ') && is_outside_quotes(before) {
                after.strip_prefix('=')?
            } else {
                return None;
            };
            let address = value.strip_prefix('"').unwrap_or(value).split(['"', ' ', ',']).next()?;
            address.contains(':').then_some(address)
        })
    })
}

fn is_outside_quotes(before: &str) -> bool {
    (before.matches('"').count() - before.matches("\\\"").count()).is_multiple_of(2)
}

fn host_of(address: &str) -> &str {
    let rest = address.split_once("://").map_or(address, |(_, rest)| rest);
    let authority = rest.split('/').next().unwrap_or_default();
    let server = authority.rsplit('@').next().unwrap_or_default();
    let host = match server.strip_prefix('[') {
        Some(ipv6) => ipv6.split(']').next(),
        None => server.split(':').next(),
    };
    host.unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::Upstream;

    /// Each line has the name, the host, and a line of a log.
    const LINES: &str = r#"
shop-web-80 10.0.0.2 "GET / HTTP/1.1" 502 157 "-" "curl" 532 5.004 [shop-web-80] [] 10.0.0.2:80, 10.0.0.3:80 0, 0 5.002 502 c3f5
shop-new-80 fd00::2 "GET / HTTP/1.1" 200 157 "-" "curl" 532 5.004 [shop-web-80] [shop-new-80] [fd00::2]:80 19 5.002 200 c3f5
- - "GET / HTTP/1.1" 503 157 "-" "curl" 532 0.000 [shop-web-80] [] - - - - c3f5
- - "GET / HTTP/1.1" 500 157 "-" "[bank-api-80] [] 10.0.0.9:80 upstream=10.0.0.9:80"
shop_web_80 - 10.0.0.1:3331 [01/Jan/2026:12:00:00.655] in~ shop_web_80/srv001 10/0/30/69/109 504 275 - - sH-- 1/1/1/1/0 0/0 "GET / HTTP/1.1"
- - 10.0.0.1:3331 [01/Jan/2026:12:00:00.655] in shop_web_80/<NOSRV> 0/-1/-1/-1/0 503 275 - - SC-- 1/1/1/1/0 0/0 "GET / HTTP/1.1"
- 10.0.0.2 10.0.0.1 - - [01/Jan/2026:12:00:00 +0000] "GET / HTTP/1.1" 502 11 "-" "-" 7 "shop-web@kubernetes" "http://10.0.0.2:80" 3ms
- - 10.0.0.1 - - [01/Jan/2026:12:00:00 +0000] "GET / HTTP/1.1" 404 19 "-" "-" 7 "-" "-" 0ms
- - "GET / HTTP/1.1" 500 19 "-" "http://api.bank:80" 3ms
- web.shop {"DownstreamStatus":502,"RequestPath":"/","ServiceAddr":"web.shop:80"}
- 10.0.0.2 [2026-01-01T12:00:00.000Z] "GET / HTTP/1.1" 503 UF 0 91 2 - "-" "curl" "c3f5" "shop.example" "tcp://10.0.0.2:80"
- - [2026-01-01T12:00:00.000Z] "GET / HTTP/1.1" 503 UH 0 19 0 - "-" "curl" "c3f5" "10.0.0.9:80" "-"
- 10.96.0.2 "GET / HTTP/1.1" 502 157 rt=0.012 upstream=10.96.0.2:80
- - {"status":500,"agent":"\"upstream_host\":\"10.0.0.9:80\""}"#;

    #[test]
    fn default_formats_name_their_server() {
        for line in LINES.trim().lines() {
            let parts: Vec<_> = line.splitn(3, ' ').collect();
            let found = Upstream::of(parts[2]).map_or_else(Default::default, |it| [it.name, it.host]);
            let expected = [parts[0], parts[1]].map(|part| part.trim_start_matches('-'));
            assert_eq!(found, expected, "{line}");
        }
    }
}
