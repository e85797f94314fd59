//! Replaces files so that a crash or a full disk leaves the old content or the new one.

use std::{
    fs::{self, File, Metadata},
    hash::{BuildHasher as _, RandomState},
    io::{self, ErrorKind, Write as _},
    os::unix::fs::{FileExt as _, MetadataExt as _, OpenOptionsExt as _, fchown},
    path::Path,
    time::Duration,
};

/// A younger temporary file can belong to a write of another process.
const STALE_AGE: Duration = Duration::from_secs(60);

/// The permissions of a replaced file. Only its owner can read a new one.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Access {
    /// Only the owner can read the file.
    Private,
    /// The file keeps its owner, its group and its mode. A read-only file is not replaced.
    Unchanged,
}

/// Replaces or creates a file. A symbolic link stays, and its target is replaced.
///
/// A file that no other can replace, such as a bind mount, is overwritten in place.
pub fn replace(path: &Path, content: &[u8], access: Access) -> io::Result<()> {
    let path = match fs::canonicalize(path) {
        Ok(path) => path,
        Err(error) if error.kind() == ErrorKind::NotFound => return rename_over(path, content, None),
        Err(error) => return Err(error),
    };
    let old = match access {
        Access::Private => fs::metadata(&path)?,
        Access::Unchanged => File::options().write(true).open(&path)?.metadata()?,
    };
    let kept = (access == Access::Unchanged).then_some(&old);
    let Err(error) = rename_over(&path, content, kept) else {
        return Ok(());
    };
    match error.kind() {
        // `fchown` calls an owner invalid if the user namespace does not map it.
        ErrorKind::ResourceBusy
        | ErrorKind::PermissionDenied
        | ErrorKind::ReadOnlyFilesystem
        | ErrorKind::InvalidInput => overwrite(&path, content),
        // A full disk must not keep an admin from revoking a key.
        ErrorKind::StorageFull | ErrorKind::QuotaExceeded if kept.is_some() && content.len() as u64 <= old.len() => {
            overwrite(&path, content)
        }
        _ => Err(error),
    }
}

fn rename_over(path: &Path, content: &[u8], kept: Option<&Metadata>) -> io::Result<()> {
    // A leftover must not stop the write.
    let _ = remove_stale(path);
    // The random name keeps two processes from writing to the same temporary file.
    let temporary = path.with_added_extension(format!("{:016x}.new", RandomState::new().hash_one(path)));
    let file = File::options()
        .write(true)
        .create_new(true)
        .mode(0o600)
        .open(&temporary)?;
    if let Err(error) = fill(file, content, kept).and_then(|()| fs::rename(&temporary, path)) {
        // The first error has the reason.
        let _ = fs::remove_file(&temporary);
        return Err(error);
    }
    // The file is replaced, also on a file system that cannot sync a directory.
    let _ = File::open(directory(path)).and_then(|it| it.sync_all());
    Ok(())
}

fn directory(path: &Path) -> &Path {
    let parent = path.parent().filter(|it| !it.as_os_str().is_empty());
    parent.unwrap_or(Path::new("."))
}

/// Removes the temporary files of killed writes to this path, which can hold keys.
fn remove_stale(path: &Path) -> io::Result<()> {
    let prefix = format!("{}.", path.file_name().unwrap_or_default().display());
    let is_random = |text: &str| text.len() == 16 && text.bytes().all(|it| it.is_ascii_hexdigit());
    for entry in fs::read_dir(directory(path))? {
        let entry = entry?;
        let name = entry.file_name().to_string_lossy().into_owned();
        let middle = name.strip_prefix(&prefix).and_then(|it| it.strip_suffix(".new"));
        if middle.is_some_and(is_random)
            && entry
                .metadata()?
                .modified()?
                .elapsed()
                .is_ok_and(|age| age >= STALE_AGE)
        {
            fs::remove_file(entry.path())?;
        }
    }
    Ok(())
}

fn fill(mut file: File, content: &[u8], kept: Option<&Metadata>) -> io::Result<()> {
    if let Some(old) = kept {
        let new = file.metadata()?;
        if (new.uid(), new.gid()) != (old.uid(), old.gid()) {
            fchown(&file, Some(old.uid()), Some(old.gid()))?;
        }
        file.set_permissions(old.permissions())?;
    }
    file.write_all(content)?;
    file.sync_all()
}

/// Takes the room for the content before it changes an old byte. Line breaks fill the rest of the
/// file meanwhile, so YAML and JSON stay valid, and a reader never finds the file empty.
fn overwrite(path: &Path, content: &[u8]) -> io::Result<()> {
    let old = fs::read(path)?;
    let file = File::options().write(true).open(path)?;
    let length = old.len().max(content.len());
    let mut padded = content.to_vec();
    padded.resize(length, b'\n');
    let write = || {
        file.write_all_at(&vec![b'\n'; length - old.len()], old.len() as u64)?;
        file.sync_all()?;
        file.write_all_at(&padded, 0)?;
        file.set_len(content.len() as u64)?;
        file.sync_all()
    };
    write().inspect_err(|_| {
        // The first error has the reason.
        let _ = file.set_len(old.len() as u64).and_then(|()| file.write_all_at(&old, 0));
    })
}
