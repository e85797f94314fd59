//! The changes of the cluster's objects, as they may be shown.

mod culprits;

pub use culprits::Culprits;
pub use opsdeck_diagnosis::{Change, MAX_UPGRADE_TIME};

use crate::{
    fixes::{failed_values::has_secret, view::masked_diff},
    formats::text::{clean, shorten},
    incidents::evidence::{
        findings::{hide_values_in_reasons, mask_changes, without_secrets},
        report::resource,
    },
    masking::Credentials,
};
use jiff::SignedDuration;
use opsdeck_api::{
    change::{ChangeDeploy, ChangeItem},
    failed_value::EarlierFailure,
    overview::ChangeMark,
};
use opsdeck_diagnosis::{Cluster, Deploy, DeploySource, FailureText, deploys};
use opsdeck_remediation::{DiffLine, LineChange, diff};
use opsdeck_resources::moment;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

const MAX_DIFF_LINES: usize = 200;
const MAX_LINE_CHARS: usize = 512;

/// Masks changes, and keeps their order. `from` and `to` can be whole files.
pub fn items(changes: &[Change], cluster: &Cluster) -> Vec<ChangeItem> {
    items_with_history(changes, &[], cluster)
}

/// Like [`items`], but also masks the credentials that other changes of the same object have.
pub fn items_with_history(changes: &[Change], history: &[Change], cluster: &Cluster) -> Vec<ChangeItem> {
    let mut items = BTreeMap::new();
    for object in BTreeSet::from_iter(changes.iter().map(|change| &change.resource)) {
        let all = changes.iter().chain(history).enumerate();
        let of_object = all.filter(|(_, change)| change.resource == *object);
        let (positions, mut group): (Vec<_>, Vec<_>) =
            of_object.map(|(at, change)| (at, without_secrets(change))).unzip();
        for change in &mut group {
            // A value can have become a password since its fix.
            (change.failed_before)
                .take_if(|it| has_secret(object, &it.fields, &cluster.credentials(&object.namespace)));
        }
        let texts = group.iter().flat_map(|change| [&change.from, &change.to]).flatten();
        let in_files = Credentials::of_files(texts.map(String::as_str));
        hide_values_in_reasons(&mut group, positions.iter().filter_map(|at| changes.get(*at)));
        mask_changes(&mut group, cluster.credentials(&object.namespace));
        let shown = positions.into_iter().zip(group).filter(|(at, _)| *at < changes.len());
        items.extend(shown.map(|(at, change)| (at, item(change, &in_files))));
    }
    items.into_values().collect()
}

/// Returns the deploy of each change. `all` has the changes around them, with their verdicts.
pub fn deploys_of(changes: &[Change], all: &[Change], cluster: &Cluster) -> Vec<Option<ChangeDeploy>> {
    let deploys = deploys(cluster, all);
    let show = |deploy: &Deploy| ChangeDeploy {
        start: moment::format(deploy.start),
        release: match &deploy.source {
            DeploySource::Helm { release, revision } => Some(line(&format!("{release} {revision}"))),
            DeploySource::Sync(_) | DeploySource::Manager(_) => None,
        },
        verdict: deploy.verdict,
    };
    let has_made = |deploy: &Deploy, change: &Change| deploy.writes.iter().any(|it| it.includes(change));
    let of_change = |change: &Change| deploys.iter().find(|it| has_made(it, change)).map(show);
    changes.iter().map(of_change).collect()
}

/// Merges the changes, oldest first, that are closer than `distance`. The fields of one write
/// count once.
pub fn marks<'a>(changes: impl Iterator<Item = &'a Change>, distance: SignedDuration) -> Vec<ChangeMark> {
    let mut writes = Vec::from_iter(changes.filter_map(|it| Some((it.time?, &it.resource))));
    writes.dedup();
    let (mut marks, mut rest) = (Vec::new(), writes.as_slice());
    while let Some((first, object)) = rest.first() {
        let count = rest
            .partition_point(|(time, _)| time.duration_since(*first) < distance)
            .max(1);
        let (time, resource) = (moment::format(*first), resource(object));
        marks.push(ChangeMark { time, resource, count });
        rest = &rest[count..];
    }
    marks
}

fn item(mut change: Change, credentials: &Credentials) -> ChangeItem {
    (change.from.iter_mut().chain(&mut change.to)).for_each(|value| *value = credentials.mask(value));
    change.field = line(&change.field).into();
    let diff = diff_lines(&change, credentials);
    let failed_before = change.failed_before.as_ref().map(|value| EarlierFailure {
        text: FailureText::new(value).of_return(),
        incident: value.incident.clone(),
    });
    let is_long = |value: &String| value.len() > MAX_LINE_CHARS || value.contains('\n');
    if change.from.iter().chain(&change.to).any(is_long) {
        (change.from, change.to) = (None, None);
    }
    ChangeItem {
        summary: change.summary(),
        resource: resource(&change.resource),
        time: change.time.map(moment::format),
        manager: change.manager.as_deref().map(line),
        reason: change.reason.map(|reason| credentials.mask(&reason)),
        field: change.field.to_string(),
        from: change.from,
        to: change.to,
        diff,
        verdict: None,
        deploy: None,
        incident: None,
        failed_before,
    }
}

fn diff_lines(change: &Change, credentials: &Credentials) -> Vec<DiffLine> {
    let [before, after] = [&change.from, &change.to].map(|text| {
        let parsed = text
            .as_deref()
            .and_then(|text| serde_json::from_str::<Value>(text).ok());
        let structure = parsed.filter(|value| value.is_object() || value.is_array());
        json!({ change.field.as_str(): structure.unwrap_or_else(|| json!(text)) })
    });
    let mut lines = diff::lines(&before, &after, |_| {});
    let is_cut = lines.len() > MAX_DIFF_LINES;
    lines.truncate(MAX_DIFF_LINES);
    let mut lines = masked_diff(&lines, credentials);
    lines.iter_mut().for_each(|it| it.text = line(&it.text));
    lines.extend(is_cut.then(|| DiffLine {
        change: LineChange::Unchanged,
        text: "…".into(),
    }));
    lines
}

fn line(text: &str) -> String {
    shorten(&clean(text).replace('\n', " "), MAX_LINE_CHARS)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::masking::MASK;

    #[test]
    fn credentials_of_custom_resources_are_masked() {
        for (field, shown) in [
            ("spec.values.env.APP_KEY", MASK),
            ("spec.values.extraEnv[APP_KEY].value", MASK),
            ("spec.values.secrets.db", MASK),
            ("spec.values.mode", "swordfish"),
        ] {
            let resource = json!({"kind": "Release", "namespace": "shop", "name": "web", "apiGroup": "example.com"});
            let change = json!({"resource": resource, "field": field, "to": "swordfish", "reason": "swordfish"});
            let items = items(&[serde_json::from_value(change).unwrap()], &Cluster::default());
            assert_eq!(items[0].to.as_deref(), Some(shown), "{field}");
            assert_eq!(items[0].reason.as_deref(), Some(shown), "{field}");
        }
    }
}
