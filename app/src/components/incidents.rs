//! The parts of an incident and its post-mortem, with their operations.

pub(crate) mod fix;
pub(crate) mod follow_up;
pub(crate) mod incident_summary;
pub(crate) mod insight;
pub(crate) mod judgement;
pub(crate) mod object_actions;
pub(crate) mod object_state;
pub(crate) mod post_mortem;
pub(crate) mod related_objects;
pub(crate) mod timeline;
pub(crate) mod tracker;
