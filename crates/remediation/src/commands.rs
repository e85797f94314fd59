//! The kubectl commands that make the same change as an operation.

use crate::{
    ObjectRef, fields,
    object::{Object as _, RESTARTED_AT, writable},
};
pub use opsdeck_diagnosis::quote;
use serde_json::Value;

/// Returns for example `kubectl scale -n shop deployment/web`.
pub fn kubectl(verb: &str, object: &ObjectRef) -> String {
    let group = object
        .custom_api()
        .map(|(group, _)| format!(".{group}"))
        .unwrap_or_default();
    let name = quote(&format!("{}{group}/{}", object.kind.to_lowercase(), object.name));
    match &*object.namespace {
        "" => format!("kubectl {verb} {name}"),
        namespace => format!("kubectl {verb} -n {} {name}", quote(namespace)),
    }
}

pub fn rollback(workload: &ObjectRef, revision: i64) -> String {
    format!("{} --to-revision={revision}", kubectl("rollout undo", workload))
}

pub fn scale(workload: &ObjectRef, replicas: i64) -> String {
    format!("{} --replicas={replicas}", kubectl("scale", workload))
}

/// Returns the command that turns one version of an object into another.
pub(crate) fn patch(before: &Value, after: &Value) -> String {
    let object = ObjectRef::of(before);
    let (before, after) = (writable(before), writable(after));
    let changes = fields::changes(&before, &after);
    if let [change] = &changes[..] {
        match (&fields::names(&change.path).collect::<Vec<_>>()[..], &change.to) {
            (["spec", "replicas"], _) => return scale(&object, after.replicas()),
            (["spec", "unschedulable"], Some(Value::Bool(true))) => return kubectl("cordon", &object),
            (["spec", "unschedulable"], _) => return kubectl("uncordon", &object),
            ([.., RESTARTED_AT], Some(_)) => return kubectl("rollout restart", &object),
            _ => {}
        }
    }
    // A merge patch would repeat a whole list for one changed item.
    let is_in_list = changes
        .iter()
        .any(|change| fields::names(&change.path).count() < change.path.len());
    let (format, patch) = match is_in_list {
        true => ("json", fields::json_patch(&before, &after)),
        false => ("merge", fields::merge_patch(&before, &after)),
    };
    format!(
        "{} --type={format} -p {}",
        kubectl("patch", &object),
        quote(&patch.to_string())
    )
}

/// `arguments` follow `kubectl create`.
pub(crate) fn create(manifest: &Value, arguments: &str) -> String {
    format!(
        "printf %s {} | kubectl create {arguments}",
        quote(&manifest.to_string())
    )
}

pub(crate) fn delete(object: &ObjectRef, force: bool) -> String {
    kubectl("delete", object) + if force { " --force --grace-period=0" } else { "" }
}

pub(crate) fn exec(pod: &ObjectRef, container: &str, command: &[String]) -> String {
    let words: Vec<_> = command.iter().map(|word| quote(word)).collect();
    format!(
        "{} -c {} -- {}",
        kubectl("exec", pod),
        quote(container),
        words.join(" ")
    )
}

/// Passes the values through a pipe, so that they appear in no command line.
pub(crate) fn copy_secret(source: &ObjectRef, secret: &ObjectRef) -> String {
    format!(
        "{} -o json | jq '{{data}}' | {} --type=merge --patch-file=/dev/stdin",
        kubectl("get", source),
        kubectl("patch", secret)
    )
}
