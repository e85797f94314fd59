//! Reads the files that an admin writes: settings, keys and certificates.
//!
//! Editors on Windows start a file with a byte order mark, and Windows PowerShell writes UTF-16.
//! The mark is invisible, but would become a part of a key or hide the first certificate.

pub mod blanks;

use encoding_rs::Encoding;
use std::{fs, io, path::Path};

/// Reads a text file, without its byte order mark.
pub fn read_text(path: impl AsRef<Path>) -> io::Result<String> {
    decode(fs::read(path)?)
}

/// Like [`read_text`], but a file without a byte order mark need not be UTF-8. The comments in a
/// bundle of certificates can have any encoding.
pub fn read_bytes(path: impl AsRef<Path>) -> io::Result<Vec<u8>> {
    without_mark(fs::read(path)?)
}

/// Returns the text of a file that was already read, without its byte order mark.
pub fn decode(content: Vec<u8>) -> io::Result<String> {
    String::from_utf8(without_mark(content)?).map_err(|_| unknown_encoding())
}

/// Describes a YAML error by its position and the expected form. The parser's own message quotes
/// the text, which can be a credential.
pub fn yaml_error(error: &serde_saphyr::Error, expected: &str) -> String {
    match error.location() {
        Some(at) => format!("line {}, column {}: expected {expected}", at.line(), at.column()),
        None => format!("expected {expected}"),
    }
}

fn without_mark(content: Vec<u8>) -> io::Result<Vec<u8>> {
    let Some((encoding, length)) = Encoding::for_bom(&content) else {
        return Ok(content);
    };
    let text = encoding.decode_without_bom_handling_and_without_replacement(&content[length..]);
    Ok(text.ok_or_else(unknown_encoding)?.as_bytes().to_vec())
}

fn unknown_encoding() -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, "unknown encoding. Save the file as UTF-8")
}
