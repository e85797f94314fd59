//! Encodings and layouts of intact text.

use super::*;
use opsdeck_diagnosis::{Cause, diagnose};

const NAMES: &[&str] = &["cart", "search"];

fn both_syntaxes() -> [String; 2] {
    [
        json_list(&[pod("cart"), pod("search")]),
        yaml_list(&[yaml_pod("cart"), yaml_pod("search")]),
    ]
}

#[test]
fn windows_encodings_are_read() {
    for text in both_syntaxes() {
        let text = format!("\u{feff}{}", text.replace('\n', "\r\n"));
        assert_pods(&read(&text), NAMES);
        for to_bytes in [u16::to_le_bytes, u16::to_be_bytes] {
            assert_pods(&read(text.encode_utf16().flat_map(to_bytes).collect::<Vec<_>>()), NAMES);
        }
    }
}

#[test]
fn text_around_pasted_dump_is_ignored() {
    for text in both_syntaxes() {
        for pasted in [
            format!("It fails:\n\n- since: today: noon\n\n```yaml\n{text}```\n\nAny idea?\n"),
            format!("$ kubectl get pods -o yaml\n{text}$ kubectl describe pod\nName: cart\n  note: x: y\n"),
            format!("[root@host ~]# k get pods\nWarning: v1 is old: use v2\n{text}[root@host ~]# "),
            format!("PS C:\\> kubectl get pods\n{text}PS C:\\>"),
            format!("Output:\n\n    {}", text.replace('\n', "\n    ")),
        ] {
            assert_pods(&read(pasted), NAMES);
        }
    }
}

#[test]
fn joined_outputs_are_read() {
    let [cart, search] = ["cart", "search"].map(yaml_pod);
    let lists = [&cart, &search].map(|pod| yaml_list(std::slice::from_ref(pod)));
    for text in [
        format!("{cart}{search}"),
        format!("---\n{cart}...\n--- # next\n{search}"),
        lists.concat(),
        format!("{}{search}", json_list(&[pod("cart")])),
        format!("{}{}", pod("cart"), pod("search")),
    ] {
        assert_pods(&read(text), NAMES);
    }
}

#[test]
fn all_forms_of_lists_are_read() {
    let [cart, search] = ["cart", "search"].map(pod);
    let kyaml = |name| format!("{{\n  kind: \"Pod\",\n  metadata: {{\n name: \"{name}\",\n}},\n  status: {{}},\n}}");
    for text in [
        json!([cart, search]).to_string(),
        format!("- {cart}\n- {search}\n"),
        format!("kind: List\nitems: [{cart}, {search}]\n"),
        format!("kind: List\nitems:\n  # pods\n  - {cart}\n\n  -\n    {search}\n"),
        format!("---\n{{\n  items: [{}, {}],\n}}\n", kyaml("cart"), kyaml("search")),
    ] {
        assert_pods(&read(text), NAMES);
    }
}

#[test]
fn kind_of_list_can_follow_items() {
    for text in both_syntaxes() {
        let text = text.replace("\"kind\": \"Pod\",", "").replace("  kind: Pod\n", "");
        assert_pods(&read(text.replace("List", "PodList")), NAMES);
        assert!(try_read(text).unwrap_err().to_string().contains("without a kind: 2"));
    }
}

#[test]
fn syntax_in_strings_is_text() {
    let message = "\"}]\\\n---\n```\n{\n- a\n".repeat(5000);
    let mut cart = pod("cart");
    cart["status"]["message"] = message.as_str().into();
    let block = format!(
        "{}  message: |\n    {}",
        yaml_pod("cart"),
        message.replace('\n', "\n    ")
    );
    for text in [
        json!({"items": [cart, pod("search")]}).to_string(),
        yaml_list(&[block, yaml_pod("search")]),
    ] {
        let recording = read(text);
        assert_pods(&recording, NAMES);
        let status = recording.cluster.pods[0].status.as_ref().unwrap();
        assert!(status.message.as_deref() == Some(&message));
    }
}

#[test]
fn latin_1_log_in_dump_is_read() {
    let mut cart = pod("cart");
    cart["spec"]["nodeName"] = "one".into();
    cart["status"]["containerStatuses"] = json!([{
        "name": "app", "ready": false, "restartCount": 9,
        "state": {"waiting": {"reason": "CrashLoopBackOff"}},
        "lastState": {"terminated": {"exitCode": 1, "finishedAt": CREATED}},
    }]);
    let marker = |name: &str| format!("==== {name} logs for container app of pod shop/cart ====\n").into_bytes();
    let log = b"{\"kind\": \"Pod\"\nRen\xe9: listen tcp :80: bind: address already in use".to_vec();
    let [before, after] = [cart, pod("search")].map(|pod| json_list(&[pod]).into_bytes());
    let recording = read([before, marker("START"), log, marker("END"), after].concat());
    assert_pods(&recording, NAMES);
    let findings = diagnose(&recording.cluster, recording.time).findings;
    let finding = findings.iter().find(|finding| finding.cause == Cause::PortConflict);
    assert!(format!("{finding:?}").contains("René"), "{findings:#?}");
}

#[test]
fn colors_and_control_characters_are_ignored() {
    for text in both_syntaxes() {
        assert_pods(&read(text.replace("metadata", "\x1b[1;34mmetadata\x1b[0m")), NAMES);
        assert_pods(&read(text.replace("shop:9", "shop:9\x07\x1b")), NAMES);
    }
}

#[test]
fn indentation_from_web_page_is_read() {
    for text in both_syntaxes() {
        assert_pods(&read(text.replace("  ", "\u{a0} ")), NAMES);
    }
}

#[test]
fn marks_for_omitted_lines_are_ignored() {
    for mark in ["…", "[...]", "<snip>"] {
        let pod = yaml_pod("cart").replace("spec:", &format!("  {mark}\nspec:"));
        assert_pods(&read(pod), &["cart"]);
    }
}

#[test]
fn array_of_lists_is_read() {
    let [cart, search] = ["cart", "search"].map(|name| json_list(&[pod(name)]));
    assert_pods(&read(format!("[{cart}, {search}]")), NAMES);
}
