//! Chooses the earlier revisions of a workload that can end a problem.

use k8s_openapi::{api::core::v1::Service, apimachinery::pkg::util::intstr::IntOrString};
use opsdeck_api::WorkloadKind;
use opsdeck_resources::built_in::Json;
use serde_json::Value;

use super::{
    period::Onset,
    relevance::{can_explain, relevance, revisions_for},
    smallest,
};
use crate::{
    changes::{
        diff::diff,
        stamps::Stamps,
        weight::{MAX_CHANGE_AGE, PROVEN_AFTER},
    },
    facts::{
        Index, Workload,
        config::UsedConfig,
        managers::last_write,
        metadata::{controller, name},
        revisions::Revision,
    },
    model::{Cause, Change, Remedy, Symptom},
};

/// The revisions of the workload of a symptom.
pub(super) struct Revisions<'r, 'a> {
    index: &'r Index<'a>,
    symptom: &'r Symptom,
    workload: &'r Workload<'a>,
    /// Newest first. Never empty.
    list: Vec<Revision<'a>>,
    current: Value,
    stamps: Stamps,
}

impl<'r, 'a> Revisions<'r, 'a> {
    /// Returns None if the workload has no revisions, or if an operator would undo a rollback.
    pub(super) fn of(index: &'r Index<'a>, symptom: &'r Symptom, workload: &'r Workload<'a>) -> Option<Self> {
        let resource = &workload.resource;
        if !WorkloadKind::has_revisions(&resource.kind) || controller(workload.metadata?).is_some() {
            return None;
        }
        let list = revisions_for(index, workload, symptom);
        let current = list.first()?.template()?;
        Some(Self {
            index,
            symptom,
            workload,
            stamps: Stamps::of(workload, &list),
            list,
            current,
        })
    }

    /// Returns the rollbacks, best first. `suspected` is the position of the revision from before a
    /// change on which the cause depends.
    pub(super) fn rollbacks(&self, suspected: Option<usize>, onset: Onset, config: &UsedConfig) -> Vec<Remedy> {
        // Ready pods can fail their requests.
        let last_good = self.last_good().filter(|position| !self.list[*position].was_at_fault);
        let first = match suspected {
            Some(position) => last_good.max(Some(position)),
            None => self.before_onset(last_good, onset, config),
        };
        let Some(first) = first else {
            return Vec::from_iter(last_good.and_then(|position| self.restore_deadline(position)));
        };
        if last_good == Some(first) || self.workload.is_batch() {
            return Vec::from_iter(last_good.and_then(|position| self.rollback(position)));
        }
        let mut candidates =
            (first..self.list.len()).filter(|position| self.list[*position].has_failed(self.index) != Some(true));
        let Some(best) = candidates.next() else {
            return Vec::new();
        };
        // A revision that was replaced soon can be another broken one.
        let lifetime = self.list[best].created.zip(self.list[best - 1].created);
        let is_unproven = lifetime.is_some_and(|(start, end)| end.duration_since(start).abs() < PROVEN_AFTER);
        let template = self.list[best].template().unwrap_or_default();
        let next = candidates.find(|position| is_unproven && !self.changes(*position, &template).is_empty());
        let positions = [best].into_iter().chain(next);
        positions.filter_map(|position| self.rollback(position)).collect()
    }

    /// Returns the rollback to the last template that fits a Service, unless the Service is newer
    /// than the rollout.
    pub(super) fn rollback_for(&self, service: &Service) -> Option<Remedy> {
        let position = (1..self.list.len()).find(|position| {
            let template = self.list[*position].template();
            template.is_some_and(|template| fits_better(service, &template, &self.current))
        })?;
        let rollout = self.list[..position]
            .iter()
            .filter_map(|revision| revision.rolled_out())
            .min()?;
        let is_cause = self.index.age(rollout) <= MAX_CHANGE_AGE
            && last_write("Service", &service.metadata).is_none_or(|written| written <= rollout);
        self.rollback(position).filter(|_| is_cause)
    }

    /// Returns the reverts of single fields that come before a rollback, and then the rollback.
    /// `strategy` has the changes outside of the template that each of them also sets back.
    pub(super) fn narrow(&self, rollback: Remedy, strategy: &[&Change]) -> Vec<Remedy> {
        let changes = self.undone_by(&rollback);
        let mut parts = smallest::of_template(self.symptom, &changes);
        let revert = |part: Vec<&Change>| smallest::revert(&[part.as_slice(), strategy].concat(), Vec::new());
        let whole = parts.pop().filter(|_| !strategy.is_empty()).and_then(revert);
        let narrower = parts.into_iter().filter_map(revert);
        narrower.chain([whole.unwrap_or(rollback)]).collect()
    }

    pub(super) fn undone_by(&self, rollback: &Remedy) -> Vec<Change> {
        let position = self.list.iter().position(|earlier| match rollback {
            Remedy::Rollback { revision, .. } => earlier.number == Some(*revision),
            Remedy::RestoreJob { job, .. } => earlier.name == job,
            _ => false,
        });
        let mut changes = position.map_or_else(Vec::new, |position| self.changes(position, &self.current));
        for change in changes.iter_mut().filter(|_| self.workload.is_batch()) {
            change.field = format!("spec.jobTemplate.{}", change.field).into();
        }
        changes
    }

    /// Returns whether the template has other labels than the newest revision.
    pub(super) fn lack_desired_labels(&self) -> bool {
        let is_label = |change: &Change| change.field.starts_with("spec.template.metadata.labels");
        !self.workload.is_batch() && self.later_changes().unwrap_or_default().iter().any(is_label)
    }

    /// Returns the changes of the workload's template since its newest revision.
    fn later_changes(&self) -> Option<Vec<Change>> {
        let desired = self.workload.template?.to_value();
        Some(diff(&self.workload.resource, "spec.template", &self.current, &desired))
    }

    /// Returns the position of the newest revision that is known to work, unless it is the current
    /// one.
    pub(super) fn last_good(&self) -> Option<usize> {
        let set = self.index.cluster.stateful_sets.find(&self.workload.resource);
        // All replicas were ready with this revision.
        let completed = set.and_then(|set| set.status.as_ref()?.current_revision.as_deref());
        let is_good =
            |revision: &Revision<'_>| revision.works || (completed == Some(revision.name) && !revision.was_at_fault);
        self.list.iter().position(is_good).filter(|position| *position > 0)
    }

    /// Returns the position of the revision from before the rollout with which the problem began.
    fn before_onset(&self, last_good: Option<usize>, onset: Onset, config: &UsedConfig) -> Option<usize> {
        if self.list[0].works || !config.changes.is_empty() {
            return None;
        }
        let differs = |position: &usize| !self.changes(*position, &self.current).is_empty();
        let position = last_good.or_else(|| (1..self.list.len()).find(differs))?;
        let changes = self.changes(position, &self.current);
        let has_failed_before = self.list[position..].iter().any(|old| !old.failing_pods.is_empty());
        if has_failed_before || !changes.iter().any(|change| can_explain(self.symptom, change)) {
            return None;
        }
        if last_good.is_some() {
            return last_good;
        }
        let (old, new) = (&self.list[position], &self.list[position - 1]);
        // A template that was used before keeps its creation time. It can be somebody's rollback.
        let rollout = if new.created < old.created {
            new.first_pod.filter(|_| old.has_failed(self.index) == Some(false))?
        } else {
            new.rolled_out()?
        };
        // A restart after the rollout can have read other configuration.
        let is_config_known = position == 1 || config.unknown.is_empty();
        (is_config_known && onset.is_known() && onset.follows(rollout, PROVEN_AFTER)).then_some(position)
    }

    /// Returns the changes from the revision at a position to a template, except for restarts.
    fn changes(&self, position: usize, template: &Value) -> Vec<Change> {
        let Some(earlier) = self.list[position].template() else {
            return Vec::new();
        };
        let mut changes = diff(&self.workload.resource, "spec.template", &earlier, template);
        changes.retain(|change| !change.is_restart());
        self.stamps.mark(&mut changes);
        changes
    }

    fn rollback(&self, position: usize) -> Option<Remedy> {
        let changes = self.changes(position, &self.current);
        let rank = |change: &&Change| {
            let fit = (relevance(self.symptom, change), can_explain(self.symptom, change));
            (fit, !change.is_stamp)
        };
        let change = changes.iter().rev().max_by_key(rank)?;
        // The template of a CronJob or a paused Deployment can be corrected without a new revision.
        if self.later_changes()?.iter().any(|later| later.field == change.field) {
            return None;
        }
        let (workload, subject) = (self.workload.resource.clone(), change.subject());
        Some(match self.list[position].number {
            Some(revision) if !self.workload.is_batch() => Remedy::Rollback {
                workload,
                revision,
                subject,
            },
            _ if self.workload.is_batch() => Remedy::RestoreJob {
                cron_job: workload,
                job: self.list[position].name.into(),
                subject,
            },
            _ => return None,
        })
    }

    /// Returns the remedy for a CronJob whose Jobs fail since they have less time.
    fn restore_deadline(&self, position: usize) -> Option<Remedy> {
        let resource = &self.workload.resource;
        let deadline = |revision: &Revision<'_>| {
            let mut jobs = self.index.jobs(resource).iter();
            let job = jobs.find(|job| name(&job.metadata) == revision.name)?;
            Some(job.spec.as_ref()?.active_deadline_seconds.unwrap_or(i64::MAX))
        };
        let now = deadline(&self.list[0])?;
        let cron_job = self.index.cluster.cron_jobs.find(resource)?.spec.as_ref()?;
        let desired = cron_job.job_template.spec.as_ref()?.active_deadline_seconds;
        let is_lowered = desired == Some(now) && now < deadline(&self.list[position])?;
        (is_lowered && self.symptom.cause == Cause::JobFailed).then(|| Remedy::RestoreJob {
            cron_job: resource.clone(),
            job: self.list[position].name.into(),
            subject: "activeDeadlineSeconds".into(),
        })
    }
}

/// Returns whether a Service selects an earlier template but not the current one, or whether the
/// earlier one names a port of the Service more often.
fn fits_better(service: &Service, earlier: &Value, current: &Value) -> bool {
    let Some(spec) = &service.spec else { return false };
    let selects = |template: &Value| {
        let mut selector = spec.selector.iter().flatten();
        selector.all(|(key, value)| template["metadata"]["labels"][key] == **value)
    };
    let has_lost = |target: String| count_word(&earlier["spec"], &target) > count_word(&current["spec"], &target);
    let mut targets = spec.ports.iter().flatten().map(|port| match &port.target_port {
        Some(IntOrString::String(name)) => name.clone(),
        Some(IntOrString::Int(number)) => number.to_string(),
        None => port.port.to_string(),
    });
    let protocols = |template: &Value| ["UDP", "SCTP"].map(|protocol| count_word(&template["spec"], protocol));
    selects(earlier) && (!selects(current) || targets.any(has_lost) || protocols(earlier) != protocols(current))
}

fn count_word(value: &Value, word: &str) -> usize {
    let text = value.to_string();
    let words = text.split(|c: char| !c.is_ascii_alphanumeric() && c != '-');
    words.filter(|other| *other == word).count()
}
