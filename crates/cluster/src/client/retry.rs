//! Repeats reads that the API server has throttled.
//!
//! Writes are not repeated here: their callers have deadlines and report the refusal.

use http::{Method, Request, Response, StatusCode, header::RETRY_AFTER};
use kube::{Client, client::Body};
use std::{sync::Arc, time::Duration};
use tokio::time::sleep;
use tower::service_fn;

/// The limit of kubectl.
const MAX_RETRIES: usize = 10;
const DEFAULT_DELAY: Duration = Duration::from_secs(1);
/// A request fails at once if the server asks for a longer delay.
const MAX_DELAY: Duration = Duration::from_secs(60);

/// An extension of a request, which is called before each wait for another attempt.
#[derive(Clone)]
pub(crate) struct OnThrottled(pub(crate) Arc<dyn Fn() + Send + Sync>);

pub(crate) fn client(inner: Client) -> Client {
    let namespace = inner.default_namespace().to_owned();
    Client::new(service_fn(move |request| send(inner.clone(), request)), namespace)
}

async fn send(client: Client, request: Request<Body>) -> kube::Result<Response<Body>> {
    if request.method() != Method::GET {
        return client.send(request).await;
    }
    let (head, _) = request.into_parts();
    let mut retries = 0;
    loop {
        let response = client.send(Request::from_parts(head.clone(), Body::empty())).await?;
        let Some(delay) = retry_delay(&response).filter(|_| retries < MAX_RETRIES) else {
            return Ok(response);
        };
        drop(response);
        if let Some(OnThrottled(notify)) = head.extensions.get::<OnThrottled>() {
            notify();
        }
        sleep(delay).await;
        retries += 1;
    }
}

fn retry_delay(response: &Response<Body>) -> Option<Duration> {
    let seconds = response.headers().get(RETRY_AFTER);
    let requested = seconds.and_then(|seconds| seconds.to_str().ok()?.parse().ok().map(Duration::from_secs));
    let delay = match response.status() {
        StatusCode::TOO_MANY_REQUESTS => requested.or(Some(DEFAULT_DELAY)),
        StatusCode::SERVICE_UNAVAILABLE => requested,
        _ => None,
    };
    delay.filter(|delay| *delay <= MAX_DELAY)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::{convert::Infallible, future::ready};
    use tokio::time::Instant;

    /// Sends a request to a server that refuses the first requests. Returns the final status, and
    /// the seconds of the paused clock that have passed.
    async fn send_refused(method: Method, refusals: usize, status: u16, retry_after: &'static str) -> (u16, u64) {
        let mut requests = 0;
        let server = service_fn(move |_: Request<Body>| {
            requests += 1;
            let response = Response::builder().status(if requests > refusals { 200 } else { status });
            let response = response.header(RETRY_AFTER, retry_after).body(Body::empty());
            ready(Ok::<_, Infallible>(response.unwrap()))
        });
        let started = Instant::now();
        let request = Request::builder().method(method).body(Body::empty()).unwrap();
        let response = client(Client::new(server, "default")).send(request).await.unwrap();
        (response.status().as_u16(), started.elapsed().as_secs())
    }

    #[tokio::test(start_paused = true)]
    async fn throttled_read_waits_as_requested() {
        assert_eq!(send_refused(Method::GET, 2, 429, "3").await, (200, 6));
        assert_eq!(send_refused(Method::GET, 2, 429, "").await, (200, 2));
        assert_eq!(send_refused(Method::GET, 1, 503, "3").await, (200, 3));
    }

    #[tokio::test(start_paused = true)]
    async fn retries_are_limited() {
        assert_eq!(send_refused(Method::GET, 100, 429, "1").await, (429, 10));
        assert_eq!(send_refused(Method::GET, 1, 429, "3600").await, (429, 0));
    }

    #[tokio::test(start_paused = true)]
    async fn writes_and_errors_are_not_repeated() {
        assert_eq!(send_refused(Method::POST, 1, 429, "1").await, (429, 0));
        assert_eq!(send_refused(Method::GET, 1, 503, "").await, (503, 0));
    }
}
