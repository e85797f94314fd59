//! The flag that names the Instance for alerts and analyses.

use crate::config::ConfigError;
use clap::Args;
use opsdeck_instances::InstanceName;

#[derive(Debug, Args)]
pub struct AiopsArgs {
    /// Instance whose alerts become incidents [default: none; with --manage-instances,
    /// $CHATCLI_OPERATOR_AIOPS_INSTANCE].
    #[arg(long, env = "OPSDECK_AIOPS_INSTANCE", value_name = "NAMESPACE/NAME")]
    pub aiops_instance: Option<InstanceName>,
    /// The ChatCLI operator's name for --aiops-instance.
    #[arg(long, env = "CHATCLI_OPERATOR_AIOPS_INSTANCE", hide = true)]
    pub operator_aiops_instance: Option<String>,
}

impl AiopsArgs {
    /// The operator's variable counts only where Opsdeck takes its place, because a copy of the
    /// operator's environment must switch nothing on.
    pub fn instance(&self, has_cluster: bool, manages_instances: bool) -> Result<Option<InstanceName>, ConfigError> {
        match (&self.aiops_instance, &self.operator_aiops_instance) {
            (Some(_), _) if !has_cluster => Err(ConfigError(
                "--aiops-instance requires a cluster: set --kubeconfig, or run in a pod".into(),
            )),
            (Some(name), _) => Ok(Some(name.clone())),
            (None, Some(text)) if manages_instances && !text.is_empty() => (text.parse().map(Some))
                .map_err(|error| ConfigError(format!("CHATCLI_OPERATOR_AIOPS_INSTANCE: {error}"))),
            (None, _) => Ok(None),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn operator_variable_needs_managed_instances() {
        let args = |text: &str| AiopsArgs {
            aiops_instance: None,
            operator_aiops_instance: Some(text.into()),
        };
        assert_eq!(args("ai/main").instance(true, false).unwrap(), None);
        assert_eq!(args("nonsense").instance(true, false).unwrap(), None);
        assert_eq!(args("ai/main").instance(true, true).unwrap(), "ai/main".parse().ok());
        assert!(args("ai/../x").instance(true, true).is_err());
    }
}
