//! The result of `opsdeck verify`. All formats print it.

use super::command::Ending;
use crate::cli::diagnose::finding::{add_context_to_advice, join};
use jiff::Timestamp;
use opsdeck_api::{
    change::ChangeItem,
    diagnosis::EvidenceOrigin,
    verdict::{ChangeVerdict, VerdictState},
};
use opsdeck_cluster::ClusterAccess;
use opsdeck_controllers::verification::{Settings, Verification, Verified};
use opsdeck_diagnosis::{Change, Command, Finding, Reaches, ResourceRef, Verb};
use opsdeck_domain::views::changes::items;
use opsdeck_remediation::proof::{Watched, sentence};
use serde::Serialize;
use serde_json::{Map, json};
use std::collections::{BTreeMap, BTreeSet};

const UNSEEN_CALLERS: &str = "Callers in other namespaces were not checked. --caller-namespaces adds them.";
const UNSEEN_DELETIONS: &str = "Deleted objects can be missing. They are seen if the deploy runs behind --.";

#[derive(Debug, Serialize)]
#[serde(rename = "Verification", rename_all = "camelCase", tag = "kind")]
pub(super) struct Report {
    pub namespace: String,
    pub verdict: VerdictState,
    pub exit_code: u8,
    /// One sentence.
    pub summary: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub command_exit_code: Option<u8>,
    /// The failed ones come first.
    pub changes: Vec<Item>,
    /// The problems behind the verdict, as they were when they decided it.
    pub findings: Vec<Finding>,
    /// The commands that take the failed changes back, in their order.
    pub undo: Vec<String>,
    pub watched: Vec<Watched>,
    /// The problems that do not count, and what could not be read.
    pub remarks: BTreeSet<String>,
    pub time: Timestamp,
}

/// The write of one object.
#[derive(Debug, Serialize)]
pub(super) struct Item {
    pub resource: ResourceRef,
    pub verdict: ChangeVerdict,
    pub text: String,
    pub fields: Vec<ChangeItem>,
}

impl Report {
    pub(super) fn new(verification: &Verification, ending: Ending, access: &ClusterAccess) -> Self {
        let namespace = &verification.settings.namespace;
        let mut writes = Vec::from_iter(&verification.writes);
        writes.sort_by_key(|it| it.trial.judgement.state != VerdictState::Failed);
        let judgements = || writes.iter().map(|it| &it.trial.judgement);
        let (verdict, summary) = conclude(verification, ending);
        let mut findings = Vec::from_iter(judgements().filter_map(|it| it.finding.clone()));
        if ending.failure_code().is_some() {
            findings.extend(verification.seen.values().cloned());
        }
        let mut known = BTreeSet::new();
        findings.retain(|finding| known.insert(finding.resource.clone()));
        let undo = undo(verification);
        for finding in &mut findings {
            // After a rollback with kubectl, Helm's release would still have the change.
            if let Some(fix) = &mut finding.fix
                && undo.iter().any(Command::is_helm)
            {
                fix.command.take_if(|command| matches!(command.verb, Verb::Undo));
            }
            // The command has rolled the change back, so the advice is about a past state.
            if writes.iter().any(|it| it.is_replaced) {
                finding.fix.iter_mut().for_each(|fix| fix.command = None);
            }
            add_context_to_advice(access, finding);
        }
        let watched = judgements().flat_map(|it| &it.watched);
        let watched: BTreeMap<_, _> = watched.map(|it| (&it.resource, it)).collect();
        let mut remarks: BTreeSet<_> = judgements().flat_map(|it| it.remarks.clone()).collect();
        remarks.retain(|remark| findings.iter().all(|it| !remark.starts_with(it.summary.as_str())));
        remarks.extend(gaps(verification));
        let describe = |it: &&Verified| Item {
            resource: it.trial.write.object.clone(),
            verdict: it.trial.judgement.verdict(namespace),
            text: it.trial.judgement.text.clone(),
            fields: items(&it.changes, &verification.cluster),
        };
        Self {
            namespace: namespace.clone(),
            exit_code: ending.failure_code().unwrap_or(match verdict {
                VerdictState::Healthy => 0,
                VerdictState::Failed => 1,
                _ => 2,
            }),
            verdict,
            summary,
            command_exit_code: ending.command_code,
            changes: writes.iter().map(describe).collect(),
            undo: undo.into_iter().map(|it| in_context(it, access)).collect(),
            watched: watched.into_values().cloned().collect(),
            findings,
            remarks,
            time: verification.now(),
        }
    }

    /// Returns the sentences about the data on which the verdict rests.
    pub(super) fn basis(&self) -> Vec<String> {
        let describe = |it: &Watched| {
            let role = if it.is_caller { " (caller)" } else { "" };
            // `has_logs` covers only the ready pods. The diagnosis reads the failing ones.
            let mut own = self
                .findings
                .iter()
                .filter(|finding| finding.concerns().any(|object| *object == it.resource));
            let logs = if it.has_logs {
                "logs"
            } else if !it.is_caller && own.any(quotes_log) {
                "logs of failing pods"
            } else {
                "no logs"
            };
            let requests = it.success_ratio.filter(|_| it.requests > 0).map(|ratio| {
                format!(
                    ", {} requests, {:.0}% server errors",
                    it.requests,
                    100.0 - (ratio * 100.0).floor()
                )
            });
            format!("{}{role}: state, {logs}{}", it.resource, requests.unwrap_or_default())
        };
        let mut lines = Vec::from_iter(self.watched.iter().map(describe));
        if !lines.is_empty() && self.watched.iter().all(|it| it.requests == 0) {
            lines.push("No request was seen in logs or metrics, so errors that only requests cause can remain.".into());
        }
        lines
    }
}

fn quotes_log(finding: &Finding) -> bool {
    finding.evidence.iter().any(|it| it.origin == EvidenceOrigin::Log)
        || finding.clues.iter().any(|it| it.origin == EvidenceOrigin::Log)
}

pub(super) fn unchanged(settings: &Settings) -> String {
    let place = match &settings.object {
        Some(object) => format!("for {object}"),
        None => format!("in the namespace {}", settings.namespace),
    };
    match settings.since {
        Some(since) => format!("nothing has changed {place} in the last {since:#}"),
        None => format!("the command has changed nothing {place}"),
    }
}

fn conclude(verification: &Verification, ending: Ending) -> (VerdictState, String) {
    use VerdictState::{Failed, Healthy, Unclear};
    let (settings, state) = (&verification.settings, verification.state());
    let command = ending.command_code.filter(|code| *code != 0);
    match (state, command) {
        (_, Some(code)) => (Failed, format!("The command has failed with exit code {code}.")),
        (Some(Failed), _) => (Failed, "The change has made something worse.".into()),
        _ if ending.signal_code.is_some() => (Unclear, "A signal has ended the verification.".into()),
        _ if verification.outage.is_some() => (Unclear, "The cluster cannot be read.".into()),
        (None, _) => (Healthy, sentence(&unchanged(settings))),
        (Some(Healthy), _) => (Healthy, describe_pass(verification)),
        _ if verification.has_timed_out => {
            let timeout = settings.timeout;
            (
                Unclear,
                format!("There is no verdict after {timeout:#}. --timeout allows more time."),
            )
        }
        _ => (Unclear, "The effect of the change is unknown.".into()),
    }
}

/// Names what a pass has not seen, because a pipeline often shows only this sentence.
fn describe_pass(verification: &Verification) -> String {
    let writes = &verification.writes;
    let mut watched = writes.iter().flat_map(|it| &it.trial.judgement.watched);
    let has_new_pod = writes
        .iter()
        .flat_map(|it| &it.reach.workloads)
        .any(|it| it.has_new_pod);
    let gap = match (watched.any(|it| it.requests > 0), has_new_pod) {
        (true, true) => "",
        (true, false) => ", but no new pod was seen",
        (false, true) => ", but no request was seen",
        (false, false) => ", but no request and no new pod was seen",
    };
    let soak = verification.settings.soak;
    format!("Nothing has become worse for {soak:#} after the rollout{gap}.")
}

fn gaps(verification: &Verification) -> impl Iterator<Item = String> {
    let unread = verification.diagnoser.watches.unchecked();
    let unread = (!unread.is_empty()).then(|| format!("Not read: {}.", join(unread.iter())));
    let errors = [verification.outage.clone(), verification.diagnoser.prometheus_warning()];
    let settings = &verification.settings;
    let callers = settings.caller_namespaces.is_none().then_some(UNSEEN_CALLERS);
    let deletions = settings.since.map(|_| UNSEEN_DELETIONS);
    let unseen = callers.into_iter().chain(deletions).map(String::from);
    errors
        .into_iter()
        .flatten()
        .map(|text| sentence(&text))
        .chain(unread)
        .chain(unseen)
}

fn undo(verification: &Verification) -> Vec<Command> {
    let reaches = Reaches::new(&verification.cluster, verification.now());
    let mut failed = Vec::from_iter(&verification.writes);
    failed.retain(|it| it.trial.judgement.state == VerdictState::Failed && !it.is_replaced);
    let mut commands = Vec::new();
    // A failed rollout can be the effect of a ConfigMap that was written with it.
    for verified in &verification.writes {
        let mut users = verified.reach.workloads.iter().map(|it| &it.resource);
        if failed.iter().any(|it| std::ptr::eq(*it, verified))
            || (!verified.is_replaced && users.any(|user| failed.iter().any(|it| it.trial.write.object == *user)))
        {
            let command = reaches.undo(&verified.trial.write, &verified.changes);
            commands.extend(command.map_or_else(|| restore_config(verified, verification), |it| vec![it]));
        }
    }
    if commands.iter().any(Command::is_helm) {
        // One rollback restores all objects of its release.
        let mut releases = BTreeSet::new();
        commands.retain(|command| command.release().is_some_and(|name| releases.insert(name.to_owned())));
    }
    commands
}

/// Returns no commands if an earlier value of the ConfigMap is unknown, long or secret.
fn restore_config(verified: &Verified, verification: &Verification) -> Vec<Command> {
    let (object, shown) = (
        &verified.trial.write.object,
        items(&verified.changes, &verification.cluster),
    );
    let earlier = |(change, item): (&Change, &ChangeItem)| {
        let value = change.earlier.clone()?;
        let is_public = value.is_null() || value.as_str() == item.from.as_deref();
        is_public.then_some((change.field.key_after("data")?.to_owned(), value))
    };
    let data: Option<Map<_, _>> = verified.changes.iter().zip(&shown).map(earlier).collect();
    let Some(data) = data.filter(|_| object.kind == "ConfigMap") else {
        return Vec::new();
    };
    let patch = Verb::Patch
        .of(object)
        .with(&["-p", &json!({ "data": data }).to_string()]);
    let readers = verified.reach.workloads.iter().filter(|it| !it.awaits_files);
    [patch]
        .into_iter()
        .chain(readers.map(|it| Verb::Restart.of(&it.resource)))
        .collect()
}

fn in_context(mut command: Command, access: &ClusterAccess) -> String {
    if let Some(context) = &access.context {
        command = command.in_context(context);
    }
    if let Some(file) = &access.kubeconfig {
        command = command.with(&["--kubeconfig", &file.to_string_lossy()]);
    }
    command.to_string()
}
