//! Reaches Services through the API server, with the rights of the user.

use crate::client::root_cause;
use futures_util::future::join_all;
use http::{Request, Response};
use http_body_util::{BodyExt as _, Limited};
use hyper::body::Bytes;
use k8s_openapi::api::core::v1::Service;
use kube::{Api, Client, api::ListParams, client::Body};
use opsdeck_macros::OpaqueDebug;
use opsdeck_outgoing::Limits;
use std::time::Duration;
use tokio::time::timeout;

const LIST_TIMEOUT: Duration = Duration::from_secs(2);

#[derive(Clone, OpaqueDebug)]
pub struct ServiceProxy(pub(crate) Client);

impl ServiceProxy {
    /// Returns the Services of those namespaces that the user may read.
    pub async fn list(&self, namespaces: &[String]) -> Vec<Service> {
        let lists: Vec<_> = namespaces.iter().map(|namespace| self.list_in(namespace)).collect();
        join_all(lists).await.into_iter().flatten().flatten().collect()
    }

    async fn list_in(&self, namespace: &str) -> Option<Vec<Service>> {
        let services = Api::<Service>::namespaced(self.0.clone(), namespace);
        let list = timeout(LIST_TIMEOUT, services.list(&ListParams::default())).await;
        Some(list.ok()?.ok()?.items)
    }

    /// Returns the response, whatever its status is. The API server does not pass on the
    /// credentials of the user.
    pub async fn get(
        &self,
        namespace: &str,
        name: &str,
        port: i32,
        path: &str,
        limits: Limits,
    ) -> Result<Response<Bytes>, String> {
        let request = Request::get(format!(
            "/api/v1/namespaces/{namespace}/services/{name}:{port}/proxy{path}"
        ));
        let request = request.body(Body::empty()).map_err(|error| error.to_string())?;
        let response = timeout(limits.timeout, self.exchange(request, limits.max_response_bytes)).await;
        response.map_err(|_| format!("no response within {:?}", limits.timeout))?
    }

    async fn exchange(&self, request: Request<Body>, max_bytes: usize) -> Result<Response<Bytes>, String> {
        let response = self.0.send(request).await.map_err(|error| root_cause(&error))?;
        let (head, body) = response.into_parts();
        let body = Limited::new(body, max_bytes).collect().await;
        let body = body.map_err(|error| error.to_string())?;
        Ok(Response::from_parts(head, body.to_bytes()))
    }
}
