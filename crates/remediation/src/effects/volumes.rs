//! The volumes whose data ends with a pod.

use crate::{Step, object::Object as _};
use serde_json::Value;
use std::{collections::BTreeSet, path::Path};

/// The standard places for files that no program expects after a reboot.
const TEMPORARY_FOLDERS: [&str; 6] = ["/dev/shm", "/run", "/tmp", "/var/cache", "/var/run", "/var/tmp"];
const DEFAULT_CONTAINER: &str = "kubectl.kubernetes.io/default-container";

/// Returns the names of the `emptyDir` volumes to which the program of a pod can have written data.
pub(super) fn with_data<'a>(pod: &'a Value, step: &Step) -> BTreeSet<&'a str> {
    let is_empty_dir = |name: &&str| {
        let mut volumes = pod.items("/spec/volumes").iter();
        volumes.any(|it| it["name"] == *name && it["emptyDir"].is_object())
    };
    let containers = pod.items("/spec/containers").iter();
    containers
        .filter(|it| (is_changed(it, step) || !is_sidecar(it, pod, &step.before)) && !has_never_run(it, pod))
        .flat_map(|it| it.items("/volumeMounts"))
        .filter(|mount| mount["readOnly"] != true && !is_temporary(mount.text("/mountPath")))
        .map(|mount| mount.text("/name"))
        .filter(is_empty_dir)
        .collect()
}

/// The program is the container that kubectl would choose, or one with the name of its workload.
/// A webhook can put a sidecar first, so the order is that of the template.
fn is_sidecar(container: &Value, pod: &Value, workload: &Value) -> bool {
    let first = [workload.template(), pod]
        .into_iter()
        .find_map(|it| it.pointer("/spec/containers/0/name"));
    let main = pod["metadata"]["annotations"].get(DEFAULT_CONTAINER).or(first);
    main != Some(&container["name"]) && !pod.name().starts_with(&format!("{}-", container.text("/name")))
}

fn is_changed(container: &Value, step: &Step) -> bool {
    let [before, after] = [&step.before, &step.after].map(|workload| {
        let mut containers = workload.template().items("/spec/containers").iter();
        containers.find(|it| it["name"] == container["name"])
    });
    before != after
}

fn has_never_run(container: &Value, pod: &Value) -> bool {
    let mut statuses = pod.items("/status/containerStatuses").iter();
    match statuses.find(|it| it["name"] == container["name"]) {
        Some(status) => status["state"]["waiting"].is_object() && status["lastState"]["terminated"].is_null(),
        None => pod.text("/status/phase") == "Pending",
    }
}

fn is_temporary(path: &str) -> bool {
    let path = Path::new(path);
    path.ends_with("tmp") || TEMPORARY_FOLDERS.iter().any(|folder| path.starts_with(folder))
}
