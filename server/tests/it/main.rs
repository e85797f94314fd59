//! Integration tests of the API and the pages, with the real router and the embedded store. They
//! are one binary, so that it is linked only once.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

mod alerts;
mod analytics;
mod approval_diff;
mod approval_writes;
mod audit;
mod authorisation;
mod bulk_writes;
mod channels;
mod clusters;
mod command_line;
mod compatibility;
mod contract;
mod database;
mod decision_forms;
mod deployment;
mod detection;
mod events;
mod fault_injection;
mod generated_docs;
mod incident_writes;
mod instance_writes;
mod kinds;
mod limits;
mod listener;
mod lists;
mod log;
mod masked;
mod middleware;
mod notifications;
mod objectives;
mod objects;
mod openapi;
mod openapi_validation;
mod pages;
mod policies;
mod postmortem_writes;
mod postmortem_writing;
mod preview;
mod races;
mod recorded_items;
mod released_commands;
mod reliability;
mod runbook_writes;
mod search;
mod sessions;
mod shutdown;
mod soak;
mod test_app;
mod unread_responses;
mod upstream_page;
