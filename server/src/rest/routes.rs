//! The operations of the API. Each handler declares its method and path.

pub(super) mod access;
pub(super) mod acknowledgements;
pub(super) mod actions;
pub(super) mod alerts;
pub(super) mod analytics;
pub(super) mod approvals;
pub(super) mod audit;
pub(super) mod bulk;
pub(super) mod changes;
pub(super) mod clusters;
pub(super) mod code;
mod code_fixes;
mod controllers;
pub(super) mod diagnosis;
pub(super) mod doctor;
pub(super) mod drills;
pub(super) mod events;
pub(super) mod explanations;
pub(super) mod failed_values;
pub(super) mod federation;
pub(super) mod finding_verdicts;
pub(super) mod fix_options;
pub(super) mod fix_settings;
pub(super) mod fixes;
pub(super) mod fleet;
pub(super) mod health;
mod history;
pub(super) mod incidents;
pub(super) mod insights;
pub(super) mod instances;
pub(super) mod investigations;
pub(super) mod judgements;
pub(super) mod keys;
pub(super) mod log_rules;
pub(super) mod logs;
pub(super) mod members;
pub(super) mod namespaces;
pub(super) mod nodes;
pub(super) mod notifications;
pub(super) mod objects;
pub(super) mod on_call;
pub(super) mod openapi;
pub(super) mod overview;
pub(super) mod policies;
pub(super) mod postmortems;
pub(super) mod pull_requests;
pub(super) mod remediations;
pub(super) mod retention;
pub(super) mod runbooks;
pub(super) mod search;
pub(super) mod session;
pub(super) mod silences;
pub(super) mod slos;
pub(super) mod suggested_fixes;
pub(super) mod tracker;
pub(super) mod warnings;
pub(super) mod whoami;
pub(super) mod why;
pub(super) mod workloads;

use super::route::{RequiredRole, require};
use crate::state::AppState;
use openapi::ApiDoc;
use opsdeck_api::Role;
use utoipa::OpenApi as _;
use utoipa_axum::{
    router::{OpenApiRouter, UtoipaMethodRouter},
    routes,
};

/// A function, because each operation comes with a copy of all its schemas. Together, the copies
/// would take more memory than a small cluster.
type Operation = fn() -> UtoipaMethodRouter<AppState>;

const VIEWER: RequiredRole = RequiredRole::Role(Role::Viewer);
const CLUSTER_VIEWER: RequiredRole = RequiredRole::ClusterWide(Role::Viewer);
const COMMENTER: RequiredRole = RequiredRole::Role(Role::Commenter);
const AGENT: RequiredRole = RequiredRole::Role(Role::Agent);
const OPERATOR: RequiredRole = RequiredRole::Role(Role::Operator);
const ADMIN: RequiredRole = RequiredRole::Role(Role::Admin);
const CLUSTER_ADMIN: RequiredRole = RequiredRole::ClusterWide(Role::Admin);

/// Returns every operation with the role that it requires.
pub(super) fn routes() -> OpenApiRouter<AppState> {
    let operations: &[(RequiredRole, Operation)] = &[
        (VIEWER, || routes!(incidents::list_incidents)),
        (VIEWER, || routes!(incidents::get_incident)),
        (VIEWER, || routes!(incidents::get_incident_timeline)),
        (VIEWER, || routes!(incidents::get_incident_history)),
        (VIEWER, || routes!(history::list_incident_events)),
        (VIEWER, || routes!(history::list_fix_events)),
        (VIEWER, || routes!(incidents::get_incident_notifications)),
        (VIEWER, || routes!(why::get_incident_why)),
        (VIEWER, || routes!(diagnosis::get_incident_diagnosis)),
        (VIEWER, || routes!(members::list_members)),
        (VIEWER, || routes!(logs::get_incident_logs)),
        (AGENT, || routes!(code::get_incident_code)),
        (VIEWER, || routes!(incidents::list_incident_remediations)),
        (OPERATOR, || routes!(acknowledgements::acknowledge_incident)),
        (OPERATOR, || routes!(acknowledgements::unacknowledge_incident)),
        (OPERATOR, || routes!(incidents::snooze_incident)),
        (OPERATOR, || routes!(incidents::unsnooze_incident)),
        (OPERATOR, || routes!(incidents::resolve_incident)),
        (OPERATOR, || routes!(incidents::reopen_incident)),
        (OPERATOR, || routes!(incidents::assign_incident)),
        (COMMENTER, || routes!(incidents::comment_on_incident)),
        (OPERATOR, || routes!(judgements::dismiss_incident)),
        (OPERATOR, || routes!(judgements::correct_incident)),
        (OPERATOR, || routes!(judgements::declare_incident)),
        (OPERATOR, || routes!(tracker::get_incident_draft)),
        (OPERATOR, || routes!(tracker::open_incident_issue)),
        (OPERATOR, || routes!(tracker::pull_requests::link_incident_pull_request)),
        (VIEWER, || routes!(code_fixes::list_code_fixes)),
        (OPERATOR, || routes!(code_fixes::start::start_code_fix)),
        (OPERATOR, || routes!(code_fixes::stop_code_fix)),
        (OPERATOR, || routes!(code_fixes::publish_code_fix)),
        (OPERATOR, || routes!(code_fixes::discard_code_fix)),
        (VIEWER, || routes!(log_rules::get_incident_patterns)),
        (OPERATOR, || routes!(log_rules::name_incident_cause)),
        (VIEWER, || routes!(log_rules::list_log_rules)),
        (OPERATOR, || routes!(log_rules::delete_log_rule)),
        (VIEWER, || routes!(silences::list_silences)),
        (VIEWER, || routes!(silences::get_silence_matches)),
        (OPERATOR, || routes!(silences::create_silence)),
        (OPERATOR, || routes!(silences::end_silence)),
        (OPERATOR, || routes!(silences::extend_silence)),
        (OPERATOR, || routes!(bulk::update_incidents)),
        (VIEWER, || routes!(explanations::list_explanations)),
        (OPERATOR, || routes!(explanations::request_explanation)),
        (VIEWER, || routes!(explanations::get_model)),
        (VIEWER, || routes!(investigations::list_investigations)),
        (OPERATOR, || routes!(investigations::start_investigation)),
        (OPERATOR, || routes!(investigations::stop_investigation)),
        (OPERATOR, || routes!(finding_verdicts::judge_finding)),
        (VIEWER, || routes!(objects::get_incident_objects)),
        (VIEWER, || routes!(objects::list_objects)),
        (VIEWER, || routes!(changes::list_changes)),
        (VIEWER, || routes!(failed_values::list_failed_values)),
        (VIEWER, || routes!(overview::get_overview)),
        (VIEWER, || routes!(workloads::list_workloads)),
        (VIEWER, || routes!(workloads::get_workload)),
        (VIEWER, || routes!(why::get_workload_why)),
        (AGENT, || routes!(workloads::logs::get_workload_logs)),
        (VIEWER, || routes!(workloads::objects::list_workload_events)),
        (VIEWER, || routes!(workloads::objects::list_workload_revisions)),
        (VIEWER, || routes!(workloads::objects::get_workload_manifest)),
        (AGENT, || routes!(workloads::source::get_workload_source)),
        (AGENT, || routes!(workloads::source::list_workload_commits)),
        (AGENT, || routes!(workloads::fixes::propose_workload_fix)),
        (CLUSTER_VIEWER, || routes!(nodes::get_node)),
        (VIEWER, || routes!(drills::list_drills)),
        (VIEWER, || routes!(slos::list_slos)),
        (VIEWER, || routes!(slos::get_slo)),
        (VIEWER, || routes!(slos::get_slo_budget)),
        (VIEWER, || routes!(actions::list_actions)),
        (VIEWER, || routes!(runbooks::list_runbooks)),
        (OPERATOR, || routes!(runbooks::create_runbook)),
        (VIEWER, || routes!(runbooks::get_runbook)),
        (OPERATOR, || routes!(runbooks::update_runbook)),
        (ADMIN, || routes!(runbooks::delete_runbook)),
        (VIEWER, || routes!(approvals::list_approvals)),
        (VIEWER, || routes!(approvals::get_approval)),
        (VIEWER, || routes!(approvals::get_approval_diff)),
        (OPERATOR, || routes!(approvals::approve_approval)),
        (OPERATOR, || routes!(approvals::reject_approval)),
        (OPERATOR, || routes!(bulk::approve_several)),
        (VIEWER, || routes!(instances::list_instances)),
        (VIEWER, || routes!(instances::get_instance)),
        (OPERATOR, || routes!(instances::reprobe_instance)),
        (VIEWER, || routes!(insights::list_insights)),
        (VIEWER, || routes!(insights::get_insight)),
        (VIEWER, || routes!(remediations::list_remediations)),
        (VIEWER, || routes!(remediations::get_remediation)),
        (VIEWER, || routes!(fixes::list_fixes)),
        (OPERATOR, || routes!(fix_options::get_fix_options)),
        (AGENT, || routes!(fixes::propose_fix)),
        (OPERATOR, || routes!(suggested_fixes::propose_suggested_fix)),
        (VIEWER, || routes!(fixes::get_fix)),
        (OPERATOR, || routes!(fixes::undo_fix)),
        (OPERATOR, || routes!(runbooks::save_fix_as_runbook)),
        (OPERATOR, || routes!(pull_requests::open_pull_request)),
        (VIEWER, || routes!(pull_requests::get_patch)),
        (VIEWER, || routes!(fix_settings::get_fix_settings)),
        (OPERATOR, || routes!(fix_settings::freeze_fixes)),
        (OPERATOR, || routes!(fix_settings::unfreeze_fixes)),
        (VIEWER, || routes!(postmortems::list_postmortems)),
        (VIEWER, || routes!(postmortems::get_postmortem)),
        (VIEWER, || routes!(postmortems::get_postmortem_markdown)),
        (OPERATOR, || routes!(postmortems::review_postmortem)),
        (OPERATOR, || routes!(postmortems::close_postmortem)),
        (OPERATOR, || routes!(postmortems::rate_postmortem)),
        (OPERATOR, || routes!(postmortems::edit_postmortem)),
        (OPERATOR, || routes!(postmortems::add_follow_up)),
        (OPERATOR, || routes!(postmortems::update_follow_up)),
        (OPERATOR, || routes!(tracker::get_follow_up_draft)),
        (OPERATOR, || routes!(tracker::open_follow_up_issue)),
        (OPERATOR, || {
            routes!(tracker::pull_requests::link_follow_up_pull_request)
        }),
        (OPERATOR, || routes!(code_fixes::start::start_follow_up_code_fix)),
        (OPERATOR, || routes!(postmortems::acknowledge_human_action)),
        (VIEWER, || routes!(analytics::get_summary)),
        (VIEWER, || routes!(analytics::get_mttd)),
        (VIEWER, || routes!(analytics::get_mttr)),
        (VIEWER, || routes!(analytics::get_trends)),
        (VIEWER, || routes!(analytics::get_top_resources)),
        (VIEWER, || routes!(analytics::get_remediation_stats)),
        (VIEWER, || routes!(analytics::get_runbook_stats)),
        (VIEWER, || routes!(analytics::get_compliance)),
        (VIEWER, || routes!(analytics::get_capacity)),
        (VIEWER, || routes!(analytics::get_cost)),
        (VIEWER, || routes!(analytics::get_week)),
        (VIEWER, || routes!(analytics::get_review)),
        (VIEWER, || routes!(analytics::get_fix_stats)),
        (VIEWER, || routes!(on_call::list_on_call)),
        (VIEWER, || routes!(clusters::list_clusters)),
        (VIEWER, || routes!(clusters::get_global_status)),
        (VIEWER, || routes!(clusters::get_cluster)),
        (VIEWER, || routes!(controllers::get_controllers)),
        (VIEWER, || routes!(retention::get_retention)),
        (VIEWER, || routes!(warnings::list_warnings)),
        (VIEWER, || routes!(diagnosis::get_diagnosis)),
        (VIEWER, || routes!(federation::get_federation)),
        (VIEWER, || routes!(federation::get_federation_status)),
        (VIEWER, || routes!(federation::list_federation_clusters)),
        (VIEWER, || routes!(federation::list_correlations)),
        (CLUSTER_VIEWER, || routes!(fleet::get_fleet)),
        (CLUSTER_VIEWER, || routes!(fleet::list_fleet_incidents)),
        (VIEWER, || routes!(policies::list_policies)),
        (VIEWER, || routes!(policies::get_policy)),
        (VIEWER, || routes!(notifications::list_channels)),
        (ADMIN, || routes!(notifications::test_channel)),
        (ADMIN, || routes!(notifications::enable_policy)),
        (ADMIN, || routes!(notifications::disable_policy)),
        (VIEWER, || routes!(audit::list_audit_events)),
        (VIEWER, || routes!(audit::export_audit_events)),
        (VIEWER, || routes!(audit::get_audit_event)),
        (VIEWER, || routes!(namespaces::list_namespaces)),
        (VIEWER, || routes!(search::search)),
        (VIEWER, || routes!(events::watch_events)),
        (CLUSTER_ADMIN, || routes!(access::get_access)),
        (CLUSTER_ADMIN, || routes!(doctor::check_installation)),
        (ADMIN, || routes!(keys::list_keys)),
        (ADMIN, || routes!(keys::create_key)),
        (ADMIN, || routes!(keys::revoke_key)),
        (RequiredRole::AlertSender, || routes!(alerts::receive_alerts)),
        (RequiredRole::AnyKey, || routes!(whoami::get_whoami)),
        (RequiredRole::AnyKey, || routes!(session::create_session)),
        (RequiredRole::Public, || routes!(session::delete_session)),
        (RequiredRole::Public, || routes!(openapi::get_openapi)),
    ];
    operations.iter().fold(
        OpenApiRouter::with_openapi(ApiDoc::openapi()),
        |router, (role, operation)| router.routes(require(*role, operation())),
    )
}
