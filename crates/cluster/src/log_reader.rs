//! Reads the log of one container, or one object, on request.

mod runs;
mod scan;
mod timed;

pub use self::{
    runs::Interruption,
    scan::{LogScan, LogWindow},
    timed::{LogPeriod, RunLog, TimedLog},
};
use crate::{
    ClusterAccess, ClusterConfigError, blocking,
    bounded::{self, ReadError},
    logs::{read_pod, request_log},
    object_reader::ObjectReader,
};
use http::StatusCode;
use hyper::body::Bytes;
use kube::Client;
use opsdeck_api::{Phrase, Phrased, phrase};
use opsdeck_diagnosis::{ContainerRef, is_output};
use opsdeck_macros::OpaqueDebug;
use opsdeck_masking::{Credentials, Unmasked, UnmaskedObject};
use serde_json::Value;
use std::time::Duration;
use tokio::time::timeout;

const MAX_BYTES: usize = 1 << 20;
const READ_TIMEOUT: Duration = Duration::from_secs(10);
/// The runtime stores a long line in pieces of this size, and `tailLines` counts each piece.
const PIECE_BYTES: usize = 16 << 10;
/// The kubelet of a broken node does not respond, and the logs of the other pods wait for it.
const TIMED_READ_TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Clone, OpaqueDebug)]
pub struct LogReader {
    client: Client,
}

/// The end of a log, unmasked.
#[derive(Debug, Default)]
pub struct RawLog {
    pub container: Option<String>,
    /// All containers of the pod.
    pub containers: Vec<String>,
    pub text: Unmasked,
    /// The newest lines are missing, because the lines before them have used up the size limit.
    pub is_cut: bool,
    /// The log can have lines before these.
    pub lacks_start: bool,
    /// The reasons why the container can have written more than this log.
    pub interruptions: Vec<Interruption>,
    /// The credentials of the pod, which its log can repeat.
    pub credentials: Credentials,
}

#[derive(Debug, Phrased, thiserror::Error)]
pub enum LogError {
    /// The pod, the container or the run does not exist, or has not started.
    #[error("{0}")]
    Missing(Phrase),
    #[error("{0}")]
    Unavailable(Phrase),
}

impl LogReader {
    pub async fn connect(access: &ClusterAccess) -> Result<Self, ClusterConfigError> {
        let client = access.config().await?.client().await?;
        Ok(Self { client })
    }

    /// Returns a reader that shares the connection.
    pub fn objects(&self) -> ObjectReader {
        ObjectReader(self.client.clone())
    }

    /// Reads the last `lines` lines. Without `container`, chooses the one that kubectl would.
    pub async fn read(
        &self,
        namespace: &str,
        pod: &str,
        container: Option<&str>,
        previous: bool,
        lines: usize,
    ) -> Result<RawLog, LogError> {
        if ![namespace, pod, container.unwrap_or(pod)].into_iter().all(is_name) {
            return Err(LogError::Missing("the name of the pod or container is invalid".into()));
        }
        let object = read_pod(&self.client, namespace, pod).await;
        let container = container.or_else(|| default_container(object.as_ref().ok()?));
        let selection = container.map(|name| format!("&container={name}")).unwrap_or_default();
        let query = format!("previous={previous}&tailLines={lines}&limitBytes={MAX_BYTES}{selection}");
        let body = self.request(namespace, pod, &query).await?;
        let object = object.as_ref().map_err(unread_pod)?;
        let text = String::from_utf8_lossy(&body);
        if text.lines().count() == 1 && !text.trim().is_empty() && !is_output(&text) {
            return Err(unread_log());
        }
        let lacks_start = pieces(&text) >= lines;
        let is_cut = body.len() >= MAX_BYTES;
        let text = Unmasked::from(whole_lines(&text, lacks_start, is_cut));
        let of = ContainerRef::new(namespace, pod, container.unwrap_or_default());
        let interruptions = self.interruptions_before(&of, object, previous, lacks_start).await;
        Ok(RawLog {
            container: container.map(str::to_owned),
            containers: containers(object).map(str::to_owned).collect(),
            credentials: blocking::run(|| Credentials::of([object])),
            text,
            is_cut,
            lacks_start,
            interruptions,
        })
    }

    async fn request(&self, namespace: &str, pod: &str, query: &str) -> Result<Bytes, LogError> {
        let response = timeout(READ_TIMEOUT, request_log(&self.client, namespace, pod, query)).await;
        let (status, body) = response.ok().flatten().ok_or_else(no_response)?;
        match status {
            StatusCode::BAD_REQUEST | StatusCode::NOT_FOUND => Err(LogError::Missing(message(status, &body))),
            StatusCode::FORBIDDEN => Err(LogError::Unavailable(
                "Opsdeck may not read logs. `opsdeck rbac` prints the permissions that it needs".into(),
            )),
            _ if status.is_success() => Ok(body),
            _ => Err(LogError::Unavailable(message(status, &body))),
        }
    }

    /// Reads a whole object from the list at `path`. Returns None for an invalid name.
    pub async fn read_object(&self, path: &str, name: &str) -> Result<Option<UnmaskedObject>, ReadError> {
        if !is_name(name) {
            return Ok(None);
        }
        let object = bounded::get(&self.client, &format!("{path}/{name}"), TIMED_READ_TIMEOUT).await?;
        Ok((object["metadata"]["name"] == name).then(|| object.into()))
    }
}

fn no_response() -> LogError {
    LogError::Unavailable("the API server or the node of the pod does not respond".into())
}

/// The kubelet sends its status before it opens the log, so its errors come with 200.
fn unread_log() -> LogError {
    LogError::Missing("the node cannot read the log of this container".into())
}

fn unread_pod(error: &ReadError) -> LogError {
    if let ReadError::TooLarge(limit) = error {
        return LogError::Missing(phrase!("the pod is too large to mask its log: {limit}"));
    }
    LogError::Unavailable("the pod cannot be read, so its log cannot be masked".into())
}

fn containers(pod: &Value) -> impl Iterator<Item = &str> {
    let lists = ["containers", "initContainers"].map(|list| pod["spec"][list].as_array());
    (lists.into_iter().flatten().flatten()).filter_map(|container| container["name"].as_str())
}

fn default_container(pod: &Value) -> Option<&str> {
    let wanted = &pod["metadata"]["annotations"]["kubectl.kubernetes.io/default-container"];
    containers(pod).find(|name| wanted == name).or(containers(pod).next())
}

pub(crate) fn is_name(name: &str) -> bool {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || c == '-' || c == '.';
    name.starts_with(|c: char| c.is_ascii_alphanumeric()) && name.chars().all(is_allowed)
}

fn message(status: StatusCode, body: &[u8]) -> Phrase {
    let body: Value = serde_json::from_slice(body).unwrap_or_default();
    (body["message"].as_str()).map_or_else(|| phrase!("the API server responds with {status}"), Phrase::verbatim)
}

/// Returns the number of lines as the kubelet counts them.
pub(crate) fn pieces(log: &str) -> usize {
    log.lines().map(|line| line.len() / PIECE_BYTES + 1).sum()
}

/// Leaves out the lines that a limit can have cut, because a cut credential is not recognized.
fn whole_lines(mut log: &str, lacks_start: bool, lacks_end: bool) -> &str {
    if lacks_start {
        log = log.split_once('\n').unwrap_or_default().1;
    }
    if lacks_end {
        log = log.rsplit_once('\n').unwrap_or_default().0;
    }
    log
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cut_line_is_left_out() {
        assert_eq!(whole_lines("rst\nsecond\nla", true, true), "second");
        assert_eq!(whole_lines("first\nlast", false, false), "first\nlast");
    }

    #[test]
    fn annotation_selects_only_existing_container() {
        for (wanted, expected) in [("app", "app"), ("app&follow=true", "proxy")] {
            let pod = serde_json::json!({
                "metadata": {"annotations": {"kubectl.kubernetes.io/default-container": wanted}},
                "spec": {"initContainers": [{"name": "init"}], "containers": [{"name": "proxy"}, {"name": "app"}]},
            });
            assert_eq!(default_container(&pod), Some(expected));
        }
    }

    #[test]
    fn name_cannot_change_the_request() {
        assert!(is_name("web-0.a"));
        for name in ["", "..", "a/b", "a?b", "app&follow=true", "a%2Fb"] {
            assert!(!is_name(name), "{name}");
        }
    }
}
