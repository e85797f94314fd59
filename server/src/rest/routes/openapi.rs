//! `GET /openapi.json`. utoipa generates the document from the handlers; this module adds
//! everything that many operations have in common.

use super::routes;
use crate::{
    rest::{response::json_bytes, route::PREFIX},
    state::AppState,
};
use axum::{extract::State, response::Response};
use opsdeck_api::{
    ErrorBody,
    kinds::{COMMON_SORT_FIELDS, Filter, FilterValues, KINDS, KindInfo, NAMESPACE},
};
use opsdeck_store::{catalog::MAX_SORT_FIELDS, json};
use serde_json::{Map, Value, json};
use utoipa::OpenApi;

const DESCRIPTION: &str = "\
    REST API for Kubernetes AIOps: incidents, approvals, remediation and the ChatCLI instances behind them. \
    The resources are custom resources of `platform.chatcli.io/v1alpha1`.\n\n\
    New members may be added to responses. Optional members may be missing or `null`. Invalid query parameters \
    are ignored and reported in a `Warning` header. With `strict=true` and in CSV files, they are errors.\n\n\
    A write with the header `X-Opsdeck-Ask: true` asks before it replaces something, or uses a name that matches \
    nothing. It then changes nothing, and returns a 409 with the reason `question`. To confirm, repeat the request \
    with the member `question` of that response as the value of the header.";

/// Get the OpenAPI document
#[utoipa::path(get, path = "/openapi.json", responses((status = 200, body = Object)))]
pub(super) async fn get_openapi(State(app): State<AppState>) -> Response {
    let document = app.openapi.get_or_init(|| {
        let mut body = json::to_bytes(&document(&app.base_path));
        body.push(b'\n');
        body.into()
    });
    json_bytes(document.clone())
}

#[derive(OpenApi)]
#[openapi(info(title = "Opsdeck", description = DESCRIPTION), components(schemas(ErrorBody)))]
pub(super) struct ApiDoc;

/// Returns the OpenAPI document of a server below `base_path`.
pub fn document(base_path: &str) -> Value {
    let mut document = json!(routes().into_openapi());
    document["servers"] = json!([{ "url": format!("{base_path}{PREFIX}") }]);
    document["security"] = json!([{ "ApiKey": [] }, { "Bearer": [] }, { "Session": [] }]);
    document["components"]["securitySchemes"] = json!({
        "ApiKey": { "type": "apiKey", "in": "header", "name": "X-API-Key" },
        "Bearer": {
            "type": "http",
            "scheme": "bearer",
            "description": "A JWT of the OpenID provider, if the server has one. `POST /alerts` also accepts an API key.",
        },
        "Session": {
            "type": "apiKey",
            "in": "cookie",
            "name": "opsdeck_session",
            "description": "Set by `POST /session` or by a sign-in through the OpenID provider. With HTTPS, the name is `__Host-opsdeck_session` and the base path, with `+` instead of `/`.",
        },
    });
    let schemas = document["components"]["schemas"].clone();
    for schema in values_mut(&mut document["components"]["schemas"]) {
        use_references(schema, &schemas);
    }
    if let Some(all) = document["components"]["schemas"].as_object_mut() {
        name_variants(all);
    }
    for (path, methods) in document["paths"].as_object_mut().into_iter().flatten() {
        for (method, operation) in methods.as_object_mut().into_iter().flatten() {
            describe(path, method, operation, &schemas);
        }
    }
    describe_changed_items(&mut document);
    document
}

/// Lists the kinds of a `change` event, and gives its item the types of their lists.
fn describe_changed_items(document: &mut Value) {
    let mut items = Vec::new();
    for info in KINDS {
        let path = if info.list.starts_with("/policies/") {
            "/policies/{kind}"
        } else {
            info.list
        };
        let list = &document["paths"][path]["get"]["responses"]["200"]["content"]["application/json"]["schema"];
        let pointer = list["$ref"].as_str().unwrap_or_default().trim_start_matches('#');
        let item = document.pointer(&format!("{pointer}/properties/items/items"));
        items.extend(item.filter(|item| !items.contains(*item)).cloned());
    }
    items.push(json!({ "type": "null" }));
    let change = &mut document["components"]["schemas"]["ObjectChange"]["properties"];
    change["kind"]["enum"] = KINDS.iter().map(|info| info.kind).collect();
    change["item"]["anyOf"] = items.into();
}

/// Gives each variant of an enum its own schema, such as `StreamEventHello`. Client generators
/// fail on variants without a name, and on an object that includes the members of an enum.
fn name_variants(schemas: &mut Map<String, Value>) {
    let reference = |name: &str| json!({ "$ref": format!("#/components/schemas/{name}") });
    let original = schemas.clone();
    let flattened = |schema: &Value| {
        let name = schema["allOf"][0]["$ref"].as_str()?.rsplit('/').next()?;
        original.get_key_value(name).filter(|(_, it)| it["oneOf"].is_array())
    };
    let only_flattened: Vec<_> = original.values().filter_map(|it| Some(flattened(it)?.0)).collect();
    for (name, schema) in &original {
        if only_flattened.contains(&name) {
            schemas.remove(name);
            continue;
        }
        let inner = flattened(schema).map(|(_, inner)| inner);
        let Some(variants) = inner.unwrap_or(schema)["oneOf"].as_array() else {
            continue;
        };
        let (common, mut references) = (format!("{name}Common"), Vec::new());
        for variant in variants {
            let mut members = variant["properties"].as_object().into_iter().flat_map(Map::values);
            let mut tag = members
                .find_map(|it| it["enum"][0].as_str())
                .unwrap_or_default()
                .chars();
            let first = tag.next().unwrap_or_default().to_uppercase();
            let variant_name = format!("{name}{first}{}", tag.as_str());
            let mut named = variant.clone();
            if inner.is_some() {
                let description = variant["description"].as_str().unwrap_or_default();
                named = json!({ "description": description, "allOf": [reference(&common), variant] });
            }
            references.push(reference(&variant_name));
            schemas.insert(variant_name, named);
        }
        if inner.is_some() {
            schemas.insert(common, schema["allOf"][1].clone());
        }
        let descriptions = [schema].into_iter().chain(inner);
        let descriptions: Vec<_> = descriptions.filter_map(|it| it["description"].as_str()).collect();
        let union = json!({ "description": descriptions.join("\n\n"), "oneOf": references });
        schemas.insert(name.clone(), union);
    }
}

/// Replaces copies of schemas by references. utoipa copies the type arguments of generic types.
fn use_references(schema: &mut Value, schemas: &Value) {
    for member in values_mut(schema) {
        let mut schemas_by_name = schemas.as_object().into_iter().flatten();
        let is_object = member["properties"].is_object() || member["allOf"].is_array();
        match schemas_by_name.find(|(_, schema)| is_object && *schema == member) {
            Some((name, _)) => *member = json!({ "$ref": format!("#/components/schemas/{name}") }),
            None => use_references(member, schemas),
        }
    }
}

fn values_mut(value: &mut Value) -> Vec<&mut Value> {
    match value {
        Value::Object(members) => members.values_mut().collect(),
        Value::Array(items) => items.iter_mut().collect(),
        _ => Vec::new(),
    }
}

/// Adds what follows from the path and method of an operation.
fn describe(path: &str, method: &str, operation: &mut Value, schemas: &Value) {
    let resource = path.split(['/', '.']).nth(1);
    operation["tags"] = json!([resource]);
    operation["responses"]["default"] = json!({
        "description": "Error",
        "content": { "application/json": { "schema": { "$ref": "#/components/schemas/ErrorBody" } } },
    });
    for response in values_mut(&mut operation["responses"]) {
        if response["description"].is_null() {
            response["description"] = "Success".into();
        }
    }
    if let Some(body) = operation.get_mut("requestBody") {
        // An empty body counts as `{}`.
        let schema = body["content"]["application/json"]["schema"]["$ref"]
            .as_str()
            .unwrap_or_default();
        let name = schema.rsplit('/').next().unwrap_or_default();
        body["required"] = schemas[name]["required"].is_array().into();
    }
    if method == "get" {
        operation["responses"]["304"] = json!({ "description": "Not modified since the `If-None-Match` header" });
    }
    if path.contains("{name}") && !matches!(resource, Some("keys" | "nodes")) {
        let description = "Namespace of the object. Required if its name exists in several namespaces.";
        add_parameter(operation, "namespace", description, json!({ "type": "string" }));
    }
    if path.starts_with("/analytics/") {
        add_parameter(operation, NAMESPACE.name, "", filter_schema(&NAMESPACE));
        add_match(operation);
        if !["/analytics/week", "/analytics/review"].contains(&path) {
            add_period(operation);
        }
    }
    let list = match path {
        "/federation/clusters" => "/clusters",
        "/audit/export" => "/audit",
        "/policies/{kind}" => "/policies/approval",
        _ => path,
    };
    let info = KINDS.iter().find(|info| info.list == list);
    if let Some(info) = info.filter(|_| method == "get") {
        add_filters(operation, info);
    }
    let is_list = info.is_some() && path != "/audit/export" || path == "/incidents/{name}/remediation";
    if method == "get" && is_list {
        add_paging(operation);
        add_csv(operation);
        if path != "/federation/clusters" {
            let download = "Return all pages as one JSON file.";
            add_parameter(operation, "download", download, json!({ "type": "boolean" }));
        }
    }
    if path == "/approvals" {
        let group = "`incident` returns one item for all waiting requests of an incident.";
        add_parameter(
            operation,
            "group",
            group,
            json!({ "type": "string", "enum": ["none", "incident"] }),
        );
        let approvable = "The request is waiting, and the caller has the role for it and has not voted.";
        add_parameter(operation, "approvable", approvable, json!({ "type": "boolean" }));
    }
    if path == "/fleet/incidents" {
        for (name, _) in super::fleet::FILTERS {
            add_parameter(operation, name, "", filter_schema(super::fleet::definition(name)));
        }
        add_paging(operation);
    }
    if matches!(path, "/changes" | "/drills" | "/failed-values" | "/workloads") {
        for name in ["namespace", "kind", "name"] {
            add_parameter(operation, name, "", filter_schema(&NAMESPACE));
        }
        add_paging(operation);
    }
}

fn add_match(operation: &mut Value) {
    let shown = "With `shown`, filters also accept the names that the dashboard shows, such as an incident's number.";
    add_parameter(
        operation,
        "match",
        shown,
        json!({ "type": "string", "enum": ["exact", "shown"] }),
    );
}

fn add_filters(operation: &mut Value, info: &KindInfo) {
    for filter in info.filters {
        add_parameter(operation, filter.name, "", filter_schema(filter));
    }
    if info.has_period {
        add_period(operation);
    }
    add_match(operation);
    let search = "Search text. All words must occur, in any order.";
    add_parameter(operation, "q", search, json!({ "type": "string" }));
    let fields = [COMMON_SORT_FIELDS, info.sort_fields].concat().join("|");
    let pattern = format!("^(need|-?({fields})(,-?({fields})){{0,{}}})$", MAX_SORT_FIELDS - 1);
    let sort = format!(
        "Members to sort by, separated by commas. `-` sorts in descending order, `need` by urgency. \
         A `shown` field is a column of the dashboard. The default is newest first. At most {MAX_SORT_FIELDS} members."
    );
    add_parameter(
        operation,
        "sort",
        &sort,
        json!({ "type": "string", "pattern": pattern }),
    );
    let strict = "Return an error for invalid and unknown parameters instead of ignoring them.";
    add_parameter(operation, "strict", strict, json!({ "type": "boolean" }));
    let bom = "Start a CSV file with a byte order mark, which Excel needs to read UTF-8.";
    add_parameter(operation, "bom", bom, json!({ "type": "boolean" }));
}

fn add_period(operation: &mut Value) {
    let time = json!({ "type": "string", "format": "date-time" });
    add_parameter(operation, "from", "Start of the period, inclusive.", time.clone());
    add_parameter(operation, "to", "End of the period, inclusive.", time);
}

fn add_paging(operation: &mut Value) {
    let number = |default| json!({ "type": "integer", "minimum": 1, "default": default });
    add_parameter(operation, "page", "", number(1));
    add_parameter(operation, "pageSize", "At most 100.", number(20));
}

fn add_csv(operation: &mut Value) {
    let description = "`csv` returns all pages as CSV, like the header `Accept: text/csv`.";
    let schema = json!({ "type": "string", "enum": ["json", "csv"], "default": "json" });
    add_parameter(operation, "format", description, schema);
    operation["responses"]["200"]["content"]["text/csv"] = json!({ "schema": { "type": "string" } });
}

fn filter_schema(filter: &Filter) -> Value {
    let mut value = json!({ "type": "string" });
    if !filter.choices().is_empty() {
        value["enum"] = filter.choices().iter().map(|(value, _)| *value).collect();
    }
    if filter.is_repeatable() {
        json!({ "type": "array", "items": value })
    } else if filter.values == FilterValues::Flag {
        json!({ "type": "boolean" })
    } else {
        value
    }
}

fn add_parameter(operation: &mut Value, name: &str, description: &str, schema: Value) {
    let parameter = json!({ "name": name, "in": "query", "description": description, "schema": schema });
    match operation["parameters"].as_array_mut() {
        Some(parameters) => parameters.push(parameter),
        None => operation["parameters"] = json!([parameter]),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn list_parameters_include_filters() {
        let document = document("");
        for info in KINDS.iter().filter(|info| !info.list.starts_with("/policies/")) {
            let parameters = document["paths"][info.list]["get"]["parameters"].as_array().unwrap();
            for filter in info.filters {
                let is_documented = parameters.iter().any(|parameter| parameter["name"] == filter.name);
                assert!(is_documented, "{} {}", info.list, filter.name);
            }
        }
    }
}
