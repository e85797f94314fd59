//! Authentication, API keys and sessions. The role that a route requires is in the table of routes,
//! `rest/routes.rs`.

pub mod authentication;
pub mod key_reload;
pub mod keys;
pub mod session;
pub mod sign_out;
pub mod signature;
