//! Asks Argo CD for a sync: <https://argo-cd.readthedocs.io/en/stable/user-guide/sync-kubectl/>.

use super::{params::Input, privileges::belongs_to_opsdeck};
use crate::{
    Caution, Check, Operation, Progress, Refusal, Request, application,
    commands::quote,
    draft::Builder,
    fields,
    object::{FIELD_MANAGER, Object as _, put},
    reads::{Stop, if_readable, refuse},
};
use opsdeck_api::{Phrase, phrase};
use serde_json::{Value, json};

const MAX_NAMED_OBJECTS: usize = 10;

pub(super) fn sync(builder: &mut Builder<'_>, input: Input<'_>) -> Result<(), Stop> {
    if builder.fix.target.kind == "Application" {
        let reason = "Opsdeck syncs only within the namespace of an incident. Sync the whole application in Argo CD.";
        return by_hand(reason, &builder.fix.target.name);
    }
    let (target, namespace) = (builder.target()?, builder.context.namespace);
    let Some(application) = if_readable(application::of(&target, builder.objects))? else {
        return refuse(phrase!(
            "Opsdeck sees no single Argo CD application that owns {}.",
            target.label()
        ));
    };
    if namespace.is_empty() || namespace == builder.context.own_namespace || belongs_to_opsdeck(&target) {
        return by_hand(
            "This sync can affect Opsdeck itself. Start it in Argo CD.",
            application.name(),
        );
    }
    if !application["operation"].is_null() {
        return refuse(phrase!(
            "Argo CD is syncing {} already. Let it end first.",
            application.label()
        ));
    }
    let mut request = compared_revisions(application, input)?;
    // Argo CD takes these options only from the request.
    put(
        &mut request,
        "syncOptions",
        application.at("/spec/syncPolicy/syncOptions").clone(),
    );
    let members = application.items("/status/resources").iter();
    let (own, others): (Vec<_>, Vec<_>) = members.partition(|it| it["namespace"] == namespace);
    if !others.is_empty() {
        let entry = |it: &&Value| json!({"group": it.text("/group"), "kind": it.kind(), "namespace": namespace, "name": it["name"]});
        request["resources"] = own.iter().map(entry).collect();
        builder.warn(phrase!(
            "The sync leaves out the objects outside of {}, so Argo CD runs no hooks.",
            namespace
        ));
    }
    builder.warn(describe_effect(&own));
    builder.require_person(Caution::UnprovenValue);
    let mut after = application.clone();
    after["operation"] = json!({
        "initiatedBy": {"username": FIELD_MANAGER},
        "info": [{"name": "Fix", "value": builder.context.key}],
        "sync": request,
    });
    let (title, fields) = (
        phrase!("Sync {}", application.label()),
        fields::changes(application, &after),
    );
    builder
        .add(title, application, Request::Patch { fields }, Check::Synced, false)
        .after = after;
    Ok(())
}

/// Returns whether an Application has this request, which Argo CD moves into its status.
pub(crate) fn has_request(operation: &Operation, application: &Value) -> bool {
    let mut requests = operation
        .stored_changes()
        .iter()
        .filter_map(|change| change.to.as_ref()?.get("info"));
    let found = ["/operation/info", "/status/operationState/operation/info"].map(|place| application.at(place));
    requests.any(|info| found.contains(&info))
}

pub(crate) fn progress(operation: &Operation, application: &Value) -> Progress {
    let object = &operation.object;
    // The result of a later sync counts, too, because it replaces this one in the status.
    match (
        &application["operation"],
        application.text("/status/operationState/phase"),
    ) {
        (Value::Null, "Succeeded") => Progress::Done,
        (Value::Null, "Error" | "Failed") => {
            Progress::Failed(phrase!("The sync of {} has failed. Argo CD shows why.", object))
        }
        _ => Progress::Pending(phrase!("Argo CD has not synced {} yet", object)),
    }
}

/// Pins the sync, so that an approval covers no later commit and no branch without a review.
fn compared_revisions(application: &Value, input: Input<'_>) -> Result<Value, Stop> {
    let (name, compared) = (application.name(), application.at("/status/sync"));
    let field = if application.items("/spec/sources").is_empty() {
        "revision"
    } else {
        "revisions"
    };
    if !["OutOfSync", "Synced"].contains(&compared.text("/status")) || compared[field].is_null() {
        return by_hand(
            "Argo CD has not compared the application with its sources. Check its conditions.",
            name,
        );
    }
    let allowed = [
        "HEAD",
        compared.text("/revision"),
        application.text("/spec/source/targetRevision"),
    ];
    if input
        .get("revision")
        .is_some_and(|revision| !allowed.contains(&revision))
    {
        return refuse(
            "Opsdeck syncs only the revision that the application follows. Leave out the parameter revision.",
        );
    }
    Ok(json!({field: compared[field]}))
}

fn describe_effect(members: &[&Value]) -> Phrase {
    let differing = members.iter().filter(|it| it["status"] == "OutOfSync");
    let names = Vec::from_iter(differing.map(|it| format!("{} {}", it.kind(), it.text("/name"))));
    let names = match names.len() {
        1..=MAX_NAMED_OBJECTS => names.join(", ").into(),
        count => phrase!("{} objects", count),
    };
    phrase!(
        "No dry run shows what the sync changes, so read the diff in Argo CD. Out of sync: {}.",
        names
    )
}

fn by_hand<T>(reason: &str, application: &str) -> Result<T, Stop> {
    Err(Stop::Refused(Refusal {
        command: Some(format!("argocd app sync {}", quote(application))),
        ..Refusal::new(reason)
    }))
}
