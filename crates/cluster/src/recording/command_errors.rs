//! Tells the errors of kubectl from the output that was asked for.

use super::text::Output;
use opsdeck_diagnosis::is_output;

/// Starts of the lines with which kubectl says that a command has failed.
const COMMAND_ERRORS: [&str; 5] = [
    "Error from server",
    "error: You must be logged in to the server",
    "error: the server doesn't have a resource type",
    "Unable to connect to the server",
    "The connection to the server",
];

/// Returns a warning if kubectl has printed only its own error.
pub(super) fn command_error(output: &Output<'_>, is_only_output: bool) -> Option<String> {
    let (pod, verb) = (output.command.logged_pod(), output.command.verb());
    let is_error = |line: &str| {
        let is_own = match (pod, verb) {
            (Some(_), _) => can_be_about_log(line, pod),
            (None, Some(_)) => true,
            // A pipe has the output without its command.
            (None, None) => is_only_output && can_be_about_log(line, None),
        };
        let is_discovery = line.contains("couldn't get current server API group list");
        !is_output(line) || (is_own && (is_discovery || COMMAND_ERRORS.iter().any(|start| line.starts_with(start))))
    };
    let mut lines = output.lines.iter().filter(|line| !line.trim().is_empty());
    let last = opsdeck_masking::text(lines.clone().next_back()?);
    lines.all(|line| is_error(line)).then(|| match (pod, verb) {
        (Some(pod), _) => format!("the log of {pod} was not read: {last}"),
        (None, Some(_)) => format!("a command has failed: {last}"),
        (None, None) => format!("the log was not read: {last}"),
    })
}

/// Returns whether `kubectl logs` can fail with an error. A container that runs kubectl logs errors
/// about other objects, or about its service account.
fn can_be_about_log(error: &str, pod: Option<&str>) -> bool {
    let name = pod.and_then(|pod| pod.rsplit('/').next());
    let is_about_pods = error.contains("): pods ") && !error.contains("system:serviceaccount:");
    !error.starts_with("Error from server")
        || is_about_pods
        || pod.is_some_and(|pod| error.contains(pod))
        || name.is_some_and(|name| error.contains(&format!("\"{name}\"")))
}
