//! Writes the fix of a problem. Its advice, its command and its action come from the same remedy.

use opsdeck_api::{Phrase, WorkloadKind, phrase};

use super::{choice::Choice, commands::can_work, holds::Hold};
use crate::{
    changes::Blame,
    facts::{Index, revisions::can_roll_back},
    model::{
        Cause, Command, Fix, NoRemedyReason, Remedy, ResourceRef, Symptom, Verb,
        text::{join, names},
    },
    suspects::{Suspects, Suspicion},
};

pub(super) struct Advisor<'s, 'a> {
    index: &'s Index<'a>,
    symptom: &'s Symptom,
    suspects: &'s Suspects,
    suggested: &'s [Remedy],
    suspicion: Option<&'s Suspicion>,
    is_by_time_alone: bool,
    holds: &'s [Hold],
}

impl<'s, 'a> Advisor<'s, 'a> {
    pub(super) fn new(
        index: &'s Index<'a>,
        symptom: &'s Symptom,
        suspects: &'s Suspects,
        choice: &'s Choice<'s>,
    ) -> Self {
        let is_waiting = choice.outcome == Err(NoRemedyReason::AwaitsError);
        let is_by_time_alone = match choice.remedies().first() {
            Some(best) => choice.by_time_alone.contains(best),
            None => suspects.blame() == Some(Blame::Time) && !symptom.rules_out_rollback(),
        };
        Self {
            index,
            symptom,
            suspects,
            suggested: choice.suggested,
            holds: &choice.holds,
            suspicion: if is_waiting || !choice.holds.is_empty() {
                None
            } else {
                suspects.suspicion.as_ref()
            },
            is_by_time_alone,
        }
    }

    pub(super) fn fix(&self, remedies: &[Remedy]) -> Option<Fix> {
        if let (Some(hold), []) = (self.holds.first(), remedies) {
            return Some(self.without_remedy(hold));
        }
        let mut fix = self.best_fix(remedies).or_else(|| self.symptom.fix.clone())?;
        // The text can repeat that of the rule as an alternative.
        if let Some(own) = &self.symptom.fix {
            fix.quoted_creations.clone_from(&own.quoted_creations);
        }
        match self.suspects.protection.clone() {
            Some(advice) if remedies.is_empty() => {
                return Some(Fix {
                    text: join([advice, fix.text.clone()]),
                    ..fix
                });
            }
            Some(advice) => fix.text = join([fix.text, advice]),
            None => {}
        }
        if let [Remedy::ReplacePods { workload }] = remedies {
            fix.text = join([
                fix.text,
                phrase!("A restart of {workload} can end the symptom, but not its cause."),
            ]);
        } else if self.is_by_time_alone {
            fix.text = join([fix.text, "Only the timing points to this change.".into()]);
        }
        if let Some(hold) = self.holds.iter().find(|it| it.does_harm) {
            fix.text = join([fix.text, hold.text.clone()]);
        }
        Some(fix)
    }

    /// Returns the sign, and the advice of the rule unless that leads to the same harm.
    fn without_remedy(&self, hold: &Hold) -> Fix {
        let is_own = self.holds.iter().any(|it| self.suggested.contains(&it.remedy));
        let own = if is_own { None } else { self.symptom.fix.clone() };
        let own = own.unwrap_or_default();
        let request = "A person can still request it.".into();
        let text = join([hold.text.clone(), request, own.text.clone()]);
        if own.is_read_only() {
            return Fix { text, ..own };
        }
        Fix::new(text).describe(&self.symptom.resource)
    }

    /// Returns the fix for the best remedy, or else for the suspicion. None keeps that of the rule.
    fn best_fix(&self, remedies: &[Remedy]) -> Option<Fix> {
        // These remedies do not replace the search for the error.
        let mut remedies = remedies
            .iter()
            .filter(|it| !matches!(it, Remedy::RetryJob { .. } | Remedy::ReplacePods { .. }));
        let working = remedies.clone().find(|remedy| can_work(self.index, remedy));
        if let Some(remedy) = working {
            return Some(self.with_command(Fix::new(self.advice(remedy)), remedy));
        }
        let is_suspected = matches!(self.suspicion, Some(Suspicion::Template { .. }));
        let dropped = remedies.next();
        if let Some(remedy) = dropped.filter(|it| !is_suspected || !self.suggested.contains(it)) {
            return Some(Fix::new(self.advice(remedy)).edit(remedy.resource()));
        }
        let own = self.symptom.fix.clone().unwrap_or_default();
        let Suspicion::Template {
            workload,
            revision,
            subject,
        } = self.suspicion?
        else {
            let text = self.own_advice();
            return Some(Fix { text, ..own });
        };
        let fix = Fix::new(self.restore(workload, *revision, subject));
        Some(match revision.filter(|_| can_roll_back(self.index, workload)) {
            Some(revision) => fix.command(Command::rollback(workload, revision)),
            None if dropped.is_some() || (own.command.is_some() && !own.is_read_only()) => fix.edit(workload),
            None => Fix { text: fix.text, ..own },
        })
    }

    fn with_command(&self, mut fix: Fix, remedy: &Remedy) -> Fix {
        let Some(command) = remedy.command(self.index) else {
            let objects = [&self.symptom.resource].into_iter().chain(&self.symptom.affected);
            let namespace = objects.map(|it| it.namespace.as_str()).find(|it| !it.is_empty());
            let arguments = namespace.map(|namespace| vec!["-n", namespace]);
            return fix.command(Verb::OpsdeckFix.with(&arguments.unwrap_or_default()));
        };
        // An action applies to the object of its incident.
        if *remedy.resource() == self.symptom.resource
            && let Some((action, key, value)) = action(remedy)
        {
            (fix.action, fix.params) = (Some(action), [(key.into(), value)].into());
        }
        fix.command(command)
    }

    fn advice(&self, remedy: &Remedy) -> Phrase {
        let restart = |restarts: &[ResourceRef]| {
            let sentence = names(restarts.iter()).map(|names| phrase!("Then restart {names}."));
            sentence.unwrap_or_default()
        };
        let advice = match remedy {
            _ if self.suggested.contains(remedy) => return self.own_advice(),
            // Only rules suggest these remedies.
            Remedy::Correct { .. }
            | Remedy::RaiseMemoryLimit { .. }
            | Remedy::ReplacePods { .. }
            | Remedy::Uncordon { .. }
            | Remedy::RaiseMaximum { .. }
            | Remedy::RetryJob { .. } => return self.own_advice(),
            Remedy::Scale { .. } if self.symptom.cause == Cause::ScaledToZero => return self.own_advice(),
            Remedy::Scale { workload, replicas } => phrase!("Set the replicas of {workload} back to {replicas}."),
            Remedy::Rollback {
                workload,
                revision,
                subject,
            } => return self.restore(workload, Some(*revision), subject),
            Remedy::RestoreJob { cron_job, subject, .. } => return self.restore(cron_job, None, subject),
            Remedy::Revert {
                resource,
                subject,
                restarts,
                ..
            } => {
                let keeps_pod = WorkloadKind::keeps_failing_pods(&resource.kind);
                let deletion =
                    keeps_pod.then(|| "Then delete pods that are not ready, which the StatefulSet keeps.".into());
                join([
                    self.undo(resource, None, subject),
                    deletion.unwrap_or_default(),
                    restart(restarts),
                ])
            }
            Remedy::Recreate { resource, restarts, .. } => join([
                phrase!("Create {resource} again, which was deleted."),
                restart(restarts),
            ]),
            Remedy::Restart { workload, .. } => phrase!("Restart {workload}. That treats the symptom."),
            Remedy::ResetVolume { pod, volume, .. } => {
                let deletion = phrase!("Deleting the pod {pod} can end the problem, but loses the files in {volume}.");
                return join([self.own_advice(), deletion]);
            }
            Remedy::SuspendJob { job } => phrase!("Suspend {job}, unless it must finish."),
            Remedy::Delete { resource } => {
                phrase!("Delete {resource}, unless it is intended. The problem began after its creation.")
            }
            Remedy::DeleteOutdatedPod { .. } => {
                return "Delete the pod. It has an earlier template, and the StatefulSet does not replace a pod that is \
                        not ready."
                    .into();
            }
        };
        self.before_own(advice)
    }

    /// Returns the advice to restore an earlier pod template.
    fn restore(&self, workload: &ResourceRef, revision: Option<i64>, subject: &Phrase) -> Phrase {
        self.before_own(join([
            self.undo(workload, revision, subject),
            self.suspects.leftovers.clone(),
        ]))
    }

    fn undo(&self, resource: &ResourceRef, revision: Option<i64>, subject: &Phrase) -> Phrase {
        let object = (*resource != self.symptom.resource).then(|| phrase!(" of {resource}"));
        let object = object.unwrap_or_default();
        match revision.filter(|_| can_roll_back(self.index, resource)) {
            Some(revision) => {
                phrase!("Roll back to revision {revision}{object}, which undoes the change to the {subject}.")
            }
            None => phrase!("Undo the change to the {subject}{object}."),
        }
    }

    /// Appends the advice of the rule as an alternative.
    fn before_own(&self, advice: Phrase) -> Phrase {
        let alternative = self.symptom.fix.as_ref().map(Fix::as_alternative);
        join([advice, alternative.unwrap_or_default()])
    }

    /// Returns the advice of the rule, after that on a changed configuration.
    fn own_advice(&self) -> Phrase {
        let own = self.symptom.fix.clone().unwrap_or_default().text;
        match self.suspicion {
            Some(Suspicion::Config { advice, .. }) => join([advice.clone(), own]),
            _ => own,
        }
    }
}

/// Returns the type and the parameter of the action, for the remedies that [`Fix::action`] shows.
fn action(remedy: &Remedy) -> Option<(String, &'static str, String)> {
    let kind = &remedy.resource().kind;
    Some(match remedy {
        Remedy::Rollback { revision, .. } => (format!("Rollback{kind}"), "toRevision", revision.to_string()),
        Remedy::Scale { replicas, .. } => (format!("Scale{kind}"), "replicas", replicas.to_string()),
        Remedy::DeleteOutdatedPod { pod, .. } => ("DeleteStatefulSetPod".into(), "pod", pod.clone()),
        Remedy::Uncordon { node } => ("UncordonNode".into(), "node", node.name.clone()),
        _ => return None,
    })
}
