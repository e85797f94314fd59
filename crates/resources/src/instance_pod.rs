//! Instance settings of the server, its pods and volumes.

use crate::{
    shared::{SecretKeyRef, StringMap, is_default, never, number},
    vocabulary::{MemoryMode, MtlsRole},
};
use k8s_openapi::api::core::v1::{Affinity, LocalObjectReference, Toleration};
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::{Deserialize, Serialize};

/// Container image of the pods.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Image {
    /// Repository of the image.
    #[serde(default = "repository", skip_serializing_if = "never")]
    pub repository: String,
    /// Tag of the image. Default: the tag that the controller is configured with.
    #[serde(skip_serializing_if = "is_default")]
    pub tag: String,
    /// Pull policy.
    #[serde(default = "if_not_present", skip_serializing_if = "never")]
    pub pull_policy: String,
}

/// Network settings of the server.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct InstanceServer {
    /// Port of the API.
    #[serde(default = "number::<50051>", skip_serializing_if = "never")]
    pub port: i32,
    /// Port of metrics and probes.
    #[serde(default = "number::<9090>", skip_serializing_if = "never")]
    pub metrics_port: i32,
    /// TLS settings.
    #[serde(skip_serializing_if = "is_default")]
    pub tls: Option<ServerTls>,
    /// Shared access token.
    #[serde(skip_serializing_if = "is_default")]
    pub token: Option<SecretKeyRef>,
    /// Authentication and limits.
    #[serde(skip_serializing_if = "is_default")]
    pub security: Option<Box<Security>>,
}

/// TLS settings of the API.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct ServerTls {
    /// TLS is enabled.
    #[serde(skip_serializing_if = "is_default")]
    pub enabled: bool,
    /// Secret with certificate and key.
    #[serde(skip_serializing_if = "is_default")]
    pub secret_name: String,
    /// Secret with the CA for client certificates. Makes them mandatory.
    #[serde(rename = "clientCASecretName")]
    #[serde(skip_serializing_if = "is_default")]
    pub client_ca_secret_name: String,
}

/// Authentication and limits of the server.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Security {
    /// Secret that signs tokens.
    #[serde(skip_serializing_if = "is_default")]
    pub jwt_secret_ref: Option<SecretKeyRef>,
    /// Public key that verifies tokens.
    #[serde(skip_serializing_if = "is_default")]
    pub jwt_public_key_ref: Option<SecretKeyRef>,
    /// Required issuer of tokens.
    #[serde(skip_serializing_if = "is_default")]
    pub jwt_issuer: String,
    /// Required audience of tokens.
    #[serde(skip_serializing_if = "is_default")]
    pub jwt_audience: String,
    /// Token of the operator.
    #[serde(skip_serializing_if = "is_default")]
    pub operator_token_ref: Option<SecretKeyRef>,
    /// Role of clients that only have a certificate.
    #[serde(skip_serializing_if = "is_default")]
    pub mtls_role: Option<MtlsRole>,
    /// Secret with the client certificate of the operator.
    #[serde(skip_serializing_if = "is_default")]
    pub operator_client_cert_secret_name: String,
    /// Requests per second and client.
    #[serde(skip_serializing_if = "is_default")]
    pub rate_limit_rps: Option<i32>,
    /// Burst size of the rate limit.
    #[serde(skip_serializing_if = "is_default")]
    pub rate_limit_burst: Option<i32>,
    /// Maximum size of received messages in bytes.
    #[serde(skip_serializing_if = "is_default")]
    pub max_recv_msg_size: Option<i32>,
    /// Maximum size of sent messages in bytes.
    #[serde(skip_serializing_if = "is_default")]
    pub max_send_msg_size: Option<i32>,
    /// Maximum number of streams per connection.
    #[serde(skip_serializing_if = "is_default")]
    pub max_concurrent_streams: Option<i32>,
    /// Listen address.
    #[serde(skip_serializing_if = "is_default")]
    pub bind_address: String,
    /// Path of the audit log.
    #[serde(skip_serializing_if = "is_default")]
    pub audit_log_path: String,
    /// Enable debug logs.
    #[serde(skip_serializing_if = "is_default")]
    pub debug: bool,
    /// Enable gRPC reflection.
    #[serde(skip_serializing_if = "is_default")]
    pub enable_reflection: bool,
}

/// Storage for sessions.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Persistence {
    /// Store sessions on a volume.
    #[serde(skip_serializing_if = "is_default")]
    pub enabled: bool,
    /// Size of the volume.
    #[serde(default = "one_gib", skip_serializing_if = "never")]
    pub size: String,
    /// Storage class of the volume.
    #[serde(skip_serializing_if = "is_default")]
    pub storage_class_name: String,
}

/// Scheduling of pods.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Scheduling {
    /// Node selector.
    #[serde(skip_serializing_if = "is_default")]
    pub node_selector: StringMap,
    /// Tolerations.
    #[schemars(schema_with = "bare::<Vec<Toleration>>")]
    #[serde(skip_serializing_if = "is_default")]
    pub tolerations: Vec<Toleration>,
    /// Affinity.
    #[schemars(schema_with = "bare::<Affinity>")]
    #[serde(skip_serializing_if = "is_default")]
    pub affinity: Option<Box<Affinity>>,
    /// Image pull secrets.
    #[schemars(schema_with = "bare::<Vec<LocalObjectReference>>")]
    #[serde(skip_serializing_if = "is_default")]
    pub image_pull_secrets: Vec<LocalObjectReference>,
    /// Priority class.
    #[serde(skip_serializing_if = "is_default")]
    pub priority_class_name: String,
    /// Annotations of the pods.
    #[serde(skip_serializing_if = "is_default")]
    pub pod_annotations: StringMap,
}

/// Service account of pods.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct ServiceAccount {
    /// Annotations of the service account.
    #[serde(skip_serializing_if = "is_default")]
    pub annotations: StringMap,
}

/// Optional features of the server.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Features {
    /// Long-term memory.
    #[serde(skip_serializing_if = "is_default")]
    pub memory: Option<Memory>,
    /// Knowledge base. Unset: default of the server.
    #[serde(skip_serializing_if = "is_default")]
    pub knowledge: Option<bool>,
    /// Conversation hub. Unset: default of the server.
    #[serde(skip_serializing_if = "is_default")]
    pub hub: Option<bool>,
    /// Cost limits.
    #[serde(skip_serializing_if = "is_default")]
    pub budget: Option<Budget>,
    /// Secret with CA certificates for outgoing requests.
    #[serde(skip_serializing_if = "is_default")]
    pub ca_bundle_secret_name: String,
    /// Allow providers without TLS.
    #[serde(rename = "allowHTTPProviders")]
    #[serde(skip_serializing_if = "is_default")]
    pub allow_http_providers: bool,
    /// Key for the encryption of stored data.
    #[serde(skip_serializing_if = "is_default")]
    pub encryption_key_ref: Option<SecretKeyRef>,
    /// Encrypt stored data with a generated key. Ignored if a key is given.
    #[serde(skip_serializing_if = "is_default")]
    pub encryption_at_rest: Option<bool>,
    /// Rotation of log files.
    #[serde(skip_serializing_if = "is_default")]
    pub log_rotation: Option<LogRotation>,
}

/// Long-term memory.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Memory {
    /// Long-term memory is enabled.
    #[serde(skip_serializing_if = "is_default")]
    pub enabled: Option<bool>,
    /// Access mode.
    #[serde(skip_serializing_if = "is_default")]
    pub mode: Option<MemoryMode>,
}

/// Cost limits for handling incidents.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Budget {
    /// US dollars per session.
    #[serde(rename = "sessionUSD")]
    #[serde(skip_serializing_if = "is_default")]
    pub session_usd: String,
    /// US dollars per day.
    #[serde(rename = "dailyUSD")]
    #[serde(skip_serializing_if = "is_default")]
    pub daily_usd: String,
    /// Stop when a limit is reached instead of logging a warning.
    #[serde(skip_serializing_if = "is_default")]
    pub hard_stop: bool,
}

/// Rotation of log files.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct LogRotation {
    /// Maximum size of a log file in MB.
    #[serde(rename = "maxSizeMB")]
    #[serde(skip_serializing_if = "is_default")]
    pub max_size_mb: Option<i32>,
    /// Maximum number of rotated files.
    #[serde(skip_serializing_if = "is_default")]
    pub max_backups: Option<i32>,
    /// Maximum age of rotated files in days.
    #[serde(skip_serializing_if = "is_default")]
    pub max_age_days: Option<i32>,
    /// Compress rotated files.
    #[serde(skip_serializing_if = "is_default")]
    pub compress: Option<bool>,
}

/// Returns the schema of a Kubernetes type without descriptions, which would double the size of the
/// manifest.
pub(super) fn bare<T: JsonSchema>(generator: &mut SchemaGenerator) -> Schema {
    let mut schema = generator.subschema_for::<T>();
    drop_descriptions(&mut schema);
    schema
}

fn drop_descriptions(schema: &mut Schema) {
    schema.remove("description");
    schemars::transform::transform_subschemas(&mut drop_descriptions, schema);
}

fn repository() -> String {
    "ghcr.io/diillson/chatcli".into()
}

fn if_not_present() -> String {
    "IfNotPresent".into()
}

fn one_gib() -> String {
    "1Gi".into()
}
