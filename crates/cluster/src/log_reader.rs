//! Reads the log of one container on request.

use crate::{
    ClusterAccess, ClusterConfigError,
    logs::{read_pod, request_log},
};
use http::StatusCode;
use kube::Client;
use opsdeck_macros::OpaqueDebug;
use opsdeck_masking::Credentials;
use serde_json::Value;
use std::time::Duration;
use tokio::time::timeout;

const MAX_BYTES: usize = 1 << 20;
const READ_TIMEOUT: Duration = Duration::from_secs(10);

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
        let response = request_log(&self.client, namespace, pod, &query);
        let (status, body) = (timeout(READ_TIMEOUT, response).await.ok().flatten())
            .ok_or_else(|| LogError::Unavailable("the API server or the node of the pod does not respond".into()))?;
        match status {
            StatusCode::BAD_REQUEST | StatusCode::NOT_FOUND => Err(LogError::Missing(message(status, &body))),
            StatusCode::FORBIDDEN => Err(LogError::Unavailable(
                "Opsdeck may not read logs. `opsdeck rbac` prints the permissions that it needs".into(),
            )),
            _ if status.is_success() => {
                let unread = || LogError::Unavailable("the pod cannot be read, so its log cannot be masked".into());
                let object = object.as_ref().ok_or_else(unread)?;
                Ok(RawLog {
                    container: container.map(str::to_owned),
                    containers: containers(object).map(str::to_owned).collect(),
                    credentials: Credentials::of([object]),
                    ..whole_lines(&body)
                })
            }
            _ => Err(LogError::Unavailable(message(status, &body))),
        }
    }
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
