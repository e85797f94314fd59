//! Pasted texts and the logs of nodes. Their meaning depends on the other files of a recording.

use super::{
    collector::Collector,
    describe::{self, Description},
    file::FileReader,
    kinds::Kind,
    layout::LogFile,
    node_logs::NodeLogs,
    text::{Excerpt, Output, outputs},
    warnings::Warnings,
};
use jiff::Timestamp;
use opsdeck_diagnosis::{Cluster, ContainerRef, ResourceRef};
use serde_json::json;
use std::path::{Path, PathBuf};

#[derive(Default)]
pub(super) struct LooseFiles {
    /// Each text with the warnings from the attempt to read it as JSON or YAML.
    pub texts: Vec<(PathBuf, Vec<String>, Warnings)>,
    pub node_logs: NodeLogs,
}

impl LooseFiles {
    /// Adds the objects and their logs to a recording. Returns what the other logs and tables show.
    pub(super) fn add_to(self, collector: &mut Collector, warnings: &mut Warnings) -> Excerpt {
        add_descriptions(&self.texts, collector, warnings);
        let (mut excerpt, rules) = (Excerpt::default(), &collector.cluster.log_rules.clone());
        for (path, lines, damage) in self.texts {
            let (known, mut is_used) = (excerpt.tables + excerpt.logs, false);
            for output in outputs(&lines) {
                if describe::is_start(output.lines) {
                    is_used = true;
                } else if let Some(container) = logged_container(&collector.cluster, &output) {
                    is_used = true;
                    let is_previous = output.is_previous_log();
                    collector.add_log(LogFile { container, is_previous }, output.lines.to_vec());
                } else {
                    excerpt.add_output(&path.file_name().unwrap_or_default().to_string_lossy(), &output, rules);
                }
            }
            if !is_used && excerpt.tables + excerpt.logs == known {
                warnings.append(damage);
            }
        }
        for (container, runs) in self.node_logs.0 {
            let has_restarted = runs.len() > 1;
            for (lines, is_previous) in runs.into_values().rev().zip([false, true]) {
                if collector.has_state {
                    let container = container.clone();
                    collector.add_log(LogFile { container, is_previous }, lines);
                } else if !is_previous {
                    let pod = ResourceRef::new("Pod", &container.namespace, &container.pod);
                    excerpt.add_container(pod, &lines, has_restarted, rules);
                }
            }
        }
        excerpt
    }
}

fn add_descriptions(texts: &[(PathBuf, Vec<String>, Warnings)], collector: &mut Collector, warnings: &mut Warnings) {
    let (mut paths, mut all) = (Vec::<&Path>::new(), Vec::new());
    for (path, lines, _) in texts {
        for output in outputs(lines).iter().filter(|output| describe::is_start(output.lines)) {
            if let Some(description) = Description::new(output.lines, output.namespace()) {
                paths.push(path);
                all.push(description);
            } else {
                let message = "skipped a description. Only those of pods, workloads and nodes are read, if not cut";
                warnings.add_damage(path, message);
            }
        }
    }
    let is_recorded = |kind: &str| Kind::find(kind, None).is_some_and(|kind| (kind.is_known)(&collector.cluster));
    let kinds = all.iter().flat_map(|description| [description.kind, "Event"]);
    let new_kinds: Vec<_> = kinds.filter(|kind| !is_recorded(kind)).collect();
    // A description adds nothing to recorded objects with their events.
    if new_kinds.is_empty() {
        return;
    }
    let times = all.iter().filter_map(Description::earliest_time);
    let now = times.chain(collector.clock.newest).max().unwrap_or_else(Timestamp::now);
    collector.clock.newest = Some(now);
    for (path, description) in paths.into_iter().zip(&all) {
        let list = json!({"kind": "List", "items": description.objects(&all, now)});
        FileReader::new(path, collector, warnings).read(&mut format!("{list:#}").as_bytes());
        if new_kinds.contains(&description.kind) && description.hides_readiness(&all) {
            let message = format!(
                "a {} does not show whether its pods are ready. Describe them too",
                description.kind
            );
            warnings.add_repair(path, &message);
        }
    }
    // People describe only the objects that they suspect.
    for kind in new_kinds {
        collector.coverage.add_gap(Some(kind), None);
    }
}

/// Returns the container whose log `kubectl logs` has printed, if its pod is known.
fn logged_container(cluster: &Cluster, output: &Output<'_>) -> Option<ContainerRef> {
    let (name, namespace) = (output.logged_pod()?, output.namespace());
    // For `deploy/cart`, kubectl chooses one of the pods.
    let prefix = name.split_once('/').map(|(_, workload)| format!("{workload}-"));
    let is_named = |pod: &str| prefix.as_ref().map_or(pod == name, |prefix| pod.starts_with(prefix));
    let pod = cluster.pods.iter().find(|pod| {
        let metadata = &pod.metadata;
        metadata.name.as_deref().is_some_and(is_named)
            && (namespace.is_none() || metadata.namespace.as_deref() == namespace)
    })?;
    let first = pod.spec.as_ref()?.containers.first()?;
    Some(ContainerRef {
        namespace: pod.metadata.namespace.clone()?,
        pod: pod.metadata.name.clone()?,
        container: output.flag(["-c", "--container"]).unwrap_or(&first.name).to_owned(),
    })
}
