//! Compares an error about a missing credential with the service account and the pod.

use k8s_openapi::api::core::v1::{PodSpec, ServiceAccount};
use opsdeck_api::{WorkloadKind, phrase};

use super::{advice::template, command, network::Advice};
use crate::{
    facts::{
        PodContext,
        identity::Cloud,
        metadata::{annotation, label, name},
        pod::{ContainerView, has_restarted, is_ready},
    },
    model::{Fix, ResourceRef, Verb},
    rules::explanation::edit_workload,
};

/// The account of each pod that names none.
pub(super) const DEFAULT_ACCOUNT: &str = "default";

/// Names the first link that is absent between a container and its identity in a cloud.
pub(super) fn explain(pod: &PodContext<'_, '_>, container: &ContainerView<'_>, cloud: Cloud) -> Option<Advice> {
    let variables = template(pod, container).and_then(|spec| spec.env.as_deref());
    let variables = variables.unwrap_or_default();
    if let Some(own) = variables
        .iter()
        .find(|it| cloud.credential_variables().contains(&it.name.as_str()))
    {
        let text = "Check that its value is not empty, and that a file which it names is mounted.";
        let fact = phrase!("The variable {} is meant to provide the credentials.", own.name);
        return Some((fact, edit_workload(pod, text)));
    }
    let account = account(pod)?;
    let (own, key) = (ResourceRef::of(account), cloud.annotation());
    // The client ID can also be in the environment, and EKS Pod Identity needs no annotation.
    let is_bound = annotation(&account.metadata, key).is_some()
        || (cloud == Cloud::Azure && variables.iter().any(|it| it.name == "AZURE_CLIENT_ID"))
        || (cloud == Cloud::Aws && has_token(pod, cloud) == Some(true));
    let missing_label = cloud
        .pod_label()
        .filter(|key| label(&pod.pod.metadata, key) != Some("true"));
    if !is_bound {
        let (fact, mut fix) = bind(pod, &own, cloud);
        if let Some(key) = missing_label {
            fix.text = phrase!("{} The pod template also needs the label {key}: \"true\".", fix.text);
        }
        return Some((fact, fix));
    }
    if let Some(key) = missing_label {
        let fact = phrase!("The pod lacks the label {key}: \"true\", so it gets no token for its identity.");
        return Some((fact, edit_workload(pod, "Add the label to the pod template.")));
    }
    if has_token(pod, cloud) == Some(false) {
        let text =
            "A webhook adds the token only when a pod is created. Check that the webhook runs, then replace the pod.";
        let fact = phrase!("The identity is configured for {own}, but the pod has no volume with its token.");
        return Some((fact, Fix::new(text).describe(&ResourceRef::of(pod.pod))));
    }
    let text = "Check that the identity trusts this namespace and account, and that the SDK of the program supports workload identity.";
    let fact = phrase!("The identity is configured for {own}.");
    Some((fact, Fix::new(text).command(command(container))))
}

/// Explains a refusal of a pod that runs as `default`, while an account with an identity seems to
/// be meant for it.
pub(super) fn unused_account(pod: &PodContext<'_, '_>, container: &ContainerView<'_>) -> Option<Advice> {
    let account = account(pod).filter(|it| name(&it.metadata) == DEFAULT_ACCOUNT)?;
    let mut clouds = [Cloud::Aws, Cloud::Azure, Cloud::Google].into_iter();
    let cloud = clouds.find(|cloud| intended_account(pod, *cloud).is_some())?;
    let mut variables = template(pod, container)?.env.iter().flatten();
    let has_own = variables.any(|it| cloud.credential_variables().contains(&it.name.as_str()));
    if has_own || annotation(&account.metadata, cloud.annotation()).is_some() {
        return None;
    }
    Some(bind(pod, &ResourceRef::of(account), cloud))
}

/// Explains a missing token of the API server, if the service account turns it off.
pub(super) fn withheld_token(pod: &PodContext<'_, '_>) -> Option<Advice> {
    let account = account(pod)?;
    if account.automount_service_account_token != Some(false) || spec(pod)?.automount_service_account_token.is_some() {
        return None;
    }
    let fact = phrase!("{} turns off the token for its pods.", ResourceRef::of(account));
    Some((
        fact,
        edit_workload(
            pod,
            "Set automountServiceAccountToken to true in the pod template only if the program is meant to use that token.",
        ),
    ))
}

/// Returns the advice for an account without an identity. An identity has rights, so the change is
/// only printed.
fn bind(pod: &PodContext<'_, '_>, own: &ResourceRef, cloud: Cloud) -> Advice {
    let key = cloud.annotation();
    let fact = phrase!("The pod runs as {own}, which lacks the annotation {key}.");
    let Some(other) = intended_account(pod, cloud) else {
        if own.name == DEFAULT_ACCOUNT {
            let text = "Create a service account with this annotation, and set serviceAccountName. The rights of default reach every pod that names no account.";
            return (fact, edit_workload(pod, text));
        }
        let text = "Add it with the identity to use, then replace the pods. If the binding is made in the cloud instead, check it there.";
        return (fact, Fix::new(text).edit(own));
    };
    let workload = &pod.workload.resource;
    let fix = Fix::new(phrase!(
        "The service account {other} has it. If that one is meant, set serviceAccountName: {other}."
    ));
    if WorkloadKind::has_rollouts(&workload.kind) {
        return (
            fact,
            fix.command(Verb::Set("serviceaccount").of(workload).with(&[other])),
        );
    }
    (fact, fix.edit(workload))
}

/// Returns the account with an identity that is named like the workload, or else the only one that
/// no workload uses.
fn intended_account<'a>(pod: &PodContext<'_, 'a>, cloud: Cloud) -> Option<&'a str> {
    let workload = &pod.workload.resource;
    let accounts = pod.index.cluster.service_accounts.in_namespace(&workload.namespace);
    let bound = accounts.filter(|account| annotation(&account.metadata, cloud.annotation()).is_some());
    let mut names: Vec<&str> = bound.map(|account| name(&account.metadata)).collect();
    if let Some(namesake) = names.iter().find(|name| **name == workload.name) {
        return Some(namesake);
    }
    for spec in pod
        .index
        .workloads_in(&workload.namespace)
        .filter_map(|other| other.spec())
    {
        names.retain(|name| *name != account_name(spec));
    }
    match names.as_slice() {
        [only] => Some(only),
        _ => None,
    }
}

/// Returns whether a webhook has given the pod its token. None if the volumes are not known, which
/// watches keep only for failing pods.
fn has_token(pod: &PodContext<'_, '_>, cloud: Cloud) -> Option<bool> {
    let names = cloud.token_volumes();
    if names.is_empty() || is_ready(pod.pod) || !has_restarted(pod.pod) {
        return None;
    }
    let volumes = pod.pod.spec.as_ref()?.volumes.as_ref()?;
    Some(volumes.iter().any(|volume| names.contains(&volume.name.as_str())))
}

fn account<'a>(pod: &PodContext<'_, 'a>) -> Option<&'a ServiceAccount> {
    let account = ResourceRef::new(
        "ServiceAccount",
        &pod.workload.resource.namespace,
        account_name(spec(pod)?),
    );
    pod.index.cluster.service_accounts.find(&account)
}

fn spec<'a>(pod: &PodContext<'_, 'a>) -> Option<&'a PodSpec> {
    pod.pod.spec.as_deref()
}

fn account_name(spec: &PodSpec) -> &str {
    spec.service_account_name.as_deref().unwrap_or(DEFAULT_ACCOUNT)
}
