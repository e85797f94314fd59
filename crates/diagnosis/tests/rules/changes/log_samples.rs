//! A recognized log line must keep the way back that an unknown line gets.

use opsdeck_diagnosis::{Cluster, ContainerRef, LogRules, Remedy, diagnose};
use serde_json::json;

use super::{
    cluster,
    workload::{DAY, State, deployment},
};
use crate::{
    NOW,
    log_patterns::{VOLUME, entries, texts},
    team_rules::{EXPIRED, RULES},
};

/// Returns whether the first remedy undoes the rollout, if the new pod ends with a line.
fn is_undone(rollout: &Cluster, line: &str) -> bool {
    let mut cluster = rollout.clone();
    let container = ContainerRef {
        namespace: "shop".into(),
        pod: "web-1".into(),
        container: "app".into(),
    };
    cluster.logs.add(container, [line.to_owned()], true);
    let findings = diagnose(&cluster, NOW.parse().unwrap()).findings;
    matches!(
        findings[0].remedies.first(),
        Some(Remedy::Rollback { .. } | Remedy::Revert { .. })
    )
}

#[test]
#[ignore = "slow: diagnoses each sample of each pattern twice"]
fn known_lines_keep_the_rollback() {
    let variable = |value: &str| json!([{"name": "POOL_SIZE", "value": value}]);
    let mut mistakes = Vec::new();
    for (field, value) in [("env", variable("500")), ("image", json!("shop/web:2"))] {
        let serving = deployment()
            .set(2 * DAY, "volumeMounts", json!([{"name": "data", "mountPath": VOLUME}]))
            .set(DAY, "env", variable("10"))
            .pod(DAY, State::Ready);
        let mut rollout = cluster(&serving.set(6, field, value).pod(6, State::Crashing).objects());
        rollout.log_rules = LogRules::parse(RULES.as_bytes()).unwrap();
        assert!(is_undone(&rollout, "panic: no shards") && is_undone(&rollout, EXPIRED));
        assert!(!is_undone(&rollout, &format!("{EXPIRED}: Dirty database version 7")));
        for entry in entries() {
            // A newer image that refuses the data has written none, so its rollback can be safe.
            if field == "image" && entry["adviser"] == "newerImage" {
                continue;
            }
            let wrong =
                texts(&entry["matches"]).find(|line| is_undone(&rollout, line) != entry["noRollback"].is_null());
            mistakes.extend(wrong.map(|line| format!("{field}, {}, {}: {line}", entry["id"], entry["cause"])));
        }
    }
    assert!(mistakes.is_empty(), "{mistakes:#?}");
}
