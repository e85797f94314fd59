//! The logs of containers. Their lines are masked before anything can read them.

use std::{
    collections::BTreeMap,
    sync::{Arc, OnceLock},
};

use jiff::Timestamp;
use opsdeck_masking::{Credentials, Unmasked};

use super::{cluster::Cluster, sources::Unread};
use crate::model::ContainerRef;

/// The last log lines of containers.
#[derive(Clone, Debug, Default)]
pub struct Logs {
    /// The previous and the current run.
    read: BTreeMap<ContainerRef, [Arc<RunLog>; 2]>,
    /// The containers whose logs were wanted, but not read.
    pub unread: BTreeMap<ContainerRef, Unread>,
}

#[derive(Clone, Debug, Default)]
struct RunLog {
    text: Unmasked,
    /// The times of the lines, if they are known and not part of the lines.
    times: Vec<Option<Timestamp>>,
    credentials: Arc<Credentials>,
    masked: OnceLock<MaskedLines>,
}

#[derive(Clone, Debug)]
struct MaskedLines {
    lines: Vec<String>,
    times: Vec<Option<Timestamp>>,
}

impl Cluster {
    /// Gives each log the credentials of its namespace. Call it when all objects are added: until
    /// then, only credentials with a known name or shape are masked.
    pub fn mask_logs(&mut self) {
        let (mut read, mut sets) = (std::mem::take(&mut self.logs.read), BTreeMap::new());
        for (container, runs) in &mut read {
            let namespace = container.namespace.as_str();
            let credentials = sets.entry(namespace).or_insert_with(|| self.credentials(namespace));
            for run in runs.iter_mut().filter(|run| run.credentials != *credentials) {
                RunLog::edit(run).credentials = Arc::clone(credentials);
            }
        }
        self.logs.read = read;
    }
}

impl Logs {
    /// Adds lines of the current run of a container, or of its previous run.
    pub fn add(&mut self, container: ContainerRef, lines: impl IntoIterator<Item = String>, is_previous: bool) {
        let runs = self.read.entry(container).or_default();
        RunLog::edit(&mut runs[usize::from(!is_previous)]).text.extend(lines);
    }

    /// Sets the times of the lines of the previous and of the current run.
    pub fn set_times(&mut self, container: &ContainerRef, times: [Vec<Option<Timestamp>>; 2]) {
        for (run, times) in self.read.get_mut(container).into_iter().flatten().zip(times) {
            RunLog::edit(run).times = times;
        }
    }

    /// Shares the unchanged logs of an earlier diagnosis, so that they are masked only once.
    pub fn reuse(&mut self, earlier: &Self) {
        for (container, runs) in &mut self.read {
            for (run, known) in runs.iter_mut().zip(earlier.read.get(container).into_iter().flatten()) {
                if run.text == known.text && run.times == known.times {
                    *run = known.clone();
                } else {
                    RunLog::edit(run).credentials = known.credentials.clone();
                }
            }
        }
    }

    pub(crate) fn times(&self, container: &ContainerRef, is_previous: bool) -> &[Option<Timestamp>] {
        let runs = self.read.get(container);
        runs.map_or(&[], |runs| &runs[usize::from(!is_previous)].masked().times)
    }

    /// Returns one run as `kubectl logs --timestamps` prints it, or None if the log was not read.
    pub fn timed_text(&self, container: &ContainerRef, is_previous: bool) -> Option<String> {
        let lines = self.runs(container)?[usize::from(!is_previous)];
        let times = self.times(container, is_previous);
        let timed = lines.iter().enumerate().map(|(at, line)| match times.get(at) {
            Some(Some(time)) => format!("{time} {line}\n"),
            _ => format!("{line}\n"),
        });
        Some(timed.collect())
    }

    /// Returns the lines of a container, oldest first.
    pub(crate) fn lines(&self, container: &ContainerRef) -> impl DoubleEndedIterator<Item = &str> {
        self.runs(container).into_iter().flatten().flatten().map(String::as_str)
    }

    /// Returns the lines of the previous and of the current run, or None if the log was not read.
    pub fn runs(&self, container: &ContainerRef) -> Option<[&[String]; 2]> {
        self.read.get(container).map(lines_of)
    }

    /// Returns each container with the lines of its previous and of its current run.
    pub fn iter(&self) -> impl Iterator<Item = (&ContainerRef, [&[String]; 2])> {
        self.read.iter().map(|(container, runs)| (container, lines_of(runs)))
    }

    pub fn containers(&self) -> impl Iterator<Item = &ContainerRef> {
        self.read.keys()
    }

    /// Returns the namespace and name of the pods with logs.
    pub(crate) fn pods(&self) -> impl Iterator<Item = (&str, &str)> {
        self.read
            .keys()
            .map(|container| (container.namespace.as_str(), container.pod.as_str()))
    }

    /// Returns the lines of all containers.
    pub(crate) fn all_lines(&self) -> impl Iterator<Item = (&ContainerRef, &str)> {
        self.containers()
            .flat_map(|container| self.lines(container).map(move |line| (container, line)))
    }
}

impl RunLog {
    fn edit(shared: &mut Arc<Self>) -> &mut Self {
        let run = Arc::make_mut(shared);
        run.masked.take();
        run
    }

    fn masked(&self) -> &MaskedLines {
        self.masked.get_or_init(|| {
            let (positions, lines): (Vec<_>, Vec<_>) = self.text.mask(&self.credentials).into_iter().unzip();
            let times = positions.iter().filter_map(|at| self.times.get(*at).copied()).collect();
            MaskedLines { lines, times }
        })
    }
}

fn lines_of(runs: &[Arc<RunLog>; 2]) -> [&[String]; 2] {
    runs.each_ref().map(|run| run.masked().lines.as_slice())
}
