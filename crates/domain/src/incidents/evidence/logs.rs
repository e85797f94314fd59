//! Selects the logs that a caller may read for an incident, and masks them.

use crate::{
    formats::text::{printable, shorten},
    masking::{Credentials, Unmasked},
};
use opsdeck_api::{Phrase, diagnosis::IncidentDiagnosis, log::PodLog, phrase, stored_log::IncidentLog};
use opsdeck_diagnosis::decode_log_fields;

pub const DEFAULT_LINES: usize = 50;
pub const MAX_LINES: usize = 200;
const MAX_BYTES: usize = 16 * 1024;
const MAX_LINE_CHARS: usize = 400;

/// The choices of a caller. The default is the log that the diagnosis has quoted.
#[derive(Clone, Copy, Debug, Default)]
pub struct LogChoice<'a> {
    pub pod: Option<&'a str>,
    pub container: Option<&'a str>,
    pub previous: Option<bool>,
}

/// Returns the selected log without lines, or the reason why there is none.
///
/// Only pods in the namespace of the incident count, because everybody who can write custom
/// resources there can write the report.
pub fn select(
    report: &IncidentDiagnosis,
    namespace: &str,
    is_open: bool,
    choice: LogChoice<'_>,
) -> Result<PodLog, Phrase> {
    let stored = report.logs().filter(|log| log.namespace == namespace);
    let own = report.pods.iter().filter(|pod| pod.namespace == namespace);
    let mut pods: Vec<_> = own.map(|pod| pod.name.as_str()).collect();
    let current = pods.clone();
    for log in stored.clone().collect::<Vec<_>>().into_iter().rev() {
        pods.retain(|pod| *pod != log.pod);
        pods.insert(0, &log.pod);
    }
    // During an outage, the pod that fails now comes before the one that it has replaced.
    pods.sort_by_key(|pod| is_open && !current.contains(pod));
    let first = pods.first().ok_or("the incident has no pods in its namespace")?;
    let pod = choice.pod.unwrap_or(first);
    if !pods.contains(&pod) {
        return Err(phrase!(
            "the pod is none of this incident. Choose one of: {}",
            pods.join(", ")
        ));
    }
    let quoted = stored.min_by_key(|log| log.pod != pod);
    let container = choice.container.or(quoted.map(|log| log.container.as_str()));
    let is_quoted_previous =
        quoted.is_some_and(|log| log.previous && log.pod == pod && Some(&*log.container) == container);
    Ok(PodLog {
        pod: pod.to_owned(),
        container: container.map(str::to_owned),
        previous: choice.previous.unwrap_or(is_quoted_previous),
        ..PodLog::default()
    })
}

/// Returns the lines that the report keeps of the selected log.
pub fn stored(report: &IncidentDiagnosis, selected: &PodLog) -> Option<String> {
    let is_selected = |log: &&IncidentLog| {
        (&log.pod, Some(&log.container), log.previous)
            == (&selected.pod, selected.container.as_ref(), selected.previous)
    };
    // A stack trace in a JSON field would be cut with its line.
    let readable = |line: &String| match line.len() {
        0..=MAX_LINE_CHARS => line.clone(),
        _ => decode_log_fields(line).into_owned(),
    };
    let parts = report.logs().filter(is_selected);
    let parts = parts.map(|log| log.lines.iter().map(readable).collect::<Vec<_>>().join("\n"));
    parts.reduce(|earlier, later| format!("{earlier}\n…\n{later}"))
}

/// Masks a log, and returns its last lines that contain `filter` in any case and fit the limits.
pub fn masked_end(log: &Unmasked, filter: &str, max_lines: usize, credentials: &Credentials) -> Vec<String> {
    // Masked first, because a private key has several lines, and a filter could guess a password.
    let masked = log.mask_decoded(credentials, |line| ((), printable(line).into_owned()));
    let filter = filter.to_lowercase();
    let matching = masked
        .iter()
        .rev()
        .map(|((), line)| line)
        .filter(|line| line.to_lowercase().contains(&filter));
    let mut lines = first_lines(matching, max_lines.min(MAX_LINES), MAX_BYTES);
    lines.reverse();
    lines
}

/// Cuts long lines, and returns the first lines that fit into both limits.
fn first_lines(lines: impl Iterator<Item: AsRef<str>>, max_lines: usize, max_bytes: usize) -> Vec<String> {
    let mut bytes = 0;
    let lines = lines.take(max_lines).map(|line| shorten(line.as_ref(), MAX_LINE_CHARS));
    let fitting = lines.take_while(|line| {
        bytes += line.len();
        bytes <= max_bytes
    });
    fitting.collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn report() -> IncidentDiagnosis {
        let pod = |namespace, name| {
            json!({
                "namespace": namespace, "name": name, "ready": false, "status": "", "restarts": 1,
            })
        };
        let log = json!({
            "namespace": "shop", "pod": "b", "container": "app", "previous": true, "lines": ["crash"], "totalLines": 1,
        });
        let pods = [pod("shop", "a"), pod("shop", "b"), pod("bank", "vault")];
        serde_json::from_value(json!({"pods": pods, "log": log})).unwrap()
    }

    fn select_pod(pod: Option<&str>) -> Result<PodLog, Phrase> {
        select(
            &report(),
            "shop",
            true,
            LogChoice {
                pod,
                ..LogChoice::default()
            },
        )
    }

    #[test]
    fn default_is_the_quoted_log() {
        let quoted = select_pod(None).unwrap();
        assert_eq!((&*quoted.pod, quoted.previous), ("b", true));
        assert_eq!(stored(&report(), &quoted).as_deref(), Some("crash"));
        let other = select_pod(Some("a")).unwrap();
        assert_eq!((other.container.as_deref(), other.previous), (Some("app"), false));
        assert_eq!(stored(&report(), &other), None);
    }

    #[test]
    fn open_incident_prefers_a_present_pod() {
        let mut report = report();
        report.pods.retain(|pod| pod.name != "b");
        let default = |is_open| select(&report, "shop", is_open, LogChoice::default()).unwrap().pod;
        assert_eq!([default(true), default(false)], ["a", "b"]);
    }

    #[test]
    fn foreign_pod_is_refused() {
        for pod in ["vault", "c", "../a"] {
            assert!(select_pod(Some(pod)).unwrap_err().ends_with("one of: b, a"), "{pod}");
        }
    }

    #[test]
    fn private_key_is_masked_before_cut() {
        let log = "-----BEGIN PRIVATE KEY-----\nfirst\nsecond\n-----END PRIVATE KEY-----\n\x1b[31mpassword=hunter2";
        assert_eq!(
            masked_end(&log.into(), "", 3, &Credentials::default()),
            ["***", "password=***"]
        );
    }

    #[test]
    fn long_log_keeps_its_end() {
        let log: Vec<_> = (0..300)
            .map(|number| format!("{number} {}", "x ".repeat(500)))
            .collect();
        let lines = masked_end(&log.join("\n").as_str().into(), "", usize::MAX, &Credentials::default());
        assert!(lines.concat().len() <= MAX_BYTES && lines.last().unwrap().starts_with("299 "));
        assert_eq!(
            masked_end(
                &"x\n".repeat(300).as_str().into(),
                "",
                usize::MAX,
                &Credentials::default()
            )
            .len(),
            MAX_LINES
        );
    }
}
