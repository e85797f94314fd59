//! Tools whose requests to the API fail.

use crate::{
    objects::issue,
    test_app::{TestApp, VIEWER},
};
use axum::{
    Router,
    body::{Body, to_bytes},
};
use bytes::Bytes;
use http::{Request, Response, StatusCode};
use opsdeck_api::ResourceRef;
use opsdeck_mcp::{
    Backend, BoxFuture,
    run::{self, Surroundings},
};
use serde_json::json;
use tower::ServiceExt as _;

const INCIDENT: [&str; 2] = ["shop", "oom"];

/// Refuses the paths with an ending.
struct BusyApi(Router, &'static str);

impl BusyApi {
    async fn new(ending: &'static str) -> Self {
        Self(TestApp::with_objects(vec![issue("oom", "shop")]).await.router, ending)
    }
}

impl Backend for BusyApi {
    fn send(&self, request: Request<Bytes>) -> BoxFuture<'_, Result<Response<Bytes>, String>> {
        Box::pin(async move {
            let (status, body) = if request.uri().path().ends_with(self.1) {
                let error = json!({
                    "apiVersion": "v1", "kind": "Error", "error": "", "code": 429, "reason": "rate_limited",
                    "message": "the server is busy", "requestId": "1",
                });
                (StatusCode::TOO_MANY_REQUESTS, Bytes::from(error.to_string()))
            } else {
                let mut request = request.map(Body::from);
                request.headers_mut().insert("x-api-key", VIEWER.parse().unwrap());
                let response = self.0.clone().oneshot(request).await.unwrap();
                (
                    response.status(),
                    to_bytes(response.into_body(), usize::MAX).await.unwrap(),
                )
            };
            Ok(Response::builder().status(status).body(body).unwrap())
        })
    }

    fn url(&self, page: &str) -> String {
        page.to_owned()
    }

    fn start_wait(&self) -> Result<BoxFuture<'static, ()>, String> {
        Err("This API has no waits.".into())
    }
}

#[tokio::test]
async fn problem_without_its_investigations_is_error() {
    let call = async |ending| run::call(&BusyApi::new(ending).await, INCIDENT, "get_problem", &json!({})).await;
    call("/nothing").await.unwrap();
    assert_eq!(call("/investigations").await, Err("the server is busy.".into()));
}

#[tokio::test]
async fn unreadable_fixes_are_not_none() {
    let (api, workload) = (
        BusyApi::new("/fixes").await,
        ResourceRef::new("Deployment", "shop", "checkout"),
    );
    assert!(Surroundings::read(&api, INCIDENT, &workload).await.waiting.is_err());
}
