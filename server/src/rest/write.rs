//! Changes by the caller of a request, and their errors as responses.

use super::{
    Error,
    freshness::Freshness,
    listing::{find, not_found, object_body},
    request::ApiRequest,
    response::json_bytes,
};
use axum::response::Response;
use bytes::Bytes;
use jiff::Timestamp;
use opsdeck_domain::{
    access::audit::{AuditAction, Author},
    storage::{planned_write::PlannedWrite, wire::resource_meta},
};
use opsdeck_resources::Address;
use opsdeck_store::{
    catalog::Indexed,
    source::WriteError,
    writer::{UpdateError, Writable},
};
use std::{convert::identity, sync::Arc};

impl ApiRequest {
    /// Applies `rule` to the named object and returns it as stored. `rule` is asked again after a
    /// conflict, with the current object.
    ///
    /// The write continues if the client disconnects, so that no change lacks its audit event.
    pub(super) async fn update<K: Writable, P: Into<Option<PlannedWrite>>>(
        &self,
        name: &str,
        action: AuditAction,
        rule: impl Fn(&K, Timestamp) -> Result<P, Error> + Send + Sync + 'static,
    ) -> Result<Arc<K>, Error> {
        let object = self.find_for_write(name)?;
        self.update_object(object, action, rule).await
    }

    /// Returns the stored object, if the caller may change it.
    pub(super) fn find_for_write<K: Writable>(&self, name: &str) -> Result<Arc<K>, Error> {
        self.find_for_write_in(self.params.get("namespace"), name)
    }

    pub(super) fn find_for_write_in<K: Writable>(&self, namespace: Option<&str>, name: &str) -> Result<Arc<K>, Error> {
        self.require_synced::<K>()?;
        let object = find::<K>(&self.snapshot(), namespace, name)?.stored().clone();
        self.require_role_for(&*object)?;
        Ok(object)
    }

    /// Masks the credentials of an object's namespace in the texts that the caller adds to it.
    pub(super) fn mask_texts<'a, K: Writable>(
        &self,
        name: &str,
        texts: impl IntoIterator<Item = &'a mut String>,
    ) -> Result<(), Error> {
        let credentials = self.app.credentials(self.find_for_write::<K>(name)?.namespace());
        texts.into_iter().for_each(|text| credentials.mask_repeats(text));
        Ok(())
    }

    /// Returns an error if the kind has not been read yet, because a missing object may exist.
    pub(super) fn require_synced<K: opsdeck_resources::Typed>(&self) -> Result<(), Error> {
        Freshness::of(&[K::KIND], &*self.app.source).map(drop)
    }

    /// Like [`Self::update`]. `object` must be the stored one, and the result may be redacted.
    pub(super) async fn update_object<K: Writable, P: Into<Option<PlannedWrite>>>(
        &self,
        object: Arc<K>,
        action: AuditAction,
        rule: impl Fn(&K, Timestamp) -> Result<P, Error> + Send + Sync + 'static,
    ) -> Result<Arc<K>, Error> {
        // After a conflict, the object may belong to other namespaces.
        let check = self.write_check::<K>();
        let rule = move |object: &K, now| check(object).and_then(|()| rule(object, now));
        self.update_authorized(object, action, rule).await
    }

    /// Like [`Self::update_object`], for a `rule` that checks the caller's rights itself.
    pub(super) async fn update_authorized<K: Writable, P: Into<Option<PlannedWrite>>>(
        &self,
        object: Arc<K>,
        action: AuditAction,
        rule: impl Fn(&K, Timestamp) -> Result<P, Error> + Send + Sync + 'static,
    ) -> Result<Arc<K>, Error> {
        let updated = self.app.writer.update(object, self.author(), action, rule).await;
        let updated = updated.map_err(|error| write_failed::<K, _>(error, action, identity))?;
        Ok(self.snapshot().redacted(&*updated).map_or(updated, Arc::new))
    }

    /// Creates an object and returns it as stored.
    pub(super) async fn create<K: Writable>(
        &self,
        address: Address,
        action: AuditAction,
        plan: PlannedWrite,
    ) -> Result<Arc<K>, Error> {
        // First, so that a conflict reveals no object of another namespace.
        self.require_role_in(&address.namespace)?;
        let existing = self.snapshot().metadata(&address).and_then(|meta| meta.uid.clone());
        let created = self
            .app
            .writer
            .create(address, existing, self.author(), action, plan)
            .await;
        created.map_err(|error| write_failed::<K, _>(error, action, |never| match never {}))
    }

    pub(super) fn author(&self) -> Author {
        Author::User(self.caller.principal.clone())
    }

    /// Returns the response to a write: the object as a GET would show it.
    pub(super) fn write_response<K: Indexed>(&self, object: &K) -> Response {
        self.write_response_with(object, &self.item(object))
    }

    pub(super) fn write_response_with<K: Indexed>(&self, object: &K, item: &[u8]) -> Response {
        let redacted = self.snapshot().redacted(object);
        let meta = resource_meta(redacted.as_ref().unwrap_or(object).meta());
        self.with_warnings(json_bytes(object_body::<K>(item, Some(item), Some(&meta))))
    }

    /// Returns the API item of this version of the object.
    pub(super) fn item<K: Indexed>(&self, object: &K) -> Bytes {
        self.translated(|| self.snapshot().item(object, Timestamp::now()))
    }
}

fn write_failed<K: Writable, E>(error: UpdateError<E>, action: AuditAction, refused: impl FnOnce(E) -> Error) -> Error {
    let cause = match error {
        UpdateError::Refused(error) => return refused(error),
        UpdateError::Unreadable(error) => return Error::internal(error),
        UpdateError::Write(WriteError::NotFound(at)) => return not_found(K::info(), &at.namespace, &at.name),
        UpdateError::Replaced => Error::replaced(),
        UpdateError::Contended(changed_by) => Error::conflict(changed_by),
        UpdateError::Write(error) => error.into(),
    };
    cause.failing_to(action.infinitive())
}
