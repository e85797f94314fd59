//! Containers that cannot be created or started because of their configuration.

mod references;

use opsdeck_api::{Phrase, phrase};

use super::{
    explanation::{Explanation, edit_workload, inspect_pod},
    logs::hidden_file,
    runtime::raise_memory_limit,
};
use crate::{
    facts::{
        PodContext,
        event::{event_evidence, event_message},
        pod::{ContainerView, node_name},
    },
    logs::{built_in, messages::Messages},
    model::{Cause, Symptom, text::between},
};

/// The reason why the kubelet or the container runtime does not start a container.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Deserialize)]
enum StartError {
    MemoryLimit,
    RootUser,
    NamedUser,
    UnknownUser,
    SecurityProfile,
    WorkingDirectory,
    Mount,
    Platform,
    WindowsVersion,
    GpuDriver,
    Command,
    NoCommand,
}

pub(crate) fn check(pod: &PodContext<'_, '_>) -> Option<Symptom> {
    let mut containers = pod.containers();
    containers
        .find_map(|container| check_container(pod, &container))
        .or_else(|| check_events(pod))
}

/// Reports the error of a container that cannot be created or started.
fn check_container(pod: &PodContext<'_, '_>, container: &ContainerView<'_>) -> Option<Symptom> {
    let (message, has_reached_runtime) = start_error(container)?;
    // In recordings of `kubectl describe`, only the event has the message.
    let message = match message {
        "" => event_message(pod.event(&["Failed"])?),
        message => message,
    };
    let evidence = container.status_evidence(message);
    // Older runtimes quote each other's messages.
    let message = message.replace('\\', "");
    let symptom = references::check(pod, &message).or_else(|| {
        let explanation = match Messages::ContainerStarts.class(&message) {
            Some(error) => explain(pod, container, error, &message),
            None if has_reached_runtime => unknown(pod, container),
            // The kubelet often only waits for its own caches.
            None => return None,
        };
        Some(explanation.report(pod))
    })?;
    Some(symptom.evidence([evidence]))
}

/// Returns the message of a container that does not start, and whether the runtime has tried it.
fn start_error<'a>(container: &ContainerView<'a>) -> Option<(&'a str, bool)> {
    match container.waiting_reason() {
        "CreateContainerConfigError" => return Some((container.waiting_message(), false)),
        "CreateContainerError" | "RunContainerError" => return Some((container.waiting_message(), true)),
        _ => {}
    }
    // Between two attempts, only the last one tells the error.
    let ended = container.terminated().filter(|_| !container.is_running())?;
    let is_start_error = matches!(ended.reason.as_deref(), Some("StartError" | "ContainerCannotRun"));
    is_start_error.then(|| (ended.message.as_deref().unwrap_or_default(), true))
}

/// Reports the error of a pod whose containers do not exist yet.
fn check_events(pod: &PodContext<'_, '_>) -> Option<Symptom> {
    let container = pod.containers().find(ContainerView::is_creating)?;
    // The latest event often tells only that the kubelet still waits for a volume.
    let mut events = pod.start_failures(&["FailedMount", "FailedCreatePodSandBox"]);
    events.find_map(|event| {
        let message = event_message(event);
        // The other errors of the table concern programs and folders of the node here.
        let is_out_of_memory = Messages::ContainerStarts.class(message) == Some(StartError::MemoryLimit);
        let symptom = references::check(pod, message)
            .or_else(|| is_out_of_memory.then(|| memory_limit(pod, &container).report(pod)))?;
        Some(symptom.evidence([event_evidence(event)]))
    })
}

fn explain(pod: &PodContext<'_, '_>, container: &ContainerView<'_>, error: StartError, message: &str) -> Explanation {
    let name = &container.status.name;
    let node = node_name(pod.pod).unwrap_or_default();
    let in_spec = |cause, detail: Phrase, fix: &str| Explanation::new(cause, detail, edit_workload(pod, fix));
    match error {
        StartError::MemoryLimit => memory_limit(pod, container),
        StartError::Command => command(pod, container, message),
        StartError::RootUser => in_spec(
            Cause::InvalidSecurityContext,
            phrase!("The container {name} has runAsNonRoot, but would run as root."),
            "Set runAsUser to an ID other than 0, or use an image that does not run as root.",
        ),
        StartError::NamedUser => {
            let user = between(message, "non-numeric user (", ")").map_or("of the image".into(), Phrase::verbatim);
            Explanation::new(
                Cause::InvalidSecurityContext,
                phrase!("The container {name} has runAsNonRoot, and the kubelet cannot check a user name."),
                edit_workload(pod, phrase!("Set runAsUser to the numeric ID of the user {user}.")),
            )
        }
        StartError::UnknownUser => in_spec(
            Cause::InvalidSecurityContext,
            phrase!("The user of the container {name} does not exist in its image."),
            "Set runAsUser to a numeric ID, or add the user to the image.",
        ),
        StartError::SecurityProfile => in_spec(
            Cause::InvalidSecurityContext,
            phrase!("The node {node} cannot apply the seccomp or AppArmor profile of the container {name}."),
            "Install the profile on the nodes, or use the profile type RuntimeDefault.",
        ),
        StartError::WorkingDirectory => in_spec(
            Cause::InvalidSecurityContext,
            phrase!("The container {name} cannot enter its working directory."),
            "Correct workingDir, or set runAsUser to a user who may enter the directory.",
        ),
        StartError::Mount => {
            let path = between(message, " at \"", "\"").map_or_else(Phrase::default, |path| phrase!(" at {path}"));
            in_spec(
                Cause::VolumeMountFailed,
                phrase!("The container {name} cannot mount a volume{path}."),
                "Check that subPath exists in the volume, and that mountPath is a file only if the source is one.",
            )
        }
        StartError::Platform => {
            let labels = pod.index.node(node).and_then(|node| node.metadata.labels.as_ref());
            let architecture = labels.and_then(|labels| labels.get("kubernetes.io/arch"));
            let architecture = architecture.map_or("the processor".into(), Phrase::verbatim);
            Explanation::new(
                Cause::ImagePlatformMismatch,
                phrase!("The program of the container {name} is not built for {architecture} of the node {node}."),
                edit_workload(
                    pod,
                    phrase!("Build the image for {architecture}, or select other nodes with kubernetes.io/arch."),
                ),
            )
        }
        StartError::WindowsVersion => in_spec(
            Cause::ImagePlatformMismatch,
            phrase!(
                "The image of the container {name} is built for another Windows version than the node {node} runs."
            ),
            "Build the image on the version of the node, or select other nodes with node.kubernetes.io/windows-build.",
        ),
        StartError::GpuDriver => Explanation::new(
            Cause::ContainerStartFailed,
            phrase!("The NVIDIA runtime of the node {node} cannot give the container {name} its GPU."),
            inspect_pod(
                pod,
                "Run nvidia-smi on the node. Its driver must be loaded and fit the CUDA version of the image. After \
                 an update of the driver, restart the node.",
            ),
        ),
        StartError::NoCommand => in_spec(
            Cause::CommandNotFound,
            phrase!("The container {name} has no command, and neither has its image."),
            "Set command in the container, or ENTRYPOINT in the image.",
        ),
    }
}

fn memory_limit(pod: &PodContext<'_, '_>, container: &ContainerView<'_>) -> Explanation {
    let limit = container.limit("memory");
    let fix = match limit.and_then(|limit| limit.strip_suffix('m')) {
        Some(number) => edit_workload(
            pod,
            phrase!("Write {number}Mi. The suffix m means thousandths of a byte."),
        ),
        None if limit.is_none() => edit_workload(pod, "Raise the memory limit of the pod."),
        None => raise_memory_limit(pod, container),
    };
    let limit = limit.map_or_else(Phrase::default, |limit| phrase!(" of {limit}"));
    let detail = phrase!("The memory limit{limit} is too low for the container to start.");
    Explanation::new(Cause::OutOfMemory, detail, fix)
}

/// Reads `exec: "serve": executable file not found` and "executable file `serve` not found".
fn command(pod: &PodContext<'_, '_>, view: &ContainerView<'_>, message: &str) -> Explanation {
    const QUOTES: [char; 2] = ['"', '`'];
    let container = &view.status.name;
    let mut texts = ["exec: ", "executable file "].into_iter();
    let command = texts.find_map(|text| message.split_once(text)?.1.strip_prefix(QUOTES)?.split(QUOTES).next());
    let correct = phrase!("Correct command of the container {container}, or use an image that has it.");
    let (detail, fix) = match command {
        None => (
            phrase!("The image lacks the command of the container {container}."),
            correct,
        ),
        Some(command) if message.contains("permission denied") || message.contains("is a directory") => (
            phrase!("The file \"{command}\" is not executable."),
            "Make the file executable in the image, or with defaultMode if it comes from a volume.".into(),
        ),
        Some(command) => {
            if let Some((fact, fix)) = hidden_file(pod, view, command) {
                let detail = phrase!("The container has no command \"{command}\". {fact}");
                return Explanation::new(Cause::CommandNotFound, detail, fix);
            }
            let fix = if command.starts_with('-') {
                phrase!("Move \"{command}\" to args, and keep the program in command.")
            } else if command.contains(' ') {
                phrase!("Write each word of \"{command}\" as an item of its own in command.")
            } else {
                correct
            };
            (phrase!("The image has no command \"{command}\"."), fix)
        }
    };
    Explanation::new(Cause::CommandNotFound, detail, edit_workload(pod, fix))
}

fn unknown(pod: &PodContext<'_, '_>, container: &ContainerView<'_>) -> Explanation {
    let node = node_name(pod.pod).unwrap_or_default();
    Explanation::new(
        Cause::ContainerStartFailed,
        phrase!(
            "The container runtime of the node {node} cannot start the container {}.",
            container.status.name
        ),
        inspect_pod(
            pod,
            built_in::specific_remedy(container.waiting_message()).unwrap_or(
                "If the pod starts on other nodes, check the runtime of this one. Otherwise check the container.",
            ),
        ),
    )
}
