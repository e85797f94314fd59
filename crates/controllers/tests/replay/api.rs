//! A stand-in for the API server, which a client calls without a socket. It allows everything.

use super::{
    cluster::{Cluster, Shared, Write},
    logs,
    objects::{Key, Objects, text},
    timeline::Texts,
};
use crate::runtime::Clock;
use axum::{
    Router,
    body::Body,
    extract::Query,
    response::{IntoResponse as _, Response},
};
use bytes::Bytes;
use futures_util::{StreamExt as _, stream};
use http::{Method, StatusCode, Uri};
use jiff::Timestamp;
use kube::Client;
use opsdeck_store::lock;
use serde_json::{Value, json};
use std::{collections::BTreeSet, convert::Infallible, time::Duration};
use tokio::time::sleep;

struct Request {
    method: Method,
    query: Texts,
    body: Value,
    now: Timestamp,
}

pub(super) fn client(cluster: Shared, clock: Clock) -> Client {
    let handler = move |method: Method, uri: Uri, Query(query): Query<Texts>, body: Bytes| async move {
        let delay = lock(&cluster).log_delay;
        if uri.path().ends_with("/log") && !delay.is_zero() {
            sleep(delay).await;
        }
        let request = Request {
            method,
            query,
            body: serde_json::from_slice(&body).unwrap_or_default(),
            now: clock.now(),
        };
        request.respond(uri.path(), &mut lock(&cluster))
    };
    Client::new(Router::<()>::new().fallback(handler), "default")
}

impl Request {
    fn respond(&self, path: &str, cluster: &mut Cluster) -> Response {
        let segments = Vec::from_iter(path.split('/').skip(1));
        let (root, rest) = match segments[..] {
            ["readyz"] => return "ok".into_response(),
            ["apis"] => return ok(&groups(&cluster.objects)),
            ["apis", _, _] => return ok(&resources(&cluster.objects, &path["/apis/".len()..])),
            ["apis", group, _, ..] if group != "metrics.k8s.io" => segments.split_at(3),
            ["api", _, _, ..] => segments.split_at(2),
            _ => return failure(StatusCode::NOT_FOUND, ""),
        };
        let (namespace, rest) = match rest {
            ["namespaces", namespace, rest @ ..] if !rest.is_empty() => (*namespace, rest),
            _ => ("", rest),
        };
        let name = rest.get(1).copied().unwrap_or_default();
        let key = Key::new(&format!("/{}/{}", root.join("/"), rest[0]), namespace, name);
        match (self.method.as_str(), &rest[1..], cluster.objects.get(&key)) {
            ("GET", [], _) if self.parameter("watch") == "true" => self.watch(&key, &mut cluster.objects),
            ("GET", [], _) => self.list(&key, &cluster.objects),
            ("POST", [], _) if cluster.objects.get(&Key::of(&self.body)).is_some() => failure(StatusCode::CONFLICT, ""),
            ("POST", [], _) => self.write(self.body.clone(), cluster),
            ("GET", [_], Some(object)) => ok(object),
            ("GET", [_, "log"], Some(pod)) => logs::read(cluster, pod, &self.query, self.now).into_response(),
            ("PATCH", [_], Some(object)) => {
                let mut patched = object.clone();
                json_patch::merge(&mut patched, &self.body);
                match patched["metadata"]["resourceVersion"] == object["metadata"]["resourceVersion"] {
                    true => self.write(patched, cluster),
                    false => failure(StatusCode::CONFLICT, name),
                }
            }
            ("DELETE", [_], Some(object)) | ("POST", [_, "eviction"], Some(object)) => {
                let response = ok(object);
                if !self.is_dry_run() {
                    cluster.delete(&key);
                }
                response
            }
            _ => failure(StatusCode::NOT_FOUND, name),
        }
    }

    fn parameter(&self, name: &str) -> &str {
        self.query.get(name).map_or("", String::as_str)
    }

    fn is_dry_run(&self) -> bool {
        self.query.contains_key("dryRun") || self.body.get("dryRun").is_some()
    }

    fn write(&self, object: Value, cluster: &mut Cluster) -> Response {
        let object = (cluster.objects).prepare(object, Some(self.parameter("fieldManager")), self.now);
        if self.is_dry_run() {
            return ok(&object);
        }
        let key = Key::of(&object);
        let old = cluster.objects.get(&key);
        if old.is_none_or(|old| old["spec"] != object["spec"]) {
            cluster.written.push(Write {
                object: format!("{}/{}", key.name.0, key.name.1),
                before: old.map(|old| old["spec"].clone()).unwrap_or_default(),
                after: object["spec"].clone(),
            });
        }
        cluster.objects.put(object);
        cluster.is_changed = true;
        ok(cluster.objects.get(&key).unwrap())
    }

    fn list(&self, key: &Key, objects: &Objects) -> Response {
        let namespace = key.name.0.as_str();
        let selected = objects.list(&key.collection).filter(|object| {
            let field = |path: &str| object.pointer(&format!("/{}", path.replace('.', "/")));
            (namespace.is_empty() || object["metadata"]["namespace"] == namespace)
                && selects(self.parameter("labelSelector"), |name| {
                    object["metadata"]["labels"].get(name)
                })
                && selects(self.parameter("fieldSelector"), field)
        });
        let (version, items) = (
            objects.version,
            Vec::from_iter(selected.map(Value::to_string)).join(","),
        );
        format!(r#"{{"metadata":{{"resourceVersion":"{version}"}},"items":[{items}]}}"#).into_response()
    }

    /// The server of a replay watches all namespaces, and without selectors.
    fn watch(&self, key: &Key, objects: &mut Objects) -> Response {
        let mut lines = objects.watch(&key.collection, self.parameter("resourceVersion").parse().unwrap());
        let end = sleep(Duration::from_secs(self.parameter("timeoutSeconds").parse().unwrap()));
        let lines = stream::poll_fn(move |task| lines.poll_recv(task)).take_until(end);
        Body::from_stream(lines.map(Ok::<_, Infallible>)).into_response()
    }
}

/// Evaluates a selector with the terms `a=b`, `a!=b`, `a`, `!a`, `a in (b,c)` and `a notin (b,c)`.
fn selects<'a>(selector: &str, get: impl Fn(&str) -> Option<&'a Value>) -> bool {
    let mut is_in_set = false;
    let terms = selector.split(move |character| {
        is_in_set = character == '(' || (is_in_set && character != ')');
        character == ',' && !is_in_set
    });
    terms.filter(|term| !term.is_empty()).all(|term| {
        let operators = [
            ("!=", false),
            ("==", true),
            ("=", true),
            (" notin ", false),
            (" in ", true),
        ];
        let comparison = operators.into_iter().find_map(|(operator, is_wanted)| {
            let (name, values) = term.split_once(operator)?;
            let mut values = values.trim_matches(['(', ')']).split(',');
            Some(values.any(|value| get(name.trim()).map_or("", text) == value.trim()) == is_wanted)
        });
        comparison.unwrap_or_else(|| get(term.trim_start_matches('!')).is_some() != term.starts_with('!'))
    })
}

fn groups(objects: &Objects) -> Value {
    let versions = BTreeSet::from_iter(objects.collections.values().map(|it| it.api_version.as_str()));
    let groups = versions.into_iter().filter_map(|api_version| {
        let (name, version) = api_version.split_once('/')?;
        let version = json!({"groupVersion": api_version, "version": version});
        Some(json!({"name": name, "versions": [version], "preferredVersion": version}))
    });
    json!({ "groups": Vec::from_iter(groups) })
}

fn resources(objects: &Objects, api_version: &str) -> Value {
    let collections = objects
        .collections
        .iter()
        .filter(|(_, it)| it.api_version == api_version);
    let resources = collections.map(|(path, collection)| {
        json!({
            "name": path.rsplit('/').next(), "singularName": "", "kind": collection.kind,
            "namespaced": collection.is_namespaced, "verbs": ["deletecollection", "get", "list", "patch", "watch"],
        })
    });
    json!({"groupVersion": api_version, "resources": Vec::from_iter(resources)})
}

fn ok(body: &Value) -> Response {
    body.to_string().into_response()
}

fn failure(code: StatusCode, name: &str) -> Response {
    let reason = code.canonical_reason().unwrap_or_default();
    let status = json!({
        "apiVersion": "v1", "kind": "Status", "status": "Failure", "code": code.as_u16(),
        "reason": reason.replace(' ', ""), "message": format!("{name}: {reason}"), "details": {"name": name},
    });
    (code, status.to_string()).into_response()
}
