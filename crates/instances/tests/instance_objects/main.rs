//! Tests of the objects, the status and the checklist. They need no cluster.

#![expect(clippy::unwrap_used, reason = "test helpers fail by panicking")]

mod checklist;
mod objects;
mod rights;
mod status;
mod storage;

use jiff::Timestamp;
use k8s_openapi::{
    ByteString,
    api::{
        apps::v1::Deployment,
        core::v1::{ConfigMap, PersistentVolumeClaim, Secret},
    },
};
use opsdeck_instances::{Desired, Observed, Problem, Settings, desired};
use opsdeck_resources::Instance;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

const CONTAINER: &str = "/spec/template/spec/containers/0";

/// The Instance `chat/main` and the objects around it.
struct Cluster {
    instance: Instance,
    secrets: Vec<Secret>,
    config_maps: Vec<ConfigMap>,
    deployment: Option<Deployment>,
    claim: Option<PersistentVolumeClaim>,
    is_autoscaled: bool,
    settings: Settings,
}

impl Cluster {
    /// Returns an Instance with a token and a certificate, changed by a JSON merge patch.
    fn with(patch: Value) -> Self {
        let mut spec = json!({
            "provider": "OPENAI",
            "server": {"token": {"name": "token", "key": "token"}, "tls": {"enabled": true, "secretName": "tls"}},
        });
        json_patch::merge(&mut spec, &patch);
        let cluster = Self {
            instance: parse(json!({
                "apiVersion": "platform.chatcli.io/v1alpha1",
                "kind": "Instance",
                "metadata": {"namespace": "chat", "name": "main", "uid": "uid-1", "generation": 3},
                "spec": spec,
            })),
            secrets: Vec::new(),
            config_maps: Vec::new(),
            deployment: None,
            claim: None,
            is_autoscaled: false,
            settings: Settings::default(),
        };
        cluster
            .secret("token", &[("token", "s3cret")])
            .secret("tls", &[("tls.crt", "crt"), ("tls.key", "key")])
    }

    fn plain() -> Self {
        Self::with(json!({}))
    }

    fn secret(self, name: &str, entries: &[(&str, &str)]) -> Self {
        let mut secret: Secret = parse(json!({"metadata": {"name": name}}));
        let entries = entries
            .iter()
            .map(|&(key, value)| (key.into(), ByteString(value.into())));
        secret.data = Some(entries.collect());
        let mut cluster = self.without_secret(name);
        cluster.secrets.push(secret);
        cluster
    }

    fn without_secret(mut self, name: &str) -> Self {
        self.secrets
            .retain(|secret| secret.metadata.name.as_deref() != Some(name));
        self
    }

    fn config_map(mut self, name: &str, data: Value) -> Self {
        (self.config_maps).insert(0, parse(json!({"metadata": {"name": name}, "data": data})));
        self
    }

    fn annotated(mut self, key: &str, value: &str) -> Self {
        let annotations = self.instance.metadata.annotations.get_or_insert_default();
        annotations.insert(key.into(), value.into());
        self
    }

    fn observed(&self) -> Observed<'_> {
        Observed {
            secrets: self.secrets.iter().collect(),
            config_maps: self.config_maps.iter().collect(),
            deployment: self.deployment.as_ref(),
            claim: self.claim.as_ref(),
            is_autoscaled: self.is_autoscaled,
            drives_aiops: false,
        }
    }

    fn desired(&self) -> Desired {
        desired(&self.instance, &self.observed(), &self.settings)
    }

    /// Returns `Kind namespace/name` of the desired objects.
    fn names(&self) -> Vec<String> {
        let name = |object: &opsdeck_instances::Object| {
            let meta = object.metadata().clone();
            let namespace = meta.namespace.unwrap_or_default();
            format!("{} {namespace}/{}", object.kind().as_str(), meta.name.unwrap())
        };
        self.desired().objects.iter().map(name).collect()
    }

    /// Returns a part of the last manifest of a kind, or null.
    fn get(&self, kind: &str, pointer: &str) -> Value {
        let manifests = self.desired().objects.into_iter().map(|object| json!(object));
        let manifest = manifests.rev().find(|manifest| manifest["kind"] == kind).unwrap();
        manifest.pointer(pointer).cloned().unwrap_or_default()
    }

    fn container(&self) -> Value {
        self.get("Deployment", CONTAINER)
    }

    fn variable(&self, name: &str) -> Option<Value> {
        let variables: Vec<Value> = parse(self.container()["env"].take());
        variables.into_iter().find(|variable| variable["name"] == name)
    }

    /// Returns the refusal, after checking that there is no Deployment.
    fn refusal(&self) -> Problem {
        assert!(!self.names().iter().any(|name| name.starts_with("Deployment")));
        self.desired().refusal.unwrap()
    }

    fn problems(&self) -> Vec<&'static str> {
        self.desired().problems.iter().map(|problem| problem.reason).collect()
    }
}

fn parse<T: DeserializeOwned>(value: Value) -> T {
    serde_json::from_value(value).unwrap()
}

fn noon() -> Timestamp {
    "2026-09-23T12:00:00Z".parse().unwrap()
}
