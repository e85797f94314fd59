//! A workload: the behavior of its program, and its manifests.

use super::world::Fault;
use serde_json::{Value, json};

pub(super) const REGISTRY: &str = "registry.example.test";

#[derive(Clone, Copy, Default, Eq, PartialEq)]
pub(super) enum Program {
    #[default]
    Go,
    Python,
    Java,
    Node,
    Ruby,
    Nginx,
    Postgres,
    Redis,
    /// Exits after a few seconds.
    Script,
}

/// The reaction of a program to the failure of its dependency.
#[derive(Clone, Copy, Eq, PartialEq)]
pub(super) enum Reaction {
    Exits,
    Unready,
    LogsErrors,
}

#[derive(Clone)]
pub(super) struct Call {
    pub host: String,
    pub ip: String,
    pub port: u16,
    pub reaction: Reaction,
    /// The place of the address: `Secret`, `ConfigMap`, or `Pod` for a plain variable.
    pub source: &'static str,
}

#[derive(Clone, Default)]
pub(super) struct Workload {
    pub kind: &'static str,
    pub namespace: String,
    pub name: String,
    pub replicas: usize,
    pub image: String,
    pub program: Program,
    pub start_seconds: i64,
    /// The cluster IP. A workload without one has no Service and no probe.
    pub ip: Option<String>,
    pub has_ingress: bool,
    pub call: Option<Call>,
    /// A fault that the workload has from its first start.
    pub fault: Option<Fault>,
    /// A merge patch for the spec of its pods.
    pub placement: Option<Value>,
}

pub(super) fn host(namespace: &str, name: &str) -> String {
    format!("{name}.{namespace}.svc.cluster.local")
}

pub(super) fn image(namespace: &str, name: &str, tag: &str) -> String {
    format!("{REGISTRY}/{namespace}/{name}:{tag}")
}

impl Workload {
    pub(super) fn new(namespace: &str, name: &str, program: Program, replicas: usize) -> Self {
        let is_store = matches!(program, Program::Postgres | Program::Redis);
        Self {
            kind: if is_store { "StatefulSet" } else { "Deployment" },
            namespace: namespace.into(),
            name: name.into(),
            replicas,
            image: image(namespace, name, "1.0.0"),
            program,
            start_seconds: if matches!(program, Program::Java | Program::Postgres) {
                25
            } else {
                5
            },
            ..Self::default()
        }
    }

    pub(super) fn with(mut self, change: impl FnOnce(&mut Self)) -> Self {
        change(&mut self);
        self
    }

    pub(super) fn serving(self, subnet: usize, number: usize) -> Self {
        self.with(|workload| workload.ip = Some(format!("10.96.{subnet}.{number}")))
    }

    pub(super) fn public(self) -> Self {
        self.with(|workload| workload.has_ingress = true)
    }

    pub(super) fn calling(self, call: Call) -> Self {
        self.with(|workload| workload.call = Some(call))
    }

    pub(super) fn called(&self, reaction: Reaction, source: &'static str) -> Call {
        let (host, ip, port) = (self.host(), self.ip.clone().unwrap(), self.port());
        Call {
            host,
            ip,
            port,
            reaction,
            source,
        }
    }

    pub(super) fn host(&self) -> String {
        host(&self.namespace, &self.name)
    }

    pub(super) fn port(&self) -> u16 {
        match self.program {
            Program::Postgres => 5432,
            Program::Redis => 6379,
            _ => 8080,
        }
    }

    pub(super) fn manifests(&self) -> Vec<Value> {
        let (name, port, labels) = (&self.name, self.port(), json!({"app": self.name}));
        let mut objects = Vec::new();
        let mut add = |version: &str, kind: &str, member: &str, content: Value| {
            let metadata = json!({"name": name, "namespace": self.namespace, "labels": labels});
            objects.push(json!({"apiVersion": version, "kind": kind, "metadata": metadata, member: content}));
        };
        let resources = json!({"requests": {"cpu": "200m", "memory": "256Mi"}, "limits": {"memory": "512Mi"}});
        let mut container = json!({"name": name, "image": self.image, "resources": resources});
        if let Some(Call { host, port, source, .. }) = &self.call {
            let (key, url) = match port {
                5432 => ("DATABASE_URL", format!("postgres://app@{host}:{port}/app")),
                6379 => ("REDIS_URL", format!("redis://{host}:{port}")),
                _ => ("UPSTREAM_URL", format!("http://{host}:{port}")),
            };
            match *source {
                "Secret" => {
                    add("v1", source, "stringData", json!({key: url}));
                    let reference = json!({"secretKeyRef": {"name": name, "key": key}});
                    container["env"] = json!([{"name": key, "valueFrom": reference}]);
                }
                "ConfigMap" => {
                    add("v1", source, "data", json!({key: url}));
                    container["envFrom"] = json!([{"configMapRef": {"name": name}}]);
                }
                _ => container["env"] = json!([{"name": key, "value": url}]),
            }
        }
        if self.fault == Some(Fault::SecretMissing) {
            container["envFrom"] = json!([{"secretRef": {"name": name}}]);
        }
        if let Some(ip) = &self.ip {
            container["ports"] = json!([{"containerPort": port}]);
            container["readinessProbe"] = match port {
                8080 => json!({"httpGet": {"path": "/ready", "port": port}, "periodSeconds": 5}),
                _ => json!({"tcpSocket": {"port": port}, "periodSeconds": 5}),
            };
            let spec = json!({"selector": labels, "clusterIP": ip, "ports": [{"port": port}]});
            add("v1", "Service", "spec", spec);
        }
        if self.has_ingress {
            let backend = json!({"service": {"name": name, "port": {"number": port}}});
            let paths = json!([{"path": "/", "pathType": "Prefix", "backend": backend}]);
            let rule = json!({"host": format!("{name}.{}.example.test", self.namespace), "http": {"paths": paths}});
            let spec = json!({"ingressClassName": "nginx", "rules": [rule]});
            add("networking.k8s.io/v1", "Ingress", "spec", spec);
        }
        let mut pod = json!({"containers": [container]});
        if self.program == Program::Script {
            pod["restartPolicy"] = "Never".into();
        } else if self.replicas == 1 {
            pod["nodeSelector"] = json!({super::nodes::CAPACITY: "ON_DEMAND"});
        }
        if let Some(placement) = &self.placement {
            json_patch::merge(&mut pod, placement);
        }
        let (selector, template) = (
            json!({"matchLabels": labels}),
            json!({"metadata": {"labels": labels}, "spec": pod}),
        );
        if self.replicas >= 5 {
            let spec = json!({"selector": selector, "maxUnavailable": 1});
            add("policy/v1", "PodDisruptionBudget", "spec", spec);
        }
        let job = json!({"backoffLimit": 0, "template": template});
        let mut spec = json!({"selector": selector, "template": template});
        match self.kind {
            "Pod" => add("v1", self.kind, "spec", pod),
            "Job" => add("batch/v1", self.kind, "spec", job),
            "CronJob" => {
                let spec = json!({"schedule": "*/2 * * * *", "jobTemplate": {"spec": job}});
                add("batch/v1", self.kind, "spec", spec);
            }
            "DaemonSet" => add("apps/v1", self.kind, "spec", spec),
            _ => {
                spec["replicas"] = self.replicas.into();
                if self.kind == "StatefulSet" {
                    spec["serviceName"] = json!(name);
                } else if self.replicas == 1 {
                    spec["strategy"] = json!({"type": "Recreate"});
                }
                if self.namespace.starts_with(super::inventory::LEGACY) {
                    // The deadline of an old fault must pass before the snapshot is taken.
                    spec["progressDeadlineSeconds"] = 2.into();
                }
                add("apps/v1", self.kind, "spec", spec);
            }
        }
        objects
    }
}
