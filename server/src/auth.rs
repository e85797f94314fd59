//! Authentication: API keys, single sign-on and sessions. The role that a route requires is in the
//! table of routes, `rest/routes.rs`.

pub mod attempts;
pub mod authentication;
mod caller;
pub mod cipher;
pub mod error;
pub mod groups;
pub mod key_changes;
pub mod key_reload;
pub mod key_store;
pub mod keys;
pub mod namespaces;
mod person_session;
mod readers;
pub mod session;
pub mod sign_out;
pub mod signature;
pub mod single_sign_on;
pub mod slack_users;
pub mod terminal;
mod token_cache;
