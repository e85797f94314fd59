//! Unpacks the archive of a repository. Anybody who can push chooses its paths and links.

use flate2::read::GzDecoder;
use std::{
    fs::{self, OpenOptions},
    io::{self, Read},
    os::unix::fs::{OpenOptionsExt as _, symlink},
    path::{Component, Path, PathBuf},
};
use tar::{Archive, EntryType};

const MAX_UNPACKED_BYTES: u64 = 1 << 30;
const MAX_ENTRIES: usize = 200_000;

#[derive(Debug, thiserror::Error)]
pub enum UnpackError {
    #[error("the repository has more than {MAX_ENTRIES} files, or more than {} GiB", MAX_UNPACKED_BYTES >> 30)]
    TooLarge,
    #[error("the archive has the path {0:?}, which leaves its folder")]
    Escapes(PathBuf),
    #[error("the archive cannot be unpacked: {0}")]
    Io(#[from] io::Error),
}

/// Writes the files below the archive's top folder into both empty folders.
pub fn unpack(archive: impl Read, [first, second]: [&Path; 2]) -> Result<(), UnpackError> {
    let mut limited = GzDecoder::new(archive).take(MAX_UNPACKED_BYTES);
    let result = unpack_entries(&mut limited, first, second);
    if limited.limit() == 0 {
        return Err(UnpackError::TooLarge);
    }
    result?;
    // The checksum at the end tells whether the archive is whole.
    io::copy(&mut limited, &mut io::sink())?;
    Ok(())
}

fn unpack_entries(tar: impl Read, first: &Path, second: &Path) -> Result<(), UnpackError> {
    let (mut archive, mut links) = (Archive::new(tar), Vec::new());
    for (index, entry) in archive.entries()?.enumerate() {
        if index >= MAX_ENTRIES {
            return Err(UnpackError::TooLarge);
        }
        let mut entry = entry?;
        let (kind, full_path) = (entry.header().entry_type(), entry.path()?.into_owned());
        if !full_path.components().all(|part| matches!(part, Component::Normal(_))) {
            return Err(UnpackError::Escapes(full_path));
        }
        let path: PathBuf = full_path.components().skip(1).collect();
        let Some(parent) = path.parent() else { continue };
        for root in [first, second] {
            fs::create_dir_all(root.join(if kind == EntryType::Directory { &path } else { parent }))?;
        }
        match kind {
            EntryType::Regular => {
                let is_executable = entry.header().mode()? & 0o100 != 0;
                let mut options = OpenOptions::new();
                options.write(true).create_new(true);
                options.mode(if is_executable { 0o755 } else { 0o644 });
                io::copy(&mut entry, &mut options.open(first.join(&path))?)?;
                fs::copy(first.join(&path), second.join(&path))?;
            }
            EntryType::Symlink => links.extend(entry.link_name()?.map(|target| (path, target.into_owned()))),
            _ => {}
        }
    }
    // Links come last, so that nothing is written through one.
    for (path, target) in links {
        symlink(&target, first.join(&path))?;
        symlink(&target, second.join(&path))?;
    }
    Ok(())
}
