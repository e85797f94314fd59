//! List items of policies.

use super::{Context, Project, Projection, Visible};
use crate::catalog::Listed;
use opsdeck_api::{Number, policy::PolicyItem};
use opsdeck_domain::{approvals::terms::requires_sign_in, masking, storage::wire};
use opsdeck_resources::{ApprovalPolicy, EscalationPolicy, IncidentSLA, NotificationPolicy, Stored, Typed};
use serde::Serialize;
use serde_json::{Value, json};

/// A kind whose API responses contain the stored object.
pub trait Policy: Typed + Serialize {
    fn stored(&self) -> &Stored;

    /// Returns the texts that the search finds besides the name.
    fn search_texts(&self) -> Vec<&str>;
}

pub fn policy_item<P: Policy>(policy: &P) -> PolicyItem {
    let stored = policy.stored();
    let mut shown = json!({"spec": stored.spec, "status": stored.status});
    // Only the parsed conditions have phrases, which a response can translate.
    let parsed = json!(policy);
    for (index, condition) in parsed["status"]["conditions"]
        .as_array()
        .into_iter()
        .flatten()
        .enumerate()
    {
        if let Some(message) = shown.pointer_mut(&format!("/status/conditions/{index}/message")) {
            message.clone_from(&condition["message"]);
        }
    }
    masking::policy(&mut shown);
    remove_zero_fractions(&mut shown);
    let mut part = |name: &str| Some(shown[name].take()).filter(|part| *part != Value::Null);
    PolicyItem {
        name: wire::name(policy.meta()),
        namespace: wire::namespace(policy.meta()),
        kind: P::KIND.to_string(),
        creation_timestamp: wire::created(policy.meta()),
        spec: part("spec"),
        status: part("status"),
        requires_sign_in: P::KIND == ApprovalPolicy::KIND && requires_sign_in(policy),
    }
}

/// Writes whole numbers without a fraction, like the rest of the API.
fn remove_zero_fractions(value: &mut Value) {
    match value {
        Value::Number(number) if number.is_f64() => *value = json!(Number(number.as_f64().unwrap_or_default())),
        Value::Array(items) => items.iter_mut().for_each(remove_zero_fractions),
        Value::Object(members) => members.values_mut().for_each(remove_zero_fractions),
        _ => {}
    }
}

impl<P: Policy + Visible + Listed> Project for P {
    fn project(&self, _context: &Context<'_>) -> Projection {
        Projection::of(&policy_item(self)).text(self.search_texts())
    }
}

impl Policy for ApprovalPolicy {
    fn stored(&self) -> &Stored {
        &self.spec.stored
    }

    fn search_texts(&self) -> Vec<&str> {
        self.spec.rules.iter().map(|rule| &*rule.name).collect()
    }
}

impl Policy for NotificationPolicy {
    fn stored(&self) -> &Stored {
        &self.spec.stored
    }

    fn search_texts(&self) -> Vec<&str> {
        let spec = &self.spec;
        let channels = spec.channels.iter().map(|channel| &*channel.name);
        channels.chain(spec.rules.iter().map(|rule| &*rule.name)).collect()
    }
}

impl Policy for EscalationPolicy {
    fn stored(&self) -> &Stored {
        &self.spec.stored
    }

    fn search_texts(&self) -> Vec<&str> {
        let levels = self.spec.levels.iter();
        levels
            .flat_map(|level| {
                [&*level.name]
                    .into_iter()
                    .chain(level.targets.iter().map(|target| &*target.name))
            })
            .collect()
    }
}

impl Policy for IncidentSLA {
    fn stored(&self) -> &Stored {
        &self.spec.stored
    }

    fn search_texts(&self) -> Vec<&str> {
        vec![self.spec.severity.as_str()]
    }
}

#[cfg(test)]
mod tests {
    use super::{Policy, policy_item};
    use opsdeck_resources::{EscalationPolicy, IncidentSLA, Kind, NotificationPolicy, Object, Typed};
    use serde_json::{Value, json};
    use std::sync::Arc;

    fn read<K: Typed>(spec: &Value, status: &Value) -> Arc<K> {
        let object = json!({
            "apiVersion": "platform.chatcli.io/v1alpha1", "kind": K::KIND.as_str(),
            "metadata": {"name": "p", "namespace": "shop"}, "spec": spec, "status": status,
        });
        K::of(&Object::parse(K::KIND, object).unwrap()).unwrap().clone()
    }

    #[test]
    fn item_contains_stored_object() {
        let spec = json!({
            "severity": "critical", "responseTime": "15m", "resolutionTime": "4h", "businessHoursOnly": false, "ofANewerRelease": {"x": [1, 0.5]},
        });
        let status =
            json!({"complianceNote": "odd", "lastViolationAt": "2026-09-23T14:00:00.25+02:00", "recentViolations": []});
        let item = policy_item(&*read::<IncidentSLA>(&spec, &status));
        assert_eq!(
            (&*item.kind, item.spec, item.status),
            ("IncidentSLA", Some(spec), Some(status))
        );
    }

    #[test]
    fn whole_numbers_have_no_fraction() {
        let spec = json!({"severity": "low", "responseTime": "4h", "resolutionTime": "72h"});
        let status = json!({"compliancePercentage": 100.0, "odd": [99.5, {"deep": -2.0}]});
        let item = policy_item(&*read::<IncidentSLA>(&spec, &status));
        assert_eq!(
            item.status,
            Some(json!({"compliancePercentage": 100, "odd": [99.5, {"deep": -2}]}))
        );
    }

    #[test]
    fn missing_status_is_omitted() {
        let ladder = read::<EscalationPolicy>(&json!({"enabled": true, "levels": []}), &Value::Null);
        assert_eq!(
            serde_json::to_value(policy_item(&*ladder)).unwrap(),
            json!({"name": "p", "namespace": "shop", "kind": "EscalationPolicy", "spec": {"enabled": true, "levels": []}})
        );
    }

    #[test]
    fn channel_secrets_are_masked() {
        let policy = read::<NotificationPolicy>(
            &json!({
                "enabled": true, "rules": [],
                "channels": [{"name": "sre", "type": "slack", "config": {"webhook_url": "https://h.example/S3CR3T"}}],
            }),
            &json!({"recentDeliveries": [{"channel": "sre", "success": false, "error": "Post \"https://h.example/S3CR3T\": EOF"}]}),
        );
        let shown = serde_json::to_string(&policy_item(&*policy)).unwrap();
        assert!(!shown.contains("S3CR3T") && shown.contains("webhook_url"), "{shown}");
        assert_eq!(policy.search_texts(), ["sre"]);
    }

    #[test]
    fn policy_kinds_are_complete() {
        for kind in Kind::ALL {
            let named = kind.as_str().ends_with("Policy") || kind == Kind::IncidentSLA;
            assert_eq!(Kind::POLICIES.contains(&kind), named, "{kind}");
        }
    }
}
