//! The pod of the server: its containers, arguments and probes.

mod environment;
pub(crate) mod security;
mod volumes;

use super::{
    config_maps::{MCP_FILE, WATCH_FILE},
    service::{METRICS_PORT, ports},
};
use crate::{
    Settings,
    encryption::ManagedKey,
    references::{CA_CERTIFICATE, TLS_CERTIFICATE, TLS_KEY},
    spec::{non_empty, positive, text, unless_empty},
};
use k8s_openapi::{
    api::core::v1::{Container, ContainerPort, HTTPGetAction, PodSpec, Probe},
    apimachinery::pkg::util::intstr::IntOrString,
};
use opsdeck_resources::{Instance, Typed as _, instance_pipeline::Watcher};
use volumes::{CLIENT_CA_DIRECTORY, MCP_DIRECTORY, TLS_DIRECTORY, WATCH_DIRECTORY};

const DEFAULT_REPOSITORY: &str = "ghcr.io/diillson/chatcli";

/// Names of options with their values. An option without a value is left out.
type Options = Vec<(&'static str, Option<String>)>;

pub(super) fn pod_spec(instance: &Instance, settings: &Settings, key: ManagedKey) -> PodSpec {
    let (mounts, volumes) = volumes::volumes(instance);
    let pull_policy = instance.spec.image.as_ref().and_then(|image| text(&image.pull_policy));
    let ports = ports(instance).map(|(name, port)| ContainerPort {
        name: Some(name.into()),
        container_port: port,
        protocol: Some("TCP".into()),
        ..ContainerPort::default()
    });
    let server = Container {
        name: "chatcli".into(),
        image: Some(image(instance, settings)),
        image_pull_policy: pull_policy.or(Some("IfNotPresent".into())),
        command: Some(vec!["chatcli".into(), "server".into()]),
        args: Some(arguments(instance)),
        ports: Some(ports.into()),
        env_from: Some(environment::sources(instance)),
        env: Some(environment::variables(instance, key)),
        resources: instance.spec.resources.as_deref().cloned(),
        volume_mounts: Some(mounts),
        startup_probe: Some(health_probe(5, 3, 60)),
        readiness_probe: Some(health_probe(10, 3, 3)),
        liveness_probe: Some(health_probe(20, 5, 6)),
        security_context: Some(security::container_context()),
        ..Container::default()
    };
    let scheduling = instance.spec.scheduling.as_deref().cloned().unwrap_or_default();
    PodSpec {
        service_account_name: Some(instance.name().into()),
        init_containers: volumes::plugin_loader(instance).map(|loader| vec![loader]),
        containers: vec![server],
        volumes: Some(volumes),
        security_context: Some(security::pod_context(instance)),
        node_selector: unless_empty(scheduling.node_selector),
        tolerations: unless_empty(scheduling.tolerations),
        affinity: scheduling.affinity.map(|affinity| *affinity),
        image_pull_secrets: unless_empty(scheduling.image_pull_secrets),
        priority_class_name: unless_empty(scheduling.priority_class_name),
        ..PodSpec::default()
    }
}

fn image(instance: &Instance, settings: &Settings) -> String {
    let image = instance.spec.image.as_ref();
    let repository = image.and_then(|image| non_empty(&image.repository));
    let repository = repository.unwrap_or(DEFAULT_REPOSITORY);
    let tag = image.and_then(|image| non_empty(&image.tag));
    match tag.or(settings.image_tag.as_deref().and_then(non_empty)) {
        _ if has_digest(repository) => repository.to_owned(),
        tag => format!("{repository}:{}", tag.unwrap_or("latest")),
    }
}

/// Returns whether a part of an image reference ends with a digest.
pub(crate) fn has_digest(reference: &str) -> bool {
    reference.contains("@sha256:")
}

fn arguments(instance: &Instance) -> Vec<String> {
    let file = |is_used: bool, directory: &str, name: &str| is_used.then(|| format!("{directory}/{name}"));
    let (has_tls, has_client_ca) = (instance.tls().is_some(), instance.client_ca_secret().is_some());
    let mut options: Options = vec![
        ("--port", positive(instance.port())),
        ("--metrics-port", positive(instance.metrics_port())),
        ("--provider", text(&instance.spec.provider)),
        ("--model", text(&instance.spec.model)),
        ("--tls-cert", file(has_tls, TLS_DIRECTORY, TLS_CERTIFICATE)),
        ("--tls-key", file(has_tls, TLS_DIRECTORY, TLS_KEY)),
        (
            "--tls-client-ca",
            file(has_client_ca, CLIENT_CA_DIRECTORY, CA_CERTIFICATE),
        ),
        ("--mcp-config", file(instance.mcp().is_some(), MCP_DIRECTORY, MCP_FILE)),
    ];
    if let Some(watcher) = instance.watcher() {
        options.extend(watcher_options(watcher, instance.namespace()));
    }
    (options.into_iter())
        .filter_map(|(name, value)| Some([name.to_owned(), value?]))
        .flatten()
        .collect()
}

fn watcher_options(watcher: &Watcher, own_namespace: &str) -> Options {
    if !watcher.targets.is_empty() {
        return vec![("--watch-config", Some(format!("{WATCH_DIRECTORY}/{WATCH_FILE}")))];
    }
    if watcher.deployment.is_empty() {
        return Vec::new();
    }
    // Without the option, the server would watch `default`, where it has no rights.
    let namespace = non_empty(&watcher.namespace).unwrap_or(own_namespace);
    vec![
        ("--watch-deployment", text(&watcher.deployment)),
        ("--watch-namespace", text(namespace)),
        ("--watch-interval", text(&watcher.interval)),
        ("--watch-window", text(&watcher.window)),
        ("--watch-max-log-lines", positive(watcher.max_log_lines)),
    ]
}

/// Returns a probe of the metrics port, which needs neither TLS nor a credential.
fn health_probe(period_seconds: i32, timeout_seconds: i32, failures: i32) -> Probe {
    Probe {
        http_get: Some(HTTPGetAction {
            path: Some("/healthz".into()),
            port: IntOrString::String(METRICS_PORT.into()),
            scheme: Some("HTTP".into()),
            ..HTTPGetAction::default()
        }),
        period_seconds: Some(period_seconds),
        timeout_seconds: Some(timeout_seconds),
        failure_threshold: Some(failures),
        ..Probe::default()
    }
}
