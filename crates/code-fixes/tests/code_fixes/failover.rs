//! Random timelines of leaders, pods and people. Each leader makes one write and is replaced, and
//! each write starts from a version of the object that may be outdated.

use crate::{approved, cipher, claimed, minute, published, requested, settings, stopped, stored, uploaded, written};
use fastrand::Rng;
use opsdeck_api::code_fix::CodeFixState;
use opsdeck_code_fixes::{
    job::{JobState, Progress},
    queue::{self, MAX_RUNS_PER_DAY, Step},
    record::StoredRun,
    run::{Event, Run, Wait},
    settings::Settings,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

const RUNS: usize = 7;

struct World {
    rng: Rng,
    settings: Settings,
    upload: Event,
    /// All versions of each run, oldest first.
    versions: Vec<Vec<StoredRun>>,
    jobs: Vec<JobState>,
    /// The pods that have started an agent, by the number of their run.
    agents: BTreeMap<usize, BTreeSet<String>>,
    /// The branches with a pull request, by the number of their run.
    pull_requests: BTreeMap<usize, BTreeSet<String>>,
    approvals: BTreeSet<usize>,
}

impl World {
    fn new(seed: u64) -> Self {
        let run = |number| vec![stored("shop", &format!("run-{number}"), &Run { number, ..requested() })];
        Self {
            rng: Rng::with_seed(seed),
            settings: settings(),
            upload: uploaded("b\n"),
            versions: (0..RUNS).map(run).collect(),
            jobs: Vec::new(),
            agents: BTreeMap::new(),
            pull_requests: BTreeMap::new(),
            approvals: BTreeSet::new(),
        }
    }

    fn latest(&self, number: usize) -> &StoredRun {
        self.versions[number].last().unwrap()
    }

    /// Returns a run as a replica sees it, whose watch may lag.
    fn read(&mut self, number: usize) -> StoredRun {
        let lag = if self.rng.u8(..4) == 0 { self.rng.usize(1..3) } else { 0 };
        let versions = &self.versions[number];
        versions[versions.len().saturating_sub(1 + lag)].clone()
    }

    /// Returns whether a conditional write has stored the event.
    fn write(&mut self, from: &StoredRun, event: Event) -> bool {
        let (mut run, number) = (from.run.clone(), from.run.number);
        let is_current = from.object.metadata.generation == self.latest(number).object.metadata.generation;
        if !is_current || run.apply(event, minute(1)).is_err() {
            return false;
        }
        if run != from.run {
            let object = Arc::new(written(&from.object, &run));
            self.versions[number].push(StoredRun::read(&object, &cipher()).unwrap());
        }
        true
    }

    fn end_job(&mut self, name: &str) {
        let (reason, log) = ("It ended.".into(), String::new());
        self.jobs.iter_mut().find(|job| job.name == name).unwrap().progress = Progress::Ended { reason, log };
    }

    fn lead(&mut self) {
        let runs = Vec::from_iter((0..RUNS).map(|number| self.read(number)));
        let (jobs, settings) = (self.jobs.clone(), self.settings.clone());
        match self.rng.choice(queue::steps(&runs, &jobs, &settings, minute(1))) {
            Some(Step::CreateJob(stored, agent)) => {
                self.jobs.push(JobState {
                    name: stored.id(),
                    team: agent.team().into(),
                    created_at: minute(1),
                    progress: Progress::Running { obstacle: None },
                });
                if self.rng.bool() {
                    self.write(stored, Event::Waits(Wait::Pod { obstacle: None }));
                }
            }
            Some(Step::EndJob(name)) => self.end_job(name),
            Some(Step::Change(stored, event)) => drop(self.write(stored, event)),
            None => {}
        }
    }

    fn publish(&mut self, stored: &StoredRun) {
        if stored.run.state.name() != CodeFixState::Publishing {
            return;
        }
        // The forge returns the pull request that a branch has already.
        self.pull_requests
            .entry(stored.run.number)
            .or_default()
            .insert(stored.id());
        match self.rng.u8(..3) {
            0 => drop(self.write(stored, published())),
            1 => drop(self.write(stored, Event::NotPublished("The response was lost.".into()))),
            _ => {}
        }
    }

    /// Kubernetes can start several pods for a Job.
    fn run_pod(&mut self) {
        let Some(name) = self
            .jobs
            .iter()
            .find(|job| job.is_running())
            .map(|job| job.name.clone())
        else {
            return;
        };
        let number = (0..RUNS).find(|number| self.latest(*number).id() == name).unwrap();
        let (stored, pod) = (self.read(number), format!("pod-{}", self.rng.u8(..3)));
        if !self.agents.get(&number).is_some_and(|pods| pods.contains(&pod)) {
            if self.write(&stored, claimed(&pod)) {
                self.agents.entry(number).or_default().insert(pod);
            }
        } else if self.rng.u8(..6) == 0 || self.write(&stored, self.upload.clone()) {
            self.end_job(&name);
        }
    }

    fn step(&mut self) {
        let number = self.rng.usize(..RUNS);
        let stored = self.read(number);
        match self.rng.u8(..100) {
            0 => drop(self.write(&stored, stopped())),
            1..15 if self.write(&stored, approved()) => drop(self.approvals.insert(number)),
            1..15 => {}
            15..35 => self.publish(&stored),
            35..60 => self.run_pod(),
            _ => self.lead(),
        }
    }
}

#[test]
fn changing_leaders_double_nothing() {
    let mut states = BTreeSet::new();
    for seed in 0..30 {
        let mut world = World::new(seed);
        for _ in 0..500 {
            world.step();
            assert!(
                world.jobs.iter().filter(|job| job.is_running()).count() <= 1,
                "seed {seed}"
            );
        }
        let names = BTreeSet::from_iter(world.jobs.iter().map(|job| &job.name));
        assert!(
            names.len() == world.jobs.len() && names.len() <= MAX_RUNS_PER_DAY,
            "seed {seed}"
        );
        let mut created = world.agents.values().chain(world.pull_requests.values());
        assert!(created.all(|of_run| of_run.len() == 1), "seed {seed}");
        assert!(
            world.pull_requests.keys().all(|run| world.approvals.contains(run)),
            "seed {seed}"
        );
        states.extend((0..RUNS).map(|number| format!("{:?}", world.latest(number).run.state.name())));
    }
    for state in ["Opened", "Failed", "Stopped", "Requested"] {
        assert!(states.contains(state), "no timeline ends with {state}");
    }
}
