//! A change that each team rolls out in its own pod template: a version of a chart, a base image,
//! or the same edit.

use std::{
    collections::{BTreeMap, BTreeSet},
    hash::{DefaultHasher, Hash, Hasher as _},
};

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use opsdeck_api::{Phrase, phrase};

use super::{Wave, is_known, name_of, namespaces, positions, root_for};
use crate::{
    changes::releases::Release,
    facts::{Index, Workload, metadata},
    graph::errors::logged_line,
    logs::{built_in, grouping::signature},
    model::{Cause, Change, Fix, ResourceRef, Verb, settings::words, text::has_any},
    roots::Root,
};

/// A workload fails because of its release if it does so within this time.
const MAX_LEAD: SignedDuration = SignedDuration::from_mins(15);
/// An earlier release is an old fault, and no part of the present wave.
const MAX_DURATION: SignedDuration = SignedDuration::from_hours(6);
const CHART_LABELS: [&str; 2] = ["helm.sh/chart", "chart"];
/// Words of errors about what an image provides, as opposed to the program in it.
const OF_IMAGE: &str = "x509|pkix|certificate|certificates|ssl|openssl|shared libraries|shared library|shared object|\
                        glibc|musl|symbol|exec format|no such file|command not found|executable|time zone|timezone|\
                        zoneinfo|locale|permission denied|class file version|no module named";
/// Two failures can be a coincidence, unless the change or the clue is a particular one.
const MIN_BY_CHANCE: usize = 3;

/// The things that the failures of one wave have in common.
#[derive(Clone, Debug, Hash, PartialEq, Eq, PartialOrd, Ord)]
enum Clue {
    /// An error that each language words differently, with the server that it names.
    Known(Cause, Option<ResourceRef>),
    Line(u64),
    /// There is no error in the log.
    State(Cause),
}

/// The kinds of change, the most particular one first.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Origin {
    /// Contains the name and the version.
    Chart(String),
    Images,
    /// Contains a hash of the field and its new value.
    Edit(u64),
}

struct Member<'r> {
    position: usize,
    problem: &'r Root,
    released_at: Timestamp,
    /// Names the changed field.
    subject: Phrase,
    /// One more workload with this change and clue rules out a coincidence.
    is_particular: bool,
    /// The hash of the changed field and its new value.
    edit: u64,
    /// The workload was a part of this wave in the last diagnosis.
    has_belonged: bool,
}

pub(super) fn find(index: &Index<'_>, problems: &[(usize, &Root)]) -> Vec<Wave> {
    let mut groups = BTreeMap::<(Origin, String, Clue), Vec<Member<'_>>>::new();
    for &(position, problem) in problems {
        let Some(workload) = index.workload(&problem.resource) else {
            continue;
        };
        let former = former_wave(index, workload);
        let start = index.cluster.past.start_of(&problem.resource, problem.start());
        let max_lead = former.map_or(MAX_LEAD, |_| SignedDuration::MAX);
        let Some(release) = Release::before(index, workload, start.unwrap_or(index.now), max_lead) else {
            continue;
        };
        let clue = Clue::of(problem);
        for (origin, change, is_particular) in origins(workload, &release, problem) {
            let mut name = origin.name(&clue);
            // The deciding line of a log can change, and the log can be unread.
            if let Some(former) = former.filter(|it| it.split('-').next() == name.split('-').next()) {
                former.clone_into(&mut name);
            } else if origin == Origin::Images && matches!(clue, Clue::State(_)) {
                continue;
            }
            let member = Member {
                position,
                problem,
                released_at: release.time,
                subject: change.subject(),
                is_particular,
                edit: hash_of_edit(change),
                has_belonged: former == Some(name.as_str()),
            };
            groups.entry((origin, name, clue.clone())).or_default().push(member);
        }
    }

    let mut taken = BTreeSet::new();
    let mut waves = BTreeMap::<String, (Origin, Vec<Member<'_>>)>::new();
    for ((origin, name, _), mut members) in groups {
        let newest = members.iter().map(|it| it.released_at).max().unwrap_or(index.now);
        let is_timely = |it: &Member<'_>| it.has_belonged || newest.duration_since(it.released_at) <= MAX_DURATION;
        members.retain(|it| is_timely(it) && !taken.contains(&it.position));
        if are_enough(index, &origin, &name, &members) {
            taken.extend(members.iter().map(|it| it.position));
            waves.entry(name).or_insert((origin, Vec::new())).1.extend(members);
        }
    }
    let waves = waves.into_iter();
    waves
        .filter_map(|(name, (origin, members))| origin.wave(index, &name, &members))
        .collect()
}

/// Returns the name of the wave of which the present revision was a part in the last diagnosis.
fn former_wave<'i>(index: &'i Index<'_>, workload: &Workload<'_>) -> Option<&'i str> {
    let (root, revision) = index.cluster.past.parts.get(&workload.resource)?;
    (*revision == workload.metadata.and_then(metadata::revision)).then_some(root.name.as_str())
}

fn are_enough(index: &Index<'_>, origin: &Origin, name: &str, members: &[Member<'_>]) -> bool {
    let workloads: BTreeSet<_> = members.iter().map(|it| &it.problem.resource).collect();
    // Two teams do not give their chart the same wrong value by chance.
    let is_from_chart = matches!(origin, Origin::Chart(_)) && members.windows(2).all(|it| it[0].edit == it[1].edit);
    let is_particular = is_from_chart || members.iter().all(|it| it.is_particular);
    // After a restart, only the incident tells of the wave.
    let is_resumed = is_known(index, &ResourceRef::shared_change("", name))
        && index.cluster.past.parts.values().all(|(root, _)| root.name != name);
    workloads.len() >= MIN_BY_CHANCE
        || (is_particular && namespaces(workloads.iter().copied()).len() > 1)
        || members.iter().any(|it| it.has_belonged || is_resumed)
}

/// Returns the kinds of change that a release has, each with a changed field. True marks those that
/// two unrelated releases would not share with this clue.
fn origins<'c>(workload: &Workload<'_>, release: &'c Release, problem: &Root) -> Vec<(Origin, &'c Change, bool)> {
    let mut origins = Vec::new();
    let mut edits = release.changes.iter().filter(|it| !it.is_of_image());
    let is_of_chart = |change: &&Change| {
        let label = change.field.key_after("labels");
        label.is_some_and(|key| CHART_LABELS.contains(&key))
    };
    let of_template = workload.template.and_then(|it| it.metadata.as_ref()).and_then(chart);
    if let Some((name, change)) = of_template.zip(release.changes.iter().find(is_of_chart)) {
        origins.push((Origin::Chart(name.into()), change, true));
    } else if of_template.is_none()
        && let Some(name) = workload.metadata.and_then(chart)
        && let Some(change) = edits.clone().next()
    {
        // No revision keeps the labels of the workload itself.
        let is_beyond_values = edits.clone().any(|it| !it.field.contains(".env"));
        origins.push((Origin::Chart(name.into()), change, is_beyond_values));
    }
    if let Some(change) = release.changes.iter().find(|it| it.is_of_image()) {
        let is_of_image = logged_line(problem).is_some_and(|line| has_any(&words(line), OF_IMAGE));
        origins.push((Origin::Images, change, is_of_image));
    }
    if let Some(change) = edits.find(|it| it.field.contains(".template.spec.") && it.to.is_some()) {
        origins.push((Origin::Edit(hash_of_edit(change)), change, false));
    }
    origins
}

fn hash_of_edit(change: &Change) -> u64 {
    // Each team has its own name for its container.
    let field = change.field.split_once(']').map_or(&*change.field, |(_, rest)| rest);
    hash(&(field, &change.to))
}

fn chart(metadata: &ObjectMeta) -> Option<&str> {
    CHART_LABELS.iter().find_map(|key| metadata::label(metadata, key))
}

fn hash(value: &impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}

impl Clue {
    fn of(problem: &Root) -> Self {
        let Some(line) = logged_line(problem) else {
            return Self::State(problem.cause);
        };
        match built_in::cause(line) {
            // Without its root certificates, a program trusts no host.
            Some(cause @ Cause::CertificateUntrusted) => Self::Known(cause, None),
            Some(cause) if cause != Cause::ApplicationCrash => Self::Known(cause, problem.blames.clone()),
            _ => {
                let own = [&problem.resource.name, &problem.resource.namespace];
                let is_own = |word: &&str| {
                    let word = word.trim_matches(|c: char| c.is_ascii_punctuation());
                    own.iter().any(|name| *name == word)
                };
                let others: Vec<&str> = line.split([' ', '"']).filter(|word| !is_own(word)).collect();
                Self::Line(signature(&others.join(" ")))
            }
        }
    }
}

impl Origin {
    fn name(&self, clue: &Clue) -> String {
        let short = |value: u64| format!("{:06x}", value & 0xff_ffff);
        match self {
            Self::Chart(chart) => name_of(&["chart", chart]),
            Self::Images => name_of(&["images", &short(hash(clue))]),
            Self::Edit(edit) => name_of(&["edit", &short(*edit)]),
        }
    }

    fn wave(&self, index: &Index<'_>, name: &str, members: &[Member<'_>]) -> Option<Wave> {
        let first = members.iter().min_by_key(|it| it.released_at)?;
        let (detail, advice) = match self {
            Self::Chart(chart) => (
                phrase!("Workloads fail in the same way after their upgrade to the chart {chart}."),
                "Stop the rollout of this version of the chart.",
            ),
            Self::Images => (
                "Workloads fail with the same error, each after a change of its own image. The images probably have \
                 the same base image or library."
                    .into(),
                "Stop further releases, and repair what these images have in common.",
            ),
            Self::Edit(_) => (
                phrase!(
                    "Workloads fail in the same way after the same change of the {}.",
                    first.subject
                ),
                "Stop the rollout of this change.",
            ),
        };
        let members: Vec<_> = members.iter().map(|it| (it.position, it.problem)).collect();
        let fix = Fix::new(phrase!("{advice:tr} Each workload keeps its own rollback."));
        Some(Wave {
            root: root_for(index, ResourceRef::shared_change("", name), &members),
            cause: Cause::SharedChange,
            title: None,
            detail,
            fix: fix.command(Verb::Describe.of(&first.problem.resource)),
            evidence: Vec::new(),
            members: positions(&members),
            keeps_parts: true,
        })
    }
}
