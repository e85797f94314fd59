//! Explains the rows of the tables that `kubectl get` prints.

use opsdeck_api::WorkloadKind;

use crate::{
    model::{Cause, Evidence, Fix, ResourceRef, Severity, Symptom},
    report::Finding,
};

/// Parts of the column STATUS, with their cause and meaning. The first match counts.
#[rustfmt::skip]
const STATUSES: &[(&str, Cause, &str)] = &[
    ("InvalidImageName", Cause::InvalidImageName, "The name of an image is invalid."),
    ("Image", Cause::ImagePullFailed, "An image cannot be pulled. Check its name, the login and the registry."),
    ("OOMKilled", Cause::OutOfMemory, "A container was killed, because it ran out of memory."),
    ("ConfigError", Cause::ContainerStartFailed, "A Secret, ConfigMap or key is missing, or a setting is invalid."),
    ("ContainerError", Cause::ContainerStartFailed, "The runtime cannot start a container."),
    ("StartError", Cause::ContainerStartFailed, "The runtime cannot start a container."),
    ("Init:CrashLoop", Cause::InitContainerFailed, "An init container fails again and again. Its log tells why."),
    ("Init:Error", Cause::InitContainerFailed, "An init container has failed. Its log tells why."),
    ("Init", Cause::UnknownCause, "The pod waits for its init containers, or for a volume or image."),
    ("CrashLoop", Cause::ApplicationCrash, "A container ends again and again. Its previous log tells why."),
    ("Error", Cause::PodFailed, "A container has ended with an error. Its log tells why."),
    ("Evicted", Cause::Evicted, "The node has evicted the pod, usually for lack of memory or disk space."),
    ("Pending", Cause::UnknownCause, "The pod has not started. Usually no node fits it, or a claim has no volume."),
    ("Creating", Cause::UnknownCause, "The pod waits for a volume, an image or its network."),
    ("Terminating", Cause::UnknownCause, "The pod is being deleted. A finalizer or a lost node can delay this."),
    ("Unknown", Cause::UnknownCause, "The node does not report the state."),
    ("Running", Cause::UnknownCause, "A container is not ready. It still starts, or fails its readiness probe."),
    ("SchedulingDisabled", Cause::NodeCordoned, "The node is cordoned, and gets no new pods."),
];

/// The header of a table, and the kind of its objects.
#[derive(Debug)]
pub struct Table<'a> {
    kind: &'static str,
    columns: Vec<&'a str>,
}

impl<'a> Table<'a> {
    /// Returns whether a line is the header of a table of any kind.
    pub fn is_header(line: &str) -> bool {
        line.split_whitespace().any(|column| column == "NAME") && !line.contains(char::is_lowercase)
    }

    /// Reads the header of a table of pods, workloads, claims or nodes.
    pub fn new(header: &'a str) -> Option<Self> {
        let columns: Vec<_> = header.split_whitespace().collect();
        let kind = match columns.strip_prefix(&["NAMESPACE"]).unwrap_or(&columns) {
            ["NAME", "READY", "STATUS", "RESTARTS", ..] => "Pod",
            ["NAME", "STATUS", "ROLES", ..] => "Node",
            ["NAME", "READY", "UP-TO-DATE", ..] => WorkloadKind::Deployment.name(),
            ["NAME", "READY", "AGE", ..] => WorkloadKind::StatefulSet.name(),
            ["NAME", "DESIRED", "CURRENT", "READY", "UP-TO-DATE", ..] => WorkloadKind::DaemonSet.name(),
            ["NAME", "STATUS", "COMPLETIONS", ..] => WorkloadKind::Job.name(),
            ["NAME", "STATUS", "VOLUME", ..] => "PersistentVolumeClaim",
            _ => return None,
        };
        Some(Self { kind, columns })
    }

    /// Returns the table of a pod's row whose header was left out, for example by `grep`.
    pub fn of_row(row: &str) -> Option<Self> {
        let is_number = |text: &str| text.parse::<u32>().is_ok();
        let cells: Vec<_> = row.split_whitespace().collect();
        let position = cells.windows(4).position(|cells| {
            cells[0].starts_with(char::is_lowercase)
                && cells[1]
                    .split_once('/')
                    .is_some_and(|(ready, all)| is_number(ready) && is_number(all))
                && cells[2].starts_with(char::is_uppercase)
                && is_number(cells[3])
        })?;
        match position {
            0 => Self::new("NAME READY STATUS RESTARTS"),
            1 => Self::new("NAMESPACE NAME READY STATUS RESTARTS"),
            _ => None,
        }
    }

    /// Returns the namespace of a row that is not empty. `default` applies without that column.
    pub fn namespace<'r>(&self, row: &'r str, default: &'r str) -> Option<&'r str> {
        let first = row.split_whitespace().next()?;
        let has_column = self.columns.contains(&"NAMESPACE");
        Some(if has_column { first } else { default })
    }

    /// Returns the problem that a row shows. `namespace` applies to a table without that column.
    pub fn diagnose(&self, row: &str, namespace: &str) -> Option<Finding> {
        // Only cells after those that are read can contain spaces.
        let cells: Vec<_> = row.split_whitespace().collect();
        let cell = |name: &str| {
            cells
                .get(self.columns.iter().position(|column| *column == name)?)
                .copied()
        };
        let status = cell("STATUS").unwrap_or_default();
        let meaning = || {
            let known = STATUSES.iter().find(|(part, ..)| status.contains(part));
            known.map_or((Cause::UnknownCause, "The pod does not run."), |&(_, cause, text)| {
                (cause, text)
            })
        };
        let (title, (cause, detail)) = match self.kind {
            "Node" if status.starts_with("NotReady") => {
                let detail = "The kubelet does not respond, or reports a fault of the runtime or the network.";
                (status.to_owned(), (Cause::UnknownCause, detail))
            }
            "Node" if status == "Unknown" || status.starts_with("Ready,") => (status.to_owned(), meaning()),
            "Job" if status == "Failed" => (status.to_owned(), (Cause::JobFailed, "The logs of its pods tell why.")),
            "PersistentVolumeClaim" if matches!(status, "Pending" | "Lost") => {
                (status.to_owned(), (Cause::VolumePending, "The claim has no volume."))
            }
            "Pod" if status == "Running" && keeps_restarting(&cells) => (
                "restarts".to_owned(),
                (Cause::ApplicationCrash, "A container ends again and again."),
            ),
            "Node" => return None,
            _ => {
                let ready = cell("READY")?;
                let (ready, desired) = ready.split_once('/').or_else(|| Some((ready, cell("DESIRED")?)))?;
                let is_ready = ready.parse::<u32>().ok()? >= desired.parse::<u32>().ok()?;
                let count = format!("{ready} of {desired} ready");
                match status {
                    "Completed" | "Succeeded" => return None,
                    "" | "Running" if is_ready => return None,
                    "" => (count, (Cause::UnknownCause, "Fewer replicas are ready than desired.")),
                    _ => (format!("{status}, {count}"), meaning()),
                }
            }
        };
        let namespace = cell("NAMESPACE").unwrap_or(if self.kind == "Node" { "" } else { namespace });
        // `kubectl get all` prints the kind before the name.
        let resource = ResourceRef::new(self.kind, namespace, cell("NAME")?.rsplit('/').next()?);
        let mut fix = Fix::new("Look at its state and events.");
        let is_name = |name: &str| name.chars().all(|c| c.is_ascii_alphanumeric() || "-.".contains(c));
        if is_name(&resource.name) && is_name(namespace) {
            fix = fix.describe(&resource);
        }
        let evidence = Evidence::status(resource.clone(), cells.join("  ")).named("table");
        let symptom = Symptom::new(cause, resource, Severity::Medium, detail).titled(&title);
        Some(Finding::of_excerpt(symptom.evidence([evidence]).fix(fix)))
    }
}

/// Recognizes `12 (40s ago)`. A crashing container waits up to five minutes for its next start, and
/// kubectl prints seconds for ages below ten minutes.
fn keeps_restarting(cells: &[&str]) -> bool {
    const MIN_RESTARTS: u32 = 3;
    cells.windows(2).any(|pair| {
        let is_recent = pair[1].starts_with('(') && pair[1].ends_with('s');
        is_recent && pair[0].parse().is_ok_and(|count: u32| count >= MIN_RESTARTS)
    })
}
