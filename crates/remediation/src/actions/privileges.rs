//! Keeps a proposal from using Opsdeck's rights to gain rights of its own.
//!
//! A pod template may only have the privileges that its workload has or has had. The list follows
//! the profile "restricted"
//! (<https://kubernetes.io/docs/concepts/security/pod-security-standards/>), and adds what a pod
//! can take from other teams: credentials, nodes, priority and data.

use self::Restore::{Never, Plain, Risky};
use crate::{
    Caution, Refusal, Rights, Risk,
    draft::Builder,
    object::Object as _,
    reads::{Stop, if_readable, refuse},
    revisions::Revisions,
};
use opsdeck_api::phrase;
use serde_json::{Map, Value};
use std::collections::BTreeSet;

/// The objects from which Opsdeck reads its API keys by default.
const KEY_OBJECTS: [&str; 2] = ["chatcli-operator-config", "chatcli-operator-secrets"];
const TOKEN: &str = "token of the service account";
/// Fields of a volume that give no access to the node or to storage outside the cluster.
const SAFE_VOLUME_FIELDS: [&str; 8] = [
    "configMap",
    "downwardAPI",
    "emptyDir",
    "ephemeral",
    "name",
    "persistentVolumeClaim",
    "projected",
    "secret",
];

/// Fields of a pod that take a node, its room or its devices, or that redirect connections.
const GRANTING_FIELDS: [(&str, Restore); 6] = [
    ("dnsConfig", Risky),
    ("hostAliases", Risky),
    ("nodeName", Never),
    ("priorityClassName", Risky),
    ("resourceClaims", Never),
    ("tolerations", Risky),
];
/// Starts of the annotations that select AppArmor and seccomp profiles.
const PROFILE_ANNOTATIONS: [&str; 3] = [
    "container.apparmor.security.beta.kubernetes.io/",
    "container.seccomp.security.alpha.kubernetes.io/",
    "seccomp.security.alpha.kubernetes.io/",
];
/// The probes and hooks of a container. The kubelet sends their requests from the node.
const HANDLERS: [&str; 5] = [
    "/lifecycle/postStart",
    "/lifecycle/preStop",
    "/livenessProbe",
    "/readinessProbe",
    "/startupProbe",
];

pub(super) fn belongs_to_opsdeck(object: &Value) -> bool {
    object["metadata"]["labels"]["app.kubernetes.io/name"] == "opsdeck"
}

/// Refuses the ConfigMaps and Secrets of Opsdeck, which decide who may approve.
pub(super) fn require_foreign(object: &Value) -> Result<(), Refusal> {
    let name = object.name();
    let is_own = belongs_to_opsdeck(object) || KEY_OBJECTS.contains(&name) || name.starts_with("opsdeck-");
    match is_own && matches!(object.kind(), "ConfigMap" | "Secret") {
        true => refuse(phrase!("{} belongs to Opsdeck, so no fix may use it.", object.label())),
        false => Ok(()),
    }
}

/// Refuses a change that adds a privilege. `before` is null for a new object.
///
/// A workload that was created anew has lost its revisions. So the rules may put back a privilege
/// within the namespace, if a person approves.
pub(super) fn check_added(builder: &mut Builder<'_>, before: &Value, after: &Value) -> Result<(), Stop> {
    require_foreign(before)?;
    require_foreign(after)?;
    let (mut added, mut known) = (of_object(after), of_object(before));
    if !after.template().is_null() {
        added.extend(of_pod(after.template()));
        if before.is_null() {
            let target = if_readable(builder.target())?;
            known.extend(grants(&Value::Null));
            if !belongs_to_opsdeck(&target) {
                known.extend(grants(target.template()));
            }
        } else {
            known.extend(of_pod(before.template()));
            if !added.is_subset(&known) {
                for revision in Revisions::read(before, builder.objects)?.all {
                    known.extend(of_pod(&revision.template));
                }
            }
        }
    }
    let added = added.difference(&known);
    let (restore, added) = (
        added.clone().map(|it| it.restore).max(),
        Vec::from_iter(added.map(|it| &*it.name)),
    );
    match restore {
        None => Ok(()),
        Some(restore @ (Plain | Risky)) if builder.context.is_from_rules => {
            builder.require_person(Caution::UnprovenValue);
            // Whoever can edit an object can also write the manifest in its annotation.
            if restore == Risky {
                builder.raise(Risk::High, Rights::Workloads);
            }
            builder.warn(phrase!(
                "Check that {} may have these privileges: {}.",
                after.label(),
                added.join(", ")
            ));
            Ok(())
        }
        Some(_) => refuse(phrase!(
            "A fix cannot give {} new privileges: {}. Make this change yourself.",
            after.label(),
            added.join(", ")
        )),
    }
}

#[derive(Debug, Eq, Ord, PartialEq, PartialOrd)]
struct Privilege {
    name: String,
    /// The JSON that tells privileges of the same name apart.
    value: String,
    restore: Restore,
}

/// Tells whether the rules may put a privilege back. They never give access to a node.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
enum Restore {
    Plain,
    Risky,
    Never,
}

impl Privilege {
    fn new(name: impl Into<String>, restore: Restore) -> Self {
        let (name, value) = (name.into(), String::new());
        Self { name, value, restore }
    }

    fn with_value(name: impl Into<String>, value: &Value, restore: Restore) -> Self {
        let (name, value) = (name.into(), value.to_string());
        Self { name, value, restore }
    }
}

fn of_object(object: &Value) -> BTreeSet<Privilege> {
    // A snippet runs in the ingress controller, which can read the Secrets of all namespaces.
    let annotations = entries(object.at("/metadata/annotations"));
    let snippets = annotations.filter(|(name, _)| name.ends_with("snippet") || name.ends_with("snippets"));
    let snippets = snippets.map(|(name, value)| Privilege::with_value(format!("annotation {name}"), value, Never));
    // An external IP takes over the traffic of the whole cluster to that address.
    let addresses = object.items("/spec/externalIPs").iter();
    let addresses = addresses.map(|address| Privilege::with_value("externalIPs", address, Never));
    let service_type =
        Some(object.text("/spec/type")).filter(|name| object.kind() == "Service" && !["", "ClusterIP"].contains(name));
    let service_type = service_type.map(|name| Privilege::new(format!("type {name}"), Risky));
    let claims = object.items("/spec/volumeClaimTemplates").iter().flat_map(of_claim);
    snippets.chain(addresses).chain(service_type).chain(claims).collect()
}

/// Returns the existing data that the template of a volume claim binds or copies.
fn of_claim(claim: &Value) -> impl Iterator<Item = Privilege> {
    let fields = ["dataSource", "dataSourceRef", "selector", "volumeName"].into_iter();
    fields.filter_map(|field| {
        Some(Privilege::with_value(
            format!("{field} of a volume claim"),
            claim["spec"].get(field)?,
            Never,
        ))
    })
}

fn entries(object: &Value) -> impl Iterator<Item = (&String, &Value)> {
    object.as_object().into_iter().flat_map(Map::iter)
}

fn service_account(template: &Value) -> Privilege {
    let names = ["/spec/serviceAccountName", "/spec/serviceAccount"].map(|pointer| template.text(pointer));
    let name = names.into_iter().find(|name| !name.is_empty());
    Privilege::new(format!("service account {}", name.unwrap_or("default")), Risky)
}

/// Returns the privileges that "restricted" allows. A new workload may have those of the target.
fn grants(template: &Value) -> BTreeSet<Privilege> {
    let pod = &template["spec"];
    let objects = [("Secret", Risky), ("PersistentVolumeClaim", Plain)]
        .into_iter()
        .flat_map(|(kind, restore)| {
            let names = references(template, kind).into_iter();
            names.map(move |name| Privilege::new(format!("{kind} {name}"), restore))
        });
    let mut privileges: BTreeSet<_> = objects.chain([service_account(template)]).collect();
    for (field, restore) in GRANTING_FIELDS {
        let values = pod[field]
            .as_array()
            .map_or(std::slice::from_ref(&pod[field]), Vec::as_slice);
        let values = values.iter().filter(|value| !value.is_null() && *value != "");
        privileges.extend(values.map(|value| Privilege::with_value(field, value, restore)));
    }
    // The default counts too, because it can take a pod out of its sandbox.
    let runtime = pod["runtimeClassName"].as_str().unwrap_or("default");
    privileges.insert(Privilege::new(format!("runtime class {runtime}"), Risky));
    if pod["hostUsers"] != false {
        privileges.insert(Privilege::new("hostUsers is not false", Never));
    }
    if !["", "default-scheduler"].contains(&pod.text("/schedulerName")) {
        privileges.insert(Privilege::with_value("schedulerName", &pod["schedulerName"], Never));
    }
    if pod["automountServiceAccountToken"] != false {
        privileges.insert(Privilege::new(TOKEN, Risky));
    }
    for volume in pod.items("/volumes") {
        privileges.extend(of_claim(volume.at("/ephemeral/volumeClaimTemplate")));
        for (field, source) in volume.items("/projected/sources").iter().flat_map(entries) {
            // Cloud providers and Vault accept a token with their audience as a credential.
            privileges.extend(match (field.as_str(), source.text("/audience")) {
                ("serviceAccountToken", "") => Some(Privilege::new(TOKEN, Risky)),
                ("serviceAccountToken", audience) => Some(Privilege::new(format!("{TOKEN} for {audience}"), Risky)),
                ("podCertificate", _) => Some(Privilege::with_value(field, &source["signerName"], Never)),
                _ => None,
            });
        }
    }
    privileges
}

/// Returns the names of the ConfigMaps, Secrets or PersistentVolumeClaims that a pod uses.
pub(super) fn references<'a>(value: &'a Value, kind: &str) -> Vec<&'a str> {
    let fields: &[&str] = match kind {
        "ConfigMap" => &["configMap", "configMapKeyRef", "configMapRef"],
        "Secret" => &[
            "imagePullSecrets",
            "nodePublishSecretRef",
            "secret",
            "secretKeyRef",
            "secretRef",
        ],
        _ => &["persistentVolumeClaim"],
    };
    let mut names = Vec::new();
    for (field, child) in entries(value) {
        let children = child.as_array().map_or(std::slice::from_ref(child), Vec::as_slice);
        for child in children {
            match fields.contains(&field.as_str()) {
                true => names.extend(
                    ["name", "secretName", "claimName"]
                        .iter()
                        .filter_map(|key| child[key].as_str()),
                ),
                false => names.extend(references(child, kind)),
            }
        }
    }
    names
}

fn of_pod(template: &Value) -> BTreeSet<Privilege> {
    let pod = &template["spec"];
    let mut privileges = grants(template);
    let is_enabled = |field: &&str| pod[field] == true;
    privileges.extend(
        ["hostNetwork", "hostPID", "hostIPC"]
            .into_iter()
            .filter(is_enabled)
            .map(|field| Privilege::new(field, Never)),
    );
    for (name, profile) in entries(template.at("/metadata/annotations")) {
        let is_confined = ["runtime/default", "docker/default", "localhost/"]
            .iter()
            .any(|start| profile.text("").starts_with(start));
        if !is_confined && PROFILE_ANNOTATIONS.iter().any(|start| name.starts_with(start)) {
            privileges.insert(Privilege::with_value(format!("annotation {name}"), profile, Never));
        }
    }
    for (field, source) in pod.items("/volumes").iter().flat_map(entries) {
        if !SAFE_VOLUME_FIELDS.contains(&field.as_str()) {
            privileges.insert(Privilege::with_value(format!("{field} volume"), source, Never));
        }
    }
    privileges.extend(of_context(&pod["securityContext"]));
    for container in pod.items("/initContainers").iter().chain(pod.items("/containers")) {
        privileges.extend(of_container(container, pod));
    }
    privileges
}

/// Checks the settings that a pod and its containers both have. "restricted" forbids these on the
/// pod even if every container overrides them.
fn of_context(context: &Value) -> Vec<Privilege> {
    let is_unconfined = |profile: &str| context[profile]["type"] == "Unconfined";
    let checks = [
        ("runAsNonRoot is not true", Risky, context["runAsNonRoot"] == false),
        ("runAsUser 0", Risky, context["runAsUser"].as_f64() == Some(0.0)),
        ("unconfined seccompProfile", Never, is_unconfined("seccompProfile")),
        ("unconfined appArmorProfile", Never, is_unconfined("appArmorProfile")),
    ];
    let failed = checks.into_iter().filter(|(.., applies)| *applies);
    let options = ["sysctls", "seLinuxOptions", "windowsOptions"].into_iter();
    let options = options.filter_map(|field| Some(Privilege::with_value(field, context.get(field)?, Never)));
    failed
        .map(|(name, restore, _)| Privilege::new(name, restore))
        .chain(options)
        .collect()
}

fn of_container(container: &Value, pod: &Value) -> Vec<Privilege> {
    let context = &container["securityContext"];
    let setting = |pointer| context.pointer(pointer).unwrap_or(pod["securityContext"].at(pointer));
    let checks = [
        ("privileged", Never, context["privileged"] == true),
        (
            "allowPrivilegeEscalation is not false",
            Risky,
            context["allowPrivilegeEscalation"] != false,
        ),
        (
            "capabilities do not drop ALL",
            Risky,
            !context.items("/capabilities/drop").contains(&"ALL".into()),
        ),
        ("runAsNonRoot is not true", Risky, *setting("/runAsNonRoot") != true),
        ("no seccompProfile", Risky, setting("/seccompProfile/type").is_null()),
        ("unmasked procMount", Never, context["procMount"] == "Unmasked"),
    ];
    let failed = checks.into_iter().filter(|(.., applies)| *applies);
    let mut privileges: Vec<_> = failed.map(|(name, restore, _)| Privilege::new(name, restore)).collect();
    let capabilities = context
        .items("/capabilities/add")
        .iter()
        .filter(|name| *name != "NET_BIND_SERVICE");
    privileges.extend(capabilities.map(|name| Privilege::new(format!("capability {}", name.text("")), Never)));
    let host_ports = container.items("/ports").iter().filter_map(|port| port.get("hostPort"));
    privileges.extend(host_ports.map(|port| Privilege::new(format!("hostPort {port}"), Risky)));
    for handler in HANDLERS.map(|pointer| container.at(pointer)) {
        let hosts = ["/httpGet/host", "/tcpSocket/host"].map(|pointer| handler.text(pointer));
        let hosts = hosts.into_iter().filter(|host| !host.is_empty());
        privileges.extend(hosts.map(|host| Privilege::new(format!("host {host} of a probe or hook"), Never)));
    }
    for volume in pod
        .items("/volumes")
        .iter()
        .filter(|volume| volume["hostPath"].is_object())
    {
        let mut mounts = container.items("/volumeMounts").iter();
        if mounts.any(|mount| mount["name"] == volume["name"] && mount["readOnly"] != true) {
            privileges.push(Privilege::with_value(
                "writable hostPath volume",
                &volume["hostPath"],
                Never,
            ));
        }
    }
    privileges.extend(of_context(context));
    privileges
}
