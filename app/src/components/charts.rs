//! Charts of figures over time.

pub(crate) mod bars;
pub(crate) mod chart;
pub(crate) mod incident_chart;
pub(crate) mod state_history;
