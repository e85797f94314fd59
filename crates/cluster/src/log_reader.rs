//! Reads the log of one container, or one object, on request.

use crate::{
    ClusterAccess, ClusterConfigError,
    logs::{read_pod, request_log},
    signals::get_json,
};
use http::StatusCode;
use hyper::body::Bytes;
use jiff::Timestamp;
use kube::Client;
use opsdeck_diagnosis::{ContainerRef, split_time};
use opsdeck_macros::OpaqueDebug;
use opsdeck_masking::Credentials;
use serde_json::Value;
use std::time::Duration;
use tokio::time::timeout;

const MAX_BYTES: usize = 1 << 20;
const READ_TIMEOUT: Duration = Duration::from_secs(10);
pub const MAX_TIMED_LINES: usize = 5000;
/// The kubelet of a broken node does not respond, and the logs of the other pods wait for it.
const TIMED_READ_TIMEOUT: Duration = Duration::from_secs(5);
/// The reads of one log, each with fewer lines.
const MAX_TIMED_READS: usize = 3;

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
    pub text: String,
    /// The newest lines are missing, because the lines before them have used up the size limit.
    pub is_cut: bool,
    /// The credentials of the pod, which its log can repeat.
    pub credentials: Credentials,
}

/// A part of a log with the time in front of each line, unmasked.
#[derive(Debug, Default)]
pub struct TimedLog {
    pub text: String,
    /// A limit has left out earlier lines.
    pub lacks_start: bool,
    /// A limit has left out later lines.
    pub lacks_end: bool,
    /// The credentials of the pod, which its log can repeat.
    pub credentials: Credentials,
}

#[derive(Debug, thiserror::Error)]
pub enum LogError {
    /// The pod, the container or the run does not exist, or has not started.
    #[error("{0}")]
    Missing(String),
    #[error("{0}")]
    Unavailable(String),
}

impl LogReader {
    pub async fn connect(access: &ClusterAccess) -> Result<Self, ClusterConfigError> {
        let client = access.config().await?.client().await?;
        Ok(Self { client })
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
        let container = container.or_else(|| default_container(object.as_ref()?));
        let selection = container.map(|name| format!("&container={name}")).unwrap_or_default();
        let query = format!("previous={previous}&tailLines={lines}&limitBytes={MAX_BYTES}{selection}");
        let body = self.request(namespace, pod, &query).await?;
        let object = object.as_ref().ok_or_else(unread_pod)?;
        Ok(RawLog {
            container: container.map(str::to_owned),
            containers: containers(object).map(str::to_owned).collect(),
            credentials: Credentials::of([object]),
            ..whole_lines(&body)
        })
    }

    /// Reads the end of a log. If that begins after `period`, reads from the start of the period.
    pub async fn read_timed(
        &self,
        container: &ContainerRef,
        previous: bool,
        period: Option<(Timestamp, Timestamp)>,
    ) -> Result<TimedLog, LogError> {
        let (namespace, pod) = (container.namespace.as_str(), container.pod.as_str());
        if ![namespace, pod, &container.container].into_iter().all(is_name) {
            return Err(LogError::Missing("the name of the pod or container is invalid".into()));
        }
        let reads = async {
            tokio::join!(
                read_pod(&self.client, namespace, pod),
                self.read_part(container, previous, period)
            )
        };
        let (object, log) = timeout(TIMED_READ_TIMEOUT, reads).await.map_err(|_| no_response())?;
        let mut log = log?;
        log.credentials = Credentials::of([&object.ok_or_else(unread_pod)?]);
        Ok(log)
    }

    async fn read_part(
        &self,
        container: &ContainerRef,
        previous: bool,
        period: Option<(Timestamp, Timestamp)>,
    ) -> Result<TimedLog, LogError> {
        let (mut log, mut lines) = (TimedLog::default(), MAX_TIMED_LINES);
        for _ in 0..MAX_TIMED_READS {
            let end = self
                .read_range(container, previous, format!("tailLines={lines}"))
                .await?;
            let count = end.text.lines().count();
            log.lacks_start |= count >= lines || end.is_cut;
            (log.text, log.lacks_end) = (end.text, end.is_cut);
            if !log.lacks_end {
                break;
            }
            // The size limit cuts the newest lines, which matter most.
            lines = (count * 3 / 4).max(1);
        }
        let start = log.text.lines().next().and_then(|line| split_time(line).0);
        let Some((since, until)) = period.filter(|(_, until)| log.lacks_start && start > Some(*until)) else {
            return Ok(log);
        };
        let range = format!("sinceTime={}", since.strftime("%Y-%m-%dT%H:%M:%SZ"));
        let part = self.read_range(container, previous, range).await?;
        let is_in_period = |line: &&str| split_time(line).0 <= Some(until);
        let within: Vec<&str> = part.text.lines().take_while(is_in_period).collect();
        let has_reached_end = !part.is_cut || within.len() < part.text.lines().count();
        Ok(TimedLog {
            text: within[..within.len().min(MAX_TIMED_LINES)].join("\n"),
            lacks_end: !has_reached_end || within.len() > MAX_TIMED_LINES,
            ..TimedLog::default()
        })
    }

    async fn read_range(&self, of: &ContainerRef, previous: bool, range: String) -> Result<RawLog, LogError> {
        let container = &of.container;
        let query = format!("previous={previous}&{range}&limitBytes={MAX_BYTES}&timestamps=true&container={container}");
        Ok(whole_lines(&self.request(&of.namespace, &of.pod, &query).await?))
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

    /// Reads a whole object from the list at `path`. Returns None if that fails.
    pub async fn read_object(&self, path: &str, name: &str) -> Option<Value> {
        if !is_name(name) {
            return None;
        }
        let object: Value = get_json(&self.client, &format!("{path}/{name}"), TIMED_READ_TIMEOUT).await?;
        (object["metadata"]["name"] == name).then_some(object)
    }
}

fn no_response() -> LogError {
    LogError::Unavailable("the API server or the node of the pod does not respond".into())
}

fn unread_pod() -> LogError {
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

fn is_name(name: &str) -> bool {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || c == '-' || c == '.';
    name.starts_with(|c: char| c.is_ascii_alphanumeric()) && name.chars().all(is_allowed)
}

fn message(status: StatusCode, body: &[u8]) -> String {
    let body: Value = serde_json::from_slice(body).unwrap_or_default();
    (body["message"].as_str()).map_or_else(|| format!("the API server responds with {status}"), str::to_owned)
}

/// Leaves out a line that the size limit has cut, because a cut credential is not recognized.
fn whole_lines(log: &[u8]) -> RawLog {
    let is_cut = log.len() >= MAX_BYTES;
    let end = match is_cut {
        true => log.iter().rposition(|byte| *byte == b'\n').unwrap_or(0),
        false => log.len(),
    };
    RawLog {
        text: String::from_utf8_lossy(&log[..end]).into_owned(),
        is_cut,
        ..RawLog::default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cut_line_is_left_out() {
        let log = whole_lines(format!("first\n{}", "x".repeat(MAX_BYTES)).as_bytes());
        assert_eq!((log.text.as_str(), log.is_cut), ("first", true));
        assert_eq!(whole_lines(b"first\nlast").text, "first\nlast");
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
