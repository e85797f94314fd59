//! Reverts a fix where its values still stand.

use super::{Builder, Draft, FixContext};
use crate::{
    Check, ObjectRef, Operation, PreparedFix, Refusal, Request, fields,
    object::FIELD_MANAGER,
    precondition::managers,
    reads::{Objects, Stop, refuse},
};
use opsdeck_api::{Phrase, phrase};

/// Returns the draft that reverts the first `applied` operations of a fix.
pub fn undo(fix: &PreparedFix, applied: usize, context: FixContext<'_>, objects: &Objects) -> Result<Draft, Stop> {
    let mut builder = Builder::new(&fix.target, context, objects);
    let title = Phrase::join(["Undo: ".into(), fix.phrases.get(&fix.title)], "");
    builder.fix.title = builder.fix.phrases.add(title);
    builder.raise(fix.risk, fix.rights);
    let operations = fix.operations.iter().take(applied).rev();
    let mut operations: Vec<_> = operations.filter(|operation| operation.is_reversible).collect();
    operations.sort_by_key(|operation| order(operation));
    for operation in &operations {
        revert(&mut builder, operation)?;
    }
    if builder.steps.is_empty() {
        let reason = match (applied, &builder.fix.warnings[..]) {
            (0, _) => phrase!("There is nothing to undo, because nothing was applied."),
            _ if !fix.is_reversible => return refuse(fix.phrases.get(&fix.undo)),
            (_, []) => phrase!("There is nothing to undo, because the cluster has the old values."),
            (_, warnings) => {
                let warnings = warnings.iter().map(|warning| builder.fix.phrases.get(warning));
                phrase!("There is nothing to undo. {}", Phrase::join(warnings, " "))
            }
        };
        return Err(Stop::Refused(Refusal {
            is_needless: true,
            ..Refusal::new(reason)
        }));
    }
    // The old state was broken, so its pods need not become ready.
    for step in &mut builder.steps {
        if matches!(step.operation.request, Request::Patch { .. }) {
            step.operation.check = Check::Observed;
        }
    }
    builder.finish()
}

/// Workloads come last, because pods read configuration and addresses when they start. The patches
/// of one object follow each other, so that they become one.
pub(super) fn order(operation: &Operation) -> (bool, ObjectRef) {
    (
        operation.check == Check::Rollout || operation.check == Check::Observed,
        operation.object.clone(),
    )
}

fn revert(builder: &mut Builder<'_>, operation: &Operation) -> Result<(), Stop> {
    let object = &operation.object;
    let is_created = matches!(operation.request, Request::Create { .. });
    let found = builder.find(object)?;
    if let Some(manifest) = &operation.deleted {
        match found {
            Some(_) => builder.warn(phrase!("{} exists again, and stays as it is.", object)),
            None => builder.create(phrase!("Create {} again", object), manifest.clone()),
        }
        return Ok(());
    }
    let Some(mut reverted) = found.filter(|live| is_created || live["metadata"]["uid"] == *operation.uid) else {
        builder.warn(phrase!("{} was deleted since the fix.", object));
        return Ok(());
    };
    if is_created {
        match managers(&reverted).all(|name| name == FIELD_MANAGER) {
            true => builder.delete(&reverted, false, Check::Gone),
            false => builder.warn(phrase!(
                "{} stays, because somebody has changed it since the fix.",
                object
            )),
        }
        return Ok(());
    }
    for change in operation.stored_changes() {
        let is_reverted = fields::get(&reverted, &change.path) == change.from.as_ref()
            || (change.stands_in(&reverted) && fields::set(&mut reverted, &change.path, change.from.clone()));
        if !is_reverted {
            let field = fields::text(&change.path);
            builder.warn(phrase!(
                "{} of {} stays, because somebody has changed it since the fix.",
                field,
                object
            ));
        }
    }
    builder.patch(phrase!("Restore the old values of {}", object), reverted)?;
    Ok(())
}
