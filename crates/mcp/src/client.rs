//! The client of the REST API that the tools use. Its only write is a proposal.

use crate::Backend;
use bytes::Bytes;
use http::{Method, Request, header::CONTENT_TYPE};
use opsdeck_api::{ErrorBody, Query, Reason, Single, fix::Fix};
use serde::de::{DeserializeOwned, IgnoredAny};
use serde_json::Value;
use std::time::Duration;
use tokio::time::{Instant, timeout_at};

const PREFIX: &str = "/api/v1";
/// The parameters of reads. Other invalid fields belong to a proposal.
const FILTERS: [&str; 10] = [
    "from", "kind", "level", "path", "query", "revision", "search", "since", "to", "until",
];
pub(crate) const ACTIONS_ADVICE: &str = " get_problem shows the actions that apply, with their parameters.";
const MAX_NAME_BYTES: usize = 253;
/// The time for all reads of one call. It is longer than a wait for a fix, and shorter than the
/// minute after which many clients give up.
const READ_TIMEOUT: Duration = Duration::from_secs(55);

/// The error of a tool is a message that names the cause and what to do.
pub(crate) type Result<T> = std::result::Result<T, String>;

#[derive(Clone, Copy)]
pub(crate) struct Client<'a> {
    pub backend: &'a dyn Backend,
    /// Ends the reads. A proposal is never cancelled, because it can be stored already.
    deadline: Instant,
}

/// An object of the API. Its name and namespace are safe in paths.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Object<'a> {
    list: &'static str,
    namespace: &'a str,
    name: &'a str,
}

// === impl Client ===

impl<'a> Client<'a> {
    /// Returns a client for one call of a tool.
    pub(crate) fn new(backend: &'a dyn Backend) -> Self {
        let deadline = Instant::now() + READ_TIMEOUT;
        Self { backend, deadline }
    }

    pub(crate) async fn get<T: DeserializeOwned>(&self, target: &str) -> Result<T> {
        let read = timeout_at(self.deadline, self.response_body(Method::GET, target, Bytes::new())).await;
        let seconds = READ_TIMEOUT.as_secs();
        let body =
            read.map_err(|_| format!("The call needs more than {seconds} seconds. Select less, or try again."))??;
        serde_json::from_slice(&body).map_err(unreadable)
    }

    /// Returns the `spec` of an object or a report.
    pub(crate) async fn spec<T: DeserializeOwned>(&self, target: &str) -> Result<T> {
        Ok(self.get::<Single<T, IgnoredAny>>(target).await?.spec)
    }

    pub(crate) async fn propose(&self, target: &str, body: &Value) -> Result<Fix> {
        let body = self
            .response_body(Method::POST, target, body.to_string().into())
            .await?;
        let fix: Single<Fix, IgnoredAny> = serde_json::from_slice(&body).map_err(unreadable)?;
        Ok(fix.spec)
    }

    async fn response_body(&self, method: Method, target: &str, body: Bytes) -> Result<Bytes> {
        let request = Request::builder().method(method).uri(format!("{PREFIX}{target}"));
        let request = request.header(CONTENT_TYPE, "application/json").body(body);
        let request = request.map_err(|error| format!("An argument is invalid: {error}."))?;
        let response = self.backend.send(request).await?;
        if !response.status().is_success() {
            return Err(describe(
                target,
                &serde_json::from_slice(response.body()).map_err(unreadable)?,
            ));
        }
        Ok(response.into_body())
    }
}

fn unreadable(error: serde_json::Error) -> String {
    format!("The API has sent an unreadable response: {error}.")
}

/// Adds to the message of the API what an agent can do about it.
fn describe(target: &str, error: &ErrorBody) -> String {
    let has_advice = error.message.contains("try again");
    let advice = match error.reason {
        Some(Reason::Forbidden) => " Tell the user.",
        Some(Reason::NotFound) => where_to_look(target),
        Some(Reason::Invalid) if error.fields.iter().all(|it| !FILTERS.contains(&it.field.as_str())) => ACTIONS_ADVICE,
        Some(Reason::Unavailable | Reason::KindUnavailable | Reason::Timeout) if !has_advice => {
            " Try again in a few seconds."
        }
        _ => "",
    };
    let field = error.fields.first().map(|invalid| format!("{}: ", invalid.field));
    let message = error.message.trim_end_matches('.');
    format!("{}{message}.{advice}", field.unwrap_or_default())
}

/// Names the calls that work if the target of a request does not exist.
fn where_to_look(target: &str) -> &'static str {
    let path: Vec<_> = target.split(['/', '?']).skip(1).collect();
    match path.as_slice() {
        ["incidents", _, "logs", ..] => {
            " list_problems shows the problems. search_logs reads the log of any workload from list_workloads, \
             such as a controller."
        }
        ["workloads", ..] => {
            " list_workloads shows the workloads, and get_workload their pods. get_objects reads other objects, \
             and with the kind Event their events."
        }
        ["objects", ..] => " list_workloads shows your namespaces.",
        _ => " list_problems and get_problem show the valid names. Without a problem, start with list_workloads.",
    }
}

// === impl Object ===

impl<'a> Object<'a> {
    pub(crate) fn incident(namespace: &'a str, name: &'a str) -> Result<Self> {
        Ok(Self {
            list: "/incidents",
            namespace: checked_name("namespace", namespace)?,
            name: checked_name("problem", name)?,
        })
    }

    pub(crate) fn plan(namespace: &'a str, name: &'a str) -> Result<Self> {
        Ok(Self {
            list: "/remediations",
            namespace: checked_name("namespace", namespace)?,
            name: checked_name("fix", name)?,
        })
    }

    pub(crate) fn workload(namespace: &'a str, name: &'a str) -> Result<Self> {
        Ok(Self {
            list: "/workloads",
            namespace: checked_name("namespace", namespace)?,
            name: checked_name("name", name)?,
        })
    }

    /// Returns path and query of the object, or of a part such as `/fixes`.
    pub(crate) fn target(self, part: &str) -> String {
        self.target_with(part, Query::default())
    }

    pub(crate) fn target_with(self, part: &str, query: Query) -> String {
        (query.with("namespace", self.namespace)).on(&format!("{}/{}{part}", self.list, self.name))
    }

    /// Returns the path of the object's page in the dashboard.
    pub(crate) fn page(self) -> String {
        format!("{}/{}/{}", self.list, self.namespace, self.name)
    }
}

/// Refuses everything that could select another route than the intended one.
pub(crate) fn checked_name<'a>(argument: &str, name: &'a str) -> Result<&'a str> {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '.' | '_');
    let has_start = name.starts_with(|c: char| c.is_ascii_alphanumeric());
    if has_start && name.len() <= MAX_NAME_BYTES && name.chars().all(is_allowed) {
        return Ok(name);
    }
    Err(format!(
        "The argument `{argument}` is no valid name. Copy it from the answer of list_problems or list_workloads."
    ))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::BoxFuture;
    use http::Response;
    use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
    use tokio::time::sleep;

    /// Takes most of the time of a call for each response, and counts the responses.
    #[derive(Default)]
    struct SlowApi(AtomicUsize);

    impl Backend for SlowApi {
        fn send(&self, _: Request<Bytes>) -> BoxFuture<'_, Result<Response<Bytes>>> {
            Box::pin(async move {
                sleep(READ_TIMEOUT * 2 / 3).await;
                self.0.fetch_add(1, Relaxed);
                Ok(Response::new(Bytes::from_static(b"{}")))
            })
        }

        fn url(&self, page: &str) -> String {
            page.to_owned()
        }

        fn start_wait(&self) -> Result<BoxFuture<'static, ()>> {
            Err("This API has no waits.".into())
        }
    }

    #[tokio::test(start_paused = true)]
    async fn deadline_ends_reads_but_no_proposal() {
        let api = SlowApi::default();
        let client = Client::new(&api);
        assert!(client.get::<Value>("/workloads").await.is_ok());
        let second = client.get::<Value>("/workloads").await;
        assert!(second.is_err_and(|error| error.contains("more than 55 seconds")));
        assert_eq!(api.0.load(Relaxed), 1);
        let _ = client.propose("/workloads/web/fixes", &Value::Null).await;
        assert_eq!(api.0.load(Relaxed), 2);
    }
}
