//! Limits the bytes of a page of a list. The API server limits only the number of its objects.

use super::{limit_parameter, parameter};
use http::{Request, Response};
use http_body_util::{BodyExt as _, LengthLimitError, Limited};
use kube::{Client, client::Body};
use std::sync::{
    Arc,
    atomic::{AtomicU32, Ordering::Relaxed},
};
use tower::{BoxError, service_fn};

pub(crate) const MAX_PAGE_BYTES: usize = 8 << 20;

/// Returns a client that asks for fewer objects while the pages are too large.
pub fn with_small_pages(client: Client) -> Client {
    let fitting = Arc::new(AtomicU32::new(u32::MAX));
    let service = service_fn(move |request| send(client.clone(), request, fitting.clone()));
    Client::new(service, "default")
}

async fn send(client: Client, request: Request<Body>, fitting: Arc<AtomicU32>) -> Result<Response<Body>, BoxError> {
    let Some(wanted) = parameter(request.uri(), "limit") else {
        return Ok(client.send(request).await?);
    };
    let (mut head, mut limit) = (request.into_parts().0, wanted.min(fitting.load(Relaxed)));
    loop {
        limit_parameter(&mut head.uri, "limit", limit);
        let request = Request::from_parts(head.clone(), Body::empty());
        let (response, body) = client.send(request).await?.into_parts();
        // A server that ignores the limit has no smaller page.
        let max_bytes = if limit > 1 { MAX_PAGE_BYTES } else { usize::MAX };
        let body = Limited::new(body, max_bytes).boxed_unsync();
        match body.collect().await {
            Ok(page) => {
                let page = page.to_bytes();
                let growth = if page.len() < MAX_PAGE_BYTES / 2 { 2 } else { 1 };
                fitting.store(limit.saturating_mul(growth), Relaxed);
                return Ok(Response::from_parts(response, page.into()));
            }
            Err(error) if error.is::<LengthLimitError>() => limit = limit.div_ceil(10),
            Err(error) => return Err(error),
        }
    }
}
