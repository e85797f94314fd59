//! Tests that need etcd, kube-apiserver or helm. They are ignored by default, so that a test
//! without its program never counts as passed. `make test-cluster` runs them.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

mod actions;
mod alerting;
mod alerts;
mod all_kinds;
mod api_server_outage;
mod api_writes;
mod approvals;
mod audit_journal;
mod backup;
mod bad_commits;
mod busy;
mod changes;
mod channels;
mod chart;
mod chatcli;
mod chatcli_stand_in;
mod code_fixes;
mod concurrent_replicas;
mod conformance;
mod connection;
mod deployment;
mod detection;
mod escalations;
mod fixes;
mod fleet;
mod gitea;
mod helm;
mod in_pod;
mod instances;
mod interactive;
mod keys;
mod kubelet_logs;
mod leadership;
mod leaks;
mod llama;
mod lost_state;
mod manifests;
mod measure;
mod memory;
mod namespaces;
mod network_faults;
mod pull_requests;
mod rbac;
mod recommended;
mod records;
mod retention;
mod routes;
mod senders;
mod server;
mod shared;
mod signals;
mod source_code;
mod tenants;
mod watches;
mod workload_logs;
mod write_outage;
mod writes;

use opsdeck_testkit::{catalog, objects, proxy, testbed};

const OPSDECK: &str = env!("CARGO_BIN_EXE_opsdeck-under-test");
