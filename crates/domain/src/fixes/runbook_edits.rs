//! Creates, replaces and deletes runbooks. The schema of the custom resource validates them.

use crate::{masking, storage::planned_write::PlannedWrite};
use opsdeck_api::Phrased;
use opsdeck_resources::{Address, NamedStep, Runbook, RunbookSpec, StringMap, Verb, runbook::RunbookTrigger};
use serde_json::{Map, Value, json};
use std::borrow::Cow;

const DEFAULT_MAX_ATTEMPTS: i32 = 3;

/// The content of a request that creates or replaces a runbook.
#[derive(Clone, Debug, Default)]
pub struct RunbookInput {
    pub description: String,
    pub trigger: RunbookTrigger,
    pub steps: Vec<NamedStep>,
    /// 0 if the request does not set it.
    pub max_attempts: i32,
    /// None keeps the labels.
    pub labels: Option<StringMap>,
}

/// A request contains a masked value, and the stored value that it stands for cannot be determined.
#[derive(Clone, Debug, Eq, PartialEq, Phrased, thiserror::Error)]
#[error("{field} contains the masked value ***; send the real value")]
pub struct MaskedValueReturned {
    pub field: String,
}

// === impl RunbookInput ===

impl RunbookInput {
    pub fn create(&self, address: &Address) -> Result<PlannedWrite, MaskedValueReturned> {
        let input = self.unmasked(&Runbook::new("", RunbookSpec::default()))?;
        let max_attempts = match input.max_attempts {
            0 => DEFAULT_MAX_ATTEMPTS,
            given => given,
        };
        let mut spec = json!({ "trigger": input.trigger, "maxAttempts": max_attempts });
        if !input.description.is_empty() {
            spec["description"] = input.description.as_str().into();
        }
        // An empty list is left out, so that the schema rejects the runbook as upstream does.
        if !input.steps.is_empty() {
            spec["steps"] = json!(input.steps);
        }
        let mut object = json!({});
        address.apply_to(&mut object);
        object["spec"] = spec;
        let labels = input.labels.clone().unwrap_or_default();
        if !labels.is_empty() {
            object["metadata"]["labels"] = json!(labels);
        }
        let after = audit_detail(&input, max_attempts, &labels);
        Ok(PlannedWrite::new(Verb::Create(object)).with_audit_detail("after", Value::from(after).to_string()))
    }

    /// Replaces description, trigger and steps. `max_attempts` and labels are kept if the request
    /// does not set them.
    pub fn replace(&self, runbook: &Runbook) -> Result<PlannedWrite, MaskedValueReturned> {
        let input = self.unmasked(runbook)?;
        let old = RunbookInput {
            description: runbook.spec.description.clone(),
            trigger: runbook.spec.trigger.clone(),
            steps: runbook.spec.steps.clone(),
            max_attempts: runbook.spec.max_attempts,
            labels: runbook.metadata.labels.clone(),
        };
        let null_if = |is_empty: bool, value: Value| if is_empty { Value::Null } else { value };
        let mut patch = json!({ "spec": {
            "description": null_if(input.description.is_empty(), json!(input.description)),
            "trigger": input.trigger,
            "steps": null_if(input.steps.is_empty(), json!(input.steps)),
        }});
        let mut max_attempts = old.max_attempts;
        if input.max_attempts > 0 {
            max_attempts = input.max_attempts;
            patch["spec"]["maxAttempts"] = max_attempts.into();
        }
        let old_labels = old.labels.clone().unwrap_or_default();
        if let Some(labels) = &input.labels {
            let removed = old_labels.keys().filter(|key| !labels.contains_key(*key));
            let removed = removed.map(|key| (key.clone(), Value::Null));
            let set = labels.iter().map(|(key, value)| (key.clone(), json!(value)));
            patch["metadata"] = json!({ "labels": Map::from_iter(removed.chain(set)) });
        }
        let before = audit_detail(&old, old.max_attempts, &old_labels);
        let after = audit_detail(&input, max_attempts, input.labels.as_ref().unwrap_or(&old_labels));
        Ok(PlannedWrite::new(Verb::Patch(patch))
            .with_audit_detail("before", changed_members(&before, &after).to_string())
            .with_audit_detail("after", changed_members(&after, &before).to_string()))
    }

    /// Replaces masked values by the stored ones, so that clients can send back what they read.
    fn unmasked(&self, stored: &Runbook) -> Result<Self, MaskedValueReturned> {
        let mut input = self.clone();
        unmask(
            &mut input.description,
            Some(&stored.spec.description),
            masking::text,
            || "description".into(),
        )?;
        for (index, step) in input.steps.iter_mut().enumerate() {
            let stored = stored_step(&stored.spec.steps, step);
            let description = stored.map(|stored| &stored.description);
            unmask(&mut step.description, description, masking::text, || {
                format!("steps[{index}].description")
            })?;
            for (key, value) in &mut step.params {
                let is_sensitive = masking::is_sensitive_param(&step.action, key);
                let mask = |text| {
                    if is_sensitive {
                        masking::MASK.into()
                    } else {
                        masking::text(text)
                    }
                };
                let stored = stored.and_then(|stored| stored.params.get(key));
                unmask(value, stored, mask, || format!("steps[{index}].params.{key}"))?;
            }
        }
        let stored_labels = stored.metadata.labels.clone().unwrap_or_default();
        let masked_labels = masking::entries(&stored_labels);
        for (key, value) in input.labels.iter_mut().flatten() {
            let mask = |_| masked_labels.get(key).map_or(Cow::default(), Cow::from);
            unmask(value, stored_labels.get(key), mask, || format!("labels.{key}"))?;
        }
        Ok(input)
    }
}

/// Returns the stored step with the same name and action, if there is exactly one.
fn stored_step<'a>(stored: &'a [NamedStep], step: &NamedStep) -> Option<&'a NamedStep> {
    let mut same = (stored.iter()).filter(|other| other.name == step.name && other.action == step.action);
    same.next().filter(|_| same.next().is_none())
}

/// Replaces `text` by the stored text if it contains a mask and is what clients see of the stored
/// text.
fn unmask<'a>(
    text: &mut String,
    stored: Option<&'a String>,
    mask: impl Fn(&'a str) -> Cow<'a, str>,
    field: impl Fn() -> String,
) -> Result<(), MaskedValueReturned> {
    if text.contains(masking::MASK) {
        let shown = stored.filter(|stored| mask(stored) == *text);
        shown
            .ok_or_else(|| MaskedValueReturned { field: field() })?
            .clone_into(text);
    }
    Ok(())
}

pub fn delete(runbook: &Runbook) -> PlannedWrite {
    let spec = &runbook.spec;
    PlannedWrite::new(Verb::Delete)
        .with_audit_detail("signalType", spec.trigger.signal_type.as_str())
        .with_audit_detail("severity", spec.trigger.severity.as_str())
        .with_audit_detail("resourceKind", &*spec.trigger.resource_kind)
        .with_audit_detail("steps", spec.steps.len().to_string())
}

/// Describes a runbook for the audit event, with masked credentials.
fn audit_detail(input: &RunbookInput, max_attempts: i32, labels: &StringMap) -> Map<String, Value> {
    let masked = input.steps.iter().map(|step| NamedStep {
        params: masking::params(&step.action, &step.params),
        ..step.clone()
    });
    let steps: Vec<_> = masked.collect();
    Map::from_iter([
        ("description".to_owned(), json!(input.description)),
        ("trigger".to_owned(), json!(input.trigger)),
        ("steps".to_owned(), json!(steps)),
        ("maxAttempts".to_owned(), json!(max_attempts)),
        ("labels".to_owned(), json!(masking::entries(labels))),
    ])
}

/// Returns the members of `object` that are different in `other`.
fn changed_members(object: &Map<String, Value>, other: &Map<String, Value>) -> Value {
    let changed = object.iter().filter(|(name, value)| other.get(*name) != Some(value));
    Value::from_iter(changed.map(|(name, value)| (name.clone(), value.clone())))
}

#[cfg(test)]
mod tests {
    use super::*;
    use opsdeck_resources::{Severity, Signal, Typed as _};
    use opsdeck_testkit::fixtures::{Fixture, runbook, texts};

    fn step(name: &str, params: &[(&str, &str)]) -> NamedStep {
        NamedStep {
            name: name.into(),
            action: "PatchConfig".into(),
            description: String::new(),
            params: texts(params),
        }
    }

    fn trigger() -> RunbookTrigger {
        RunbookTrigger {
            signal_type: Signal::OomKill,
            severity: Severity::High,
            resource_kind: "Deployment".into(),
        }
    }

    /// A stored runbook with a token in a step and in a label.
    fn stored() -> Fixture<Runbook> {
        runbook()
            .labelled("team", "shop")
            .labelled("api-token", "t0p")
            .with(|runbook| {
                runbook.spec.description = "restart it".into();
                runbook.spec.trigger = trigger();
                runbook.spec.steps = vec![step("Log", &[("API_TOKEN", "t0p"), ("LEVEL", "debug")])];
                runbook.spec.max_attempts = 5;
            })
    }

    fn input(steps: Vec<NamedStep>) -> RunbookInput {
        RunbookInput {
            trigger: trigger(),
            steps,
            ..RunbookInput::default()
        }
    }

    fn patch(input: &RunbookInput, stored: &Runbook) -> Value {
        match input.replace(stored).unwrap().verb {
            Verb::Patch(patch) => patch,
            other => panic!("expected a patch, got {other:?}"),
        }
    }

    #[test]
    fn create_fills_defaults() {
        let Verb::Create(object) = input(Vec::new()).create(&runbook().address()).unwrap().verb else {
            panic!("expected a create")
        };
        assert_eq!(object["metadata"], json!({"name": "restart", "namespace": "shop"}));
        let trigger = json!({"signalType": "oom_kill", "severity": "high", "resourceKind": "Deployment"});
        assert_eq!(object["spec"], json!({"trigger": trigger, "maxAttempts": 3}));
    }

    #[test]
    fn replace_clears_missing_fields() {
        let trigger = json!({"signalType": "", "severity": "", "resourceKind": ""});
        assert_eq!(
            patch(&RunbookInput::default(), &stored()),
            json!({"spec": {"description": null, "steps": null, "trigger": trigger}})
        );
    }

    #[test]
    fn replace_keeps_max_attempts_unless_positive() {
        for (given, expected) in [(-1, None), (0, None), (2, Some(2))] {
            let max_attempts = RunbookInput {
                max_attempts: given,
                ..RunbookInput::default()
            };
            assert_eq!(
                patch(&max_attempts, &stored())["spec"].get("maxAttempts"),
                expected.map(Value::from).as_ref()
            );
        }
    }

    #[test]
    fn replace_removes_missing_labels() {
        let labels = Some(texts(&[("team", "web"), ("new", "")]));
        let relabelled = RunbookInput {
            labels,
            ..RunbookInput::default()
        };
        let expected = json!({"team": "web", "api-token": null, "new": ""});
        assert_eq!(patch(&relabelled, &stored())["metadata"]["labels"], expected);
    }

    #[test]
    fn audit_details_hold_masked_differences() {
        let changed = RunbookInput {
            description: "restart it".into(),
            ..input(vec![step("Log", &[("API_TOKEN", "n3w"), ("LEVEL", "info")])])
        };
        let details = changed.replace(&stored()).unwrap().details;
        let steps = |level: &str| {
            let params = json!({"API_TOKEN": "***", "LEVEL": level});
            json!({"steps": [{"name": "Log", "action": "PatchConfig", "params": params}]})
        };
        let detail = |key: &str| serde_json::from_str::<Value>(&details[key]).unwrap();
        assert_eq!(detail("before"), steps("debug"));
        assert_eq!(detail("after"), steps("info"));
    }

    #[test]
    fn masked_values_keep_stored_ones() {
        let returned = RunbookInput {
            labels: Some(texts(&[("team", "shop"), ("api-token", "***")])),
            ..input(vec![
                step("New", &[]),
                step("Log", &[("API_TOKEN", "***"), ("LEVEL", "info")]),
            ])
        };
        let patch = patch(&returned, &stored());
        assert_eq!(
            patch["spec"]["steps"][1]["params"],
            json!({"API_TOKEN": "t0p", "LEVEL": "info"})
        );
        assert_eq!(patch["metadata"]["labels"]["api-token"], "t0p");
    }

    #[test]
    fn masked_part_of_text_keeps_stored_text() {
        let command = |command| input(vec![step("Log", &[("command", command)])]);
        let stored = runbook().with(|runbook| {
            runbook.spec.steps = vec![step("Log", &[("command", "login --token t0p --user x")])];
        });
        let patch = patch(&command("login --token *** --user x"), &stored);
        assert_eq!(
            patch["spec"]["steps"][0]["params"]["command"],
            "login --token t0p --user x"
        );
        let error = command("login --token *** --user y").replace(&stored).unwrap_err();
        assert_eq!(error.field, "steps[0].params.command");
    }

    #[test]
    fn masked_value_without_stored_one_is_rejected() {
        let action = NamedStep {
            action: "ScaleDeployment".into(),
            ..step("Log", &[("API_TOKEN", "***")])
        };
        for (step, field) in [
            (step("Other", &[("API_TOKEN", "***")]), "steps[0].params.API_TOKEN"),
            (step("Log", &[("DB_PASSWORD", "***")]), "steps[0].params.DB_PASSWORD"),
            (step("Log", &[("LEVEL", "***")]), "steps[0].params.LEVEL"),
            (action, "steps[0].params.API_TOKEN"),
        ] {
            assert_eq!(input(vec![step]).replace(&stored()).unwrap_err().field, field);
        }
    }

    #[test]
    fn masked_value_of_duplicate_steps_is_rejected() {
        let log = |token| step("Log", &[("API_TOKEN", token)]);
        let stored = runbook().with(|runbook| runbook.spec.steps = vec![log("t0p"), log("s3c")]);
        let error = input(vec![log("***")]).replace(&stored).unwrap_err();
        assert_eq!(error.field, "steps[0].params.API_TOKEN");
    }

    #[test]
    fn masked_label_without_stored_one_is_rejected() {
        let labels = Some(texts(&[("other-token", "***")]));
        let error = RunbookInput {
            labels,
            ..input(Vec::new())
        }
        .replace(&stored())
        .unwrap_err();
        assert_eq!(error.field, "labels.other-token");
    }
}
