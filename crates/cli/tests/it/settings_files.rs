//! The encodings and the errors of the files with settings and keys.

use crate::released_commands::opsdeck;
use std::fs;

/// The arguments, the name of their file, and a valid content.
const FILES: [(&str, &str, &str); 7] = [
    (
        "--api-keys-file=keys",
        "keys",
        "- {key: abc123, role: admin, name: ana}\r\n",
    ),
    ("--metrics-key-file=key", "key", "abc123\r\n"),
    (
        "--model-url=http://127.0.0.1:1/v1 --model=m --model-key-file=key",
        "key",
        "abc123\r\n",
    ),
    (
        "--prometheus-url=http://127.0.0.1:1 --prometheus-token-file=token",
        "token",
        "abc123\r\n",
    ),
    ("--prometheus-queries-file=queries", "queries", "[]\r\n"),
    ("--on-call=calendars", "calendars", "calendars: []\r\n"),
    ("--slack-channels-dir=.", "channels.yaml", "{}\r\n"),
];

const RULE: &str =
    "- id: licence\n  title: The licence has expired\n  any: [licence has expired]\n  advice: Renew it.\n";

/// Runs `config check` beside one file. Returns its error if it fails.
fn check(arguments: &str, name: &str, content: &[u8]) -> Result<(), String> {
    let directory = tempfile::tempdir().unwrap();
    fs::write(directory.path().join(name), content).unwrap();
    let mut command = opsdeck(&["config", "check"]);
    let output = command
        .args(arguments.split(' '))
        .current_dir(directory.path())
        .output()
        .unwrap();
    if output.status.success() {
        return Ok(());
    }
    Err(String::from_utf8(output.stderr).unwrap())
}

fn with_marks(text: &str) -> [Vec<u8>; 3] {
    let marked = format!("\u{feff}{text}");
    [
        marked.encode_utf16().flat_map(u16::to_le_bytes).collect(),
        marked.encode_utf16().flat_map(u16::to_be_bytes).collect(),
        marked.into_bytes(),
    ]
}

#[test]
fn files_can_have_byte_order_mark() {
    for (arguments, name, text) in FILES {
        for content in with_marks(text) {
            assert_eq!(check(arguments, name, &content), Ok(()), "{arguments}");
        }
    }
}

#[test]
fn reader_removes_only_the_mark() {
    let file = tempfile::NamedTempFile::new().unwrap();
    for content in with_marks("senha-ç\n") {
        fs::write(&file, content).unwrap();
        assert_eq!(opsdeck_settings::read_text(&file).unwrap(), "senha-ç\n");
    }
    let latin_1 = b"# Autoridade de certifica\xe7\xe3o\n";
    fs::write(&file, latin_1).unwrap();
    assert_eq!(opsdeck_settings::read_bytes(&file).unwrap(), latin_1);
    let error = opsdeck_settings::read_text(&file).unwrap_err();
    assert_eq!(error.to_string(), "unknown encoding. Save the file as UTF-8");
}

#[test]
fn yaml_error_has_position_without_text() {
    for (arguments, name, text) in [
        ("--api-keys-file=keys", "keys", "- {key: a, role: admin}\n- planted\n"),
        (
            "--on-call=calendars",
            "calendars",
            "calendars: []\nslackIds: [planted]\n",
        ),
        ("--slack-channels-dir=.", "channels.yaml", "# Teams\nbank: planted\n"),
    ] {
        let error = check(arguments, name, text.as_bytes()).unwrap_err();
        assert!(
            error.contains("line 2, column ") && !error.contains("planted"),
            "{error}"
        );
    }
}

#[test]
fn refusal_names_invisible_character() {
    let keys = ("--api-keys-file=keys", "keys");
    let rules = ("--rules=rules", "rules");
    for ((arguments, name), text, place) in [
        (keys, "- key: abc123\n_role: admin\n", "Line 2, column 1"),
        (keys, "# A_key\n- key: abc123\n_role: admin\n", "Line 3, column 1"),
        (rules, &RULE.replace("\n  ", "\n_"), "Line 2, column 1"),
        (
            ("--on-call=file", "file"),
            "calendars:\n_- url: https://a.example\n",
            "Line 2, column 1",
        ),
        (
            ("--oidc-groups-file=file", "file"),
            "- team: a\n_role: viewer\n",
            "Line 2, column 1",
        ),
    ] {
        assert_eq!(check(arguments, name, text.replace('_', "  ").as_bytes()), Ok(()));
        for (blank, character) in [("\t", "a tab"), ("\u{a0}\u{a0}", "a no-break space (U+00A0)")] {
            let error = check(arguments, name, text.replace('_', blank).as_bytes()).unwrap_err();
            let is_named = error.contains(&format!("{place} has {character}"));
            assert!(is_named && !error.contains("abc123"), "{text}: {error}");
        }
    }
    let error = check("--links=[\u{a0}]", "unused", b"").unwrap_err();
    assert!(error.contains("column 2 has a no-break space"), "{error}");
}

#[test]
fn harmless_blank_is_not_blamed() {
    let valid = format!("# A\u{a0}comment\twith both\n{RULE}");
    assert_eq!(check("--rules=rules", "rules", valid.as_bytes()), Ok(()));
    let error = check("--rules=rules", "rules", format!("{valid}  typo: 1\n").as_bytes()).unwrap_err();
    assert!(error.contains("typo") && !error.contains("Replace each"), "{error}");
}

#[test]
fn check_reports_file_without_entries() {
    let directory = tempfile::tempdir().unwrap();
    let result = |keys: &str, rules: &str| {
        fs::write(directory.path().join("keys"), keys).unwrap();
        fs::write(directory.path().join("rules"), rules).unwrap();
        let mut command = opsdeck(&["config", "check", "--api-keys-file=keys", "--rules=rules"]);
        let output = command.current_dir(&directory).output().unwrap();
        assert!(output.status.success(), "{output:?}");
        String::from_utf8(output.stdout).unwrap()
    };
    for empty in ["", "# Later\n", "[]"] {
        let expected = "The server would start, but keys has no API keys, and rules has no rules.\n";
        assert_eq!(result(empty, empty), expected);
    }
    assert_eq!(result(FILES[0].2, RULE), "The configuration is valid.\n");
}
