//! The parts of HTTP that the REST API and the pages share: listeners, routing and limits.

pub mod client_ip;
pub mod cors;
pub mod event_relay;
pub mod headers;
pub mod listen;
pub mod load_limits;
pub mod metrics_key;
pub mod origin;
pub mod payload;
pub mod rate_limits;
pub mod router;
pub(crate) mod shares;
