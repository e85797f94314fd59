//! Alerts in and notifications out, with real Prometheus, Alertmanager and Mailpit. The stage
//! `alerting` of `make test-all` runs these tests.

mod alert_storm;
mod delivery;
mod email;
mod gateway;
mod mailpit;
mod messages;
mod objectives;
mod pipeline;
mod prometheus;
mod service;
mod signals;
mod signature;
mod silences;
