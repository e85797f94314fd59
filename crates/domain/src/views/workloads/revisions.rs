//! The revisions of a workload, with what the journal knows about their rollouts.

use crate::{
    fixes::Observed,
    formats::text::clean,
    masking::Credentials,
    views::changes::{Change, items_with_history},
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{
    WorkloadKind, change::ChangeItem, link::ToolLink, verdict::VerdictState, workload::objects::WorkloadRevision,
};
use opsdeck_diagnosis::{ResourceRef, WorkloadVersion, workload_versions};
use opsdeck_resources::moment;

const MAX_CHANGES: usize = 20;
const SHORT_COMMIT_CHARS: usize = 7;
const COMMIT_CHARS: usize = 40;
/// Words that mark the next one as a hash, as in the tags of docker/metadata-action.
const HASH_PREFIXES: [&str; 3] = ["sha", "git", "commit"];
/// A controller creates a revision within this time of the write.
const ROLLOUT_DELAY: SignedDuration = SignedDuration::from_secs(30);

/// `history` has the workload's changes in the journal, and `recorded` their masked items.
pub fn revisions(
    observed: &Observed,
    workload: &ResourceRef,
    history: &[Change],
    recorded: &[ChangeItem],
) -> Vec<WorkloadRevision> {
    let versions = workload_versions(&observed.cluster, workload, observed.time);
    // The set of the namespace lacks the credentials that only old templates have.
    let credentials = Credentials::of(versions.iter().map(|it| &it.template));
    let shown = versions.iter().flat_map(|it| it.changes.iter().take(MAX_CHANGES));
    let mut changes: Vec<Change> = shown.cloned().collect();
    for change in &mut changes {
        for text in [&mut change.from, &mut change.to, &mut change.reason]
            .into_iter()
            .flatten()
        {
            credentials.mask_repeats(text);
        }
    }
    let mut items = items_with_history(&changes, history, &observed.cluster).into_iter();
    let (mut revisions, mut end) = (Vec::new(), Some(observed.time));
    for version in &versions {
        let changes: Vec<_> = items.by_ref().take(version.changes.len().min(MAX_CHANGES)).collect();
        let write = (version.time).and_then(|time| write_near(recorded, &workload.kind, time));
        let verdict = write.and_then(|it| it.verdict.clone());
        let has_failed = verdict.as_ref().is_some_and(|it| it.state == VerdictState::Failed);
        let mut of_write = recorded
            .iter()
            .filter(|it| write.is_some_and(|write| write.time == it.time));
        let sources = || write.into_iter().chain(&changes);
        revisions.push(WorkloadRevision {
            number: version.number,
            name: clean(&version.name),
            time: version.time.map(moment::format),
            duration_seconds: (end.zip(version.time)).map(|(end, start)| end.duration_since(start).as_secs().max(0)),
            images: images(version),
            commit: None,
            manager: sources().find_map(|it| it.manager.clone()),
            reason: sources().find_map(|it| it.reason.clone()),
            failing_pods: version.failing_pods,
            verdict,
            failed_before: of_write.find_map(|it| it.failed_before.clone()),
            can_roll_back: version.can_roll_back && !has_failed,
            change_count: version.changes.len(),
            changes,
        });
        end = version.time;
    }
    revisions
}

/// Returns the recorded change of the pod template that is nearest to a rollout.
fn write_near<'a>(recorded: &'a [ChangeItem], kind: &str, rollout: Timestamp) -> Option<&'a ChangeItem> {
    let path = WorkloadKind::template_path(kind);
    let of_template = recorded.iter().filter(|it| it.field.starts_with(path));
    let distances = of_template.filter_map(|it| {
        let time = moment::parse(it.time.as_deref()?)?;
        Some((time.duration_since(rollout).abs(), it))
    });
    let (distance, nearest) = distances.min_by_key(|(distance, _)| *distance)?;
    (distance <= ROLLOUT_DELAY).then_some(nearest)
}

fn images(version: &WorkloadVersion) -> Vec<String> {
    let containers = version.template["spec"]["containers"].as_array().into_iter().flatten();
    containers.filter_map(|it| it["image"].as_str()).map(clean).collect()
}

/// Returns the page of the commit that the first image names in its tag, as in `web:sha-9f2c41a`.
/// The other images are mostly sidecars from other repositories.
pub fn commit_link(repository: &str, images: &[String]) -> Option<ToolLink> {
    let commit = commit_in_tag(images.first()?)?;
    Some(ToolLink {
        title: commit[..SHORT_COMMIT_CHARS].to_owned(),
        url: format!("{}/commit/{commit}", repository.trim_end_matches(".git")),
    })
}

/// Returns the hash in the tag of an image.
fn commit_in_tag(image: &str) -> Option<&str> {
    let (mut previous, mut unmarked) = ("", None);
    for word in words_of_tag(image) {
        // `git describe` puts the number of commits and `g` before the hash.
        let described = word.strip_prefix('g').filter(|hash| is_hash(hash));
        if described.is_some() && is_number(previous) {
            return described;
        }
        if is_hash(word) && HASH_PREFIXES.contains(&previous) {
            return Some(word);
        }
        // Digits alone can be a date or the number of a build.
        if is_hash(word) && !is_number(word) {
            unmarked = unmarked.or(Some(word));
        }
        previous = word;
    }
    unmarked
}

/// Returns the hash in a tag, for a caller that asks the repository whether the commit exists.
/// One short hash in 27 has only digits.
pub fn possible_commit_in_tag(image: &str) -> Option<&str> {
    let is_short_hash = |word: &&str| word.len() == SHORT_COMMIT_CHARS && is_number(word);
    commit_in_tag(image).or_else(|| words_of_tag(image).find(is_short_hash))
}

fn words_of_tag(image: &str) -> impl Iterator<Item = &str> {
    let name = image.split('@').next().and_then(|name| name.rsplit('/').next());
    let (_, tag) = name.and_then(|name| name.split_once(':')).unwrap_or_default();
    tag.split(['-', '_', '.'])
}

fn is_hash(word: &str) -> bool {
    (SHORT_COMMIT_CHARS..=COMMIT_CHARS).contains(&word.len()) && word.chars().all(|c| c.is_ascii_hexdigit())
}

fn is_number(word: &str) -> bool {
    !word.is_empty() && word.chars().all(|c| c.is_ascii_digit())
}

#[cfg(test)]
mod tests {
    use super::{commit_link, possible_commit_in_tag};

    #[test]
    fn seven_digits_can_be_commit() {
        assert_eq!(possible_commit_in_tag("web:main-1234567"), Some("1234567"));
        assert_eq!(possible_commit_in_tag("web:1234567-9f2c41a"), Some("9f2c41a"));
        assert_eq!(possible_commit_in_tag("web:main-20261224"), None);
    }

    #[test]
    fn only_hash_in_tag_is_commit() {
        for (image, commit) in [
            ("acme/web:9f2c41a", Some("9f2c41a")),
            ("registry:5000/web:1.4.0-sha-9f2c41ab@sha256:0a1b2c3d", Some("9f2c41ab")),
            ("acme/web:sha-1234567", Some("1234567")),
            ("acme/web:v1.2.0-3-g555c3f9218", Some("555c3f9218")),
            ("acme/web:v1.2.0-3-g1234567-dirty", Some("1234567")),
            ("acme/web:main-1234567", None),
            ("acme/web:main-20261224", None),
            ("acme/web@sha256:0a1b2c3d", None),
            ("abcdef12:5000/web", None),
        ] {
            let link = commit_link("https://git.example/acme/web.git", &[image.to_owned()]);
            let url = commit.map(|commit| format!("https://git.example/acme/web/commit/{commit}"));
            assert_eq!(link.map(|it| it.url), url, "{image}");
        }
    }
}
