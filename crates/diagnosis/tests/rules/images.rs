use crate::{
    assert_cause, assert_healthy, assert_says, findings,
    fixtures::{checkout, event, running, waiting},
};
use opsdeck_diagnosis::{Cause, Severity};

/// The Deployment shop/checkout, whose container waits.
pub(crate) fn deployment(reason: &str, message: &str) -> String {
    checkout(CONTAINER, &waiting(reason, message))
}

const CONTAINER: &str = "{name: app, image: 'registry.example/checkout:4.12'}";

#[test]
fn missing_image_is_reported() {
    let yaml = deployment("ErrImagePull", "registry.example/checkout:4.12: not found");
    let finding = assert_cause(&yaml, "checkout", Cause::ImageNotFound);
    assert_eq!(finding.severity, Severity::Critical);
    assert!(
        finding.detail.contains("registry.example/checkout:4.12"),
        "{}",
        finding.detail
    );
}

#[test]
fn image_that_is_being_pulled_is_healthy() {
    let pod = deployment("ContainerCreating", "");
    assert_healthy(&pod.replace("11:00:00", "11:59:30").replace("11:30:00", "11:59:30"));
}

#[test]
fn messages_of_container_runtimes_are_understood() {
    for (message, cause) in [
        (
            "rpc error: code = NotFound desc = failed to pull and unpack image \"registry.example/checkout:4.12\": \
             no match for platform in manifest: not found",
            Cause::ImagePlatformMismatch,
        ),
        (
            "rpc error: code = Unknown desc = reading manifest 4.12 in registry.example/checkout: manifest unknown",
            Cause::ImageNotFound,
        ),
        (
            "rpc error: code = Unknown desc = reading manifest 4.12 in registry.example/checkout: unauthorized: \
             access to the requested resource is not authorized",
            Cause::ImagePullUnauthorized,
        ),
        (
            "rpc error: code = Unknown desc = Requesting bearer token: invalid status code from registry 403 (Forbidden)",
            Cause::ImagePullUnauthorized,
        ),
        (
            "failed to resolve reference \"registry.example/checkout:4.12\": pull access denied, repository does not \
             exist or may require authorization: authorization failed: no basic auth credentials",
            Cause::ImagePullUnauthorized,
        ),
        (
            "failed to authorize: failed to fetch anonymous token: Get \"https://registry.example/token\": dial tcp: \
             lookup registry.example on 10.0.0.2:53: no such host",
            Cause::RegistryUnreachable,
        ),
        (
            "rpc error: code = Unknown desc = reading manifest 4.12 in registry.example/checkout: toomanyrequests: \
             You have reached your pull rate limit.",
            Cause::ImagePullRateLimited,
        ),
        (
            "failed to extract layer sha256:401403: write /var/lib/containerd/x: no space left on device",
            Cause::DiskFull,
        ),
    ] {
        assert_cause(&deployment("ErrImagePull", message), "checkout", cause);
    }
}

#[test]
fn digits_in_image_are_no_status() {
    let message = "manifest for registry.example/checkout:1.401 not found: manifest unknown";
    assert_cause(&deployment("ErrImagePull", message), "checkout", Cause::ImageNotFound);
}

#[test]
fn invalid_image_name_is_reported() {
    let message = "Failed to apply default image tag \"Checkout:\": couldn't parse image reference \"Checkout:\"";
    assert_cause(
        &deployment("InvalidImageName", message),
        "checkout",
        Cause::InvalidImageName,
    );
}

#[test]
fn event_explains_back_off() {
    let back_off = deployment(
        "ImagePullBackOff",
        "Back-off pulling image \"registry.example/checkout:4.12\"",
    );
    let unknown = assert_cause(&back_off, "checkout", Cause::ImagePullFailed);
    assert!(unknown.confidence < 0.9);

    let failure = event(
        "Failed",
        "11:59:00",
        "Failed to pull image \"registry.example/checkout:4.12\": failed to do request: Head \
         \"https://registry.example/v2/checkout/manifests/4.12\": dial tcp 10.0.0.9:443: i/o timeout",
    );
    // Another container of the pod has another problem.
    let other = event(
        "Failed",
        "11:59:30",
        "Failed to pull image \"proxy:2\": proxy:2: not found",
    );
    assert_cause(&(back_off + &failure + &other), "checkout", Cause::RegistryUnreachable);
}

#[test]
fn missing_pull_secret_is_named() {
    let message = "unexpected status from HEAD request to https://registry.example/v2/checkout: 401 Unauthorized";
    let secret = event(
        "FailedToRetrieveImagePullSecret",
        "11:59:00",
        "Unable to retrieve some image pull secrets (registry-login); attempting to pull the image may not succeed.",
    );
    let yaml = deployment("ErrImagePull", message) + &secret;
    let finding = assert_cause(&yaml, "checkout", Cause::ImagePullUnauthorized);
    assert!(
        finding.detail.contains("pull secret registry-login does not exist"),
        "{}",
        finding.detail
    );
}

#[test]
fn past_pull_failure_is_healthy() {
    let running = checkout(CONTAINER, &running("11:58:00", true));
    let failure = event(
        "Failed",
        "11:57:00",
        "Failed to pull image \"registry.example/checkout:4.12\": not found",
    );
    assert!(findings(&(running + &failure)).is_empty());
}

/// The Deployment with another image, which its node fails to pull.
fn pulling(image: &str, message: &str) -> String {
    checkout(
        &format!("{{name: app, image: '{image}'}}"),
        &waiting("ErrImagePull", message),
    )
}

fn with_pull_secret(yaml: &str) -> String {
    yaml.replace("nodeName: one,", "nodeName: one, imagePullSecrets: [{name: login}],")
}

#[test]
fn pull_errors_have_their_own_fix() {
    for (message, cause, text) in [
        (
            "unexpected media type text/html for sha256:04a7: not found",
            Cause::ImagePullFailed,
            "proxy and the mirrors",
        ),
        ("pull QPS exceeded", Cause::ImagePullRateLimited, "registryPullQPS"),
        (
            "429 Too Many Requests",
            Cause::ImagePullRateLimited,
            "Log in to registry.example",
        ),
        (
            "Source image rejected: A signature was required",
            Cause::ImageSignatureRejected,
            "Sign the image",
        ),
        (
            "tls: failed to verify certificate: x509: unknown authority",
            Cause::RegistryUnreachable,
            "add its CA",
        ),
        (
            "http: server gave HTTP response to HTTPS client",
            Cause::RegistryUnreachable,
            "Allow HTTP",
        ),
        (
            "dial tcp: lookup registry.example: no such host",
            Cause::RegistryUnreachable,
            "spelling",
        ),
        (
            "unexpected status: 503 Service Unavailable",
            Cause::RegistryUnreachable,
            "server error",
        ),
        (
            "Pulling Schema 1 images have been deprecated and disabled",
            Cause::ImagePullFailed,
            "newer image",
        ),
        (
            "failed to get reader from content store: content digest sha256:1a: not found",
            Cause::ImagePullFailed,
            "crictl rmi",
        ),
        (
            "unknown: Tag 4.12 was deleted or has expired",
            Cause::ImageNotFound,
            "push",
        ),
        (
            "[rpc error: code = NotFound desc = registry.example/checkout:4.12: not found, failed to fetch anonymous \
             token: 401 Unauthorized]",
            Cause::ImageNotFound,
            "push",
        ),
    ] {
        let finding = assert_cause(&deployment("ErrImagePull", message), "checkout", cause);
        assert_says(&finding, &[text]);
    }
}

#[test]
fn unknown_pull_error_is_quoted() {
    for message in [
        "failed to pull \"registry.example/unauthorized:4.12\": unexpected EOF",
        "failed to register layer: open x: permission denied: unknown",
        "exec: \"credential-helper\": executable file not found in $PATH",
    ] {
        let finding = assert_cause(&deployment("ErrImagePull", message), "checkout", Cause::ImagePullFailed);
        assert_eq!(finding.evidence[0].text, message);
    }
}

#[test]
fn short_name_gets_its_registry() {
    for message in [
        "short name mode is enforcing, but image name redis:7 returns ambiguous list",
        "short-name \"redis:7\" did not resolve to an alias",
    ] {
        let finding = assert_cause(&pulling("redis:7", message), "checkout", Cause::InvalidImageName);
        assert_says(&finding, &["docker.io/library/redis:7"]);
    }
}

#[test]
fn platform_of_node_is_named() {
    let node = crate::scheduling::node("one", "kubernetes.io/os: linux, kubernetes.io/arch: arm64", "");
    let yaml = deployment("ErrImagePull", "no match for platform in manifest: not found") + &node;
    let finding = assert_cause(&yaml, "checkout", Cause::ImagePlatformMismatch);
    assert_says(&finding, &["Build the image for linux/arm64"]);
}

#[test]
fn wrong_login_differs_from_missing_image() {
    let login = pulling(
        "nginx:1.27",
        "failed to authorize: failed to fetch oauth token: 401 Unauthorized",
    );
    let finding = assert_cause(&with_pull_secret(&login), "checkout", Cause::ImagePullUnauthorized);
    assert_says(&finding, &["credentials for docker.io in the pull secret login"]);

    let denied = "pull access denied, repository does not exist or may require authorization";
    assert_cause(
        &with_pull_secret(&pulling("ngnix", denied)),
        "checkout",
        Cause::ImageNotFound,
    );
    let private = pulling("shop/checkout", denied);
    assert_cause(&private, "checkout", Cause::ImageNotFound);
    assert_cause(&with_pull_secret(&private), "checkout", Cause::ImagePullUnauthorized);
}

#[test]
fn cloud_registries_need_node_permissions() {
    for (registry, text) in [
        ("1.dkr.ecr.eu-west-1.amazonaws.com", "IAM role"),
        ("shop.azurecr.io", "AcrPull"),
        ("europe-docker.pkg.dev", "Artifact Registry Reader"),
        ("ghcr.io", "pull secret for ghcr.io"),
    ] {
        let yaml = pulling(
            &format!("{registry}/checkout"),
            "failed to fetch anonymous token: 403 Forbidden",
        );
        assert_says(&assert_cause(&yaml, "checkout", Cause::ImagePullUnauthorized), &[text]);
    }
}

#[test]
fn list_of_secrets_shows_missing_login() {
    let pod = with_pull_secret(&deployment("ErrImagePull", "401 Unauthorized"));
    let secret = |name: &str| format!("{pod}\n---\nkind: Secret\nmetadata: {{name: {name}, namespace: shop}}\n");
    let missing = assert_cause(&secret("other"), "checkout", Cause::ImagePullUnauthorized);
    assert_says(&missing, &["create secret docker-registry login"]);
    let present = assert_cause(&secret("login"), "checkout", Cause::ImagePullUnauthorized);
    assert_says(&present, &["login gives no access"]);
}

#[test]
fn other_replica_explains_back_off() {
    let failed = deployment("ErrImagePull", "manifest unknown").replace("x2x7p", "z9z9z");
    let (_, replica) = failed.split_once("\n---").unwrap();
    let back_off = deployment(
        "ImagePullBackOff",
        "Back-off pulling image \"registry.example/checkout:4.12\"",
    );
    assert_cause(&format!("{back_off}\n---{replica}"), "checkout", Cause::ImageNotFound);
}

#[test]
fn image_on_another_node_was_withdrawn() {
    let other = checkout(CONTAINER, &running("11:00:00", true));
    let other = other
        .split_once("---")
        .unwrap()
        .1
        .replace("x2x7p", "b5k9q")
        .replace("nodeName: one", "nodeName: two");
    let yaml = format!("{}---{other}", deployment("ErrImagePull", "manifest unknown"));
    let finding = assert_cause(&yaml, "checkout", Cause::ImageNotFound);
    assert_says(
        &finding,
        &["removed from the registry", "keep the pod checkout-7d4b-b5k9q"],
    );
}

#[test]
fn failed_image_volume_is_named() {
    let message = "Back-off pulling image \"models.example/weights:v77\": ErrImagePull: not found";
    let status = waiting("ImagePullBackOff", message);
    let volume = "nodeName: one, volumes: [{name: weights, image: {reference: 'models.example/weights:v77'}}]";
    let yaml = checkout("{name: app, image: 'ranker:3'}", &status).replace("nodeName: one", volume);
    let finding = assert_cause(
        &yaml.replace("phase: Running", "phase: Pending"),
        "checkout",
        Cause::ImageNotFound,
    );
    assert!(
        finding.detail.contains("weights") && !finding.detail.contains("ranker"),
        "{}",
        finding.detail
    );
}
