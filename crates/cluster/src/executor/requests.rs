//! The requests of fixes to the API server, and the meaning of its errors.

use super::ExecutorError;
use crate::{blocking, bounded::MAX_LIST_VALUES, client::root_cause, object_limits::MAX_VALUES};
use http::{Method, header::CONTENT_TYPE};
use kube::{Client, Resource as _, api::DynamicObject};
use opsdeck_masking::{Credentials, api_error};
use opsdeck_remediation::{FIELD_MANAGER, ObjectRef, Operation, Query, Refusal, Request, Selector};
use opsdeck_resources::limits::{Exceeded, check_json};
use serde_json::{Value, json};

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
    /// The response to a read has too many values or levels.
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
        Self::Invalid(refusal.reason)
    }
}

impl Rejection {
    pub(super) fn into_error(self, operation: &Operation) -> ExecutorError {
        self.describe(&format!("change {}", operation.object))
    }

    /// `request` continues "cannot", for example "read Deployment web".
    pub(super) fn describe(self, request: &str) -> ExecutorError {
        let with = |start: String, message: &str| format!("{start}: {}", api_error(message, &Credentials::default()));
        match self {
            Self::NotAuthorized(message) => Refusal::new(with(format!("No permission to {request}"), &message)).into(),
            Self::Invalid(message) => {
                Refusal::new(with(format!("The API server refuses to {request}"), &message)).into()
            }
            Self::TooLarge(limit) => Refusal::new(format!("The response is too large to {request}: {limit}")).into(),
            Self::Conflict(message) | Self::Throttled(message) | Self::Unavailable(message) => {
                ExecutorError::Unavailable(with(format!("Cannot {request} at present"), &message))
            }
        }
    }
}

/// Returns the objects of a query. A missing object is an empty list.
pub(super) async fn read(client: &Client, query: &Query) -> Result<Vec<Value>, ExecutorError> {
    let (object, url, request) = match query {
        Query::Get(object) if object.custom_api().is_some() => {
            let found = read_custom(client, object).await;
            return found.map_err(|rejection| rejection.describe(&format!("read {object}")));
        }
        Query::Get(object) => (object.clone(), object.url()?, format!("read {object}")),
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
                return found.map_err(|rejection| rejection.describe(&format!("list the objects of kind {kind}")));
            }
            let object = ObjectRef::new(kind, namespace, "");
            let url = format!("{}?{query}", object.collection_url()?);
            (object, url, format!("list the objects of kind {kind}"))
        }
    };
    let max_values = if matches!(query, Query::Get(_)) {
        MAX_VALUES
    } else {
        MAX_LIST_VALUES
    };
    let mut response = match get(client, &url, max_values).await {
        Ok(response) => response,
        Err(Rejection::Conflict(_)) => return Ok(Vec::new()),
        Err(rejection) => return Err(rejection.describe(&request)),
    };
    let mut objects = match (query, response.get_mut("items")) {
        (Query::Get(_), _) => vec![response],
        (_, Some(Value::Array(items))) => std::mem::take(items),
        _ => Vec::new(),
    };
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
    let list = get(client, &url, MAX_VALUES).await?;
    Ok(list["items"].as_array().cloned().unwrap_or_default())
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
    let list = get(client, &format!("{collection}?{query}"), MAX_LIST_VALUES).await?;
    Ok(list["items"].as_array().cloned().unwrap_or_default())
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
    parse(&call_for_text(client, method, url, body).await?)
}

/// Only reads have a limit, because an error after a write would hide that it has succeeded.
async fn get(client: &Client, url: &str, max_values: usize) -> Result<Value, Rejection> {
    let text = call_for_text(client, Method::GET, url, None).await?;
    blocking::run(|| {
        check_json(text.as_bytes(), max_values).map_err(Rejection::TooLarge)?;
        parse(&text)
    })
}

async fn call_for_text(client: &Client, method: Method, url: &str, body: Option<&Value>) -> Result<String, Rejection> {
    let content_type = match method {
        Method::PATCH => "application/merge-patch+json",
        _ => "application/json",
    };
    let request = http::Request::builder()
        .method(method)
        .uri(url)
        .header(CONTENT_TYPE, content_type);
    let request = request.body(body.map(|body| body.to_string().into_bytes()).unwrap_or_default());
    let request = request.map_err(|error| Rejection::Invalid(error.to_string()))?;
    // `Client::request` would log a response that it cannot parse, which can be a Secret.
    Ok(client.request_text(request).await?)
}

fn parse(text: &str) -> Result<Value, Rejection> {
    serde_json::from_str(text).map_err(|error| Rejection::Unavailable(format!("invalid response: {error}")))
}
