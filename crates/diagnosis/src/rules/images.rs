//! Container images that cannot be pulled.

mod error;

use opsdeck_api::{Phrase, phrase};

use self::error::PullError;
use super::{
    explanation::{Explanation, edit_workload, inspect_pod, list},
    patch,
    probes::{CERTAIN, ONE_OF_SEVERAL},
};
use crate::{
    facts::{
        PodContext, Workload,
        event::{event_evidence, event_message},
        image::{Image, registry_of},
        lean::Pod,
        metadata::{label, name, namespace},
        pod::{ContainerView, containers, node_name},
        revisions,
    },
    model::{Cause, Evidence, Fix, Remedy, ResourceRef, Symptom, Verb, text::between},
};

pub(crate) const NO_PULL_SECRET: &str = "The pod has no pull secret.";
/// The most pods of a workload in which the error is looked for.
const MAX_SEARCHED_PODS: usize = 20;
/// Repositories that have stopped serving their images, and the places that have them now.
const MOVED: &[(&str, &str)] = &[
    ("bitnami/", "docker.io/bitnamilegacy, without updates"),
    ("k8s.gcr.io/", "registry.k8s.io"),
    ("gcr.io/kubebuilder/kube-rbac-proxy", "quay.io/brancz"),
];

pub(crate) fn check(pod: &PodContext<'_, '_>) -> Option<Symptom> {
    let container = pod.containers().find(has_image_error)?;
    let pull = Pull {
        pod,
        image: Image(image_of(&container)),
        node: node_name(pod.pod).unwrap_or_default(),
    };
    // Older kubelets only say "Back-off pulling image" in the status. An event or another replica
    // can still have the reason.
    let replicas = pod.workload.pods.iter().copied().take(MAX_SEARCHED_PODS);
    let mut messages = [pod.pod]
        .into_iter()
        .chain(replicas)
        .flat_map(|other| pull.messages(other));
    let evidence = messages.find(|message| has_reason(&message.text));
    let error = match (container.waiting_reason(), &evidence) {
        ("InvalidImageName", _) => PullError::InvalidName,
        ("ErrImageNeverPull", _) => PullError::PolicyNever,
        ("SignatureValidationFailed", _) => PullError::Signature,
        (_, Some(evidence)) => PullError::classify(&evidence.text),
        (_, None) => PullError::Unreported,
    };
    let confidence = pull.confidence(error, evidence.as_ref().map_or("", |it| it.text.as_str()));
    let mut symptom = pull.explain(error).report(pod);
    if matches!(
        symptom.cause,
        Cause::ImagePullUnauthorized | Cause::ImagePullRateLimited
    ) {
        symptom.consequence_of.extend(pull.missing_secret());
    }
    let is_of_registry = matches!(error, PullError::RateLimit | PullError::WebPage | PullError::Unknown);
    let is_denied = matches!(
        error,
        PullError::Denied | PullError::DeniedOrMissing | PullError::LoginRejected
    );
    let has_lost_access = is_denied && symptom.consequence_of.is_empty() && has_pulled_before(pod, pull.image);
    if is_of_registry || has_lost_access || symptom.cause == Cause::RegistryUnreachable {
        symptom.blames = Some(registry_of(pull.image.0));
    }
    let evidence = evidence.unwrap_or_else(|| status_evidence(&container));
    Some(symptom.evidence([evidence]).confidence(confidence))
}

/// Returns the image that a symptom reports as missing.
pub(crate) fn missing_image<'a>(workload: &Workload<'a>, symptom: &Symptom) -> Option<Image<'a>> {
    if symptom.cause != Cause::ImageNotFound {
        return None;
    }
    let all = workload.pods.iter().copied().flat_map(containers);
    let mut images = all.filter(has_image_error).map(|it| image_of(&it));
    let is_reported = |image: &&str| symptom.detail.values().contains(image);
    images.find(is_reported).map(Image)
}

/// Returns whether an earlier revision has the same repository and the same credentials.
fn has_pulled_before(pod: &PodContext<'_, '_>, image: Image<'_>) -> bool {
    let Some(present) = pod.workload.spec() else {
        return false;
    };
    let has_served = pod.index.cluster.past.served.contains_key(&pod.workload.resource);
    has_served
        && revisions::earlier_specs(pod.index, pod.workload)
            .take(1)
            .any(|earlier| {
                let mut images = earlier.containers.iter().filter_map(|it| it.image.as_deref());
                images.any(|it| Image(it).repository() == image.repository())
                    && earlier.image_pull_secrets == present.image_pull_secrets
                    && earlier.service_account_name == present.service_account_name
            })
}

fn has_image_error(container: &ContainerView<'_>) -> bool {
    matches!(
        container.waiting_reason(),
        "ErrImagePull"
            | "ImagePullBackOff"
            | "InvalidImageName"
            | "ErrImageNeverPull"
            | "ImageInspectError"
            | "RegistryUnavailable"
            | "SignatureValidationFailed"
    )
}

fn image_of<'a>(container: &ContainerView<'a>) -> &'a str {
    // The failed pull of an image volume becomes the state of the container that mounts it.
    let volumes = container.pod.spec.iter().flat_map(|spec| spec.volumes.iter().flatten());
    let mut mounted = volumes.filter_map(|volume| volume.image.as_ref()?.reference.as_deref());
    let failed = between(container.waiting_message(), "image \"", "\"");
    let requested = container.spec.and_then(|spec| spec.image.as_deref());
    let of_volume = mounted.find(|image| Some(*image) == failed);
    of_volume.or(requested).unwrap_or(&container.status.image)
}

/// Returns whether a message says more than `Back-off pulling image "nginx"`.
fn has_reason(message: &str) -> bool {
    let back_off = message.strip_prefix("Back-off pulling image \"");
    !message.is_empty() && back_off.is_none_or(|rest| rest.contains("\": "))
}

fn status_evidence(container: &ContainerView<'_>) -> Evidence {
    let text = match container.waiting_message() {
        "" => container.waiting_reason(),
        message => message,
    };
    container.status_evidence(text)
}

/// An attempt of a node to pull an image.
struct Pull<'p, 'i, 'a> {
    pod: &'p PodContext<'i, 'a>,
    image: Image<'a>,
    node: &'a str,
}

impl Pull<'_, '_, '_> {
    /// Returns what a pod reports about the image: its status, then its newest event.
    fn messages(&self, pod: &Pod) -> Vec<Evidence> {
        let is_same = |container: &ContainerView<'_>| has_image_error(container) && image_of(container) == self.image.0;
        let Some(container) = containers(pod).find(is_same) else {
            return Vec::new();
        };
        let status = (!container.waiting_message().is_empty()).then(|| status_evidence(&container));
        let start = format!("Failed to pull image \"{}\"", self.image);
        let mut events = self.pod.index.pod_events(pod).iter();
        let event = events.find(|event| event_message(event).starts_with(&start));
        status
            .into_iter()
            .chain(event.map(|event| event_evidence(event)))
            .collect()
    }

    fn confidence(&self, error: PullError, message: &str) -> f32 {
        // A message can have the errors of several mirrors. Most of them end with "not found".
        let others = PullError::all(message)
            .into_iter()
            .filter(|it| *it != error && *it != PullError::NotFound);
        let has_rival = others
            .map(|other| self.explain(other).cause)
            .any(|it| it != self.explain(error).cause);
        match error {
            PullError::Unknown | PullError::Unreported => 0.6,
            // Registries also refuse a name that does not exist, and a wrong name is unreachable.
            PullError::Denied | PullError::DeniedOrMissing | PullError::UnknownHost | PullError::Network => {
                ONE_OF_SEVERAL
            }
            _ if has_rival => ONE_OF_SEVERAL,
            _ => CERTAIN,
        }
    }

    fn explain(&self, error: PullError) -> Explanation {
        let Self { pod, image, node } = *self;
        let registry = image.registry();
        let on_node = |cause, detail: Phrase, fix: Phrase| Explanation::new(cause, detail, inspect_pod(pod, fix));
        let in_spec = |cause, detail: Phrase, fix: Phrase| Explanation::new(cause, detail, edit_workload(pod, fix));
        match error {
            PullError::InvalidName => in_spec(
                Cause::InvalidImageName,
                phrase!("\"{image}\" is not a valid image name."),
                if image.0.contains(['$', '{', '<']) {
                    "Replace the placeholder before the manifest is applied. Kubernetes expands none in an image."
                        .into()
                } else {
                    "Correct the image. Its form is registry/repository:tag, with the repository in lower case.".into()
                },
            ),
            PullError::ShortName => in_spec(
                Cause::InvalidImageName,
                phrase!("The image {image} has a short name, and the node {node} does not guess the registry."),
                phrase!(
                    "Name the image with its registry, for example {}.",
                    image.on_docker_hub()
                ),
            ),
            PullError::PolicyNever => in_spec(
                Cause::ImageNotFound,
                phrase!("The image {image} is not on the node {node}, and the pull policy forbids pulling it."),
                "Load the image onto the node, or set imagePullPolicy to IfNotPresent.".into(),
            )
            .remedies(self.allow_pull()),
            PullError::NotFound => self.missing(
                phrase!("The image {image} does not exist."),
                phrase!("Correct the name or the tag, or push {image}."),
            ),
            PullError::Platform => self.platform(),
            PullError::OldFormat => in_spec(
                Cause::ImagePullFailed,
                phrase!("The image {image} has a format that the container runtime does not support."),
                "Use a newer image, or build and push this one again.".into(),
            ),
            PullError::Signature => on_node(
                Cause::ImageSignatureRejected,
                phrase!("The signature policy of the node {node} rejects the image {image}."),
                phrase!(
                    "Sign the image with a trusted key. Allow {registry} in the signature policy only if you trust all its images."
                ),
            ),
            PullError::LoginRejected | PullError::Denied | PullError::DeniedOrMissing => self.refusal(error),
            PullError::RateLimit => self.rate_limit(),
            PullError::KubeletRateLimit => on_node(
                Cause::ImagePullRateLimited,
                phrase!("The kubelet of the node {node} limits its pulls per second, and has not pulled {image}."),
                "Start fewer pods at once, or raise registryPullQPS and registryBurst of the kubelet.".into(),
            ),
            PullError::NoSpace => on_node(
                Cause::DiskFull,
                phrase!("The disk of the node {node} has no room for the image {image}."),
                phrase!("Remove unused images from the node {node}, or enlarge its disk."),
            ),
            PullError::DamagedStore => on_node(
                Cause::ImagePullFailed,
                phrase!("The node {node} misses a part of {image} in its own image store."),
                "Remove the image from the node with crictl rmi, or replace the node.".into(),
            ),
            PullError::WebPage => on_node(
                Cause::ImagePullFailed,
                phrase!("The node {node} gets a web page instead of the image {image}."),
                phrase!("Check the proxy and the mirrors for {registry}. Then remove the image from the node."),
            ),
            PullError::Certificate => on_node(
                Cause::RegistryUnreachable,
                phrase!("The node {node} does not trust the certificate of {registry}, so it cannot pull {image}."),
                phrase!("Give {registry} a valid certificate, or add its CA to the container runtime of the nodes."),
            ),
            PullError::PlainHttp => on_node(
                Cause::RegistryUnreachable,
                phrase!("The registry {registry} speaks HTTP, but the node {node} pulls {image} with HTTPS."),
                phrase!(
                    "Serve {registry} with TLS. Allow HTTP for it in the container runtime only if you trust the network in between."
                ),
            ),
            PullError::UnknownHost => in_spec(
                Cause::RegistryUnreachable,
                phrase!("The node {node} cannot resolve the name of the registry of {image}."),
                phrase!("Check the spelling of {registry}. If it is right, check the DNS servers of the node."),
            ),
            PullError::ServerError => on_node(
                Cause::RegistryUnreachable,
                phrase!("The registry {registry} answers with a server error for {image}."),
                phrase!("Check the status of {registry}, or pull from a mirror."),
            ),
            PullError::Network => on_node(
                Cause::RegistryUnreachable,
                phrase!("The node {node} cannot reach the registry of {image}."),
                phrase!("Check that {registry} runs, and that the route, firewall and proxy of the node admit it."),
            ),
            PullError::Unknown => on_node(
                Cause::ImagePullFailed,
                phrase!("The node {node} cannot pull the image {image}."),
                phrase!("Run crictl pull {image} on the node, and read the log of the container runtime."),
            ),
            PullError::Unreported => on_node(
                Cause::ImagePullFailed,
                phrase!("The node {node} cannot pull the image {image}. The status does not say why."),
                "Check the name, the tag and the pull secret. The next attempt writes the error to the events.".into(),
            ),
        }
    }

    /// Explains an image that the registry lacks. `detail` and `fix` apply if no other node has it.
    fn missing(&self, detail: Phrase, fix: Phrase) -> Explanation {
        let Self { pod, image, node } = *self;
        let path = image.0.trim_start_matches("docker.io/");
        let moved = MOVED.iter().find(|(start, _)| path.starts_with(*start));
        let moved = moved.map_or_else(Phrase::default, |(_, place)| {
            phrase!(" The publisher has moved its images to {place:tr}.")
        });
        let runs_image = |container: ContainerView<'_>| container.is_running() && image_of(&container) == image.0;
        let mut replicas = pod.workload.pods.iter().copied();
        let Some(running) = replicas.find(|&other| node_name(other) != Some(node) && containers(other).any(runs_image))
        else {
            return Explanation::new(
                Cause::ImageNotFound,
                detail,
                edit_workload(pod, phrase!("{fix}{moved}")),
            );
        };
        let running = name(&running.metadata);
        let detail = phrase!(
            "{detail} The pod {running} still runs it from the cache of its node, so the name is right. The image was \
             removed from the registry, or never pushed."
        );
        let text = phrase!(
            "Push the image again, or use a copy in another repository.{moved} Until then, keep the pod {running} and \
             its node, because a replacement may not start."
        );
        Explanation::new(
            Cause::ImageNotFound,
            detail,
            edit_workload(pod, text).without_rollback(),
        )
    }

    /// On Docker Hub, the name of an image that was built locally can belong to a stranger.
    fn allow_pull(&self) -> Option<Remedy> {
        let container = self
            .pod
            .containers()
            .find(has_image_error)
            .filter(|_| !self.image.is_on_docker_hub() || self.image.is_official())?;
        let field = patch::field(
            self.pod.workload,
            &container.status.name,
            "imagePullPolicy",
            "IfNotPresent",
        );
        patch::pod(self.pod.workload, [field], "The node does not have the image.")
    }

    fn platform(&self) -> Explanation {
        let Self { pod, image, node } = *self;
        let label = |key: &str| label(&pod.index.node(node)?.metadata, key);
        let platform = match (label("kubernetes.io/os"), label("kubernetes.io/arch")) {
            (os, Some(architecture)) => phrase!("{}/{architecture}", os.unwrap_or("linux")),
            (_, None) => "the processor".into(),
        };
        let selectors = match label("kubernetes.io/os") {
            Some("windows") => "kubernetes.io/os or node.kubernetes.io/windows-build",
            _ => "kubernetes.io/arch or kubernetes.io/os",
        };
        let fix = phrase!("Build the image for {platform} too, or select other nodes with {selectors:tr}.");
        let detail = phrase!("The image {image} has no variant for {platform} of the node {node}.");
        Explanation::new(Cause::ImagePlatformMismatch, detail, edit_workload(pod, fix))
    }

    /// Explains the answers 401 and 403.
    fn refusal(&self, error: PullError) -> Explanation {
        let Self { pod, image, .. } = *self;
        let registry = image.registry();
        let secrets = list(self.pull_secrets());
        // Docker Hub gives the same answer for private images and for images that do not exist, and
        // so do some of its mirrors. Its official images are public.
        let is_missing = match error {
            PullError::DeniedOrMissing => image.is_official() || (image.is_on_docker_hub() && secrets.is_empty()),
            PullError::Denied => image.is_official() && secrets.is_empty(),
            _ => false,
        };
        if is_missing {
            let detail = phrase!("The registry has no public image {image}.");
            return self.missing(detail, "Correct the image. If it is private, add a pull secret.".into());
        }
        let (problem, fix) = if let Some(secret) = self.missing_secret() {
            (
                phrase!("The pull secret {} does not exist.", secret.name),
                create_pull_secret(&secret, registry),
            )
        } else if secrets.is_empty() {
            let text = match image.node_permission() {
                Some(permission) => phrase!("Give {permission:tr}, or add a pull secret. Also check the image name."),
                None => phrase!("Add a pull secret for {registry} to imagePullSecrets, or correct the image name."),
            };
            (NO_PULL_SECRET.into(), edit_workload(pod, text))
        } else if registry.contains(".dkr.ecr.") {
            let text = phrase!("Renew {secrets}, or use the kubelet's credential provider. ECR tokens last 12 hours.");
            (phrase!("The pull secret {secrets} gives no access."), Fix::new(text))
        } else if error == PullError::LoginRejected {
            let text = phrase!("Replace the wrong or expired credentials for {registry} in the pull secret {secrets}.");
            (
                phrase!("It rejects the login of the pull secret {secrets}."),
                Fix::new(text),
            )
        } else {
            let text = phrase!("Check that {secrets} has valid credentials for {registry} that may read the image.");
            (phrase!("The pull secret {secrets} gives no access."), Fix::new(text))
        };
        let detail = phrase!("The registry refuses to serve {image}. {problem}");
        Explanation::new(Cause::ImagePullUnauthorized, detail, fix)
    }

    fn rate_limit(&self) -> Explanation {
        let Self { pod, image, node } = *self;
        let registry = image.registry();
        let secrets = list(self.pull_secrets());
        let fix = match self.missing_secret() {
            Some(secret) => create_pull_secret(&secret, registry),
            None if secrets.is_empty() => edit_workload(
                pod,
                phrase!("Log in to {registry} with a pull secret to get a higher limit, or pull from a mirror."),
            ),
            None => edit_workload(
                pod,
                phrase!("Pull from a mirror, or put an account with a higher limit into the pull secret {secrets}."),
            ),
        };
        let detail = phrase!("The node {node} has reached the rate limit of {registry}, and cannot pull {image}.");
        Explanation::new(Cause::ImagePullRateLimited, detail, fix)
    }

    fn pull_secrets(&self) -> impl Iterator<Item = &str> {
        let specs = self.pod.pod.spec.iter();
        let secrets = specs.flat_map(|spec| spec.image_pull_secrets.iter().flatten());
        secrets
            .map(|secret| secret.name.as_str())
            .filter(|name| !name.is_empty())
    }

    /// Returns a pull secret of the pod that does not exist.
    fn missing_secret(&self) -> Option<ResourceRef> {
        let index = self.pod.index;
        let namespace = namespace(&self.pod.pod.metadata);
        let name = if index.cluster.secrets.is_known() {
            let existing = index.configs("Secret", namespace);
            let exists = |secret: &str| existing.iter().any(|other| name(other) == secret);
            self.pull_secrets().find(|secret| !exists(secret))?
        } else {
            let event = self.pod.event(&["FailedToRetrieveImagePullSecret"])?;
            between(event_message(event), "(", ")")?.split(", ").next()?
        };
        Some(ResourceRef::new("Secret", namespace, name))
    }
}

fn create_pull_secret(secret: &ResourceRef, registry: &str) -> Fix {
    let name = &secret.name;
    Fix::new(phrase!(
        "Create the pull secret {name} from a Docker config.json with a login for {registry}."
    ))
    .command(
        Verb::Create("secret docker-registry")
            .of(secret)
            .with(&["--from-file=.dockerconfigjson=config.json"]),
    )
}
