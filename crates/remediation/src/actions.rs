//! The table of all actions, and their translation into operations.

mod access;
mod allowed;
pub(crate) mod argo_cd;
mod budgets;
mod configuration;
mod diagnostics;
mod field;
mod images;
mod installation;
mod jobs;
mod manifests;
mod network;
mod nodes;
mod params;
mod pods;
mod present;
mod privileges;
mod table;
mod titles;
mod whole_object;
mod workloads;

pub use self::{
    allowed::{Extras, extra_commands, is_allowed_command},
    diagnostics::ALLOWED_COMMANDS,
    field::{REVERTIBLE_FIELDS, RevertibleFields},
    manifests::MANIFEST_KINDS,
    params::Param,
    present::{is_own_configuration, used_objects},
    whole_object::WHOLE_OBJECT,
    workloads::RESOURCE_PARAMS,
};
pub use opsdeck_api::fix::ParamError;

use self::params::Input;
use crate::{
    Refusal, Request, Rights, Risk, Wait,
    draft::{Builder, Draft, FixContext},
    object::Object as _,
    reads::{Objects, Stop, refuse},
};
use opsdeck_api::{Phrase, phrase};
use opsdeck_diagnosis::ResourceRef;
use opsdeck_resources::{manifest::depth, shared::Action, vocabulary::ActionType};
use serde_json::Value;

/// Limits the requests that one proposal causes.
pub const MAX_ACTIONS: usize = 20;
/// A fix is stored as JSON with the values that it writes, and serde_json reads 128 levels.
const MAX_OBJECT_DEPTH: usize = 64;

/// A row of the table.
#[derive(Debug)]
pub struct ActionSpec {
    pub action: ActionType,
    /// For example "Roll back the Deployment".
    pub title: &'static str,
    /// The kinds of targets that the action applies to. Empty for all.
    pub kinds: &'static [&'static str],
    pub params: &'static [Param],
    /// The prefix of further parameters with free names, such as the keys of a ConfigMap.
    pub other_params: Option<&'static str>,
    /// The lowest risk. Parameters can raise it.
    pub risk: Risk,
    /// The lowest rights. Parameters can raise them.
    pub rights: Rights,
    /// The condition of success, for the manual.
    pub proof: &'static str,
    pub undo: Undo,
    /// The reason why the action never runs.
    pub refusal: Option<&'static str>,
    /// A fix may contain the action only once.
    is_once: bool,
    effect: Effect,
}

/// Each text continues "cannot be undone:".
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Undo {
    Restores,
    /// The action leaves nothing that is worth restoring.
    Needless(&'static str),
    Impossible(&'static str),
}

/// Changes an object, and returns the title of the change.
type Edit = fn(&mut Value, Input<'_>) -> Result<Phrase, Refusal>;

#[derive(Clone, Copy, Debug)]
enum Effect {
    /// Changes fields of the target.
    Edit(Edit),
    /// Replaces a Job by a changed copy, because its pod template is immutable.
    ReplaceJob(Edit),
    Rollback,
    /// Adds any operations.
    Operations(fn(&mut Builder<'_>, Input<'_>) -> Result<(), Stop>),
    /// Returns the command that a person can run instead, given the metadata of the target.
    Command(fn(&Value, Input<'_>) -> Option<String>),
}

pub fn all() -> &'static [ActionSpec] {
    table::ACTIONS
}

pub fn find(action: &ActionType) -> Option<&'static ActionSpec> {
    all().iter().find(|spec| spec.action == *action)
}

/// Checks the parameters without a cluster.
pub fn validate(action: &Action) -> Result<(), Refusal> {
    checked_spec(action).map(drop)
}

fn checked_spec(action: &Action) -> Result<&'static ActionSpec, Refusal> {
    let Some(spec) = find(&action.action) else {
        return refuse(phrase!(
            "There is no action {:?}. GET /api/v1/actions lists them.",
            action.action.as_str()
        ));
    };
    match spec.param_errors(&action.params).first() {
        Some(error) => refuse(phrase!("{}: {}", spec.action, error.phrase())),
        None => Ok(spec),
    }
}

/// Translates actions into operations.
pub fn resolve(
    target: &ResourceRef,
    actions: &[Action],
    context: FixContext<'_>,
    objects: &Objects,
) -> Result<Draft, Stop> {
    // The rules have one action for each field, and all of them become one request.
    if actions.is_empty() || (actions.len() > MAX_ACTIONS && !context.is_from_rules) {
        return refuse(phrase!("A fix needs 1 to {MAX_ACTIONS} actions."));
    }
    let mut builder = Builder::new(target, context, objects);
    let time = context.time.strftime("%FT%TZ").to_string();
    for (index, action) in actions.iter().enumerate() {
        let spec = checked_spec(action)?;
        if spec.is_once && actions[..index].iter().any(|earlier| earlier.action == spec.action) {
            return refuse(phrase!("A fix may contain {} only once.", spec.action));
        }
        builder.wait = if builder.steps.is_empty() {
            Wait::Nothing
        } else {
            Wait::Proven
        };
        spec.add_to(&mut builder, Input::new(spec, &action.params, &time))?;
        if builder.steps.iter().any(|step| depth(&step.after) > MAX_OBJECT_DEPTH) {
            return refuse(phrase!(
                "{}: the object would have more than {MAX_OBJECT_DEPTH} levels of nesting. Check the value.",
                spec.action
            ));
        }
    }
    // Several actions can restore one earlier value, so only the joined patches are checked.
    let patches = builder
        .steps
        .iter()
        .filter(|step| matches!(step.operation.request, Request::Patch { .. }));
    for (before, after) in Vec::from_iter(patches.map(|step| (step.before.clone(), step.after.clone()))) {
        privileges::check_added(&mut builder, &before, &after)?;
        images::warn_of_migration(&mut builder, &before, &after)?;
    }
    if context.is_from_rules && actions.iter().all(|it| it.action == ActionType::RevertField) {
        field::finish_remedy(&mut builder, actions.len())?;
    }
    access::assess(&mut builder);
    workloads::warn_of_autoscaler(&mut builder)?;
    crate::owner::describe(&mut builder)?;
    let title = titles::of_fix(&builder, actions);
    builder.fix.title = builder.fix.phrases.add(title);
    builder.fix.actions = actions.to_vec();
    let draft = builder.finish()?;
    installation::require_allowed(&draft, context.own_namespace, objects)?;
    Ok(draft)
}

// === impl ActionSpec ===

impl ActionSpec {
    fn add_to(&self, builder: &mut Builder<'_>, input: Input<'_>) -> Result<(), Stop> {
        let kind = &builder.fix.target.kind;
        let has_more_kinds = self.action == ActionType::RevertField && builder.context.is_from_rules;
        if !has_more_kinds && !self.kinds.is_empty() && !self.kinds.contains(&kind.as_str()) {
            let kinds = self.kinds.join(", ");
            return refuse(phrase!(
                "{} applies to {kinds}, but the target is of kind {kind}.",
                self.action
            ));
        }
        builder.raise(self.risk, self.rights);
        builder.no_undo = match self.undo {
            Undo::Restores => None,
            Undo::Needless(reason) | Undo::Impossible(reason) => Some(reason),
        };
        for name in input.unknown_names() {
            builder.warn(phrase!("{} has no parameter {}, so it is ignored.", self.action, name));
        }
        // Only its owner knows whether a run may stop halfway.
        if self.action == ActionType::SuspendJob && builder.context.is_from_rules {
            builder.require_person(crate::Caution::UnprovenValue);
        }
        match self.effect {
            Effect::Edit(edit) => workloads::edit_target(builder, input, edit),
            Effect::ReplaceJob(edit) => jobs::replace(builder, input, edit),
            Effect::Rollback => workloads::roll_back(builder, input),
            Effect::Operations(add) => add(builder, input),
            Effect::Command(command) => {
                let target = crate::reads::if_readable(builder.target())?;
                Err(Stop::Refused(Refusal {
                    command: command(target.at("/metadata"), input),
                    ..Refusal::new(self.refusal.unwrap_or_default())
                }))
            }
        }
    }

    /// Returns whether the action restores the pod template of a revision.
    pub fn is_rollback(&self) -> bool {
        matches!(self.effect, Effect::Rollback)
    }

    /// Makes the change that the action makes to the fields of its target, if it makes one.
    pub fn edit(&self, target: &mut Value, action: &Action, time: &str) -> Result<(), Refusal> {
        match self.effect {
            Effect::Edit(edit) | Effect::ReplaceJob(edit) => {
                edit(target, Input::new(self, &action.params, time)).map(drop)
            }
            _ => Ok(()),
        }
    }
}
