//! Plays timelines through the real controllers. See `developers/replay.md`.

mod api;
mod behavior;
mod capture;
mod cluster;
mod decisions;
mod defects;
mod deployments;
mod diffs;
mod expect;
mod fix_judge;
mod history;
mod history_judge;
mod judge;
mod logs;
mod losses;
mod metrics;
mod months;
mod nodes;
mod objects;
mod opsgenie;
mod outcome;
mod pager;
mod people;
mod player;
mod pods;
mod seeds;
mod server;
mod services;
mod tenants;
mod tests;
mod timeline;
mod truth;

use std::{env, fs, path::Path};
use timeline::Timeline;

/// Tests run in the folder of their crate.
const FOLDER: &str = "tests/replay/timelines";

/// Defines one test for each file in [`FOLDER`].
macro_rules! replays {
    ($($quick:ident,)* #[slow] $($slow:ident,)*) => {
        const NAMES: &[&str] = &[$(stringify!($quick),)* $(stringify!($slow),)*];

        $(#[test]
        fn $quick() {
            replay(stringify!($quick));
        })*

        $(#[test]
        #[ignore = "slow: a large cluster or a long timeline"]
        fn $slow() {
            replay(stringify!($slow));
        })*
    };
}

replays! {
    acknowledged_outage_rings_when_it_is_critical,
    acknowledgement_outlasts_lower_severity,
    admin_widens_acknowledgement_of_team,
    affected_team_stops_only_own_pager,
    agent_release_before_lost_routes_pages_once,
    agent_release_before_silent_services_pages_once,
    alternating_errors_page_once_each,
    apiservice_without_ready_pods_is_one_incident,
    approved_rollback_repairs,
    bad_image_proposes_rollback,
    broken_caller_fails_no_later_release,
    bursts_between_failures_get_replicas,
    cache_switchover_with_unready_clients_is_quiet,
    caller_of_replaced_server_pages_in_time,
    captured_crash_pages,
    cause_of_cronjob_outlasts_its_pod,
    certificate_of_several_hosts_pages_once,
    client_behind_failing_proxy_restarts,
    client_of_outside_host_blames_no_neighbor,
    client_password_stays_out_of_messages,
    client_with_next_fault_leaves_outage,
    client_with_other_server_stays_apart,
    client_without_address_of_full_database_restarts,
    clients_behind_ready_pooler_page_once,
    clients_in_any_notation_follow_their_host,
    clients_of_public_name_page_once,
    closed_incident_with_new_cause_does_not_recover,
    colleague_stops_shared_pager,
    commenting_victim_acknowledges_no_root,
    copied_error_draws_in_no_other_team,
    corrected_root_pages_when_it_spreads,
    crash_beside_moved_dependency_pages,
    crash_pages_within_ten_seconds,
    crashing_network_agent_explains_its_node,
    database_switchover_is_quiet,
    dead_links_fail_no_release,
    dead_node_pages,
    dead_node_without_outage_does_not_page,
    deleted_node_hands_over_its_page,
    deleted_workload_ends_as_deleted,
    dns_agent_release_crashing_neighbors_pages_once,
    drain_stranding_last_replica_pages,
    drained_spot_node_is_not_uncordoned,
    edit_of_neighbor_is_no_suspect,
    ended_traffic_after_release_is_quiet,
    error_without_address_joins_its_host,
    errors_beside_successful_callers_are_quiet,
    errors_of_one_dependency_page_once,
    errors_outlasting_moved_broker_open_incidents,
    errors_unread_since_a_move_are_quiet,
    exporter_errors_after_release_are_quiet,
    failed_disk_of_node_pages_once,
    failed_hook_blocking_release_opens_incident,
    failing_cronjob_beside_ci_opens_one_incident,
    failing_dns_upstream_pages_once,
    failing_requests_beside_crashed_neighbor_page,
    failover_without_primary_pages_once,
    first_missed_backup_opens_incident,
    flapping_only_replica_pages,
    flapping_spot_node_pages,
    flapping_with_little_downtime_is_quiet,
    foreign_log_ends_no_start,
    full_outside_database_blames_no_neighbor,
    full_outside_database_pages_once,
    healthy_rollout_is_quiet,
    highest_severity_prevents_the_page,
    host_of_same_error_is_named_at_once,
    ignored_workload_announces_no_recovery,
    ingress_controller_beside_silence_pages,
    ingress_controller_during_switchover_is_quiet,
    ingress_controller_with_lost_route_stays_apart,
    ingress_controller_without_failing_backend_pages,
    ingress_taken_over_without_pods_pages,
    java_client_with_short_name_merges,
    known_repair_ends_the_alert,
    later_release_of_callee_is_no_suspect,
    later_victim_acknowledges_no_root,
    leak_with_recreate_strategy_gets_no_restart,
    milder_alert_acknowledges_no_critical_root,
    missing_dns_zone_is_one_incident,
    mistyped_pool_is_set_back,
    moved_only_replica_never_ready_pages,
    moved_server_beside_its_client_is_quiet,
    new_application_after_four_restarts_pages,
    new_applications_missing_image_or_secret_page,
    new_error_of_ready_pods_rings,
    new_error_reopens_no_recent_incident,
    new_leader_keeps_deadline_of_loss,
    new_nodes_without_network_page_once,
    new_path_of_ingress_is_quiet,
    nodes_of_pool_failing_in_turn_page_once,
    note_reaches_chat_without_page,
    one_tenants_dns_errors_never_blame_coredns,
    only_client_of_full_database_restarts,
    only_replica_awaiting_joining_node_is_quiet,
    other_crash_rings_after_acknowledgement,
    other_crash_rings_after_early_resolution,
    other_dependency_rings_after_acknowledgement,
    other_error_is_no_relapse,
    outage_beyond_acknowledged_namespace_rings,
    outage_during_restart_pages,
    own_crash_during_outage_of_server_pages,
    owners_get_their_messages,
    plain_refusal_beside_lost_store_stays_apart,
    preempted_pool_without_successors_pages_once,
    preview_that_never_starts_does_not_page,
    probes_ending_pod_after_pod_name_maximum,
    punctual_backup_is_quiet,
    quick_restart_gets_no_move,
    ready_client_without_errors_keeps_its_page,
    ready_program_without_access_log_failing_pages,
    reclaimed_node_takes_over_no_outage,
    recovered_team_rings_beside_two_teams,
    recovery_resolves_incident_and_page,
    recreation_within_the_bound_is_quiet,
    refused_key_beside_crash_pages,
    refused_page_rings_within_a_minute,
    refusing_egress_proxy_pages_once,
    registry_denying_all_teams_pages_once,
    registry_in_the_cluster_pages_once,
    rejection_outlasts_hold,
    relapse_after_the_alert_pages,
    relapse_resumes_escalation,
    release_beside_moving_broker_does_not_fail,
    release_during_slow_move_is_quiet,
    release_during_slow_move_never_ready_fails,
    release_of_store_refusing_clients_pages_once,
    release_with_migration_gets_no_rollback,
    release_without_migration_keeps_rollback,
    removed_route_fails_release,
    renamed_deployment_behind_old_service_pages,
    replaced_node_keeps_waiting_pod_quiet,
    resolved_outage_rings_when_it_is_critical,
    resolved_outage_rings_when_it_spreads,
    restart_with_label_silence_changes_nothing,
    retries_against_hung_server_add_no_replicas,
    review_is_sent_once,
    root_keeps_acknowledgement_of_joined_incident,
    root_keeps_alert_of_deleted_incident,
    rotation_with_quick_reconnect_is_quiet,
    route_claims_no_host_that_takes_no_connection,
    route_weight_to_unready_green_pages,
    rule_for_own_namespace_gets_nodes,
    same_words_about_other_users_stay_apart,
    saved_rule_names_the_next_incident,
    served_application_ignores_slow_neighbor,
    server_below_the_exception_is_named,
    server_ending_without_error_fails_release,
    server_on_living_node_refusing_is_reported_early,
    server_silent_for_old_nodes_too_is_blamed,
    shared_causes_keep_their_stored_names,
    shutdown_of_environment_pages_nobody,
    sidecar_reaching_pods_through_drain_pages_once,
    silence_hides_no_second_outage,
    silenced_backend_hides_no_ingress_outage,
    silenced_node_pages_only_for_outage,
    silenced_registry_pages_when_worse,
    silenced_root_pages_for_other_namespace,
    single_kill_gets_no_proposal,
    slow_noisy_release_is_healthy,
    slow_start_from_zero_is_quiet,
    slow_starts_earn_no_longer_outage,
    spot_node_dead_but_never_deleted_pages,
    spot_nodes_in_turn_are_quiet,
    spot_nodes_in_turn_without_return_page,
    spot_zone_with_lost_service_pages,
    stale_file_gets_a_new_pod,
    status_in_client_text_is_quiet,
    stopped_neighbor_takes_no_other_database,
    stopped_server_of_one_other_team_stays_quiet,
    stopped_workload_has_no_successes,
    switch_to_ready_green_is_quiet,
    switch_to_unready_green_pages,
    switchover_by_selector_is_quiet,
    switchover_closing_connections_is_quiet,
    tenant_cannot_rename_shared_host,
    tenant_claims_cannot_merge_away_foreign_outage,
    tenant_closing_shared_root_delays_no_page,
    tenant_closing_shared_root_ends_no_page,
    third_of_affected_requests_pages_team,
    three_short_losses_page_once,
    timeout_beyond_agent_release_stays_apart,
    two_short_probe_failures_are_quiet,
    unacknowledged_incident_escalates,
    unacknowledged_relapse_rings_at_once,
    unfinished_switchover_by_selector_pages,
    unknown_server_lost_during_outage_stays_apart,
    unnamed_errors_join_no_acknowledged_group,
    victim_of_shared_store_is_not_restarted,
    worker_continuing_after_exception_stays,
    worker_with_dead_thread_restarts,
    working_caller_is_not_failed_by_later_release,
    worse_outage_with_new_error_rings_once,
    zone_failing_before_its_nodes_are_marked_pages_once,
    zone_takes_no_client_of_another_protocol,
    zone_with_healthy_nodes_is_not_blamed,
    zone_takes_no_client_by_its_protocol,
    #[slow]
    // Large clusters and long timelines, which take more than about three seconds each.
    acknowledged_member_rings_when_it_fails_again,
    acknowledged_outage_rings_after_next_deploy,
    acknowledgement_leaves_alert_of_ended_incident,
    affected_teams_get_one_message,
    agent_release_cutting_off_nodes_pages_once,
    alert_of_first_client_names_the_host,
    answer_to_other_fault_acknowledges_no_root,
    approval_pauses_escalation,
    bad_chart_is_one_incident,
    base_image_in_other_words_pages_once,
    base_image_without_certificates_is_one_incident,
    breaking_security_context_is_set_back,
    broken_corefile_with_fitting_errors_pages_once,
    broken_member_of_returned_node_pages,
    broken_sidecar_is_one_incident,
    bug_beside_autoscaler_maximum_stays_apart,
    caller_failing_after_release_is_unclear,
    changing_texts_of_crashes_stop_paging,
    chart_with_wrong_probe_keeps_each_rollback,
    clean_log_ends_the_stored_cause,
    client_losing_another_server_leaves_outage,
    clients_turning_unready_keep_their_host,
    clients_with_own_mistakes_stay_apart,
    clients_without_address_page_by_themselves,
    closed_channel_after_broker_restart_restarts,
    closed_partial_outage_rings_when_total,
    cluster_database_with_fifty_callers_pages_once,
    crash_beside_new_sidecar_keeps_rollback,
    crashed_worker_keeps_page_of_waiting_service,
    crashing_client_of_repaired_database_pages,
    database_behind_buggy_client_rings,
    drained_pool_without_successors_pages_once,
    enabled_authentication_is_not_switched_off,
    ended_error_proves_fix,
    exceptions_without_earlier_level_propose_rollback,
    external_database_with_fifty_callers_pages_once,
    failed_calls_show_overload,
    failed_fix_resumes_escalation,
    failed_hotfix_gets_new_proposal,
    failed_hotfix_returns_to_healthy_revision,
    failed_revert_teaches_no_value,
    failed_revision_is_skipped_after_restart,
    failed_value_is_learned_from_manual_revert,
    failed_value_names_its_earlier_incident,
    failed_write_resolves_no_stored_alert,
    failing_requests_in_logs_open_incident,
    failing_requests_in_metrics_open_incident,
    first_client_becoming_unready_pages_once,
    fitting_dependency_change_beats_nearer_change,
    fixes_outlast_merge_of_shared_incident,
    flapping_under_load_gets_replicas,
    foreign_variable_never_blames_healthy_service,
    four_flaps_page_once,
    gradually_returning_pool_pages_nobody,
    host_does_not_join_next_failure_of_its_clients,
    host_failing_unchanged_clients_is_blamed,
    host_with_healthy_users_is_not_blamed,
    host_without_recovered_client_is_superseded,
    image_without_root_certificates_keeps_rollback,
    innocent_release_before_expired_certificate_stays,
    installation_sends_one_summary,
    joined_incident_rings_without_its_root,
    joining_keeps_changes_and_fixes,
    large_cluster_reports_its_one_fault,
    last_client_keeps_no_host_incident,
    last_team_keeps_no_dns_incident,
    last_team_of_change_holds_back_no_page,
    lasting_relapse_rings_after_five_minutes,
    late_callers_and_repair_open_nothing_new,
    late_policies_ring_for_lasting_outage,
    late_rollback_under_shared_change_pages_nobody,
    late_root_merges_without_page,
    later_loss_of_pool_rings_anew,
    leak_of_only_replica_gets_rolling_restart,
    leaked_descriptors_restart_waits_in_auto,
    levels_ring_beside_open_alerts,
    missing_image_of_fifty_is_one_incident,
    missing_image_pages_until_third_workload,
    neighbor_with_large_pool_is_blamed,
    new_error_of_caller_fails_proof,
    new_error_rings_beside_slow_requests,
    new_leader_continues_shared_incident,
    new_spread_of_acknowledged_incident_pages,
    node_pool_dying_across_zones_pages_once,
    note_of_closure_is_remark,
    notice_stays_acknowledged_while_client_restarts,
    numbered_hosts_page_once,
    old_fault_delays_no_page,
    old_fault_pages_when_worse,
    other_exit_code_withdraws_more_memory,
    outage_after_rollback_keeps_good_release,
    outage_beside_new_leader_pages,
    outage_stays_open_without_prometheus,
    outage_without_metrics_names_source,
    outage_without_metrics_stays_open,
    overload_at_autoscaler_maximum_is_one_incident,
    own_change_pages_beside_ringing_alert,
    pods_older_than_rotated_secret_restart,
    pool_without_capacity_pages_once,
    probes_stopping_overloaded_pods_keep_one_cause,
    proxies_of_unready_clients_share_one_page,
    proxy_of_unready_server_pages_early,
    push_with_slow_logs_pages_once,
    ready_database_refusing_clients_pages,
    ready_sidecar_passing_nothing_pages_once,
    recovered_team_rings_beside_another_team,
    registry_down_while_pods_serve_never_pages,
    registry_down_with_lost_service_pages_once,
    registry_with_healthy_pulls_is_not_blamed,
    rejection_covers_wider_fix,
    release_of_affected_client_fails_by_itself,
    release_that_never_starts_pages,
    release_with_harmless_variable_restores_image,
    release_with_ticket_keeps_rollback,
    reopened_cause_is_told_as_unacknowledged,
    reopened_root_takes_no_other_alert,
    reopening_ends_fresh_acknowledgement,
    repair_of_database_does_not_page_again,
    repeated_release_follows_hotfix_and_restart,
    repeated_release_is_told_as_new,
    repeated_release_needs_no_journal,
    replaced_alert_outlasts_its_summary,
    replaced_server_key_is_not_restored,
    requests_without_completion_open_incident,
    restart_keeps_fifty_workloads_with_zone,
    restart_withdraws_nothing,
    returned_zone_without_room_pages,
    returning_database_pages_nobody,
    returning_fault_names_its_earlier_incident,
    returning_node_keeps_clients_of_its_pods,
    returning_node_pages_nobody,
    returning_team_rings_no_other_team,
    returning_zone_awaits_slow_scheduler,
    returning_zone_pages_nobody,
    rollback_of_database_with_slow_clients_pages_once,
    rollback_that_breaks_caller_is_undone,
    rolling_rollback_under_shared_change_pages_nobody,
    root_of_unpaged_incident_pages,
    root_owner_acknowledges_no_failing_client,
    root_showing_late_does_not_page_again,
    root_takes_no_alert_from_before_relapse,
    routine_work_in_busy_cluster_is_quiet,
    running_job_holding_locks_is_named,
    same_error_fails_proof_early,
    same_error_in_several_teams_pages_once,
    same_error_is_a_relapse,
    same_error_with_slow_logs_pages_once,
    scaling_withdraws_nothing,
    second_fault_during_storm_pages_at_once,
    selector_of_other_store_is_set_back,
    selector_without_pods_pages,
    series_ending_with_repair_pages_nobody,
    share_with_other_problem_does_not_recover,
    silenced_label_stops_automatic_fix,
    silenced_problem_pages_once_afterwards,
    silent_hosts_of_one_team_hide_no_outage,
    silent_outside_hosts_page_once,
    slow_hotfix_withdraws_proposal,
    slow_hotfix_withdraws_waiting_rollback,
    slow_start_hides_no_new_outage,
    stack_trace_outlasts_rollback,
    stopped_dns_and_its_repair_page_once,
    stopped_server_of_degraded_clients_pages,
    stopped_server_of_two_other_teams_pages_once,
    storm_pages_once_for_the_rest,
    suspect_is_the_last_deploy,
    team_acknowledges_no_notice_of_another,
    team_stops_alert_of_joined_incident,
    team_with_full_quota_is_paged,
    ten_minutes_of_flapping_page_once,
    timeout_in_wrong_unit_is_set_back,
    two_hosts_failing_together_stay_two_incidents,
    unacknowledged_relapse_with_kept_alert_rings,
    unknown_wording_follows_stopped_server,
    unnamed_database_beside_acknowledged_host_pages,
    unnamed_server_among_two_changes_is_not_guessed,
    unnamed_server_with_only_change_is_set_back,
    unreadable_log_joins_same_image,
    unrelated_crashes_beside_acknowledged_database_page,
    unrelated_releases_stay_apart,
    varying_share_of_failed_requests_pages_once,
    webhook_without_pods_then_repaired_pages_once,
    wrong_client_password_is_set_back,
    zone_with_ten_dead_nodes_pages_once,
}

#[test]
fn every_timeline_has_a_test() {
    for entry in fs::read_dir(FOLDER).unwrap() {
        let name = entry.unwrap().file_name().into_string().unwrap();
        let is_played = name.strip_suffix(".yaml").is_none_or(|name| NAMES.contains(&name));
        assert!(is_played, "add {name} to `replays!`");
    }
}

#[test]
#[ignore = "plays the timeline or capture that $OPSDECK_TIMELINE names"]
fn file() {
    let path = env::var("OPSDECK_TIMELINE").expect("OPSDECK_TIMELINE must name a file");
    let path = Path::new("../..").join(path);
    let filter = tracing_subscriber::EnvFilter::from_default_env();
    let log = tracing_subscriber::fmt().with_env_filter(filter).without_time();
    let _guard = tracing::subscriber::set_default(log.finish());
    report(&path, Timeline::read(&path).and_then(check));
}

fn replay(name: &str) {
    let path = Path::new(FOLDER).join(format!("{name}.yaml"));
    let timeline = Timeline::read(&path);
    assert!(
        timeline
            .iter()
            .all(|it| it.expected.is_some() || it.judged_pagers.is_some()),
        "{} has neither `expect` nor `invariants`",
        path.display()
    );
    report(&path, timeline.and_then(check));
}

/// Plays a timeline, and returns its story. Fails if the outcome is not the expected one.
fn check(mut timeline: Timeline) -> Result<String, String> {
    let expected = timeline.expected.take();
    let outcome = player::play(timeline)?;
    let mismatches = expected.map(|it| it.mismatches(&outcome)).transpose()?;
    match mismatches.filter(|lines| !lines.is_empty()) {
        Some(lines) => Err(format!("{}\n\n{}", lines.join("\n"), outcome.story())),
        None => Ok(outcome.story()),
    }
}

fn report(path: &Path, result: Result<String, String>) {
    match result {
        Ok(story) => println!("{}\n{story}", path.display()),
        Err(error) => panic!("{}\n{error}", path.display()),
    }
}
