//! The kinds of shared causes. A failure joins the first one that has enough witnesses.

use jiff::Timestamp;
use opsdeck_api::{Phrase, phrase};

use super::{
    factors::{Context, Factor, agents, errors, images, nodes, releases, servers, sidecars},
    failure::Failure,
    groups::{Group, Member},
    vetoes::Veto,
};
use crate::model::{Cause, Fix, FoldReason, ResourceRef};

pub(super) struct Row {
    /// Lists the factors of this kind that one failure has.
    pub factors: fn(&Context<'_, '_>, &Failure<'_>) -> Vec<Factor>,
    /// Lists the users of the members' factor that have worked since a time.
    pub healthy: fn(&Context<'_, '_>, &[Member<'_>], Timestamp) -> Vec<ResourceRef>,
    /// Splits the failures of a factor that can have several faults at once.
    pub are_alike: Option<fn(&Failure<'_>, &Failure<'_>) -> bool>,
    /// Tells such faults apart in the stored name, by their first failure.
    pub fingerprint: Option<fn(&Failure<'_>) -> u64>,
    pub vetoes: &'static [Veto],
    pub min_witnesses: usize,
    /// With witnesses in fewer namespaces, each namespace is judged by itself.
    pub min_namespaces: usize,
    /// Each member needs a repair of its own, so the last one keeps the incident and its fix.
    pub keeps_last_member: bool,
    /// With `FailedTogether`, the witnesses must have begun to fail at about the same time.
    pub reason: FoldReason,
    pub cause: Cause,
    /// Begins the title of a change or an error, which is no object. `{}` is the factor's name.
    pub subject: &'static str,
    /// Names the one thing that all members have got, which then makes the title.
    pub culprit: fn(&Group<'_>) -> Option<String>,
    /// None for the title of the cause, or for a change or an error that of its members.
    pub title: Option<&'static str>,
    pub detail: fn(&Context<'_, '_>, &Group<'_>) -> Phrase,
    pub advice: &'static str,
    /// Adds a command to the advice.
    pub fix: fn(&Context<'_, '_>, &Group<'_>, Fix) -> Fix,
    /// Returns whether the cause is critical, even if none of its members is.
    pub is_critical: fn(&Group<'_>) -> bool,
}

/// The first rows break connections, so that the errors of their members blame healthy servers.
pub(super) const PLATFORM: &[Row] = &[
    Row {
        factors: agents::list,
        min_witnesses: 3,
        title: Some("workloads fail on its nodes"),
        advice: "Undo the release of the agent before it reaches further nodes.",
        fix: describe_root,
        ..CHANGE
    },
    SIDECAR,
    Row {
        factors: nodes::awaited_pool,
        cause: Cause::NodeProvisioningFailed,
        title: Some("no capacity for waiting pods"),
        advice: "Give the pool nodes: check the quota and the free capacity of the cloud, raise the pool's maximum, or \
                 allow other machine types and zones. Keep the selectors of the workloads.",
        fix: |_, _, fix| fix.list("", &["nodes", "--show-labels"]).without_rollback(),
        ..CHANGE
    },
    Row {
        factors: nodes::new_nodes,
        title: Some("pods on new nodes reach no server"),
        advice: "Stop replacing nodes. Compare the subnet, the firewall rules and the image of the new ones with the \
                 old ones.",
        fix: list_nodes,
        ..CHANGE
    },
    Row {
        factors: servers::released_stores,
        vetoes: &[Veto::OwnFault],
        title: Some("refuses its clients"),
        advice: "Undo the release of the server, or give its clients what it now demands.",
        fix: describe_root,
        ..CHANGE
    },
    Row {
        factors: errors::certificate,
        advice: "Check the certificate or the issuer that the servers in these errors have in common.",
        ..ERROR
    },
    Row {
        factors: errors::dns_zones,
        subject: "Clients of {}",
        advice: "Check the DNS zone that the names in these errors have in common.",
        ..ERROR
    },
    Row {
        factors: nodes::zone_and_pool,
        healthy: nodes::ready_nodes,
        cause: Cause::NodeGroupUnavailable,
        detail: nodes::describe_group,
        advice: "Check the status of the provider, and the network and the last update of these nodes.",
        fix: list_nodes,
        is_critical: nodes::is_lost_zone,
        ..DEPENDENCY
    },
    Row {
        factors: servers::registries,
        healthy: servers::recent_pulls,
        cause: Cause::RegistryUnreachable,
        detail: |_, group| {
            phrase!(
                "{} workloads cannot pull their images from {}.",
                group.size(),
                group.root.name
            )
        },
        advice: "Check the registry, its limits and the route to it. Until it works, keep the running pods.",
        is_critical: |_| false,
        ..DEPENDENCY
    },
    Row {
        factors: servers::services_without_pods,
        vetoes: &[Veto::FailedRelease, Veto::Routine],
        detail: |_, group| phrase!("{} has no ready pod, and its clients fail.", group.factor.object),
        advice: "Find out why its pods are not ready.",
        fix: |_, group, fix| fix.describe(&group.root).without_rollback(),
        is_critical: |_| true,
        ..DEPENDENCY
    },
    HOST,
    Row {
        factors: servers::services_with_pods,
        detail: |_, group| phrase!("Workloads in several namespaces fail to use {}.", group.factor.object),
        advice: "Check the log and the load of its pods, and its network policies.",
        fix: |_, group, fix| fix.describe(&group.factor.object).without_rollback(),
        ..HOST
    },
];

/// A server that unchanged clients cannot use either explains more than these changes.
pub(super) const RELEASES: &[Row] = &[
    Row {
        factors: sidecars::new,
        healthy: DEPENDENCY.healthy,
        ..SIDECAR
    },
    Row {
        factors: releases::chart,
        subject: "Chart {}",
        advice: "Stop the rollout of this version of the chart.",
        ..RELEASE
    },
    Row {
        factors: releases::image,
        are_alike: Some(releases::have_same_image_fault),
        fingerprint: Some(releases::fingerprint),
        subject: "New images",
        culprit: releases::common_image,
        detail: releases::describe_images,
        advice: "Stop further releases, and repair what these images have in common.",
        ..RELEASE
    },
    Row {
        factors: releases::edit,
        subject: "Same edit",
        advice: "Stop the rollout of this change.",
        ..RELEASE
    },
    Row {
        factors: images::missing,
        are_alike: None,
        subject: "Image {}",
        advice: "Push the image, or correct its name or tag.",
        // Each member has the severity of its own outage, and a preview environment pages nobody.
        is_critical: |_| false,
        ..RELEASE
    },
];

/// The same error tells least about its cause.
pub(super) const ERRORS: &[Row] = &[
    Row {
        factors: errors::way_out,
        fingerprint: None,
        min_witnesses: 3,
        min_namespaces: 3,
        title: Some("outside hosts do not answer"),
        detail: errors::describe_way_out,
        advice: "Check the way out of the cluster: routes, the NAT gateway, firewalls and network policies.",
        ..ERROR
    },
    Row {
        factors: errors::host,
        vetoes: ERROR.vetoes,
        ..HOST
    },
    Row {
        factors: errors::any,
        are_alike: Some(errors::are_alike),
        subject: "Same error",
        advice: "Check the service, the account or the credential that the error names.",
        ..ERROR
    },
];

/// The defaults for a thing whose users fail together.
const DEPENDENCY: Row = Row {
    factors: |_, _| Vec::new(),
    healthy: |_, _, _| Vec::new(),
    are_alike: None,
    fingerprint: None,
    vetoes: &[Veto::Routine],
    min_witnesses: 2,
    min_namespaces: 2,
    keeps_last_member: false,
    reason: FoldReason::FailedTogether,
    cause: Cause::DependencyUnavailable,
    subject: "Workloads",
    culprit: |_| None,
    title: None,
    detail: |_, group| group.factor.detail.clone(),
    advice: "",
    fix: |_, _, fix| fix.without_rollback(),
    is_critical: |group| group.degrades_many(),
};

const HOST: Row = Row {
    factors: servers::hosts,
    healthy: servers::working_clients,
    vetoes: &[Veto::FailedRelease, Veto::Routine, Veto::OwnChange],
    detail: servers::describe_host,
    advice: "Check that host, and the network between the cluster and it.",
    ..DEPENDENCY
};

const CHANGE: Row = Row {
    vetoes: &[],
    keeps_last_member: true,
    reason: FoldReason::SameChange,
    cause: Cause::SharedChange,
    ..DEPENDENCY
};

const SIDECAR: Row = Row {
    factors: sidecars::failing,
    healthy: sidecars::working_users,
    title: Some("injected sidecar fails"),
    detail: sidecars::describe,
    advice: "Undo the last change of the sidecar's injector, then delete the failing pods. Until then, keep the \
             running pods: a rollback of a workload gets the same sidecar.",
    fix: sidecars::inspect_injector,
    ..CHANGE
};

const RELEASE: Row = Row {
    are_alike: Some(releases::have_same_setting_fault),
    min_witnesses: 3,
    fix: releases::point_to_rollbacks,
    ..CHANGE
};

const ERROR: Row = Row {
    are_alike: Some(errors::began_together),
    fingerprint: Some(errors::fingerprint),
    vetoes: &[Veto::OwnFault, Veto::Store, Veto::Old],
    reason: FoldReason::SameError,
    cause: Cause::SharedError,
    detail: |_, _| "Workloads have begun to fail with the same error.".into(),
    fix: |_, _, fix| fix,
    ..DEPENDENCY
};

fn describe_root(_: &Context<'_, '_>, group: &Group<'_>, fix: Fix) -> Fix {
    fix.describe(&group.root)
}

fn list_nodes(_: &Context<'_, '_>, _: &Group<'_>, fix: Fix) -> Fix {
    fix.list("", &["nodes", "-o", "wide"]).without_rollback()
}
