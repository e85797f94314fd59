//! Chooses the place in which the journal of changes is stored.

use super::source::Opened;
use crate::config::{Config, ConfigError, SourceConfig};
use opsdeck_cluster::journal::{Journal, shard_names};
use opsdeck_controllers::Name;
use opsdeck_diagnosis::ResourceRef;
use opsdeck_store::{fixes::FreezeCopy, memory::MemoryStore, source::kubernetes::operator_namespace};

/// Returns None unless the server diagnoses a cluster and has a lasting store.
pub(super) async fn open(
    config: &Config,
    opened: &Opened,
    journal: Journal,
) -> Result<Option<MemoryStore>, ConfigError> {
    let SourceConfig::Cluster {
        access,
        audit_secret,
        memory_secrets,
        ..
    } = &config.source
    else {
        return Ok(None);
    };
    if !config.controllers.contains(&Name::Incidents) {
        return Ok(None);
    }
    let (namespace, fixes_secret) = (operator_namespace(), &config.fixes.secret);
    let shards = shard_names(memory_secrets);
    for name in shards
        .iter()
        .chain([audit_secret, fixes_secret, &config.notifications.secret])
    {
        journal.ignore(ResourceRef::new("Secret", &namespace, name));
    }
    let freezes = FreezeCopy::name(&namespace, fixes_secret);
    journal.ignore(ResourceRef::new("ConfigMap", &namespace, &freezes));
    Ok(Some(match &opened.file {
        Some(file) => MemoryStore::beside(journal, file.clone()),
        None => {
            let client = access.config().await?.client().await?;
            MemoryStore::in_secrets(journal, client, &namespace, memory_secrets, fixes_secret)
                .kept_by(&opened.state_secrets)
        }
    }))
}
