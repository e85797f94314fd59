//! A well-known program says that it cannot save its data, which a restart would lose.

use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{Phrase, phrase};

use super::{Review, effect::Effect};
use crate::{
    facts::{
        Workload,
        pod::{containers, is_active},
        stores::is_store,
    },
    logs::{lines::split_time, messages::Messages},
    model::ResourceRef,
    remedies::surroundings::Surroundings,
};

/// A store tries to save again within this time, so an older error has ended.
const MAX_SAVE_INTERVAL: SignedDuration = SignedDuration::from_mins(5);
/// The last lines of a log tell whether a program can save at present.
const RECENT_LINES: usize = 50;

impl<'a> Review<'_, 'a> {
    pub(super) fn unsaved_data(&self, effect: &Effect<'_, 'a>, around: &Surroundings<'_, '_>) -> Option<Phrase> {
        let mut restarted = effect.restarted.iter();
        let (own, line) = restarted.find_map(|it| Some((&it.resource, self.failed_save(it)?)))?;
        if own.namespace != self.namespace {
            return Some(phrase!(
                "Opsdeck does not propose to restart {own}, because it would lose unsaved data."
            ));
        }
        let line = around.quote(&own.namespace, line);
        Some(phrase!(
            "Opsdeck does not propose to restart {own}, because it would lose unsaved data. The log says: “{line}”. Let it save, or copy its data, before its pods are replaced."
        ))
    }

    fn failed_save(&self, workload: &Workload<'a>) -> Option<&str> {
        let mut lines = self.present_log(workload);
        if is_store(workload) {
            lines.extend(self.errors_of_clients(workload));
        } else if !self.index.possible_stores(workload).is_empty() {
            // A client only quotes the errors of its store.
            return None;
        }
        lines.into_iter().find(|line| Messages::UnsavedData.matches(line))
    }

    fn errors_of_clients(&self, store: &Workload<'a>) -> Vec<&str> {
        let callers = self.index.callers(&store.resource);
        let is_client = |object: &ResourceRef| {
            let mut clients = callers.iter().filter_map(|it| self.index.workload(it));
            clients.any(|it| it.resource == *object || it.pods.iter().any(|pod| ResourceRef::of(*pod) == *object))
        };
        let lines = (self.evidence.iter())
            .filter(|it| it.is_from_log() && it.object.namespace == store.resource.namespace && is_client(&it.object));
        lines.map(|it| it.text.as_str()).collect()
    }

    /// Returns the lines since shortly before a problem, of the processes that still run. An ended
    /// one has lost its data.
    fn present_log(&self, workload: &Workload<'a>) -> Vec<&'a str> {
        let cluster = self.index.cluster;
        let start = self.start.unwrap_or(self.index.now);
        let is_recent = |time: Timestamp| start.duration_since(time) <= MAX_SAVE_INTERVAL;
        let mut lines = Vec::new();
        let pods = workload.pods.iter().filter(|pod| is_active(pod));
        for container in pods.flat_map(|pod| containers(pod)).filter(|it| it.is_running()) {
            let reference = container.reference();
            // A container that crashes again and again holds nothing for long.
            if container.status.restart_count == 0 || container.status.ready {
                let [_, current] = cluster.logs.runs(&reference).unwrap_or_default();
                let recent = current.iter().rev().take(RECENT_LINES).map(|line| split_time(line));
                let recent = recent.filter(|(time, _)| time.is_none_or(is_recent));
                lines.extend(recent.map(|(_, text)| text));
            }
            let counts = cluster
                .log_counts
                .of_container(&workload.resource, &reference.container);
            let patterns = counts
                .into_iter()
                .flat_map(|it| it.messages().map(|(_, message)| message.pattern));
            let present = patterns.filter(|it| {
                let is_of_this_run = container.started_at().is_none_or(|start| it.last_time() >= start);
                is_of_this_run && is_recent(it.last_time())
            });
            lines.extend(present.map(|it| it.example.as_str()));
        }
        lines
    }
}
