//! The objects, conditions and production checklist of an Instance, as pure functions.
