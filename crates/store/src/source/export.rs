//! `opsdeck export`: writes all objects of a store as a `List` for `kubectl apply` and `import`.

use super::embedded::{Store, StoreError};
use serde_json::Value;
use serde_saphyr::{SerializerOptions, ser_options};
use std::io::{self, Write};

/// The comments around a YAML export, because the first part of a list is valid YAML too.
const FIRST_LINE: &str = "# Start of an export of Opsdeck.";
pub(super) const LAST_LINE: &str = "# End of the export.";

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum ExportFormat {
    Yaml,
    Json,
}

#[derive(Debug, thiserror::Error)]
pub enum ExportError {
    #[error("cannot write the output: {0}")]
    Output(#[from] io::Error),
    #[error(transparent)]
    Store(#[from] StoreError),
}

/// Writes objects one by one, which keeps memory use independent of their number.
pub(super) struct ListWriter<W> {
    format: ExportFormat,
    output: W,
    is_empty: bool,
}

/// `documents` are the results of [`crate::silences::export`] and [`crate::log_rules::export`].
pub fn export(
    store: &Store,
    documents: impl IntoIterator<Item = Value>,
    format: ExportFormat,
    output: impl Write,
) -> Result<(), ExportError> {
    let mut list = ListWriter::start(format, output)?;
    store.each(|object| list.push(object).map_err(ExportError::from))?;
    documents.into_iter().try_for_each(|item| list.push(item))?;
    Ok(list.finish()?)
}

/// Returns whether `input` has the first line of an export without the last one.
pub(super) fn is_truncated(input: &[u8]) -> bool {
    let lines = || input.split(|byte| *byte == b'\n').map(<[u8]>::trim_ascii_end);
    let count = |comment: &str| lines().filter(|line| *line == comment.as_bytes()).count();
    count(FIRST_LINE) > count(LAST_LINE)
}

impl<W: Write> ListWriter<W> {
    pub(super) fn start(format: ExportFormat, mut output: W) -> io::Result<Self> {
        match format {
            ExportFormat::Yaml => write!(output, "{FIRST_LINE}\napiVersion: v1\nkind: List\nitems:")?,
            ExportFormat::Json => output.write_all(br#"{"apiVersion": "v1", "kind": "List", "items": ["#)?,
        }
        Ok(Self {
            format,
            output,
            is_empty: true,
        })
    }

    pub(super) fn push(&mut self, mut object: Value) -> io::Result<()> {
        if let Some(metadata) = object.get_mut("metadata").and_then(Value::as_object_mut) {
            // An API server rejects new objects that have a resourceVersion.
            metadata.remove("resourceVersion");
        }
        self.output.write_all(match self.format {
            _ if self.is_empty => b"\n",
            ExportFormat::Yaml => b"",
            ExportFormat::Json => b",\n",
        })?;
        self.is_empty = false;
        match self.format {
            ExportFormat::Yaml => {
                let text = serde_saphyr::to_string_with_options(&[object], yaml_options()).map_err(io::Error::other)?;
                self.output.write_all(text.as_bytes())
            }
            ExportFormat::Json => Ok(serde_json::to_writer(&mut self.output, &object)?),
        }
    }

    pub(super) fn finish(mut self) -> io::Result<()> {
        match self.format {
            ExportFormat::Yaml if self.is_empty => writeln!(self.output, " []\n{LAST_LINE}")?,
            ExportFormat::Yaml => writeln!(self.output, "{LAST_LINE}")?,
            ExportFormat::Json => self.output.write_all(b"\n]}\n")?,
        }
        self.output.flush()
    }

    /// Ends the output with a syntax error, so that other tools refuse it too.
    pub(super) fn abort(mut self) {
        // The caller reports the error that has ended the export.
        let _ = self
            .output
            .write_all(b"\n] The export has failed, so this file is incomplete.\n");
        let _ = self.output.flush();
    }
}

/// Disables line folding, so that long texts stay searchable.
fn yaml_options() -> SerializerOptions {
    ser_options! { folded_wrap_chars: usize::MAX }
}
