//! Keeps the entries of a Secret from a receiver that the author of a policy has chosen.

use crate::{
    InvalidSettings, keys_of,
    settings::{Settings, invalid},
};
use http::Uri;
use opsdeck_resources::{ChannelType, StringMap};

/// This key of a webhook signs its requests, and is not sent.
const SIGNING_KEY: &str = "secret";

/// Fails if the channel would send an entry of its Secret to an address from its `config`, other
/// than the API of its vendor.
pub(crate) fn check_destination(
    kind: &ChannelType,
    config: &StringMap,
    secret: &StringMap,
) -> Result<(), InvalidSettings> {
    let (addresses, vendor_hosts): (&[&str], &[&str]) = match kind {
        ChannelType::Slack => (
            &["webhook_url", "base_url", "api_url", "url"],
            &["slack.com", "slack-gov.com"],
        ),
        ChannelType::Pagerduty => (
            &["base_url", "api_url", "url"],
            &["events.pagerduty.com", "events.eu.pagerduty.com"],
        ),
        ChannelType::Opsgenie => (
            &["base_url", "api_url", "url"],
            &["api.opsgenie.com", "api.eu.opsgenie.com", "api.atlassian.com"],
        ),
        ChannelType::Email => (&["smtp_host", "oauth_token_url"], &[]),
        _ => (&["webhook_url", "url"], &[]),
    };
    let is_sent = |key: &&str| *key != SIGNING_KEY && Settings(secret).optional(key).is_some();
    if !keys_of(kind).iter().any(is_sent) {
        return Ok(());
    }
    let is_of_vendor =
        |url: Uri| url.scheme_str() == Some("https") && url.host().is_some_and(|host| vendor_hosts.contains(&host));
    let is_foreign = |key: &&&str| {
        let address = Settings(config).optional(key).filter(|_| !secret.contains_key(**key));
        address.is_some_and(|address| !address.parse().is_ok_and(is_of_vendor))
    };
    addresses.iter().find(is_foreign).map_or(Ok(()), |key| {
        Err(invalid(
            key,
            "must be an entry of the Secret, because credentials go only to an address from their own Secret. Move it \
             there from the config",
        ))
    })
}

#[cfg(test)]
mod tests {
    use crate::Channel;
    use opsdeck_resources::StringMap;

    /// Returns the host of the receiver, or the error. Settings are written as `key=value`.
    fn destination(kind: &str, config: &str, secret: &str) -> String {
        let settings = |text: &str| -> StringMap {
            let pairs = text.split(' ').filter_map(|pair| pair.split_once('='));
            pairs.map(|(key, value)| (key.into(), value.into())).collect()
        };
        let channel = Channel::with_secret(&kind.into(), &settings(config), settings(secret));
        channel.map_or_else(|error| error.to_string(), |channel| channel.destination())
    }

    #[test]
    fn config_cannot_redirect_credential() {
        for (kind, config, secret) in [
            ("opsgenie", "base_url=https://own.test", "api_key=k"),
            (
                "opsgenie",
                "base_url=https://own.test",
                "api_key=k api_url=https://relay.test",
            ),
            ("opsgenie", "api_url=https://api.opsgenie.com.own.test", "api_key=k"),
            ("opsgenie", "base_url=https://api.opsgenie.com@own.test", "api_key=k"),
            ("opsgenie", "base_url=http://api.opsgenie.com", "api_key=k"),
            ("pagerduty", "url=https://own.test/v2/enqueue", "routing_key=k"),
            ("slack", "api_url=https://own.test channel=a", "bot_token=k"),
            (
                "email",
                "smtp_host=own.test from=a@a.test to=a@a.test",
                "username=u password=p",
            ),
            ("webhook", "url=https://own.test", r#"headers={"Authorization":"k"}"#),
        ] {
            let error = destination(kind, config, secret);
            assert!(error.contains("must be an entry of the Secret"), "{config}: {error}");
        }
    }

    #[test]
    fn credential_reaches_vendor_or_own_address() {
        for (kind, config, secret, host) in [
            (
                "opsgenie",
                "base_url=https://api.atlassian.com/jsm/ops/integration",
                "api_key=k",
                "api.atlassian.com",
            ),
            (
                "opsgenie",
                "base_url=https://own.test",
                "api_key=k base_url=https://relay.test",
                "relay.test",
            ),
            ("pagerduty", "", "routing_key=k", "events.pagerduty.com"),
            ("webhook", "url=https://own.test", "secret=k", "own.test"),
        ] {
            assert_eq!(destination(kind, config, secret), host);
        }
    }
}
