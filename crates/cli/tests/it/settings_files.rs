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
