//! Names of container images.

use std::fmt;

use crate::model::{Infrastructure, ResourceRef};

const DOCKER_HUB: &str = "docker.io";

/// Parts of the hosts of cloud registries, and the permission with which nodes pull from each one.
const NODE_PERMISSIONS: &[(&str, &str)] = &[
    (
        ".dkr.ecr.",
        "the IAM role of the nodes read access to the ECR repository",
    ),
    (".azurecr.io", "the kubelet identity the role AcrPull"),
    (
        "-docker.pkg.dev",
        "the service account of the nodes the role Artifact Registry Reader",
    ),
    (
        "gcr.io",
        "the service account of the nodes the role Artifact Registry Reader",
    ),
];

/// An image as a container names it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Image<'a>(pub &'a str);

impl<'a> Image<'a> {
    /// Splits the name into the registry and the rest.
    fn split(self) -> (&'a str, &'a str) {
        match self.0.split_once('/') {
            Some((host, path)) if host.contains(['.', ':']) || host == "localhost" => (host, path),
            _ => (DOCKER_HUB, self.0),
        }
    }

    pub(crate) fn registry(self) -> &'a str {
        self.split().0
    }

    /// Returns the name without its tag and its digest.
    pub(crate) fn repository(self) -> &'a str {
        let name = self.0.split('@').next().unwrap_or_default();
        match name.rsplit_once(':') {
            Some((repository, tag)) if !tag.contains('/') => repository,
            _ => name,
        }
    }

    pub(crate) fn is_on_docker_hub(self) -> bool {
        self.registry() == DOCKER_HUB
    }

    /// Returns whether the image is in the public library of Docker Hub.
    pub(crate) fn is_official(self) -> bool {
        let (_, path) = self.split();
        self.is_on_docker_hub() && (path.starts_with("library/") || !path.contains('/'))
    }

    /// Returns the full name that Docker and containerd assume for a short name.
    pub(crate) fn on_docker_hub(self) -> String {
        let (_, path) = self.split();
        let library = if path.contains('/') { "" } else { "library/" };
        format!("{DOCKER_HUB}/{library}{path}")
    }

    /// Returns the same name for all ways to write an image of Docker Hub.
    pub(crate) fn full_name(self) -> String {
        if self.is_on_docker_hub() {
            self.on_docker_hub()
        } else {
            self.0.to_owned()
        }
    }

    /// Returns the last part of the repository, with the tag.
    pub(crate) fn short_name(self) -> &'a str {
        let name = self.0.split('@').next().unwrap_or_default();
        name.rsplit('/').next().unwrap_or_default()
    }

    /// Describes the permission that nodes need, if the registry is that of a cloud.
    pub(crate) fn node_permission(self) -> Option<&'static str> {
        let (_, permission) = NODE_PERMISSIONS
            .iter()
            .find(|(host, _)| self.registry().contains(host))?;
        Some(permission)
    }
}

impl fmt::Display for Image<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.0)
    }
}

pub(crate) fn registry_of(image: &str) -> ResourceRef {
    let address = Image(image).registry();
    Infrastructure::Registry.named(address.split_once(':').map_or(address, |(host, _)| host))
}

/// Returns whether a registry is run by a vendor, and so cannot be in the cluster.
pub(crate) fn is_public_registry(registry: &ResourceRef) -> bool {
    let domains =
        "amazonaws.com azurecr.io docker.io ecr.aws gcr.io ghcr.io gitlab.com k8s.io microsoft.com pkg.dev quay.io";
    let host = format!(".{}", registry.name);
    domains.split(' ').any(|domain| host.ends_with(&format!(".{domain}")))
}
