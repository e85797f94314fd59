//! Parsers for the values of flags.

use super::serve::{ControllerChoice, NetworkEntry};
use crate::config::DEFAULT_PORT;
use clap::{
    Arg, Command,
    builder::{PossibleValue, PossibleValuesParser, TypedValueParser},
};
use ipnet::IpNet;
use jiff::SignedDuration;
use opsdeck_controllers::Name;
use opsdeck_server::http::origin;
use std::{ffi::OsStr, net::IpAddr, time::Duration};

/// Parses one value of `--controllers`. Ignores spaces around the name, as the other lists do.
#[derive(Clone, Copy, Debug)]
pub(super) struct ControllerParser;

impl TypedValueParser for ControllerParser {
    type Value = ControllerChoice;

    fn parse_ref(&self, command: &Command, arg: Option<&Arg>, value: &OsStr) -> Result<Self::Value, clap::Error> {
        let value = value.to_str().map_or(value, |text| OsStr::new(text.trim()));
        let text = PossibleValuesParser::new(controller_values()).parse_ref(command, arg, value)?;
        Ok(match Name::ALL.into_iter().find(|name| name.as_str() == text) {
            Some(name) => ControllerChoice::Named(name),
            None if text == "all" => ControllerChoice::All,
            None => ControllerChoice::None,
        })
    }

    fn possible_values(&self) -> Option<Box<dyn Iterator<Item = PossibleValue> + '_>> {
        Some(Box::new(controller_values()))
    }
}

fn controller_values() -> impl Iterator<Item = PossibleValue> {
    let names = Name::ALL
        .into_iter()
        .filter_map(|name| Some(PossibleValue::new(name.as_str()).help(name.help()?)));
    names.chain(["all", "none"].map(PossibleValue::new))
}

/// Parses a port. A blank text stands for the default port.
pub(super) fn parse_port(text: &str) -> Result<u16, &'static str> {
    match text.trim() {
        "" => Ok(DEFAULT_PORT),
        port => port.parse().map_err(|_| "expected a port such as 8090"),
    }
}

/// Parses a duration such as `0`, `1m30s` or `1d`, or in ISO 8601.
pub(super) fn parse_duration(text: &str) -> Result<Duration, &'static str> {
    let duration = text.parse::<SignedDuration>().ok();
    duration
        .or_else(|| opsdeck_domain::formats::duration::parse_typed(text).ok())
        .and_then(|duration| duration.try_into().ok())
        .ok_or("expected a duration such as 3s")
}

pub(super) fn parse_soak_time(text: &str) -> Result<SignedDuration, &'static str> {
    match parse_duration(text)?.try_into() {
        Ok(time) if time <= SignedDuration::from_hours(24) => Ok(time),
        _ => Err("expected a duration of at most 24h"),
    }
}

pub(super) fn parse_proof_timeout(text: &str) -> Result<SignedDuration, &'static str> {
    let time = Some(parse_soak_time(text)?).filter(|time| !time.is_zero());
    time.ok_or("expected a duration above zero, such as 5m")
}

pub(super) fn parse_quiet_time(text: &str) -> Result<SignedDuration, &'static str> {
    let allowed = SignedDuration::from_secs(10)..=opsdeck_domain::postmortem::tracker::decision::MAX_QUIET_TIME;
    match parse_duration(text)?.try_into() {
        Ok(time) if allowed.contains(&time) => Ok(time),
        _ => Err("expected a duration from 10s to 14d"),
    }
}

/// Returns the path without a slash at the end.
pub(super) fn parse_base_path(text: &str) -> Result<String, &'static str> {
    let path = text.trim_end_matches('/');
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "-_.~".contains(c);
    let is_valid = |segment: &str| !matches!(segment, "" | "." | "..") && segment.chars().all(is_plain);
    let segments = path.strip_prefix('/').map(|path| path.split('/').all(is_valid));
    if path.is_empty() || segments == Some(true) {
        Ok(path.to_owned())
    } else {
        Err("expected a path such as /opsdeck")
    }
}

/// Returns the origin of the URL.
pub(super) fn parse_public_url(text: &str) -> Result<String, &'static str> {
    origin::origin_of_url(text).ok_or("expected a URL such as https://ops.example.com")
}

/// Parses a network or a single address.
pub(super) fn parse_network(text: &str) -> Result<NetworkEntry, &'static str> {
    let text = text.trim();
    if text.is_empty() {
        return Ok(None);
    }
    let address = text.parse::<IpAddr>().map(IpNet::from);
    text.parse()
        .or(address)
        .map(Some)
        .map_err(|_| "expected a network such as 10.0.0.0/8")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn duration_requires_a_unit() {
        assert_eq!(parse_duration("500ms"), Ok(Duration::from_millis(500)));
        assert_eq!(parse_duration("0"), Ok(Duration::ZERO));
        for text in ["soon", "5", "-1s"] {
            assert!(parse_duration(text).is_err(), "{text}");
        }
    }

    #[test]
    fn proof_times_have_limits() {
        assert_eq!(parse_soak_time("0"), Ok(SignedDuration::ZERO));
        assert!(parse_soak_time("25h").is_err());
        assert!(parse_proof_timeout("0").is_err());
        assert_eq!(parse_proof_timeout("1d"), Ok(SignedDuration::from_hours(24)));
    }

    #[test]
    fn base_path_is_normalized() {
        assert_eq!(parse_base_path("/ops/").unwrap(), "/ops");
        assert_eq!(parse_base_path("/").unwrap(), "");
        for text in ["ops", "/a//b", "/a?b", "/ä", "/..", "/a/./b"] {
            assert!(parse_base_path(text).is_err(), "{text}");
        }
    }

    #[test]
    fn trusted_proxy_is_network_or_address() {
        for text in ["10.0.0.0/8", " fd00::/8 ", "192.0.2.1"] {
            assert!(parse_network(text).is_ok(), "{text}");
        }
        for text in ["10.0.0.0/33", "proxy.example", "*"] {
            assert!(parse_network(text).is_err(), "{text}");
        }
    }
}
