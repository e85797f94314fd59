//! The explanation and the fix for each cause that a log can name.

use k8s_openapi::api::core::v1::{Container, Node};
use opsdeck_api::{Phrase, phrase};
use serde_json::json;

use super::{
    causes::{is_out_of_maxmemory, is_pool_error, missing_variable},
    command, databases, network, rights, sidecars,
};
use crate::{
    Cause, Fix,
    metadata::label,
    pod::{ContainerView, is_ready, node_name},
    pod_context::PodContext,
    rules::{
        dns,
        explanation::{Explanation, contains_any, edit_workload, inspect_pod},
        patch, runtime, services,
    },
};

const ARCHITECTURE_LABEL: &str = "kubernetes.io/arch";
/// Parts of the names of variables and Secrets that belong to a database.
const DATABASE_WORDS: &[&str] = &[
    "db",
    "database",
    "datasource",
    "sql",
    "pg",
    "postgres",
    "maria",
    "mongo",
    "redis",
];

/// Returns the advice for the cause that a line of the log of a container names.
pub(super) fn advise(pod: &PodContext<'_, '_>, container: &ContainerView<'_>, cause: Cause, line: &str) -> Explanation {
    let advice = |reason: &str, fix| Explanation::new(cause, reason, fix);
    let inspect = |text: &str| Fix::new(text).inspect(command(container));
    let edit = |text: &str| Fix::new(text).edit(&pod.workload.resource);
    // The general fix applies only if the objects tell nothing about the case.
    let fitted = |reason: &str, specific: Option<network::Advice>, general| match specific {
        Some((fact, fix)) => Explanation::new(cause, phrase!("{reason:tr} {fact}"), fix),
        None => advice(reason, general),
    };
    let lower = line.to_lowercase();
    match cause {
        Cause::DatabaseAuthenticationFailed if lower.contains("pg_hba.conf") => advice(
            "The database has no rule that admits this client.",
            inspect("Turn on TLS in the client if the error says \"no encryption\". Otherwise extend pg_hba.conf."),
        ),
        Cause::DatabaseAuthenticationFailed => fitted(
            "The database refuses the user or password.",
            old_password(pod, container, line),
            correct_login(pod, container),
        ),
        Cause::DatabaseConnectionsExhausted if is_pool_error(line) => advice(
            "Its connection pool has no free connection.",
            inspect("Look for slow queries and connections that are not returned, or enlarge the pool."),
        ),
        Cause::DatabaseConnectionsExhausted => advice(
            "The database has no free connection.",
            inspect("Close idle connections, shrink the pools of the clients, or raise the limit of the database."),
        ),
        Cause::DatabaseReadOnly if is_out_of_maxmemory(line) => advice(
            "The database refuses to write, because its memory is full.",
            inspect("Raise maxmemory, set an eviction policy, or delete keys."),
        ),
        Cause::DatabaseReadOnly if lower.contains("misconf") => advice(
            "The database refuses to write, because it cannot save its data.",
            inspect("Check the free space and the permissions of its data directory. Its log names the error."),
        ),
        Cause::DatabaseReadOnly if lower.contains("good replicas") => advice(
            "The database refuses to write, because too few of its replicas are connected.",
            inspect("Restore its replicas, or lower min-replicas-to-write."),
        ),
        Cause::DatabaseReadOnly => advice(
            "The database refuses to write.",
            inspect("Make the database writable, or connect to its primary."),
        ),
        Cause::DatabaseUnreachable if contains_any(&lower, &["unknown database", "\" does not exist"]) => advice(
            "The server answers, but lacks the database or the user.",
            inspect("Correct the name, or create it. Images of databases do that only on an empty volume."),
        ),
        Cause::DatabaseUnreachable if lower.contains("fatal: ") && lower.contains("the database system is") => advice(
            "The server answers, but accepts no connections while it starts, stops or recovers.",
            inspect("Read the log of the database."),
        ),
        Cause::DatabaseUnreachable => fitted(
            "It cannot connect to its database.",
            network::connection(pod, container, line).or_else(|| network::ready_database(pod, container, line)),
            inspect("Check that the database runs, and its address in the configuration."),
        ),
        Cause::DNSResolutionFailed if dns::is_unanswered(line) => fitted(
            "It gets no answer from the DNS.",
            network::other_resolver(pod, line)
                .or_else(|| network::blocked_lookup(pod))
                .or_else(|| network::outside_name(pod, line)),
            Fix::new(
                "Check the pods of the cluster DNS, and that network policies and the node admit requests to them.",
            )
            .inspect(format!(
                "kubectl -n {} get networkpolicies",
                pod.workload.resource.namespace
            )),
        ),
        Cause::DNSResolutionFailed => fitted(
            "It cannot resolve a host name.",
            network::other_resolver(pod, line).or_else(|| network::unknown_name(pod, line)),
            Fix::new("Correct the host name. If it is outside of the cluster, check the upstream DNS servers.")
                .inspect(format!("kubectl -n {} get services", pod.workload.resource.namespace)),
        ),
        Cause::PortConflict => advice(
            "Another process already uses its port.",
            edit(free_port(pod)).remedies(sidecars::free_port(pod, &container.status.name, line).unwrap_or_default()),
        ),
        Cause::DiskFull => advice("A disk is full.", free_disk(pod, container)),
        Cause::CertificateExpired => advice("A certificate has expired.", inspect("Renew the certificate.")),
        Cause::CertificateExpiring => advice("A certificate expires soon.", inspect("Renew the certificate.")),
        Cause::CertificateUntrusted if line.contains("SANs") || line.contains("valid for") => advice(
            "The certificate of a server is not valid for the address that the container connects to.",
            inspect("Issue the certificate of the server for this address, or connect by a name that it contains."),
        ),
        Cause::CertificateUntrusted => advice(
            "It does not trust the issuer of the certificate of a server.",
            inspect("Add the certificate of the issuer to those that the container trusts."),
        ),
        Cause::APIAccessDenied => rights::grant_access(pod, line),
        Cause::OutOfMemory if lower.contains("heap") => advice(
            "The heap of its runtime is full.",
            edit_workload(pod, runtime::enlarge_heap(container)),
        ),
        Cause::OutOfMemory => advice(
            "It needs more memory than it may use.",
            runtime::raise_memory_limit(pod, container),
        ),
        Cause::ImagePlatformMismatch => wrong_architecture(pod),
        Cause::CommandNotFound => advice(
            "The image lacks its command, or the interpreter or C library that the command needs.",
            edit("Correct the command or the image. A script with Windows line ends also fails in this way."),
        ),
        Cause::VolumePermissionDenied if lower.contains("read-only") => advice(
            "It writes to a volume that is read-only.",
            make_writable(pod, container, line),
        ),
        Cause::VolumePermissionDenied => advice(
            "It has no permission for the files of a volume.",
            edit(allow_volume(pod, container, line)),
        ),
        Cause::ConfigKeyMissing if missing_variable(line).is_some_and(|name| has_variable(pod, container, name)) => {
            advice(
                "The container has the variable, but the application gets no value.",
                edit("Check that its value is not empty, and that the key in its Secret or ConfigMap exists."),
            )
        }
        Cause::ConfigKeyMissing => {
            let variable = missing_variable(line).map_or("a variable".into(), |name| phrase!("the variable {name}"));
            Explanation::new(
                cause,
                phrase!("Its environment lacks {variable}."),
                edit_workload(
                    pod,
                    phrase!("Add {variable} to the container {}.", container.status.name),
                ),
            )
        }
        _ if contains_any(line, &["/proc/sys/", "/sys/fs/", "sysctl"]) => advice(
            "It changes a setting of the kernel, which containers may not do.",
            edit("Set it on the node, in securityContext.sysctls of the pod, or in a privileged init container."),
        ),
        _ if lower.contains("read-only") => advice(
            "It writes to its root file system, which is read-only.",
            edit("Mount an emptyDir volume at this path, or turn off readOnlyRootFilesystem."),
        ),
        _ if !line.contains("unix")
            && contains_any(line, &["bind: ", "bind() to", "bind to address", "listen EACCES"]) =>
        {
            advice(
                "Its user may not listen on its port.",
                edit(
                    "Use a port of 1024 or higher, or lower the sysctl net.ipv4.ip_unprivileged_port_start of the pod.",
                ),
            )
        }
        _ => match quoted_path(line) {
            Some(path) => Explanation::new(
                cause,
                phrase!("Its user has no permission for {path}."),
                edit(
                    "Correct runAsUser, or the permissions in the image. For temporary files, mount an emptyDir volume.",
                ),
            ),
            None => advice(
                "Its security context does not allow a file or port that it needs.",
                edit("Correct the security context, or use an image for users other than root."),
            ),
        },
    }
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

fn has_variable(pod: &PodContext<'_, '_>, container: &ContainerView<'_>, name: &str) -> bool {
    template(pod, container).is_some_and(|spec| spec.env.iter().flatten().any(|variable| variable.name == name))
}

/// Returns the advice for a volume whose files the user of a container may not use.
fn allow_volume(pod: &PodContext<'_, '_>, container: &ContainerView<'_>, line: &str) -> &'static str {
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
        "Make the user of the container the owner of the files, on the storage or in an init container. fsGroup \
         changes only their group, and nothing on hostPath and NFS volumes."
    } else {
        "Set fsGroup in the security context, or correct the owner of the files."
    }
}

/// Explains a refused login if client and database read the same Secret.
fn old_password(pod: &PodContext<'_, '_>, container: &ContainerView<'_>, line: &str) -> Option<network::Advice> {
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
    Some((fact, fix.inspect(command(container)).without_rollback()))
}

fn correct_login(pod: &PodContext<'_, '_>, container: &ContainerView<'_>) -> Fix {
    let resource = &pod.workload.resource;
    let Some((place, secret)) = template(pod, container).and_then(password_source) else {
        return Fix::new("Correct the user or password in the configuration.").inspect(command(container));
    };
    match secret {
        Some(secret) => Fix::new(phrase!("Correct the login in {place}, then restart the pods."))
            .command(format!("kubectl edit -n {} secret/{secret}", resource.namespace)),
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
        let is_database = has_word(&variable.name, DATABASE_WORDS);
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
        let rank = (has_word(name, DATABASE_WORDS), false, false);
        Some((rank, phrase!("the Secret {name}"), Some(name)))
    });
    let (_, place, secret) = variables.chain(secrets).max_by_key(|(rank, ..)| *rank)?;
    Some((place, secret))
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
        return edit_workload(pod, phrase!("Remove readOnly from the volume {name} and its mount."));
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
            "Free disk space, or enlarge the volume ({}).",
            Phrase::join(volumes, ", ")
        ),
    };
    Fix::new(text).inspect(format!(
        "kubectl -n {} describe pod {}",
        reference.namespace, reference.pod
    ))
}

fn wrong_architecture(pod: &PodContext<'_, '_>) -> Explanation {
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
    Explanation::new(Cause::ImagePlatformMismatch, reason, fix)
}

fn architecture(node: &Node) -> Option<&str> {
    let reported = || Some(node.status.as_ref()?.node_info.as_ref()?.architecture.as_str());
    let name = label(&node.metadata, ARCHITECTURE_LABEL).or_else(reported);
    name.filter(|name| !name.is_empty())
}
