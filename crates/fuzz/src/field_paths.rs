//! Field paths, and the actions that write free values.
//!
//! The first line of an input is the kind of the target. Each further line is an action: its type
//! and its parameters as `name=value`, separated by tabs.

use crate::{NOW, Target};
use opsdeck_diagnosis::ResourceRef;
use opsdeck_remediation::{
    DryRun, FixContext, ObjectRef, Objects, PreparedFix, Query, Stop, actions,
    fields::{self, FieldPath, MAX_PATH_BYTES, MAX_PATH_SEGMENTS},
};
use opsdeck_resources::Action;
use serde_json::{Value, json};

pub const TARGET: Target = Target {
    name: "field_paths",
    check,
    seeds,
};

/// The levels that a record may add around a fix.
const RECORD_DEPTH: usize = 16;

fn check(bytes: &[u8]) {
    let text = String::from_utf8_lossy(bytes);
    let (kind, lines) = text.split_once('\n').unwrap_or((&text, ""));
    let Some(target) = object(kind) else { return };
    let actions: Vec<_> = lines.lines().map(action).collect();
    for field in actions.iter().filter_map(|action| action.params.get("field")) {
        check_path(field, &target);
    }
    if let Some(fix) = prepare(kind, &actions) {
        let fix = serde_json::to_string(&fix).unwrap();
        serde_json::from_str::<PreparedFix>(&fix).expect("a stored fix can be read");
        let record = "[".repeat(RECORD_DEPTH) + &fix + &"]".repeat(RECORD_DEPTH);
        serde_json::from_str::<Value>(&record).expect("a record can be read");
    }
}

fn check_path(field: &str, before: &Value) {
    let Ok(path) = FieldPath::from(field).resolve(before) else {
        return;
    };
    assert!(path.len() <= MAX_PATH_SEGMENTS);
    let mut after = before.clone();
    if !fields::set(&mut after, &path, Some(json!({"name": "new"}))) {
        return assert_eq!(after, *before, "a failed write changes nothing");
    }
    let shown = fields::text(&path);
    if shown.len() <= MAX_PATH_BYTES {
        assert_eq!(
            FieldPath::from(&shown).resolve(&after).unwrap(),
            path,
            "{shown} names the field"
        );
    }
    let mut replayed = before.clone();
    for change in fields::changes(before, &after) {
        assert!(fields::set(&mut replayed, &change.path, change.to));
    }
    assert_eq!(fields::changes(&replayed, &after), [], "the changes are complete");
}

fn action(line: &str) -> Action {
    let mut words = line.split('\t');
    let action = words.next().unwrap_or_default().into();
    let params = words.filter_map(|word| word.split_once('='));
    let params = params.map(|(name, value)| (name.into(), value.into())).collect();
    Action { action, params }
}

fn prepare(kind: &str, actions: &[Action]) -> Option<PreparedFix> {
    let target = ResourceRef::new(kind, "shop", "web");
    let context = FixContext {
        namespace: "shop",
        own_namespace: "opsdeck",
        key: "plan",
        time: NOW,
        dry_run: false,
        is_from_rules: false,
        cluster: None,
    };
    let mut objects = Objects::default();
    let draft = loop {
        match actions::resolve(&target, actions, context, &objects) {
            Ok(draft) => break draft,
            Err(Stop::Refused(_)) => return None,
            Err(Stop::Needs(query)) => {
                let found = match &query {
                    Query::Get(wanted) => object(&wanted.kind).filter(|found| ObjectRef::of(found) == *wanted),
                    Query::List { .. } => None,
                };
                objects.insert(query, Ok(found.into_iter().collect()));
            }
        }
    };
    let dry_runs = draft.steps.iter().map(|_| DryRun::Skipped).collect();
    draft.finish(dry_runs).ok()
}

/// Returns the object `shop/web` of a kind.
fn object(kind: &str) -> Option<Value> {
    let container = json!({"name": "app", "image": "web:2", "env": [{"name": "MODE", "value": "a"}], "args": ["-v"]});
    let template = json!({"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [container]}});
    let mut object = match kind {
        "Deployment" | "StatefulSet" => json!({"spec": {"replicas": 2, "template": template}}),
        "CronJob" => json!({"spec": {"jobTemplate": {"spec": {"template": template}}}}),
        "Service" => json!({"spec": {"selector": {"app": "web"}, "ports": [{"port": 80}]}}),
        "Ingress" => json!({"spec": {"defaultBackend": {"service": {"name": "web", "port": {"number": 80}}}}}),
        "NetworkPolicy" => json!({"spec": {"ingress": [{"ports": [{"port": 80}]}]}}),
        "ConfigMap" => json!({"data": {"mode": "a"}}),
        _ => return None,
    };
    object["apiVersion"] = ObjectRef::new(kind, "shop", "web").api_version.into();
    object["kind"] = kind.into();
    object["metadata"] = json!({"name": "web", "namespace": "shop", "uid": kind});
    Some(object)
}

fn seeds() -> Vec<Vec<u8>> {
    crate::seeds([
        "Deployment\nRevertField\tfield=spec.template.spec.containers[app].env[MODE]\tvalue=b\nRestartDeployment",
        "Deployment\nRevertField\tfield=spec.template.metadata.labels[example.com/tier]\tvalue=2",
        "StatefulSet\nRevertField\tfield=spec.template.spec.containers[0].resources\tvalue={\"limits\":{\"cpu\":\"1\"}}\n\
         AdjustStatefulSetResources\tcpu_limit=2",
        "Service\nRevertField\tfield=spec.ports[port=80].targetPort\tvalue=8080\nRevertField\tfield=spec.selector.app",
        "Ingress\nRevertField\tfield=metadata.annotations\tvalue={}\nUpdateIngress\tbackendPort=80\tannotation.a=b",
        "ConfigMap\nRevertField\tfield=data\tvalue={\"a\":\"b\"}\nPatchConfig\tconfigmap=web\tc=d",
        "NetworkPolicy\nPatchNetworkPolicy\tnetworkPolicy=web\tallowPort=81\tpatch={\"spec\":{\"egress\":[{}]}}",
        "Service\nPatchConfig\tconfigmap=web\tmanifest.yaml={apiVersion: v1, kind: Service, metadata: {name: web, \
         labels: &a {app: b}}, spec: {selector: *a}}\nApplyManifest\tconfigmap=web",
        "CronJob\nPatchConfig\tconfigmap=web\tjob={metadata: {annotations: {a: b}}, spec: {backoffLimit: 1}}\n\
         ReplaceCronJobTemplate\tconfigmap=web\tkey=job\nTriggerCronJob",
    ])
}
