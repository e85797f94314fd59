//! These tests send nothing.

use super::*;
use opsdeck_channels::InvalidSettings;

/// Reads settings of the form `key=value|key=value`.
fn channel(kind: &str, settings: &str) -> Result<Channel, InvalidSettings> {
    let entries = settings.split('|').filter_map(|entry| entry.split_once('='));
    Channel::new(
        &kind.into(),
        &entries.map(|(key, value)| (key.into(), value.into())).collect(),
    )
}

#[test]
fn errors_name_the_key_not_the_value() {
    for (kind, settings, expected) in [
        ("sms", "", "type must be one of slack, pagerduty"),
        ("slack", "", "webhook_url is missing. Set it, or bot_token and channel"),
        ("slack", "bot_token=hush", "channel is missing"),
        ("slack", "webhookUrl=hush", "Did you mean webhook_url?"),
        ("slack", "token=hush", "Did you mean bot_token?"),
        ("teams", "webhook_url= ", "webhook_url is missing"),
        ("teams", "https://a.test/hush=", "webhook_url is missing"),
        ("webhook", "url=https://a.test|secert=hush", "Did you mean secret?"),
        ("teams", "webhook_url=a.test/hush", "webhook_url must be a URL"),
        ("teams", "webhook_url=ftp://a.test/hush", "webhook_url must be a URL"),
        (
            "teams",
            "webhook_url=https://a.test/hush hush",
            "webhook_url must be a URL",
        ),
        (
            "teams",
            "webhook_url=https://a.test:99999/hush",
            "webhook_url has an invalid host or port",
        ),
        (
            "pagerduty",
            "routing_key=hush|group_pages=hush",
            "group_pages must be true or false",
        ),
        (
            "pagerduty",
            "routing_key=hush|groupPages=false",
            "Did you mean group_pages?",
        ),
        ("pagerduty", "routingkey=hush", "Did you mean routing_key?"),
        (
            "pagerduty",
            "routing_key=hush|url=https://a.test/hush",
            "url is ambiguous. Set base_url",
        ),
        (
            "pagerduty",
            "routing_key=hush|base_url=https://a.test?hush",
            "base_url must have no query",
        ),
        (
            "pagerduty",
            "routing_key=hush|dedup_prefix=hush/1",
            "dedup_prefix must have",
        ),
        ("opsgenie", "api_key=hush\nhush", "api_key must have no line break"),
        ("opsgenie", "api_key=hush|responders=hush", "responders must be JSON"),
        (
            "opsgenie",
            &format!("api_key=hush|tags={}", "hush,".repeat(21)),
            "tags must have",
        ),
        ("email", "smtp_hots=hush", "Did you mean smtp_host?"),
        ("webhook", "url=https://a.test|method=hush", "method must be POST"),
        (
            "webhook",
            "url=https://a.test|secret=whsec_hush!",
            "secret must continue with base64",
        ),
        (
            "webhook",
            r#"url=https://a.test|headers="hush""#,
            "headers must be JSON",
        ),
        (
            "webhook",
            r#"url=https://a.test|headers={"hush hush": ""}"#,
            "invalid header name",
        ),
        (
            "webhook",
            r#"url=https://a.test|headers={"A": "hush\r\nB: c"}"#,
            "no line break",
        ),
        (
            "webhook",
            r#"url=https://a.test|headers={"Host": "hush"}"#,
            "headers must not set host",
        ),
    ] {
        let error = channel(kind, settings).unwrap_err().0;
        assert!(
            error.contains(expected) && !error.contains("hush"),
            "{settings}: {error}"
        );
    }
}

#[test]
fn settings_select_the_destination() {
    for (kind, settings, expected) in [
        ("slack", "bot_token=a|channel=b", "slack.com"),
        ("slack", "webhook_url=https://a.test/b\n|channel=c|username=d", "a.test"),
        ("pagerduty", "routing_key=a", "events.pagerduty.com"),
        ("opsgenie", "api_key=a", "api.opsgenie.com"),
        ("webhook", "url=http://user:password@a.test:8080?b", "a.test"),
        // A Secret that several channels share.
        ("teams", "webhook_url=https://a.test|routing_key=b|ca.crt=c", "a.test"),
        ("slack", "webhook_url=https://a.test|token=b|mention=c", "a.test"),
    ] {
        assert_eq!(channel(kind, settings).unwrap().destination(), expected);
    }
}

#[test]
fn retired_address_of_opsgenie_warns() {
    for (settings, is_retired) in [
        ("api_key=a", true),
        ("api_key=a|base_url=https://api.eu.opsgenie.com", true),
        (
            "api_key=a|base_url=https://api.atlassian.com/jsm/ops/integration",
            false,
        ),
    ] {
        let warning = channel("opsgenie", settings).unwrap().warning();
        assert_eq!(warning.is_some_and(|text| text.contains("5 April 2027")), is_retired);
    }
}
