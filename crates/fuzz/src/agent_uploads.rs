//! The edits that the pod of a coding agent uploads.

use crate::Target;
use opsdeck_code_fixes::{
    patch::{Patch, check_paths},
    protocol::{Change, Upload},
};
use opsdeck_gitops::forge::Original;
use serde_json::json;
use std::sync::Arc;

pub const TARGET: Target = Target {
    name: "agent_uploads",
    check,
    seeds,
};

const ORIGINAL: &str = "\u{feff}a\r\npassword = \"correct-horse-7\"\n\nb\nb\nc";

fn check(bytes: &[u8]) {
    let Ok(Upload { files, .. }) = serde_json::from_slice(bytes) else {
        return;
    };
    if check_paths(&files, &["src".into()]).is_err() {
        return;
    }
    let original = |is_new| {
        if is_new {
            Original::Missing
        } else {
            Original::Text(ORIGINAL.into())
        }
    };
    let pairs = Vec::from_iter(
        files
            .iter()
            .map(|it| (it.clone(), original(matches!(it.change, Change::Added(_))))),
    );
    let Ok(Some(patch)) = Patch::new(&pairs, &Arc::default()) else {
        return;
    };
    let original_of = |path: &str| pairs.iter().find(|(file, _)| file.path == path).unwrap().1.clone();
    let texts = patch.apply(&Vec::from_iter(patch.paths().map(original_of))).unwrap();
    for diff in patch.view() {
        assert!(diff.path.starts_with("src") && !diff.path.contains("/."));
        let shown = Vec::from_iter(diff.hunks.iter().flat_map(|hunk| &hunk.lines));
        assert!(
            shown
                .iter()
                .all(|line| line.old.is_none() || !line.text.contains("horse"))
        );
        // Each line of the commit is either an old one, or one that the reviewer sees as added.
        for (number, text) in (1..).zip(texts[&diff.path].as_deref().unwrap_or_default().lines()) {
            let is_added = shown
                .iter()
                .any(|it| it.old.is_none() && it.new == Some(number) && it.text == text);
            assert!(is_added || ORIGINAL.lines().any(|old| old == text), "{text:?}");
        }
    }
}

fn seeds() -> Vec<Vec<u8>> {
    let edits = json!([{"start": 0, "removed": 1, "added": "d\r\ne\n"}, {"start": 4, "removed": 1, "added": "f"}]);
    let files = [
        json!({"path": "src/a.py", "change": {"edited": edits}}),
        json!({"path": "src/b.yaml", "change": {"added": "a: [1, 2]\nb: some more text"}}),
        json!({"path": "src/c", "change": "deleted"}),
    ];
    crate::seeds([&files[..1], &files[1..]].map(|files| json!({"summary": "", "files": files})))
}
