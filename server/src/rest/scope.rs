//! Access by namespace: what the caller of a request may see and change.
//!
//! Handlers read the catalog through [`ApiRequest::snapshot`], which lacks the objects outside the
//! caller's namespaces. A handler therefore needs no checks of its own for these objects.

use super::{Error, listing::not_found, request::ApiRequest};
use crate::auth::authentication::AuthMethod;
use jiff::Timestamp;
use opsdeck_api::{
    Role,
    access::{Grants, Scope},
    phrase,
};
use opsdeck_controllers::remediation::Workflow;
use opsdeck_domain::{
    access::visibility::{Visibility, changes_node},
    fixes::{Plan, Proposed, remarks::QuoteRights},
};
use opsdeck_resources::Typed as _;
use opsdeck_store::catalog::{Catalog, Indexed, Snapshot};
use std::{sync::Arc, time::Duration};

const ONLY_A_SHARE: &str = "insufficient permissions: this is your share of an incident that other namespaces have too. \
                            You can acknowledge it, approve the fixes of your own workloads, and propose one with \
                            POST /api/v1/workloads/{name}/fixes";

// === impl ApiRequest ===

impl ApiRequest {
    /// Returns the part of the cluster that the caller may see.
    pub(super) fn scope(&self) -> Scope {
        self.caller.grants.scope(Role::Viewer)
    }

    /// Returns whether the caller may read live logs in a namespace that it sees.
    pub(super) fn may_read_logs(&self, namespace: &str) -> bool {
        self.app.mcp || self.caller.grants.role_in(namespace) >= Some(Role::Operator)
    }

    /// Returns the namespaces in which the caller may read live logs.
    pub(super) fn scope_of_logs(&self) -> Scope {
        let role = if self.app.mcp { Role::Viewer } else { Role::Operator };
        self.caller.grants.scope(role)
    }

    /// Follows [`Self::may_read_logs`]. The values of ConfigMaps are only for those who can vote,
    /// and viewers get no log of a workload without an incident.
    fn quote_rights(&self) -> QuoteRights {
        let operated = self.caller.grants.scope(Role::Operator);
        QuoteRights {
            logs: self.scope_of_logs(),
            job_logs: self
                .caller
                .grants
                .scope(if self.app.mcp { Role::Agent } else { Role::Operator }),
            config_maps: operated,
            runs: self.scope_of_model_words(),
            source_code: true,
        }
    }

    /// Follows [`Self::may_read_manifests`]. A run gets no words of earlier runs, because it could
    /// repeat them to more readers.
    fn scope_of_model_words(&self) -> Scope {
        if self.caller.via == AuthMethod::Reply {
            return QuoteRights::NONE.runs;
        }
        self.caller
            .grants
            .scope(if self.app.mcp { Role::Agent } else { Role::Operator })
    }

    /// Excludes viewers, because a manifest can hold a credential that the masking misses.
    pub(super) fn may_read_manifests(&self, namespace: &str) -> bool {
        self.may_read_logs(namespace) && self.caller.grants.role_in(namespace) >= Some(Role::Agent)
    }

    /// Returns the current objects that the caller may see.
    pub(super) fn snapshot(&self) -> Arc<Snapshot> {
        self.app.catalog.snapshot_of(self.scope())
    }

    /// Waits at most `limit` until `find` returns something for the caller's snapshot.
    pub(super) async fn wait_for<T>(&self, limit: Duration, find: impl Fn(&Snapshot) -> Option<T>) -> Option<T> {
        self.app.catalog.wait_for(self.scope(), limit, find).await
    }

    /// Returns the current objects that the caller may change with this request.
    pub(super) fn writable_snapshot(&self) -> Arc<Snapshot> {
        self.app
            .catalog
            .snapshot_of(self.caller.grants.scope(self.required_role))
    }

    /// Returns the objects of all namespaces, for decisions that must not depend on the caller.
    /// Nothing of them may become a part of the response.
    pub(super) fn unrestricted_catalog(&self) -> &Arc<Catalog> {
        &self.app.catalog
    }

    /// Returns the operations on fixes, limited to what the caller may see.
    pub(super) fn fixes(&self) -> Workflow<'_> {
        Workflow {
            store: &self.app.fixes,
            catalog: &self.app.catalog,
            writer: &self.app.writer,
            controllers: &self.app.controllers,
            executor: self.app.executor.as_ref(),
            observed: self.app.observed(),
            explainer: self.explainer(),
            caller: &self.caller.principal,
            scope: self.scope(),
            quotes: self.quote_rights(),
        }
    }

    /// Returns 403 unless the caller has the role of the route wherever the fix changes something.
    pub(super) fn require_role_for_fix(&self, plan: &Plan) -> Result<(), Error> {
        let changed = plan.record.visibility().with_actions(&plan.record.proposal.actions);
        let changed = changed.and(Visibility::namespace(plan.object.namespace()));
        (changed.namespaces()).try_for_each(|namespace| self.require_role_in(namespace))
    }

    /// Returns 403 if the proposal changes a node, and the caller lacks the role for the cluster.
    pub(super) fn require_role_for_proposal(&self, proposal: &Proposed) -> Result<(), Error> {
        match proposal.target.namespace.is_empty() || changes_node(&proposal.actions) {
            true => self.require_role_in(""),
            false => Ok(()),
        }
    }

    /// Returns 403 unless the caller has the role of the route in a namespace. The empty name
    /// stands for the whole cluster.
    pub(super) fn require_role_in(&self, namespace: &str) -> Result<(), Error> {
        require_role_in(&self.caller.grants, self.required_role, namespace)
    }

    /// Returns 404 if the caller may not see the object, and 403 if it lacks the role of the route
    /// in a namespace that the object belongs to.
    pub(super) fn require_role_for<K: Indexed>(&self, object: &K) -> Result<(), Error> {
        self.write_check()(object)
    }

    /// Returns whether the caller has a role in all namespaces that an object belongs to.
    pub(super) fn has_role_for<K: Indexed>(&self, role: Role, object: &K) -> bool {
        self.role_check(role)(object).is_ok()
    }

    /// Returns [`Self::require_role_for`] as a function that can outlive the request.
    pub(super) fn write_check<K: Indexed>(&self) -> impl Fn(&K) -> Result<(), Error> + Send + Sync + use<K> {
        self.role_check::<K>(self.required_role)
    }

    fn role_check<K: Indexed>(&self, role: Role) -> impl Fn(&K) -> Result<(), Error> + Send + Sync + use<K> {
        let (catalog, caller) = (self.app.catalog.clone(), self.caller.clone());
        move |object: &K| {
            let grants = &caller.grants;
            if grants.allows(role, "") {
                return Ok(());
            }
            let visibility = catalog.snapshot().visibility(object, Timestamp::now());
            if !visibility.is_in(&grants.scope(Role::Viewer)) {
                return Err(not_found(K::info(), object.namespace(), object.name()));
            }
            let mut namespaces = visibility.namespaces();
            namespaces.try_for_each(|namespace| require_role_in(grants, role, namespace))
        }
    }
}

fn require_role_in(grants: &Grants, role: Role, namespace: &str) -> Result<(), Error> {
    if grants.allows(role, namespace) {
        Ok(())
    } else {
        Err(missing_role(role, namespace))
    }
}

pub(super) fn only_a_share() -> Error {
    Error::forbidden(ONLY_A_SHARE)
}

/// Clients of upstream match the text before the colon.
pub(super) fn missing_role(role: Role, namespace: &str) -> Error {
    let role = role.as_str();
    Error::forbidden(match namespace {
        "" => phrase!("insufficient permissions: this needs the {role} role for the whole cluster"),
        _ => phrase!("insufficient permissions: this needs the {role} role in namespace {namespace}"),
    })
}
