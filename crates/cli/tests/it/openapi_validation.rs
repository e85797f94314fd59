//! Checks requests and responses of all tests against the OpenAPI document.

use http::{HeaderMap, Method, StatusCode, Uri, header};
use jsonschema::Validator;
use opsdeck_api::kinds::matches_route;
use opsdeck_server::rest;
use serde_json::{Number, Value};
use std::{
    collections::HashMap,
    sync::{Arc, LazyLock, Mutex},
};

pub(crate) static DOCUMENT: LazyLock<Value> = LazyLock::new(|| rest::document(""));

/// Validates a response body, which may have no members beyond the documented ones.
static RESPONSES: LazyLock<Validators> = LazyLock::new(|| Validators::new(forbid_other_members));
/// Validates a request body. The server ignores unknown members.
static REQUESTS: LazyLock<Validators> = LazyLock::new(|| Validators::new(|_| {}));

/// Compiles each schema once, when it is first used.
struct Validators {
    adapt: fn(&mut Value),
    components: Value,
    compiled: Mutex<HashMap<String, Arc<Validator>>>,
}

/// Returns the method and path of every operation.
pub(crate) fn operations() -> Vec<(Method, &'static str)> {
    let paths = DOCUMENT["paths"].as_object().expect("paths").iter();
    let operations = paths.flat_map(|(path, methods)| {
        let methods = methods.as_object().expect("methods").keys();
        methods.map(move |method| (method.to_uppercase().parse().expect("a method"), path.as_str()))
    });
    operations.collect()
}

/// Returns the paths that can be read.
pub(crate) fn readable_paths() -> Vec<&'static str> {
    let reads = operations().into_iter().filter(|(method, _)| method == Method::GET);
    reads.map(|(_, path)| path).collect()
}

/// Panics if a response differs from the document.
pub(crate) fn assert_response_matches_document(
    method: &Method,
    target: &str,
    status: StatusCode,
    headers: &HeaderMap,
    body: &str,
) {
    let request = format!("{method} {target}");
    let target = normalized(target);
    let Some(operation) = operation(method, &target) else {
        let is_rejected = status.is_client_error() || *method == Method::OPTIONS;
        assert!(
            is_rejected || !rest::is_api(&target),
            "{request}: undocumented operation with {status}"
        );
        return;
    };
    let responses = &operation["responses"];
    let response = responses.get(status.as_str()).unwrap_or(&responses["default"]);
    assert!(
        !status.is_success() || responses[status.as_str()].is_object(),
        "{request}: undocumented {status}"
    );
    let media_type = headers.get(header::CONTENT_TYPE).and_then(|value| value.to_str().ok());
    let media_type = media_type.and_then(|value| value.split(';').next());
    let Some(content) = response["content"].as_object() else {
        assert_eq!(
            (media_type, body),
            (None, ""),
            "{request}: undocumented body with {status}"
        );
        return;
    };
    if *method == Method::HEAD {
        return;
    }
    let media_type = media_type.unwrap_or_else(|| panic!("{request}: {status} without content type"));
    let content = content.get(media_type);
    let content = content.unwrap_or_else(|| panic!("{request}: undocumented content type {media_type}"));
    if media_type == "application/json" {
        let value = serde_json::from_str(body).unwrap_or_else(|error| panic!("{request}: {error}"));
        let errors = validate(&content["schema"], &value);
        assert!(errors.is_empty(), "{request}: {}", errors.join("; "));
    }
}

/// Panics if the server accepted a body that the document does not allow.
pub(crate) fn assert_request_matches_document(method: &Method, target: &str, body: &[u8]) {
    let operation = operation(method, &normalized(target));
    let schema = operation.map(|operation| &operation["requestBody"]["content"]["application/json"]["schema"]);
    let Ok(body @ Value::Object(_)) = serde_json::from_slice(body) else {
        return;
    };
    if let Some(schema) = schema.filter(|schema| schema.is_object()) {
        let errors = REQUESTS.errors(schema, &body);
        assert!(
            errors.is_empty(),
            "{method} {target}: accepted body, but {}",
            errors.join("; ")
        );
    }
}

fn normalized(target: &str) -> String {
    let uri: Uri = target.parse().unwrap_or_default();
    rest::normalized(&uri).unwrap_or(uri).to_string()
}

/// Returns the description of an operation.
pub(crate) fn operation(method: &Method, target: &str) -> Option<&'static Value> {
    let path = target.split('?').next()?.strip_prefix("/api/v1")?;
    let paths = DOCUMENT["paths"].as_object()?;
    let template = || paths.iter().find(|(route, _)| matches_route(route, path));
    let operations = paths.get(path).or_else(|| Some(template()?.1))?;
    let method = if *method == Method::HEAD { &Method::GET } else { method };
    operations.get(method.as_str().to_lowercase())
}

/// Returns the schema that a reference points to.
pub(crate) fn resolve(reference: &str) -> &'static Value {
    let schema = DOCUMENT.pointer(reference.trim_start_matches('#'));
    schema.unwrap_or_else(|| panic!("unknown reference {reference}"))
}

/// Returns the errors of a response body.
pub(crate) fn validate(schema: &Value, value: &Value) -> Vec<String> {
    RESPONSES.errors(schema, value)
}

/// Closes the objects of a schema. The document leaves them open, so that clients accept new
/// members.
fn forbid_other_members(schema: &mut Value) {
    let Some(keywords) = schema.as_object_mut() else {
        return;
    };
    if let Some(Value::Array(parts)) = keywords.get_mut("allOf") {
        // Each part has only some of the members, so the parts stay open.
        for part in parts {
            if let Some(reference) = part["$ref"].as_str() {
                *part = resolve(reference).clone();
            }
            forbid_other_members(part);
            part.as_object_mut().unwrap().remove("additionalProperties");
        }
        keywords.insert("unevaluatedProperties".into(), false.into());
    }
    if keywords.contains_key("properties") {
        keywords.entry("additionalProperties").or_insert(false.into());
    }
    for (keyword, value) in keywords {
        match (keyword.as_str(), value) {
            ("properties", Value::Object(members)) => members.values_mut().for_each(forbid_other_members),
            ("oneOf", Value::Array(variants)) => variants.iter_mut().for_each(forbid_other_members),
            ("items" | "additionalProperties", schema) => forbid_other_members(schema),
            _ => {}
        }
    }
}

// === impl Validators ===

impl Validators {
    fn new(adapt: fn(&mut Value)) -> Self {
        let mut components = DOCUMENT["components"].clone();
        components["schemas"]
            .as_object_mut()
            .unwrap()
            .values_mut()
            .for_each(adapt);
        Self {
            adapt,
            components,
            compiled: Mutex::default(),
        }
    }

    fn errors(&self, schema: &Value, value: &Value) -> Vec<String> {
        let mut compiled = self.compiled.lock().unwrap();
        let entry = compiled.entry(schema.to_string());
        let validator = entry.or_insert_with(|| Arc::new(self.compile(schema))).clone();
        drop(compiled);
        let errors = validator.iter_errors(value);
        errors
            .map(|error| format!("{}: {error}", error.instance_path()))
            .collect()
    }

    fn compile(&self, schema: &Value) -> Validator {
        let mut root = schema.clone();
        (self.adapt)(&mut root);
        // References are relative to the root.
        root["components"] = self.components.clone();
        let is_int32 = |number: &Number| number.as_i64().is_some_and(|number| i32::try_from(number).is_ok());
        jsonschema::draft202012::options()
            .should_validate_formats(true)
            .should_ignore_unknown_formats(false)
            .with_number_format("int32", is_int32)
            .with_number_format("int64", |number: &Number| !number.is_f64())
            .with_number_format("double", |_: &Number| true)
            .build(&root)
            .unwrap_or_else(|error| panic!("invalid schema {schema}: {error}"))
    }
}
