//! The selection and the text of `opsdeck diagnose`.

use opsdeck_testkit::model::crash_recording;
use serde_json::{Value, json};
use std::{fs, path::Path, process::Command};
use tempfile::TempDir;

/// Returns the exit code, and the output followed by the error message.
fn diagnose(recording: &Path, args: &[&str], variables: &[&str]) -> (Option<i32>, String) {
    let mut command = Command::new(env!("CARGO_BIN_EXE_opsdeck"));
    command.env_clear().envs(variables.iter().map(|name| (name, "1")));
    let output = command
        .args(["diagnose", "-f"])
        .arg(recording)
        .args(args)
        .output()
        .unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat());
    (output.status.code(), text.unwrap())
}

fn healthy_pod(namespace: &str, name: &str) -> Value {
    json!({
        "apiVersion": "v1", "kind": "Pod", "metadata": {"name": name, "namespace": namespace},
        "spec": {"nodeName": "one", "containers": [{"name": "app"}]},
        "status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]},
    })
}

#[test]
fn named_object_selects_its_problems() {
    let recording = crash_recording(&["cart"], "panic: unknown mode");
    let pods = json!([healthy_pod("shop", "web"), healthy_pod("bank", "web")]);
    fs::write(recording.path().join("web.json"), pods.to_string()).unwrap();
    for (args, code, expected) in [
        (&["po/cart", "-A"][..], 1, "1 problem with Pod shop/cart"),
        (
            &["po/web", "-n", "shop"],
            0,
            "Other problems in its namespace:\n          Pod shop/cart: ",
        ),
        (&["po/web"], 2, "Select one with --namespace"),
        (&["deploy/cart"], 2, "Deployment cart does not exist"),
        (&["po/cart", "-n", "bank"], 2, "Pod bank/cart does not exist"),
    ] {
        let (status, text) = diagnose(recording.path(), args, &[]);
        assert_eq!(status, Some(code), "{text}");
        assert!(text.contains(expected) && !text.contains("opsdeck fix"), "{text}");
    }
}

#[test]
fn named_workload_shows_its_broken_service() {
    let recording = crash_recording(&["cart"], "");
    let mut pod = healthy_pod("shop", "web");
    pod["metadata"]["labels"] = json!({"app": "storefront"});
    pod["spec"]["containers"][0]["ports"] = json!([{"name": "http", "containerPort": 8080}]);
    for (label, port) in [("storefront", "missing"), ("storefrnt", "http")] {
        let service = json!({
            "apiVersion": "v1", "kind": "Service", "metadata": {"name": "entry", "namespace": "shop"},
            "spec": {"selector": {"app": label}, "ports": [{"port": 80, "targetPort": port}]},
        });
        let objects = json!([pod, healthy_pod("shop", "other"), service]);
        fs::write(recording.path().join("web.json"), objects.to_string()).unwrap();
        let (status, text) = diagnose(recording.path(), &["po/web"], &[]);
        assert_eq!(status, Some(1), "{text}");
        assert!(text.contains("opsdeck fix service/entry -n shop"), "{text}");
        assert_eq!(diagnose(recording.path(), &["po/other"], &[]).0, Some(0));
    }
}

#[test]
fn no_color_overrides_forced_colours() {
    let recording = crash_recording(&["cart"], "panic: unknown mode");
    let has_colour = |variables: &[&str]| diagnose(recording.path(), &[], variables).1.contains('\x1b');
    assert!(!has_colour(&[]));
    assert!(has_colour(&["CLICOLOR_FORCE"]));
    assert!(!has_colour(&["CLICOLOR_FORCE", "NO_COLOR"]));
}

#[test]
fn empty_signals_give_a_warning() {
    let (recording, folder) = (crash_recording(&["cart"], ""), TempDir::new().unwrap());
    let file = folder.path().join("signals.csv");
    for content in ["", "time,kind,namespace,name,signal,value\n"] {
        fs::write(&file, content).unwrap();
        for path in [file.as_path(), folder.path()] {
            let (_, text) = diagnose(recording.path(), &["-f", path.to_str().unwrap()], &[]);
            assert!(text.contains("signals.csv: it has no rows"), "{text}");
        }
    }
}

#[test]
fn repeated_error_without_effect_is_quoted() {
    let (folder, mut pod) = (TempDir::new().unwrap(), healthy_pod("shop", "sync"));
    pod["status"]["containerStatuses"] = json!([{
        "name": "app", "ready": true, "restartCount": 0, "state": {"running": {"startedAt": "2026-01-01T11:09:00Z"}},
    }]);
    pod["spec"]["containers"] = json!([{"name": "app", "env": [{"name": "DB_PASSWORD", "value": "swordfish-4711"}]}]);
    let logs = folder.path().join("cluster-resources/pods/logs/shop/sync");
    fs::create_dir_all(&logs).unwrap();
    fs::write(folder.path().join("cluster-resources/pods/shop.json"), pod.to_string()).unwrap();
    // The example of a pattern is cut at 500 characters, which is inside this password.
    let message = format!(
        "cannot store the zone with swordfish-4711 {} at postgres://bob:hunter2222{}@db",
        "x ".repeat(190),
        "3".repeat(99)
    );
    let diagnose_errors_at = |times: &[&str], namespace: &str| {
        let mut log = "2026-01-01T11:09:00Z starting\n".to_owned();
        for time in times {
            let round = format!("ts=2026-01-01T11:{time}Z level=info msg=round\n");
            log.extend([
                round.clone(),
                round.replace("info msg=round", &format!("error msg=\"{message}\"")),
            ]);
        }
        fs::write(logs.join("app.log"), log).unwrap();
        diagnose(folder.path(), &["-n", namespace], &[])
    };
    let lasting = ["09:10", "09:40", "10:10", "10:40", "11:10", "11:40", "12:10"];
    let (code, text) = diagnose_errors_at(&lasting, "shop");
    assert_eq!(code, Some(0), "{text}");
    assert!(text.contains("cannot store the zone"), "{text}");
    assert!(!text.contains("hunter2222"), "{text}");
    assert!(text.starts_with("1 ready workload repeats an error"), "{text}");
    let (_, output) = diagnose(folder.path(), &["-o", "json"], &[]);
    let list: Value = serde_json::from_str(&output).unwrap();
    assert_eq!(list["hints"][0]["resource"]["name"], "sync");
    assert!(
        !output.contains("hunter2222") && !output.contains("swordfish"),
        "{output}"
    );
    assert!(!diagnose_errors_at(&lasting, "other").1.contains("cannot store"));
    let burst = ["09:10", "09:11", "09:12", "09:13", "09:14", "09:15", "09:16"];
    assert!(!diagnose_errors_at(&burst, "shop").1.contains("cannot store"));
    // These times have neither a year nor a zone.
    for (day, is_lasting) in [("0101", true), ("1225", false)] {
        let log =
            (2..9).map(|minute| format!("E{day} 11:0{minute}:30.021840       1 sync.go:7] cannot store the zone"));
        fs::write(logs.join("app.log"), log.collect::<Vec<_>>().join("\n")).unwrap();
        let (code, text) = diagnose(folder.path(), &[], &[]);
        assert_eq!((code, text.contains("cannot store")), (Some(0), is_lasting), "{text}");
    }
}

#[test]
fn archive_cut_before_pods_is_unchecked() {
    let mut archive = tar::Builder::new(Vec::new());
    for (name, content) in [
        ("opsdeck-recording.json", json!({})),
        ("Pod.json", healthy_pod("shop", "web")),
    ] {
        let (mut header, content) = (tar::Header::new_gnu(), content.to_string());
        header.set_size(content.len() as u64);
        archive.append_data(&mut header, name, content.as_bytes()).unwrap();
    }
    let (bytes, folder) = (archive.into_inner().unwrap(), TempDir::new().unwrap());
    let file = folder.path().join("cluster.tar");
    // The cuts are in the header and in the content of the second file.
    for (length, code, start) in [
        (1100, 2, "warning"),
        (1600, 2, "warning"),
        (bytes.len(), 0, "No problems"),
    ] {
        fs::write(&file, &bytes[..length]).unwrap();
        let (status, text) = diagnose(&file, &[], &[]);
        assert_eq!(status, Some(code), "{text}");
        assert!(text.starts_with(start), "{text}");
    }
}

#[test]
fn skipped_pod_is_never_no_problems() {
    let folder = TempDir::new().unwrap();
    let path = folder.path().join("transcript.md");
    let cut = &healthy_pod("shop", "cart").to_string()[..90];
    let other = format!("$ kubectl get pod web -o json\n{}", healthy_pod("shop", "web"));
    for (rest, code, expected) in [
        ("$ kubectl logs cart\nlistening", 2, "none was checked"),
        (other.as_str(), 0, "Partly unreadable"),
    ] {
        fs::write(&path, format!("$ kubectl get pod cart -o json\n{cut}\n{rest}\n")).unwrap();
        let (status, text) = diagnose(&path, &[], &[]);
        assert_eq!(status, Some(code), "{text}");
        assert!(text.contains(expected) && text.contains("warning: "), "{text}");
    }
}
