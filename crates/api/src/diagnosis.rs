//! The diagnosis: its state, and what it knows about an incident.

use crate::{
    Number, Phrase, ResourceRef, WorkloadKind,
    alert::IncidentAlert,
    clue::{IncidentCheck, IncidentClue},
    dependency::PathStep,
    fleet::FailureElsewhere,
    graph::IncidentGraph,
    stored_log::IncidentLog,
};
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, fmt};
use utoipa::ToSchema;

#[serde_with::apply(Option => #[serde(skip_serializing_if = "Option::is_none")])]
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct DiagnosisStatus {
    #[serde(default)]
    pub origin: Origin,
    /// Context of the cluster, or file name of the recording. Absent for a server in a pod.
    pub name: Option<String>,
    /// Time of the last check, or of the recording. Absent if no cluster is diagnosed, or before
    /// the first check.
    #[schema(format = DateTime)]
    pub checked_at: Option<String>,
    /// The last check of a cluster is more than two minutes old.
    #[serde(default)]
    pub stale: bool,
    /// Reason why the cluster cannot be checked at present, and what to do.
    #[serde(default, skip_serializing_if = "str::is_empty")]
    #[schema(value_type = String)]
    pub notice: Phrase,
    pub healthy_workloads: usize,
    pub problems: usize,
    /// The ready workloads that repeat an error without a visible effect. At most 10.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub hints: Vec<ErrorHint>,
    /// Number of checked objects by kind, such as `pods`.
    pub checked: BTreeMap<String, usize>,
    /// The data on which the result rests. Absent before the first check.
    pub basis: Option<Basis>,
    /// Length of one pass over the logs of all workloads with ready pods, in seconds. Absent if the
    /// server samples no logs.
    pub log_pass_seconds: Option<u32>,
    /// Kinds that the server could not read, or that the recording lacks. Their problems are not
    /// found.
    pub unchecked: Vec<String>,
    /// A kind of `unchecked` is missing because its list has failed, not for lack of a permission.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub list_failed: bool,
    /// The numbers of each namespace, for callers that are limited to some.
    #[serde(skip)]
    pub namespaces: BTreeMap<String, NamespaceCounts>,
}

/// A lasting error of a ready workload. It lacks the text, which needs the right to read the logs.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ErrorHint {
    pub resource: ResourceRef,
    /// Number of lines with the error, among those that were read.
    pub count: u32,
    #[schema(format = DateTime)]
    pub last_time: String,
}

impl ErrorHint {
    /// The most hints in one list.
    pub const MAX: usize = 10;
}

/// The part of a [`DiagnosisStatus`] that is about one namespace.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct NamespaceCounts {
    pub healthy_workloads: usize,
    /// Includes the objects that fail because of a problem outside the namespace.
    pub problems: usize,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub hints: Vec<ErrorHint>,
    pub checked: BTreeMap<String, usize>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub basis: Option<Basis>,
}

/// The data on which the result of a diagnosis rests.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Basis {
    pub pods: usize,
    /// Number of workloads with ready pods.
    pub workloads: usize,
    /// Number of those workloads whose logs were read.
    pub workloads_with_logs: usize,
    /// Number of the other workloads whose requests Prometheus measures.
    #[serde(default)]
    pub workloads_with_metrics_only: usize,
    /// Opsdeck may not read the logs of some or all namespaces.
    pub logs_forbidden: bool,
    /// The sources of metrics: `metrics-server`, `kubelet`, `Prometheus` or `signals.csv`.
    pub metrics: Vec<String>,
    /// Some or all of the last queries to Prometheus have failed.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub metrics_failed: bool,
}

impl Basis {
    /// Returns the number of workloads whose failures neither logs nor metrics would show.
    pub fn unwatched_workloads(&self) -> usize {
        (self.workloads).saturating_sub(self.workloads_with_logs + self.workloads_with_metrics_only)
    }

    /// Returns the result of a diagnosis without findings, if unread logs leave it open.
    pub fn unknown_result(&self) -> Option<String> {
        let unread = self.unwatched_workloads();
        let ending = if unread == 1 { "" } else { "s" };
        (unread > 0).then(|| format!("Health of {unread} workload{ending} unknown: logs not read, nothing else found"))
    }

    /// Adds the basis of another namespace.
    #[must_use]
    pub fn plus(mut self, other: &Self) -> Self {
        self.pods += other.pods;
        self.workloads += other.workloads;
        self.workloads_with_logs += other.workloads_with_logs;
        self.workloads_with_metrics_only += other.workloads_with_metrics_only;
        self.logs_forbidden |= other.logs_forbidden;
        self.metrics_failed |= other.metrics_failed;
        // All namespaces with metrics have the same sources.
        if self.metrics.is_empty() {
            self.metrics.clone_from(&other.metrics);
        }
        self
    }
}

/// Writes `Checked: 42 pods, logs of 12 of 14 workloads, no metrics.`
impl fmt::Display for Basis {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let ending = |count: usize| if count == 1 { "" } else { "s" };
        write!(f, "Checked: {} pod{}, ", self.pods, ending(self.pods))?;
        match (self.workloads_with_logs, self.workloads) {
            (0, _) if self.logs_forbidden => f.write_str("no logs")?,
            (0, _) => f.write_str("no logs of ready pods")?,
            (read, all) => write!(f, "logs of {read} of {all} workload{}", ending(all))?,
        }
        if self.logs_forbidden {
            f.write_str(" (permission denied)")?;
        }
        match self.metrics.as_slice() {
            [] => f.write_str(", no metrics")?,
            sources => write!(f, ", metrics from {}", sources.join(", "))?,
        }
        if self.metrics_failed {
            f.write_str(" (queries to Prometheus failed)")?;
        }
        f.write_str(".")
    }
}

/// The source of the objects that the server diagnoses.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum Origin {
    /// No cluster is connected, and no recording was imported.
    #[default]
    None,
    Cluster,
    Recording,
    /// The sample data of the preview.
    Sample,
}

crate::words! {
    /// The strength of the evidence for a cause.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize, Serialize, ToSchema)]
    #[serde(rename_all = "lowercase")]
    pub enum Certainty: name {
        /// Only the failure is known.
        Unknown = "unknown",
        /// The cause fits the evidence, but another one could, too.
        Likely = "likely",
        /// Kubernetes itself reports the cause, or the fix for this cause has ended the incident.
        Shown = "shown",
    }
}

/// The reason for which a change is blamed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize, Serialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum Blame {
    /// Nothing but its time speaks for it.
    Time,
    /// It fits the error, or only the pods with it fail.
    Evidence,
}

/// The cause of an incident with its evidence. Credentials are masked, and long texts are cut.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize, ToSchema)]
#[serde(default, rename_all = "camelCase")]
pub struct IncidentDiagnosis {
    /// Time of which the cause, the evidence and the events speak.
    #[schema(format = DateTime)]
    pub checked_at: Option<String>,
    /// Time at which the replicas or the pods were read, if that was after `checkedAt`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime)]
    pub updated_at: Option<String>,
    /// Time since which the problem is not found any more.
    #[schema(format = DateTime)]
    pub gone_since: Option<String>,
    /// Null unless the incident is about a workload that serves.
    pub replicas: Option<ReplicaCount>,
    /// Explains the problem. Empty if the diagnosis has not opened the incident.
    pub cause: String,
    /// The name of the cause that `cause` explains, such as `OutOfMemory`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cause_name: Option<String>,
    /// From 0 to 1.
    pub confidence: Number,
    /// Present if the rules of Opsdeck have made the diagnosis, except in earlier releases.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub certainty: Option<Certainty>,
    /// The revision of the Deployment that has the problem.
    pub revision: Option<i64>,
    /// The changes that can explain the problem, most likely first. At most 10.
    pub changes: Vec<IncidentChange>,
    /// The kinds that the workload uses, and whose changes Opsdeck was not allowed to see. Absent
    /// if something else explains the problem.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub unread: Vec<UnreadKind>,
    /// The commits that changed the object since it last worked, newest first. At most 10.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub commits: Vec<IncidentCommit>,
    /// Tells why Git could not be read, or which sources were not followed. Only for callers who
    /// see the whole cluster.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub commit_notice: Option<Phrase>,
    pub fix: Option<SuggestedFix>,
    /// The web page that a team's log rule names.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub link: Option<String>,
    /// The links of the flag `--links`, and the `dashboard_url` of an alert.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub links: Vec<crate::link::ToolLink>,
    /// The deciding fact comes first. At most 5.
    pub evidence: Vec<IncidentEvidence>,
    /// The most telling facts, found without knowing the program. At most 3.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub clues: Vec<IncidentClue>,
    /// The checks whose data excludes a cause.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub ruled_out: Vec<IncidentCheck>,
    /// The checks that have found nothing, but do not exclude their cause.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub inconclusive: Vec<IncidentCheck>,
    /// Objects that fail because of this problem. At most 20.
    pub affected: Vec<ResourceRef>,
    /// Number of all affected objects.
    pub affected_count: usize,
    /// The number of affected workloads that the caller may not see.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub affected_elsewhere: Option<usize>,
    /// The change, the cause, and then each object after the one that it needs. At most 100.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub path: Vec<PathStep>,
    /// Failing pods come first. At most 10.
    pub pods: Vec<IncidentPod>,
    /// Newest first. At most 10.
    pub events: Vec<KubernetesEvent>,
    /// The first error as it first appeared, or else the end of a log.
    pub log: Option<IncidentLog>,
    /// The other distinct errors. With `log`, at most 3 for each namespace, and 32 KiB in all.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub further_logs: Vec<IncidentLog>,
    /// The caller may ask `/incidents/{name}/code` for the source and the commits of a stack trace.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_code: bool,
    /// Firing alerts come first. At most 10.
    pub alerts: Vec<IncidentAlert>,
    /// Number of all alerts.
    pub alert_count: usize,
    /// Absent if no signal of the problem was measured.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub graph: Option<IncidentGraph>,
    /// The closed incidents with the same cause and object, newest first. At most 5.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub earlier: Vec<EarlierIncident>,
    /// The latest correction of an earlier incident with the same cause and object.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub earlier_correction: Option<crate::incident::Correction>,
    /// For an alert or a declaration, the open incident whose problem affects its workload.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub probably_part_of: Option<RelatedIncident>,
    /// The workload whose restart has ended the last incident with this cause and object.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub proven_restart: Option<ResourceRef>,
    /// A model has a finding on the incident, and nobody has marked it as wrong.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_model_finding: bool,
    /// Other clusters in which the image or change has failed before. At most 3, and only for
    /// callers who see the whole cluster.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub failed_elsewhere: Vec<FailureElsewhere>,
    /// Only stored, and never part of a response.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(ignore, value_type = Option<Object>)]
    pub mentions: Option<Mentions>,
    /// Only stored, and never part of a response.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(ignore, value_type = Option<Object>)]
    pub command_facts: Option<CommandFacts>,
    /// Only stored. `/incidents/{name}/members` serves them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(ignore, value_type = Vec<Object>)]
    pub members: Vec<crate::member::IncidentMember>,
}

impl IncidentDiagnosis {
    pub fn logs(&self) -> impl Iterator<Item = &IncidentLog> + Clone {
        self.log.iter().chain(&self.further_logs)
    }

    pub fn logs_mut(&mut self) -> impl Iterator<Item = &mut IncidentLog> {
        self.log.iter_mut().chain(&mut self.further_logs)
    }

    pub fn set_logs(&mut self, logs: Vec<IncidentLog>) {
        let mut logs = logs.into_iter();
        (self.log, self.further_logs) = (logs.next(), logs.collect());
    }

    pub fn retain_logs(&mut self, keep: impl Fn(&IncidentLog) -> bool) {
        let logs = self.log.take().into_iter().chain(self.further_logs.drain(..));
        let kept = logs.filter(keep).collect();
        self.set_logs(kept);
    }

    /// Returns the first error. A stack trace wins, and then an error of the present cause.
    /// The errors of other workloads count only if `subject` has none, and is no workload.
    pub fn main_error(&self, subject: &ResourceRef) -> Option<&IncidentLog> {
        let is_about = |log: &&IncidentLog| log.error.as_ref().is_some_and(|error| error.workload == *subject);
        let has_own = WorkloadKind::is_top_level(&subject.kind) || self.logs().any(|log| is_about(&log));
        let errors = self
            .logs()
            .filter(|log| log.error.is_some() && (!has_own || is_about(log)));
        errors.min_by_key(|log| (log.trace.is_none(), log.error.as_ref().map(|error| error.superseded)))
    }
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct RelatedIncident {
    pub namespace: String,
    pub name: String,
    /// For example `INC-20260923-001`. The name, until the incident has a number.
    pub number: String,
    pub title: String,
}

impl RelatedIncident {
    pub fn line(&self) -> String {
        format!("Probably part of {} ({}).", self.number, self.title)
    }
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct UnreadKind {
    pub kind: String,
    /// The value of the Helm chart that grants the permission.
    pub value: String,
}

impl UnreadKind {
    pub fn line(&self) -> String {
        let Self { kind, value } = self;
        format!("Opsdeck could not see whether a {kind} changed: the chart value {value} allows that.")
    }
}

/// The objects that the cause, the fix and the evidence of a report name.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Mentions {
    /// The time of the report whose texts were searched.
    pub checked_at: Option<String>,
    pub objects: Vec<ResourceRef>,
    /// The namespace of the command, in reports of an earlier form. It is read only to be masked.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub command_namespace: Option<String>,
}

/// The properties of the commands of a fix, so that nothing has to parse their text.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct CommandFacts {
    /// The time of the report that has the commands. An earlier release can replace the fix, and
    /// keeps these facts.
    pub checked_at: Option<String>,
    /// The namespaces that the command names.
    pub namespaces: Vec<String>,
    /// The program is Helm, which has its own flag for the context.
    pub is_helm: bool,
    /// The end of a command that is a pipeline, such as ` | grep metrics`. Only earlier releases
    /// have suggested pipelines.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub pipe: String,
    /// The `kubectl create` commands that the text of the fix quotes.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub quoted_creations: Vec<String>,
}

/// A commit in the repository from which Argo CD or Flux applies an object.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct IncidentCommit {
    /// The full hash.
    pub id: String,
    /// The name in the commit, which nobody has verified.
    pub author: String,
    /// The reason that the author has stated.
    pub title: String,
    pub url: String,
    #[schema(format = DateTime)]
    pub time: String,
    /// The changed files that concern the object.
    pub files: Vec<String>,
    /// True if nothing but its time points to the commit.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub by_time_alone: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub no_revert: Option<NoRevert>,
}

/// The reason why Opsdeck names a commit, but does not offer its revert.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum NoRevert {
    /// It came after the problem began.
    Later,
    /// It has switched authentication on, or has replaced a credential of the serving side.
    Protects,
    /// No line that Opsdeck follows has the suspected value.
    Untraced,
    /// It has changed a Secret or encrypted values.
    Secret,
}

impl IncidentCommit {
    pub fn short_id(&self) -> &str {
        self.id.get(..7).unwrap_or(&self.id)
    }

    /// Returns hash, author, title, link and doubts in one line.
    pub fn summary(&self) -> String {
        let Self { author, title, url, .. } = self;
        let time = if self.by_time_alone {
            " (suspected from timing alone)"
        } else {
            ""
        };
        let no_revert = match self.no_revert {
            Some(NoRevert::Later) => " (no revert: it came after the problem began)",
            Some(NoRevert::Protects) => " (no revert: that would reopen access)",
            Some(NoRevert::Secret) => " (no revert: it has changed a Secret)",
            Some(NoRevert::Untraced) => " (no revert: Opsdeck cannot follow the value to its line)",
            None => "",
        };
        format!("Commit {} by {author}: {title} {url}{time}{no_revert}", self.short_id())
    }
}

/// A closed incident in the same namespace.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct EarlierIncident {
    pub name: String,
    #[schema(format = DateTime)]
    pub resolved_at: String,
    /// Names the fix, the last change before the recovery, or has the note of a person.
    #[schema(value_type = String)]
    pub resolution: Phrase,
    /// Absent if the ChatCLI operator has given up.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ending: Option<crate::incident::IncidentEnding>,
}

#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct ReplicaCount {
    pub ready: i32,
    pub desired: i32,
}

/// A change of one field of an object.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct IncidentChange {
    /// For example `container app: memory limit 128Mi → 20Mi`.
    #[schema(value_type = String)]
    pub summary: Phrase,
    pub resource: ResourceRef,
    /// Path of the field, for example `spec.template.spec.containers[app].image`.
    pub field: String,
    /// Null if the field was added, or if its values are unknown.
    pub from: Option<String>,
    /// Null if the field was removed, or if its values are unknown.
    pub to: Option<String>,
    #[schema(format = DateTime)]
    pub time: Option<String>,
    /// The field manager that wrote the change, for example `kubectl-set`.
    pub manager: Option<String>,
    /// The words of its author in `kubernetes.io/change-cause`, which nobody has verified.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// Absent if the change is only listed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub blame: Option<Blame>,
    /// The change restricts access, so Opsdeck does not propose to undo it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub protects: bool,
}

impl IncidentChange {
    /// Returns the summary with the remarks on the change.
    pub fn line(&self) -> String {
        format!("{}{}", self.summary, change_remarks(self.blame, self.reason.as_deref()))
    }

    pub fn is_suspect(&self) -> bool {
        self.blame.is_some()
    }
}

/// Returns the text that follows the summary of a change. The words of its author come last.
pub fn change_remarks(blame: Option<Blame>, reason: Option<&str>) -> String {
    let blame = if blame == Some(Blame::Time) {
        " (suspected from timing alone)"
    } else {
        ""
    };
    reason.map_or(blame.into(), |reason| format!("{blame}, stated reason: \"{reason}\""))
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct SuggestedFix {
    pub text: String,
    pub command: Option<String>,
    /// The command only shows something.
    pub read_only: bool,
    /// The command opens an editor, in which a person makes the change.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub opens_editor: bool,
    /// Opsdeck has not signed the text and the command, so somebody else can have written them.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub unverified: bool,
}

impl SuggestedFix {
    pub const UNVERIFIED: &str = "Not verified by Opsdeck: ";

    /// Returns the text for an output that has no other place for `unverified`.
    pub fn marked_text(&self) -> String {
        let is_marked = self.unverified && !self.text.is_empty();
        [if is_marked { Self::UNVERIFIED } else { "" }, &self.text].concat()
    }
}

/// The part of an object from which a fact was read.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum EvidenceOrigin {
    /// The settings of the object, its labels, or its absence.
    Spec,
    /// The status of the object, with its conditions.
    Status,
    Event,
    Log,
    /// A measurement, such as the share of failed requests.
    Signal,
    /// A conclusion of Opsdeck. An origin of a later release is read as this one.
    #[serde(other)]
    Other,
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct IncidentEvidence {
    /// Place of the fact, such as `event of pod checkout-7d4b`.
    pub source: String,
    pub text: String,
    #[schema(format = DateTime)]
    pub time: Option<String>,
    /// Absent in the reports of SLOs and of earlier releases.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub origin: Option<EvidenceOrigin>,
    /// The object from which the fact was read. Absent if `origin` is.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub object: Option<ResourceRef>,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct IncidentPod {
    pub namespace: String,
    pub name: String,
    pub ready: bool,
    /// As in the output of kubectl: `Running`, `CrashLoopBackOff`.
    pub status: String,
    pub restarts: i32,
    pub node: Option<String>,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct KubernetesEvent {
    /// Kind and name: `Pod checkout-7d4b`.
    pub object: String,
    pub reason: String,
    pub message: String,
    pub warning: bool,
    pub count: i32,
    #[schema(format = DateTime)]
    pub time: Option<String>,
}
