//! Sends long lists and exports a few items at a time.
//!
//! A response keeps only the names of the items that it has not sent. If it kept the rows, a slow
//! client would hold on to each version that the catalog has replaced since. So an object that
//! changes in the meantime is sent in its new version, and a deleted one is left out.

use super::{abbreviation, request::ApiRequest, response::json_bytes};
use crate::http::load_limits::Streamed;
use axum::{Extension, body::Body, response::IntoResponse as _, response::Response};
use bytes::Bytes;
use futures_util::{StreamExt as _, stream};
use opsdeck_store::{
    catalog::{Indexed, Row, RowKey, Snapshot},
    json,
};
use serde_json::Value;
use std::{io, sync::Arc};
use tokio::task::yield_now;

/// A list with more bytes is streamed.
pub(super) const MAX_BUFFERED_BYTES: usize = 1 << 20;
/// A chunk ends with the item that reaches this size.
const CHUNK_BYTES: usize = 64 << 10;

type Read = dyn Fn(&ApiRequest, &Snapshot, &str, &str) -> Option<Bytes> + Send + Sync;

/// The items of a response, which are rendered when they are sent.
pub(super) struct Items {
    /// The namespace and the name of each object.
    names: Vec<(Arc<str>, Arc<str>)>,
    position: usize,
    read: Box<Read>,
}

impl Items {
    pub(super) fn new<'a, K: Indexed>(
        rows: impl IntoIterator<Item = &'a Arc<Row<K>>>,
        render: impl Fn(&ApiRequest, &Snapshot, &Row<K>) -> Bytes + Send + Sync + 'static,
    ) -> Self {
        let read = move |request: &ApiRequest, snapshot: &Snapshot, namespace: &str, name: &str| {
            let row = snapshot.table::<K>().get(namespace, name)?;
            Some(render(request, snapshot, row))
        };
        Self::named(rows.into_iter().map(|row| row.key()), read)
    }

    /// `read` gets a namespace and a name, and returns None for a deleted object.
    pub(super) fn named<'a>(
        keys: impl Iterator<Item = &'a RowKey>,
        read: impl Fn(&ApiRequest, &Snapshot, &str, &str) -> Option<Bytes> + Send + Sync + 'static,
    ) -> Self {
        Self {
            names: keys.map(|key| (key.namespace.clone(), key.name.clone())).collect(),
            position: 0,
            read: Box::new(read),
        }
    }

    /// Responds with a list. `start` is its body up to the first item.
    pub(super) fn into_list(mut self, request: &ApiRequest, snapshot: &Snapshot, start: Vec<u8>) -> Response {
        let items = self.next_chunk(request, snapshot, MAX_BUFFERED_BYTES);
        if items.iter().map(Bytes::len).sum::<usize>() < MAX_BUFFERED_BYTES {
            return json_bytes([start, join(&items, 0), b"]}\n".to_vec()].concat());
        }
        self.position = 0;
        let format = |request: &ApiRequest, items: Vec<Bytes>, sent: usize| {
            let items = Vec::from_iter(items.into_iter().map(|item| adapt(request, item)));
            Ok(join(&items, sent))
        };
        let body = self.into_body(request, start, format, |_| "]}\n".into());
        (Extension(Streamed), json_bytes(Bytes::new()).map(|_| body)).into_response()
    }

    /// Returns a stream. `format` and `end` get the number of the items that are sent already.
    pub(super) fn into_body(
        self,
        request: &ApiRequest,
        start: Vec<u8>,
        format: impl Fn(&ApiRequest, Vec<Bytes>, usize) -> io::Result<Vec<u8>> + Send + 'static,
        end: fn(usize) -> String,
    ) -> Body {
        let state = Some((self, request.detached(), format, 0));
        let chunks = stream::unfold(state, move |state| async move {
            let (mut items, request, format, sent) = state?;
            // Lets other requests run between the chunks.
            yield_now().await;
            let chunk = items.next_chunk(&request, &request.snapshot(), CHUNK_BYTES);
            if chunk.is_empty() {
                return Some((Ok(end(sent).into_bytes()), None));
            }
            let total = sent + chunk.len();
            let bytes = format(&request, chunk, sent);
            Some((bytes, Some((items, request, format, total))))
        });
        // The compression polls the stream again after its end.
        Body::from_stream(stream::iter([Ok(start)]).chain(chunks).fuse())
    }

    fn next_chunk(&mut self, request: &ApiRequest, snapshot: &Snapshot, max_bytes: usize) -> Vec<Bytes> {
        let (mut chunk, mut bytes) = (Vec::new(), 0);
        while bytes < max_bytes
            && let Some((namespace, name)) = self.names.get(self.position)
        {
            self.position += 1;
            if let Some(item) = (self.read)(request, snapshot, namespace, name) {
                bytes += item.len();
                chunk.push(item);
            }
        }
        chunk
    }
}

/// Separates items of a JSON array by commas, from each other and from the `sent` earlier ones.
pub(super) fn join(items: &[Bytes], sent: usize) -> Vec<u8> {
    let mut joined = Vec::with_capacity(items.iter().map(|item| item.len() + 1).sum());
    for (index, item) in items.iter().enumerate() {
        if sent + index > 0 {
            joined.push(b',');
        }
        joined.extend_from_slice(item);
    }
    joined
}

/// Abbreviates an item of a streamed list, which no layer can read as a whole.
fn adapt(request: &ApiRequest, item: Bytes) -> Bytes {
    if !request.is_in_process || item.len() <= abbreviation::MAX_ITEM_BYTES {
        return item;
    }
    let Ok(mut value) = serde_json::from_slice::<Value>(&item) else {
        return item;
    };
    abbreviation::abbreviate(&mut value, request.path_segments() == ["approvals"]);
    json::to_bytes(&value).into()
}
