//! Sample objects of `opsdeck preview`, read from the manifests in `samples/`.

pub mod code_error;
pub mod shop;

use include_dir::{Dir, File, include_dir};
use jiff::{SignedDuration, Span, SpanRelativeTo, Timestamp};
use opsdeck_cluster::{
    journal::Journal,
    recording::{Input, Recording},
};
use opsdeck_resources::manifest;
use regex::{Captures, Regex};
use serde_json::{Value, json};
use std::sync::LazyLock;

static MANIFESTS: Dir<'_> = include_dir!("$CARGO_MANIFEST_DIR/../../samples");

/// Resolved incidents that [`Template`] can copy.
const TEMPLATES: [(&str, &str); 3] = [
    ("checkout-memory.yaml", "checkout-api"),
    ("ledger-volume.yaml", "ledger-db"),
    ("thumbnailer-image.yaml", "thumbnailer"),
];

/// Workload names of the copies.
const WORKLOADS: [&str; 8] = [
    "catalog",
    "delivery",
    "inventory",
    "invoices",
    "orders",
    "profiles",
    "reviews",
    "vouchers",
];

/// Returns all sample objects, with times relative to `now`.
pub fn objects(now: Timestamp) -> Vec<Value> {
    // JSON is parsed much faster than YAML, and hundreds of tests load the samples.
    static JSON: LazyLock<String> = LazyLock::new(|| json_of(&MANIFESTS));
    resolve_json(&JSON, now)
}

/// Returns the first sample Instance, which is healthy.
pub fn instance(now: Timestamp) -> Value {
    let mut instance = parse(&resolve_times(text("instances.yaml"), now)).swap_remove(0);
    // Two replicas with one volume would fail the checklist.
    instance["spec"]["persistence"]["enabled"] = false.into();
    instance
}

fn text(file: &str) -> &'static str {
    (MANIFESTS.get_file(file).and_then(File::contents_utf8)).expect("the sample exists")
}

/// Returns the manifests of a folder as a JSON array with relative times.
fn json_of(folder: &Dir<'_>) -> String {
    let files = folder
        .files()
        .filter(|file| file.path().extension().is_some_and(|extension| extension == "yaml"));
    let manifests = files.filter_map(File::contents_utf8);
    manifests.flat_map(parse).collect::<Value>().to_string()
}

fn resolve_json(objects: &str, now: Timestamp) -> Vec<Value> {
    serde_json::from_str(&resolve_times(objects, now)).expect("the samples are valid JSON")
}

/// Returns the cluster in `samples/recording`, as if it had been recorded at `now`.
pub fn recording(now: Timestamp) -> Recording {
    read_recording(&["recording"], "", now)
}

fn read_recording(folders: &[&str], generated: &str, now: Timestamp) -> Recording {
    let folders = folders
        .iter()
        .map(|name| MANIFESTS.get_dir(name).expect("the folder exists"));
    let text: String = folders.flat_map(Dir::files).filter_map(File::contents_utf8).collect();
    let input = Input::from_text("sample recording", resolve_times(&(text + generated), now));
    input.read().expect("a valid recording")
}

/// Returns the manifests of [`recording`] with all their fields.
pub fn recorded_objects(now: Timestamp) -> Vec<Value> {
    let folder = MANIFESTS.get_dir("recording").expect("the folder exists");
    resolve_json(&json_of(folder), now)
}

/// Returns the changes that have led to the problems of [`recording`], and one of a file.
pub fn journal(now: Timestamp) -> Journal {
    // The name of an object, a text in it, and the text before its last write.
    const EDITS: [(&str, &str, &str); 5] = [
        ("fare-rules", "cache_seconds: 30", "cache_seconds: 300"),
        ("loyalty", "loyalty-db-staging", "loyalty-db"),
        ("itinerary", "itinerery", "itinerary"),
        ("fare-search", "5.41.0", "5.14.0"),
        ("booking-api", "64Mi", "512Mi"),
    ];
    let writes = json!([{"manager": "helm", "time": now - SignedDuration::from_mins(45)}]);
    let mut objects = recorded_objects(now);
    objects.push(json!({
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"name": "fare-rules", "namespace": RECORDED_NAMESPACE, "managedFields": writes},
        "data": {"rules.yaml": "currency: EUR\ncache_seconds: 30\npartner:\n  password: sample-password\n"},
    }));
    let journal = Journal::default();
    for (name, text, earlier) in EDITS {
        let new = objects
            .iter()
            .find(|object| object["metadata"]["name"] == name)
            .expect("the sample exists");
        let mut old: Value = serde_json::from_str(&new.to_string().replace(text, earlier)).expect("valid JSON");
        // A note has come with the last write.
        if let Some(Value::Object(annotations)) = old.pointer_mut("/metadata/annotations") {
            annotations.remove("shop.example/note");
        }
        let write = &new["metadata"]["managedFields"][0];
        let [manager, time] = ["manager", "time"].map(|member| write[member].as_str().unwrap_or_default());
        journal.record_manifests(Some(&old), Some(new), manager, time.parse().unwrap_or(now));
    }
    journal
}

/// The namespace of the objects in the sample recording.
pub const RECORDED_NAMESPACE: &str = "travel";

/// Returns `count` copies of resolved incidents from the last 30 days, oldest first.
pub fn history(count: u32, now: Timestamp) -> impl Iterator<Item = Value> {
    let templates = Template::all();
    let interval = SignedDuration::from_hours(30 * 24) / i32::try_from(count.max(1)).unwrap_or(i32::MAX);
    (0..count).flat_map(move |index| {
        let age = interval * i32::try_from(count - index).unwrap_or(i32::MAX);
        templates[index as usize % templates.len()].copy(index, now - age)
    })
}

/// The objects of a resolved incident, as JSON with relative times.
#[derive(Debug)]
pub struct Template {
    incident: String,
    workload: &'static str,
    objects: String,
}

// === impl Template ===

impl Template {
    pub fn all() -> Vec<Self> {
        let template = |(file, workload): (&str, _)| {
            let mut objects = parse(text(file));
            objects.retain(|object| object["kind"] == "Issue" || object["spec"]["issueRef"].is_object());
            let incident = objects.iter().find(|object| object["kind"] == "Issue");
            Self {
                incident: incident
                    .map_or("", |incident| incident["metadata"]["name"].as_str().unwrap_or(""))
                    .into(),
                workload,
                objects: Value::from(objects).to_string(),
            }
        };
        TEMPLATES.into_iter().map(template).collect()
    }

    /// Returns the name of the original incident.
    pub fn incident(&self) -> &str {
        &self.incident
    }

    /// Copies the incident to another workload. `number` makes the names unique.
    pub fn copy(&self, number: u32, now: Timestamp) -> Vec<Value> {
        let objects = self
            .objects
            .replace(&self.incident, &format!("{}-{number}", self.incident))
            .replace(self.workload, WORKLOADS[number as usize % WORKLOADS.len()])
            .replace("INC-", &format!("INC-{number}"));
        resolve_json(&objects, now)
    }
}

fn parse(manifest: &str) -> Vec<Value> {
    let objects = manifest::read(manifest.as_bytes()).expect("a sample is a valid manifest");
    objects.into_iter().map(|(_, object)| object).collect()
}

/// Replaces relative times such as `now-2h30m` by timestamps.
fn resolve_times(manifest: &str, now: Timestamp) -> String {
    static RELATIVE_TIME: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r"(?-u)\bnow([+-][0-9][0-9dhms]*)\b").expect("a valid expression"));
    let now = Timestamp::from_second(now.as_second()).unwrap_or(now);
    let resolved = RELATIVE_TIME.replace_all(manifest, |found: &Captures<'_>| {
        let span: Span = found[1].parse().expect("a duration such as 2h30m");
        let duration = span.to_duration(SpanRelativeTo::days_are_24_hours());
        (now + duration.expect("a duration without months")).to_string()
    });
    resolved.into_owned()
}

#[cfg(test)]
mod tests {
    use super::{Template, history, objects, resolve_times};
    use opsdeck_resources::{self, Kind};
    use opsdeck_testkit::fixtures::noon;
    use serde_json::Value;
    use std::collections::{BTreeMap, BTreeSet};

    fn text<'a>(object: &'a Value, pointer: &str) -> &'a str {
        object.pointer(pointer).and_then(Value::as_str).unwrap_or_default()
    }

    fn key(object: &Value) -> (&str, &str, &str) {
        (
            text(object, "/kind"),
            text(object, "/metadata/namespace"),
            text(object, "/metadata/name"),
        )
    }

    #[test]
    fn relative_times_become_timestamps() {
        let text = "- now-1d2h30m\n- {\"at\": \"now+15m\"}\n- snow-2 now-ish";
        let expected = format!(
            "- {}\n- {{\"at\": \"{}\"}}\n- snow-2 now-ish",
            "2026-09-22T09:30:00Z", "2026-09-23T12:15:00Z"
        );
        let now = "2026-09-23T12:00:00.5Z".parse().expect("a time");
        assert_eq!(resolve_times(text, now), expected);
    }

    #[test]
    fn samples_are_valid() {
        let mut problems = BTreeMap::new();
        for object in objects(noon()).into_iter().chain(history(8, noon())) {
            let kind = Kind::from_api(text(&object, "/apiVersion"), text(&object, "/kind")).expect("a known kind");
            let mut found = opsdeck_resources::warnings(kind, &object);
            found.extend(
                opsdeck_resources::validation_errors(kind, &object)
                    .iter()
                    .map(ToString::to_string),
            );
            found.extend(
                opsdeck_resources::Object::parse(kind, object.clone())
                    .err()
                    .map(|error| error.to_string()),
            );
            if !found.is_empty() {
                problems.insert(format!("{:?}", key(&object)), found);
            }
        }
        assert!(problems.is_empty(), "{problems:#?}");
    }

    #[test]
    fn every_kind_has_a_sample() {
        let objects = objects(noon());
        for kind in Kind::ALL {
            assert!(objects.iter().any(|object| object["kind"] == kind.as_str()), "{kind}");
        }
    }

    /// The browser tests share one preview, which can run for an hour on a slow machine.
    #[test]
    fn pending_requests_last_for_hours() {
        let objects = objects(noon());
        let requests = objects.iter().filter(|it| it["kind"] == "ApprovalRequest");
        for request in requests.filter(|it| it["status"]["state"] == "Pending") {
            let created: jiff::Timestamp = text(request, "/metadata/creationTimestamp").parse().expect("a time");
            let timeout = request["spec"]["timeoutMinutes"].as_i64().expect("a timeout");
            let minutes_left = timeout - noon().duration_since(created).as_mins();
            assert!(minutes_left > 8 * 60, "{:?}", key(request));
        }
    }

    #[test]
    fn references_resolve() {
        let objects = objects(noon());
        let keys: BTreeSet<_> = objects.iter().map(key).collect();
        assert_eq!(keys.len(), objects.len(), "names are unique");
        for object in &objects {
            let (kind, namespace, name) = key(object);
            let chaos = kind == "ApprovalRequest" && text(object, "/spec/policyRef") == "chaos-safety";
            let references = [
                ("Issue", "/spec/issueRef/name"),
                ("RemediationPlan", "/spec/remediationPlanRef"),
                ("ApprovalPolicy", "/spec/policyRef"),
                (
                    "ApprovalRequest",
                    "/metadata/annotations/platform.chatcli.io~1approval-pending",
                ),
            ];
            for (target, pointer) in references {
                let reference = text(object, pointer);
                let exists = keys.contains(&(target, namespace, reference));
                let external = reference.is_empty() || reference == "decision-engine" || chaos;
                assert!(exists || external, "{kind} {name}: {target} {reference} does not exist");
            }
        }
    }

    #[test]
    fn copies_have_unique_names() {
        let templates = Template::all();
        let copies: Vec<_> = (0..50)
            .flat_map(|number| templates[number as usize % templates.len()].copy(number, noon()))
            .collect();
        let keys: BTreeSet<_> = copies.iter().map(key).collect();
        assert_eq!(keys.len(), copies.len());
    }
}
