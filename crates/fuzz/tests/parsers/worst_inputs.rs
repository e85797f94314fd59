//! Gives the parsers their most expensive inputs, in a process with little memory and CPU time.

use flate2::{Compression, write::GzEncoder};
use opsdeck_cluster::{
    bounded::{self, ReadError},
    manifests::release::{DecodeError, Keep, MAX_SIZE, decode},
    object_limits,
};
use opsdeck_code_fixes::{
    patch::{MAX_FILES, Patch, Refusal},
    protocol::{Change, ChangedFile, LineEdit, MAX_UPLOAD_BYTES},
    relay::{self, MAX_REQUEST_BYTES, Meter},
    settings::Settings,
    workspace::{UnpackError, unpack},
};
use opsdeck_diagnosis::{Cluster, LogRules, ResourceRef, diagnose_log};
use opsdeck_fuzz::{agent_requests, agent_uploads, alerts, git_edits, helm_releases};
use opsdeck_gitops::{
    code::{frame, masked},
    diff,
    edit::{self, Files, Scope},
    forge::Original,
};
use opsdeck_masking::{Credentials, MASK, ObjectClass, UnmaskedObject};
use opsdeck_model::Api;
use opsdeck_remediation::PreparedFix;
use serde_json::{Value, json};
use std::{env, process::Command, sync::Arc, thread};

/// A third of the memory that the chart allows. The seconds suit a debug build on a slow machine.
const CAPS: &str = "ulimit -c 0 && ulimit -d 262144 && ulimit -t 120";
const IS_CAPPED: &str = "OPSDECK_TEST_IS_CAPPED";

/// Starts the calling test again under the caps, and runs `check` there.
fn capped(check: fn()) {
    if env::var_os(IS_CAPPED).is_some() {
        return check();
    }
    let output = Command::new("sh")
        .args(["-c", &format!("{CAPS} && exec \"$0\" --include-ignored --exact \"$1\"")])
        .arg(env::current_exe().expect("the path of the tests"))
        .arg(thread::current().name().expect("the name of the test"))
        .env(IS_CAPPED, "1")
        .output()
        .expect("a shell");
    assert!(
        String::from_utf8_lossy(&output.stdout).contains(" 1 passed"),
        "{output:?}"
    );
}

/// Returns JSON with maps of one member, which need the most memory for each value.
fn small_maps(values: usize) -> String {
    let chain = r#"{"":"#.repeat(50) + "1" + &"}".repeat(50);
    format!(r#"{{"kind":"List","a":[{}]}}"#, vec![chain; values / 102].join(","))
}

/// Returns YAML that repeats a value ten times on each level.
fn aliases(value: &str, levels: usize) -> String {
    let level = |n| format!("a{n}: &a{n} [{}]\n", format!("*a{},", n - 1).repeat(10));
    format!("a0: &a0 {value}\n{}", (1..=levels).map(level).collect::<String>())
}

fn assert_too_large(manifest: &str) {
    let result = decode(&helm_releases::entry(manifest), Keep::Manifest);
    assert!(matches!(result, Err(DecodeError::TooLarge(_))), "{manifest:.40}");
}

fn find_credentials(text: &str) {
    Credentials::of([&json!({"kind": "ConfigMap", "data": {"settings.json": text}})]);
}

#[test]
fn release_with_many_values_is_refused() {
    capped(|| assert_too_large(&"- a:\n".repeat(500_000)));
}

#[test]
#[ignore = "slow: parses inputs of up to 16 MiB"]
fn worst_releases_fit_the_caps() {
    capped(|| {
        assert_too_large(&"- a:\n".repeat(2_700_000));
        assert_too_large(&"a".repeat(MAX_SIZE.bytes));
        assert_too_large(&"]\n---\n".repeat(100_000));
        assert_too_large(&"--- {kind: A}\n".repeat(10_000));
        assert_too_large(&aliases(&small_maps(200), 12));
        assert_too_large(&aliases(&"a".repeat(100_000), 4));
        for (manifest, objects) in [(small_maps(MAX_SIZE.values), 1), ("[".repeat(1 << 20), 0)] {
            let decoded = decode(&helm_releases::entry(&manifest), Keep::Manifest).unwrap();
            assert_eq!(decoded.release.manifests.len(), objects);
        }
    });
}

#[test]
#[ignore = "slow: parses the largest files"]
fn worst_git_files_fit_the_caps() {
    capped(|| {
        let texts = [
            small_maps(100_000),
            small_maps(200_000),
            "---\n".repeat(99_000),
            "[".repeat(500_000),
            aliases(&small_maps(2000), 2),
            aliases(&"a".repeat(400_000), 2),
        ];
        for text in texts {
            diff::of_file("a.yaml", &text, &format!("{text}\n# new\n"), &Credentials::default());
            let files: Files = (0..5).map(|number| (format!("{number}.yaml"), text.clone())).collect();
            let _ = edit::apply(&PreparedFix::default(), &files, Scope::Workload);
            (git_edits::TARGET.check)(format!("\n{text}").as_bytes());
        }
        edit::automation_warnings(&"a\n".repeat(250_000), &"b\n".repeat(250_000));
    });
}

#[test]
#[ignore = "slow: masks the largest ConfigMaps"]
fn worst_config_maps_fit_the_caps() {
    capped(|| {
        find_credentials(&small_maps(100_000));
        find_credentials(&small_maps(420_000));
        // With these escapes, a layer does not double the backslashes.
        let layers = (0..200).fold(String::new(), |inner, _| {
            let escaped = inner.replace('\\', r"\u005c").replace('"', r"\u0022");
            format!(r#"{{"":{}"{escaped}"{}}}"#, "[".repeat(120), "]".repeat(120))
        });
        find_credentials(&layers);
        let mut embedded = json!({"kind": "ConfigMap", "data": {}});
        embedded["data"]["a".repeat(500_000)] = json!(vec!["b"; 10_000]);
        find_credentials(&embedded.to_string());
    });
}

#[test]
#[ignore = "slow: parses the largest objects"]
fn worst_objects_fit_the_caps() {
    capped(|| {
        for (member, is_read) in [
            (small_maps(object_limits::MAX_VALUES - 100), true),
            (small_maps(1_200_000), false),
            ("[".repeat(10_000) + &"]".repeat(10_000), false),
        ] {
            for (form, pointer) in [
                (r#"{"metadata":{"name":"a"},"spec":§,"status":1}"#, "/spec"),
                (r#"{"metadata":{"name":"a","b":§},"status":1}"#, "/metadata/b"),
            ] {
                let object = object_limits::parse(&form.replace('§', &member), str::parse::<Value>).unwrap();
                assert!(object["metadata"]["name"] == "a" && object["status"] == 1);
                assert_eq!(object.pointer(pointer).is_some(), is_read);
            }
        }
        // These values fill the 256 KiB that the API server allows for annotations.
        let annotation = small_maps(105_000);
        opsdeck_masking::json_text(&annotation);
        Credentials::of([&json!({"metadata": {"annotations": {"a": annotation}}})]);
    });
}

#[test]
#[ignore = "slow: parses the largest objects"]
fn worst_requested_objects_fit_the_caps() {
    capped(|| {
        let [fitting, huge] = [object_limits::MAX_VALUES - 100, 10 * object_limits::MAX_VALUES].map(small_maps);
        assert!(bounded::object(fitting.as_bytes()).is_ok());
        assert!(matches!(bounded::object(huge.as_bytes()), Err(ReadError::TooLarge(_))));
        let list = format!(
            r#"{{"metadata":{{}},"items":[{huge},{}]}}"#,
            [fitting.as_str(); 10].join(",")
        );
        let mut room = object_limits::MAX_VALUES;
        let page = bounded::page(list.as_bytes(), &mut room).unwrap();
        assert!(page.objects.len() == 1 && page.exceeded.is_some());
        drop(page);

        let count = object_limits::MAX_VALUES - 100;
        let passwords = (0..count).map(|number| format!("Aa{number:06}"));
        for (name, items, shown) in [
            ("items".to_owned(), json!(vec!["\n"; count]), json!("\n")),
            ("items".to_owned(), Value::from_iter(passwords), json!(MASK)),
            // A name that is judged for each of its values takes hours.
            ("a".repeat(500_000), json!(vec!["b"; count]), json!("b")),
            (
                "a".repeat(500_000),
                json!(vec![json!({"value": "b"}); count / 10]),
                json!({"value": "b"}),
            ),
        ] {
            let mut object = json!({"kind": "Widget", "spec": {}});
            object["spec"][&name] = items;
            let object = UnmaskedObject::from(bounded::object(object.to_string().as_bytes()).unwrap());
            let masked = object.mask(Arc::default(), |_| ObjectClass::Custom);
            assert_eq!(masked["spec"][&name].as_array().unwrap().last(), Some(&shown));
        }
    });
}

#[test]
#[ignore = "slow: searches 16 MiB for credentials"]
fn worst_namespace_fits_the_caps() {
    capped(|| {
        let revision = |namespace: &str, data: String| {
            vec![json!({"metadata": {"namespace": namespace, "name": "web"}, "data": data})]
        };
        let mut cluster = Cluster::default();
        for filler in std::iter::repeat_n(" ".repeat(1 << 20), 40) {
            let data = small_maps(20_000) + &filler;
            cluster.add("ControllerRevision", revision("shop", data)).unwrap();
        }
        for namespace in ["shop", "bank"] {
            let data = json!({"password": "goldfish"}).to_string();
            cluster.add("ControllerRevision", revision(namespace, data)).unwrap();
        }
        let container = json!({"name": "app", "env": [{"name": "DB_PASSWORD", "value": "swordfish"}]});
        let pod = json!({"metadata": {"namespace": "shop", "name": "web"}, "spec": {"containers": [container]}});
        cluster.add("Pod", vec![pod]).unwrap();
        assert_eq!(cluster.credentials("shop").mask("swordfish goldfish"), "*** goldfish");
        assert_eq!(cluster.credentials("bank").mask("goldfish"), "***");
    });
}

#[test]
#[ignore = "slow: masks the largest source files"]
fn worst_source_files_fit_the_caps() {
    capped(|| {
        for piece in ["'abcd', ", "token =\n'abcd'\n", "a = call(b)\n"] {
            let text = piece.repeat((512 << 10) / piece.len());
            let credentials = masked::credentials_of("a.py", &text).unwrap_or_default();
            assert!(masked::diff("", &text, &credentials, 200).len() <= 201);
        }
        // Each escaped form of this value is twice as long as the one before.
        let text = format!("password = 'a{}'", "\\".repeat((512 << 10) - 20));
        assert!(masked::credentials_of("a.py", &text).is_none());
        let files: Vec<_> = (0..20_000).map(|number| format!("{number}/a/a.c")).collect();
        assert!(frame::locate(&"a.c ".repeat(frame::MAX_FRAME_BYTES / 4), files.iter()).is_err());
    });
}

#[test]
#[ignore = "slow: reads the longest lines"]
fn worst_logs_and_alerts_fit_the_caps() {
    capped(|| {
        for piece in ["{\"a\":", "[", "a=\"", "a=1 ", "error: ", "Cookie: a ", "\\"] {
            let lines = vec![piece.repeat((16 << 10) / piece.len()); 32];
            diagnose_log(ResourceRef::new("Pod", "shop", "web"), &lines, &LogRules::default());
        }
        for alert in [small_maps(400_000), "[".repeat(1 << 20), vec!["{}"; 500_000].join(",")] {
            (alerts::TARGET.check)(format!(r#"{{"version":"4","alerts":[{alert}]}}"#).as_bytes());
        }
    });
}

#[test]
#[ignore = "slow: parses the largest requests of a coding agent"]
fn worst_agent_requests_fit_the_caps() {
    capped(|| {
        let nested = r#"{"type":"namespace","tools":["#.repeat(60) + &"]}".repeat(60);
        for (request, is_relayed) in [
            (format!(r#"{{"text":{}}}"#, small_maps(49_000)), true),
            (format!(r#"{{"tools":[{}]}}"#, vec![nested; 160].join(",")), true),
            (json!({"system": vec![0; 49_000]}).to_string(), true),
            (small_maps(MAX_REQUEST_BYTES / 3), false),
            ("[".repeat(MAX_REQUEST_BYTES), false),
        ] {
            assert_eq!(relay::check(Api::Messages, request.as_bytes(), "").is_ok(), is_relayed);
            (agent_requests::TARGET.check)(request.as_bytes());
        }
        for event in [small_maps(400_000), "[".repeat(1 << 20), "a".repeat(32 << 20)] {
            let mut meter = Meter::new(true);
            meter.add(format!("data: {event}").as_bytes());
            assert_eq!(meter.finish(), None);
        }
        let agents = format!(r#"{{"agents":[{{"resources":{}}}]}}"#, small_maps(400_000));
        assert!(Settings::parse(&agents).is_err() && Settings::parse(&"[".repeat(1 << 20)).is_err());
    });
}

#[test]
#[ignore = "slow: compares and unpacks the largest files"]
fn worst_agent_files_fit_the_caps() {
    capped(|| {
        let edit = |original: String, removed, added: String| {
            let (path, start) = ("a.py".into(), 0);
            let change = Change::Edited(vec![LineEdit { start, removed, added }]);
            (ChangedFile { path, change }, Original::Text(original))
        };
        let unlike = edit("a\nb\nc\n".repeat(80_000), 240_000, "c\nb\na\n".repeat(50_000));
        assert_eq!(
            Patch::new(&vec![unlike; MAX_FILES], &Arc::default()),
            Err(Refusal::TooLarge)
        );
        let most_lines = edit("\n".repeat(edit::MAX_FILE_BYTES), 0, "a\n".into());
        assert!(Patch::new(&[most_lines], &Arc::default()).is_ok());
        for rest in [small_maps(MAX_UPLOAD_BYTES / 3), "[".repeat(MAX_UPLOAD_BYTES)] {
            (agent_uploads::TARGET.check)(format!(r#"{{"summary":"","files":[],"a":{rest}}}"#).as_bytes());
        }

        let mut builder = tar::Builder::new(GzEncoder::new(Vec::new(), Compression::fast()));
        let mut header = tar::Header::new_gnu();
        header.set_size(0);
        header.set_cksum();
        for _ in 0..=200_000 {
            builder.append(&header, [].as_slice()).unwrap();
        }
        let (archive, folder) = (
            builder.into_inner().unwrap().finish().unwrap(),
            tempfile::tempdir().unwrap(),
        );
        assert!(matches!(
            unpack(archive.as_slice(), [folder.path(); 2]),
            Err(UnpackError::TooLarge)
        ));
    });
}
