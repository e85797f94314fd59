//! Builds the requests for every operation of the OpenAPI document, and sends them.

use super::{FOREIGN, MARKER, OWN, world::World};
use crate::openapi_validation::{DOCUMENT, operations, resolve};
use http::{Method, StatusCode};
use http_body_util::BodyExt as _;
use opsdeck_api::kinds::KINDS;
use opsdeck_resources::{Address, Kind};
use regex::Regex;
use serde_json::{Value, json};
use std::{cmp::Reverse, collections::BTreeSet, sync::LazyLock};

static UID: LazyLock<Regex> = LazyLock::new(|| Regex::new("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}").unwrap());
/// Values that differ between two servers with the same objects.
static INCIDENTAL: LazyLock<Regex> = LazyLock::new(|| {
    let patterns = [
        r"\d{4}-\d\d-\d\dT[\d:.]+Z",
        UID.as_str(),
        r#""(requestId|revision|resourceVersion)":"[^"]*""#,
        r"127\.0\.0\.1(:\d+)?",
        r#"signed as [0-9a-f]+|"bytes":\d+"#,
        // docs/access.md lists these as what a limited caller can still learn.
        r"INC-[\d-]+|-plan-\d+",
    ];
    Regex::new(&patterns.join("|")).unwrap()
});

#[derive(Clone, Debug)]
pub(super) struct Call {
    /// Method and path as in the document.
    pub operation: String,
    pub method: Method,
    pub target: String,
    body: Option<Value>,
}

#[derive(Debug, Eq, PartialEq)]
pub(super) struct Answer {
    pub status: StatusCode,
    /// Without the [`INCIDENTAL`] values.
    pub body: String,
    /// The body or a header has the marker, other than as a repetition of the request.
    pub has_marker: bool,
}

impl Call {
    pub(super) fn get(target: String) -> Self {
        Self {
            operation: format!("GET {target}"),
            method: Method::GET,
            target,
            body: None,
        }
    }

    /// `credential` is the name and the value of a header.
    pub(super) async fn send(&self, world: &World, (header, value): (&'static str, &str)) -> Answer {
        let body = self.body.as_ref().map(Value::to_string).unwrap_or_default();
        let request = world.app.request(self.method.clone(), &self.target);
        let response = request.header(header, value).body(body.clone()).send_streaming();
        let (parts, content) = match self.method.is_safe() {
            true => response.await.into_parts(),
            false => world.with_controller(response).await.into_parts(),
        };
        let content = match parts.headers.get("content-type") {
            Some(kind) if kind == "text/event-stream" => String::new(),
            _ => String::from_utf8(content.collect().await.unwrap().to_bytes().into()).unwrap(),
        };
        let request = format!("{} {body}", self.target);
        let mut repeated: Vec<_> = (request.split(|c: char| !c.is_alphanumeric() && c != '-'))
            .filter(|word| word.contains(MARKER))
            .collect();
        repeated.sort_by_key(|word| Reverse(word.len()));
        let all = format!("{:?} {content}", parts.headers).to_lowercase();
        let rest = repeated.into_iter().fold(all, |text, word| text.replace(word, ""));
        Answer {
            status: parts.status,
            body: INCIDENTAL.replace_all(&content, "").into_owned(),
            has_marker: rest.contains(MARKER),
        }
    }
}

/// Returns the requests for all operations and objects, reads first. Panics if an operation is of
/// an unknown form.
pub(super) fn calls(world: &World) -> Vec<Call> {
    let objects = addresses(world);
    let mut calls = Vec::new();
    for (method, path) in operations() {
        let description = &DOCUMENT["paths"][path][method.as_str().to_lowercase()];
        let queries = if method.is_safe() {
            queries(path)
        } else {
            vec![String::new()]
        };
        for target in targets(path, &objects) {
            for (query, body) in (queries.iter()).flat_map(|query| {
                let bodies = bodies(&method, description, &objects).into_iter();
                bodies.map(move |body| (query, body))
            }) {
                calls.push(Call {
                    operation: format!("{method} {path}"),
                    method: method.clone(),
                    target: format!("/api/v1{target}{query}"),
                    body,
                });
            }
        }
    }
    // A runbook must still exist for its update.
    calls.sort_by_key(|call| (!call.method.is_safe(), call.method == Method::DELETE));
    calls
}

/// Returns the objects to request. The team's audit events of fixes are left out: they are named
/// after a uid, which differs between the servers.
pub(super) fn addresses(world: &World) -> Vec<Address> {
    let is_stable = |object: &Address| object.namespace != OWN || !UID.is_match(&object.name);
    world.versions().into_keys().filter(is_stable).collect()
}

/// Returns the path for each object, with and without its namespace.
fn targets(path: &str, objects: &[Address]) -> BTreeSet<String> {
    if path.contains("{kind}") {
        let kinds = KINDS.iter().filter_map(|info| info.list.strip_prefix("/policies/"));
        return (kinds.flat_map(|kind| targets(&path.replace("{kind}", kind), objects))).collect();
    }
    let Some((list, rest)) = path.split_once("/{name}") else {
        assert!(!path.contains('{'), "{path}: add values for its parameters");
        return [path.to_owned()].into();
    };
    assert!(!rest.contains('{'), "{path}: add values for its parameters");
    let kind = match list {
        "/notifications/policies" => Some(Kind::NotificationPolicy),
        _ => Kind::listed().find_map(|(kind, info)| (info.list == list).then_some(kind)),
    };
    let kind = kind.unwrap_or_else(|| panic!("{path}: add the kind that its name refers to"));
    let of_kind = objects.iter().filter(|object| object.kind == kind);
    let targets = of_kind.flat_map(|Address { namespace, name, .. }| {
        let target = format!("{list}/{name}{rest}");
        [format!("{target}?namespace={namespace}"), target]
    });
    targets.collect()
}

fn queries(path: &str) -> Vec<String> {
    if path.contains("{name}") || path == "/openapi.json" {
        return vec![String::new()];
    }
    // A search for a part of the marker finds it, and does not repeat it.
    let search = format!("?q={}", &MARKER[1..]);
    let others = ["?pageSize=100", "?format=csv", "?q=checkout", "?sort=-name"].map(String::from);
    [[search, format!("?namespace={FOREIGN}")].as_slice(), &others].concat()
}

/// Returns the example of the document, or one body for each namespace that a body can name.
fn bodies(method: &Method, operation: &Value, objects: &[Address]) -> Vec<Option<Value>> {
    let Some(body) = operation.get("requestBody") else {
        return vec![None];
    };
    let reference = body["content"]["application/json"]["schema"]["$ref"].as_str();
    let reference = reference.unwrap_or_else(|| panic!("{operation}: add its bodies"));
    let schema = resolve(reference);
    let of_kind = |kind| objects.iter().filter(move |object| object.kind == kind);
    let namespaces = [json!(OWN), json!(FOREIGN), Value::Null].into_iter();
    let [trigger, steps] = ["trigger", "steps"].map(|member| &schema["example"][member]);
    let bodies: Vec<_> = match reference.rsplit('/').next().unwrap() {
        "AlertWebhook" => namespaces.map(alert).collect(),
        "BulkBody" => {
            let name = |object: &Address| json!({"namespace": object.namespace, "name": object.name});
            let without_namespace = |object: &Address| json!({"name": object.name});
            let items = of_kind(Kind::Issue).flat_map(|object| [name(object), without_namespace(object)]);
            let named = items.map(|item| json!({"action": "unsnooze", "items": [item]}));
            let all = json!({"action": "snooze", "duration": "1h", "filter": {"snoozed": "false"}});
            [all].into_iter().chain(named).collect()
        }
        "FreezeBody" => namespaces.map(|namespace| json!({"namespace": namespace})).collect(),
        "RunbookBody" if method == Method::POST => {
            // The name is taken in both namespaces.
            let name = &of_kind(Kind::Runbook).next().unwrap().name;
            let runbook = |namespace| json!({"name": name, "namespace": namespace, "trigger": trigger, "steps": steps});
            namespaces.map(runbook).collect()
        }
        "RunbookBody" => vec![json!({"trigger": trigger, "steps": steps})],
        "TestBody" => {
            let ids =
                of_kind(Kind::NotificationPolicy).map(|policy| format!("{}/{}/hook", policy.namespace, policy.name));
            (ids.chain(["slack".into()]).map(|id| json!({"channel": id}))).collect()
        }
        name => {
            let members = &schema["properties"];
            assert!(members["namespace"].is_null(), "{name}: add a body for each namespace");
            let empty = schema["required"].is_null().then(|| json!({}));
            vec![(schema.get("example").cloned().or(empty)).unwrap_or_else(|| panic!("{name}: add an example"))]
        }
    };
    bodies.into_iter().map(Some).collect()
}

pub(super) fn alert(namespace: Value) -> Value {
    let mut labels = json!({"alertname": "Slow", "deployment": "storefront-web"});
    if !namespace.is_null() {
        labels["namespace"] = namespace;
    }
    json!({"alerts": [{"labels": labels, "startsAt": "2026-09-23T12:00:00Z"}]})
}
