//! Notices a cluster that takes other writes but no new Issues, for example because of a webhook.
//!
//! A failed write only starts dry runs in Opsdeck's namespace, which no tenant can influence.

use super::{WRITE_TIMEOUT, api, within};
use crate::{lock, source::WriteError};
use kube::{Client, api::PostParams};
use opsdeck_domain::incidents::lifecycle::write_outage::WriteOutage;
use opsdeck_resources::{Address, Kind};
use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex},
    time::Duration,
};
use tokio::{
    sync::Notify,
    time::{Instant, sleep},
};

const DRY_RUN_INTERVAL: Duration = Duration::from_secs(3);
const MAX_STALL: Duration = Duration::from_secs(60);

#[derive(Default)]
pub(super) struct Refusals {
    failed: Notify,
    /// The result of the last dry run.
    pub(super) reason: Mutex<Option<WriteOutage>>,
    stalled_since: Mutex<BTreeMap<String, Instant>>,
}

impl Refusals {
    /// Notes the result of creating an Issue. Lasting timeouts of a single namespace become a
    /// refusal, so that the caller stores the incident in Opsdeck's namespace.
    pub(super) fn note<T>(&self, namespace: String, result: Result<T, WriteError>) -> Result<T, WriteError> {
        if !matches!(result, Ok(_) | Err(WriteError::Exists(_))) {
            self.failed.notify_one();
        }
        let mut stalled = lock(&self.stalled_since);
        if !matches!(result, Err(WriteError::Timeout(_))) || lock(&self.reason).is_some() {
            stalled.remove(&namespace);
        } else if stalled.entry(namespace).or_insert_with(Instant::now).elapsed() >= MAX_STALL {
            return result.map_err(|error| WriteError::ForbiddenByCluster(error.into()));
        }
        result
    }

    pub(super) async fn check(self: Arc<Self>, client: Client, own_namespace: String) {
        let (issues, mut issue) = (
            api(&client, Kind::Issue, Some(&own_namespace)),
            WriteOutage::Refused.manifest("test"),
        );
        Address::new(Kind::Issue, own_namespace, "opsdeck-dry-run").apply_to(&mut issue);
        let issue = serde_json::from_value(issue).expect("the manifest has valid metadata");
        let params = PostParams {
            dry_run: true,
            field_manager: None,
        };
        loop {
            self.failed.notified().await;
            let error = within(WRITE_TIMEOUT, issues.create(&params, &issue)).await.err();
            let reason = error.as_ref().map(|error| match error {
                // The leader keeps an incident in memory as soon as it gets such an answer.
                kube::Error::Api(it) if matches!(it.code, 400 | 403 | 422) => WriteOutage::Forbidden,
                kube::Error::Api(it) if it.message.starts_with("namespaces ") => WriteOutage::Forbidden,
                _ => WriteOutage::Refused,
            });
            let is_new = std::mem::replace(&mut *lock(&self.reason), reason) != reason;
            if let Some(error) = error.inspect(|_| self.failed.notify_one()).filter(|_| is_new) {
                tracing::warn!(%error, "the cluster takes no new Issues");
            }
            sleep(DRY_RUN_INTERVAL).await;
        }
    }
}
