//! Reads the status and the duration of a request from a line of an access log.
//!
//! Plain text, logfmt and JSON are all read as a list of words, because the order of method, status
//! and duration is much the same in all of them.

use std::hash::{DefaultHasher, Hash as _, Hasher as _};

use opsdeck_api::stored_log::FailedRequest;

use super::{client_text, lines::without_colors, vocabulary::TEXTS};

pub(crate) const METHODS: &[&str] = &["GET", "POST", "PUT", "PATCH", "DELETE", "HEAD", "OPTIONS"];
const UNITS: &[(&str, f64)] = &[
    ("ms millis", 1e-3),
    ("µs us", 1e-6),
    ("ns", 1e-9),
    ("s sec seconds", 1.0),
];
/// The status with which nginx logs a client that has stopped waiting.
const CLIENT_CLOSED: u16 = 499;
/// A larger number is a time of day, or has another unit.
const MAX_SECONDS: f64 = 3600.0;
/// Caddy writes the status after the headers of the request.
const MAX_WORDS: usize = 300;
const MAX_ROUTE_SEGMENTS: usize = 4;

#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(crate) struct Request {
    pub status: Option<u16>,
    pub seconds: Option<f64>,
    /// The line names a request, but no response.
    pub is_arrival: bool,
    pub is_probe: bool,
    /// A hash of the method and the path, without identifiers and names of files.
    pub route: Option<u64>,
}

/// Returns whether a line of an access log has a failed request.
pub(crate) fn is_failed_request(line: &str) -> bool {
    Request::of(line).has_failed()
}

/// Returns whether the error of a client quotes a status with which a server fails.
pub(crate) fn names_failed_status(line: &str) -> bool {
    let words = line
        .split(is_separator)
        .map(|word| word.trim_matches(['`', ':', '.', '\\']));
    let words: Vec<&str> = words.filter(|word| !word.is_empty()).collect();
    (0..words.len()).any(|at| matches!(words[at], "500" | "502" | "503" | "504") && !has_unit(&words[at + 1..]))
}

/// Returns the method, the path and the status of a line with a failed request.
pub(super) fn failed_request(line: &str) -> Option<FailedRequest> {
    let request = Request::of(line);
    let status = request.status.filter(|_| request.has_failed())?;
    let line = without_colors(line);
    let words = line.split(|c: char| c.is_whitespace() || c == '"');
    // In logfmt, a name precedes the value.
    let values = words.map(|word| match word.split_once('=') {
        Some((name, value)) if !name.starts_with('/') => value,
        _ => word,
    });
    let values: Vec<_> = values.collect();
    let method = values.iter().position(|value| METHODS.contains(value))?;
    let mut nearest = values[method..].iter().chain(values[..method].iter().rev());
    Some(FailedRequest {
        method: values[method].to_owned(),
        path: (*nearest.find(|value| value.starts_with('/'))?).to_owned(),
        status,
    })
}

impl Request {
    /// Returns no status for probes, and for lines that are not about a served request.
    pub(crate) fn of(line: &str) -> Self {
        let line = without_colors(line);
        let trusted = client_text::remove(&line);
        let words = trusted.split(' ').map(|word| word.trim_matches([':', '\\']));
        let words: Vec<&str> = words.filter(|word| !word.is_empty()).take(MAX_WORDS).collect();
        let is_probe = line.contains("kube-probe/") || words.iter().any(|word| is_probe(word));
        if is_probe || TEXTS.outgoing.occur_in(&line) {
            return Self {
                is_probe,
                ..Self::default()
            };
        }
        let position = status_position(&words, line.contains(" | "));
        let status = position.map_or_else(|| grpc_status(&words), |position| parse_status(words[position]));
        let status = status.or_else(|| has_no_response(&words).then_some(CLIENT_CLOSED));
        let unnamed = || {
            let (before, rest) = (&words[..position?], &words[position? + 1..]);
            let is_envoy = line.starts_with('[') && before.first()?.ends_with('Z');
            envoy_seconds(rest)
                .filter(|_| is_envoy)
                .or_else(|| (0..rest.len()).find_map(|position| with_unit(&rest[position..])))
                .or_else(|| rest.iter().find_map(|word| nginx_seconds(word)))
        };
        // Background work and WebSockets can take any time.
        let is_timed = status.map_or_else(|| words.contains(&"statement"), |status| status != 101);
        let timers = position.and_then(|position| haproxy_seconds(words[..position].last()?));
        let seconds = is_timed
            .then(|| timers.or_else(|| named_duration(&words)).or_else(unnamed))
            .flatten();
        let seconds = seconds.filter(|seconds| (0.0..=MAX_SECONDS).contains(seconds));
        let is_arrival = words.iter().any(|word| METHODS.contains(word))
            && words.iter().any(|word| word.starts_with('/'))
            && words.iter().all(|word| parse_status(word).is_none());
        Self {
            status,
            seconds,
            is_arrival,
            is_probe,
            route: status.and_then(|_| route(&words)),
        }
    }

    pub(crate) fn has_succeeded(self) -> bool {
        self.status.is_some_and(|status| status < 400)
    }

    pub(crate) fn has_failed(self) -> bool {
        self.status.is_some_and(|status| status >= CLIENT_CLOSED)
    }

    /// Returns whether the client has stopped waiting. A server that hangs logs nothing else, so
    /// such a request has also failed.
    pub(crate) fn is_aborted(self) -> bool {
        self.status == Some(CLIENT_CLOSED)
    }

    /// Returns whether a proxy has got no response from its server.
    pub(crate) fn is_gateway_error(self) -> bool {
        matches!(self.status, Some(502..=504))
    }

    pub(crate) fn is_rejected(self) -> bool {
        (self.status).is_some_and(|status| (400..CLIENT_CLOSED).contains(&status))
    }
}

pub(crate) fn is_separator(c: char) -> bool {
    c.is_whitespace()
        || matches!(
            c,
            '"' | '\'' | '=' | ',' | ';' | '|' | '(' | ')' | '[' | ']' | '{' | '}'
        )
}

/// Recognizes the placeholders that Envoy, morgan and others write in place of a status.
fn has_no_response(words: &[&str]) -> bool {
    let method = words.iter().position(|word| METHODS.contains(word));
    matches!(
        method.and_then(|method| words.get(method + 2..)),
        Some(
            ["HTTP/", "0" | "000", ..]
                | ["HTTP/", "-", "-", ..]
                | ["-", "-", "ms", ..]
                | ["-", "-", "-", "-", "ms", ..]
        )
    )
}

fn route(words: &[&str]) -> Option<u64> {
    let path = words.iter().find(|word| word.starts_with('/'))?.split('?').next()?;
    let mut hasher = DefaultHasher::new();
    words.iter().find(|word| METHODS.contains(word)).hash(&mut hasher);
    for segment in path.split('/').skip(1).take(MAX_ROUTE_SEGMENTS) {
        let is_version = segment.strip_prefix('v').is_some_and(|rest| rest.parse::<u8>().is_ok());
        let is_name = is_version || !segment.contains(|c: char| c.is_ascii_digit() || c == '.');
        is_name.then_some(segment).hash(&mut hasher);
    }
    Some(hasher.finish())
}

fn is_listed(list: &str, word: &str) -> bool {
    list.split(' ').any(|listed| listed == word)
}

fn is_probe(word: &str) -> bool {
    let last_part = || word.split('?').next()?.trim_end_matches('/').rsplit('/').next();
    let is_path = word.starts_with('/') || word.starts_with("http://");
    is_path && last_part().is_some_and(|part| TEXTS.probe_paths.include(part))
}

fn status_position(words: &[&str], is_table: bool) -> Option<usize> {
    // "failed after 250 ms" has no status.
    let is_status = |position: &usize| parse_status(words[*position]).is_some() && !has_unit(&words[position + 1..]);
    // Clients log whole URLs, and often only their failures.
    let is_served = words
        .iter()
        .any(|word| word.starts_with('/') || word.starts_with("HTTP/") || matches!(*word, "res" | "path" | "route"));
    let is_named = |position: &usize| {
        let (name, next) = (words[position - 1], words.get(position + 1));
        // A client writes its query, so a field of it must not count as the status.
        let is_field =
            !name.contains(['?', '&', '/']) && TEXTS.status_fields.iter().any(|field| ends_with(name, field));
        let is_field = is_field || (name == "code" && words.iter().any(|word| METHODS.contains(word)));
        let is_rails = name == "Completed" && next.is_some_and(|next| next.starts_with(char::is_uppercase));
        is_rails || (is_served && (is_field || haproxy_seconds(name).is_some()))
    };
    let follows_request = |position: &usize| words[position - 1] == "HTTP/";
    let named = (1..words.len())
        .filter(is_status)
        .find(|it| follows_request(it) || is_named(it));
    named.or_else(|| {
        let method = words.iter().position(|word| is_served && METHODS.contains(word))?;
        let protocol = (method..words.len()).find(|position| words[*position].starts_with("HTTP/"));
        let first = protocol.map_or(method + 2, |position| position + 1);
        let following = (first..words.len()).filter(|position| words[*position] != "-");
        let following = following.take(3).find(is_status).filter(|_| !has_no_response(words));
        // Gin and Fiber print the status in a column before the method.
        following.or_else(|| (0..method).rev().filter(|_| is_table).find(is_status))
    })
}

/// Returns whether the words after a number begin with its unit, and not with a field like `ms=5`.
fn has_unit(following: &[&str]) -> bool {
    let is_field = following.get(1).is_some_and(|value| value.parse::<f64>().is_ok());
    !is_field
        && following
            .first()
            .is_some_and(|word| scale_of(word.trim_end_matches('.')).is_some())
}

/// Reads `grpc.code=Unavailable` of a server as the status 500.
fn grpc_status(words: &[&str]) -> Option<u16> {
    let code = words.windows(2).find(|pair| pair[0] == "grpc.code")?[1];
    (!words.contains(&"client")).then(|| if TEXTS.grpc_failures.include(code) { 500 } else { 200 })
}

fn parse_status(word: &str) -> Option<u16> {
    let status = (word.len() == 3).then(|| word.parse().ok())??;
    (100..600).contains(&status).then_some(status)
}

/// Reads `took 5ms`, `"duration_ms": 5` and `request_time=0.005`.
fn named_duration(words: &[&str]) -> Option<f64> {
    (1..words.len()).find_map(|position| {
        let (name, value) = (words[position - 1], words[position]);
        if !value.starts_with(|c: char| c.is_ascii_digit()) || name.contains(['?', '&', '/']) {
            return None;
        }
        let name = name.to_ascii_lowercase();
        let is_duration = is_listed("ms rt", &name) || name.ends_with("_ms") || TEXTS.duration_fields.occur_in(&name);
        if !is_duration || name.contains("timeout") {
            return None;
        }
        let in_name = name.rsplit('_').next().and_then(scale_of);
        let scale = in_name.unwrap_or(match value.split_once('.').map(|(_, fraction)| fraction.len()) {
            _ if name.ends_with("ms") => 1e-3,
            // nginx, zap and Caddy write seconds. Lograge, zerolog and morgan write milliseconds.
            Some(3 | 7..) if !is_listed("responsetime response_time", &name) => 1.0,
            // Traefik, slog and Echo write nanoseconds.
            None if value.len() > 5 || words.contains(&"DownstreamStatus") => 1e-9,
            _ => 1e-3,
        });
        with_unit(&words[position..]).or_else(|| Some(value.parse::<f64>().ok()? * scale))
    })
}

/// Reads `5ms` and `5 ms` at the start of `words`.
fn with_unit(words: &[&str]) -> Option<f64> {
    let word = words.first()?.trim_end_matches('.');
    let unit = word.trim_start_matches(|c: char| c.is_ascii_digit() || c == '.');
    let number: f64 = word.strip_suffix(unit)?.parse().ok()?;
    let unit = if unit.is_empty() { words.get(1)? } else { unit };
    Some(number * scale_of(unit)?)
}

pub(crate) fn scale_of(unit: &str) -> Option<f64> {
    Some(UNITS.iter().find(|(names, _)| is_listed(names, unit))?.1)
}

/// Reads the total of the five timers of HAProxy, such as `10/0/30/69/109`.
pub(super) fn haproxy_seconds(word: &str) -> Option<f64> {
    let total = word
        .splitn(5, '/')
        .nth(4)
        .filter(|_| !word.contains(char::is_alphabetic) && !word.starts_with('/'))?;
    Some(total.parse::<f64>().ok()? / 1000.0)
}

/// Reads the milliseconds that follow the received and the sent bytes in the log of Envoy.
fn envoy_seconds(words: &[&str]) -> Option<f64> {
    let mut numbers = words.iter().filter_map(|word| word.parse::<u32>().ok());
    Some(f64::from(numbers.nth(2)?) / 1000.0)
}

/// Reads `$request_time` of nginx, which has three decimal places and no unit.
fn nginx_seconds(word: &str) -> Option<f64> {
    let (_, fraction) = word.split_once('.')?;
    (fraction.len() == 3).then(|| word.parse().ok())?
}

fn ends_with(text: &str, end: &str) -> bool {
    let start = text.len().checked_sub(end.len());
    start.is_some_and(|start| text.as_bytes()[start..].eq_ignore_ascii_case(end.as_bytes()))
}

#[cfg(test)]
mod tests {
    use super::Request;

    /// Each line has the status, the milliseconds, and a line of a log.
    const LINES: &str = r#"
502 - 10.0.0.1 - - [01/Jan/2026:12:00:00 +0000] "POST /orders HTTP/1.1" 502 157 "-" "curl/8.5"
502 5004 "POST / HTTP/1.1" 502 157 "-" "curl/8.5" 532 5.004 [shop-web-80] [] 10.0.0.2:80 19 5.002 502 c3f5
502 12 "POST / HTTP/1.1" 502 157 rt=0.012 urt=0.011
200 - "GET /a?status=500&took=9 HTTP/1.1" 200 1
200 - 10.0.0.1 - - [01/Jan/2026:12:00:00 +0000] "GET / HTTP/1.1" 200 1 "9.000" "curl status=503 took 9s"
200 - 10.0.0.1 - status=503 took 9s [01/Jan/2026:12:00:00 +0000] "GET / HTTP/1.1" 200 1 "-" "-"
200 - "GET /a;status=503,took=9s"503" HTTP/1.1" 200 1
400 - "GET / HTTP/1.1 503 9s" 400 1
200 2 GET /1/2/3/9000 200 2ms
200 2 GET /a;status=503;took=9s 200 2ms
200 - method=GET path=/a ua=status=503 note="é\" status=503" status=200 referer="9s"
200 2 {"req":{"url":"/","headers":{"a":"}","status":"503","took":["9s"]}},"user":7,"status":"200","took":"2 ms"}
200 - ua:a status=503 took 9s~req:GET / HTTP/1.1~status:200
502 - {"message": "\"GET / HTTP/1.1\" 502 1 \"status=200 9s\""}
499 - GET /cart - - ms - -
499 - [2026-01-01T12:00:00.000Z] "GET /a HTTP/1.1" 0 DC 200 0 3000 - "-"
- - Request starting HTTP/1.1 GET http://web/a - - -
101 - "GET /socket HTTP/1.1" 101 1 90.000
200 12 ^[0mGET /cart ^[32m200^[0m 12.2 ms - 15^[0m
503 1500 POST /orders -> 503 (1.5s)
500 31 [GIN] 12:00:00 | 500 | 31ms | 10.0.0.1 | GET "/a"
503 43 [2026-01-01T12:00:00.000Z] "GET /a HTTP/1.1" 503 UC via_upstream - "-" 0 178 43 42 "-" inbound|80||
- - [2026-01-01T12:00:00.000Z] "GET /a HTTP/1.1" 503 UC via_upstream - "-" 0 178 43 42 "-" outbound|80||a
504 109 10.0.0.1:3331 [01/Jan/2026:12:00:00.655] in web/a 10/0/30/69/109 504 275 - - sH-- 1/1/1/1/0 0/0 "GET / HTTP/1.1"
500 12 Completed 500 Internal Server Error in 12ms (ActiveRecord: 1.0ms)
200 58 method=GET path=/a format=html controller=Carts action=show status=200 duration=58.33 view=40.43
500 12 Request finished HTTP/1.1 GET http://web/a - - - 500 - text/plain 12.3456ms
404 0 {"DownstreamStatus":404,"Duration":28906,"RequestMethod":"GET","RequestPath":"/"}
200 123 {"request":{"method":"GET","uri":"/"},"duration":0.123456789,"size":42,"status":200}
201 7 {"path":"/a","status":201,"duration_ms":7.4}
404 9 {"res":{"statusCode":404},"responseTime":9}
200 2000 level=info method=GET path=/a status=200 elapsed=2s
402 60 time:2026-01-01T12:00:00+00:00~req:POST /a HTTP/1.1~status:402~reqtime:0.060
500 6 method=POST path=/a code=500 took=0.006s
500 3 msg="finished call" grpc.code=Unavailable grpc.time_ms=3.1
- 5001 LOG:  duration: 5001.2 ms  statement: SELECT 1
- - "GET /healthz?full=1 HTTP/1.1" 200 2
- - "GET / HTTP/1.1" 200 2 "-" "kube-probe/1.31"
- - ERROR POST /orders failed after 250 ms
- - INFO GET /items took 512 ms
500 7 path=/a status=500 ms=7
- - Completed 500 items, took 5s
- - WARN export failed method=POST url=https://example.com/v1 status=503 duration=5ms
- - [error] 7#7: *101 connect() failed (111: Connection refused), request: "GET / HTTP/1.1", host: "a""#;

    #[test]
    fn route_ignores_identifiers_and_queries() {
        let route = |request: &str| Request::of(&format!("\"{request} HTTP/1.1\" 200 1")).route.unwrap();
        assert_eq!(route("GET /v1/items/17?full=1"), route("GET /v1/items/a4f"));
        assert_eq!(route("GET /static/app.abc.js"), route("GET /static/app.def.js"));
        for other in ["GET /v2/items/17", "GET /v1/carts/17", "PUT /v1/items/17"] {
            assert_ne!(route("GET /v1/items/17"), route(other), "{other}");
        }
    }

    #[test]
    fn common_formats_are_read() {
        for line in LINES.replace('^', "\x1b").replace('~', "\t").trim().lines() {
            let parts: Vec<_> = line.splitn(3, ' ').collect();
            let Request { status, seconds, .. } = Request::of(parts[2]);
            let millis = seconds.map(|seconds| (seconds * 1000.0).round() as i64);
            assert_eq!(
                (status, millis),
                (parts[0].parse().ok(), parts[1].parse().ok()),
                "{line}"
            );
        }
    }
}
