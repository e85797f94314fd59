//! A change that each team rolls out in its own pod template: a version of a chart, a base image,
//! or the same edit.

use std::collections::{BTreeMap, BTreeSet};

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use opsdeck_api::{Phrase, phrase};

use super::{Wave, former_root, hash, is_known, name_of, positions, root_for, short_hash};
use crate::{
    changes::releases::Release,
    facts::{Index, Workload, metadata},
    graph::errors::logged_line,
    logs::grouping::signature,
    model::{Cause, Change, Fix, ResourceRef, Verb, settings::words, text::has_any},
    roots::{
        Root,
        failure::{Failure, group},
    },
};

/// A workload fails because of its release if it does so within this time.
const MAX_LEAD: SignedDuration = SignedDuration::from_mins(15);
/// An earlier release is an old fault, and no part of the present wave.
const MAX_DURATION: SignedDuration = SignedDuration::from_hours(6);
const CHART_LABELS: [&str; 2] = ["helm.sh/chart", "chart"];
/// Words of errors about what an image provides, as opposed to the program in it. Each entry is one
/// part of the image, whose lack every language words differently.
const PARTS_OF_IMAGE: [&str; 3] = [
    "x509|pkix|certificate|certificates|ssl|openssl",
    "shared libraries|shared library|shared object|glibc|musl|libc|libcrypto|libssl|libstdc|exec format",
    "time zone|timezone|zoneinfo|tzdata|tzdb|tzinfo|missing location|locale",
];
/// These can also be the mistake of one team.
const MAYBE_OF_IMAGE: &str =
    "symbol|no such file|command not found|executable|permission denied|class file version|no module named";
/// Two failures can be a coincidence, unless the change or the clue is a particular one.
const MIN_BY_CHANCE: usize = 3;
/// A shorter value is in any line by chance.
const MIN_QUOTED_LENGTH: usize = 8;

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
    failure: Failure<'r>,
    released_at: Timestamp,
    /// Names the changed field.
    subject: Phrase,
    /// One more workload with this change and clue rules out a coincidence.
    is_particular: bool,
    /// The release has brought new code, which can have a fault of its own.
    has_new_image: bool,
    part_of_image: Option<&'static str>,
    /// The hash of the changed field and its new value.
    edit: u64,
    /// The wave of this kind of which the workload was a part in the last diagnosis.
    former: Option<String>,
}

pub(super) fn find(index: &Index<'_>, problems: &[(usize, &Root)]) -> Vec<Wave> {
    let mut by_origin = BTreeMap::<Origin, Vec<Member<'_>>>::new();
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
        for (origin, change, is_particular) in origins(workload, &release, problem) {
            let member = Member {
                position,
                failure: Failure::of(index, problem),
                released_at: release.time,
                subject: change.subject(),
                is_particular,
                has_new_image: release.changes.iter().any(Change::is_of_image),
                part_of_image: part_of_image(problem),
                edit: hash_of_edit(change),
                former: former.filter(|it| it.starts_with(origin.prefix())).map(Into::into),
            };
            by_origin.entry(origin).or_default().push(member);
        }
    }

    let mut taken = BTreeSet::new();
    let mut waves = BTreeMap::<String, (Origin, Vec<Member<'_>>)>::new();
    for (origin, mut members) in by_origin {
        let newest = members.iter().map(|it| it.released_at).max().unwrap_or(index.now);
        let is_timely = |it: &Member<'_>| it.former.is_some() || newest.duration_since(it.released_at) <= MAX_DURATION;
        members.retain(|it| is_timely(it) && !taken.contains(&it.position));
        for members in group(members, |a, b| origin.is_same_fault(a, b)) {
            let name = origin.name(index, &members);
            if are_enough(index, &origin, &name, &members) {
                taken.extend(members.iter().map(|it| it.position));
                waves
                    .entry(name)
                    .or_insert((origin.clone(), Vec::new()))
                    .1
                    .extend(members);
            }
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
    (root.is_shared_change() && *revision == workload.metadata.and_then(metadata::revision))
        .then_some(root.name.as_str())
}

fn are_enough(index: &Index<'_>, origin: &Origin, name: &str, members: &[Member<'_>]) -> bool {
    let workloads: BTreeSet<_> = members.iter().map(|it| &it.failure.problem.resource).collect();
    // Two teams do not give their chart the same wrong value by chance.
    let is_from_chart = matches!(origin, Origin::Chart(_)) && members.windows(2).all(|it| it[0].edit == it[1].edit);
    let is_particular = is_from_chart || members.iter().all(|it| it.is_particular);
    // After a restart, only the incident tells of the wave.
    let is_resumed = is_known(index, &ResourceRef::shared_change("", name))
        && index.cluster.past.parts.values().all(|(root, _)| root.name != name);
    workloads.len() >= MIN_BY_CHANCE
        || (is_particular && workloads.len() > 1)
        || members.iter().any(|it| it.former.is_some() || is_resumed)
}

fn as_problems<'r>(members: &[Member<'r>]) -> Vec<(usize, &'r Root)> {
    members.iter().map(|it| (it.position, it.failure.problem)).collect()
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
        let is_of_image = part_of_image(problem).is_some()
            || logged_line(problem).is_some_and(|line| has_any(&words(line), MAYBE_OF_IMAGE));
        origins.push((Origin::Images, change, is_of_image));
    }
    if let Some(change) = edits.find(|it| it.field.contains(".template.spec.") && it.to.is_some()) {
        let quotes_value = logged_line(problem)
            .zip(change.to.as_deref())
            .is_some_and(|(line, to)| to.len() >= MIN_QUOTED_LENGTH && line.contains(to));
        origins.push((Origin::Edit(hash_of_edit(change)), change, quotes_value));
    }
    origins
}

fn part_of_image(problem: &Root) -> Option<&'static str> {
    let words = words(logged_line(problem)?);
    PARTS_OF_IMAGE.into_iter().find(|part| has_any(&words, part))
}

fn hash_of_edit(change: &Change) -> u64 {
    // Each team has its own name for its container.
    let field = change.field.split_once(']').map_or(&*change.field, |(_, rest)| rest);
    hash(&(field, &change.to))
}

fn chart(metadata: &ObjectMeta) -> Option<&str> {
    CHART_LABELS.iter().find_map(|key| metadata::label(metadata, key))
}

impl Origin {
    fn prefix(&self) -> &'static str {
        match self {
            Self::Chart(_) => "chart",
            Self::Images => "images",
            Self::Edit(_) => "edit",
        }
    }

    /// Each program fails in its own way under a wrong setting. New code has faults of its own, so
    /// there the errors must be alike.
    fn is_same_fault(&self, a: &Member<'_>, b: &Member<'_>) -> bool {
        let is_only_setting = !a.has_new_image && !b.has_new_image && a.edit == b.edit;
        let (own, other) = (&a.failure, &b.failure);
        let has_same_state =
            own.errors.is_empty() && other.errors.is_empty() && own.problem.cause == other.problem.cause;
        // The deciding line of a log can change, and the log can be unread.
        (a.former.is_some() && a.former == b.former)
            || (*self != Self::Images && (is_only_setting || has_same_state))
            || (*self == Self::Images && a.part_of_image.is_some() && a.part_of_image == b.part_of_image)
            || own.is_like(other)
            || own.has_same_error(other)
    }

    fn name(&self, index: &Index<'_>, members: &[Member<'_>]) -> String {
        let prefix = self.prefix();
        if let Some(former) = members.iter().find_map(|it| it.former.clone()) {
            return former;
        }
        match self {
            Self::Chart(chart) => name_of(&[prefix, chart]),
            Self::Edit(edit) => name_of(&[prefix, &format!("{:06x}", edit & 0xff_ffff)]),
            Self::Images => {
                let is_of_images = |it: &ResourceRef| it.is_shared_change() && it.name.starts_with(prefix);
                if members.len() > 1
                    && let Some(resumed) = former_root(index, &as_problems(members), is_of_images)
                {
                    return resumed.name.clone();
                }
                let first = members.iter().min_by_key(|it| it.released_at);
                let error = first.and_then(|it| it.failure.errors.first()).map(|it| signature(it));
                name_of(&[prefix, &short_hash(&error)])
            }
        }
    }

    fn wave(&self, index: &Index<'_>, name: &str, members: &[Member<'_>]) -> Option<Wave> {
        let first = members.iter().min_by_key(|it| it.released_at)?;
        let (detail, advice) = match self {
            Self::Chart(chart) => (
                phrase!("Workloads fail after their upgrade to the chart {chart}."),
                "Stop the rollout of this version of the chart.",
            ),
            Self::Images => (
                "Workloads fail with the same error, each after a change of its own image. The images probably have \
                 the same base image or library."
                    .into(),
                "Stop further releases, and repair what these images have in common.",
            ),
            Self::Edit(_) => (
                phrase!("Workloads fail after the same change of the {}.", first.subject),
                "Stop the rollout of this change.",
            ),
        };
        let members = as_problems(members);
        let fix = Fix::new(phrase!("{advice:tr} Each workload keeps its own rollback."));
        Some(Wave {
            root: root_for(index, ResourceRef::shared_change("", name), &members),
            cause: Cause::SharedChange,
            title: None,
            detail,
            fix: fix.command(Verb::Describe.of(&first.failure.problem.resource)),
            evidence: Vec::new(),
            members: positions(&members),
            keeps_parts: true,
        })
    }
}
