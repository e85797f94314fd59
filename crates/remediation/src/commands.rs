//! The kubectl commands that make the same change as an operation.

use crate::{
    ObjectRef, fields,
    object::{Object as _, RESTARTED_AT, writable},
};
use opsdeck_diagnosis::ResourceRef;
pub use opsdeck_diagnosis::{Verb, quote};
use serde_json::Value;

/// Returns for example `kubectl scale -n shop deployment/web`.
pub fn kubectl(verb: Verb, object: &ObjectRef, arguments: &[&str]) -> String {
    let mut resource = ResourceRef::new(&object.kind, &object.namespace, &object.name);
    resource.group = object.custom_api().map_or("", |(group, _)| group).into();
    verb.of(&resource).with(arguments).to_string()
}

pub fn rollback(workload: &ObjectRef, revision: i64) -> String {
    kubectl(Verb::Undo, workload, &[&format!("--to-revision={revision}")])
}

pub fn scale(workload: &ObjectRef, replicas: i64) -> String {
    kubectl(Verb::Scale, workload, &[&format!("--replicas={replicas}")])
}

/// Returns the command that turns one version of an object into another.
pub(crate) fn patch(before: &Value, after: &Value) -> String {
    let object = ObjectRef::of(before);
    let (before, after) = (writable(before), writable(after));
    let changes = fields::changes(&before, &after);
    if let [change] = &changes[..] {
        match (&fields::names(&change.path).collect::<Vec<_>>()[..], &change.to) {
            (["spec", "replicas"], _) => return scale(&object, after.replicas()),
            (["spec", "unschedulable"], Some(Value::Bool(true))) => return kubectl(Verb::Cordon, &object, &[]),
            (["spec", "unschedulable"], _) => return kubectl(Verb::Uncordon, &object, &[]),
            ([.., RESTARTED_AT], Some(_)) => return kubectl(Verb::Restart, &object, &[]),
            _ => {}
        }
    }
    // A merge patch would repeat a whole list for one changed item.
    let is_in_list = changes
        .iter()
        .any(|change| fields::names(&change.path).count() < change.path.len());
    let (format, patch) = match is_in_list {
        true => ("--type=json", fields::json_patch(&before, &after)),
        false => ("--type=merge", fields::merge_patch(&before, &after)),
    };
    kubectl(Verb::Patch, &object, &[format, "-p", &patch.to_string()])
}

/// `arguments` follow `kubectl create`.
pub(crate) fn create(manifest: &Value, arguments: &str) -> String {
    format!(
        "printf %s {} | kubectl create {arguments}",
        quote(&manifest.to_string())
    )
}

pub(crate) fn delete(object: &ObjectRef, force: bool) -> String {
    let flags: &[&str] = if force { &["--force", "--grace-period=0"] } else { &[] };
    kubectl(Verb::Delete, object, flags)
}

pub(crate) fn exec(pod: &ObjectRef, container: &str, command: &[String]) -> String {
    let mut arguments = vec!["-c", container, "--"];
    arguments.extend(command.iter().map(String::as_str));
    kubectl(Verb::Exec, pod, &arguments)
}

/// Passes the values through a pipe, so that they appear in no command line.
pub(crate) fn copy_secret(source: &ObjectRef, secret: &ObjectRef) -> String {
    let get = kubectl(Verb::Get, source, &["-o", "json"]);
    let patch = kubectl(Verb::Patch, secret, &["--type=merge", "--patch-file=/dev/stdin"]);
    format!("{get} | jq '{{data}}' | {patch}")
}
