//! Gives each diagnosis what it needs to know the credentials of a namespace.

use crate::{ObjectWatches, blocking, signals::get_json};
use futures_util::{StreamExt as _, stream};
use opsdeck_diagnosis::{Cluster, ConfigCredentials, CredentialCache, Diagnosis, Logs};
use serde_json::Value;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};
use tokio::time::Instant;

const READ_TIMEOUT: Duration = Duration::from_secs(5);
const REFRESH_INTERVAL: Duration = Duration::from_secs(30);
const PARALLEL_READS: usize = 8;

#[derive(Debug, Default)]
pub struct CredentialReader {
    cache: CredentialCache,
    logs: Logs,
    listed: BTreeMap<String, (Instant, Vec<Arc<ConfigCredentials>>)>,
}

impl CredentialReader {
    /// Adds the results of the last diagnosis, without a request.
    pub fn add_known(&self, cluster: &mut Cluster) {
        cluster.credential_cache = self.cache.clone();
        cluster.logs.reuse(&self.logs);
        self.add_listed(cluster);
    }

    /// Only a server watches the values of ConfigMaps. A command lists them where it has log lines.
    pub async fn add_to(&mut self, cluster: &mut Cluster, watches: &ObjectWatches) {
        cluster.credential_cache = self.cache.clone();
        if !watches.remembers() {
            let counts = &cluster.log_counts;
            let with_errors = counts.workloads().filter(|it| counts.has_errors(it));
            let mut due = BTreeSet::from_iter(with_errors.map(|it| it.namespace.clone()));
            due.extend(cluster.logs.containers().map(|it| it.namespace.clone()));
            self.list(due, cluster, watches).await;
        }
        blocking::run(|| cluster.mask_logs());
        self.logs = cluster.logs.clone();
    }

    /// The remarks on a fix can quote notes and Events of a namespace in which no log has errors.
    pub async fn add_for_fixes(&mut self, diagnosis: &Diagnosis, cluster: &mut Cluster, watches: &ObjectWatches) {
        let remedies = diagnosis.findings.iter().flat_map(|it| &it.remedies);
        let namespaces = remedies.map(|it| it.resource().namespace.clone());
        let unlisted = namespaces.filter(|it| !it.is_empty() && !self.listed.contains_key(it));
        self.list(unlisted.collect(), cluster, watches).await;
    }

    async fn list(&mut self, mut due: BTreeSet<String>, cluster: &mut Cluster, watches: &ObjectWatches) {
        if watches.remembers() || cluster.config_maps.is_empty() {
            return;
        }
        due.retain(|name| (self.listed.get(name)).is_none_or(|(at, _)| at.elapsed() >= REFRESH_INTERVAL));
        let client = &watches.client();
        let reads = stream::iter(due).map(|namespace| async move {
            let path = format!("/api/v1/namespaces/{namespace}/configmaps?limit=500");
            let list: Value = get_json(client, &path, READ_TIMEOUT).await?;
            let maps = list["items"].as_array()?.iter();
            let found = Vec::from_iter(maps.filter_map(|map| ConfigCredentials::new(Some(&namespace), &map["data"])));
            Some((namespace, (Instant::now(), found)))
        });
        let read: Vec<_> = reads.buffer_unordered(PARALLEL_READS).collect().await;
        self.listed.extend(read.into_iter().flatten());
        self.add_listed(cluster);
    }

    fn add_listed(&self, cluster: &mut Cluster) {
        if !self.listed.is_empty() {
            cluster.config_credentials = self.listed.values().flat_map(|(_, found)| found.clone()).collect();
        }
    }
}
