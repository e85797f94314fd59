//! Lets the freezes of the servers in the cluster hold back the fixes of `opsdeck mcp`.

use super::reconcile::Worker;
use opsdeck_api::fix::Freeze;
use opsdeck_domain::fixes::Plan;
use opsdeck_remediation::PreparedFix;
use opsdeck_resources::Typed as _;
use opsdeck_store::{
    fixes::{Search, installation::FreezeState},
    source::BoxError,
};

const UNKNOWN_FREEZES: &str = "Opsdeck seems to run in this cluster, but you cannot read whether it has frozen \
                               fixes. See Settings in its dashboard before you approve.";

impl Worker<'_> {
    /// Returns the freezes of other servers that hold back the next write of a fix.
    pub(super) async fn server_freezes(&self, plan: &Plan, search: Search) -> Result<Vec<Freeze>, BoxError> {
        match &self.store.server_freezes {
            Some(servers) if plan.record.is_due() => {
                let namespaces = plan.record.namespaces(plan.object.namespace()).collect();
                Ok(servers.read(&namespaces, search).await?.freezes())
            }
            _ => Ok(Vec::new()),
        }
    }

    /// Returns the warning for a user who may not read those freezes.
    pub(super) async fn unknown_freezes(&self, fix: &PreparedFix) -> Option<String> {
        let servers = self.store.server_freezes.as_ref()?;
        let namespaces = [fix.target.namespace.as_str()].into();
        let state = servers.read(&namespaces, Search::UnlessFound).await.ok()?;
        matches!(state, FreezeState::Unknown).then(|| UNKNOWN_FREEZES.to_owned())
    }
}
