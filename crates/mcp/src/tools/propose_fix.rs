//! The tool `propose_fix`.

use super::{
    Tool,
    fix::{FixReport, POLL_INTERVAL},
};
use crate::{
    client::{Client, Object, Result},
    text,
};
use opsdeck_api::{
    Action, ResourceRef,
    fix::{Fix, FixState, IncidentFixes},
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::{collections::BTreeMap, time::Duration};
use tokio::time::{Instant, sleep};

/// The rules propose their fix a moment after the incident has opened.
const REMEDY_TIMEOUT: Duration = Duration::from_secs(5);
/// `proposedBy` of the fixes of the rules.
const RULES: &str = "opsdeck";

#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ProposeFix {
    /// Name of the problem, from list_problems.
    problem: String,
    namespace: String,
    /// Tells the person who decides why your actions should help. Required with `actions`.
    reason: Option<String>,
    /// From `availableActions` of get_problem. Leave it out for the fix that Opsdeck proposes.
    actions: Option<Vec<ProposedAction>>,
    /// Applies `actions` to another object than that of the problem, in the same namespace.
    target: Option<Target>,
}

#[derive(Debug, Deserialize, JsonSchema, Serialize)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
struct ProposedAction {
    /// For example `ScaleDeployment`.
    #[serde(rename = "type")]
    kind: String,
    /// For example `{"replicas": "3"}`.
    #[serde(default)]
    #[schemars(with = "BTreeMap<String, String>")]
    params: BTreeMap<String, Value>,
}

#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
struct Target {
    kind: String,
    name: String,
}

impl Tool for ProposeFix {
    const NAME: &'static str = "propose_fix";
    const TITLE: &'static str = "Propose a fix";
    const DESCRIPTION: &'static str = "Proposes a fix for a problem, and returns the diff of its dry run and the URL \
        at which a person decides. It changes nothing in the cluster, and you cannot approve it. After the approval, \
        Opsdeck applies the fix, proves that it has helped, and undoes it otherwise. Your actions replace the \
        proposal that waits, unless a person has made or approved it. Without actions, it returns the fix that \
        Opsdeck itself proposes: prefer that one.";
    const IS_READ_ONLY: bool = false;

    type Answer = FixReport;

    async fn call(self, client: Client<'_>) -> Result<FixReport> {
        let incident = Object::incident(&self.namespace, &self.problem)?;
        let has_reason = self.reason.as_ref().is_some_and(|reason| !reason.trim().is_empty());
        let fix = match self.actions.as_deref().unwrap_or_default() {
            [] if self.target.is_some() => return Err("`target` needs `actions`. Give both, or neither.".into()),
            [] => remedy(client, incident).await?,
            _ if !has_reason => return Err("`actions` need a `reason` for the person who decides.".into()),
            actions => client.propose(incident, &self.body(actions)).await?,
        };
        Ok(FixReport::with_diff(client, &fix, &incident.page()))
    }
}

impl ProposeFix {
    fn body(&self, actions: &[ProposedAction]) -> Value {
        // Models often write numbers and booleans without quotes.
        let param = |(name, value): (&String, &Value)| {
            (
                name.clone(),
                value.as_str().map_or_else(|| value.to_string(), Into::into),
            )
        };
        let actions = actions.iter().map(|action| Action {
            kind: action.kind.clone(),
            params: action.params.iter().map(param).collect(),
        });
        let target = self.target.as_ref().map(|target| ResourceRef {
            kind: target.kind.clone(),
            name: target.name.clone(),
            namespace: String::new(),
        });
        json!({"actions": actions.collect::<Vec<_>>(), "target": target, "reason": self.reason})
    }
}

/// Returns the open proposal of the rules. A copy would replace it, and lose its votes.
async fn remedy(client: Client<'_>, incident: Object<'_>) -> Result<Fix> {
    let deadline = Instant::now() + REMEDY_TIMEOUT;
    loop {
        let fixes: IncidentFixes = client.spec(&incident.target("/fixes")).await?;
        let latest = fixes.items.iter().find(|fix| fix.proposed_by == RULES);
        let is_expected = fixes.accepts_proposals && latest.is_none_or(|fix| fix.state == FixState::Preparing);
        if is_expected && Instant::now() < deadline {
            sleep(POLL_INTERVAL).await;
            continue;
        }
        return match (latest, &fixes.notice) {
            (Some(fix), _) if fix.ended_at.is_none() => Ok(fix.clone()),
            (Some(fix), _) => Err(format!(
                "Opsdeck's own fix {} has ended as {:?}. If the problem remains, propose `actions` from get_problem.",
                fix.name, fix.state
            )),
            (None, Some(notice)) if !fixes.accepts_proposals => Err(text::short(notice)),
            (None, _) => Err("Opsdeck knows no fix for this problem. Propose `actions` from get_problem.".into()),
        };
    }
}
