//! The signs that a restart would lose data.

use jiff::{SignedDuration, Timestamp};
use opsdeck_api::phrase;

use super::{Answer, Review, effect::Effect, quote};
use crate::{
    facts::{
        Workload,
        pod::{containers, is_active},
        stores::is_store,
    },
    logs::{
        backlog::{growing_backlog, stuck_backlog},
        lines::{Level, split_time},
        records::Record,
        unsaved::{Keeper, cannot_save, holds_unsaved},
    },
    model::{
        ResourceRef,
        settings::words,
        text::{has_any, has_word},
    },
};

/// Words in the paths of folders that a new pod fills again.
const SCRATCH_FOLDERS: &str = "app|cache|conf|config|etc|html|log|logs|run|secrets|shm|static|temp|tmp|www";
/// A store tries to save again within this time, so an older error has ended.
const MAX_SAVE_INTERVAL: SignedDuration = SignedDuration::from_mins(5);
/// The last lines of a log tell whether a program can save at present.
const RECENT_LINES: usize = 50;

/// The lines since shortly before a problem, of the processes that still run. An ended one has lost
/// its data.
#[derive(Default)]
struct PresentLog<'a> {
    lines: Vec<&'a str>,
    /// A line whose count rises.
    growing: Option<&'a str>,
}

impl<'a> Review<'_, 'a> {
    /// Looks for a running program that cannot save, among those that would be restarted.
    pub(super) fn unsaved_data(&self, effect: &Effect<'_, 'a>) -> Answer {
        let mut answer = Answer::Open;
        for workload in &effect.restarted {
            let own = &workload.resource;
            let log = self.present_log(workload);
            if let Some(line) = self.sign_of_unsaved(workload, &log) {
                if own.namespace != self.namespace {
                    return Answer::Against(phrase!(
                        "Opsdeck does not propose to restart {own}, because it would lose unsaved data."
                    ));
                }
                let line = quote(line);
                return Answer::Against(phrase!(
                    "Opsdeck does not propose to restart {own}, because it would lose unsaved data. The log says: “{line}”. Let it save, or copy its data, before its pods are replaced."
                ));
            }
            let is_read = !log.lines.is_empty() || self.index.cluster.log_counts.containers(own).next().is_some();
            if is_store(workload) && is_read {
                answer = Answer::Clear("the logs (unsaved data)");
            }
        }
        answer
    }

    fn sign_of_unsaved<'l>(&'l self, workload: &Workload<'a>, log: &PresentLog<'l>) -> Option<&'l str> {
        let lines = &log.lines;
        let keeper = self.keeper(workload);
        let failed_save = || {
            let keeper = keeper?;
            lines.iter().copied().find(|line| cannot_save(line, keeper))
        };
        (lines.iter().copied().find(|line| holds_unsaved(line)))
            .or_else(failed_save)
            .or(log.growing)
            .or_else(|| stuck_backlog(lines))
            .or_else(|| warning_about_pod_volume(workload, lines))
            .or_else(|| self.error_at_client(workload))
    }

    /// Returns None for the client of a store, which only quotes the errors of that store.
    fn keeper(&self, workload: &Workload<'a>) -> Option<Keeper> {
        let data = self.data_of(workload);
        if is_store(workload) {
            Some(Keeper::Store)
        } else if data.is_empty() && pod_folders(workload).is_empty() {
            Some(Keeper::Other)
        } else if data.iter().all(|it| it.kind == "PersistentVolumeClaim") {
            Some(Keeper::OfVolumes)
        } else {
            None
        }
    }

    /// The clients of a store get its error, too.
    fn error_at_client(&self, store: &Workload<'a>) -> Option<&str> {
        if !is_store(store) {
            return None;
        }
        let callers = self.index.callers(&store.resource);
        let is_client = |object: &ResourceRef| {
            let mut clients = callers.iter().filter_map(|it| self.index.workload(it));
            clients.any(|it| it.resource == *object || it.pods.iter().any(|pod| ResourceRef::of(*pod) == *object))
        };
        let lines = (self.evidence.iter())
            .filter(|it| it.is_from_log() && it.object.namespace == store.resource.namespace && is_client(&it.object));
        lines
            .map(|it| it.text.as_str())
            .find(|line| holds_unsaved(line) || cannot_save(line, Keeper::Other))
    }

    fn present_log(&self, workload: &Workload<'a>) -> PresentLog<'a> {
        let cluster = self.index.cluster;
        let start = self.start.unwrap_or(self.index.now);
        let is_recent = |time: Timestamp| start.duration_since(time) <= MAX_SAVE_INTERVAL;
        let mut log = PresentLog::default();
        let pods = workload.pods.iter().filter(|pod| is_active(pod));
        for container in pods.flat_map(|pod| containers(pod)).filter(|it| it.is_running()) {
            let reference = container.reference();
            // A container that crashes again and again holds nothing for long.
            if container.status.restart_count == 0 || container.status.ready {
                let [_, current] = cluster.logs.runs(&reference).unwrap_or_default();
                let recent = current.iter().rev().take(RECENT_LINES).map(|line| split_time(line));
                let recent = recent.filter(|(time, _)| time.is_none_or(is_recent));
                let lines: Vec<&str> = recent.map(|(_, text)| text).collect();
                log.growing = log.growing.or_else(|| growing_backlog(&lines));
                log.lines.extend(lines);
            }
            let counts = cluster
                .log_counts
                .of_container(&workload.resource, &reference.container);
            let patterns = counts
                .into_iter()
                .flat_map(|it| it.patterns.values().chain(it.warnings.values()));
            let present = patterns.filter(|it| {
                let is_of_this_run = container.started_at().is_none_or(|start| it.last_time() >= start);
                is_of_this_run && is_recent(it.last_time())
            });
            for pattern in present {
                log.lines.push(&pattern.example);
                if pattern.grows_in(&reference.pod) {
                    log.growing = Some(&pattern.example);
                }
            }
        }
        log
    }
}

/// Returns the mount paths of the volumes that can hold data, and end with the pod.
fn pod_folders<'w>(workload: &'w Workload<'_>) -> Vec<&'w str> {
    let volumes = workload.spec().and_then(|it| it.volumes.as_deref()).unwrap_or_default();
    let is_of_pod = |name: &str| volumes.iter().any(|it| it.name == name && it.empty_dir.is_some());
    let mounts = workload.containers().flat_map(|it| it.volume_mounts.iter().flatten());
    let paths = mounts.filter(|it| is_of_pod(&it.name)).map(|it| it.mount_path.as_str());
    paths.filter(|path| !has_any(&words(path), SCRATCH_FOLDERS)).collect()
}

/// Returns a warning that names a volume which ends with the pod.
fn warning_about_pod_volume<'l>(workload: &Workload<'_>, lines: &[&'l str]) -> Option<&'l str> {
    let paths = pod_folders(workload);
    let is_about_volume = |line: &&str| paths.iter().any(|path| has_word(line, path));
    let mut found = lines.iter().copied().filter(is_about_volume);
    found.find(|line| Record::of(line).level() == Some(Level::Warning))
}
