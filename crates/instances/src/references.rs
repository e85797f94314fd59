//! The Secrets and ConfigMaps that an Instance refers to, and their state in the cluster.

use crate::{connection::connection, encryption, spec::non_empty};
use k8s_openapi::api::{
    apps::v1::Deployment,
    core::v1::{ConfigMap, PersistentVolumeClaim, Secret},
};
use opsdeck_api::{Phrase, phrase};
use opsdeck_macros::OpaqueDebug;
use opsdeck_resources::{Instance, SecretKeyRef};
use std::collections::BTreeSet;

pub(crate) const CA_CERTIFICATE: &str = "ca.crt";
pub(crate) const TLS_CERTIFICATE: &str = "tls.crt";
pub(crate) const TLS_KEY: &str = "tls.key";

/// Names of the objects in the Instance's namespace that it reads.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct References {
    pub secrets: BTreeSet<String>,
    pub config_maps: BTreeSet<String>,
}

/// The state of the cluster that the objects of an Instance depend on.
///
/// A missing entry means that the object does not exist. After a failed read, do not reconcile:
/// the hashes would change and restart the pods.
/// `Debug` leaves out the data of the Secrets.
#[derive(Clone, Default, OpaqueDebug)]
pub struct Observed<'a> {
    pub secrets: Vec<&'a Secret>,
    pub config_maps: Vec<&'a ConfigMap>,
    pub deployment: Option<&'a Deployment>,
    pub claim: Option<&'a PersistentVolumeClaim>,
    /// A HorizontalPodAutoscaler targets the Deployment.
    #[shown]
    pub is_autoscaled: bool,
    /// `--aiops-instance` names the Instance.
    pub drives_aiops: bool,
}

/// An entry of a Secret in the namespace of the Instance.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct SecretKey<'a> {
    pub secret: &'a str,
    pub key: &'a str,
}

/// The Secret entries that authenticate the clients of the server.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ServerCredentials<'a> {
    pub(crate) token: Option<SecretKey<'a>>,
    pub(crate) jwt_secret: Option<SecretKey<'a>>,
    pub(crate) jwt_public_key: Option<SecretKey<'a>>,
    pub(crate) client_ca: Option<SecretKey<'a>>,
}

/// Returns every Secret and ConfigMap whose change needs a reconcile of the Instance.
pub fn references(instance: &Instance) -> References {
    let entries = pod_secret_keys(instance).into_iter();
    let secrets = (entries.chain(connection(instance).secret_keys()))
        .map(|entry| entry.secret)
        .chain(instance.tls_secret())
        .chain(instance.api_keys_secret());
    let existing_mcp = instance.mcp().and_then(|mcp| non_empty(&mcp.existing_config_map));
    let config_maps = (existing_mcp.into_iter())
        .chain(file_config_maps(instance))
        .chain(env_config_map_keys(instance).map(|(name, _)| name));
    References {
        secrets: (secrets.map(str::to_owned))
            .chain([encryption::secret_name(instance)])
            .collect(),
        config_maps: config_maps.map(str::to_owned).collect(),
    }
}

/// Returns the single Secret entries that the pod reads, in the order of the operator's hash.
pub(crate) fn pod_secret_keys(instance: &Instance) -> Vec<SecretKey<'_>> {
    let ca_bundle = instance.ca_bundle_secret().map(SecretKey::ca_certificate);
    let extra = instance.spec.extra_env.iter().filter_map(|variable| {
        let selector = variable.value_from.as_ref()?.secret_key_ref.as_ref()?;
        Some(SecretKey::new(non_empty(&selector.name)?, &selector.key))
    });
    (ServerCredentials::of(instance).all())
        .chain(ca_bundle)
        .chain(encryption::referenced_key(instance))
        .chain(extra)
        .collect()
}

/// Returns the ConfigMaps with agents, skills and trusted keys.
pub(crate) fn file_config_maps(instance: &Instance) -> impl Iterator<Item = &str> {
    let agents = instance.spec.agents.iter();
    (agents.flat_map(|agents| [&agents.config_map_ref, &agents.skills_config_map_ref]))
        .chain(instance.plugins().map(|plugins| &plugins.trusted_keys_config_map))
        .filter_map(|name| non_empty(name))
}

/// Returns name and key of the ConfigMap entries in `extraEnv`.
pub(crate) fn env_config_map_keys(instance: &Instance) -> impl Iterator<Item = (&str, &str)> {
    instance.spec.extra_env.iter().filter_map(|variable| {
        let selector = variable.value_from.as_ref()?.config_map_key_ref.as_ref()?;
        Some((non_empty(&selector.name)?, selector.key.as_str()))
    })
}

// === impl Observed ===

impl<'a> Observed<'a> {
    pub(crate) fn secret(&self, name: &str) -> Option<&'a Secret> {
        let mut secrets = self.secrets.iter().copied();
        secrets.find(|secret| secret.metadata.name.as_deref() == Some(name))
    }

    pub(crate) fn config_map(&self, name: &str) -> Option<&'a ConfigMap> {
        let mut config_maps = self.config_maps.iter().copied();
        config_maps.find(|config_map| config_map.metadata.name.as_deref() == Some(name))
    }

    pub(crate) fn value(&self, entry: SecretKey<'_>) -> Option<&'a [u8]> {
        Some(&self.secret(entry.secret)?.data.as_ref()?.get(entry.key)?.0)
    }

    /// Returns a sentence that says what to add, or None if the entry has a value.
    pub(crate) fn missing(&self, entry: SecretKey<'_>) -> Option<Phrase> {
        let SecretKey { secret, key } = entry;
        match (self.secret(secret), self.value(entry)) {
            (None, _) => Some(phrase!("Secret {secret} does not exist. Create it with the key {key}.")),
            (_, None | Some([])) => Some(phrase!("Secret {secret} has no value for the key {key}. Add it.")),
            _ => None,
        }
    }
}

// === impl SecretKey ===

impl<'a> SecretKey<'a> {
    pub(crate) fn new(secret: &'a str, key: &'a str) -> Self {
        Self { secret, key }
    }

    pub(crate) fn of(reference: Option<&'a SecretKeyRef>, default_key: &'a str) -> Option<Self> {
        let reference = reference?;
        Some(Self {
            secret: non_empty(&reference.name)?,
            key: non_empty(&reference.key).unwrap_or(default_key),
        })
    }

    pub(crate) fn ca_certificate(secret: &'a str) -> Self {
        Self::new(secret, CA_CERTIFICATE)
    }

    /// Returns the entries of a certificate and its private key.
    pub(crate) fn key_pair(secret: &'a str) -> [Self; 2] {
        [TLS_CERTIFICATE, TLS_KEY].map(|key| Self { secret, key })
    }
}

// === impl ServerCredentials ===

impl<'a> ServerCredentials<'a> {
    pub(crate) fn of(instance: &'a Instance) -> Self {
        let security = instance.security();
        let jwt_secret = security.and_then(|security| security.jwt_secret_ref.as_ref());
        let jwt_public_key = security.and_then(|security| security.jwt_public_key_ref.as_ref());
        Self {
            token: SecretKey::of(instance.token(), "token"),
            jwt_secret: SecretKey::of(jwt_secret, "secret"),
            jwt_public_key: SecretKey::of(jwt_public_key, "public.pem"),
            client_ca: instance.client_ca_secret().map(SecretKey::ca_certificate),
        }
    }

    pub(crate) fn all(self) -> impl Iterator<Item = SecretKey<'a>> {
        let all = [self.token, self.jwt_secret, self.jwt_public_key, self.client_ca];
        all.into_iter().flatten()
    }
}
