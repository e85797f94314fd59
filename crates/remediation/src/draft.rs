//! A fix before its dry run.

mod builder;
mod undo;

pub(crate) use builder::{Builder, join_titles};
pub use undo::undo;

use crate::{
    Check, DiffLine, FieldChange, Operation, PreparedFix, Refusal, Request, availability, commands, diff, fields,
    manager,
    object::{Object as _, RESTARTED_AT, remove_job_identity, writable},
    precondition::{eviction, fingerprint, lasting_fingerprint},
    reads::refuse,
    stated,
};
use opsdeck_api::{Phrase, phrase, remark::EffectKind};
use opsdeck_diagnosis::Cluster;
use opsdeck_masking::Credentials;
use opsdeck_resources::ActionType;
use serde_json::{Value, json};
use std::sync::Arc;

const HIDDEN_COMMAND: &str = "The approvers could not read the new command, because a part of it would be masked. \
    Keep credentials out of it, or make the change with kubectl.";

/// Restricts and names the operations of a fix.
#[derive(Clone, Copy, Debug)]
pub struct FixContext<'a> {
    /// The only namespace whose objects may change. Empty if the target is cluster-scoped.
    pub namespace: &'a str,
    /// The namespace of Opsdeck's installation. Empty if the fix runs with the rights of a person.
    pub own_namespace: &'a str,
    /// Unique for the fix. Names of new objects derive from it, so they are created only once.
    pub key: &'a str,
    /// Written by restarts.
    pub time: jiff::Timestamp,
    /// False computes the diff locally. So does a dry run that RBAC forbids.
    pub dry_run: bool,
    /// The diagnosis has chosen the target and the values, so no caller can have made them up.
    pub is_from_rules: bool,
    /// Knows the credentials of the namespace. With None, only those of the objects are masked.
    pub cluster: Option<&'a Cluster>,
}

#[derive(Debug)]
pub struct Draft {
    /// Lacks the operations and what follows from them.
    fix: PreparedFix,
    is_from_rules: bool,
    namespace_credentials: Arc<Credentials>,
    pub steps: Vec<Step>,
}

/// An operation with the versions of its object.
#[derive(Debug)]
pub struct Step {
    pub operation: Operation,
    /// The object in the cluster. Null if the operation creates it.
    pub live: Value,
    /// The object after the earlier steps.
    pub(crate) before: Value,
    pub(crate) after: Value,
    /// Replaces the command that follows from the request.
    pub(crate) command: Option<String>,
    pub(crate) undo_command: Option<String>,
    /// Tells why an undo leaves the operation out.
    no_undo: Option<&'static str>,
}

/// The outcome of the dry run of a step.
#[derive(Debug)]
pub enum DryRun {
    Skipped,
    /// The server accepts the request, and has no object to show for it.
    Accepted,
    /// The server accepts the request only later. The text tells why.
    Delayed(Phrase),
    /// The object that the request was sent for, and the object that the server would store.
    Stored {
        live: Value,
        result: Value,
    },
}

// === impl Draft ===

impl Draft {
    /// Completes the fix with one dry run for each step.
    pub fn finish(self, dry_runs: Vec<DryRun>) -> Result<PreparedFix, Refusal> {
        let mut fix = self.fix;
        fix.is_checked_by_server = !dry_runs.iter().any(|dry_run| matches!(dry_run, DryRun::Skipped));
        let mut steps: Vec<Step> = Vec::new();
        for (mut step, dry_run) in self.steps.into_iter().zip(dry_runs) {
            match dry_run {
                DryRun::Stored { live, result } => step.record(live, result, &steps),
                DryRun::Delayed(reason) => fix.warnings.push(fix.phrases.add(reason)),
                DryRun::Skipped | DryRun::Accepted => {}
            }
            if step.has_effect() {
                steps.push(step);
            }
        }
        if steps.is_empty() {
            return refuse("The fix would change nothing, because the cluster already has these values.");
        }
        describe_undo(&mut fix, &steps);
        let actions = if self.is_from_rules { &[][..] } else { &fix.actions };
        let (credentials, guessed) = stated::masks(actions, &steps, &self.namespace_credentials);
        let has_free_text = actions
            .iter()
            .any(|it| matches!(it.action, ActionType::RevertField | ActionType::ApplyManifest));
        if steps.iter().any(|step| stated::hides_command(step, &credentials)) {
            if has_free_text {
                return refuse(HIDDEN_COMMAND);
            }
            let warning = phrase!("A part of the new command is masked. Read it with kubectl before you approve.");
            fix.warnings.push(fix.phrases.add(warning));
        }
        if !guessed.within(&fix.undo_commands.join("\n")).is_empty() {
            fix.undo_commands.clear();
        }
        for mut step in steps {
            if matches!(step.operation.request, Request::Patch { .. }) {
                step.operation.lasting_fingerprint = lasting_fingerprint(&step.before);
                let availability = availability::describe(&step.before, &step.after);
                fix.availability = availability.map(|text| fix.phrases.add(text)).or(fix.availability);
            }
            if step.is_reverted_by_manager() {
                fix.manager = fix.manager.or_else(|| manager::of(&step.live["metadata"]));
            }
            push_new(&mut fix.commands, step.command());
            let success = step.operation.check.describe(&step.operation);
            push_new(&mut fix.success, fix.phrases.add(success));
            step.operation.diff = step.diff();
            stated::mask_existing(&mut step.operation.diff, &guessed);
            fix.operations.push(step.operation);
        }
        fix.set_credentials(&credentials);
        Ok(fix)
    }
}

fn describe_undo(fix: &mut PreparedFix, steps: &[Step]) {
    let mut reversible: Vec<_> = steps.iter().rev().filter(|step| step.operation.is_reversible).collect();
    reversible.sort_by_key(|step| undo::order(&step.operation));
    let mut sentences = Vec::new();
    for step in &reversible {
        let object = &step.operation.object;
        let (sentence, command) = match step.operation.request {
            Request::Create { .. } => (
                phrase!("An undo deletes {}, unless somebody has changed it since.", object),
                commands::delete(object, false),
            ),
            Request::Delete { .. } => (
                phrase!("An undo creates {} again.", object),
                commands::create(&json!(step.operation.deleted), "-f -"),
            ),
            _ => (
                phrase!(
                    "An undo restores the old values of {}, except those that somebody has changed since.",
                    object
                ),
                commands::patch(&step.after, &step.before),
            ),
        };
        push_new(&mut sentences, sentence);
        fix.undo_commands.push(step.undo_command.clone().unwrap_or(command));
    }
    for reason in steps.iter().filter_map(|step| step.no_undo) {
        let sentence = match reversible.is_empty() {
            true => phrase!("The fix cannot be undone: {}.", Phrase::from(reason)),
            false => phrase!("The rest cannot be undone: {}.", Phrase::from(reason)),
        };
        push_new(&mut sentences, sentence);
    }
    if !reversible.is_empty() {
        let losses = fix.effects.iter().filter(|it| it.kind == EffectKind::DataLoss);
        sentences.extend(losses.map(|loss| phrase!("The fix {}.", fix.phrases.get(&loss.text))));
    }
    fix.is_reversible = !reversible.is_empty();
    fix.undo = fix.phrases.add(Phrase::join(sentences, " "));
}

fn push_new<T: PartialEq>(texts: &mut Vec<T>, text: T) {
    if !texts.contains(&text) {
        texts.push(text);
    }
}

fn changes(before: &Value, after: &Value) -> Vec<FieldChange> {
    fields::changes(&writable(before), &writable(after))
}

// === impl Step ===

impl Step {
    /// Returns the changes of this step and of the earlier steps on its object. A dry run needs
    /// them all, because the server does not store the earlier ones.
    pub fn cumulative_changes(&self) -> Vec<FieldChange> {
        changes(&self.live, &self.after)
    }

    fn record(&mut self, live: Value, mut result: Value, earlier: &[Self]) {
        let operation = &mut self.operation;
        let Request::Patch { fields: requested } = &mut operation.request else {
            if result.kind() == "Job" {
                remove_job_identity(&mut result);
            }
            self.after = result;
            return;
        };
        let earlier = earlier.iter().rfind(|step| step.operation.object == operation.object);
        self.before = earlier.map_or(live, |step| step.after.clone());
        self.after = result;
        operation.fingerprint = fingerprint(&self.before);
        if earlier.is_some() {
            for field in requested.iter_mut() {
                field.from = fields::get(&self.before, &field.path).cloned();
            }
        }
        let stored = changes(&self.before, &self.after);
        operation.stored = (stored != *requested).then_some(stored);
    }

    fn has_effect(&self) -> bool {
        let Request::Patch { fields } = &self.operation.request else {
            return true;
        };
        let mut stored = self.operation.stored_changes().iter();
        stored.any(|change| fields.iter().any(|field| field.overlaps(change)))
    }

    /// GitOps tools ignore the annotation of a restart, because their manifests lack it.
    pub(crate) fn is_reverted_by_manager(&self) -> bool {
        match &self.operation.request {
            _ if self.operation.check == Check::Synced => false,
            Request::Patch { fields } => !fields.iter().all(is_restart),
            Request::CopySecret { .. } => true,
            _ => self.operation.deleted.is_some(),
        }
    }

    fn command(&self) -> String {
        let object = &self.operation.object;
        self.command.clone().unwrap_or_else(|| match &self.operation.request {
            Request::Patch { .. } => commands::patch(&self.before, &self.after),
            Request::CopySecret { source, .. } => {
                commands::copy_secret(&crate::ObjectRef::new("Secret", &object.namespace, source), object)
            }
            Request::Create { manifest } => commands::create(manifest, "-f -"),
            Request::Delete { force } => commands::delete(object, *force),
            Request::Evict => {
                let url = object.url().unwrap_or_default();
                commands::create(&eviction(&self.live), &format!("--raw {url}/eviction -f -"))
            }
            Request::Exec { container, command } => commands::exec(object, container, command),
        })
    }

    fn diff(&self) -> Vec<DiffLine> {
        let object = &self.operation.object;
        let identity = json!({"kind": object.kind, "name": object.name});
        let (before, after) = match &self.operation.request {
            // The readers of the fix may not see the Application.
            _ if self.operation.check == Check::Synced => (Value::Null, json!({"operation": self.after["operation"]})),
            Request::Patch { .. } | Request::CopySecret { .. } => (writable(&self.before), writable(&self.after)),
            Request::Create { manifest } => {
                let mut created = writable(&self.after);
                // A dry run reports an address that the Service will not get.
                if object.kind == "Service" && manifest["spec"]["clusterIP"].is_null() {
                    json_patch::merge(&mut created, &json!({"spec": {"clusterIP": null, "clusterIPs": null}}));
                }
                json_patch::merge(&mut created, &identity);
                (Value::Null, created)
            }
            Request::Delete { .. } | Request::Evict => {
                (self.operation.deleted.clone().unwrap_or(identity), Value::Null)
            }
            Request::Exec { container, command } => (
                Value::Null,
                json!({"container": container, "command": command.join(" ")}),
            ),
        };
        diff::lines(&before, &after, |_| {})
    }
}

pub(crate) fn is_restart(change: &FieldChange) -> bool {
    fields::names(&change.path).last() == Some(RESTARTED_AT)
}
