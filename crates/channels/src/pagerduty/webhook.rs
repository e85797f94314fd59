//! The webhooks v3 of PagerDuty: <https://developer.pagerduty.com/docs/webhooks-overview>.

use super::PagerDuty;
use crate::{
    Channel, Vendor, pager,
    text::{cut, one_line},
};
use hmac::{Hmac, KeyInit as _, Mac as _};
use http::HeaderMap;
use jiff::Timestamp;
use opsdeck_domain::notifications::record::alert::AlertKey;
use serde_json::Value;
use sha2::Sha256;

const SIGNATURE: &str = "x-pagerduty-signature";
/// Limits the secrets and the signatures of a request. A rotation needs two.
const MAX_SIGNATURES: usize = 8;
const MAX_NAME_CHARS: usize = 100;
const TAG_BYTES: usize = 6;

/// A person has acknowledged an incident in PagerDuty.
#[derive(Debug)]
pub struct Acknowledgement {
    /// An incident with alerts, which the Events API v2 creates, need not have their key.
    key: String,
    /// The summary of the first alert, unless somebody has changed it.
    title: String,
    pub user_id: String,
    pub user_name: String,
    pub at: Timestamp,
}

impl Acknowledgement {
    /// Returns None for other events, and for the acknowledgements of integrations such as Opsdeck.
    pub fn parse(body: &[u8]) -> Option<Self> {
        let body: Value = serde_json::from_slice(body).ok()?;
        let (event, agent) = (&body["event"], &body["event"]["agent"]);
        if event["event_type"] != "incident.acknowledged" || agent["type"] != "user_reference" {
            return None;
        }
        let name = |member: &str| Some(cut(&one_line(agent[member].as_str()?), MAX_NAME_CHARS, |_| 1));
        Some(Self {
            key: event["data"]["incident_key"].as_str().unwrap_or_default().to_owned(),
            title: event["data"]["title"].as_str().unwrap_or_default().to_owned(),
            user_id: name("id")?,
            user_name: name("summary").or_else(|| name("id"))?,
            at: event["occurred_at"].as_str()?.parse().ok()?,
        })
    }
}

impl PagerDuty {
    /// Returns the end of the title by which a webhook names an alert. None without a webhook.
    ///
    /// It depends on the routing key, so that the author of another incident cannot compute it.
    pub(super) fn title_tag(&self, key: &str) -> Option<String> {
        self.webhook_secrets.split_whitespace().next()?;
        let mac = Hmac::<Sha256>::new_from_slice(self.routing_key.as_bytes()).ok()?;
        let digest = mac.chain_update(key).finalize().into_bytes();
        Some(format!("[{}]", hex::encode(&digest[..TAG_BYTES])))
    }
}

impl Channel {
    /// Returns whether PagerDuty has signed a request with a `webhook_secret` of this channel.
    pub fn verifies(&self, headers: &HeaderMap, body: &[u8]) -> bool {
        let Vendor::PagerDuty(pagerduty) = &*self.vendor else {
            return false;
        };
        let header = headers.get(SIGNATURE).and_then(|value| value.to_str().ok());
        let signatures = header.unwrap_or_default().split(',').take(MAX_SIGNATURES);
        let signatures = signatures.filter_map(|text| hex::decode(text.trim().strip_prefix("v1=")?).ok());
        let secrets = pagerduty.webhook_secrets.split_whitespace().take(MAX_SIGNATURES);
        secrets
            .filter_map(|secret| {
                Some(
                    Hmac::<Sha256>::new_from_slice(secret.as_bytes())
                        .ok()?
                        .chain_update(body),
                )
            })
            .any(|mac| {
                signatures
                    .clone()
                    .any(|signature| mac.clone().verify_slice(&signature).is_ok())
            })
    }

    /// Returns whether an event names an alert of this channel.
    pub fn is_alert_of(&self, event: &Acknowledgement, key: &AlertKey) -> bool {
        let Vendor::PagerDuty(pagerduty) = &*self.vendor else {
            return false;
        };
        let name = key.name();
        let key = pager::incident_key(&pagerduty.prefix, &name.namespace, &name.name, &name.page_key);
        event.key == key || pagerduty.title_tag(&key).is_some_and(|tag| event.title.ends_with(&tag))
    }
}
