//! Derives the status, the API item, the audit events and the metrics from the record.

use super::{CONTROLLER, DrillRecord, EXPERIMENT_LABEL, Ending, Run, approval, record::RECORD};
use crate::{
    access::audit::{Author, with_phrases},
    approvals::approver,
    fixes::view::masked_phrase,
    formats::duration,
    storage::{
        object::{Conditions, MANAGED_BY_LABEL, MANAGER, replace, uid},
        wire,
    },
    views::metrics::{self, Sample},
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{
    Phrase, Phrases,
    drill::{DrillItem, DrillRun},
    phrase,
};
use opsdeck_resources::{
    API_VERSION, AuditEventSpec, Change, ChaosExperiment, ChaosExperimentStatus, ChaosState, Kind, Typed as _,
    audit_event::AuditedResource, moment,
};
use serde_json::{Value, json};

/// Returns the write that updates the status. The times are conditions, because the operator's
/// schema would prune new fields.
pub fn status(experiment: &ChaosExperiment, record: &DrillRecord, now: Timestamp) -> Option<Change> {
    let (old, run) = (experiment.status.as_ref(), record.runs.last());
    let (state, result) = summary(record);
    let mut status = ChaosExperimentStatus {
        state,
        result: result.into(),
        started_at: run.and_then(|run| Some(run.started.as_ref()?.at)),
        completed_at: run.and_then(|run| run.ended_at),
        ..ChaosExperimentStatus::default()
    };
    if let Some((item, started)) = run.map(run_item).zip(run.and_then(Run::effects)) {
        let format = |seconds| duration::format(SignedDuration::from_secs(seconds));
        status.pods_affected = started.pods_affected as i32;
        status.recovery_verified = item.recovery_seconds.is_some() && status.completed_at.is_some();
        status.recovery_time = item.recovery_seconds.map(format).unwrap_or_default();
        status.pre_experiment_snapshot = format!("ready={}", started.ready_before);
        status.post_experiment_snapshot = format!("ready={}", started.ready_after);
        status.conditions = old.map(|old| old.conditions.clone()).unwrap_or_default();
        let mut conditions = Conditions::new(&mut status.conditions, experiment, now);
        let ready = format!("{} of {} pods stayed ready", started.stayed_ready, started.ready_before);
        conditions.set("KeptServing", started.has_kept_serving(), "Measured", &ready);
        for (type_, seconds) in [
            ("Detected", item.detection_seconds),
            ("Notified", item.first_message_seconds),
            ("Acknowledged", item.acknowledgement_seconds),
            ("Recovered", item.recovery_seconds),
        ] {
            let message = seconds.map_or("has not happened".into(), |seconds| {
                format!("after {}", format(seconds))
            });
            conditions.set(type_, seconds.is_some(), "Measured", &message);
        }
    }
    replace(experiment, old, &status)
}

/// Returns the write for an experiment outside the listed namespaces. It stays pending, because
/// the operator may come back and run it. A run of Opsdeck that has started is aborted.
pub fn unlisted_status(experiment: &ChaosExperiment, reason: Phrase) -> Option<Change> {
    let mut status = experiment.status.clone().unwrap_or_default();
    if is_final(&status.state) || (status.state.is_known() && experiment.annotation(RECORD.key).is_none()) {
        return None;
    }
    status.state = match status.state {
        ChaosState::Running => ChaosState::Aborted,
        _ => ChaosState::Pending,
    };
    status.result = reason.into();
    replace(experiment, experiment.status.as_ref(), &status)
}

/// Returns the write for an experiment without a valid record. The result of a single run stays.
pub fn abandoned_status(experiment: &ChaosExperiment) -> Option<Change> {
    let mut status = experiment.status.clone().unwrap_or_default();
    let was_scheduled = !experiment.spec.schedule.is_empty() && experiment.annotation(RECORD.key).is_some();
    if is_final(&status.state) && !was_scheduled {
        return None;
    }
    let reason = phrase!(
        "This experiment does not run: it is a copy, or from a time when Opsdeck ran no drills here. Delete it and \
         create it again."
    );
    (status.state, status.result) = (ChaosState::Aborted, reason.into());
    replace(experiment, experiment.status.as_ref(), &status)
}

/// `why_off` tells why nothing runs in the namespace of the experiment.
pub fn item(experiment: &ChaosExperiment, record: Option<&DrillRecord>, why_off: Option<Phrase>) -> DrillItem {
    let (spec, status) = (&experiment.spec, experiment.status.clone().unwrap_or_default());
    let current = record.filter(|record| !record.is_behind(experiment));
    let known: Phrases = record.map(|record| summary(record).1).into_iter().collect();
    let stored = (status.state, known.get(&status.result));
    let (state, message) = (current.filter(|_| why_off.is_none())).map_or(stored, summary);
    let next_at = current.and_then(|record| record.next_at);
    let why_off = why_off.filter(|_| !is_final(&state) || next_at.is_some());
    DrillItem {
        name: experiment.name().to_owned(),
        namespace: experiment.namespace().to_owned(),
        experiment_type: spec.experiment_type.to_string(),
        target: wire::resource(&spec.target),
        duration: spec.duration.clone(),
        schedule: spec.schedule.clone(),
        state: if state.is_known() { state } else { ChaosState::Pending }.to_string(),
        next_run_at: next_at.filter(|_| why_off.is_none()).map(moment::format),
        message: why_off.unwrap_or_else(|| masked_phrase(&message)),
        runs: record.iter().flat_map(|it| &it.runs).rev().map(run_item).collect(),
    }
}

/// Returns the audit event of the start or of the end of a run. Its name is fixed, so the API
/// server refuses a second start of the same run.
pub fn audit_event(experiment: &ChaosExperiment, run: &Run, now: Timestamp) -> Change {
    let step = if run.ended_at.is_some() { "ended" } else { "started" };
    let pods = run.started.iter().flat_map(|started| &started.pods);
    let approvers = run.evaluation().map(|it| approver::names(it.seats()));
    let mut details = approval::parameters(run);
    details.extend([
        ("pods".into(), Vec::from_iter(pods.map(|pod| &*pod.name)).join(", ")),
        ("approvers".into(), approvers.unwrap_or_default()),
        ("state".into(), run.state().to_string()),
        ("result".into(), run.message.to_string()),
    ]);
    details.retain(|_, text| !text.is_empty());
    let spec = AuditEventSpec {
        details,
        ..AuditEventSpec::new(&format!("drill_{step}"), AuditedResource::of(experiment), now)
    };
    let event = Author::Controller(CONTROLLER).create_event(run.event_name(step), spec);
    with_phrases(event, &Phrases::from_iter([run.message.clone()]))
}

/// Returns the metrics of a run that has ended.
pub fn samples(run: &Run) -> Vec<Sample> {
    let (kind, item) = (run.plan.kind.as_str(), run_item(run));
    let result = match run.ending {
        Some(Ending::Completed) => "completed",
        Some(Ending::DryRun) => "dry_run",
        Some(Ending::Aborted) => "aborted",
        Some(Ending::Failed) | None => "failed",
    };
    let mut samples = vec![
        metrics::CHAOS_EXPERIMENTS.sample(&[kind, result], 1.0),
        metrics::CHAOS_PODS.sample(&[kind], item.pods_affected as f64),
    ];
    samples.extend((item.recovery_seconds).map(|seconds| metrics::CHAOS_RECOVERY.sample(&[kind], seconds as f64)));
    samples
}

/// Returns the metadata of the request or the pod of a run, which are deleted with the experiment.
pub(super) fn owned_metadata(experiment: &ChaosExperiment, run: &Run) -> Value {
    let (kind, name) = (Kind::ChaosExperiment.as_str(), experiment.name());
    json!({
        "name": run.object_name(), "namespace": experiment.namespace(),
        "labels": {MANAGED_BY_LABEL: MANAGER, EXPERIMENT_LABEL: name},
        "ownerReferences": [{"apiVersion": API_VERSION, "kind": kind, "name": name, "uid": uid(experiment)}],
    })
}

fn is_final(state: &ChaosState) -> bool {
    matches!(state, ChaosState::Completed | ChaosState::Failed | ChaosState::Aborted)
}

fn summary(record: &DrillRecord) -> (ChaosState, Phrase) {
    match (&record.refusal, record.runs.last(), record.next_at) {
        (Some(refusal), ..) => (ChaosState::Failed, refusal.clone()),
        (None, Some(run), _) => (run.state(), message(run)),
        (None, None, Some(_)) => (ChaosState::Pending, phrase!("Waits for its schedule.")),
        (None, None, None) => (ChaosState::Pending, phrase!("The experiment is not enabled.")),
    }
}

fn message(run: &Run) -> Phrase {
    if run.ending == Some(Ending::Aborted) && run.ended_at.is_none() {
        let wait = phrase!("The fault is over, and the drill waits for the recovery until recoveryTimeout.");
        return phrase!("{} {wait}", run.message);
    }
    run.message.clone()
}

fn run_item(run: &Run) -> DrillRun {
    let effects = run.effects();
    let response = effects.and_then(|started| started.response.as_ref());
    let seconds = |at: Option<Timestamp>| Some(at?.duration_since(effects?.at).as_secs());
    DrillRun {
        state: run.state().to_string(),
        message: message(run),
        due_at: moment::format(run.due_at),
        started_at: run.started.as_ref().map(|started| moment::format(started.at)),
        approval: run.approval.as_ref().map(|_| run.object_name()),
        pods_affected: effects.map_or(0, |started| started.pods_affected),
        kept_serving: effects.map(|started| started.has_kept_serving()),
        incident: response.map(|it| it.incident.clone()),
        detection_seconds: seconds(response.map(|it| it.detected_at)),
        first_message_seconds: seconds(response.and_then(|it| it.first_message_at)),
        acknowledgement_seconds: seconds(response.and_then(|it| it.acknowledged_at)),
        recovery_seconds: seconds(effects.filter(|it| !it.has_timed_out).and_then(|it| it.recovered_at)),
    }
}
