//! Builds the requests for every operation of the OpenAPI document, for the tests of a team that
//! must not see the marked objects of another.

use http::Method;
use opsdeck_api::kinds::KINDS;
use opsdeck_resources::{Address, Kind};
use serde_json::{Value, json};
use std::{cmp::Reverse, collections::BTreeSet};

pub const MARKER: &str = "zebrafish";
pub const OWN: &str = "shop";
pub const FOREIGN: &str = "bank-zebrafish";

#[derive(Clone, Debug)]
pub struct Call {
    /// Method and path as in the document.
    pub operation: String,
    pub method: Method,
    pub target: String,
    /// Empty if the operation has none.
    pub body: String,
}

impl Call {
    pub fn get(target: String) -> Self {
        Self {
            operation: format!("GET {target}"),
            method: Method::GET,
            target,
            body: String::new(),
        }
    }

    /// Returns whether a response has the marker, other than as a repetition of the request.
    pub fn reveals_marker(&self, response: &str) -> bool {
        let request = format!("{} {}", self.target, self.body);
        let mut repeated: Vec<_> = (request.split(|c: char| !c.is_alphanumeric() && c != '-'))
            .filter(|word| word.contains(MARKER))
            .collect();
        repeated.sort_by_key(|word| Reverse(word.len()));
        let rest = (repeated.into_iter()).fold(response.to_lowercase(), |text, word| text.replace(word, ""));
        rest.contains(MARKER)
    }
}

/// Returns the requests for all operations and objects, reads first. Panics if an operation is of
/// an unknown form.
pub fn for_all_operations(document: &Value, objects: &[Address]) -> Vec<Call> {
    let paths = document["paths"].as_object().unwrap().iter();
    let operations = paths.flat_map(|(path, methods)| methods.as_object().unwrap().iter().map(move |it| (path, it)));
    let mut calls = Vec::new();
    for (path, (method, description)) in operations {
        let method: Method = method.to_uppercase().parse().unwrap();
        let queries = if method.is_safe() {
            queries(path)
        } else {
            vec![String::new()]
        };
        for target in targets(path, objects) {
            for (query, body) in (queries.iter()).flat_map(|query| {
                let bodies = bodies(document, &method, description, objects).into_iter();
                bodies.map(move |body| (query, body))
            }) {
                calls.push(Call {
                    operation: format!("{method} {path}"),
                    method: method.clone(),
                    target: format!("/api/v1{target}{query}"),
                    body: body.map(|body| body.to_string()).unwrap_or_default(),
                });
            }
        }
    }
    // A runbook must still exist for its update.
    calls.sort_by_key(|call| (!call.method.is_safe(), call.method == Method::DELETE));
    calls
}

/// Returns the path for each object, with and without its namespace.
fn targets(path: &str, objects: &[Address]) -> BTreeSet<String> {
    if path.contains("{kind}") {
        let kinds = KINDS.iter().filter_map(|info| info.list.strip_prefix("/policies/"));
        return (kinds.flat_map(|kind| targets(&path.replace("{kind}", kind), objects))).collect();
    }
    if path.starts_with("/silences/{id}") || path == "/log-rules/{id}" {
        return ["foreign", "cluster"].map(|id| path.replace("{id}", id)).into();
    }
    if path.contains("{run}") {
        return targets(&path.replace("{run}", "missing"), objects);
    }
    if path == "/nodes/{name}" {
        return ["worker", MARKER].map(|name| format!("/nodes/{name}")).into();
    }
    if path == "/keys/{name}" {
        return [format!("/keys/ci-{MARKER}")].into();
    }
    if let Some(route) = path.strip_prefix("/workloads/{name}") {
        let foreign = format!("api-{MARKER}");
        let names = [
            format!("cart{route}?namespace={OWN}"),
            format!("orders{route}?namespace={OWN}"),
            format!("{foreign}{route}?namespace={FOREIGN}"),
            format!("{foreign}{route}"),
        ];
        return names.map(|name| format!("/workloads/{name}")).into();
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
    if path == "/silences" {
        return vec![
            String::new(),
            format!("?namespace={FOREIGN}"),
            "?covers=true".into(),
            "?ended=true".into(),
        ];
    }
    if path == "/silences/matches" {
        return vec![format!("?namespace={FOREIGN}"), "?cause=ImageNotFound".into()];
    }
    // A search for a part of the marker finds it, and does not repeat it.
    let search = format!("?q={}", &MARKER[1..]);
    if path == "/search" {
        let workloads = ["deployment", "node"].map(|kind| format!("?q={kind}&workloads=true&limit=50"));
        let dashboard = ["pod", "deploy/"].map(|text| format!("?q={text}&dashboard=true&limit=50"));
        return [[search, "?q=checkout".into()], workloads, dashboard].concat();
    }
    let others = ["?pageSize=100", "?format=csv", "?q=checkout", "?sort=-name"].map(String::from);
    [[search, format!("?namespace={FOREIGN}")].as_slice(), &others].concat()
}

/// Returns the example of the document, or one body for each namespace that a body can name.
fn bodies(document: &Value, method: &Method, operation: &Value, objects: &[Address]) -> Vec<Option<Value>> {
    let Some(body) = operation.get("requestBody") else {
        return vec![None];
    };
    let reference = body["content"]["application/json"]["schema"]["$ref"].as_str();
    let reference = reference.unwrap_or_else(|| panic!("{operation}: add its bodies"));
    let schema = document.pointer(reference.trim_start_matches('#')).unwrap();
    let of_kind = |kind| objects.iter().filter(move |object| object.kind == kind);
    let namespaces = [json!(OWN), json!(FOREIGN), Value::Null].into_iter();
    let [trigger, steps] = ["trigger", "steps"].map(|member| &schema["example"][member]);
    let bodies: Vec<_> = match reference.rsplit('/').next().unwrap() {
        "AlertWebhook" => namespaces.map(alert).collect(),
        // The hash is wrong, so that the requests still wait for the single votes.
        "BulkApprovalBody" => {
            let item = |it: &Address| json!({"namespace": it.namespace, "name": it.name, "planHash": "stale"});
            let body = |it: &Address| json!({"approver": "Ana", "items": [item(it)]});
            of_kind(Kind::ApprovalRequest).map(body).collect()
        }
        "BulkBody" => {
            let name = |object: &Address| json!({"namespace": object.namespace, "name": object.name});
            let without_namespace = |object: &Address| json!({"name": object.name});
            let items = of_kind(Kind::Issue).flat_map(|object| [name(object), without_namespace(object)]);
            let named = items.map(|item| json!({"action": "unsnooze", "items": [item]}));
            let all = json!({"action": "snooze", "duration": "1h", "filter": {"snoozed": "false"}});
            [all].into_iter().chain(named).collect()
        }
        "CauseBody" => {
            let mut everywhere = schema["example"].clone();
            everywhere["scope"] = "cluster".into();
            vec![schema["example"].clone(), everywhere]
        }
        "DeclareBody" => namespaces.map(|it| json!({"namespace": it, "title": "Down"})).collect(),
        "SilenceBody" => namespaces
            .map(|it| json!({"namespace": it, "workload": "none", "reason": "Test", "duration": "1h"}))
            .collect(),
        // The name is that of a foreign key.
        "KeyBody" => [json!([FOREIGN]), json!([OWN, FOREIGN]), json!(["*"]), Value::Null]
            .map(|namespaces| json!({"name": format!("ci-{MARKER}"), "role": "admin", "namespaces": namespaces}))
            .into(),
        "ProposalBody" => {
            let mut foreign = schema["example"].clone();
            foreign["target"] = json!({"kind": "Deployment", "namespace": FOREIGN, "name": format!("api-{MARKER}")});
            vec![schema["example"].clone(), foreign]
        }
        "FreezeBody" => namespaces.map(|namespace| json!({"namespace": namespace})).collect(),
        "RunbookBody" if method == Method::POST => {
            // The name is taken in both namespaces.
            let name = of_kind(Kind::Runbook).next().map_or("new", |it| it.name.as_str());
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

pub fn alert(namespace: Value) -> Value {
    let mut labels = json!({"alertname": "Slow", "deployment": "storefront-web"});
    if !namespace.is_null() {
        labels["namespace"] = namespace;
    }
    json!({"alerts": [{"labels": labels, "startsAt": "2026-09-23T12:00:00Z"}]})
}
