//! The rights, the mode and the limits of an installation.

use super::protected::{ProtectedNamespaces, Protection};
use jiff::SignedDuration;
use opsdeck_api::{Phrase, fix::Freeze, phrase};
use opsdeck_diagnosis::ResourceRef;
use opsdeck_remediation::{Check, PreparedFix, Request, Rights, proof::ProofTimes};

#[derive(Clone, Debug)]
pub struct Settings {
    pub rights: Rights,
    /// The namespaces that the rights cover. Empty for all.
    pub namespaces: Vec<String>,
    /// The exceptions from "all". None for a command that has only the rights of its user.
    pub protected: Option<ProtectedNamespaces>,
    /// See [`crate::access::tenancy`]. The policies of this namespace are a floor for all others.
    pub own_namespace: String,
    pub mode: Mode,
    pub times: ProofTimes,
    pub max_automatic_per_hour: u32,
    /// Names of the Secrets with access to Git servers.
    pub git_secrets: Vec<String>,
}

opsdeck_api::words! {
    #[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
    pub enum Mode {
        /// Fixes are only suggested.
        Observe = "observe",
        /// A person or a policy approves each fix.
        #[default]
        Approve = "approve",
        /// The proposals of the rules run without a person, unless the change needs one.
        Auto = "auto",
    }
}

// === impl Settings ===

impl Settings {
    /// Returns whether this installation applies fixes in any namespace.
    pub fn applies_fixes(&self) -> bool {
        self.rights != Rights::None && self.mode != Mode::Observe
    }

    /// Returns whether the rights cover objects of this namespace. It is empty for a node.
    pub fn covers(&self, namespace: &str) -> bool {
        let is_listed = self.namespaces.is_empty() || self.namespaces.iter().any(|other| other == namespace);
        match namespace {
            "" => self.rights == Rights::All,
            _ => self.rights != Rights::None && is_listed && self.protection(namespace).is_none(),
        }
    }

    fn protection(&self, namespace: &str) -> Option<Protection> {
        self.protected.as_ref()?.protection(namespace)
    }

    /// Tells how to allow fixes in a namespace that gets none.
    fn how_to_allow(&self, namespace: &str) -> Phrase {
        match self.protection(namespace) {
            Some(Protection::Team) => phrase!(
                "The namespace {} belongs to a team, and gets no fixes. To allow them, add it to \
                 teams.NAME.fixes in the Helm chart (--remediation-namespaces).",
                namespace
            ),
            // A list with only this name would end the fixes everywhere else.
            Some(Protection::System) if self.namespaces.is_empty() => phrase!(
                "The namespace {} belongs to Kubernetes or to Opsdeck, and gets no fixes. To allow them, add it \
                 to permissions.remediationNamespaces in the Helm chart (--remediation-namespaces), beside * for \
                 the other namespaces.",
                namespace
            ),
            Some(Protection::System) | None => phrase!(
                "Opsdeck has no rights to apply fixes in the namespace {}. To grant them, add it to \
                 permissions.remediationNamespaces in the Helm chart (--remediation-namespaces).",
                namespace
            ),
        }
    }

    /// Tells how to allow a change of an object in a protected namespace, or of that namespace.
    fn protection_of_object(&self, kind: &str, namespace: &str, name: &str) -> Option<Phrase> {
        let namespace = if kind == "Namespace" { name } else { namespace };
        self.protection(namespace).map(|_| self.how_to_allow(namespace))
    }

    /// Checks each object that a fix changes, because it can be outside the target's namespace.
    fn protection_of_operations(&self, fix: &PreparedFix) -> Option<Phrase> {
        fix.operations.iter().find_map(|operation| {
            // A drain is a fix of the node. The namespaces of Applications have a setting of their
            // own.
            let is_drain = fix.target.kind == "Node" && matches!(operation.request, Request::Evict);
            if is_drain || operation.check == Check::Synced {
                return None;
            }
            let object = &operation.object;
            self.protection_of_object(&object.kind, &object.namespace, &object.name)
        })
    }

    /// Returns the rights with which fixes of this object are applied.
    pub fn rights_on(&self, target: &ResourceRef) -> Rights {
        self.obstacle(target).map_or(self.rights, |_| Rights::None)
    }

    /// Tells why no fix of this object is applied, and how to change that.
    pub fn obstacle(&self, target: &ResourceRef) -> Option<Phrase> {
        let namespace = &target.namespace;
        Some(match self.rights {
            Rights::None => "Opsdeck has no rights to apply fixes. To grant them, set permissions.remediation \
                             in the Helm chart (--remediation) to workloads or all."
                .into(),
            _ if self.mode == Mode::Observe => "Opsdeck applies no fixes in the mode observe. To change that, set \
                                                remediation.mode in the Helm chart (--remediation-mode) to approve."
                .into(),
            _ if self.covers(namespace) => return self.protection_of_object(&target.kind, namespace, &target.name),
            _ if namespace.is_empty() => NEEDS_ALL_RIGHTS.into(),
            _ => self.how_to_allow(namespace),
        })
    }

    /// Tells why this fix is only suggested.
    pub fn obstacle_to(&self, fix: &PreparedFix) -> Option<Phrase> {
        let is_of_cluster = fix.target.namespace.is_empty() && fix.target.kind != "Node";
        let is_sync = fix.operations.iter().any(|operation| operation.check == Check::Synced);
        let of_fix = match fix {
            _ if fix.rights > self.rights && fix.rights == Rights::ConfigMaps => Some(NEEDS_CONFIG_MAPS),
            _ if fix.rights > self.rights => Some(NEEDS_ALL_RIGHTS),
            _ if is_of_cluster && !self.namespaces.is_empty() => Some(NEEDS_ALL_NAMESPACES),
            _ if !fix.is_checked_by_server && is_sync => Some(NEEDS_SYNC),
            _ if !fix.is_checked_by_server && !fix.target.group.is_empty() => Some(NEEDS_GROUP),
            _ if !fix.is_checked_by_server => Some(DRY_RUN_FORBIDDEN),
            _ => None,
        };
        self.obstacle(&fix.target)
            .or_else(|| self.protection_of_operations(fix))
            .or(of_fix.map(Phrase::from))
    }
}

pub(super) const NEEDS_CONFIG_MAPS: &str = "Opsdeck has no rights to change ConfigMaps. To grant them, set \
                                            permissions.remediation in the Helm chart (--remediation) to configmaps.";
pub(super) const NEEDS_ALL_RIGHTS: &str = "Opsdeck has no rights on nodes, Secrets, policies and commands in containers. To grant \
                                them, set permissions.remediation in the Helm chart (--remediation) to all.";
const NEEDS_ALL_NAMESPACES: &str = "Opsdeck changes this object only if it may apply fixes in all namespaces. Make \
                                    the change yourself.";
const NEEDS_GROUP: &str = "Opsdeck has no rights on this custom resource. To grant them, add its API group to \
                           permissions.remediationGroups in the Helm chart.";
const NEEDS_SYNC: &str = "Opsdeck may not sync this application. To allow that, add its namespace to \
                          permissions.argoSyncNamespaces in the Helm chart.";
const DRY_RUN_FORBIDDEN: &str = "The cluster does not allow Opsdeck to make this change. `opsdeck rbac \
                                 --remediation` prints the permissions that it needs.";

impl Default for Settings {
    fn default() -> Self {
        Self {
            rights: Rights::None,
            namespaces: Vec::new(),
            protected: None,
            own_namespace: String::new(),
            mode: Mode::default(),
            times: ProofTimes {
                soak: SignedDuration::from_mins(2),
                timeout: SignedDuration::from_mins(5),
            },
            max_automatic_per_hour: 5,
            git_secrets: Vec::new(),
        }
    }
}

/// Describes the freeze that holds back the fixes of a namespace, if there is one.
pub fn freeze_of(freezes: &[Freeze], namespace: &str) -> Option<Phrase> {
    let applies = |freeze: &&Freeze| freeze.namespace.as_ref().is_none_or(|frozen| frozen == namespace);
    let Freeze {
        namespace, by, reason, ..
    } = freezes.iter().find(applies)?;
    let scope = namespace.as_ref().map(|name| phrase!("the namespace {}", name));
    let reason = Some(reason).filter(|reason| !reason.is_empty());
    Some(phrase!(
        "{} has frozen all fixes in {}{}. Nothing is applied or undone until the freeze ends.",
        by,
        scope.unwrap_or_else(|| "the cluster".into()),
        reason.map(|reason| format!(" ({reason})")).unwrap_or_default()
    ))
}
