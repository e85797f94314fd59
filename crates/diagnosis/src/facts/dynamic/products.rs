//! Knowledge of common products, where the conventions are not enough.

use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use sha2::{Digest as _, Sha256};

use super::{
    DynamicObject, Health, Level, Problem,
    conditions::Conditions,
    health,
    json::{items, text, text_or, time},
};
use crate::{
    facts::metadata::{name, namespace},
    model::ResourceRef,
};

/// Texts of Helm and Flux about objects that were applied, but did not become ready.
const WAIT_ERRORS: &[&str] = &[
    "HealthCheckFailed",
    "timed out waiting",
    "timeout waiting",
    "context deadline exceeded",
    "stalled resources",
    "resource not ready",
];

/// A kind that the rules know.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Product {
    ApiService,
    ArgoApplication,
    ArgoRollout,
    Certificate,
    Issuer,
    ExternalSecret,
    SecretStore,
    FluxSource,
    FluxKustomization,
    FluxHelmRelease,
    Gateway,
    Route,
}

/// The relations of an object to others. The references have no API group.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
pub(crate) struct Links {
    /// Objects whose problems explain a problem of this one.
    pub needs: Vec<ResourceRef>,
    /// The objects in the specification of a failing object of another kind than the known ones.
    /// Their kinds can be abbreviated.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub references: Vec<ResourceRef>,
    /// The Services to which the object sends requests.
    pub backends: Vec<ResourceRef>,
    /// Each host and path of a route, with the name of a Service that gets its requests.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub addresses: Vec<(String, String)>,
    /// The hash of each rule of an IngressRoute, with the name of its only Service.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub hashed_rules: Vec<(String, String)>,
    /// The Secret that the object creates.
    pub secret: Option<ResourceRef>,
    pub release: Option<HelmRelease>,
    /// The end of the validity of a certificate that has been issued.
    pub expires: Option<Timestamp>,
    /// The time at which a certificate should be renewed.
    pub renews: Option<Timestamp>,
}

/// The release that a HelmRelease of Flux manages.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
pub(crate) struct HelmRelease {
    pub name: String,
    pub storage_namespace: String,
    /// The namespace of the workloads, if Helm has waited for them in vain.
    pub awaited_namespace: Option<String>,
}

impl Product {
    pub(crate) fn of(object: &DynamicObject) -> Option<Self> {
        Some(match (object.group(), object.kind.as_str()) {
            ("apiregistration.k8s.io", "APIService") => Self::ApiService,
            ("argoproj.io", "Application") => Self::ArgoApplication,
            ("argoproj.io", "Rollout") => Self::ArgoRollout,
            ("cert-manager.io", "Certificate") => Self::Certificate,
            ("cert-manager.io", "Issuer" | "ClusterIssuer") => Self::Issuer,
            ("external-secrets.io", "ExternalSecret") => Self::ExternalSecret,
            ("external-secrets.io", "SecretStore" | "ClusterSecretStore") => Self::SecretStore,
            ("source.toolkit.fluxcd.io", _) => Self::FluxSource,
            ("kustomize.toolkit.fluxcd.io", "Kustomization") => Self::FluxKustomization,
            ("helm.toolkit.fluxcd.io", "HelmRelease") => Self::FluxHelmRelease,
            ("gateway.networking.k8s.io", "Gateway") => Self::Gateway,
            ("gateway.networking.k8s.io", kind) if kind.ends_with("Route") => Self::Route,
            _ => return None,
        })
    }

    pub(super) fn judge(self, object: &DynamicObject) -> Health {
        if self == Self::ArgoApplication {
            return judge_application(object);
        }
        match health::judge(object) {
            // A canary can take hours. The controller reports when it exceeds its own deadline.
            Health::Bad(problem) if self == Self::ArgoRollout && problem.level < Level::Failed => Health::Unknown,
            health => health,
        }
    }

    pub(super) fn links(self, object: &DynamicObject, problem: Option<&Problem>) -> Links {
        let DynamicObject { spec, status, .. } = object;
        let own_name = name(&object.metadata);
        let secret = |name: &str| Some(ResourceRef::new("Secret", namespace(&object.metadata), name));
        let mut links = Links::default();
        match self {
            Self::Certificate => {
                links.secret = secret(text(&spec["secretName"]));
                links.expires = time(&status["notAfter"]);
                links.renews = time(&status["renewalTime"]);
            }
            Self::ExternalSecret => links.secret = secret(text_or(&spec["target"]["name"], own_name)),
            Self::FluxHelmRelease => links.release = problem.map(|problem| helm_release(object, problem)),
            _ => {}
        }
        links.needs = match problem {
            Some(problem) => self.needs(object, problem),
            // The status of a route can be good although its Gateway does not work.
            None if self == Self::Route => references(object, items(&spec["parentRefs"]), "Gateway"),
            None => Vec::new(),
        };
        links
    }

    /// Returns the objects that can explain a problem.
    fn needs(self, object: &DynamicObject, problem: &Problem) -> Vec<ResourceRef> {
        let spec = &object.spec;
        match self {
            Self::ApiService => backends(object),
            Self::ArgoApplication if problem.state.starts_with("health") => unhealthy_resources(object),
            Self::Certificate => references(object, [&spec["issuerRef"]], "Issuer"),
            Self::ExternalSecret => references(object, [&spec["secretStoreRef"]], "SecretStore"),
            Self::FluxSource => references(object, [&spec["sourceRef"]], ""),
            Self::FluxKustomization | Self::FluxHelmRelease => flux_needs(object, problem),
            Self::Gateway => {
                let listeners = items(&spec["listeners"]).iter();
                let secrets = listeners.flat_map(|listener| items(&listener["tls"]["certificateRefs"]));
                let secrets = secrets.filter(|_| problem.mentions(&["InvalidCertificateRef"]));
                let mut needs = references(object, secrets, "Secret");
                needs.push(ResourceRef::new("GatewayClass", "", text(&spec["gatewayClassName"])));
                needs
            }
            Self::Route if !problem.state.contains("ResolvedRefs") => {
                references(object, items(&spec["parentRefs"]), "Gateway")
            }
            _ => Vec::new(),
        }
    }
}

/// Returns whether an object is not ready by design, in a way that no convention shows.
pub(super) fn is_idle(object: &DynamicObject) -> bool {
    match (object.group(), object.kind.as_str()) {
        // Knative has scaled the revision to zero, or reports the problem on the revision.
        ("autoscaling.internal.knative.dev", "PodAutoscaler")
        | ("networking.internal.knative.dev", "ServerlessService") => true,
        // Longhorn creates a target even if backups are not configured.
        ("longhorn.io", "BackupTarget") => text(&object.spec["backupTargetURL"]).is_empty(),
        // A host in use is not `Available`.
        ("metal3.io", "BareMetalHost") => object.status["operationalStatus"] == "OK",
        _ => false,
    }
}

/// Returns the Services of an APIService, or of a route of OpenShift or Gateway API.
pub(super) fn backends(object: &DynamicObject) -> Vec<ResourceRef> {
    let spec = &object.spec;
    let backends = items(&spec["rules"])
        .iter()
        .flat_map(|rule| items(&rule["backendRefs"]));
    // The former side of a blue-green switch stays in the route, and gets no requests.
    let all = backends.chain([&spec["service"], &spec["to"]]);
    references(object, all.filter(|it| it["weight"] != 0), "Service")
}

/// Returns the hashes by which Traefik names the rules with one Service (`makeServiceKey` in its
/// source). The rules themselves are not kept, because they can match a secret header.
pub(super) fn hashed_rules(object: &DynamicObject) -> Vec<(String, String)> {
    const HASH_BYTES: usize = 10;
    if object.kind != "IngressRoute" {
        return Vec::new();
    }
    let own_namespace = namespace(&object.metadata);
    let hashed = |rule: &Value| {
        let [service] = items(&rule["services"]) else {
            return None;
        };
        // A team's route must not make the Service of another namespace look broken.
        if text_or(&service["kind"], "Service") != "Service"
            || text_or(&service["namespace"], own_namespace) != own_namespace
        {
            return None;
        }
        let hash = hex::encode(&Sha256::digest(text(&rule["match"]))[..HASH_BYTES]);
        Some((hash, text(&service["name"]).to_owned()))
    };
    items(&object.spec["routes"]).iter().filter_map(hashed).collect()
}

/// Returns the addresses of a route of Gateway API or OpenShift. Leaves out those that have a
/// backend other than a Service of the route's namespace.
pub(super) fn addresses(object: &DynamicObject) -> Vec<(String, String)> {
    let (spec, own_namespace) = (&object.spec, namespace(&object.metadata));
    let own = format!(
        "{own_namespace}/{}",
        object.metadata.name.as_deref().unwrap_or_default()
    );
    let host = text_or(&spec["hostnames"][0], text_or(&spec["host"], &own));
    let mut addresses = Vec::new();
    let mut add = |path: &Value, mut backends: Vec<&Value>| {
        backends.retain(|it| it["name"].is_string() && it["weight"] != 0);
        let is_own = |it: &&Value| {
            text_or(&it["kind"], "Service") == "Service" && text_or(&it["namespace"], own_namespace) == own_namespace
        };
        if backends.iter().all(is_own) {
            let address = format!("{host}{}", text_or(path, "/"));
            addresses.extend(
                backends
                    .iter()
                    .map(|it| (address.clone(), text(&it["name"]).to_owned())),
            );
        }
    };
    for rule in items(&spec["rules"]) {
        add(
            &rule["matches"][0]["path"]["value"],
            items(&rule["backendRefs"]).iter().collect(),
        );
    }
    if object.kind == "Route" {
        add(
            &spec["path"],
            items(&spec["alternateBackends"]).iter().chain([&spec["to"]]).collect(),
        );
    }
    addresses
}

/// Reads references that have a name, and optionally a kind and a namespace.
fn references<'a>(
    object: &DynamicObject,
    references: impl IntoIterator<Item = &'a Value>,
    default_kind: &str,
) -> Vec<ResourceRef> {
    let references = references.into_iter().filter_map(|reference| {
        let kind = text_or(&reference["kind"], default_kind);
        let namespace = if kind.starts_with("Cluster") {
            ""
        } else {
            text_or(&reference["namespace"], namespace(&object.metadata))
        };
        Some(ResourceRef::new(kind, namespace, reference["name"].as_str()?))
    });
    references.collect()
}

/// Judges an Application of Argo CD, whose health describes only the objects that it has applied.
fn judge_application(object: &DynamicObject) -> Health {
    let status = &object.status;
    let mut problems = Conditions::of(object).problems();

    let operation = &status["operationState"];
    let phase = text(&operation["phase"]);
    let operation_level = match phase {
        // The last operation stays in the status, also if the difference is gone.
        "Failed" | "Error" if status["sync"]["status"] != "Synced" => Some((Level::Failed, "finishedAt")),
        "Running" => Some((Level::Progressing, "startedAt")),
        _ => None,
    };
    problems.extend(operation_level.map(|(level, since)| {
        let state = format!("the sync is {phase}");
        Problem::new(level, state, text(&operation["message"]), time(&operation[since]))
    }));

    let health = &status["health"];
    let since = time(&health["lastTransitionTime"]);
    let health_level = match text(&health["status"]) {
        "Degraded" => Some(Level::Failed),
        "Missing" if object.spec["syncPolicy"]["automated"].is_object() => Some(Level::Progressing),
        "Progressing" if since.is_some() => Some(Level::Progressing),
        _ => None,
    };
    problems.extend(health_level.map(|level| {
        let state = format!("health is {}", text(&health["status"]));
        let mut resources = items(&status["resources"]).iter();
        let message = match resources.find(|resource| resource["health"]["status"] == health["status"]) {
            Some(resource) => {
                let [kind, name] = ["kind", "name"].map(|field| text(&resource[field]));
                format!("{kind} {name} {}", text(&resource["health"]["message"]))
            }
            None => text(&health["message"]).into(),
        };
        Problem::new(level, state, &message, since)
    }));
    Health::worst(problems)
}

/// Returns the objects of an Application that are in this cluster and not known to be healthy.
/// Since version 3, Argo CD does not store their health.
fn unhealthy_resources(object: &DynamicObject) -> Vec<ResourceRef> {
    let destination = &object.spec["destination"];
    let is_local = text(&destination["server"]).contains("kubernetes.default") || destination["name"] == "in-cluster";
    let resources = items(&object.status["resources"]).iter();
    let unhealthy = resources.filter(|resource| is_local && resource["health"]["status"] != "Healthy");
    let references = unhealthy.map(|resource| {
        let [kind, namespace, name] = ["kind", "namespace", "name"].map(|field| text(&resource[field]));
        ResourceRef::new(kind, namespace, name)
    });
    references.collect()
}

fn flux_needs(object: &DynamicObject, problem: &Problem) -> Vec<ResourceRef> {
    let spec = &object.spec;
    if problem.mentions(&["DependencyNotReady"]) {
        references(object, items(&spec["dependsOn"]), &object.kind)
    } else if problem.mentions(&["ArtifactFailed", "SourceNotReady", "HelmChart"]) {
        let sources = [
            &spec["sourceRef"],
            &spec["chartRef"],
            &spec["chart"]["spec"]["sourceRef"],
        ];
        let mut needs = references(object, sources, "");
        let chart = text(&object.status["helmChart"]).split_once('/');
        needs.extend(chart.map(|(namespace, name)| ResourceRef::new("HelmChart", namespace, name)));
        needs
    } else if problem.mentions(WAIT_ERRORS) && spec["kubeConfig"].is_null() {
        // "timeout waiting for: [Deployment/shop/web status: 'InProgress']"
        let words = problem.quotes.iter().flat_map(|quote| quote.text.split([' ', '[']));
        let awaited = words.filter_map(|word| {
            let (kind, rest) = word.split_once('/')?;
            let (namespace, name) = rest.split_once('/').unwrap_or(("", rest));
            Some(ResourceRef::new(kind, namespace, name))
        });
        awaited.collect()
    } else {
        Vec::new()
    }
}

fn helm_release(object: &DynamicObject, problem: &Problem) -> HelmRelease {
    let spec = &object.spec;
    let (own_namespace, own_name) = (namespace(&object.metadata), name(&object.metadata));
    let default_name = match text(&spec["targetNamespace"]) {
        "" => own_name.to_owned(),
        target => format!("{target}-{own_name}"),
    };
    let target = text_or(&spec["targetNamespace"], own_namespace);
    HelmRelease {
        name: text_or(&spec["releaseName"], &default_name).into(),
        storage_namespace: text_or(&spec["storageNamespace"], own_namespace).into(),
        awaited_namespace: problem.mentions(WAIT_ERRORS).then(|| target.into()),
    }
}
