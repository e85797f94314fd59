//! The webhooks v3 of PagerDuty: <https://developer.pagerduty.com/docs/webhooks-overview>.

use crate::{
    Channel, Vendor, pager,
    text::{cut, one_line},
};
use hmac::{Hmac, KeyInit as _, Mac as _};
use http::HeaderMap;
use jiff::Timestamp;
use opsdeck_domain::notifications::page_key::PageKey;
use serde_json::Value;
use sha2::Sha256;

const SIGNATURE: &str = "x-pagerduty-signature";
/// Limits the secrets and the signatures of a request. A rotation needs two.
const MAX_SIGNATURES: usize = 8;
const MAX_NAME_CHARS: usize = 100;

/// A person has acknowledged an incident in PagerDuty.
#[derive(Debug)]
pub struct Acknowledgement {
    /// The key of the alert. Empty if PagerDuty names none.
    pub key: String,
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
            user_id: name("id")?,
            user_name: name("summary").or_else(|| name("id"))?,
            at: event["occurred_at"].as_str()?.parse().ok()?,
        })
    }
}

impl Channel {
    /// Returns whether PagerDuty has signed a request with a `webhook_secret` of this channel.
    pub fn verifies(&self, headers: &HeaderMap, body: &[u8]) -> bool {
        let Vendor::PagerDuty(pagerduty) = &*self.0 else {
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

    /// Returns the key of the alert about an incident. None unless the receiver is PagerDuty.
    pub fn alert_key(&self, namespace: &str, name: &str, page_key: &PageKey) -> Option<String> {
        match &*self.0 {
            Vendor::PagerDuty(pagerduty) => Some(pager::incident_key(&pagerduty.prefix, namespace, name, page_key)),
            _ => None,
        }
    }
}
