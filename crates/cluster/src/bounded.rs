//! Reads whole objects from the API server within the limits of the watches.
//!
//! The bytes are counted while they arrive, and the values and levels before anything is parsed.

use crate::{
    blocking,
    client::{MAX_PAGE_BYTES, with_small_pages},
    object_limits::MAX_VALUES,
};
use http::{Request, StatusCode};
use http_body_util::{BodyExt as _, LengthLimitError, Limited};
use hyper::body::Bytes;
use kube::{Client, client::Body};
use opsdeck_api::Phrased;
use opsdeck_resources::limits::{Exceeded, check_json};
use serde::Deserialize;
use serde_json::{Value, value::RawValue};
use std::time::Duration;
use tokio::time::timeout;
use tower::BoxError;

/// A thousand usual pods or workloads have fewer values.
pub(crate) const MAX_LIST_VALUES: usize = 2_000_000;
/// Applies to a list without pages. Usual JSON reaches [`MAX_LIST_VALUES`] with fewer bytes.
pub(crate) const MAX_LIST_BYTES: usize = 32 << 20;

#[derive(Debug, Phrased, thiserror::Error)]
pub enum ReadError {
    #[error("the name of the namespace is invalid")]
    InvalidNamespace,
    #[error(
        "Opsdeck may not list this kind here. Select a namespace, or grant the verb list. The Helm chart does so \
         with permissions.configMaps or permissions.allGroups"
    )]
    Forbidden,
    #[error("the API server does not respond")]
    Timeout,
    #[error(transparent)]
    TooLarge(#[from] Exceeded),
    /// The source is not shown, because the error of a parser can quote an object.
    #[error("the request to the API server has failed")]
    Failed(#[source] BoxError),
}

/// The objects of one page of a list.
#[derive(Debug, Default)]
pub struct Page {
    pub objects: Vec<Value>,
    /// The reason why objects were left out.
    pub exceeded: Option<Exceeded>,
    /// Empty for the last page.
    pub next_page: String,
}

#[derive(Deserialize)]
struct UnparsedPage<'a> {
    metadata: PageMetadata,
    #[serde(borrow)]
    items: Option<Vec<&'a RawValue>>,
}

#[derive(Deserialize)]
struct PageMetadata {
    #[serde(default, rename = "continue")]
    next_page: String,
}

/// Returns the body of a successful response.
pub(crate) async fn fetch(client: &Client, request: Request<Vec<u8>>, limit: Duration) -> Result<Bytes, ReadError> {
    let client = with_small_pages(client.clone());
    let read = async {
        let response = client.send(request.map(Body::from)).await?;
        let status = response.status();
        if status == StatusCode::FORBIDDEN {
            return Err(ReadError::Forbidden);
        }
        if !status.is_success() {
            return Err(ReadError::Failed(status.to_string().into()));
        }
        collect(response.into_body(), MAX_PAGE_BYTES).await
    };
    timeout(limit, read).await.map_err(|_| ReadError::Timeout)?
}

/// Returns a whole body, and stops reading it at the limit.
pub(crate) async fn collect(body: Body, max_bytes: usize) -> Result<Bytes, ReadError> {
    let body = Limited::new(body, max_bytes).boxed_unsync();
    match body.collect().await {
        Ok(body) => Ok(body.to_bytes()),
        Err(error) if error.is::<LengthLimitError>() => Err(Exceeded::Mebibytes(max_bytes >> 20).into()),
        Err(error) => Err(ReadError::Failed(error)),
    }
}

/// Reads the object at a path.
pub(crate) async fn get(client: &Client, path: &str, limit: Duration) -> Result<Value, ReadError> {
    let request = Request::get(path).body(Vec::new()).map_err(kube::Error::HttpError)?;
    let json = fetch(client, request, limit).await?;
    blocking::run(|| object(&json))
}

pub fn object(json: &[u8]) -> Result<Value, ReadError> {
    check_json(json, MAX_VALUES)?;
    Ok(serde_json::from_slice(json)?)
}

/// Parses the objects of a list that fit into `room`, and subtracts their values from it. One large
/// object does not hide the others.
pub fn page(json: &[u8], room: &mut usize) -> Result<Page, ReadError> {
    let unparsed: UnparsedPage<'_> = serde_json::from_slice(json)?;
    let mut page = Page {
        next_page: unparsed.metadata.next_page,
        ..Page::default()
    };
    for item in unparsed.items.into_iter().flatten() {
        match check_json(item.get().as_bytes(), MAX_VALUES.min(*room)) {
            Ok(values) => {
                *room -= values;
                page.objects.push(serde_json::from_str(item.get())?);
            }
            Err(exceeded) => page.exceeded = Some(exceeded),
        }
    }
    Ok(page)
}

impl From<kube::Error> for ReadError {
    fn from(error: kube::Error) -> Self {
        match error {
            kube::Error::Api(status) if status.code == StatusCode::FORBIDDEN.as_u16() => Self::Forbidden,
            other => Self::Failed(other.into()),
        }
    }
}

impl From<serde_json::Error> for ReadError {
    fn from(error: serde_json::Error) -> Self {
        Self::Failed(error.into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use http::Response;
    use serde_json::json;
    use std::convert::Infallible;

    async fn read(json: String) -> Result<Value, String> {
        let respond = move |_: Request<Body>| {
            let body = Body::from(json.clone().into_bytes());
            async { Ok::<_, Infallible>(Response::new(body)) }
        };
        let client = Client::new(tower::service_fn(respond), "default");
        let object = get(&client, "/api/v1/nodes/one", Duration::from_secs(60)).await;
        object.map_err(|error| error.to_string())
    }

    #[tokio::test]
    async fn object_beyond_limit_names_it() {
        let values = |count: usize| format!("[{}1]", "1,".repeat(count - 2));
        let bytes = |count: usize| format!("{}1", " ".repeat(count - 1));
        assert!(read(values(MAX_VALUES)).await.is_ok());
        assert!(read(bytes(MAX_PAGE_BYTES)).await.is_ok());
        for (json, limit) in [
            (values(MAX_VALUES + 1), "it has more than 200000 keys and values"),
            (values(10 * MAX_VALUES), "it has more than 200000 keys and values"),
            (bytes(10 * MAX_PAGE_BYTES), "it is larger than 8 MiB"),
            ("[".repeat(1270) + &"]".repeat(1270), "it has more than 127 levels"),
        ] {
            assert_eq!(read(json).await.unwrap_err(), limit);
        }
    }

    #[test]
    fn large_object_hides_no_other() {
        let list = json!({"metadata": {"continue": "next"}, "items": [[1], vec![1; 10], [2]]});
        let mut room = 10;
        let page = page(list.to_string().as_bytes(), &mut room).unwrap();
        assert_eq!(page.objects, [json!([1]), json!([2])]);
        assert!(page.exceeded.is_some());
        assert_eq!((page.next_page.as_str(), room), ("next", 6));
    }
}
