//! The requests of fixes to the API server, and the meaning of its errors.

use super::ExecutorError;
use crate::{
    blocking,
    bounded::{self, MAX_LIST_BYTES, MAX_LIST_VALUES, ReadError},
    client::{MAX_PAGE_BYTES, root_cause},
    object_limits::MAX_VALUES,
};
use http::{Method, header::CONTENT_TYPE};
use kube::{Client, Resource as _, api::DynamicObject, client::Body, core::Status};
use opsdeck_api::{Phrase, phrase};
use opsdeck_masking::{Credentials, api_error};
use opsdeck_remediation::{FIELD_MANAGER, ObjectRef, Operation, Query, Refusal, Request, Selector};
use opsdeck_resources::limits::{Exceeded, Size, check_json};
use serde_json::{Value, json};

const OBJECT_LIMIT: Size = Size {
    values: MAX_VALUES,
    bytes: MAX_PAGE_BYTES,
};
const LIST_LIMIT: Size = Size {
    values: MAX_LIST_VALUES,
    bytes: MAX_LIST_BYTES,
};

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum Mode {
    DryRun,
    Write,
}

/// The reason why a request has failed, with the message of the API server, which can quote the
/// object.
#[derive(Debug)]
pub(super) enum Rejection {
    /// The object was changed, created or deleted since it was read.
    Conflict(String),
    /// RBAC forbids the request.
    NotAuthorized(String),
    /// The server is busy, or a disruption budget forbids an eviction.
    Throttled(String),
    /// Validation or admission has refused the request.
    Invalid(String),
    /// The response to a read has too many bytes, values or levels.
    TooLarge(Exceeded),
    Unavailable(String),
}

impl From<kube::Error> for Rejection {
    fn from(error: kube::Error) -> Self {
        let status = match error {
            kube::Error::Api(status) => status,
            kube::Error::Discovery(error) => return Self::Invalid(error.to_string()),
            error => return Self::Unavailable(root_cause(&error)),
        };
        let message = status.message.clone();
        // A missing object has a name. Otherwise the server lacks the kind.
        let is_gone = status.details.as_ref().is_some_and(|details| !details.name.is_empty());
        match status.code {
            409 => Self::Conflict(message),
            404 if is_gone => Self::Conflict(message),
            // Admission uses 403 as well. Only the text of the authorizer tells them apart.
            403 if message.contains("\" cannot ") && message.contains(" resource \"") => Self::NotAuthorized(message),
            429 => Self::Throttled(message),
            // https://github.com/kubernetes/kubernetes/issues/75957
            500 if message.contains("more than one PodDisruptionBudget") => Self::Invalid(message),
            401 | 408 | 500.. => Self::Unavailable(message),
            _ => Self::Invalid(message),
        }
    }
}

impl From<Refusal> for Rejection {
    fn from(refusal: Refusal) -> Self {
        Self::Invalid(refusal.reason.into())
    }
}

impl Rejection {
    pub(super) fn into_error(self, operation: &Operation) -> ExecutorError {
        self.describe(phrase!("change {}", operation.object))
    }

    /// `request` continues "cannot", for example "read Deployment web".
    pub(super) fn describe(self, request: Phrase) -> ExecutorError {
        let quote = |message: &str| api_error(message, &Credentials::default());
        let reason = match self {
            Self::NotAuthorized(message) => phrase!("No permission to {request}: {}", quote(&message)),
            Self::Invalid(message) => phrase!("The API server refuses to {request}: {}", quote(&message)),
            Self::TooLarge(limit) => phrase!("The response is too large to {request}: {limit}"),
            Self::Conflict(message) | Self::Throttled(message) | Self::Unavailable(message) => {
                return ExecutorError::Unavailable(phrase!("Cannot {request} at present: {}", quote(&message)));
            }
        };
        Refusal::new(reason).into()
    }
}

/// Returns the objects of a query. A missing object is an empty list.
pub(super) async fn read(client: &Client, query: &Query) -> Result<Vec<Value>, ExecutorError> {
    let (object, url, request) = match query {
        Query::Get(object) if object.custom_api().is_some() => {
            let found = read_custom(client, object).await;
            return found.map_err(|rejection| rejection.describe(phrase!("read {object}")));
        }
        Query::Get(object) => (object.clone(), object.url()?, phrase!("read {object}")),
        Query::List {
            kind,
            namespace,
            selector,
        } => {
            let (name, value) = match selector {
                Selector::Labels(labels) => ("labelSelector", labels),
                Selector::Fields(fields) => ("fieldSelector", fields),
            };
            let query = form_urlencoded::Serializer::new(String::new())
                .append_pair(name, value)
                .finish();
            if let Some((kind, group)) = kind.split_once('.') {
                let found = list_custom(client, group, kind, namespace, &query).await;
                return found.map_err(|rejection| rejection.describe(phrase!("list the objects of kind {kind}")));
            }
            let object = ObjectRef::new(kind, namespace, "");
            let url = format!("{}?{query}", object.collection_url()?);
            (object, url, phrase!("list the objects of kind {kind}"))
        }
    };
    let is_list = matches!(query, Query::List { .. });
    let limit = if is_list { LIST_LIMIT } else { OBJECT_LIMIT };
    let response = match get(client, &url, limit).await {
        Ok(response) => response,
        Err(Rejection::Conflict(_)) => return Ok(Vec::new()),
        Err(rejection) => return Err(rejection.describe(request)),
    };
    let mut objects = if is_list { into_items(response) } else { vec![response] };
    objects.retain(Value::is_object);
    // The items of a list lack their type.
    for item in &mut objects {
        item["apiVersion"] = object.api_version.as_str().into();
        item["kind"] = object.kind.as_str().into();
    }
    Ok(objects)
}

/// Reads a custom resource through a list, which is the right that the diagnosis has.
async fn read_custom(client: &Client, object: &ObjectRef) -> Result<Vec<Value>, Rejection> {
    let collection = collection_url(client, object).await?;
    let url = format!("{collection}?fieldSelector=metadata.name%3D{}", object.name);
    let list = get(client, &url, OBJECT_LIMIT).await?;
    Ok(into_items(list))
}

/// Returns no objects if the cluster lacks the kind.
async fn list_custom(
    client: &Client,
    group: &str,
    kind: &str,
    namespace: &str,
    query: &str,
) -> Result<Vec<Value>, Rejection> {
    let resources = match kube::discovery::group(client, group).await {
        Err(kube::Error::Discovery(_)) => Vec::new(),
        group => group?.resources_by_stability(),
    };
    let Some((resource, _)) = resources.iter().find(|(resource, _)| resource.kind == kind) else {
        return Ok(Vec::new());
    };
    let collection = DynamicObject::url_path(resource, Some(namespace).filter(|name| !name.is_empty()));
    let list = get(client, &format!("{collection}?{query}"), LIST_LIMIT).await?;
    Ok(into_items(list))
}

/// Returns the path of the objects of a kind. For a custom resource, asks the API server.
async fn collection_url(client: &Client, object: &ObjectRef) -> Result<String, Rejection> {
    let Some((group, version)) = object.custom_api() else {
        return Ok(object.collection_url()?);
    };
    let group = kube::discovery::group(client, group).await?;
    let resources = match version {
        ObjectRef::ANY_VERSION => [group.recommended_resources(), group.resources_by_stability()].concat(),
        version => group.versioned_resources(version),
    };
    let found = resources.iter().find(|(resource, _)| resource.kind == object.kind);
    let (resource, _) = found.ok_or_else(|| Rejection::Invalid(format!("there is no kind {}", object.kind)))?;
    let namespace = Some(&*object.namespace).filter(|name| !name.is_empty());
    Ok(DynamicObject::url_path(resource, namespace))
}

/// Sends the request of an operation, and returns the response.
pub(super) async fn send(
    client: &Client,
    operation: &Operation,
    mut body: Value,
    mode: Mode,
) -> Result<Value, Rejection> {
    let (object, is_dry_run) = (&operation.object, mode == Mode::DryRun);
    let object_url = match object.custom_api() {
        Some(_) => format!("{}/{}", collection_url(client, object).await?, object.name),
        None => object.url()?,
    };
    let (method, url) = match operation.request {
        Request::Create { .. } => (Method::POST, object.collection_url()?),
        Request::Evict => (Method::POST, format!("{object_url}/eviction")),
        Request::Delete { .. } => (Method::DELETE, object_url.clone()),
        Request::Patch { .. } | Request::CopySecret { .. } => (Method::PATCH, object_url.clone()),
        Request::Exec { .. } => return Err(Rejection::Invalid("a command needs a WebSocket".into())),
    };
    // The server ignores the query of a deletion that has a body.
    if is_dry_run && method == Method::DELETE {
        body["dryRun"] = json!(["All"]);
    }
    let dry_run = if is_dry_run { "&dryRun=All" } else { "" };
    let url = format!("{url}?fieldManager={FIELD_MANAGER}&fieldValidation=Strict{dry_run}");
    match call(client, method, &url, Some(&body)).await {
        // A webhook can quote any value of the object, in words of its own.
        Err(Rejection::Invalid(message)) => match call(client, Method::GET, &object_url, None).await {
            Err(Rejection::Unavailable(reason) | Rejection::Throttled(reason)) => Err(Rejection::Unavailable(reason)),
            live => {
                let credentials = Credentials::of(live.iter().chain([&body]));
                Err(Rejection::Invalid(api_error(&message, &credentials)))
            }
        },
        response => response,
    }
}

pub(super) async fn call(client: &Client, method: Method, url: &str, body: Option<&Value>) -> Result<Value, Rejection> {
    // `Client::request` would log a response that it cannot parse, which can be a Secret.
    let text = client.request_text(http_request(method, url, body)?).await?;
    parse(text.as_bytes())
}

/// Only reads have a limit, because an error after a write would hide that it has succeeded.
async fn get(client: &Client, url: &str, limit: Size) -> Result<Value, Rejection> {
    let request = http_request(Method::GET, url, None)?.map(Body::from);
    let response = client.send(request).await?;
    let code = response.status();
    let json = match bounded::collect(response.into_body(), limit.bytes).await {
        Ok(json) => json,
        Err(ReadError::TooLarge(exceeded)) => return Err(Rejection::TooLarge(exceeded)),
        Err(error) => return Err(Rejection::Unavailable(root_cause(&error))),
    };
    if code.is_client_error() || code.is_server_error() {
        // A proxy responds with plain text, and so does an API server that lacks the kind.
        let of_text = |_| Status::failure(String::from_utf8_lossy(&json).trim(), "").with_code(code.as_u16());
        let status = serde_json::from_slice::<Status>(&json).unwrap_or_else(of_text);
        return Err(kube::Error::Api(status.boxed()).into());
    }
    blocking::run(|| {
        check_json(&json, limit.values).map_err(Rejection::TooLarge)?;
        parse(&json)
    })
}

fn http_request(method: Method, url: &str, body: Option<&Value>) -> Result<http::Request<Vec<u8>>, Rejection> {
    let content_type = match method {
        Method::PATCH => "application/merge-patch+json",
        _ => "application/json",
    };
    let request = http::Request::builder()
        .method(method)
        .uri(url)
        .header(CONTENT_TYPE, content_type);
    let request = request.body(body.map(|body| body.to_string().into_bytes()).unwrap_or_default());
    request.map_err(|error| Rejection::Invalid(error.to_string()))
}

fn parse(json: &[u8]) -> Result<Value, Rejection> {
    serde_json::from_slice(json).map_err(|error| Rejection::Unavailable(format!("invalid response: {error}")))
}

fn into_items(mut list: Value) -> Vec<Value> {
    match list.get_mut("items") {
        Some(Value::Array(items)) => std::mem::take(items),
        _ => Vec::new(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use http::Response;
    use std::convert::Infallible;

    fn one_pod() -> Query {
        Query::Get(ObjectRef::new("Pod", "shop", "web"))
    }

    fn all_pods() -> Query {
        Query::List {
            kind: "Pod",
            namespace: "shop".into(),
            selector: Selector::Labels(String::new()),
        }
    }

    async fn count(query: &Query, code: u16, json: String) -> Result<usize, ExecutorError> {
        let respond = move |_: http::Request<Body>| {
            let response = Response::builder().status(code);
            let response = response
                .body(Body::from(json.clone().into_bytes()))
                .expect("a response");
            async { Ok::<_, Infallible>(response) }
        };
        let client = Client::new(tower::service_fn(respond), "default");
        read(&client, query).await.map(|objects| objects.len())
    }

    /// Returns a list of one object that has exactly this size.
    fn list(size: Size) -> String {
        let json = format!(r#"{{"items":[{{"a":[{}1]}}]}}"#, "1,".repeat(size.values - 7));
        " ".repeat(size.bytes - json.len()) + &json
    }

    #[tokio::test]
    #[ignore = "slow: parses the largest lists"]
    async fn read_beyond_limit_names_it() {
        for (query, limit) in [(one_pod(), OBJECT_LIMIT), (all_pods(), LIST_LIMIT)] {
            let Size { values, bytes } = limit;
            assert_eq!(count(&query, 200, list(limit)).await.expect("a fitting response"), 1);
            for (values, bytes, expected) in [
                (values + 1, bytes, format!("more than {values} keys and values")),
                (values, bytes + 1, format!("larger than {} MiB", bytes >> 20)),
            ] {
                let result = count(&query, 200, list(Size { values, bytes })).await;
                assert!(
                    matches!(&result, Err(ExecutorError::Refused(it)) if it.reason.contains(&expected)),
                    "{result:?}"
                );
            }
        }
    }

    #[tokio::test]
    async fn failed_read_keeps_its_meaning() {
        let missing = json!({"kind": "Status", "status": "Failure", "code": 404, "details": {"name": "web"}});
        assert!(matches!(count(&one_pod(), 404, missing.to_string()).await, Ok(0)));
        let result = count(&all_pods(), 502, "Bad Gateway".into()).await;
        assert!(matches!(result, Err(ExecutorError::Unavailable(reason)) if reason.contains("Bad Gateway")));
    }
}
