//! Warns of added fields that the next deployment does not remove.
//!
//! Helm 3 and a client-side `kubectl apply` remove only what their previous manifest had.

use crate::{
    ObjectRef, PathSegment,
    commands::{Verb, kubectl},
    fields, handover, manager,
    object::{LAST_APPLIED, Object as _, RESTARTED_AT, content},
};
use opsdeck_api::{Phrase, phrase};
use opsdeck_fields::is_map;
use serde_json::{Value, json};

/// The place of a field in an object.
#[derive(Clone, Default)]
struct Place {
    path: Vec<PathSegment>,
    pointer: String,
    /// Operations of a JSON patch that fail if an item on the way has moved.
    tests: Vec<Value>,
}

/// Returns the warning for a patch from `live` to `after`, with the command that cleans up.
pub(crate) fn warning(live: &Value, after: &Value) -> Option<Phrase> {
    if live.kind() == "Node" || !manager::has_manifest(live) || handover::applier(live).is_some() {
        return None;
    }
    let applied = live["metadata"]["annotations"][LAST_APPLIED].text("");
    let applied: Value = serde_json::from_str(applied).unwrap_or_default();
    let mut added = Place::default().additions(&content(live), &content(after));
    added.retain(|place| fields::get(&applied, &place.path).is_none());
    let names = Vec::from_iter(added.iter().map(|place| fields::text(&place.path))).join(", ");
    let object = ObjectRef::of(live);
    (!added.is_empty()).then(|| {
        phrase!(
            "The fix adds {} to {}. Later deployments leave that in place, even if their manifests lack \
             it. Add it to the manifests, or remove it when it is no longer needed: {}",
            names,
            object,
            removal(&object, &added)
        )
    })
}

fn removal(object: &ObjectRef, added: &[Place]) -> String {
    let (mut patch, mut commands) = (Vec::new(), Vec::new());
    // Removing from the end keeps the positions of the other items.
    for place in added.iter().rev() {
        if let Some((container, name)) = place.variable().filter(|_| object.custom_api().is_none()) {
            let arguments = ["-c", container, "--", &format!("{name}-")];
            commands.push(kubectl(Verb::Set("env"), object, &arguments));
        } else {
            patch.extend(place.tests.iter().cloned());
            patch.push(json!({"op": "remove", "path": place.pointer}));
        }
    }
    if !patch.is_empty() {
        let patch = json!(patch).to_string();
        commands.insert(0, kubectl(Verb::Patch, object, &["--type=json", "-p", &patch]));
    }
    commands.join(" && ")
}

impl Place {
    /// Returns the places at or below this one that only `after` has.
    fn additions(self, before: &Value, after: &Value) -> Vec<Self> {
        let has_own_keys = matches!(self.path.last(), Some(PathSegment::Key(name)) if is_map(name));
        match after {
            Value::Object(members) if before.is_object() || has_own_keys => (members.iter())
                .filter(|(key, _)| *key != RESTARTED_AT)
                .flat_map(|(key, value)| self.member(key).additions(&before[key], value))
                .collect(),
            Value::Array(items) if items.iter().all(|item| item["name"].is_string()) => (items.iter().enumerate())
                .flat_map(|(index, item)| {
                    let old = before.items("").iter().find(|old| old["name"] == item["name"]);
                    self.item(index, &item["name"])
                        .additions(old.unwrap_or(&Value::Null), item)
                })
                .collect(),
            _ => Vec::from_iter((before.is_null() && !after.is_null()).then_some(self)),
        }
    }

    fn member(&self, key: &str) -> Self {
        let mut place = self.clone();
        place.path.push(PathSegment::Key(key.into()));
        place.pointer = format!("{}/{}", self.pointer, key.replace('~', "~0").replace('/', "~1"));
        place
    }

    fn item(&self, index: usize, name: &Value) -> Self {
        let (mut place, key, value) = (self.clone(), "name".into(), name.clone());
        place.path.push(PathSegment::Item { key, value });
        place.pointer = format!("{}/{index}", self.pointer);
        let test = json!({"op": "test", "path": format!("{}/name", place.pointer), "value": name});
        place.tests.push(test);
        place
    }

    /// Returns the container and the name of a variable. Deployments often reorder variables.
    fn variable(&self) -> Option<(&str, &str)> {
        use PathSegment::{Item, Key};
        let [
            ..,
            Key(outer),
            Item { value: container, .. },
            Key(inner),
            Item { value: name, .. },
        ] = &self.path[..]
        else {
            return None;
        };
        (outer == "containers" && inner == "env").then(|| (container.text(""), name.text("")))
    }
}
