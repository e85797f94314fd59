//! Components that pages share. A group imports only those above it.
//!
//! | Group | Has |
//! |---|---|
//! | [`text`] | Words, numbers, times and links |
//! | [`details`] | The values of one object: badges, fields and diffs |
//! | [`charts`] | Charts |
//! | [`data`] | Loading, live updates, and notices about missing data |
//! | [`lists`] | Columns, filters and pages of a list |
//! | [`form`] | Forms and operations |
//! | [`installation`] | The state of the diagnosis, the controllers and the channels |
//! | [`fixes`] | Proposals, plans and approval requests |
//! | [`incidents`] | The parts of an incident and its post-mortem |
//! | [`frame`] | The navigation and the top bar |

pub(crate) mod charts;
pub(crate) mod data;
pub(crate) mod details;
pub(crate) mod fixes;
pub(crate) mod form;
pub(crate) mod frame;
pub(crate) mod incidents;
pub(crate) mod installation;
pub(crate) mod lists;
pub(crate) mod text;
