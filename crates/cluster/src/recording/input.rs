//! Opens a recording, detects its format by content, and passes its files to the reader.

use super::{MAX_SIZE, Recording, RecordingError, compression::Compression, layout, reader::Reader, signals};
use std::{
    fs::{self, File},
    io::{self, BufRead as _, BufReader, Cursor, Read, Seek, SeekFrom},
    path::{Path, PathBuf},
};
use zip::{SUPPORTED_COMPRESSION_METHODS, ZipArchive, read::read_zipfile_from_stream};

const ZIP_MAGIC: &[u8] = b"PK\x03\x04";
const TAR_MAGIC: &[u8] = b"ustar";
const TAR_MAGIC_OFFSET: usize = 257;
const TAR_HEADER_SIZE: u64 = 512;

/// The opened file or folder of a recording.
#[expect(missing_debug_implementations, reason = "contains a reader")]
pub struct Input {
    /// The path for messages.
    path: PathBuf,
    format: Format,
}

enum Format {
    Folder,
    Tar(Box<dyn Read>),
    Zip(Box<dyn Seekable>),
    Text(Box<dyn Read>),
}

trait Seekable: Read + Seek {}

impl<T: Read + Seek> Seekable for T {}

/// The content of a file that is to be imported.
#[derive(Debug)]
pub enum Content {
    Recording(Box<Recording>),
    /// Text with custom resources of the ChatCLI operator, or without objects of a cluster.
    Manifest(Vec<u8>),
}

impl Input {
    /// Opens a file, a folder, or standard input if the path is `-`.
    pub fn open(path: &Path) -> Result<Self, RecordingError> {
        let is_stdin = path.as_os_str() == "-";
        let path = if is_stdin { Path::new("standard input") } else { path };
        let open = || File::open(path).map_err(|error| RecordingError::Io(path.to_owned(), error));
        let format = if is_stdin {
            detect_stream(Box::new(io::stdin()))
        } else if path.is_dir() {
            Ok(Format::Folder)
        } else if path.is_file() {
            detect(Box::new(BufReader::new(open()?)))
        } else {
            detect_stream(Box::new(open()?))
        };
        let format = format.map_err(|error| refusal(path, &error))?;
        let path = path.to_owned();
        Ok(Self { path, format })
    }

    /// Opens a recording that is in memory. Messages call it `name`.
    pub fn from_text(name: &str, text: String) -> Self {
        Self {
            path: name.into(),
            format: Format::Text(Box::new(Cursor::new(text))),
        }
    }

    /// Reads the recording. Error messages contain the path.
    pub fn read(self) -> Result<Recording, RecordingError> {
        let mut reader = Reader::default();
        self.add_to(&mut reader)?;
        reader.finish()
    }

    pub(super) fn add_to(self, reader: &mut Reader) -> Result<(), RecordingError> {
        let Self { path, format } = self;
        reader.root.clone_from(&path);
        let result = match format {
            Format::Folder => add_folder(reader, &path),
            Format::Tar(archive) => add_tar(reader, &path, archive),
            Format::Zip(archive) => add_zip(reader, &path, archive),
            Format::Text(text) => add_text(reader, text),
        };
        match result {
            Err(error) if is_too_large(&error) => return Err(RecordingError::TooLarge(path)),
            Err(error) => reader.skip_rest(&path, &error),
            Ok(()) => {}
        }
        Ok(())
    }

    /// Reads a recording, or returns the text if it is a manifest.
    pub fn read_content(self) -> Result<Content, RecordingError> {
        let Format::Text(text) = self.format else {
            return Ok(Content::Recording(Box::new(self.read()?)));
        };
        let manifest = read_all(text).map_err(|error| refusal(&self.path, &error))?;
        let mut reader = Reader::new(&self.path);
        reader.add_text(&mut manifest.as_slice());
        if !reader.is_recording() {
            return Ok(Content::Manifest(manifest));
        }
        Ok(Content::Recording(Box::new(reader.finish()?)))
    }
}

fn refusal(path: &Path, error: &io::Error) -> RecordingError {
    if is_too_large(error) {
        RecordingError::TooLarge(path.to_owned())
    } else if error.kind() == io::ErrorKind::UnexpectedEof {
        RecordingError::Damaged(path.to_owned(), "it is incomplete".to_owned())
    } else {
        RecordingError::Damaged(path.to_owned(), error.to_string())
    }
}

/// Fails if the size exceeds the limit. Sizes are checked before parsing, which takes much longer.
pub(super) fn check_size(size: u64) -> io::Result<()> {
    if size > MAX_SIZE {
        return Err(io::ErrorKind::FileTooLarge.into());
    }
    Ok(())
}

fn is_too_large(error: &io::Error) -> bool {
    error.kind() == io::ErrorKind::FileTooLarge
}

fn read_all(input: impl Read) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    input.take(MAX_SIZE + 1).read_to_end(&mut bytes)?;
    check_size(bytes.len() as u64)?;
    Ok(bytes)
}

fn read_start(input: impl Read) -> io::Result<Vec<u8>> {
    read_all(input.take(TAR_HEADER_SIZE))
}

fn is_tar(start: &[u8]) -> bool {
    let magic = start.get(TAR_MAGIC_OFFSET..).unwrap_or_default();
    // The name of the first file is padded with zeros. Text can have "ustar" anywhere.
    magic.starts_with(TAR_MAGIC) && start.contains(&0)
}

fn detect(mut file: Box<dyn Seekable>) -> io::Result<Format> {
    let start = read_start(&mut file)?;
    let size = file.seek(SeekFrom::End(0))?;
    file.rewind()?;
    if start.starts_with(ZIP_MAGIC) {
        return Ok(Format::Zip(file));
    }
    if is_tar(&start) {
        return Ok(Format::Tar(Box::new(file)));
    }
    let Some(compression) = Compression::detect(&start) else {
        check_size(size)?;
        return Ok(Format::Text(Box::new(file)));
    };
    let mut unpacked = compression.decode(&mut file).take(MAX_SIZE + 1);
    let is_archive = is_tar(&read_start(&mut unpacked)?);
    if !is_archive {
        // The size of compressed text is not stored. Damage is reported when the text is read.
        let _ = io::copy(&mut unpacked, &mut io::sink());
        check_size(MAX_SIZE + 1 - unpacked.limit())?;
    }
    drop(unpacked);
    file.rewind()?;
    let format = if is_archive { Format::Tar } else { Format::Text };
    Ok(format(compression.decode(file)))
}

/// Detects the format of a pipe. Compressed input is kept in memory, because it is read twice.
fn detect_stream(mut input: Box<dyn Read>) -> io::Result<Format> {
    let start = read_start(&mut input)?;
    let input = Cursor::new(start.clone()).chain(input);
    if start.starts_with(ZIP_MAGIC) || Compression::detect(&start).is_some() {
        return detect(Box::new(Cursor::new(read_all(input)?)));
    }
    let format = if is_tar(&start) { Format::Tar } else { Format::Text };
    Ok(format(Box::new(input)))
}

fn add_text(reader: &mut Reader, text: impl Read) -> io::Result<()> {
    let mut text = BufReader::new(text.take(MAX_SIZE + 1));
    let start = text.fill_buf()?;
    let is_empty_table = start.trim_ascii().is_empty() && reader.root.extension().is_some_and(|it| it == "csv");
    if is_empty_table || signals::delimiter(start).is_some() {
        let path = reader.root.clone();
        reader.add_signals(&path, &mut text)?;
    } else {
        reader.add_text(&mut text);
    }
    check_size(MAX_SIZE + 1 - text.get_ref().limit())
}

fn add_folder(reader: &mut Reader, folder: &Path) -> io::Result<()> {
    let mut entries = fs::read_dir(folder)?.collect::<io::Result<Vec<_>>>()?;
    // The first copy of an object counts.
    entries.sort_by_key(fs::DirEntry::file_name);
    for entry in entries {
        let path = entry.path();
        // Links to folders can form a cycle.
        let result = if entry.file_type()?.is_dir() {
            add_folder(reader, &path)
        } else if layout::is_candidate(&path) && path.is_file() {
            add_local_file(reader, &path)
        } else {
            Ok(())
        };
        skip_unreadable(reader, &path, result)?;
    }
    Ok(())
}

fn add_local_file(reader: &mut Reader, path: &Path) -> io::Result<()> {
    let mut file = File::open(path)?;
    let size = file.metadata()?.len();
    let start = file.seek(SeekFrom::Start(layout::ignored_bytes(path, size)))?;
    reader.add_file(path, size - start, &mut file)
}

/// Turns the error of one file into a warning, unless the recording is too large.
fn skip_unreadable(reader: &mut Reader, path: &Path, result: io::Result<()>) -> io::Result<()> {
    match result {
        Err(error) if !is_too_large(&error) => {
            reader.skip_file(path, &error);
            Ok(())
        }
        result => result,
    }
}

fn add_tar(reader: &mut Reader, path: &Path, input: Box<dyn Read>) -> io::Result<()> {
    let mut archive = tar::Archive::new(input);
    // Zeros end an archive, but another one can follow.
    archive.set_ignore_zeros(true);
    for entry in archive.entries()? {
        let mut entry = entry?;
        let path = entry_path(path, &String::from_utf8_lossy(&entry.path_bytes()));
        if entry.header().entry_type().is_file() && layout::is_candidate(&path) {
            add_entry(reader, &path, entry.size(), &mut entry)?;
        }
    }
    Ok(())
}

fn add_zip(reader: &mut Reader, path: &Path, mut input: Box<dyn Seekable>) -> io::Result<()> {
    let mut archive = match ZipArchive::new(&mut input) {
        Ok(archive) => archive,
        Err(_) => return add_zip_without_directory(reader, path, input),
    };
    let mut files = Vec::new();
    let mut total = 0_u64;
    for index in 0..archive.len() {
        let Ok(entry) = archive.by_index_raw(index) else {
            reader.warn(
                path,
                &format!("skipped file {} of the archive: its header is invalid", index + 1),
            );
            continue;
        };
        let path = entry_path(path, &String::from_utf8_lossy(entry.name_raw()));
        if !entry.is_file() || !layout::is_candidate(&path) {
            continue;
        }
        if !SUPPORTED_COMPRESSION_METHODS.contains(&entry.compression()) {
            reader.skip_file(&path, &io::Error::other("only Deflate is supported in a zip archive"));
            continue;
        }
        if layout::is_relevant(&path) {
            total = total.saturating_add(entry.size() - layout::ignored_bytes(&path, entry.size()));
        }
        files.push((index, path));
    }
    check_size(total)?;
    for (index, path) in files {
        let entry = archive.by_index(index).map_err(io::Error::from);
        let result = entry.and_then(|mut entry| add_entry(reader, &path, entry.size(), &mut entry));
        skip_unreadable(reader, &path, result)?;
    }
    Ok(())
}

/// Reads the files of a truncated archive in their order. The directory is at the end.
fn add_zip_without_directory(reader: &mut Reader, path: &Path, mut input: Box<dyn Seekable>) -> io::Result<()> {
    input.rewind()?;
    while let Ok(Some(mut entry)) = read_zipfile_from_stream(&mut input) {
        let path = entry_path(path, &String::from_utf8_lossy(entry.name_raw()));
        if entry.is_file() && layout::is_candidate(&path) {
            let result = add_entry(reader, &path, entry.size(), &mut entry);
            skip_unreadable(reader, &path, result)?;
        }
    }
    Err(io::Error::other("the end of the zip archive is missing or invalid"))
}

fn entry_path(archive: &Path, name: &str) -> PathBuf {
    // PowerShell separates folders by backslashes. An absolute name would replace the archive's.
    archive.join(name.replace('\\', "/").trim_start_matches('/'))
}

fn add_entry(reader: &mut Reader, path: &Path, size: u64, entry: &mut dyn Read) -> io::Result<()> {
    let ignored = layout::ignored_bytes(path, size);
    io::copy(&mut (&mut *entry).take(ignored), &mut io::sink())?;
    reader.add_file(path, size - ignored, entry)?;
    // The checksum of a file in a zip archive is compared at its end.
    io::copy(&mut entry.take(1), &mut io::sink()).map(drop)
}
