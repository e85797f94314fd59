//! A JSON document that only Opsdeck may read and write. It is not in a custom resource, because
//! others can write those.

use crate::{
    lock,
    source::BoxError,
    state_secrets::{Reading, StateSecrets, mark_first_data},
    writer::ConflictRetries,
};
use k8s_openapi::{ByteString, api::core::v1::Secret};
use kube::{
    Api, Client,
    api::{Patch, PatchParams, PostParams},
};
use opsdeck_api::Phrases;
use opsdeck_cluster::files::{self, Access};
use opsdeck_domain::storage::stored::{keep_unknown, set_slots, slots_of};
use serde::{Serialize, de::DeserializeOwned};
use serde_json::json;
use std::{
    fmt, fs, io,
    path::{Path, PathBuf},
    sync::{Arc, Mutex},
    time::Duration,
};
use tokio::{task::spawn_blocking, time::timeout};

/// Limits each request, and not the whole update: a slow API server also has more conflicts.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);

/// A document that is missing has its default value.
pub trait Document: Clone + Default + DeserializeOwned + PartialEq + Send + Serialize + Sync + 'static {
    /// The entry of the Secret.
    const ENTRY: &str;
}

/// A trait object, so that the update is compiled for each document, and not for each caller.
type Edit<'a, D> = dyn Fn(&mut D) + Sync + 'a;

/// The place of a document. The default keeps it in memory.
pub struct Location<D>(Place<D>);

enum Place<D> {
    Secret {
        api: Box<Api<Secret>>,
        name: String,
        copies: StateSecrets,
    },
    /// The file is None if the document ends with the process.
    Local {
        file: Option<PathBuf>,
        /// None until the first write.
        written: Arc<Mutex<Option<D>>>,
    },
}

impl<D: Document> Location<D> {
    /// A Secret that all replicas share. It is created if it is missing and that is allowed.
    pub fn secret(client: Client, namespace: &str, name: &str) -> Self {
        Self(Place::Secret {
            api: Box::new(Api::namespaced(client, namespace)),
            name: name.to_owned(),
            copies: StateSecrets::default(),
        })
    }

    /// Lets the document survive if its Secret is emptied.
    #[must_use]
    pub fn kept_by(mut self, secrets: &StateSecrets) -> Self {
        if let Place::Secret { copies, .. } = &mut self.0 {
            copies.clone_from(secrets);
        }
        self
    }

    /// A file beside the embedded store, which belongs to one server.
    pub fn file(path: PathBuf) -> Self {
        Self(Place::Local {
            file: Some(path),
            written: Arc::default(),
        })
    }

    /// Makes the next update read the file again.
    pub(crate) fn forget_file(&self) {
        if let Place::Local { file: Some(_), written } = &self.0 {
            *lock(written) = None;
        }
    }

    /// Reads the document, and writes it if `change` changes it. `change` is called again after a
    /// conflict.
    pub(crate) async fn update(&self, change: impl Fn(&mut D) + Sync) -> Result<D, BoxError> {
        self.apply(&change).await
    }

    async fn apply(&self, change: &Edit<'_, D>) -> Result<D, BoxError> {
        match &self.0 {
            Place::Secret { api, name, copies } => update_secret(api, name, copies, change).await,
            Place::Local { file, written } => update_local(file.as_deref(), written, change).await,
        }
    }
}

impl<D> Default for Location<D> {
    fn default() -> Self {
        Self(Place::Local {
            file: None,
            written: Arc::default(),
        })
    }
}

impl<D> fmt::Display for Location<D> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.0 {
            Place::Secret { name, .. } => write!(f, "the Secret {name}"),
            Place::Local { file: Some(file), .. } => write!(f, "the file {}", file.display()),
            Place::Local { file: None, .. } => f.write_str("the memory"),
        }
    }
}

impl<D> fmt::Debug for Location<D> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

async fn update_secret<D: Document>(
    api: &Api<Secret>,
    name: &str,
    copies: &StateSecrets,
    change: &Edit<'_, D>,
) -> Result<D, BoxError> {
    let mut retries = ConflictRetries::start();
    loop {
        let Reading { secret, is_copy } = in_time(copies.read(api, name)).await??;
        let entry = secret.as_ref().and_then(|secret| secret.data.as_ref()?.get(D::ENTRY));
        let old: D = entry.map_or(Ok(D::default()), |json| decode(&json.0))?;
        let mut new = old.clone();
        change(&mut new);
        if new == old {
            return Ok(new);
        }
        if is_copy {
            return Err(format!("the Secret {name} was emptied, and its state is not written back yet").into());
        }
        let version = secret.as_ref().map(|secret| &secret.metadata.resource_version);
        let mut content = json!({
            "metadata": {"name": name, "resourceVersion": version},
            "data": {(D::ENTRY): ByteString(encode(&new, entry.map(|json| json.0.as_slice()))?)},
        });
        let written = if let Some(found) = &secret {
            mark_first_data(found, &mut content);
            let (params, patch) = (PatchParams::default(), Patch::Merge(content));
            in_time(copies.write(name, api.patch(name, &params, &patch))).await?
        } else {
            let (params, created) = (PostParams::default(), serde_json::from_value(content)?);
            in_time(copies.write(name, api.create(&params, &created))).await?
        };
        match written {
            Ok(_) => return Ok(new),
            // Another replica was faster.
            Err(kube::Error::Api(status)) if status.code == 409 && retries.try_again() => {}
            Err(error) => return Err(error.into()),
        }
    }
}

async fn in_time<T>(request: impl Future<Output = T>) -> Result<T, &'static str> {
    timeout(REQUEST_TIMEOUT, request)
        .await
        .map_err(|_| "the API server does not respond")
}

async fn update_local<D: Document>(
    file: Option<&Path>,
    written: &Arc<Mutex<Option<D>>>,
    change: &Edit<'_, D>,
) -> Result<D, BoxError> {
    loop {
        let seen = lock(written).clone();
        let old = match (&seen, file) {
            (None, Some(file)) => read_file(file)?,
            _ => seen.clone().unwrap_or_default(),
        };
        let mut new = old.clone();
        change(&mut new);
        if new == old {
            return Ok(new);
        }
        let (file, written, stored) = (file.map(Path::to_owned), written.clone(), new.clone());
        let replace = move || {
            let mut written = lock(&written);
            if *written != seen {
                return Ok(false);
            }
            file.map_or(Ok(()), |file| write_file(&file, &stored))?;
            *written = Some(stored);
            io::Result::Ok(true)
        };
        if spawn_blocking(replace).await?? {
            return Ok(new);
        }
    }
}

fn read_file<D: Document>(path: &Path) -> Result<D, BoxError> {
    match fs::read(path) {
        Ok(json) => Ok(decode(&json)?),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(D::default()),
        Err(error) => Err(error.into()),
    }
}

fn decode<D: Document>(json: &[u8]) -> serde_json::Result<D> {
    slots_of(&String::from_utf8_lossy(json)).restore(|| serde_json::from_slice(json))
}

/// Returns the JSON of a document, with the members of `previous` that only a later release knows.
fn encode<D: Document>(document: &D, previous: Option<&[u8]>) -> serde_json::Result<Vec<u8>> {
    let (mut next, phrases) = Phrases::record(|| json!(document));
    if let Some(previous) = previous {
        let known: D = serde_json::from_slice(previous)?;
        keep_unknown(&serde_json::from_slice(previous)?, &json!(known), &mut next);
    }
    set_slots(&mut next, &phrases);
    serde_json::to_vec(&next)
}

fn write_file(path: &Path, document: &impl Document) -> io::Result<()> {
    let json = encode(document, fs::read(path).ok().as_deref())?;
    files::replace(path, &json, Access::Private)
}

#[cfg(test)]
mod tests {
    use super::*;
    use hyper::{Method, Request, Response};
    use kube::client::Body;
    use serde::Deserialize;
    use std::convert::Infallible;

    #[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
    struct Counter(u32);

    impl Document for Counter {
        const ENTRY: &str = "counter";
    }

    /// Updates a Secret on an API server that takes `seconds` for each response.
    async fn update(seconds: u64, mut conflicts: u32) -> Result<Counter, BoxError> {
        let server = tower::service_fn(move |request: Request<Body>| {
            let (status, body) = if request.method() == Method::PATCH && conflicts > 0 {
                conflicts -= 1;
                (409, json!({"status": "Failure", "code": 409, "message": "modified"}))
            } else {
                (200, json!(Secret::default()))
            };
            let response = Response::builder()
                .status(status)
                .body(Body::from(body.to_string().into_bytes()));
            async move {
                tokio::time::sleep(Duration::from_secs(seconds)).await;
                Ok::<_, Infallible>(response.unwrap())
            }
        });
        let location = Location::secret(Client::new(server, "default"), "opsdeck", "state");
        location.update(|counter: &mut Counter| counter.0 += 1).await
    }

    #[tokio::test(start_paused = true)]
    async fn conflicts_on_slow_server_are_retried() {
        assert_eq!(update(3, 2).await.unwrap(), Counter(1));
    }

    #[tokio::test(start_paused = true)]
    async fn endless_conflicts_and_silence_fail() {
        assert!(update(1, u32::MAX).await.unwrap_err().to_string().contains("modified"));
        assert!(
            update(60, 0)
                .await
                .unwrap_err()
                .to_string()
                .contains("does not respond")
        );
    }
}
