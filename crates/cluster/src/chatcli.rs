//! Turns an Instance and its Secrets into the target of a gRPC connection.

use crate::{ClusterAccess, ClusterConfigError};
use k8s_openapi::api::core::v1::Secret;
use kube::{Api, Client};
use opsdeck_api::{Phrase, Phrased, phrase};
use opsdeck_chatcli::{Bearer, Identity, Target};
use opsdeck_instances::{BearerSource, Connection, InstanceName, connection};
use opsdeck_macros::OpaqueDebug;
use opsdeck_resources::Instance;
use std::{collections::BTreeSet, time::Duration};

const READ_TIMEOUT: Duration = Duration::from_secs(10);

/// The Instance of `--aiops-instance`. Needs only the right to get it and its Secrets.
#[derive(Clone, OpaqueDebug)]
pub struct NamedInstance {
    #[shown]
    name: InstanceName,
    client: Client,
    address: Option<String>,
}

#[derive(Debug)]
pub struct Resolved {
    pub instance: Instance,
    pub target: Target,
}

#[derive(Clone, Debug, Eq, PartialEq, Phrased, thiserror::Error)]
pub enum TargetError {
    #[error("The Instance {0} does not exist. Create it, or correct --aiops-instance.")]
    NoInstance(InstanceName),
    #[error("Opsdeck connects only with TLS. Set spec.server.tls.enabled and spec.server.tls.secretName.")]
    NoTls,
    #[error("The Secret {0} does not exist. Create it in the namespace of the Instance.")]
    NoSecret(String),
    #[error("The Secret {secret} has no key {key}. Add it.")]
    NoKey { secret: String, key: String },
    #[error("Opsdeck may not get {0}. Give it that right in the namespace of the Instance.")]
    Forbidden(Phrase),
    #[error("Opsdeck cannot read {0}. Check the API server, and try again.")]
    Unreadable(Phrase),
}

/// Returns the target for an Instance. `secrets` are those of its namespace that exist. `address`
/// is dialed instead of the Service, whose name the certificate must still have.
pub fn target(instance: &Instance, secrets: &[&Secret], address: Option<&str>) -> Result<Target, TargetError> {
    let optional = |name: &str, key: &str| -> Result<Option<Vec<u8>>, TargetError> {
        let secret = secrets
            .iter()
            .find(|secret| secret.metadata.name.as_deref() == Some(name));
        let data = &secret.ok_or_else(|| TargetError::NoSecret(name.to_owned()))?.data;
        let value = data.as_ref().and_then(|data| data.get(key));
        Ok(value.map(|value| value.0.clone()).filter(|value| !value.is_empty()))
    };
    let required = |name: &str, key: &str| {
        optional(name, key)?.ok_or_else(|| TargetError::NoKey {
            secret: name.to_owned(),
            key: key.to_owned(),
        })
    };
    let connection = connection(instance);
    let ca = optional(connection.tls_secret.ok_or(TargetError::NoTls)?, "ca.crt")?;
    let bearer = match connection.bearer {
        None => None,
        Some(BearerSource::Token(token)) => Some(Bearer::Token(required(token.secret, token.key)?)),
        Some(BearerSource::Jwt {
            secret,
            issuer,
            audience,
        }) => Some(Bearer::Jwt {
            secret: required(secret.secret, secret.key)?,
            issuer: issuer.map(str::to_owned),
            audience: audience.map(str::to_owned),
        }),
    };
    let identity = match connection.client_certificate_secret {
        None => None,
        Some(name) => Some(Identity {
            certificate: required(name, "tls.crt")?,
            key: required(name, "tls.key")?,
        }),
    };
    Ok(Target {
        address: address.map_or_else(|| format!("{}:{}", connection.host, connection.port), str::to_owned),
        server_name: connection.host,
        ca,
        bearer,
        identity,
    })
}

/// Leaves out texts that cannot be names, because kube puts a name into the URL unescaped.
fn secret_names<'a>(connection: &Connection<'a>) -> BTreeSet<&'a str> {
    let bearer = connection.bearer.as_ref().map(|bearer| match bearer {
        BearerSource::Token(key) | BearerSource::Jwt { secret: key, .. } => key.secret,
    });
    let names = [connection.tls_secret, bearer, connection.client_certificate_secret];
    let is_name = |text: &&str| {
        let is_allowed = |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '.');
        !text.starts_with('.') && text.chars().all(is_allowed)
    };
    names.into_iter().flatten().filter(is_name).collect()
}

// === impl NamedInstance ===

impl NamedInstance {
    /// See [`target`] for `address`.
    pub async fn connect(
        access: &ClusterAccess,
        name: InstanceName,
        address: Option<String>,
    ) -> Result<Self, ClusterConfigError> {
        let client = access.config().await?.client().await?;
        Ok(Self { name, client, address })
    }

    pub fn name(&self) -> &InstanceName {
        &self.name
    }

    /// Reads the Instance and its Secrets anew, so that a rotated credential counts at once.
    pub async fn resolve(&self) -> Result<Resolved, TargetError> {
        let InstanceName { namespace, name } = &self.name;
        let instances = Api::<Instance>::namespaced(self.client.clone(), namespace);
        let instance = read(instances.get_opt(name), phrase!("the Instance {}", self.name)).await?;
        let instance = instance.ok_or_else(|| TargetError::NoInstance(self.name.clone()))?;
        let (api, mut secrets) = (Api::<Secret>::namespaced(self.client.clone(), namespace), Vec::new());
        for name in secret_names(&connection(&instance)) {
            secrets.extend(read(api.get_opt(name), phrase!("the Secret {name}")).await?);
        }
        let target = target(&instance, &Vec::from_iter(&secrets), self.address.as_deref())?;
        Ok(Resolved { instance, target })
    }
}

async fn read<T>(request: impl Future<Output = kube::Result<T>>, object: Phrase) -> Result<T, TargetError> {
    match tokio::time::timeout(READ_TIMEOUT, request).await {
        Ok(Ok(found)) => Ok(found),
        Ok(Err(kube::Error::Api(status))) if status.code == 403 => Err(TargetError::Forbidden(object)),
        Ok(Err(error)) => {
            tracing::warn!(%error, "failed to read {object}");
            Err(TargetError::Unreadable(object))
        }
        Err(_) => Err(TargetError::Unreadable(object)),
    }
}
