//! Checks the fix that a run suggests: actions on a workload of its namespace, or a prepared fix.

use super::{Object, Scope};
use crate::{answer, text};
use opsdeck_api::{Action, ResourceRef, WorkloadKind, finding::SuggestedFix};
use opsdeck_domain::fixes::{
    choices::{self, Choice},
    view::reference,
};
use opsdeck_remediation::actions::ActionSpec;
use serde_json::Value;

const MAX_REASON_BYTES: usize = 1200;
const MAX_SUMMARY_BYTES: usize = 400;
const INVALID_TARGET: &str = "`target` must be a workload of the incident's namespace, such as `Job/export`.";

impl Scope {
    /// Explains `target` and `prepared`, and lists the actions for each kind of workload.
    pub(crate) fn other_targets() -> String {
        let mut text = "If another workload of the namespace causes the problem, set target to its Kind/name. The fix \
                        is undone unless the incident ends. SuspendJob stops a running Job, and SuspendCronJob only \
                        later ones. To choose a prepared fix, set prepared to its name and give no actions: it has the \
                        values that are masked for you. Actions for other workloads:"
            .to_owned();
        for kind in WorkloadKind::names(WorkloadKind::is_top_level) {
            let scope = Self::of_workload(ResourceRef::new(kind, "", ""));
            let signatures: Vec<_> = scope
                .offered()
                .filter(|spec| spec.kinds == [kind])
                .map(|spec| scope.signature(spec))
                .collect();
            text += &format!("\n- {kind}: {}", signatures.join(", "));
        }
        text
    }

    /// Reads `target`, `actions`, `prepared` and `reason`. The error is for the model.
    pub(crate) fn suggestion(&self, fix: &Value) -> Result<SuggestedFix, String> {
        let actions = fix["actions"].as_array().map_or(&[][..], Vec::as_slice);
        let mut suggested = match fix["prepared"].as_str().unwrap_or_default().trim() {
            "" => self.with_actions(&fix["target"], actions)?,
            name if actions.is_empty() => self.prepared_named(name)?,
            _ => return Err("Give either `actions` or `prepared`.".into()),
        };
        suggested.target.take_if(|target| *target == self.target);
        suggested.summary = (suggested.summary).edited(|summary| text::shown_line(summary, MAX_SUMMARY_BYTES));
        suggested.reason = text::shown_line(fix["reason"].as_str().unwrap_or_default(), MAX_REASON_BYTES);
        Ok(suggested)
    }

    fn prepared_named(&self, name: &str) -> Result<SuggestedFix, String> {
        if let Some(fix) = self.prepared.iter().find(|it| it.prepared.as_deref() == Some(name)) {
            return Ok(fix.clone());
        }
        let names: Vec<_> = self.prepared.iter().filter_map(|it| it.prepared.as_deref()).collect();
        if names.is_empty() {
            return Err("Opsdeck has no prepared fix for this incident. Give `actions` instead.".into());
        }
        Err(format!("`prepared` must be one of: {}.", names.join(", ")))
    }

    fn with_actions(&self, target: &Value, actions: &[Value]) -> Result<SuggestedFix, String> {
        if actions.is_empty() {
            return Err("`actions` must be a list with at least one action.".into());
        }
        let target = self.parse_target(target).ok_or(INVALID_TARGET)?;
        let other = (target != self.target).then(|| Self::of_workload(target.clone()));
        let checked = answer::check_all(actions, other.as_ref().unwrap_or(self))?;
        let actions: Vec<_> = checked
            .into_iter()
            .map(|it| Action {
                kind: it.action,
                params: it.params,
            })
            .collect();
        Ok(SuggestedFix {
            summary: choices::summary(&target, &actions),
            target: Some(target),
            actions,
            ..SuggestedFix::default()
        })
    }

    /// Also accepts `Kind namespace/name` and an object, as the tools show a workload. The dry run
    /// tells whether it exists.
    fn parse_target(&self, target: &Value) -> Option<ResourceRef> {
        let own = &self.target;
        let parts: Vec<_> = match target {
            Value::Null => Vec::new(),
            Value::String(text) => text.split(['/', ' ']).filter(|part| !part.is_empty()).collect(),
            _ => {
                let namespace = target["namespace"].as_str().unwrap_or(&own.namespace);
                vec![target["kind"].as_str()?, namespace, target["name"].as_str()?]
            }
        };
        let (kind, name) = match parts[..] {
            [] => return Some(own.clone()),
            [kind, name] => (kind, name),
            [kind, namespace, name] if namespace == own.namespace => (kind, name),
            _ => return None,
        };
        if kind.eq_ignore_ascii_case(&own.kind) && name == own.name {
            return Some(own.clone());
        }
        let kind = WorkloadKind::names(WorkloadKind::is_top_level).find(|it| it.eq_ignore_ascii_case(kind))?;
        let is_name = text::is_name(name) && name.starts_with(char::is_alphanumeric);
        (is_name && !own.namespace.is_empty()).then(|| ResourceRef::new(kind, &own.namespace, name))
    }

    /// The pods and the earlier values of the incident do not belong to another workload.
    fn of_workload(target: ResourceRef) -> Self {
        Self {
            objects: vec![Object::of(&target)],
            target,
            ..Self::default()
        }
    }

    fn signature(&self, spec: &ActionSpec) -> String {
        let params: Vec<_> = spec
            .params
            .iter()
            .filter(|it| self.allows(it))
            .map(|it| it.name)
            .collect();
        format!("{}({})", spec.action, params.join(" "))
    }
}

pub(super) fn of_choice(choice: &Choice) -> SuggestedFix {
    SuggestedFix {
        target: Some(reference(&choice.proposal.target)),
        prepared: Some(choice.name.clone()),
        summary: choice.summary.clone(),
        ..SuggestedFix::default()
    }
}

#[cfg(test)]
mod tests {
    use super::{ResourceRef, Scope, SuggestedFix};
    use serde_json::json;

    fn scope() -> Scope {
        Scope {
            prepared: vec![SuggestedFix {
                prepared: Some("fix-1".into()),
                ..SuggestedFix::default()
            }],
            ..Scope::of_workload(ResourceRef::new("Deployment", "shop", "web"))
        }
    }

    #[test]
    fn other_workload_is_a_valid_target() {
        for (target, action, summary) in [
            ("job/export", "SuspendJob", "Job/export: Suspend the Job"),
            (
                "CronJob shop/export",
                "SuspendCronJob",
                "CronJob/export: Suspend the CronJob",
            ),
        ] {
            let fix = scope()
                .suggestion(&json!({"target": target, "actions": [{"type": action}]}))
                .unwrap();
            assert_eq!(
                [fix.summary.to_string(), fix.target.unwrap().namespace],
                [summary, "shop"]
            );
            assert!(Scope::other_targets().contains(&format!("{action}()")));
        }
    }

    #[test]
    fn prepared_fix_keeps_the_reason() {
        let fix = scope()
            .suggestion(&json!({"prepared": "fix-1", "actions": [], "reason": "It helps."}))
            .unwrap();
        assert_eq!([fix.prepared.unwrap(), fix.reason], ["fix-1", "It helps."]);
    }

    #[test]
    fn refusal_names_the_correction() {
        let actions = json!([{"type": "SuspendJob"}]);
        for (fix, error) in [
            (json!({"target": "Job bank/export", "actions": actions}), "`target`"),
            (json!({"target": "Node/one", "actions": actions}), "`target`"),
            (json!({"target": "Job/..", "actions": actions}), "`target`"),
            (json!({"target": 7, "actions": actions}), "`target`"),
            (json!({"target": "Deployment/db", "actions": actions}), "does not apply"),
            (json!({"prepared": "fix-1", "actions": actions}), "either"),
            (json!({"prepared": "other"}), "fix-1"),
            (json!("text"), "at least one"),
        ] {
            assert!(scope().suggestion(&fix).unwrap_err().contains(error), "{fix}");
        }
    }
}
