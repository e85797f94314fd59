//! The runs of a team's coding agent. Any log line can take an agent over, so nothing that comes
//! from its pod is trusted, and the pod holds no token of the forge, the model or Kubernetes.
//!
//! A [`run`] waits in its team's [`queue`], and then gets a [`job`]. The pod reaches only one port
//! of Opsdeck, with the requests of [`protocol`]. It unpacks the repository into a [`workspace`],
//! and the agent asks the model through the [`relay`]. The server turns the uploaded edits into a
//! [`patch`], which a person reads before anything is pushed.
//!
//! Only [`workspace`] does I/O, and it runs in the pod.

#![forbid(unsafe_code)]

pub mod job;
pub mod patch;
pub mod protocol;
pub mod queue;
pub mod record;
pub mod relay;
pub mod run;
pub mod settings;
pub mod task;
pub mod view;
pub mod workspace;
