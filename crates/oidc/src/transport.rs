//! Sends the requests of `openidconnect` with the outgoing client of Opsdeck.

use crate::Error;
use openidconnect::{AsyncHttpClient, HttpRequest, HttpResponse};
use opsdeck_outgoing::{Client, Limits};
use std::{pin::Pin, time::Duration};

/// A person or an API client waits for most of these requests.
const LIMITS: Limits = Limits {
    timeout: Duration::from_secs(5),
    max_response_bytes: 1024 * 1024,
};

#[derive(Clone, Debug)]
pub(crate) struct Transport(pub Client);

impl Transport {
    /// Returns the response, unless its status says that the provider is down or overloaded.
    pub(crate) async fn send(&self, request: HttpRequest) -> Result<HttpResponse, Error> {
        let host = request.uri().host().unwrap_or_default().to_owned();
        let response = self.0.send(request.map(Into::into), LIMITS).await;
        let response = response.map_err(|error| Error::Unavailable(error.to_string()))?;
        let status = response.status();
        if status.is_server_error() || status == http::StatusCode::TOO_MANY_REQUESTS {
            return Err(Error::Unavailable(format!("{host} responded with {status}")));
        }
        Ok(response.map(Into::into))
    }
}

impl<'c> AsyncHttpClient<'c> for Transport {
    type Error = Error;
    type Future = Pin<Box<dyn Future<Output = Result<HttpResponse, Error>> + Send + 'c>>;

    fn call(&'c self, request: HttpRequest) -> Self::Future {
        Box::pin(self.send(request))
    }
}
