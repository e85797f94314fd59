//! Sends the requests for every operation of the OpenAPI document.

use super::{OWN, world::World};
use crate::openapi_validation::DOCUMENT;
use http::StatusCode;
use http_body_util::BodyExt as _;
use opsdeck_resources::Address;
use opsdeck_testkit::calls::{Call, for_all_operations};
use regex::Regex;
use std::sync::LazyLock;

static UID: LazyLock<Regex> = LazyLock::new(|| Regex::new("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}").unwrap());
/// Values that differ between two servers with the same objects.
static INCIDENTAL: LazyLock<Regex> = LazyLock::new(|| {
    let patterns = [
        r"\d{4}-\d\d-\d\dT[\d:.]+Z",
        UID.as_str(),
        r#""(requestId|revision|resourceVersion)":"[^"]*""#,
        r"127\.0\.0\.1(:\d+)?",
        r#"signed as [0-9a-f]+|"(bytes|durationSeconds)":\d+"#,
        // docs/reference/security.md lists these as what a limited caller can still learn.
        r"INC-[\d-]+|-plan-\d+",
    ];
    Regex::new(&patterns.join("|")).unwrap()
});

#[derive(Debug, Eq, PartialEq)]
pub(super) struct Answer {
    pub status: StatusCode,
    /// Without the [`INCIDENTAL`] values.
    pub body: String,
    /// The body or a header has the marker, other than as a repetition of the request.
    pub has_marker: bool,
}

pub(super) trait SendCall {
    /// `credential` is the name and the value of a header.
    async fn send(&self, world: &World, credential: (&'static str, &str)) -> Answer;
}

impl SendCall for Call {
    async fn send(&self, world: &World, (header, value): (&'static str, &str)) -> Answer {
        let request = world.app.request(self.method.clone(), &self.target);
        let response = request.header(header, value).body(self.body.clone()).send_streaming();
        let (parts, content) = match self.method.is_safe() {
            true => response.await.into_parts(),
            false => world.with_controller(response).await.into_parts(),
        };
        let content = match parts.headers.get("content-type") {
            Some(kind) if kind == "text/event-stream" => String::new(),
            _ => String::from_utf8(content.collect().await.unwrap().to_bytes().into()).unwrap(),
        };
        Answer {
            status: parts.status,
            body: INCIDENTAL.replace_all(&content, "").into_owned(),
            has_marker: self.reveals_marker(&format!("{:?} {content}", parts.headers)),
        }
    }
}

pub(super) fn calls(world: &World) -> Vec<Call> {
    for_all_operations(&DOCUMENT, &addresses(world))
}

/// Returns the objects to request. The team's audit events of fixes are left out: they are named
/// after a uid, which differs between the servers.
pub(super) fn addresses(world: &World) -> Vec<Address> {
    let is_stable = |object: &Address| object.namespace != OWN || !UID.is_match(&object.name);
    world.versions().into_keys().filter(is_stable).collect()
}
