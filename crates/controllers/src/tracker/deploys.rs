//! The deploys of a workload with their verdicts.

use crate::source_code::of_template;
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{WorkloadKind, verdict::ChangeVerdict};
use opsdeck_cluster::journal::{Entry, Journal};
use opsdeck_diagnosis::{Change, ResourceRef, workload_versions};
use opsdeck_domain::{
    fixes::Observed,
    formats::duration::later,
    postmortem::tracker::decision::{Deploy, Merge},
};
use opsdeck_gitops::{Error, code::Code};
use std::sync::Arc;

/// Each release takes two requests to the Git server.
const MAX_RELEASES: usize = 10;
/// The journal can date a write a little later than the revision that it has caused.
const TIME_TOLERANCE: SignedDuration = SignedDuration::from_secs(5);

/// Returns the releases since a merge, and the running one, oldest first. A release that was rolled
/// back between two checks is among them.
pub(super) async fn since_merge(
    observed: &Observed,
    journal: &Journal,
    workload: &ResourceRef,
    code: &Code,
    merge: &Merge,
) -> Result<Vec<Deploy>, Error> {
    let writes = journal.entries(|change| change.resource.key() == workload.key() && is_of_template(change));
    let mut versions = workload_versions(&observed.cluster, workload, observed.time);
    // The cluster may not tell the time of a rollback.
    if let Some(running) = versions.first_mut() {
        let written_at = writes.last().and_then(|it| it.change.time);
        running.time = running.time.or(written_at).or(Some(observed.time));
    }
    let mut deploys = Vec::new();
    for (index, version) in versions.iter().enumerate().take(MAX_RELEASES) {
        if index > 0 && version.time.is_some_and(|at| at < merge.at) {
            break;
        }
        let previous = versions[index + 1..].iter().find_map(|it| it.time);
        let release = of_template(version.number, &version.template);
        let has_merge = code.contains(&release, &merge.commit).await?;
        let Some(at) = version
            .time
            .or_else(|| estimated_time(has_merge, previous, deploys.last()?))
        else {
            break;
        };
        let image = version.template["spec"]["containers"][0]["image"].as_str();
        deploys.push(Deploy {
            at,
            image: image.unwrap_or_default().to_owned(),
            has_merge,
            verdict: version.time.and_then(|at| verdict_of(&writes, previous, at)),
        });
    }
    deploys.reverse();
    Ok(deploys)
}

/// Dates a rollback that a later deploy has replaced, and whose time the cluster has lost. The
/// releases with the merge get the shortest possible time, so that no other's fault counts as theirs.
fn estimated_time(has_merge: Option<bool>, previous: Option<Timestamp>, next: &Deploy) -> Option<Timestamp> {
    if has_merge == Some(true) || next.has_merge == Some(true) {
        return Some(next.at);
    }
    previous
}

/// Returns the verdict on the write that has caused the revision of the time `at`. With the
/// strategy `Recreate`, and for a CronJob, the revision comes long after the write.
fn verdict_of(writes: &[Arc<Entry>], previous: Option<Timestamp>, at: Timestamp) -> Option<ChangeVerdict> {
    let timed = writes.iter().filter_map(|entry| Some((entry.change.time?, entry)));
    let possible = timed.filter(|(time, _)| Some(*time) > previous && *time <= later(at, TIME_TOLERANCE));
    let (_, nearest) = possible.min_by_key(|(time, _)| time.duration_since(at).abs())?;
    nearest.verdict.as_deref().cloned()
}

/// Returns the first final verdict on a deploy since a time, with the lines that describe that
/// deploy.
pub(super) fn first_judged(
    journal: &Journal,
    workload: &ResourceRef,
    since: Timestamp,
) -> Option<(Arc<ChangeVerdict>, Vec<String>)> {
    let entries = journal.entries(|it| it.resource.key() == workload.key() && it.time >= Some(since) && is_deploy(it));
    let first = (entries.iter()).find(|it| it.verdict.as_deref().is_some_and(ChangeVerdict::is_final))?;
    let ((kind, namespace, name), time) = (workload.key(), first.change.time?);
    let mut deploy = vec![format!("{kind} {namespace}/{name}, {}", time.strftime("%F %H:%M UTC"))];
    let changes = entries.iter().map(|it| &it.change);
    let images = changes.filter(|it| it.time == Some(time) && it.field.ends_with(".image"));
    deploy.extend(images.filter_map(|it| Some(format!("Image: {}", it.to.as_ref()?))));
    Some((first.verdict.clone()?, deploy))
}

/// A workload needs a new pod template. For another object, such as a Service, each change counts.
fn is_deploy(change: &Change) -> bool {
    let kind = change.resource.kind.as_str();
    let is_workload = WorkloadKind::is_top_level(kind) || kind == "Rollout";
    !is_workload || (is_of_template(change) && !change.is_restart())
}

fn is_of_template(change: &Change) -> bool {
    change.field.starts_with("spec.template") || change.field.starts_with("spec.jobTemplate")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn undated_rollback_shortens_time_of_fix() {
        let [earlier, later] = [100, 200].map(|second| Timestamp::from_second(second).unwrap());
        for (has_merge, next_has_merge, expected) in
            [(false, true, later), (true, false, later), (false, false, earlier)]
        {
            let next = Deploy {
                at: later,
                has_merge: Some(next_has_merge),
                ..Deploy::default()
            };
            assert_eq!(estimated_time(Some(has_merge), Some(earlier), &next), Some(expected));
        }
    }
}
