//! Conditional writes to the cluster.

use super::{Journal, Kubernetes, Signing, api, journal, manifest};
use crate::{
    audit_log, lock,
    source::{Batch, CommitFuture, Committed, ReadFuture, Source, SyncState, WriteError, memory::Memory},
};
use hyper_util::client::legacy;
use kube::{
    Api,
    api::{DeleteParams, DynamicObject, Patch, PatchParams, PostParams, Preconditions},
    core::Status,
};
use opsdeck_domain::{incidents::lifecycle::write_outage::WriteOutage, maintenance::restore::is_unfinished};
use opsdeck_resources::{Address, Change, Invalid, Kind, Object, ObjectMeta, Verb};
use serde_json::Value;
use std::{error::Error as _, iter, time::Duration};
use tokio::time::timeout;

const FIELD_MANAGER: &str = "opsdeck";
const TOO_LARGE: [&str; 2] = ["etcdserver: request is too large", "message larger than max"];
const ETCD_FULL: &str = "etcdserver: mvcc: database space exceeded";
/// Time after which the outcome of a write counts as unknown.
pub const WRITE_TIMEOUT: Duration = Duration::from_secs(10);
/// How long a response waits for the watch to deliver the written object.
const VISIBILITY_TIMEOUT: Duration = Duration::from_secs(2);

/// The object after a write.
pub(super) struct Written {
    pub object: DynamicObject,
    is_deleted: bool,
}

// === impl Kubernetes ===

impl Kubernetes {
    async fn write_one(&self, mut change: Change) -> Result<Value, WriteError> {
        if let Some(signing) = &self.signing {
            signing.sign(&mut change).await;
        }
        let Change {
            address,
            precondition,
            verb,
        } = change;
        let is_create = matches!(verb, Verb::Create(_));
        if !self.namespaces.is_empty() && !self.namespaces.contains(&address.namespace) {
            return Err(if is_create {
                let message = format!("namespace {} is not watched", address.namespace);
                Invalid::new("metadata.namespace", message).into()
            } else {
                WriteError::NotFound(address)
            });
        }
        let api = api(&self.client, address.kind, Some(&address.namespace));
        let written = match timeout(WRITE_TIMEOUT, send(&api, &address, precondition, verb)).await {
            Ok(Ok(written)) => written,
            Ok(Err(kube::Error::Api(status))) if status.code == 409 && !is_create => {
                return Err(self.conflict(&api, address).await);
            }
            Ok(Err(error)) => return Err(write_error(address, is_create, error)),
            Err(_) => return Err(WriteError::Timeout(address)),
        };
        self.wait_until_visible(&address, &written).await;
        Ok(self.admitted(&address, written))
    }

    /// Returns the object as the catalog gets it.
    fn admitted(&self, address: &Address, mut written: Written) -> Value {
        if let (Some(signing), Kind::Issue | Kind::AIInsight, false) = (&self.signing, address.kind, written.is_deleted)
        {
            signing.admit(address, &mut written.object.metadata);
        }
        manifest(address.kind, written.object)
    }

    /// Returns a conflict with the object that is stored now.
    async fn conflict(&self, api: &Api<DynamicObject>, address: Address) -> WriteError {
        match get(api, &address).await {
            Ok(stored) => {
                self.wait_until_visible(&address, &stored).await;
                let stored = self.admitted(&address, stored);
                WriteError::Conflict(address, Box::new(stored))
            }
            Err(error) => error,
        }
    }

    /// Waits until the watch has delivered a write, so that the caller's next read shows it.
    /// Gives up after [`VISIBILITY_TIMEOUT`], because the write has succeeded in any case.
    async fn wait_until_visible(&self, address: &Address, written: &Written) {
        if self.sync_state(address.kind) != SyncState::Current || is_unfinished(&written.object.metadata) {
            return;
        }
        let version = |metadata: &ObjectMeta| metadata.resource_version.as_ref()?.parse::<u64>().ok();
        let metadata = &written.object.metadata;
        let is_visible = || match self.catalog.snapshot().metadata(address) {
            Some(cached) if written.is_deleted => cached.uid != metadata.uid,
            Some(cached) => version(cached) >= version(metadata),
            // An object is gone as soon as its last finalizer is removed.
            None => written.is_deleted || metadata.deletion_timestamp.is_some(),
        };
        let mut revisions = self.catalog.subscribe();
        if timeout(VISIBILITY_TIMEOUT, revisions.wait_for(|_| is_visible()))
            .await
            .is_err()
        {
            tracing::debug!(?address, "the watch has not delivered a write yet");
        }
    }
}

impl Source for Kubernetes {
    fn commit(&self, Batch { first, then }: Batch) -> CommitFuture<'_> {
        Box::pin(async move {
            if self.memory.takes(&first) {
                return self.memory.commit(Batch { first, then });
            }
            let stored = match (first.address.kind, &first.verb) {
                (Kind::Issue, Verb::Create(_)) => {
                    (self.refusals).note(first.address.namespace.clone(), self.write_one(first).await)?
                }
                _ => self.write_one(first).await?,
            };
            let remaining = then(&stored);
            Ok(Committed { stored, remaining })
        })
    }

    fn read(&self, address: Address) -> ReadFuture<'_> {
        Box::pin(async move {
            let stored = get(&api(&self.client, address.kind, Some(&address.namespace)), &address).await?;
            Ok(Object::parse(address.kind, self.admitted(&address, stored))?)
        })
    }

    fn sync_state(&self, kind: Kind) -> SyncState {
        self.status.sync_state(kind)
    }

    fn journal(&self) -> Option<&Journal> {
        self.journal.as_deref()
    }

    fn memory(&self) -> Option<&Memory> {
        Some(&self.memory)
    }

    fn signing(&self) -> Option<&Signing> {
        self.signing.as_deref()
    }

    fn has_synced(&self) -> bool {
        self.status.has_synced()
    }

    fn issue_refusal(&self) -> Option<WriteOutage> {
        lock(&self.refusals.reason).filter(|_| !self.lacks_own_namespace())
    }

    fn lacks_own_namespace(&self) -> bool {
        self.status.lacks_optional()
    }

    fn default_namespace(&self) -> &str {
        self.namespaces.first().map_or("default", String::as_str)
    }
}

async fn get(api: &Api<DynamicObject>, address: &Address) -> Result<Written, WriteError> {
    let is_deleted = false;
    match timeout(WRITE_TIMEOUT, api.get(&address.name)).await {
        Ok(Ok(object)) => Ok(Written { object, is_deleted }),
        Ok(Err(kube::Error::Api(status))) if status.code == 404 => Err(WriteError::NotFound(address.clone())),
        Ok(Err(error)) => Err(WriteError::Unavailable(error.into())),
        Err(_) => Err(WriteError::Unavailable("the API server does not respond".into())),
    }
}

pub(super) async fn send(
    api: &Api<DynamicObject>,
    address: &Address,
    precondition: Option<String>,
    verb: Verb,
) -> kube::Result<Written> {
    let name = &address.name;
    let manager = match &verb {
        Verb::PatchStatus(patch) => journal::manager_of(patch),
        _ => None,
    };
    let params = PatchParams {
        field_manager: manager.or_else(|| Some(FIELD_MANAGER.into())),
        ..PatchParams::default()
    };
    let merge_patch = |mut patch: Value| {
        if let Some(version) = precondition.as_deref() {
            patch["metadata"]["resourceVersion"] = version.into();
        }
        Patch::Merge(patch)
    };
    let object = match verb {
        Verb::Create(mut object) => {
            address.apply_to(&mut object);
            let params = PostParams {
                field_manager: Some(FIELD_MANAGER.into()),
                ..PostParams::default()
            };
            let object = serde_json::from_value(object).map_err(kube::Error::SerdeError)?;
            let created = api.create(&params, &object).await?;
            if address.kind == Kind::AuditEvent
                && let Ok(event) = created.clone().try_parse()
            {
                audit_log::write(&event);
            }
            created
        }
        Verb::Patch(patch) => api.patch(name, &params, &merge_patch(patch)).await?,
        Verb::PatchStatus(patch) => api.patch_status(name, &params, &merge_patch(patch)).await?,
        Verb::Delete => return delete(api, name, precondition).await,
    };
    let is_deleted = false;
    Ok(Written { object, is_deleted })
}

/// Deletes an object and returns its last state, which the API server does not include in its
/// response.
async fn delete(api: &Api<DynamicObject>, name: &str, precondition: Option<String>) -> kube::Result<Written> {
    let last = api.get(name).await?;
    let params = DeleteParams {
        preconditions: Some(Preconditions {
            resource_version: precondition,
            uid: last.metadata.uid.clone(),
        }),
        ..DeleteParams::default()
    };
    Ok(match api.delete(name, &params).await?.left() {
        // The object remains until its finalizers are done.
        Some(object) if object.metadata.deletion_timestamp.is_some() => Written {
            object,
            is_deleted: false,
        },
        _ => Written {
            object: last,
            is_deleted: true,
        },
    })
}

fn write_error(address: Address, is_create: bool, error: kube::Error) -> WriteError {
    // The API server passes the errors of etcd on with the status 500, and without a reason.
    if let kube::Error::Api(status) = &error
        && status.code == 500
    {
        if TOO_LARGE.iter().any(|text| status.message.contains(text)) {
            return WriteError::Rejected(vec![Invalid::new(
                ".",
                "too large for etcd; shorten or delete the object",
            )]);
        } else if status.message.contains(ETCD_FULL) {
            return WriteError::Unavailable(ETCD_FULL.into());
        }
    }
    if may_have_succeeded(&error) {
        tracing::warn!(%error, ?address, "outcome of a write is unknown");
        return WriteError::Timeout(address);
    }
    let kube::Error::Api(mut status) = error else {
        return WriteError::Unavailable(error.into());
    };
    let causes = status.details.iter_mut().flat_map(|details| &mut details.causes);
    for message in causes.map(|cause| &mut cause.message).chain([&mut status.message]) {
        *message = opsdeck_domain::masking::api_error(message, &Default::default());
    }
    match status.code {
        409 if is_create => WriteError::Exists(address),
        404 => match &status.details {
            Some(details) if details.kind == "namespaces" => WriteError::NoNamespace(address.namespace),
            Some(details) if details.name == address.name => WriteError::NotFound(address),
            _ => WriteError::KindUnavailable(address.kind),
        },
        403 => WriteError::ForbiddenByCluster(status.into()),
        400 | 413 | 422 => WriteError::Rejected(invalid_fields(*status)),
        _ => WriteError::Unavailable(status.into()),
    }
}

/// Returns whether the API server may have applied a write despite the error.
fn may_have_succeeded(error: &kube::Error) -> bool {
    match error {
        // Without a connection, nothing was sent.
        kube::Error::Service(_) | kube::Error::HyperError(_) => {
            let mut causes = iter::successors(error.source(), |&cause| cause.source());
            !causes.any(|cause| cause.downcast_ref().is_some_and(legacy::Error::is_connect))
        }
        // The response could not be parsed.
        kube::Error::SerdeError(_) | kube::Error::FromUtf8(_) => true,
        // For example, etcd failed while the API server was writing.
        kube::Error::Api(status) => matches!(status.code, 500 | 502 | 504) || status.reason == "Timeout",
        _ => false,
    }
}

/// Returns the invalid fields. Other messages of the API server may contain internal names.
fn invalid_fields(status: Status) -> Vec<Invalid> {
    let message = status.message;
    let mut fields: Vec<_> = (status.details.into_iter())
        .flat_map(|details| details.causes)
        .filter(|cause| !cause.field.is_empty())
        .map(|cause| Invalid::new(cause.field, cause.message))
        .collect();
    if fields.is_empty() {
        tracing::warn!(
            code = status.code,
            message,
            "API server rejected a write without naming a field"
        );
        fields.push(Invalid::new(".", "rejected by the cluster"));
    }
    fields
}

#[cfg(test)]
mod tests {
    use super::*;
    use http::Request;
    use kube::{Config, client::Body};
    use opsdeck_cluster::ClusterConfig;
    use std::io::{self, ErrorKind};
    use tokio::net::TcpListener;

    fn convert(error: kube::Error) -> WriteError {
        write_error(Address::new(Kind::Issue, "shop", "checkout-oom"), false, error)
    }

    fn response(code: u16, reason: &str) -> kube::Error {
        kube::Error::Api(Box::new(Status::failure("", reason).with_code(code)))
    }

    #[test]
    fn unknown_outcome_is_timeout() {
        let connection_error = |kind: ErrorKind| kube::Error::Service(io::Error::from(kind).into());
        for error in [
            connection_error(ErrorKind::ConnectionReset),
            connection_error(ErrorKind::UnexpectedEof),
            kube::Error::Service("connection closed".into()),
            kube::Error::SerdeError(serde_json::from_str::<Value>("{").unwrap_err()),
            response(500, "InternalError"),
            response(502, ""),
            response(504, "Timeout"),
        ] {
            let text = error.to_string();
            assert!(matches!(convert(error), WriteError::Timeout(_)), "{text}");
        }
    }

    #[test]
    fn full_etcd_is_an_outage() {
        let status = Status::failure(ETCD_FULL, "").with_code(500);
        assert!(matches!(
            convert(kube::Error::Api(status.into())),
            WriteError::Unavailable(_)
        ));
    }

    #[test]
    fn refused_request_is_unavailable() {
        for error in [response(503, "ServiceUnavailable"), response(429, "TooManyRequests")] {
            let text = error.to_string();
            assert!(matches!(convert(error), WriteError::Unavailable(_)), "{text}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn unsent_request_is_unavailable() {
        let silent = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let silent = silent.local_addr().unwrap();
        let send = async |address: &str| {
            let mut config = Config::new(address.parse().unwrap());
            config.accept_invalid_certs = true;
            let request = Request::get("/readyz").body(Body::empty()).unwrap();
            let client = ClusterConfig::from(config).client().await.unwrap();
            convert(client.send(request).await.unwrap_err())
        };
        let refused = send("http://127.0.0.1:1").await;
        assert!(matches!(refused, WriteError::Unavailable(_)), "{refused:?}");
        // The TLS handshake gets no response.
        let unconnected = send(&format!("https://{silent}")).await;
        assert!(matches!(unconnected, WriteError::Unavailable(_)), "{unconnected:?}");
        let unanswered = send(&format!("http://{silent}")).await;
        assert!(matches!(unanswered, WriteError::Timeout(_)), "{unanswered:?}");
    }
}
