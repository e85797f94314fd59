//! Tells whether the like of a remark came with earlier good deploys, or with unchanged neighbors.

use jiff::Timestamp;
use opsdeck_api::verdict::VerdictState;

use crate::{
    changes::deploys::Deploy,
    facts::{
        annotations,
        event::{event_evidence, event_time, first_time, is_of_third_party, is_warning},
        lean::{Event, Pod},
        metadata::created,
        pod::{containers, ready_since},
        runs,
        traces::{self, Mark, Trace},
    },
    model::{
        ResourceRef,
        note::Note,
        time::{MARGIN, SAME_STEP, WORKING_TIME, after},
    },
    remedies::surroundings::Surroundings,
};

pub(super) struct Routine<'s, 'r, 'a> {
    around: &'s Surroundings<'r, 'a>,
    traces: Vec<Trace>,
    /// The Events of third parties in the namespaces of the fix.
    events: Vec<(Mark, &'r Event)>,
}

pub(super) fn mark_of(note: &Note) -> Mark {
    Mark::of_note(note.key(), note.text.real_value())
}

/// Returns whether an Event has occurred after a change. One that repeats all the time also does
/// while the old pods end.
fn outlasts(event: &Event, changed: Timestamp) -> bool {
    let Some((first, last)) = first_time(event).zip(event_time(event)) else {
        return false;
    };
    let count = event.series.as_ref().and_then(|it| it.count).or(event.count);
    let repeats = first < changed && count.is_some_and(|it| it > 1 && last.duration_since(first) / it < SAME_STEP);
    last >= if repeats { after(changed, SAME_STEP) } else { changed }
}

impl<'s, 'r, 'a: 'r> Routine<'s, 'r, 'a> {
    pub(super) fn new(around: &'s Surroundings<'r, 'a>) -> Self {
        let (cluster, namespaces) = (around.cluster, around.namespaces());
        let mut traces = traces::of_objects(around.index.cluster, cluster, Timestamp::MIN);
        traces.extend(cluster.past.deploys.traces.iter().cloned());
        let runs = runs::find(cluster, |run| namespaces.contains(run.resource.namespace.as_str()));
        traces.extend(runs.iter().filter_map(traces::of_run));
        let of_changes = cluster.observed_changes.iter().flat_map(|it| &it.notes);
        let notes = cluster.observed_notes.iter().chain(of_changes);
        for note in notes.filter(|it| namespaces.contains(it.object.namespace.as_str())) {
            traces.extend(note.time.map(|time| Trace {
                namespace: note.object.namespace.clone(),
                mark: mark_of(note),
                time,
            }));
        }
        traces.retain(|it| namespaces.contains(it.namespace.as_str()));
        let events = around.index.cluster.trusted_events().filter(|it| is_of_third_party(it));
        Self {
            around,
            traces,
            events: events.map(|event| (Mark::of_event(event), event)).collect(),
        }
    }

    /// Returns whether the like of something at a time came with a good deploy before the change.
    pub(super) fn has_seen(&self, mark: Mark, time: Timestamp) -> bool {
        let around = self.around;
        let mut alike = self
            .traces
            .iter()
            .filter(|it| it.mark == mark && after(it.time, MARGIN) < time);
        alike.any(|trace| {
            let deploy = around.deploys().near(&trace.namespace, trace.time);
            let start = around.crossed().next().map_or(around.changed, |it| it.start);
            let is_own = |deploy: &Deploy| deploy.writes.iter().any(|it| around.related.contains(&it.object));
            let is_good = |deploy: &Deploy| deploy.end() < start && deploy.verdict != Some(VerdictState::Failed);
            trace.time < start && deploy.is_some_and(|it| is_own(it) && is_good(it))
        })
    }

    pub(super) fn is_routine_event(&self, event: &Event) -> bool {
        let (around, mark) = (self.around, Mark::of_event(event));
        let mut alike = self
            .events
            .iter()
            .filter(|(other, _)| *other == mark)
            .map(|(_, it)| *it);
        // The deploy can have been made in order to end the warning.
        let goes_on = |it: &Event| outlasts(it, around.changed) && !self.is_of_neighbor(it);
        if is_warning(event) && !around.undone.is_empty() && !alike.clone().any(goes_on) {
            return false;
        }
        self.is_of_start(event)
            || event_time(event).is_some_and(|time| self.has_seen(mark, time))
            || alike.any(|it| self.is_of_neighbor(it))
    }

    pub(super) fn is_routine_note(&self, note: &Note) -> bool {
        let (around, mark) = (self.around, mark_of(note));
        let mut neighbors = around.index.workloads_in(&note.object.namespace);
        let has_note = |pod: &&Pod| {
            let notes = annotations::notes("Pod", &pod.metadata);
            !around.is_recent(created(&pod.metadata))
                && notes.iter().any(|(key, text)| Mark::of_note(key, text) == mark)
        };
        self.has_seen(mark, note.time.unwrap_or(around.changed))
            || (note.object.kind == "Pod" && neighbors.any(|it| it.pods.iter().any(has_note)))
    }

    /// Returns whether an Event is about a workload that no deploy of the fix has written.
    fn is_of_neighbor(&self, event: &Event) -> bool {
        let (around, object) = (self.around, event_evidence(event).object);
        let mut neighbors = around.index.workloads_in(&object.namespace);
        let owner =
            neighbors.find(|it| it.resource == object || it.pods.iter().any(|pod| ResourceRef::of(*pod) == object));
        owner.is_some_and(|it| {
            !around.related.contains(&it.resource) && !around.crossed().any(|deploy| deploy.has_written(&it.resource))
        })
    }

    /// Schedulers and load balancers report each new pod. A warning counts as part of the start
    /// only if the container has started after it.
    fn is_of_start(&self, event: &Event) -> bool {
        let object = event_evidence(event).object;
        let Some((first, last)) = first_time(event).zip(event_time(event)) else {
            return false;
        };
        let mut pods = self.around.workloads.iter().flat_map(|it| &it.pods);
        pods.any(|&pod| {
            let Some(creation) = created(&pod.metadata).filter(|time| *time <= first) else {
                return false;
            };
            let is_own = ResourceRef::of(pod) == object;
            if is_warning(event) {
                let starts =
                    containers(pod).filter_map(|it| it.started_at().or(Some(it.terminated()?.started_at.as_ref()?.0)));
                return is_own && last <= after(creation, WORKING_TIME).min(starts.max().unwrap_or(Timestamp::MIN));
            }
            let end = ready_since(pod).map_or(after(creation, WORKING_TIME), |time| after(time, MARGIN));
            (is_own || object.kind == "Service") && first <= end.min(after(creation, WORKING_TIME * 5))
        })
    }
}
