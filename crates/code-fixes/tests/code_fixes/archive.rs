//! Unpacks archives that anybody with the right to push can shape.

use flate2::{Compression, write::GzEncoder};
use opsdeck_code_fixes::workspace::{UnpackError, unpack};
use std::{fs, os::unix::fs::PermissionsExt as _, path::PathBuf};
use tar::{
    Builder,
    EntryType::{self, Directory, Fifo, Link, Regular, Symlink, XGlobalHeader},
    Header,
};
use tempfile::TempDir;

/// The text is the content of a file, or the target of a link.
type Entry<'a> = (EntryType, &'a str, &'a str);

/// Has the folders `base`, `work` and `outside`.
struct Root(TempDir);

fn archive(entries: &[Entry<'_>]) -> Vec<u8> {
    let mut builder = Builder::new(GzEncoder::new(Vec::new(), Compression::fast()));
    for &(kind, path, text) in entries {
        let (mut header, is_link) = (Header::new_gnu(), matches!(kind, Symlink | Link));
        // The setter refuses a path that escapes.
        header.as_old_mut().name[..path.len()].copy_from_slice(path.as_bytes());
        if is_link {
            header.set_link_name(text).unwrap();
        }
        let content = if is_link { "" } else { text };
        header.set_entry_type(kind);
        header.set_mode(if path.ends_with(".sh") { 0o4775 } else { 0o664 });
        header.set_size(content.len() as u64);
        header.set_cksum();
        builder.append(&header, content.as_bytes()).unwrap();
    }
    builder.into_inner().unwrap().finish().unwrap()
}

impl Root {
    fn new() -> Self {
        let root = Self(TempDir::new().unwrap());
        for name in ["base", "work", "outside"] {
            fs::create_dir(root.path(name)).unwrap();
        }
        root
    }

    fn path(&self, path: &str) -> PathBuf {
        self.0.path().join(path)
    }

    fn unpack(&self, archive: &[u8]) -> Result<(), UnpackError> {
        unpack(archive, [&self.path("base"), &self.path("work")])
    }

    fn count(&self, folder: &str) -> usize {
        fs::read_dir(self.path(folder)).unwrap().count()
    }
}

#[test]
fn both_folders_get_the_files() {
    let root = Root::new();
    let entries = [
        (XGlobalHeader, "pax_global_header", "16 comment=4e1d\n"),
        (Directory, "top/", ""),
        (Directory, "top/empty/", ""),
        (Regular, "top/src/cart.py", "a\r\n"),
        (Regular, "top/run.sh", "true"),
        (Symlink, "top/link", "src/cart.py"),
        (Fifo, "top/pipe", ""),
        (Link, "top/hard", "top/run.sh"),
    ];
    root.unpack(&archive(&entries)).unwrap();
    for folder in ["base", "work"] {
        let path = |name| root.path(folder).join(name);
        let mode = |name| fs::metadata(path(name)).unwrap().permissions().mode() & 0o4100;
        assert_eq!(root.count(folder), 4);
        assert_eq!(fs::read_to_string(path("link")).unwrap(), "a\r\n");
        assert_eq!((mode("run.sh"), mode("src/cart.py")), (0o100, 0));
    }
    fs::write(root.path("work/run.sh"), "false").unwrap();
    assert_eq!(fs::read_to_string(root.path("base/run.sh")).unwrap(), "true");
}

#[test]
fn escaping_paths_are_refused() {
    let root = Root::new();
    let absolute = root.path("outside/a");
    for path in ["top/../outside/a", "../outside/a", absolute.to_str().unwrap()] {
        let result = root.unpack(&archive(&[(Regular, path, "a")]));
        assert!(matches!(result, Err(UnpackError::Escapes(_))), "{path}: {result:?}");
    }
    assert_eq!(root.count("outside"), 0);
}

#[test]
fn nothing_is_written_through_links() {
    for entries in [
        [(Symlink, "top/out", "../outside"), (Regular, "top/out/a", "a")],
        [(Symlink, "top/out", "../outside"), (Symlink, "top/out/a", "a")],
        [(Symlink, "top/out", "../outside"), (Directory, "top/out/a/", "")],
        [(Symlink, "top/out", "../outside/a"), (Regular, "top/out", "a")],
    ] {
        let root = Root::new();
        assert!(root.unpack(&archive(&entries)).is_err(), "{entries:?}");
        assert_eq!(root.count("outside"), 0, "{entries:?}");
    }
}

#[test]
fn truncated_archive_is_refused() {
    let whole = archive(&[(Regular, "top/a", "a"), (Regular, "top/b", "b")]);
    for length in 0..whole.len() {
        assert!(
            Root::new().unpack(&whole[..length]).is_err(),
            "{length} of {} bytes",
            whole.len()
        );
    }
}
