# The limits that users can hit. The placeholders are those of thresholds.yaml, with whole paths.
pages:
  docs/reference/limits.md:
    requests: |
      | What | Limit |
      |---|---|
      | Items on a page of a list | {server/src/rest/params.rs::MAX_PAGE_SIZE} |
      | Headers of a request | {server/src/http/listen.rs::MAX_HEADER_BYTES} |
      | Body of a request | {server/src/http/payload.rs::MAX_BODY_BYTES}, within {server/src/http/payload.rs::BODY_TIMEOUT} |
      | Time for a request that only reads | {server/src/http/load_limits.rs::READ_TIMEOUT}, then 503. Event streams and downloads can continue. |
      | Searches, reports and masking of one team | Half of the cores. Further requests wait for {server/src/http/load_limits.rs::WAIT_TIMEOUT}, and then get 503. Callers with the same namespaces are a team. |
      | Event streams | {server/src/http/event_relay.rs::MAX_STREAMS}, [shared by the teams](../how-to/operations.md#memory). Further ones get 503. |
      | Changes that an event stream sends at once | {server/src/http/event_relay.rs::MAX_MERGED_CHANGES}, with {server/src/http/event_relay.rs::MAX_MERGED_BYTES}. Beyond that, it sends `reset`. |
      | Responses over {server/src/http/load_limits.rs::LARGE_RESPONSE_BYTES} that clients have not read yet | {server/src/http/load_limits.rs::MAX_UNREAD_BYTES}, shared in the same way. Further ones get 429. A streamed list or an export counts as {server/src/http/load_limits.rs::STREAMED_BYTES}. |
      | List that is sent in one piece | {server/src/rest/items.rs::MAX_BUFFERED_BYTES}. A larger one is streamed, and pages and agents get only the start of its items over {server/src/rest/abbreviation.rs::MAX_ITEM_BYTES}. |
      | Response that a page or an agent reads | {server/src/http/load_limits.rs::MAX_PARSED_BYTES} |
      | Pages with large objects that are rendered at once | {server/src/http/load_limits.rs::MAX_LARGE_PAGES}, and {server/src/http/load_limits.rs::MAX_LARGE_PAGES_PER_TEAM} for one team |
      | Exports in progress for one caller | {server/src/http/load_limits.rs::MAX_EXPORTS_PER_KEY} |
      | Incidents in a bulk action | {crates/api/src/bulk.rs::MAX_BULK_ITEMS} |
      | Approvals in a bulk request | {crates/api/src/bulk.rs::MAX_BULK_ITEMS} |
      | Characters in a comment or reason | {server/src/rest/json.rs::MAX_TEXT_CHARS} |
      | Comments of one author in one namespace | A sixteenth of the [memory for stored objects](../how-to/operations.md#memory). Further ones get 409. |
      | Characters in a post-mortem field | {crates/domain/src/postmortem/editing.rs::MAX_CHARS} |
      | Timeout for each check of `opsdeck doctor` | {server/src/rest/routes/doctor.rs::PART_TIMEOUT} |
      | Longest `Retry-After` that Opsdeck honors | {crates/outgoing/src/pacing.rs::MAX_DEFAULT_PAUSE}, or {crates/outgoing/src/pacing.rs::MAX_PAUSE} for a channel or a Git server |
      | Back-off for a repository or calendar that keeps responding with 404 | {crates/outgoing/src/pacing.rs::LONG_NOT_FOUND_PAUSE}. A new URL or token is tried at once. |
    logs: |
      | What | Limit |
      |---|---|
      | Pods in the Logs tab | {crates/domain/src/views/workloads/logs.rs::MAX_SOURCES}. Choose others under **Pods**. |
      | One log in the Logs tab | The last {crates/cluster/src/log_reader/timed.rs::MAX_LINES} lines or {crates/cluster/src/log_reader.rs::MAX_BYTES}. Press **Earlier lines** for more. |
      | Lines on a page | {crates/domain/src/views/workloads/logs.rs::MAX_RECORDS} |
      | Continuation lines of a stack trace | {crates/domain/src/views/workloads/logs/excerpt.rs::MAX_FURTHER_LINES}. **Download** has more. |
      | Search timeout | {server/src/rest/routes/workloads/logs/live.rs::SEARCH_TIMEOUT}. Choose a later start, or fewer pods. |
      | Concurrent reads in one namespace | {server/src/http/load_limits.rs::MAX_LOG_READS_PER_NAMESPACE}. Others wait for {server/src/http/load_limits.rs::LOG_WAIT_TIMEOUT}, and then get 429. |
      | Concurrent reads of one team | {server/src/http/load_limits.rs::MAX_LOG_READS_PER_TEAM}, including those of whole objects |
      | Failing containers whose logs one diagnosis reads | {crates/cluster/src/logs.rs::MAX_KEPT_LOGS}. Select a namespace with `-n`. |
      | Timeout for reading a failing container's log | {crates/cluster/src/logs.rs::LOG_TIMEOUT} |
      | Part of a line that the diagnosis reads | {crates/diagnosis/src/logs/lines.rs::MAX_LINE_BYTES} |
      | Patterns of a log | {crates/diagnosis/src/logs/grouping.rs::MAX_PATTERNS} |
      | Errors that an incident stores | {crates/domain/src/incidents/evidence/errors.rs::MAX_PER_NAMESPACE} for each namespace, in {crates/domain/src/incidents/evidence/errors.rs::MAX_BYTES} together, which is enough for 16 namespaces. One error takes up to {crates/diagnosis/src/logs/occurrence.rs::MAX_BYTES}. |
      | Errors of ready pods that are kept for incidents to come | {crates/diagnosis/src/signals/log_counts.rs::MAX_OCCURRENCE_BYTES} for all namespaces. The oldest of the namespace with the most go first. |
      | Frames of a stack trace | {crates/diagnosis/src/logs/traces.rs::MAX_FRAMES} are shown. The source and the commits are read for {crates/gitops/src/code/trace.rs::MAX_FILES} files. |
      | Requests per second for the logs of ready pods | {crates/cluster/src/signals.rs::MAX_REQUESTS_PER_SECOND}, unless you set `signals.logRequestsPerSecond` |
      | File of log rules | {crates/diagnosis/src/logs/team.rs::MAX_RULES} rules in {crates/diagnosis/src/logs/team.rs::MAX_BYTES} |
      | Phrases in each list of a log rule | {crates/diagnosis/src/logs/team.rs::MAX_PHRASES}, each of {crates/diagnosis/src/logs/team.rs::MAX_PHRASE_CHARS} characters |
      | Characters of a log rule | {crates/diagnosis/src/logs/team.rs::MAX_ID_CHARS} in `id`, {crates/diagnosis/src/logs/team.rs::MAX_TITLE_CHARS} in `title`, {crates/diagnosis/src/logs/team.rs::MAX_TEXT_CHARS} in `advice` and `link` |
      | Saved log rules of a namespace | {crates/domain/src/incidents/evidence/log_rules/stored.rs::MAX_NAMESPACE_BYTES}, which is about 30 rules |
      | Recording | {crates/cluster/src/recording.rs::MAX_SIZE} unpacked, and {crates/cluster/src/recording/split.rs::MAX_FRAGMENT_SIZE} for one object |
      | Log in a recording | The last {crates/cluster/src/recording/layout.rs::MAX_LOG_SIZE} |
      | Pasted log | The last {crates/cluster/src/recording/text.rs::MAX_TEXT_SIZE} or {crates/diagnosis/src/logs/summary.rs::MAX_LINES} lines |
    messages: |
      | What | Limit |
      |---|---|
      | Alerts in a request | {crates/domain/src/incidents/alerts/payload.rs::MAX_ALERTS}, in {server/src/http/load_limits.rs::MAX_ALERT_BYTES} |
      | One alert | {crates/domain/src/incidents/alerts/alert.rs::MAX_ALERT_BYTES} |
      | Firing alerts of an incident | {crates/domain/src/incidents/alerts/stored.rs::MAX_TRACKED}. Additional alerts count as `untracked`. |
      | Expiry of an alert that is not resent | {crates/domain/src/incidents/alerts/stored.rs::EXPIRY} |
      | Time that less severe alerts keep an incident open | {crates/domain/src/incidents/lifecycle/from_alerts/lifecycle.rs::MAX_WAIT_FOR_MINOR_ALERTS} |
      | Incidents from alerts that get evidence and proposals | {crates/domain/src/incidents/lifecycle/from_alerts/evidence.rs::MAX_WORKLOADS} |
      | Burn-rate alerts of an SLO | {crates/domain/src/monitoring/slo/plan.rs::MAX_ALERTS} |
      | Channels of a team's namespace | {crates/domain/src/notifications/channels.rs::MAX_CHANNELS_PER_NAMESPACE} |
      | Pages per pager per minute | {crates/domain/src/notifications/pagers/limit.rs::MAX_PAGES} to {crates/domain/src/notifications/pagers/limit.rs::MAX_UNRELATED_PAGES} if they have separate causes, otherwise 1. The rest are grouped into one summary. |
      | Open pager alerts that Opsdeck can resolve after their incidents are deleted | {crates/domain/src/notifications/record/open_keys.rs::MAX_KEYS} |
      | Messages per chat or mailbox per minute | {crates/domain/src/notifications/pacing.rs::MAX_MESSAGES}, and {crates/domain/src/notifications/pacing.rs::MAX_CRITICAL} more for new critical incidents. The rest become summaries. |
      | Messages per chat or mailbox per minute, if all are about one or two incidents | {crates/domain/src/notifications/pacing.rs::MAX_MESSAGES_OF_FEW} |
      | Comments forwarded per incident per hour | {crates/domain/src/notifications/record/notes.rs::MAX_MESSAGES} |
      | How long a message is retried | {crates/domain/src/notifications/record.rs::MAX_AGE}, or {crates/domain/src/notifications/pacing.rs::MAX_NOT_FOUND_TIME} after a 404 from a webhook that is not a pager |
      | Diff that can be approved in Slack | {crates/domain/src/notifications/texts/replies.rs::MAX_DIFF_LINES} lines and {crates/domain/src/notifications/texts/replies.rs::MAX_DIFF_BYTES} |
      | Age of an acknowledgement from PagerDuty | {crates/domain/src/notifications/texts/replies.rs::MAX_REPLY_AGE} |
      | Template of a webhook | {crates/channels/src/webhook/template.rs::MAX_TEMPLATE_BYTES}, with {crates/channels/src/webhook/template.rs::MAX_PLACEHOLDERS} placeholders |
      | Silences of a namespace | {crates/domain/src/notifications/silences/stored.rs::MAX_PER_NAMESPACE} |
      | Shifts of an on-call calendar | {crates/controllers/src/on_call/calendar.rs::MAX_SHIFTS} in {crates/controllers/src/on_call/calendar.rs::DAYS_AHEAD} days, from a file of 4 MiB |
    fixes: |
      | What | Limit |
      |---|---|
      | List that a fix reads | {crates/cluster/src/bounded.rs::MAX_LIST_BYTES}, and {crates/cluster/src/bounded.rs::MAX_LIST_VALUES} keys and values |
      | Actions of a fix | {crates/remediation/src/actions.rs::MAX_ACTIONS} |
      | A fix with its diff | {crates/domain/src/fixes/waiting.rs::MAX_FIX_BYTES} |
      | ConfigMap file in the editor | Below {crates/domain/src/fixes/proposal.rs::MAX_PARAM_BYTES} |
      | Fixes that Opsdeck offers for one problem | {crates/domain/src/fixes/alternatives.rs::MAX_OFFERS} |
      | Ineffective fixes before an incident becomes `Escalated` | {crates/domain/src/incidents/record/limits.rs::DEFAULT_MAX_ATTEMPTS} |
      | Runbooks that Opsdeck proposes for an incident | {crates/domain/src/fixes/matching.rs::MAX_PROPOSED_RUNBOOKS} |
      | Approval requests for a fix that can expire without a vote | {crates/domain/src/fixes/incident/history.rs::MAX_EXPIRED} |
      | Time until Opsdeck proposes another restart | {crates/domain/src/fixes/incident/history.rs::RESTART_MEMORY} |
      | Failed fixes that stop automatic approval in a namespace | {crates/domain/src/fixes/incident/history.rs::MAX_RECENT_FAILURES} within {crates/domain/src/fixes/incident/history.rs::FAILURE_PERIOD} |
      | Automatic fixes in one namespace, if there are several | Half of `remediation.maxAutomaticPerHour` |
      | Frozen namespaces | {crates/controllers/src/remediation/workflow/freezes.rs::MAX_FREEZES} |
      | Workloads whose signals are compared after a fix | {crates/remediation/src/proof/baseline.rs::MAX_WORKLOADS} |
      | Wait for an alert to resolve after a fix | {crates/domain/src/fixes/alert_proof.rs::TIMEOUT_FACTOR} times `remediation.proofTimeout` |
      | API server outage that `opsdeck fix` tolerates | {crates/controllers/src/remediation/local.rs::MAX_WRITE_OUTAGE} while it writes, and {crates/controllers/src/remediation/local.rs::MAX_PROOF_OUTAGE} afterwards |
      | Diagnostic command | {crates/cluster/src/executor/exec.rs::COMMAND_TIMEOUT}, and {crates/cluster/src/executor/exec.rs::MAX_OUTPUT_BYTES} of output |
      | Caller namespaces that `verify` discovers automatically | {crates/cluster/src/callers.rs::MAX_NAMESPACES} |
      | Time that `verify` gives a pod to start | {crates/remediation/src/proof/trial/bearing.rs::START_TIME}, or {crates/remediation/src/proof/trial/bearing.rs::PROBE_ERROR_TIME} if its probe gets an error |
      | Time until a server's verdict is `Unclear` | {crates/controllers/src/verdicts.rs::MAX_TRIAL_TIME} |
      | Syncs that are searched for a commit | {crates/gitops/src/commits.rs::MAX_REVISIONS}, within {crates/gitops/src/commits.rs::MAX_SYNC_AGE} |
      | File in Git | {crates/gitops/src/edit.rs::MAX_FILE_BYTES} |
      | Entries of a repository | {crates/gitops/src/forge/gitlab.rs::MAX_PAGES} pages of 100 in GitLab, otherwise {crates/gitops/src/forge/trees.rs::MAX_PAGES} pages of 1000. Set `paths` in a SourceRepository. |
      | Search for the files of a pull request | {crates/controllers/src/remediation/changesets.rs::PLAN_TIMEOUT} |
      | Wait for the sync of a merged pull request | {crates/domain/src/fixes/pull_request.rs::SYNC_TIMEOUT} |
      | Wait for a deploy after an issue is closed | {crates/domain/src/postmortem/tracker.rs::FOLLOW_TIME} |
      | Wait for the next step of a merged pull request | {crates/domain/src/postmortem/tracker/decision.rs::MAX_WAIT_DAYS} days |
      | Time without a check, after which the quiet time starts again | {crates/domain/src/postmortem/tracker/decision.rs::MAX_WATCH_GAP} |
      | Delay after which a scheduled drill is skipped | {crates/domain/src/drills/waiting.rs::MAX_DELAY} |
      | Results that a scheduled drill keeps | {crates/domain/src/drills/waiting.rs::MAX_RUNS} |
    models: |
      | What | Limit |
      |---|---|
      | Investigations of an incident | {crates/domain/src/investigations/record.rs::MAX_RUNS} |
      | Concurrent investigations | {crates/domain/src/incidents/explanations/budget/runs.rs::MAX_WORKING}. Others wait for up to {crates/domain/src/investigations/queue.rs::MAX_QUEUE_TIME}. |
      | Share of `model.dailyTokens` for one namespace | Three quarters |
      | Share for automatic investigations | Three quarters in all, half in one namespace, and a quarter for one object |
      | Cut replies in an investigation | After the first, `--model-max-tokens` is quadrupled. The second ends the run. |
      | Actions that a model can suggest | {crates/model/src/answer.rs::MAX_ACTIONS} |
      | Proposals of an agent | {crates/domain/src/fixes/proposal.rs::MAX_AGENT_PROPOSALS} for an incident, or for a workload in {crates/domain/src/fixes/proposal.rs::STANDALONE_PERIOD} |
      | Lines of a log in one answer | {crates/mcp/src/tools/search_logs.rs::MAX_LINES} |
      | Objects in a list | {crates/cluster/src/object_reader.rs::MAX_NAMES} |
      | Object that is read on request | {crates/cluster/src/client/pages.rs::MAX_PAGE_BYTES}, {crates/cluster/src/object_limits.rs::MAX_VALUES} keys and values, and {crates/resources/src/limits.rs::MAX_DEPTH} levels. Use kubectl for a larger one. |
      | One object | {crates/domain/src/views/workloads/objects.rs::MAX_MANIFEST_BYTES} |
      | Credentials in one object | {crates/masking/src/objects.rs::MAX_CREDENTIAL_BYTES}. Beyond that, all texts but names and images are masked. |
      | All reads of one call of a tool | {crates/mcp/src/client.rs::READ_TIMEOUT} |
      | Seconds that `wait_for_fix` waits | {crates/mcp/src/tools/wait_for_fix.rs::MAX_SECONDS} |
      | Lines of source code in one answer | {crates/gitops/src/code.rs::MAX_LINES} |
      | Commits between two revisions | {crates/gitops/src/forge/history.rs::LOG_LENGTH}, each with {crates/gitops/src/code/commits.rs::MAX_LINES_PER_COMMIT} lines of diff |
      | Old and new files for a page of commits | {crates/gitops/src/code/commits.rs::MAX_PAGE_BYTES}, and {crates/gitops/src/code/commits.rs::DIFFS_TIMEOUT} for their diffs. Select a file with `path`. |
      | Time for the Git server in one read of code | {crates/controllers/src/source_code.rs::READ_TIMEOUT} |
      | Code fixes | {crates/api/src/code_fix.rs::MAX_RUNS} runs for an incident. A team gets one at a time, and {crates/code-fixes/src/queue.rs::MAX_RUNS_PER_DAY} in 24 hours. Further ones wait. |
      | One run of a coding agent | {crates/code-fixes/src/job.rs::MAX_MINUTES} minutes, {crates/code-fixes/src/run.rs::MAX_MODEL_REQUESTS} model requests, and by default {crates/code-fixes/src/settings.rs::DEFAULT_TOKENS} tokens |
      | Task of a coding agent | {crates/code-fixes/src/task.rs::MAX_TEXT_BYTES}, and a note of {crates/api/src/code_fix.rs::MAX_NOTE_CHARS} characters |
      | Repository of a coding agent | {crates/gitops/src/forge/archive.rs::MAX_ARCHIVE_BYTES} as an archive, with {crates/code-fixes/src/workspace/archive.rs::MAX_ENTRIES} files and {crates/code-fixes/src/workspace/archive.rs::MAX_UNPACKED_BYTES} unpacked |
      | Model request of a coding agent | {crates/code-fixes/src/relay.rs::MAX_REQUEST_BYTES}, and {crates/code-fixes/src/relay.rs::MAX_OUTPUT_TOKENS} tokens in the answer. A replica relays {server/src/code_fix_port.rs::MAX_REQUESTS_PER_RUN} at once for a run, and {server/src/code_fix_port.rs::MAX_REQUESTS} in all. |
      | Diff of a coding agent | {crates/code-fixes/src/patch.rs::MAX_FILES} text files of up to {crates/gitops/src/edit.rs::MAX_FILE_BYTES} each, with {crates/code-fixes/src/patch.rs::MAX_CHANGED_BYTES} of added and removed lines. A larger one is refused. |
      | Summary of a coding agent | {crates/code-fixes/src/protocol.rs::MAX_SUMMARY_BYTES}. The rest is cut. |
      | `paths` of a granted repository | {crates/gitops/src/code/grant.rs::MAX_PATHS} |
    storage: |
      | What | Limit |
      |---|---|
      | Memory of all incidents and other objects | 1/{crates/store/src/catalog/room.rs::MEMORY_DIVISOR} of the memory limit |
      | One stored object in a cluster | {crates/store/src/source/kubernetes/watch.rs::MAX_OBJECT_BYTES}, and {crates/cluster/src/object_limits.rs::MAX_VALUES} keys and values with its `managedFields`. Opsdeck ignores a larger one. |
      | Annotations of an incident | {crates/domain/src/storage/stored.rs::MAX_ANNOTATIONS_BYTES}. The oldest comments then remain only in the audit log. |
      | Workloads that a shared incident stores | {crates/domain/src/incidents/evidence/members.rs::MAX_BYTES}, which is about 400 workloads |
      | Import | {crates/store/src/source/import.rs::MAX_INPUT_BYTES}, and {crates/store/src/source/import.rs::MAX_OBJECT_BYTES} for one object. Split an export with `--namespace`. |
      | Shortest retention period | {crates/domain/src/maintenance/retention.rs::MIN_PERIOD} |
      | Remembered changes | {crates/cluster/src/journal/state.rs::MAX_AGE}, in {crates/cluster/src/journal/state.rs::MAX_BYTES} of memory, and more in a cluster with many thousands of workloads. Older changes are dropped first, and the Changes page says so. |
      | Manifest of a workload that a full memory of changes always keeps | {crates/cluster/src/journal/budget.rs::MAX_SPARED_BYTES} |
      | Changes of one object | {crates/cluster/src/journal/record.rs::MAX_CHANGES}, and {crates/cluster/src/journal/record.rs::MAX_CHANGES_PER_FIELD} of one field |
      | How long a failed value is remembered | {crates/cluster/src/journal/failures.rs::MAX_AGE}, or until it has run without problems for {crates/cluster/src/journal/failures.rs::GOOD_TIME} |
      | Namespaces that a command compares with their manifests | {crates/cluster/src/manifests.rs::MAX_NAMESPACES} |
      | Watched kinds of custom resources | {crates/cluster/src/objects/list.rs::MAX_OPTIONAL_WATCHES}. Others are listed every {crates/cluster/src/objects/list.rs::UNWATCHED_INTERVAL}. |
      | Keys and values in a watched object | {crates/cluster/src/object_limits.rs::MAX_VALUES}. Beyond that, its largest fields are not read. |
      | Open incidents that a hub keeps per cluster | {crates/domain/src/fleet/member.rs::MAX_OPEN} |
