//! Limits the files of one search together, because the search keeps all of them parsed.

use crate::Error;
use opsdeck_api::phrase;
use opsdeck_resources::limits::Size;

const MAX_SIZE: Size = Size {
    values: 500_000,
    bytes: 32 << 20,
};

/// The room that is left for further files.
#[derive(Debug)]
pub(crate) struct Room(Size);

impl Room {
    pub(crate) fn new() -> Self {
        Self(MAX_SIZE)
    }

    pub(crate) fn spend(&mut self, file: Size) -> Result<(), Error> {
        self.0.spend(file).map_err(|_| {
            let (mebibytes, values) = (MAX_SIZE.bytes >> 20, MAX_SIZE.values);
            Error::Refused(phrase!(
                "Opsdeck would have to read more than {mebibytes} MiB or {values} values from the repository. Edit \
                 the files by hand."
            ))
        })
    }
}
