//! The title of a fix. Those of its operations are hashed, so their words cannot change.

use crate::{
    Caution, Request, Step,
    draft::{Builder, join_titles},
    fields,
    object::Object as _,
};
use opsdeck_api::{Phrase, phrase};
use opsdeck_diagnosis::Change;
use opsdeck_resources::{shared::Action, vocabulary::ActionType};

const MAX_NAMED_FIELDS: usize = 2;

pub(super) fn of_fix(builder: &Builder<'_>, actions: &[Action]) -> Phrase {
    let Some((first, others)) = builder.steps.split_first() else {
        return Phrase::default();
    };
    let sets_fields = actions.iter().all(|it| it.action == ActionType::RevertField);
    let is_rollback = super::find(&actions[0].action).is_some_and(|spec| spec.is_rollback());
    let is_revert = sets_fields && builder.context.is_from_rules;
    let restores = is_rollback || (is_revert && builder.fix.caution != Some(Caution::UnprovenValue));
    if restores && let Some(title) = of_new_tag(first) {
        return with_operations(builder, title, others);
    }
    let Request::Patch { fields: changes } = &first.operation.request else {
        return of_operations(builder, &builder.steps);
    };
    if !sets_fields {
        return of_operations(builder, &builder.steps);
    }
    if is_revert && first.after.kind() == "ConfigMap" && changes.len() <= MAX_NAMED_FIELDS {
        let keys: Vec<_> = changes.iter().filter_map(|it| fields::names(&it.path).last()).collect();
        let restarted: Vec<_> = others.iter().map(|it| it.after.name()).collect();
        if !keys.contains(&"data") {
            return match restarted.len() {
                0 => phrase!("Revert {} of {}", keys.join(", "), first.after.label()),
                _ => phrase!("Revert {}, and restart {}", keys.join(", "), restarted.join(", ")),
            };
        }
    }
    with_operations(builder, of_fields(builder, first, actions), others)
}

/// Leaves out the labels and annotations of pods, which a pipeline changes with every deploy.
fn of_fields(builder: &Builder<'_>, step: &Step, actions: &[Action]) -> Phrase {
    let field = |action: &'_ Action| action.params.get("field").cloned().unwrap_or_default();
    let mut named: Vec<_> = actions
        .iter()
        .filter(|it| !field(it).contains("emplate.metadata"))
        .collect();
    if named.is_empty() || !builder.context.is_from_rules {
        named = actions.iter().collect();
    }
    if named.len() > MAX_NAMED_FIELDS && builder.context.is_from_rules {
        return phrase!("Change {} fields of {}", actions.len(), step.operation.object);
    }
    join_titles(named.into_iter().map(|action| {
        let name = Change::name_of_field(&field(action));
        match action.params.get("value").map(String::as_str) {
            None | Some("null") => phrase!("Remove {} of {}", name, step.before.label()),
            Some(_) => phrase!("Set {} of {}", name, step.before.label()),
        }
    }))
}

/// Returns the title with the tag of the first image that a step changes.
fn of_new_tag(step: &Step) -> Option<Phrase> {
    let [before, after] = [&step.before, &step.after].map(|it| it.template().items("/spec/containers"));
    let is_changed = |new: &serde_json::Value| {
        before
            .iter()
            .any(|it| it["name"] == new["name"] && it["image"] != new["image"])
    };
    let position = after.iter().position(is_changed)?;
    let (container, image) = (after[position].text("/name"), after[position].text("/image"));
    let (_, tag) = image.split('@').next()?.rsplit('/').next()?.split_once(':')?;
    // The tag of a sidecar is no version of the workload.
    Some(match position {
        0 => phrase!("Roll back {} to {}", step.after.name(), tag),
        _ => phrase!("Roll back {} in {} to {}", container, step.after.name(), tag),
    })
}

fn with_operations(builder: &Builder<'_>, title: Phrase, steps: &[Step]) -> Phrase {
    if steps.is_empty() {
        return title;
    }
    join_titles([title, of_operations(builder, steps)])
}

/// Joins the titles of the operations. A run of equal requests, such as evictions, is counted.
fn of_operations(builder: &Builder<'_>, steps: &[Step]) -> Phrase {
    let runs = steps.chunk_by(|first, second| first.operation.request == second.operation.request);
    join_titles(runs.map(|run| {
        let title = builder.fix.phrases.get(&run[0].operation.title);
        match run.len() {
            1 => title,
            count => phrase!("{} and {} more", title, count - 1),
        }
    }))
}
