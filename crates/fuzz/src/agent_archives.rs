//! The archive of a repository, which the pod of a coding agent unpacks.

use crate::Target;
use flate2::{Compression, write::GzEncoder};
use opsdeck_code_fixes::workspace::{changes, unpack};
use std::{fs, io::Write as _};
use tar::{Builder, EntryType, Header};
use tempfile::TempDir;

pub const TARGET: Target = Target {
    name: "agent_archives",
    check,
    seeds,
};

/// Takes lines of the form `PATH CONTENT` and `PATH -> TARGET`, because a mutation of an archive
/// would only break its checksums.
fn check(bytes: &[u8]) {
    let root = TempDir::new().unwrap();
    // Leaves room above the folders, so that a write that escapes stays in the temporary one.
    let parent = root.path().join("a/b/c");
    let [base, work] = ["base", "work"].map(|name| parent.join(name));
    for folder in [&base, &work] {
        fs::create_dir_all(folder).unwrap();
    }
    let result = unpack(archive(&String::from_utf8_lossy(bytes)).as_slice(), [&base, &work]);
    let counts = Vec::from_iter(parent.ancestors().take(4).map(|it| fs::read_dir(it).unwrap().count()));
    assert_eq!(counts, [2, 1, 1, 1]);
    if result.is_ok() {
        assert_eq!(changes(&base, &work).unwrap(), []);
    }
}

fn archive(text: &str) -> Vec<u8> {
    let mut builder = Builder::new(Vec::new());
    for (path, rest) in text.lines().filter_map(|line| line.split_once(' ')) {
        let (mut header, target) = (Header::new_gnu(), rest.strip_prefix("-> "));
        let is_far = |path: &str| path.starts_with('/') || path.matches("..").count() > 2;
        if is_far(path) || target.is_some_and(|it| is_far(it) || header.set_link_name_literal(it).is_err()) {
            continue;
        }
        // The setter refuses a path that escapes.
        (header.as_old_mut().name.iter_mut().zip(path.bytes())).for_each(|(place, byte)| *place = byte);
        let (kind, content) = match target {
            Some(_) => (EntryType::Symlink, ""),
            None => (EntryType::Regular, rest),
        };
        header.set_entry_type(kind);
        header.set_mode(0o644);
        header.set_size(content.len() as u64);
        header.set_cksum();
        builder.append(&header, content.as_bytes()).unwrap();
    }
    let mut encoder = GzEncoder::new(Vec::new(), Compression::none());
    encoder.write_all(&builder.into_inner().unwrap()).unwrap();
    encoder.finish().unwrap()
}

fn seeds() -> Vec<Vec<u8>> {
    crate::seeds([
        "top/.gitignore *.[oa]\ntop/src/a.c int a;\ntop/src/a.o built\ntop/src/.gitignore !a.o\ntop/b -> src/a.c",
        "top/up -> ..\ntop/up/a text\ntop/b -> ../c\ntop/b text",
        "top/a text\ntop/../b text",
    ])
}
