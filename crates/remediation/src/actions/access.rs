//! Tells from the diff of a fix whom it lets in, and which restrictions it lifts.

use crate::{
    Caution, FieldChange, ObjectRef, Request, Rights, Risk,
    draft::Builder,
    fields::{self, FieldPath},
    object::{known_kind, writable},
};
use opsdeck_api::phrase;
use opsdeck_diagnosis::{Reopening, reopening};
use serde_json::Value;

/// The fields of built-in kinds that configure a program.
const SETTINGS: &[&str] = &["annotations", "args", "command", "data", "env", "secret"];

pub(super) fn assess(builder: &mut Builder<'_>) {
    let mut all = Vec::new();
    for step in &builder.steps {
        let after = match step.operation.request {
            Request::Patch { .. } | Request::CopySecret { .. } => writable(&step.after),
            Request::Delete { .. } if step.operation.object.kind == "NetworkPolicy" => writable(&Value::Null),
            _ => continue,
        };
        let changes = fields::reported_changes(Vec::new(), &writable(&step.before), &after);
        all.push((step.operation.object.clone(), changes));
    }
    for (object, changes) in all {
        changes.iter().for_each(|change| check_login(builder, &object, change));
        let loosened = changes.iter().filter(|change| can_loosen(&object, change));
        let loosened = Vec::from_iter(loosened.map(|change| fields::text(&change.path))).join(", ");
        if !loosened.is_empty() {
            builder.require_person(Caution::Guard);
            builder.warn(match object.kind.as_str() {
                "NetworkPolicy" => phrase!("The fix can allow connections that {} blocks: {}.", object, loosened),
                _ => phrase!(
                    "The fix can loosen the restrictions of the pods of {}: {}.",
                    object,
                    loosened
                ),
            });
        }
    }
}

fn check_login(builder: &mut Builder<'_>, object: &ObjectRef, change: &FieldChange) {
    let name = fields::text(&change.path);
    let field = FieldPath::from(name.as_str());
    if known_kind(&object.kind).is_some() && !field.touches(SETTINGS) {
        return;
    }
    let [present, new] = [&change.from, &change.to].map(|value| value.as_ref().map(text));
    let Some(reopening) = reopening(&field, present.as_deref(), new.as_deref()) else {
        return;
    };
    builder.warn(match reopening {
        Reopening::Authentication => {
            phrase!(
                "With {} of {}, the fix switches authentication off. Clients get in without a login.",
                name,
                object
            )
        }
        Reopening::Credential if new.is_none() => return,
        Reopening::Credential | Reopening::AcceptedCredential => phrase!(
            "The fix changes a credential in {} of {}. Do not restore a leaked one.",
            name,
            object
        ),
    });
    builder.fix.ends_authentication |= reopening == Reopening::Authentication;
    // The rules know whether the workload only sends the credential.
    if reopening != Reopening::Credential || !builder.context.is_from_rules {
        builder.raise(Risk::High, Rights::None);
        builder.require_person(Caution::Guard);
    }
}

/// Returns a command as one line, and a variable as its value.
fn text(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        Value::Array(words) => Vec::from_iter(words.iter().map(text)).join(" "),
        _ => value.get("value").map_or_else(|| value.to_string(), text),
    }
}

fn can_loosen(object: &ObjectRef, change: &FieldChange) -> bool {
    let names = Vec::from_iter(fields::names(&change.path));
    let sets = |value: Value| change.to == Some(value);
    match names[..] {
        ["spec", ..] if object.kind == "NetworkPolicy" => true,
        _ if !names.contains(&"securityContext") => false,
        [.., "fsGroup" | "fsGroupChangePolicy" | "supplementalGroups"] => false,
        [.., "readOnlyRootFilesystem" | "runAsNonRoot"] => change.from == Some(true.into()),
        [.., "allowPrivilegeEscalation"] => change.from == Some(false.into()),
        [.., "privileged"] => sets(true.into()),
        [.., "runAsUser" | "runAsGroup"] => sets(0.into()) || change.to.is_none(),
        _ if names.contains(&"add") => change.to.is_some(),
        _ => {
            change.from.is_some()
                || change
                    .to
                    .as_ref()
                    .is_some_and(|to| to.is_object() || to == "Unconfined")
        }
    }
}
