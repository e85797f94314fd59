//! The status and the conditions of an Instance. They change only if a fact changes.

use crate::{
    Desired, Problem,
    prerequisites::{self, Check},
    references::Observed,
    spec::non_empty,
};
use jiff::Timestamp;
use opsdeck_api::{Phrase, phrase};
use opsdeck_resources::{Condition, ConditionStatus, Instance, InstanceStatus, Typed as _, moment};

/// A change of this annotation requests a probe.
pub const REPROBE: &str = "chatcli.io/reprobe";

/// Types of the conditions.
pub mod condition {
    pub const TLS: &str = "TLSConfigured";
    pub const AUTHENTICATION: &str = "AuthenticationConfigured";
    pub const CLIENT_CREDENTIAL: &str = "OperatorCredentialConfigured";
    pub const AVAILABLE: &str = "Available";
    pub const REACHABLE: &str = "ServerReachable";
    /// Exists only while a part of the specification is not applied, and is then `False`.
    pub const RECONCILED: &str = "Reconciled";
    /// Exists only with `spec.aiops`, and names its fields that have no effect.
    pub const AIOPS: &str = "AIOpsApplied";

    /// The conditions of the operator. Each depends on the ones before it.
    pub const CHAIN: [&str; 5] = [TLS, AUTHENTICATION, CLIENT_CREDENTIAL, AVAILABLE, REACHABLE];
}

/// Messages quote the server and the specification, and the CRD limits their length.
const MAX_MESSAGE_BYTES: usize = 4096;
const MAX_VERSION_BYTES: usize = 128;
const NOT_READY: &str = "DeploymentNotReady";

/// The last probe of the server.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Probe {
    pub at: Timestamp,
    /// The probe ran because [`REPROBE`] changed.
    pub is_requested: bool,
    pub outcome: ProbeOutcome,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub enum ProbeOutcome {
    Serving {
        version: String,
        provider: String,
        model: String,
    },
    NotServing,
    /// The cause. Its text must not change while the cause stays the same.
    Failed(Phrase),
}

/// A condition without its type and times.
#[derive(Debug)]
struct State {
    status: ConditionStatus,
    reason: String,
    message: Phrase,
}

/// Returns whether the server is ready and has TLS, which a probe requires.
pub fn should_probe(instance: &Instance, observed: &Observed<'_>, desired: &Desired) -> bool {
    instance.tls().is_some() && availability(instance, observed, desired).is_ok()
}

/// Returns the status. `failures` are those of the apply. Without a probe, the stored result stays.
pub fn status(
    instance: &Instance,
    observed: &Observed<'_>,
    desired: &Desired,
    failures: &[Problem],
    probe: Option<&Probe>,
    now: Timestamp,
) -> InstanceStatus {
    let stored = instance.status.clone().unwrap_or_default();
    let generation = instance.metadata.generation.unwrap_or_default();
    let availability = availability(instance, observed, desired);
    let ready = availability.is_ok();
    let probe = probe.filter(|_| should_probe(instance, observed, desired));
    let before = find(&stored, condition::REACHABLE);
    let reachability = if ready {
        reachability(instance, probe, before)
    } else {
        not_probed(instance, observed)
    };
    let is_new_result = before.is_none_or(|before| before.message != reachability.message);
    let recorded = probe.filter(|probe| is_new_result || was_requested(instance, probe, stored.server_probe_time));

    let tls = prerequisites::tls(instance, observed);
    let authentication = prerequisites::authentication(instance, observed);
    let credential = prerequisites::client_credential(instance, observed);
    #[rustfmt::skip]
    let states = [
        (condition::TLS, tls.map(|check| State::of(check, "SecretConfigured"))),
        (condition::AUTHENTICATION, Some(State::of(authentication, "CredentialConfigured"))),
        (condition::CLIENT_CREDENTIAL, Some(State::of(credential, "CredentialAvailable"))),
        (condition::AVAILABLE, Some(State::of(availability, "DeploymentReady"))),
        (condition::REACHABLE, Some(reachability)),
        (condition::RECONCILED, unapplied(failures.iter().chain(&desired.problems))),
        (condition::AIOPS, instance.spec.aiops.as_ref().map(|_| aiops(observed.drives_aiops))),
    ];
    let conditions = (states.into_iter())
        .filter_map(|(type_, state)| Some(state?.into_condition(type_, find(&stored, type_), generation, now)))
        .collect();
    let counts = observed.deployment.and_then(|deployment| deployment.status.as_ref());
    InstanceStatus {
        ready,
        replicas: counts.and_then(|counts| counts.replicas).unwrap_or_default(),
        ready_replicas: ready_replicas(observed),
        observed_generation: generation,
        server_version: probe.and_then(version).unwrap_or(stored.server_version),
        server_probe_time: recorded
            .map(|probe| whole_seconds(probe.at))
            .or(stored.server_probe_time),
        conditions,
    }
}

fn find<'a>(status: &'a InstanceStatus, type_: &str) -> Option<&'a Condition> {
    status.conditions.iter().find(|condition| condition.type_ == type_)
}

fn ready_replicas(observed: &Observed<'_>) -> i32 {
    let ready = observed
        .deployment
        .and_then(|deployment| deployment.status.as_ref()?.ready_replicas);
    ready.unwrap_or_default()
}

fn availability(instance: &Instance, observed: &Observed<'_>, desired: &Desired) -> Check {
    if let Some(Problem { reason, message }) = &desired.refusal {
        let message = match observed.deployment {
            None => phrase!("The Deployment is not created. {message}"),
            Some(_) => phrase!("The Deployment is not updated. {message}"),
        };
        return Err(Problem::new(reason, message));
    }
    replicas(instance, observed)
}

fn replicas(instance: &Instance, observed: &Observed<'_>) -> Check {
    let scaled = observed.deployment.filter(|_| observed.is_autoscaled);
    let wanted = scaled.and_then(|deployment| deployment.spec.as_ref()?.replicas);
    let (ready, wanted) = (ready_replicas(observed), wanted.unwrap_or(instance.spec.replicas));
    let counts = observed.deployment.and_then(|deployment| deployment.status.as_ref());
    let has_old_pods = counts.is_some_and(|it| it.updated_replicas.unwrap_or(0) < it.replicas.unwrap_or(0));
    if ready == 0 || ready < wanted {
        Err(Problem::new(NOT_READY, phrase!("{ready}/{wanted} replicas ready")))
    } else if has_old_pods {
        Ok("Enough replicas are ready, but the rollout is not complete: old pods still run.".into())
    } else {
        Ok("All replicas are ready.".into())
    }
}

/// Explains why the server of an Instance that is not available is not probed.
fn not_probed(instance: &Instance, observed: &Observed<'_>) -> State {
    let (reason, message) = match replicas(instance, observed) {
        Ok(_) => (
            "ProbeSuspended",
            "The pods are ready, but the server is probed only while Available is True.",
        ),
        Err(_) => (NOT_READY, "The server is probed when its replicas are ready."),
    };
    State::new(ConditionStatus::Unknown, reason, message)
}

fn reachability(instance: &Instance, probe: Option<&Probe>, before: Option<&Condition>) -> State {
    use ConditionStatus::{False, True, Unknown};
    if instance.tls().is_none() {
        let message = "Opsdeck connects only with TLS. Set spec.server.tls.enabled and spec.server.tls.secretName.";
        return State::new(False, "ProbeFailed", message);
    }
    match (probe.map(|probe| &probe.outcome), before) {
        (
            Some(ProbeOutcome::Serving {
                version,
                provider,
                model,
            }),
            _,
        ) => {
            let model = non_empty(model).map(|model| phrase!(" and model {model}"));
            let model = model.unwrap_or_default();
            let message = phrase!("Version {version} answers with provider {provider}{model}.");
            State::new(True, "Serving", message)
        }
        (Some(ProbeOutcome::NotServing), _) => {
            let message = "The server answers, but reports that it is not serving. Check its log.";
            State::new(False, "NotServing", message)
        }
        (Some(ProbeOutcome::Failed(cause)), _) => State::new(False, "ProbeFailed", cause),
        (None, Some(before)) if before.status != Unknown => {
            State::new(before.status.clone(), &before.reason, &before.message)
        }
        (None, _) => State::new(Unknown, "ProbePending", "The server has not been probed yet."),
    }
}

/// Returns whether a person waits for the probe. The time in the annotation also covers a request
/// from before the start of the controller.
fn was_requested(instance: &Instance, probe: &Probe, recorded: Option<Timestamp>) -> bool {
    let requested = instance.annotation(REPROBE).and_then(moment::parse);
    probe.is_requested || recorded.is_none() || (recorded < requested && requested <= Some(whole_seconds(probe.at)))
}

fn version(probe: &Probe) -> Option<String> {
    match &probe.outcome {
        ProbeOutcome::Serving { version, .. } => Some(truncated(version, MAX_VERSION_BYTES)),
        _ => None,
    }
}

fn unapplied<'a>(problems: impl Iterator<Item = &'a Problem>) -> Option<State> {
    let (reasons, messages): (Vec<_>, Vec<_>) = problems.map(|it| (it.reason, it.message.clone())).unzip();
    Some(State::new(
        ConditionStatus::False,
        reasons.first()?,
        Phrase::join(messages, " "),
    ))
}

fn aiops(drives_aiops: bool) -> State {
    if drives_aiops {
        let message = "maxRemediationAttempts, enableAutoResolve and agenticMaxSteps apply. \
                       resolutionCooldownMinutes and dedupTTLMinutes have no effect.";
        State::new(ConditionStatus::True, "SomeFieldsIgnored", message)
    } else {
        let message = "No field of spec.aiops has an effect. To change that, name this Instance in \
                       instances.aiops of the Helm chart (--aiops-instance).";
        State::new(ConditionStatus::False, "NotSelected", message)
    }
}

/// Drops the fraction, as Kubernetes does.
fn whole_seconds(at: Timestamp) -> Timestamp {
    Timestamp::from_second(at.as_second()).unwrap_or(at)
}

fn truncated(text: &str, max_bytes: usize) -> String {
    text[..text.floor_char_boundary(max_bytes)].to_owned()
}

// === impl State ===

impl State {
    fn new(status: ConditionStatus, reason: &str, message: impl Into<Phrase>) -> Self {
        Self {
            status,
            reason: reason.into(),
            message: message.into().edited(|text| truncated(text, MAX_MESSAGE_BYTES)),
        }
    }

    fn of(check: Check, reason_if_met: &str) -> Self {
        match check {
            Ok(message) => Self::new(ConditionStatus::True, reason_if_met, message),
            Err(problem) => Self::new(ConditionStatus::False, problem.reason, problem.message),
        }
    }

    fn into_condition(self, type_: &str, before: Option<&Condition>, generation: i64, now: Timestamp) -> Condition {
        let unchanged = before.filter(|before| before.status == self.status);
        let since = unchanged.and_then(|before| before.last_transition_time);
        Condition {
            type_: type_.into(),
            status: self.status,
            observed_generation: generation,
            last_transition_time: since.or(Some(whole_seconds(now))),
            reason: self.reason,
            message: self.message,
        }
    }
}
