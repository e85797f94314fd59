//! Repeats the reads that time out, for the commands that would otherwise end with that error.

use super::retry::OnThrottled;
use http::{Method, Request, Response, StatusCode};
use kube::{Client, client::Body};
use std::{error::Error, io, iter::successors, pin::pin, time::Duration};
use tokio::time::{Instant, sleep, timeout};
use tower::service_fn;

const RETRY_DELAY: Duration = Duration::from_secs(1);
/// The objects of a watch that is not accepted within this time no longer count as current.
const WATCH_START_TIME: Duration = Duration::from_secs(4);

pub(super) fn client(inner: Client, retry_time: Duration) -> Client {
    if retry_time.is_zero() {
        return inner;
    }
    let namespace = inner.default_namespace().to_owned();
    Client::new(
        service_fn(move |request| send(inner.clone(), request, retry_time)),
        namespace,
    )
}

async fn send(client: Client, request: Request<Body>, retry_time: Duration) -> kube::Result<Response<Body>> {
    // A GET that upgrades its connection runs a command in a container.
    if request.method() != Method::GET || request.headers().contains_key(http::header::UPGRADE) {
        return client.send(request).await;
    }
    let (head, started) = (request.into_parts().0, Instant::now());
    let attempt = || client.send(Request::from_parts(head.clone(), Body::empty()));
    let mut first = pin!(attempt());
    // A watch has its own retries.
    if let Some(OnThrottled(notify)) = head.extensions.get::<OnThrottled>() {
        if let Ok(result) = timeout(WATCH_START_TIME, &mut first).await {
            return result;
        }
        notify();
        return first.await;
    }
    let mut result = first.await;
    while has_timed_out(&result) {
        let next = async {
            sleep(RETRY_DELAY).await;
            attempt().await
        };
        match timeout(retry_time.saturating_sub(started.elapsed()), next).await {
            Ok(next) => result = next,
            Err(_) => break,
        }
    }
    result
}

fn has_timed_out(result: &kube::Result<Response<Body>>) -> bool {
    let error: &(dyn Error + 'static) = match result {
        Ok(response) => return response.status() == StatusCode::GATEWAY_TIMEOUT,
        Err(error) => error,
    };
    let causes = successors(Some(error), |&error| error.source());
    causes
        .filter_map(|it| it.downcast_ref::<io::Error>())
        .any(|it| it.kind() == io::ErrorKind::TimedOut)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::client::ClusterConfig;
    use std::future::ready;

    const RETRY_TIME: Duration = Duration::from_secs(600);

    /// Returns whether a request succeeds whose first attempts fail.
    async fn succeeds(method: Method, failures: usize, kind: io::ErrorKind) -> bool {
        let mut attempts = 0;
        let server = service_fn(move |_: Request<Body>| {
            attempts += 1;
            ready(if attempts > failures {
                Ok(Response::new(Body::empty()))
            } else {
                Err(io::Error::from(kind))
            })
        });
        let request = Request::builder().method(method).body(Body::empty()).unwrap();
        client(Client::new(server, "default"), RETRY_TIME)
            .send(request)
            .await
            .is_ok()
    }

    #[tokio::test(start_paused = true)]
    async fn only_timed_out_reads_are_repeated() {
        assert!(succeeds(Method::GET, 20, io::ErrorKind::TimedOut).await);
        assert!(!succeeds(Method::GET, 1000, io::ErrorKind::TimedOut).await);
        assert!(!succeeds(Method::GET, 1, io::ErrorKind::ConnectionRefused).await);
        assert!(!succeeds(Method::PATCH, 1, io::ErrorKind::TimedOut).await);
    }

    #[tokio::test(start_paused = true)]
    async fn silent_server_gets_whole_retry_time() {
        let silent = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let address = format!("http://{}", silent.local_addr().unwrap());
        let config = ClusterConfig {
            retry_time: RETRY_TIME,
            ..kube::Config::new(address.parse().unwrap()).into()
        };
        let (client, started) = (config.client().await.unwrap(), Instant::now());
        let request = Request::get("/api/v1/pods").body(Body::empty()).unwrap();
        assert!(has_timed_out(&client.send(request).await));
        assert!(started.elapsed() >= RETRY_TIME);
    }
}
