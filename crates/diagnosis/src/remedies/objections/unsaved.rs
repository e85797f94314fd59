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
        backlog::stuck_backlog,
        data::{holds_unsaved, is_failed_flush, is_unsaved},
        lines::{Level, split_time},
        records::Record,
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
/// A program that still cannot flush says so again within this time.
const MAX_FLUSH_INTERVAL: SignedDuration = SignedDuration::from_mins(2);
/// The last lines of a log tell whether a program can save at present.
const RECENT_LINES: usize = 50;

impl<'a> Review<'_, 'a> {
    /// Looks for a running program that cannot save, among those that would be restarted.
    pub(super) fn unsaved_data(&self, effect: &Effect<'_, 'a>) -> Answer {
        let mut answer = Answer::Open;
        for workload in &effect.restarted {
            let own = &workload.resource;
            let keeps_data = is_store(workload);
            let lines = self.present_lines(workload, self.start.unwrap_or(self.index.now), MAX_SAVE_INTERVAL);
            // The clients of a store get its error, too.
            let is_called = |fact: &ResourceRef| {
                let mut callers = self
                    .index
                    .callers(own)
                    .into_iter()
                    .filter_map(|it| self.index.workload(it));
                callers.any(|it| it.resource == *fact || it.pods.iter().any(|pod| ResourceRef::of(*pod) == *fact))
            };
            let of_clients = (self.evidence.iter())
                .filter(|it| keeps_data && it.is_from_log() && it.object.namespace == own.namespace)
                .filter(|it| is_unsaved(&it.text, false) && is_called(&it.object));
            // A client is not the one that holds the data of which it quotes an error.
            let has_store = || {
                self.data_of(workload)
                    .iter()
                    .any(|it| it.kind != "PersistentVolumeClaim")
            };
            let own_line = lines.iter().copied().find(|line| is_unsaved(line, keeps_data));
            let own_line = own_line.filter(|_| keeps_data || !has_store());
            let own_line = lines.iter().copied().find(|line| holds_unsaved(line)).or(own_line);
            let own_line = own_line.or_else(|| self.failed_flush(workload));
            let own_line = own_line.or_else(|| stuck_backlog(&lines));
            let own_line = own_line.or_else(|| warning_about_pod_volume(workload, &lines));
            if let Some(line) = own_line.or(of_clients.map(|it| it.text.as_str()).next()) {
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
            let is_read = !lines.is_empty() || self.index.cluster.log_counts.containers(own).next().is_some();
            if keeps_data && is_read {
                answer = Answer::Clear("the logs (unsaved data)");
            }
        }
        answer
    }

    /// No list has all stores, so this also asks each program whose only data is in its claims.
    fn failed_flush(&self, workload: &Workload<'a>) -> Option<&'a str> {
        let data = self.data_of(workload);
        let has_only_claims = !data.is_empty() && data.iter().all(|it| it.kind == "PersistentVolumeClaim");
        let keeps_data = is_store(workload);
        if !has_only_claims && !keeps_data {
            return None;
        }
        let lines = self.present_lines(workload, self.index.now, MAX_FLUSH_INTERVAL);
        lines.into_iter().find(|line| is_failed_flush(line, keeps_data))
    }

    /// Returns the lines from `lead` before `moment` on, of the processes that still run. An ended
    /// one has lost its data.
    fn present_lines(&self, workload: &Workload<'a>, moment: Timestamp, lead: SignedDuration) -> Vec<&'a str> {
        let cluster = self.index.cluster;
        let is_recent = |time: Timestamp| moment.duration_since(time) <= lead;
        let mut lines = Vec::new();
        let pods = workload.pods.iter().filter(|pod| is_active(pod));
        for container in pods.flat_map(|pod| containers(pod)).filter(|it| it.is_running()) {
            let reference = container.reference();
            // A container that crashes again and again holds nothing for long.
            if container.status.restart_count == 0 || container.status.ready {
                let [_, current] = cluster.logs.runs(&reference).unwrap_or_default();
                let recent = current.iter().rev().take(RECENT_LINES).map(|line| split_time(line));
                lines.extend(
                    recent
                        .filter(|(time, _)| time.is_none_or(is_recent))
                        .map(|(_, text)| text),
                );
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
            lines.extend(present.map(|it| it.example.as_str()));
        }
        lines
    }
}

/// Returns a warning that names a volume which ends with the pod.
fn warning_about_pod_volume<'l>(workload: &Workload<'_>, lines: &[&'l str]) -> Option<&'l str> {
    let volumes = workload.spec()?.volumes.as_deref()?;
    let is_of_pod = |name: &str| volumes.iter().any(|it| it.name == name && it.empty_dir.is_some());
    let mounts = workload.containers().flat_map(|it| it.volume_mounts.iter().flatten());
    let paths = mounts.filter(|it| is_of_pod(&it.name)).map(|it| it.mount_path.as_str());
    let paths = Vec::from_iter(paths.filter(|path| !has_any(&words(path), SCRATCH_FOLDERS)));
    let is_about_volume = |line: &&str| paths.iter().any(|path| has_word(line, path));
    let mut found = lines.iter().copied().filter(is_about_volume);
    found.find(|line| Record::of(line).level() == Some(Level::Warning))
}
