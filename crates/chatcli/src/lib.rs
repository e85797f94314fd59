//! The gRPC client of a ChatCLI server: `chatcli.v1.ChatCLIService` over TLS 1.3. Every call has a
//! deadline, and a limit on the size of its messages.

mod connection;
mod error;
pub mod messages;
mod target;
mod tls;

pub use connection::{AlertStream, Connection, agentic_step, analyze_issue, probe};
pub use error::Error;
pub use messages::ServerInfo;
pub use target::{Bearer, Identity, Target};
