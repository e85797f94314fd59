//! Kubernetes objects as JSON. Typed structs would drop the fields of newer versions.

use crate::{ObjectRef, PathSegment, Refusal, Rights, fields};
use opsdeck_api::{WorkloadKind, phrase};
use serde_json::{Value, json};

/// The field manager of all writes.
pub use opsdeck_diagnosis::FIELD_MANAGER;
pub(crate) const RESTARTED_AT: &str = "kubectl.kubernetes.io/restartedAt";
pub(crate) const LAST_APPLIED: &str = "kubectl.kubernetes.io/last-applied-configuration";

/// A kind that fixes read or write.
#[derive(Debug)]
pub(crate) struct KnownKind {
    pub(crate) name: &'static str,
    pub(crate) api_version: &'static str,
    plural: &'static str,
    /// The rights that a change needs.
    pub(crate) rights: Rights,
}

const fn kind(name: &'static str, api_version: &'static str, plural: &'static str, rights: Rights) -> KnownKind {
    KnownKind {
        name,
        api_version,
        plural,
        rights,
    }
}

const fn workload(of: WorkloadKind) -> KnownKind {
    kind(of.name(), of.api_version(), of.plural(), Rights::Workloads)
}

#[rustfmt::skip]
static KINDS: &[KnownKind] = &[
    workload(WorkloadKind::Deployment),
    workload(WorkloadKind::StatefulSet),
    workload(WorkloadKind::DaemonSet),
    workload(WorkloadKind::ReplicaSet),
    kind("ControllerRevision", "apps/v1", "controllerrevisions", Rights::Workloads),
    workload(WorkloadKind::Job),
    workload(WorkloadKind::CronJob),
    kind("Pod", "v1", "pods", Rights::Workloads),
    kind("Service", "v1", "services", Rights::Workloads),
    kind("HorizontalPodAutoscaler", "autoscaling/v2", "horizontalpodautoscalers", Rights::Workloads),
    kind("ConfigMap", "v1", "configmaps", Rights::ConfigMaps),
    kind("Secret", "v1", "secrets", Rights::All),
    kind("PersistentVolumeClaim", "v1", "persistentvolumeclaims", Rights::All),
    kind("ResourceQuota", "v1", "resourcequotas", Rights::All),
    kind("LimitRange", "v1", "limitranges", Rights::All),
    kind("Node", "v1", "nodes", Rights::All),
    kind("Namespace", "v1", "namespaces", Rights::All),
    kind("MutatingWebhookConfiguration", "admissionregistration.k8s.io/v1", "mutatingwebhookconfigurations", Rights::All),
    kind("ValidatingWebhookConfiguration", "admissionregistration.k8s.io/v1", "validatingwebhookconfigurations", Rights::All),
    kind("Ingress", "networking.k8s.io/v1", "ingresses", Rights::All),
    kind("NetworkPolicy", "networking.k8s.io/v1", "networkpolicies", Rights::All),
    kind("PodDisruptionBudget", "policy/v1", "poddisruptionbudgets", Rights::All),
    kind("ServiceMonitor", "monitoring.coreos.com/v1", "servicemonitors", Rights::All),
    kind("PodMonitor", "monitoring.coreos.com/v1", "podmonitors", Rights::All),
    kind("PrometheusRule", "monitoring.coreos.com/v1", "prometheusrules", Rights::All),
    kind("ServiceEntry", "networking.istio.io/v1", "serviceentries", Rights::All),
    kind("VirtualService", "networking.istio.io/v1", "virtualservices", Rights::All),
    kind("DestinationRule", "networking.istio.io/v1", "destinationrules", Rights::All),
];

pub(crate) fn known_kind(name: &str) -> Option<&'static KnownKind> {
    KINDS.iter().find(|kind| kind.name == name)
}

/// Returns whether the objects of a kind can make the API server refuse pods.
pub(crate) fn restricts_admission(kind: &str) -> bool {
    matches!(kind, "LimitRange" | "Namespace" | "ResourceQuota") || kind.ends_with("WebhookConfiguration")
}

pub(crate) fn is_guard(kind: &str) -> bool {
    restricts_admission(kind) || kind == "NetworkPolicy"
}

pub(crate) fn api_group(api_version: &str) -> &str {
    api_version.rsplit_once('/').map_or("", |(group, _)| group)
}

/// Returns whether a text can be one segment of a URL, and one word of a command.
fn is_name(text: &str) -> bool {
    text.starts_with(|c: char| c.is_ascii_alphanumeric())
        && text.chars().all(|c| c.is_ascii_alphanumeric() || "-.".contains(c))
}

// === impl ObjectRef ===

impl ObjectRef {
    /// Stands for the version of a custom resource until the API server has told it.
    pub const ANY_VERSION: &str = "any";

    /// Refers to an object in the usual version of its kind.
    pub fn new(kind: &str, namespace: &str, name: &str) -> Self {
        Self {
            api_version: known_kind(kind).map(|kind| kind.api_version).unwrap_or_default().into(),
            kind: kind.into(),
            namespace: if kind == "Node" { "" } else { namespace }.into(),
            name: name.into(),
        }
    }

    pub fn of(object: &Value) -> Self {
        Self {
            api_version: object.text("/apiVersion").into(),
            kind: object.kind().into(),
            namespace: object.namespace().into(),
            name: object.name().into(),
        }
    }

    /// Returns group and version of a custom resource whose path only the API server knows.
    pub fn custom_api(&self) -> Option<(&str, &str)> {
        let (group, version) = self.api_version.split_once('/')?;
        let is_valid = [group, version, &self.name].into_iter().all(is_name)
            && (self.namespace.is_empty() || is_name(&self.namespace));
        (is_valid && group.contains('.') && known_kind(&self.kind).is_none()).then_some((group, version))
    }

    /// Returns the path of the object on the API server.
    pub fn url(&self) -> Result<String, Refusal> {
        match is_name(&self.name) {
            true => Ok(format!("{}/{}", self.collection_url()?, self.name)),
            false => Err(Refusal::new(phrase!(
                "{:?} is not the name of a {}.",
                self.name,
                self.kind
            ))),
        }
    }

    /// Returns the path of all objects of the kind in the namespace.
    pub fn collection_url(&self) -> Result<String, Refusal> {
        let Self { api_version, .. } = self;
        let kind = known_kind(&self.kind).filter(|kind| {
            api_group(kind.api_version) == api_group(api_version) && api_version.split('/').all(is_name)
        });
        let kind = kind.ok_or_else(|| Refusal::new(phrase!("Fixes cannot change objects of kind {}.", self.kind)))?;
        let root = if api_version.contains('/') { "apis" } else { "api" };
        match &*self.namespace {
            "" => Ok(format!("/{root}/{api_version}/{}", kind.plural)),
            namespace if is_name(namespace) => {
                Ok(format!("/{root}/{api_version}/namespaces/{namespace}/{}", kind.plural))
            }
            namespace => Err(Refusal::new(phrase!("{namespace:?} is not the name of a namespace."))),
        }
    }
}

impl std::fmt::Display for ObjectRef {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} {}", self.kind, self.name)
    }
}

/// Accessors that take JSON pointers. A missing field is empty.
pub(crate) trait Object {
    fn at(&self, pointer: &str) -> &Value;

    fn text(&self, pointer: &str) -> &str {
        self.at(pointer).as_str().unwrap_or_default()
    }

    fn number(&self, pointer: &str) -> i64 {
        self.at(pointer).as_i64().unwrap_or_default()
    }

    fn items(&self, pointer: &str) -> &[Value] {
        fields::items(self.at(pointer))
    }

    fn kind(&self) -> &str {
        self.text("/kind")
    }

    /// Returns whether a list has an item with a text in one of its fields.
    fn has_item(&self, list: &str, field: &str, text: &str) -> bool {
        self.items(list).iter().any(|item| item[field] == text)
    }

    fn name(&self) -> &str {
        self.text("/metadata/name")
    }

    fn namespace(&self) -> &str {
        self.text("/metadata/namespace")
    }

    fn uid(&self) -> &str {
        self.text("/metadata/uid")
    }

    /// Returns for example "Deployment web".
    fn label(&self) -> String {
        format!("{} {}", self.kind(), self.name())
    }

    fn replicas(&self) -> i64 {
        self.at("/spec/replicas").as_i64().unwrap_or(1)
    }

    /// Returns the minimum and the maximum of an autoscaler.
    fn replica_range(&self) -> (i64, i64) {
        (self.number("/spec/minReplicas"), self.number("/spec/maxReplicas"))
    }

    fn is_terminating(&self) -> bool {
        !self.at("/metadata/deletionTimestamp").is_null()
    }

    fn is_owned_by(&self, owner: &Value) -> bool {
        let mut references = self.items("/metadata/ownerReferences").iter();
        references.any(|reference| reference["uid"] == owner.uid())
    }

    /// Returns the reference to the owner that controls the object.
    fn controller(&self) -> Option<&Value> {
        let mut references = self.items("/metadata/ownerReferences").iter();
        references.find(|reference| reference["controller"] == true)
    }

    /// Returns a condition if it is true.
    fn condition(&self, name: &str) -> Option<&Value> {
        let mut conditions = self.items("/status/conditions").iter();
        conditions.find(|condition| condition["type"] == name && condition["status"] == "True")
    }

    /// Returns the path of the pod template of a workload.
    fn template_path(&self) -> &'static str {
        WorkloadKind::template_path(self.kind())
    }

    fn template(&self) -> &Value {
        fields::lookup(self.at(""), self.template_path())
    }
}

impl Object for Value {
    fn at(&self, pointer: &str) -> &Value {
        self.pointer(pointer).unwrap_or(&Value::Null)
    }
}

/// Returns an object without its status and its metadata.
pub(crate) fn content(object: &Value) -> Value {
    let mut fields = object.as_object().cloned().unwrap_or_default();
    fields.retain(|name, _| !["apiVersion", "kind", "metadata", "status"].contains(&name.as_str()));
    fields.into()
}

/// Returns the fields that a fix can change: the content, the labels and the annotations.
pub(crate) fn writable(object: &Value) -> Value {
    let mut annotations = object.at("/metadata/annotations").clone();
    if let Some(annotations) = annotations.as_object_mut() {
        annotations.remove(LAST_APPLIED);
    }
    let mut writable = content(object);
    writable["metadata"] = json!({"labels": object.at("/metadata/labels"), "annotations": annotations});
    writable
}

/// Sets a field whose path has only keys.
pub(crate) fn put(object: &mut Value, dotted: &str, value: impl Into<Value>) {
    let value = Some(value.into()).filter(|value| !value.is_null());
    fields::set(object, &fields::keys(dotted), value);
}

/// Sets an entry of a map such as `metadata.annotations`. Does nothing if an earlier action has
/// replaced the map by another type of value, which the API server refuses.
pub(crate) fn put_entry(object: &mut Value, dotted: &str, key: &str, value: &str) {
    let mut path = fields::keys(dotted);
    path.push(PathSegment::Key(key.into()));
    fields::set(object, &path, Some(value.into()));
}

/// Removes the labels that the controllers of Kubernetes add to a pod template or a Job.
pub(crate) fn remove_generated_labels(object: &mut Value) {
    const GENERATED: [&str; 5] = [
        "batch.kubernetes.io/controller-uid",
        "batch.kubernetes.io/job-name",
        "controller-uid",
        "job-name",
        "pod-template-hash",
    ];
    if let Some(Value::Object(labels)) = object.pointer_mut("/metadata/labels") {
        labels.retain(|name, _| !GENERATED.contains(&name.as_str()));
    }
}

/// Removes the selector and the labels that the API server generates for each new Job.
pub(crate) fn remove_job_identity(job: &mut Value) {
    remove_generated_labels(job);
    put(job, "spec.selector", Value::Null);
    put(job, "spec.manualSelector", Value::Null);
    if let Some(template) = job.pointer_mut("/spec/template") {
        remove_generated_labels(template);
    }
}
