//! The specification and the status of a described pod or pod template.

use super::{events::Event, field::Field};
use serde_json::{Value, json};

pub(super) fn spec(pod: Field<'_>) -> Value {
    let containers = |key: &str| Vec::from_iter(pod.get(key).children().map(container));
    let mut init_containers = containers("Init Containers");
    for (container, field) in init_containers.iter_mut().zip(pod.get("Init Containers").children()) {
        // Only a sidecar is ready while it runs.
        if field.text("State") == Some("Running") && field.text("Ready") == Some("True") {
            container["restartPolicy"] = "Always".into();
        }
    }
    json!({
        "nodeName": pod.text("Node").and_then(|node| node.split('/').next()),
        "priority": pod.number("Priority"),
        "serviceAccountName": pod.text("Service Account"),
        "initContainers": init_containers,
        "containers": containers("Containers"),
        "volumes": Vec::from_iter(pod.get("Volumes").children().map(volume)),
        "nodeSelector": pod.get("Node-Selectors").map('='),
        "tolerations": Vec::from_iter(pod.get("Tolerations").lines().into_iter().map(taint)),
    })
}

/// Reads a taint or a toleration: `key=value:NoExecute op=Exists for 300s`.
pub(super) fn taint(line: &str) -> Value {
    let first = line
        .split(' ')
        .next()
        .filter(|word| *word != "op=Exists")
        .unwrap_or_default();
    let (pair, effect) = first.split_once(':').unwrap_or((first, ""));
    let (key, value) = pair.split_once('=').unzip();
    let effect = Some(effect).filter(|effect| !effect.is_empty());
    let key = key.or(Some(pair)).filter(|key| !key.is_empty());
    json!({"key": key, "value": value, "effect": effect, "operator": line.contains("op=Exists").then_some("Exists")})
}

fn container(field: Field<'_>) -> Value {
    let list = |key: &str| Some(field.get(key).lines()).filter(|lines| !lines.is_empty());
    let ports = field.text("Port").or(field.text("Ports")).unwrap_or_default();
    let ports = ports.split(", ").filter_map(|port| {
        let (number, rest) = port.split_once('/')?;
        let (protocol, name) = rest.trim_end_matches(')').split_once(" (").unzip();
        Some(json!({"containerPort": number.parse::<u16>().ok()?, "protocol": protocol.unwrap_or(rest), "name": name}))
    });
    let mounts = field.get("Mounts").lines().into_iter().filter_map(|line| {
        let (path, rest) = line.split_once(" from ")?;
        let (name, flags) = rest.split_once(" (")?;
        Some(json!({"mountPath": path, "name": name, "readOnly": flags.starts_with("ro")}))
    });
    let sources = field
        .get("Environment Variables from")
        .lines()
        .into_iter()
        .filter_map(|line| {
            let mut words = line.split_whitespace();
            let reference = json!({"name": words.next()?, "optional": line.ends_with("true")});
            let key = if words.next()? == "Secret" {
                "secretRef"
            } else {
                "configMapRef"
            };
            Some(json!({ key: reference }))
        });
    json!({
        "name": field.key(), "image": field.text("Image"), "command": list("Command"), "args": list("Args"),
        "ports": Vec::from_iter(ports), "volumeMounts": Vec::from_iter(mounts), "envFrom": Vec::from_iter(sources),
        "env": Vec::from_iter(field.get("Environment").children().map(variable)),
        "resources": {"limits": field.get("Limits").map(':'), "requests": field.get("Requests").map(':')},
        "livenessProbe": field.text("Liveness").and_then(probe),
        "readinessProbe": field.text("Readiness").and_then(probe),
        "startupProbe": field.text("Startup").and_then(probe),
    })
}

fn variable(field: Field<'_>) -> Value {
    let value = field.value().unwrap_or_default();
    match *value.split('\'').collect::<Vec<_>>() {
        ["<set to the key ", key, source, name, rest] => {
            let source = if source.contains("secret") {
                "secretKeyRef"
            } else {
                "configMapKeyRef"
            };
            let reference = json!({"key": key, "name": name, "optional": rest.ends_with("true")});
            json!({"name": field.key(), "valueFrom": { source: reference }})
        }
        _ => json!({"name": field.key(), "value": value}),
    }
}

/// Reads `http-get http://:8080/ready delay=0s timeout=1s period=10s #success=1 #failure=3`.
fn probe(text: &str) -> Option<Value> {
    let (action, settings) = text.rsplit_once(" delay=")?;
    let (kind, target) = action.split_once(' ')?;
    let numbers = settings
        .split(|c: char| !c.is_ascii_digit())
        .filter_map(|number| number.parse::<i32>().ok());
    let names = [
        "initialDelaySeconds",
        "timeoutSeconds",
        "periodSeconds",
        "successThreshold",
        "failureThreshold",
    ];
    let mut probe: Value = names.into_iter().zip(numbers).collect();
    let port = |address: &str| {
        let port = address.trim().rsplit(':').next().unwrap_or_default();
        port.parse::<u16>().map_or_else(|_| json!(port), Value::from)
    };
    match kind {
        "http-get" => {
            let (scheme, rest) = target.split_once("://")?;
            let (address, path) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
            probe["httpGet"] = json!({"scheme": scheme.to_uppercase(), "port": port(address), "path": path});
        }
        "tcp-socket" => probe["tcpSocket"] = json!({"port": port(target)}),
        "grpc" => probe["grpc"] = json!({"port": port(target.split(' ').next()?)}),
        _ => probe["exec"] = json!({"command": Vec::from_iter(target.trim_matches(['[', ']']).split(' '))}),
    }
    Some(probe)
}

fn volume(field: Field<'_>) -> Value {
    let is_true = |key: &str| field.text(key) == Some("true");
    let (key, source) = match field.text("Type").and_then(|text| text.split(' ').next()) {
        Some("Secret") => (
            "secret",
            json!({"secretName": field.text("SecretName"), "optional": is_true("Optional")}),
        ),
        Some("ConfigMap") => (
            "configMap",
            json!({"name": field.text("Name"), "optional": is_true("Optional")}),
        ),
        Some("PersistentVolumeClaim") => (
            "persistentVolumeClaim",
            json!({"claimName": field.text("ClaimName"), "readOnly": is_true("ReadOnly")}),
        ),
        Some("EmptyDir") => (
            "emptyDir",
            json!({"medium": field.text("Medium"), "sizeLimit": field.text("SizeLimit")}),
        ),
        Some("HostPath") => ("hostPath", json!({"path": field.text("Path")})),
        _ => return json!({"name": field.key()}),
    };
    json!({"name": field.key(), key: source})
}

/// Returns whether all containers are ready, or None if the text does not tell.
pub(super) fn is_ready(pod: Field<'_>) -> Option<bool> {
    let states = pod.get("Containers").children().filter_map(|field| field.text("Ready"));
    states.map(|ready| ready == "True").reduce(|all, ready| all && ready)
}

pub(super) fn status(pod: Field<'_>, mut conditions: Vec<Value>, events: &[Event<'_>]) -> Value {
    // People cut the text.
    if is_ready(pod) == Some(true) && !conditions.iter().any(|condition| condition["type"] == "Ready") {
        conditions.push(json!({"type": "Ready", "status": "True"}));
    }
    for condition in &mut conditions {
        if condition["type"] == "PodScheduled" && condition["status"] == "False" {
            let is_gated = pod.text("Reason") == Some("SchedulingGated");
            condition["reason"] = if is_gated { "SchedulingGated" } else { "Unschedulable" }.into();
        }
    }
    // Older versions of kubectl leave out why a container cannot be created. An event repeats it.
    let mut errors = events.iter().rev().filter(|event| event.reason == "Failed");
    let error = errors.find_map(|event| event.message.strip_prefix("Error: ").filter(|text| text.contains(' ')));
    let statuses = |key: &str| {
        let containers = pod.get(key).children().filter(|field| field.has("State"));
        Vec::from_iter(containers.map(|field| {
            json!({
                "name": field.key(), "image": field.text("Image"), "ready": field.text("Ready") == Some("True"),
                "restartCount": field.number("Restart Count"), "imageID": field.text("Image ID"),
                "state": state(field.get("State"), error), "lastState": state(field.get("Last State"), None),
            })
        }))
    };
    let phase = pod.text("Status");
    json!({
        "phase": if phase.is_some_and(|phase| phase.starts_with("Terminating")) { Some("Running") } else { phase },
        "reason": pod.text("Reason"), "message": pod.text("Message"), "startTime": pod.time("Start Time"),
        "podIP": pod.text("IP"), "conditions": conditions,
        "initContainerStatuses": statuses("Init Containers"), "containerStatuses": statuses("Containers"),
    })
}

fn state(field: Field<'_>, error: Option<&str>) -> Value {
    let (reason, started) = (field.text("Reason"), field.time("Started"));
    let message = field.has("Message").then(|| field.get("Message").lines().join("\n"));
    match field.value() {
        Some("Running") => json!({"running": {"startedAt": started}}),
        Some("Terminated") => json!({"terminated": {
            "reason": reason, "message": message, "exitCode": field.number("Exit Code"),
            "startedAt": started, "finishedAt": field.time("Finished"),
        }}),
        Some(_) => {
            let error = error.filter(|_| reason.is_some_and(|reason| reason.ends_with("Error")));
            json!({"waiting": {"reason": reason, "message": message.as_deref().or(error)}})
        }
        None => Value::Null,
    }
}
