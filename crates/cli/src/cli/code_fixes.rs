//! The flags that set up coding agents.

use super::explanations::{Backend, ExplanationConfig};
use crate::config::{ConfigError, FixConfig};
use clap::Args;
use opsdeck_code_fixes::settings::{Settings, require_dedicated};
use opsdeck_model::Endpoint;
use opsdeck_outgoing::Client;
use opsdeck_settings::blanks;
use opsdeck_store::source::kubernetes::operator_namespace;
use std::net::SocketAddr;

#[derive(Debug, Args)]
pub struct CodeFixArgs {
    /// Coding agents that operators may run, as JSON with `namespace`, `image`, `service` and
    /// `agents`. The model reads the whole repository. Needs a cluster, --git-secrets and
    /// --model-url [default: none].
    #[arg(long, env = "OPSDECK_CODE_FIXES", value_name = "JSON")]
    pub code_fixes: Option<String>,
    /// Address for the pods of coding agents. Only used with --code-fixes.
    #[arg(long, env = "OPSDECK_CODE_FIX_LISTEN", default_value = "[::]:8091")]
    pub code_fix_listen: SocketAddr,
}

#[derive(Debug)]
pub struct CodeFixConfig {
    pub settings: Settings,
    pub listen: SocketAddr,
    pub model: Endpoint,
    pub client: Client,
}

impl CodeFixArgs {
    /// Returns None if no agent is set up. Allows the issues of each agent's repository in `fixes`.
    pub(crate) fn config(
        &self,
        fixes: &mut FixConfig,
        explanations: Option<&ExplanationConfig>,
        has_cluster: bool,
    ) -> Result<Option<CodeFixConfig>, ConfigError> {
        let Some(json) = self.code_fixes.as_deref().filter(|json| !json.trim().is_empty()) else {
            return Ok(None);
        };
        let error = |problem: &str| ConfigError(format!("--code-fixes: {problem}"));
        let parser = |json: &str| Settings::parse(json).map_err(|invalid| invalid.to_string());
        let settings = blanks::parse(json, parser).map_err(|invalid| error(&invalid))?;
        require_dedicated(&settings.namespace, &operator_namespace()).map_err(|shared| error(&shared.to_string()))?;
        if !has_cluster {
            return Err(error("coding agents need --source kubernetes"));
        }
        if fixes.settings.git_secrets.is_empty() {
            return Err(error(
                "coding agents need a token: name its Secret in --git-secrets, or in the chart value gitops.secrets",
            ));
        }
        let model = explanations.and_then(|config| match &config.backend {
            Backend::Endpoint(model) => model.http_api(),
            Backend::Instance => None,
        });
        let (model, client) =
            model.ok_or_else(|| error("coding agents need a model: set --model-url, or the chart value model.url"))?;
        let implied = settings.issue_rules(&fixes.issue_repositories);
        fixes.issue_repositories.extend(implied);
        Ok(Some(CodeFixConfig {
            settings,
            listen: self.code_fix_listen,
            model: model.clone(),
            client: client.clone(),
        }))
    }
}
