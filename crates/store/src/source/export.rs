//! `opsdeck export`: writes all objects of a store as a `List` for `kubectl apply` and `import`.

use super::embedded::{Store, StoreError};
use serde_json::Value;
use serde_saphyr::{SerializerOptions, ser_options};
use std::io::{self, Write};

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

pub fn export(store: &Store, format: ExportFormat, output: impl Write) -> Result<(), ExportError> {
    let mut list = ListWriter::start(format, output)?;
    store.each(|object| list.push(object).map_err(ExportError::from))?;
    Ok(list.finish()?)
}

impl<W: Write> ListWriter<W> {
    pub(super) fn start(format: ExportFormat, mut output: W) -> io::Result<Self> {
        output.write_all(match format {
            ExportFormat::Yaml => b"apiVersion: v1\nkind: List\nitems:",
            ExportFormat::Json => b"{\"apiVersion\": \"v1\", \"kind\": \"List\", \"items\": [",
        })?;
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
        self.output.write_all(match self.format {
            ExportFormat::Yaml if self.is_empty => b" []\n",
            ExportFormat::Yaml => b"",
            ExportFormat::Json => b"\n]}\n",
        })?;
        self.output.flush()
    }

    /// Ends the output with a syntax error, because a part of a list is valid YAML.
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
