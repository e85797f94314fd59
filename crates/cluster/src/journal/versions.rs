//! Compares a generated ConfigMap with the one that it replaces.
//!
//! Kustomize and many charts give each version of a ConfigMap a name that ends with its hash, so no
//! object is ever edited. Only the workload that switches tells which two versions belong together.

use super::state::State;
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::WorkloadKind;
use opsdeck_diagnosis::{CREATED, ObjectVersion, ResourceRef};
use serde_json::Value;
use std::collections::BTreeSet;

/// The watches of a ConfigMap and of its workload deliver the writes of one deploy in any order.
const MAX_WAIT: SignedDuration = SignedDuration::from_mins(5);
const MAX_WAITING: usize = 1000;
const REFERENCES: [&str; 3] = ["configMap", "configMapKeyRef", "configMapRef"];

/// The switch of a workload from one version of a ConfigMap to another.
pub(super) struct Switch {
    old: ResourceRef,
    new: ResourceRef,
    time: Timestamp,
}

impl State {
    /// Notes the switches between an earlier manifest of a workload, as JSON, and its new version.
    pub(super) fn note_switches(&mut self, earlier: &str, version: &ObjectVersion, now: Timestamp) {
        if !WorkloadKind::has_rollouts(&version.resource.kind) || !earlier.contains("configMap") {
            return;
        }
        let earlier: Value = serde_json::from_str(earlier).unwrap_or_default();
        let [old, new] = [&earlier, &version.manifest].map(|manifest| config_maps(&manifest["spec"]));
        for name in new.difference(&old) {
            let mut replaced = old.difference(&new).filter(|other| stem(other) == stem(name));
            if let (Some(only), None) = (replaced.next(), replaced.next())
                && self.switches.len() < MAX_WAITING
            {
                let [old, new] = [only, name].map(|it| ResourceRef::new("ConfigMap", &version.resource.namespace, it));
                self.switches.push(Switch { old, new, time: now });
            }
        }
    }

    /// Adds the differences to the creation of each new version that the journal has by now.
    pub(super) fn compare_versions(&mut self, now: Timestamp) {
        for switch in std::mem::take(&mut self.switches) {
            if self.records.contains_key(&switch.new) {
                self.add_differences(&switch, now);
            } else if now.duration_since(switch.time) <= MAX_WAIT {
                self.switches.push(switch);
            }
        }
    }

    fn add_differences(&mut self, switch: &Switch, now: Timestamp) {
        let old = self.records.get(&switch.old).map(|record| record.manifest());
        let (Some(old), Some(record)) = (old, self.records.get_mut(&switch.new)) else {
            return;
        };
        // A rollback returns to a version that has its history.
        let [creation] = &record.entries[..] else { return };
        if creation.change.field != CREATED || switch.time.duration_since(creation.time()) > MAX_WAIT {
            return;
        }
        let Some(new) = ObjectVersion::new(record.manifest()) else {
            return;
        };
        let mut changes = new.changes_since(&old, None, creation.time());
        for change in &mut changes {
            (change.manager, change.reason) = (creation.change.manager.clone(), None);
        }
        record.add(changes, now);
        self.note_change(&switch.new, false);
    }
}

fn stem(name: &str) -> &str {
    name.rsplit_once('-').map_or(name, |(stem, _)| stem)
}

/// Returns the names of the ConfigMaps to which a part of a manifest refers.
fn config_maps(part: &Value) -> BTreeSet<&str> {
    match part {
        Value::Array(items) => items.iter().flat_map(config_maps).collect(),
        Value::Object(fields) => {
            let own = REFERENCES.iter().filter_map(|key| fields.get(*key)?["name"].as_str());
            own.chain(fields.values().flat_map(config_maps)).collect()
        }
        _ => BTreeSet::new(),
    }
}
