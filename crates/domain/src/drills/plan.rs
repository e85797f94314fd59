//! Checks the spec of an experiment, and gives its parameters their types and limits.

use super::Settings;
use crate::formats::{duration, text::shorten};
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::batch::v1::{CronJob, CronJobSpec};
use opsdeck_api::{Phrase, WorkloadKind, phrase};
use opsdeck_diagnosis::quantity;
use opsdeck_resources::{
    ChaosExperiment, ChaosExperimentSpec, ResourceRef, StringMap, Typed as _, vocabulary::ExperimentType,
};
use serde::{Deserialize, Serialize};

const MAX_DURATION: &str = "1h";
const MAX_RECOVERY_TIMEOUT: &str = "30m";
const DEFAULT_RECOVERY_TIMEOUT: &str = "5m";
/// The name of an experiment is the value of a label.
const MAX_NAME_BYTES: usize = 63;
const MAX_TARGET_BYTES: usize = 253;
/// With zero, a StatefulSet would start the replacement while the old pod still runs.
const KILL_GRACE_SECONDS: i64 = 1;
/// `minHealthyPods: 0` cannot allow an outage, because the ChatCLI operator writes it by default.
pub(super) const ALLOW_OUTAGE: &str = "allowOutage";

#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Plan {
    pub kind: ExperimentType,
    pub target: ResourceRef,
    pub fault: Fault,
    pub duration: SignedDuration,
    pub recovery_timeout: SignedDuration,
    pub must_recover: bool,
    /// The author allows the eviction of all pods.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub allows_outage: bool,
}

#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase", rename_all_fields = "camelCase")]
pub enum Fault {
    Evict { count: usize, grace_seconds: i64 },
    Cpu { cores: i64, percent: i64 },
    Memory { bytes: i64 },
    Disk { bytes: i64 },
}

impl Plan {
    /// The error tells why the experiment cannot run.
    pub fn of(experiment: &ChaosExperiment, settings: &Settings, now: Timestamp) -> Result<Self, Phrase> {
        let spec = &experiment.spec;
        let fault = Fault::of(spec)?;
        check_target(experiment)?;
        if experiment.name().len() > MAX_NAME_BYTES || spec.target.name.len() > MAX_TARGET_BYTES {
            return Err(phrase!(
                "A name is too long. That of an experiment can have 63 characters."
            ));
        }
        if fault.is_stress() && settings.image.is_none() {
            return Err(phrase!("Stress needs the image of Opsdeck. Set --chaos-image."));
        }
        if !spec.schedule.is_empty() && next_run(&spec.schedule, now).is_none() {
            return Err(phrase!("The schedule is invalid. Example: 0 10 * * MON"));
        }
        let after = spec.post_experiment.clone().unwrap_or_default();
        let timeout = match after.recovery_timeout.as_str() {
            "" => DEFAULT_RECOVERY_TIMEOUT,
            text => text,
        };
        Ok(Self {
            kind: spec.experiment_type.clone(),
            target: spec.target.clone(),
            fault,
            duration: time("duration", &spec.duration, MAX_DURATION)?,
            recovery_timeout: time("recoveryTimeout", timeout, MAX_RECOVERY_TIMEOUT)?,
            must_recover: after.verify_recovery,
            allows_outage: allows_outage(spec)?,
        })
    }
}

impl Fault {
    pub fn is_stress(self) -> bool {
        !matches!(self, Self::Evict { .. })
    }

    /// Returns the number of pods that the fault is aimed at.
    pub fn pods(self) -> usize {
        match self {
            Self::Evict { count, .. } => count,
            _ => 1,
        }
    }

    /// Returns the parameters with their defaults, for approvers and for `opsdeck stress`.
    pub(super) fn parameters(self) -> Vec<(&'static str, i64)> {
        match self {
            Self::Evict { count, grace_seconds } => {
                vec![("count", count as i64), ("gracePeriodSeconds", grace_seconds)]
            }
            Self::Cpu { cores, percent } => vec![("cores", cores), ("percent", percent)],
            Self::Memory { bytes } | Self::Disk { bytes } => vec![("bytes", bytes)],
        }
    }

    fn of(spec: &ChaosExperimentSpec) -> Result<Self, Phrase> {
        let mut unread = spec.parameters.clone();
        // The operator divides the same amount between its workers.
        unread.remove("workers");
        if matches!(
            spec.experiment_type,
            ExperimentType::PodKill | ExperimentType::PodFailure
        ) {
            unread.remove(ALLOW_OUTAGE);
        }
        let mut number = |key, default, max| take_number(&mut unread, key, default, max);
        let fault = match &spec.experiment_type {
            ExperimentType::PodKill => Self::Evict {
                count: number("count", "1", "10")? as usize,
                grace_seconds: KILL_GRACE_SECONDS,
            },
            ExperimentType::PodFailure => Self::Evict {
                count: number("count", "1", "10")? as usize,
                grace_seconds: number("gracePeriodSeconds", "30", "600")?,
            },
            ExperimentType::CpuStress => Self::Cpu {
                cores: number("cores", "1", "4")?,
                percent: number("loadPercent", "80", "100")?,
            },
            ExperimentType::MemoryStress => Self::Memory {
                bytes: number("bytes", "256Mi", "2Gi")?,
            },
            ExperimentType::DiskStress => Self::Disk {
                bytes: number("size", "1Gi", "4Gi")?,
            },
            other => {
                return Err(phrase!(
                    "Opsdeck does not run the type {}. It runs pod_kill, pod_failure, cpu_stress, memory_stress and \
                     disk_stress.",
                    shorten(other.as_str(), MAX_NAME_BYTES)
                ));
            }
        };
        match unread.keys().next() {
            Some(key) => Err(phrase!("This type has no parameter {}.", shorten(key, MAX_NAME_BYTES))),
            None => Ok(fault),
        }
    }
}

/// Returns the next time of a schedule in the format of CronJobs.
pub(super) fn next_run(schedule: &str, now: Timestamp) -> Option<Timestamp> {
    let spec = CronJobSpec {
        schedule: schedule.to_owned(),
        ..CronJobSpec::default()
    };
    let job = CronJob {
        spec: Some(spec),
        ..CronJob::default()
    };
    opsdeck_diagnosis::next_run(&job, now)
}

fn check_target(experiment: &ChaosExperiment) -> Result<(), Phrase> {
    let ResourceRef { kind, namespace, .. } = &experiment.spec.target;
    let checks = experiment.spec.safety_checks.clone().unwrap_or_default();
    let is_allowed = checks.allowed_namespaces.is_empty() || checks.allowed_namespaces.contains(namespace);
    if namespace != experiment.namespace() {
        Err(phrase!("The target must be in the namespace of the experiment."))
    } else if !is_allowed || checks.blocked_namespaces.contains(namespace) {
        Err(phrase!("The safety checks of the experiment exclude its namespace."))
    } else if !WorkloadKind::has_rollouts(kind) {
        Err(phrase!("The target must be a Deployment, StatefulSet or DaemonSet."))
    } else {
        Ok(())
    }
}

fn allows_outage(spec: &ChaosExperimentSpec) -> Result<bool, Phrase> {
    match spec.parameters.get(ALLOW_OUTAGE).map(String::as_str) {
        None | Some("false") => Ok(false),
        Some("true") => Ok(true),
        Some(_) => Err(phrase!("Set allowOutage to true or false.")),
    }
}

fn take_number(parameters: &mut StringMap, key: &str, default: &str, max: &str) -> Result<i64, Phrase> {
    let number = quantity::bytes(parameters.remove(key).as_deref().unwrap_or(default));
    let number = number.filter(|number| *number >= 1 && Some(*number) <= quantity::bytes(max));
    number.ok_or_else(|| out_of_range(key, "1", max))
}

fn time(field: &str, text: &str, max: &str) -> Result<SignedDuration, Phrase> {
    let is_in_range = |time: &SignedDuration| time.as_secs() >= 1 && Some(*time) <= duration::parse(max).ok();
    (duration::parse(text).ok().filter(is_in_range)).ok_or_else(|| out_of_range(field, "1s", max))
}

fn out_of_range(name: &str, min: &str, max: &str) -> Phrase {
    phrase!("Set {} to a value from {} to {}.", name, min, max)
}
