//! Turns a log pattern into an explanation and a fix that fit the objects.

use k8s_openapi::api::core::v1::{Container, Node};
use opsdeck_api::{Phrase, phrase};
use serde_json::json;

use super::{
    command, databases, files, identity,
    network::{self, Advice},
    rights, sidecars, state, variables,
};
use crate::{
    facts::{
        PodContext,
        identity::Cloud,
        metadata::label,
        pod::{ContainerView, is_ready, node_name},
    },
    graph::errors::{is_host, target},
    logs::{
        built_in,
        pattern::{Adviser, Pattern, Tool},
        programs::Role,
    },
    model::{Fix, Remedy, ResourceRef, Verb, text::contains_any},
    rules::{
        dns,
        explanation::{edit_workload, inspect_pod},
        patch, runtime, services,
    },
};

const ARCHITECTURE_LABEL: &str = "kubernetes.io/arch";
/// Parts of the names of variables and Secrets that belong to a database.
const DATABASE_WORDS: &[&str] = &["db", "database", "datasource", "sql", "pg"];

/// Returns the explanation and the fix for a line that a pattern matches. The former is empty for
/// a pattern without a cause.
pub(super) fn advise(pod: &PodContext<'_, '_>, container: &ContainerView<'_>, pattern: &Pattern, line: &str) -> Advice {
    let fix = |text: Phrase| match pattern.command {
        Tool::Logs => Fix::new(text).command(command(container)),
        Tool::Edit => edit_workload(pod, text),
    };
    if pattern.is_of_team() {
        let reason = match &pattern.author {
            Some(author) => phrase!("Its log matches a rule that {author} has written."),
            None => phrase!("Its log matches the rule {}.", pattern.id),
        };
        let mut fix = fix(Phrase::verbatim(&pattern.advice));
        // Other words for a failed migration do not make its rollback safe.
        if built_in::known(line).is_some_and(|known| known.no_rollback.is_some()) {
            fix = fix.without_rollback();
        }
        return (reason, fix);
    }
    let reason = || Phrase::from(&pattern.reason);
    let written_or = |specific: Option<Phrase>| fix(specific.unwrap_or_else(|| Phrase::from(&pattern.advice)));
    let with_fact = |advice: Option<Advice>| match advice {
        Some((fact, fix)) => Fix {
            text: phrase!("{fact} {}", fix.text),
            ..fix
        },
        None => written_or(None),
    };
    let of_identity = |cloud| (reason(), with_fact(identity::explain(pod, container, cloud)));
    let (reason, fix) = match pattern.adviser {
        None => (reason(), written_or(None)),
        Some(Adviser::Account) => (reason(), with_fact(identity::unused_account(pod, container))),
        Some(Adviser::Architecture) => wrong_architecture(pod),
        Some(Adviser::AwsIdentity) => of_identity(Cloud::Aws),
        Some(Adviser::AzureIdentity) => of_identity(Cloud::Azure),
        Some(Adviser::Certificate) => (reason(), written_or(certificate_owner(pod, line))),
        Some(Adviser::Database) => {
            let specific = network::connection(pod, container, line);
            let specific = specific.or_else(|| network::ready_database(pod, container, line));
            fitted(&pattern.reason, specific, written_or(None))
        }
        Some(Adviser::Disk) => (reason(), free_disk(pod, container)),
        Some(Adviser::GoogleIdentity) => of_identity(Cloud::Google),
        Some(Adviser::Gpu) => (reason(), written_or(install_driver(pod, container))),
        Some(Adviser::Heap) => (reason(), edit_workload(pod, runtime::enlarge_heap(container))),
        Some(Adviser::Iptables) => (reason(), written_or(load_modules(pod, container))),
        Some(Adviser::LockHolder) => (reason(), written_or(state::stop_rival(pod))),
        Some(Adviser::Login) => {
            let specific = old_password(pod, container, line);
            fitted(&pattern.reason, specific, correct_login(pod, container))
        }
        Some(Adviser::Lookup) => failed_lookup(pod, line),
        Some(Adviser::Memory) => (reason(), runtime::raise_memory_limit(pod, container)),
        Some(Adviser::Mount) => {
            let fact = files::explain(pod, container, line).map(|(fact, _)| fact);
            (
                reason(),
                with_fact(fact.map(|fact| (fact, edit_workload(pod, &pattern.advice)))),
            )
        }
        Some(Adviser::NewerImage) => match state::refused_upgrade(pod, container) {
            Some(advice) => return (reason(), fix(advice)),
            None => (reason(), written_or(state::run_newer_image(pod, container))),
        },
        Some(Adviser::Path) => forbidden_path(pod, line).unwrap_or_else(|| (reason(), written_or(None))),
        Some(Adviser::Port) => {
            let remedies = sidecars::free_port(pod, &container.status.name, line).unwrap_or_default();
            (reason(), edit_workload(pod, free_port(pod)).remedies(remedies))
        }
        Some(Adviser::ReadOnlyVolume) => (reason(), make_writable(pod, container, line)),
        Some(Adviser::Rights) => rights::grant_access(pod, line),
        Some(Adviser::Token) => (
            reason(),
            with_fact(identity::withheld_token(pod)).remedies(mount_token(pod)),
        ),
        Some(Adviser::Variable) => variables::add_missing(pod, container, line),
        Some(Adviser::VolumeOwner) => (reason(), allow_volume(pod, container, line)),
    };
    match pattern.no_rollback {
        Some(_) => (reason, fix.without_rollback()),
        None => (reason, fix),
    }
}

/// The general fix applies only if the objects tell nothing about the case.
fn fitted(reason: &str, specific: Option<Advice>, general: Fix) -> Advice {
    match specific {
        Some((fact, fix)) => (phrase!("{reason:tr} {fact}"), fix),
        None => (reason.into(), general),
    }
}

/// Returns the advice for the expired certificate of a server outside of the cluster.
fn certificate_owner(pod: &PodContext<'_, '_>, line: &str) -> Option<Phrase> {
    // With an alert of TLS, the server rejects the certificate of its client.
    if contains_any(&line.to_lowercase(), &["remote error", "alert"]) {
        return None;
    }
    let host = target(pod.index, pod.workload, line).filter(is_host)?.name;
    Some(phrase!(
        "The certificate is that of {host}, outside of the cluster. Ask its owner to renew it."
    ))
}

fn failed_lookup(pod: &PodContext<'_, '_>, line: &str) -> Advice {
    let (namespace, resolver) = (&pod.workload.resource.namespace, network::other_resolver(pod, line));
    if !dns::is_unanswered(line) {
        return fitted(
            "It cannot resolve a host name.",
            resolver.or_else(|| network::unknown_name(pod, line)),
            Fix::new("Correct the host name. If it is outside of the cluster, check the upstream DNS servers.")
                .list(namespace, &["services"]),
        );
    }
    fitted(
        "It gets no answer from the DNS.",
        resolver.or_else(|| network::blocked_lookup(pod).or_else(|| network::outside_name(pod, line))),
        Fix::new("Check the pods of the cluster DNS, and that network policies and the node admit requests to them.")
            .list(namespace, &["networkpolicies"]),
    )
}

fn forbidden_path(pod: &PodContext<'_, '_>, line: &str) -> Option<Advice> {
    let reason = phrase!("Its user has no permission for {}.", quoted_path(line)?);
    let text = "Correct runAsUser, or the permissions in the image. For temporary files, mount an emptyDir volume.";
    Some((reason, edit_workload(pod, text)))
}

/// Returns the advice for a container that may already change iptables.
fn load_modules(pod: &PodContext<'_, '_>, container: &ContainerView<'_>) -> Option<Phrase> {
    let context = template(pod, container)?.security_context.as_ref()?;
    let mut added = context.capabilities.iter().flat_map(|all| all.add.iter().flatten());
    let text = "The container may change iptables, so the node lacks the kernel modules. Load them, such as \
                iptable_nat, or use an image for nftables.";
    (context.privileged == Some(true) || added.any(|capability| capability == "NET_ADMIN")).then(|| text.into())
}

/// Returns the advice for a container that already has a GPU.
fn install_driver(pod: &PodContext<'_, '_>, container: &ContainerView<'_>) -> Option<Phrase> {
    let mut limits = template(pod, container)?.resources.as_ref()?.limits.as_ref()?.keys();
    let text = "Give the node a driver that fits the CUDA version of the image, and run the pod with NVIDIA's runtime.";
    limits
        .any(|resource| resource.starts_with("nvidia.com/"))
        .then(|| text.into())
}

/// Returns the first absolute path in quotes.
fn quoted_path(line: &str) -> Option<&str> {
    let mut quoted = line.split(['"', '\'']).skip(1);
    let path = quoted.find(|text| text.starts_with('/') && !text.contains(' '))?;
    Some(path.trim_end_matches('\\'))
}

/// Returns the container as the pod template has it. Watches drop the environment of pods.
pub(crate) fn template<'a>(pod: &PodContext<'_, 'a>, container: &ContainerView<'_>) -> Option<&'a Container> {
    let spec = pod.workload.template?.spec.as_ref()?;
    services::containers(spec).find(|spec| spec.name == container.status.name)
}

/// Returns the advice for a volume whose files the user of a container may not use.
fn allow_volume(pod: &PodContext<'_, '_>, container: &ContainerView<'_>, line: &str) -> Fix {
    let spec = pod.workload.template.and_then(|template| template.spec.as_ref());
    let mounts = template(pod, container).and_then(|spec| spec.volume_mounts.as_deref());
    let mut volumes = spec.into_iter().flat_map(|spec| spec.volumes.iter().flatten());
    let ignores_group = volumes.any(|volume| {
        let mut mounts = mounts.unwrap_or_default().iter();
        (volume.host_path.is_some() || volume.nfs.is_some())
            && mounts.any(|mount| mount.name == volume.name && line.contains(&mount.mount_path))
    });
    if ignores_group || spec.is_some_and(|spec| spec.security_context.as_ref().is_some_and(|it| it.fs_group.is_some()))
    {
        let text = "Make the user of the container the owner of the files, on the storage or in an init container. fsGroup \
         changes only their group, and nothing on hostPath and NFS volumes.";
        return edit_workload(pod, text);
    }
    let own = template(pod, container)
        .and_then(|it| it.security_context.as_ref())
        .and_then(|it| it.run_as_group.or(it.run_as_user));
    let shared = spec
        .and_then(|it| it.security_context.as_ref())
        .and_then(|it| it.run_as_group.or(it.run_as_user));
    let field = own
        .or(shared)
        .filter(|id| *id > 0)
        .map(|id| ("securityContext.fsGroup".into(), json!(id)));
    let remedy = patch::pod(
        pod.workload,
        field,
        "The kubelet gives this group access to all files of the volumes.",
    );
    edit_workload(
        pod,
        "Set fsGroup in the security context, or correct the owner of the files.",
    )
    .remedies(remedy)
}

fn mount_token(pod: &PodContext<'_, '_>) -> Option<Remedy> {
    let is_off = pod.workload.spec()?.automount_service_account_token == Some(false);
    let field = is_off.then(|| ("automountServiceAccountToken".into(), json!(true)));
    patch::pod(
        pod.workload,
        field,
        "The program needs the token, which gives the pod the rights of its service account.",
    )
}

/// Explains a refused login if client and database read the same Secret.
fn old_password(pod: &PodContext<'_, '_>, container: &ContainerView<'_>, line: &str) -> Option<Advice> {
    let secret = password_source(template(pod, container)?)?.1?;
    let database = databases::find(pod, line)?;
    let claim = databases::claim_before_secret(pod.index, database, secret)?;
    let fact = phrase!(
        "{} reads the same Secret, but its claim {claim} is older and keeps the password of the first start.",
        database.resource
    );
    let fix = Fix::new(phrase!(
        "Put the earlier password into the Secret {secret}, or change the password inside the database."
    ));
    Some((fact, fix.command(command(container)).without_rollback()))
}

fn correct_login(pod: &PodContext<'_, '_>, container: &ContainerView<'_>) -> Fix {
    let resource = &pod.workload.resource;
    let Some((place, secret)) = template(pod, container).and_then(password_source) else {
        return Fix::new("Correct the user or password in the configuration.").command(command(container));
    };
    match secret {
        Some(secret) => Fix::new(phrase!("Correct the login in {place}, then restart the pods."))
            .edit(&ResourceRef::new("Secret", &resource.namespace, secret)),
        None => Fix::new(phrase!("Correct the login in {place}.")).edit(resource),
    }
}

/// Describes from where a container gets the password of its database, and returns the Secret.
fn password_source(container: &Container) -> Option<(Phrase, Option<&str>)> {
    let has_word = |name: &str, words: &[&str]| words.iter().any(|word| name.to_lowercase().contains(word));
    let variables = container.env.iter().flatten().filter_map(|variable| {
        let secret = variable
            .value_from
            .as_ref()
            .and_then(|from| from.secret_key_ref.as_ref());
        let is_database = names_database(&variable.name);
        let is_password = has_word(&variable.name, &["pass", "pwd"]);
        let is_url = secret.is_some() && is_database && has_word(&variable.name, &["url", "uri", "dsn"]);
        let place = match secret {
            Some(secret) => phrase!("the Secret {} (key {})", secret.name, secret.key),
            None => phrase!("the variable {}", variable.name),
        };
        let secret = secret.map(|secret| secret.name.as_str());
        (is_password || is_url).then_some(((is_database, true, is_password), place, secret))
    });
    let secrets = container.env_from.iter().flatten().filter_map(|from| {
        let name = from.secret_ref.as_ref()?.name.as_str();
        let rank = (names_database(name), false, false);
        Some((rank, phrase!("the Secret {name}"), Some(name)))
    });
    let (_, place, secret) = variables.chain(secrets).max_by_key(|(rank, ..)| *rank)?;
    Some((place, secret))
}

fn names_database(name: &str) -> bool {
    let name = name.to_lowercase();
    contains_any(&name, DATABASE_WORDS)
        || Role::Database
            .programs()
            .any(|database| database.schemes.occur_in(&name))
}

/// Returns the fix for the read-only volume whose path a line names.
fn make_writable(pod: &PodContext<'_, '_>, container: &ContainerView<'_>, line: &str) -> Fix {
    let mounts = template(pod, container).and_then(|spec| spec.volume_mounts.as_deref());
    let mounts = mounts.unwrap_or_default().iter();
    let named = mounts.filter(|mount| line.contains(&mount.mount_path));
    let edit = |text: &str| Fix::new(text).edit(&pod.workload.resource);
    let replace = "Mount a writable volume at this path. Volumes of ConfigMaps and Secrets are always read-only.";
    let Some(mount) = named.max_by_key(|mount| mount.mount_path.len()) else {
        return edit(replace);
    };
    let name = &mount.name;
    let mut volumes = pod
        .workload
        .spec()
        .into_iter()
        .flat_map(|spec| spec.volumes.iter().flatten());
    let claim = match volumes.find(|volume| volume.name == *name) {
        Some(volume) if volume.persistent_volume_claim.is_none() => return edit(replace),
        // The claim templates of a StatefulSet are not among the volumes.
        volume => volume.and_then(|volume| volume.persistent_volume_claim.as_ref()),
    };
    if mount.read_only == Some(true) || claim.is_some_and(|claim| claim.read_only == Some(true)) {
        let mut all = template(pod, container)
            .into_iter()
            .flat_map(|spec| spec.volume_mounts.iter().flatten());
        let of_mount = all
            .position(|it| it == mount && it.read_only == Some(true))
            .map(|position| {
                patch::field(
                    pod.workload,
                    &container.status.name,
                    &format!("volumeMounts[{position}].readOnly"),
                    (),
                )
            });
        let of_claim = claim
            .filter(|it| it.read_only == Some(true))
            .map(|_| (format!("volumes[{name}].persistentVolumeClaim.readOnly"), json!(null)));
        let remedy = patch::pod(
            pod.workload,
            of_mount.into_iter().chain(of_claim),
            "The program writes to this volume.",
        );
        return edit_workload(
            pod,
            phrase!(
                "Remove readOnly from the volume {name} and its mount only if the program is meant to write there."
            ),
        )
        .remedies(remedy);
    }
    let text = phrase!(
        "The pod mounts the volume {name} for writing, so the storage or the node has made it read-only, often after \
         I/O errors. Check the storage, then delete the pod to mount the volume again."
    );
    inspect_pod(pod, text)
}

fn free_port(pod: &PodContext<'_, '_>) -> &'static str {
    if pod.pod.spec.as_ref().and_then(|spec| spec.host_network) == Some(true) {
        "The pod uses the network of its node. Choose a port that is free there, or stop the other process."
    } else {
        "Give each container and process of the pod its own port."
    }
}

fn free_disk(pod: &PodContext<'_, '_>, container: &ContainerView<'_>) -> Fix {
    let reference = container.reference();
    let mounts = template(pod, container).and_then(|spec| spec.volume_mounts.as_deref());
    let mounts = mounts.unwrap_or_default().iter();
    let mounts = mounts.filter(|mount| mount.read_only != Some(true));
    let volumes: Vec<_> = mounts
        .map(|mount| phrase!("{} at {}", mount.name, mount.mount_path))
        .collect();
    let text = match volumes.as_slice() {
        [] => "Free disk space on the node, or give the container a volume.".into(),
        _ => phrase!(
            "Enlarge the volume ({}). Deleting files also frees space, but loses their data.",
            Phrase::join(volumes, ", ")
        ),
    };
    Fix::new(text).command(Verb::Describe.within(&reference.namespace, &["pod", &reference.pod]))
}

fn wrong_architecture(pod: &PodContext<'_, '_>) -> Advice {
    let of_pod = |other| architecture(pod.index.node(node_name(other)?)?);
    let own = of_pod(pod.pod);
    let ready = pod.workload.pods.iter().filter(|other| is_ready(other));
    let working = ready
        .filter_map(|other| of_pod(other))
        .find(|other| Some(*other) != own);
    let reason = match own.zip(node_name(pod.pod)) {
        Some((own, node)) => phrase!("Its program is not built for {own}, the architecture of the node {node}."),
        None => "Its program is not built for the architecture of its node.".into(),
    };
    let own = own.map_or("the architecture of the node".into(), Phrase::verbatim);
    let fix = match working {
        Some(working) => Fix::new(phrase!(
            "Use an image that is also built for {own}, or keep the pods on {working} nodes, where they run."
        ))
        .remedies(patch::pod(
            pod.workload,
            [(format!("nodeSelector[{ARCHITECTURE_LABEL}]"), json!(working))],
            &reason,
        )),
        None => Fix::new(phrase!(
            "Use an image that is built for {own}. If the command is a script, begin it with a #! line."
        ))
        .edit(&pod.workload.resource),
    };
    (reason, fix)
}

fn architecture(node: &Node) -> Option<&str> {
    let reported = || Some(node.status.as_ref()?.node_info.as_ref()?.architecture.as_str());
    let name = label(&node.metadata, ARCHITECTURE_LABEL).or_else(reported);
    name.filter(|name| !name.is_empty())
}
