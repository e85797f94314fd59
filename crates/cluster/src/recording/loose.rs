//! Pasted texts and the logs of nodes. Their meaning depends on the other files of a recording.

use super::{
    collector::Collector,
    command_errors::command_error,
    describe::{self, Description},
    event_rows,
    excerpt::Excerpt,
    file::FileReader,
    kinds::Kind,
    layout::LogFile,
    node_logs::NodeLogs,
    prefixes,
    text::{Output, outputs},
    warnings::Warnings,
};
use jiff::Timestamp;
use opsdeck_diagnosis::{
    BareEvent, Cause, Cluster, ContainerRef, Finding, ResourceRef, diagnose_events, diagnose_log, is_log, is_output,
    lean::{ContainerStatus, Pod},
    recent_events,
};
use opsdeck_resources::built_in::Json as _;
use serde_json::json;
use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
};

/// A shorter text without an error or a time is refused, and not called a healthy log.
const MIN_PLAIN_LOG_LINES: usize = 3;

#[derive(Default)]
pub(super) struct LooseFiles {
    pub texts: Vec<Text>,
    pub node_logs: NodeLogs,
    /// True if a text is a transcript, which has only the objects that somebody has asked for.
    pub has_commands: bool,
    pub has_lost_objects: bool,
}

pub(super) struct Text {
    pub path: PathBuf,
    pub lines: Vec<String>,
    /// The warnings from the attempt to read the lines as JSON or YAML.
    pub damage: Warnings,
    /// True if the file has no objects beside these lines.
    pub is_all: bool,
}

impl LooseFiles {
    /// Adds the objects and their logs to a recording. Returns what the other logs and tables show.
    pub(super) fn add_to(self, collector: &mut Collector, warnings: &mut Warnings) -> Excerpt {
        let mut excerpt = Excerpt {
            has_lost_objects: self.has_lost_objects,
            ..Excerpt::default()
        };
        if self.has_commands || collector.cluster.pods.is_empty() {
            add_events_of_absent_objects(collector, &mut excerpt);
        }
        add_descriptions(&self.texts, collector, &mut excerpt, warnings);
        for text in self.texts {
            add_text(text, collector, &mut excerpt, warnings);
        }
        let rules = &collector.cluster.log_rules.clone();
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
        excerpt.finish()
    }
}

fn add_text(text: Text, collector: &mut Collector, excerpt: &mut Excerpt, warnings: &mut Warnings) {
    let (path, lines) = (&text.path, &text.lines);
    let (known, file) = (excerpt.tables + excerpt.logs, name_of(path));
    let (mut is_used, mut logs, mut errors) = (false, Logs::new(), Vec::new());
    let outputs = outputs(lines);
    let is_only_output = outputs.len() == 1 && text.is_all;
    for output in outputs {
        if let Some(error) = command_error(&output, is_only_output) {
            errors.push(error);
            continue;
        }
        let is_description = describe::is_start(output.lines);
        if output.command.logged_pod().is_none() && (!is_description || Description::new(output.lines, None).is_none())
        {
            is_used |= add_events(path, &output, collector, excerpt, warnings);
        }
        if !is_description {
            add_logs(&file, &output, &collector.cluster, excerpt, &mut logs);
        }
        is_used |= is_description;
    }
    is_used |= !logs.is_empty() || excerpt.tables + excerpt.logs > known;
    for ((container, is_previous), lines) in logs {
        collector.add_log(LogFile { container, is_previous }, lines);
    }
    for error in &errors {
        if is_used || !text.is_all {
            warnings.add_repair(path, error);
        } else {
            warnings.add_damage(path, error);
        }
    }
    if !is_used && errors.is_empty() {
        let rules = &collector.cluster.log_rules;
        let is_long = lines.iter().filter(|line| line.contains(char::is_alphabetic)).count() >= MIN_PLAIN_LOG_LINES;
        let is_plain = text.is_all && collector.count() == 0 && !text.damage.has_damage();
        if is_plain && (is_long || diagnose_log(file.clone(), lines, rules).is_some()) {
            excerpt.add_log(file, "", lines, rules);
        }
        warnings.append(text.damage);
    }
}

/// Explains recorded warnings about objects that were not recorded, like those in a table.
fn add_events_of_absent_objects(collector: &mut Collector, excerpt: &mut Excerpt) {
    collector.coverage.apply(&mut collector.cluster);
    for (object, events) in recent_events(&collector.cluster, collector.clock.time()) {
        if collector.lacks(&object) {
            let finding = diagnose_events(object, &events);
            excerpt.add_finding(finding.filter(|it| !has_passed_probe(&collector.cluster, it)));
        }
    }
}

/// Returns whether a finding is a failed probe of a pod whose workload has all its replicas ready.
fn has_passed_probe(cluster: &Cluster, finding: &Finding) -> bool {
    let pod = &finding.resource;
    let deployments = cluster.deployments.iter().filter_map(|it| {
        let status = it.status.as_ref()?;
        Some((&it.metadata, status.ready_replicas?, status.replicas?))
    });
    let stateful_sets = cluster.stateful_sets.iter().filter_map(|it| {
        let status = it.status.as_ref()?;
        Some((&it.metadata, status.ready_replicas?, status.replicas))
    });
    finding.cause == Cause::ProbeFailed
        && deployments.chain(stateful_sets).any(|(metadata, ready, replicas)| {
            let is_named = |name: &String| pod.name.starts_with(&format!("{name}-"));
            let is_owner = metadata.namespace.as_ref() == Some(&pod.namespace) && metadata.name.iter().any(is_named);
            is_owner && ready >= replicas
        })
}

fn add_descriptions(texts: &[Text], collector: &mut Collector, excerpt: &mut Excerpt, warnings: &mut Warnings) {
    let (mut paths, mut all) = (Vec::<&Path>::new(), Vec::new());
    for Text { path, lines, .. } in texts {
        for output in outputs(lines).iter().filter(|output| describe::is_start(output.lines)) {
            if let Some(description) = Description::new(output.lines, output.command.namespace()) {
                excerpt.add_finding(description.full_node());
                paths.push(path);
                all.push(description);
            } else if let Some(object) = describe::other::object(output.lines) {
                FileReader::new(path, collector, warnings).read(&mut format!("{object:#}").as_bytes());
                collector.coverage.add_gap(object["kind"].as_str(), None);
            } else {
                let message = "skipped a description, because it is cut or has no state. Only its events count";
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

/// The lines of each container, and whether they are of its previous run.
type Logs = BTreeMap<(ContainerRef, bool), Vec<String>>;

/// Returns the subject of a text that names no object.
fn name_of(path: &Path) -> ResourceRef {
    ResourceRef::new("Log", "", &path.file_name().unwrap_or_default().to_string_lossy())
}

/// Gives events to their pods, and the others to the excerpt. Returns whether there are any.
fn add_events(
    path: &Path,
    output: &Output<'_>,
    collector: &mut Collector,
    excerpt: &mut Excerpt,
    warnings: &mut Warnings,
) -> bool {
    let (rows, cluster, now) = (event_rows::read(output), &collector.cluster, collector.clock.time());
    let (mut of_pods, mut others) = (Vec::new(), BTreeMap::<_, Vec<_>>::new());
    for (object, event) in &rows {
        let pod = match object {
            Some(object) => find_pod(cluster, &object.namespace, &object.name).filter(|_| object.kind == "Pod"),
            None => cluster
                .pods
                .first()
                .filter(|_| cluster.pods.len() == 1)
                .map(|pod| &**pod),
        };
        match pod {
            Some(pod) => of_pods.push(event.to_json(&pod.to_value(), collector.count() + of_pods.len(), now)),
            None => others
                .entry(object.clone().unwrap_or_else(|| name_of(path)))
                .or_default()
                .push(BareEvent {
                    is_warning: event.type_ == "Warning",
                    reason: event.reason.to_owned(),
                    message: opsdeck_masking::text(&event.message).into_owned(),
                    age: event.age,
                }),
        }
    }
    if !of_pods.is_empty() {
        let list = json!({"kind": "List", "items": of_pods});
        FileReader::new(path, collector, warnings).read(&mut format!("{list:#}").as_bytes());
        collector.coverage.add_gap(Some("Event"), None);
    }
    for (object, events) in others {
        excerpt.add_events(object, &events);
    }
    !rows.is_empty()
}

/// Gives the logs of an output to their containers, and tables and other logs to the excerpt.
fn add_logs(file: &ResourceRef, output: &Output<'_>, cluster: &Cluster, excerpt: &mut Excerpt, logs: &mut Logs) {
    let command = &output.command;
    let (namespace, pod) = (command.namespace().unwrap_or_default(), command.logged_pod());
    let (events, mut lines) = match pod {
        Some(_) => (Vec::new(), output.lines.iter().collect()),
        None => event_rows::partition(output.lines, namespace),
    };
    let mut prefixed = BTreeMap::<_, Vec<_>>::new();
    for (pod, container, text) in lines.iter().copied().filter_map(|line| prefixes::split(line)) {
        prefixed.entry((pod, container)).or_default().push(text.to_owned());
    }
    // A single sentence can begin with the name of a pod, too.
    if prefixed.values().map(Vec::len).sum::<usize>() * 3 > lines.len() {
        lines.retain(|line| prefixes::split(line).is_none());
    } else {
        prefixed.clear();
    }
    let named = pod.and_then(|pod| find_container(cluster, namespace, pod, command.container()));
    let mut rest = match pod {
        Some(_) => lines.into_iter().cloned().collect(),
        None => excerpt.add_tables(&lines, command),
    };
    rest.retain(|line| line.trim().is_empty() || is_output(line));
    let is_announced =
        (pod.is_some() || output.is_called_log) && prefixed.is_empty() && events.is_empty() && !rest.is_empty();
    let mut add = |container: Option<ContainerRef>, resource: ResourceRef, lines: Vec<String>| match container {
        Some(container) => logs
            .entry((container, command.is_previous_log()))
            .or_default()
            .extend(lines),
        None => {
            let (mut lines, credentials) = (lines, cluster.credentials(namespace));
            lines.iter_mut().for_each(|line| credentials.mask_repeats(line));
            excerpt.add_log(resource, namespace, &lines, &cluster.log_rules);
        }
    };
    for ((pod, container), lines) in prefixed {
        add(
            find_container(cluster, namespace, pod, Some(container)),
            ResourceRef::new("Pod", namespace, pod),
            lines,
        );
    }
    if is_announced || is_log(&rest, &cluster.log_rules) {
        match pod {
            Some(pod) => add(named, ResourceRef::new("Log", "", pod), rest),
            None => add(only_failing_container(cluster), file.clone(), rest),
        }
    }
}

/// Finds a pod by the name that kubectl takes. An empty namespace stands for any.
fn find_pod<'c>(cluster: &'c Cluster, namespace: &str, name: &str) -> Option<&'c Pod> {
    // For `deploy/cart`, kubectl chooses one of the pods.
    let prefix = name.split_once('/').map(|(_, workload)| format!("{workload}-"));
    let is_named = |pod: &str| prefix.as_ref().map_or(pod == name, |prefix| pod.starts_with(prefix));
    cluster.pods.iter().map(|pod| &**pod).find(|pod| {
        pod.metadata.name.as_deref().is_some_and(is_named)
            && (namespace.is_empty() || pod.metadata.namespace.as_deref() == Some(namespace))
    })
}

fn find_container(cluster: &Cluster, namespace: &str, pod: &str, container: Option<&str>) -> Option<ContainerRef> {
    let pod = find_pod(cluster, namespace, pod)?;
    reference(pod, container.unwrap_or(&pod.spec.as_ref()?.containers.first()?.name))
}

/// Returns the container that a log without a name is about: it has run, and no other pod fails.
fn only_failing_container(cluster: &Cluster) -> Option<ContainerRef> {
    let has_run =
        |it: &ContainerStatus| it.restart_count > 0 || it.state.as_ref().is_some_and(|it| it.waiting.is_none());
    let mut failing = cluster.pods.iter().filter_map(|pod| {
        let status = pod
            .status
            .as_ref()
            .filter(|it| it.phase.as_deref() != Some("Succeeded"))?;
        let all = status
            .init_container_statuses
            .iter()
            .chain(&status.container_statuses)
            .flatten();
        reference(
            pod,
            &all.filter(|it| !it.ready && has_run(it))
                .min_by_key(|it| it.restart_count == 0)?
                .name,
        )
    });
    failing
        .next()
        .filter(|only| failing.next().is_none() && cluster.logs.runs(only).is_none())
}

fn reference(pod: &Pod, container: &str) -> Option<ContainerRef> {
    Some(ContainerRef {
        namespace: pod.metadata.namespace.clone()?,
        pod: pod.metadata.name.clone()?,
        container: container.to_owned(),
    })
}
