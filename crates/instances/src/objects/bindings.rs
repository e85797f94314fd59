//! The ServiceAccount, and the bindings that let its watcher read workloads.

use crate::{
    Object, Problem, WatchGrant,
    metadata::{owned, unowned},
    spec::unless_empty,
    watching::{may_watch, may_watch_cluster, watched_namespaces},
};
use k8s_openapi::api::{
    core::v1::ServiceAccount,
    rbac::v1::{ClusterRoleBinding, RoleBinding, RoleRef, Subject},
};
use opsdeck_api::phrase;
use opsdeck_resources::{Instance, ObjectMeta, Typed as _};

/// The only role that Opsdeck binds.
const WATCHER_CLUSTER_ROLE: &str = "chatcli-watcher";

/// Returns the names of an Instance's RoleBindings in other namespaces, and of its
/// ClusterRoleBinding. The second is that of the operator, and the same for `a-b/c` and `a/b-c`.
pub fn binding_names(namespace: &str, name: &str) -> [String; 2] {
    [
        format!("{WATCHER_CLUSTER_ROLE}:{namespace}:{name}"),
        format!("{namespace}-{name}-watcher"),
    ]
}

pub(crate) fn service_account(instance: &Instance) -> ServiceAccount {
    let account = instance.spec.service_account.as_ref();
    ServiceAccount {
        metadata: ObjectMeta {
            annotations: account.and_then(|account| unless_empty(account.annotations.clone())),
            ..owned(instance, instance.name())
        },
        ..ServiceAccount::default()
    }
}

/// Returns a RoleBinding for each watched namespace that is allowed. An Instance that watches
/// other namespaces and may watch all gets a ClusterRoleBinding, which also covers nodes.
pub(crate) fn watcher_bindings(instance: &Instance, grants: &[WatchGrant]) -> Vec<Object> {
    let (own, watched) = (instance.namespace(), watched_namespaces(instance));
    let [foreign_name, cluster_name] = binding_names(own, instance.name());
    let role_ref = RoleRef {
        api_group: "rbac.authorization.k8s.io".into(),
        kind: "ClusterRole".into(),
        name: WATCHER_CLUSTER_ROLE.into(),
    };
    let subjects = Some(vec![Subject {
        kind: "ServiceAccount".into(),
        name: instance.name().into(),
        namespace: Some(own.into()),
        api_group: None,
    }]);
    if may_watch_cluster(grants, instance) && watched.iter().any(|namespace| *namespace != own) {
        let binding = ClusterRoleBinding {
            metadata: unowned(instance, None, cluster_name),
            role_ref,
            subjects,
        };
        return vec![binding.into()];
    }
    let binding = |namespace| RoleBinding {
        metadata: if namespace == own {
            owned(instance, instance.name_with("watcher"))
        } else {
            unowned(instance, Some(namespace), foreign_name.clone())
        },
        role_ref: role_ref.clone(),
        subjects: subjects.clone(),
    };
    (watched.into_iter())
        .filter(|namespace| may_watch(grants, instance, namespace))
        .map(|namespace| binding(namespace).into())
        .collect()
}

pub(crate) fn refused_namespaces(instance: &Instance, grants: &[WatchGrant]) -> Option<Problem> {
    let refused: Vec<&str> = (watched_namespaces(instance).into_iter())
        .filter(|namespace| !may_watch(grants, instance, namespace))
        .collect();
    // Says nothing about the current rights: a binding that Opsdeck may not delete can remain.
    let message = phrase!(
        "No admin has allowed the watcher in {}. To allow a namespace, use --instance-watch-namespaces {}/{}={}, \
         or instances.watchNamespaces in the chart.",
        refused.join(", "),
        instance.namespace(),
        instance.name(),
        refused.first()?,
    );
    Some(Problem::new("WatchNotAllowed", message))
}
