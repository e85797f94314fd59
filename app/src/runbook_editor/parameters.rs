//! The parameters of each action of the ChatCLI operator.

use crate::{tr, tr_format};
use opsdeck_api::runbook::RunbookStep;

const LIMITS_AND_REQUESTS: [&str; 4] = ["memory_limit", "memory_request", "cpu_limit", "cpu_request"];
const QUANTITY_SUFFIXES: [&str; 14] = [
    "", "m", "k", "M", "G", "T", "P", "E", "Ki", "Mi", "Gi", "Ti", "Pi", "Ei",
];

#[derive(Clone, Copy, Debug)]
pub(super) struct ActionParameter {
    pub(super) name: &'static str,
    pub(super) is_required: bool,
    value_type: ParameterType,
}

#[derive(Clone, Copy, Debug)]
enum ParameterType {
    Text,
    WholeNumber,
    /// An amount of memory, storage or CPU. The text is an example, such as `512Mi`.
    Quantity(&'static str),
    Revision,
    OneOf(&'static [&'static str]),
}

pub(super) fn parameters_of(action: &str) -> Vec<ActionParameter> {
    use ParameterType::{OneOf, Quantity, Revision, Text, WholeNumber};

    let optional = |name, value_type| ActionParameter {
        name,
        is_required: false,
        value_type,
    };
    let required = |name, value_type| ActionParameter {
        name,
        is_required: true,
        value_type,
    };
    let strategy = required("type", OneOf(&["RollingUpdate", "OnDelete"]));
    match action {
        "ScaleDeployment" | "ScaleStatefulSet" => {
            vec![
                required("replicas", WholeNumber),
                optional("containment", OneOf(&["true", "false"])),
            ]
        }
        "RollbackDeployment" | "RollbackStatefulSet" | "RollbackDaemonSet" => vec![optional("toRevision", Revision)],
        _ if changes_resources(action) => vec![
            optional("container", Text),
            optional("memory_limit", Quantity("512Mi")),
            optional("memory_request", Quantity("256Mi")),
            optional("cpu_limit", Quantity("500m")),
            optional("cpu_request", Quantity("250m")),
        ],
        "PatchConfig" => vec![required("configmap", Text)],
        "DeletePod" | "DeleteStatefulSetPod" | "RestartStatefulSetPod" => vec![optional("pod", Text)],
        "DeleteDaemonSetPod" => vec![optional("pod", Text), optional("node", Text)],
        "ForceDeleteStatefulSetPod" => vec![required("pod", Text)],
        "HelmRollback" | "ArgoSyncApp" => vec![optional("revision", Text)],
        "AdjustHPA" => vec![
            optional("hpa", Text),
            optional("minReplicas", WholeNumber),
            optional("maxReplicas", WholeNumber),
            optional("targetCPUUtilization", WholeNumber),
        ],
        "CordonNode" | "UncordonNode" | "CordonAndDeleteDaemonSetPod" => vec![required("node", Text)],
        "DrainNode" => vec![required("node", Text), optional("timeout", Text)],
        "ResizePVC" => vec![required("pvc", Text), required("size", Quantity("20Gi"))],
        "RecreateStatefulSetPVC" => vec![required("pvc", Text), required("confirm", OneOf(&["true"]))],
        "RotateSecret" => vec![required("secret", Text), optional("sourceSecret", Text)],
        "UpdateIngress" => vec![
            optional("ingress", Text),
            optional("backendService", Text),
            optional("backendPort", WholeNumber),
        ],
        "PatchNetworkPolicy" => vec![
            required("networkPolicy", Text),
            optional("allowPort", WholeNumber),
            optional("protocol", OneOf(&["TCP", "UDP", "SCTP"])),
            optional("patch", Text),
        ],
        "ApplyManifest" | "ReplaceCronJobTemplate" => vec![required("configmap", Text), optional("key", Text)],
        "ExecDiagnostic" => vec![
            required("command", Text),
            optional("pod", Text),
            optional("container", Text),
        ],
        "UpdateStatefulSetStrategy" => vec![strategy, optional("maxUnavailable", Text)],
        "UpdateDaemonSetStrategy" => vec![strategy, optional("maxUnavailable", Text), optional("maxSurge", Text)],
        "PartitionStatefulSetUpdate" => vec![required("partition", WholeNumber)],
        "AdjustJobParallelism" => vec![required("parallelism", WholeNumber)],
        "AdjustJobDeadline" => vec![required("activeDeadlineSeconds", WholeNumber)],
        "AdjustJobBackoffLimit" => vec![required("backoffLimit", WholeNumber)],
        "AdjustCronJobSchedule" => vec![required("schedule", Text)],
        "AdjustCronJobDeadline" => vec![required("startingDeadlineSeconds", WholeNumber)],
        "AdjustCronJobHistory" => vec![
            optional("successfulJobsHistoryLimit", WholeNumber),
            optional("failedJobsHistoryLimit", WholeNumber),
        ],
        "AdjustCronJobConcurrency" => vec![required("concurrencyPolicy", OneOf(&["Allow", "Forbid", "Replace"]))],
        _ => Vec::new(),
    }
}

/// Returns true for actions that write further parameters into a ConfigMap or Secret.
pub(super) fn accepts_any_parameter(action: &str) -> bool {
    matches!(action, "PatchConfig" | "RotateSecret")
}

fn changes_resources(action: &str) -> bool {
    action.starts_with("Adjust") && action.ends_with("Resources")
}

/// Returns the parameters that would make the step fail, each with a message.
pub(super) fn parameter_errors(step: &RunbookStep) -> Vec<(&'static str, String)> {
    let value = |name: &str| step.params.get(name).map(String::as_str);
    let mut errors: Vec<_> = parameters_of(&step.action)
        .into_iter()
        .filter_map(|parameter| Some((parameter.name, parameter.error(value(parameter.name))?)))
        .collect();
    if changes_resources(&step.action) && LIMITS_AND_REQUESTS.iter().all(|name| value(name).is_none()) {
        errors.push((
            LIMITS_AND_REQUESTS[0],
            tr("Set at least one limit or request.").to_owned(),
        ));
    }
    let scales_to_zero = step.action.starts_with("Scale") && value("replicas").map(str::parse) == Some(Ok(0));
    if scales_to_zero && value("containment") != Some("true") {
        errors.push((
            "containment",
            tr("Set containment to true to allow 0 replicas.").to_owned(),
        ));
    }
    let number = |name| value(name)?.parse::<u32>().ok();
    let replicas = number("minReplicas").zip(number("maxReplicas"));
    if step.action == "AdjustHPA" && replicas.is_some_and(|(min, max)| min > max) {
        errors.push((
            "maxReplicas",
            tr("maxReplicas must be at least minReplicas.").to_owned(),
        ));
    }
    errors
}

// === impl ActionParameter ===

impl ActionParameter {
    /// Returns the allowed values, or none if the user types the value.
    pub(super) fn choices(self) -> &'static [&'static str] {
        match self.value_type {
            ParameterType::OneOf(choices) => choices,
            _ => &[],
        }
    }

    pub(super) fn example(self) -> &'static str {
        match self.value_type {
            ParameterType::Quantity(example) => example,
            ParameterType::Revision => "previous",
            _ => "",
        }
    }

    fn error(self, value: Option<&str>) -> Option<String> {
        let name = self.name;
        let Some(value) = value else {
            return self.is_required.then(|| tr_format!("Enter a value for {}.", name));
        };
        let is_number = value.parse::<u32>().is_ok();
        match self.value_type {
            ParameterType::WholeNumber if !is_number => Some(tr_format!("{} must be a whole number.", name)),
            ParameterType::Quantity(example) if !is_quantity(value) => {
                Some(tr_format!("{} must be a quantity such as {}.", name, example))
            }
            ParameterType::Revision if !is_number && !matches!(value, "previous" | "healthy") => {
                Some(tr_format!("{} must be previous, healthy or a number.", name))
            }
            ParameterType::OneOf(choices) if !choices.contains(&value) => {
                Some(tr_format!("{} must be one of: {}.", name, choices.join(", ")))
            }
            _ => None,
        }
    }
}

fn is_quantity(text: &str) -> bool {
    let mut numbers = QUANTITY_SUFFIXES
        .iter()
        .filter_map(|suffix| text.strip_suffix(suffix)?.parse::<f64>().ok());
    numbers.any(|number| number.is_finite() && number >= 0.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn invalid(action: &str, params: &[(&str, &str)]) -> Vec<&'static str> {
        let step = RunbookStep {
            action: action.to_owned(),
            params: params
                .iter()
                .map(|&(name, value)| (name.into(), value.into()))
                .collect(),
            ..RunbookStep::default()
        };
        parameter_errors(&step).into_iter().map(|(name, _)| name).collect()
    }

    #[test]
    fn missing_parameters_are_invalid() {
        assert_eq!(invalid("ResizePVC", &[]), ["pvc", "size"]);
        assert_eq!(invalid("AdjustJobResources", &[]), ["memory_limit"]);
    }

    #[test]
    fn malformed_values_are_invalid() {
        let resources = [("memory_limit", "1GB"), ("cpu_limit", "0.5"), ("cpu_request", "250m")];
        assert_eq!(invalid("AdjustResources", &resources), ["memory_limit"]);
        assert_eq!(invalid("RollbackDeployment", &[("toRevision", "last")]), ["toRevision"]);
    }

    #[test]
    fn minimum_above_maximum_is_invalid() {
        let replicas = |min| invalid("AdjustHPA", &[("minReplicas", min), ("maxReplicas", "9")]);
        assert_eq!(replicas("10"), ["maxReplicas"]);
        assert!(replicas("9").is_empty());
    }

    #[test]
    fn zero_replicas_need_containment() {
        assert_eq!(invalid("ScaleDeployment", &[("replicas", "0")]), ["containment"]);
        assert!(invalid("ScaleDeployment", &[("replicas", "0"), ("containment", "true")]).is_empty());
    }
}
