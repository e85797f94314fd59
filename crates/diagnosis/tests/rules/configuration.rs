use crate::{
    assert_cause, assert_healthy, assert_not_cause, assert_says,
    fixtures::{checkout, crashing, event, running, waiting},
};
use opsdeck_diagnosis::{Cause, Severity};

/// Checks the cause and a part of the detail for a container that waits.
#[track_caller]
fn assert_waiting(reason: &str, message: &str, cause: Cause, detail: &str) {
    let finding = assert_cause(&checkout("{name: app}", &waiting(reason, message)), "checkout", cause);
    assert_eq!(finding.severity, Severity::Critical);
    assert!(finding.detail.contains(detail), "{}", finding.detail);
}

#[test]
fn missing_config_map_is_named() {
    let reason = "CreateContainerConfigError";
    assert_waiting(
        reason,
        "configmap \"settings\" not found",
        Cause::ConfigMapMissing,
        "ConfigMap settings",
    );
    // Kubernetes 1.11 and older.
    assert_waiting(
        reason,
        "configmaps \"settings\" not found",
        Cause::ConfigMapMissing,
        "ConfigMap settings",
    );
}

#[test]
fn missing_secret_of_volume_is_named() {
    let pod = checkout("{name: app}", &waiting("ContainerCreating", ""));
    let text = "MountVolume.SetUp failed for volume \"secret-tls\" : secret \"checkout-tls\" not found";
    let reason = event("FailedMount", "11:57:00", text);
    let text = "Unable to attach or mount volumes: unmounted volumes=[secret-tls], unattached volumes=[secret-tls]: \
                timed out waiting for the condition";
    let finding = assert_cause(
        &(pod + &reason + &event("FailedMount", "11:59:00", text)),
        "checkout",
        Cause::SecretMissing,
    );
    assert!(finding.detail.contains("Secret checkout-tls"), "{}", finding.detail);
}

#[test]
fn missing_key_is_named() {
    let text = "couldn't find key DATABASE_URL in ConfigMap shop/settings";
    let detail = "The ConfigMap shop/settings has no key DATABASE_URL.";
    assert_waiting("CreateContainerConfigError", text, Cause::ConfigKeyMissing, detail);

    let text =
        "MountVolume.SetUp failed for volume \"config\" : configmap references non-existent config key: app.yaml";
    let pod = checkout("{name: app}", &waiting("ContainerCreating", ""));
    let finding = assert_cause(
        &(pod + &event("FailedMount", "11:59:00", text)),
        "checkout",
        Cause::ConfigKeyMissing,
    );
    assert!(finding.detail.contains("app.yaml"), "{}", finding.detail);
}

#[test]
fn root_image_violates_security_context() {
    let errors = [
        "container has runAsNonRoot and image will run as root (pod: \"checkout_shop(a)\", container: app)",
        "container has runAsNonRoot and image has non-numeric user (node), cannot verify user is non-root",
        "container's runAsUser breaks non-root policy (pod: \"checkout_shop(a)\", container: app)",
    ];
    for error in errors {
        assert_waiting("CreateContainerConfigError", error, Cause::InvalidSecurityContext, "");
    }
}

#[test]
fn missing_seccomp_profile_is_security_context() {
    let error = "failed to generate security options for container \"app\": failed to generate seccomp security options \
                 for container: cannot load seccomp profile \"/var/lib/kubelet/seccomp/a.json\": open \
                 /var/lib/kubelet/seccomp/a.json: no such file or directory";
    assert_waiting("CreateContainerError", error, Cause::InvalidSecurityContext, "");
}

#[test]
fn missing_command_is_named() {
    let containerd = "failed to create containerd task: failed to create shim task: OCI runtime create failed: runc create \
                      failed: unable to start container process: exec: \"npm start\": executable file not found in $PATH: unknown";
    assert_waiting(
        "RunContainerError",
        containerd,
        Cause::CommandNotFound,
        "no command \"npm start\"",
    );
    let crio = "container create failed: executable file `serve` not found in $PATH: No such file or directory";
    assert_waiting(
        "CreateContainerError",
        crio,
        Cause::CommandNotFound,
        "no command \"serve\"",
    );
    let message = format!("reason: StartError, exitCode: 128, message: '{containerd}'");
    assert_cause(
        &checkout("{name: app}", &crashing(&message)),
        "checkout",
        Cause::CommandNotFound,
    );
}

#[test]
fn wrong_sub_path_is_volume_problem() {
    let error = "failed to create containerd task: failed to create shim task: OCI runtime create failed: runc create failed: \
                 unable to start container process: error during container init: error mounting \
                 \"/var/lib/kubelet/pods/a/volume-subpaths/config/app/0\" to rootfs at \"/etc/app.yaml\": not a directory: unknown";
    assert_waiting("RunContainerError", error, Cause::VolumeMountFailed, "");
}

#[test]
fn tiny_memory_limit_is_out_of_memory() {
    let pod = checkout("{name: app}", &waiting("ContainerCreating", ""));
    let text = "Failed to create pod sandbox: rpc error: code = Unknown desc = failed to create containerd task: failed to \
                create shim task: OCI runtime create failed: runc create failed: unable to start container process: \
                container init was OOM-killed (memory limit too low?): unknown";
    assert_cause(
        &(pod + &event("FailedCreatePodSandBox", "11:59:00", text)),
        "checkout",
        Cause::OutOfMemory,
    );
}

#[test]
fn unreadable_config_map_is_not_missing() {
    for error in [
        "failed to sync configmap cache: timed out waiting for the condition",
        "configmaps \"settings\" is forbidden",
    ] {
        assert_not_cause(
            &checkout("{name: app}", &waiting("CreateContainerConfigError", error)),
            Cause::ConfigMapMissing,
        );
    }
}

#[test]
fn old_mount_error_is_healthy() {
    let text = "MountVolume.SetUp failed for volume \"config\" : configmap \"settings\" not found";
    let events = event("FailedMount", "11:58:00", text) + &event("Pulling", "11:59:00", "Pulling image \"checkout:4\"");
    assert_not_cause(
        &(checkout("{name: app}", &waiting("ContainerCreating", "")) + &events),
        Cause::ConfigMapMissing,
    );
    assert_healthy(&(checkout("{name: app}", &running("11:58:30", true)) + &events));
}

#[test]
fn event_replaces_missing_message() {
    let pod = checkout("{name: app}", &waiting("CreateContainerConfigError", ""));
    let failure = event("Failed", "11:59:00", "Error: configmap \"settings\" not found");
    assert_cause(&(pod + &failure), "checkout", Cause::ConfigMapMissing);
}

/// The Deployment, whose container needs the key `password` of the missing Secret `database`.
fn needs_secret() -> String {
    let container = "{name: app, env: [{name: PASSWORD, valueFrom: {secretKeyRef: {name: database, key: password}}}]}";
    checkout(
        container,
        &waiting("CreateContainerConfigError", "secret \"database\" not found"),
    )
}

#[test]
fn command_creates_secret_with_its_keys() {
    let finding = assert_cause(&needs_secret(), "checkout", Cause::SecretMissing);
    assert_says(
        &finding,
        &["kubectl -n shop create secret generic database --from-file=password"],
    );
}

#[test]
fn existing_secrets_improve_the_fix() {
    for (metadata, text) in [
        ("name: databse, namespace: shop", "Use databse in the workload"),
        ("name: database, namespace: shop", "It exists now"),
        ("name: databse, namespace: other", "does not exist. No pod is ready"),
    ] {
        let yaml = format!("{}\n---\nkind: Secret\nmetadata: {{{metadata}}}\n", needs_secret());
        assert_says(&assert_cause(&yaml, "checkout", Cause::SecretMissing), &[text]);
    }
}

#[test]
fn missing_key_of_volume_names_its_object() {
    let volumes = "nodeName: one, volumes: [{name: config, configMap: {name: settings}}],";
    let pod = checkout("{name: app}", &waiting("ContainerCreating", ""))
        .replace("nodeName: one,", volumes)
        .replace("phase: Running", "phase: Pending");
    let text =
        "MountVolume.SetUp failed for volume \"config\" : configmap references non-existent config key: app.yaml";
    let finding = assert_cause(
        &(pod + &event("FailedMount", "11:59:00", text)),
        "checkout",
        Cause::ConfigKeyMissing,
    );
    assert_says(
        &finding,
        &["Add the key app.yaml", "kubectl edit -n shop configmap/settings"],
    );
}

#[test]
fn start_errors_have_their_own_fix() {
    let container = "{name: app, resources: {limits: {memory: 512m}}}";
    for (message, cause, text) in [
        (
            "container init was OOM-killed (memory limit too low?)",
            Cause::OutOfMemory,
            "Write 512Mi",
        ),
        (
            "image has non-numeric user (node), cannot verify",
            Cause::InvalidSecurityContext,
            "the user node",
        ),
        (
            "exec: \"--port=80\": executable file not found in $PATH",
            Cause::CommandNotFound,
            "to args",
        ),
        (
            "exec: \"npm start\": executable file not found in $PATH",
            Cause::CommandNotFound,
            "each word",
        ),
        (
            "exec: \"/run.sh\": permission denied",
            Cause::CommandNotFound,
            "defaultMode",
        ),
        (
            "exec /app: exec format error",
            Cause::ImagePlatformMismatch,
            "kubernetes.io/arch",
        ),
        (
            "failed to create shim task: ttrpc: closed",
            Cause::ContainerStartFailed,
            "runtime of the node one",
        ),
    ] {
        let finding = assert_cause(
            &checkout(container, &waiting("RunContainerError", message)),
            "checkout",
            cause,
        );
        assert_says(&finding, &[text]);
        assert_eq!(finding.evidence[0].text, message);
    }
}

#[test]
fn errors_of_special_nodes_are_explained() {
    for (message, cause, advice) in [
        (
            "hcs::CreateComputeSystem app: The container operating system does not match the host operating system.",
            Cause::ImagePlatformMismatch,
            "windows-build",
        ),
        (
            "error running hook: nvidia-container-cli: initialization error: nvml error: driver not loaded",
            Cause::ContainerStartFailed,
            "nvidia-smi",
        ),
    ] {
        let finding = assert_cause(
            &checkout("{name: app}", &waiting("RunContainerError", message)),
            "checkout",
            cause,
        );
        assert_says(&finding, &[advice]);
    }
}
