//! Finds the configuration of a cluster: in kubeconfig files, or in the service account of a pod.

use super::{ClusterConfig, ClusterConfigError};
use kube::{
    Config,
    config::{KubeConfigOptions, Kubeconfig, KubeconfigError},
};
use opsdeck_outgoing::{proxy, trust};
use opsdeck_remediation::commands::quote;
use std::{env, io, path::PathBuf, time::Duration};

/// Command line options that select a cluster.
#[derive(Clone, Debug, Default)]
pub struct ClusterAccess {
    pub kubeconfig: Option<PathBuf>,
    pub context: Option<String>,
    /// A read that times out is repeated for this long. Zero suits a server, which has own retries.
    pub retry_time: Duration,
}

/// The location of a user's credentials.
#[derive(Clone, Debug)]
pub(super) struct UserEntry {
    pub(super) file: PathBuf,
    pub(super) name: String,
}

/// Returns whether the process runs in a pod with a service account.
pub fn runs_in_pod() -> bool {
    env::var_os("KUBERNETES_SERVICE_HOST").is_some()
}

impl ClusterAccess {
    /// Returns the configuration of the selected cluster.
    ///
    /// An explicit kubeconfig takes precedence over the pod's service account, and the service
    /// account over `~/.kube/config`.
    pub async fn config(&self) -> Result<ClusterConfig, ClusterConfigError> {
        let is_explicit = self.kubeconfig.is_some() || self.context.is_some() || env::var_os("KUBECONFIG").is_some();
        if !is_explicit && runs_in_pod() {
            return Ok(ClusterConfig {
                retry_time: self.retry_time,
                ..pod_config()?.into()
            });
        }
        let (kubeconfig, users) = self.read_files()?;
        let known: Vec<_> = kubeconfig.contexts.iter().map(|context| &*context.name).collect();
        if let Some(name) = &self.context
            && !known.contains(&&**name)
        {
            return Err(ClusterConfigError::UnknownContext {
                name: name.clone(),
                known: known.join(", "),
            });
        }
        let context = self.context.clone().or_else(|| kubeconfig.current_context.clone());
        let mut contexts = kubeconfig.contexts.iter();
        let selected = contexts.find(|named| Some(&named.name) == context.as_ref());
        let selected = selected.and_then(|named| named.context.clone()).unwrap_or_default();
        let cluster = kubeconfig.clusters.iter().find(|named| named.name == selected.cluster);
        let proxy_url = cluster.and_then(|named| named.cluster.as_ref()?.proxy_url.clone());
        let options = KubeConfigOptions {
            context: context.clone(),
            ..KubeConfigOptions::default()
        };
        let api = Config::from_custom_kubeconfig(kubeconfig, &options).await;
        let mut api = api.map_err(|error| self.invalid(error))?;
        // kube takes `HTTPS_PROXY` for every server, even for one in `NO_PROXY`.
        if proxy_url.is_none_or(|url| url.is_empty()) {
            api.proxy_url = proxy::from_environment(&api.cluster_url)?;
        }
        let user = users
            .into_iter()
            .find(|user| Some(&user.name) == selected.user.as_ref());
        Ok(ClusterConfig {
            context,
            api,
            user,
            retry_time: self.retry_time,
        })
    }

    pub fn context_names(&self) -> Result<Vec<String>, ClusterConfigError> {
        let (kubeconfig, _) = self.read_files()?;
        Ok(kubeconfig.contexts.into_iter().map(|context| context.name).collect())
    }

    /// Returns the flags that select the same cluster in another command, each after a space.
    pub fn flags(&self) -> String {
        let context = self.context.iter().map(|name| format!(" --context {}", quote(name)));
        let file = self.kubeconfig.iter().map(|path| quote(&path.to_string_lossy()));
        context
            .chain(file.map(|path| format!(" --kubeconfig {path}")))
            .collect()
    }

    /// Returns the address of the API server as a file name, such as `api.example.com-6443`.
    pub async fn server_name(&self) -> Result<String, ClusterConfigError> {
        let url = self.config().await?.server();
        let address = url.split_once("://").map_or(&*url, |(_, address)| address);
        let is_plain = |c: char| c.is_ascii_alphanumeric() || c == '.' || c == '-';
        Ok(address.replace(|c| !is_plain(c), "-"))
    }

    /// Merges the files. The first value of each setting wins, and missing files are skipped.
    fn read_files(&self) -> Result<(Kubeconfig, Vec<UserEntry>), ClusterConfigError> {
        let files = self.files();
        let mut merged: Option<Kubeconfig> = None;
        let mut users = Vec::new();
        for file in &files {
            let mut next = match Kubeconfig::read_from(file) {
                Err(KubeconfigError::ReadConfig(cause, _)) if cause.kind() == io::ErrorKind::NotFound => continue,
                result => result.map_err(|error| self.invalid(error))?,
            };
            // kubectl writes an empty text if a file has no current context.
            next.current_context.take_if(|name| name.is_empty());
            users.extend(next.auth_infos.iter().map(|user| UserEntry {
                file: file.clone(),
                name: user.name.clone(),
            }));
            let both = merged.unwrap_or_default().merge(next);
            merged = Some(both.map_err(|error| self.invalid(error))?);
        }
        let missing = || ClusterConfigError::Missing(env::join_paths(&files).unwrap_or_default().into());
        Ok((merged.ok_or_else(missing)?, users))
    }

    fn files(&self) -> Vec<PathBuf> {
        if let Some(file) = &self.kubeconfig {
            return vec![file.clone()];
        }
        let listed = env::var_os("KUBECONFIG").unwrap_or_default();
        let mut files: Vec<_> = env::split_paths(&listed).collect();
        files.retain(|file| !file.as_os_str().is_empty());
        if files.is_empty() {
            files.push(env::home_dir().unwrap_or_default().join(".kube/config"));
        }
        files
    }

    fn invalid(&self, error: KubeconfigError) -> ClusterConfigError {
        match &self.kubeconfig {
            Some(path) => ClusterConfigError::File(path.clone(), Box::new(error)),
            None => ClusterConfigError::Default(Box::new(error)),
        }
    }
}

fn pod_config() -> Result<Config, ClusterConfigError> {
    let mut config = Config::incluster().map_err(|error| ClusterConfigError::Pod(Box::new(error)))?;
    let certificates = trust::extra_certificates()?;
    if !certificates.is_empty() {
        let trusted = config.root_cert.get_or_insert_default();
        trusted.extend(certificates.iter().map(|certificate| certificate.to_vec()));
        // kube ignores `root_cert` if this is set.
        config.root_cert_file = None;
    }
    Ok(config)
}
