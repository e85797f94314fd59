//! Opens what the runs of coding agents need.

use super::{fixes::Fixes, socket, source::Opened};
use crate::config::{Config, ConfigError};
use opsdeck_cluster::jobs::Jobs;
use opsdeck_controllers::code_fixes::Runner;
use opsdeck_store::source::kubernetes::operator_namespace;
use std::sync::Arc;
use tokio::net::TcpListener;

/// Returns None if no agent is set up.
pub(super) async fn bind(config: &Config) -> Result<Option<TcpListener>, ConfigError> {
    match &config.code_fixes {
        Some(code_fixes) => socket::bind("--code-fix-listen", code_fixes.listen).await.map(Some),
        None => Ok(None),
    }
}

/// Returns None if no agent is set up.
pub(super) fn runner(config: &Config, opened: &Opened, fixes: &Fixes) -> Result<Option<Arc<Runner>>, ConfigError> {
    let Some(code_fixes) = &config.code_fixes else {
        return Ok(None);
    };
    // Without them, the signing key and the freezes are not stored.
    let (Some(executor), None) = (&fixes.executor, &opened.embedded) else {
        return Err(ConfigError(
            "--code-fixes needs the custom resources of `opsdeck crds`, and the controllers incidents and remediation"
                .into(),
        ));
    };
    if code_fixes.settings.namespace == operator_namespace() {
        return Err(ConfigError(
            "--code-fixes: the Jobs need a namespace of their own, and not that of the server".into(),
        ));
    }
    Ok(Some(Arc::new(Runner {
        settings: code_fixes.settings.clone(),
        port: code_fixes.listen.port(),
        dashboard_port: config.listen.port(),
        model: code_fixes.model.clone(),
        client: code_fixes.client.clone(),
        secrets: config.fixes.settings.git_secrets.clone(),
        cluster: Arc::new(executor.clone()),
        jobs: Jobs::new(executor.client.clone(), &code_fixes.settings.namespace),
        fixes: fixes.store.clone(),
    })))
}
