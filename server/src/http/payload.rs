//! Reads request bodies with a limit on their size and duration.
//!
//! This is not a layer of `tower_http`, because a route must check the role before it refuses a
//! body, and must respond with the JSON error of the API.

use axum::{body::Body, extract::Request};
use bytes::Bytes;
use http::StatusCode;
use http_body_util::{BodyExt as _, LengthLimitError, Limited};
use hyper::body::Body as _;
use opsdeck_api::Phrased;
use std::time::Duration;
use tokio::time::timeout;

/// Enough for a bulk action on 500 incidents with long names.
pub const MAX_BODY_BYTES: usize = 256 * 1024;
const BODY_TIMEOUT: Duration = Duration::from_secs(15);

#[derive(Clone, Copy, Debug, Eq, PartialEq, Phrased, thiserror::Error)]
pub enum BodyError {
    #[error("the request body is larger than {} KiB", _0 / 1024)]
    TooLarge(usize),
    #[error("the request body was not received within {} s", BODY_TIMEOUT.as_secs())]
    Timeout,
    #[error("the request body is incomplete")]
    Incomplete,
}

// === impl BodyError ===

impl BodyError {
    pub fn status(self) -> StatusCode {
        match self {
            Self::TooLarge(_) => StatusCode::PAYLOAD_TOO_LARGE,
            Self::Timeout => StatusCode::REQUEST_TIMEOUT,
            Self::Incomplete => StatusCode::BAD_REQUEST,
        }
    }
}

/// Returns the request with its complete body in memory.
pub async fn collect(request: Request, max_bytes: usize) -> Result<Request, BodyError> {
    let (parts, body) = request.into_parts();
    // Refuse by Content-Length before reading.
    if body.size_hint().lower() > max_bytes as u64 {
        return Err(BodyError::TooLarge(max_bytes));
    }
    let bytes = read_in_time(body, max_bytes).await?;
    Ok(Request::from_parts(parts, bytes.into()))
}

/// Returns the complete body, or an error if it is too large or too slow.
pub async fn read_in_time(body: Body, max_bytes: usize) -> Result<Bytes, BodyError> {
    let read = timeout(BODY_TIMEOUT, Limited::new(body, max_bytes).collect()).await;
    match read.map_err(|_| BodyError::Timeout)? {
        Ok(body) => Ok(body.to_bytes()),
        Err(error) if error.is::<LengthLimitError>() => Err(BodyError::TooLarge(max_bytes)),
        Err(_) => Err(BodyError::Incomplete),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures_util::stream;
    use std::{convert::Infallible, io};
    use tokio::time::sleep;

    async fn collect_body(body: Body) -> Result<usize, BodyError> {
        let request = collect(Request::new(body), MAX_BODY_BYTES).await?;
        Ok(request.into_body().collect().await.unwrap().to_bytes().len())
    }

    #[tokio::test]
    async fn body_of_maximum_size_is_accepted() {
        let body = vec![b' '; MAX_BODY_BYTES];
        assert_eq!(collect_body(body.into()).await, Ok(MAX_BODY_BYTES));
    }

    #[tokio::test]
    async fn larger_body_is_refused() {
        let error = Err(BodyError::TooLarge(MAX_BODY_BYTES));
        assert_eq!(collect_body(vec![b' '; MAX_BODY_BYTES + 1].into()).await, error);
        let endless = stream::repeat_with(|| Ok::<_, Infallible>(Bytes::from_static(&[b' '; 4096])));
        assert_eq!(collect_body(Body::from_stream(endless)).await, error);
    }

    #[tokio::test(start_paused = true)]
    async fn slow_body_times_out() {
        let slow = stream::unfold((), |()| async {
            sleep(Duration::from_secs(1)).await;
            Some((Ok::<_, Infallible>(Bytes::from_static(b" ")), ()))
        });
        assert_eq!(collect_body(Body::from_stream(slow)).await, Err(BodyError::Timeout));
    }

    #[tokio::test]
    async fn broken_body_is_incomplete() {
        let broken = stream::iter([Ok(Bytes::from_static(b"{")), Err(io::Error::other("reset"))]);
        assert_eq!(
            collect_body(Body::from_stream(broken)).await,
            Err(BodyError::Incomplete)
        );
    }
}
